//! The fields of a custom resource that its description neither reads nor declares harmless.
//!
//! What is read follows from the templates themselves, so no second list can fall behind them.

use std::collections::{BTreeMap, BTreeSet};
use std::ptr;

use container_data::pattern::fits_stars;
use references::{Field, Manifest};
use serde_json::Value;

use super::Description;
use super::template::{Fields, Found, is_path, one_or_many};

/// Paths have no indices, so a new item of a list does not make the later ones differ.
#[derive(Default)]
pub(crate) struct Unread {
    /// The outermost fields of which nothing is read.
    pub(crate) names: BTreeSet<String>,
    /// Those of them that decide the outcome of any change.
    pub(crate) decisive: BTreeSet<String>,
    /// The innermost fields. Their values may be secret, and are only compared.
    values: BTreeMap<String, Vec<Value>>,
}

/// Fields are known by their addresses, which tell the items of a list apart.
#[derive(Default)]
struct Reading<'a> {
    /// Read with everything in them.
    copied: BTreeSet<*const Value>,
    /// Read without the fields in them.
    tested: BTreeSet<*const Value>,
    decisive: BTreeSet<*const Value>,
    harmless: Vec<&'a str>,
}

impl Unread {
    pub(crate) fn of(description: &Description, fields: Fields<'_>) -> Self {
        let mut unread = Unread::default();
        // A description that makes nothing is a statement about the whole kind.
        if description.makes.is_empty() && description.pods.is_null() && description.secret.is_none() {
            return unread;
        }
        let reading = Reading::of(description, fields);
        let mut names = Vec::new();
        for (key, field) in Manifest(fields.object).get("spec").entries() {
            unread.collect(field, &format!("spec.{key}"), &reading, &mut names);
        }
        unread.names.extend(names);
        unread
    }

    /// The fields that `other` lacks, or has with another value.
    pub(crate) fn list_differing(&self, other: &Unread) -> BTreeSet<String> {
        let differing = self.values.iter().filter(|(path, values)| other.values.get(*path) != Some(*values));
        differing.map(|(path, _)| path.clone()).collect()
    }

    /// Returns whether anything in the field is read or harmless.
    fn collect(&mut self, field: Field<'_>, path: &str, reading: &Reading<'_>, names: &mut Vec<String>) -> bool {
        let address = ptr::from_ref(field.0);
        if reading.decisive.contains(&address) {
            self.decisive.insert(path.to_owned());
            self.add_value(field, path, names);
            return false;
        }
        if reading.copied.contains(&address) || reading.harmless.iter().any(|pattern| matches_path(pattern, path)) {
            return true;
        }

        let start = names.len();
        let mut is_known = reading.tested.contains(&address);
        for item in field.items() {
            is_known |= self.collect(item, path, reading, names);
        }
        for (key, inner) in field.entries() {
            is_known |= self.collect(inner, &format!("{path}.{key}"), reading, names);
        }

        // An empty map can say something, as `pause: {}` does.
        let is_value = field.is_set() && *field.0 != "" && !field.0.is_array() && field.entries().next().is_none();
        if !is_known && is_value {
            self.add_value(field, path, names);
        } else if !is_known && names.len() > start && !field.0.is_array() {
            names.truncate(start);
            names.push(path.to_owned());
        }
        is_known
    }

    fn add_value(&mut self, field: Field<'_>, path: &str, names: &mut Vec<String>) {
        self.values.entry(path.to_owned()).or_default().push(field.0.clone());
        names.push(path.to_owned());
    }
}

impl<'a> Reading<'a> {
    fn of(description: &'a Description, fields: Fields<'_>) -> Self {
        let harmless = description.harmless.iter().flat_map(|patterns| patterns.split_whitespace()).collect();
        let mut reading = Reading { harmless, ..Reading::default() };
        for template in description.makes.iter().chain([&description.pods]) {
            reading.read_template(template, fields);
        }
        for text in description.related.iter().flat_map(|it| [&it.kind, &it.name]).chain(&description.secret) {
            reading.read_text(text, fields);
        }
        for path in description.references.iter().map(|it| &it.field).chain(&description.secret_keys) {
            reading.read_expression(path, fields);
        }
        for conditions in [&description.secret_keys_if, &description.not_judged_if, &description.change_not_judged_if] {
            reading.read_conditions(conditions, fields);
        }
        for conditions in one_or_many(&description.change_not_judged_if).iter().filter(|it| fields.holds(it)) {
            // The earlier conditions of a list only say when the field of the last one matters.
            let Some(condition) = one_or_many(conditions).last() else { continue };
            let values = find_tested(condition, fields).into_iter().flat_map(|found| found.values);
            reading.decisive.extend(values.map(ptr::from_ref));
        }
        reading
    }

    fn read_template(&mut self, template: &Value, fields: Fields<'_>) {
        self.read_text(Field(template).text(), fields);
        for item in Field(template).items() {
            self.read_template(item.0, fields);
        }
        let Some(entries) = template.as_object() else { return };
        for fields in fields.list_items(entries).unwrap_or_else(|| vec![fields]) {
            for (key, value) in entries {
                if key == "$if" {
                    self.read_conditions(value, fields);
                } else {
                    self.read_template(value, fields);
                }
            }
        }
    }

    fn read_text(&mut self, text: &str, fields: Fields<'_>) {
        for (expression, _) in text.split("${").skip(1).filter_map(|rest| rest.split_once('}')) {
            self.read_expression(expression, fields);
        }
    }

    fn read_expression(&mut self, expression: &str, fields: Fields<'_>) {
        for found in find_alternatives(expression, fields) {
            self.copied.extend(found.values.into_iter().map(ptr::from_ref));
            self.tested.extend(found.parents.into_iter().map(ptr::from_ref));
        }
    }

    fn read_conditions(&mut self, conditions: &Value, fields: Fields<'_>) {
        // A search in a list does not deal with the items that it passes.
        for found in find_tested(conditions, fields).into_iter().filter(|found| !found.is_many) {
            let values = found.values.into_iter().flat_map(one_or_many);
            self.tested.extend(values.chain(found.parents).map(ptr::from_ref));
        }
    }
}

fn find_tested<'a>(conditions: &Value, fields: Fields<'a>) -> Vec<Found<'a>> {
    let texts = one_or_many(conditions).iter().filter_map(Value::as_str);
    let expressions = texts.filter_map(|text| text.trim_start_matches('!').split(['!', '=']).next());
    expressions.flat_map(|expression| find_alternatives(expression, fields)).collect()
}

fn find_alternatives<'a>(expression: &str, fields: Fields<'a>) -> Vec<Found<'a>> {
    expression.split('|').map(str::trim).filter(|it| is_path(it)).map(|path| fields.find(path)).collect()
}

/// Whether the pattern names this field or one around it. A `*` stands for any part of one key.
fn matches_path(pattern: &str, path: &str) -> bool {
    let mut keys = path.split('.');
    pattern.split('.').all(|wanted| keys.next().is_some_and(|key| fits_stars(wanted, key)))
}
