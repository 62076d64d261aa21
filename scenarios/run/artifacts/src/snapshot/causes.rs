//! What went wrong in a run, for a failure that is no difference from a snapshot.

use script::Run;

use super::command_line::Meaning;
use super::outcome::Outcome;
use super::report::{error_of, quoted, shortened};
use super::step::Severity;

const MAX_SENTENCES: usize = 2;

/// At most two sentences on what had gone wrong when the first expectation failed, or else when the run ended.
pub fn causes(run: &Run) -> Vec<String> {
    let Some(session) = run.session.as_ref().filter(|_| run.crash().is_none()) else { return Vec::new() };
    let account = session.account();
    let end = run.checks.failed.first().map_or(account.end, |check| check.at.min(account.end));

    let failed = account.failed_commands.iter().find(|it| it.ended <= end && Meaning::of(&it.line).applies());
    let refusal = failed.and_then(|failed| {
        Some(format!("{} failed: {}", quoted(&failed.line), error_of(failed.error.as_ref()?.lines())?))
    });

    let mut facts = Outcome::new(&account, &[0], end, Some(session.world())).list_facts_without_record().concat();
    facts.retain(|fact| fact.severity < Severity::Normal);
    facts.sort_by_key(|fact| (fact.severity, fact.severity == Severity::LostRequests && !fact.is_outage));
    let sentences = facts.into_iter().map(|fact| match fact.cause {
        Some(cause) if fact.severity == Severity::MissingPods || fact.severity == Severity::Gap => {
            format!("{}: {}; {cause}", fact.subject, fact.text)
        }
        cause => format!("{}: {}", fact.subject, cause.unwrap_or(fact.text)),
    });

    refusal.into_iter().chain(sentences).take(MAX_SENTENCES).map(|sentence| shortened(&sentence)).collect()
}
