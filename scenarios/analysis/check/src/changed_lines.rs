//! The lines that a change has touched, and the one among them that has produced an edit of a rendered object.
//!
//! helm and kustomize do not say which line a field comes from. So this looks for the field's key and values.

use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::ops::Range;
use std::path::Path;
use std::sync::Arc;

use inputs::render::EditedFile;
use references::{find_line, has_key};
use similar::{Algorithm, DiffTag, capture_diff_slices};

/// Comparing takes quadratic time, so with more differing lines, the order of lines is not compared.
const MAX_COMPARED: usize = 2_000;
/// How far the name of an object is looked for around a line of a patch or of values. [lines]
const NEARBY: usize = 20;
/// Nearly every commit edits such a line, so it is blamed only with a clue, or if no other line has changed.
const OF_VERSIONS: [&str; 6] = ["image", "tag", "newTag", "digest", "version", "appVersion"];
const OLD: usize = 0;
const NEW: usize = 1;

pub(crate) struct ChangedLines<'a>(Vec<ComparedFile<'a>>);

/// What is known about the wanted line. Each pair is about the old and the new side.
#[derive(Default)]
pub(crate) struct Clues<'a> {
    /// The file and the first line of the object's manifest or template.
    pub origins: [Option<(&'a Path, usize)>; 2],
    pub object_name: &'a str,
    pub keys: Vec<&'a str>,
    /// The values that only that side has.
    pub values: [Vec<String>; 2],
}

struct ComparedFile<'a> {
    file: &'a EditedFile,
    lines: [Vec<&'a str>; 2],
    changes: Vec<ChangedLine>,
}

struct ChangedLine {
    /// Its indices. An added or a removed line has only one.
    indices: [Option<usize>; 2],
    /// In the new file, from 1. For a removed line, this is the line that is now in its place.
    number: usize,
}

/// The manifest of the object, in one version of a file.
struct Document {
    indices: Range<usize>,
    /// The index of the field's line, or of the nearest field around it.
    field: usize,
}

impl<'a> ChangedLines<'a> {
    pub fn of(files: &'a [Arc<EditedFile>]) -> Self {
        ChangedLines(files.iter().map(|file| ComparedFile::of(file)).collect())
    }

    /// A deleted file whose name is in this line.
    pub fn find_deleted_file(&self, line: &str) -> Option<&'a Path> {
        let mut deleted = self.0.iter().filter(|it| it.lines[NEW].is_empty()).map(|it| it.file.paths[NEW].as_path());
        deleted.find(|path| path.file_name().is_some_and(|name| has_word(line, &name.to_string_lossy())))
    }

    /// The file and the line that fit best. `None` if no changed line is known.
    pub fn find(&self, clues: &Clues<'_>) -> Option<(&'a Path, usize)> {
        let mut ranked = Vec::new();
        for compared in &self.0 {
            let path = compared.file.paths[NEW].as_path();
            let documents = [OLD, NEW].map(|side| compared.find_document(side, clues));
            let count_shared = |other: &Path| path.iter().zip(other).take_while(|(own, other)| own == other).count();
            let shared_folders = clues.origins.iter().flatten().map(|(origin, _)| count_shared(origin)).max();
            let exists = !compared.lines[NEW].is_empty();

            for change in &compared.changes {
                let points = compared.count_points(change, &documents, clues);
                let distance = compared.measure_distance(change, &documents, clues);
                ranked.push((Reverse((points, exists, shared_folders)), distance, path, change.number));
            }
        }
        ranked.into_iter().min().map(|(_, _, path, number)| (path, number))
    }
}

impl<'a> ComparedFile<'a> {
    fn of(file: &'a EditedFile) -> Self {
        let lines = file.texts.each_ref().map(|text| Vec::from_iter(text.lines()));
        let mut changes = Vec::new();
        for [old, new] in list_hunks(&lines) {
            for offset in 0..old.len().max(new.len()) {
                let indices = [&old, &new].map(|range| range.clone().nth(offset));
                let number = match lines[NEW].len() {
                    0 => old.start + offset + 1,
                    last => (new.start + offset.min(new.len().saturating_sub(1)) + 1).min(last),
                };
                changes.push(ChangedLine { indices, number });
            }
        }
        ComparedFile { file, lines, changes }
    }

    fn find_document(&self, side: usize, clues: &Clues<'_>) -> Option<Document> {
        let (_, start) = clues.origins[side].filter(|(path, _)| is_same_path(path, &self.file.paths[side]))?;
        let length = self.lines[side].iter().skip(start).take_while(|line| !line.starts_with("---")).count();
        let mut depths = (1..=clues.keys.len()).rev();
        let field = depths.find_map(|depth| find_line(&self.file.texts[side], start, &clues.keys[..depth]));
        Some(Document {
            indices: start.saturating_sub(1)..start + length,
            field: field.unwrap_or(start).saturating_sub(1),
        })
    }

    /// A value says more than a key, and a line of the object's own manifest wins over an equal line elsewhere.
    fn count_points(&self, change: &ChangedLine, documents: &[Option<Document>; 2], clues: &Clues<'_>) -> usize {
        let mut values = 0;
        let mut sets_key = false;
        let mut is_own = false;
        let mut is_unusual = false;
        let mut is_code = false;
        for side in [OLD, NEW] {
            let Some(index) = change.indices[side] else { continue };
            let line = self.lines[side][index].trim();
            if line.is_empty() || line.starts_with('#') {
                continue;
            }
            is_code = true;
            is_unusual |= !OF_VERSIONS.iter().any(|key| has_key(line, key));
            values += usize::from(clues.values[side].iter().any(|value| has_word(line, value)));
            sets_key |= clues.keys.last().is_some_and(|key| has_key(line, key));
            is_own |= documents[side].as_ref().is_some_and(|document| document.indices.contains(&index));
        }
        4 * values
            + 3 * usize::from(sets_key)
            + 3 * usize::from(is_own && (is_unusual || values > 0 || sets_key))
            + usize::from(is_unusual)
            + usize::from(is_code)
    }

    /// The lines between a change and the field; in another file, between the change and the object's name above it.
    fn measure_distance(&self, change: &ChangedLine, documents: &[Option<Document>; 2], clues: &Clues<'_>) -> usize {
        let side = if change.indices[NEW].is_some() { NEW } else { OLD };
        let index = change.indices[side].expect("a changed line is on one side at least");
        if let Some(document) = &documents[side] {
            return document.field.abs_diff(index);
        }
        let mut above = self.lines[side][..=index].iter().rev().take(NEARBY);
        above.position(|line| has_word(line, clues.object_name)).unwrap_or(NEARBY)
    }
}

/// The indices of the old and the new lines of each place that differs.
fn list_hunks([old, new]: &[Vec<&str>; 2]) -> Vec<[Range<usize>; 2]> {
    let moved = old.iter().zip(new).filter(|(old, new)| old != new).count();
    let known = BTreeSet::from_iter(old);
    let added = Vec::from_iter((0..new.len()).filter(|index| !known.contains(&new[*index])));
    let kept = BTreeSet::from_iter(new);
    let removed = old.iter().filter(|line| !kept.contains(line)).count();
    if (added.len() + removed).min(moved) > MAX_COMPARED {
        let first = old.iter().zip(new).take_while(|(old, new)| old == new).count();
        let added = added.into_iter().map(|index| [0..0, index..index + 1]);
        return added.chain([[first..first + 1, first..first]]).collect();
    }
    let operations = capture_diff_slices(Algorithm::Patience, old, new).into_iter();
    operations.filter(|it| it.tag() != DiffTag::Equal).map(|it| [it.old_range(), it.new_range()]).collect()
}

fn is_same_path(one: &Path, other: &Path) -> bool {
    one.strip_prefix(".").unwrap_or(one) == other.strip_prefix(".").unwrap_or(other)
}

/// `count: 1` has the word `1`, and `version: 1.2` has not.
fn has_word(line: &str, word: &str) -> bool {
    let is_inside = |letter: char| letter.is_alphanumeric() || "-_.".contains(letter);
    let stands_alone = |at: usize| !line[..at].ends_with(is_inside) && !line[at + word.len()..].starts_with(is_inside);
    !word.is_empty() && line.match_indices(word).any(|(at, _)| stands_alone(at))
}
