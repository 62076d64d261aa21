//! The failures after which a reader waits and types the command again, because an add-on is still starting.

use page::Command;
use simulation::commands::has_verb;
use simulation::session::workstation::KubectlFailure;
use simulation::session::{ChangeKind, Nanos, ProcessId};

use super::facts::read_facts;
use crate::call::Call;
use crate::drive::poll;
use crate::errors::Fallible;
use crate::host::borrow;
use crate::page::PageRun;

/// How often a command is typed again.
pub(super) const TRIES: usize = 6;
/// The time between two tries. [ns]
pub(super) const PAUSE: Nanos = 15_000_000_000;

/// The API server's words. Its status has no reason for this case.
const WEBHOOK_FAILURE: &str = "failed calling webhook";

/// Why a command that has ended is worth another try, as a clause. `text` is the command as it was typed.
pub(super) fn find_reason(
    call: &Call<'_>,
    process: ProcessId,
    text: &str,
    command: &Command,
) -> Fallible<Option<&'static str>> {
    if poll(call, process)?.is_none_or(|exit| exit.code == 0) {
        return Ok(None);
    }
    let facts = read_facts(call, process)?;
    let mut host = borrow(call.host);

    // kubectl says so itself if the metrics API has an empty list.
    let lacks_metrics = |failure: &KubectlFailure| {
        failure.message.contains("not available") || failure.message.contains("podmetrics.metrics.k8s.io")
    };
    if has_verb(text, "top") && facts.failures.iter().any(lacks_metrics) && host.session()?.has_metrics_server() {
        return Ok(Some("the metrics server has no metrics yet"));
    }

    let is_meant_to_fail = command.fails || command.shown.as_ref().is_some_and(|it| it.text.contains(WEBHOOK_FAILURE));
    let is_starting = facts.list_refusals().any(|refusal| refusal.status.message.contains(WEBHOOK_FAILURE))
        && !is_meant_to_fail
        && host.page.as_ref().is_some_and(|following| has_installed_webhook(&following.run));
    Ok(is_starting.then_some("the webhook of a new add-on does not answer yet"))
}

/// Whether a command has installed a webhook with its Deployment, and no later command may have stopped the webhook.
fn has_installed_webhook(run: &PageRun) -> bool {
    for outcome in run.outcomes.values().rev() {
        let changes = &outcome.facts.changes;
        if changes.iter().any(|change| matches!(change.kind, ChangeKind::Scaled | ChangeKind::Deleted)) {
            return false;
        }
        let has = |ending: &str| changes.iter().any(|change| change.resource.ends_with(ending));
        if has("webhookconfigurations") && has("deployments") {
            return true;
        }
    }
    false
}
