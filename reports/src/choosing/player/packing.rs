//! Packs a history for the page: columns of numbers of variable length, and a list of texts. The page's script
//! `data.js` reads them in the same order.
//!
//! A text is written where it is first used: the number 0 stands for the next text, others for one that came before.
//! Objects are sorted, and the versions of an object stand together, so most cells repeat the previous version's.
//!
//! A reader that has a part of the history gets the rest: only the tables, objects and tracks that have changed.

use std::collections::BTreeSet;
use std::fmt::Write as _;
use std::io::Write as _;

use flate2::Compression;
use flate2::write::ZlibEncoder;
use kernel::sort::SharedSort;
use serde_json::{Value, json};

use super::history::{History, Known, ObjectId, Shown, TextId, Version};
use crate::choosing::architecture::page;

/// The packed history: zlib.
pub(super) fn pack(history: &History, zero: i64, end: u64) -> Vec<u8> {
    pack_rest(history, &Known::default(), zero, end)
}

/// The part of a history that a reader does not know, packed.
pub(super) fn pack_rest(history: &History, known: &Known, zero: i64, end: u64) -> Vec<u8> {
    let mut packer =
        Packer { history, known, body: Bytes::default(), texts: Vec::new(), places: Vec::new(), head: Head::default() };
    packer.all();
    let Packer { body, texts, head, .. } = packer;
    let film = history.journal.as_ref().and_then(|journal| page::part(journal, known.journal));
    let mut head = json!({"zero": zero, "end": end, "interval": history.interval,
        "tables": head.tables, "tracks": head.tracks});
    head["film"] = film.unwrap_or_default();
    let mut whole = Bytes::default();
    whole.text(&history.mask.hide_in_file(&head.to_string()));
    let texts = Vec::from_iter(texts.iter().map(|text| history.mask.hide_in_file(history.words(*text))));
    whole.numbers(texts.iter().map(|text| text.encode_utf16().count() as u64));
    whole.text(&texts.concat());
    whole.0.extend(body.0);
    compress(&whole.0)
}

pub(super) fn compress(bytes: &[u8]) -> Vec<u8> {
    let mut zlib = ZlibEncoder::new(Vec::new(), Compression::new(6));
    // Writing to memory does not fail.
    let _ = zlib.write_all(bytes);
    zlib.finish().unwrap_or_default()
}

struct Packer<'a> {
    history: &'a History,
    known: &'a Known,
    head: Head,
    body: Bytes,
    /// The texts in the order of their first use.
    texts: Vec<TextId>,
    /// Place of each text in `texts`.
    places: Vec<Option<u32>>,
}

/// The packed tables and tracks, each with its place in the history. A reader knows the rest of those that it has.
#[derive(Default)]
struct Head {
    tables: Vec<Value>,
    tracks: Vec<Value>,
}

impl Packer<'_> {
    fn all(&mut self) {
        let history = self.history;
        let known = self.known;
        let steps = history.steps.get(known.steps..).unwrap_or_default();
        let in_steps: BTreeSet<ObjectId> = steps.iter().filter_map(|step| step.object).collect();
        let is_new = |object: &usize| {
            let is_written = history.objects[*object].0.last().is_some_and(|version| version.at >= known.until);
            is_written || in_steps.contains(&ObjectId(*object as u32))
        };
        let mut order: Vec<usize> = (0..history.objects.len()).filter(is_new).collect();
        let key = |object: usize| {
            let ((table, namespace, name), _) = history.objects.get_index(object)?;
            Some((table.0, history.words(*namespace), history.words(*name)))
        };
        order.shared_sort_by_key(|object| key(*object));
        let mut new_places = vec![0; history.objects.len()];
        order.iter().zip(0..).for_each(|(object, place)| new_places[*object] = place);
        let mut rest = order.as_slice();
        for number in 0..history.tables.len() {
            let ours = rest.partition_point(|object| key(*object).is_some_and(|key| key.0 as usize <= number));
            if ours > 0 || number >= known.tables {
                self.table(number, &rest[..ours]);
            }
            rest = &rest[ours..];
        }
        self.steps(&new_places);
        for (place, track) in history.tracks.iter().enumerate() {
            let values = &track.values[track.values.partition_point(|value| value.0 < known.until)..];
            if values.is_empty() && place < known.tracks {
                continue;
            }
            self.head.tracks.push(match place < known.tracks {
                true => json!([place]),
                false => json!([place, track.subject, track.measure]),
            });
            self.body.differences(values.iter().map(|value| value.0));
            self.body.differences(values.iter().map(|value| value.1));
        }
    }

    /// The objects of a table, in the order of their names.
    fn table(&mut self, number: usize, objects: &[usize]) {
        let history = self.history;
        let until = self.known.until;
        let table = &history.tables[number];
        self.head.tables.push(match number < self.known.tables {
            true => json!({"place": number}),
            false => {
                let columns = table.columns.iter().map(|column| {
                    let shown = match column.shown {
                        Shown::Always => 0,
                        Shown::Wide => 1,
                        Shown::Never => 2,
                    };
                    json!([column.heading, shown])
                });
                json!({"place": number, "plural": table.plural, "kind": table.kind, "namespaced": table.namespaced,
                    "columns": columns.collect::<Vec<_>>()})
            }
        });
        let objects = objects.iter().filter_map(|object| history.objects.get_index(*object));
        let objects: Vec<_> = objects
            .map(|(key, versions)| (key, &versions.0[versions.0.partition_point(|version| version.at < until)..]))
            .collect();
        self.references(objects.iter().map(|((_, namespace, _), _)| *namespace));
        self.references(objects.iter().map(|((_, _, name), _)| *name));
        self.body.numbers(objects.iter().map(|(_, versions)| versions.len() as u64));
        let versions = || objects.iter().flat_map(|(_, versions)| *versions);
        self.body.differences(versions().map(|version| version.at));
        self.body.numbers(versions().map(|version| u64::from(version.cells.is_some())));
        for column in 0..table.columns.len() {
            let cell = |version: &Version| version.cells.as_ref().and_then(|cells| cells.get(column)).copied();
            let mut numbers = Vec::new();
            for (_, versions) in &objects {
                let mut before = None;
                for cell in versions.iter().filter_map(cell) {
                    numbers.push(match before == Some(cell) {
                        true => 0,
                        false => 1 + self.reference(cell),
                    });
                    before = Some(cell);
                }
            }
            self.body.numbers(numbers);
        }
    }

    fn steps(&mut self, places: &[u64]) {
        let first = self.known.steps;
        let steps = self.history.steps.get(first..).unwrap_or_default();
        self.body.differences(steps.iter().map(|step| step.at));
        self.body.numbers(steps.iter().map(|step| step.weight as u64));
        self.references(steps.iter().map(|step| step.by));
        self.references(steps.iter().map(|step| step.text));
        let place = |object: ObjectId| 1 + places.get(object.0 as usize).copied().unwrap_or_default();
        self.body.differences(steps.iter().map(|step| step.object.map_or(0, place)));
        let causes = steps.iter().zip(first as u64..);
        self.body.numbers(causes.map(|(step, number)| step.cause.map_or(0, |cause| number - u64::from(cause.0))));
    }

    fn references(&mut self, texts: impl Iterator<Item = TextId>) {
        let numbers: Vec<u64> = texts.map(|text| self.reference(text)).collect();
        self.body.numbers(numbers);
    }

    /// 0 for the next new text, otherwise 1 and the place of one that was used before.
    fn reference(&mut self, text: TextId) -> u64 {
        let index = text.0 as usize;
        if self.places.len() <= index {
            self.places.resize(index + 1, None);
        }
        match self.places[index] {
            Some(place) => 1 + u64::from(place),
            None => {
                self.places[index] = Some(self.texts.len() as u32);
                self.texts.push(text);
                0
            }
        }
    }
}

#[derive(Default)]
struct Bytes(Vec<u8>);

impl Bytes {
    /// Seven bits a byte, the lowest first; the highest bit says that more follow.
    fn number(&mut self, mut number: u64) {
        while number >= 0x80 {
            self.0.push(number as u8 | 0x80);
            number >>= 7;
        }
        self.0.push(number as u8);
    }

    /// A column: the count, then the numbers.
    fn numbers(&mut self, numbers: impl IntoIterator<Item = u64>) {
        let start = self.0.len();
        let mut count = 0;
        for number in numbers {
            self.number(number);
            count += 1;
        }
        let column = self.0.split_off(start);
        self.number(count);
        self.0.extend(column);
    }

    /// A column of which each number is the difference to the one before: doubled, and odd if it is negative.
    fn differences(&mut self, numbers: impl Iterator<Item = u64>) {
        let mut before = 0u64;
        self.numbers(numbers.map(|number| {
            let larger = number >= before;
            let distance = number.abs_diff(before);
            before = number;
            if larger { distance * 2 } else { distance * 2 - 1 }
        }));
    }

    /// The length in bytes, then UTF-8.
    fn text(&mut self, text: &str) {
        self.number(text.len() as u64);
        self.0.extend(text.as_bytes());
    }
}

/// A number of µs as seconds: `3.517`.
pub(super) fn seconds(at: u64) -> String {
    let mut text = format!("{}.{:06}", at / 1_000_000, at % 1_000_000);
    while text.ends_with('0') {
        text.pop();
    }
    if text.ends_with('.') {
        let _ = text.write_char('0');
    }
    text
}
