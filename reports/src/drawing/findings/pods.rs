//! Pods that fail, wait or restart; and on which nodes pods run.

use std::cmp::Reverse;
use std::collections::BTreeSet;

use kernel::sort::SharedSort;
use objects::Kind;

use super::Value::{self, Number, Text, Things, Time, Times};
use super::{Cause, Finding, Topic, What, emerging};
use crate::account::{NodeRefusal, NodeState, Reason};
use crate::drawing::facts::{BackOff, CORDONED, Command, Component, Facts, Pod, State, Workload};
use crate::drawing::model::value_at;
use crate::drawing::words::{count, list, seconds, time};
use crate::drawing::{Period, overlap, within};
use crate::duration::SECOND;

/// A pod that is not ready for this long will not become so by itself. [ns]
const STUCK: u64 = 10 * SECOND;
/// What can keep a pod from serving.
const OBSTACLES: [What; 5] = [What::NoNode, What::NoImage, What::NoVolume, What::NoContainer, What::NotReady];

pub(super) fn findings(facts: &Facts, period: Period) -> Vec<Finding> {
    let mut found = Vec::new();
    for (place, workload) in facts.own_workloads() {
        let waits = OBSTACLES.into_iter().map(|what| sum_up_waits(facts, workload, what, period));
        let ends = [rejected(workload, period), failed(workload, period)];
        let own = waits.chain(ends).chain([refused(facts, workload, period), filtered(facts, workload, period)]);
        found.extend(own.flatten().map(|finding| finding.about([place])));
    }

    let restarts = restarts(facts, period);
    found.extend(restarts.as_ref().and_then(|restarts| crash_loop(facts, restarts, period)));
    found.extend(restarts);
    found.extend(apart(facts, period).or_else(|| packed(facts, period)));
    found
}

/// `Pod web`, `2 pods of web`.
fn subject(workload: &Workload, pods: usize) -> String {
    match workload.kind {
        Kind::Pod => format!("Pod {}", workload.name()),
        _ => format!("{} of {}", count(pods, "pod"), workload.name()),
    }
}

fn rejected(workload: &Workload, period: Period) -> Option<Finding> {
    let rejections = workload.pods.iter().filter_map(|pod| Some((pod, pod.incidents.rejected.as_ref()?)));
    let most = if workload.kind == Kind::Pod { 1 } else { usize::MAX };
    let rejections = Vec::from_iter(rejections.filter(|(_, (at, _))| within(*at, period)).take(most));
    let ((pod, (first, reason)), (_, (last, _))) = (*rejections.first()?, *rejections.last()?);
    let alike = rejections.iter().filter(|(_, (_, other))| other == reason).count();
    let (what, reason) = match reason.as_str() {
        "Evicted" => (What::Evicted, pod.incidents.shortage.clone()),
        "Preempted" => (What::Preempted, None),
        _ => (What::Rejected, Some(reason.clone())),
    };
    let finding = Finding::new(what, subject(workload, alike), (*first.min(last), *last.max(first) + 1));
    Some(finding.caused_by(reason.map(Cause::Recorded)).with("node", pod.node.clone().map(Text)))
}

/// Pods whose containers ended with an error for good.
fn failed(workload: &Workload, period: Period) -> Option<Finding> {
    let pods = workload.pods.iter().filter(|pod| pod.incidents.rejected.is_none());
    let failures =
        pods.filter_map(|pod| Some((pod.life().0, pod.first(State::Failed)?.0))).filter(|(_, at)| within(*at, period));
    let most = if workload.kind == Kind::Pod { 1 } else { usize::MAX };
    let failures: Vec<Period> = failures.take(most).collect();
    let period = (failures.first()?.0.max(period.0), failures.iter().map(|one| one.1).max()?);
    let finding = Finding::new(What::PodsFailed, subject(workload, failures.len()), period).measured();
    Some(finding.with("back_offs", list_back_offs(&workload.retries(), period)))
}

/// `10 s, 20 s, 40 s`: those that began in a period, as long as they grow.
fn list_back_offs(all: &[BackOff], period: Period) -> Option<Value> {
    let mut lengths: Vec<u64> =
        all.iter().filter(|wait| within(wait.period.0, period)).map(|wait| wait.length).collect();
    lengths.dedup_by(|next, before| *next < *before + *before / 4);

    let lengths: Vec<String> = lengths.into_iter().map(seconds).collect();
    (lengths.len() > 1).then(|| Text(lengths.join(", ")))
}

/// A single pod that not every node fitted.
fn filtered(facts: &Facts, workload: &Workload, period: Period) -> Option<Finding> {
    let pod = workload.pods.iter().find(|pod| workload.kind == Kind::Pod && within(pod.life().0, period))?;
    let (fitting, nodes) =
        pod.incidents.fit.filter(|(fitting, nodes)| fitting < nodes && pod.incidents.unschedulable.is_empty())?;
    let is_cordoned =
        |node: &&Component| node.bars.iter().any(|bar| bar.meaning == CORDONED && within(pod.life().0, bar.period));
    let cordoned: Vec<&str> = facts.components.iter().filter(is_cordoned).map(|node| node.name.as_str()).collect();
    let what = if cordoned.is_empty() { What::Placed } else { What::PlacedAside };
    let finding = Finding::new(what, workload.name(), (pod.life().0, pod.first(State::Ready)?.0.min(period.1)))
        .with("node", Text(pod.node.clone()?))
        .with("cordoned", Text(list(&cordoned)))
        .with("fitting", Number(fitting.into()));
    Some(finding.with("amount", Things(nodes as usize, "node")).flag("single", fitting == 1))
}

/// The time for which an obstacle held a pod, if that is long enough to mention, and the recorded reason.
fn find_wait(pod: &Pod, obstacle: What, period: Period) -> Option<(Period, Option<String>)> {
    let lasting = |state| pod.states.iter().find(|it| it.1 == state && it.0.0 < period.1 && period.1 <= it.0.1);
    let (wait, shortest, reason) = match obstacle {
        What::NoNode => (pod.first(State::Pending)?, SECOND / 2, Some(reasons(find_main_message(pod, period)?))),
        What::NoImage => pod.without_image().map(|wait| (wait, if wait.1 < period.1 { STUCK } else { 0 }, None))?,
        What::NoContainer => {
            let ((start, end), why) = pod.without_container()?;
            // The pull before another attempt does not end the wait.
            let has_started = pod.incidents.inside.runs().any(|run| run.period.0 >= end.saturating_sub(STUCK / 2));
            let deleted = pod.first(State::Terminating).map_or(pod.life().1, |leaving| leaving.0);
            ((start, if has_started { end } else { deleted.max(end) }), STUCK / 2, Some(why.to_owned()))
        }
        What::NoVolume if pod.incidents.mount_failed => (lasting(State::Creating)?.0, STUCK / 2, None),
        What::NotReady => ((lasting(State::NotReady)?.0.0, period.1), STUCK * 2 / 3, None),
        _ => return None,
    };
    (wait.1 - wait.0 >= shortest && wait.0 < period.1 && wait.1 > period.0).then_some((wait, reason))
}

/// The longest wait behind an obstacle, with the pods that shared it. One that lasts comes before any that has ended.
fn sum_up_waits(facts: &Facts, workload: &Workload, what: What, period: Period) -> Option<Finding> {
    let mut waits = Vec::from_iter(workload.pods.iter().filter_map(|pod| Some((find_wait(pod, what, period)?, pod))));
    // The pods of a lost node are marked as not ready, whether they run or not.
    waits.retain(|(_, pod)| what != What::NotReady || !is_on_lost_node(facts, pod, period.1));
    let ((wait, reason), pod) = waits.iter().max_by_key(|((it, _), _)| (it.1 >= period.1, it.1 - it.0))?.clone();
    waits.retain(|((it, why), _)| overlap(*it, wait) && *why == reason && (it.1 < period.1) == (wait.1 < period.1));

    // A pod that is deleted without a node never saw the end of its wait.
    let has_ended = wait.1 < period.1 && pod.node.is_some();
    let unsettled = workload.unsettled.iter().find(|it| !has_ended && reason.is_none() && within(wait.0, **it));
    let since = unsettled.map_or(wait.0, |it| it.0);
    let shown = (if has_ended { since } else { since.max(period.0) }, wait.1.min(period.1));
    let names = |command: &&Command| command.writes.iter().any(|write| write.key == workload.key);
    let born = pod.life().0;
    let command = facts.changes((born.saturating_sub(STUCK).max(period.0), born + 1)).rfind(names);
    let cause = reason.map(Cause::Recorded).or(command.map(|command| Cause::Command(command.name())));
    let finding = Finding::new(what, subject(workload, waits.len()), shown).waiting(wait, has_ended).caused_by(cause);

    if has_ended {
        let last = facts.changes((wait.0.max(wait.1.saturating_sub(STUCK / 2)), wait.1)).next_back();
        let is_uneven = waits.iter().any(|((other, _), _)| time(other.1 - other.0) != time(wait.1 - wait.0));
        let finding = finding.with("until", last.map(|command| Text(command.name()))).flag("uneven", is_uneven);
        return Some(Finding { weight: 55, ..finding });
    }
    // In the sections after its own, a pod that still waits is no news.
    let finding = finding.weigh_if(wait.0 < period.0, 15);
    Some(match workload.ready_before(period.1) {
        0 if waits.len() == 1 => finding.with("back_offs", list_back_offs(&pod.back_offs(), period)),
        ready @ 1.. if !workload.is_partial => finding.with("ready", Number(ready)).flag("single", ready == 1),
        _ => finding,
    })
}

fn is_on_lost_node(facts: &Facts, pod: &Pod, end: u64) -> bool {
    let node = pod.node.as_ref().and_then(|node| facts.account.nodes.get(node));
    node.is_some_and(|node| node.state.at(end.saturating_sub(1)) == Some(&NodeState::NotReady))
}

/// The scheduler's message that held longest while a pod waited in a period. The last one may be about its deletion.
fn find_main_message(pod: &Pod, period: Period) -> Option<&str> {
    let (messages, end) = (&pod.incidents.unschedulable, pod.first(State::Pending)?.1.min(period.1));
    let ends = messages.iter().skip(1).map(|(at, _)| *at).chain([end]);
    let length = |start: u64, next: u64| next.min(end).saturating_sub(start.max(period.0));
    let longest = messages.iter().zip(ends).max_by_key(|((start, _), next)| length(*start, *next));
    longest.map(|((_, message), _)| &**message)
}

/// The reasons in `0/3 nodes are available: 3 Insufficient cpu. preemption: …`, without numbers and details.
fn reasons(message: &str) -> String {
    let mut clauses = Vec::from_iter(NodeRefusal::clauses(message));
    // A control plane node has a taint in every message.
    if clauses.len() > 1 {
        clauses.retain(|(refusal, _)| *refusal != NodeRefusal::Taint);
    }

    let shortened = clauses.into_iter().take(2).map(|(_, words)| {
        let words = ["node(s) ", "were ", "had ", "have "].into_iter().fold(words, str::trim_start_matches);
        words.split(" {").next().unwrap_or(words).trim_end_matches("(s)")
    });
    Vec::from_iter(shortened).join(", ")
}

/// A workload that lacks pods at the end, because they cannot be created.
fn refused(facts: &Facts, workload: &Workload, period: Period) -> Option<Finding> {
    let since = workload.unsettled.iter().find(|unsettled| unsettled.0 < period.1 && unsettled.1 >= period.1)?.0;
    let is_starting = workload.pods.iter().any(|pod| pod.before(period.1).is_some_and(State::is_missed));
    let mut refusals = workload.account.refusals.iter();
    let (reason, _) = refusals.find(|(_, instants)| instants.iter().any(|at| within(*at, (since, period.1))))?;
    let quota = if let Reason::Quota { quota, .. } = reason { Some(Text(quota.clone())) } else { None };
    let ready = workload.ready_before(period.1);
    let wanted = value_at(&workload.wanted, period.1);

    let finding = Finding::new(What::PodsRefused, workload.name(), (since.max(period.0), period.1));
    let finding = finding.with("ready", Number(ready)).with("amount", Things(wanted as usize, "replica"));
    let is_held = ready < wanted && !is_starting && facts.has_full_trace;
    is_held.then(|| finding.with("quota", quota).waiting(period, false).weigh_if(since < period.0, 15))
}

/// The restarts of pods that only share a name do not add up, so the period shrinks to the pod with the most.
fn crop_to_most_restarts(workload: &Workload, period: Period) -> Period {
    let namesakes = workload.list_namesakes(period);
    let lives = namesakes.iter().map(|pod| (pod.life().0.max(period.0), pod.life().1.min(period.1)));
    lives.max_by_key(|life| workload.restarts.iter().filter(|at| within(**at, *life)).count()).unwrap_or(period)
}

fn restarts(facts: &Facts, period: Period) -> Option<Finding> {
    let of = |workload: &Workload| -> Vec<u64> {
        let period = crop_to_most_restarts(workload, period);
        workload.restarts.iter().copied().filter(|at| within(*at, period)).collect()
    };
    let alive = facts.own_workloads().filter(|(_, workload)| workload.exists_in(period) || !of(workload).is_empty());
    let mut all: Vec<(usize, &Workload, Vec<u64>)> =
        alive.map(|(place, workload)| (place, workload, of(workload))).collect();
    all.shared_sort_by_key(|(.., restarts)| Reverse(restarts.len()));
    let (place, worst, restarts) = all.first()?;
    let period = crop_to_most_restarts(worst, period);
    let last = restarts.iter().copied().max()?;
    let first = restarts.iter().copied().min()?;
    let around = |at: u64| worst.unsettled.iter().filter(move |it| it.0 <= at + SECOND && at <= it.1 + SECOND);
    let began = around(first).rfind(|it| it.0 <= first).map_or(first, |it| it.0).max(period.0);
    let ended = around(last).find(|it| it.1 >= last).map_or(last, |it| it.1).min(period.1);
    let is_killed = worst.account.restarts.keys().any(|restart| restart.probe.is_some());
    // Restarts during an outage of the API server are reported afterwards, which says nothing of their times.
    let is_timed = restarts.len() > 1 && (began, ended) != (first, last) || last - first >= STUCK;
    let finding = Finding::new(What::Restarted, worst.name(), (began, ended))
        .caused_by(emerging::restart_cause(worst, period).map(Cause::Recorded))
        .weigh_if(restarts.len() == 1, if is_killed { 59 } else { 46 })
        .with("amount", Times(restarts.len()))
        .with("span", is_timed.then(|| Time(ended - began)));

    // Two workloads of one size are there to be compared.
    let twin = all.get(1).filter(|(_, other, _)| all.len() == 2 && other.size() == worst.size());
    let Some((other_place, other, fewer)) = twin else { return Some(finding.about([*place])) };
    let finding = finding.with("other", Text(other.name().to_owned())).with("fewer", Times(fewer.len()));
    Some(Finding { topic: Topic::Comparison, ..finding.about([*place, *other_place]) })
}

/// A finding of its own, so that the one about restarts is the same without a full trace.
fn crash_loop(facts: &Facts, restarts: &Finding, period: Period) -> Option<Finding> {
    let [place] = restarts.workloads[..] else { return None };
    let period = crop_to_most_restarts(&facts.workloads[place], period);
    let pod = facts.workloads[place].pods_in(period).max_by_key(|pod| pod.incidents.restarts.len())?;
    let finding = Finding { what: What::CrashLoop, weight: restarts.weight - 1, ..restarts.clone() };
    Some(finding.with("back_offs", list_back_offs(&pod.back_offs(), period)?))
}

/// The nodes of the pods that were created in a period and exist at its end.
fn nodes_of(workload: &Workload, period: Period) -> Vec<&str> {
    let pods =
        workload.pods.iter().filter(|pod| pod.life().0 >= period.0 && pod.before(period.1) == Some(State::Ready));
    pods.filter_map(|pod| pod.node.as_deref()).collect()
}

/// Workloads that keep to nodes of their own, although the scheduler spreads pods.
fn apart(facts: &Facts, period: Period) -> Option<Finding> {
    let placed = facts.own_workloads().map(|(place, workload)| (place, workload, nodes_of(workload, period)));
    let placed: Vec<_> = placed.filter(|(.., nodes)| nodes.len() > 1).take(4).collect();
    let sets: Vec<BTreeSet<&str>> = placed.iter().map(|(.., nodes)| nodes.iter().copied().collect()).collect();
    let all: BTreeSet<&str> = sets.iter().flatten().copied().collect();
    let is_crowded = placed.iter().zip(&sets).any(|((.., nodes), set)| nodes.len() >= 2 * set.len());
    if !(2..=3).contains(&placed.len()) || !is_crowded || all.len() < sets.iter().map(BTreeSet::len).sum() {
        return None;
    }
    let nodes = |place: usize| list(&Vec::from_iter(&sets[place]));
    let others = (1..placed.len()).map(|place| format!("{} on {}", placed[place].1.name(), nodes(place)));
    let finding = Finding::new(What::Apart, placed[0].1.name(), started(placed.iter().map(|one| one.1), period)?);
    let finding = finding.with("nodes", Text(nodes(0))).with("others", Text(Vec::from_iter(others).join("; ")));
    Some(finding.about(placed.iter().map(|one| one.0)))
}

/// From the first new pod of some workloads until the last one was ready.
fn started<'w>(workloads: impl Iterator<Item = &'w Workload> + Clone, period: Period) -> Option<Period> {
    let changes = || workloads.clone().flat_map(|workload| workload.changes(period));
    changes().min().zip(changes().max())
}

/// Many pods whose requests fill nodes.
fn packed(facts: &Facts, period: Period) -> Option<Finding> {
    facts.knows_all_pods.then_some(())?;
    let nodes: Vec<&str> = facts.own_workloads().flat_map(|(_, workload)| nodes_of(workload, period)).collect();
    let shares = facts.nodes.iter().filter_map(|node| {
        let load = node.loads.iter().rfind(|load| load.at <= period.1)?;
        Some(load.requests.cpu * 100 / node.allocatable?.cpu.max(1))
    });
    let fullest =
        shares.max().filter(|share| *share >= 50 && facts.nodes.len() >= 4 && nodes.len() >= 2 * facts.nodes.len())?;
    let used = nodes.iter().collect::<BTreeSet<_>>().len();
    let pending = facts.own_pods().filter(|(.., pod)| pod.before(period.1) == Some(State::Pending)).count() as u64;
    let finding = Finding::new(What::Packed, "", started(facts.own_workloads().map(|one| one.1), period)?)
        .with("amount", Things(nodes.len(), "pod"))
        .with("used", Number(used as u64))
        .with("nodes", Things(facts.nodes.len(), "node"))
        .with("pending", (pending > 0).then_some(Number(pending)))
        .with("fullest", Number(fullest.unsigned_abs()));
    Some(finding.about(facts.own_workloads().map(|one| one.0)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_reasons_of_the_scheduler_are_shortened() {
        let message =
            "0/3 nodes are available: 1 node(s) had untolerated taint(s), 2 Insufficient cpu. preemption: 0/3";
        assert_eq!(reasons(message), "Insufficient cpu");
        assert_eq!(reasons("0/1 nodes are available: 1 node(s) were unschedulable."), "unschedulable");
        assert_eq!(reasons("0/1 nodes are available: 1 node(s) had untolerated taint {a: b}."), "untolerated taint");
    }
}
