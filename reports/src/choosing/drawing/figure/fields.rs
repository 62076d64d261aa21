//! The rows of objects as kubectl names them, and of their fields: `pvc/data`, `Deployment web / spec.replicas`.

use std::collections::BTreeSet;

use kernel::sort::SharedSort;
use objects::Kind;

use super::FigureError;
use super::names::{Catalogue, distinct, or_else};
use crate::choosing::drawing::rows::{self, Entry};
use crate::painting::short_names::shorten_pods;
use crate::reading::history::field::{list_conditions, list_fields, read_field};
use crate::reading::history::{History, Versions};

/// Between an object and its field. The keys of labels have slashes too, but no blanks.
const SEPARATOR: &str = " / ";
/// In place of a field: the row with a tick for each write.
const WRITES: &str = "writes";
/// Limit on the objects of one name.
const MAX_OBJECTS: usize = 200;
/// Limit on the writes of commands whose fields a default chart compares, and on the fields of each.
const MAX_EDITS: usize = 40;
const MAX_FIELDS: usize = 3;

/// A kind with or without a name: `pvc/data`, `Deployment web in shop`, `configmaps`.
#[derive(Clone, Copy, Debug)]
pub(super) struct ObjectName<'t> {
    kind: &'t str,
    name: Option<&'t str>,
    namespace: Option<&'t str>,
}

impl<'t> ObjectName<'t> {
    pub fn parse(text: &'t str) -> ObjectName<'t> {
        let text = text.trim();
        let (text, namespace) = match (text.split_once(" in "), text.split_once(':')) {
            (Some((text, namespace)), _) | (_, Some((namespace, text))) => (text, Some(namespace)),
            _ => (text, None),
        };
        let (kind, name) = text.split_once(['/', ' ']).map_or((text, None), |(kind, name)| (kind, Some(name.trim())));
        ObjectName { kind, name, namespace }
    }

    pub fn has_name(&self) -> bool {
        self.name.is_some()
    }

    pub fn is_of_kind(&self, kind: &str) -> bool {
        // `deployments.apps`
        let wanted = self.kind.split('.').next().unwrap_or(self.kind).to_lowercase();
        let own = kind.to_lowercase();
        let plurals = [format!("{own}s"), format!("{own}es"), format!("{}ies", own.trim_end_matches('y'))];
        let short = Kind::from_name(kind).and_then(Kind::short);
        wanted == own || plurals.contains(&wanted) || short == Some(&wanted)
    }

    pub fn matches(&self, kind: &str, key: &objects::Key) -> bool {
        self.name.is_none_or(|name| *name == *key.name)
            && self.namespace.is_none_or(|namespace| key.namespace.is_empty() || *namespace == *key.namespace)
            && self.is_of_kind(kind)
    }

    pub fn find<'h>(&self, history: &'h History) -> Vec<&'h Versions> {
        history.objects().filter(|it| self.matches(&it.kind, &it.key)).take(MAX_OBJECTS).collect()
    }
}

/// Adds the rows of a name that the catalogue lacks, and returns their places; `None` if it is no such name.
pub(super) fn add_rows(catalogue: &mut Catalogue<'_>, name: &str) -> Result<Option<Vec<usize>>, FigureError> {
    let facts = catalogue.choice.facts;
    let Some((object, field)) = name.split_once(SEPARATOR) else {
        let history = facts.history.as_deref().filter(|_| !is_known(catalogue, name));
        let found = history.map_or(Vec::new(), |history| ObjectName::parse(name).find(history));
        let places: Vec<usize> = found.into_iter().map(|versions| add_object(catalogue, versions)).collect();
        return Ok(Some(places).filter(|places| !places.is_empty()));
    };

    let field = field.trim();
    let parts = catalogue.parts(object.trim(), field);
    if parts.is_ok() && !field.contains('.') {
        return Ok(None);
    }
    let Some(history) = facts.history.as_deref() else {
        let is_field = field.contains('.') || matches!(parts, Err(FigureError::NoRow { .. }));
        return if is_field && catalogue.select(object).is_ok() { Err(FigureError::NoHistory) } else { Ok(None) };
    };

    let objects = or_else(ObjectName::parse(object).find(history), || find_by_row(catalogue, history, object));
    if objects.is_empty() {
        return Ok(None);
    }
    let places: Vec<usize> = objects.iter().flat_map(|versions| add_fields(catalogue, versions, field)).collect();
    if !places.is_empty() {
        return Ok(Some(places));
    }

    let mut known = if let Err(FigureError::NoPart { known, .. }) = parts { known } else { Vec::new() };
    known.extend(list_known_fields(objects[0]));
    Err(FigureError::NoField { object: object.to_owned(), name: field.to_owned(), known })
}

/// A field that a command has changed.
pub(super) struct ChangedField {
    /// `Deployment web / spec.template.spec.containers[app].image`
    pub row: String,
    /// `image of web`
    pub label: String,
}

/// Adds the rows of the fields that the commands of the chart have changed.
pub(super) fn add_changed(catalogue: &mut Catalogue<'_>) -> Vec<ChangedField> {
    let facts = catalogue.choice.facts;
    let Some(history) = facts.history.as_deref() else { return Vec::new() };
    let writes =
        facts.changes(catalogue.choice.frame.own).flat_map(|it| it.writes.iter().map(move |write| (it, write)));

    let mut changed: Vec<ChangedField> = Vec::new();
    for (command, write) in writes.filter(|(_, write)| !write.creates && !write.deletes).take(MAX_EDITS) {
        let Some(versions) = history.find(write.kind.name(), &write.key) else { continue };
        let mut fields = facts.list_changed_fields(command, write);
        // The row of a node shows its taints and that it is cordoned. The name of an item is in the path.
        fields.retain(|field| !(field.ends_with("].name") || write.kind == Kind::Node && field.starts_with("spec.")));
        // The time that `rollout restart` writes says no more than the command does.
        fields.retain(|field| !field.contains("kubectl.kubernetes.io/restartedAt"));
        for field in fields.iter().take(MAX_FIELDS) {
            for place in add_fields(catalogue, versions, field) {
                let row = catalogue.paths[place].clone();
                if changed.iter().all(|known| known.row != row) {
                    let label = format!("{} of {}", shorten_field(field), shorten_pods(&write.key.name));
                    changed.push(ChangedField { row, label });
                }
            }
        }
    }
    changed
}

/// The path of a field within its container, `spec` or `metadata`.
fn shorten_field(mut path: &str) -> &str {
    while let Some(rest) = ["spec.", "template.", "metadata."].iter().find_map(|parent| path.strip_prefix(parent)) {
        path = rest;
    }
    path.strip_prefix("containers[").and_then(|rest| rest.split_once("].")).map_or(path, |(_, rest)| rest)
}

/// `pv` is a part of many names, but means the kind.
fn is_known(catalogue: &Catalogue<'_>, name: &str) -> bool {
    let is_short = Kind::ALL.iter().any(|kind| kind.short() == Some(name));
    !is_short && catalogue.select(name).is_ok()
}

fn find_by_row<'h>(catalogue: &Catalogue<'_>, history: &'h History, name: &str) -> Vec<&'h Versions> {
    let places = catalogue.select(name).into_iter().flatten().take(MAX_OBJECTS);
    let objects = places.filter_map(|place| catalogue.entries[place].object.as_ref());
    objects.filter_map(|(kind, key)| history.find(kind, key)).collect()
}

fn find_own_row(catalogue: &Catalogue<'_>, versions: &Versions) -> Option<usize> {
    let is_it = |(kind, key): &(&str, objects::Key)| *kind == versions.kind && *key == versions.key;
    catalogue.entries.iter().position(|entry| entry.object.as_ref().is_some_and(is_it))
}

fn add_object<'a>(catalogue: &mut Catalogue<'a>, versions: &'a Versions) -> usize {
    let facts = catalogue.choice.facts;
    find_own_row(catalogue, versions).unwrap_or_else(|| {
        let name = rows::name_object(versions);
        catalogue.add(Entry::new(name.clone(), move || rows::draw_state(facts, versions, &name)))
    })
}

/// `conditions` stands for each condition, and `*` for the object's own row as well.
fn add_fields<'a>(catalogue: &mut Catalogue<'a>, versions: &'a Versions, field: &str) -> Vec<usize> {
    let existing = || versions.each().filter_map(|(_, object)| object);
    let list_types = |object| list_conditions(&object).filter_map(|it| Some(it["type"].as_str()?.to_owned())).collect();
    let fields = match field {
        "*" | "conditions" | "status.conditions" => distinct(existing().flat_map::<Vec<String>, _>(list_types)),
        _ => existing().find_map(|object| read_field(&object, field)).map(|_| field.to_owned()).into_iter().collect(),
    };

    let facts = catalogue.choice.facts;
    let own = find_own_row(catalogue, versions);
    let path = own.map_or_else(|| rows::name_object(versions), |own| catalogue.paths[own].clone());
    let mut places = Vec::from_iter((field == "*").then(|| add_object(catalogue, versions)));
    if field == WRITES && fields.is_empty() {
        let name = format!("{path}{SEPARATOR}{WRITES}");
        return vec![catalogue.add(Entry::new(name, move || rows::draw_writes(versions, &path, WRITES)))];
    }
    for field in fields {
        let name = format!("{path}{SEPARATOR}{field}");
        let object = path.clone();
        let entry = Entry::new(name, move || rows::draw_field(facts, versions, &object, &field));
        places.push(catalogue.add(entry));
    }
    places
}

/// Conditions, then the fields that change, then the others.
fn list_known_fields(versions: &Versions) -> Vec<String> {
    let objects: Vec<serde_json::Value> = versions.each().filter_map(|(_, object)| object).take(50).collect();
    let conditions = objects.iter().flat_map(list_conditions).filter_map(|it| Some(it["type"].as_str()?.to_owned()));

    let all: Vec<BTreeSet<(String, String)>> = objects.iter().map(|it| list_fields(it).into_iter().collect()).collect();
    let mut fields: Vec<_> = all.iter().flatten().filter(|(path, _)| !path.starts_with("status.conditions")).collect();
    fields.shared_sort_by_key(|field| all.iter().all(|version| version.contains(field)));
    distinct(conditions.chain(fields.into_iter().map(|(path, _)| path.clone())))
}
