//! Finds the calls in a script's text by which a run has disturbed its cluster.

use std::collections::{BTreeMap, BTreeSet};

use script::Place;
use script::functions::{self, Group};
use script::variation::{CallRecord, Role};

use super::texts::{File, Helper};

/// The number of a file, and of the token in it with the name of a function.
pub(super) type Position = (usize, usize);

/// A call that is a fault, a repair or a command, or the call of a helper that begins with one.
#[derive(Clone, Debug)]
pub(super) struct Mark {
    pub role: Role,
    /// What it has hit the first time.
    pub target: Option<String>,
    /// How often the run has made it.
    pub count: usize,
    /// The faults for which it stands, numbered from 0. A repair and `during` are no faults of their own.
    pub faults: BTreeSet<usize>,
}

/// The marks of a script, and the number of its faults. A call that runs several times is one fault.
pub(super) fn find_marks(files: &[File], calls: &CallRecord) -> (BTreeMap<Position, Mark>, usize) {
    let mut marks: BTreeMap<Position, Mark> = BTreeMap::new();
    let mut numbers: BTreeMap<(&str, usize, usize), usize> = BTreeMap::new();
    for disturbance in &calls.disturbances {
        let Some(place) = &disturbance.place else { continue };
        let mut faults = BTreeSet::new();
        if disturbance.role != Role::Repair && disturbance.function != "during" {
            let next = numbers.len();
            faults.insert(*numbers.entry((place.file.as_str(), place.line, place.column)).or_insert(next));
        }
        if let Some(position) = find_position(files, place, disturbance.function) {
            let new = Mark { role: disturbance.role, target: disturbance.target.clone(), count: 0, faults };
            marks.entry(position).or_insert(new).count += 1;
        }
    }

    // Each position is tried once, so that a recursive helper ends the loop.
    let mut tried = BTreeSet::new();
    while let Some(position) = marks.keys().copied().find(|position| !tried.contains(position)) {
        tried.insert(position);
        let callers = find_callers(files, calls, position);
        if callers.is_empty() {
            continue;
        }
        let mut mark = marks.remove(&position).expect("the position is that of a mark");
        mark.count = mark.count.div_ceil(callers.len());
        if callers.len() > 1 {
            mark.target = None;
        }
        for caller in callers {
            marks.entry(caller).or_insert_with(|| mark.clone()).faults.extend(&mark.faults);
        }
    }
    (marks, numbers.len())
}

/// For a call in a closure, Rhai names the file that runs the closure. So the other files are searched too.
fn find_position(files: &[File], place: &Place, function: &str) -> Option<Position> {
    let in_file = |number: usize| Some((number, files[number].find_call(place, function)?));
    let named = files.iter().position(|file| file.name == place.file);
    named.and_then(in_file).or_else(|| (0..files.len()).find_map(in_file))
}

/// The calls of a helper that begins with the call at this position. Inside of such a helper, a fault could only be
/// delayed. With the helper, it can also be moved ahead of earlier steps.
fn find_callers(files: &[File], calls: &CallRecord, (number, at): Position) -> Vec<Position> {
    let file = &files[number];
    let Some(helper) = file.helpers().find(|helper| helper.body.contains(&at)) else { return Vec::new() };
    let only_reads = |name: usize| match functions::find(&file.tokens[name].text) {
        Some(function) => matches!(function.group, Group::Objects | Group::Prose),
        None => !files.iter().flat_map(File::helpers).any(|helper| file.tokens[name].is(helper.name)),
    };
    if file.tokens[at].is("during") || !file.calls_in(helper.body.start..at).all(only_reads) {
        return Vec::new();
    }

    let mut callers = Vec::new();
    for (other_number, other) in files.iter().enumerate() {
        for name in other.calls().filter(|name| other.tokens[*name].is(helper.name)) {
            let is_qualified = name > 0 && other.tokens[name - 1].is("::");
            let is_unused = other.helpers().any(|it| it.body.contains(&name) && is_unused(files, other, &it, calls));
            if is_qualified == (other_number != number) && !is_unused {
                callers.push((other_number, name));
            }
        }
    }
    callers
}

/// Whether a helper has not run. A module often has more of them than one script needs.
fn is_unused(files: &[File], file: &File, helper: &Helper<'_>, calls: &CallRecord) -> bool {
    let has_run = file.calls_in(helper.body.clone()).any(|name| file.first_called(name, calls).is_some());
    !has_run && !files.iter().any(|file| file.calls().any(|name| file.tokens[name].is(helper.name)))
}
