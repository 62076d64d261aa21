//! An object that a command works on.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/cli-runtime/pkg/resource/visitor.go (`Info`).

use api::json::{name, namespace};
use api::resources::Resource;
use serde_json::Value;

use super::{ApiCall, ApiVerb};

#[derive(Clone, Debug)]
pub(crate) struct Info {
    pub resource: Resource,
    pub namespace: Option<String>,
    pub name: String,
    /// From the server or from the manifest.
    pub object: Value,
    /// Name of the manifest file; empty without one.
    pub source: String,
}

impl Info {
    pub fn of(resource: Resource, object: Value, source: &str) -> Info {
        let namespace = Some(namespace(&object).to_string()).filter(|n| resource.namespaced && !n.is_empty());
        Info { resource, namespace, name: name(&object).into(), source: source.into(), object }
    }

    /// `deployment.apps/web`
    pub fn full_name(&self) -> String {
        format!("{}/{}", self.resource.kind_group(), self.name)
    }

    /// A request for this object.
    pub fn call(&self, verb: ApiVerb) -> ApiCall {
        ApiCall { name: Some(self.name.clone()), ..self.resource.call(verb, self.namespace.as_deref()) }
    }
}
