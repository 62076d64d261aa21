//! An API object in a script: its JSON, with shortcuts for common fields.
//!
//! Fields are converted when they are read, so that filtering a long list is cheap. A missing field is `()`, except at
//! the top level, where the shortcuts are: there an unknown name is an error.

pub(crate) mod shortcuts;

use std::sync::{Arc, OnceLock};

use rhai::{Dynamic, Map};
use serde_json::Value;
use simulation::hints::did_you_mean;
use wavetank_engine::objects::{Kind, Object as Stored, json};

use crate::convert::to_script;
use crate::errors::Problem;
use crate::work;

/// An object as it was stored when the script read it.
#[derive(Clone, Debug)]
pub struct Object {
    json: Arc<Json>,
    shape: Shape,
}

/// The object's JSON, created at the first access.
#[derive(Debug)]
struct Json {
    stored: Option<Arc<Stored>>,
    made: OnceLock<Value>,
}

/// Which shortcuts an object has.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Shape {
    Pod,
    Node,
    Workload,
    Other,
}

/// Shortcuts of every object, then those of pods, nodes and workloads: name and meaning.
pub const SHORTCUTS: [(&str, &[(&str, &str)]); 4] = [
    (
        "every object",
        &[
            ("name", "`metadata.name`"),
            ("namespace", "`metadata.namespace`, or `\"\"` if the object has no namespace"),
            ("labels", "`metadata.labels`, or `#{}` if the object has no labels"),
            ("deleting", "whether the object has a `deletionTimestamp`"),
        ],
    ),
    (
        "pods",
        &[
            ("node", "`spec.nodeName`, or `\"\"` while the pod is not scheduled"),
            ("phase", "`status.phase`"),
            ("ready", "whether the Ready condition is True"),
            ("restarts", "the total number of restarts of the pod's containers"),
            ("ip", "`status.podIP`, or `\"\"` if the pod has no address"),
        ],
    ),
    ("nodes", &[("ready", "whether the Ready condition is True"), ("unschedulable", "`spec.unschedulable`")]),
    (
        "deployments, replica sets, stateful sets",
        &[
            ("replicas", "`spec.replicas`"),
            ("current_replicas", "`status.replicas`"),
            ("ready_replicas", "`status.readyReplicas`"),
            ("available_replicas", "`status.availableReplicas`"),
            ("updated_replicas", "`status.updatedReplicas`"),
        ],
    ),
];

impl Object {
    /// Wraps an object listed under `resource` (plural or short name).
    #[cfg(test)]
    pub(crate) fn new(resource: &str, json: Value) -> Self {
        let kind = json["kind"].as_str().unwrap_or_default().to_lowercase();
        let shape = match (kind.as_str(), resource) {
            ("pod", _) | ("", "pods" | "pod" | "po") => Shape::Pod,
            ("node", _) | ("", "nodes" | "node" | "no") => Shape::Node,
            ("deployment" | "replicaset" | "statefulset", _) => Shape::Workload,
            ("", "deployments" | "deployment" | "deploy" | "replicasets" | "replicaset" | "rs") => Shape::Workload,
            ("", "statefulsets" | "statefulset" | "sts") => Shape::Workload,
            _ => Shape::Other,
        };
        Object { json: Arc::new(Json { stored: None, made: OnceLock::from(json) }), shape }
    }

    /// Wraps an object as the cluster holds it.
    pub fn stored(object: Arc<Stored>) -> Self {
        let shape = match object.kind() {
            Kind::Pod => Shape::Pod,
            Kind::Node => Shape::Node,
            Kind::Deployment | Kind::ReplicaSet | Kind::StatefulSet => Shape::Workload,
            _ => Shape::Other,
        };
        Object { json: Arc::new(Json { stored: Some(object), made: OnceLock::new() }), shape }
    }

    /// The object's JSON.
    pub fn json(&self) -> &Value {
        let stored = &self.json.stored;
        self.json.made.get_or_init(|| {
            work::count(|work| work.json += 1);
            stored.as_ref().map_or(Value::Null, |object| json::to_json(object))
        })
    }

    /// Whether both are the same version of the same object, without comparing what is in them.
    pub(super) fn is_same(&self, other: &Object) -> bool {
        match (&self.json.stored, &other.json.stored) {
            (Some(a), Some(b)) => Arc::ptr_eq(a, b),
            _ => Arc::ptr_eq(&self.json, &other.json),
        }
    }

    /// Whether this is the version that the cluster holds.
    pub(super) fn wraps(&self, stored: &Arc<Stored>) -> bool {
        self.json.stored.as_ref().is_some_and(|own| Arc::ptr_eq(own, stored))
    }

    /// The object as the cluster holds it; `None` if it was created from JSON.
    pub(super) fn as_stored(&self) -> Option<&Stored> {
        self.json.stored.as_deref()
    }

    /// The object with another value for a field of the top level, or for `labels` or `replicas`.
    pub fn with(&self, name: &str, value: Value) -> Result<Self, Problem> {
        let mut json = self.json().clone();
        match (self.shape, name) {
            (_, "labels") => json["metadata"]["labels"] = value,
            (Shape::Workload, "replicas") => json["spec"]["replicas"] = value,
            (_, name) if self.shortcuts().contains(&name) => {
                return Err(Problem::new(format!("`{name}` of an object is read-only"))
                    .hint("fields of its JSON can be changed: object.spec.replicas = 3"));
            }
            _ => json[name] = value,
        }
        Ok(Object { json: Arc::new(Json { stored: None, made: OnceLock::from(json) }), shape: self.shape })
    }

    /// `metadata.name`.
    pub fn name(&self) -> &str {
        self.as_stored().map_or_else(|| self.text("/metadata/name"), |object| &object.meta().name)
    }

    /// `metadata.namespace`, empty for an object without.
    pub fn namespace(&self) -> &str {
        self.as_stored().map_or_else(|| self.text("/metadata/namespace"), |object| &object.meta().namespace)
    }

    /// The status of a condition: its `status`, `reason` and `message`.
    pub fn condition(&self, kind: &str) -> Option<&Value> {
        wavetank_reports::history::wanted::find_condition(self.json(), kind)
    }

    /// Reads a shortcut or a field of the JSON's top level.
    pub fn field(&self, name: &str) -> Result<Dynamic, Problem> {
        if let Some(shortcut) = self.as_stored().and_then(|object| shortcuts::of(object, name)) {
            return Ok(shortcut);
        }
        let shortcut = match (self.shape, name) {
            (_, "name") => self.name().into(),
            (_, "namespace") => self.namespace().into(),
            (_, "labels") => self.json().pointer("/metadata/labels").map_or_else(|| Map::new().into(), to_script),
            (_, "deleting") => {
                self.json().pointer("/metadata/deletionTimestamp").is_some_and(|at| !at.is_null()).into()
            }
            (Shape::Pod, "node") => self.text("/spec/nodeName").into(),
            (Shape::Pod, "phase") => self.text("/status/phase").into(),
            (Shape::Pod, "ip") => self.text("/status/podIP").into(),
            (Shape::Pod, "restarts") => self.restarts().into(),
            (Shape::Pod | Shape::Node, "ready") => self.is_ready().into(),
            (Shape::Node, "unschedulable") => {
                self.json().pointer("/spec/unschedulable").and_then(Value::as_bool).unwrap_or(false).into()
            }
            (Shape::Workload, "replicas") => {
                self.json().pointer("/spec/replicas").map_or(Dynamic::from(1_i64), to_script)
            }
            (Shape::Workload, "current_replicas") => self.count("/status/replicas"),
            (Shape::Workload, "ready_replicas") => self.count("/status/readyReplicas"),
            (Shape::Workload, "available_replicas") => self.count("/status/availableReplicas"),
            (Shape::Workload, "updated_replicas") => self.count("/status/updatedReplicas"),
            _ => return self.top_level(name),
        };
        Ok(shortcut)
    }

    /// The whole object as a map.
    pub fn to_map(&self) -> Dynamic {
        to_script(self.json())
    }

    fn top_level(&self, name: &str) -> Result<Dynamic, Problem> {
        const USUAL: [&str; 6] = ["apiVersion", "kind", "metadata", "spec", "status", "data"];
        match self.json().get(name) {
            // An empty slice has `null` for its lists, and scripts count their items.
            Some(Value::Null) if self.json()["kind"] == "EndpointSlice" => Ok(rhai::Array::new().into()),
            Some(field) => Ok(to_script(field)),
            None if USUAL.contains(&name) => Ok(Dynamic::UNIT),
            None => {
                let mut known: Vec<&str> = self.shortcuts();
                known.extend(self.json().as_object().into_iter().flatten().map(|(name, _)| name.as_str()));
                let hint =
                    did_you_mean(name, known.iter().copied()).unwrap_or_else(|| format!("it has {}", known.join(", ")));
                Err(Problem::new(format!("this object has no field `{name}`")).hint(hint))
            }
        }
    }

    fn shortcuts(&self) -> Vec<&'static str> {
        let own = match self.shape {
            Shape::Pod => 1,
            Shape::Node => 2,
            Shape::Workload => 3,
            Shape::Other => 0,
        };
        let common = SHORTCUTS.first().map_or(&[][..], |(_, fields)| fields);
        let own = SHORTCUTS.get(own).filter(|_| own > 0).map_or(&[][..], |(_, fields)| fields);
        common.iter().chain(own).map(|(name, _)| *name).collect()
    }

    fn is_ready(&self) -> bool {
        self.condition("Ready").is_some_and(|ready| ready["status"] == "True")
    }

    fn restarts(&self) -> i64 {
        let statuses = self.json().pointer("/status/containerStatuses").and_then(Value::as_array);
        statuses.into_iter().flatten().filter_map(|status| status["restartCount"].as_i64()).sum()
    }

    fn text(&self, pointer: &str) -> &str {
        self.json().pointer(pointer).and_then(Value::as_str).unwrap_or_default()
    }

    fn count(&self, pointer: &str) -> Dynamic {
        self.json().pointer(pointer).and_then(Value::as_i64).unwrap_or(0).into()
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn pod() -> Object {
        let json = json!({"kind": "Pod", "metadata": {"name": "a", "deletionTimestamp": "x"},
            "spec": {"nodeName": "n1"}, "status": {"conditions": [{"type": "Ready", "status": "True"}],
            "containerStatuses": [{"restartCount": 2}, {"restartCount": 1}]}});
        Object::new("pods", json)
    }

    #[test]
    fn shortcuts_read_the_json() {
        let text = |name: &str| pod().field(name).unwrap().to_string();
        let values = ["name", "namespace", "node", "phase", "ready", "restarts", "deleting"].map(text);
        assert_eq!(values, ["a", "", "n1", "", "true", "3", "true"]);
        assert!(pod().field("data").unwrap().is_unit());
    }

    #[test]
    fn an_unknown_field_is_an_error_with_a_hint() {
        let problem = pod().field("raedy").unwrap_err();
        assert_eq!(problem.message, "this object has no field `raedy`");
        assert_eq!(problem.hint.as_deref(), Some("did you mean `ready`?"));
        assert!(Object::new("configmaps", json!({"kind": "ConfigMap"})).field("ready").is_err());
    }
}
