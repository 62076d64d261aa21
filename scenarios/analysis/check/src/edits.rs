//! The fields that a change edits, in words and with their lines; and the change without some of them.

use std::collections::{BTreeMap, BTreeSet};

use change::Change;
use change::manifest::subject;
use objects::promotion::Promotion;
use references::{Field, FieldPath, Manifest, Step};
use serde::Serialize;
use serde_json::Value;
use simulation::findings::change::to_object_id;
use verdict::Subject;

use crate::changed_lines::{ChangedLines, Clues};
use crate::places::{Place, Places};

/// The values below these keys may be secret, so a report only says that they have changed.
const PRIVATE: [&str; 11] = [
    "data",
    "stringData",
    "binaryData",
    "env",
    "command",
    "args",
    "annotations",
    "httpHeaders",
    "headers",
    "queryParams",
    "requestHeaderModifier",
];
/// The kinds whose other fields are known to be no secrets.
const QUOTED: [&str; 9] = [
    "Deployment",
    "StatefulSet",
    "DaemonSet",
    "Service",
    "Ingress",
    "HTTPRoute",
    "NetworkPolicy",
    "PodDisruptionBudget",
    "HorizontalPodAutoscaler",
];
/// A longer value is not quoted. [characters]
const MAX_VALUE: usize = 60;
/// So many words of a long value are enough to find its line.
const MAX_WORDS: usize = 8;

#[derive(Clone, Debug, Serialize)]
pub struct Edit {
    pub object: Subject,
    /// ``sets `spec.replicas` of deployment/web from 3 to 1``
    pub text: String,
    #[serde(flatten)]
    pub place: Option<Place>,
}

/// A field that differs, with its values before and after the change. A missing one is `null`.
#[derive(Clone)]
pub(crate) struct Difference<'a> {
    pub who: Subject,
    /// Empty for the whole object.
    pub path: FieldPath,
    pub values: [&'a Value; 2],
}

/// `objects` are those that the change really writes or deletes.
pub(crate) fn list_differences<'a>(change: &'a Change, objects: &BTreeSet<Subject>) -> Vec<Difference<'a>> {
    let mut versions = BTreeMap::new();
    let old = change.base.iter().chain(&change.deleted).filter(|manifest| !Manifest(manifest).is_assumed());
    for (side, manifest) in old.map(|it| (0, it)).chain(change.manifests.iter().map(|it| (1, it))) {
        versions.entry(subject(manifest)).or_insert([&Value::Null; 2])[side] = manifest;
    }

    let mut all = Vec::new();
    for (who, values) in versions.into_iter().filter(|(who, _)| objects.contains(who)) {
        Difference { who, path: FieldPath::default(), values }.split_into(&mut all);
    }
    all
}

impl<'a> Difference<'a> {
    fn split_into(self, all: &mut Vec<Difference<'a>>) {
        match self.values {
            [old, new] if old == new => {}
            [Value::Object(old), Value::Object(new)] => {
                for key in BTreeSet::from_iter(old.keys().chain(new.keys())) {
                    self.descend(Step::Key(key.clone())).split_into(all);
                }
            }
            [Value::Array(old), Value::Array(new)] if old.len() == new.len() => {
                for index in 0..old.len() {
                    self.descend(Step::Index(index)).split_into(all);
                }
            }
            _ => all.push(self),
        }
    }

    fn descend(&self, step: Step) -> Self {
        let values = self.values.map(|value| match &step {
            Step::Key(key) => &value[key],
            Step::Index(index) => &value[index],
        });
        Difference { who: self.who.clone(), path: FieldPath([&self.path.0[..], &[step]].concat()), values }
    }

    /// Nearly every commit has a new image or a new version label.
    pub fn is_routine(&self) -> bool {
        self.path.list_keys().iter().any(|key| ["image", "metadata"].contains(key))
    }

    pub fn adds_object(&self) -> bool {
        self.path.0.is_empty() && self.values[0].is_null()
    }

    /// Takes this difference out of a change.
    pub fn undo_in(&self, change: &mut Change) {
        let [old, _] = self.values;
        let is_own = |manifest: &Value| Manifest(manifest).id() == to_object_id(&self.who);
        let Some((last, steps)) = self.path.0.split_last() else {
            change.deleted.retain(|manifest| !is_own(manifest));
            change.manifests.retain(|manifest| !is_own(manifest));
            change.manifests.extend(change.base.iter().filter(|manifest| is_own(manifest)).cloned());
            return;
        };

        let manifest = change.manifests.iter_mut().rfind(|it| is_own(it)).expect("an edited object has a manifest");
        match (steps.iter().fold(manifest, enter_field), last) {
            (Value::Object(fields), Step::Key(key)) if old.is_null() => fields.retain(|own, _| own != key),
            (parent, _) => *enter_field(parent, last) = old.clone(),
        }
    }

    pub fn describe(&self, places: &Places, lines: &ChangedLines<'_>) -> Edit {
        let who = &self.who;
        let keys = self.path.list_keys();
        if keys.last() == Some(&Promotion::ANNOTATION) {
            let clues = Clues { keys: vec!["spec", "strategy"], ..Clues::default() };
            return Edit::locate(who, format!("edits {}", name_field(who, &clues.keys)), clues, places, lines);
        }
        let is_private = keys.iter().any(|key| PRIVATE.contains(key)) || !QUOTED.contains(&&*who.kind);
        let quote = |value: &Value| {
            let text = value.to_string();
            let is_plain = !value.is_object() && !value.is_array() && !is_private && text.len() <= MAX_VALUE;
            is_plain.then(|| text.trim_matches('"').to_owned())
        };
        let field = name_field(who, &keys);
        let text = match (self.values, self.values.map(quote)) {
            ([_, Value::Null], _) => format!("removes {field}"),
            ([Value::Null, _], [_, Some(new)]) => format!("sets {field} to {new}"),
            ([Value::Null, _], _) => format!("adds {field}"),
            (_, [Some(old), Some(new)]) => format!("sets {field} from {old} to {new}"),
            _ => format!("edits {field}"),
        };
        Edit::locate(who, text, self.list_clues(), places, lines)
    }

    fn list_clues(&self) -> Clues<'_> {
        if self.path.0.is_empty() {
            let values = self.values.map(|side| Vec::from_iter((!side.is_null()).then(|| self.who.name.clone())));
            return Clues { keys: vec!["metadata", "name"], values, ..Clues::default() };
        }
        let keys = self.path.list_keys();
        let [old, new] = match self.values {
            // A block that is added or removed begins at its key.
            [Value::Null, Value::Object(_) | Value::Array(_)] | [Value::Object(_) | Value::Array(_), Value::Null] => {
                return Clues { keys, ..Clues::default() };
            }
            values => values.map(|value| list_words(Field(value))),
        };
        let values = [old.difference(&new), new.difference(&old)].map(|own| own.take(MAX_WORDS).cloned().collect());
        Clues { keys, values, ..Clues::default() }
    }
}

impl Edit {
    /// Without the files of a base, the line is that of the field.
    pub(crate) fn locate(
        who: &Subject,
        text: String,
        clues: Clues<'_>,
        places: &Places,
        lines: &ChangedLines<'_>,
    ) -> Edit {
        let clues = Clues { origins: places.find_origins(who), object_name: &who.name, ..clues };
        let place = lines.find(&clues).map(|(file, line)| Place::new(file, line));
        Edit { object: who.clone(), text, place: place.or_else(|| places.of_nearest(who, &clues.keys)) }
    }
}

/// `` `spec.replicas` of deployment/web``
pub(crate) fn name_field(who: &Subject, keys: &[&str]) -> String {
    match keys.join(".").trim_start_matches("spec.template.spec.") {
        "" => who.to_string(),
        field => format!("`{field}` of {who}"),
    }
}

fn enter_field<'v>(value: &'v mut Value, step: &Step) -> &'v mut Value {
    match step {
        Step::Key(key) => &mut value[key],
        Step::Index(index) => &mut value[index],
    }
}

/// The parts of a value that may stand alone in a file, such as the tag of an image.
fn list_words(field: Field<'_>) -> BTreeSet<String> {
    match field.0 {
        Value::Null => BTreeSet::new(),
        Value::String(text) => text.split([' ', '\n', ':', '/', '=', '@']).map(str::to_owned).collect(),
        Value::Bool(_) | Value::Number(_) => [field.0.to_string()].into(),
        _ => field.items().chain(field.entries().map(|(_, inner)| inner)).flat_map(list_words).collect(),
    }
}
