//! Verdicts as text.

use std::collections::BTreeSet;
use std::mem::discriminant;

use super::seeds::{Recurring, Verdicts};
use super::{Effect, Finding, Level, Reason, Subject};

/// Lines for findings, so that the whole answer fits a screen.
const LINES: usize = 16;
/// Up to so many findings are listed one by one.
const UNGROUPED: usize = 4;
/// Width of the column with the level.
const INDENT: usize = 10;

/// The first line: the verdict, with the worst finding and its main reason.
pub fn headline(all: &Verdicts) -> String {
    let Some(first) = all.findings.first() else {
        let short = match all.short_before.len() {
            0 if all.workloads == 0 => " The cluster had no workloads.".to_owned(),
            0 => String::new(),
            1 => " One workload lacked pods already.".to_owned(),
            count => format!(" {count} workloads lacked pods already."),
        };
        return format!("Safe: the change completes, and no workload lacks pods that it had.{short}");
    };
    let name = all.level.name();
    let mut line = name[..1].to_uppercase() + &name[1..];
    let (worst, runs) = (all.seeds.get(&all.level).map_or(0, Vec::len), all.runs());
    if worst < runs {
        line += &format!(" in {worst} of {runs} seeds");
    }
    line += &format!(": {}", what(first));
    let reasons = &first.worst.reasons;
    // The later a reason, the more it says about what can be done.
    // But a slow start after the power is back is the least of the time.
    let was_lost = !first.worst.until_end && reasons.iter().any(|reason| matches!(reason, Reason::NodeLost { .. }));
    if let Some(reason) = reasons.iter().rfind(|reason| !was_lost || !matches!(reason, Reason::NotReady { .. })) {
        line += &format!(": {}", brief(reason));
    }
    let others = all.findings.iter().skip(1);
    let more = |level: Level| {
        let count = others.clone().filter(|one| one.worst.level == level).count();
        let more = if level == all.level { " more" } else { "" };
        let noun = if level == Level::Outage && count > 1 { "outages" } else { level.name() };
        (count > 0).then(|| format!("{count}{more} {noun}"))
    };
    let more: Vec<String> = Level::ALL.into_iter().rev().filter_map(more).collect();
    if more.is_empty() { line + "." } else { format!("{line}. Also {}.", more.join(", ")) }
}

/// How often each verdict came: `outage in 7, degraded in 13`.
pub fn counts(all: &Verdicts) -> String {
    let counts = all.seeds.iter().rev().map(|(level, seeds)| format!("{} in {}", level.name(), seeds.len()));
    counts.collect::<Vec<_>>().join(", ")
}

/// Every finding with its reasons.
pub fn every_finding(all: &Verdicts) -> String {
    let findings: String = all.findings.iter().map(|one| entry(&[one], all.runs())).collect();
    let short: Vec<String> = all.short_before.iter().map(Subject::to_string).collect();
    findings + &short_before(&short.join(", "), &all.short_reasons)
}

/// The findings for one screen: those with the same effect and kinds of reasons together, and the worst of each level
/// in any case. Also returns the number of findings that it leaves out.
pub fn main_findings(all: &Verdicts) -> (String, usize) {
    let mut groups: Vec<Vec<&Recurring>> = Vec::new();
    for one in &all.findings {
        let group = groups.iter_mut().find(|group| is_alike(&group[0].worst, &one.worst));
        match group.filter(|_| all.findings.len() > UNGROUPED) {
            Some(group) => group.push(one),
            None => groups.push(vec![one]),
        }
    }
    let entries: Vec<String> = groups.iter().map(|group| entry(group, all.runs())).collect();
    let leads = |at: usize| at == 0 || groups[at - 1][0].worst.level != groups[at][0].worst.level;
    let mut lines: usize = (0..groups.len()).filter(|at| leads(*at)).map(|at| entries[at].lines().count()).sum();
    let (mut out, mut left_out) = (String::new(), 0);
    for (at, entry) in entries.iter().enumerate() {
        lines += if leads(at) { 0 } else { entry.lines().count() };
        match leads(at) || lines <= LINES {
            true => out += entry,
            false => left_out += groups[at].len(),
        }
    }
    let first_reason = all.short_reasons.get(..1).unwrap_or_default();
    (out + &short_before(&names(&all.short_before), first_reason), left_out)
}

fn short_before(names: &str, reasons: &[(Subject, Reason)]) -> String {
    let why: String = reasons.iter().map(|(who, why)| format!("{:INDENT$}  {who}: {}\n", "", brief(why))).collect();
    if names.is_empty() { String::new() } else { format!("{:INDENT$}{names} lacked pods already\n{why}", "before") }
}

fn is_alike(a: &Finding, b: &Finding) -> bool {
    let kind = |one: &Finding| {
        (discriminant(&one.effect), one.until_end, one.who.kind == Subject::CONTROL_PLANE, one.reasons.len())
    };
    let is_same = |(a, b): (&Reason, &Reason)| match (a, b) {
        (Reason::NotReady { reason: a, .. }, Reason::NotReady { reason: b, .. }) => a == b,
        (Reason::NoRoom { .. }, Reason::NoRoom { .. }) | (Reason::Quota { .. }, Reason::Quota { .. }) => {
            brief(a) == brief(b)
        }
        _ => discriminant(a) == discriminant(b),
    };
    kind(a) == kind(b) && a.reasons.iter().zip(&b.reasons).all(is_same)
}

/// The first finding of a group in full, and the names of the others.
fn entry(group: &[&Recurring], runs: usize) -> String {
    let first = group[0];
    let some = match first.runs < runs {
        true => format!(" (in {} of {runs} seeds, such as seed {})", first.runs, first.seed),
        false => String::new(),
    };
    let mut out = format!("{:INDENT$}{}{some}\n", first.worst.level.name(), what(first));
    // Reasons that quote the cluster are long.
    let (short, long): (Vec<&Reason>, Vec<&Reason>) =
        first.worst.reasons.iter().partition(|reason| **reason <= Reason::UnknownController);
    let short = short.iter().map(ToString::to_string).collect::<Vec<_>>().join("; ");
    let others = group[1..].iter().map(|one| &one.worst.who);
    let budgets: BTreeSet<&String> =
        group[1..].iter().flat_map(|one| &one.worst.reasons).flat_map(Reason::budgets).collect();
    let budgets = if budgets.is_empty() { String::new() } else { format!("; budgets: {}", names(budgets)) };
    let likewise = (group.len() > 1).then(|| format!("likewise {}{budgets}", names(others)));
    let lines = [short].into_iter().chain(long.iter().map(ToString::to_string)).chain(likewise);
    out.extend(lines.filter(|line| !line.is_empty()).map(|line| format!("{:INDENT$}  {line}\n", "")));
    out
}

/// Who suffers what, and how long.
pub fn what(one: &Recurring) -> String {
    let Finding { who, effect, until_end, times, .. } = &one.worst;
    let time = match (until_end, times) {
        (true, _) => "until the end".to_owned(),
        (false, 0 | 1) => format!("for {}", one.range.duration()),
        (false, _) => format!("for {} in all", one.range.duration()),
    };
    let is_gone = one.worst.reasons.iter().any(Reason::is_trigger);
    let is_plane = who.kind == Subject::CONTROL_PLANE;
    match effect {
        Effect::Down | Effect::Missing { .. } if who.kind == "Pod" && *until_end && is_gone => format!("{who} is gone"),
        Effect::Down if is_plane || who.kind == "Pod" => format!("{who} is down {time}"),
        Effect::Down => format!("{who} has no available pod {time}"),
        Effect::Fewer { available, desired } if is_plane => format!("{who} has {available} of {desired} nodes {time}"),
        Effect::Fewer { available, desired } => {
            format!("{who} lacks pods {time}, with {available} of {desired} at the lowest")
        }
        Effect::Missing { available, desired } => format!("{who} has {available} of {desired} pods at the end"),
        Effect::NotEvicted { pods, .. } if pods.is_empty() => format!("{who} cannot be drained"),
        Effect::NotEvicted { nodes, .. } => {
            format!("{who} cannot be evicted from {}", names(nodes.iter().map(|node| host(node))))
        }
        Effect::RolloutStuck { updated, desired } => {
            format!("the rollout of {who} does not finish, with {updated} of {desired} pods updated")
        }
        Effect::NotStarted { .. } if who.kind == "Pod" => format!("{who} does not get ready"),
        Effect::NotStarted { pods: 1 } => format!("a new pod of {who} does not get ready"),
        Effect::NotStarted { pods } => format!("{pods} new pods of {who} do not get ready"),
        Effect::ScaleUndone { asked, desired } => format!("{who} is scaled to {asked} and ends with {desired}"),
        Effect::Failed => format!("{who} fails"),
        Effect::Interrupted => format!("{who} loses a pod that is at work"),
    }
}

/// The first names, and the number of the others.
pub fn names<T: ToString>(all: impl IntoIterator<Item = T>) -> String {
    Reason::names(all)
}

/// A node without its domain, as a question takes it. An address stays whole.
pub fn host(node: &str) -> &str {
    Reason::host(node)
}

/// A reason without the cluster's message, where it has words of its own.
pub fn brief(reason: &Reason) -> String {
    reason.brief()
}
