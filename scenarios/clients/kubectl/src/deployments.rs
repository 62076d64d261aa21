//! The ReplicaSets of a Deployment, for `describe` and `rollout`.

use api::json::{list, text};
use api::resources::Resource;
use api::selectors::selector;
use serde_json::Value;

use super::replay::{Session, Step};
use super::{ApiCall, ApiVerb, builder};

/// The ReplicaSets that a Deployment controls.
pub(crate) fn replica_sets(session: &mut Session, deployment: &Value) -> Step<Vec<Value>> {
    let uid = text(deployment, "/metadata/uid");
    let call = Resource::REPLICASETS.call(ApiVerb::List, Some(api::json::namespace(deployment)));
    let found = session.list(ApiCall { label_selector: Some(selector(deployment)), ..call })?;
    let owned = builder::items(&Resource::REPLICASETS, &found).filter(|set| {
        list(set, "/metadata/ownerReferences")
            .iter()
            .any(|owner| text(owner, "/uid") == uid && owner.get("controller") == Some(&Value::Bool(true)))
    });
    Ok(owned.collect())
}

/// The pod template without the label that distinguishes the ReplicaSets.
pub(crate) fn template_without_hash(object: &Value) -> Value {
    let mut template = object.pointer("/spec/template").cloned().unwrap_or_default();
    if let Some(labels) = template.pointer_mut("/metadata/labels").and_then(Value::as_object_mut) {
        labels.remove("pod-template-hash");
    }
    template
}
