//! Load on the API server: a client that writes ConfigMaps of a given size at a given rate, like a runaway operator or
//! a build system that stores its artefacts in the cluster.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use diagnostics::Diagnostic;
use inputs::files::Folder;
use wavetank_engine::assumption::AssumptionKind;
use wavetank_engine::client::Agent;
use wavetank_engine::kernel::out::RecordId;
use wavetank_engine::kernel::{Duration, Endpoint, Instant};
use wavetank_engine::metrics_server::demand::Demand;
use wavetank_engine::objects::meta::ObjectMeta;
use wavetank_engine::objects::{ConfigMap, Key, Kind, Object};
use wavetank_engine::protocol::api_clients::counted_error;
use wavetank_engine::protocol::request::{Body, Delivery, Reply, Request, Subresource, Verb, WriteOptions};
use wavetank_engine::protocol::user::User;

use super::{Nanos, Session};
use crate::hints;
use crate::spec::load::LoadSpec;
use crate::target::Target;

impl Session {
    /// Sets the resource demand of the pods of a target such as `deployment/web` or `deployment/web -n shop`.
    ///
    /// # Errors
    /// When there is no such object.
    pub fn set_demand(&mut self, target: &str, demand: Demand) -> Result<(), Diagnostic> {
        let owner = self.pods_or_controller("demand", target)?;
        self.put_demand(owner, demand);
        Ok(())
    }

    /// The pod, or the controller of pods, that a target names for a function.
    pub(super) fn pods_or_controller(&self, function: &str, target: &str) -> Result<(Kind, Key), Diagnostic> {
        let named = Target::parse(target).and_then(Target::single).map_err(|error| error.diagnostic())?;
        let (resource, name) = named.require_kind_and_name()?;
        let kind = crate::kinds::kind_of(resource, &self.custom_kinds())?;
        let key = Key::new(named.namespace(), name);
        let is_custom = kind.definition().is_some_and(|definition| !definition.built_in());
        if !DEMANDED.contains(&kind) && !is_custom {
            let all: Vec<String> = DEMANDED.iter().map(|kind| kind.name().to_lowercase()).collect();
            return Err(Diagnostic::new(format!(
                "{function} needs pods or their workload, not `{resource}`; use one of: {}",
                all.join(", ")
            )));
        }
        self.check_exists(resource, kind, &key)?;
        Ok((kind, key))
    }

    /// The script's folder.
    pub fn folder(&self) -> &Folder {
        &self.folder
    }

    /// `resource` is the kind as the script names it.
    pub(super) fn check_exists(&self, resource: &str, kind: Kind, key: &Key) -> Result<(), Diagnostic> {
        let known = self.world.objects(kind);
        if known.iter().any(|object| object.key() == *key) {
            return Ok(());
        }
        let Key { namespace, name } = key;
        let names = known.iter().filter(|object| object.meta().namespace == *namespace);
        let hint = hints::did_you_mean(name, names.map(|object| &*object.meta().name)).unwrap_or_default();
        let place = if namespace.is_empty() { String::new() } else { format!(" in the namespace `{namespace}`") };
        Err(Diagnostic::new(format!("there is no {resource} `{name}`{place}")).with_plain_hint(hint))
    }
}

/// Kinds that can have a demand: pods and their controllers.
const DEMANDED: [Kind; 7] = [
    Kind::Pod,
    Kind::Deployment,
    Kind::ReplicaSet,
    Kind::StatefulSet,
    Kind::DaemonSet,
    Kind::ReplicationController,
    Kind::Job,
];

/// The shortest period over which the rate of a load is checked, and the fewest writes that are due in it: a short
/// stall of a slow load does not count.
const CHECKED_PERIOD: Duration = Duration::from_secs(2);
const CHECKED_WRITES: u64 = 200;

/// A client that writes at times of its own, by its number.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Writer {
    Load(usize),
    Jobs(usize),
}

/// Results of a load.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct LoadFigures {
    /// Successful writes.
    pub written: u64,
    /// Writes that were refused or timed out.
    pub failed: u64,
    /// Time of the first failure.
    pub first_failure: Option<Nanos>,
    /// Error messages, with the number of their occurrences.
    pub errors: BTreeMap<String, u64>,
    /// Latencies of the answered writes, in the order of their answers. [ns]
    pub took: Vec<Nanos>,
}

/// A load that is running or was stopped.
#[derive(Clone, Debug)]
pub(super) struct Load {
    spec: LoadSpec,
    agent: Agent,
    user: Option<Arc<User>>,
    /// Two alternating contents: a write that changes nothing would be a no-op.
    contents: [Arc<BTreeMap<String, String>>; 2],
    existing: BTreeSet<u64>,
    turn: u64,
    sequence: u64,
    in_flight: BTreeMap<u64, (u64, Instant)>,
    /// The objects of those writes.
    busy: BTreeSet<u64>,
    next: Instant,
    figures: LoadFigures,
    /// While its rate is checked: the start of the present period, and the number of writes before it.
    checked: Option<(Instant, u64)>,
    pub(super) stopped: bool,
}

impl Load {
    pub(super) fn new(spec: LoadSpec, number: u32, now: Instant) -> Self {
        let content = |letter: &str| Arc::new(BTreeMap::from([("data".to_owned(), letter.repeat(spec.size))]));
        Load {
            agent: Agent::Load(number),
            user: spec.user.as_deref().map(|user| Arc::new(User::parse(user))),
            contents: [content("a"), content("b")],
            existing: BTreeSet::new(),
            turn: 0,
            sequence: 0,
            in_flight: BTreeMap::new(),
            busy: BTreeSet::new(),
            next: now,
            figures: LoadFigures::default(),
            checked: None,
            stopped: false,
            spec,
        }
    }

    /// When the next write is due; `None` if it has to wait for an earlier one.
    pub(super) fn next(&self) -> Option<Instant> {
        (!self.stopped && self.in_flight.len() < self.max_in_flight()).then_some(self.next)
    }

    /// An object has at most one write in flight.
    fn max_in_flight(&self) -> usize {
        self.spec.at_once.min(self.spec.objects as usize)
    }

    /// Describes its rate, once, if it has sent less than half of the writes of a period.
    fn shortfall(&mut self, now: Instant) -> Option<String> {
        let (since, before) = self.checked.filter(|_| !self.stopped)?;
        let period = now.since(since);
        let sent = self.sequence - before;
        let due = period.as_nanos() / self.spec.every.as_nanos().max(1);
        if period < CHECKED_PERIOD || due < CHECKED_WRITES {
            return None;
        }
        let is_short = sent < due / 2;
        self.checked = (!is_short).then_some((now, self.sequence));
        let rate = sent as f64 * 1_000.0 / period.as_millis_f64();
        let digits = usize::from(rate < 10.0);
        is_short
            .then(|| format!("{rate:.digits$} writes a second, as it has {} in flight at most", self.max_in_flight()))
    }

    /// The write that is due now, with this request number.
    pub(super) fn write(&mut self, number: u64, now: Instant) -> Option<Request> {
        if self.next().is_none_or(|next| next > now) {
            return None;
        }
        // Delayed writes are not caught up on.
        self.next = self.next.max(now) + self.spec.every;
        while !self.busy.insert(self.turn % self.spec.objects) {
            self.turn += 1;
        }
        let object = self.turn % self.spec.objects;
        let round = (self.turn / self.spec.objects) as usize % 2;
        self.turn += 1;
        self.sequence += 1;
        self.in_flight.insert(number, (object, now));
        let key = Key::new(&self.spec.namespace, &format!("{}-{object}", self.spec.name));
        let meta = ObjectMeta::named(&self.spec.namespace, &key.name);
        let data = self.contents.get(round).cloned().unwrap_or_default();
        let map = ConfigMap { meta, data, binary: Arc::default(), immutable: false };
        let verb = if self.existing.contains(&object) { Verb::Update } else { Verb::Create };
        Some(Request {
            from: Endpoint::Outside,
            number,
            agent: self.agent,
            sequence: self.sequence,
            verb,
            kind: Kind::ConfigMap,
            subresource: Subresource::None,
            key,
            body: Body::Object(Arc::new(Object::ConfigMap(map))),
            options: WriteOptions { user: self.user.clone(), ..WriteOptions::default() },
        })
    }

    /// Handles the answer to a write; `at` is the script's time.
    fn handle_reply(&mut self, delivery: &Delivery, now: Instant, at: Nanos) {
        let Delivery::Reply(reply) = delivery else { return };
        let Reply { number, result, .. } = &**reply;
        let Some((object, began)) = self.in_flight.remove(number) else { return };
        self.busy.remove(&object);
        match result {
            Ok(_) => {
                self.existing.insert(object);
                self.figures.written += 1;
                let took = now.since(began).as_nanos();
                self.figures.took.push(took);
            }
            Err(status) => {
                if &*status.reason == "AlreadyExists" {
                    self.existing.insert(object);
                    return;
                }
                if &*status.reason == "NotFound" {
                    self.existing.remove(&object);
                }
                self.figures.failed += 1;
                self.figures.first_failure.get_or_insert(at);
                *self.figures.errors.entry(counted_error(status).to_owned()).or_default() += 1;
            }
        }
    }

    pub(super) fn figures(&self) -> &LoadFigures {
        &self.figures
    }
}

impl LoadFigures {
    /// Latency of the answered writes at this quantile (0 to 1). [ns]
    pub fn quantile(&self, quantile: f64) -> Option<Nanos> {
        let last = self.took.len().checked_sub(1)?;
        let mut sorted = self.took.clone();
        sorted.sort_unstable();
        sorted.get((last as f64 * quantile.clamp(0.0, 1.0)).round() as usize).copied()
    }
}

impl Session {
    /// From now on it counts as an assumption if a load stays far below its rate.
    pub fn check_load_rate(&mut self, number: usize) {
        if let Some(load) = self.loads.get_mut(number) {
            load.checked = Some((self.world.now(), load.sequence));
        }
    }

    pub(super) fn load_hears(&mut self, number: usize, delivery: &Delivery) {
        let now = self.world.now();
        let at = self.now();
        let Some(load) = self.loads.get_mut(number) else { return };
        load.handle_reply(delivery, now, at);
        if let Some(detail) = load.shortfall(now) {
            self.world.report_assumption(AssumptionKind::LoadRate.about(format!("load#{}", number + 1)).detail(detail));
        }
    }

    /// The time of the next write of a load or a file of jobs, and who writes.
    pub(super) fn next_write(&self) -> Option<(Instant, Writer)> {
        let now = self.world.now();
        let due = |(number, load): (usize, &Load)| Some((load.next()?.max(now), Writer::Load(number)));
        let of_loads = self.loads.iter().enumerate().filter_map(due).min();
        let Some((at, file)) = self.batch.find_next_step() else { return of_loads };
        of_loads.into_iter().chain([(now.max(self.zero + Duration::from_nanos(at)), Writer::Jobs(file))]).min()
    }

    pub(super) fn write(&mut self, writer: Writer) {
        let load = match writer {
            Writer::Load(load) => load,
            Writer::Jobs(file) => return super::batch::step_file(self, file),
        };
        let number = self.next_request;
        let now = self.world.now();
        if let Some(request) = self.loads.get_mut(load).and_then(|load| load.write(number, now)) {
            self.next_request += 1;
            self.writes.insert(number, load);
            self.world.send(request, RecordId(0), Duration::ZERO);
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::session::Overrides;

    const MINUTE: Nanos = 60_000_000_000;

    fn session(etcd: serde_json::Value) -> Session {
        let spec = json!({"nodes": 1, "trace": "fingerprint", "etcd": etcd});
        Session::create(&spec, &Overrides::default()).unwrap_or_else(|error| panic!("{error}"))
    }

    fn spec(every_ms: u64, size: usize) -> LoadSpec {
        LoadSpec {
            name: "noise".into(),
            namespace: "default".into(),
            objects: 5,
            size,
            every: Duration::from_millis(every_ms),
            at_once: 3,
            user: None,
        }
    }

    #[test]
    fn it_writes_at_its_rate_until_it_is_stopped() {
        let mut session = session(json!(1));
        let load = session.start_load(spec(100, 1_000));
        session.run_until(MINUTE);
        session.stop_load(load);
        session.run_until(2 * MINUTE);
        let figures = session.load(load).cloned().unwrap_or_default();
        assert!((598..=601).contains(&figures.written) && figures.failed == 0, "{figures:?}");
        assert!(figures.quantile(0.5) >= Some(1_000_000) && figures.quantile(1.0) >= figures.quantile(0.5));
        let names: Vec<_> = session.objects("configmaps").unwrap_or_default();
        let ours =
            |object: &&serde_json::Value| object["metadata"]["name"].as_str().is_some_and(|n| n.starts_with("noise-"));
        assert_eq!(names.iter().filter(ours).count(), 5);
    }

    #[test]
    fn it_waits_for_a_slow_etcd_and_forks_with_the_session() {
        let mut session = session(json!({"fsync": "500ms"}));
        let load = session.start_load(spec(10, 1_000));
        session.run_until(MINUTE);
        let written = session.load(load).map_or(0, |figures| figures.written);
        assert!((60..400).contains(&written), "three at once, each half a second or more: {written}");
        let mut fork = session.clone();
        fork.run_until(2 * MINUTE);
        session.run_until(2 * MINUTE);
        assert_eq!(fork.load(load), session.load(load));
    }

    #[test]
    fn a_full_database_is_told_from_success() {
        let mut session = session(json!({"quota": "64Mi"}));
        let load = session.start_load(spec(10, 1 << 20));
        session.run_until(MINUTE);
        let figures = session.load(load).cloned().unwrap_or_default();
        assert!(figures.written > 20 && figures.failed > 0 && figures.first_failure.is_some(), "{figures:?}");
        assert_eq!(figures.errors.keys().collect::<Vec<_>>(), ["etcdserver: mvcc: database space exceeded"]);
    }
}
