//! Reads `edits.yaml`, which says whether an edit is simulated, harmless, or needs a note.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use container_data::pattern::fits_stars;
use references::Manifest;
use serde::Deserialize;

use super::paths;

pub(super) const ANY_KIND: &str = "*";

pub(super) static GROUPS: LazyLock<Vec<Group>> = LazyLock::new(|| {
    let file = api::yaml::value(include_str!("edits.yaml")).expect("edits.yaml is YAML");
    serde_json::from_value(file).expect("edits.yaml has the keys of a table")
});

/// By the resource of a built-in kind, and by the name that the file has for any other.
pub(super) static KINDS: LazyLock<BTreeMap<String, KindRows>> = LazyLock::new(index_rows);

#[derive(Clone, Default)]
pub struct KindRows {
    pub objects: BTreeMap<ObjectEdit, &'static EditRow>,
    pub root: FieldRows,
}

/// A field that has a row, or leads to one that has.
#[derive(Clone, Default)]
pub struct FieldRows {
    pub row: Option<&'static EditRow>,
    fields: BTreeMap<String, FieldRows>,
    /// For a map: patterns of its keys.
    keys: BTreeMap<String, FieldRows>,
}

/// An entry of the file, whose first lines describe the keys.
#[derive(Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct EditRow {
    pub(super) paths: String,
    objects: Vec<ObjectEdit>,
    pub simulated: Option<String>,
    pub harmless: Option<String>,
    pub noted: Option<String>,
    pub unless: Option<Exemption>,
    pub in_new_objects: bool,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum ObjectEdit {
    Added,
    Deleted,
}

/// A kind of edit that needs no note.
#[derive(Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Exemption {
    /// The field was not set before.
    Added,
    /// A limit is raised or removed.
    Raised,
    /// A limit is raised, or comes or goes with the field around it.
    NotLowered,
    /// A list of rules allows all that it allowed before.
    Extended,
    /// A probe is removed, or asks for a port or a path that the program is known to serve.
    Served,
    /// A probe without TLS is added or removed.
    PlainHttp,
    /// A command is removed, or only sleeps.
    Sleep,
    /// A manifest names the object, so that the graph of references covers it.
    Used,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Group {
    pub of: String,
    pub rows: Vec<EditRow>,
}

impl KindRows {
    pub fn of(manifest: Manifest<'_>) -> &'static KindRows {
        let group = manifest.group();
        let own = match manifest.built_in_kind() {
            Some(kind) => KINDS.get(kind.plural()),
            None => KINDS.get(&format!("{}.{group}", manifest.kind())).or(KINDS.get(&format!("*.{group}"))),
        };
        own.unwrap_or(&KINDS[ANY_KIND])
    }

    /// `place` is the path to a template, or empty for the object itself.
    fn add_row(&mut self, place: &str, row: &'static EditRow) {
        if place.is_empty() {
            self.objects.extend(row.objects.iter().map(|edit| (*edit, row)));
        }
        for path in paths::expand(&row.paths) {
            let (steps, key) = paths::steps(place, &path);
            let mut field = &mut self.root;
            for step in steps {
                field = field.fields.entry(step.to_owned()).or_default();
            }
            if let Some(key) = key {
                field = field.keys.entry(key.to_owned()).or_default();
            }
            field.row = Some(row);
        }
    }
}

impl FieldRows {
    pub fn find(&self, name: &str) -> Option<&FieldRows> {
        let fitting = self.keys.iter().filter(|(key, _)| fits_stars(key, name));
        fitting.max_by_key(|(key, _)| key.len()).map(|(_, rows)| rows).or(self.fields.get(name))
    }

    pub fn is_map(&self) -> bool {
        !self.keys.is_empty()
    }

    pub fn has_rows_below(&self) -> bool {
        self.is_map() || !self.fields.is_empty()
    }
}

impl Group {
    /// The keys of [`KINDS`] that get its rows, each with the path to a template.
    pub fn list_places(&self) -> Vec<(String, &'static str)> {
        let mut places = Vec::new();
        for kind in paths::expand(&self.of) {
            if kind.contains(['.', '*']) {
                places.push((kind, ""));
            } else {
                assert!(paths::places(&kind).next().is_some(), "{kind} of edits.yaml is no kind");
                places.extend(paths::places(&kind).map(|(resource, place)| (resource.to_owned(), place)));
            }
        }
        places
    }
}

/// The group for all kinds is the first, and each kind starts with a copy of its rows.
fn index_rows() -> BTreeMap<String, KindRows> {
    let mut kinds = BTreeMap::from([(ANY_KIND.to_owned(), KindRows::default())]);
    for group in GROUPS.iter() {
        for (name, place) in group.list_places() {
            let mut rows = kinds.remove(&name).unwrap_or_else(|| kinds[ANY_KIND].clone());
            for row in &group.rows {
                rows.add_row(place, row);
            }
            kinds.insert(name, rows);
        }
    }
    kinds
}
