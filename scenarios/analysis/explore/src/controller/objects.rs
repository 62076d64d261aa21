//! The final objects of a run without what differs between any two runs: UIDs, times, addresses and random names.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::LazyLock;

use base64::prelude::{BASE64_STANDARD, Engine};
use regex::{Captures, Regex};
use serde_json::Value;
use simulation::session::real_controllers::{FinalObject, TrialRecord};

/// Fields that the cluster sets, and that depend on how many steps a controller has needed, or on chance.
const BOOKKEEPING: [&str; 11] = [
    "metadata.annotations.deployment.kubernetes.io/revision",
    "metadata.annotations.deprecated.daemonset.template.generation",
    "metadata.annotations.kubectl.kubernetes.io/last-applied-configuration",
    "metadata.generation",
    "metadata.managedFields",
    "metadata.name",
    "metadata.resourceVersion",
    "metadata.uid",
    "spec.clusterIP",
    "spec.clusterIPs",
    "spec.nodeName",
];
const UID: &str = "[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}";
const TIME: &str = r"\d{4}-\d\d-\d\d[T ]\d\d:\d\d:\d\d(?:\.\d+)?(?:Z|[+-]\d\d:\d\d)?";
static VOLATILE: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(&format!("({UID})|({TIME})|kube-api-access-[a-z0-9]{{5}}")).expect("it is valid"));
static NAME: LazyLock<Regex> = LazyLock::new(|| Regex::new("[a-z0-9][-a-z0-9]*").expect("it is valid"));

/// By `secrets/default/login`. Objects with random names share one entry, such as `jobs/default/backup-*`.
pub(super) type Objects = BTreeMap<String, Group>;

#[derive(Clone, Debug, Default)]
pub(super) struct Group {
    pub count: usize,
    pub creations: usize,
    /// For each path, the sorted values of the objects.
    pub fields: BTreeMap<String, Vec<String>>,
    /// The UIDs and the unmasked values, which can be compared only within a run. Terminating objects are left out.
    pub uids: BTreeSet<String>,
    pub unmasked: BTreeMap<String, BTreeSet<String>>,
}

/// Which objects are compared, and which of their names are random.
#[derive(Clone)]
pub(super) struct Names {
    /// What built-in controllers make of these is left out: their number of steps may differ.
    resources: BTreeSet<String>,
    /// The objects that several runs without a fault have.
    fixed: BTreeSet<String>,
    /// The beginnings of the ids of the other objects: `configmaps/default/`.
    random: BTreeSet<String>,
}

/// `secrets/default/` and `login`
fn split_id(object: &FinalObject) -> (String, &str) {
    let metadata = &object.content["metadata"];
    let namespace = metadata["namespace"].as_str().map_or_else(String::new, |name| format!("{name}/"));
    (format!("{}/{namespace}", object.resource), metadata["name"].as_str().unwrap_or(""))
}

fn read_prefix(object: &FinalObject) -> Option<&str> {
    // The pod of a StatefulSet has a prefix, but its name is not random.
    if object.content["metadata"]["labels"]["statefulset.kubernetes.io/pod-name"].is_string() {
        return None;
    }
    object.content["metadata"]["generateName"].as_str().filter(|prefix| !prefix.is_empty())
}

impl Names {
    pub fn learn(records: &[TrialRecord]) -> Names {
        let mut counts: BTreeMap<(String, &str), usize> = BTreeMap::new();
        for record in records {
            let objects = record.before_steps.values().chain([&record.objects]).flatten();
            let ids: BTreeSet<_> = objects.filter(|it| read_prefix(it).is_none()).map(split_id).collect();
            ids.into_iter().for_each(|id| *counts.entry(id).or_default() += 1);
        }
        let (fixed, random): (Vec<_>, Vec<_>) = counts.into_iter().partition(|(_, count)| *count > 1);
        Names {
            resources: records.iter().flat_map(|record| record.resources.iter().cloned()).collect(),
            fixed: fixed.into_iter().map(|((place, name), _)| format!("{place}{name}")).collect(),
            random: random.into_iter().map(|((place, _), _)| place).collect(),
        }
    }

    pub fn with_resources_of(&self, record: &TrialRecord) -> Names {
        Names { resources: &self.resources | &record.resources, ..self.clone() }
    }

    pub fn with_pods(mut self) -> Names {
        self.resources.insert("pods".to_owned());
        self
    }

    /// The name of an object, with `*` for its random part.
    fn mask_name(&self, object: &FinalObject) -> String {
        let (place, name) = split_id(object);
        match read_prefix(object) {
            Some(prefix) => format!("{prefix}*"),
            None if self.random.contains(&place) && !self.fixed.contains(&format!("{place}{name}")) => "*".to_owned(),
            None => name.to_owned(),
        }
    }
}

pub(super) fn describe(all: &[FinalObject], names: &Names, ignored: &[Regex]) -> Objects {
    let mut masked = BTreeMap::new();
    let mut owners = BTreeMap::new();
    for object in all {
        let (_, name) = split_id(object);
        let mask = names.mask_name(object);
        owners.insert(object.content["metadata"]["uid"].as_str(), format!("<UID of {}/{mask}>", object.resource));
        masked.extend((mask != name).then_some((name, mask)));
    }
    let mask = |text: &str| {
        let named =
            NAME.replace_all(text, |name: &Captures<'_>| masked.get(&name[0]).map_or(&name[0], |it| it).to_owned());
        let replace = |found: &Captures<'_>| match (found.get(1), found.get(2)) {
            (Some(uid), _) => owners.get(&Some(uid.as_str())).map_or("<UID of no object>", |it| it).to_owned(),
            (_, Some(_)) => "<time>".to_owned(),
            _ => "kube-api-access-*".to_owned(),
        };
        VOLATILE.replace_all(&named, replace).into_owned()
    };

    let is_ignored = |text: &str| ignored.iter().any(|pattern| pattern.is_match(text));
    let mut objects = Objects::new();
    for object in all.iter().filter(|object| names.resources.contains(object.resource)) {
        let name = names.mask_name(object);
        let id = format!("{}{name}", split_id(object).0);
        if is_ignored(&id) {
            continue;
        }

        let mut fields = Vec::new();
        let has_own_status = object.is_custom || names.resources.contains(&format!("{}/status", object.resource));
        for (part, value) in object.content.as_object().into_iter().flatten() {
            if part != "status" || has_own_status {
                flatten(part.clone(), value, &mut fields);
            }
        }
        let group = objects.entry(id.clone()).or_default();
        group.count += 1;
        group.creations = if name.ends_with('*') { 0 } else { object.creations };
        let metadata = &object.content["metadata"];
        let is_alive = metadata["deletionTimestamp"].is_null();
        if is_alive {
            group.uids.insert(metadata["uid"].to_string());
        }
        for (path, value) in fields.into_iter().filter(|(path, _)| !is_ignored(&format!("{id} {path}"))) {
            let value = if object.resource == "secrets" && path.starts_with("data.") { decode(value) } else { value };
            let path = mask(&path);
            group.fields.entry(path.clone()).or_default().push(mask(&value));
            if is_alive {
                group.unmasked.entry(path).or_default().insert(value);
            }
        }
    }
    objects.values_mut().flat_map(|group| group.fields.values_mut()).for_each(|values| values.sort());
    objects
}

/// A password in a Secret is then equal to the same password elsewhere.
fn decode(value: String) -> String {
    BASE64_STANDARD.decode(&value).ok().and_then(|bytes| String::from_utf8(bytes).ok()).unwrap_or(value)
}

/// Items of a list go by their type or name, because the order of conditions or finalizers means nothing.
fn flatten(path: String, value: &Value, fields: &mut Vec<(String, String)>) {
    match value {
        _ if BOOKKEEPING.contains(&path.as_str()) => {}
        Value::Null => {}
        Value::Object(map) => map.iter().for_each(|(key, value)| flatten(format!("{path}.{key}"), value, fields)),
        Value::Array(items) => {
            for (place, item) in items.iter().enumerate() {
                let finalizer = item.as_str().filter(|_| path == "metadata.finalizers");
                let key = finalizer.or(item["name"].as_str()).or(item["type"].as_str());
                flatten(format!("{path}[{}]", key.map_or_else(|| place.to_string(), str::to_owned)), item, fields);
            }
        }
        Value::String(text) => fields.push((path, text.clone())),
        other => fields.push((path, other.to_string())),
    }
}
