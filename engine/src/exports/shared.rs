//! What all components share.

/// Virtual time, seeds, latencies and the ends of links.
pub mod kernel {
    pub use kernel::{
        Action, Duration, Endpoint, Instant, Latency, Lookup, Network, Open, Out, Payload, Queue, Rng, Seed, SortedMap,
        Spread, TimerId, Trouble, hash_bytes, hash_words,
    };

    #[doc(hidden)]
    pub mod latency {
        pub use kernel::latency::Latency;
    }
    #[doc(hidden)]
    pub mod maps {
        pub use kernel::maps::{Equivalent, Lookup, Range, SortedMap};
    }
    #[doc(hidden)]
    pub mod network {
        pub use kernel::network::{Endpoint, Network, Trouble};
    }
    #[doc(hidden)]
    pub mod open {
        pub use kernel::open::Open;
    }
    /// What a component asks for, and the ids of trace records.
    pub mod out {
        pub use kernel::out::{Action, Out, RecordId};
    }
    #[doc(hidden)]
    pub mod payload {
        pub use kernel::payload::Payload;
    }
    #[doc(hidden)]
    pub mod queue {
        pub use kernel::queue::{Queue, TimerId};
    }
    #[doc(hidden)]
    pub mod random {
        pub use kernel::random::{Rng, Seed, hash_bytes, hash_words, mix};
    }
    #[doc(hidden)]
    pub mod sharing {
        pub use kernel::sharing::{OfThread, Recent};
    }
    #[doc(hidden)]
    pub mod sort {
        pub use kernel::sort::SharedSort;
    }
    #[doc(hidden)]
    pub mod spread {
        pub use kernel::spread::Spread;
    }
    #[doc(hidden)]
    pub mod time {
        pub use kernel::time::{Duration, Instant};
    }
}

/// API objects as the cluster stores them.
pub mod objects {
    pub use objects::{
        Condition, ConditionStatus, ConfigMap, ContainerState, ContainerStatus, Custom, Deletion, Deployment,
        DeploymentSpec, DeploymentStatus, EventObject, EventType, Key, KeyOf, Kind, Labels, Lease, Name, Namespace,
        Node, Object, ObjectMeta, ObjectReference, OwnerReference, Phase, Pod, PodSpec, PodStatus, PodTemplate,
        ReplicaSet, ReplicaSetSpec, ReplicaSetStatus, Resource, ServiceAccount, Text, Uid, UidWords,
    };

    /// The content of Endpoints and EndpointSlices.
    pub mod address_lists {
        pub use objects::address_lists::{Addresses, HasLists, Listed, SliceLists, Subset};
    }
    #[doc(hidden)]
    pub mod attachment {
        pub use objects::attachment::{Disk, many_nodes};
    }
    #[doc(hidden)]
    pub mod calendar {
        pub use objects::calendar::{
            CalendarError, parse_rfc3339, parse_rfc3339_micro, parse_rfc3339_nanos, rfc1123z, rfc3339, rfc3339_micro,
        };
    }
    #[doc(hidden)]
    pub mod compact {
        pub use objects::compact::{
            config_map, deployment, event, lease, metadata, namespace, node, pod, quantities, replica_set,
            service_account, template, template_api,
        };

        pub mod status {
            pub use objects::compact::status::{deployment, namespace, node, pod, replica_set};
        }
    }
    #[doc(hidden)]
    pub mod condition {
        pub use objects::condition::{Condition, ConditionStatus, find};
    }
    #[doc(hidden)]
    pub mod custom {
        pub use objects::custom::{
            Additional, ClientConfig, Compiled, Custom, Defined, FailurePolicy, Pattern, PrinterColumn, Rule,
            ScalePaths, Schema, ValidationRule, Version, Webhook, accepted, condition, condition_is, field_at,
            names_of, priority, selector,
        };
    }
    #[doc(hidden)]
    pub mod decode {
        pub use objects::decode::{
            Decode, DecodeError, Decoded, Outcome, cannot_be_handled, decode, decode_as, decode_known,
            selector_is_missing, strict_error,
        };
    }
    #[doc(hidden)]
    pub mod definition {
        pub use objects::definition::{Definition, Names};
    }
    #[doc(hidden)]
    pub mod disruption {
        pub use objects::disruption::{allowed_condition, failed};
    }
    #[doc(hidden)]
    pub mod ephemeral {
        pub use objects::ephemeral::{as_container, from_container};
    }
    #[doc(hidden)]
    pub mod event {
        pub use objects::event::{EventObject, EventType, ObjectReference};
    }
    #[doc(hidden)]
    pub mod from_json {
        pub use objects::from_json::{pod_spec, pod_template};
    }
    #[doc(hidden)]
    pub mod go_json {
        pub use objects::go_json::check;
    }
    #[doc(hidden)]
    pub mod json {
        pub use objects::json::{
            EPOCH_NS, NO_TIME, container_id, instant, metadata, micro_time, pod_spec, template, time, to_json, unix,
            with_managed_fields, without_remainder,
        };
    }
    #[doc(hidden)]
    pub mod kind {
        pub use crate::objects::definition;
        pub use objects::kind::Kind;
    }
    #[doc(hidden)]
    pub mod labels {
        pub use objects::labels::{
            HOSTNAME, Labels, REGION, REGION_BETA, SERVICE_NAME, ZONE, ZONE_BETA, format, from_api, key_errors,
            subdomain_errors, to_api, value_errors,
        };
    }
    #[doc(hidden)]
    pub mod managed_fields {
        pub use objects::managed_fields::{
            Applied, Conflicts, Fields, Manager, Managers, Operation, Type, Writer, atomic_parts, duplicates, merge,
        };
    }
    /// Metadata of objects.
    pub mod meta {
        pub use objects::meta::{
            Deletion, FOREGROUND, Key, KeyOf, Name, ORPHAN, ObjectMeta, OwnerReference, Uid, UidWords, same,
        };
    }
    #[doc(hidden)]
    pub mod moment {
        pub use objects::moment::{instant, micro_time, time};
    }
    #[doc(hidden)]
    pub mod nesting {
        pub use objects::nesting::{MAX_DEPTH, depth};
    }
    /// Nodes.
    pub mod node {
        pub use objects::node::{Node, NodeImage, NodeStatus, Taint};
    }
    #[doc(hidden)]
    pub mod patch {
        pub use objects::patch::{FailedStep, PatchType, REJECTED, apply};

        pub mod schema {
            pub use objects::patch::schema::{Field, Type, field, of_kind, of_resource};
        }
    }
    /// Pods.
    pub mod pod {
        pub use objects::pod::{
            ContainerState, ContainerStatus, Phase, Pod, PodSpec, PodStatus, PodTemplate, TOKEN_PLACEHOLDER, same,
            token_volume,
        };

        #[doc(hidden)]
        pub mod sizes {
            pub use objects::pod::sizes::{RESIZE_IN_PROGRESS, RESIZE_PENDING, Sizes, resizable, resizable_mut};
        }
    }
    #[doc(hidden)]
    pub mod pod_terms {
        pub use objects::pod_terms::{
            AffinityTerm, CpuMemory, DEFAULT_SCHEDULER, Effect, HostPort, PodAffinity, PodRequests, PodTerms,
            PreferredNodes, Protocol, QosClass, RequiredNodes, Resources, SpreadConstraint, Taint, Toleration,
            with_tag,
        };

        pub mod affinity {
            pub use objects::pod_terms::affinity::{AffinityTerm, PodAffinity, merge_label_keys};
        }
        pub mod node_selector {
            pub use objects::pod_terms::node_selector::{Named, NodeTerm, PreferredNodes, RequiredNodes};
        }
        pub mod requests {
            pub use objects::pod_terms::requests::{
                CpuMemory, PodRequests, QosClass, Resources, is_scalar, is_sidecar,
            };
        }
        pub mod spread {
            pub use objects::pod_terms::spread::SpreadConstraint;
        }
        pub mod tolerations {
            pub use objects::pod_terms::tolerations::{
                Effect, NOT_READY, Taint, Toleration, UNREACHABLE, UNSCHEDULABLE, tolerated,
            };
        }
    }
    #[doc(hidden)]
    pub mod quantity {
        pub use objects::quantity::{Format, Quantity, QuantityError};
    }
    #[doc(hidden)]
    pub mod remainder {
        pub use objects::remainder::{Difference, Part, Remainder};
    }
    /// Objects that are stored as k8s-openapi types.
    pub mod resource {
        pub use objects::resource::{Admit, Api, Cast, Compile, Holder, Pods, Resource, Selects};
    }
    #[doc(hidden)]
    pub mod schedule {
        pub use objects::schedule::{Fields, Schedule, ScheduleError, zone};
    }
    #[doc(hidden)]
    pub mod selector {
        pub use objects::selector::{
            FieldSelector, FieldTerm, Operator, Requirement, Selector, SelectorError, parse_integer,
        };
    }
    #[doc(hidden)]
    pub mod sharing {
        pub use objects::sharing::SharedParts;
    }
    #[doc(hidden)]
    pub mod small {
        pub use objects::small::{ConfigMap, Lease, Namespace, ServiceAccount};
    }
    #[doc(hidden)]
    pub mod status {
        pub use objects::status::{SERVER_ERROR, Status, generic_message};
    }
    #[doc(hidden)]
    pub mod suffix {
        pub use objects::suffix::{
            ALPHABET, generate_name, generate_name_from_bits, safe_encode, safe_encode_hash, suffix,
        };
    }
    #[doc(hidden)]
    pub mod template_hash {
        pub use objects::template_hash::{dump, patch, pod_template_hash};
    }
    #[doc(hidden)]
    pub mod text {
        pub use objects::text::{Name, Text, common};
    }
    #[doc(hidden)]
    pub mod verb {
        pub use objects::verb::Verb;
    }
    #[doc(hidden)]
    pub mod versions {
        pub use objects::versions::{
            AUTOSCALING, EVENTS, error_from_stored, fields_from_stored, from_stored, metric_to_v2, of_built_in,
            stored_field, to_stored,
        };
    }
    #[doc(hidden)]
    pub mod volume {
        pub use objects::volume::{
            BIND_COMPLETED, BOUND_BY_CONTROLLER, Claim, NOBODY, PROVISIONED_BY, PROVISIONER, SELECTED_NODE, Volume,
            WAIT_FOR_FIRST_CONSUMER, bound_to, claim_uid, claimed_by, class, default_class, driver_of, fully_bound,
            mode, reference, requested, satisfies, storage,
        };
    }
    /// Deployments and ReplicaSets.
    pub mod workload {
        pub use objects::workload::{
            Deployment, DeploymentSpec, DeploymentStatus, IntOrPercent, ReplicaSet, ReplicaSetSpec, ReplicaSetStatus,
            Strategy, WorkloadSelector,
        };
    }
}

/// What describes a cluster, and what is sent to it.
pub mod protocol {
    #[doc(hidden)]
    pub use crate::objects::status;
    #[doc(hidden)]
    pub use crate::protocol::client::rate_limit;
    #[doc(hidden)]
    pub use crate::protocol::client::store;

    #[doc(hidden)]
    pub mod agent {
        pub use protocol::agent::Agent;
    }
    #[doc(hidden)]
    pub mod api_clients {
        pub use protocol::api_clients::{ApiClientsEvent, ApiClientsSpec, counted_error, discovery_error};
    }
    #[doc(hidden)]
    pub mod api_server {
        pub use protocol::api_server::{ApiServerEvent, EtcdValue, WebhookServer, WebhookTrouble};
    }
    #[doc(hidden)]
    pub mod backoff {
        pub use protocol::backoff::{Backoff, CRASH_LOOP, CRASH_LOOP_FORGOTTEN, IMAGE_PULL, ItemBackoff};
    }
    #[doc(hidden)]
    pub mod capacity {
        pub use protocol::capacity::{ApiServerSize, ApiWork, DEFAULT_SEATS};
    }
    #[doc(hidden)]
    pub mod client {
        pub use crate::protocol::agent;
        pub use crate::protocol::backoff;
        pub use protocol::client::{Agent, Connection, Informer, Recorder, Store, WorkQueue};

        pub mod connection {
            pub use protocol::client::connection::{Call, Connection};
        }
        pub mod expectations {
            pub use protocol::client::expectations::Expectations;
        }
        pub mod informer {
            pub use protocol::client::informer::{Change, Informer, Reflector, watch_lifetime};
        }
        pub mod leader {
            pub use protocol::client::leader::{Election, LAST_WORDS, LeaderElection, Turn};
        }
        pub mod rate_limit {
            pub use protocol::client::rate_limit::{
                CLIENT_DEFAULT, CONTROLLER_MANAGER, KUBELET, QueueLimiter, TokenBucket,
            };
        }
        pub mod recorder {
            pub use protocol::client::recorder::{Recorder, Verdict};
        }
        pub mod routine {
            pub use protocol::client::routine::{Answers, Asked, Effect, Interrupt, Outcome, Routine, Step, Then};
        }
        pub mod store {
            pub use protocol::client::store::Store;
        }
        pub mod workqueue {
            pub use protocol::client::workqueue::WorkQueue;
        }
    }
    #[doc(hidden)]
    pub mod controller_manager {
        pub use protocol::controller_manager::ControllerManagerEvent;
    }
    #[doc(hidden)]
    pub mod curve {
        pub use protocol::curve::{Curve, CurveError};
    }
    #[doc(hidden)]
    pub mod custom {
        pub use protocol::custom::{
            CustomEvent, CustomProcess, CustomSpec, Item, MessageKind, Program, ScriptMessage, Watched,
        };

        pub mod spec {
            pub use protocol::custom::spec::{CustomProcess, CustomSpec, Program, Watched};
        }
    }
    #[doc(hidden)]
    pub mod custom_metrics {
        pub use protocol::custom_metrics::{CustomMetrics, Described, Query, Series};
    }
    #[doc(hidden)]
    pub mod distribution {
        pub use protocol::distribution::{ContainerStep, Distribution, KUBE_PROXY, NAMES, STATIC_PODS};
    }
    #[doc(hidden)]
    pub mod event {
        pub use protocol::event::{ANY_INCARNATION, Effects, EtcdValue, Event, Queued};
    }
    #[doc(hidden)]
    pub mod image_registry {
        pub use protocol::image_registry::{Failure, PullRequest, Registries, Scope, Trouble, full_name};
    }
    #[doc(hidden)]
    pub mod inside {
        pub use protocol::inside::{Caller, Command, CommandId, CommandResult, InsideEvent, Part, Place, is_client};
    }
    #[doc(hidden)]
    pub mod kubelet {
        pub use protocol::kubelet::{
            Amount, KubeletConfiguration, KubeletEvent, Outcome, Override, PodEvent, Pressure, ProbeKind,
            ProgramOverride, Signal, StandingOverride, Threshold, binary, full_image_name,
        };

        pub mod schedule {
            pub use protocol::kubelet::schedule::{Schedule, seconds};
        }
    }
    #[doc(hidden)]
    pub mod label_index {
        pub use protocol::label_index::{LabelIndex, SelectorIndex};
    }
    #[doc(hidden)]
    pub mod machines {
        pub use protocol::machines::{MachineOrder, NodeSpec};
    }
    #[doc(hidden)]
    pub mod metrics {
        pub use protocol::metrics::{MetricsEvent, PodChange, PodUsage, read};
    }
    #[doc(hidden)]
    pub mod pod_network {
        pub use protocol::pod_network::{MAX_POD_ADDRESSES, NeedsAgent, NetworkSettings, Plugin, is_node_cache};
    }
    /// The processes that faults can stop.
    pub mod process {
        pub use protocol::process::{Ending, Process, Processes};
    }
    /// Sets of latencies.
    pub mod profiles {
        pub use protocol::profiles::{NAMES, by_name, laptop, production, slow_disk};
    }
    #[doc(hidden)]
    pub mod proxy {
        pub use protocol::proxy::{ProxyEvent, Tables};
    }
    /// Requests to the API server, and its replies.
    pub mod request {
        pub use protocol::request::{
            Answer, Body, DeleteOptions, Delivery, FieldValidation, ListOptions, Page, Patch, Propagation, Reply,
            Request, Source, Subresource, Unread, Verb, WatchEvent, WatchKind, WriteOptions,
        };
    }
    #[doc(hidden)]
    pub mod scheduler {
        pub use protocol::scheduler::{
            OwnPlugins, Plugin, Point, Profile, SchedulerConfiguration, SchedulerEvent, Ties,
        };

        pub mod config {
            pub use protocol::scheduler::config::{
                Args, Balanced, DEFAULT_PLUGINS, FitArgs, NodeAffinityArgs, PodAffinityArgs, PreemptionArgs, Resource,
                ResourceWeight, SchedulerConfiguration, SpreadArgs, Strategy, VolumeBindingArgs,
            };

            pub mod document {
                pub use protocol::scheduler::config::document::{API_VERSION, ConfigurationError};
            }
        }
        pub mod explain {
            pub use protocol::scheduler::explain::{
                DryRun, Explanation, InVainNodes, NodeScore, Rejected, SHOWN, WHOLE, Woken,
            };
        }
        pub mod profile {
            pub use protocol::scheduler::profile::{Plugin, Point, Profile, Ties};
        }
    }
    #[doc(hidden)]
    pub mod scripted {
        pub use protocol::scripted::{
            Again, Caches, End, Logged, NoScripts, Place, Ran, Reconcile, Said, ScriptError, ScriptError as Mistake,
            Scripts, SeenNode, SeenPod, Standing,
        };
    }
    /// The constant description of a cluster.
    pub mod setup {
        pub use protocol::setup::{
            ApiCosts, KubeletTiming, MAX_REPLICAS, MAX_REPLICAS as MOST_REPLICAS, NodeSpec, Profile, ProxyTiming, Pull,
            SchedulerSpec, ServiceNetwork, Setup, TraceLevel, node_of_address,
        };
    }
    #[doc(hidden)]
    pub mod shortcut {
        pub use protocol::assumption::{AssumptionKind as Shortcut, AssumptionReport as Taken, object_name};
    }
    /// What a run relied on that is not simulated.
    pub mod assumption {
        pub use protocol::assumption::{AssumptionKind, AssumptionReport, object_name};
    }
    /// The records of a run.
    pub mod trace {
        #[doc(hidden)]
        pub use protocol::trace::{Awaited, Origin, Wait, WaitReason};
        pub use protocol::trace::{Fingerprint, Note, Record, Trace, TraceLevel, What};

        /// Records as JSON lines.
        pub mod jsonl {
            pub use trace_file::jsonl::{
                Found, Header, Lines, PresentPod, Reader, SCHEMA_VERSION, TraceError, agent_name, header, line,
                what_name,
            };

            #[doc(hidden)]
            pub mod reader {
                pub use trace_file::jsonl::reader::{Reader, TraceError};
            }
        }
        #[doc(hidden)]
        pub mod note {
            pub use protocol::trace::note::{
                Change, ContainerNote, ContainerStep, Note, Passing, PodState, PodStep, Scaling, Scheduling,
                TrafficStep, WebhookCall, What,
            };
        }
        #[doc(hidden)]
        pub mod packed {
            pub use trace_file::packed::{Block, Damaged, Packing, Reading, Sort, Wanted};
        }
        #[doc(hidden)]
        pub mod tracer {
            pub use protocol::trace::tracer::{Record, Trace, TraceLevel};
        }
    }
    #[doc(hidden)]
    pub mod traffic {
        pub use protocol::traffic::{Loss, PodServer, TrafficEvent};
    }
    #[doc(hidden)]
    pub mod user {
        pub use protocol::user::{Impersonator, MASTERS, User};
    }
    #[doc(hidden)]
    pub mod webhook {
        pub use protocol::webhook::{ANSWERED, Post, Posted};
    }
    #[doc(hidden)]
    pub mod work {
        pub use protocol::work::{
            Backlog, CORE, MILLI, PERIOD, PodCpu, PortBacklog, ServedPort, WorkEvent, allowed, weight,
        };
    }
}
