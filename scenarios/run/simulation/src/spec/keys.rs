//! The keys of the map that `cluster(#{ … })` accepts, each with an example and its meaning.
//!
//! The same tables are used for validation and for the script reference.

mod autoscaler;
mod karpenter;
mod manifests;

use std::fmt::Write;

use wavetank_engine::kernel::Latency;
use wavetank_engine::profiles;
use wavetank_engine::setup::Pull;

use super::timing_fields::{Field, field};

pub use self::autoscaler::{AUTOSCALER, GROUP};
#[doc(hidden)]
pub use self::karpenter::{INSTANCE_TYPE, KARPENTER};
pub(crate) use self::manifests::OPERATORS;
pub use self::manifests::{OPERATOR, POOL};
use crate::duration;

/// A key of a map.
#[derive(Clone, Copy, Debug)]
pub struct Key {
    pub name: &'static str,
    /// An example value, as in a script.
    pub example: &'static str,
    /// Description in Markdown.
    pub meaning: &'static str,
}

pub(crate) const fn key(name: &'static str, example: &'static str, meaning: &'static str) -> Key {
    Key { name, example, meaning }
}

pub const CLUSTER: &[Key] = &[
    key(
        "like",
        "\"kind\"",
        "the installer whose clusters this one resembles: `\"kind\"`, `\"kubeadm\"` or `\"minikube\"`. The control plane then has \
            nodes and pods of its own, and the cluster is two minutes old; see [Clusters like kind's](../guides/clusters.md). \
            Without it, `kube-system` is empty",
    ),
    key(
        "control_plane",
        "#{ name: \"controlplane\" }",
        "with `like`: the `name` of the first control plane node (default: the installer's); `tainted: false` lets it run \
            any pod",
    ),
    key(
        "nodes",
        "5",
        "number of nodes (default 3), named `worker-1`, `worker-2` …; or a list with a map for each node, see below. With \
            `like` it counts the workers, whose names are the installer's (default 2 for kubeadm, else 0)",
    ),
    key("cpu", "\"2\"", "the cores of each of these nodes, unless it has its own"),
    key("memory", "\"4Gi\"", "the memory of each of these nodes, unless it has its own"),
    key("api_server", "#{ cpu: 4 }", "cores, memory and seats of each API server; see [`api_server`](#api_server)"),
    key(
        "from",
        "\"dump.json\"",
        "a file or folder with a saved cluster, or a list of them; the script starts at the time of saving. \
            [Start from your cluster](../guides/import.md) shows how to save one",
    ),
    key(
        "placement",
        "\"new\"",
        "for pods of the saved cluster: `\"keep\"` (default) leaves them on their nodes, `\"new\"` lets the scheduler place \
            them",
    ),
    key(
        "stand_ins",
        "false",
        "leaves out the stand-ins for operators, readiness gates and other schedulers of the saved cluster",
    ),
    manifests::DERIVE,
    manifests::NAMESPACE,
    manifests::POOLS,
    OPERATORS,
    key("etcd", "3", "members of etcd: 1 (default), 3, 5 or 7; or a map with its flags, see below"),
    key(
        "only",
        "\"etcd\"",
        "runs only etcd, for use with `etcdctl`; `\"api-server\"` adds the API server, without controllers, scheduler and nodes",
    ),
    key(
        "supervised",
        "false",
        "whether a process that has exited is restarted, as the kubelet does with static pods (default true)",
    ),
    key("profile", "\"production\"", "latencies: `laptop` (default), `production` or `slow-disk`"),
    key("seed", "7", "seed of all random values: latencies, names, ties (default 1)"),
    key(
        "node_ties",
        "\"random\"",
        "which of the nodes with the highest score a scheduler takes: `\"order\"`, by its order of nodes (default), or \
            `\"random\"`, by the seed",
    ),
    key(
        "eviction_order",
        "\"random\"",
        "the order in which the evictions of `kubectl drain` arrive: `\"fixed\"` (default), or `\"random\"`, by the seed",
    ),
    key("shuffle_ties", "3", "shuffles simultaneous events with this seed (default: they have a fixed order)"),
    key("kubelet", "#{ pull: \"2s\" }", "times of the kubelets that differ from the profile, see below"),
    key(
        "image_sizes",
        "#{ \"nginx:1.25\": \"190M\", \"shop/api\": \"900M\" }",
        "sizes of images, by name with a tag or for all tags of a repository (default: slightly above 50Mi)",
    ),
    key(
        "images",
        "#{ \"shop/api\": #{ ports: [8080], pages: \"hello\" } }",
        "what your own images run: a file in the script's folder such as `\"images.yaml\"`, the YAML text itself, or a map, see \
            below",
    ),
    key("storage", "#{ provisioning: \"10s\" }", "provisioning of volumes, see below"),
    key(
        "scheduler",
        "#{ percentageOfNodesToScore: 100 }",
        "the scheduler's KubeSchedulerConfiguration: a file in the script's folder such as `\"packing.yaml\"`, the YAML text \
            itself, or a map of its fields, in which `apiVersion` and `kind` are optional. Profiles, plugins with their weights \
            and `pluginConfig`, `percentageOfNodesToScore`, back-off, client limits and `leaderElection` are supported; extenders are \
            not supported, and addresses have no effect",
    ),
    key(
        "schedulers",
        "2",
        "replicas of `kube-scheduler` (default 1), named `kube-scheduler-0`, `kube-scheduler-1` …, of which one leads; or a \
            list with a map for each additional scheduler, see below",
    ),
    key(
        "controller_managers",
        "2",
        "replicas of the controller manager (default 1), named `kube-controller-manager-0` …, of which one leads",
    ),
    key(
        "api_servers",
        "3",
        "API servers behind a load balancer (default 1), named `kube-apiserver-0` …; each has its own watch cache, and each \
            client is connected to one of them",
    ),
    key(
        "metrics_server",
        "true",
        "whether there is a metrics server (default false), which a HorizontalPodAutoscaler needs; set the usage of pods with \
            `demand`. `#{ resolution: \"30s\" }` sets how often it queries the kubelets (default 15s); with `#{ installed: false }` it \
            answers once a manifest has added its Service and pods",
    ),
    key(
        "autoscaler",
        "true",
        "whether the cluster autoscaler adds and removes nodes (default false), or a map with its settings, see below and \
            [the guide](../guides/autoscaler.md)",
    ),
    key(
        "karpenter",
        "true",
        "whether [Karpenter](karpenter.md) adds and removes nodes (default false), or a map with its settings, see below",
    ),
    key(
        "load_balancers",
        "true",
        "whether Services of type `LoadBalancer` get an external address, as from a cloud (default false)",
    ),
    key("kube_proxy", "true", "whether every node has a kube-proxy (default: those that `traffic` uses)"),
    key("network", "#{ pod_addresses: 61 }", "policies, addresses and limits of the pod network, see below"),
    key(
        "date",
        "\"2026-12-24T09:00:00Z\"",
        "what the calendar shows when the cluster is switched on, a few seconds before the script begins (default: \
            the first of January 2026, or the time at which the cluster of `from` was saved)",
    ),
    key(
        "outcomes_only",
        "true",
        "whether heartbeats and routine Events are left out while nothing depends on them, which makes long runs \
            faster (default false): see [Outcomes only](../internals/outcomes-only.md)",
    ),
    key(
        "every_renewal",
        "true",
        "whether each step of each lease renewal is simulated, also while nothing is wrong (default false): see \
            [API server](../internals/api-server.md#lease-renewals)",
    ),
    key(
        "trace",
        "\"fingerprint\"",
        "`\"full\"` (default), or `\"fingerprint\"` for large clusters: only marks, commands and faults are kept, so \
            timelines show nothing else and there is no `explain`",
    ),
];

/// Keys of an entry of `schedulers`.
pub const SCHEDULER: &[Key] = &[
    key("name", "\"my-scheduler\"", "name of the process; `\"kube-scheduler\"` is the one that every cluster has"),
    key(
        "configuration",
        "#{ profiles: [#{ schedulerName: \"my-scheduler\" }] }",
        "its KubeSchedulerConfiguration, given as for `scheduler`. It handles the pods that name one of its profiles. Its lease is \
            `leaderElection.resourceName` in `kube-system`; with the default, `kube-scheduler`, it competes with the other \
            schedulers for that lease, and only one of them works",
    ),
    key("replicas", "2", "number of processes (default 1), named `my-scheduler-0` …; one leads"),
];

/// Keys of `controller`, except for `reconcile`.
pub const CONTROLLER: &[Key] = &[
    key(
        "watch",
        "[\"pods\"]",
        "the kind whose objects are reconciled, or a list of kinds; instead of a kind, a map such as `#{ kind: \"pods\", labels: \"app=web\", \
            fields: \"spec.nodeName=worker-1\" }`",
    ),
    key(
        "owns",
        "[\"configmaps\"]",
        "kinds whose objects are owned by those of the first kind in `watch`: a change adds the owner to the queue",
    ),
    key("reads", "[\"nodes\"]", "kinds that are cached but not reconciled"),
    key("namespace", "\"shop\"", "the only namespace that is watched (default: all)"),
    key("workers", "4", "how many keys are reconciled at the same time (default 1)"),
    key("resync", "\"10m\"", "how often all objects are reconciled again (default: never)"),
    key("state", "#{ seen: 0 }", "initial value of `this` when the process starts (default `#{}`)"),
    key("qps", "5", "requests per second (default 20; 0 means no limit)"),
    key("burst", "10", "requests at once (default 30)"),
    key("replicas", "2", "processes (default 1), named `controller/NAME-0` …; one leads"),
    key(
        "leader_election",
        "true",
        "whether a process must become leader before it works (default: if there are several)",
    ),
];

/// Keys of an entry of `watch`.
pub const WATCH: &[Key] = &[
    key("kind", "\"pods\"", "the kind"),
    key("labels", "\"app=web\"", "by label"),
    key("fields", "\"spec.nodeName=worker-1\"", "by field"),
];

/// Keys of `scheduler_plugin`, except for its functions.
pub const PLUGIN: &[Key] = &[
    key("weight", "2", "factor for the scores (default 1)"),
    key("profile", "\"default-scheduler\"", "the profile to which it is added (default: all)"),
    key("scheduler", "\"my-scheduler\"", "the scheduler to which it is added (default: all)"),
];

/// Keys of `webhook`, except for `admit`.
pub const WEBHOOK: &[Key] = &[
    key("kind", "\"mutating\"", "`\"mutating\"` or `\"validating\"` (default)"),
    key(
        "rules",
        "[#{ resources: [\"pods\"] }]",
        "the requests for which it is called: maps with `resources`, `operations` (default `[\"CREATE\"]`) and `api_groups` (default all)",
    ),
    key("namespaces", "[\"shop\"]", "only in these namespaces"),
    key(
        "namespace_selector",
        "#{ injection: \"on\" }",
        "only in namespaces with these labels (or a whole label selector)",
    ),
    key("object_selector", "#{ app: \"web\" }", "only objects with these labels (or a whole label selector)"),
    key("failure_policy", "\"Ignore\"", "whether a request fails with the call: `\"Fail\"` (default) or `\"Ignore\"`"),
    key("timeout", "\"5s\"", "how long the API server waits for the answer (default 10s, at most 30s)"),
    key(
        "latency",
        "\"20ms\"",
        "time until it answers: constant, or `#{ median: \"15ms\", p90: \"30ms\" }`, which is the default",
    ),
    key("side_effects", "\"NoneOnDryRun\"", "`\"None\"` (default) or `\"NoneOnDryRun\"`"),
    key(
        "reinvocation_policy",
        "\"IfNeeded\"",
        "whether it is called again when a later webhook has changed the object (default `\"Never\"`)",
    ),
];

/// Keys of an entry of a webhook's `rules`.
pub const RULE: &[Key] = &[
    key("resources", "[\"pods\"]", "plural names, with a subresource after a slash"),
    key("operations", "[\"CREATE\"]", "CREATE, UPDATE, DELETE"),
    key("api_groups", "[\"apps\"]", "API groups; the core group is the empty string"),
];

/// Keys of `etcd`.
pub const ETCD: &[Key] = &[
    key("members", "3", "members: 1 (default), 3, 5 or 7"),
    key("quota", "\"8Gi\"", "size of the database above which etcd rejects writes (default 2Gi)"),
    key(
        "auto_compaction",
        "\"1h\"",
        "history that etcd keeps when it compacts itself: a duration or a number of revisions (`1000`); default `\"off\"`, \
            because the API server compacts etcd",
    ),
    key(
        "compaction_interval",
        "\"1m\"",
        "how often the API server compacts etcd (its `--etcd-compaction-interval`; default 5m, `\"0s\"` means never)",
    ),
    key("heartbeat", "\"50ms\"", "interval of heartbeats (default 100ms)"),
    key("election", "\"2s\"", "shortest time without a leader before an election (default 1s)"),
    key("fsync", "\"45ms\"", "median duration of an fsync on the members' disks; the spread stays as in the profile"),
    key("bandwidth", "\"20M\"", "bytes per second that the disks can write"),
];

/// Keys of the map given to `disk`.
pub const DISK: &[Key] =
    &[key("fsync", "\"45ms\"", "median duration of an fsync"), key("bandwidth", "\"20M\"", "bytes written per second")];

/// Keys of `metrics_server`.
pub const METRICS_SERVER: &[Key] = &[
    key("resolution", "\"30s\"", "interval of scrapes"),
    key(
        "installed",
        "false",
        "whether its objects are there from the start (default true); else it answers once they are",
    ),
];

/// Keys of the map given to `demand`.
pub const DEMAND: &[Key] = &[
    key("cpu", "\"1500m\"", "CPU that the ready pods share equally, each up to its limit"),
    key("cpu_per_pod", "\"20m\"", "CPU that each of its running pods uses in addition"),
    key("memory", "\"2Gi\"", "memory that its ready pods share"),
    key("memory_per_pod", "\"64Mi\"", "memory that each of its running pods uses in addition"),
    key("shape", "\"steps\"", "interpolation between points or samples: `\"linear\"` (default) or `\"steps\"`"),
    key("repeat", "\"8m\"", "period after which tables and files start over, at least 1s"),
];

/// Keys of the map given to `load`.
pub const LOAD: &[Key] = &[
    key("rate", "20", "writes per second (default 10)"),
    key("size", "\"256Ki\"", "size of each ConfigMap (default 16Ki, at most 1Mi)"),
    key("objects", "50", "number of ConfigMaps, written in turn (default 100)"),
    key("name", "\"noise\"", "their name, followed by `-0`, `-1` … (default `load`)"),
    key("namespace", "\"shop\"", "their namespace (default `default`)"),
    key("at_once", "5", "maximum number of writes in flight, one for each object at most (default 10)"),
    key(
        "user",
        "\"system:serviceaccount:shop:operator\"",
        "who writes, and needs a role for it (default: the administrator, who is exempt from priority and fairness)",
    ),
];

/// Keys of the map given to `traffic`.
pub const TRAFFIC: &[Key] = &[
    key("rps", "50", "requests per second (default 10): a number, or a table or a file as for `demand`"),
    key("shape", "\"steps\"", "as for `demand`"),
    key("repeat", "\"8m\"", "as for `demand`"),
    key("arrivals", "\"even\"", "how they are spread over time: `\"poisson\"` (default) or `\"even\"`"),
    key(
        "from",
        "\"worker-1\"",
        "the clients' nodes (default: all), their pods (`\"deployment/shop\"`), or `\"outside\"`",
    ),
    key("via", "\"worker-1\"", "nodes whose node ports are used from outside (default: the load balancer's, or all)"),
    key("dns", "#{ cache: \"0s\" }", "the lookup before each new connection inside the cluster; `false` for none"),
    key("port", "80", "name or number of a port of the Service (default: its first)"),
    key("latency", "\"2ms\"", "between client and pod, one way (default 1ms); written like `service_time`"),
    key(
        "service_time",
        "#{ median: \"30ms\", p90: \"80ms\" }",
        "time in the pod (default 30ms): a duration, `median` and `p90`, or `mean`",
    ),
    key(
        "cpu",
        "\"5ms\"",
        "the part of that time in which a request computes, written like it; if it is longer, it counts (default: [a \
            guess](resources.md#requests-without-cpu), which reaches no limit)",
    ),
    key("memory", "\"1Mi\"", "memory that a request holds while it waits in a pod (default: none)"),
    key("concurrency", "8", "requests that a pod handles at the same time (default 8)"),
    key("queue", "100", "requests that can wait in a pod (default 100)"),
    key("timeout", "\"1s\"", "time limit of each attempt (default 1s)"),
    key("retries", "1", "attempts after the first, without a delay (default 0)"),
    key(
        "keep_alive",
        "true",
        "connections that the clients of a node keep open; `true` means 10 (default: one for each request)",
    ),
    key("name", "\"users\"", "its name (default: that of the Service)"),
];

/// Keys of an entry of `nodes`.
pub const NODE: &[Key] = &[
    key("name", "\"db-1\"", "its name (default `worker-N`, N its place in the list)"),
    key("cpu", "\"8\"", "CPUs (default 4)"),
    key("memory", "\"32Gi\"", "memory (default 8Gi)"),
    key("pods", "250", "maximum number of pods (default 110)"),
    key("ephemeral-storage", "\"500Gi\"", "local disk for pods (default 100Gi); simulated programs can fill it"),
    key("labels", "#{ disk: \"ssd\" }", "labels in addition to those that every kubelet sets"),
    key("taints", "[\"dedicated=gpu:NoSchedule\"]", "taints, as `kubectl taint` takes them"),
    key(
        "images",
        "[\"nginx:1.25\", #{ name: \"model:1\", size: \"2Gi\" }]",
        "images that are present from the start; the default size is 50Mi",
    ),
    key("resources", "#{ \"nvidia.com/gpu\": 2 }", "extended resources"),
    key("volume_limits", "#{ \"ebs.csi.aws.com\": 25 }", "attach limits: maximum number of volumes, by CSI driver"),
    key(
        "disk",
        "\"40Gi\"",
        "size of the disk for images, logs and volumes. If it is set, disk usage is simulated: when the disk fills up, images are \
            deleted and, if that is not enough, pods are evicted",
    ),
];

/// Keys of an entry of a node's `images`.
pub const IMAGE: &[Key] = &[
    key("name", "\"model:1\"", "the image; without a tag it is `latest`"),
    key("size", "\"2Gi\"", "its size (default 50Mi)"),
];

/// Keys of an entry of `images`.
pub const IMAGE_PROGRAM: &[Key] = &[
    key("like", "\"nginx\"", "a known image that says what this one leaves out"),
    key(
        "base",
        "\"alpine\"",
        "the distribution, which brings a shell and tools: alpine, busybox, debian, ubuntu, redhat",
    ),
    key("entrypoint", "[\"/app/server\"]", "what is started; `args` of a container follow"),
    key("command", "[\"--port=8080\"]", "what follows if the container has no `args`"),
    key("user", "\"1000\"", "name or number, also with a group: `\"1000:1000\"` (default root)"),
    key("ports", "[8080]", "TCP ports at which it listens; all others are closed"),
    key(
        "partial",
        "true",
        "only `ports`, `pages`, `starts` and `stop` are described: its commands, files and user stay unknown",
    ),
    key("env", "#{ THEME: \"dark\" }", "environment variables"),
    key("files", "#{ \"/etc/motd\": \"hi\" }", "files with their text"),
    key(
        "pages",
        "#{ \"/\": \"hello from {hostname}\", \"/health\": 503 }",
        "replies by path: a text or a status; or one text for all paths. `{hostname}`, `{address}`, `{env:NAME}` and \
            `{path}` are filled in",
    ),
    key("log", "[\"starting\", \"5s: listening\"]", "what it prints, from its start on or after a time"),
    key(
        "creates",
        "#{ \"admin init\": [#{ apiVersion: \"v1\", kind: \"Secret\", metadata: #{ name: \"auth\" } }] }",
        "objects by words of a command line: such a container creates those that do not exist, and ends",
    ),
    key("pull", "\"works\"", "how its pull ends, whatever its name suggests: `\"works\"`, `\"fails\"` or `\"hangs\"`"),
    key("probes", "\"apart\"", "whether probes wait behind requests: `\"queued\"` (default) or `\"apart\"`"),
    key("starts", "\"5s\"", "how long it starts until it listens (default 0s)"),
    key(
        "stop",
        "\"2s exit 143\"",
        "what SIGTERM does: the time until it ends, its exit code, or `\"never\"` (default `\"exit 0\"`)",
    ),
];

/// Keys of `kubelet`.
pub const KUBELET: &[Key] = &[
    key("node_ready", "\"5s\"", "from the kubelet's start until its node is Ready"),
    key("lease_renew", "\"20s\"", "interval at which the node's lease is renewed"),
    key("status_check", "\"5s\"", "interval at which the node's status is checked"),
    key("status_report", "\"1m\"", "longest time without a report of the node's status"),
    key("admit", "\"50ms\"", "from seeing a pod to its first status"),
    key("sandbox", "\"1s\"", "setting up a pod's sandbox and network"),
    key("sandbox_stop", "\"1s\"", "stopping the sandbox, after the pod's last container has ended"),
    key(
        "relist",
        "\"2s\"",
        "interval at which the kubelet lists its containers, and so notices exits; `\"0s\"`: at once",
    ),
    key("pull", "\"2s\"", "pulling an image, whatever its size"),
    key("bandwidth", "\"10M\"", "bytes per second of a node's pulls; not together with `pull`"),
    key("serialize_pulls", "false", "whether a node pulls one image at a time"),
    key("pull_failure", "\"3s\"", "from the start of the pull of an image that does not exist to its failure"),
    key("create", "\"100ms\"", "creating a container"),
    key("start", "\"200ms\"", "starting it"),
    key("readiness", "\"5s\"", "from a container's start until it is ready, without a readiness probe"),
    key("status_lag", "\"100ms\"", "from a change of a container to the report of its pod's status"),
    key("termination", "\"2s\"", "from SIGTERM to the end of a container"),
    key("job", "\"10s\"", "how long a container runs if the pod's `restartPolicy` is not `Always`"),
    key("init", "\"2s\"", "how long an init container runs"),
    key("resync", "\"30s\"", "from a failed attempt to start a container to the next"),
];

/// Keys of `kubelet` that correspond to fields of a KubeletConfiguration.
pub const KUBELET_CONFIGURATION: &[Key] = &[
    key("api_qps", "5", "requests per second to the API server (kubeAPIQPS, 50)"),
    key("api_burst", "10", "requests at once beyond that rate (kubeAPIBurst, 100)"),
    key(
        "max_parallel_pulls",
        "3",
        "maximum number of simultaneous pulls (maxParallelImagePulls, none); above 1 they are not serialized",
    ),
    key(
        "shared_layers",
        "0.6",
        "share of an image's bytes that all tags of its repository have in common, and that a node pulls only once (default 0)",
    ),
    key(
        "image_programs",
        "false",
        "whether known images run what they contain: `nginx` serves until it is stopped, `busybox` without a command ends at once (default \
            true); otherwise a container without a command behaves as the pod's `restartPolicy` suggests",
    ),
    manifests::PROGRAMS_WORK,
    key(
        "allowed_unsafe_sysctls",
        r#"["net.core.*"]"#,
        "sysctls that pods may set besides the safe ones (default none)",
    ),
    key(
        "registry_qps",
        "2",
        "pulls per second (registryPullQPS, 5; 0 means no limit); further ones fail with `pull QPS exceeded`",
    ),
    key("registry_burst", "3", "maximum number of pulls in a burst (registryBurst, 10)"),
    key("image_gc_high", "90", "use of a node's `disk` above which unused images are deleted, in percent (85)"),
    key("image_gc_low", "70", "use of the `disk` down to which they are deleted, in percent (80)"),
    key("image_minimum_age", "\"10m\"", "younger images are kept (imageMinimumGCAge, 2m)"),
    key(
        "max_container_restart_period",
        "\"30s\"",
        "longest back-off of a crashing container, from 1s to 5m (crashLoopBackOff.maxContainerRestartPeriod, 5m)",
    ),
    key(
        "eviction_hard",
        "#{ \"memory.available\": \"500Mi\", \"nodefs.available\": \"5%\" }",
        "thresholds of `memory.available`, `nodefs.available`, `imagefs.available`, `pid.available` below which pods are \
            evicted; setting one replaces all defaults (100Mi, 10%, 15%, none)",
    ),
    key(
        "eviction_soft",
        "#{ \"memory.available\": \"1Gi for 90s\" }",
        "thresholds, and how long usage may be beyond them (evictionSoft with evictionSoftGracePeriod; none)",
    ),
    key(
        "eviction_minimum_reclaim",
        "#{ \"memory.available\": \"200Mi\" }",
        "how much more than the threshold must be free after an eviction",
    ),
    key(
        "eviction_max_pod_grace_period",
        "\"60s\"",
        "longest grace period of pods that are evicted by a soft threshold (0s)",
    ),
    key("eviction_pressure_transition_period", "\"30s\"", "how long pressure is reported after it has ended (5m)"),
    key(
        "shutdown_grace_period",
        "\"30s\"",
        "how long a node waits for its pods at `shutdown` (shutdownGracePeriod, 0s: it does not)",
    ),
    key(
        "shutdown_grace_period_critical_pods",
        "\"10s\"",
        "part of that time for critical pods, which are stopped last (0s)",
    ),
];

/// Keys of the map given to `node_pressure`.
pub const PRESSURE: &[Key] = &[
    key("memory_available", "\"50Mi\"", "memory left"),
    key("nodefs_available", "\"5%\"", "free space on the disk"),
    key("imagefs_available", "\"5%\"", "free space on the disk for images, if that is a separate one"),
    key("pids", "\"2%\"", "free process IDs"),
];

/// Keys of `storage`.
pub const STORAGE: &[Key] = &[
    key("provisioning", "\"10s\"", "how long the provisioner of a StorageClass takes to create a volume (default 2s)"),
    key(
        "drivers",
        "#{ \"csi.example.com\": \"zone\" }",
        "[which nodes reach](volumes.md#zones-and-nodes) the volumes of a provisioner: `zone`, `node` or `anywhere`",
    ),
];

/// A single table in Markdown.
pub fn table(keys: &[Key]) -> String {
    titled("The map's keys besides its functions:", keys)
}

/// A table in Markdown after a sentence.
pub fn titled(title: &str, keys: &[Key]) -> String {
    let mut out = format!("\n{title}\n\n| key | example | meaning |\n|---|---|---|\n");
    rows(&mut out, keys);
    out
}

/// All tables in Markdown, for the script reference.
pub fn reference() -> String {
    let mut out = String::from("\nThe map's keys, all optional:\n\n| key | example | meaning |\n|---|---|---|\n");
    rows(&mut out, CLUSTER);
    out +=
        "\n`etcd` as a map, such as `#{ members: 3, quota: \"8Gi\" }`:\n\n| key | example | meaning |\n|---|---|---|\n";
    rows(&mut out, ETCD);
    out += "\nA scheduler in the list `schedulers`:\n\n| key | example | meaning |\n|---|---|---|\n";
    rows(&mut out, SCHEDULER);
    out += "\nA node in the list `nodes`, such as `#{ name: \"db-1\", cpu: \"8\" }`; put a key with a hyphen in quotes. \
        Sizes are quantities (`\"500m\"`, `\"8Gi\"`) or numbers.\n\n| key | example | meaning |\n|---|---|---|\n";
    rows(&mut out, NODE);
    out += "\nAn image in `images`, by its name, with a tag or for all tags:\n\n| key | example | meaning |\n|---|---|---|\n";
    rows(&mut out, IMAGE_PROGRAM);
    out += "\n`autoscaler` as a map, such as `#{ max: 10 }`:\n\n| key | example | meaning |\n|---|---|---|\n";
    rows(&mut out, AUTOSCALER);
    out += "\nA group of nodes in the autoscaler's `groups`:\n\n| key | example | meaning |\n|---|---|---|\n";
    rows(&mut out, GROUP);
    out += "\n`karpenter` as a map:\n\n| key | example | meaning |\n|---|---|---|\n";
    rows(&mut out, KARPENTER);
    out += "\nAn instance type in Karpenter's `types`:\n\n| key | example | meaning |\n|---|---|---|\n";
    rows(&mut out, INSTANCE_TYPE);
    out += "\n`storage` as a map:\n\n| key | example | meaning |\n|---|---|---|\n";
    rows(&mut out, STORAGE);
    out += "\nTimes of the `kubelet` are durations. A value given here is constant; that of the profile varies around \
        the median shown.\n\n| key | example | in `laptop` | meaning |\n|---|---|---|---|\n";
    let mut timing = profiles::laptop().kubelet;
    for key in KUBELET {
        let usual = field(&mut timing, key.name).map_or(String::new(), usual);
        // Writing to a string cannot fail.
        let _ = writeln!(out, "| `{}` | `{}` | {usual} | {} |", key.name, key.example, key.meaning);
    }
    out += "\nFurther keys of `kubelet` are fields of its configuration (names and defaults in brackets):\n\n\
        | key | example | meaning |\n|---|---|---|\n";
    rows(&mut out, KUBELET_CONFIGURATION);
    out
}

fn rows(out: &mut String, keys: &[Key]) {
    for key in keys {
        let quote = if key.name.contains('-') { "\"" } else { "" };
        let _ = writeln!(out, "| `{quote}{}{quote}` | `{}` | {} |", key.name, key.example, key.meaning);
    }
}

/// The default value of a field.
fn usual(field: Field<'_>) -> String {
    let middle = |latency: &Latency| duration::text(latency.median().as_nanos());
    match field {
        Field::Latency(latency) => middle(latency),
        Field::Optional(latency) => latency.as_ref().map_or("at once".to_owned(), middle),
        Field::Interval(interval) | Field::IntervalOrZero(interval) => duration::text(interval.as_nanos()),
        Field::Flag(flag) => flag.to_string(),
        Field::Pull(Pull::Fixed(latency)) => middle(latency),
        Field::Pull(Pull::Bandwidth { overhead, .. }) => format!("{} and by size", middle(overhead)),
        Field::Bandwidth(Pull::Bandwidth { bytes_per_second, .. }) => format!("{}M", *bytes_per_second / 1_000_000),
        Field::Bandwidth(Pull::Fixed(_)) => "–".to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_key_is_in_the_reference() {
        let text = reference();
        let documented =
            |name: &str| text.contains(&format!("| `{name}` |")) || text.contains(&format!("| `\"{name}\"` |"));
        let tables =
            [CLUSTER, SCHEDULER, ETCD, NODE, IMAGE_PROGRAM, AUTOSCALER, GROUP, STORAGE, KUBELET, KUBELET_CONFIGURATION];
        for key in tables.into_iter().flatten() {
            assert!(documented(key.name), "{}", key.name);
        }
        assert!(IMAGE.iter().all(|key| text.contains(&format!("{}: ", key.name))), "{text}");
        for profile in profiles::NAMES {
            assert!(text.contains(&format!("`{profile}`")), "{profile}");
        }
        assert!(text.contains("| `sandbox` | `\"1s\"` | 400ms |") && text.contains("| 800ms and by size |"), "{text}");
    }

    #[test]
    fn every_key_of_the_kubelet_has_a_field_of_its_own() {
        for key in KUBELET {
            assert!(field(&mut profiles::laptop().kubelet, key.name).is_some(), "{}", key.name);
        }
        assert!(field(&mut profiles::laptop().kubelet, "sandbox_").is_none());
    }
}
