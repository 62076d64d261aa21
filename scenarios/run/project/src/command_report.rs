//! What happened to a run of kubectl, as values. Rules read these, and never what kubectl has printed.

use std::collections::{BTreeMap, BTreeSet};

use kubectl::{Answer, ApiCall, ApiVerb, KubectlError, UndrainedNode};
use serde::Deserialize;
use serde_json::Value;
use wavetank_reports::account::{Refusal, Status};

use crate::target::{ALL_NAMESPACES, Target};

/// The API server's words before a field that it has dropped: `unknown field "spec.replica"`.
const UNKNOWN_FIELD: &str = "unknown field \"";
/// Its words before such fields, if it was asked to refuse them.
const STRICT: &str = "strict decoding error: ";

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct CommandReport {
    /// The requests that the API server has refused for good. Empty if the command has succeeded all the same.
    pub refusals: Vec<Refusal>,
    /// The API server's warnings, each once.
    pub warnings: Vec<String>,
    /// Empty if the command has succeeded, or was interrupted.
    pub errors: Vec<KubectlError>,
    /// Whether it was stopped, as by Ctrl-C.
    pub is_interrupted: bool,
    /// Whether the API server has accepted any request.
    pub has_accepted_request: bool,
    /// Whether one of those was no mere read.
    pub has_accepted_write: bool,
    /// Whether such a write has left an object other than the command had read it.
    pub has_changed_object: bool,
    /// Whether it has restarted a workload with available pods, or has changed its image.
    pub has_started_rollout: bool,
    /// Whether it has deleted or evicted a pod.
    pub has_removed_pod: bool,
    /// The lists with a label selector that were empty.
    pub empty_lists: Vec<Target>,
    /// The pods to which the NetworkPolicies and PodDisruptionBudgets apply that it has created.
    pub pod_selectors: Vec<Target>,
    /// The objects that it has written, if it has been asked to list them.
    pub changes: Option<Vec<ObjectChange>>,
    /// The resource versions of the objects that it has read.
    read_versions: BTreeSet<String>,
    /// The replicas of those objects, by UID.
    read_replicas: BTreeMap<String, u64>,
    has_removed_object: bool,
    /// Whether a request has got no response, because of a refused or broken connection or a timeout.
    has_lost_request: bool,
    has_reached_container: bool,
}

/// Why kubectl or etcdctl has failed.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum FailureCause {
    /// The command is wrong, or a healthy server has refused it.
    #[default]
    Command,
    /// What kubectl has run in a container has failed.
    Program,
    /// A wait or a drain has given up.
    Waiting,
    /// A server is missing that is no part of the control plane, such as that of a webhook.
    OtherServer,
    /// The API server or etcd is down, slow or full.
    ControlPlane,
}

/// A write that the API server has accepted.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ObjectChange {
    pub kind: ChangeKind,
    /// In the plural, without its group: `deployments`.
    pub resource: String,
    pub namespace: Option<String>,
    pub name: String,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ChangeKind {
    Created,
    Changed,
    Scaled,
    Deleted,
}

impl CommandReport {
    /// The fields that the API server has dropped with a warning: `spec.replica`.
    pub fn dropped_fields(&self) -> impl Iterator<Item = &str> {
        self.warnings.iter().filter_map(|warning| warning.strip_prefix(UNKNOWN_FIELD)?.strip_suffix('"'))
    }

    /// The API server's words for the unknown or repeated fields for which it has refused an object.
    pub fn refused_fields(&self) -> Option<&str> {
        self.refusals.iter().find_map(|refusal| Some(refusal.status.message.split_once(STRICT)?.1))
    }

    /// The nodes that a drain has given up on.
    pub fn undrained_nodes(&self) -> impl Iterator<Item = &UndrainedNode> {
        self.errors.iter().filter_map(|error| match error {
            KubectlError::Undrained(node) => Some(node),
            _ => None,
        })
    }

    /// Whether a manifest has a kind that the cluster does not serve.
    pub fn lacks_kind(&self) -> bool {
        self.errors.iter().any(|error| matches!(error, KubectlError::UnknownKind { .. }))
    }

    /// Has a meaning only if the command has failed.
    pub fn find_failure_cause(&self) -> FailureCause {
        let has_given_up = |error: &KubectlError| match error {
            KubectlError::Undrained(node) => node.errors.iter().all(|error| error.was_tried),
            other => *other == KubectlError::TimedOut,
        };
        let own = if self.has_lost_request {
            FailureCause::ControlPlane
        } else if self.errors.iter().any(has_given_up) {
            FailureCause::Waiting
        } else if self.has_reached_container {
            FailureCause::Program
        } else {
            FailureCause::Command
        };
        self.refusals.iter().map(find_refusal_cause).fold(own, FailureCause::max)
    }

    /// The objects that it has named, and that the API server has not found.
    pub fn list_missing(&self) -> impl Iterator<Item = Target> {
        self.refusals.iter().filter(|refusal| refusal.status.is_not_found()).filter_map(|refusal| {
            let resource = refusal.resource.split('/').next()?;
            let object = format!("{resource}/{}", refusal.name.as_ref()?);
            Some(Target { object, namespace: refusal.namespace.clone(), selector: None })
        })
    }

    pub fn note_answer(&mut self, call: &ApiCall, answer: &Answer) {
        match answer {
            Answer::Ok { warnings, body, .. } => {
                self.forget_earlier_refusal(call);
                self.has_accepted_request = true;
                self.has_reached_container |= matches!(call.subresource.as_deref(), Some("attach" | "exec" | "log"));
                if is_write(call) {
                    self.note_write(call, body);
                } else {
                    self.note_read(call, body);
                }
                self.has_removed_object |= removes_object(call);
                for warning in warnings {
                    if !self.warnings.contains(warning) {
                        self.warnings.push(warning.clone());
                    }
                }
            }
            Answer::Err { status, .. } => {
                // Without a code it is no response, but the reason why there is no connection.
                let Some(status) = Status::deserialize(status).ok().filter(|status| status.code != 0) else {
                    self.has_lost_request = true;
                    return;
                };
                // `delete` and `drain` ask for an object until it is gone.
                if status.is_not_found() && call.verb == ApiVerb::Get && self.has_removed_object {
                    return;
                }
                self.forget_earlier_refusal(call);
                self.refusals.push(refusal(call, status));
            }
            Answer::ConnectionRefused { .. } | Answer::Broken { .. } | Answer::Timeout { .. } => {
                self.has_lost_request = true;
            }
            _ => {}
        }
    }

    fn note_read(&mut self, call: &ApiCall, body: &Value) {
        for object in body["items"].as_array().map_or(std::slice::from_ref(body), Vec::as_slice) {
            self.read_versions.extend(object["metadata"]["resourceVersion"].as_str().map(str::to_owned));
            if let Some((uid, replicas)) = object["metadata"]["uid"].as_str().zip(object["spec"]["replicas"].as_u64()) {
                self.read_replicas.insert(uid.to_owned(), replicas);
            }
        }
        let is_empty = ["items", "rows"].iter().all(|list| body[list][0].is_null());
        if call.verb == ApiVerb::List && call.label_selector.is_some() && is_empty {
            let namespace = Some(call.namespace.clone().unwrap_or_else(|| ALL_NAMESPACES.to_owned()));
            self.empty_lists.push(Target {
                object: call.resource.clone(),
                namespace,
                selector: call.label_selector.clone(),
            });
        }
    }

    fn note_write(&mut self, call: &ApiCall, body: &Value) {
        self.has_accepted_write = true;
        let version = body["metadata"]["resourceVersion"].as_str();
        if !removes_object(call) && version.is_some_and(|version| self.read_versions.contains(version)) {
            // Without its last finalizer an object goes, and the answer has the version that it had.
            let metadata = &body["metadata"];
            self.has_changed_object |= metadata["deletionTimestamp"].is_string() && metadata["finalizers"].is_null();
            return;
        }
        // A scale to the same number gets a new version too, because it changes the managers. A Scale omits a zero.
        let before = body["metadata"]["uid"].as_str().and_then(|uid| self.read_replicas.get(uid));
        if body["kind"] == "Scale" && before == Some(&body["spec"]["replicas"].as_u64().unwrap_or(0)) {
            return;
        }
        self.has_changed_object = true;
        if let Some(changes) = &mut self.changes {
            changes.extend(read_change(call, body));
        }
        self.has_removed_pod |= removes_object(call) && call.resource == "pods";
        self.has_started_rollout |= starts_rollout(call, body);
        if call.verb == ApiVerb::Create {
            self.pod_selectors.extend(read_pod_selector(call, body));
        }
    }

    pub fn note_exit(&mut self, code: i32, errors: Vec<KubectlError>) {
        self.errors = errors;
        self.read_versions = BTreeSet::new();
        self.read_replicas = BTreeMap::new();
        if code == 0 {
            self.refusals = Vec::new();
        }
    }

    /// Only the last attempt counts: `apply` creates the object that it has not found, and repeats a patch after a
    /// conflict. Reading an object does not make up for a refused write.
    fn forget_earlier_refusal(&mut self, call: &ApiCall) {
        let name = object_name(call);
        let is_replaced = |earlier: &Refusal| {
            earlier.name.as_deref() == name
                && earlier.namespace == call.namespace
                && earlier.resource.split('/').next() == Some(&call.resource)
                && if is_write(call) { name.is_some() } else { earlier.verb == call.verb.as_str() }
        };
        if let Some(place) = self.refusals.iter().rposition(is_replaced) {
            self.refusals.remove(place);
        }
    }
}

/// The API server passes an error of etcd on with the code 500 and no reason.
fn find_refusal_cause(refusal: &Refusal) -> FailureCause {
    match (refusal.status.code, refusal.status.reason.as_str()) {
        (_, "InternalError" | "ServiceUnavailable") => FailureCause::OtherServer,
        // A PodDisruptionBudget refuses an eviction with this code too.
        (429, _) if refusal.resource == "pods/eviction" => FailureCause::Command,
        (429 | 500 | 504, _) => FailureCause::ControlPlane,
        _ => FailureCause::Command,
    }
}

fn is_write(call: &ApiCall) -> bool {
    !matches!(call.verb, ApiVerb::Get | ApiVerb::List | ApiVerb::Watch)
}

/// `None` for a write that stores nothing, such as a dry run, a review or the request for a token.
fn read_change(call: &ApiCall, body: &Value) -> Option<ObjectChange> {
    let kind = match (call.verb, call.subresource.as_deref()) {
        _ if call.dry_run => return None,
        _ if removes_object(call) => ChangeKind::Deleted,
        (ApiVerb::Create, None) if body["metadata"]["uid"].is_string() => ChangeKind::Created,
        (ApiVerb::Create, _) => return None,
        (_, Some("scale")) => ChangeKind::Scaled,
        _ => ChangeKind::Changed,
    };
    let name = call.name.as_deref().or(body["metadata"]["name"].as_str())?.to_owned();
    Some(ObjectChange { kind, resource: call.resource.clone(), namespace: call.namespace.clone(), name })
}

/// Other changes of a template are often part of a script's setup.
fn starts_rollout(call: &ApiCall, workload: &Value) -> bool {
    let Some(patch) = &call.body else { return false };
    let template = &patch["spec"]["template"];
    let is_restart = template["metadata"]["annotations"]["kubectl.kubernetes.io/restartedAt"].is_string();
    let has_image = template["spec"]["containers"].as_array().into_iter().flatten().any(|it| it["image"].is_string());
    let has_pods = ["availableReplicas", "numberAvailable"].iter().any(|it| workload["status"][it].as_i64() > Some(0));
    let is_unseen = workload["status"]["observedGeneration"].as_i64() < workload["metadata"]["generation"].as_i64();
    (is_restart || has_image) && has_pods && is_unseen
}

fn read_pod_selector(call: &ApiCall, object: &Value) -> Option<Target> {
    let field = match call.resource.as_str() {
        "networkpolicies" => "podSelector",
        "poddisruptionbudgets" => "selector",
        _ => return None,
    };
    let labels = object["spec"][field]["matchLabels"].as_object()?;
    let labels = Vec::from_iter(labels.iter().filter_map(|(key, value)| Some(format!("{key}={}", value.as_str()?))));
    let selector = (!labels.is_empty()).then(|| labels.join(","))?;
    Some(Target { object: "pods".to_owned(), namespace: call.namespace.clone(), selector: Some(selector) })
}

fn removes_object(call: &ApiCall) -> bool {
    call.verb == ApiVerb::Delete || call.subresource.as_deref() == Some("eviction")
}

/// A request that creates an object has the name only in its body.
fn object_name(call: &ApiCall) -> Option<&str> {
    call.name.as_deref().or_else(|| call.body.as_ref()?["metadata"]["name"].as_str())
}

fn refusal(call: &ApiCall, status: Status) -> Refusal {
    let mut refusal = Refusal::default();
    refusal.verb = call.verb.as_str().to_owned();
    refusal.resource = match &call.subresource {
        Some(subresource) => format!("{}/{subresource}", call.resource),
        None => call.resource.clone(),
    };
    refusal.namespace.clone_from(&call.namespace);
    refusal.name = object_name(call).map(str::to_owned);
    refusal.status = status;
    refusal
}
