//! kubectl's kubeconfigs as files of the reader's machine.

use std::collections::BTreeMap;
use std::sync::Arc;

use kubectl::Kubeconfigs;
use wavetank_engine::container::Container;
use wavetank_engine::container::files::{Content, Node};

use super::machine::absolute;

#[derive(Clone, Debug)]
pub(super) struct KubeconfigFiles {
    of: Arc<Kubeconfigs>,
    /// By path. Each is made when it is first read.
    contents: BTreeMap<String, Content>,
}

impl KubeconfigFiles {
    /// Writes the files to a new machine.
    pub fn install(kubeconfigs: &Arc<Kubeconfigs>, machine: &mut Container) -> Self {
        let contents = contents(kubeconfigs);
        for (path, content) in &contents {
            put(machine, "/etc/kubernetes/admin.conf", content);
            put(machine, path, content);
        }
        KubeconfigFiles { of: kubeconfigs.clone(), contents }
    }

    /// Writes those that differ. `cwd`: the directory of the client that may have changed them.
    pub fn update(&mut self, kubeconfigs: &Arc<Kubeconfigs>, machine: &mut Container, cwd: &str) {
        let contents = if self.of == *kubeconfigs { self.contents.clone() } else { contents(kubeconfigs) };
        for (path, content) in &contents {
            let is_same = match path.starts_with('/') {
                true => machine.files().content(path).is_ok_and(|old| old == *content),
                // Later clients are called in other directories.
                false => self.contents.get(path) == Some(content),
            };
            if !is_same {
                put(machine, &absolute(cwd, path), content);
            }
        }
        *self = KubeconfigFiles { of: kubeconfigs.clone(), contents };
    }
}

fn contents(kubeconfigs: &Kubeconfigs) -> BTreeMap<String, Content> {
    kubeconfigs.texts().map(|(path, text)| (path, Content::later(|| text().into_bytes()))).collect()
}

fn put(machine: &mut Container, path: &str, content: &Content) {
    machine.files_mut().root_mut().put(path, Node::file(content.clone(), 0o600));
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::super::{Desk, TerminalId};
    use crate::session::{Overrides, Session};

    fn run(session: &mut Session, command: &str) {
        let process = session.type_command(TerminalId(0), command);
        session.run_until(session.now() + 5_000_000_000);
        assert_eq!(session.poll(process).map(|exit| exit.code), Some(0), "{command}");
    }

    /// In a browser the signatures would take a fifth of the time until the first answer.
    #[test]
    fn no_certificate_is_signed_until_a_command_reads_it() {
        let files = ["admin.conf", "scheduler.conf", "pki/ca.crt", "pki/apiserver.crt", "pki/etcd/server.crt"];
        let signed = |session: &Session| {
            let tree = session.workstation.as_ref().unwrap().machine.files();
            let is_signed = |file: &&str| !tree.content(&format!("/etc/kubernetes/{file}")).unwrap().is_pending();
            files.into_iter().filter(is_signed).collect::<Vec<_>>()
        };
        let mut session = Session::create(&json!({"nodes": 2}), &Overrides::default()).unwrap();
        session.open_workstation(Desk::default);
        run(&mut session, "kubectl get nodes");
        assert_eq!(signed(&session), [""; 0]);
        run(&mut session, "grep -q client-certificate-data /etc/kubernetes/admin.conf");
        assert_eq!(signed(&session), ["admin.conf"]);
    }
}
