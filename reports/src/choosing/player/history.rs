//! What the page of a run can replay: the row of every version of every object, the steps of the run with their causes,
//! and quantities over time.
//!
//! It is filled during the run. Its size is limited, so that a run may have any length: beyond some hundred thousand
//! versions, only those are kept that exist at the multiples of an interval, and of the steps the most important ones.

use std::collections::BTreeSet;

use indexmap::IndexMap;
use kernel::sort::SharedSort;
use private_text::Mask;

pub use super::known::Known;

pub use super::texts::TextId;
use super::texts::Texts;
use crate::choosing::architecture::Journal;

/// An instant. [µs since the script's time zero]
pub type Micros = u64;

/// Limit on the versions of all objects and the values of all tracks. Runs with very many objects exceed it.
const MAX_VERSIONS: usize = 400_000;
/// Limit on the steps.
const MAX_STEPS: usize = 400_000;
/// The first interval at which versions are kept when there are too many. [µs]
const FIRST_INTERVAL: Micros = 100_000;
/// Longer than any run. [µs]
const LONGEST_INTERVAL: Micros = 1 << 50;

/// The number of a table.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct TableId(pub(super) u32);

/// The number of an object.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct ObjectId(pub(super) u32);

/// The number of a step. Steps are only forgotten by [`History::step`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct StepId(pub(super) u32);

impl StepId {
    /// Its place in the result of [`History::drop_lightest`].
    pub fn number(self) -> usize {
        self.0 as usize
    }
}

/// The number of a track.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct TrackId(usize);

#[derive(Clone, Debug, Default)]
pub struct History {
    texts: Texts,
    pub(super) tables: Vec<Table>,
    pub(super) objects: IndexMap<(TableId, TextId, TextId), Versions>,
    pub steps: Vec<Step>,
    pub(super) tracks: Vec<Track>,
    /// Number of versions and values.
    count: usize,
    /// States are exact at the multiples of this interval; 0: always. [µs]
    pub(super) interval: Micros,
    /// Steps below this weight are left out.
    lightest: Weight,
    /// Number of times that something was dropped.
    pub(super) drops: u64,
    /// The steps of the picture of the architecture, if the page has one.
    pub(super) journal: Option<Journal>,
    /// Applied to all texts when they are packed.
    pub(super) mask: Mask,
}

/// The head of a table of objects.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Table {
    /// Such as `pods`.
    pub plural: String,
    /// Such as `Pod`.
    pub kind: String,
    pub namespaced: bool,
    pub columns: Vec<Column>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Column {
    pub heading: String,
    pub shown: Shown,
}

/// When a column is shown.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Shown {
    Always,
    /// In wide tables.
    Wide,
    /// Never: a value for the page's other views.
    Never,
}

/// The versions of an object, in order of time.
#[derive(Clone, Debug, Default)]
pub(super) struct Versions(pub(super) Vec<Version>);

/// The cells of an object from an instant on; `None` after its deletion.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct Version {
    pub at: Micros,
    pub cells: Option<Box<[TextId]>>,
}

/// How important a step is. The lightest are left out first in long runs.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Weight {
    /// A detail, such as a created container.
    #[default]
    Detail,
    /// A change of an object.
    Change,
    /// A warning, a process that ended, a new leader.
    Notable,
    /// A command, a mark, a fault.
    Script,
}

/// Something that happened.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Step {
    pub at: Micros,
    pub weight: Weight,
    /// The component that did it.
    pub by: TextId,
    pub object: Option<ObjectId>,
    pub text: TextId,
    pub cause: Option<StepId>,
}

/// A quantity over time.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct Track {
    /// Such as `etcd-0`.
    pub subject: String,
    /// Such as `revision`.
    pub measure: &'static str,
    /// Its changes.
    pub values: Vec<(Micros, u64)>,
}

impl History {
    /// The steps of the picture of the architecture. Without them, the page has no such picture.
    pub fn journal(&mut self) -> &mut Option<Journal> {
        &mut self.journal
    }

    /// Hides private text in the page. The steps so far are free text.
    pub fn hide(&mut self, mask: &Mask) {
        if mask.is_empty() {
            return;
        }
        for step in &mut self.steps {
            let shown = mask.hide(self.texts.get(step.text));
            step.text = self.texts.number(&shown);
        }
        self.journal.iter_mut().for_each(|journal| journal.hide(mask));
        self.mask = mask.clone();
    }

    /// The number of a text. It is valid until the next call that records something with other texts.
    pub fn text(&mut self, text: &str) -> TextId {
        self.texts.number(text)
    }

    pub fn words(&self, text: TextId) -> &str {
        self.texts.get(text)
    }

    /// Forgets the texts that only dropped versions and steps had.
    fn forget_texts(&mut self) {
        let keys = self.objects.keys().flat_map(|(_, namespace, name)| [*namespace, *name]);
        let versions = self.objects.values().flat_map(|versions| &versions.0);
        let cells = versions.flat_map(|version| version.cells.iter().flatten().copied());
        let steps = self.steps.iter().flat_map(|step| [step.by, step.text]);
        self.texts.keep(keys.chain(cells).chain(steps));
    }

    /// Adds a table.
    pub fn table(&mut self, table: Table) -> TableId {
        self.tables.push(table);
        TableId(self.tables.len() as u32 - 1)
    }

    /// The number of an object.
    pub fn object(&mut self, table: TableId, namespace: &str, name: &str) -> ObjectId {
        let key = (table, self.text(namespace), self.text(name));
        let known = self.objects.get_index_of(&key);
        ObjectId(known.unwrap_or_else(|| self.objects.insert_full(key, Versions::default()).0) as u32)
    }

    /// Records the cells of an object, one per column of its table; `None`: it was deleted.
    pub fn write<'a>(&mut self, object: ObjectId, at: Micros, cells: Option<impl IntoIterator<Item = &'a str>>) {
        let cells = cells.map(|cells| cells.into_iter().map(|cell| self.text(cell)).collect::<Box<[TextId]>>());
        let Some((_, Versions(versions))) = self.objects.get_index_mut(object.0 as usize) else { return };
        let before = versions.last().and_then(|version| version.cells.as_ref());
        if before == cells.as_ref() {
            return;
        }
        match versions.last_mut().filter(|last| last.at == at) {
            Some(last) => last.cells = cells,
            None => {
                versions.push(Version { at, cells });
                self.count += 1;
            }
        }
        self.bound_versions();
    }

    /// Records the deletion of all objects but these.
    pub fn keep_only(&mut self, existing: &BTreeSet<ObjectId>, at: Micros) {
        for object in (0..self.objects.len() as u32).map(ObjectId).filter(|object| !existing.contains(object)) {
            self.write(object, at, None::<[&str; 0]>);
        }
    }

    /// Records a step; `None` if the run is so long that steps of this weight are left out.
    pub fn step(&mut self, step: Step) -> Option<StepId> {
        if step.weight < self.lightest || self.steps.len() >= MAX_STEPS && self.lightest == Weight::Script {
            return None;
        }
        self.steps.push(step);
        Some(StepId(self.steps.len() as u32 - 1))
    }

    /// Whether there are so many steps that some have to go: see [`History::drop_lightest`].
    pub fn has_too_many_steps(&self) -> bool {
        self.steps.len() >= MAX_STEPS && self.lightest < Weight::Script
    }

    /// Drops the lightest steps. Returns, for each step, its new number, or that of the nearest cause that was kept.
    pub fn drop_lightest(&mut self) -> Vec<Option<StepId>> {
        self.lightest = match self.lightest {
            Weight::Detail => Weight::Change,
            Weight::Change => Weight::Notable,
            Weight::Notable | Weight::Script => Weight::Script,
        };
        let mut moved: Vec<Option<StepId>> = Vec::with_capacity(self.steps.len());
        let mut kept: Vec<Step> = Vec::new();
        for step in &self.steps {
            let cause = step.cause.and_then(|cause| moved.get(cause.0 as usize).copied().flatten());
            moved.push(match step.weight >= self.lightest {
                true => {
                    kept.push(Step { cause, ..*step });
                    Some(StepId(kept.len() as u32 - 1))
                }
                false => cause,
            });
        }
        self.steps = kept;
        self.drops += 1;
        self.forget_texts();
        moved
    }

    /// Adds a step for each change of an object, for runs without a trace. No step keeps its cause.
    pub fn add_changes(&mut self) {
        let words = ["", "created", "updated", "deleted"].map(|text| self.text(text));
        let [by, created, updated, deleted] = words;
        for (place, (_, Versions(versions))) in self.objects.iter().enumerate() {
            for (number, version) in versions.iter().enumerate().filter(|(_, version)| version.at > 0) {
                let text = match (number, &version.cells) {
                    (_, None) => deleted,
                    (0, _) => created,
                    _ => updated,
                };
                let at = version.at;
                let object = Some(ObjectId(place as u32));
                self.steps.push(Step { at, weight: Weight::Change, by, object, text, cause: None });
            }
        }
        self.steps.iter_mut().for_each(|step| step.cause = None);
        self.steps.shared_sort_by_key(|step| step.at);
    }

    /// Adds a track.
    pub fn track(&mut self, subject: &str, measure: &'static str) -> TrackId {
        self.tracks.push(Track { subject: subject.to_owned(), measure, values: Vec::new() });
        TrackId(self.tracks.len() - 1)
    }

    /// Records the value of a track, if it has changed.
    pub fn measure(&mut self, track: TrackId, at: Micros, value: u64) {
        let Some(track) = self.tracks.get_mut(track.0) else { return };
        if track.values.last().is_none_or(|last| last.1 != value) {
            track.values.push((at, value));
            self.count += 1;
            self.bound_versions();
        }
    }

    /// The rows of a table at an instant, each with its namespace, in the order of `kubectl get`.
    pub fn rows(&self, plural: &str, at: Micros) -> Vec<(&str, Vec<&str>)> {
        let table = self.tables.iter().position(|table| table.plural == plural).map(|place| TableId(place as u32));
        let mut rows: Vec<(&str, &str, Vec<&str>)> = Vec::new();
        for ((of, namespace, name), Versions(versions)) in &self.objects {
            let current = versions.partition_point(|version| version.at <= at).checked_sub(1);
            let cells = current.and_then(|current| versions[current].cells.as_ref());
            if let Some(cells) = cells.filter(|_| Some(*of) == table) {
                let cells = cells.iter().map(|cell| self.words(*cell)).collect();
                rows.push((self.words(*namespace), self.words(*name), cells));
            }
        }
        rows.sort();
        rows.into_iter().map(|(namespace, _, cells)| (namespace, cells)).collect()
    }

    /// Keeps the versions that exist at the multiples of an interval, if there are too many.
    ///
    /// Up to two versions of an object remain whatever the interval is. The limit is above that: otherwise every
    /// further write would go through all versions in vain.
    fn bound_versions(&mut self) {
        let before = self.interval;
        while self.count > MAX_VERSIONS.max(3 * self.objects.len()) {
            self.interval = (self.interval * 2).clamp(FIRST_INTERVAL, LONGEST_INTERVAL);
            let interval = self.interval;
            for (_, Versions(versions)) in &mut self.objects {
                thin(versions, interval, |version| version.at);
            }
            for track in &mut self.tracks {
                thin(&mut track.values, interval, |value| value.0);
            }
            let versions: usize = self.objects.values().map(|versions| versions.0.len()).sum();
            self.count = versions + self.tracks.iter().map(|track| track.values.len()).sum::<usize>();
        }
        if self.interval > before {
            self.drops += 1;
            self.forget_texts();
        }
    }
}

/// Drops the items that are replaced before the next multiple of the interval. The last one is always kept.
fn thin<T>(items: &mut Vec<T>, interval: Micros, at: impl Fn(&T) -> Micros) {
    let ends: Vec<Micros> = items.iter().skip(1).map(&at).collect();
    let mut ends = ends.into_iter();
    items.retain(|item| ends.next().is_none_or(|end| at(item).next_multiple_of(interval) < end));
}

#[cfg(test)]
mod tests {
    use super::*;

    fn history() -> (History, TableId) {
        let mut history = History::default();
        let columns = ["NAME", "STATUS"].map(|heading| Column { heading: heading.into(), shown: Shown::Always });
        let table = Table { plural: "pods".into(), kind: "Pod".into(), namespaced: true, columns: columns.into() };
        let table = history.table(table);
        (history, table)
    }

    #[test]
    fn a_row_lasts_until_the_next_version() {
        let (mut history, pods) = history();
        let b = history.object(pods, "default", "b");
        let a = history.object(pods, "default", "a");
        history.write(b, 5, Some(["b", "Pending"]));
        history.write(a, 6, Some(["a", "Pending"]));
        history.write(a, 8, Some(["a", "Running"]));
        history.write(b, 9, None::<[&str; 0]>);
        assert_eq!(history.rows("pods", 4), []);
        assert_eq!(history.rows("pods", 5), [("default", vec!["b", "Pending"])]);
        let both = [("default", vec!["a", "Running"]), ("default", vec!["b", "Pending"])];
        assert_eq!(history.rows("pods", 8), both);
        assert_eq!(history.rows("pods", 9), both[..1]);
        assert_eq!(history.rows("nodes", 9), []);
    }

    #[test]
    fn thinned_states_are_exact_at_the_multiples_of_the_interval() {
        let times = [0, 3, 7, 10, 11, 12, 30, 31];
        let mut thinned = times.to_vec();
        thin(&mut thinned, 10, |at| *at);
        assert_eq!(thinned, [0, 10, 12, 30, 31]);
        let state = |times: &[u64], at: u64| times.iter().rev().find(|time| **time <= at).copied();
        assert!((0..=3).all(|tens| state(&times, tens * 10) == state(&thinned, tens * 10)));
    }

    #[test]
    fn many_objects_do_not_make_states_inexact() {
        let (mut history, pods) = history();
        for number in 0..=MAX_VERSIONS {
            let pod = history.object(pods, "default", &number.to_string());
            history.write(pod, number as Micros, Some(["a", "Pending"]));
        }
        assert_eq!((history.interval, history.count), (0, MAX_VERSIONS + 1));
    }

    #[test]
    fn texts_of_dropped_versions_are_forgotten() {
        let (mut history, pods) = history();
        let pod = history.object(pods, "default", "a");
        for number in 0..2 * MAX_VERSIONS {
            history.write(pod, number as Micros, Some(["a", &number.to_string()]));
        }
        assert!(history.interval > 0 && history.texts.len() < MAX_VERSIONS + 10, "{}", history.texts.len());
        let last = (2 * MAX_VERSIONS - 1).to_string();
        assert_eq!(history.rows("pods", Micros::MAX), [("default", vec!["a", last.as_str()])]);
    }

    #[test]
    fn steps_that_are_left_out_pass_on_their_cause() {
        let (mut history, _) = history();
        let text = history.text("x");
        let mut add =
            |weight, cause: Option<StepId>| history.step(Step { at: 0, weight, by: text, object: None, text, cause });
        let command = add(Weight::Script, None);
        let detail = add(Weight::Detail, command);
        let change = add(Weight::Change, detail);
        assert_eq!(history.drop_lightest(), [command, command, Some(StepId(1))]);
        assert_eq!((history.steps.len(), history.steps[1].cause), (2, command));
        assert_eq!(change, Some(StepId(2)));
        assert_eq!(history.step(Step { weight: Weight::Detail, ..history.steps[0] }), None);
    }
}
