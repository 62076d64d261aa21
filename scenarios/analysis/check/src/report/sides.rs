//! What a change improves or prolongs, shown as the cells of the table before and after it.
//!
//! The gate compares causes and levels, and no times. A reviewer also needs to know what remains once a cause is gone,
//! and whether the same harm now takes much more or less time. Nothing here decides whether a check fails.

use std::cmp::Ordering;
use std::collections::{BTreeMap, BTreeSet};

use verdict::text::what;
use verdict::{Finding, Subject};

use super::blocks::{Cell, Item};
use super::harm::{self, Worst, explain_outage, measure_cell};
use super::{tables, words};
use crate::check::Check;
use crate::comparison::{Comparison, Difference};
use crate::plan::Kind;

/// Two times differ by chance unless they differ by both this time [s] and this share of the longer one.
const CLEAR_SECONDS: f64 = 15.0;
const CLEAR_SHARE: f64 = 0.1;

pub(super) struct Sides<'a> {
    check: &'a Check,
    change: &'a Comparison,
    before: Worst<'a>,
    after: Worst<'a>,
    /// The changed workloads that recover clearly sooner, each with the kinds of failures in which it does.
    pub sooner: BTreeMap<&'a Subject, BTreeSet<Kind>>,
    pub later: BTreeMap<&'a Subject, BTreeSet<Kind>>,
}

impl<'a> Sides<'a> {
    pub fn compare(check: &'a Check, change: &'a Comparison) -> Self {
        let before = Worst::of(&change.before);
        let after = Worst::of(&check.survey);
        let listed = list_reported_harms(change);

        let mut sooner = BTreeMap::<_, BTreeSet<_>>::new();
        let mut later = sooner.clone();
        for who in &check.touched.workloads {
            // The other trials look only for an outage, and their times are those of their own steps.
            for kind in Kind::ALL.into_iter().chain([Kind::Rollout]).filter(|kind| !listed.contains(&(who, *kind))) {
                let Some((old, new)) = before.find(who, kind).zip(after.find(who, kind)) else { continue };
                let list = match compare_times(new, old) {
                    Ordering::Less if !check.breakage.unreachable.contains_key(who) => &mut sooner,
                    Ordering::Greater => &mut later,
                    _ => continue,
                };
                list.entry(who).or_default().insert(kind);
            }
        }
        Sides { check, change, before, after, sooner, later }
    }

    /// One item for each workload. A trade is listed instead of its improvement, because it names the new harm too.
    pub fn list_improvements(&self) -> Vec<Item> {
        let traded = BTreeSet::from_iter(self.change.traded.iter().map(|one| (&one.who, one.before.worst.name)));
        let mut solved = BTreeMap::<&Subject, Vec<&Difference>>::new();
        for one in self.change.better.iter().filter(|one| !traded.contains(&(&one.who, one.finding.worst.name))) {
            solved.entry(&one.who).or_default().push(one);
        }

        let mut sooner = self.sooner.clone();
        let mut items = Vec::new();
        for first in &self.change.better {
            let Some(own) = solved.remove(&first.who) else { continue };
            let mut kinds = BTreeSet::from_iter(sooner.remove(&first.who).into_iter().flatten());
            let mut lines = Vec::new();
            for one in own {
                kinds.extend(&one.kinds);
                lines.push(format!("before, {}; {}: {}", one.cause, one.question, what(&one.finding)));
            }
            // The finding is that of the base, where a renamed workload has its old name.
            items.push(self.to_item([&first.finding.worst.who, &first.who], &kinds, lines));
        }
        items.extend(sooner.iter().map(|(who, kinds)| self.describe_times(who, kinds)));
        items
    }

    pub fn list_delays(&self) -> Vec<Item> {
        self.later.iter().map(|(who, kinds)| self.describe_times(who, kinds)).collect()
    }

    /// A reason that both sides share does not explain their difference.
    fn describe_times(&self, who: &Subject, kinds: &BTreeSet<Kind>) -> Item {
        let find_new_reason = |kind: &Kind| {
            let [old, new] = [&self.before, &self.after].map(|side| explain_outage(side.find(who, *kind)?));
            if new == old { None } else { new }
        };
        let line = kinds.iter().find_map(find_new_reason).map(|reason| format!("after the change, {reason}"));
        self.to_item([who, who], kinds, Vec::from_iter(line))
    }

    /// The item has the level of the worst cell after the change, whatever the cause of that cell is.
    fn to_item(&self, names: [&Subject; 2], kinds: &BTreeSet<Kind>, lines: Vec<String>) -> Item {
        let [old_name, who] = names;
        let find_cells = |kind| {
            let after = self.after.to_checked_cell(who, None, kind, &self.check.breakage);
            [
                reveal_accepted(self.before.to_cell(old_name, kind), self.before.find(old_name, kind)),
                reveal_accepted(after, self.after.find(who, kind)),
            ]
        };
        let level = match kinds.iter().filter_map(|kind| self.after.find(who, *kind)).map(|it| it.level).max() {
            Some(level) => level.name(),
            None if kinds.iter().all(|kind| find_cells(*kind)[1].text == harm::FINE) => harm::FINE,
            None => "better",
        };
        let title = format!("{who}: {}", words::nouns(kinds));
        let table = tables::compare_sides(kinds, false, find_cells);
        Item { level, title, lines, table, fixes: Vec::new(), pictures: Vec::new() }
    }
}

/// "Accepted" on both sides would hide what has changed.
fn reveal_accepted(cell: Cell, finding: Option<&Finding>) -> Cell {
    match finding {
        Some(finding) if finding.accepted.is_some() => harm::to_cell(finding),
        _ => cell,
    }
}

/// The cells about which another section of the report already says what is new.
fn list_reported_harms(change: &Comparison) -> BTreeSet<(&Subject, Kind)> {
    let mut all = BTreeSet::new();
    for one in change.worse.iter().chain(&change.added).chain(&change.accepted).chain(&change.by_chance) {
        all.extend(one.kinds.iter().map(|kind| (&one.who, *kind)));
    }
    for one in &change.traded {
        all.extend(one.kinds.iter().map(|kind| (&one.who, *kind)));
    }
    all
}

/// `Equal` unless both cells show a time, and those differ clearly.
fn compare_times(new: &Finding, old: &Finding) -> Ordering {
    let Some(((new_percent, new_time), (old_percent, old_time))) = measure_cell(new).zip(measure_cell(old)) else {
        return Ordering::Equal;
    };
    let rank_end = |one: &Finding| (one.until_end, one.until_nodes_return && !one.until_end);
    if rank_end(new).max(rank_end(old)) > (false, false) {
        return rank_end(new).cmp(&rank_end(old));
    }

    // A time counts by the share of the requests that fail in it.
    let share = f64::from(if new_time > old_time { new_percent } else { old_percent }) / 100.0;
    let compare = |new: f64, old: f64| {
        let difference = (new - old).abs();
        let is_clear = difference * share >= CLEAR_SECONDS && difference >= CLEAR_SHARE * new.max(old);
        if is_clear { new.total_cmp(&old) } else { Ordering::Equal }
    };
    // Chance decides how often an upgrade moves the same pod, so each interruption must differ too.
    let of_each = compare(new_time / new.times.max(1) as f64, old_time / old.times.max(1) as f64);
    if of_each == compare(new_time, old_time) { of_each } else { Ordering::Equal }
}
