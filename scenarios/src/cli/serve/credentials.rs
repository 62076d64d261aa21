//! The files with the credentials of clients, which only their owner can read. They are removed at the end.

use std::ffi::OsString;
use std::fs::{File, TryLockError};
use std::io::Write;
use std::path::{Path, PathBuf};

use diagnostics::PathText;
use https::Server;
use https::access::{Access, MARK};
use tempfile::NamedTempFile;

use crate::cli::error::CommandError;

pub(super) struct Credentials {
    kubeconfig: CredentialFile,
    /// Certificates of etcd's client and of the authority.
    etcd_certificates: CredentialFile,
    etcd_key: CredentialFile,
    /// URL of etcd.
    etcd: String,
}

impl Credentials {
    /// Writes the files: at the path that the user has chosen, or else temporary ones if only a command needs them.
    /// Those for etcd are beside the kubeconfig.
    pub(super) fn write(
        kubeconfig: Option<&Path>,
        for_command: bool,
        access: &Access,
        server: &Server,
    ) -> Result<Self, CommandError> {
        let path = kubeconfig.or((!for_command).then_some(Path::new("wavetank.kubeconfig")));
        let beside = |extension: &str| path.map(|path| path.with_extension(extension));
        let [certificates, key] = access.etcd_files();
        Ok(Credentials {
            etcd_certificates: CredentialFile::write(beside("etcd.crt").as_deref(), &certificates)?,
            etcd_key: CredentialFile::write(beside("etcd.key").as_deref(), &key)?,
            // The last one: programs wait for it.
            kubeconfig: CredentialFile::write(path, &access.kubeconfig(server.address))?,
            etcd: format!("https://{}", server.etcd),
        })
    }

    /// The variable with which kubectl finds the cluster.
    pub(super) fn kubeconfig(&self) -> [(&'static str, OsString); 1] {
        [("KUBECONFIG", self.kubeconfig.path.clone().into())]
    }

    /// The variables with which etcdctl finds etcd.
    pub(super) fn etcdctl(&self) -> [(&'static str, OsString); 4] {
        let certificates = &self.etcd_certificates.path;
        [
            ("ETCDCTL_ENDPOINTS", self.etcd.clone().into()),
            ("ETCDCTL_KEY", self.etcd_key.path.clone().into()),
            ("ETCDCTL_CERT", certificates.into()),
            ("ETCDCTL_CACERT", certificates.into()),
        ]
    }
}

struct CredentialFile {
    path: PathBuf,
    temporary: Option<NamedTempFile>,
    /// Shows other starts that the file is in use.
    _lock: Option<File>,
}

impl CredentialFile {
    /// Without a path it is a temporary one.
    fn write(path: Option<&Path>, text: &str) -> Result<Self, CommandError> {
        let Some(path) = path else {
            let wrong = |error| format!("cannot write a temporary file for credentials: {error}");
            let mut file = NamedTempFile::new().map_err(wrong)?;
            file.write_all(text.as_bytes()).map_err(wrong)?;
            return Ok(CredentialFile { path: file.path().to_owned(), temporary: Some(file), _lock: None });
        };
        artifacts::writer::check(path)?;
        let path = std::path::absolute(path).unwrap_or_else(|_| path.to_owned());
        if File::open(&path).is_ok_and(|old| matches!(old.try_lock(), Err(TryLockError::WouldBlock))) {
            let help = "stop that cluster, or choose another file with --kubeconfig";
            return Err(CommandError::user(format!("{} belongs to a cluster that is running: {help}", path.to_text())));
        }
        if path.exists() && !artifacts::files::read(&path).is_ok_and(|old| old.starts_with(MARK)) {
            let help = "it was not written by wavetank, or has been changed; choose another file with --kubeconfig";
            return Err(CommandError::user(format!("{} exists: {help}", path.to_text())));
        }
        let wrong = |error: std::io::Error| format!("cannot write {}: {error}", path.to_text());
        let mut file = NamedTempFile::new_in(path.parent().unwrap_or(Path::new("."))).map_err(wrong)?;
        file.write_all(text.as_bytes()).map_err(wrong)?;
        // Some file systems have no locks.
        let _ = file.as_file().try_lock_shared();
        let file = file.persist(&path).map_err(|error| wrong(error.error))?;
        Ok(CredentialFile { path, temporary: None, _lock: Some(file) })
    }
}

impl Drop for CredentialFile {
    fn drop(&mut self) {
        if self.temporary.is_none() {
            let _ = std::fs::remove_file(&self.path);
        }
    }
}
