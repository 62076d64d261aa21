//! How a pod looks up names: what its `/etc/resolv.conf` says.
//!
//! Models: kubernetes v1.36.2 pkg/kubelet/network/dns/dns.go (getPodDNSType, generateSearchesForDNSClusterFirst,
//! appendDNSConfig, formDNSNameserversFitsLimits); the resolver's use of `ndots` is that of glibc.

use k8s_openapi::api::core::v1 as api;
use kernel::Duration;

/// The cluster's name server.
pub const CLUSTER: &str = "10.96.0.10";
/// The name server of nodes, which knows no names of the cluster.
pub const OF_NODES: &str = "192.168.65.254";
/// The usual address of NodeLocal DNSCache.
pub const NODE_CACHE: &str = "169.254.20.10";
/// Most name servers; Kubernetes: MaxDNSNameservers.
const MAX_SERVERS: usize = 3;

/// The content of `/etc/resolv.conf`.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Resolver {
    pub servers: Vec<String>,
    pub searches: Vec<String>,
    options: Vec<String>,
}

impl Resolver {
    pub fn of(spec: &api::PodSpec, namespace: &str) -> Resolver {
        let policy = spec.dns_policy.as_deref().unwrap_or("ClusterFirst");
        let mut resolver = Resolver::default();
        match policy {
            "None" => {}
            "ClusterFirst" | "ClusterFirstWithHostNet"
                if policy != "ClusterFirst" || spec.host_network != Some(true) =>
            {
                let domains =
                    [format!("{namespace}.svc.cluster.local"), "svc.cluster.local".into(), "cluster.local".into()];
                resolver.searches = domains.into();
                resolver.servers.push(CLUSTER.to_owned());
                resolver.options.push("ndots:5".to_owned());
            }
            _ => resolver.servers.push(OF_NODES.to_owned()),
        }
        if let Some(config) = &spec.dns_config {
            let add = |all: &mut Vec<String>, more: &Option<Vec<String>>| {
                for one in more.iter().flatten() {
                    if !all.contains(one) {
                        all.push(one.clone());
                    }
                }
            };
            add(&mut resolver.servers, &config.nameservers);
            add(&mut resolver.searches, &config.searches);
            for option in config.options.iter().flatten() {
                let name = option.name.as_deref().unwrap_or_default();
                resolver.options.retain(|it| it.split(':').next() != Some(name));
                let value = option.value.as_ref().map_or_else(String::new, |value| format!(":{value}"));
                resolver.options.push(format!("{name}{value}"));
            }
        }
        resolver.servers.truncate(MAX_SERVERS);
        resolver
    }

    pub(super) fn text(&self) -> String {
        let mut text = String::new();
        if !self.searches.is_empty() {
            text.push_str(&format!("search {}\n", self.searches.join(" ")));
        }
        self.servers.iter().for_each(|server| text.push_str(&format!("nameserver {server}\n")));
        if !self.options.is_empty() {
            text.push_str(&format!("options {}\n", self.options.join(" ")));
        }
        text
    }

    fn option(&self, name: &str) -> Option<usize> {
        self.options.iter().find_map(|option| option.strip_prefix(name)?.strip_prefix(':')?.parse().ok())
    }

    /// Time after which a query counts as lost. – glibc: RES_TIMEOUT, at most RES_MAXRETRANS.
    pub fn timeout(&self) -> Duration {
        Duration::from_secs(self.option("timeout").unwrap_or(5).clamp(1, 30) as u64)
    }

    /// How often a query is sent. – glibc: RES_DFLRETRY, at most RES_MAXRETRY.
    pub fn attempts(&self) -> usize {
        self.option("attempts").unwrap_or(2).clamp(1, 5)
    }

    /// The full names to ask for, in their order. A name with enough dots is first taken as it is.
    pub fn candidates(&self, name: &str) -> Vec<String> {
        if let Some(full) = name.strip_suffix('.') {
            return vec![full.to_owned()];
        }
        let ndots = self.option("ndots").unwrap_or(1);
        let mut all: Vec<String> = self.searches.iter().map(|domain| format!("{name}.{domain}")).collect();
        let place = if name.matches('.').count() >= ndots { 0 } else { all.len() };
        all.insert(place, name.to_owned());
        all
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::{Value, json};

    fn of(more: Value) -> Resolver {
        let mut spec = json!({"containers": []});
        spec.as_object_mut().into_iter().zip(more.as_object()).for_each(|(spec, more)| spec.extend(more.clone()));
        Resolver::of(&serde_json::from_value(spec).expect("a pod's spec"), "shop")
    }

    #[test]
    fn the_policy_decides_which_server_is_asked() {
        let cluster = of(json!({}));
        assert_eq!(
            cluster.text(),
            "search shop.svc.cluster.local svc.cluster.local cluster.local\nnameserver 10.96.0.10\noptions ndots:5\n"
        );
        assert_eq!(of(json!({"hostNetwork": true})).text(), "nameserver 192.168.65.254\n");
        assert_eq!(of(json!({"hostNetwork": true, "dnsPolicy": "ClusterFirstWithHostNet"})), cluster);
        let config =
            json!({"nameservers": ["10.96.0.10"], "searches": ["a.b"], "options": [{"name": "ndots", "value": "2"}]});
        let own = of(json!({"dnsPolicy": "None", "dnsConfig": config}));
        assert_eq!(own.text(), "search a.b\nnameserver 10.96.0.10\noptions ndots:2\n");
    }

    #[test]
    fn names_are_completed_by_the_search_list() {
        let own = of(json!({"dnsPolicy": "None", "dnsConfig": {"searches": ["a.b"]}}));
        assert_eq!(own.candidates("web"), ["web.a.b", "web"]);
        assert_eq!(own.candidates("web.x"), ["web.x", "web.x.a.b"]);
        assert_eq!(of(json!({})).candidates("web.x."), ["web.x"]);
    }
}
