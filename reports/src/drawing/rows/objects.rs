//! The rows of objects: their lives, the endpoints of Services, what autoscalers decide, the Jobs of CronJobs.

use std::collections::{BTreeMap, BTreeSet};

use kernel::sort::SharedSort;
use objects::{Key, Kind};

use super::containers::{back_off, timed};
use super::lanes::has_pods;
use super::states::{EXISTS, draw_bars, draw_state};
use super::{BEFORE_PODS, CAUSE, Choice, EXTRA, Entry, NEEDED, Offer, failure, full_name, lane_of, moment, periods};
use crate::account::Service;
use crate::canvas::RowSubject;
use crate::drawing::facts::{Autoscaler, CronJob, Facts, Held, Job, JobState, Object, Workload};
use crate::drawing::findings::Topic;
use crate::drawing::model::{Bar, Body, Group, Lane, Layer, Plot, Row};
use crate::drawing::words::time;
use crate::drawing::{overlap, within};
use crate::history::state::State;
use crate::meanings::Tone;

/// Limit on the lines of a CronJob's Jobs. Further Jobs share the last.
const MAX_LINES: usize = 6;

/// In a run with more objects than this, a default chart does not look for changes of their states.
const MAX_COMPARED: usize = 300;

/// The objects of each kind and name.
fn lives(facts: &Facts) -> BTreeMap<(Kind, &Key), Vec<&Object>> {
    let mut lives: BTreeMap<(Kind, &Key), Vec<&Object>> = BTreeMap::new();
    facts.objects.iter().for_each(|object| lives.entry((object.kind, &object.key)).or_default().push(object));
    lives
}

fn path(words: &str, key: &Key) -> String {
    format!("{words} {}", full_name(key))
}

/// The chart shows its name without the namespace.
fn entry<'a>(words: &str, key: &Key, lane: impl Fn() -> Lane + 'a) -> Entry<'a> {
    let name = format!("{words} {}", key.name);
    Entry { also: vec![name.clone()], ..Entry::new(path(words, key), move || Row::lane(&name, Group::Objects, lane())) }
}

pub(super) fn entries<'a>(choice: &'a Choice<'a>) -> Vec<Entry<'a>> {
    let facts = choice.facts;
    let mut entries = Vec::new();
    for autoscaler in &facts.autoscalers {
        entries.push(entry("decisions for", &autoscaler.key, || decisions(autoscaler, facts.end)).also("decisions"));
    }
    for (key, cron_job) in &facts.cron_jobs {
        entries.push(entry("CronJob", key, || schedule(cron_job)).also("CronJobs"));
        entries.push(entry("Jobs of", key, || jobs(choice, cron_job)).also("Jobs"));
    }
    for job in facts.workloads.iter().filter(|workload| !workload.retries().is_empty()) {
        entries.push(
            entry("retries of", &job.key, || lane_of(job.retries().into_iter().map(back_off), [])).also("retries"),
        );
    }
    for service in facts.account.services.iter().filter(|it| it.selector.changes().iter().any(|it| !it.1.is_empty())) {
        let key = service.subject.key();
        entries.push(entry("selector of", &key, || selector(service, facts.end)));
        entries.push(Entry::new(path("endpoints of", &key), || endpoints(service)));
    }

    let written = facts.changes(choice.frame.own).flat_map(|command| &command.writes);
    let namespaces: BTreeSet<&str> = written.map(|write| &*write.key.namespace).filter(|it| !it.is_empty()).collect();
    let mut all = Vec::from_iter(lives(facts));
    all.shared_sort_by_key(|(_, lives)| lives[0].created);
    for ((kind, key), lives) in all {
        let aside = if namespaces.len() > 1 { &*key.namespace } else { "" };
        let name = format!("{} {}", kind.name(), key.name);
        let shown = name.clone();
        let build = move || {
            Row { aside: aside.to_owned(), ..draw_life(facts, &lives, &shown) }
                .about(RowSubject::of_object(kind.name(), key))
        };
        entries.push(Entry::new(path(kind.name(), key), build).also(name).of_object(kind.name(), key));
    }
    entries
}

pub(super) fn offers(choice: &Choice<'_>) -> Vec<Offer> {
    let facts = choice.facts;
    let mut offers =
        if choice.is_measured() || choice.topic == Some(Topic::Containers) { Vec::new() } else { written(choice) };

    if let Some(priority) = choice.priority_of(Topic::CronJobs) {
        offers.extend(
            facts.cron_jobs.keys().flat_map(|key| [(path("Jobs of", key), priority), (path("CronJob", key), CAUSE)]),
        );
    }
    if let [only] = &facts.autoscalers[..]
        && choice.is_about(Topic::Autoscaler)
    {
        offers.push((path("decisions for", &only.key), BEFORE_PODS + 9));
    }

    let stated = choice.stated.iter().flat_map(|finding| &finding.workloads).map(|place| &facts.workloads[*place]);
    offers
        .extend(stated.filter(|it| it.kind == Kind::Job).map(|job: &Workload| (path("retries of", &job.key), NEEDED)));

    let is_switched =
        |it: &&Service| it.selector.changes().iter().skip(1).any(|change| within(change.0, choice.frame.own));
    let switched = facts.account.services.iter().filter(is_switched);
    offers.extend(switched.map(|service| (path("selector of", &service.subject.key()), CAUSE)));
    offers
}

/// The objects that commands or custom controllers have written, or that went with their namespace.
fn written(choice: &Choice<'_>) -> Vec<Offer> {
    let Choice { facts, frame, .. } = choice;
    let writes = || facts.changes(frame.own).flat_map(|command| &command.writes);
    let named: BTreeSet<(Kind, &Key)> = writes().map(|write| (write.kind, &write.key)).collect();
    let deleted: BTreeSet<(Kind, &Key)> = writes().filter(|it| it.deletes).map(|it| (it.kind, &it.key)).collect();
    let ever = facts.changes((0, frame.own.1)).flat_map(|command| &command.writes);
    let typed: BTreeSet<(Kind, &Key)> = ever.map(|write| (write.kind, &write.key)).collect();
    let is_topic = choice.is_about(Topic::Objects);
    let changes =
        |it: &&Object| [it.created, it.deleting, it.gone].into_iter().flatten().any(|at| within(at, frame.own));

    let all = lives(facts);
    let is_looked_up = all.len() <= MAX_COMPARED;
    let offers = all.into_iter().filter_map(|(name @ (kind, key), lives)| {
        let is_written = || versions(facts, kind, key).is_some_and(|it| it.instants().any(|at| within(at, frame.own)));
        let Some(first) = lives.into_iter().find(changes) else {
            let is_news = is_looked_up && is_written() && find_news(choice, kind, key, has_pods(kind));
            return is_news.then(|| (path(kind.name(), key), BEFORE_PODS + 7));
        };
        let is_workload = has_pods(kind);
        let goes_with_namespace = deleted.contains(&(Kind::Namespace, &Key::new("", &key.namespace)));
        let priority = match () {
            () if is_topic && deleted.contains(&name) => NEEDED,
            // What Kubernetes has added by itself would crowd out the user's own objects.
            () if is_topic && goes_with_namespace => typed.contains(&name).then_some(EXTRA + 12)?,
            () if is_workload => (is_looked_up && find_news(choice, kind, key, true)).then_some(CAUSE + 2)?,
            () if is_looked_up && (named.contains(&name) || first.custom) && find_news(choice, kind, key, false) => {
                BEFORE_PODS + 7
            }
            () if first.custom => EXTRA + 10,
            () if named.contains(&name) && (is_topic || kind != Kind::Namespace) => EXTRA + 6,
            () => return None,
        };
        Some((path(kind.name(), key), priority))
    });
    offers.take(200).collect()
}

fn versions<'a>(facts: &'a Facts, kind: Kind, key: &Key) -> Option<&'a crate::history::Versions> {
    facts.history.as_ref()?.find(kind.name(), key)
}

/// Whether an object has a state in the chart that is not the healthy one. Of a workload, whose pods have rows of their
/// own, only a failure counts.
fn find_news(choice: &Choice<'_>, kind: Kind, key: &Key, is_workload: bool) -> bool {
    // Other rows show what these do.
    if matches!(kind, Kind::ReplicaSet | Kind::HorizontalPodAutoscaler | Kind::PodDisruptionBudget) {
        return false;
    }

    let bars = versions(choice.facts, kind, key).map(|it| draw_bars(choice.facts, it, "", State::of_object));
    let mut lasting =
        bars.into_iter().flatten().filter(|bar| !bar.thin && bar.period.1 - bar.period.0 > choice.near / 3);
    lasting.any(|bar| {
        let is_news = bar.tone == Tone::Broken || !is_workload && bar.tone != Tone::Ready;
        is_news && overlap(bar.period, choice.frame.own)
    })
}

fn draw_life(facts: &Facts, lives: &[&Object], name: &str) -> Row {
    // A trace without versions has only the creation and the deletion.
    let traced = lives.iter().flat_map(|object| {
        let end = object.gone.unwrap_or(facts.end);
        let exists = Bar { tone: Tone::Neutral, ..Bar::thin((object.created.unwrap_or(0), end), EXISTS) };
        let deleting = object.deleting.filter(|at| *at < end);
        [exists].into_iter().chain(deleting.map(move |at| Bar::new((at, end), Tone::Terminating, "terminating")))
    });
    let mut row = match versions(facts, lives[0].kind, &lives[0].key) {
        Some(versions) => draw_state(facts, versions, name),
        None => Row::lane(name, Group::Objects, lane_of(traced, [])),
    };

    let is_it = |service: &&Service| lives[0].kind == Kind::Service && service.subject.key() == lives[0].key;
    let numbers =
        facts.account.services.iter().filter(is_it).flat_map(|it| periods(it.ready_endpoints.changes(), facts.end));
    let empty = numbers.filter(|(_, ready)| **ready == Some(0));
    if let Body::Lane(lane) = &mut row.body {
        lane.bars.extend(empty.map(|(period, _)| Bar::new(period, Tone::NotReady, "no endpoints")));
    }
    row
}

fn selector(service: &Service, end: u64) -> Lane {
    let all = service.selector.changes();
    let is_shared =
        |label: &&str| all.len() > 1 && all.iter().all(|(_, other)| other.split(',').any(|it| it == *label));
    let bars = periods(all, end).map(|(period, selector)| {
        let own: Vec<&str> = selector.split(',').filter(|label| !is_shared(label)).collect();
        Bar::new(period, Tone::Value, "").labelled(selector).labelled(own.join(","))
    });
    lane_of(bars, [])
}

fn endpoints(service: &Service) -> Row {
    let steps = service.ready_endpoints.changes().iter().map(|(at, ready)| (*at, ready.unwrap_or(0))).collect();
    let layers = vec![Layer::new(Tone::Ready, "ready", steps)];
    let plot = Plot { height: 2.5, layers, values: Some(" ready"), ..Plot::default() };
    Row::plot(format!("endpoints of {}", service.subject.name), Group::Objects, plot)
}

fn decisions(autoscaler: &Autoscaler, end: u64) -> Lane {
    let bars = periods(&autoscaler.held, end).filter_map(|(period, held)| match (*held)? {
        Held::Stabilized => Some(Bar::new(period, Tone::Waiting, "stabilization window")),
        Held::AtMaximum => Some(Bar::new(period, Tone::NotReady, "at its maximum")),
    });
    let rescales = autoscaler.rescales.iter();
    let moments = rescales.map(|(at, from, to)| moment(*at, &[&format!("from {from} to {to}"), &format!("to {to}")]));
    lane_of(bars.map(|bar| Bar { line: 1, ..bar }), moments)
}

fn schedule(cron_job: &CronJob) -> Lane {
    let starts = cron_job.jobs.iter().map(|job| moment(job.period.0, &["starts"]));
    let held_back = cron_job.held_back.iter().map(|at| failure(*at, &["due, not started", "due"]));
    lane_of([], starts.chain(held_back))
}

fn jobs(choice: &Choice<'_>, cron_job: &CronJob) -> Lane {
    let bar = |job: &Job| {
        let took = time(job.period.1 - job.period.0);
        let ended = |tone, meaning| Bar::new(job.period, tone, meaning).labelled(format!("{meaning} after {took}"));
        match job.state {
            JobState::Running => Bar::new(job.period, Tone::Ready, "still running"),
            JobState::Completed => timed(job.period, Tone::Ready, "completed"),
            JobState::Failed => ended(Tone::Broken, "failed"),
            JobState::Deleted => ended(Tone::Terminating, "deleted"),
        }
    };

    let mut bars = Vec::new();
    for (line, jobs) in cron_job.lines().into_iter().enumerate() {
        // Jobs outside of the chart need no line.
        let line = |job: &Job| if overlap(job.period, choice.frame.shown) { line.min(MAX_LINES - 1) as u8 } else { 0 };
        bars.extend(jobs.into_iter().map(|job| Bar { line: line(job), ..bar(job) }));
    }
    lane_of(bars, [])
}
