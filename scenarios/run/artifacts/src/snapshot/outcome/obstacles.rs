//! Why the pods of a workload wait, restart, or stay on a drained node.
//!
//! Brief waits depend on timing and on the order of manifests, and the number of restarts on the length of a step.
//! Both are left out.

use std::collections::BTreeSet;
use std::ops::Range;

use wavetank_reports::account::{Nanos, Reason, Restart, Wait, WaitCause, Workload};

use super::names::KnownNames;
use super::spans::{self, Span, is_settled, latest};
use super::{Outcome, SECOND, with_remark};
use crate::snapshot::masks::hide;
use crate::snapshot::step::{Fact, Severity};

const WAITS: &str = "waits: ";
const WAITED: &str = "waited: ";
const RESTARTS: &str = "restarts: ";
const STAYS: &str = "not evicted: ";
const NO_IMAGE: &str = "the image cannot be pulled (ImagePullBackOff)";

/// A wait that has ended counts from this length on. It lies between the usual grace periods and timeouts.
const LONG_WAIT: Nanos = 75 * SECOND;
/// A pod may wait so long for an object that is being created.
const BRIEF_WAIT: Nanos = 8 * SECOND;
/// Restarts that are closer belong to one crash loop: the kubelet's longest back-off, and time to fail again.
const CRASH_LOOP: Nanos = 420 * SECOND;

pub(in crate::snapshot) fn is_obstacle(fact: &Fact) -> bool {
    [WAITS, WAITED, RESTARTS, STAYS].iter().any(|start| fact.text.starts_with(start))
}

impl Outcome<'_> {
    /// What pods wait for at the end of a span.
    pub(super) fn waits(&self, workload: &Workload, span: &Span) -> Vec<Fact> {
        let last = span.last();
        let is_job = workload.subject.kind == "Job";
        if is_settled(workload, last) && !is_job {
            return Vec::new();
        }

        // Between restarts a pod goes through several reasons.
        let is_restarting = workload.restarts_in(last.saturating_sub(CRASH_LOOP)..last + 1) > 0;
        let reasons = open_waits(workload, last).map(|(reason, _)| reason).chain(refusal(workload, last));
        let reasons = reasons.filter(|reason| !(is_restarting && (is_probe(reason) || is_exit(reason))));

        let mut facts = Vec::from_iter(reasons.map(|reason| self.wait(workload, WAITS, reason)));
        let mut seen = BTreeSet::new();
        facts.retain(|fact| seen.insert(hide(&KnownNames::default().mark_others(&fact.text))));
        facts
    }

    /// The restarts, long waits and failed evictions within a span.
    pub(super) fn incidents(&self, workload: &Workload, span: &Span) -> Vec<Fact> {
        let mut facts = Vec::new();
        for (restart, instants) in &workload.restarts {
            let first = instants.iter().find(|at| span.period.contains(at));
            if first.is_some_and(|first| !continues_loop(workload, restart, span.period.start, *first)) {
                facts.push(self.restart(workload, restart));
            }
        }

        let is_long = |wait: &Wait| span.period.contains(&wait.from) && wait.time_in(span.period.clone()) >= LONG_WAIT;
        if span.count_displaced() == 0 && is_settled(workload, span.last()) {
            let long = workload.waits.iter().filter(|(_, waits)| waits.iter().any(is_long)).map(|(reason, _)| reason);
            let long = long.filter(|reason| !is_probe(reason) && !is_exit(reason));
            facts.extend(long.map(|reason| self.wait(workload, WAITED, reason)));
        }

        for (reason, instants) in &workload.failed_evictions {
            if instants.iter().any(|at| span.period.start < *at && *at <= span.period.end) {
                facts.push(obstacle(workload, format!("{STAYS}{}", words(reason)), cause(reason)));
            }
        }
        facts
    }

    fn wait(&self, workload: &Workload, start: &str, reason: &Reason) -> Fact {
        let remark = self.settings(&workload.subject).and_then(|settings| match reason {
            _ if let Some(WaitCause::Probe(probe)) = reason.cause() => settings.of_probe(probe),
            Reason::NoRoom { .. } => settings.of_containers("resources/requests"),
            _ => None,
        });
        obstacle(workload, format!("{start}{}", words(reason)), with_remark(cause(reason), remark))
    }

    fn restart(&self, workload: &Workload, restart: &Restart) -> Fact {
        let settings = self.settings(&workload.subject).map(|settings| settings.select_container(&restart.container));
        let remark = settings.and_then(|settings| match restart.failed_probe() {
            _ if is_out_of_memory(restart) => settings.of_containers("resources/limits/memory"),
            Some(probe) => settings.of_probe(probe),
            None => settings.of_containers("lifecycle/postStart").or_else(|| settings.of_containers("command")),
        });

        let words = restart_words(restart);
        let message = restart.probe.as_ref().map(|message| format!(": {}", message.trim())).unwrap_or_default();
        obstacle(workload, format!("{RESTARTS}{words}"), with_remark(format!("{words} and restarts{message}"), remark))
    }
}

/// Whether something other than time keeps pods from being ready.
pub(super) fn is_stuck(workload: &Workload, at: Nanos) -> bool {
    let lasts = |(reason, wait): (&Reason, &Wait)| {
        let patience = if is_probe(reason) { LONG_WAIT } else { BRIEF_WAIT };
        at - wait.from >= patience || is_exit(reason) || reason.cause() == Some(WaitCause::ImagePull)
    };

    // Manifests often have a ServiceAccount after its workload, whose controller then waits out a back-off.
    let is_refused = refusal(workload, at).is_some_and(|reason| {
        reason.cause() != Some(WaitCause::MissingServiceAccount) || at - workload.refusals[reason][0] >= LONG_WAIT
    });
    open_waits(workload, at).any(lasts) || is_refused || is_flapping(workload, at)
}

/// Whether the present pods get ready and restart again and again, so that their number at an instant is chance.
pub(super) fn is_flapping(workload: &Workload, at: Nanos) -> bool {
    if workload.restarts_in(at.saturating_sub(CRASH_LOOP)..at + 1) == 0 {
        return false;
    }

    let since = latest(workload.created.iter().copied().chain(spans::removals(workload)), at).unwrap_or(0);
    let restarts = workload.restarts.values().flatten().copied().filter(|restart| (since..=at).contains(restart));
    let Some(first) = restarts.min() else { return false };
    let changes = workload.pods.changes_in(since + 1..at + 1);
    let Some((changed, _)) = changes.last() else { return false };
    if !changes.iter().any(|(at, pods)| workload.pods.at(at - 1).is_some_and(|it| it.available > pods.available)) {
        return false;
    }

    // They have recovered once they last longer than they did between earlier restarts.
    let earlier = workload.pods.during(first..*changed).filter(|(period, _)| is_settled(workload, period.start));
    let longest = earlier.map(|(period, _)| period.end - period.start).max();
    !is_settled(workload, at) || longest.is_some_and(|longest| at - changed < longest + BRIEF_WAIT)
}

/// The last instant of a period at which a back-off has ended. Probes have none.
pub(super) fn find_last_retry(workload: &Workload, period: &Range<Nanos>) -> Option<Nanos> {
    let waits = workload.waits.iter().filter(|(reason, _)| !is_probe(reason)).flat_map(|(_, waits)| waits);
    let restarts = workload.restarts.values().flatten().copied();
    let was_refused = refusal(workload, period.start.saturating_sub(1)).is_some();
    let creation = workload.created.iter().copied().find(|at| was_refused && period.contains(at));
    waits.filter_map(|wait| wait.to).chain(restarts).chain(creation).filter(|at| period.contains(at)).max()
}

/// Whether a container that ends at an instant is OOMKilled. Its restart tells, after a back-off.
pub(super) fn runs_out_of_memory(workload: &Workload, at: Nanos) -> bool {
    let mut restarts = workload.restarts.iter().filter(|(restart, _)| is_out_of_memory(restart));
    restarts.any(|(_, instants)| instants.iter().any(|restart| (at..at + CRASH_LOOP).contains(restart)))
}

pub(super) fn longest_wait(workload: &Workload, span: &Span) -> Option<String> {
    let time = |waits: &[Wait]| waits.iter().map(|wait| wait.time_in(span.period.clone())).max().unwrap_or(0);
    let (time, reason) = workload.waits.iter().map(|(reason, waits)| (time(waits), reason)).max()?;
    (time > 0).then(|| cause(reason))
}

fn obstacle(workload: &Workload, text: String, cause: String) -> Fact {
    Fact { severity: Severity::Obstacle, cause: Some(cause), ..Fact::new(&workload.subject, text) }
}

fn open_waits(workload: &Workload, at: Nanos) -> impl Iterator<Item = (&Reason, &Wait)> {
    let is_open = move |wait: &&Wait| wait.time_in(at..at + 1) > 0;
    workload.waits.iter().filter_map(move |(reason, waits)| Some((reason, waits.iter().find(is_open)?)))
}

/// Why the last attempt to create a pod has failed, if it has.
fn refusal(workload: &Workload, at: Nanos) -> Option<&Reason> {
    let refusals = workload.refusals.iter().map(|(reason, all)| (latest(all.iter().copied(), at), reason));
    let (refused, reason) = refusals.max()?;
    (refused > latest(workload.created.iter().copied(), at)).then_some(reason)
}

/// Whether an earlier step has the same restarts, and no rollout has created pods since.
fn continues_loop(workload: &Workload, restart: &Restart, start: Nanos, at: Nanos) -> bool {
    let words = restart_words(restart);
    let alike = workload.restarts.iter().filter(|(other, _)| restart_words(other) == words).flat_map(|(_, all)| all);
    let Some(before) = alike.copied().filter(|earlier| *earlier < start).max() else { return false };

    let is_rolled = spans::template_changes(workload, start.saturating_sub(1)) < spans::template_changes(workload, at);
    let has_new_pods = is_rolled && workload.created.iter().any(|created| (start..at).contains(created));
    at - before < CRASH_LOOP && !has_new_pods
}

fn is_probe(reason: &Reason) -> bool {
    matches!(reason.cause(), Some(WaitCause::Probe(_)))
}

fn is_exit(reason: &Reason) -> bool {
    reason.cause() == Some(WaitCause::Crash)
}

fn is_out_of_memory(restart: &Restart) -> bool {
    restart.reason.as_deref() == Some("OOMKilled")
}

fn restart_words(restart: &Restart) -> String {
    let why = match (restart.failed_probe(), restart.exit_code) {
        _ if is_out_of_memory(restart) => "is OOMKilled".to_owned(),
        (Some(probe), _) => format!("fails its {} probe", probe.name()),
        _ if restart.reason.as_deref() == Some("StartError") => "cannot run its command (StartError)".to_owned(),
        (None, Some(code)) => format!("exits with code {code}"),
        (None, None) => "exits".to_owned(),
    };
    format!("the container {} {why}", restart.container)
}

/// A reason without tags of images, names of nodes, and numbers that other workloads change.
fn words(reason: &Reason) -> String {
    match (reason, reason.cause()) {
        (_, Some(WaitCause::ImagePull)) => NO_IMAGE.to_owned(),
        (_, Some(WaitCause::Probe(probe))) => format!("the {} probe fails", probe.name()),
        (Reason::NotReady { reason, .. }, Some(WaitCause::NodeShortage)) => reason.clone(),
        (Reason::Volume { claim, .. }, _) => format!("the volume of {claim} is bound to some nodes"),
        (Reason::NoRoom { resources, .. }, _) => format!("no node has room ({})", Reason::names(resources)),
        (Reason::Refused { .. }, _) => reason.to_string(),
        // Stored snapshots have these words for every refusal of the scheduler.
        (Reason::Unschedulable { .. }, _) => "no node fits".to_owned(),
        _ => reason.brief(),
    }
}

fn cause(reason: &Reason) -> String {
    match reason {
        Reason::NotReady { message, .. } if is_probe(reason) => message.trim().to_owned(),
        Reason::Budget { .. } => reason.to_string().replacen("budget", "PodDisruptionBudget", 1),
        _ => reason.to_string(),
    }
}
