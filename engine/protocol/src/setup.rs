//! The constants of a run: the shape of the cluster, the latency profile, and settings with upstream's defaults.

use std::collections::BTreeMap;
use std::fmt;
use std::net::Ipv4Addr;
use std::sync::Arc;

use crate::api_server::WebhookServer;
use crate::capacity::{ApiServerSize, ApiWork};
use crate::custom::CustomProcess;
use crate::distribution::Distribution;
use crate::flags::Flags;
use crate::kubelet::{KubeletConfiguration, Signal};
use crate::pod_network::NetworkSettings;
use crate::scheduler::config::SchedulerConfiguration;
use crate::scripted::{NoScripts, Scripts};
use crate::work::{MILLI, ServedPort};
use etcd::{EtcdSettings, Formation};
use kernel::{Duration, Endpoint, Instant, Latency, Rng, Seed, hash_bytes};
use objects::pod_terms::CpuMemory;
use objects::quantity::Quantity;
use objects::{Name, Object};

pub use crate::machines::NodeSpec;

/// The constants of a run.
#[derive(Clone, Debug)]
pub struct Setup {
    /// The seed of all random streams.
    pub seed: Seed,
    /// What the calendar says at the start, as the time since [`objects::json::EPOCH_NS`]. [ns]
    pub calendar: i64,
    /// Shuffles events of the same instant, to test that their order does not matter.
    pub shuffle_ties: Option<u64>,
    pub trace: TraceLevel,
    /// Number of etcd members: 1 to 7.
    pub etcd_members: u8,
    /// The members' names and addresses, and the first leader.
    pub formation: Formation,
    /// By node: the member that has joined in place of the one with which the node was installed.
    pub replaced_members: BTreeMap<u32, u8>,
    /// The installer whose system pods the cluster has; `None`: the control plane runs without pods.
    pub like: Option<Distribution>,
    /// Whether only etcd runs: no API server, no nodes.
    pub only_etcd: bool,
    /// Whether only the scheduler runs once the cluster has started. The host of the run then sends it its events.
    pub only_scheduler: bool,
    /// The price of a node for an hour, by its instance type. [millionths]
    pub prices: BTreeMap<Name, u64>,
    /// Whether only etcd and the API server run, without the admission plugin ServiceAccount, as with envtest.
    pub bare: bool,
    /// Whether processes that end are restarted, as the kubelet does with static pods.
    pub supervised: bool,
    pub nodes: Vec<NodeSpec>,
    /// The latencies of all components.
    pub profile: Profile,
    /// Number of API servers behind the load balancer: 1 to [`MAX_REPLICAS`].
    pub api_servers: u8,
    /// Cores, memory and seats of each of them.
    pub api_server: ApiServerSize,
    /// Number of controller managers, one of which leads: 1 to [`MAX_REPLICAS`].
    pub controller_managers: u8,
    /// The scheduler processes; at least one.
    pub schedulers: Vec<SchedulerSpec>,
    /// Interval at which the API server compacts etcd's history; zero: never. – kube-apiserver:
    /// --etcd-compaction-interval, 5 min.
    pub etcd_compaction_interval: Duration,
    /// Interval at which the metrics server scrapes the kubelets; `None`: no metrics server.
    pub metrics_server: Option<Duration>,
    /// Whether the cluster comes with the metrics server's objects. Without them it answers once a user has added them.
    pub installs_metrics_server: bool,
    /// Whether Services of type `LoadBalancer` get an external address, as from a cloud.
    pub load_balancers: bool,
    /// Whether a kube-proxy runs on every node. Nodes through which traffic is sent have one in any case.
    pub kube_proxy: bool,
    /// Whether requests are sent to pods, so that kubelets must report their containers to the traffic generator.
    /// [`crate::World::start_traffic`] turns it on.
    pub traffic: bool,
    /// Where they arrive, which tells the container that handles them.
    pub served_ports: Vec<ServedPort>,
    /// Time a provisioner takes to create a volume: an estimate of cloud disks' and CSI drivers' usual few seconds, 2
    /// s.
    pub provisioning: Duration,
    /// Which nodes reach the volumes of drivers, where that differs from what is known.
    pub storage_drivers: objects::drivers::Reaches,
    pub kubelet: KubeletConfiguration,
    /// What an administrator has set for the components.
    pub flags: Flags,
    /// Image sizes by name with tag, or by repository. [bytes]
    pub image_sizes: BTreeMap<Name, u64>,
    /// The registries that ask for a login, by their host, or by the beginning of their images' full names.
    pub private_registries: BTreeMap<Name, Login>,
    /// Whether a script has let a volume grow or its server fail, so that kubelets ask about every volume.
    pub has_volume_faults: bool,
    /// The devices of the machines that autoscalers may add, whose classes are installed from the start.
    pub ordered_devices: Vec<Arc<crate::machines::NodeDevices>>,
    /// The names of the devices that a fault has broken, for each node that has ever had one.
    pub failed_devices: BTreeMap<u32, Vec<Name>>,
    /// Processes of custom controllers; at most [`MAX_REPLICAS`].
    pub custom: Vec<CustomProcess>,
    pub scripts: Arc<dyn Scripts>,
    pub webhook_servers: Vec<WebhookServer>,
    /// Objects that the cluster has at the start, in the order in which they were written.
    pub objects: Arc<[Arc<Object>]>,
    /// Time from the start in which the processes take over these objects. Events about their own start are dropped.
    pub takes_over: Duration,
    /// Custom resources that these objects refer to but lack, by the name of their kind and their key, with their
    /// replicas if a budget or an autoscaler shows that they have a scale.
    pub unsaved_scales: Arc<BTreeMap<(Name, objects::Key), Option<i32>>>,
    pub services: ServiceNetwork,
    pub network: NetworkSettings,
    /// Whether each step of each lease renewal is an event, even while nothing is in its way.
    pub every_renewal: bool,
    /// Whether the run needs only the outcome of an ordinary one, and not its history: what is at rest has no events.
    pub outcomes_only: bool,
    /// With several etcd members or API servers: the entries of etcd's log up to which renewals are simulated step by
    /// step in any case. So a lesson of some minutes shows all messages of Raft.
    pub stepwise_entries: u64,
    /// Separates the random streams from those of the run in which the objects were made: uids would be the same.
    pub salt: u64,
}

impl Setup {
    /// What pods can request on a node: its capacity without the kubelet's reserves and hard eviction thresholds.
    ///
    /// Models: kubernetes v1.36.2 pkg/kubelet/cm/node_container_manager_linux.go (GetNodeAllocatableReservation).
    pub fn allocatable(&self, node: &NodeSpec) -> CpuMemory {
        let quantity = |text: &str| Quantity::parse(text).unwrap_or(Quantity::ZERO);
        let cpu = quantity(&node.cpu).milli();
        let memory = quantity(&node.memory).value();
        let reserves = self.kubelet.reserves;
        let kept = reserves.memory.saturating_add(self.kubelet.reserve(Signal::Memory, memory));
        CpuMemory { cpu: (cpu - reserves.cpu).max(0), memory: memory.saturating_sub(kept).max(0) }
    }

    /// Whether the nodes stand for those of a real cluster, which was saved or derived from its manifests.
    pub fn describes_real_nodes(&self) -> bool {
        !self.objects.is_empty() || self.kubelet.programs_work
    }

    /// The CPU that a node has for pods. They may use reserved cores, which are idle here. [10^-9 CPU]
    pub fn cores(&self, node: u32) -> u64 {
        let capacity = self.nodes.get(node as usize).and_then(|spec| Quantity::parse(&spec.cpu).ok());
        let milli = capacity.map_or(0, Quantity::milli);
        (milli.max(0) as u64).saturating_mul(MILLI)
    }
}

/// Which records are kept. The fingerprint does not depend on it.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub enum TraceLevel {
    #[default]
    Full,
    /// None but landmarks, for large clusters.
    FingerprintOnly,
}

/// Maximum number of API servers, of controller managers, and of schedulers.
pub const MAX_REPLICAS: u8 = 32;

/// Configuration of a scheduler process.
#[derive(Clone, Debug)]
pub struct SchedulerSpec {
    /// The unique name of the process: `kube-scheduler`.
    pub process: Name,
    /// Replica number, from 0; also the number of its control plane machine.
    pub replica: u8,
    /// Shared by all replicas.
    pub configuration: Arc<SchedulerConfiguration>,
}

impl Default for SchedulerSpec {
    fn default() -> Self {
        SchedulerSpec { process: "kube-scheduler".into(), replica: 0, configuration: Arc::default() }
    }
}

/// Network of the pods of a node, a /24, unless its configuration has another.
fn usual_pod_network(index: u32) -> Ipv4Addr {
    Ipv4Addr::from(u32::from(Ipv4Addr::new(10, 244, 0, 0)).wrapping_add(index << 8) & 0x00ff_ffff | 10 << 24)
}

/// The node whose pod network contains an address, if all have the usual ones.
pub fn node_of_address(address: Ipv4Addr) -> u32 {
    (u32::from(address).wrapping_sub(u32::from(usual_pod_network(0))) & 0x00ff_ffff) >> 8
}

/// The network of the cluster IPs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ServiceNetwork {
    pub first: Ipv4Addr,
    /// Length of the prefix. [bits]
    pub prefix: u8,
}

impl ServiceNetwork {
    /// The default of installers.
    pub const USUAL: ServiceNetwork = ServiceNetwork { first: Ipv4Addr::new(10, 96, 0, 0), prefix: 12 };

    /// Number of addresses.
    pub const fn size(self) -> u32 {
        1 << (32 - self.prefix)
    }

    /// The cluster IP of the Service `kubernetes`.
    pub fn api_server(self) -> Ipv4Addr {
        Ipv4Addr::from(u32::from(self.first) + 1)
    }
}

impl fmt::Display for ServiceNetwork {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}", self.first, self.prefix)
    }
}

/// A latency profile. Its file says which values are measured and which estimated.
#[derive(Clone, Debug, PartialEq)]
pub struct Profile {
    pub name: &'static str,
    /// Between the API server and etcd's leader, one way.
    pub link_etcd: Latency,
    /// Between etcd members, one way.
    pub link_peers: Latency,
    /// Between any client and the API server, one way.
    pub link_clients: Latency,
    /// Steps of the API server.
    pub api: ApiCosts,
    /// Steps and flags of etcd.
    pub etcd: EtcdSettings,
    /// From the start of kubectl to its first request.
    pub kubectl_start: Latency,
    /// Extra time of `kubectl apply`, which reads the server's schema.
    pub kubectl_schema: Latency,
    /// From taking a key off the queue to the controller's first request.
    pub controller_work: Latency,
    /// From a reply to the controller's next request.
    pub controller_call: Latency,
    /// A scheduling cycle over few nodes; `scheduler/cost.rs` adds the cost of nodes and plugins.
    pub scheduler_cycle: Latency,
    pub kubelet: KubeletTiming,
    pub proxy: ProxyTiming,
}

/// Time that kube-proxy takes to sync its rules.
#[derive(Clone, Debug, PartialEq)]
pub struct ProxyTiming {
    /// Fixed cost per sync.
    pub sync: Latency,
    /// Cost per Service and EndpointSlice; every sync reads all of them.
    pub per_object: Duration,
    /// Cost per written endpoint: at first all, then those of changed slices.
    pub per_endpoint: Duration,
}

/// Steps of a request in the API server.
#[derive(Clone, Debug, PartialEq)]
#[allow(missing_docs)]
pub struct ApiCosts {
    pub authentication: Latency,
    pub authorization: Latency,
    pub admission: Latency,
    /// Admission of a pod, for which more plugins are active.
    pub pod_admission: Latency,
    pub validation: Latency,
    pub reply: Latency,
    /// From etcd's event to the clients' watch connections.
    pub watch: Latency,
    /// What requests take of the server's cores and memory.
    pub work: ApiWork,
}

/// Latencies and intervals of the kubelet and the container runtime.
#[derive(Clone, Debug, PartialEq)]
pub struct KubeletTiming {
    /// From the start of the process to the node's condition Ready.
    pub node_ready: Latency,
    /// Interval of renewals of the node's lease.
    pub lease_renew: Duration,
    /// Interval of checks of the node's status.
    pub status_check: Duration,
    /// Maximum interval between reports of the node's status.
    pub status_report: Duration,
    /// From receiving a pod to its first status.
    pub admit: Latency,
    /// Creating the sandbox with its network.
    pub sandbox: Latency,
    /// Stopping the sandbox, after the pod's last container has ended.
    pub sandbox_stop: Latency,
    /// Interval at which the kubelet lists its containers, and so notices exits; zero: it notices them at once.
    pub relist: Duration,
    /// Duration of an image pull.
    pub pull: Pull,
    /// Whether images are pulled one at a time.
    pub serialize_pulls: bool,
    /// From the start of a pull to its failure if the image does not exist.
    pub pull_failure: Latency,
    pub create: Latency,
    /// Starting a container.
    pub start: Latency,
    /// From a change of a container's state to the report of the pod's status.
    pub status_lag: Latency,
    /// From a container's start to its readiness, if it has no readiness probe; `None`: immediately.
    pub readiness: Option<Latency>,
    /// From SIGTERM to the end of a container that handles it.
    pub termination: Latency,
    /// Run time of a container that is meant to complete.
    pub job: Latency,
    /// Run time of an init container.
    pub init: Latency,
    /// From a failed sync of a pod to the next.
    pub resync: Latency,
}

/// The model for the duration of an image pull.
#[derive(Clone, Debug, PartialEq)]
pub enum Pull {
    /// Independent of the image.
    Fixed(Latency),
    /// By the image's size.
    Bandwidth {
        /// Contacting the registry and unpacking.
        overhead: Latency,
        /// Bandwidth of the node's connection. [bytes/s]
        bytes_per_second: u64,
    },
}

impl Setup {
    /// A cluster of default nodes.
    pub fn new(seed: u64, nodes: usize, etcd_members: u8, mut profile: Profile) -> Self {
        profile.etcd.began_unix = (objects::json::EPOCH_NS / 1_000_000_000) as u64;
        Setup {
            seed: Seed(seed),
            calendar: 0,
            shuffle_ties: None,
            trace: TraceLevel::Full,
            supervised: false,
            etcd_members,
            formation: Formation::local(etcd_members),
            replaced_members: BTreeMap::new(),
            like: None,
            only_etcd: false,
            only_scheduler: false,
            prices: BTreeMap::new(),
            bare: false,
            nodes: (0..nodes).map(NodeSpec::plain).collect(),
            profile,
            api_servers: 1,
            api_server: ApiServerSize::default(),
            controller_managers: 1,
            schedulers: vec![SchedulerSpec::default()],
            etcd_compaction_interval: Duration::from_secs(300),
            metrics_server: None,
            installs_metrics_server: true,
            load_balancers: false,
            kube_proxy: false,
            traffic: false,
            served_ports: Vec::new(),
            provisioning: Duration::from_secs(2),
            storage_drivers: BTreeMap::new(),
            kubelet: KubeletConfiguration::default(),
            flags: Flags::default(),
            image_sizes: BTreeMap::new(),
            private_registries: BTreeMap::new(),
            has_volume_faults: false,
            ordered_devices: Vec::new(),
            failed_devices: BTreeMap::new(),
            custom: Vec::new(),
            scripts: Arc::new(NoScripts),
            webhook_servers: Vec::new(),
            objects: Arc::new([]),
            takes_over: Duration::ZERO,
            unsaved_scales: Arc::default(),
            services: ServiceNetwork::USUAL,
            network: NetworkSettings::default(),
            every_renewal: false,
            outcomes_only: false,
            stepwise_entries: 2_000,
            salt: 0,
        }
    }

    /// The network of a node's pods, a /24.
    pub fn pod_network(&self, node: u32) -> Ipv4Addr {
        self.nodes.get(node as usize).and_then(|node| node.pod_network).unwrap_or_else(|| usual_pod_network(node))
    }

    /// The calendar time at an instant, as timestamps have it.
    pub fn wall(&self, at: Instant) -> Instant {
        at.moved(self.calendar)
    }

    /// The instant of the run at which the calendar shows this time.
    pub fn at_wall(&self, wall: Instant) -> Instant {
        wall.moved(-self.calendar).max(Instant::START)
    }

    pub fn shared(self) -> Arc<Self> {
        Arc::new(self)
    }

    /// The random stream with this key.
    #[inline]
    pub fn rng(&self, component: &str, purpose: &str, object: &str, counter: u64) -> Rng {
        let hash = |text: &str| hash_bytes(text.as_bytes());
        self.seed.rng(hash(component) ^ self.salt, hash(purpose), hash(object), counter)
    }

    /// A random latency from the stream with this key.
    #[inline]
    pub fn draw(&self, latency: &Latency, component: &str, purpose: &str, object: &str, counter: u64) -> Duration {
        latency.fixed().unwrap_or_else(|| latency.sample(&mut self.rng(component, purpose, object, counter)))
    }

    /// The one-way latency of a link.
    #[inline]
    pub fn link(&self, from: Endpoint, to: Endpoint) -> &Latency {
        match (from, to) {
            (Endpoint::Etcd(_), Endpoint::Etcd(_)) => &self.profile.link_peers,
            (Endpoint::Etcd(_), _) | (_, Endpoint::Etcd(_)) => &self.profile.link_etcd,
            _ => &self.profile.link_clients,
        }
    }
}

/// What a private registry asks for.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Login {
    pub user: Name,
    pub password: Name,
}
