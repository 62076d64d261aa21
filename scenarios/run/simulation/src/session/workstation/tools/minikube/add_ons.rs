//! `minikube addons`. Those that the cluster has anyway are enabled; the others are installed by their manifests.

use wavetank_engine::apiserver::initial::metrics_api_manifest;
use wavetank_engine::bootstrap;
use wavetank_engine::objects::Kind;

use super::super::table::boxed;
use super::super::{Done, Line, Rest, text};
use crate::session::workstation::hosts::Hosts;

/// Add-ons with their maintainers.
const ALL: [(&str, &str); 6] = [
    ("dashboard", "Kubernetes"),
    ("default-storageclass", "Kubernetes"),
    ("ingress", "Kubernetes"),
    ("metrics-server", "Kubernetes"),
    ("registry", "minikube"),
    ("storage-provisioner", "minikube"),
];
const OWNERS: &str =
    "You can view the list of minikube maintainers at: https://github.com/kubernetes/minikube/blob/master/OWNERS";

pub(super) fn run(hosts: &Hosts<'_>, verb: &str, line: &Line, profile: &str) -> Done {
    let name = line.operand(2);
    match verb {
        "list" => Done::printed(list(hosts, profile)),
        "enable" => enable(hosts, name),
        "disable" => disable(hosts, name),
        _ => Done::Missing(format!("minikube addons {verb}").trim_end().to_owned()),
    }
}

/// The namespace and name of the Deployment that an add-on consists of.
fn deployment(name: &str) -> Option<(&'static str, &'static str)> {
    match name {
        "ingress" => Some(("ingress-nginx", "ingress-nginx-controller")),
        "metrics-server" => Some(("kube-system", "metrics-server")),
        _ => None,
    }
}

fn is_enabled(hosts: &Hosts<'_>, name: &str) -> bool {
    let Some((namespace, name)) = deployment(name) else {
        let is_standard = |class: &serde_json::Value| text(class, "/metadata/name") == "standard";
        return name == "storage-provisioner"
            || name == "default-storageclass" && hosts.listed(Kind::StorageClass).iter().any(is_standard);
    };
    let is = |object: &serde_json::Value| {
        text(object, "/metadata/name") == name && text(object, "/metadata/namespace") == namespace
    };
    hosts.listed(Kind::Deployment).iter().any(is)
}

fn enable(hosts: &Hosts<'_>, name: &str) -> Done {
    let Some((_, maintainer)) = ALL.iter().find(|(known, _)| *known == name) else {
        return Done::Missing(format!("minikube addons enable {name}"));
    };
    let tip = format!(
        "💡  {name} is an addon maintained by {maintainer}. For any concerns contact minikube on GitHub.\n{OWNERS}\n"
    );
    let done = format!("🌟  The '{name}' addon is enabled\n");
    if is_enabled(hosts, name) {
        return Done::printed(format!("{tip}{done}"));
    }
    let objects = bootstrap::add_on(hosts.world.setup(), name);
    let Some(mut objects) = objects.filter(|objects| !objects.is_empty()) else {
        return Done::Missing(format!("minikube addons enable {name}"));
    };
    objects.extend((name == "metrics-server").then(metrics_api_manifest));
    let mut images: Vec<String> = objects.iter().flat_map(images).collect();
    images.sort();
    images.dedup();
    let images: String = images.iter().map(|image| format!("    ▪ Using image {image}\n")).collect();
    let list = serde_json::json!({"apiVersion": "v1", "kind": "List", "items": objects}).to_string();
    let words = |text: &str| text.split(' ').map(str::to_owned).collect::<Vec<_>>();
    let ready = deployment(name).map(|(namespace, deployment)| {
        (words(&format!("wait -n {namespace} --for=condition=Available deployment/{deployment} --timeout=6m")), None)
    });
    let verifying = if name == "ingress" { "🔎  Verifying ingress addon...\n" } else { "" };
    Done::After(Rest {
        calls: [(words("apply -f -"), Some(list))].into_iter().chain(ready).collect(),
        stdout: format!("{tip}{images}{verifying}{done}"),
    })
}

fn images(object: &serde_json::Value) -> Vec<String> {
    let containers = object["spec"]["template"]["spec"]["containers"].as_array().into_iter().flatten();
    containers.filter_map(|container| container["image"].as_str().map(str::to_owned)).collect()
}

fn disable(hosts: &Hosts<'_>, name: &str) -> Done {
    let stdout = format!("🌑  \"The '{name}' addon is disabled\n");
    match deployment(name).filter(|_| is_enabled(hosts, name)) {
        Some((namespace, deployment)) => {
            let words = ["delete", "deployment", deployment, "-n", namespace].map(str::to_owned).to_vec();
            // An APIService without its server would hold up the deletion of namespaces. It may not be written yet.
            let api = ["apply", "delete"]
                .into_iter()
                .filter(|_| name == "metrics-server")
                .map(|verb| ([verb, "-f", "-"].map(str::to_owned).to_vec(), Some(metrics_api_manifest().to_string())));
            Done::After(Rest { calls: api.chain([(words, None)]).collect(), stdout })
        }
        None => Done::printed(stdout),
    }
}

fn list(hosts: &Hosts<'_>, profile: &str) -> String {
    let row = |(name, maintainer): &(&str, &str)| {
        let status = if is_enabled(hosts, name) { "enabled ✅" } else { "disabled" };
        [*name, profile, status, *maintainer].map(str::to_owned).to_vec()
    };
    boxed(&["ADDON NAME", "PROFILE", "STATUS", "MAINTAINER"], &ALL.iter().map(row).collect::<Vec<_>>())
}
