//! Which inputs of a run their author has published, and which may have private text.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use host_files::GitStatus;
use host_files::revision::FETCHED;
use import::Dump;
use private_text::Origins;
use serde_json::Value;

use super::{Input, Inputs, Role, UserFiles, decode};
use crate::real_programs::ENDING;

/// A larger text is data, such as measured load, and fits into no Secret or ConfigMap. [bytes]
const LARGEST_TEXT: u64 = 1 << 20;

impl UserFiles {
    /// Adds what a script has read. Returns whether any of it is neither tracked nor named with `--allow-read`.
    pub fn describe_origins(&self, inputs: &Inputs, script_folder: &Path, origins: &mut Origins) -> bool {
        let mut has_unpublished = false;
        for (path, status) in self.classify_inputs(inputs, script_folder) {
            let input = &inputs[path];
            // A setting may name the file.
            origins.add_published(&path.to_string_lossy());
            // A module is a part of the script, which is published even before it is committed.
            let is_script = status != GitStatus::Ignored && path.extension().is_some_and(|ending| ending == "rhai");
            if status == GitStatus::Tracked || is_script {
                let content = self.content(&input.real, LARGEST_TEXT).unwrap_or_default();
                origins.add_published(&decode(content).unwrap_or_default());
                continue;
            }

            has_unpublished = true;
            // A recording has the text of the cluster's objects and of wavetank. Its Secrets are those of the run.
            if !path.to_string_lossy().ends_with(ENDING) {
                self.describe_unpublished(input, status.may_be_ignored(), origins);
            }
        }
        has_unpublished
    }

    /// What git says about the user's own files among the inputs of a script. A named file counts as tracked.
    pub fn classify_inputs<'a>(&self, inputs: &'a Inputs, script_folder: &Path) -> BTreeMap<&'a PathBuf, GitStatus> {
        let is_own = |role: &Role| !matches!(role, Role::Argument | Role::WebPage);
        let own = Vec::from_iter(inputs.iter().filter(|(_, input)| input.roles.iter().any(is_own)));
        let real = Vec::from_iter(own.iter().map(|(_, input)| input.real.clone()));
        own.into_iter().map(|(path, _)| path).zip(self.classify(&real, script_folder)).collect()
    }

    /// The same for any paths without symlinks: a symlink does not publish the content of its target.
    pub(crate) fn classify(&self, paths: &[PathBuf], script_folder: &Path) -> Vec<GitStatus> {
        let named = self.disk.allowed();
        let mut statuses = self.disk.classify(paths);
        for (path, status) in paths.iter().zip(&mut statuses) {
            if named.contains(path) {
                *status = GitStatus::Tracked;
            } else if path.iter().any(|name| name == FETCHED)
                || *status == GitStatus::Ignored && self.is_ignored_with(path, script_folder)
            {
                *status = GitStatus::NoRepository;
            }
        }
        statuses
    }

    /// Whether git ignores a folder that has both the file and the script. Then it says nothing about that one file.
    fn is_ignored_with(&self, path: &Path, script_folder: &Path) -> bool {
        let own = self.resolved(script_folder);
        let common = own.ancestors().find(|above| path.starts_with(above));
        common.is_some_and(|common| self.disk.classify(&[common.to_owned()]) == [GitStatus::Ignored])
    }

    fn describe_unpublished(&self, input: &Input, is_ignored: bool, origins: &mut Origins) {
        let Ok(content) = self.content(&input.real, import::MAX_BYTES) else { return };
        // Most files are ruled out by their words, which is far quicker than parsing them.
        let may_be_saved = || {
            let text = super::decode_lossy(&content);
            Dump::is_packed(&content) || text.contains("uid") || text.contains("creationTimestamp")
        };
        if !is_ignored && !may_be_saved() {
            return;
        }

        let dump = Dump::read("", &content).ok();
        let mut objects = dump.as_ref().map(Dump::list_objects).unwrap_or_default();
        // A kubeconfig has a kind too, but any of its fields may be private.
        objects.retain(|object| object["metadata"].is_object());
        let is_saved = objects.iter().any(|object| is_stored(object));

        if is_saved || is_ignored {
            // The values of a saved cluster's Secrets do not enter a run.
            for object in objects.iter().filter(|object| !is_saved || object["kind"] != "Secret") {
                origins.add_ignored_object(object);
            }
        }
        if is_ignored && objects.is_empty() && content.len() as u64 <= LARGEST_TEXT {
            add_ignored_file(&decode(content).unwrap_or_default(), origins);
        }
    }
}

fn is_stored(object: &Value) -> bool {
    ["uid", "creationTimestamp"].iter().any(|field| object["metadata"][field].is_string())
}

/// Adds a text without objects. JSON may have all its values in one line, among keys that are not private.
pub(crate) fn add_ignored_file(text: &str, origins: &mut Origins) {
    match serde_json::from_str(text) {
        Ok(value @ (Value::Array(_) | Value::Object(_))) => origins.add_ignored_text(&api::yaml_text(&value)),
        _ => origins.add_ignored_text(text),
    }
}
