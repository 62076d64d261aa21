//! Scripts such as `docker-entrypoint.sh` as the table describes them.

use serde::{Deserialize, Serialize};

use super::Needs;

#[derive(Clone, PartialEq, Debug, Default, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Entrypoint {
    /// The program to which options belong.
    pub program: String,
    /// All arguments belong to the program, unless the first one is a program itself.
    pub completes: bool,
    /// A command that always runs, with the arguments behind it.
    pub always: Vec<String>,
    /// User and group of the program, if it is started by root: `999:999`.
    pub user: String,
    /// What must be set to start the program for the first time.
    pub needs: Option<Needs>,
    /// A file that exists after the first start: then nothing is needed.
    pub initialized: String,
    /// What is printed before the program starts, and only at the first start.
    pub text: String,
}

impl Entrypoint {
    pub(super) fn texts(&mut self) -> impl Iterator<Item = &mut String> {
        [&mut self.text].into_iter().chain(self.needs.as_mut().map(|needs| &mut needs.message))
    }
}
