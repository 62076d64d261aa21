//! Profiles: what a debugging container may do.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/kubectl/pkg/cmd/debug/profiles.go.

use serde_json::{Value, json};

use super::super::flags::Args;
use super::generate::{fields, push, visit};

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Profile {
    Legacy,
    General,
    Baseline,
    Restricted,
    NetAdmin,
    SysAdmin,
}

/// What is debugged, and how.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub(super) enum Style {
    Ephemeral,
    Copy,
    Node,
}

/// What a copy keeps of its pod.
#[derive(Clone, Copy, Debug)]
pub(super) struct Keep {
    labels: bool,
    annotations: bool,
    /// By the field of the probe.
    probes: [(&'static str, bool); 3],
    init_containers: bool,
}

impl Keep {
    pub fn of(args: &Args) -> Keep {
        Keep {
            labels: args.bool("keep-labels"),
            annotations: args.bool("keep-annotations"),
            probes: [
                ("livenessProbe", args.bool("keep-liveness")),
                ("readinessProbe", args.bool("keep-readiness")),
                ("startupProbe", args.bool("keep-startup")),
            ],
            init_containers: args.bool_or("keep-init-containers", true),
        }
    }

    /// Removes the rest from a copy. Upstream: RemoveLabels, RemoveAnnotations, RemoveProbes, RemoveInitContainers.
    fn apply(&self, pod: &mut Value) {
        for (field, kept) in [("labels", self.labels), ("annotations", self.annotations)] {
            if !kept {
                fields(&mut pod["metadata"]).remove(field);
            }
        }
        for container in pod["spec"]["containers"].as_array_mut().into_iter().flatten() {
            for (probe, _) in self.probes.iter().filter(|(_, kept)| !kept) {
                fields(container).remove(*probe);
            }
        }
        if !self.init_containers {
            fields(&mut pod["spec"]).remove("initContainers");
        }
    }
}

impl Profile {
    pub fn named(name: &str) -> Option<Profile> {
        Some(match name {
            "legacy" => Profile::Legacy,
            "general" => Profile::General,
            "baseline" => Profile::Baseline,
            "restricted" => Profile::Restricted,
            "netadmin" => Profile::NetAdmin,
            "sysadmin" => Profile::SysAdmin,
            _ => return None,
        })
    }

    /// Changes a pod and the debugging container in it.
    pub fn apply(self, keep: &Keep, pod: &mut Value, container: &str, style: Style) {
        let mut set = |change: &dyn Fn(&mut Value)| visit(pod, container, |container| change(container));
        match self {
            Profile::General if style == Style::Node => set(&clear),
            Profile::General => set(&|it| grant(it, &["SYS_PTRACE"])),
            Profile::Baseline => set(&clear),
            Profile::Restricted => set(&restrict),
            Profile::NetAdmin => set(&|it| grant(it, &["NET_ADMIN", "NET_RAW"])),
            Profile::SysAdmin => set(&|it| it["securityContext"]["privileged"] = true.into()),
            Profile::Legacy => {}
        }
        match (style, self) {
            (Style::Copy, Profile::Legacy) => drop(fields(&mut pod["metadata"]).remove("labels")),
            (Style::Copy, _) => {
                keep.apply(pod);
                fields(&mut pod["spec"]).entry("shareProcessNamespace").or_insert(true.into());
            }
            (Style::Node, Profile::Legacy | Profile::General | Profile::SysAdmin) => {
                mount_root(pod, container);
                use_host_namespaces(pod);
            }
            (Style::Node, Profile::NetAdmin) => use_host_namespaces(pod),
            (Style::Node, Profile::Baseline | Profile::Restricted) | (Style::Ephemeral, _) => {}
        }
    }
}

fn clear(container: &mut Value) {
    fields(container).remove("securityContext");
}

fn grant(container: &mut Value, capabilities: &[&str]) {
    for capability in capabilities {
        push(&mut container["securityContext"]["capabilities"]["add"], (*capability).into());
    }
}

fn restrict(container: &mut Value) {
    container["securityContext"] = json!({
        "runAsNonRoot": true, "capabilities": {"drop": ["ALL"]}, "allowPrivilegeEscalation": false,
        "seccompProfile": {"type": "RuntimeDefault"},
    });
}

fn mount_root(pod: &mut Value, container: &str) {
    push(&mut pod["spec"]["volumes"], json!({"name": "host-root", "hostPath": {"path": "/"}}));
    let mount = json!({"mountPath": "/host", "name": "host-root"});
    visit(pod, container, |container| push(&mut container["volumeMounts"], mount));
}

fn use_host_namespaces(pod: &mut Value) {
    for field in ["hostNetwork", "hostPID", "hostIPC"] {
        pod["spec"][field] = true.into();
    }
}
