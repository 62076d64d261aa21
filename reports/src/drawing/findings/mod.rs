//! The ranked list of what happened in a period of a run: the rarer and graver, the heavier.
//!
//! * `finding` – an entry; `kinds` – the table of weights and sentences. The other modules read entries from the facts:
//! * `commands` – what came of a command; `pods` – pods that fail, wait or restart, and where pods run.
//! * `outages` – what a fault did; `traffic` – lost requests; `quantities` – autoscaling, memory, etcd.
//! * `containers` – inside a pod; `emerging` – failures without a fault; `waits` – nodes, leaders, CronJobs.
//! * `programs` – real programs that keep running; `causes` – what is to blame for lost requests.

mod causes;
mod commands;
mod containers;
mod emerging;
mod finding;
mod kinds;
mod outages;
mod pods;
mod programs;
mod quantities;
mod traffic;
mod waits;

use std::cmp::Reverse;

use indexmap::IndexSet;
use kernel::sort::SharedSort;

pub(super) use self::finding::Finding;
use self::finding::{Cause, Value};
pub(super) use self::kinds::What;
use super::facts::{Command, Facts};
use super::{Period, within, words};
use crate::from_trace::losses;
use crate::from_trace::workloads::INGRESS_ADD_ON;

/// The number of sentences that sum up a run.
const SUMMARY: usize = 3;
/// Findings that are lighter have no chart of their own in a book, and are no second finding.
const WORTH: u32 = 25;
/// The weight of anything that only prepares the lesson.
const SET_UP: u32 = 20;

/// What has to be drawn for a finding, besides its workloads and components.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Topic {
    /// The controllers that act on a command.
    Command,
    /// The API server that refuses one.
    Refusal,
    Outage,
    Pods,
    /// The inside of one pod.
    Containers,
    /// How many pods a rollout keeps.
    Capacity,
    CronJobs,
    /// Which nodes fit a pod.
    Scheduling,
    /// Workloads side by side.
    Comparison,
    Objects,
    Placement,
    Traffic,
    Autoscaler,
    Memory,
    Database,
    Latency,
    Watches,
    /// What the script has recorded.
    Measure,
}

impl Topic {
    /// Whether it is a quantity, beside which single steps are noise.
    pub fn is_measured(self) -> bool {
        use Topic::{Autoscaler, Database, Latency, Measure, Memory, Placement, Traffic, Watches};
        matches!(self, Autoscaler | Database | Latency | Measure | Memory | Placement | Traffic | Watches)
    }
}

impl Finding {
    /// Whether an instant is before it, but so shortly that a chart would show both at one place.
    pub fn is_just_after(&self, at: u64) -> bool {
        at < self.period.0 && self.period.0 - at < self.period.1.saturating_sub(self.period.0) / 15
    }

    /// Whether it says no more than that pods have started.
    pub fn is_start(&self) -> bool {
        matches!(self.what, What::Started | What::ScaledUp)
    }

    pub fn is_deletion(&self) -> bool {
        matches!(self.what, What::PodsGone | What::ObjectGone | What::NamespaceGone | What::StoppedSlowly)
    }

    /// Whether it is the start of an ingress controller, which a tool such as minikube installs with its own kubectl.
    fn installs_add_on(&self, facts: &Facts) -> bool {
        let is_add_on = |place: &usize| &*facts.workloads[*place].key.namespace == INGRESS_ADD_ON;
        matches!(self.what, What::Started | What::AllStarted | What::Completed) && self.workloads.iter().all(is_add_on)
    }

    fn find_namesake(&self, facts: &Facts, period: Period) -> Option<(usize, usize)> {
        let [place] = self.workloads[..] else { return None };
        let is_about_pod = matches!(self.topic, Topic::Command | Topic::Containers | Topic::Pods | Topic::Scheduling)
            && !matches!(self.what, What::CrashLoop | What::DrainHeld | What::Drained | What::Tainted);
        let pods = facts.workloads[place].list_namesakes(period);
        let created = pods.partition_point(|pod| pod.life().0 < self.period.1);
        (is_about_pod && created > 0).then_some((created, pods.len()))
    }

    /// Whether the same happens to the same subject for the same cause.
    fn repeats(&self, other: &Finding) -> bool {
        let is_same_command = !matches!(self.cause, Some(Cause::Command(_))) || self.cause == other.cause;
        self.what == other.what
            && self.subject == other.subject
            && self.components == other.components
            && is_same_command
    }

    /// Whether it is an earlier trouble of pods that are all deleted in a period.
    pub fn is_cleaned_up(&self, facts: &Facts, period: Period) -> bool {
        let is_earlier = self.period.0 <= period.0 && !matches!(self.cause, Some(Cause::Command(_)));
        let mut pods = self.workloads.iter().flat_map(|place| facts.workloads[*place].pods_in(period));
        is_earlier && !self.workloads.is_empty() && pods.all(|pod| pod.is_deleted_before(period.1))
    }

    pub fn is_routine(&self) -> bool {
        self.is_deletion() || matches!(self.what, What::Started | What::AllStarted | What::Placed)
    }

    pub fn is_worth_a_chart(&self) -> bool {
        self.weight >= WORTH && self.what != What::CommandFailed
    }
}

/// The findings of a period, the heaviest first. If it has a `set_up`, that lasts until the first mark or fault.
pub(super) fn of(facts: &Facts, period: Period, set_up: bool) -> Vec<Finding> {
    let begins = if set_up { lesson_begins(facts, period) } else { period.0 };
    let mut found = commands::findings(facts, period, begins);
    found.extend(programs::findings(facts, period));
    found.extend(pods::findings(facts, period));
    found.extend(outages::findings(facts, period));
    found.extend(emerging::findings(facts, period));
    found.extend(containers::findings(facts, period));
    found.extend(waits::lead_time(facts, period));
    found.extend(waits::removal(facts, period));
    found.extend(waits::cron_jobs(facts, period));
    found.extend(traffic::shares(facts, period));
    found.extend(quantities::findings(facts, period));

    // That no request is lost does not displace the steps of a pod, which explain it.
    let heaviest = found.iter().filter(|finding| finding.period.1 > begins).max_by_key(|finding| finding.weight);
    let ceiling = heaviest.filter(|it| it.topic == Topic::Containers && it.weight > 50).map(|it| it.weight - 1);
    found.extend(traffic::findings(facts, period, ceiling));

    found.retain(|finding| !finding.installs_add_on(facts));
    for finding in &mut found {
        finding.namesake = finding.find_namesake(facts, period);
        if finding.period.1 <= begins {
            finding.weight = finding.weight.min(SET_UP);
        }
    }
    // The set-up is not the title just because no rule has anything to say about the lesson.
    if begins > period.0 && found.iter().all(|finding| finding.weight <= SET_UP) {
        found.retain(|finding| finding.period.1 > begins);
    }

    let length = |finding: &Finding| finding.period.1.saturating_sub(finding.period.0);
    found.shared_sort_by_key(|finding| (Reverse(finding.weight), Reverse(length(finding)), finding.period.0));
    if let Some(first) = found.first().cloned() {
        // What happens just before the main finding, and is much shorter, could not be seen beside it.
        found.retain(|finding| {
            finding.period.1 > first.period.0
                || !first.is_just_after(finding.period.0)
                || finding.period == first.period
        });
    }
    found
}

/// The start of the deletions with which a lesson ends, if it has something to show before them.
pub(super) fn clean_up(facts: &Facts, found: &[Finding], period: Period) -> Option<u64> {
    let is_clean_up = |finding: &Finding| {
        let is_tidying = |command: &Command| match command.verb.as_str() {
            "delete" => command.writes.iter().all(|write| write.kind.definition().is_none()),
            "label" | "uncordon" | "taint" => command.start > finding.period.1,
            _ => command.tool == "etcdctl",
        };
        finding.is_deletion() && facts.changes((finding.period.0, period.1)).all(is_tidying)
    };
    let worthy = || found.iter().filter(|finding| finding.is_worth_a_chart());
    let lesson = worthy().filter(|finding| !is_clean_up(finding)).map(|finding| finding.period.0).max()?;
    let start = worthy().filter(|finding| is_clean_up(finding)).map(|finding| finding.period.0).min()?;

    let loses_nothing = |stream| losses::periods(stream, (start, period.1)).is_empty();
    let own_mark = facts.marks.iter().rfind(|mark| lesson < mark.at && mark.at <= start);
    let own_mark = own_mark.filter(|mark| facts.changes((mark.at, start)).next().is_none());
    let is_meant = own_mark.is_some_and(|mark| !mark.label.to_lowercase().contains("clean"));
    (lesson < start && !is_meant && facts.account.traffic.iter().all(loses_nothing)).then_some(start)
}

/// The first mark or fault; the start of the period if there is none, or if nothing was done after it.
fn lesson_begins(facts: &Facts, period: Period) -> u64 {
    let marks = facts.marks.first().map(|mark| mark.at);
    let first = marks.into_iter().chain(facts.faults(period).map(|outage| outage.period.0).next()).min();
    let goes_on = |at: &u64| {
        let rest = (*at, period.1);
        facts.changes(rest).next().is_some()
            || facts.faults(rest).next().is_some()
            || facts.own_workloads().any(|(_, workload)| workload.changes(rest).next().is_some())
            || facts.account.traffic.iter().any(|stream| stream.began.is_some_and(|began| within(began, rest)))
    };
    first.filter(goes_on).unwrap_or(period.0)
}

/// The title of a chart, and a second finding for the line below it.
pub(super) fn headline(facts: &Facts, found: &[Finding], period: Period) -> (String, String) {
    let Some(first) = found.first() else { return (write_neutral_title(facts, period), String::new()) };
    (first.say(None), second(found).map_or(String::new(), |second| second.say(Some(first))))
}

/// The most important findings as sentences, or else what commands have written.
pub(super) fn summarize(facts: &Facts, found: &[Finding], period: Period) -> Vec<String> {
    let mut chosen: Vec<&Finding> = Vec::new();
    let mut sentences = Vec::new();
    for finding in found {
        let is_repeated = chosen.iter().any(|earlier| finding.repeats(earlier));
        if chosen.len() < SUMMARY && !is_repeated && chosen.iter().all(|earlier| adds_to(earlier, finding)) {
            sentences.push(finding.say(chosen.last().copied()) + ".");
            chosen.push(finding);
        }
    }

    let written = Vec::from_iter(list_written(facts, (lesson_begins(facts, period), period.1)));
    if sentences.is_empty() && !written.is_empty() {
        sentences.push(format!("Commands write {}.", words::list(&written)));
    }
    sentences
}

fn list_written(facts: &Facts, period: Period) -> IndexSet<String> {
    let writes = facts.changes(period).flat_map(|command| &command.writes);
    writes.map(|write| format!("{} {}", write.kind.name(), write.key.name)).collect()
}

/// Without a finding: the author's marks, or else the objects that commands have written, or else the commands.
fn write_neutral_title(facts: &Facts, period: Period) -> String {
    let marks = facts.marks.iter().filter(|mark| within(mark.at, period)).map(|mark| words::plain(&mark.label));
    for names in [marks.filter(|mark| !mark.is_empty()).collect(), list_written(facts, period)] {
        let mut title = words::list(&Vec::from_iter(names));
        if !title.is_empty() && facts.changes(period).next().is_some() {
            title.get_mut(..1).into_iter().for_each(str::make_ascii_uppercase);
            return title;
        }
    }

    let length = words::time(period.1 - period.0);
    match (facts.changes(period).count(), facts.commands_in(period).len()) {
        (0, 0) => format!("No command and no fault in {length}"),
        (0, read) => format!("{} in {length}, and none that writes", words::count(read, "command")),
        (_, all) => format!("{} in {length}", words::count(all, "command")),
    }
}

/// The finding that is written below the title.
pub(super) fn second(found: &[Finding]) -> Option<&Finding> {
    let first = found.first()?;
    found.iter().skip(1).find(|other| other.weight + 35 >= first.weight && adds_to(first, other))
}

/// Whether a finding is news to a reader who knows the `first` one.
fn adds_to(first: &Finding, other: &Finding) -> bool {
    let is_alike = other.workloads == first.workloads;
    // That pods start is no news beside anything else.
    let is_routine =
        other.is_start() && (!matches!(first.topic, Topic::Command | Topic::Refusal) || is_alike && !first.is_start());
    let repeats = first.topic == Topic::Containers && other.is_deletion() && is_alike
        || other.topic == Topic::Capacity && other.period != first.period
        || first.topic == Topic::Memory && is_alike
        || first.topic == Topic::Latency && other.weight < 60 && other.components == first.components;
    other.weight >= WORTH && !is_routine && !repeats && other.say(None) != first.say(None)
}
