//! What was not judged and what is assumed, grouped by reason. Each group names the command or setting that fixes it.

use std::collections::{BTreeMap, BTreeSet};

use simulation::number::counted;
use verdict::Subject;
use verdict::coverage::Unjudged;
use verdict::text::names;
use wavetank_engine::kernel::sort::SharedSort;

use super::blocks::Group;
use super::words;
use crate::check::Check;
use crate::entries::Entry;
use crate::review::Review;

/// A line for each changed object that was not judged. With more than `maximum` of them, one for each reason.
pub(super) fn list_missed(check: &Check, maximum: usize) -> Vec<String> {
    let missed = check.list_missed();
    if missed.len() > maximum {
        return group_unjudged(check, missed).into_iter().map(|group| group.title).collect();
    }
    let entries = index_unjudged(check);
    missed.iter().map(|one| format!("{}{one}", words::locate(entries[&one.who].place.as_ref()))).collect()
}

/// What was not judged, and is no part of a change.
pub(super) fn group_unchanged(check: &Check) -> Vec<Group> {
    let all = check.coverage.not_judged.iter().filter(|one| !one.is_changed && one.accepted.is_none());
    group_unjudged(check, all.collect())
}

fn index_unjudged(check: &Check) -> BTreeMap<&Subject, &Entry> {
    check.findings.iter().filter(|entry| entry.level.is_none()).map(|entry| (&entry.who, entry)).collect()
}

fn group_unjudged(check: &Check, all: Vec<&Unjudged>) -> Vec<Group> {
    let entries = index_unjudged(check);

    // Missing charts share a command but differ in the reason. Unknown kinds share a reason but differ in the setting.
    let mut sharing = BTreeMap::<&str, usize>::new();
    for text in all.iter().flat_map(|one| [&one.why, &one.add]) {
        *sharing.entry(text).or_default() += 1;
    }
    let mut groups = BTreeMap::<&str, Vec<&Unjudged>>::new();
    for one in all {
        let goes_by_reason = one.add.is_empty() || sharing[&*one.why] > sharing[&*one.add];
        groups.entry(if goes_by_reason { &one.why } else { &one.add }).or_default().push(one);
    }
    // What is left has nothing in common but the kind of its object.
    let (alone, shared): (Vec<_>, Vec<_>) =
        groups.into_values().partition(|own| own.len() == 1 && own[0].add.is_empty());
    let mut by_kind = BTreeMap::<&str, Vec<&Unjudged>>::new();
    alone.into_iter().flatten().for_each(|one| by_kind.entry(&one.who.kind).or_default().push(one));

    let mut groups = Vec::from_iter(shared.into_iter().chain(by_kind.into_values()));
    groups.shared_sort_by_key(|own| std::cmp::Reverse(own.len()));
    let describe = |own: Vec<&Unjudged>| {
        let is_uniform = own.iter().all(|one| one.why == own[0].why && one.add == own[0].add);
        let example = if is_uniform { ": " } else { ". For the first: " };
        let advice = if own[0].add.is_empty() { String::new() } else { format!("; {}", own[0].add) };
        let title = format!("{}{example}{}{advice}", names(own.iter().map(|one| &one.who)), own[0].why);

        let list = |one: &&Unjudged| {
            let advice = Some(one.add.clone()).filter(|add| *add != own[0].add && !add.is_empty());
            Vec::from_iter([describe_placed(entries[&one.who])].into_iter().chain(advice)).join("; ")
        };
        Group { title, lines: own.iter().map(list).collect(), is_summed_up: true }
    };
    groups.into_iter().map(describe).collect()
}

pub(super) fn group_assumptions(check: &Check) -> Vec<Group> {
    let moved = names(BTreeSet::from_iter(check.change.iter().flat_map(|it| &it.by_chance).map(|one| &one.who)));
    let moved = (!moved.is_empty()).then(|| format!("new findings of {moved} do not count: they depend on the seed"));
    let of_cluster = match check.is_derived {
        true => {
            "About the cluster; to check your real cluster instead, save it to a file and run `wavetank check \
             cluster.yaml -f PATH`"
        }
        false => "About the cluster; use `[cluster]` in wavetank.toml to set what the saved files do not say",
    };
    let ignored = check.assumptions.lines();
    let of_programs = count_simplifications(ignored.len());

    let assumed = &check.assumed;
    let groups = [
        (
            "About the change; to replace these assumptions, add what is missing to its files",
            moved.into_iter().chain(assumed.of_change.clone()).collect(),
            false,
        ),
        (of_cluster, assumed.of_cluster.clone(), false),
        ("About the routing of requests", assumed.of_requests.iter().cloned().collect(), false),
        (
            "Left out to save time; `--every-workload --every-node` tries everything",
            assumed.of_short_cuts.clone(),
            false,
        ),
        (
            "The times and steps of each failure; `--details` lists them, and `wavetank what-if` lets you choose your \
             own",
            assumed.of_failures.clone(),
            true,
        ),
        (&of_programs, ignored, true),
    ];
    let describe = |(title, lines, is_summed_up): (&str, Vec<String>, bool)| Group {
        title: title.to_owned(),
        lines,
        is_summed_up,
    };
    groups.into_iter().filter(|(_, lines, _)| !lines.is_empty()).map(describe).collect()
}

/// All assumptions as one list, which begins with those about the cluster.
pub(super) fn list_assumptions(check: &Check) -> Vec<String> {
    let assumed = &check.assumed;
    let lines = assumed.of_cluster.iter().chain(&assumed.of_requests).chain(&assumed.of_short_cuts);
    let mut lines = Vec::from_iter(lines.cloned());
    if !check.assumptions.is_empty() {
        lines.push(count_simplifications(check.assumptions.lines().len()));
    }
    lines
}

/// What is assumed about the files of a change in any environment, beginning with the worst.
pub(super) fn list_assumptions_about_files(review: &Review) -> Vec<String> {
    let mut lines = review.worst.touched.assumed.clone();
    let mut seen = BTreeSet::from_iter(&review.worst.touched.assumed);
    for other in &review.other_environments {
        for line in &other.touched.assumed {
            if seen.insert(line) {
                let sharing = review.other_environments.iter().filter(|check| check.touched.assumed.contains(line));
                lines.push(format!("for {}: {line}", names(sharing.map(words::name_environment))));
            }
        }
    }
    lines
}

fn count_simplifications(count: usize) -> String {
    let count = counted(count, "simplification");
    format!("{count} of the simulator; `--details` lists them, and `--strict` fails if there are any")
}

pub(super) fn describe_placed(entry: &Entry) -> String {
    words::locate(entry.place.as_ref()) + entry.text.as_str()
}
