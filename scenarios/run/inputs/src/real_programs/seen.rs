//! What a recording keeps of the cluster's answers: the names of objects, and digests of their content.
//!
//! The digests leave out what differs if the same command is typed a moment later, as it is in a live site.

use std::collections::{BTreeMap, BTreeSet};

use api::{Answer, ApiCall, ApiVerb};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use sha2::{Digest, Sha256};

use super::format::Action;

/// Fields that depend on the moment.
const VOLATILE: [&str; 8] =
    ["at", "containerID", "managedFields", "resourceVersion", "terminatingReplicas", "time", "timeAdded", "uid"];
/// The same by the ends of their names.
const VOLATILE_ENDINGS: [&str; 5] = ["Time", "Timestamp", "edAt", "-time", "controller-uid"];
/// Fields whose values the cluster chooses.
const CHOSEN: [&str; 7] = ["clusterIP", "clusterIPs", "hostIP", "ip", "nodeName", "nodePort", "podIP"];
/// The beginning of the random name of a pod's token volume.
const TOKEN_VOLUME: &str = "kube-api-access-";
/// The content of an object that a watch reports as deleted.
pub(super) const DELETED: &str = "deleted";

/// An object as a program has received it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Seen {
    /// `pods/default/web`; the second one with a generated name is `pods/default/web-#2`.
    pub name: String,
    /// The digest of all but its status. Older recordings have no digests for the answer to a write.
    pub content: String,
    pub status: String,
    /// Its generated name, node and addresses. They are in no digest, and count only if the program repeats them.
    pub chosen: Vec<String>,
    /// Later requests may quote these two.
    pub version: String,
    pub uid: String,
}

/// Turns the answers to one program's requests into steps.
#[derive(Clone, Default)]
pub struct Answers {
    open: BTreeMap<u32, Open>,
    generated: Generated,
}

/// For each prefix, the numbers of the names that were generated from it.
type Generated = BTreeMap<String, BTreeMap<String, usize>>;

#[derive(Clone)]
struct Open {
    resource: String,
    verb: ApiVerb,
    is_answered: bool,
}

impl Answers {
    pub fn expect(&mut self, id: u32, call: &ApiCall) {
        self.open.insert(id, Open { resource: call.resource.to_string(), verb: call.verb, is_answered: false });
    }

    pub fn close(&mut self, id: u32) {
        self.open.remove(&id);
    }

    pub fn open(&self) -> impl Iterator<Item = u32> {
        self.open.keys().copied()
    }

    /// `None` for an answer that says nothing about the cluster.
    pub fn action(&mut self, id: u32, answer: &Answer) -> Option<Action> {
        let open = self.open.get_mut(&id)?;
        let is_first = !std::mem::replace(&mut open.is_answered, true);
        let failed = |code| Action::Answer { id, code, version: String::new(), objects: Vec::new() };

        match answer {
            Answer::Event { kind, .. } if kind == "BOOKMARK" => None,
            Answer::Event { kind, object, .. } => {
                let mut object = Seen::of(&open.resource, object, &mut self.generated);
                if kind == "DELETED" {
                    DELETED.clone_into(&mut object.content);
                    object.status.clear();
                }
                Some(Action::Event { id, object })
            }
            Answer::Ok { body, .. } if is_first => {
                let version = text(&body["metadata"]["resourceVersion"]);
                Some(Action::Answer { id, code: 200, version, objects: self.objects(id, body) })
            }
            Answer::Ok { body, .. } => {
                // No piece of an output replaces another, so each has a name of its own.
                let name = format!("the output of a container ({})", stable_digest(body.clone(), &mut Vec::new()));
                Some(Action::Event { id, object: Seen { name, ..Seen::default() } })
            }
            Answer::Err { status, .. } if is_first => Some(failed(status["code"].as_u64().unwrap_or(500))),
            _ => is_first.then(|| failed(0)),
        }
    }

    fn objects(&mut self, id: u32, body: &Value) -> Vec<Seen> {
        let Open { resource, verb, .. } = &self.open[&id];
        let mut seen = |object| Seen::of(resource, object, &mut self.generated);
        match verb {
            ApiVerb::Watch => Vec::new(),
            ApiVerb::List => {
                // `helm --wait` lists the pods of a workload at each of its events, in a race with its controller.
                let watches_workload = self.open.values().any(Open::watches_workload);
                let items = body["items"].as_array().into_iter().flatten();
                let kept = items.filter(|item| !watches_workload || item["metadata"]["ownerReferences"].is_null());
                kept.map(seen).collect()
            }
            // A token contains the time at which it was made.
            _ if body["kind"] == "TokenRequest" => vec![Seen { status: String::new(), ..seen(body) }],
            _ => vec![seen(body)],
        }
    }
}

impl Open {
    fn watches_workload(&self) -> bool {
        self.verb == ApiVerb::Watch && ["deployments", "replicasets", "statefulsets"].contains(&self.resource.as_str())
    }
}

impl Seen {
    fn of(resource: &str, object: &Value, generated: &mut Generated) -> Seen {
        let metadata = &object["metadata"];
        let mut content = object.clone();
        let mut chosen = Vec::new();

        let namespace = metadata["namespace"].as_str().map(|name| format!("{name}/")).unwrap_or_default();
        let name = match (metadata["name"].as_str(), metadata["generateName"].as_str()) {
            // The pod of a StatefulSet has a prefix, but its name is not random.
            (Some(name), Some(prefix)) if metadata["labels"]["statefulset.kubernetes.io/pod-name"] != name => {
                let prefix = format!("{resource}/{namespace}{prefix}");
                let numbers = generated.entry(prefix.clone()).or_default();
                let next = numbers.len() + 1;
                chosen.push(text(&content["metadata"]["name"].take()));
                format!("{prefix}#{}", numbers.entry(name.to_owned()).or_insert(next))
            }
            (Some(name), _) => format!("{resource}/{namespace}{name}"),
            (None, _) => "an answer".to_owned(),
        };

        // In the spec of a custom resource, a field like `startTime` is the user's. As a text, it is compared whole.
        let group = object["apiVersion"].as_str().and_then(|version| Some(version.split_once('/')?.0));
        if group.is_some_and(|group| group.contains('.') && !group.ends_with(".k8s.io")) {
            content["spec"] = content["spec"].to_string().into();
        }

        let status = content.as_object_mut().and_then(|fields| fields.remove("status"));
        Seen {
            name,
            content: stable_digest(content, &mut chosen),
            status: status.map(|status| stable_digest(status, &mut chosen)).unwrap_or_default(),
            chosen,
            version: text(&metadata["resourceVersion"]),
            uid: text(&metadata["uid"]),
        }
    }

    /// `repeated`: the chosen values that the program has printed, written or sent.
    pub(super) fn is_like(&self, recorded: &Seen, repeated: &BTreeSet<String>) -> bool {
        self.name == recorded.name
            && self.content == recorded.content
            && self.status == recorded.status
            && recorded.chosen.iter().all(|value| !repeated.contains(value) || self.chosen.contains(value))
    }
}

fn text(value: &Value) -> String {
    value.as_str().unwrap_or_default().to_owned()
}

fn stable_digest(mut value: Value, chosen: &mut Vec<String>) -> String {
    blank_volatile(&mut value, chosen);
    value.sort_all_objects();
    digest(value.to_string().as_bytes())
}

fn blank_volatile(value: &mut Value, chosen: &mut Vec<String>) {
    match value {
        Value::Array(items) => items.iter_mut().for_each(|item| blank_volatile(item, chosen)),
        Value::String(name) if name.starts_with(TOKEN_VOLUME) => chosen.push(std::mem::take(name)),
        Value::Object(fields) => {
            // The keys of a ConfigMap or a Secret are the user's.
            for (name, field) in fields.iter_mut().filter(|(name, _)| *name != "data") {
                if VOLATILE.contains(&name.as_str()) || VOLATILE_ENDINGS.iter().any(|end| name.ends_with(end)) {
                    *field = Value::Null;
                } else if CHOSEN.contains(&name.as_str()) && *field != "None" {
                    let value = field.take().to_string().trim_matches(['[', '"', ']']).to_owned();
                    chosen.extend((!chosen.contains(&value)).then_some(value));
                }
                blank_volatile(field, chosen);
            }
        }
        _ => {}
    }
}

/// The first 64 bits of SHA-256: it detects edits, not forgery.
pub fn digest(bytes: &[u8]) -> String {
    Sha256::digest(bytes)[..8].iter().map(|byte| format!("{byte:02x}")).collect()
}

/// The same for all encodings and line ends of a text, which a checkout may change.
pub fn file_digest(content: &[u8]) -> String {
    match import::text::decode(content) {
        Ok(text) => digest(text.as_bytes()),
        Err(_) => digest(content),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_time_in_a_spec_counts_only_for_a_custom_resource() {
        let content = |version: &str, time: &str| {
            let object = serde_json::json!({"apiVersion": version, "spec": {"renewTime": time}});
            Seen::of("leases", &object, &mut Generated::default()).content
        };
        assert_ne!(content("example.com/v1", "02:00"), content("example.com/v1", "03:00"));
        assert_eq!(content("coordination.k8s.io/v1", "02:00"), content("coordination.k8s.io/v1", "03:00"));
    }
}
