//! Manifests for users of the library, who can turn them into the statements of a question.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use change::Change;
pub use change::manifest::identity;
use change::manifest::subject;
use import::Saved;
use serde_json::Value;

use super::changes::{ChangeReader, describe_absent, find_objects, no_objects};
use crate::error::QuestionError;
use crate::text::apply_change;

/// The objects of files, folders, kustomizations or standard input, without the values of Secrets.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Manifests {
    /// Namespaces and definitions first.
    pub objects: Vec<Value>,
    /// Lines about what the files have and `objects` lack.
    pub left_out: Vec<String>,
    /// Whether the files have anything, if only custom resources without a definition or charts that are not on disk.
    has_files: bool,
}

impl Manifests {
    /// Objects without a namespace get `namespace`, if there is one.
    pub fn read(paths: &[PathBuf], namespace: Option<&str>) -> Result<Self, QuestionError> {
        let side = ChangeReader::default().in_namespace(namespace).read_side(paths)?;
        let has_definition = |object: &Value| {
            let defines = |it: &Value| it["spec"]["names"]["kind"] == object["kind"];
            let group = object["apiVersion"].as_str().and_then(|version| version.split_once('/'));
            !group.is_some_and(|(group, _)| import::is_custom_group(group)) || side.objects.iter().any(defines)
        };
        let objects = side.objects.iter().filter(|object| has_definition(object)).cloned().collect();
        Ok(Manifests {
            objects,
            left_out: side.left_out,
            has_files: !side.objects.is_empty() || !side.unrendered.is_empty(),
        })
    }

    /// The objects of a saved cluster that words such as `pdb/web` name.
    pub fn named(saved: &Saved, words: &[&str], namespace: Option<&str>) -> Result<Self, QuestionError> {
        Ok(Manifests { objects: find_objects(saved, words, namespace)?, ..Manifests::default() })
    }

    /// An error if the files of `path` have nothing at all, as after a typing error or a failed program.
    pub fn not_empty(self, path: &Path) -> Result<Self, QuestionError> {
        if self == Manifests::default() { Err(no_objects(path)) } else { Ok(self) }
    }

    /// The line about those that are to be deleted, and that the cluster does not have.
    pub fn not_in(&self, saved: &Saved) -> Option<String> {
        describe_absent(saved, self.objects.iter())
    }

    /// Those that `others` do not have.
    pub fn without(mut self, others: &Manifests) -> Self {
        let kept = BTreeSet::from_iter(others.objects.iter().map(subject));
        self.objects.retain(|object| !kept.contains(&subject(object)));
        self
    }

    /// The statement that applies them.
    pub fn applied(&self) -> String {
        let mut change = Change::default();
        change.manifests.clone_from(&self.objects);
        apply_change(&change)
    }

    /// The statement that deletes them.
    pub fn deleted(&self) -> String {
        let mut change = Change::default();
        change.deleted.clone_from(&self.objects);
        apply_change(&change)
    }
}
