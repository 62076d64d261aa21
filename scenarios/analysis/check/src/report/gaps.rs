//! What a reviewer must see even if the gate passes.

use std::collections::{BTreeMap, BTreeSet};

use verdict::NoteKind;
use verdict::text::{names, what};

use super::blocks::{Content, Section, Urgency};
use super::{caveats, words};
use crate::check::Check;
use crate::notes::NoteEntry;
use crate::review::Review;

/// The lines of a list that a reader gets at first.
const FEW: usize = 4;
/// The same for what lets harm pass the gate. That must not hide behind "and 3 more".
const MANY: usize = 30;

/// The sections of one check, or of several environments together.
pub(super) fn list_sections(review: &Review, checks: &[&Check], is_brief: bool) -> Vec<Section> {
    let mut sections = Vec::new();
    let mut add = |title: &str, first, list: &dyn Fn(&Check) -> Vec<String>| {
        sections.push(Section::new(title, Urgency::Answer, first, Content::Lines(merge_lines(checks, list))));
    };

    add("Without an answer", FEW, &list_unanswered);
    // A dozen charts that are not on disk need one command, and must not fill the screen.
    add("Not judged in this change", MANY, &|check| {
        caveats::list_missed(check, if is_brief { FEW } else { usize::MAX })
    });
    add("Protections that this change removes or weakens", MANY, &|check| list_notes(check, NoteKind::Protection));
    add("Worse only with some seeds, and not counted", FEW, &list_uncertain);
    add("Assumed about this change", FEW, &|check| list_notes(check, NoteKind::Assumed));
    add("Not simulated", FEW, &|check| list_notes(check, NoteKind::NotSimulated));
    add("Labels that real nodes must have for this change", FEW, &|check| check.new_labels.clone());
    add("Warnings about this change", FEW, &|check| Vec::from_iter(&check.warnings & &check.touched.warnings));
    if std::ptr::eq(checks[0], &review.worst) {
        add("Exceptions that this change adds", MANY, &|_| review.added_exceptions.clone());
    }
    add("What exceptions allow in this change", MANY, &list_accepted);
    sections
}

/// Each line once. It names its environments unless all of them have it.
fn merge_lines(checks: &[&Check], list: &dyn Fn(&Check) -> Vec<String>) -> Vec<String> {
    let mut lines = Vec::new();
    let mut environments = BTreeMap::<String, Vec<String>>::new();
    for check in checks {
        for line in list(check) {
            let own = environments.entry(line.clone()).or_default();
            if own.is_empty() {
                lines.push(line);
            }
            own.push(words::name_environment(check));
        }
    }
    for line in &mut lines {
        let own = &environments[&*line];
        if own.len() < checks.len() {
            line.push_str(&format!(" (in {})", names(own)));
        }
    }
    lines
}

fn list_unanswered(check: &Check) -> Vec<String> {
    check.survey.unanswered.iter().map(|one| format!("{}: {}", one.question, one.error)).collect()
}

fn list_uncertain(check: &Check) -> Vec<String> {
    let noted = BTreeSet::from_iter(check.notes.iter().map(|entry| &entry.note.who));
    let all = check.change.iter().flat_map(|change| &change.by_chance);
    let own = all.filter(|one| check.touched.workloads.contains(&one.who) || noted.contains(&one.who));
    own.map(|one| format!("{}: {}", one.question, what(&one.finding))).collect()
}

fn list_notes(check: &Check, kind: NoteKind) -> Vec<String> {
    check.notes.iter().filter(|entry| entry.note.kind == kind).map(NoteEntry::describe).collect()
}

fn list_accepted(check: &Check) -> Vec<String> {
    let Some(change) = &check.change else { return Vec::new() };
    let at_once = change.verdict.accepted.iter().filter(|one| one.worst.until_end).map(|one| (what(one), one));
    let later = change.accepted.iter().map(|one| (format!("{}: {}", one.question, what(&one.finding)), &one.finding));

    let mut lines = Vec::new();
    for (text, finding) in at_once.chain(later) {
        lines.extend(finding.worst.accepted.as_ref().map(|reason| format!("{text}: {reason}")));
    }
    for one in check.coverage.not_judged.iter().filter(|one| one.is_changed) {
        lines.extend(one.accepted.as_ref().map(|reason| format!("{} is not judged: {reason}", one.who)));
    }
    lines
}
