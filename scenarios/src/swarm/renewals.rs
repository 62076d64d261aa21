//! Checks that lease renewals in one step change no object's history.
//!
//! A seed runs twice, once with each step of each renewal as an event. A renewal in one step does not delay other
//! writes, and a millisecond can decide a race, as with another seed. So both runs take that difference out: the steps
//! of a write need no time. Then every write must be the same, with its revision and its timestamps, those of Leases
//! and Events included.

use std::path::PathBuf;
use std::sync::Arc;

use wavetank_engine::World;
use wavetank_engine::etcd::{KeyEvent, Stored};
use wavetank_engine::kernel::{Duration, Latency};
use wavetank_engine::objects::Object;

use super::Plan;
use super::run::{Failure, writes};
use crate::session::{Nanos, Overrides, Session};

/// What the report counts.
pub const COMPARED: &str = "a history the same with every renewal";

/// All writes to etcd, each with the time at which it was noticed.
#[derive(Default)]
pub(super) struct Writes(Vec<(Nanos, KeyEvent<Stored<Arc<Object>>>)>);

impl Writes {
    /// Adds those since the last call.
    pub(super) fn follow(&mut self, world: &World, now: Nanos) {
        let next = self.0.last().map_or(0, |(_, write)| write.revision + 1);
        let new = world.etcd().iter().take(1).flat_map(|member| member.store().events_from(next));
        self.0.extend(new.map(|write| (now, KeyEvent { prev_kv: None, ..write.clone() })));
    }
}

/// Whether renewals can take one step in the plan's cluster.
pub(super) fn are_short(plan: &Plan) -> bool {
    plan.cluster["etcd"]["members"] == 1 && plan.cluster["api_servers"] == 1
}

/// Runs the plan both ways. The error is the first write that differs.
pub(super) fn compare(plan: &Plan) -> Result<(), Failure> {
    let failure = |at, object: &str, text| Failure {
        invariant: "renewals in one step change no history".to_owned(),
        at,
        record: 0,
        object: object.to_owned(),
        text,
    };
    let run = |every| session(plan, every).map(|session| writes(session, plan).0).map_err(|text| failure(0, "", text));
    let (long, short) = (run(true)?, run(false)?);
    let same = long.iter().zip(&short).take_while(|((_, long), (_, short))| long == short).count();
    let Some((at, write)) = long.get(same).or(short.get(same)) else { return Ok(()) };
    let [long, short] = [&long, &short].map(|writes| format!("{:#?}", writes.get(same).map(|(_, write)| write)));
    let (long, short) = long.lines().zip(short.lines()).find(|(long, short)| long != short).unwrap_or_default();
    let text = format!("revision {} has `{}` with each step, `{}` with one", write.revision, long.trim(), short.trim());
    Err(failure(*at, &write.key, text))
}

fn session(plan: &Plan, every_renewal: bool) -> Result<Session, String> {
    const NONE: Latency = Latency::constant(0.0);
    let (mut setup, _) = crate::spec::cluster(&plan.cluster, &Overrides::default())?;
    setup.every_renewal = every_renewal;
    let profile = &mut setup.profile;
    (profile.link_clients, profile.link_etcd, profile.api.watch) = (NONE, NONE, NONE);
    let api = &mut profile.api;
    for step in
        [&mut api.authentication, &mut api.authorization, &mut api.admission, &mut api.validation, &mut api.reply]
    {
        *step = NONE;
    }
    let etcd = &mut profile.etcd.costs;
    (etcd.request, etcd.fsync, etcd.apply, etcd.commit) = (NONE, NONE, NONE, NONE);
    etcd.fsync_per_kib = Duration::ZERO;
    Session::begin(setup, PathBuf::new())
}
