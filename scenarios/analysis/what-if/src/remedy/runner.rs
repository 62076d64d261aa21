//! The two runs that try a patch: making its changes, and asking the question again.

use crate::cluster::{Fork, Ran};
use crate::error::AnswerError;
use crate::patch::Patch;
use crate::question::Asked;

pub struct Patched {
    pub change: Ran,
    pub answer: Ran,
}

pub struct Runner<'a> {
    pub(super) asked: &'a Asked,
    /// The beginning of the names of new nodes.
    pub(super) prefix: &'a str,
}

impl Runner<'_> {
    pub fn try_patch(&self, fork: &Fork, patch: &Patch) -> Result<Patched, AnswerError> {
        let (change, changed) = fork.after(&patch.steps(self.prefix))?;
        let (answer, _) = changed.ask(self.asked)?;
        Ok(Patched { change, answer })
    }
}

/// Gets the result of [`Runner::try_patch`], perhaps with less work.
pub type TryPatch<'a> = dyn Fn(&Runner<'_>, &Fork, &Patch) -> Result<Patched, AnswerError> + Sync + 'a;
