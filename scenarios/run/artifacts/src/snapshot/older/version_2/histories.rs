//! Collects the histories of all objects: the states each went through.
//!
//! The number of writes does not matter: `object_states` reduces them to states.
//!
//! * Objects with the same generated name (`web-…`) are interchangeable: their histories are sorted, and equal ones are
//!   counted.
//! * Objects that every cluster creates by itself are left out (see `internal`), so that additional ones do not
//!   change snapshots.
//! * If a kind has more than [`NAMED`] objects, only their histories are kept, without names of objects and nodes.

use std::borrow::Cow;
use std::collections::BTreeMap;

use wavetank_engine::kernel::{Duration, Instant};

use super::mask;
use super::object_states::{ObjectStates, Seen};

/// Limit on the objects of a kind that are listed by name.
pub const NAMED: u64 = 200;

/// The states of one object, or of several with equal states.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct History {
    /// Separated by commas.
    pub states: String,
    /// Number of objects with these states.
    pub count: u64,
}

/// The owner of a history: kind, and `namespace/name` with the generated part masked. Kinds with many objects have only
/// one.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Subject {
    pub kind: String,
    /// `default/web-…`; empty if it means all objects of the kind.
    pub name: String,
}

/// Histories by object, in a stable order.
pub type ObjectHistories = BTreeMap<Subject, Vec<History>>;

/// Collects histories during a run.
#[derive(Clone, Debug, Default)]
pub struct HistoryBuilder {
    alive: BTreeMap<String, ObjectStates>,
    /// Recently deleted objects, in the order of their deletion.
    recent: Vec<ObjectStates>,
    ended: ObjectHistories,
    /// When the script ended.
    over: Option<Instant>,
}

/// An old trace may lack what happened in this period before the end of its script.
const MOMENT: Duration = Duration::from_secs(1);

impl HistoryBuilder {
    /// Starts the script's part of the run: objects that exist by now get a history only when they change.
    pub fn begin(&mut self) {
        (self.ended, self.recent) = (ObjectHistories::new(), Vec::new());
        self.alive.values_mut().for_each(ObjectStates::forget);
    }

    /// Whether an object exists.
    pub fn knows(&self, id: &str) -> bool {
        self.alive.contains_key(id)
    }

    /// Handles a write; `about` is `Kind/namespace/name`.
    pub fn written(&mut self, id: &str, about: &str, seen: &Seen<'_>, at: Instant) {
        if let Some(object) = self.alive.get_mut(id) {
            return object.update(seen, at);
        }
        self.alive.insert(id.to_owned(), ObjectStates::new(about, seen, at));
    }

    /// Handles a deletion.
    pub fn deleted(&mut self, id: &str, at: Instant) {
        let Some(mut object) = self.alive.remove(id) else { return };
        object.end(at);
        if self.over.is_none() {
            let old = self.recent.partition_point(|object| object.last_written() + MOMENT < at);
            self.recent.drain(..old).for_each(|object| add(&mut self.ended, &object));
        }
        self.recent.push(object);
    }

    /// Called at the end of the script; only pending work follows.
    pub fn script_ended(&mut self, at: Instant) {
        self.over = Some(at);
    }

    /// All histories so far.
    pub fn collected(&self) -> ObjectHistories {
        let mut objects = self.ended.clone();
        self.recent.iter().chain(self.alive.values()).for_each(|object| add(&mut objects, object));
        summarised(objects)
    }

    /// Extends the histories of an old run, which were cut off at the end of its script, by what happened to these
    /// objects afterwards.
    pub fn complete(&self, old: &mut ObjectHistories) {
        let (Some(over), now) = (self.over, self.collected()) else { return };
        let since = Instant::from_nanos(over.as_nanos().saturating_sub(MOMENT.as_nanos()));
        for object in self.recent.iter().chain(self.alive.values()) {
            let cut_short = object.cut_short(since);
            let Some((subject, generated)) = subject(object).filter(|_| !cut_short.is_empty()) else { continue };
            let old = old.entry(subject.clone()).or_default();
            let now = now.get(&subject).map_or(&[][..], Vec::as_slice);
            let more = |old: &[History], states: &str| count(old, states) > count(now, states);
            let states = object.states();
            if count(old, &states) >= count(now, &states) {
                continue;
            }
            let place =
                old.iter().position(|history| cut_short.contains(&history.states) && more(old, &history.states));
            if let Some(place) = place {
                old[place].count -= 1;
                old.retain(|history| history.count > 0);
            }
            if place.is_some() || cut_short.iter().any(String::is_empty) {
                put(old, History { states, count: 1 }, generated);
            }
        }
        old.retain(|_, histories| !histories.is_empty());
    }
}

/// The number of objects with exactly these states.
pub fn count(histories: &[History], states: &str) -> u64 {
    histories.iter().filter(|history| history.states == states).map(|history| history.count).sum()
}

/// Adds the history of an object. For objects with the same name the order is kept; for generated names they are
/// sorted.
fn add(objects: &mut ObjectHistories, object: &ObjectStates) {
    let states = object.states();
    if let Some((subject, generated)) = subject(object).filter(|_| !states.is_empty()) {
        put(objects.entry(subject).or_default(), History { states, count: 1 }, generated);
    }
}

/// The name under which an object is listed, and whether a part of it was generated; `None` if the object is left out.
fn subject(object: &ObjectStates) -> Option<(Subject, bool)> {
    let (kind, name) = object.about.split_once('/').unwrap_or((&object.about, ""));
    let name = name.trim_start_matches('/');
    let masked = mask::names(name);
    let generated = matches!(masked, Cow::Owned(_));
    (!internal(kind, name)).then(|| (Subject { kind: kind.to_owned(), name: masked.into_owned() }, generated))
}

fn put(histories: &mut Vec<History>, new: History, sorted: bool) {
    let place = match sorted {
        true => histories.binary_search_by(|history| history.states.cmp(&new.states)),
        false => match histories.last() {
            Some(last) if last.states == new.states => Ok(histories.len() - 1),
            _ => Err(histories.len()),
        },
    };
    match place {
        Ok(place) => histories.iter_mut().skip(place).take(1).for_each(|history| history.count += new.count),
        Err(place) => histories.insert(place, new),
    }
}

/// Objects that a cluster creates by itself or derives from others: events, leases, endpoints, revisions, Service IPs,
/// and the default objects of each namespace.
fn internal(kind: &str, name: &str) -> bool {
    match kind {
        "Event" | "Lease" | "Endpoints" | "EndpointSlice" | "IPAddress" | "ControllerRevision" => true,
        "ConfigMap" => name.ends_with("/kube-root-ca.crt"),
        "ServiceAccount" => name.ends_with("/default"),
        _ => false,
    }
}

/// Merges the histories of kinds with many objects.
fn summarised(objects: ObjectHistories) -> ObjectHistories {
    let mut counts: BTreeMap<String, u64> = BTreeMap::new();
    for (subject, histories) in &objects {
        *counts.entry(subject.kind.clone()).or_default() += histories.iter().map(|history| history.count).sum::<u64>();
    }
    let mut out = ObjectHistories::new();
    for (subject, histories) in objects {
        if counts.get(&subject.kind).is_none_or(|count| *count <= NAMED) {
            out.insert(subject, histories);
            continue;
        }
        let all = out.entry(Subject { kind: subject.kind, name: String::new() }).or_default();
        for History { states, count } in histories {
            let states = states.split(", ").map(|state| if state.starts_with("on ") { "on a node" } else { state });
            put(all, History { states: states.collect::<Vec<_>>().join(", "), count }, true);
        }
    }
    out
}

#[cfg(test)]
mod tests {
    use super::*;

    fn pod(created: bool, phase: &'static str, node: &'static str, ready: bool) -> Seen<'static> {
        Seen::Pod { created, phase, node, ready, deleting: false, failing: false }
    }

    fn lines(histories: &HistoryBuilder) -> Vec<String> {
        let line = |(subject, history): (&Subject, &History)| {
            format!("{} {}: {} ×{}", subject.kind, subject.name, history.states, history.count)
        };
        histories
            .collected()
            .iter()
            .flat_map(|(subject, all)| all.iter().map(move |one| (subject, one)))
            .map(line)
            .collect()
    }

    #[test]
    fn writes_in_one_step_or_in_many_are_the_same_states() {
        let mut histories = HistoryBuilder::default();
        let steps =
            [pod(true, "Pending", "", false), pod(false, "Pending", "w1", false), pod(false, "Running", "w1", true)];
        steps.iter().for_each(|seen| histories.written("a", "Pod/default/a", seen, Instant::START));
        let more = [
            pod(true, "Pending", "", false),
            pod(false, "Pending", "", false),
            pod(false, "Pending", "w1", false),
            pod(false, "Running", "w1", false),
            pod(false, "Running", "w1", false),
            pod(false, "Running", "w1", true),
        ];
        more.iter().for_each(|seen| histories.written("b", "Pod/default/b", seen, Instant::START));
        let expected = ["a", "b"].map(|name| format!("Pod default/{name}: created, on w1, Running, ready ×1"));
        assert_eq!(lines(&histories), expected);
    }

    #[test]
    fn a_crash_loop_is_recorded_once_with_its_current_state() {
        let failing =
            Seen::Pod { created: false, phase: "Running", node: "w1", ready: false, deleting: false, failing: true };
        for (rounds, last) in [(2, "ready"), (7, "ready")] {
            let mut histories = HistoryBuilder::default();
            histories.written("a", "Pod/default/a", &pod(true, "Running", "w1", true), Instant::START);
            for _ in 0..rounds {
                histories.written("a", "Pod/default/a", &failing, Instant::START);
                histories.written("a", "Pod/default/a", &pod(false, "Running", "w1", true), Instant::START);
            }
            let states = format!("created, on w1, Running, ready, not ready, failing, {last}");
            assert_eq!(lines(&histories), [format!("Pod default/a: {states} ×1")]);
        }
    }

    #[test]
    fn generated_names_are_interchangeable_and_others_keep_their_order() {
        let mut histories = HistoryBuilder::default();
        for (name, node) in
            [("web-7b46c4b544-qbbpw", "w2"), ("web-7b46c4b544-pmplj", "w1"), ("web-7b46c4b544-zfh9s", "w2")]
        {
            histories.written(name, &format!("Pod/default/{name}"), &pod(true, "Pending", node, false), Instant::START);
        }
        for node in ["w2", "w1"] {
            histories.written("db-0", "Pod/default/db-0", &pod(true, "Pending", node, false), Instant::START);
            histories.deleted("db-0", Instant::START);
        }
        let expected = [
            "Pod default/db-0: created, on w2, deleted ×1",
            "Pod default/db-0: created, on w1, deleted ×1",
            "Pod default/web-…: created, on w1 ×1",
            "Pod default/web-…: created, on w2 ×2",
        ];
        assert_eq!(lines(&histories), expected);
    }

    #[test]
    fn many_objects_of_a_kind_are_merged() {
        let mut histories = HistoryBuilder::default();
        for i in 0..=NAMED {
            let name = format!("Pod/default/p{i}");
            let node = if i % 2 == 0 { "w1" } else { "w2" };
            histories.written(&name, &name, &pod(true, "Pending", node, false), Instant::START);
        }
        histories.written("cm", "ConfigMap/default/cm", &Seen::Other { created: true }, Instant::START);
        let expected =
            ["ConfigMap default/cm: created ×1".to_owned(), format!("Pod : created, on a node ×{}", NAMED + 1)];
        assert_eq!(lines(&histories), expected);
    }

    #[test]
    fn a_node_is_recorded_only_when_it_changes() {
        let node = |ready, schedulable| Seen::Node { created: false, ready, schedulable };
        let mut histories = HistoryBuilder::default();
        histories.written("n1", "Node//n1", &node("True", true), Instant::START);
        histories.written("n2", "Node//n2", &node("True", true), Instant::START);
        for (ready, schedulable) in [("True", false), ("Unknown", false), ("True", false), ("True", true)] {
            histories.written("n2", "Node//n2", &node(ready, schedulable), Instant::START);
        }
        assert_eq!(lines(&histories), ["Node n2: cordoned, unreachable, ready, uncordoned ×1"]);
    }

    #[test]
    fn the_history_of_an_old_run_is_completed_where_its_script_ended() {
        let at = |milliseconds| Instant::START + Duration::from_millis(milliseconds);
        let mut histories = HistoryBuilder::default();
        for (name, steps) in
            [("a", [1, 2, 9_990]), ("b", [1, 2, 12_000]), ("c", [1, 2, 3]), ("d", [10_500, 11_000, 12_000])]
        {
            let seen = [
                pod(true, "Pending", "", false),
                pod(false, "Pending", "w1", false),
                pod(false, "Running", "w1", true),
            ];
            seen.iter()
                .zip(steps)
                .for_each(|(seen, step)| histories.written(name, &format!("Pod/default/{name}"), seen, at(step)));
        }
        histories.script_ended(at(10_000));
        histories.deleted("b", at(13_000));
        let subject = |name: &str| Subject { kind: "Pod".into(), name: format!("default/{name}") };
        let history = |states: &str| vec![History { states: states.into(), count: 1 }];
        let mut old = ObjectHistories::from(["a", "b", "c"].map(|name| (subject(name), history("created, on w1"))));
        histories.complete(&mut old);
        let mut expected = histories.collected();
        expected.insert(subject("c"), history("created, on w1"));
        assert_eq!(old, expected, "only c had time enough to run before the script ended");
    }
}
