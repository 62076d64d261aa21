//! Groups the records of a chain into steps: a request, its way through etcd and the write are one step of the API
//! server, and what a component does before it sends that request is one step of the component.

use std::collections::BTreeMap;

use etcd::EtcdNote;
use protocol::client::Agent;
use protocol::request::Verb;
use protocol::trace::note::{ContainerNote, ContainerStep, PodStep, TrafficStep};
use protocol::trace::{Awaited, Wait};

use super::action::Action;
use super::chain::chain;
use super::log::{Act, Limit, Log, Place};

/// Waits of a component before it acts by its clock are steps of their own from this length on. [ns]
pub(super) const WAIT: i64 = 500_000_000;
/// Shorter waits for a limit are no steps of their own. [ns]
const MIN_LIMITED: i64 = 5_000_000;

/// A step of a chain.
#[derive(Clone, Debug)]
pub(super) struct Span {
    /// Since the script's start. [ns]
    pub start: i64,
    pub end: i64,
    pub by: Agent,
    pub action: Action,
    /// The object that it is about: a position in the log's objects.
    pub object: Option<u32>,
    /// Part of the time that etcd took. [ns]
    pub etcd: u64,
    /// Its first and last record.
    pub records: (Place, Place),
    /// Number of records.
    pub count: usize,
}

/// The steps of a chain, in order. Each begins when the one before it ends.
pub(super) fn spans(log: &Log<'_>, links: &[Place]) -> Vec<Span> {
    let Some(first) = links.first() else { return Vec::new() };
    spans_from(log, links, log.entry(*first).at)
}

/// The steps of a part of a chain, whose first one begins at `start`. [ns]
pub(super) fn spans_from(log: &Log<'_>, links: &[Place], start: i64) -> Vec<Span> {
    let mut grouping = Grouping { log, links, spans: Vec::new(), end: start, from: 0 };
    if let Some(first) = links.first().map(|first| log.entry(*first))
        && let Some(timer) = first.origin.filter(|origin| origin.is_timer())
    {
        grouping.add_period(log.actor(first), Action::Timer(timer), 0, start);
    }
    let mut next = 0;
    while next < links.len() {
        next = grouping.task(next);
    }
    let mut spans: Vec<Span> = Vec::new();
    for span in grouping.spans {
        let is_last = links.last() == Some(&span.records.1);
        match spans.last_mut() {
            Some(before) if is_part_of(&span, before, is_last) => {
                before.end = span.end;
                before.count += span.count;
            }
            _ => spans.push(span),
        }
    }
    spans
}

/// Whether a step adds nothing to the one before it.
fn is_part_of(span: &Span, before: &Span, is_last: bool) -> bool {
    let is_end = |span: &Span| matches!(span.action, Action::ProcessEnds(_) | Action::Member(EtcdNote::Stopped));
    match before.action {
        Action::Awaits { awaited: Awaited::VolumeBinding, .. } => span.action == before.action,
        _ if !is_end(span) || span.end > before.end => false,
        Action::Fault(_) => !is_last,
        // The end of an etcd member has two records, which make one step.
        _ => is_end(before) && before.by == span.by,
    }
}

struct Grouping<'a> {
    log: &'a Log<'a>,
    links: &'a [Place],
    spans: Vec<Span>,
    /// End of the last step. [ns]
    end: i64,
    /// The first link that is in no step yet.
    from: usize,
}

impl Grouping<'_> {
    fn act(&self, link: usize) -> Option<&Act> {
        self.links.get(link).map(|link| &self.log.entry(*link).act)
    }

    fn at(&self, link: usize) -> i64 {
        self.log.entry(self.links[link]).at
    }

    /// Whether a link is the work of another component than the link before it, apart from a write within etcd.
    fn changes_actor(&self, link: usize) -> bool {
        let before = self.log.entry(self.links[link - 1]);
        !matches!(before.act, Act::Etcd(_)) && self.log.actor(before) != self.log.entry(self.links[link]).by
    }

    /// Adds a step up to this link.
    fn add(&mut self, by: Agent, action: Action, last: usize) {
        let records = (self.links[self.from], self.links[last]);
        let end = self.at(last).max(self.end);
        // The write that follows a failed attempt may be about the victim of a preemption.
        let attempt = (self.from..=last).rfind(|link| matches!(self.act(*link), Some(Act::Schedule(_))));
        let subject = if matches!(action, Action::Chooses { .. }) { attempt.unwrap_or(last) } else { last };
        let object = self.log.entry(self.links[subject]).object;
        let count = last + 1 - self.from;
        let span = Span { start: self.end, end, by, action, object, etcd: 0, records, count };
        self.push_with_waits(span, self.sum_waits(last));
        (self.end, self.from) = (end, last + 1);
    }

    /// Adds a step without records of its own, about the object of a link. [ns]
    fn add_period(&mut self, by: Agent, action: Action, link: usize, end: i64) {
        let place = self.links[link];
        let object = self.log.entry(place).object;
        let end = end.max(self.end);
        self.spans.push(Span { start: self.end, end, by, action, object, etcd: 0, records: (place, place), count: 0 });
        self.end = end;
    }

    /// Adds the step of a wait that has a record, after the step that leads to the wait.
    fn add_wait(&mut self, wait: Wait, link: usize, said: Option<Action>) {
        let by = self.log.entry(self.links[link]).by;
        let length = wait.length.as_nanos() as i64;
        let (start, rest) = match wait.awaited.is_recorded_at_end() {
            true if length == 0 => (self.at(link.saturating_sub(1)), 0),
            true => (self.at(link) - length, 0),
            false => (self.at(link), length),
        };

        if self.from < link && (said.is_some() || self.changes_actor(link) || self.at(link - 1) - self.end >= WAIT) {
            self.add_pending(said, link - 1);
        }
        if start - self.end >= WAIT {
            self.add_period(by, Action::Precedes(wait.awaited), link, start);
        }
        let code = self.find_error(link).map(|(_, code)| code);
        self.add(by, Action::Awaits { awaited: wait.awaited, code }, link);
        self.prolong(link, rest);
    }

    /// Lets the last step go on after its record, but not beyond the next link. [ns]
    fn prolong(&mut self, link: usize, length: i64) {
        let next = self.at((link + 1).min(self.links.len() - 1));
        let extra = (self.at(link).saturating_add(length).min(next) - self.end).max(0);
        self.end += extra;
        // Prolong the trailing waits for limits too, back to the step from which they were split off.
        for span in self.spans.iter_mut().rev() {
            span.end += extra;
            if !span.action.is_limited() {
                break;
            }
            span.start += extra;
        }
    }

    /// The error of the last reply that is in no step yet, up to this link.
    fn find_error(&self, last: usize) -> Option<(Verb, u16)> {
        let mut acts = (self.from..=last).filter_map(|link| self.act(link));
        match acts.rfind(|act| matches!(act, Act::Reply { .. }))? {
            Act::Reply { verb, code: code @ 400.. } => Some((*verb, *code)),
            _ => None,
        }
    }

    /// How long the requests of the step up to this link have waited, by limit and client. [ns]
    fn sum_waits(&self, last: usize) -> BTreeMap<(Limit, Agent), i64> {
        let mut waits = BTreeMap::new();
        for link in self.from..=last {
            if let Some((request, limit, wait)) = self.find_wait(link) {
                let since = if link > self.from { self.at(link - 1).max(self.end) } else { self.end };
                let client = self.log.actor(self.log.entry(request));
                *waits.entry((limit, client)).or_insert(0) += wait.min(self.at(link) - since);
            }
        }
        waits.retain(|_, wait| *wait >= MIN_LIMITED);
        waits
    }

    /// The request that waits just before a link, for what, and how long. [ns]
    fn find_wait(&self, link: usize) -> Option<(Place, Limit, i64)> {
        let place = self.links[link];
        if let Some((limit, wait)) = self.log.throttled.get(&place) {
            return Some((place, *limit, *wait));
        }
        let request = self.links[link.checked_sub(1)?];
        Some((request, Limit::Seats, *self.log.queued.get(&request)?))
    }

    /// Takes the waits out of a step. They come before a write, and after the command or decision that leads to it.
    fn push_with_waits(&mut self, mut span: Span, waits: BTreeMap<(Limit, Agent), i64>) {
        let total: i64 = waits.values().sum();
        let is_write = matches!(span.action, Action::Sends { .. } | Action::Stores(_));
        let first = self.spans.len();
        let mut start = if is_write { span.start } else { span.end - total };
        for ((limit, by), wait) in waits {
            let action = Action::WaitsFor(limit);
            self.spans.push(Span { start, end: start + wait, by, action, object: None, count: 0, ..span });
            start += wait;
        }

        if is_write {
            span.start += total;
            self.spans.push(span);
        } else {
            span.end -= total;
            self.spans.insert(first, span);
        }
    }

    /// Handles what one component does from this link on, up to the write that others are notified of. Returns the
    /// next link.
    fn task(&mut self, first: usize) -> usize {
        let by = self.log.actor(self.log.entry(self.links[first]));
        if self.log.orders.contains_key(&self.links[first]) {
            self.add(by, Action::OrdersNode, first);
            return first + 1;
        }

        // After load the time passes in the pod, and its kubelet waits for nothing of its own.
        let follows_load = self.spans.last().is_some_and(|span| matches!(span.by, Agent::Traffic(_)));
        let begins = match self.act(first) {
            Some(Act::Pod { step: PodStep::Seen | PodStep::Killing, .. }) => !follows_load,
            act => matches!(act, Some(Act::Reconcile)),
        };
        if begins && self.at(first) - self.end >= WAIT {
            self.add_period(by, self.explain_delay(first), first, self.at(first));
        }
        if self.at(first) > self.end && matches!(self.act(first), Some(Act::Scaling(_))) {
            self.add_period(by, Action::Measures, first, self.at(first));
        }
        let mut link = first;
        let mut writes = 0;
        let mut said = None;
        while link < self.links.len() {
            match self.act(link) {
                Some(&Act::Wait(wait)) if !self.is_pull_queue(link) => {
                    self.add_wait(wait, link, said);
                    return link + 1;
                }
                Some(Act::Scaling(_)) if matches!(self.act(link + 1), Some(Act::Scaling(_))) => {
                    self.add(by, Action::Stabilizes, link);
                    self.prolong(link, i64::MAX);
                    return link + 1;
                }
                Some(&Act::Restarting(after)) if after > 0 => {
                    self.add(by, Action::WaitsToRestart, link);
                    self.prolong(link, after);
                    return link + 1;
                }
                Some(Act::Request { verb: Verb::Watch, .. })
                    if matches!(self.act(link + 1), Some(Act::Reply { code: ..400, .. })) =>
                {
                    self.add(self.log.actor(self.log.entry(self.links[link])), Action::Watches, link + 1);
                    return link + 2;
                }
                // The same controller takes the object up again later.
                Some(Act::Reconcile) if link > first && self.from < link => {
                    self.add_pending(said, link - 1);
                    return link;
                }
                Some(Act::Request { verb, .. }) if matches!(self.act(link + 1), Some(Act::Reply { .. })) => {
                    let is_rejected = matches!(self.act(link + 1), Some(Act::Reply { code: 400.., .. }));
                    writes += u32::from(verb.mutating() && !is_rejected);
                    link += 2;
                }
                Some(Act::Request { verb, subresource, .. }) => {
                    let sends = Action::Sends { verb: *verb, subresource: *subresource, before: writes };
                    return self.write(by, said.unwrap_or(sends), link);
                }
                Some(Act::Committed(_)) => return self.store(link),
                _ => {
                    if let Some(action) = self.alone(link) {
                        if self.from < link && (said.is_some() || self.changes_actor(link)) {
                            self.add_pending(said.take(), link - 1);
                        }
                        self.add(self.log.entry(self.links[link]).by, action, link);
                        writes = 0;
                        // What happens to processes concerns others, too.
                        if !matches!(self.act(link), Some(Act::Pod { .. } | Act::Container(_))) {
                            return link + 1;
                        }
                    }
                    said = self.announces(link).or(said);
                    link += 1;
                }
            }
        }
        if self.from < link {
            self.add_pending(said, link - 1);
        }
        link
    }

    /// Why a component does nothing until this link, according to the link's second cause.
    fn explain_delay(&self, link: usize) -> Action {
        let Some(&second) = self.log.behind.get(&self.links[link]) else { return Action::Waits };
        match self.log.entry(second).act {
            Act::Leading => Action::WaitsToLead,
            Act::Wait(wait) => Action::Awaits { awaited: wait.awaited, code: None },
            Act::Reply { .. } => Action::WaitsToList,
            Act::Reconciled => Action::WaitsBehind(self.find_main_limit(second)),
            _ => Action::Waits,
        }
    }

    /// The rate limit for which the reconcile that ends with a record has waited for most of its time.
    fn find_main_limit(&self, end: Place) -> Option<Limit> {
        let log = self.log;
        let task = log.entry(end).task as Place;
        let records = chain(log, end, |place| place <= task);
        let mut waits = records.iter().filter_map(|place| log.throttled.get(place));
        let waited: i64 = waits.clone().map(|(_, wait)| wait).sum();
        let (limit, _) = waits.next()?;
        (2 * waited > log.entry(end).at - log.entry(task).at).then_some(*limit)
    }

    /// The wait for another pod's pull is a part of the step that pulls.
    fn is_pull_queue(&self, link: usize) -> bool {
        matches!(self.act(link), Some(Act::Wait(wait)) if wait.awaited == Awaited::PullQueue)
    }

    /// Whether the next link makes another container ready in the same instant, so that this one was not waited for.
    fn is_ready_with_next(&self, link: usize) -> bool {
        matches!(self.act(link + 1), Some(Act::Pod { step: PodStep::ContainerReady, .. }))
            && self.at(link + 1) == self.at(link)
    }

    /// Adds the records up to this link, which end without a write, as one step.
    fn add_pending(&mut self, said: Option<Action>, last: usize) {
        let action = said.unwrap_or(match self.act(last) {
            _ if let Some((verb, code)) = self.find_error(last) => Action::IsRefused { verb, code },
            Some(Act::Etcd(what)) => Action::Other(what),
            Some(Act::Pod { .. } | Act::Container(_)) => Action::Begins,
            _ => Action::Reconciles,
        });
        self.add(self.log.actor(self.log.entry(self.links[last])), action, last);
    }

    /// The step that a record is by itself.
    fn alone(&self, link: usize) -> Option<Action> {
        let last = self.spans.last().map(|span| &span.action);
        let took_time = self.at(link) > self.end;
        Some(match self.act(link)? {
            Act::Mark(text) | Act::Input(text) => Action::Mark(text.clone()),
            Act::Container(note) => self.container_step(note, link)?,
            Act::Traffic(passing) if passing.step == TrafficStep::Loses => Action::Loses(passing.clone()),
            Act::Traffic(_) => Action::Other("sends requests"),
            Act::Rules => Action::Other("writes the rules of its node"),
            Act::Member(note) => Action::Member(*note),
            Act::FaultBegan(fault) => Action::Fault(fault.label.clone()),
            Act::FaultEnded(fault) => Action::FaultEnds(fault.clone()),
            Act::Started => Action::ProcessStarts,
            Act::Ended(how) => Action::ProcessEnds(*how),
            Act::PortClosed => Action::Other("closes its port"),
            Act::Leading => Action::Leads,
            Act::Balanced(state) => Action::Balanced(*state),
            Act::Pod { step, detail } => match step {
                PodStep::SandboxReady => Action::Prepares,
                PodStep::PullStarted if took_time && matches!(last, Some(Action::FailsToPull { .. })) => {
                    Action::WaitsToPull { image: detail.clone() }
                }
                PodStep::Pulled => {
                    let is_queued = (self.from..link).any(|before| self.is_pull_queue(before))
                        || self.log.queued_pulls.contains_key(&self.links[link]);
                    Action::Pulls { image: detail.clone(), is_queued }
                }
                PodStep::PullFailed => Action::FailsToPull { image: detail.clone() },
                PodStep::ContainerStarted => Action::Starts { container: detail.clone() },
                PodStep::ContainerReady if took_time && !self.is_ready_with_next(link) => {
                    Action::BecomesReady { container: detail.clone() }
                }
                // Older traces have no records of containers.
                PodStep::ContainerExited if self.step_before(link).is_none() => {
                    Action::Runs { container: detail.clone() }
                }
                PodStep::Terminated if last.is_some_and(Action::is_exit) => Action::StopsSandbox,
                PodStep::Terminated => Action::Stops,
                _ => return None,
            },
            _ => return None,
        })
    }

    /// The step in the life of a container that the link before this one is.
    fn step_before(&self, link: usize) -> Option<ContainerStep> {
        match self.act(link.checked_sub(1)?)? {
            Act::Container(note) => Some(note.step),
            _ => None,
        }
    }

    /// The step that ends with a record of a container, if something was waited for.
    fn container_step(&self, note: &ContainerNote, link: usize) -> Option<Action> {
        let before = self.step_before(link);
        let took_time = self.at(link) > self.end;
        let is_step = match note.step {
            ContainerStep::Exited if before == Some(ContainerStep::Signalled) => {
                return took_time.then(|| Action::ShutsDown { container: note.container.clone() });
            }
            ContainerStep::Exited | ContainerStep::ProbeFailed => true,
            ContainerStep::HookSucceeded | ContainerStep::HookFailed | ContainerStep::HookAbandoned => true,
            ContainerStep::ProbeSucceeded => took_time && &*note.detail == "Startup",
            ContainerStep::Signalled => before == Some(ContainerStep::Signalled),
            ContainerStep::Restarting => before == Some(ContainerStep::BackOff),
            _ => false,
        };
        is_step.then(|| Action::Until(Box::new(note.clone())))
    }

    /// A record that says what the write after it is for.
    fn announces(&self, link: usize) -> Option<Action> {
        Some(match self.act(link)? {
            Act::Command(line, _) => Action::Command(line.clone()),
            Act::Schedule(choice) => {
                Action::Chooses { node: choice.node.clone(), fitting: choice.fitting, nodes: choice.nodes }
            }
            Act::Scaling(scaling) if scaling.replicas != scaling.current => {
                let measured = scaling.measured.clone();
                Action::Scales { from: scaling.current, to: scaling.replicas, measured }
            }
            _ => return None,
        })
    }

    /// Adds the step that ends with a request, and the API server's that follows.
    fn write(&mut self, by: Agent, action: Action, request: usize) -> usize {
        // The request of the kubelet's report follows from what it did before.
        self.add(by, action, request);
        let mut last = request + 1;
        while let Some(Act::Etcd(_)) = self.act(last) {
            last += 1;
        }
        match self.act(last) {
            Some(Act::Committed(_)) => self.store(last),
            // The chain ends within the write, or what follows reacts to etcd itself.
            _ => last.min(self.links.len()),
        }
    }

    fn store(&mut self, last: usize) -> usize {
        let Some(Act::Committed(change)) = self.act(last) else { return last + 1 };
        let change = change.clone();
        let etcd = (self.from..last).find(|link| matches!(self.act(*link), Some(Act::Etcd(_))));
        let etcd = etcd.map_or(0, |first| (self.at(last) - self.at(first)).max(0) as u64);
        // The request names no object that the API server has yet to name.
        if let Some(sent) = self.spans.last_mut().filter(|sent| matches!(sent.action, Action::Sends { .. })) {
            sent.object = self.log.entry(self.links[last]).object;
        }
        self.add(self.log.entry(self.links[last]).by, Action::Stores(change), last);
        if let Some(span) = self.spans.last_mut() {
            span.etcd = etcd;
        }
        last + 1
    }
}
