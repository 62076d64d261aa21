//! A request as a client makes it, before its connection has numbered it, and its result.

use std::sync::Arc;

use crate::request::{Answer, Body, DeleteOptions, ListOptions, Patch, Subresource, Verb};
use kernel::Instant;
use objects::patch::PatchType;
use objects::selector::Selector;
use objects::status::Status;
use objects::volume::Claim;
use objects::volume_expansion::Mark;
use objects::{Key, Kind, Name, Object};

/// A request without a number.
#[derive(Clone, Debug)]
pub struct Call {
    pub verb: Verb,
    pub kind: Kind,
    pub subresource: Subresource,
    /// The object; the name is empty for lists, watches and generated names.
    pub key: Key,
    pub body: Body,
}

impl Call {
    #[inline]
    fn new(verb: Verb, kind: Kind, key: Key, body: Body) -> Self {
        Call { verb, kind, subresource: Subresource::None, key, body }
    }

    /// The same call for a subresource.
    pub fn of(mut self, subresource: Subresource) -> Self {
        self.subresource = subresource;
        self
    }

    pub fn get(kind: Kind, key: Key) -> Self {
        Call::new(Verb::Get, kind, key, Body::None)
    }

    pub fn list(kind: Kind, namespace: &Name, options: ListOptions) -> Self {
        let key = Key { namespace: namespace.clone(), name: "".into() };
        Call::new(Verb::List, kind, key, Body::List(Box::new(options)))
    }

    /// LIST of `pods.metrics.k8s.io`.
    pub fn pod_metrics(namespace: &Name, labels: Selector) -> Self {
        let options = ListOptions { labels: Some(labels), ..ListOptions::default() };
        Call::list(Kind::Pod, namespace, options).of(Subresource::Metrics)
    }

    pub fn watch(kind: Kind, options: ListOptions) -> Self {
        Call::new(Verb::Watch, kind, Key::new("", ""), Body::List(Box::new(options)))
    }

    pub fn create(object: Object) -> Self {
        Call::create_shared(Arc::new(object))
    }

    /// The same for an object that the client keeps.
    pub(crate) fn create_shared(object: Arc<Object>) -> Self {
        Call::new(Verb::Create, object.kind(), object.key(), Body::Object(object))
    }

    #[inline]
    pub fn update(object: Object) -> Self {
        let kind = object.kind();
        let key = object.key();
        Call::new(Verb::Update, kind, key, Body::Object(Arc::new(object)))
    }

    pub fn update_status(object: Object) -> Self {
        Call::update(object).of(Subresource::Status)
    }

    pub fn patch(kind: Kind, key: Key, patch: Patch) -> Self {
        Call::new(Verb::Patch, kind, key, Body::Patch(patch))
    }

    /// Records a step of an expansion in the status of a claim.
    pub fn mark_expansion(claim: &Claim, mark: Mark, now: Instant) -> Self {
        let patch = Patch::Json(PatchType::Merge, Arc::new(mark.patch(claim, now)));
        Call::patch(Kind::PersistentVolumeClaim, claim.meta.key(), patch).of(Subresource::Status)
    }

    pub fn delete(kind: Kind, key: Key, options: DeleteOptions) -> Self {
        Call::new(Verb::Delete, kind, key, Body::Delete(options))
    }

    /// DELETE of a collection: all objects of a kind in a namespace.
    pub fn delete_collection(kind: Kind, namespace: &Name, options: DeleteOptions) -> Self {
        let key = Key { namespace: namespace.clone(), name: "".into() };
        Call::new(Verb::DeleteCollection, kind, key, Body::Delete(options))
    }

    /// POST of a pod's binding.
    pub fn bind(pod: Key, node: Name) -> Self {
        Call::new(Verb::Create, Kind::Pod, pod, Body::Binding { node }).of(Subresource::Binding)
    }
}

/// The result of a request.
pub type Outcome = Result<Answer, Status>;
