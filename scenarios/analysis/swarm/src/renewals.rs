//! Checks that lease renewals in one step change no object's history.
//!
//! A seed runs twice, once with each step of each renewal as an event. A renewal in one step does not delay other
//! writes, and a millisecond can decide a race, as with another seed. So both runs take that difference out: the steps
//! of a write need no time. Then every write must be the same, with its instant and its timestamps, those of Leases
//! and Events included.

use std::path::PathBuf;

use inputs::files::UserFiles;
use simulation::session::{Overrides, Session};
use wavetank_engine::kernel::{Duration, Latency};
use wavetank_engine::setup::Setup;

use super::Plan;
use super::faults::OVERLOAD;
use super::histories::Comparison;

/// What the report counts.
pub const COMPARED: &str = "a history the same with every renewal";

pub(super) const COMPARISON: Comparison =
    Comparison { invariant: "renewals in one step change no history", counted: COMPARED, applies: are_short, session };

/// Whether renewals can take one step in the plan's cluster. Near its limits, a server's load at the very instant of a
/// renewal decides what waits.
fn are_short(plan: &Plan) -> bool {
    plan.steps.iter().all(|step| step.kind != OVERLOAD) && !plan.slows_machine()
}

fn session(plan: &Plan, every_renewal: bool) -> Result<Session, String> {
    Session::begin(Setup { every_renewal, ..setup_with_instant_writes(plan)? }, PathBuf::new())
}

/// The plan's cluster, in which the steps of a write need no time.
pub(super) fn setup_with_instant_writes(plan: &Plan) -> Result<Setup, String> {
    const NONE: Latency = Latency::constant(0.0);
    let setup = simulation::spec::setup(&plan.cluster, &Overrides::default().context(&UserFiles::real()));
    let mut setup = setup.map_err(|error| error.to_string())?;
    setup.stepwise_entries = 0;
    let profile = &mut setup.profile;
    (profile.link_clients, profile.link_etcd, profile.link_peers, profile.api.watch) = (NONE, NONE, NONE, NONE);
    let api = &mut profile.api;
    for step in
        [&mut api.authentication, &mut api.authorization, &mut api.admission, &mut api.validation, &mut api.reply]
    {
        *step = NONE;
    }
    let etcd = &mut profile.etcd.costs;
    (etcd.request, etcd.fsync, etcd.apply, etcd.commit) = (NONE, NONE, NONE, NONE);
    etcd.fsync_per_kib = Duration::ZERO;
    Ok(setup)
}
