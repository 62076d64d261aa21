//! The flags of the components that no other part of the setup holds, with upstream's defaults.
//!
//! The tables in `project::settings` give each field its name, its meaning and its range.
//!
//! Models: kubernetes v1.36.2 pkg/controller/*/config/v1alpha1/defaults.go, pkg/controlplane/apiserver/options,
//! pkg/kubelet/apis/config/v1beta1/defaults.go, pkg/proxy/apis/config/v1alpha1/defaults.go.

use std::collections::BTreeMap;
use std::sync::Arc;

use crate::agent::Agent;
use crate::assumption::AssumptionReport;
use crate::election::Election;
use crate::rate_limit::CONTROLLER_MANAGER;
use kernel::Duration;

/// Time after which the scheduler tries an unschedulable pod again without an event.
pub const MAX_UNSCHEDULABLE: Duration = Duration::from_secs(300);

#[derive(Clone, Debug, PartialEq)]
pub struct Flags {
    pub manager: ManagerFlags,
    pub manager_election: Election,
    /// The controllers that do not have their default number of workers.
    pub workers: BTreeMap<Agent, usize>,
    pub max_unschedulable: Duration,
    /// Whether the scheduler repeats searches for devices and failed attempts whose result it knows. Only tests set it.
    pub every_search: bool,
    pub api_server: ApiServerFlags,
    pub balancer: BalancerFlags,
    pub compaction: etcd::database::CompactionPace,
    /// `None`: etcd's default.
    pub max_learners: Option<usize>,
    /// Whether a member of etcd starts as a cluster of one.
    pub forces_new_cluster: bool,
    pub kubelet: KubeletFlags,
    pub proxy: ProxyFlags,
    /// The shortest grace period for nodes with which a controller manager has started from an edited manifest.
    pub edited_node_grace: Option<Duration>,
    /// What the cluster was given, by component and name, with values as on a command line.
    pub given: BTreeMap<(&'static str, &'static str), String>,
    /// What a saved cluster sets, and the simulation does not follow.
    pub unsimulated: Vec<AssumptionReport>,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub struct ManagerFlags {
    /// Requests per second of each controller, and their burst. A rate of 0 means no limit.
    pub api_requests: (u32, u32),
    pub nodes: NodeMonitorFlags,
    pub autoscalers: AutoscalerFlags,
    pub terminated_pods: usize,
    pub endpoints_per_slice: usize,
    pub mirrored_endpoints: usize,
    pub claim_sync: Duration,
    pub quota_sync: Duration,
    /// Time after which a key that was given up is reconciled again.
    pub resync: Duration,
    /// Whether a disk is taken from a node that is not ready, once the wait for its unmount is over.
    pub forces_detach: bool,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub struct NodeMonitorFlags {
    pub period: Duration,
    pub grace: Duration,
    /// For nodes that have never reported a status.
    pub startup_grace: Duration,
    /// Time between two NoExecute taints in a zone; `None`: there are none.
    pub eviction_period: Option<Duration>,
    /// The same in a large zone that is unhealthy.
    pub secondary_eviction_period: Option<Duration>,
    /// A zone with more nodes is large.
    pub large_zone: u32,
    /// A zone is unhealthy if this share of its nodes is not ready.
    pub unhealthy_share: f32,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub struct AutoscalerFlags {
    pub period: Duration,
    pub downscale_stabilization: Duration,
    pub cpu_initialization: Duration,
    pub initial_readiness_delay: Duration,
    pub tolerance: f64,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub struct ApiServerFlags {
    pub request_timeout: Duration,
    /// Minimum time of a watch whose client sets none.
    pub min_watch: Duration,
    pub etcd_health_timeout: Duration,
    pub etcd_ready_timeout: Duration,
    pub event_ttl: Duration,
    pub lease_reuse: Duration,
    /// How long new pods tolerate a node that is not ready, and one that is unreachable. [s]
    pub tolerations: [i64; 2],
    /// The first and the last node port.
    pub node_ports: [i32; 2],
    /// Time for which the server goes on serving after SIGTERM, while `/readyz` fails.
    pub shutdown_delay: Duration,
    /// Share of the requests after which the client has to open a new connection.
    pub goaway_chance: f64,
    /// One bit for each node that an edited `--etcd-servers` names; 0 if the flag is as it was installed.
    pub etcd_nodes: u32,
}

/// The settings of HAProxy in front of several API servers.
#[derive(Clone, Debug, PartialEq)]
pub struct BalancerFlags {
    /// What a health check asks for.
    pub path: Arc<str>,
    /// Time between two checks of a server.
    pub inter: Duration,
    /// The same for a server that is down, and has failed its last check.
    pub downinter: Duration,
    /// Number of checks in a row that a server must pass to be up again.
    pub rise: u32,
    /// Number of checks in a row that a server must fail to be down.
    pub fall: u32,
    /// Longest wait for a server to accept a connection.
    pub connect_timeout: Duration,
    /// Longest wait for the answer to a check, once it is connected.
    pub check_timeout: Duration,
    /// Number of further attempts to connect a client.
    pub retries: u32,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub struct KubeletFlags {
    pub lease_seconds: i32,
    pub sync_frequency: Duration,
    pub volume_stats_period: Duration,
    pub reported_images: usize,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub struct ProxyFlags {
    /// Requests per second, and their burst.
    pub api_requests: (u32, u32),
    pub min_sync_period: Duration,
    pub conntrack_min: u64,
    pub conntrack_per_core: u64,
}

impl Default for Flags {
    fn default() -> Self {
        Flags {
            manager: ManagerFlags::DEFAULT,
            manager_election: Election::of("kube-controller-manager"),
            workers: BTreeMap::new(),
            max_unschedulable: MAX_UNSCHEDULABLE,
            every_search: false,
            api_server: ApiServerFlags::DEFAULT,
            balancer: BalancerFlags::default(),
            compaction: etcd::database::CompactionPace::DEFAULT,
            max_learners: None,
            forces_new_cluster: false,
            kubelet: KubeletFlags {
                lease_seconds: 40,
                sync_frequency: Duration::from_secs(60),
                volume_stats_period: Duration::from_secs(60),
                reported_images: 50,
            },
            proxy: ProxyFlags::DEFAULT,
            edited_node_grace: None,
            given: BTreeMap::new(),
            unsimulated: Vec::new(),
        }
    }
}

impl Flags {
    /// The time without a heartbeat after which a node may have been marked Unknown, with a margin for latencies.
    #[inline]
    pub fn risky_silence(&self) -> Duration {
        let grace = self.manager.nodes.grace;
        let shortest = self.edited_node_grace.map_or(grace, |edited| edited.min(grace));
        Duration::from_nanos(shortest.as_nanos() / 5 * 4)
    }
}

impl ManagerFlags {
    pub const DEFAULT: Self = ManagerFlags {
        api_requests: CONTROLLER_MANAGER,
        nodes: NodeMonitorFlags {
            period: Duration::from_secs(5),
            grace: Duration::from_secs(50),
            startup_grace: Duration::from_secs(60),
            eviction_period: Some(Duration::from_secs(10)),
            secondary_eviction_period: Some(Duration::from_secs(100)),
            large_zone: 50,
            unhealthy_share: 0.55,
        },
        autoscalers: AutoscalerFlags {
            period: Duration::from_secs(15),
            downscale_stabilization: Duration::from_secs(300),
            cpu_initialization: Duration::from_secs(300),
            initial_readiness_delay: Duration::from_secs(30),
            tolerance: 0.1,
        },
        terminated_pods: 12_500,
        endpoints_per_slice: 100,
        mirrored_endpoints: 1_000,
        claim_sync: Duration::from_secs(15),
        forces_detach: true,
        quota_sync: Duration::from_secs(300),
        resync: Duration::from_secs(12 * 3_600),
    };
}

impl Default for NodeMonitorFlags {
    fn default() -> Self {
        ManagerFlags::DEFAULT.nodes
    }
}

impl Default for AutoscalerFlags {
    fn default() -> Self {
        ManagerFlags::DEFAULT.autoscalers
    }
}

impl ApiServerFlags {
    pub const DEFAULT: Self = ApiServerFlags {
        request_timeout: Duration::from_secs(60),
        min_watch: Duration::from_secs(1_800),
        etcd_health_timeout: Duration::from_secs(2),
        etcd_ready_timeout: Duration::from_secs(2),
        event_ttl: Duration::from_secs(3_600),
        lease_reuse: Duration::from_secs(60),
        tolerations: [300; 2],
        node_ports: [30_000, 32_767],
        shutdown_delay: Duration::ZERO,
        goaway_chance: 0.0,
        etcd_nodes: 0,
    };
}

impl Default for BalancerFlags {
    fn default() -> Self {
        BalancerFlags {
            path: "/readyz".into(),
            inter: Duration::from_secs(10),
            downinter: Duration::from_secs(5),
            rise: 2,
            fall: 2,
            connect_timeout: Duration::from_secs(5),
            check_timeout: Duration::from_secs(10),
            retries: 1,
        }
    }
}

impl ProxyFlags {
    pub const DEFAULT: Self = ProxyFlags {
        api_requests: (5, 10),
        min_sync_period: Duration::from_secs(1),
        conntrack_min: 131_072,
        conntrack_per_core: 32_768,
    };
}
