//! Where in a manifest an excerpt belongs, and the manifest with that excerpt.
//!
//! `image: nginx:1.28` belongs to the only container of a Deployment. With two containers, only the author knows.

use serde_json::Value;

use crate::fields::types::{Type, Types};

/// What an excerpt does to a manifest.
#[derive(Debug, PartialEq)]
pub(super) enum Placement {
    Changed(String),
    /// The manifest has all of it already: the page quotes the file.
    Quoted,
    /// It fits several places equally well.
    Ambiguous,
    /// Its outermost fields have a place, but a field below them is unknown there, as in `spec: {replica: 4}`.
    UnknownField,
    /// It fits nowhere, or one of the two is no YAML.
    None,
}

/// A map in a manifest that can take an excerpt.
struct Candidate {
    document: usize,
    /// As a JSON pointer.
    path: String,
    /// How many of the excerpt's fields it has already.
    shared: usize,
}

impl Candidate {
    /// Whether the author may mean this place although the `best` has more of the fields: the text may add limits to
    /// the container that has none, or a label to the object and not to its template.
    fn is_rival_of(&self, best: &Candidate) -> bool {
        let is_sibling = self.find_list().is_some() && self.find_list() == best.find_list();
        let is_whole_object = self.path.is_empty() && self.shared > 0;
        self.document == best.document && self.path != best.path && (is_sibling || is_whole_object)
    }

    /// The path of the list of which it is an item.
    fn find_list(&self) -> Option<&str> {
        let (list, last) = self.path.rsplit_once('/')?;
        last.parse::<usize>().is_ok().then_some(list)
    }
}

/// Whether a line of an excerpt stands for what is left out.
pub(super) fn is_ellipsis(line: &str) -> bool {
    matches!(line.trim().trim_start_matches(['#', ' ']), "..." | "[...]" | "(...)" | "…" | "[…]")
}

pub(super) fn place_excerpt(manifest: &str, excerpt: &str) -> Placement {
    let Some(part) = read_excerpt(excerpt) else { return Placement::None };
    let Ok(mut objects) = kubectl::yaml_documents(manifest) else { return Placement::None };

    let search = Search::run(&objects, &part);
    let mut found = Vec::from_iter(&search.found);
    let most = found.iter().map(|candidate| candidate.shared).max();
    found.retain(|candidate| Some(candidate.shared) == most);
    // A template has `metadata` and `spec` too, but an excerpt of those would show the way there.
    if found.iter().any(|candidate| candidate.path.is_empty()) {
        found.retain(|candidate| candidate.path.is_empty());
    }
    let is_quote = |candidate: &&Candidate| {
        objects[candidate.document].pointer(&candidate.path).is_some_and(|place| contains(place, &part))
    };
    match &found[..] {
        [] if search.knows_outer_fields => Placement::UnknownField,
        [] => Placement::None,
        _ if found.iter().any(is_quote) => Placement::Quoted,
        [only] => {
            let place = objects[only.document].pointer_mut(&only.path).expect("the search has been there");
            if count_shared_names(place, &part) == 0 && search.found.iter().any(|other| other.is_rival_of(only)) {
                return Placement::Ambiguous;
            }
            merge(place, &part);
            Placement::Changed(Vec::from_iter(objects.iter().map(kubectl::yaml_text)).join("---\n"))
        }
        _ => Placement::Ambiguous,
    }
}

/// The most names that an excerpt shares with one of its places in a manifest; `None` if it has no place there.
pub(super) fn measure_fit(manifest: &str, excerpt: &str) -> Option<usize> {
    let part = read_excerpt(excerpt)?;
    let objects = kubectl::yaml_documents(manifest).ok()?;
    let found = Search::run(&objects, &part).found;
    let places = found.iter().filter_map(|candidate| objects[candidate.document].pointer(&candidate.path));
    places.map(|place| count_shared_names(place, &part)).max()
}

/// The fields of an excerpt. That of one item of a list, such as a container, has the item's fields.
fn read_excerpt(text: &str) -> Option<Value> {
    let lines = Vec::from_iter(text.lines().filter(|line| !is_ellipsis(line)));
    let part = match kubectl::yaml_documents(&(lines.join("\n") + "\n")).ok()?.into_iter().next()? {
        Value::Array(mut items) if items.len() == 1 && items[0]["name"].is_string() => items.pop()?,
        part => part,
    };
    // Only the cluster writes a status, so such a block shows a result.
    part.as_object().is_some_and(|fields| !fields.is_empty() && !fields.contains_key("status")).then_some(part)
}

struct Search<'a> {
    types: Types,
    part: &'a Value,
    document: usize,
    found: Vec<Candidate>,
    /// Whether the schema of some place has the outermost fields of the excerpt.
    knows_outer_fields: bool,
}

impl<'a> Search<'a> {
    fn run(objects: &[Value], part: &'a Value) -> Self {
        let mut search =
            Search { types: Types::default(), part, document: 0, found: Vec::new(), knows_outer_fields: false };
        for (document, object) in objects.iter().enumerate() {
            if part.get("kind").is_none_or(|kind| object["kind"] == *kind) {
                let text = |field: &str| object[field].as_str().unwrap_or("");
                let own = search.types.find_kind(text("apiVersion"), text("kind"), &[]);
                search.document = document;
                search.visit(object, own, "");
            }
        }
        search
    }

    fn visit(&mut self, value: &Value, own: Type, path: &str) {
        match value {
            Value::Array(items) => {
                for (number, item) in items.iter().enumerate() {
                    self.visit(item, self.types.find_item(own), &format!("{path}/{number}"));
                }
            }
            Value::Object(fields) => {
                // Without a schema, as among labels, only a field that is there shows the place.
                let shared = count_shared(value, self.part);
                let is_other_item = self.part.get("name").is_some_and(|name| value["name"] != *name);
                let can_have = if self.types.lists_fields(own) { self.fits(self.part, own) } else { shared > 0 };
                if can_have && !is_other_item {
                    self.found.push(Candidate { document: self.document, path: path.to_owned(), shared });
                }
                self.knows_outer_fields |= !is_other_item && self.has_outer_fields(own);
                for (name, field) in fields {
                    let inner = self.types.find_field(own, name).unwrap_or(Type::ANY);
                    self.visit(field, inner, &format!("{path}/{}", name.replace('~', "~0").replace('/', "~1")));
                }
            }
            _ => {}
        }
    }

    fn has_outer_fields(&mut self, own: Type) -> bool {
        let Value::Object(fields) = self.part else { return false };
        self.types.lists_fields(own) && fields.keys().all(|name| self.types.find_field(own, name).is_some())
    }

    /// Whether a type has all the fields of a value.
    fn fits(&mut self, value: &Value, own: Type) -> bool {
        match value {
            Value::Array(items) => items.iter().all(|item| self.fits(item, self.types.find_item(own))),
            Value::Object(fields) => fields
                .iter()
                .all(|(name, field)| self.types.find_field(own, name).is_some_and(|inner| self.fits(field, inner))),
            _ => true,
        }
    }
}

/// The number of fields of `part` that `whole` has at the same path. An equal name counts twice.
fn count_shared(whole: &Value, part: &Value) -> usize {
    match (whole, part) {
        (Value::Object(whole), Value::Object(part)) => {
            let mut count = 0;
            for (name, new) in part {
                if let Some(old) = whole.get(name) {
                    count += 1 + usize::from(name == "name" && old == new) + count_shared(old, new);
                }
            }
            count
        }
        (Value::Array(whole), Value::Array(part)) => {
            part.iter().filter_map(|new| whole.iter().map(|old| count_shared(old, new)).max()).sum()
        }
        _ => 0,
    }
}

/// How many things `part` names that `whole` has at the same path, such as containers and variables.
fn count_shared_names(whole: &Value, part: &Value) -> usize {
    match (whole, part) {
        (Value::Object(whole), Value::Object(part)) => {
            let mut count = 0;
            for (field, new) in part {
                if let Some(old) = whole.get(field) {
                    count += usize::from(field == "name" && old == new) + count_shared_names(old, new);
                }
            }
            count
        }
        (Value::Array(whole), Value::Array(part)) => {
            part.iter().filter_map(|new| whole.iter().map(|old| count_shared_names(old, new)).max()).sum()
        }
        _ => 0,
    }
}

fn contains(whole: &Value, part: &Value) -> bool {
    match (whole, part) {
        (Value::Object(whole), Value::Object(part)) => {
            part.iter().all(|(name, new)| whole.get(name).is_some_and(|old| contains(old, new)))
        }
        (Value::Array(whole), Value::Array(part)) => {
            part.len() <= whole.len() && part.iter().all(|new| whole.iter().any(|old| contains(old, new)))
        }
        // Only an ellipsis stood below the field.
        (_, Value::Null) => true,
        _ => whole == part,
    }
}

/// Sets the fields of `part`. Those on the way to a container are shown for orientation, and keep what they have. So do
/// labels, and lists of named items such as `env`: an excerpt shows only the new entry.
fn merge(whole: &mut Value, part: &Value) {
    const PATH: [&str; 4] = ["jobTemplate", "metadata", "spec", "template"];
    const MAPS: [&str; 4] = ["annotations", "data", "labels", "stringData"];
    let (Some(whole), Some(part)) = (whole.as_object_mut(), part.as_object()) else { return };
    for (name, new) in part {
        match (whole.get_mut(name), new) {
            (Some(old), _) if PATH.contains(&name.as_str()) || new.is_null() => merge(old, new),
            (Some(Value::Object(old)), Value::Object(new)) if MAPS.contains(&name.as_str()) => old.extend(new.clone()),
            (Some(Value::Array(old)), Value::Array(new)) if name.to_lowercase().ends_with("containers") => {
                for container in new {
                    match old.iter_mut().find(|old| container.get("name").is_none_or(|name| old["name"] == *name)) {
                        Some(old) => merge(old, container),
                        None => old.push(container.clone()),
                    }
                }
            }
            (Some(Value::Array(old)), Value::Array(new)) if are_named(old) && are_named(new) => merge_by_name(old, new),
            _ => drop(whole.insert(name.clone(), new.clone())),
        }
    }
}

fn are_named(items: &[Value]) -> bool {
    !items.is_empty() && items.iter().all(|item| item["name"].is_string())
}

/// A new item replaces the old ones of its name. There may be several, as when a volume is mounted twice.
fn merge_by_name(old: &mut Vec<Value>, new: &[Value]) {
    let is_replaced = |item: &Value| new.iter().any(|it| it["name"] == item["name"]);
    let place = old.iter().position(is_replaced).unwrap_or(old.len());
    old.retain(|item| !is_replaced(item));
    old.splice(place..place, new.iter().cloned());
}

#[cfg(test)]
mod tests {
    use super::*;

    const POD: &str = "apiVersion: v1\nkind: Pod\nspec:\n  containers:\n  - image: a:1\n    name: a\n";
    const SIDECAR: &str = "  - image: b:1\n    name: b\n";

    #[test]
    fn an_excerpt_takes_its_only_place() {
        let changed = |excerpt: &str, text: String| assert_eq!(place_excerpt(POD, excerpt), Placement::Changed(text));
        changed("image: a:2", POD.replace("a:1", "a:2"));
        changed("- name: a\n  image: a:2", POD.replace("a:1", "a:2"));
        changed("containers:\n- name: a\n- name: b\n  image: b:1\n", format!("{POD}{SIDECAR}"));
        changed("...\nspec:\n  containers:\n  - name: a\n    tty: true\n    [...]\n", format!("{POD}    tty: true\n"));
        changed("hostNetwork: true", format!("{POD}  hostNetwork: true\n"));
    }

    #[test]
    fn a_new_entry_joins_the_old_ones() {
        let pod = |env: &str, labels: &str| {
            let spec = format!("{{containers: [{{name: a, env: [{env}]}}]}}");
            let text = format!("{{apiVersion: v1, kind: Pod, metadata: {{labels: {{{labels}}}}}, spec: {spec}}}");
            kubectl::yaml_text(&kubectl::yaml_documents(&text).unwrap()[0])
        };
        let old = pod("{name: A, value: a}, {name: B}", "app: web");
        for (excerpt, env, labels) in [
            ("env: [{name: C}]", "{name: A, value: a}, {name: B}, {name: C}", "app: web"),
            ("env: [{name: A, value: b}]", "{name: A, value: b}, {name: B}", "app: web"),
            ("labels: {tier: front}", "{name: A, value: a}, {name: B}", "app: web, tier: front"),
        ] {
            assert_eq!(place_excerpt(&old, excerpt), Placement::Changed(pod(env, labels)), "{excerpt}");
        }
    }

    #[test]
    fn only_a_name_decides_between_containers_or_for_the_template() {
        let containers = "[{name: a, env: [{name: A}], resources: {limits: {cpu: 1}}}, {name: b}]";
        let template = format!("{{metadata: {{labels: {{app: web}}}}, spec: {{containers: {containers}}}}}");
        let web =
            format!("apiVersion: apps/v1\nkind: Deployment\nmetadata: {{name: web}}\nspec: {{template: {template}}}");
        for excerpt in ["resources: {limits: {cpu: 2}}", "metadata: {labels: {tier: front}}", "env: [{name: B}]"] {
            assert_eq!(place_excerpt(&web, excerpt), Placement::Ambiguous, "{excerpt}");
        }
        for excerpt in ["env: [{name: A, value: a}]", "template: {metadata: {labels: {tier: front}}}"] {
            assert!(matches!(place_excerpt(&web, excerpt), Placement::Changed(_)), "{excerpt}");
        }
    }

    #[test]
    fn other_excerpts_change_nothing() {
        let two = format!("{POD}{SIDECAR}");
        assert_eq!(place_excerpt(&two, "image: a:2"), Placement::Ambiguous);
        assert_eq!(place_excerpt(&two, "image: b:1"), Placement::Quoted);
        assert_eq!(place_excerpt(POD, "spec:\n  type: NodePort"), Placement::UnknownField);
        let status = "status: {phase: Running}";
        for excerpt in ["replicas: 4", "- a", "kind: Service\nspec: {}", "a: [", status] {
            assert_eq!(place_excerpt(POD, excerpt), Placement::None, "{excerpt}");
        }
    }
}
