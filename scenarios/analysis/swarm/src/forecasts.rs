//! Checks that predicting the scripts which cannot fail changes no object's history.
//!
//! A seed runs twice, once with every script run in the shell. Every write must be the same, with its instant.

use std::path::PathBuf;

use inputs::files::UserFiles;
use simulation::session::{Overrides, Session};

use super::Plan;
use super::histories::Comparison;

pub(super) const COMPARISON: Comparison = Comparison {
    invariant: "predicted scripts change no history",
    counted: "a history the same with every script run",
    applies: |plan| plan.names().iter().any(|name| name.starts_with("sleep")) && !plan.slows_machine(),
    session,
};

fn session(plan: &Plan, every_script: bool) -> Result<Session, String> {
    let setup = simulation::spec::setup(&plan.cluster, &Overrides::default().context(&UserFiles::real()));
    let mut setup = setup.map_err(|error| error.to_string())?;
    setup.kubelet.every_script = every_script;
    Session::begin(setup, PathBuf::new())
}
