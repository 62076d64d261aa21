//! What a reader's cluster has and the simulated one lacks, because a command such as `helm install` did not run.
//!
//! The missing objects are not known, so a later output that differs from the lesson's may be right or wrong. If
//! it lacks something after an installer, it is not compared. In the other doubtful cases the test reports it, and only
//! `--update` holds back. So neither the author's output nor the failure of a test is lost without evidence.

use container_data::NoticeKind;
use kubectl::KubectlError;
use page::{Command, Comparison};
use simulation::commands::{self, Effect};

use super::causes::{lacks_type, may_create};
use super::{LeftOut, Outcome, PageRun};

/// The exit code of a shell that has not found a program.
const NOT_FOUND: i32 = 127;

/// Why the cluster is not a reader's. The greater one is the more certain.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Gap {
    /// A command did not run that may or may not change a cluster, such as `make deploy`.
    Possible,
    /// This program is not simulated, and would have changed the cluster.
    Certain(String),
}

impl Gap {
    /// The gap that a command leaves. `text` is the command as it was typed.
    pub fn left_by(text: &str, outcome: &Outcome) -> Option<Gap> {
        let facts = &outcome.facts;
        let missing = facts.notices.iter().filter_map(|notice| match &notice.kind {
            NoticeKind::Program(name) => Some(name),
            _ => None,
        });
        let reason = match &outcome.left_out {
            Some(LeftOut::NotSimulated(program)) => program.as_ref(),
            Some(LeftOut::BehindGap(_) | LeftOut::PrintedAbove) => return None,
            _ => None,
        };
        // A name may go on with the subcommand that is not simulated.
        let programs = Vec::from_iter(missing.chain(reason).filter_map(|name| name.split(' ').next()));
        let has_run = programs.is_empty()
            && outcome.left_out.is_none()
            && facts.url_errors.is_empty()
            && outcome.exit != Some(NOT_FOUND);
        if has_run || !may_change_cluster(text) {
            return None;
        }

        let installer = programs.iter().find(|program| page::is_installer(program));
        // As in `python3 manifests.py | kubectl apply -f -`.
        let supplier = programs.first().filter(|_| facts.changes.is_empty() && has_call(text, is_write));
        Some(installer.or(supplier).map_or(Gap::Possible, |program| Gap::Certain((*program).to_owned())))
    }
}

/// The reason to leave out a command that has failed, or has found nothing, where a reader has what an installer made.
pub(crate) fn explain_by_gap(command: &Command, outcome: &Outcome) -> Option<LeftOut> {
    let Some(Gap::Certain(program)) = &outcome.gap else { return None };
    let is_as_shown = command.shown.as_ref().is_some_and(|shown| page::distance(&shown.text, &outcome.output) == 0);
    if command.fails || is_as_shown {
        return None;
    }

    let misses_something = if has_call(&command.text, is_write) {
        // Any other refusal of a write, and a file that cannot be read, are errors for a reader too.
        let mut errors = outcome.facts.failures.iter().flat_map(|failure| &failure.errors);
        outcome.facts.list_refusals().any(|refusal| refusal.status.is_not_found())
            || errors.any(|error| matches!(error, KubectlError::UnknownKind { .. }))
            || lacks_type(outcome)
    } else {
        // kubectl says on standard error that a list is empty.
        let has_only_remark = outcome.stdout.is_empty() && !outcome.stderr.is_empty();
        has_trouble(outcome) || has_only_remark && has_call(&command.text, |call| call.effect == Effect::Reads)
    };
    misses_something.then(|| LeftOut::BehindGap(program.clone()))
}

/// An output that differs from the lesson's, and that comes from a cluster with a gap.
struct Difference {
    /// The command below which the lesson shows the output.
    number: usize,
    gap: Gap,
    /// Whether the run has printed fewer lines than the lesson shows.
    is_shorter: bool,
    has_trouble: bool,
    /// Whether kubectl has only confirmed a write, which it does alike in every cluster.
    is_confirmation: bool,
}

impl PageRun {
    /// Leaves out the commands that have printed less than the lesson shows, such as a list without a chart's pods.
    pub(crate) fn leave_out_shortened(&mut self) {
        for Difference { number, gap, is_shorter, has_trouble, .. } in self.list_differences_behind_gaps() {
            if let Gap::Certain(program) = gap
                && is_shorter
                && !has_trouble
                && let Some(outcome) = self.outcomes.get_mut(&number)
            {
                outcome.leave_out(Some(LeftOut::BehindGap(program)));
            }
        }
    }

    /// The commands whose output may differ from the lesson's only because an earlier command did not run.
    pub fn list_doubtful_differences(&self) -> Vec<usize> {
        let is_doubtful = |it: &Difference| {
            it.is_shorter || it.has_trouble || matches!(it.gap, Gap::Certain(_)) && !it.is_confirmation
        };
        self.list_differences_behind_gaps().into_iter().filter(is_doubtful).map(|it| it.number).collect()
    }

    fn list_differences_behind_gaps(&self) -> Vec<Difference> {
        if self.outcomes.values().all(|outcome| outcome.gap.is_none()) {
            return Vec::new();
        }
        let comparisons = self.comparisons();
        let mut found = Vec::new();
        for (number, command) in self.page.commands().enumerate() {
            let (Some(shown), Some(Comparison::Differs { .. })) = (&command.shown, comparisons.get(&number)) else {
                continue;
            };
            let first = (number + 1).saturating_sub(shown.commands.max(1));
            let block = || self.outcomes.range(first..=number).map(|(_, outcome)| outcome);
            let Some(gap) = block().filter_map(|outcome| outcome.gap.clone()).max() else { continue };
            // The lesson may show the output of the whole block, or only that of its last command.
            let printed = block().map(|outcome| count_lines(&outcome.output)).sum::<usize>();
            found.push(Difference {
                number,
                gap,
                is_shorter: printed < count_lines(&shown.text),
                has_trouble: block().any(has_trouble),
                is_confirmation: block().all(|outcome| outcome.gap.is_none() || only_writes(&outcome.command)),
            });
        }
        found
    }
}

/// Whether a command reads the cluster without a request of kubectl. kubectl needs none to know the cluster's types.
pub(super) fn reads_unobserved(command: &Command, outcome: &Outcome) -> bool {
    command.place == page::Place::Container
        || lacks_type(outcome)
        || outcome.facts.failures.is_empty() && has_call(&command.text, |call| call.effect == Effect::Reads)
}

fn may_change_cluster(text: &str) -> bool {
    (has_call(text, is_write) || text.lines().any(may_create)) && !text.contains("--dry-run")
}

fn has_trouble(outcome: &Outcome) -> bool {
    outcome.has_failed() || outcome.unfinished.is_some() || !outcome.facts.failures.is_empty()
}

fn has_call(text: &str, is_meant: impl Fn(&commands::Command) -> bool) -> bool {
    commands::describe_all(text).iter().any(is_meant)
}

/// `kubectl run -i client -- curl …` creates a pod, but what it prints comes from the cluster.
fn is_write(call: &commands::Command) -> bool {
    call.effect.writes() && !call.has("stdin") && !call.has("attach")
}

fn only_writes(text: &str) -> bool {
    has_call(text, is_write) && !has_call(text, |call| call.is_kubectl() && !is_write(call))
}

/// An elision stands for any number of lines, also for none.
fn count_lines(output: &str) -> usize {
    output.lines().filter(|line| line.contains(char::is_alphanumeric)).count()
}
