//! The add-ons of every cluster: CoreDNS and kube-proxy.
//!
//! Models: kubernetes v1.36.2 cmd/kubeadm/app/phases/addons/{dns,proxy}/manifests.go; minikube pkg/minikube/kapi (one
//! replica of CoreDNS).

use serde_json::{Value, json};

use super::control_plane::PODS;
use super::{account, binding, field, host_path, images, labelled, mount, object, rule};
use protocol::distribution::Distribution;
use protocol::setup::Setup;

const SYSTEM: &str = "kube-system";

pub(super) fn objects(setup: &Setup, like: Distribution) -> Vec<Value> {
    let mut all = core_dns(like);
    all.extend(kube_proxy(setup, like));
    all
}

/// CoreDNS' configuration; minikube adds an entry for the host.
fn corefile(like: Distribution) -> String {
    let mut lines = vec![
        ".:53 {",
        "    errors",
        "    health {",
        "       lameduck 5s",
        "    }",
        "    ready",
        "    kubernetes cluster.local in-addr.arpa ip6.arpa {",
        "       pods insecure",
        "       fallthrough in-addr.arpa ip6.arpa",
        "       ttl 30",
        "    }",
        "    prometheus :9153",
        "    forward . /etc/resolv.conf {",
        "       max_concurrent 1000",
        "    }",
        "    cache 30 {",
        "       disable success cluster.local",
        "       disable denial cluster.local",
        "    }",
        "    loop",
        "    reload",
        "    loadbalance",
        "}",
    ];
    if like == Distribution::Minikube {
        let hosts = ["    hosts {", "       192.168.49.1 host.minikube.internal", "       fallthrough", "    }"];
        lines.splice(12..12, hosts);
        lines.insert(1, "    log");
    }
    lines.join("\n") + "\n"
}

fn core_dns(like: Distribution) -> Vec<Value> {
    let role = json!({"rules": [
        rule("", &["endpoints", "services", "pods", "namespaces"], &["list", "watch"]),
        rule("discovery.k8s.io", &["endpointslices"], &["list", "watch"]),
    ]});
    let ports = json!([
        {"name": "dns", "port": 53, "protocol": "UDP", "targetPort": 53},
        {"name": "dns-tcp", "port": 53, "protocol": "TCP", "targetPort": 53},
        {"name": "metrics", "port": 9153, "protocol": "TCP", "targetPort": 9153},
    ]);
    let service = json!({
        "metadata": {
            "annotations": {"prometheus.io/port": "9153", "prometheus.io/scrape": "true"},
            "labels": {"k8s-app": "kube-dns", "kubernetes.io/cluster-service": "true", "kubernetes.io/name": "CoreDNS"},
        },
        "spec": {"clusterIP": "10.96.0.10", "ports": ports, "selector": {"k8s-app": "kube-dns"}},
    });
    vec![
        object("ConfigMap", SYSTEM, "coredns", json!({"data": {"Corefile": corefile(like)}})),
        object("ClusterRole", "", "system:coredns", role),
        binding("", "system:coredns", "system:coredns", "kube-system/coredns"),
        account(SYSTEM, "coredns"),
        object("Service", SYSTEM, "kube-dns", service),
        core_dns_deployment(like, images::COREDNS),
    ]
}

pub(super) fn core_dns_deployment(like: Distribution, image: &str) -> Value {
    let port =
        |port: u16, name: &str, protocol: &str| json!({"containerPort": port, "name": name, "protocol": protocol});
    let http = |path: &str, port: &str| json!({"path": path, "port": port, "scheme": "HTTP"});
    let container = json!({
        "name": "coredns", "image": image, "imagePullPolicy": "IfNotPresent",
        "args": ["-conf", "/etc/coredns/Corefile"],
        "resources": {"limits": {"memory": "170Mi"}, "requests": {"cpu": "100m", "memory": "70Mi"}},
        "volumeMounts": [mount("config-volume", "/etc/coredns", true)],
        "ports": [
            port(53, "dns", "UDP"), port(53, "dns-tcp", "TCP"), port(9153, "metrics", "TCP"),
            port(8080, "liveness-probe", "TCP"), port(8181, "readiness-probe", "TCP"),
        ],
        "livenessProbe": {
            "httpGet": http("/health", "liveness-probe"), "initialDelaySeconds": 60, "timeoutSeconds": 5,
            "successThreshold": 1, "failureThreshold": 5,
        },
        "readinessProbe": {"httpGet": http("/ready", "readiness-probe")},
        "securityContext": {
            "allowPrivilegeEscalation": false, "capabilities": {"add": ["NET_BIND_SERVICE"], "drop": ["ALL"]},
            "readOnlyRootFilesystem": true,
        },
    });
    let apart = json!({
        "weight": 100,
        "podAffinityTerm": {
            "labelSelector": {"matchExpressions": [{"key": "k8s-app", "operator": "In", "values": ["kube-dns"]}]},
            "topologyKey": "kubernetes.io/hostname",
        },
    });
    let spec = json!({
        "priorityClassName": "system-cluster-critical", "serviceAccountName": "coredns",
        "affinity": {"podAntiAffinity": {"preferredDuringSchedulingIgnoredDuringExecution": [apart]}},
        "tolerations": [
            {"key": "CriticalAddonsOnly", "operator": "Exists"},
            {"key": "node-role.kubernetes.io/control-plane", "effect": "NoSchedule"},
        ],
        "nodeSelector": {"kubernetes.io/os": "linux"}, "containers": [container], "dnsPolicy": "Default",
        "volumes": [{
            "name": "config-volume",
            "configMap": {"name": "coredns", "items": [{"key": "Corefile", "path": "Corefile"}]},
        }],
    });
    let labels = json!({"k8s-app": "kube-dns"});
    let deployment = json!({"spec": {
        "replicas": if like == Distribution::Minikube { 1 } else { 2 },
        "strategy": {"type": "RollingUpdate", "rollingUpdate": {"maxUnavailable": 1}},
        "selector": {"matchLabels": labels}, "template": {"metadata": {"labels": labels}, "spec": spec},
    }});
    labelled(object("Deployment", SYSTEM, "coredns", deployment), labels)
}

/// The configuration of kube-proxy, as far as it differs from the defaults.
fn proxy_configuration(like: Distribution) -> String {
    let mode = if like == Distribution::Kind { "iptables" } else { "\"\"" };
    let metrics = if like == Distribution::Minikube { "0.0.0.0:10249" } else { "\"\"" };
    let max_per_core = if like == Distribution::Kubeadm { "null" } else { "0" };
    format!(
        "apiVersion: kubeproxy.config.k8s.io/v1alpha1\nbindAddress: 0.0.0.0\nbindAddressHardFail: false\nclientConnection:\n  \
         acceptContentTypes: \"\"\n  burst: 0\n  contentType: \"\"\n  kubeconfig: /var/lib/kube-proxy/kubeconfig.conf\n  qps: 0\n\
         clusterCIDR: {PODS}\nconfigSyncPeriod: 0s\nconntrack:\n  maxPerCore: {max_per_core}\n  min: null\n\
         healthzBindAddress: \"\"\nhostnameOverride: \"\"\niptables:\n  masqueradeAll: false\n  minSyncPeriod: 1s\n  \
         syncPeriod: 0s\nkind: KubeProxyConfiguration\nmetricsBindAddress: {metrics}\nmode: {mode}\nnodePortAddresses: null"
    )
}

fn kube_proxy(setup: &Setup, like: Distribution) -> Vec<Value> {
    let folder = "/var/run/secrets/kubernetes.io/serviceaccount";
    let server = format!("https://{}:{}", setup.nodes[0].name, like.api_port());
    let access = format!(
        "apiVersion: v1\nkind: Config\nclusters:\n- cluster:\n    certificate-authority: {folder}/ca.crt\n    server: {server}\n  \
         name: default\ncontexts:\n- context:\n    cluster: default\n    namespace: default\n    user: default\n  \
         name: default\ncurrent-context: default\nusers:\n- name: default\n  user:\n    tokenFile: {folder}/token"
    );
    let data = json!({"data": {"config.conf": proxy_configuration(like), "kubeconfig.conf": access}});
    let container = json!({
        "name": "kube-proxy", "image": images::component("kube-proxy"), "imagePullPolicy": "IfNotPresent",
        "command": [
            "/usr/local/bin/kube-proxy", "--config=/var/lib/kube-proxy/config.conf", "--hostname-override=$(NODE_NAME)",
        ],
        "securityContext": {"privileged": true}, "env": [field("NODE_NAME", "spec.nodeName")],
        "volumeMounts": [
            mount("kube-proxy", "/var/lib/kube-proxy", false), mount("xtables-lock", "/run/xtables.lock", false),
            mount("lib-modules", "/lib/modules", true),
        ],
    });
    let spec = json!({
        "priorityClassName": "system-node-critical", "containers": [container], "hostNetwork": true,
        "serviceAccountName": "kube-proxy", "tolerations": [{"operator": "Exists"}],
        "nodeSelector": {"kubernetes.io/os": "linux"},
        "volumes": [
            {"name": "kube-proxy", "configMap": {"name": "kube-proxy"}},
            host_path("xtables-lock", "/run/xtables.lock", "FileOrCreate"), host_path("lib-modules", "/lib/modules", ""),
        ],
    });
    let labels = json!({"k8s-app": "kube-proxy"});
    let set = json!({"spec": {
        "selector": {"matchLabels": labels}, "template": {"metadata": {"labels": labels}, "spec": spec},
        "updateStrategy": {"type": "RollingUpdate"},
    }});
    let mut reads = rule("", &["configmaps"], &["get"]);
    reads["resourceNames"] = json!(["kube-proxy"]);
    vec![
        labelled(object("ConfigMap", SYSTEM, "kube-proxy", data), json!({"app": "kube-proxy"})),
        account(SYSTEM, "kube-proxy"),
        binding("", "kubeadm:node-proxier", "system:node-proxier", "kube-system/kube-proxy"),
        object("Role", SYSTEM, "kube-proxy", json!({"rules": [reads]})),
        binding(SYSTEM, "kube-proxy", "kube-proxy", "system:bootstrappers:kubeadm:default-node-token"),
        labelled(object("DaemonSet", SYSTEM, "kube-proxy", set), labels),
    ]
}
