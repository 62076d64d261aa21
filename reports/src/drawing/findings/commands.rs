//! What came of the commands that change something.

use std::collections::{BTreeMap, BTreeSet};

use objects::{Key, Kind};
use protocol::client::Agent;
use references::ROOT_CA;

use super::Value::{Number, Text, Things, Time, Times};
use super::{Cause, Finding, What};
use crate::account::RolloutState;
use crate::drawing::facts::{Actor, Command, Deed, Facts, Pod, State, Workload, Write, counts};
use crate::drawing::model::{cropped, value_at};
use crate::drawing::words::{list, noun};
use crate::drawing::{Period, within};
use crate::duration::{MILLISECOND, SECOND};

/// A controller has begun to act on a write within this time, if it runs. [ns]
const REACTION: u64 = SECOND;
/// The time from a write to its reply. [ns]
const REPLY: u64 = 3 * MILLISECOND;
/// A rollout that is replaced sooner than this was merely corrected. [ns]
const STALLED: u64 = 10 * SECOND;
/// Limit on the commands that are looked at.
const COMMANDS: usize = 2_000;

/// The places of workloads, by whether a name is that of a pod, and that name.
type Names<'f> = BTreeMap<(bool, &'f Key), usize>;

/// The lesson `begins` at an instant.
pub(super) fn findings(facts: &Facts, period: Period, begins: u64) -> Vec<Finding> {
    let commands: Vec<&Command> = facts.changes(period).filter(|it| !it.is_controller()).take(COMMANDS).collect();
    let mut named: Names<'_> = BTreeMap::new();
    for (place, workload) in facts.workloads.iter().enumerate() {
        named.extend(workload.pods.iter().map(|pod| ((true, &pod.key), place)));
        named.insert((workload.kind == Kind::Pod, &workload.key), place);
    }
    let touched: Vec<BTreeSet<usize>> = commands.iter().map(|command| touched(facts, command, &named)).collect();
    let mut found = Vec::new();
    for (number, command) in commands.iter().enumerate() {
        let mut own: Vec<Finding> = Vec::new();
        for place in touched[number].iter().take(20) {
            let later = commands.iter().zip(&touched).skip(number + 1).find(|(_, touched)| touched.contains(place));
            let until = later.map_or(period.1, |(later, _)| later.writes.first().map_or(later.start, |write| write.at));
            own.extend(effect(command, &facts.workloads[*place], until).map(|finding| finding.about([*place])));
        }
        own.extend(own.first().and_then(|effect| capacity(facts, effect)));
        own.extend(together(facts, command, &own));
        let is_first =
            commands.iter().find(|command| command.start >= begins).is_some_and(|first| first.start == command.start);
        own.extend(refused(command, is_first));
        own.extend(drained(command, period).map(|finding| finding.about(touched[number].iter().copied())));
        own.extend(tainted(facts, command, period));
        own.extend(deleted(facts, command, period));
        own.extend(failed(command));
        own.extend(touched[number].iter().find_map(|place| unfinished(facts, command, *place, period.1)));
        if command.start < begins {
            own.iter_mut().for_each(|finding| finding.weight = finding.weight.min(super::SET_UP));
        }
        found.extend(own);
    }
    found.extend(facts.commands_in((begins, period.1)).iter().find_map(refused_read));
    found.extend(facts.actors.iter().filter_map(|actor| custom(actor, (begins, period.1))));
    found
}

/// What a controller of the script has done.
fn custom(actor: &Actor, period: Period) -> Option<Finding> {
    let deeds = actor.deeds.iter().filter(|_| matches!(actor.agent, Agent::Custom(_)));
    let each = deeds.filter_map(|done| {
        let times = || done.times.iter().filter(|(at, _)| within(at.0, period));
        let span = (times().next()?.0.0, times().next_back()?.0.1);
        Some((done.deed, span, done.deed.phrase(done.kind, times().map(|one| one.1).sum()).0))
    });
    let each: Vec<(Deed, Period, String)> = each.collect();
    let span = (each.iter().map(|one| one.1.0).min()?, each.iter().map(|one| one.1.1).max()?);
    let telling = each.iter().enumerate().filter(|(place, (deed, ..))| *place == 0 || *deed != Deed::Updates);
    let said = telling.take(3).map(|(place, (deed, _, words))| match words.split_once(' ') {
        Some((_, object)) if place > 0 && each[place - 1].0 == *deed => object,
        _ => words.as_str(),
    });
    Some(Finding::new(What::Controlled, &actor.name, span).with("amount", Text(list(&Vec::from_iter(said)))))
}

/// The workloads that a command has written, or whose pods. A custom resource often has the name of its workload.
fn touched<'f>(facts: &Facts, command: &'f Command, named: &Names<'f>) -> BTreeSet<usize> {
    if !facts.has_full_trace {
        return changed_by(facts, command);
    }

    let is_workload = |kind: Kind| {
        use Kind::{DaemonSet, Deployment, Job, Pod, ReplicaSet, StatefulSet};
        matches!(kind, Pod | Deployment | ReplicaSet | StatefulSet | DaemonSet | Job) || kind.definition().is_some()
    };
    command
        .writes
        .iter()
        .filter(|write| is_workload(write.kind))
        .filter_map(|write| Some((write.kind, *named.get(&(write.kind == Kind::Pod, &write.key))?)))
        // Labels and annotations start nothing, except that those of a pod say whether its workload counts it.
        .filter(|(kind, place)| {
            !matches!(command.verb.as_str(), "label" | "annotate")
                || kind.definition().is_some()
                || *kind == Kind::Pod && facts.workloads[*place].kind != Kind::Pod
        })
        .map(|(_, place)| place)
        .collect()
}

/// Without the writes of a command: the workloads whose replicas or template changed before the next one began.
fn changed_by(facts: &Facts, command: &Command) -> BTreeSet<usize> {
    let soon = (command.start + 1, command.start + REACTION);
    let soon = (soon.0, facts.commands_in(soon).first().map_or(soon.1, |next| next.start));

    let is_named = |workload: &Workload| {
        let mut names = command.operands.iter().filter_map(|operand| operand.rsplit('/').next());
        // An autoscaler may act just when a file is applied.
        names.any(|name| *name == *workload.key.name)
            || command.operands.is_empty() && workload.account.rescales.is_empty()
    };
    let changes = |workload: &Workload| {
        let steps = workload.wanted.iter().chain(workload.ready.first()).copied().chain(workload.rollouts());
        steps.map(|(at, _)| at).any(|at| within(at, soon))
    };
    facts.own_workloads().filter(|(_, workload)| is_named(workload) && changes(workload)).map(|one| one.0).collect()
}

fn follow(command: &Command, what: What, subject: &str, end: u64) -> Finding {
    Finding::new(what, subject, (command.start, end)).caused_by(Cause::Command(command.name())).measured()
}

/// What a command did to a workload, before the next command changed that again.
fn effect(command: &Command, workload: &Workload, until: u64) -> Option<Finding> {
    let (start, name) = (command.start, workload.name());
    let finding = |what, end| follow(command, what, name, end);
    let deletes = |key: &Key| command.writes.iter().any(|write| write.deletes && write.key == *key);
    if deletes(&workload.key) {
        let pods = || workload.pods.iter().filter(|pod| pod.life().0 <= start && pod.life().1 > start);
        let gone = pods().map(|pod| pod.life().1).max().filter(|gone| *gone < until)?;
        // With --cascade=orphan, pods stay until something else deletes them.
        let leaves = |pod: &Pod| pod.first(State::Terminating).map_or(pod.life().1, |leaving| leaving.0);
        pods().map(leaves).min().filter(|at| *at <= command.end + 5 * REACTION)?;
        if let Some(again) = workload.pods.iter().find(|pod| within(pod.life().0, (gone, until)))
            && let Some(process) = again.node.as_deref().and_then(|node| name.strip_suffix(node))
            && workload.is_static_pod
        {
            return Some(follow(command, What::Mirrored, process.trim_end_matches('-'), again.life().0));
        }
        let amount = (workload.kind != Kind::Pod).then(|| Things(pods().count(), "pod"));
        return Some(finding(What::PodsGone, gone).weigh_if(amount.is_none(), 34).with("amount", amount));
    }
    let written = command.writes.last().map_or(start, |write| write.at);
    let edits_pods =
        !command.writes.is_empty() && command.writes.iter().all(|write| write.kind == Kind::Pod && !write.deletes);
    if workload.kind != Kind::Pod && edits_pods {
        // Its controller counts pods by their labels.
        let soon = |at: &u64| within(*at, (start, until.min(written + REACTION)));
        let new = workload.pods.iter().map(|pod| pod.life().0).find(soon).map(|at| finding(What::PodAdded, at));
        let leaving = workload.pods.iter().filter_map(|pod| Some(pod.first(State::Terminating)?.0)).find(soon);
        return new.or(leaving.map(|at| finding(What::PodDropped, at)));
    }
    let noun = if workload.wanted.is_empty() || workload.kind == Kind::DaemonSet { "pod" } else { "replica" };
    if !workload.has_all_pods
        && let Some((_, end)) = workload.rollouts().find(|(at, _)| within(*at, (start, until.min(written + REACTION))))
    {
        let updated = finding(What::Updated, end.min(until)).waiting((start, end), end < until);
        let is_early = end >= until && until - start <= 10 * SECOND;
        return Some(updated.with("amount", Things(workload.ready_at(end) as usize, noun)).weigh_if(is_early, 12));
    }

    // The reply to a write may come a little after its first effects.
    let sent = command.writes.first().map_or(start, |write| write.at.saturating_sub(REPLY).max(start));
    let mut periods = workload.unsettled.iter().filter(|period| period.1 > sent);
    let first = periods.clone().next().filter(|period| period.0 <= written + REACTION)?;
    let is_old = |pod: &&Pod| pod.life().0 <= start;
    let old: BTreeSet<&str> = workload.pods_in((start, start + 1)).map(|pod| pod.version()).collect();
    let mut new = workload.pods_in((start, first.1)).filter(|pod| !is_old(pod));
    let is_rollout = workload.kind == Kind::Deployment
        && workload.has_all_pods
        && !old.is_empty()
        && new.any(|pod| !old.contains(pod.version()));
    let serves = |end: u64| workload.pods.iter().filter(is_old).any(|pod| pod.before(end + 1) == Some(State::Ready));
    let end = periods.find(|period| !is_rollout || !serves(period.1)).map(|period| period.1);
    let Some(end) = end.filter(|end| *end < until) else {
        let (ready, wanted) = (workload.ready_before(until), value_at(&workload.wanted, until));
        let starting = finding(What::Starting, until).waiting((start, until), false).with("ready", Number(ready));
        return (ready < wanted && until > start).then(|| starting.with("amount", Things(wanted as usize, noun)));
    };
    let ready = workload.ready_at(end) as usize;
    if workload.kind == Kind::Job || workload.kind == Kind::Pod && ready == 0 {
        let done = workload.pods.iter().filter_map(|pod| pod.first(State::Completed)).map(|period| period.0);
        let done: Vec<u64> = done.filter(|at| within(*at, (start, until))).collect();
        let amount = (workload.kind == Kind::Job).then_some(Things(done.len(), "pod"));
        return Some(finding(What::Completed, done.into_iter().max()?).with("amount", amount));
    }
    // The new pod of a StatefulSet has the name of the deleted one.
    let lost = workload.pods_in((start, start + 1)).filter(|pod| deletes(&pod.key)).count();
    let before = value_at(&workload.wanted, start) as usize;
    let renewed = workload.kind != Kind::Pod
        && !old.is_empty()
        && ready > 0
        && !serves(end)
        && lost == 0
        && workload.has_all_pods;
    // A rollout that was paused has pods of the new version already.
    let ready_pods = workload.pods.iter().filter(|pod| pod.before(end + 1) == Some(State::Ready));
    let versions: BTreeSet<&str> = ready_pods.map(Pod::version).collect();
    let is_resumed = command.name().ends_with("rollout resume") && old.len() > 1 && versions.len() == 1;
    let is_overruled = command.verb == "scale" && command.replicas().is_some_and(|it| it as usize != ready);

    let what = match workload.kind {
        Kind::Pod => return Some(Finding { weight: 40, ..finding(What::Started, end) }),
        _ if command.verb == "drain" => return None,
        _ if is_rollout || renewed || is_resumed => What::Updated,
        _ if lost == 1 => return Some(finding(What::Replaced, end)),
        _ if lost > 1 => return Some(finding(What::Replaced, end).with("amount", Things(lost, "deleted pod"))),
        _ if workload.is_partial => {
            let new = workload.pods.iter().filter(|pod| !is_old(pod) && pod.before(end + 1) == Some(State::Ready));
            let new = new.count();
            return (new > 0).then(|| finding(What::ScaledUp, end).with("amount", Things(new, "new pod")));
        }
        // The next command has set the replicas back. Its reply comes a little after that.
        _ if is_overruled && end + REPLY >= until => return None,
        _ if is_overruled => What::ScaledBack,
        // No controller had created the pods that are no longer wanted.
        _ if ready < before && workload.has_all_pods && workload.pods_in((start, end)).count() <= ready => return None,
        _ if ready < before => What::ScaledDown,
        _ if before > 0 && ready > before => What::ScaledUp,
        _ => What::Started,
    };
    Some(finding(what, end).with("amount", Things(ready, noun)))
}

/// A rollout of a command that has not finished at the `end`. Whatever holds it back is more important.
fn unfinished(facts: &Facts, command: &Command, place: usize, end: u64) -> Option<Finding> {
    let workload = &facts.workloads[place];
    let mut rollouts = workload.rollouts().skip_while(|(began, _)| *began < command.start);
    let (began, _) = rollouts.next().filter(|(began, ended)| *began <= command.end && *ended >= end)?;
    let replaced = rollouts.next().map(|(began, _)| began).filter(|at| *at < end);
    let until = replaced.unwrap_or(end);

    let mut states = workload.account.rollout.during(began..until);
    let deadline = states.find(|(_, it)| it.state == RolloutState::DeadlineExceeded).map(|(time, _)| time.start);
    let new = |what| follow(command, what, workload.name(), until).about([place]);
    if deadline.is_some() || replaced.is_some_and(|at| at - began > STALLED) {
        let next = replaced.and_then(|at| facts.changes((command.start + 1, at + 1)).next_back());
        let stalled = new(What::Stalled).waiting((command.start, deadline.unwrap_or(until)), deadline.is_some());
        return Some(stalled.with("next", next.map(|next| Text(next.name()))));
    }
    let updating = Finding { weight: super::WORTH - 1, ..new(What::Updated).waiting((began, end), false) };
    (replaced.is_none() && workload.has_all_pods).then_some(updating)
}

/// How many pods a rollout keeps ready, and how many it adds.
fn capacity(facts: &Facts, effect: &Finding) -> Option<Finding> {
    let place = *effect.workloads.first()?;
    let workload = &facts.workloads[place];
    let period = effect.period;
    let is_rollout = workload.rollouts().any(|(at, _)| within(at, period)) && workload.ready_at(period.0) > 0;
    if !is_rollout || !workload.has_all_pods || !effect.is_worth_a_chart() {
        return None;
    }

    let existing = counts(workload.pods.iter(), facts.end, |state| state == State::Ready || state.is_missed());
    let most = cropped(&existing, period).into_iter().map(|step| step.1).max()?;
    // It is a detail of the effect, and never the title.
    let finding = Finding::new(What::Capacity, workload.name(), period).about([place]);
    let finding = Finding { weight: finding.weight.min(effect.weight - 1), ..finding };
    Some(match workload.fewest_ready(period) {
        0 => finding.with("gap", Time(workload.account.time_without_pods(period.0..period.1)?)),
        fewest => finding.with("amount", Things(fewest as usize, "ready pod")).with("most", Number(most)),
    })
}

/// One sentence for a command that has started several workloads.
fn together(facts: &Facts, command: &Command, effects: &[Finding]) -> Option<Finding> {
    let ready: Vec<&Finding> = effects.iter().filter(|finding| finding.is_start()).collect();
    let end = ready.iter().map(|finding| finding.period.1).max().filter(|_| ready.len() > 1)?;
    let places: Vec<usize> = ready.iter().flat_map(|finding| finding.workloads.clone()).collect();
    let pods: u64 = places.iter().map(|place| facts.workloads[*place].ready_at(end)).sum();
    let names: Vec<&str> = places.iter().map(|place| facts.workloads[*place].name()).collect();
    let started = follow(command, What::AllStarted, &list(&names), end);
    Some(started.with("amount", Things(pods as usize, "pod")).about(places))
}

/// A lesson that begins with a refusal is about it.
fn refused(command: &Command, is_first: bool) -> Option<Finding> {
    let refusal = command.refusals.last().filter(|refusal| command.failed() && !refusal.eviction)?;
    let accepted = command.writes.len();
    let has_same_kind = command.writes.iter().any(|write| write.kind == refusal.kind);
    let finding = Finding::new(What::Refused, command.name(), (command.start, command.end))
        .caused_by(Cause::Recorded(format!("{} {}", refusal.code, refusal.reason)))
        .with("amount", Things(accepted + command.refusals.len(), "write"))
        .with("accepted", has_same_kind.then_some(Number(accepted as u64)))
        .with("kind", (accepted > 0).then(|| Text(noun(refusal.kind).to_owned())));
    // That an object exists, or does not, is the slip of a command more often than its point.
    let later = if refusal.code == 403 { 45 } else { 32 };
    Some(finding.weigh_if(!is_first, later).weigh_if(matches!(refusal.code, 404 | 409), 22))
}

/// That a command had no effect explains what follows it.
fn failed(command: &Command) -> Option<Finding> {
    let is_early = command.failed() && command.writes.is_empty() && command.refusals.is_empty() && !command.hung();
    let finding = Finding::new(What::CommandFailed, command.name(), (command.start, command.end));
    (is_early && command.tool == "kubectl").then_some(finding.with("amount", Text(command.code?.to_string())))
}

/// A command that only reads, and is not allowed to.
fn refused_read(command: &Command) -> Option<Finding> {
    let status = command.status.filter(|status| matches!(status, 401 | 403))?;
    let finding = Finding::new(What::CommandFailed, command.name(), (command.start, command.end));
    (command.failed() && !command.changes).then(|| finding.with("status", Number(status.into())))
}

fn drained(command: &Command, period: Period) -> Option<Finding> {
    let node = command.writes.iter().find(|write| write.kind == Kind::Node).map(|write| &*write.key.name);
    let node = node.or(command.operands.first().map(String::as_str)).filter(|_| command.verb == "drain")?;
    let refused = command.refusals.iter().filter(|it| it.eviction && it.code == 429 && it.at < period.1).count();
    let evicted = command.writes.iter().filter(|write| write.deletes).count();
    let end = command.end.min(period.1);
    let is_done = command.code == Some(0) && command.end <= period.1;
    if refused == 0 {
        return is_done.then(|| follow(command, What::Drained, node, end).with("amount", Things(evicted, "pod")));
    }
    let held = follow(command, What::DrainHeld, node, end).waiting((command.start, end), is_done);
    Some(held.with("amount", Times(refused)).with("span", Time(end - command.start)))
}

/// Pods that leave nodes as soon as those get a taint.
fn tainted(facts: &Facts, command: &Command, period: Period) -> Option<Finding> {
    let written = command.writes.last().filter(|_| command.verb == "taint")?.at;
    let next = facts.changes((command.start + 1, period.1)).next().map_or(period.1, |next| next.start + REACTION / 20);
    let soon = (command.start, next.min(written + REACTION).min(period.1));
    let nodes: Vec<&str> = command.writes.iter().map(|write| &*write.key.name).collect();

    // Pods with tolerationSeconds go later, but then another taint or a fault may be the cause.
    let taints = facts.changes((command.start + 1, period.1)).filter(|later| later.verb == "taint");
    let faults = facts.faults((0, period.1)).filter(|fault| fault.resumed > written).map(|fault| fault.period.0);
    let until = taints.map(|later| later.start).chain(faults).min().unwrap_or(period.1);
    let is_evicted = |at: u64| within(at, soon) || within(at, (written, until)) && evicts_for_taint(facts, at);

    let evicted = facts.own_pods().map(|(place, _, pod)| (place, pod)).filter(|(_, pod)| {
        pod.node.as_deref().is_some_and(|node| nodes.contains(&node))
            && pod.first(State::Terminating).is_some_and(|leaving| is_evicted(leaving.0))
    });
    let end = evicted.clone().map(|(_, pod)| pod.life().1).max()?.min(period.1);
    let last = evicted.clone().filter_map(|(_, pod)| pod.first(State::Terminating)).max()?.0;
    let measure = (last > written + REACTION).then_some((command.start, last));
    let number = evicted.clone().count();
    let places: BTreeSet<usize> = evicted.map(|(place, _)| place).collect();
    let finding = Finding { measure, ..follow(command, What::Tainted, &list(&nodes), end) };
    Some(finding.with("amount", Things(number, "pod")).flag("several", number > 1).about(places))
}

fn evicts_for_taint(facts: &Facts, at: u64) -> bool {
    let controllers = facts.actors.iter().filter(|actor| matches!(actor.agent, Agent::TaintEvictionController));
    let evictions = controllers.flat_map(|actor| &actor.deeds).filter(|done| done.deed == Deed::Evicts);
    let around = (at.saturating_sub(REACTION / 10), at + REACTION / 10);
    evictions.flat_map(|done| &done.times).any(|(period, _)| period.0 <= around.1 && around.0 <= period.1)
}

/// An object whose deletion takes time, or which comes back.
fn deleted(facts: &Facts, command: &Command, period: Period) -> Option<Finding> {
    // A clean-up with `--all` also hits what every cluster has, and its return is no news.
    let is_meant = |key: &Key| command.writes.len() == 1 || !matches!(&*key.name, "kubernetes" | ROOT_CA | "default");
    let write = command.writes.iter().find(|write| write.deletes && write.kind != Kind::Pod && is_meant(&write.key))?;
    let mut lives = facts.objects.iter().filter(|object| object.kind == write.kind && object.key == write.key);
    let object = lives.find(|object| object.gone.is_none_or(|gone| gone >= command.start))?;
    let (start, name) = (command.start, format!("{} {}", write.kind.name(), write.key.name));
    let finding = |what, end| follow(command, what, &name, end);
    let Some(gone) = object.gone.filter(|gone| *gone <= period.1) else {
        return (period.1 - start > 10 * SECOND).then(|| finding(What::Terminating, period.1).waiting(period, false));
    };
    if let Some(again) = lives.next().and_then(|again| again.created).filter(|at| *at < period.1) {
        // An object that a command creates again has not come back by itself, so the sentence names that command.
        let is_creation = |it: &Write| it.kind == write.kind && it.key == write.key && it.at + REPLY >= again;
        let mut later = facts.changes((start + 1, again + 1));
        let creator = later.find(|it| !it.is_real && it.writes.iter().any(is_creation));
        let back = finding(What::Recreated, again);
        let Some(creator) = creator else { return Some(back) };
        return Some(Finding { weight: 41, measure: None, ..back.with("next", Text(creator.name())) });
    }
    if write.kind != Kind::Namespace {
        return (gone - start > REACTION).then(|| finding(What::ObjectGone, gone));
    }
    // Finalizers keep an object, and with it its namespace, until something removes them.
    for later in facts.changes((start + 1, gone)) {
        for edit in later.writes.iter().filter(|edit| edit.key.namespace == write.key.name && !edit.deletes) {
            let mut lives = facts.objects.iter().filter(|object| object.kind == edit.kind && object.key == edit.key);
            if lives.any(|object| object.gone.is_some_and(|at| at.abs_diff(edit.at) < REACTION / 10)) {
                let held = Text(format!("{} {}", noun(edit.kind), edit.key.name));
                return Some(finding(What::Released, gone).with("until", Text(later.name())).with("held", held));
            }
        }
    }
    let inside = facts.workloads.iter().enumerate().filter(|(_, workload)| workload.key.namespace == write.key.name);
    let pods: usize = inside.clone().map(|(_, workload)| workload.pods_in((start, gone)).count()).sum();
    let others = facts.objects.iter().filter(|object| object.key.namespace == write.key.name);
    let others = others.filter(|object| object.gone.is_some_and(|at| at > start && at <= gone)).count();
    let gone = finding(What::NamespaceGone, gone).about(inside.map(|(place, _)| place));
    Some(match pods {
        0 => gone.with("amount", Things(others, "object")),
        _ => gone.with("pods", Things(pods, "pod")).with("others", Things(others, "other object")),
    })
}
