//! Compares two versions of an object, as deep as the table has rows. Only names are kept, and never a value.

use std::collections::{BTreeMap, BTreeSet};

use references::Field;
use serde_json::Value;
use simulation::ignored::edits::{EditRow, FieldRows};

use super::UNKNOWN_EFFECT;
use super::exemptions::Exemptions;

/// The paths that a note leaves out, since nearly every field of a workload begins with them.
const POD_SPECS: [&str; 2] = ["spec.jobTemplate.spec.template.spec.", "spec.template.spec."];
/// A longer key is cut off. [characters]
const MAX_KEY: usize = 80;

/// The fields that need a note, each with the reason.
type Noted = BTreeMap<String, &'static str>;

struct Comparison<'a> {
    exemptions: &'a Exemptions<'a>,
    is_new_object: bool,
    noted: Noted,
}

#[derive(Clone)]
struct Position {
    /// `spec.containers[main].env[MODE]`
    name: String,
    /// True within a list item that is added or removed. A note names that item, and not each of its fields.
    is_name_final: bool,
    rows: Option<&'static FieldRows>,
    /// That of the field, or of the nearest field around it.
    row: Option<&'static EditRow>,
}

pub(super) fn list_noted(root: &'static FieldRows, sides: [&Value; 2], exemptions: &Exemptions<'_>) -> Noted {
    let mut comparison = Comparison { exemptions, is_new_object: sides[0].is_null(), noted: Noted::new() };
    let top = Position { name: String::new(), is_name_final: false, rows: Some(root), row: root.row };
    comparison.compare(&top, sides.map(Field));
    comparison.noted
}

impl Comparison<'_> {
    fn compare(&mut self, at: &Position, sides @ [old, new]: [Field<'_>; 2]) {
        if old.0 == new.0 || is_blank(old) && is_blank(new) {
            return;
        }

        // `spec` alone would tell a reviewer nothing.
        let goes_deeper = at.rows.is_some_and(FieldRows::has_rows_below) || at.name == "spec";
        if goes_deeper && sides.iter().all(|side| side.0.is_object() || !side.is_set()) {
            for key in BTreeSet::from_iter(old.entries().chain(new.entries()).map(|(key, _)| key)) {
                self.compare(&at.enter_field(key), sides.map(|side| Field(&side.0[key])));
            }
        } else if goes_deeper && sides.iter().all(|side| side.0.is_array() || !side.is_set()) {
            self.compare_lists(at, sides);
        } else {
            self.compare_values(at, sides);
        }
    }

    fn compare_lists(&mut self, at: &Position, sides @ [old, new]: [Field<'_>; 2]) {
        if let Some(pairs) = pair_by_name(sides) {
            for (name, items) in pairs {
                let mut inner = at.enter_item(name);
                let is_on_one_side = items.iter().any(|item| !item.is_set());
                inner.is_name_final |= is_on_one_side && !self.is_new_object;
                self.compare(&inner, items);
            }
            return;
        }

        let rests = [list_other_items(old, new), list_other_items(new, old)];
        for index in 0..rests[0].len().max(rests[1].len()) {
            self.compare(at, rests.each_ref().map(|rest| rest.get(index).copied().unwrap_or(Field::UNSET)));
        }
    }

    fn compare_values(&mut self, at: &Position, sides: [Field<'_>; 2]) {
        let Some(reason) = self.find_reason(at.row, sides) else { return };
        let mut items = Vec::from_iter(pair_by_name(sides).into_iter().flatten());
        items.retain(|(_, item)| !self.exemptions.differs_only_in_version(*item));
        if items.is_empty() {
            self.noted.insert(at.shorten_name(), reason);
        }
        for (name, _) in items {
            self.noted.insert(at.enter_item(name).shorten_name(), reason);
        }
    }

    /// `None` if the edit needs no note.
    fn find_reason(&self, row: Option<&'static EditRow>, sides: [Field<'_>; 2]) -> Option<&'static str> {
        if self.exemptions.differs_only_in_version(sides) {
            return None;
        }
        let Some(row) = row else { return Some(UNKNOWN_EFFECT) };
        let is_exempt = row.unless.is_some_and(|exemption| self.exemptions.covers(exemption, sides));
        if is_exempt || self.is_new_object && !row.in_new_objects { None } else { row.noted.as_deref() }
    }
}

impl Position {
    fn enter_field(&self, key: &str) -> Position {
        let rows = self.rows.and_then(|rows| rows.find(key));
        let row = rows.and_then(|rows| rows.row).or(self.row);
        let named = if self.rows.is_some_and(FieldRows::is_map) {
            self.enter_item(key)
        } else {
            let dot = if self.name.is_empty() { "" } else { "." };
            self.extend_name(&format!("{dot}{}", clean_key(key)))
        };
        Position { rows, row, ..named }
    }

    fn enter_item(&self, name: &str) -> Position {
        self.extend_name(&format!("[{}]", clean_key(name)))
    }

    fn extend_name(&self, step: &str) -> Position {
        let mut inner = self.clone();
        if !self.is_name_final {
            inner.name.push_str(step);
        }
        inner
    }

    fn shorten_name(&self) -> String {
        POD_SPECS.iter().find_map(|start| self.name.strip_prefix(start)).unwrap_or(&self.name).to_owned()
    }
}

/// A key must not end the line or the code span of its note.
fn clean_key(key: &str) -> String {
    key.chars().take(MAX_KEY).map(|letter| if letter.is_control() || letter == '`' { '?' } else { letter }).collect()
}

/// An empty map is not blank: as a selector, it selects everything.
fn is_blank(field: Field<'_>) -> bool {
    !field.is_set() || field.0.as_array().is_some_and(Vec::is_empty)
}

/// `None` unless each item of both lists has a name of its own.
fn pair_by_name(sides: [Field<'_>; 2]) -> Option<BTreeMap<&str, [Field<'_>; 2]>> {
    let mut pairs = BTreeMap::new();
    for (side, list) in sides.into_iter().enumerate() {
        for item in list.items() {
            let pair = pairs.entry(item.get("name").0.as_str()?).or_insert([Field::UNSET; 2]);
            if pair[side].is_set() {
                return None;
            }
            pair[side] = item;
        }
    }
    Some(pairs)
}

/// The items of a list that `other` lacks.
pub(super) fn list_other_items<'a>(list: Field<'a>, other: Field<'_>) -> Vec<Field<'a>> {
    let known = BTreeSet::from_iter(other.items().map(|item| item.0.to_string()));
    list.items().filter(|item| !known.contains(&item.0.to_string())).collect()
}
