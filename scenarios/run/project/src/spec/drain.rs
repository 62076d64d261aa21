//! Parses the options of `drain_nodes`, and the cluster's `eviction_order`.

use diagnostics::Diagnostic;
use kubectl::EvictionOrder;
use serde_json::{Map, Value};

use super::keys::{Key, key};
use super::{flag, known, text, time};
use crate::duration::Nanos;

const KEYS: &[Key] = &[
    key("timeout", "\"15m\"", "time after which the drain gives up"),
    key("force", "true", "whether it then deletes the remaining pods"),
    key("protected_by", "\"karpenter.sh/do-not-disrupt\"", "an annotation that keeps pods and nodes"),
];

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct DrainSpec {
    /// `None`: for as long as it makes progress.
    pub timeout: Option<Nanos>,
    /// Whether the pods that remain in the end are deleted.
    pub force: bool,
    /// The annotation with which pods and nodes refuse to be drained.
    pub protected_by: Option<String>,
    /// If given, only the pods that have this label are evicted.
    pub only_label: Option<&'static str>,
}

pub fn drain(value: &Value) -> Result<DrainSpec, Diagnostic> {
    let Value::Object(map) = value else {
        return Err(format!("the options of a drain must be a map like #{{ timeout: \"15m\" }}, not {value}").into());
    };
    known("a drain", map, KEYS)?;

    Ok(DrainSpec {
        timeout: map.get("timeout").map(|value| time("timeout", value)).transpose()?,
        force: flag(map, "force")?,
        protected_by: text(map, "protected_by")?.map(str::to_owned),
        only_label: None,
    })
}

pub fn eviction_order(cluster: &Map<String, Value>) -> Result<EvictionOrder, String> {
    match text(cluster, "eviction_order")? {
        None | Some("fixed") => Ok(EvictionOrder::Fixed),
        Some("random") => Ok(EvictionOrder::Random),
        Some(other) => Err(format!("`eviction_order` must be \"fixed\" or \"random\", not \"{other}\"")),
    }
}
