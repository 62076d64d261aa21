//! Objects stored as k8s-openapi types, behind an `Arc`: the kinds of which a cluster has few.
//!
//! What a hot path would otherwise compute repeatedly (selectors, the admitted template) is compiled once. Metadata is
//! compact, as for all objects. Kinds with a compact type of their own (pods, nodes, deployments, …) are in other
//! files.

use std::fmt::Debug;
use std::ops::Deref;
use std::sync::Arc;

use k8s_openapi::Metadata;
use k8s_openapi::api::core::v1::{self as core, PodSpec};
use k8s_openapi::api::{apps::v1 as apps, batch::v1 as batch, policy::v1 as policy};
use k8s_openapi::apimachinery::pkg::apis::meta::v1 as meta;
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::Value;

use super::Object;
use super::address_lists::{HasLists, Listed};
use super::compact;
use super::kind::Kind;
use super::labels;
use super::meta::ObjectMeta;
use super::pod::PodTemplate;
use super::selector::Selector;
use super::workload::ReplicaSetSpec;

/// Applies admission to the spec of a pod created from a template.
pub type Admit<'a> = &'a dyn Fn(&mut PodSpec);

/// An object stored as a k8s-openapi type.
#[derive(Clone, Debug)]
pub struct Resource<T: Api> {
    pub meta: ObjectMeta,
    /// The object with empty metadata.
    pub api: T::Held,
    /// Computed from `api`.
    pub compiled: Arc<T::Compiled>,
}

impl<T: Api> PartialEq for Resource<T> {
    fn eq(&self, other: &Self) -> bool {
        self.meta == other.meta && self.api.is_same(&other.api)
    }
}

/// A type that can be the content of a [`Resource`].
pub trait Api:
    Metadata<Ty = meta::ObjectMeta> + Clone + PartialEq + Debug + Default + Serialize + DeserializeOwned
{
    /// What is precomputed from the content.
    type Compiled: Compile<Self>;
    /// `Arc<Self>`, or for Endpoints and EndpointSlices [`Listed`].
    type Held: Holder<Self>;
    const KIND_OF: Kind;
    /// Whether `metadata.generation` counts changes of the spec.
    const GENERATION: bool;

    /// Whether both are equal except for their status.
    fn wants_the_same(&self, other: &Self) -> bool;
    /// The same for the content of two objects, which may be shared.
    fn holds_the_same(this: &Self::Held, other: &Self::Held) -> bool;
    /// Copies the status of `other`.
    fn adopt_status(this: &mut Self::Held, other: &Self::Held);
}

/// Shares the content of a resource between its versions.
pub trait Holder<T>: Deref<Target = T> + From<T> + Clone + Debug {
    fn is_same(&self, other: &Self) -> bool;
}

impl<T: PartialEq + Debug> Holder<T> for Arc<T> {
    fn is_same(&self, other: &Self) -> bool {
        super::pod::same(self, other)
    }
}

impl<T: HasLists> Holder<T> for Listed<T> {
    fn is_same(&self, other: &Self) -> bool {
        self == other
    }
}

/// Conversion between [`Object`] and [`Resource`].
pub trait Cast: Api {
    /// The object, if it is of this kind.
    fn cast(object: &Object) -> Option<&Resource<Self>>;
    fn wrap(resource: Resource<Self>) -> Object;
}

/// Values precomputed from the content of a resource.
pub trait Compile<T>: Clone + Debug + Sized {
    fn compile(api: &T, admit: Admit<'_>) -> Self;
}

impl<T> Compile<T> for () {
    fn compile(_: &T, _: Admit<'_>) {}
}

/// The compiled selector of an object that selects pods.
#[derive(Clone, Debug)]
pub struct Selects(pub Selector);

/// The compiled selector and template of a workload.
#[derive(Clone, Debug)]
pub struct Pods {
    pub selector: Selector,
    pub template: PodTemplate,
}

impl<T: Api> Resource<T> {
    /// From a decoded object with defaults applied.
    pub fn new(mut api: T, admit: Admit<'_>) -> Self {
        let meta = compact::metadata(api.metadata());
        *api.metadata_mut() = meta::ObjectMeta::default();
        let compiled = Arc::new(T::Compiled::compile(&api, admit));
        Resource { meta, api: api.into(), compiled }
    }

    /// The object as JSON, without metadata.
    pub fn content(&self) -> Value {
        serde_json::to_value(&*self.api).unwrap_or_default()
    }

    /// A copy with a changed spec, compiled again.
    pub fn with_spec(&self, admit: Admit<'_>, change: impl FnOnce(&mut T)) -> Self {
        let mut api = (*self.api).clone();
        change(&mut api);
        let compiled = Arc::new(T::Compiled::compile(&api, admit));
        Resource { meta: self.meta.clone(), api: api.into(), compiled }
    }

    /// A copy with a changed status.
    pub fn with_status(&self, change: impl FnOnce(&mut T)) -> Self {
        let mut api = (*self.api).clone();
        change(&mut api);
        Resource { meta: self.meta.clone(), api: api.into(), compiled: self.compiled.clone() }
    }
}

/// Calls a macro with a row per kind: variant, type, compiled type, whether it has a status (or `lists` of addresses
/// instead), whether it has a generation.
macro_rules! resources {
    ($then:ident) => {
        $then! {
            Service, k8s_openapi::api::core::v1::Service, Selects, status, false;
            Endpoints, k8s_openapi::api::core::v1::Endpoints, (), lists, false;
            Secret, k8s_openapi::api::core::v1::Secret, (), none, false;
            PersistentVolume, k8s_openapi::api::core::v1::PersistentVolume, (), status, false;
            PersistentVolumeClaim, k8s_openapi::api::core::v1::PersistentVolumeClaim, (), status, false;
            ResourceQuota, k8s_openapi::api::core::v1::ResourceQuota, (), status, false;
            LimitRange, k8s_openapi::api::core::v1::LimitRange, (), none, false;
            ReplicationController, k8s_openapi::api::core::v1::ReplicationController, ReplicaSetSpec, status, true;
            PodTemplate, k8s_openapi::api::core::v1::PodTemplate, (), none, true;
            StatefulSet, k8s_openapi::api::apps::v1::StatefulSet, Pods, status, true;
            DaemonSet, k8s_openapi::api::apps::v1::DaemonSet, Pods, status, true;
            ControllerRevision, k8s_openapi::api::apps::v1::ControllerRevision, (), none, false;
            Job, k8s_openapi::api::batch::v1::Job, Pods, status, true;
            CronJob, k8s_openapi::api::batch::v1::CronJob, Pods, status, true;
            EndpointSlice, k8s_openapi::api::discovery::v1::EndpointSlice, (), lists, true;
            PodDisruptionBudget, k8s_openapi::api::policy::v1::PodDisruptionBudget, Selects, status, true;
            HorizontalPodAutoscaler, k8s_openapi::api::autoscaling::v2::HorizontalPodAutoscaler, (), status, false;
            PriorityClass, k8s_openapi::api::scheduling::v1::PriorityClass, (), none, true;
            StorageClass, k8s_openapi::api::storage::v1::StorageClass, (), none, false;
            CSIStorageCapacity, k8s_openapi::api::storage::v1::CSIStorageCapacity, (), none, false;
            Ingress, k8s_openapi::api::networking::v1::Ingress, (), status, true;
            IngressClass, k8s_openapi::api::networking::v1::IngressClass, (), none, true;
            NetworkPolicy, k8s_openapi::api::networking::v1::NetworkPolicy, (), none, true;
            IPAddress, k8s_openapi::api::networking::v1::IPAddress, (), none, false;
            Role, k8s_openapi::api::rbac::v1::Role, (), none, false;
            RoleBinding, k8s_openapi::api::rbac::v1::RoleBinding, (), none, false;
            ClusterRole, k8s_openapi::api::rbac::v1::ClusterRole, (), none, false;
            ClusterRoleBinding, k8s_openapi::api::rbac::v1::ClusterRoleBinding, (), none, false;
            ResourceClaim, k8s_openapi::api::resource::v1::ResourceClaim, (), status, false;
            ResourceClaimTemplate, k8s_openapi::api::resource::v1::ResourceClaimTemplate, (), none, false;
        }
    };
}
pub(crate) use resources;

macro_rules! implement {
    ($($variant:ident, $type:ty, $compiled:ty, $status:ident, $generation:literal;)*) => {$(
        impl Api for $type {
            type Compiled = $compiled;
            const KIND_OF: Kind = Kind::$variant;
            const GENERATION: bool = $generation;

            implement!(@$status);
        }
    )*};
    (@status) => {
        type Held = Arc<Self>;

        fn holds_the_same(this: &Arc<Self>, other: &Arc<Self>) -> bool {
            Arc::ptr_eq(this, other) || this.wants_the_same(other)
        }

        fn wants_the_same(&self, other: &Self) -> bool {
            if self.status == other.status {
                return self == other;
            }
            Self { status: other.status.clone(), ..self.clone() } == *other
        }

        fn adopt_status(this: &mut Arc<Self>, other: &Arc<Self>) {
            if this.status != other.status {
                Arc::make_mut(this).status = other.status.clone();
            }
        }
    };
    (@none) => {
        implement!(@without_status Arc<Self>);
    };
    (@lists) => {
        implement!(@without_status Listed<Self>);
    };
    (@without_status $held:ty) => {
        type Held = $held;

        fn holds_the_same(this: &$held, other: &$held) -> bool {
            this.is_same(other)
        }

        fn wants_the_same(&self, other: &Self) -> bool {
            self == other
        }

        fn adopt_status(_: &mut $held, _: &$held) {}
    };
}
resources!(implement);

impl Compile<core::Service> for Selects {
    fn compile(service: &core::Service, _: Admit<'_>) -> Self {
        let selector =
            service.spec.as_ref().and_then(|spec| spec.selector.as_ref()).filter(|labels| !labels.is_empty());
        Selects(selector.map_or(Selector::nothing(), |labels| Selector::from_labels(&labels::from_api(Some(labels)))))
    }
}

impl Compile<policy::PodDisruptionBudget> for Selects {
    fn compile(budget: &policy::PodDisruptionBudget, _: Admit<'_>) -> Self {
        let selector = budget.spec.as_ref().and_then(|spec| spec.selector.as_ref());
        Selects(Selector::from_api(selector).unwrap_or(Selector::nothing()))
    }
}

impl Pods {
    fn new(selector: Option<&meta::LabelSelector>, template: &core::PodTemplateSpec, admit: Admit<'_>) -> Self {
        let selector = Selector::from_api(selector).unwrap_or(Selector::nothing());
        Pods { selector, template: compact::template(template, admit) }
    }
}

/// Upstream runs a ReplicationController in the form of a ReplicaSet.
impl Compile<core::ReplicationController> for ReplicaSetSpec {
    fn compile(controller: &core::ReplicationController, admit: Admit<'_>) -> Self {
        let spec = controller.spec.clone().unwrap_or_default();
        let selector = meta::LabelSelector { match_labels: spec.selector, match_expressions: None };
        ReplicaSetSpec {
            replicas: spec.replicas.unwrap_or(1),
            selector: compact::selector(selector),
            template: compact::template(&spec.template.unwrap_or_default(), admit),
            min_ready_seconds: spec.min_ready_seconds.unwrap_or(0),
        }
    }
}

impl Compile<apps::StatefulSet> for Pods {
    fn compile(set: &apps::StatefulSet, admit: Admit<'_>) -> Self {
        let spec = set.spec.clone().unwrap_or_default();
        Pods::new(Some(&spec.selector), &spec.template, admit)
    }
}

impl Compile<apps::DaemonSet> for Pods {
    fn compile(set: &apps::DaemonSet, admit: Admit<'_>) -> Self {
        let spec = set.spec.clone().unwrap_or_default();
        Pods::new(Some(&spec.selector), &spec.template, admit)
    }
}

impl Compile<batch::Job> for Pods {
    fn compile(job: &batch::Job, admit: Admit<'_>) -> Self {
        let spec = job.spec.clone().unwrap_or_default();
        Pods::new(spec.selector.as_ref(), &spec.template, admit)
    }
}

impl Compile<batch::CronJob> for Pods {
    fn compile(job: &batch::CronJob, admit: Admit<'_>) -> Self {
        let spec = job.spec.job_template.spec.clone().unwrap_or_default();
        Pods::new(None, &spec.template, admit)
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn metadata_is_apart_and_compiled_things_do_not_count_for_equality() {
        let value = json!({
            "metadata": {"name": "web", "labels": {"a": "b"}}, "spec": {"selector": {"app": "web"}, "ports": [{"port": 80}]},
        });
        let service: core::Service = serde_json::from_value(value).expect("a service");
        let resource = Resource::new(service, &|_| {});
        assert_eq!((&*resource.meta.name, resource.content()["metadata"].clone()), ("web", json!({})));
        let labels = labels::from_api(Some(&[("app".to_owned(), "web".to_owned())].into()));
        assert!(resource.compiled.0.matches(&labels));
        let other = Resource { compiled: Arc::new(Selects(Selector::nothing())), ..resource.clone() };
        assert_eq!(resource, other);
        let reported = resource.with_status(|api| api.status = Some(Default::default()));
        assert_ne!(resource, reported);
        assert!(resource.api.wants_the_same(&reported.api));
    }
}
