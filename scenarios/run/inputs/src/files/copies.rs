//! Recorded inputs as they may be passed on: to the ConfigMap of a sweep, the folder of `explore`, a live site.
//!
//! Symlinks are replaced by their targets, saved clusters lose the values of their Secrets, and private files are
//! refused.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use host_files::revision::FETCHED;
use host_files::{Entry, GitStatus, Links};
use import::{Dump, SecretValues};

use super::secrets::objects_with_secrets;
use super::{Input, Inputs, Refusal, Role, UserFiles};

/// The copy of a file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Copied {
    pub content: Vec<u8>,
    pub executable: bool,
    pub secrets: Secrets,
}

/// What has become of the values of Secrets in a file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Secrets {
    None,
    /// It is a saved cluster.
    Removed,
}

/// The copies of a script's inputs that others may get, by the paths of the record.
pub fn copies(files: &UserFiles, inputs: &Inputs, script_folder: &Path) -> BTreeMap<PathBuf, Result<Copied, Refusal>> {
    let mut copies = copies_for_digests(files, inputs);
    for (path, status) in files.classify_inputs(inputs, script_folder) {
        let Some(copy) = copies.get_mut(path) else { continue };
        match status {
            GitStatus::Ignored => *copy = Err(Refusal::Ignored),
            _ if inputs[path].real.iter().any(|name| name == FETCHED) => {}
            GitStatus::Untracked | GitStatus::NoRepository
                if copy.as_ref().is_ok_and(|copy| copy.has_values_of_secrets(path)) =>
            {
                *copy = Err(Refusal::Ignored);
            }
            GitStatus::Unknown(why) => *copy = Err(Refusal::NoAnswerOfGit(why)),
            GitStatus::Tracked | GitStatus::Untracked | GitStatus::NoRepository => {}
        }
    }
    copies
}

/// The same with the private files, which must not leave this process.
pub fn copies_for_digests(files: &UserFiles, inputs: &Inputs) -> BTreeMap<PathBuf, Result<Copied, Refusal>> {
    let wanted = inputs.iter().filter(|(_, input)| input.roles.iter().any(|role| *role != Role::Argument));
    let originals: Vec<_> = wanted
        .filter_map(|(path, input)| Some((path.clone(), Original::read(files, path, input).transpose()?)))
        .collect();

    // An annotation in one file may repeat a value from another.
    let mut values = SecretValues::default();
    for dump in originals.iter().filter_map(|(_, original)| original.as_ref().ok()?.saved.as_ref()) {
        dump.collect(&mut values);
    }

    originals.into_iter().map(|(path, original)| (path, original.and_then(|it| it.without(&values)))).collect()
}

/// The nearest folder that contains `start` and all of these paths of a record. Copies keep their places below it.
pub fn common_folder<'a, 'p>(start: &'a Path, paths: impl IntoIterator<Item = &'p PathBuf>) -> &'a Path {
    let widen = |top: &'a Path, path| top.ancestors().find(|above| start.join(path).starts_with(above)).unwrap_or(top);
    paths.into_iter().fold(start, widen)
}

impl Copied {
    fn has_values_of_secrets(&self, path: &Path) -> bool {
        let name = path.file_name().unwrap_or_default().to_string_lossy();
        if kubectl::KUSTOMIZATIONS.contains(&&*name) {
            return super::decode_lossy(&self.content).contains("secretGenerator");
        }
        let dump = objects_with_secrets(&name, &self.content).ok().flatten();
        self.secrets == Secrets::None && dump.is_some_and(|dump| dump.has_secrets())
    }
}

struct Original {
    file: Copied,
    /// Its objects, if it is part of a saved cluster.
    saved: Option<Dump>,
}

impl Original {
    /// `None` for a file in the folder of a saved cluster that has no objects: it may be a log with passwords.
    fn read(files: &UserFiles, path: &Path, input: &Input) -> Result<Option<Original>, Refusal> {
        let has = |role| input.roles.contains(&role);
        let name = path.file_name().unwrap_or_default().to_string_lossy();
        let content = files.content(&input.real, import::MAX_BYTES)?;

        let dump = if has(Role::SavedCluster) {
            Some(Dump::read(&name, &content).map_err(Refusal::Damaged)?).filter(Dump::is_read)
        } else {
            objects_with_secrets(&name, &content)?
        };
        if dump.is_none() && input.roles.iter().all(|role| matches!(role, Role::SavedCluster | Role::Argument)) {
            return Ok(None);
        }

        let entry = files.disk().entry(&input.real, Links::Follow);
        let executable = matches!(entry, Some(Entry::File { executable: true, .. }));
        let is_saved = |dump: &Dump| {
            has(Role::SavedCluster) || has(Role::Kustomization) || dump.has_stored_secrets() && !has(Role::WebPage)
        };
        Ok(Some(Original {
            file: Copied { content, executable, secrets: Secrets::None },
            saved: dump.filter(is_saved),
        }))
    }

    fn without(self, values: &SecretValues) -> Result<Copied, Refusal> {
        let Some(dump) = self.saved else { return Ok(self.file) };
        let secrets = if dump.has_secrets() { Secrets::Removed } else { Secrets::None };
        let content = dump.without(values).map_err(Refusal::Damaged)?.unwrap_or(self.file.content);
        Ok(Copied { content, secrets, executable: self.file.executable })
    }
}
