//! The resource types that kubectl knows. The real one learns them from discovery.
//!
//! Models: discovery of kubernetes v1.36.2; staging/src/k8s.io/client-go/restmapper/{discovery,shortcut}.go,
//! staging/src/k8s.io/cli-runtime/pkg/resource/builder.go (`mappingFor`).

mod table;

use std::fmt;

use objects::custom::{Defined, PrinterColumn};

use self::table::{OTHER_VERSIONS, TABLE};
use crate::{ApiCall, ApiVerb};

/// A resource type.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Resource {
    pub plural: &'static str,
    pub short: &'static [&'static str],
    pub group: &'static str,
    pub version: &'static str,
    pub kind: &'static str,
    pub namespaced: bool,
    /// Only for custom resources.
    pub custom: Option<Custom>,
}

/// What a CustomResourceDefinition adds to a type.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Custom {
    pub singular: &'static str,
    pub categories: &'static [&'static str],
    pub columns: &'static [PrinterColumn],
    /// Whether this is the version that kubectl uses if none is given.
    pub preferred: bool,
}

impl Eq for Custom {}

/// A version of a resource type defined by a CustomResourceDefinition.
#[derive(Clone, Copy, Debug)]
pub struct Discovered(Resource);

impl Discovered {
    /// All served versions, the preferred one first.
    pub fn of(defined: &Defined) -> impl Iterator<Item = Discovered> {
        Resource::defined(defined).map(Discovered)
    }
}

impl From<Discovered> for Resource {
    fn from(discovered: Discovered) -> Resource {
        discovered.0
    }
}

/// No type has this name, which is given without its group.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct UnknownResource(String);

impl fmt::Display for UnknownResource {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "the server doesn't have a resource type \"{}\"", self.0)
    }
}

impl std::error::Error for UnknownResource {}

const fn core(plural: &'static str, kind: &'static str, short: &'static [&'static str], namespaced: bool) -> Resource {
    grouped("", "v1", plural, kind, short, namespaced)
}

const fn grouped(
    group: &'static str,
    version: &'static str,
    plural: &'static str,
    kind: &'static str,
    short: &'static [&'static str],
    namespaced: bool,
) -> Resource {
    Resource { plural, short, group, version, kind, namespaced, custom: None }
}

pub const RBAC: &str = "rbac.authorization.k8s.io";

/// Types in the category `all`, in the order in which `get all` prints them.
const ALL: &[&str] = &[
    "pods",
    "replicationcontrollers",
    "services",
    "daemonsets",
    "deployments",
    "replicasets",
    "statefulsets",
    "horizontalpodautoscalers",
    "cronjobs",
    "jobs",
];

impl Resource {
    pub const NAMESPACES: Resource = core("namespaces", "Namespace", &["ns"], false);
    pub const NODES: Resource = core("nodes", "Node", &["no"], false);
    pub const PODS: Resource = core("pods", "Pod", &["po"], true);
    pub const EVENTS: Resource = core("events", "Event", &["ev"], true);
    pub const CONFIGMAPS: Resource = core("configmaps", "ConfigMap", &["cm"], true);
    pub const SERVICEACCOUNTS: Resource = core("serviceaccounts", "ServiceAccount", &["sa"], true);
    pub const DEPLOYMENTS: Resource = grouped("apps", "v1", "deployments", "Deployment", &["deploy"], true);
    pub const REPLICASETS: Resource = grouped("apps", "v1", "replicasets", "ReplicaSet", &["rs"], true);
    pub const LEASES: Resource = grouped("coordination.k8s.io", "v1", "leases", "Lease", &[], true);
    pub const SERVICES: Resource = core("services", "Service", &["svc"], true);
    pub const SECRETS: Resource = core("secrets", "Secret", &[], true);
    pub const RESOURCEQUOTAS: Resource = core("resourcequotas", "ResourceQuota", &["quota"], true);
    pub const LIMITRANGES: Resource = core("limitranges", "LimitRange", &["limits"], true);
    pub const CONTROLLERREVISIONS: Resource =
        grouped("apps", "v1", "controllerrevisions", "ControllerRevision", &[], true);
    pub const DAEMONSETS: Resource = grouped("apps", "v1", "daemonsets", "DaemonSet", &["ds"], true);
    pub const JOBS: Resource = grouped("batch", "v1", "jobs", "Job", &[], true);
    pub const CRONJOBS: Resource = grouped("batch", "v1", "cronjobs", "CronJob", &["cj"], true);
    pub const ENDPOINTSLICES: Resource =
        grouped("discovery.k8s.io", "v1", "endpointslices", "EndpointSlice", &[], true);
    pub const CERTIFICATESIGNINGREQUESTS: Resource = grouped(
        "certificates.k8s.io",
        "v1",
        "certificatesigningrequests",
        "CertificateSigningRequest",
        &["csr"],
        false,
    );
    pub const INGRESSES: Resource = grouped("networking.k8s.io", "v1", "ingresses", "Ingress", &["ing"], true);
    pub const PODDISRUPTIONBUDGETS: Resource =
        grouped("policy", "v1", "poddisruptionbudgets", "PodDisruptionBudget", &["pdb"], true);
    pub const HORIZONTALPODAUTOSCALERS: Resource =
        grouped("autoscaling", "v2", "horizontalpodautoscalers", "HorizontalPodAutoscaler", &["hpa"], true);
    pub const PRIORITYCLASSES: Resource =
        grouped("scheduling.k8s.io", "v1", "priorityclasses", "PriorityClass", &["pc"], false);
    pub const ROLES: Resource = grouped(RBAC, "v1", "roles", "Role", &[], true);
    pub const ROLEBINDINGS: Resource = grouped(RBAC, "v1", "rolebindings", "RoleBinding", &[], true);
    pub const CLUSTERROLES: Resource = grouped(RBAC, "v1", "clusterroles", "ClusterRole", &[], false);
    pub const CLUSTERROLEBINDINGS: Resource =
        grouped(RBAC, "v1", "clusterrolebindings", "ClusterRoleBinding", &[], false);

    /// The versions of the type that a CustomResourceDefinition defines, the preferred one first.
    pub fn defined(defined: &Defined) -> impl Iterator<Item = Resource> {
        let definition = defined.kind.definition();
        let versions = definition.into_iter().flat_map(move |definition| {
            defined.versions.iter().enumerate().map(move |(place, version)| (definition, place, version))
        });
        versions.map(|(definition, place, version)| Resource {
            plural: definition.plural,
            short: definition.short,
            group: definition.group,
            version: version.name,
            kind: definition.kind,
            namespaced: definition.namespaced,
            custom: Some(Custom {
                singular: definition.singular,
                categories: definition.categories,
                columns: version.columns,
                preferred: place == 0,
            }),
        })
    }

    /// Whether kubectl uses this version of the type if none is given.
    pub fn preferred(&self) -> bool {
        self.custom.is_none_or(|custom| custom.preferred)
    }

    pub fn table() -> &'static [Resource] {
        TABLE
    }

    /// Its subresource `scale`, as a type to print.
    pub fn scale(self) -> Resource {
        Resource { plural: "scales", kind: "Scale", custom: None, ..self }
    }

    /// Whether the type is in the category `all`.
    pub fn in_all(&self) -> bool {
        ALL.contains(&self.plural)
    }

    /// A request for this type; the namespace is dropped for cluster-scoped types.
    pub fn call(&self, verb: ApiVerb, namespace: Option<&str>) -> ApiCall {
        ApiCall {
            verb,
            resource: self.plural.into(),
            group: self.group.into(),
            version: self.version.into(),
            namespace: namespace.filter(|_| self.namespaced).map(str::to_string),
            ..ApiCall::default()
        }
    }

    /// `v1`, `apps/v1`
    pub fn api_version(&self) -> String {
        if self.group.is_empty() { self.version.into() } else { format!("{}/{}", self.group, self.version) }
    }

    /// `pod`, `deployment.apps`: the notation of success messages.
    pub fn kind_group(&self) -> String {
        let kind = self.kind.to_lowercase();
        if self.group.is_empty() { kind } else { format!("{kind}.{}", self.group) }
    }

    /// `pods`, `deployments.apps`: the notation of error messages.
    pub fn plural_group(&self) -> String {
        if self.group.is_empty() { self.plural.into() } else { format!("{}.{}", self.plural, self.group) }
    }

    /// Finds a type by plural, singular, short name or kind, optionally with group, or with version and group.
    pub fn find(word: &str) -> Result<Resource, UnknownResource> {
        Resource::find_among(word, &[])
    }

    /// As `find`, including the custom types in `discovered`.
    pub fn find_among(word: &str, discovered: &[Resource]) -> Result<Resource, UnknownResource> {
        let lower = word.to_lowercase();
        let (name, rest) = lower.split_once('.').unwrap_or((&lower, ""));
        // As upstream, a short name loses its version.
        let group = rest.split_once('.').map(|(_, group)| group);
        let fits =
            |r: &&Resource| r.is_called(name) && r.is_in(rest) || r.short.contains(&name) && group == Some(r.group);
        let found = TABLE.iter().chain(OTHER_VERSIONS).chain(discovered).find(fits);
        let given = word.split('.').next().unwrap_or(word);
        found.copied().ok_or_else(|| UnknownResource(given.into()))
    }

    /// The types that an argument stands for: those of a category, or one type.
    pub fn find_all(word: &str, discovered: &[Resource]) -> Result<Vec<Resource>, UnknownResource> {
        let in_category =
            |r: &&Resource| r.custom.is_some_and(|custom| custom.preferred && custom.categories.contains(&word));
        let categorized = discovered.iter().filter(in_category).copied();
        if word == "all" {
            ALL.iter().map(|plural| Resource::find(plural)).chain(categorized.map(Ok)).collect()
        } else if categorized.clone().next().is_some() {
            Ok(categorized.collect())
        } else {
            Ok(vec![Resource::find_among(word, discovered)?])
        }
    }

    /// Finds the type of a manifest. The kind is compared without regard to case, as by the mapper.
    pub fn of_manifest(api_version: &str, kind: &str) -> Option<Resource> {
        Resource::of_manifest_among(api_version, kind, &[])
    }

    /// As `of_manifest`, including the custom types in `discovered`.
    pub fn of_manifest_among(api_version: &str, kind: &str, discovered: &[Resource]) -> Option<Resource> {
        TABLE
            .iter()
            .chain(OTHER_VERSIONS)
            .chain(discovered)
            .find(|r| r.kind.eq_ignore_ascii_case(kind) && r.api_version() == api_version)
            .copied()
    }

    fn is_called(&self, name: &str) -> bool {
        self.plural == name
            || self.kind.eq_ignore_ascii_case(name)
            || self.short.contains(&name)
            || self.custom.is_some_and(|custom| custom.singular == name)
    }

    /// `rest` is the text after the name: nothing, `GROUP` or `VERSION.GROUP`.
    fn is_in(&self, rest: &str) -> bool {
        rest.is_empty()
            || rest == self.group
            || rest.split_once('.').map_or(rest == self.version && self.group.is_empty(), |(version, group)| {
                version == self.version && group == self.group
            })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_type_has_many_names() {
        for word in ["po", "pod", "pods", "Pod", "pods.v1"] {
            assert_eq!(Resource::find(word).expect(word).plural, "pods");
        }
        for word in ["deploy", "deployment", "Deployments", "deployments.apps", "deployments.v1.apps"] {
            assert_eq!(Resource::find(word).expect(word).plural, "deployments");
        }
        assert_eq!(Resource::find("endpoints").expect("known").plural, "endpoints");
    }

    #[test]
    fn an_unknown_type_is_named_without_its_group() {
        let error = Resource::find("deployments.v1beta1.apps").expect_err("unknown");
        assert_eq!(error.to_string(), "the server doesn't have a resource type \"deployments\"");
    }

    #[test]
    fn constants_agree_with_the_table() {
        for resource in [
            Resource::PODS,
            Resource::NODES,
            Resource::DEPLOYMENTS,
            Resource::LEASES,
            Resource::EVENTS,
            Resource::SERVICES,
            Resource::SECRETS,
            Resource::RESOURCEQUOTAS,
            Resource::LIMITRANGES,
            Resource::CONTROLLERREVISIONS,
            Resource::DAEMONSETS,
            Resource::JOBS,
            Resource::CRONJOBS,
            Resource::ENDPOINTSLICES,
            Resource::CERTIFICATESIGNINGREQUESTS,
            Resource::INGRESSES,
            Resource::PODDISRUPTIONBUDGETS,
            Resource::HORIZONTALPODAUTOSCALERS,
            Resource::PRIORITYCLASSES,
            Resource::ROLES,
            Resource::ROLEBINDINGS,
            Resource::CLUSTERROLES,
            Resource::CLUSTERROLEBINDINGS,
        ] {
            assert!(TABLE.contains(&resource), "{resource:?}");
        }
    }
}
