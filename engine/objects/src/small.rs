//! Small kinds in compact form: Namespace, ConfigMap, ServiceAccount, Lease.

use std::collections::BTreeMap;
use std::sync::Arc;

use k8s_openapi::api::core::v1 as api;

use super::condition::Condition;
use super::meta::{Name, ObjectMeta, same};
use kernel::Instant;

#[derive(Clone, PartialEq, Debug)]
pub struct Namespace {
    pub meta: ObjectMeta,
    /// Phase `Terminating`: its content is being deleted.
    pub terminating: bool,
    /// `spec.finalizers`: each must be removed before the namespace is deleted.
    pub finalizers: Arc<[Name]>,
    /// Conditions that report a hindered deletion.
    pub conditions: Arc<[Condition]>,
}

impl Namespace {
    /// The finalizer of the namespace controller, which every namespace has.
    pub const FINALIZER: &'static str = "kubernetes";

    /// An active namespace.
    pub fn new(meta: ObjectMeta) -> Self {
        let finalizers = Arc::new([Self::FINALIZER.into()]);
        Namespace { meta, terminating: false, finalizers, conditions: Arc::new([]) }
    }
}

#[derive(Clone, PartialEq, Debug)]
pub struct ConfigMap {
    pub meta: ObjectMeta,
    pub data: Arc<BTreeMap<String, String>>,
    /// Binary data in base64.
    pub binary: Arc<BTreeMap<String, String>>,
    pub immutable: bool,
}

#[derive(Clone, PartialEq, Debug)]
pub struct ServiceAccount {
    pub meta: ObjectMeta,
    /// Secrets, pull secrets and whether pods get a token, as the API has them, with empty metadata; `None` if nothing
    /// is set.
    pub options: Option<Arc<api::ServiceAccount>>,
}

impl ServiceAccount {
    /// An account without options.
    pub fn new(meta: ObjectMeta) -> Self {
        ServiceAccount { meta, options: None }
    }
}

/// A lease: a lock for leader election, or the heartbeat of a node.
#[derive(Clone, PartialEq, Debug)]
pub struct Lease {
    pub meta: ObjectMeta,
    /// `holderIdentity`
    pub holder: Name,
    /// Validity after a renewal. [s]
    pub duration_seconds: i32,
    /// `acquireTime`
    pub acquired: Option<Instant>,
    /// `renewTime`; [`Instant::START`] if it is missing.
    pub renewed: Instant,
    /// `leaseTransitions`: how often the holder changed.
    pub transitions: i32,
}

impl Lease {
    /// Whether it differs from `old` in no more than its time of renewal and its version.
    pub fn is_renewal_of(&self, old: &Lease) -> bool {
        let Lease { meta, holder, duration_seconds, acquired, transitions, renewed: _ } = self;
        same(holder, &old.holder)
            && (duration_seconds, acquired, transitions) == (&old.duration_seconds, &old.acquired, &old.transitions)
            && meta.equals_except_version(&old.meta)
    }
}
