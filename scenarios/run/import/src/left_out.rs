//! What the files contain and the simulated cluster does not get.

use std::collections::BTreeMap;

use crate::SAVE_COMMAND;

/// [`LeftOut::what`] of a file that is read only up to an error.
pub(crate) const UNREADABLE: &str = "unreadable file";
/// [`LeftOut::reason`] of custom resources.
pub(crate) const UNDEFINED: &str = "its CustomResourceDefinition was not saved";
/// [`LeftOut::reason`] of a kustomization further down in a folder.
pub(crate) const UNBUILT: &str = "it is built only if you name its own folder";
/// [`LeftOut::reason`] of the copy of a workload.
pub(crate) const COPY: &str = "it has the uid of another object";

/// Things that were not taken, for one reason.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct LeftOut {
    /// `Event`, `file`
    pub what: String,
    /// `the cluster deletes them after an hour`
    pub reason: String,
    pub count: usize,
}

impl LeftOut {
    /// Whether it is the rest of a file after an error; `reason` has the file and the line.
    pub fn is_unreadable(&self) -> bool {
        self.what == UNREADABLE
    }

    /// Whether these are custom resources without their definition; `what` is their kind.
    pub fn is_undefined(&self) -> bool {
        self.reason == UNDEFINED
    }

    /// Whether these are kustomizations whose files were read as they are.
    pub fn is_unbuilt(&self) -> bool {
        self.reason == UNBUILT
    }

    /// Whether these are copies of workloads, with the uid of the original; `what` is their kind.
    pub fn is_copy(&self) -> bool {
        self.reason == COPY
    }
}

#[derive(Default, Debug)]
pub(crate) struct LeftOuts(BTreeMap<(String, String), usize>);

impl LeftOuts {
    pub(crate) fn add(&mut self, what: &str, reason: &str) {
        *self.0.entry((what.to_owned(), reason.to_owned())).or_insert(0) += 1;
    }

    /// In the order of kinds and reasons.
    pub(crate) fn list(self) -> Vec<LeftOut> {
        let entry = |((what, reason), count)| LeftOut { what, reason, count };
        self.0.into_iter().map(entry).collect()
    }

    /// The error for files without objects of a cluster, with what there is instead.
    pub(crate) fn nothing_found(&self, names: &[String]) -> String {
        let mut others = self.0.keys().filter(|(what, _)| what != "file");
        let other = others.next().map(|(what, reason)| format!(", only {what}: {reason}")).unwrap_or_default();
        format!("{}: no Kubernetes objects found{other}; save them with `{SAVE_COMMAND}`", names.join(", "))
    }
}
