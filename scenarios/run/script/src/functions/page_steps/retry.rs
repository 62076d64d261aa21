//! The failures after which a reader waits and types the command again, because an add-on is still starting.

use page::Command;
use simulation::session::{Nanos, ProcessId};

use crate::call::Call;
use crate::drive::poll;
use crate::errors::Fallible;
use crate::host::borrow;

/// How often a command is typed again.
pub(super) const TRIES: usize = 6;
/// The time between two tries. [ns]
pub(super) const PAUSE: Nanos = 15_000_000_000;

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
    let mut host = borrow(call.host);
    let errors = host.processes.get(&process).map(|known| known.stderr.clone()).unwrap_or_default();

    let lacks_metrics = ["not available", "podmetrics.metrics.k8s.io"].iter().any(|part| errors.contains(part));
    if text.contains("kubectl top") && lacks_metrics && host.session()?.has_metrics_server() {
        return Ok(Some("the metrics server has no metrics yet"));
    }

    let is_meant_to_fail = command.fails || command.shown.as_ref().is_some_and(|it| it.text.contains(WEBHOOK_FAILURE));
    let is_starting = errors.contains(WEBHOOK_FAILURE)
        && !is_meant_to_fail
        && host.page.as_ref().is_some_and(|following| has_installed_webhook(&following.printed));
    Ok(is_starting.then_some("the webhook of a new add-on does not answer yet"))
}

/// Whether a command has installed a webhook with its Deployment, and no later command may have stopped the webhook.
fn has_installed_webhook(outputs: &[String]) -> bool {
    let mut recent = outputs.iter().rev().take_while(|it| !it.contains(" scaled") && !it.contains(" deleted"));
    recent
        .any(|it| it.contains("webhookconfiguration.admissionregistration.k8s.io/") && it.contains("deployment.apps/"))
}
