//! The rows of pods: one for each if there is room, otherwise their numbers for each workload.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use kernel::sort::SharedSort;
use objects::{Key, Kind};

use super::{CAUSE, Choice, Offer};
use crate::lesson::facts::{Pod, State, Workload, counts};
use crate::lesson::findings::Topic;
use crate::lesson::model::{Bar, Body, Curve, Group, Lane, Layer, Plot, Row, Stroke, cropped, value_at};
use crate::lesson::words::count;
use crate::lesson::{Period, overlap, within};

/// Smallest and largest height of a plot of numbers. [rows]
const COUNTED: (f64, f64) = (2.0, 4.5);

/// More pods than this never get a row each, even if some have had the same name.
const MANY: usize = 200;

/// The workloads that a chart could show, the most important first.
pub(super) struct Pods<'a> {
    choice: &'a Choice<'a>,
    shown: Vec<Shown<'a>>,
}

struct Shown<'a> {
    place: usize,
    workload: &'a Workload,
    pods: Vec<&'a Pod>,
    /// Whether the title is about it.
    stated: bool,
    counted: bool,
}

impl Shown<'_> {
    /// Whether a pod leaves its Service and returns in a period, which explains lost requests.
    fn flaps(&self, period: Period) -> bool {
        let mut turns = self.pods.iter().flat_map(|pod| pod.states.windows(3));
        turns.any(
            |it| matches!(it, [(_, State::Ready), (out, State::NotReady), (_, State::Ready)] if overlap(*out, period)),
        )
    }

    /// [rows]
    fn height(&self) -> f64 {
        if self.counted {
            COUNTED.0
        } else if self.pods.len() > MANY {
            self.pods.len() as f64
        } else {
            self.pods.iter().map(|pod| &pod.key).collect::<BTreeSet<_>>().len() as f64
        }
    }
}

impl<'a> Pods<'a> {
    pub fn of(choice: &'a Choice<'a>, brief: bool) -> Pods<'a> {
        let (facts, frame) = (choice.facts, choice.frame);
        let writes = facts.changes(frame.own).flat_map(|command| &command.writes);
        let named: BTreeSet<&Key> = writes.map(|write| &write.key).collect();
        let compares =
            matches!(choice.topic, Some(Topic::Comparison | Topic::Autoscaler | Topic::Traffic | Topic::Placement));
        let ranked = facts.workloads.iter().enumerate().filter_map(|(place, workload)| {
            let rank = choice.stated.iter().position(|finding| finding.workloads.contains(&place));
            let is_named = named.contains(&workload.key);
            let changes =
                workload.changes((frame.own.0.saturating_sub(1), frame.own.1.min(frame.shown.1))).next().is_some();
            let importance = match rank {
                Some(rank) => rank,
                None if brief || workload.is_system() && !(is_named && choice.topic == Some(Topic::Command)) => {
                    return None;
                }
                None if changes && !choice.is_measured() => {
                    4 - usize::from(is_named) - usize::from(facts.mentioned.contains(&*workload.key.name))
                }
                None if choice.topic == Some(Topic::Outage) => 5,
                None => return None,
            };
            let pods: Vec<&Pod> = workload.pods_in(frame.shown).collect();
            let stated = rank == Some(0);
            let is_short = workload.unsettled.iter().any(|period| overlap(*period, frame.shown));
            // Pods that do not exist have no row; only numbers show that they are missing.
            let lacks_pods = is_short
                && stated
                && matches!(choice.topic, Some(Topic::Outage | Topic::Pods))
                && lacks_pods(workload, choice);
            let counted = pods.is_empty()
                || workload.kind != Kind::Pod
                    && (compares || lacks_pods || !changes && pods.len() > 3 || choice.is_measured() && pods.len() > 4);
            let has_numbers = rank.is_some() && workload.exists_in(frame.shown);
            (!pods.is_empty() || is_short || has_numbers)
                .then_some((importance, Shown { place, workload, pods, stated, counted }))
        });
        let mut ranked: Vec<(usize, Shown<'a>)> = ranked.collect();
        ranked.shared_sort_by_key(|(importance, _)| *importance);
        let is_side_by_side = choice.topic == Some(Topic::Traffic) && facts.streams().len() > 1;
        let shown = ranked
            .into_iter()
            .map(|(_, shown)| shown)
            .filter(|shown| (!is_side_by_side || shown.flaps(frame.shown)) && choice.topic != Some(Topic::Placement));
        Pods { choice, shown: shown.collect() }
    }

    /// The room that the pods need at least. [rows]
    pub fn minimum(&self) -> f64 {
        let all: f64 = self.shown.iter().take(8).map(Shown::height).sum();
        let stated: f64 =
            self.shown.iter().filter(|shown| shown.stated).take(4).map(|shown| shown.height().min(3.0)).sum();
        all.min(7.0).max(stated)
    }

    /// Rows that are at most `room` high together.
    pub fn offers(mut self, room: f64) -> Vec<Offer> {
        let height = |shown: &[Shown<'_>]| shown.iter().map(Shown::height).sum::<f64>();
        let mut others: Vec<Shown<'_>> = self.shown.split_off(self.shown.len().min(room as usize + 1));
        while height(&self.shown) + if others.is_empty() { 0.0 } else { COUNTED.0 } > room && !self.shown.is_empty() {
            let is_last = self.shown.len() == 1;
            let single = self.shown.iter_mut().filter(|shown| shown.height() > COUNTED.0);
            match single.max_by_key(|shown| (!shown.stated, shown.pods.len())) {
                Some(largest) => largest.counted = true,
                None if is_last => break,
                None => others.extend(self.shown.pop()),
            }
        }
        if height(&self.shown) + COUNTED.0 > room {
            others.clear();
        }
        let plots = self.shown.iter().filter(|shown| shown.counted).count() + usize::from(!others.is_empty());
        let spare = room - height(&self.shown) - if others.is_empty() { 0.0 } else { COUNTED.0 };
        // Half of what is left stays for the lanes of controllers.
        let share = if self.choice.is_measured() || self.choice.topic == Some(Topic::Comparison) { 1.0 } else { 0.5 };
        let tall = (COUNTED.0 + spare.max(0.0) * share / plots.max(1) as f64).min(COUNTED.1);
        let mut offers: Vec<Offer> = Vec::new();
        for shown in &self.shown {
            let rows = if shown.counted { vec![self.numbers(shown, tall)] } else { self.single(shown) };
            offers.extend(rows.into_iter().map(|row| Offer { row, priority: CAUSE, order: shown.place as u64 }));
        }
        offers.shared_sort_by_key(|offer| offer.order);
        self.harmonize(&mut offers);
        if !others.is_empty() {
            let pods: Vec<&Pod> = others.iter().flat_map(|shown| shown.pods.iter().copied()).collect();
            let row = Row::plot(count(pods.len(), "other pod"), Group::Pods, self.stacked(&pods, tall));
            offers.extend((!pods.is_empty()).then_some(Offer { row, priority: CAUSE, order: u64::MAX }));
        }
        offers
    }

    /// Gives workloads that are compared the same vertical axis, and names the dashed line only once.
    fn harmonize(&self, offers: &mut [Offer]) {
        let plots = offers
            .iter_mut()
            .filter_map(|offer| if let Body::Plot(plot) = &mut offer.row.body { Some(plot) } else { None });
        let mut plots: Vec<&mut Plot> = plots.collect();
        let goals = plots.iter_mut().flat_map(|plot| &mut plot.curves).filter(|curve| curve.stroke == Stroke::Dashed);
        goals.skip(1).for_each(|curve| curve.label.clear());
        let reach = plots.iter().map(|plot| plot.largest(self.choice.frame.shown)).max().unwrap_or(0);
        if matches!(self.choice.topic, Some(Topic::Comparison | Topic::Autoscaler)) {
            plots.iter_mut().for_each(|plot| plot.reach = reach);
        }
    }

    fn stacked(&self, pods: &[&Pod], height: f64) -> Plot {
        let states: BTreeSet<State> =
            pods.iter().flat_map(|pod| &pod.states).map(|(_, state)| *state).chain([State::Ready]).collect();
        let layers = states.into_iter().map(|state| {
            let steps = counts(pods.iter().copied(), self.choice.facts.end, |other| other == state);
            Layer { tone: state.tone(), meaning: state.word(), steps }
        });
        Plot { height, layers: layers.collect(), values: Some(" ready"), ..Plot::default() }
    }

    fn numbers(&self, shown: &Shown<'_>, height: f64) -> Row {
        let (facts, workload) = (self.choice.facts, shown.workload);
        let mut plot = self.stacked(&shown.pods, height);
        // The lowest layer has the ready pods.
        plot.layers[0].steps = workload.ready.iter().copied().skip_while(|step| step.1 == 0).collect();

        let autoscaler = facts.autoscalers.iter().find(|autoscaler| autoscaler.key == workload.key);
        let frame = self.choice.frame.shown;
        let is_full = cropped(&workload.wanted, frame).iter().all(|step| step.1 == plot.largest(frame))
            && !lacks_pods(workload, self.choice);
        let is_measured = facts.panel("cpu_demand").is_some();
        match autoscaler.filter(|autoscaler| !is_measured && !autoscaler.proposed.is_empty()) {
            Some(autoscaler) => plot.curves.push(Curve::of_steps(
                "asked for by the load",
                Stroke::Strong,
                &autoscaler.proposed,
                facts.end,
            )),
            // A goal that is the upper edge of the plot all the time needs no line.
            None if workload.wanted.is_empty() || is_full => {}
            None => plot.curves.push(Curve::of_steps("wanted", Stroke::Dashed, &workload.wanted, facts.end)),
        }
        if let [_, .., newest] = versions(shown)[..] {
            let new = shown.pods.iter().copied().filter(|pod| pod.version() == newest);
            let steps = counts(new, facts.end, |state| state == State::Ready);
            plot.curves.push(Curve::of_steps("new version", Stroke::Strong, &steps, facts.end));
        }
        Row::plot(format!("pods of {}", workload.name()), Group::Pods, plot)
    }

    fn single(&self, shown: &Shown<'_>) -> Vec<Row> {
        let (facts, frame) = (self.choice.facts, self.choice.frame);
        let versions = versions(shown);
        let says_fit = self.choice.is_about(Topic::Scheduling);
        let mut rows: Vec<(&Key, Row)> = Vec::new();
        let mut pods = shown.pods.clone();
        // Pods that suffer the same stand together.
        pods.shared_sort_by_key(|pod| (pod.life().0.max(frame.shown.0), Reverse(pod.first(State::NodeDown).is_none())));
        for pod in pods {
            let is_first = rows.is_empty();
            let version = versions.iter().position(|version| *version == pod.version()).filter(|_| versions.len() > 1);
            let bars = pod.states.iter().map(|(period, state)| {
                let bar = Bar { thin: *state == State::Completed, ..Bar::new(*period, state.tone(), state.word()) };
                match (state, &pod.incidents, version) {
                    (State::Ready, _, Some(version)) => bar.labelled(format!("ready, version {}", version + 1)),
                    (State::Ready, incidents, _) if says_fit && is_first && within(pod.life().0, frame.own) => {
                        match incidents.fit {
                            Some((fitting, nodes)) => bar.labelled(format!("ready; {fitting} of {nodes} nodes fitted")),
                            None => bar,
                        }
                    }
                    (State::Pending, incidents, _) if incidents.unschedulable.is_some() => {
                        bar.labelled("pending: no node fits")
                    }
                    (State::BackOff, incidents, _) if incidents.pull_failed.is_some() => {
                        bar.labelled("back-off: cannot pull the image")
                    }
                    (State::Failed, incidents, _) => {
                        incidents.rejected.iter().fold(bar, |bar, (_, why)| bar.labelled(format!("failed: {why}")))
                    }
                    _ => bar,
                }
            });
            match rows.iter_mut().find(|(key, _)| **key == pod.key) {
                Some((_, Row { body: Body::Lane(lane), .. })) => lane.bars.extend(bars),
                _ => {
                    let row = Row::lane(
                        name(shown.workload, pod),
                        Group::Pods,
                        Lane { bars: bars.collect(), ..Lane::default() },
                    );
                    let aside = pod
                        .node
                        .clone()
                        .filter(|_| facts.nodes.len() > 1 && !shown.workload.is_system())
                        .unwrap_or_default();
                    rows.push((&pod.key, Row { aside, ..row }));
                }
            }
        }
        rows.into_iter().map(|(_, row)| row).collect()
    }
}

/// Whether a workload had fewer pods than it wanted for a noticeable time.
fn lacks_pods(workload: &Workload, choice: &Choice<'_>) -> bool {
    let existing = if workload.has_all_pods {
        counts(workload.pods.iter(), choice.facts.end, |state| state != State::Terminating)
    } else {
        workload.ready.clone()
    };
    let is_short = |at: u64| value_at(&existing, at) < value_at(&workload.wanted, at);
    let changes = existing.iter().chain(&workload.wanted).map(|step| step.0).filter(|at| within(*at, choice.frame.own));
    changes.into_iter().any(|at| is_short(at) && is_short(at + choice.near))
}

/// The ReplicaSets of a Deployment's pods, the oldest first.
fn versions<'a>(shown: &Shown<'a>) -> Vec<&'a str> {
    let mut versions: Vec<&str> = Vec::new();
    for pod in shown.pods.iter().copied().filter(|_| shown.workload.kind == Kind::Deployment) {
        if !versions.contains(&pod.version()) {
            versions.push(pod.version());
        }
    }
    versions
}

/// The name of a pod without the parts that say nothing: the hash of its template, the node of a static pod.
fn name(workload: &Workload, pod: &Pod) -> String {
    let name: &str = &pod.key.name;
    let on_node = pod.node.as_ref().and_then(|node| name.strip_suffix(node.as_str())).filter(|_| workload.is_system());
    match (name.rsplit_once('-'), on_node) {
        (_, Some(process)) => format!("pod {}", process.trim_end_matches('-')),
        (Some((_, suffix)), _) if workload.kind == Kind::Deployment => format!("{}-…-{suffix}", workload.name()),
        _ => name.to_owned(),
    }
}
