//! Checks that lease renewals in one step change no object's history.
//!
//! A seed runs twice, once with each step of each renewal as an event. A renewal in one step does not delay other
//! writes, and a millisecond can decide a race, as with another seed. So both runs take that difference out: the steps
//! of a write need no time. Then every write must be the same, with its instant and its timestamps, those of Leases
//! and Events included.

use std::path::PathBuf;
use std::sync::Arc;

use simulation::files::UserFiles;
use simulation::session::{Nanos, Overrides, Session};
use wavetank_engine::World;
use wavetank_engine::kernel::sort::SharedSort;
use wavetank_engine::kernel::{Duration, Latency};
use wavetank_engine::objects::Object;

use super::Plan;
use super::failure::Failure;

/// What the report counts.
pub const COMPARED: &str = "a history the same with every renewal";

/// All writes to etcd.
#[derive(Default)]
pub(super) struct Writes {
    /// The first revision that is not among them.
    next: u64,
    all: Vec<Write>,
}

#[derive(Debug, PartialEq)]
struct Write {
    at: Nanos,
    key: Arc<str>,
    /// Without its resource version; `None` for a deletion.
    object: Option<Object>,
}

impl Writes {
    /// Adds those since the last call.
    pub(super) fn follow(&mut self, world: &World, now: Nanos) {
        let Some(member) = world.etcd().first() else { return };
        for event in member.store().events_from(self.next) {
            let mut object = event.kv.as_ref().and_then(|kv| kv.value.object()).map(|object| Object::clone(object));
            object.iter_mut().for_each(|object| object.meta_mut().resource_version = 0);
            self.all.push(Write { at: now, key: event.key.clone(), object });
            self.next = event.revision + 1;
        }
    }

    /// Writes of different objects in one instant have no order.
    fn sorted(mut self) -> Vec<Write> {
        self.all.shared_sort_by(|a, b| (a.at, &a.key).cmp(&(b.at, &b.key)));
        self.all
    }
}

/// Whether renewals can take one step in the plan's cluster.
pub(super) fn are_short(plan: &Plan) -> bool {
    plan.cluster["etcd"]["members"] == 1 && plan.cluster["api_servers"] == 1
}

/// Runs the plan both ways, with `writes`. The error is the first write that differs.
pub(super) fn compare(plan: &Plan, writes: fn(Session, &Plan) -> Writes) -> Result<(), Failure> {
    let failure = |at, object: &str, text| Failure {
        invariant: "renewals in one step change no history".to_owned(),
        at,
        record: 0,
        object: object.to_owned(),
        text,
    };
    let run =
        |every| session(plan, every).map(|session| writes(session, plan).sorted()).map_err(|text| failure(0, "", text));
    let (long, short) = (run(true)?, run(false)?);
    let same = long.iter().zip(&short).take_while(|(long, short)| long == short).count();
    let (one, other) = (long.get(same), short.get(same));
    let Some(write) = one.into_iter().chain(other).min_by_key(|write| (write.at, &write.key)) else { return Ok(()) };
    let text = match one.zip(other).filter(|(one, other)| (one.at, &one.key) == (other.at, &other.key)) {
        None if one == Some(write) => "written at this instant only with each step".to_owned(),
        None => "written at this instant only with one step".to_owned(),
        Some((one, other)) => {
            let [one, other] = [one, other].map(|write| format!("{write:#?}"));
            let (one, other) = one.lines().zip(other.lines()).find(|(one, other)| one != other).unwrap_or_default();
            format!("`{}` with each step, `{}` with one", one.trim(), other.trim())
        }
    };
    Err(failure(write.at, &write.key, text))
}

fn session(plan: &Plan, every_renewal: bool) -> Result<Session, String> {
    const NONE: Latency = Latency::constant(0.0);
    let (mut setup, _) = simulation::spec::cluster(&plan.cluster, &Overrides::default().context(&UserFiles::real()))?;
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
