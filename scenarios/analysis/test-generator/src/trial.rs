//! Runs the first test, because a snapshot would keep an outage as readily as a healthy start.

use std::path::Path;

use diagnostics::PathText;
use script::{Options, Script, Unwatched};
use wavetank_reports::account::{Account, Reason, Traffic, Workload};

use crate::error::Error;
use crate::text::joined;

/// What is wrong at the end of the test.
pub(crate) fn problems(test: &Path) -> Result<Vec<String>, Error> {
    let script = Script::read(test).map_err(|why| Error::unreadable(test.to_text(), why))?;
    let run = script::run(&script, &Options::default(), Box::new(Unwatched));
    // The test ends at once if the manifests cannot be installed.
    if !run.checks.failed.is_empty() {
        return Ok(run.checks.failed.into_iter().map(|check| check.message).collect());
    }
    let account = run.session.as_ref().map(|session| session.account()).unwrap_or_default();

    let failed = account.failed_commands.iter();
    let failed = failed.map(|command| format!("`{}` fails: {}", command.line, command.error.as_deref().unwrap_or("")));
    let mut problems: Vec<String> = failed.collect();
    problems.extend(account.workloads.iter().filter_map(|workload| of_workload(workload, &account)));
    problems.extend(account.traffic.iter().filter_map(of_traffic));
    problems.extend(run.reports.iter().map(|report| report.render(false)));
    problems.dedup();
    Ok(problems)
}

fn of_workload(workload: &Workload, account: &Account) -> Option<String> {
    let subject = &workload.subject;
    let lasting = workload.waits.iter().filter(|(_, waits)| waits.iter().any(|wait| wait.to.is_none()));
    let lasting: Vec<&Reason> = lasting.map(|(reason, _)| reason).collect();

    if !lasting.is_empty() || workload.pods.last().is_some_and(|pods| pods.is_short()) {
        let reasons = lasting.into_iter().chain(workload.refusals.keys()).map(|reason| format!("; {reason}"));
        return Some(format!("{subject} lacks ready pods{}", joined(reasons, "")));
    }
    if subject.kind == "Job" && !workload.created.is_empty() && workload.completed.is_empty() {
        return Some(format!("{subject} does not complete"));
    }
    (workload.restarts_in(account.whole()) > 0).then(|| format!("containers of {subject} are restarted"))
}

fn of_traffic(traffic: &Traffic) -> Option<String> {
    let reason = traffic.lost.keys().next()?;
    let why = reason.cause.map_or_else(|| reason.error.to_string(), |cause| cause.to_string());
    Some(format!("{} loses requests: {why}", traffic.service))
}
