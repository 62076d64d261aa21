//! Groups the records of a chain into steps: a request, its way through etcd and the write are one step of the API
//! server, and what a component does before it sends that request is one step of the component.

use std::collections::BTreeMap;
use std::sync::Arc;

use protocol::client::Agent;
use protocol::request::{Subresource, Verb};
use protocol::trace::note::{Change, ContainerNote, ContainerStep, PodStep};

use super::chain::Link;
use super::limits::Limit;
use super::log::{Act, Log, Place};

/// Waits of a component before it acts by its clock are steps of their own from this length on. [ns]
pub(super) const WAIT: i64 = 500_000_000;
/// The longest time from the end of a pod's sync to a requested next one: a relist, and its own duration. [ns]
const RELIST: i64 = 1_500_000_000;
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
    /// Whether the cause before it is inferred.
    pub inferred: bool,
}

/// What a component does in a step.
#[derive(Clone, Debug, PartialEq)]
pub(super) enum Action {
    Command(Arc<str>),
    Fault(Arc<str>),
    FaultEnds(Arc<str>),
    Mark(Arc<str>),
    /// The cluster autoscaler asks for a machine, at its next scan.
    OrdersNode,
    /// That machine starts.
    Boots,
    /// A pod autoscaler has yet to see a change of the load.
    WaitsForMetrics,
    /// A pod autoscaler keeps the number of replicas that its metrics asked for earlier.
    Stabilizes,
    ProcessEnds,
    ProcessStarts,
    Leads,
    /// It waits for a time to pass.
    Waits,
    /// The scheduler has chosen a node, and cannot bind the pod yet.
    WaitsToBind,
    /// Its requests are held back.
    WaitsFor(Limit),
    /// The object stays in its queue while its requests about others are held back.
    WaitsBehind(Limit),
    /// It waits until it is the leader.
    WaitsToLead,
    /// Its process does not run.
    IsDown,
    /// It handles the object without a write that matters here.
    Reconciles,
    /// It sends a write; `before` is the number of writes that it made first.
    Sends {
        verb: Verb,
        subresource: Subresource,
        before: u32,
    },
    /// The API server stores a write.
    Stores(Change),
    Chooses {
        node: Option<Arc<str>>,
        fitting: u32,
        nodes: u32,
    },
    Scales {
        from: i32,
        to: i32,
        measured: Arc<str>,
    },
    /// Admission, sandbox and network of a pod.
    Prepares,
    Pulls {
        image: Arc<str>,
        /// Whether it waited for the pull of another pod.
        is_queued: bool,
    },
    WaitsToPull {
        image: Arc<str>,
    },
    /// The time up to this step in the life of a container.
    Until(Box<ContainerNote>),
    /// A container runs on after its stop signal.
    ShutsDown {
        container: Arc<str>,
    },
    FailsToPull {
        image: Arc<str>,
    },
    Starts {
        container: Arc<str>,
    },
    BecomesReady {
        container: Arc<str>,
    },
    Runs {
        container: Arc<str>,
    },
    /// A kubelet ends the pod's sync that was under way, before it acts on something new.
    FinishesSync,
    Stops,
    /// A kubelet finds that a pod's containers have exited by themselves.
    StopsSandbox,
    /// Anything else: the record's type.
    Other(&'static str),
}

impl Action {
    /// The container that it is about.
    pub fn container(&self) -> Option<&str> {
        match self {
            Action::Until(note) => Some(&note.container),
            Action::Starts { container }
            | Action::BecomesReady { container }
            | Action::Runs { container }
            | Action::ShutsDown { container } => Some(container),
            _ => None,
        }
    }

    /// Equal for steps that may be shown as repetitions of one.
    pub fn repetition_key(&self) -> String {
        let detail = match self {
            Action::Until(note) => format!("{} {}", note.step.as_str(), &*note.detail),
            Action::Pulls { image, .. } | Action::FailsToPull { image } | Action::WaitsToPull { image } => {
                image.to_string()
            }
            Action::Sends { verb, subresource, .. } => format!("{verb:?} {subresource:?}"),
            Action::WaitsFor(limit) | Action::WaitsBehind(limit) => format!("{limit:?}"),
            Action::Chooses { node, .. } => node.is_some().to_string(),
            Action::Scales { from, to, .. } => format!("{from} {to}"),
            _ => String::new(),
        };
        format!("{:?} {:?} {detail}", std::mem::discriminant(self), self.container())
    }

    pub fn is_limited(&self) -> bool {
        matches!(self, Action::WaitsFor(_))
    }

    fn is_exit(&self) -> bool {
        matches!(self, Action::Runs { .. }) || matches!(self, Action::Until(it) if it.step == ContainerStep::Exited)
    }

    pub fn is_back_off(&self) -> bool {
        matches!(self, Action::WaitsToPull { .. })
            || matches!(self, Action::Until(it) if it.step == ContainerStep::Restarting)
    }
}

/// The steps of a chain, in order. Each begins when the one before it ends.
pub(super) fn spans(log: &Log<'_>, links: &[Link]) -> Vec<Span> {
    let Some(first) = links.first() else { return Vec::new() };
    spans_from(log, links, log.entry(first.place).at)
}

/// The steps of a part of a chain, whose first one begins at `start`. [ns]
pub(super) fn spans_from(log: &Log<'_>, links: &[Link], start: i64) -> Vec<Span> {
    let mut grouping = Grouping { log, links, spans: Vec::new(), end: start, from: 0 };
    let mut next = 0;
    while next < links.len() {
        next = grouping.task(next);
    }
    // A machine that loses power takes its processes with it; that is one step.
    let with = |spans: &[Span], place: usize| {
        let before = place.checked_sub(1).map(|before| &spans[before]);
        spans[place].action == Action::ProcessEnds
            && before.is_some_and(|before| matches!(before.action, Action::Fault(_)) && before.end == spans[place].end)
    };
    let kept: Vec<bool> = (0..grouping.spans.len()).map(|place| !with(&grouping.spans, place)).collect();
    grouping.spans.into_iter().zip(kept).filter(|(_, kept)| *kept).map(|(span, _)| span).collect()
}

/// Whether the waits of a component have nothing to do with how busy it is.
fn acts_by_clock(by: Agent) -> bool {
    use Agent::{CronJobController, HorizontalPodAutoscaler, Kubelet, NodeController, TaintEvictionController};
    matches!(by, CronJobController | HorizontalPodAutoscaler | Kubelet(_) | NodeController | TaintEvictionController)
}

struct Grouping<'a> {
    log: &'a Log<'a>,
    links: &'a [Link],
    spans: Vec<Span>,
    /// End of the last step. [ns]
    end: i64,
    /// The first link that is in no step yet.
    from: usize,
}

impl Grouping<'_> {
    fn act(&self, link: usize) -> Option<&Act> {
        self.links.get(link).map(|link| &self.log.entry(link.place).act)
    }

    fn at(&self, link: usize) -> i64 {
        self.log.entry(self.links[link].place).at
    }

    /// Adds a step up to this link.
    fn add(&mut self, by: Agent, action: Action, last: usize) {
        let records = (self.links[self.from].place, self.links[last].place);
        let end = self.at(last).max(self.end);
        let object = self.log.entry(records.1).object;
        let (count, inferred) = (last + 1 - self.from, self.links[self.from].inferred);
        let span = Span { start: self.end, end, by, action, object, etcd: 0, records, count, inferred };
        self.push_with_waits(span, self.sum_waits(last));
        (self.end, self.from) = (end, last + 1);
    }

    /// How long the requests of the step up to this link have waited, by limit and client. [ns]
    fn sum_waits(&self, last: usize) -> BTreeMap<(Limit, Agent), i64> {
        let mut waits = BTreeMap::new();
        for link in self.from..=last {
            if let Some((request, limit, wait)) = self.find_wait(link) {
                let since = if link > self.from { self.at(link - 1) } else { self.end };
                let client = self.log.actor(self.log.entry(request));
                *waits.entry((limit, client)).or_insert(0) += wait.min(self.at(link) - since);
            }
        }
        waits.retain(|_, wait| *wait >= MIN_LIMITED);
        waits
    }

    /// The request that waits just before a link, for what, and how long. [ns]
    fn find_wait(&self, link: usize) -> Option<(Place, Limit, i64)> {
        let place = self.links[link].place;
        if let Some((limit, wait)) = self.log.throttled.get(&place) {
            return Some((place, *limit, *wait));
        }
        let before = link.checked_sub(1)?;
        match (self.act(before)?, self.act(link)?) {
            // A request that found no seat is sent again later. An eviction also gets 429 from a disruption budget.
            (Act::Reply { code: 429, .. }, Act::Request { subresource, .. })
                if *subresource != Subresource::Eviction =>
            {
                Some((place, Limit::Seats, self.at(link) - self.at(before)))
            }
            _ => {
                let request = self.links[before].place;
                Some((request, Limit::Seats, *self.log.queued.get(&request)?))
            }
        }
    }

    /// Takes the waits out of a step. They come before a write, and after the command or decision that leads to it.
    fn push_with_waits(&mut self, mut span: Span, waits: BTreeMap<(Limit, Agent), i64>) {
        let total: i64 = waits.values().sum();
        let is_write = matches!(span.action, Action::Sends { .. } | Action::Stores(_));
        let first = self.spans.len();
        let mut start = if is_write { span.start } else { span.end - total };
        for ((limit, by), wait) in waits {
            let action = Action::WaitsFor(limit);
            self.spans.push(Span {
                start,
                end: start + wait,
                by,
                action,
                object: None,
                count: 0,
                inferred: false,
                ..span
            });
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
        let by = self.log.actor(self.log.entry(self.links[first].place));
        if matches!(by, Agent::Traffic(_)) {
            self.add(by, Action::Other("sends requests"), first);
            return first + 1;
        }
        if self.log.orders.contains_key(&self.links[first].place) {
            self.add(by, Action::OrdersNode, first);
            return first + 1;
        }

        // After load the time passes in the pod, and its kubelet waits for nothing of its own.
        let follows_load = self.spans.last().is_some_and(|span| matches!(span.by, Agent::Traffic(_)));
        let begins = match self.act(first) {
            Some(Act::Pod { .. }) => !follows_load,
            act => matches!(act, Some(Act::Reconcile)),
        };
        if begins && self.at(first) - self.end >= WAIT {
            self.add(by, self.wait(by, first), first);
        }
        let (mut link, mut writes, mut said) = (first, 0, None);
        while link < self.links.len() {
            match self.act(link) {
                // The same controller takes the object up again later.
                Some(Act::Reconcile) if link > first && self.from < link => {
                    self.add(by, said.unwrap_or(Action::Reconciles), link - 1);
                    return link;
                }
                Some(Act::Request { verb, .. }) if matches!(self.act(link + 1), Some(Act::Reply { .. })) => {
                    let is_rejected = matches!(self.act(link + 1), Some(Act::Reply { code: 429, .. }));
                    writes += u32::from(verb.mutating() && !is_rejected);
                    link += 2;
                }
                Some(Act::Request { .. }) if self.is_late_binding(link) => {
                    self.add(by, said.unwrap_or(Action::Reconciles), link - 1);
                    return self.write(by, Action::WaitsToBind, link);
                }
                Some(Act::Request { verb, subresource, .. }) => {
                    let sends = Action::Sends { verb: *verb, subresource: *subresource, before: writes };
                    return self.write(by, said.unwrap_or(sends), link);
                }
                Some(Act::Committed(_)) => return self.store(link),
                _ => {
                    if let Some(action) = self.alone(link) {
                        self.add(by, action, link);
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
        self.rest(by, said);
        link
    }

    /// Whether a link is a binding that is sent long after the choice of the node, and not because of a rate limit.
    fn is_late_binding(&self, link: usize) -> bool {
        let throttled = self.log.throttled.get(&self.links[link].place).map_or(0, |(_, wait)| *wait);
        link > self.from
            && matches!(self.act(link), Some(Act::Request { subresource: Subresource::Binding, .. }))
            && matches!(self.act(link - 1), Some(Act::Schedule(_)))
            && self.at(link) - self.at(link - 1) - throttled >= WAIT
    }

    /// Why a component does nothing until this link.
    fn wait(&self, by: Agent, link: usize) -> Action {
        let (log, place) = (self.log, self.links[link].place);
        let before = log.landmarks.partition_point(|landmark| *landmark < place);
        let during = log.landmarks[..before].iter().rev().map(|landmark| log.entry(*landmark));
        let mut during = during.take_while(|entry| entry.at >= self.end).filter(|entry| entry.by == by);
        match during.next().map(|entry| &entry.act) {
            Some(Act::Leading) => Action::WaitsToLead,
            Some(Act::Started) => Action::IsDown,
            _ if by == Agent::HorizontalPodAutoscaler && self.links[link].inferred => Action::WaitsForMetrics,
            _ if self.follows_stabilized_check(link) => Action::Stabilizes,
            _ if self.follows_sync(link) => Action::FinishesSync,
            _ if acts_by_clock(by) => Action::Waits,
            _ => log.backlogs.find_limit(by, self.end, self.at(link)).map_or(Action::Waits, Action::WaitsBehind),
        }
    }

    fn follows_stabilized_check(&self, link: usize) -> bool {
        let task = link.checked_sub(1).map(|before| self.log.entry(self.links[before].place).task as Place);
        task.is_some_and(|task| self.log.stabilized.contains(&task))
    }

    /// Whether the next link makes another container ready in the same instant, so that this one was not waited for.
    fn is_ready_with_next(&self, link: usize) -> bool {
        matches!(self.act(link + 1), Some(Act::Pod { step: PodStep::ContainerReady, .. }))
            && self.at(link + 1) == self.at(link)
    }

    /// Whether a kubelet has worked on the pod of this link until a relist before it, and so was not down.
    fn follows_sync(&self, link: usize) -> bool {
        let place = self.links[link].place;
        let own = self.log.entry(place);
        let earlier = (0..place).rev().map(|place| self.log.entry(place));
        let mut recent = earlier.take_while(|entry| own.at - entry.at <= RELIST);
        matches!(own.by, Agent::Kubelet(_))
            && recent.any(|entry| {
                entry.by == own.by
                    && entry.object == own.object
                    && matches!(entry.act, Act::Pod { .. } | Act::Container(_))
            })
    }

    /// Records that end without a write, at the end of a chain.
    fn rest(&mut self, by: Agent, said: Option<Action>) {
        let last = self.links.len() - 1;
        if self.from <= last {
            let action = said.unwrap_or(match self.act(last) {
                Some(Act::Other(what) | Act::Etcd(what)) => Action::Other(what),
                Some(Act::Request { verb, subresource, .. }) => {
                    Action::Sends { verb: *verb, subresource: *subresource, before: 0 }
                }
                _ => Action::Reconciles,
            });
            self.add(by, action, last);
        }
    }

    /// The step that a record is by itself.
    fn alone(&self, link: usize) -> Option<Action> {
        let last = self.spans.last().map(|span| &span.action);
        let took_time = self.at(link) > self.end;
        Some(match self.act(link)? {
            Act::Mark(text) => Action::Mark(text.clone()),
            Act::Container(note) => self.container_step(note, link)?,
            Act::Started if last == Some(&Action::OrdersNode) => Action::Boots,
            Act::FaultBegan(fault) => Action::Fault(fault.clone()),
            Act::FaultEnded(fault) => Action::FaultEnds(fault.clone()),
            Act::Started => Action::ProcessStarts,
            Act::Ended => Action::ProcessEnds,
            Act::Leading => Action::Leads,
            Act::Pod { step, detail } => match step {
                PodStep::SandboxReady => Action::Prepares,
                PodStep::PullStarted if took_time && matches!(last, Some(Action::FailsToPull { .. })) => {
                    Action::WaitsToPull { image: detail.clone() }
                }
                PodStep::Pulled => {
                    let is_queued = self.log.queued_pulls.contains_key(&self.links[link].place);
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
            Act::Command(line) => Action::Command(line.clone()),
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
            sent.object = self.log.entry(self.links[last].place).object;
        }
        self.add(self.log.entry(self.links[last].place).by, Action::Stores(change), last);
        if let Some(span) = self.spans.last_mut() {
            span.etcd = etcd;
        }
        last + 1
    }
}
