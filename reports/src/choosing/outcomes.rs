//! How the outcomes of two runs differ: lost requests, downtime, restarts, rollouts and endpoints.

use std::collections::BTreeMap;

use go::humanize::with_commas;

use crate::duration::{SECOND, short};
use crate::reading::account::{Account, Count, NodeState, RolloutState, Traffic, Workload};

/// Maximum number of sentences.
const MAX_SENTENCES: usize = 5;
pub(super) const UNKNOWN: &str = "unknown";

/// What one run says of something that both have.
struct Fact {
    amount: u64,
    text: String,
    reason: Option<String>,
}

/// What a fact is about, in the order of the report.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Topic {
    FailedCommands,
    LostRequests,
    Unanswered,
    Downtime,
    Endpoints,
    Rollout,
    Restarts,
    FewestPods,
    Length,
}

impl Topic {
    fn heading(self) -> &'static str {
        match self {
            Topic::LostRequests => "Lost requests of",
            Topic::FailedCommands => "Failed commands of",
            Topic::Unanswered => "Unanswered requests of",
            Topic::Length => "Length of",
            Topic::Downtime => "Time without pods of",
            Topic::Endpoints => "Final ready endpoints of",
            Topic::Rollout => "Rollout of",
            Topic::Restarts => "Restarts of",
            Topic::FewestPods => "Fewest available pods of",
        }
    }

    /// Other seeds give other counts and times, so those matter from a factor of two on.
    fn matters(self, one: u64, two: u64) -> bool {
        match self {
            Topic::LostRequests | Topic::Unanswered | Topic::Downtime | Topic::Restarts => {
                one != two && one.max(two) / 2 >= one.min(two)
            }
            Topic::Length => one.abs_diff(two) > (one.max(two) / 4).max(10 * SECOND),
            _ => one != two,
        }
    }
}

pub(super) fn sentences(accounts: [&Account; 2], names: [&str; 2]) -> Vec<String> {
    let [first, second] = accounts.map(facts);
    let mut sentences = Vec::new();
    for (id @ (topic, subject), one) in &first {
        let Some(two) = second.get(id).filter(|two| topic.matters(one.amount, two.amount)) else { continue };
        let [one, two] = [(one, names[0]), (two, names[1])].map(|(fact, name)| match &fact.reason {
            Some(reason) => format!("{} in {name} ({reason})", fact.text),
            None => format!("{} in {name}", fact.text),
        });
        sentences.push(format!("{} {subject}: {one}, but {two}.", topic.heading()));
    }

    let more = sentences.len().saturating_sub(MAX_SENTENCES);
    if more > 1 {
        sentences.truncate(MAX_SENTENCES);
        sentences.push(format!("{more} more outcomes differ."));
    }
    sentences
}

/// The differences that a figure of both runs can show, each as its name and its two values.
pub(crate) fn list_differing_counts(accounts: [&Account; 2], [upper, lower]: [&str; 2]) -> Vec<(String, String)> {
    let [first, second] = accounts.map(facts);
    let shown = first.iter().filter(|((topic, _), _)| !matches!(topic, Topic::FailedCommands | Topic::Length));
    let lines = shown.filter_map(|(id @ (topic, subject), one)| {
        let two = second.get(id).filter(|two| topic.matters(one.amount, two.amount))?;
        let subject = subject.rsplit('/').next()?.trim_start_matches("traffic ");
        Some((format!("{} {subject}", topic.heading()), format!("{} ({upper}), {} ({lower})", one.text, two.text)))
    });
    lines.collect()
}

/// The rows of the table that come from the account; `None` is unknown.
pub(super) fn figures(account: &Account) -> [(&'static str, Option<String>); 6] {
    let totals = account.totals();
    let created: usize = account.workloads.iter().map(|workload| workload.created.len()).sum();
    let states = account.nodes.values().map(|node| node.state.changes());
    let not_ready = states.filter(|changes| changes.iter().any(|(_, state)| *state == NodeState::NotReady)).count();

    let observed = |count: usize| (!account.is_partial).then(|| count.to_string());
    [
        ("pods created", observed(created)),
        ("nodes not ready at times", observed(not_ready)),
        ("container restarts", totals.restarts.map(|count| count.to_string())),
        ("time without pods", totals.downtime.map(short)),
        ("requests served", totals.requests_served.map(|count| count.to_string())),
        ("requests lost", totals.requests_lost.map(|count| count.to_string())),
    ]
}

fn facts(account: &Account) -> BTreeMap<(Topic, String), Fact> {
    let mut facts = BTreeMap::new();
    facts.insert(
        (Topic::Length, "the run".to_owned()),
        Fact { amount: account.end, text: short(account.end), reason: None },
    );
    facts.extend(failed_commands(account).map(|fact| ((Topic::FailedCommands, "the run".to_owned()), fact)));
    for traffic in &account.traffic {
        facts.extend(unanswered(traffic).map(|fact| ((Topic::Unanswered, format!("traffic {}", traffic.name)), fact)));
        facts.insert((Topic::LostRequests, format!("traffic {}", traffic.name)), lost(traffic, account));
    }
    for service in &account.services {
        let ready = service.ready_endpoints.last().copied().flatten();
        facts.extend(ready.map(|ready| ((Topic::Endpoints, service.subject.to_string()), Fact::count(ready))));
    }

    for workload in &account.workloads {
        let known = [
            (Topic::Downtime, downtime(workload, account)),
            (Topic::Rollout, rollout(workload)),
            (Topic::Restarts, Some(restarts(workload, account))),
            (Topic::FewestPods, fewest_pods(workload, account)),
        ];
        facts
            .extend(known.into_iter().filter_map(|(topic, fact)| Some(((topic, workload.subject.to_string()), fact?))));
    }
    facts
}

impl Fact {
    fn count(amount: u64) -> Fact {
        Fact { amount, text: if amount == 0 { "none".to_owned() } else { with_commas(amount) }, reason: None }
    }
}

fn lost(traffic: &Traffic, account: &Account) -> Fact {
    let Some(lost) = traffic.lost_in(account.whole()).and_then(Count::exact) else {
        return Fact { amount: u64::MAX, text: "losses until the end".to_owned(), reason: None };
    };

    let main = traffic.lost.iter().max_by_key(|(_, batches)| batches.count(account.whole()).at_least);
    let reason = main.map(|(why, _)| why.cause.map_or(why.error.to_string(), |cause| cause.to_string()));
    Fact { reason, ..Fact::count(lost) }
}

/// Beside losses, these are only the last of many.
fn unanswered(traffic: &Traffic) -> Option<Fact> {
    let all = traffic.unanswered.unwrap_or_default();
    let fact = Fact { reason: all.cause.map(|cause| cause.to_string()), ..Fact::count(all.count) };
    let has_timed_out = traffic.lost_in(all.since..u64::MAX)?.at_least > 0 && all.count > 0;
    (traffic.sent.is_some() && !has_timed_out).then_some(fact)
}

fn failed_commands(account: &Account) -> Option<Fact> {
    let failed = &account.failed_commands;
    let reason = failed.first().and_then(|first| first.line.lines().next()).map(|line| format!("`{line}`"));
    (!account.is_partial || !failed.is_empty()).then(|| Fact { reason, ..Fact::count(failed.len() as u64) })
}

fn downtime(workload: &Workload, account: &Account) -> Option<Fact> {
    let amount = workload.downtime(account.end)?;
    if amount == 0 {
        return Some(Fact::count(0));
    }

    let trigger = || workload.removals.keys().find(|reason| reason.is_trigger()).map(|reason| reason.brief());
    Some(Fact { amount, text: short(amount), reason: lasting_wait(workload).or_else(trigger) })
}

fn rollout(workload: &Workload) -> Option<Fact> {
    match workload.rollout.last()?.state {
        RolloutState::Deleted => None,
        RolloutState::Complete => Some(Fact { amount: 0, text: "complete".to_owned(), reason: None }),
        _ => Some(Fact { amount: 1, text: "not complete".to_owned(), reason: lasting_wait(workload) }),
    }
}

fn restarts(workload: &Workload, account: &Account) -> Fact {
    let main = workload.restarts.iter().max_by_key(|(_, instants)| instants.len());
    let reason = main.and_then(|(restart, _)| restart.probe.clone().or(restart.reason.clone()));
    Fact { reason, ..Fact::count(workload.restarts_in(account.whole()) as u64) }
}

/// From the first time that it had all its pods.
fn fewest_pods(workload: &Workload, account: &Account) -> Option<Fact> {
    workload.downtime(account.end).filter(|downtime| *downtime == 0)?;
    let (complete, _) = workload.pods.changes().iter().find(|(_, pods)| pods.available > 0 && !pods.is_short())?;
    Some(Fact::count(workload.fewest_available(*complete..account.whole().end)?.unsigned_abs()))
}

fn lasting_wait(workload: &Workload) -> Option<String> {
    let lasting = workload.waits.iter().find(|(_, waits)| waits.iter().any(|wait| wait.to.is_none()));
    lasting.map(|(reason, _)| reason.brief())
}
