//! A set of texts that are searched for at once.

use std::collections::BTreeSet;
use std::ops::Bound::{Included, Unbounded};
use std::ops::Range;

use base64::prelude::{BASE64_STANDARD, Engine};
use serde_json::Value;

/// Shorter values occur in other texts by chance. [bytes]
pub(crate) const SHORTEST: usize = 6;

#[derive(Clone, Default)]
pub struct Spellings {
    all: BTreeSet<Vec<u8>>,
    /// For each [`slot`], whether a spelling may begin so. Spares most positions of a text the search.
    beginnings: Vec<bool>,
}

impl Spellings {
    /// Ignores a spelling that is too short.
    pub fn insert(&mut self, spelling: &[u8]) {
        if spelling.len() >= SHORTEST {
            self.beginnings.resize(1 << 16, false);
            self.beginnings[slot(spelling)] = true;
            self.all.insert(spelling.to_vec());
        }
    }

    pub fn is_empty(&self) -> bool {
        self.all.is_empty()
    }

    /// The longest spelling at each position of a text that has one.
    pub fn locate(&self, text: &[u8]) -> Vec<Range<usize>> {
        let mut found = Vec::new();
        for start in 0..text.len() {
            if let Some(length) = self.measure_longest(&text[start..]) {
                found.push(start..start + length);
            }
        }
        found
    }

    pub(crate) fn list(&self) -> &BTreeSet<Vec<u8>> {
        &self.all
    }

    /// Whether a spelling begins with this text.
    pub(crate) fn has_beginning(&self, text: &[u8]) -> bool {
        let find_next = || self.all.range::<[u8], _>((Included(text), Unbounded)).next();
        self.may_begin(text) && find_next().is_some_and(|spelling| spelling.starts_with(text))
    }

    pub(crate) fn remove_those_in(&mut self, text: &[u8]) {
        for start in 0..text.len() {
            while let Some(length) = self.measure_longest(&text[start..]) {
                self.all.remove(&text[start..start + length]);
            }
        }
    }

    /// The length of the longest spelling with which a text begins.
    fn measure_longest(&self, mut text: &[u8]) -> Option<usize> {
        while self.may_begin(text) {
            let nearest = self.all.range::<[u8], _>((Unbounded, Included(text))).next_back()?;
            let common = nearest.iter().zip(text).take_while(|(a, b)| a == b).count();
            if common == nearest.len() {
                return Some(common);
            }
            text = &text[..common];
        }
        None
    }

    fn may_begin(&self, text: &[u8]) -> bool {
        text.len() >= SHORTEST && !self.beginnings.is_empty() && self.beginnings[slot(text)]
    }
}

/// A value in the encodings in which tools copy it.
pub fn list_spellings(value: &[u8]) -> Vec<Vec<u8>> {
    let in_json = Value::from(String::from_utf8_lossy(value)).to_string();
    let in_json = &in_json.as_bytes()[1..in_json.len() - 1];
    let encoded = BASE64_STANDARD.encode(value);

    let mut spellings = Vec::new();
    for plain in [value.trim_ascii(), in_json, encoded.trim_end_matches('=').as_bytes()] {
        spellings.push(plain.to_vec());
        // Within a longer text in base64, it may begin at any byte of a group of three.
        for part in (0..3).filter_map(|skipped| plain.get(skipped..)) {
            spellings.push(BASE64_STANDARD.encode(&part[..part.len() / 3 * 3]).into_bytes());
        }
    }
    if value.len() >= SHORTEST {
        spellings.push(hex::encode(value).into_bytes());
    }
    spellings
}

/// A hash of the first four bytes.
fn slot(bytes: &[u8]) -> usize {
    (u32::from_le_bytes([bytes[0], bytes[1], bytes[2], bytes[3]]).wrapping_mul(0x9E37_79B1) >> 16) as usize
}
