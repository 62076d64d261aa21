//! Turns what a cluster shows into facts, in the form of the recordings: free of generated names, times and UIDs.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use regex::{Captures, Regex};
use serde_json::{Map, Value, json};

use super::play::Seen;
use super::recording::Sequence;
use super::text::{Rewrites, pattern, spell_json};

/// Objects with the same masked name share their keys, so a value is a sorted list of JSON texts.
pub type Facts = BTreeMap<String, Vec<String>>;

static MASKS: LazyLock<Rewrites> = LazyLock::new(|| {
    Rewrites::new(&[
        (r"lab-\d+-[ab]", "lab"),
        (r"(LIVE|MERGED)-\d+", "$1"),
        (r"127\.0\.0\.1:\d+", "SERVER"),
        (r"\d{4}-\d\d-\d\d [\d:.]+ \+0000( UTC)?", "TIME"),
        (r#"((?:resourceVersion|Resource Version)\\*"?: *\\*"?)\d+"#, "${1}0"),
        (r"[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}", "UID"),
        (r"\d{4}-\d\d-\d\dT[\d:.]+(Z|\+00:00)|[A-Za-z]{3}, \d\d [A-Za-z]{3} \d{4} [\d:]{8} \+0000", "TIME"),
        (r"\b10(\.\d+){3}\b", "IP"),
        // This is the range of node ports.
        (r"\b3[012]\d{3}\b", "30000"),
        (r"-[bcdfghjklmnpqrstvwxz24-9]{5}\b", "-*"),
    ])
});
static PLACES: LazyLock<Rewrites> = LazyLock::new(|| Rewrites::new(&[(r"worker-\d", "NODE"), ("zone-[abc]", "ZONE")]));
static HASH: LazyLock<Regex> = LazyLock::new(|| Regex::new(r"\b[4-9bcdf]{7,10}\b").unwrap());

/// Reads the steps of one run, in order.
pub struct FactReader {
    /// The hashes of templates change with Kubernetes' version, so they are numbered in the order of their appearance.
    hashes: Vec<String>,
    hides_places: bool,
}

impl FactReader {
    pub fn new(sequence: &Sequence) -> Self {
        // Chance places no pod in the sequences about nodes.
        FactReader { hashes: Vec::new(), hides_places: !sequence.has_topic("nodes") }
    }

    pub fn read(&mut self, mut seen: Seen) -> Facts {
        self.learn_hashes(&seen.objects);
        for object in &mut seen.objects {
            remove_unrecorded_fields(object);
        }
        let objects: Vec<Value> = serde_json::from_str(&self.mask(&spell_json(&seen.objects.into()))).unwrap();

        let mut facts = Facts::new();
        for object in objects {
            if object["kind"] == "Event" {
                facts.insert(name_event(&object), vec!["true".to_string()]);
                continue;
            }
            let subject = name_object(&object);
            add_fact(&mut facts, format!("{subject} exists"), &json!(true));
            add_fields(&mut facts, format!("{subject} "), object);
        }
        if let Some(answer) = seen.answer {
            let parts = [("code", answer.code.to_string()), ("stdout", answer.stdout), ("stderr", answer.stderr)];
            for (part, text) in parts {
                add_fact(&mut facts, format!("command {part}"), &self.mask(&text).into());
            }
        }
        facts
    }

    fn learn_hashes(&mut self, objects: &[Value]) {
        let revisions = objects.iter().filter(|it| it["kind"] == "ReplicaSet" || it["kind"] == "ControllerRevision");
        let mut names: Vec<&str> = revisions.map(|it| as_text(&it["metadata"]["name"])).collect();
        names.sort();
        for name in names {
            if let Some(hash) = HASH.find(name)
                && !self.hashes.iter().any(|it| it == hash.as_str())
            {
                self.hashes.push(hash.as_str().to_string());
            }
        }
    }

    fn mask(&self, text: &str) -> String {
        let mut text = MASKS.apply(text);
        if self.hides_places {
            text = PLACES.apply(&text);
        }
        let number = |hash: &Captures| match self.hashes.iter().position(|it| *it == hash[0]) {
            Some(index) => format!("H{}", index + 1),
            None => "H?".to_string(),
        };
        HASH.replace_all(&text, number).into_owned()
    }
}

fn as_text(value: &Value) -> &str {
    value.as_str().unwrap_or("")
}

fn name_object(object: &Value) -> String {
    let name = format!("{}/{}", as_text(&object["kind"]), as_text(&object["metadata"]["name"]));
    match object["metadata"]["namespace"].as_str() {
        None | Some("lab") => name,
        Some(namespace) => format!("{name}@{namespace}"),
    }
}

fn name_event(event: &Value) -> String {
    let about = &event["involvedObject"];
    let source = match as_text(&event["reportingComponent"]) {
        "" => as_text(&event["source"]["component"]),
        component => component,
    };
    format!(
        "Event {}/{} {source} {} {}: {}",
        as_text(&about["kind"]),
        as_text(&about["name"]),
        as_text(&event["type"]),
        as_text(&event["reason"]),
        as_text(&event["message"]).trim_start_matches("(combined from similar events): "),
    )
}

/// The recorder dropped what depends on races, and what only a real kubelet could say.
fn remove_unrecorded_fields(object: &mut Value) {
    let metadata = object["metadata"].as_object_mut().unwrap();
    metadata.remove("resourceVersion");
    if let Some(Value::Array(managers)) = metadata.remove("managedFields") {
        for entry in managers.iter().filter(|it| pattern!("^(kubectl|before-first)").is_match(as_text(&it["manager"])))
        {
            let parts = [&entry["manager"], &entry["operation"], &entry["subresource"]];
            let key = Vec::from_iter(parts.into_iter().filter_map(Value::as_str)).join("-");
            let fields = spell_json(&entry["fieldsV1"]).replace(['"', '\\'], "");
            object["metadata"]["managedFields"][key] = format!("{} {fields}", as_text(&entry["apiVersion"])).into();
        }
    }

    if object["kind"] == "Node" {
        object.as_object_mut().unwrap().remove("status");
    }
    if object["kind"] == "Pod" {
        let status = &object["status"];
        let mut conditions = Vec::new();
        for condition in status["conditions"].as_array().into_iter().flatten() {
            match as_text(&condition["type"]) {
                "Ready" => conditions.push(json!({"type": "Ready", "status": condition["status"]})),
                "PodScheduled" | "DisruptionTarget" => conditions.push(condition.clone()),
                _ => {}
            }
        }
        conditions.sort_by_key(|it| it["type"].to_string());
        object["status"] = json!({"phase": status["phase"], "qosClass": status["qosClass"], "conditions": conditions});
    }
}

/// Adds a fact for each leaf. A list is one leaf, unless it holds conditions, containers or subsets.
fn add_fields(facts: &mut Facts, key: String, value: Value) {
    match value {
        Value::Object(fields) if !fields.is_empty() => {
            for (name, field) in fields {
                add_fields(facts, format!("{key}.{name}"), field);
            }
        }
        Value::Array(conditions) if key.ends_with(".status.conditions") => {
            add_fact(facts, format!("{key}.order"), &conditions.iter().map(|it| it["type"].clone()).collect());
            let mut by_type = Map::new();
            for mut condition in conditions {
                let name = condition.as_object_mut().unwrap().remove("type").unwrap();
                by_type.insert(as_text(&name).to_string(), condition);
            }
            add_fields(facts, key, by_type.into());
        }
        Value::Array(mut items) if pattern!(r"\.(endpoints|addresses|notReadyAddresses)$").is_match(&key) => {
            items.sort_by_cached_key(spell_json);
            add_fact(facts, key, &items.into());
        }
        Value::Array(mut items) if !items.is_empty() && pattern!(r"\.(containers|subsets)$").is_match(&key) => {
            items.sort_by_cached_key(|it| spell_json(&it["ports"]));
            for (index, item) in items.into_iter().enumerate() {
                add_fields(facts, format!("{key}.{index}"), item);
            }
        }
        leaf => add_fact(facts, key, &leaf),
    }
}

fn add_fact(facts: &mut Facts, key: String, value: &Value) {
    let values = facts.entry(key).or_default();
    values.push(spell_json(value));
    values.sort();
}
