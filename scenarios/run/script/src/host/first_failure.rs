//! Stops a script at its first failure, for `wavetank shell --at-failure`.

use rhai::Scope;

use super::Host;
use crate::errors::{Fallible, Problem};

#[derive(Default)]
pub(crate) struct FirstFailure {
    /// The variables of the blocks and calls that the latest error has left, the innermost first.
    pub scopes: Vec<Scope<'static>>,
}

impl Host {
    pub fn stop_if_failed(&self) -> Fallible<()> {
        if self.first_failure.is_some() && !self.checks.failed.is_empty() {
            return Err(Problem::new("an expectation has failed").fatal());
        }
        Ok(())
    }
}
