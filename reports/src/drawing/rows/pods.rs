//! The rows of pods: one for each if there is room, otherwise their numbers for each workload.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use kernel::maps::Lookup;
use kernel::sort::SharedSort;
use objects::{Key, Kind};

use super::containers::back_off;
use super::entry::is_stable;
use super::{Choice, Entry, OTHER_PODS, OfPod, full_name, lane_of, parts};
use crate::account::details::Role;
use crate::canvas::RowSubject;
use crate::drawing::facts::{Facts, Pod, State, Workload, counts, find_counted_part};
use crate::drawing::findings::{Finding, Topic, What};
use crate::drawing::model::{Bar, Body, Curve, Group, Layer, Plot, Row, Stroke, cropped, value_at};
use crate::drawing::words::count;
use crate::drawing::{Period, overlap, within};
use crate::short_names::shorten_pods;

/// Smallest and largest height of a plot of numbers. [rows]
const COUNTED: (f64, f64) = (2.0, 4.5);

/// More pods than this never get a row each, even if some have had the same name.
const MANY: usize = 200;

/// The workloads that a chart could show, the most important first.
pub(super) struct Pods<'a> {
    choice: &'a Choice<'a>,
    shown: Vec<Shown<'a>>,
    focus: Option<Focus<'a>>,
}

/// The one pod whose parts are shown.
struct Focus<'a> {
    place: usize,
    key: &'a Key,
    /// Its own row and theirs, with their heights.
    rows: Vec<(String, f64)>,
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
        let cleared = list_cleared_nodes(choice);
        let has_subject = choice.stated.iter().any(|finding| !finding.workloads.is_empty());
        let ranked = facts.workloads.iter().enumerate().filter_map(|(place, workload)| {
            let rank = choice.stated.iter().position(|finding| finding.workloads.contains(&place));
            let is_named = named.contains(&workload.key);
            let changes =
                workload.changes((frame.own.0.saturating_sub(1), frame.own.1.min(frame.shown.1))).next().is_some();
            let importance = match rank {
                Some(rank) => rank,
                None if workload.family != workload.key && choice.is_about(Topic::CronJobs) => return None,
                None if brief || workload.is_system() && !(is_named && choice.topic == Some(Topic::Command)) => {
                    return None;
                }
                None if changes && (!choice.is_measured() || choice.topic == Some(Topic::Measure)) => {
                    4 - usize::from(is_named) - usize::from(facts.mentioned.contains(&*workload.key.name))
                }
                None if choice.topic == Some(Topic::Outage) && !has_subject => 5,
                None if workload.pods_in(frame.own).flat_map(|pod| &pod.node).any(|node| cleared.contains(node)) => 5,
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
        let shown: Vec<Shown<'a>> = shown.collect();
        Pods { choice, focus: focus(choice, &shown), shown }
    }

    pub fn has_focus(&self) -> bool {
        self.focus.is_some()
    }

    /// The room that the pods need at least. [rows]
    pub fn minimum(&self) -> f64 {
        let all: f64 = self.shown.iter().take(8).map(Shown::height).sum();
        let stated: f64 =
            self.shown.iter().filter(|shown| shown.stated).take(4).map(|shown| shown.height().min(3.0)).sum();
        all.min(7.0).max(stated) + self.focus.as_ref().map_or(0.0, |focus| sum(&focus.rows[1..]))
    }

    /// Rows that are at most `whole` high together.
    pub fn chosen(mut self, whole: f64) -> Vec<(String, f64)> {
        if let Some(focus) = &mut self.focus {
            let others = self.shown.iter().map(Shown::height).sum::<f64>().min(COUNTED.0);
            while sum(&focus.rows) + others > whole && focus.rows.pop().is_some() {}
        }
        let focus = self.focus.take().filter(|focus| focus.rows.len() > 1);
        let room = whole - focus.as_ref().map_or(0.0, |focus| sum(&focus.rows));

        let height = |shown: &[Shown<'_>]| shown.iter().map(Shown::height).sum::<f64>();
        let mut others: Vec<Shown<'_>> = self.shown.split_off(self.shown.len().min((room + 1.0) as usize));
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

        // The Jobs of a CronJob stand together.
        let workloads = &self.choice.facts.workloads;
        let eldest = |shown: &Shown<'_>| workloads.iter().position(|other| other.family == shown.workload.family);
        self.shown.shared_sort_by_key(|shown| (eldest(shown), shown.place));

        let mut rows = Vec::new();
        for shown in &self.shown {
            let is_rolled = |it: &&Finding| it.topic == Topic::Capacity && it.workloads == [shown.place];
            if shown.counted {
                rows.push((numbers_name(shown.workload), tall));
            } else if plots == 0 && spare >= COUNTED.0 && self.choice.stated.iter().any(is_rolled) {
                rows.push((numbers_name(shown.workload), spare.min(3.0)));
            }

            let focus = focus.as_ref().filter(|focus| focus.place == shown.place);
            rows.extend(focus.into_iter().flat_map(|focus| focus.rows.clone()));
            if !shown.counted {
                let rest = self.single(shown).into_iter().filter(|pod| focus.is_none_or(|it| *it.key != pod.key));
                rows.extend(rest.map(|pod| {
                    (of_pod(self.choice.facts, shown.workload, &lives_of(shown.workload, pod)).path(), 1.0)
                }));
            }
        }
        rows.extend(others.iter().any(|other| !other.pods.is_empty()).then(|| (OTHER_PODS.to_owned(), tall)));

        while sum(&rows) > whole + 0.01 && rows.len() > 1 {
            rows.pop();
        }
        rows
    }

    /// A pod of each name. Those that suffer the same stand together.
    fn single(&self, shown: &Shown<'a>) -> Vec<&'a Pod> {
        let mut pods = shown.pods.clone();
        let start = self.choice.frame.shown.0;
        pods.shared_sort_by_key(|pod| (pod.life().0.max(start), Reverse(pod.first(State::NodeDown).is_none())));
        if shown.workload.kind == Kind::DaemonSet {
            pods.shared_sort_by_key(|pod| pod.node.clone());
        }

        let mut names = BTreeSet::new();
        pods.retain(|pod| names.insert(pod.key.clone()));
        pods
    }
}

/// The nodes from which the heading says that pods were removed. Those that may stay are the other half of that story.
fn list_cleared_nodes<'a>(choice: &Choice<'a>) -> BTreeSet<&'a String> {
    let facts = choice.facts;
    let kinds = [What::Tainted, What::Drained, What::Evicted, What::Preempted];
    let places = choice.stated.iter().filter(|it| kinds.contains(&it.what)).flat_map(|it| &it.workloads);
    let pods = places.flat_map(|place| facts.workloads[*place].pods_in(choice.frame.own));
    let removed = pods.filter(|pod| pod.incidents.rejected.is_some() || pod.first(State::Terminating).is_some());
    removed.flat_map(|pod| &pod.node).collect()
}

fn sum(rows: &[(String, f64)]) -> f64 {
    rows.iter().map(|(_, height)| height).sum()
}

/// The pod of the heading that has the most to tell, if it is alone or the heading is about what pods suffer.
fn focus<'a>(choice: &'a Choice<'a>, shown: &[Shown<'a>]) -> Option<Focus<'a>> {
    let is_point = |shown: &&Shown<'a>| {
        let mut about = choice.stated.iter().filter(|finding| finding.workloads == [shown.place]);
        let restarts = shown.workload.restarts.iter().any(|at| within(*at, choice.frame.shown));
        about.any(|it| {
            it.topic == Topic::Containers
                || restarts && it.topic != Topic::Outage
                || shown.stated && shown.pods.len() == 1
        })
    };
    let pods =
        shown.iter().filter(is_point).flat_map(|shown| shown.pods.iter().take(MANY).map(move |pod| (shown, *pod)));

    let rated = pods.map(|(shown, pod)| {
        let lives = lives_of(shown.workload, pod);
        (parts::telling(choice, &lives), shown, lives)
    });
    let ((parts, _), shown, lives) = rated.filter(|it| it.0.1 > 0).min_by_key(|it| Reverse(it.0.1))?;

    let path = of_pod(choice.facts, shown.workload, &lives).path();
    let parts = parts.into_iter().map(|part| (format!("{path} / {}", part.name()), part.row(choice, &lives).height()));
    Some(Focus {
        place: shown.place,
        key: &lives[0].key,
        rows: [(path.clone(), 1.0)].into_iter().chain(parts).collect(),
    })
}

/// The pods that have had the name of one. They share a row.
fn lives_of<'a>(workload: &'a Workload, pod: &Pod) -> Vec<&'a Pod> {
    workload.pods.iter().filter(|other| other.key == pod.key).collect()
}

fn of_pod(facts: &Facts, workload: &Workload, lives: &[&Pod]) -> OfPod {
    let first = lives[0];
    let last = lives[lives.len() - 1];
    OfPod {
        name: first.key.name.to_string(),
        namespace: first.key.namespace.to_string(),
        workload: workload.family.name.to_string(),
        number: first.number,
        version: first.version_number,
        later_versions: lives[1..].iter().map(|pod| (pod.life().0, pod.version_number)).collect(),
        node: first.node.clone().unwrap_or_default(),
        zone: first.node.as_ref().map_or(String::new(), |node| facts.name_zone(node)),
        life: (first.life().0, last.life().1),
        terminated: lives.iter().filter_map(|pod| pod.incidents.terminated).collect(),
        is_system: workload.is_system(),
        is_part: false,
    }
}

fn numbers_name(workload: &Workload) -> String {
    format!("pods of {}", full_name(&workload.key))
}

pub(super) fn entries<'a>(choice: &'a Choice<'a>) -> Vec<Entry<'a>> {
    let mut families: Lookup<&Key, Vec<&Workload>> = Lookup::default();
    choice.facts.workloads.iter().for_each(|workload| families.entry(&workload.family).or_default().push(workload));

    let mut entries = Vec::new();
    for workload in families.into_values().flatten() {
        if workload.kind != Kind::Pod || workload.pods_in(choice.frame.shown).count() != 1 {
            let entry = Entry::new(numbers_name(workload), || numbers(choice, workload));
            let entry = entry.also(format!("pods of {}", workload.name()));
            entries.push(if workload.is_system() || workload.kind == Kind::Pod {
                entry
            } else {
                entry.also("replicas")
            });
        }

        let is_mixed = workload.is_mixed(choice.frame.own);
        let mut by_name: Lookup<&Key, Vec<&Pod>> = Lookup::default();
        workload.pods.iter().for_each(|pod| by_name.entry(&pod.key).or_default().push(pod));
        for lives in by_name.into_values() {
            let pod = of_pod(choice.facts, workload, &lives);
            let own = lives.clone();
            let build = move || single(choice, workload, &own, is_mixed);
            let mut entry = Entry::new(name_pod(workload, lives[0]), build).of_object("Pod", &lives[0].key);
            // Descriptions may have the name that charts once gave to such a pod.
            let suffix = pod.name.rsplit_once('-').filter(|_| workload.kind == Kind::Deployment);
            entry.also.extend(suffix.map(|(_, suffix)| format!("{}-…-{suffix}", workload.name())));
            if !is_stable(&pod.name, &pod.workload) {
                entry.also.push(format!("{} #{}", workload.name(), pod.number));
            }
            entries.push(entry.of_pod(pod.clone()));

            let parts = parts::of(choice.facts, &lives).into_iter().map(|part| part.entry(choice, lives.clone()));
            entries.extend(parts.map(|part| part.of_pod(OfPod { is_part: true, ..pod.clone() })));
        }
    }
    entries
}

/// The numbers of the pods that a default chart would show, and that are in none of these rows.
pub(in crate::drawing) fn other_pods(choice: &Choice<'_>, paths: &[String]) -> Option<Row> {
    let mut pods: Vec<&Pod> = Vec::new();
    for shown in Pods::of(choice, false).shown.iter().filter(|shown| !paths.contains(&numbers_name(shown.workload))) {
        pods.extend(
            shown.pods.iter().filter(|pod| !paths.contains(&of_pod(choice.facts, shown.workload, &[pod]).path())),
        );
    }
    (!pods.is_empty()).then(|| Row::plot(count(pods.len(), "other pod"), Group::Pods, stacked(choice.facts, &pods)))
}

/// Names the dashed line of the wanted pods only once.
pub(in crate::drawing) fn name_goal_once(rows: &mut [Row]) {
    let rows = rows.iter_mut().filter(|row| row.group == Group::Pods);
    let plots = rows.filter_map(|row| if let Body::Plot(plot) = &mut row.body { Some(plot) } else { None });
    let curves = plots.filter(|plot| plot.values.is_some()).flat_map(|plot| &mut plot.curves);
    curves.filter(|curve| curve.stroke == Stroke::Dashed).skip(1).for_each(|curve| curve.label.clear());
}

fn stacked(facts: &Facts, pods: &[&Pod]) -> Plot {
    let states: BTreeSet<State> =
        pods.iter().flat_map(|pod| &pod.states).map(|(_, state)| *state).chain([State::Ready]).collect();
    let layers = states.into_iter().map(|state| {
        Layer::new(state.tone(), state.word(), counts(pods.iter().copied(), facts.end, |other| other == state))
    });
    Plot { height: 3.0, layers: layers.collect(), values: Some(" ready"), ..Plot::default() }
}

fn numbers(choice: &Choice<'_>, workload: &Workload) -> Row {
    let facts = choice.facts;
    let shown = choice.frame.shown;
    let pods: Vec<&Pod> = workload.pods_in(shown).collect();
    let mut plot = stacked(facts, &pods);

    // The lowest layer has the ready pods. If requests are split by workload, it gets this workload's colour.
    plot.layers[0].steps = workload.ready.iter().copied().skip_while(|step| step.1 == 0).collect();
    if let [stream] = facts.streams()[..]
        && let Some(shares) =
            facts.shares(stream).filter(|it| choice.is_about(Topic::Traffic) && it.serving(shown).len() > 1)
    {
        plot.layers[0].category = shares.versions.into_iter().map(|it| it.name).find(|name| name == workload.name());
    }

    let autoscaler = facts.autoscalers.iter().find(|autoscaler| autoscaler.key == workload.key);
    let largest = plot.largest(shown);
    let is_full =
        cropped(&workload.wanted, shown).iter().all(|step| step.1 == largest) && !lacks_pods(workload, choice);
    let is_measured = facts.panel("cpu_demand").is_some();
    plot.curves.extend(match autoscaler.filter(|autoscaler| !is_measured && !autoscaler.proposed.is_empty()) {
        Some(autoscaler) => {
            Some(Curve::of_steps("asked for by the load", Stroke::Strong, &autoscaler.proposed, facts.end))
        }
        // A goal that is the upper edge of the plot all the time needs no line.
        None if workload.wanted.is_empty() || is_full => None,
        None => Some(Curve::of_steps("wanted", Stroke::Dashed, &workload.wanted, facts.end)),
    });

    if workload.is_mixed(choice.frame.own)
        && let Some(newest) = find_new_version(&pods)
    {
        let new = pods.iter().copied().filter(|pod| pod.version_number == newest);
        let steps = counts(new, facts.end, |state| state == State::Ready);
        plot.curves.push(Curve::of_steps("new version", Stroke::Strong, &steps, facts.end));
    }
    Row::plot(format!("pods of {}", workload.name()), Group::Pods, plot)
        .about(RowSubject::of_object(workload.kind.name(), &workload.key))
}

/// The newest version, if an older version was ready before it. A template that is edited right after its creation has
/// no old version for a reader.
fn find_new_version(pods: &[&Pod]) -> Option<usize> {
    let newest = pods.iter().map(|pod| pod.version_number).max()?;
    let began = pods.iter().find(|pod| pod.version_number == newest)?.life().0;
    let mut ready = pods.iter().filter_map(|pod| pod.first(State::Ready));
    ready.any(|(since, _)| since <= began).then_some(newest)
}

/// `is_mixed`: whether the chart has several versions of the workload.
fn single(choice: &Choice<'_>, workload: &Workload, lives: &[&Pod], is_mixed: bool) -> Row {
    let Choice { facts, frame, .. } = choice;
    let is_first = || workload.pods_in(frame.shown).next().is_some_and(|first| first.key == lives[0].key);

    let mut bars = Vec::new();
    for pod in lives {
        let says_fit = choice.is_about(Topic::Scheduling) && within(pod.life().0, frame.own) && is_first();
        bars.extend(pod.states.iter().map(|(period, state)| {
            let bar = bar(pod, *period, *state);
            match (state, pod.incidents.fit) {
                (State::Ready, _) if is_mixed => bar.labelled(format!("ready, version {}", pod.version_number)),
                (State::Ready, Some((fitting, nodes))) if says_fit => {
                    bar.labelled(format!("ready; {fitting} of {nodes} nodes fitted"))
                }
                _ => bar,
            }
        }));
    }

    let node = lives.iter().find(|pod| pod.life().1 > frame.shown.0).and_then(|pod| pod.node.clone());
    let mut aside = node.filter(|_| facts.nodes.len() > 1 && !workload.is_system()).unwrap_or_default();
    if facts.zones.contains_key(&aside) {
        aside = format!("{aside}, {}", facts.name_zone(&aside));
    }
    Row { aside, ..Row::lane(name_pod(workload, lives[0]), Group::Pods, lane_of(bars, [])) }
        .about(RowSubject::of_object("Pod", &lives[0].key))
}

/// A state of a pod, with its reason.
fn bar(pod: &Pod, period: Period, state: State) -> Bar {
    let incidents = &pod.incidents;
    let (_, counted_until) = find_counted_part(period, state.tone(), incidents.terminated.as_slice());
    let stopped = match state {
        State::Failed => Some(period.0),
        _ => (counted_until < period.1).then_some(counted_until),
    };
    let bar = Bar { thin: state == State::Completed, stopped, ..Bar::new(period, state.tone(), state.word()) };
    let inits = incidents.inside.containers.iter().filter(|container| container.role == Role::Init);
    let initializes = || inits.clone().flat_map(|init| &init.runs).any(|run| within(run.period.0, period));

    if let Some((_, why)) =
        pod.without_container().filter(|(wait, _)| state == State::BackOff && within(period.0, *wait))
    {
        return bar.labelled(format!("cannot start: {why}")).labelled("cannot start");
    }

    match (state, &incidents.rejected) {
        (State::Pending, _) if !incidents.unschedulable.is_empty() => bar.labelled("pending: no node fits"),
        (State::Creating, _) if initializes() => bar.labelled("init containers run").labelled("init"),
        (State::Creating, _) if incidents.attach_failed || incidents.mount_failed => {
            bar.labelled("creating: waits for a volume")
        }
        (State::BackOff, _) if incidents.pull_failed.is_some() => {
            let ended = pod.pull_back_offs().find(|wait| wait.period == period);
            ended.map_or_else(|| bar.labelled("back-off: cannot pull the image"), back_off)
        }
        (State::Failed, Some((_, why))) => bar.labelled(format!("failed: {why}")),
        (State::Terminating, Some((_, why))) => bar.labelled(format!("terminating: {why}")).labelled(why),
        _ => bar,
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

/// `web-qbbpw` for a pod of a Deployment; a static pod is named without its node.
pub(in crate::drawing) fn name_pod(workload: &Workload, pod: &Pod) -> String {
    let name: &str = &pod.key.name;
    match pod.node.as_ref().and_then(|node| name.strip_suffix(node.as_str())).filter(|_| workload.is_system()) {
        Some(process) => format!("pod {}", process.trim_end_matches('-')),
        None if is_stable(name, &workload.family.name) => name.to_owned(),
        None if *workload.name() == *workload.key.name => shorten_pods(name),
        None => format!("{}/{}", pod.key.namespace, shorten_pods(name)),
    }
}
