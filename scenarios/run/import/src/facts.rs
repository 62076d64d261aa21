//! Name, version and address ranges of a saved cluster.
//!
//! They are taken from the configuration of kubeadm or OpenShift, from the arguments of static pods, or from the
//! addresses in use, in this order.

use objects::Kind;
use serde_json::Value;

use crate::cluster::Cluster;
use crate::ranges::Range;
use crate::value::{list, name, text};

#[derive(Default, Debug)]
pub(crate) struct Facts {
    pub(crate) name: Option<String>,
    pub(crate) version: Option<String>,
    pub(crate) services: Option<Range>,
    pub(crate) pods: Option<Range>,
}

impl Facts {
    /// `custom`: objects of kinds that the simulated cluster does not have.
    pub(crate) fn of(cluster: &Cluster, custom: &Cluster) -> Facts {
        Facts::of_kubeadm(cluster)
            .or(Facts::of_openshift([cluster, custom]))
            .or(Facts::of_arguments(cluster))
            .or(Facts::observed(cluster))
    }

    fn or(self, other: Facts) -> Facts {
        Facts {
            name: self.name.or(other.name),
            version: self.version.or(other.version),
            services: self.services.or(other.services),
            pods: self.pods.or(other.pods),
        }
    }

    fn of_kubeadm(cluster: &Cluster) -> Facts {
        let map = cluster.get(Kind::ConfigMap, "kube-system", "kubeadm-config");
        let text_of = |map: &Value| api::yaml_document(text(&map["data"]["ClusterConfiguration"])).ok();
        let Some(configuration) = map.and_then(text_of) else { return Facts::default() };
        Facts {
            name: known(&configuration["clusterName"]),
            version: known(&configuration["kubernetesVersion"]),
            services: Range::parse(text(&configuration["networking"]["serviceSubnet"])),
            pods: Range::parse(text(&configuration["networking"]["podSubnet"])),
        }
    }

    /// Reads the configuration objects Network and Infrastructure.
    fn of_openshift(clusters: [&Cluster; 2]) -> Facts {
        let mut facts = Facts::default();
        let is_configuration = |object: &Value| text(&object["apiVersion"]) == "config.openshift.io/v1";
        let all = clusters.into_iter().flat_map(Cluster::all).map(|(_, object)| object);
        for object in all.filter(|object| is_configuration(object) && name(object) == "cluster") {
            let status = &object["status"];
            match text(&object["kind"]) {
                "Infrastructure" => facts.name = known(&status["infrastructureName"]),
                "Network" => {
                    facts.services = Range::parse(text(&status["serviceNetwork"][0]));
                    facts.pods = Range::parse(text(&status["clusterNetwork"][0]["cidr"]));
                }
                _ => {}
            }
        }
        facts
    }

    fn of_arguments(cluster: &Cluster) -> Facts {
        let mut facts = Facts::default();
        for (_, pod) in cluster.of_kind(Kind::Pod) {
            if !name(pod).starts_with("kube-apiserver") && !name(pod).starts_with("kube-controller-manager") {
                continue;
            }
            for container in list(&pod["spec"]["containers"]) {
                for argument in list(&container["command"]).iter().chain(list(&container["args"])) {
                    match text(argument).split_once('=') {
                        Some(("--service-cluster-ip-range", range)) => facts.services = Range::parse(range),
                        Some(("--cluster-cidr", range)) => facts.pods = Range::parse(range),
                        Some(("--cluster-name", name)) => facts.name = Some(name.to_owned()),
                        _ => {}
                    }
                }
            }
        }
        facts
    }

    fn observed(cluster: &Cluster) -> Facts {
        let services =
            cluster.of_kind(Kind::Service).filter_map(|(_, one)| text(&one["spec"]["clusterIP"]).parse().ok());
        let has_own = |pod: &Value| pod["spec"]["hostNetwork"] != true;
        let pods = cluster.of_kind(Kind::Pod).map(|(_, pod)| pod).filter(|pod| has_own(pod));
        let pods = pods.filter_map(|pod| text(&pod["status"]["podIP"]).parse().ok());
        let nodes = || cluster.of_kind(Kind::Node).map(|(_, node)| node);
        let of_nodes = nodes().filter_map(|node| Range::parse(text(&node["spec"]["podCIDR"])));
        // The newest kubelet is at most as new as the API server.
        let versions = nodes().filter_map(|node| known(&node["status"]["nodeInfo"]["kubeletVersion"]));
        Facts {
            name: None,
            version: versions.max_by_key(|version| numbers(version)),
            services: Range::around(services),
            pods: Range::around(of_nodes.map(|range| range.first).chain(pods)),
        }
    }
}

fn known(value: &Value) -> Option<String> {
    value.as_str().filter(|text| !text.is_empty()).map(str::to_owned)
}

/// `v1.29.3+k3s1` as 1, 29, 3.
fn numbers(version: &str) -> Vec<u32> {
    let release = version.trim_start_matches('v').split(['+', '-']).next().unwrap_or_default();
    release.split('.').map(|number| number.parse().unwrap_or(0)).collect()
}
