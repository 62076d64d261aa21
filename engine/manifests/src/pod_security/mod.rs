//! Pod Security: the levels that the labels of a namespace set, and what a pod breaks of them.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/pod-security-admission/{admission/admission,policy/registry,
//! api/helpers}.go.
//! Left out, with the assumption `field`: the annotations for seccomp, which versions before v1.19 check.
//! Left out, with the assumption `node-setting`: exemptions, which need a flag of the API server.
//! Left out, in the limits as "audit": audit annotations.

mod baseline;
mod restricted;

use std::collections::BTreeSet;

use k8s_openapi::api::core::v1::{Container, PodSpec};

use objects::Labels;
use objects::ephemeral::as_container;

/// A level other than `privileged`, which allows everything.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Level {
    Baseline,
    Restricted,
}

/// A level and its version: `restricted:latest`.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Policy {
    pub level: Level,
    version: String,
}

impl std::fmt::Display for Policy {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let level = if self.level == Level::Baseline { "baseline" } else { "restricted" };
        write!(f, "{level}:{}", self.version)
    }
}

/// What the labels of a namespace set for a mode, `enforce` or `warn`; `None` if everything is allowed.
pub fn policy(labels: &Labels, mode: &str) -> Option<Policy> {
    let label = |name: &str| labels.get(format!("pod-security.kubernetes.io/{name}").as_str());
    let level = match &**label(mode)? {
        "baseline" => Level::Baseline,
        "restricted" => Level::Restricted,
        _ => return None,
    };
    let version = label(&format!("{mode}-version")).map_or("latest", |version| version);
    Some(Policy { level, version: version.to_owned() })
}

/// A rule that a pod breaks.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Violation {
    reason: &'static str,
    detail: String,
}

/// What a pod breaks, in the order in which the API server lists it.
pub fn violations(policy: &Policy, annotations: &Labels, spec: &PodSpec) -> Vec<Violation> {
    let ephemeral: Vec<Container> = spec.ephemeral_containers.iter().flatten().map(as_container).collect();
    let version = policy.version.strip_prefix("v1.").and_then(|minor| minor.parse().ok()).unwrap_or(u32::MAX);
    let pod = Pod { annotations, spec, ephemeral: &ephemeral, version };
    let restricted = policy.level == Level::Restricted;
    let mut found = baseline::check(&pod, restricted);
    if restricted {
        found.extend(restricted::check(&pod));
    }
    found
}

/// `hostPort (container "app" uses hostPort 80), privileged (…)`
pub fn details(violations: &[Violation]) -> String {
    violations.iter().map(|one| format!("{} ({})", one.reason, one.detail)).collect::<Vec<_>>().join(", ")
}

/// `hostPort, privileged`
pub fn reasons(violations: &[Violation]) -> String {
    violations.iter().map(|one| one.reason).collect::<Vec<_>>().join(", ")
}

/// The pod that is checked.
struct Pod<'a> {
    annotations: &'a Labels,
    spec: &'a PodSpec,
    ephemeral: &'a [Container],
    /// The minor version of Kubernetes whose rules apply.
    version: u32,
}

impl<'a> Pod<'a> {
    /// Init containers first and ephemeral ones last, as upstream visits them.
    fn containers(&self) -> impl Iterator<Item = &'a Container> + use<'a> {
        self.spec.init_containers.iter().flatten().chain(&self.spec.containers).chain(self.ephemeral)
    }

    /// Names of the containers that break a rule.
    fn breaking(&self, mut broken: impl FnMut(&Container) -> bool) -> Vec<String> {
        self.containers().filter(|container| broken(container)).map(|container| container.name.clone()).collect()
    }

    /// Whether the pod has user namespaces of its own, in which root has no rights on the host.
    fn in_user_namespace(&self) -> bool {
        self.version >= 35 && self.spec.host_users == Some(false)
    }

    /// Whether a rule about Linux applies that came with this version.
    fn has_linux_rule(&self, since: u32) -> bool {
        let is_exempt = self.version >= 25 && self.spec.os.as_ref().is_some_and(|os| os.name == "windows");
        self.version >= since && !is_exempt
    }
}

/// `container "a"`, `containers "a", "b"`
fn named(containers: &[String]) -> String {
    format!("{} {}", plural(containers.len(), "container", "containers"), quoted(containers))
}

/// `pod and container "a"`: the parts of a pod that set something forbidden.
fn setters(pod: bool, containers: &[String]) -> Option<String> {
    let mut parts = Vec::new();
    if pod {
        parts.push("pod".to_owned());
    }
    if !containers.is_empty() {
        parts.push(named(containers));
    }
    (!parts.is_empty()).then(|| parts.join(" and "))
}

fn plural(count: usize, one: &'static str, several: &'static str) -> &'static str {
    if count == 1 { one } else { several }
}

fn quoted<'a>(texts: impl IntoIterator<Item = &'a String>) -> String {
    texts.into_iter().map(|text| format!("{text:?}")).collect::<Vec<_>>().join(", ")
}

/// Sorted and without repetitions.
type Set = BTreeSet<String>;

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    fn broken(level: &str, spec: Value) -> String {
        let labels = Labels::from([("pod-security.kubernetes.io/enforce".into(), level.into())]);
        let policy = policy(&labels, "enforce").expect("a level");
        let spec: PodSpec = serde_json::from_value(spec).expect("a spec");
        details(&violations(&policy, &Labels::default(), &spec))
    }

    #[test]
    fn a_plain_pod_passes_baseline_and_breaks_restricted() {
        let spec = json!({"containers": [{"name": "web"}, {"name": "side"}]});
        assert_eq!(broken("baseline", spec.clone()), "");
        assert_eq!(
            broken("restricted", spec),
            "allowPrivilegeEscalation != false (containers \"web\", \"side\" must set \
             securityContext.allowPrivilegeEscalation=false), unrestricted capabilities (containers \"web\", \"side\" must \
             set securityContext.capabilities.drop=[\"ALL\"]), runAsNonRoot != true (pod or containers \"web\", \"side\" must \
             set securityContext.runAsNonRoot=true), seccompProfile (pod or containers \"web\", \"side\" must set \
             securityContext.seccompProfile.type to \"RuntimeDefault\" or \"Localhost\")"
        );
        let hardened = json!({
            "securityContext": {"runAsNonRoot": true, "seccompProfile": {"type": "RuntimeDefault"}},
            "containers": [{"name": "web", "securityContext":
                {"allowPrivilegeEscalation": false, "capabilities": {"drop": ["ALL"]}}}]});
        assert_eq!(broken("restricted", hardened), "");
    }

    #[test]
    fn host_access_breaks_baseline() {
        let spec = json!({
            "hostNetwork": true, "hostIPC": true, "volumes": [{"name": "root", "hostPath": {"path": "/"}}],
            "containers": [{"name": "a", "ports": [{"containerPort": 80, "hostPort": 80}],
                            "securityContext": {"privileged": true, "capabilities": {"add": ["SYS_ADMIN", "CHOWN"]}}}]});
        assert_eq!(
            broken("baseline", spec.clone()),
            "non-default capabilities (container \"a\" must not include \"SYS_ADMIN\" in securityContext.capabilities.add), \
             host namespaces (hostNetwork=true, hostIPC=true), hostPath volumes (volume \"root\"), hostPort (container \"a\" \
             uses hostPort 80), privileged (container \"a\" must not set securityContext.privileged=true)"
        );
        assert!(
            broken("restricted", spec).contains("volume \"root\" uses restricted volume type \"hostPath\""),
            "the stricter rule replaces the one about host paths"
        );
    }

    #[test]
    fn labels_set_level_and_version() {
        let labels = Labels::from([
            ("pod-security.kubernetes.io/warn".into(), "restricted".into()),
            ("pod-security.kubernetes.io/warn-version".into(), "v1.30".into()),
            ("pod-security.kubernetes.io/enforce".into(), "privileged".into()),
        ]);
        assert_eq!(policy(&labels, "warn").expect("a policy").to_string(), "restricted:v1.30");
        assert_eq!((policy(&labels, "enforce"), policy(&labels, "audit")), (None, None));
    }
}
