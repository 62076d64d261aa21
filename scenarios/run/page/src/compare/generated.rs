//! The values that a run has generated. Only where the run has printed such a value may a lesson show another,
//! and only such a value is left out of a snapshot.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use super::clock::Clock;
use super::form::Form;

#[derive(Clone, Debug, Default)]
pub struct Generated {
    values: BTreeMap<String, Form>,
    /// The lengths of the values, so that only a few ends are tried at each word. [bytes]
    lengths: BTreeSet<usize>,
    /// Words that are generated only behind a certain word: an age of `10m` is no CPU request of `10m`.
    readings: BTreeMap<String, BTreeMap<String, Form>>,
    /// Values that are generated only behind the name of their field, such as `restartCount`.
    fields: BTreeMap<&'static str, BTreeSet<String>>,
    /// How the tokens begin that the cluster's key has signed.
    token_header: Option<String>,
    clock: Clock,
    nodes: BTreeSet<String>,
    /// For the name of a pod, whether the lesson allows only one node for each pod that has had this name.
    is_pinned: BTreeMap<String, bool>,
    /// Whether the run has another seed than the lesson, so that the scheduler makes other choices.
    pub has_other_seed: bool,
    /// Whether the name of one of this cluster's nodes is compared, wherever the output comes from.
    pub compares_all_nodes: bool,
}

impl Generated {
    pub fn add_value(&mut self, value: &str, form: Form) {
        if !value.is_empty() && !self.values.contains_key(value) {
            self.lengths.insert(value.len());
            self.values.insert(value.to_owned(), form);
        }
    }

    /// Adds a word that is generated behind the word `before`, or at the start of a line if that is empty.
    pub fn add_reading(&mut self, before: &str, word: &str, form: Form) {
        self.readings.entry(word.to_owned()).or_default().insert(before.to_owned(), form);
    }

    /// Adds a value that only a snapshot leaves out, and only behind the name of its field.
    pub fn add_field(&mut self, name: &'static str, value: &str) {
        self.fields.entry(name).or_default().insert(value.to_owned());
    }

    pub fn set_token_header(&mut self, header: &str) {
        self.token_header = Some(header.to_owned());
    }

    /// Adds a time that the cluster's clock has shown, with all times between it and the others. [s since 1970]
    pub fn add_clock_time(&mut self, time: i64) {
        self.clock.extend_span(time);
    }

    /// Adds a single time that the cluster has set. [s since 1970]
    pub fn add_stamp(&mut self, time: i64) {
        self.clock.add_stamp(time);
    }

    /// Adds the times and durations in a text that a program has made from its clock.
    pub fn add_timed(&mut self, text: &str) {
        self.clock.add_reported(text);
    }

    /// Adds a text of the lesson, whose times are then compared even if the clock has shown them too.
    pub fn add_source(&mut self, text: &str) {
        self.clock.add_supplied(text);
    }

    /// Adds a command or a manifest of the lesson. A network that it names is compared, even if a node has it too.
    pub fn add_supplied(&mut self, text: &str) {
        self.add_source(text);
        for word in text.split(|letter: char| !letter.is_ascii_digit() && letter != '.') {
            if word.ends_with(".0") && self.values.get(word) == Some(&Form::Address) {
                self.values.remove(word);
            }
        }
    }

    pub fn add_node(&mut self, name: &str) {
        self.nodes.insert(name.to_owned());
    }

    pub fn add_pod(&mut self, name: &str, is_pinned: bool) {
        *self.is_pinned.entry(name.to_owned()).or_insert(true) &= is_pinned;
    }

    pub(super) fn has_node(&self, name: &str) -> bool {
        self.nodes.contains(name)
    }

    /// The form of the cell NODE in a row.
    pub(super) fn classify_node(&self, row: &[String]) -> Form {
        let is_pinned = row.iter().any(|cell| self.is_pinned.get(cell.trim_start_matches("pod/")) == Some(&true));
        if is_pinned { Form::RequiredNode } else { Form::Node }
    }

    /// A printed line with marks around its generated values. Tabs separate the cells of a row.
    pub(super) fn mark(&self, line: &str) -> String {
        // A line directly below a table is cut into cells too, perhaps within a time.
        let mut places = self.clock.find_values(&line.replace('\t', " "));
        places.extend(self.find_readings(line));
        places.extend(self.find_values(line));
        places.sort_by_key(|(place, _)| place.start);

        let mut marked = String::new();
        let mut end = 0;
        for (place, form) in places {
            if place.start >= end {
                marked.push_str(&line[end..place.start]);
                marked.push_str(&form.mark(&line[place.clone()]));
                end = place.end;
            }
        }
        marked + &line[end..]
    }

    /// The places in a line that another run may fill differently. They may overlap.
    pub fn find_varying(&self, line: &str) -> Vec<Range<usize>> {
        let mut places = self.clock.find_times_of_day(line);
        places.extend(self.clock.find_unix_times(line));
        for (place, form) in self.clock.find_values(line).into_iter().chain(self.find_values(line)) {
            // A text such as the kernel's version differs only in the cluster of a lesson's author.
            if form != Form::Text {
                let quotes = usize::from(line[place.clone()].starts_with('"'));
                places.push(place.start + quotes..place.end - quotes);
            }
        }
        places.extend(self.find_whole_readings(line));
        places.extend(self.find_fields(line));
        places
    }

    /// A reading of several words, such as `5 (34s ago)`, is one place.
    fn find_whole_readings(&self, line: &str) -> Vec<Range<usize>> {
        let mut places: Vec<Range<usize>> = Vec::new();
        let mut before = "";
        let mut start = 0;
        for word in line.split([' ', '\t']) {
            if self.readings.get(word).is_some_and(|forms| forms.contains_key(before)) {
                match places.last_mut() {
                    Some(last) if last.end + 1 == start => last.end = start + word.len(),
                    _ => places.push(start..start + word.len()),
                }
            }
            start += word.len() + 1;
            if !word.is_empty() {
                before = word;
            }
        }

        // A parenthesis without its partner is no part of a reading.
        let mut trimmed = Vec::new();
        for place in places {
            let text = &line[place.clone()];
            match (text.find(" ("), text.ends_with(')')) {
                (Some(at), false) => trimmed.extend([place.start..place.start + at, place.start + at + 2..place.end]),
                (None, true) if !text.starts_with('(') => trimmed.push(place.start..place.end - 1),
                _ => trimmed.push(place),
            }
        }
        trimmed
    }

    fn find_fields(&self, line: &str) -> Vec<Range<usize>> {
        let mut places = Vec::new();
        for (name, values) in &self.fields {
            for (at, _) in line.match_indices(name) {
                let rest = line[at + name.len()..].trim_start_matches([' ', '"', ':']);
                let is_next = |value: &&String| {
                    rest.strip_prefix(value.as_str()).is_some_and(|after| !after.starts_with(char::is_alphanumeric))
                };
                let start = line.len() - rest.len();
                places.extend(values.iter().rfind(is_next).map(|value| start..start + value.len()));
            }
        }
        places
    }

    fn find_readings(&self, line: &str) -> Vec<(Range<usize>, Form)> {
        let mut places = Vec::new();
        let mut before = "";
        let mut next = 0;
        for word in line.split([' ', '\t']) {
            let start = next + word.len() - word.trim_start_matches(['(', '"']).len();
            next += word.len() + 1;
            if word.is_empty() {
                continue;
            }
            // Only the API server assigns this field. As a bare number, a version would equal many other numbers.
            let is_version = before.trim_matches(['"', ':']) == "resourceVersion";
            let read = self.readings.get(word).and_then(|forms| forms.get(before).copied());
            if let Some(form) = read.or(is_version.then_some(Form::Number))
                && let Some(value) = form.read_value(&line[start..])
            {
                let is_cell = line[..start].ends_with('\t') && line[start..].split('\t').next() == Some(word);
                places.push(match form {
                    Form::Duration if is_cell => (start..start + word.len(), Form::AgeCell),
                    Form::Number if is_cell => (start..start + word.len(), Form::Text),
                    form => (start..start + value.len(), form),
                });
            }
            before = word;
        }
        places
    }

    fn find_values(&self, line: &str) -> Vec<(Range<usize>, Form)> {
        let mut places: Vec<(Range<usize>, Form)> = Vec::new();
        for (start, _) in line.match_indices(|letter: char| letter.is_ascii_alphanumeric()) {
            let is_free = places.last().is_none_or(|(last, _)| last.end <= start);
            if !is_free || line[..start].ends_with(char::is_alphanumeric) {
                continue;
            }
            let Some((length, form)) = self.find_value_at(&line[start..]) else { continue };
            match places.last_mut() {
                // Older versions name pods without the hash, so hash and suffix count as one value.
                Some((last, Form::NamePart)) if form == Form::NamePart && &line[last.end..start] == "-" => {
                    last.end = start + length;
                }
                _ => places.push((start..start + length, form)),
            }
        }
        places
    }

    /// The length and form of the longest value with which a text begins.
    fn find_value_at(&self, text: &str) -> Option<(usize, Form)> {
        if self.token_header.as_ref().is_some_and(|header| text.starts_with(header)) {
            return Some((Form::Token.read_value(text)?.len(), Form::Token));
        }
        self.lengths.range(..=text.len()).rev().find_map(|length| {
            let (value, rest) = text.split_at_checked(*length)?;
            if rest.starts_with(char::is_alphanumeric) { None } else { Some((*length, *self.values.get(value)?)) }
        })
    }
}
