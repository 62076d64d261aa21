//! What happens to chosen objects, in the order of the writes, without times and nodes.

use std::collections::BTreeMap;
use std::sync::{Arc, LazyLock};

use regex::Regex;
use wavetank_engine::World;
use wavetank_engine::objects::pod::Phase;
use wavetank_engine::objects::selector::Selector;
use wavetank_engine::objects::{Kind, Object, json};

use crate::target::ALL_NAMESPACES;

/// The hash of a template, the minute of a CronJob's run, or the five random letters of `generateName`.
static GENERATED_PART: LazyLock<Regex> = LazyLock::new(|| {
    Regex::new(r"-(?:[b-df-hj-np-tv-xz2-9]{7,10}|[0-9]{8}|[b-df-hj-np-tv-xz2-9]{5})\b").expect("the pattern is valid")
});

#[derive(Clone, Debug)]
pub struct ChosenObjects {
    /// Kinds, each with a name if only one object is meant.
    pub objects: Vec<(Kind, Option<String>)>,
    pub namespace: String,
    pub selector: Selector,
}

#[derive(Clone, Debug)]
pub(super) struct ObjectTrace {
    chosen: ChosenObjects,
    /// The name in the trace and the last version of each object, by its key in etcd.
    known: BTreeMap<String, (String, Arc<Object>)>,
    /// How many objects with generated names there have been.
    generated: usize,
    pub text: String,
}

impl ChosenObjects {
    fn contains(&self, object: &Object) -> bool {
        let meta = object.meta();
        let is_named = |name: &Option<String>| name.as_deref().is_none_or(|name| name == &*meta.name);
        self.objects.iter().any(|(kind, name)| *kind == object.kind() && is_named(name))
            && (meta.namespace.is_empty() || self.namespace == ALL_NAMESPACES || *self.namespace == *meta.namespace)
            && self.selector.matches(&meta.labels)
    }
}

impl ObjectTrace {
    pub fn new(chosen: ChosenObjects, world: &World) -> Self {
        let mut known = BTreeMap::new();
        for object in chosen.objects.iter().flat_map(|(kind, _)| world.objects(*kind)) {
            known.insert(format!("{}{}", object.kind().key_prefix(), object.key()), (String::new(), object));
        }
        ObjectTrace { chosen, known, generated: 0, text: String::new() }
    }

    /// Handles a write; `None` is a deletion.
    pub fn changed(&mut self, path: &str, new: Option<&Arc<Object>>) {
        if new.is_some_and(|new| self.chosen.objects.iter().all(|(kind, _)| *kind != new.kind())) {
            return;
        }

        let (name, old) = self.known.remove(path).unzip();
        let mut name = name.unwrap_or_default();
        if let Some(object) = new.or(old.as_ref()).filter(|object| self.chosen.contains(object)) {
            for change in changes(old.as_deref(), new.map(|new| &**new)) {
                if name.is_empty() {
                    name = self.name(object);
                }
                self.text += &format!("{name} {change}\n");
            }
        }

        if let Some(new) = new {
            self.known.insert(path.to_owned(), (name, new.clone()));
        }
    }

    /// Generated names are masked later, so such objects are numbered in the order of their first line.
    fn name(&mut self, object: &Object) -> String {
        let meta = object.meta();
        let mut name = format!("{}/{}", object.kind().name().to_lowercase(), meta.name);
        if GENERATED_PART.is_match(&meta.name) {
            self.generated += 1;
            name += &format!("#{}", self.generated);
        }
        if self.chosen.namespace == ALL_NAMESPACES && !meta.namespace.is_empty() {
            name += &format!(" ({})", meta.namespace);
        }
        name
    }
}

fn changes(old: Option<&Object>, new: Option<&Object>) -> Vec<String> {
    let Some(new) = new else { return vec!["deleted".to_owned()] };
    let Some(old) = old else { return vec!["created".to_owned()] };
    if new.meta().deleting() {
        return Vec::from_iter((!old.meta().deleting()).then(|| "terminating".to_owned()));
    }

    let before = states(old);
    let mut changes = Vec::from_iter(states(new).into_iter().filter(|state| !before.contains(state)));
    let data = |object: &Object| json::to_json(object)["data"].take();
    if changes.is_empty() && new.as_pod().is_none() {
        let is_changed = old.meta().generation != new.meta().generation || data(old) != data(new);
        changes.extend(is_changed.then(|| "changed".to_owned()));
    }
    changes
}

fn states(object: &Object) -> Vec<String> {
    if let Some(pod) = object.as_pod() {
        let state = match pod.status.phase {
            Phase::Succeeded => "succeeded",
            Phase::Failed => "failed",
            _ if pod.ready() => "ready",
            _ => "not ready",
        };
        return vec![state.to_owned()];
    }

    let json = json::to_json(object);
    let conditions = json["status"]["conditions"].as_array().into_iter().flatten();
    let conditions = conditions.filter_map(|it| Some(format!("{}={}", it["type"].as_str()?, it["status"].as_str()?)));
    let replicas = json["spec"]["replicas"].as_i64().map(|replicas| format!("scaled to {replicas}"));
    let phase = json["status"]["phase"].as_str().map(str::to_owned);
    replicas.into_iter().chain(phase).chain(conditions).collect()
}
