//! Where two runs part, and why.
//!
//! Runs with different seeds differ everywhere in milliseconds and in generated names. So objects are matched by their
//! owner and their order among its objects, and compared by the states that they reached. Which of several pods of a
//! workload is removed first is chance as well; it counts only how many pods had which course. The first difference in
//! these is reported, then the largest delay of a state that both runs reached.

use std::collections::BTreeMap;

use objects::Kind;
use protocol::client::Agent;
use protocol::request::Verb;
use protocol::trace::note::Change;

use super::action::Action;
use super::chain::chain;
use super::log::{Act, Log, Place};
use super::owners::Owners;
use super::states::{State, reached};
use super::steps::{Span, spans};
use super::{component, fold, text::instant, words};
use crate::choosing::outcomes::{self, UNKNOWN};
use crate::duration::short;
use crate::reading::account::Account;
use crate::table::{Align, Table};

/// Delays below this are the usual spread of latencies. [ns]
const DELAY: u64 = 100_000_000;

/// The differences of two runs.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Differences {
    /// The first difference in what happened to an object, as a sentence; `None` if the runs have the same course.
    pub first: Option<String>,
    /// The largest delay of a state that both runs reached, as a sentence.
    pub delay: Option<String>,
    /// Figures of both runs.
    pub rows: Vec<Row>,
    /// How their accounts differ, as sentences.
    pub outcomes: Vec<String>,
    /// Whether a trace lacks the objects, so that their states were not compared.
    pub lacks_trace: bool,
}

/// A figure of both runs.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Row {
    pub name: &'static str,
    pub values: [String; 2],
}

/// An object in words that do not depend on generated names: `Pod 3 of Deployment web`.
type Matched = String;

/// An object of a run.
struct Seen {
    /// What the objects have in common among which it is matched: `Pod of Deployment web`.
    group: String,
    /// Its own name.
    name: String,
    course: Course,
}

/// The states of an object, with the writes that show them.
type Course = Vec<(State, Place)>;

/// A run with its name.
struct Side<'a> {
    log: &'a Log<'a>,
    name: &'a str,
    objects: BTreeMap<Matched, Seen>,
}

impl Differences {
    /// Compares two runs; the names are those that the sentences use.
    pub fn of<'a>(logs: [&'a Log<'a>; 2], names: [&'a str; 2]) -> Differences {
        let [one, two] = [0, 1].map(|side| Side::new(logs[side], names[side]));
        let rows = figures(logs[0]).into_iter().zip(figures(logs[1]));
        let rows = rows.map(|((name, a), (_, b))| Row { name, values: [a, b] }).collect();
        if logs.into_iter().any(Log::has_only_landmarks) {
            return Differences { rows, lacks_trace: true, ..Differences::default() };
        }
        Differences {
            first: first_difference(&one, &two),
            delay: largest_delay(&one, &two),
            rows,
            ..Differences::default()
        }
    }

    /// Adds what the accounts of the runs say.
    #[must_use]
    pub fn with_accounts(mut self, accounts: [&Account; 2], names: [&str; 2]) -> Differences {
        self.outcomes = outcomes::sentences(accounts, names);
        let [first, second] = accounts.map(outcomes::figures);
        for ((name, one), (_, two)) in first.into_iter().zip(second) {
            for (side, value) in [(0, one), (1, two)].into_iter().filter_map(|(side, value)| Some((side, value?))) {
                self.row(name).values[side] = value;
            }
        }
        self
    }

    fn row(&mut self, name: &'static str) -> &mut Row {
        let index = self.rows.iter().position(|row| row.name == name).unwrap_or_else(|| {
            self.rows.push(Row { name, values: [UNKNOWN, UNKNOWN].map(str::to_owned) });
            self.rows.len() - 1
        });
        &mut self.rows[index]
    }

    /// What is known of the states of single objects.
    fn course(&self) -> Option<&str> {
        if self.lacks_trace {
            return Some("Single objects are not compared, because a run has no full trace.");
        }
        let same = "Both runs had the same course: every object reached the same states in the same order.";
        self.first.as_deref().or(self.outcomes.is_empty().then_some(same))
    }

    /// The sentences, and the figures as a table.
    pub fn text(&self, names: [&str; 2]) -> String {
        let sentences = self.outcomes.iter().map(String::as_str).chain(self.course()).chain(self.delay.as_deref());
        let out: String = sentences.flat_map(|sentence| [sentence, "\n"]).collect();

        let columns = [("", Align::Left), (names[0], Align::Right), (names[1], Align::Right), ("", Align::Left)];
        let mut table = Table::new(columns);
        for Row { name, values: [one, two] } in &self.rows {
            let differs = one != two && one != UNKNOWN && two != UNKNOWN;
            table.row([label(name), one.as_str(), two.as_str(), if differs { "≠" } else { "" }]);
        }
        out + "\n" + &table.to_string()
    }
}

/// The words for a row in the table. Its name stays, because programs look it up in the JSON.
fn label(name: &str) -> &str {
    match name {
        "pods that failed at times" => "pods that had an error",
        "processes ended" => "component crashes and stops",
        "nodes not ready at times" => "nodes that became NotReady",
        "changes of leadership" => "leader elections won",
        other => other,
    }
}

impl<'a> Side<'a> {
    fn new(log: &'a Log<'a>, name: &'a str) -> Side<'a> {
        let owners = Owners::new(log);
        let mut names: Vec<Matched> = Vec::new();
        let mut counts: BTreeMap<String, usize> = BTreeMap::new();
        let mut objects = BTreeMap::new();
        for (number, object) in (0..).zip(log.objects()) {
            let owner = owners.of(number).filter(|owner| *owner < number);
            // The pods of all ReplicaSets of a Deployment are its pods.
            let is_set = |owner: &u32| log.objects()[*owner as usize].kind == Kind::ReplicaSet;
            let owner = owner.map(|owner| Some(owner).filter(is_set).and_then(|set| owners.of(set)).unwrap_or(owner));
            let kind = object.kind.name();
            let (group, name) = match owner {
                Some(owner) if !object.commits.is_empty() => {
                    let group = format!("{kind} of {}", names[owner as usize]);
                    let count = counts.entry(group.clone()).or_default();
                    *count += 1;
                    let name = format!("{kind} {count} of {}", names[owner as usize]);
                    (group, name)
                }
                _ => (words::object(object, "default"), words::object(object, "default")),
            };
            names.push(name.clone());
            if matters(object.kind) && !object.commits.is_empty() {
                let states = reached(log, object).into_iter().filter(|state| counts_for(state.state));
                let course = states.map(|reached| (reached.state, reached.place)).collect();
                objects.insert(name, Seen { group, name: object.key.name.to_string(), course });
            }
        }
        Side { log, name, objects }
    }

    fn at(&self, place: Place) -> i64 {
        self.log.entry(place).at
    }

    /// What took longest on the way to a write, as the rest of a sentence that ends in `because`.
    fn reason(&self, place: Place) -> Option<String> {
        let spans = fold::writes(spans(self.log, &chain(self.log, place, |_| false)));
        spans.iter().max_by_key(|span| span.end - span.start).map(|longest| self.clause(longest))
    }

    fn clause(&self, span: &Span) -> String {
        let log = self.log;
        let object = span.object.map_or(String::new(), |number| words::object(&log.objects()[number as usize], ""));
        let sentence = words::sentence(log, span, &object);
        let took = short((span.end - span.start).max(0) as u64);
        match &span.action {
            Action::Command(..) => format!("of `{sentence}` ({took})"),
            Action::Fault(_) | Action::FaultEnds(_) => format!("of the fault {sentence}"),
            _ => {
                let the = if matches!(span.by, Agent::Kubelet(_) | Agent::KubeProxy(_)) { "" } else { "the " };
                format!("{the}{} {sentence} ({took})", component(log, span))
            }
        }
    }

    /// The name of an object with the one that it has in this run.
    fn called(&self, name: &str) -> String {
        match self.objects.get(name).filter(|seen| !name.ends_with(&seen.name)) {
            Some(seen) => format!("{name} ({})", seen.name),
            None => name.to_owned(),
        }
    }
}

/// Kinds whose states say how a run went.
fn matters(kind: Kind) -> bool {
    matches!(
        kind,
        Kind::Pod
            | Kind::Node
            | Kind::Deployment
            | Kind::ReplicaSet
            | Kind::StatefulSet
            | Kind::DaemonSet
            | Kind::Job
            | Kind::PersistentVolumeClaim
    )
}

/// A pod becomes Running and Ready with the same write or with two; that is no difference.
fn counts_for(state: State) -> bool {
    !matches!(state, State::Changed | State::Running)
}

/// The objects of each group that have no partner with the same states in the other run.
fn unmatched<'s>(one: &'s Side<'_>, two: &'s Side<'_>) -> BTreeMap<&'s str, [Vec<&'s str>; 2]> {
    type Same<'s> = BTreeMap<(&'s str, Vec<State>), [Vec<&'s str>; 2]>;
    let mut same: Same<'s> = BTreeMap::new();
    for (side, run) in [one, two].into_iter().enumerate() {
        for (name, seen) in &run.objects {
            let states = seen.course.iter().map(|(state, _)| *state).collect();
            same.entry((seen.group.as_str(), states)).or_default()[side].push(name);
        }
    }
    let mut left: BTreeMap<&str, [Vec<&str>; 2]> = BTreeMap::new();
    for ((group, _), mut names) in same {
        let pairs = names[0].len().min(names[1].len());
        let rest = left.entry(group).or_default();
        for side in [0, 1] {
            rest[side].extend(names[side].drain(pairs..));
        }
    }
    left
}

fn first_difference(one: &Side<'_>, two: &Side<'_>) -> Option<String> {
    let none = Course::new();
    let course = |side: &'_ Side<'_>, name: Option<&&str>| {
        name.and_then(|name| side.objects.get(*name)).map_or(none.clone(), |seen| seen.course.clone())
    };
    let mut found: Option<(i64, String)> = None;
    for names in unmatched(one, two).values() {
        for place in 0..names[0].len().max(names[1].len()) {
            let names = [names[0].get(place), names[1].get(place)];
            // An object whose partner was matched with a later one is compared with its namesake.
            let names = [names[0].or(names[1]), names[1].or(names[0])];
            let courses = [course(one, names[0]), course(two, names[1])];
            let same = courses[0].iter().zip(&courses[1]).take_while(|(a, b)| a.0 == b.0).count();
            let next = [courses[0].get(same).copied(), courses[1].get(same).copied()];
            let times = [next[0].map(|next| one.at(next.1)), next[1].map(|next| two.at(next.1))];
            let Some(at) = times.into_iter().flatten().min() else { continue };
            if found.as_ref().is_none_or(|(before, _)| at < *before) {
                found = Some((at, parted([one, two], names, next)));
            }
        }
    }
    found.map(|(_, text)| text)
}

/// The sentence about an object whose states differ from here on.
fn parted(sides: [&Side<'_>; 2], names: [Option<&&str>; 2], next: [Option<(State, Place)>; 2]) -> String {
    let name = |side: usize| names[side].map_or(String::new(), |name| sides[side].called(name));
    let state = |side: usize, (state, place): (State, Place)| {
        format!("{} at {} in {}", state.as_str(), instant(sides[side].at(place)), sides[side].name)
    };
    let because = |side: usize, (_, place): (State, Place)| {
        sides[side].reason(place).map(|reason| format!(", mainly because {reason}")).unwrap_or_default()
    };
    match next {
        [Some(a), Some(b)] => {
            format!("The runs part at {}: it was {}, but {}{}.", name(0), state(0, a), state(1, b), because(1, b))
        }
        [Some(a), None] => {
            format!(
                "The runs part at {}: it was {}, and not in {}{}.",
                name(0),
                state(0, a),
                sides[1].name,
                because(0, a)
            )
        }
        [None, Some(b)] => {
            format!(
                "The runs part at {}: it was {}, and not in {}{}.",
                name(1),
                state(1, b),
                sides[0].name,
                because(1, b)
            )
        }
        [None, None] => String::new(),
    }
}

/// The state that was reached much later in one of the runs; the earliest of those with about the largest delay.
fn largest_delay(one: &Side<'_>, two: &Side<'_>) -> Option<String> {
    let mut pairs: Vec<(i64, &str, State, [Place; 2])> = Vec::new();
    for (name, seen) in &one.objects {
        let other = two.objects.get(name).into_iter().flat_map(|seen| &seen.course);
        for (a, b) in seen.course.iter().zip(other).take_while(|(a, b)| a.0 == b.0) {
            pairs.push((two.at(b.1) - one.at(a.1), name, a.0, [a.1, b.1]));
        }
    }
    let maximum = pairs.iter().map(|pair| pair.0.unsigned_abs()).max().filter(|maximum| *maximum >= DELAY)?;
    let near = pairs.into_iter().filter(|pair| pair.0.unsigned_abs() * 10 >= maximum * 9);
    let (delay, name, state, places) = near.min_by_key(|pair| (one.at(pair.3[0]), pair.1))?;
    let (late, early, places) = if delay > 0 { (two, one, [places[1], places[0]]) } else { (one, two, places) };
    let because = extra(late, early, places).map(|step| format!(", mainly because {step}")).unwrap_or_default();
    Some(format!(
        "{} was {} {} later in {} ({} instead of {}){because}.",
        late.called(name),
        state.as_str(),
        short(delay.unsigned_abs()),
        late.name,
        instant(late.at(places[0])),
        instant(early.at(places[1]))
    ))
}

/// The step that took the most additional time on the way to a state.
fn extra(late: &Side<'_>, early: &Side<'_>, places: [Place; 2]) -> Option<String> {
    let key = |span: &Span| (span.by.name(), sort(&span.action));
    let writes_before = |side: &Side<'_>, place| fold::writes(spans(side.log, &chain(side.log, place, |_| false)));
    let steps = writes_before(late, places[0]);
    let mut more: BTreeMap<_, i64> = BTreeMap::new();
    steps.iter().for_each(|span| *more.entry(key(span)).or_default() += span.end - span.start);
    writes_before(early, places[1])
        .iter()
        .for_each(|span| *more.entry(key(span)).or_default() -= span.end - span.start);
    let (maximum, _) = more.into_iter().max_by_key(|(_, took)| *took)?;
    let longest = steps.iter().filter(|span| key(span) == maximum).max_by_key(|span| span.end - span.start)?;
    Some(late.clause(longest))
}

/// The kind of an action, without its values.
fn sort(action: &Action) -> String {
    if let Action::Awaits { awaited, .. } = action {
        return awaited.as_str().to_owned();
    }
    let text = format!("{action:?}");
    text.split([' ', '(', '{']).next().unwrap_or_default().to_owned()
}

/// The figures of a trace.
fn figures(log: &Log<'_>) -> Vec<(&'static str, String)> {
    let known = |value| if log.has_only_landmarks() { UNKNOWN.to_owned() } else { value };
    counts(log).into_iter().map(|(name, value)| (name, known(value))).collect()
}

fn counts(log: &Log<'_>) -> Vec<(&'static str, String)> {
    let mut ready: Vec<u64> = Vec::new();
    let mut pods = 0_usize;
    let mut failed = 0_usize;
    let mut removed = 0_usize;
    for object in log.objects().iter().filter(|object| object.kind == Kind::Pod && !object.commits.is_empty()) {
        let states = reached(log, object);
        let at = |wanted| states.iter().find(|r| r.state == wanted).map(|r| log.entry(r.place).at);
        pods += usize::from(at(State::Created).is_some());
        failed += usize::from(at(State::Failing).is_some() || at(State::Failed).is_some());
        removed += usize::from(at(State::Deleted).is_some());
        if let (Some(created), Some(became)) = (at(State::Created), at(State::Ready)) {
            ready.push((became - created).max(0) as u64);
        }
    }
    ready.sort_unstable();
    let quantile = |percent: usize| {
        let place = (ready.len() * percent).div_ceil(100).saturating_sub(1);
        ready.get(place).map_or("–".to_owned(), |took| short(*took))
    };
    let written: usize = log.objects().iter().map(|object| object.commits.len()).sum();
    let count =
        |fits: &dyn Fn(&Act) -> bool| (0..log.len()).filter(|place| fits(&log.entry(*place).act)).count().to_string();
    vec![
        ("pods created", pods.to_string()),
        ("pods that became ready", ready.len().to_string()),
        ("pods that failed at times", failed.to_string()),
        ("pods removed", removed.to_string()),
        ("from creation to ready, median", quantile(50)),
        ("from creation to ready, slowest", quantile(100)),
        ("requests to the API server", count(&|act| matches!(act, Act::Request { .. }))),
        ("conflicts", count(&|act| matches!(act, Act::Reply { code: 409, verb: Verb::Update | Verb::Patch }))),
        ("server errors", count(&|act| matches!(act, Act::Reply { code: 500.., .. }))),
        ("objects written", written.to_string()),
        ("scheduling attempts without a node", count(&|act| matches!(act, Act::Schedule(c) if c.node.is_none()))),
        ("changes of leadership", count(&|act| matches!(act, Act::Leading))),
        ("processes ended", count(&|act| matches!(act, Act::Ended(_)))),
        ("nodes not ready at times", nodes_lost(log).to_string()),
    ]
}

fn nodes_lost(log: &Log<'_>) -> usize {
    let lost = |place: &u32| match &log.entry(*place as Place).act {
        Act::Committed(Change::Node { condition, .. }) => *condition != objects::ConditionStatus::True,
        _ => false,
    };
    log.objects().iter().filter(|object| object.kind == Kind::Node && object.commits.iter().any(lost)).count()
}
