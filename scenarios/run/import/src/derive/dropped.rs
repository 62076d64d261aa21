//! The objects of manifests that act on pods or requests in a real cluster, and not in a derived one.

use std::collections::BTreeSet;

use references::Manifest;
use serde_json::Value;

use super::expansion::{Custom, Expansion, is_deployed_hook};
use super::manifest::qualified;
use super::written_nodes::describe_node;
use super::{Options, Stage, stage};
use crate::definitions::is_routing;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Dropped {
    /// `shop:verticalpodautoscaler/web`
    pub object: String,
    pub group: String,
    pub cause: DropCause,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DropCause {
    /// Nothing stands in for the operator of a custom resource.
    Operator,
    Hook,
    /// A manifest that only edits a node.
    Node,
    /// A webhook or an APIService whose Service is not in the files.
    Callback,
}

impl Dropped {
    fn new(object: &Value, cause: DropCause) -> Self {
        Dropped { object: qualified(object), group: Manifest(object).group().to_owned(), cause }
    }
}

/// The custom resources and the hooks. A run shows only the first few, so those that may alter pods come first.
pub(super) fn list_dropped(expansion: &Expansion, options: &Options) -> Vec<Dropped> {
    let mut for_pods = Vec::new();
    let mut for_requests = Vec::new();
    for Custom { object, made, .. } in expansion.custom.iter().filter(|custom| !is_routing(&custom.object)) {
        let description = options.operators.of_object(object);
        if made.is_err() || description.is_some_and(|it| it.change_not_judged.is_some()) {
            for_pods.push(Dropped::new(object, DropCause::Operator));
        } else if description.is_some_and(|it| it.change_note.is_some()) {
            for_requests.push(Dropped::new(object, DropCause::Operator));
        }
    }

    let hooks = expansion.hooks.iter().filter(|hook| is_deployed_hook(hook));
    for_pods.into_iter().chain(for_requests).chain(hooks.map(|hook| Dropped::new(hook, DropCause::Hook))).collect()
}

pub(super) fn list_dropped_nodes(written: &[Value]) -> impl Iterator<Item = Dropped> {
    written.iter().filter(|node| describe_node(node).is_none()).map(|node| Dropped::new(node, DropCause::Node))
}

/// The callbacks among manifests, as they would be reported if they were dropped.
pub(super) fn name_callbacks(manifests: &[Value]) -> Vec<Dropped> {
    let callbacks = manifests.iter().filter(|manifest| stage(manifest) == Stage::Callbacks);
    callbacks.map(|callback| Dropped::new(callback, DropCause::Callback)).collect()
}

/// Those of the `written` callbacks that are not among the manifests any more.
pub(super) fn list_dropped_callbacks(written: &[Dropped], manifests: &[Value]) -> Vec<Dropped> {
    let kept = BTreeSet::from_iter(name_callbacks(manifests).into_iter().map(|callback| callback.object));
    written.iter().filter(|callback| !kept.contains(&callback.object)).cloned().collect()
}
