//! The components.

#[doc(hidden)]
pub mod etcd {
    pub use etcd::{
        AlarmKind, AlarmMember, AlarmRequest, AutoCompaction, Client, Code, Command, Compare, CompareTarget,
        DeleteRange, DeleteReply, Effects, EtcdCosts, EtcdError, EtcdEvent, EtcdNote, EtcdSettings, Formation, Gauges,
        HashKv, Histogram, Image, ImageStatus, Key, KeyEvent, KeyRange, KeyValue, Lease, LeaseId, LeaseTimeToLive,
        Member, MemberInfo, Members, Metrics, Op, Proposal, Put, RangeReply, RangeRequest, Relation, Reply, Request,
        Response, RestoreOptions, SharedWrite, SortOrder, SortTarget, Status, Store, Stored, Txn, TxnReply, Value,
        WatchReply, WatchRequest, Written,
    };

    pub mod auto_compaction {
        pub use etcd::auto_compaction::{AutoCompactor, Due};
    }
    pub mod database {
        pub use etcd::database::{COMPACTION_PAUSE, Database, Record, Work};
    }
    pub mod disk {
        pub use etcd::disk::Disk;
    }
    pub mod error {
        pub use etcd::error::{Code, EtcdError};
    }
    pub mod event {
        pub use etcd::event::{Client, Effects, EtcdEvent, EtcdNote, PeerMessage, ProcessEvent};
    }
    pub mod identity {
        pub use etcd::identity::{cluster_id, member_id};
    }
    pub mod image {
        pub use etcd::image::{Image, ImageStatus, RestoreOptions};
    }
    pub mod index {
        pub use etcd::index::{KeyIndex, Version};
    }
    pub mod lease {
        pub use etcd::lease::{Lease, LeaseId, Leases, Lessor};
    }
    pub mod member {
        pub use etcd::member::{Member, MemberLog};
    }
    pub mod members {
        pub use etcd::members::{
            AlarmKind, AlarmMember, AlarmRequest, Formation, Founder, MemberChange, MemberInfo, Members,
        };
    }
    pub mod metrics {
        pub use etcd::metrics::{Gauges, Histogram, Metrics, RoundTrips, number};
    }
    pub mod pages {
        pub use etcd::pages::{PAGE, Pages, Place};
    }
    pub mod raft {
        pub use etcd::raft::{
            Append, Ballot, Body, Change, Config, Entry, HardState, Log, Mark, Message, Moment, Payload, Raft, Ready,
            Role, Snapshot,
        };

        pub mod election {}
        pub mod following {}
        pub mod leading {
            pub use etcd::raft::leading::Dropped;
        }
        pub mod log {
            pub use etcd::raft::log::Log;
        }
        pub mod node {
            pub use etcd::raft::node::{Raft, Ready, Role, Saved};
        }
        pub mod pace {
            pub use etcd::raft::pace::{Clock, Moment, Pace};
        }
        pub mod progress {
            pub use etcd::raft::progress::{Progress, Sending};
        }
    }
    pub mod range {}
    pub mod reads {
        pub use etcd::reads::{Overdue, Reads};
    }
    pub mod reply {
        pub use etcd::reply::{
            DeleteReply, HashKv, LeaseTimeToLive, RangeReply, Reply, Response, Status, TxnReply, WatchReply,
        };
    }
    pub mod request {
        pub use etcd::request::{
            Command, Compare, CompareTarget, DeleteRange, Key, KeyEvent, KeyRange, KeyValue, LeaseId, Op, Proposal,
            Put, RangeRequest, Relation, Request, SharedWrite, SortOrder, SortTarget, Txn, Value, WatchRequest,
        };
    }
    pub mod rpc {
        pub use etcd::rpc::{Calls, Rpc};
    }
    pub mod settings {
        pub use etcd::settings::{AutoCompaction, EtcdCosts, EtcdSettings};
    }
    pub mod store {
        pub use etcd::store::{Record, Size, Store};
    }
    pub mod stored {
        pub use etcd::stored::Stored;
    }
    pub mod txn {}
    pub mod wal {
        pub use etcd::wal::Wal;
    }
    pub mod watch {
        pub use etcd::watch::{Caught, SYNC_INTERVAL, Watchers};
    }
}

#[doc(hidden)]
pub mod apiserver {
    pub use crate::apiserver::admission::policies;
    pub use crate::objects::status;
    pub use crate::protocol::request;
    pub use apiserver::{ApiServer, ApiServerEvent, Remote, Usage, change_note, etcd_key, key_in_etcd};

    pub mod admission {
        pub use apiserver::admission::{
            admit_create, admit_made, admit_namespace, admit_pod, admit_valid, informed_by, set_limits, taint_new_node,
        };

        pub mod limit_ranger {
            pub use apiserver::admission::limit_ranger::{check_claim, check_pod, set_defaults, together};
        }
        pub mod pod_security {
            pub use apiserver::admission::pod_security::{check, check_namespace};
        }
        pub mod policies {
            pub use apiserver::policies::check;
        }
        pub mod priority {
            pub use apiserver::admission::priority::{
                Class, Classes, PREEMPTS, built_in, default_ingress, default_storage, find, has_default,
                only_one_default,
            };
        }
    }
    pub mod cache {
        pub use apiserver::cache::{Change, WatchCache, WatcherId, matches};
    }
    pub mod defaulting {
        pub use apiserver::defaulting::{
            apply, as_json, cluster_ips, default_behavior, first_of, pod, prepare_for_create, prepare_for_update,
            qos_class, read_back, requested_by,
        };
    }
    pub mod etcd_client {
        pub use apiserver::etcd_client::{COMPACTOR, EtcdClient, HEALTH, Heard, KEEPALIVE, Own, READINESS};
    }
    pub mod expressions {
        pub use apiserver::expressions::{
            Authorizer, Failure, Permissions, evaluate, message, unsupported, uses, value,
        };

        pub mod checker {
            pub use apiserver::expressions::checker::{Checked, CompileErrors, Scope, Type, check, most_in_a_request};
        }
        pub mod patches {
            pub use apiserver::expressions::patches::{PatchError, to_json};
        }
    }
    pub mod initial {
        pub use apiserver::initial::{SYSTEM_NAMESPACES, metrics_api_manifest, own_namespace, own_service};
    }
    pub mod injections {
        pub use apiserver::injections::Injections;
    }
    pub mod metrics {
        pub use apiserver::metrics::{BUCKETS, Metrics, Requests, Scope, Series};
    }
    pub mod renewal {
        pub use apiserver::renewal::{Renewal, renews};
    }
    pub mod saved {
        pub use apiserver::saved::{address_objects, from_saved};
    }
    pub mod tokens {
        pub use apiserver::tokens::{Claims, ISSUER, OF_PODS, seconds};
    }
    pub mod validation {
        pub use apiserver::validation::{
            CustomWrite, ErrorType, Errors, FieldError, Part, Path, STORED, Stored, admission_binding,
            admission_policy, api_service, api_service_status, applied_custom, approval, converted_metadata, create,
            create_in, custom, custom_update, definition, definition_status, definition_update, definition_warnings,
            deprecation, invalid_status, invalid_status_of, job_status, made_pod, mandatory_spec, resize,
            stored_create, stored_update, stored_warnings, update, update_ephemeral_containers, update_in,
            update_status, update_warnings, warnings, webhooks,
        };

        pub mod embedded {
            pub use apiserver::validation::embedded::{coerce, metadata_of};
        }
        pub mod names {
            pub use apiserver::validation::names::{
                NameCheck, c_identifier, canonical_cidr, canonical_ip, cidr, condition_reason, config_key, dns_label,
                dns_subdomain, dns_subdomain_with_underscore, dns1035_label, env_name, http_header, http_path,
                interface_address, ip, label_value, masked, namespace_name, object_name, other_spelling, parse_cidr,
                parse_ip, path_segment, percent, port_name, port_number, qualified_name, range, segment, service_name,
                user_id, wildcard_subdomain,
            };
        }
        pub mod schema {
            pub use apiserver::validation::schema::check;
        }
    }
    pub mod webhooks {
        pub use apiserver::webhooks::{WebhookServer, WebhookTrouble};
    }
}

#[doc(hidden)]
pub mod controllers {
    pub use controllers::{ControllerManager, ControllerManagerEvent};

    pub mod attach_detach {
        pub use controllers::attach_detach::{AttachDetachController, Done, Inputs};
    }
    pub mod caches {
        pub use controllers::caches::Caches;
    }
    pub mod cluster_role_aggregation {
        pub use controllers::cluster_role_aggregation::ClusterRoleAggregationController;
    }
    pub mod contract {
        pub use controllers::contract::{Controller, View, Wake};
    }
    pub mod cronjob {
        pub use controllers::cronjob::{CronJobController, Inputs};
    }
    pub mod custom {
        pub use crate::protocol::custom::spec;
        pub use controllers::custom::{
            CustomController, CustomEvent, CustomProcess, CustomSpec, Item, MessageKind, Program, ScriptMessage,
            Watched,
        };
    }
    pub mod daemonset {
        pub use controllers::daemonset::{DaemonSetController, Inputs};
    }
    pub mod deployment {
        pub use controllers::deployment::{DeploymentController, Inputs};

        pub mod arithmetic {
            pub use controllers::deployment::arithmetic::{
                Bound, BoundError, DeploymentSize, InvalidScaleDown, ReplicaSetSize, Rollout, Scaling, Which,
                annotated_number, is_saturated, is_scaling_event, new_replica_set_size, proportion, reconcile_new,
                reconcile_old, resolve_fenceposts, scale, scaled_value,
            };
        }
        pub mod progress {
            pub use controllers::deployment::progress::{
                NEW_REPLICA_SET_AVAILABLE, Progressing, REPLICA_SET_UPDATED, Recheck, ReplicaSetNumbers, StatusNumbers,
                TIMED_OUT, Verdict, deadline, judge, recheck, timed_out,
            };
        }
        pub mod revision {
            pub use controllers::deployment::revision::{
                Annotations, DESIRED_REPLICAS, MAX_REPLICAS, OldReplicaSet, REVISION, REVISION_HISTORY, last_revision,
                max_revision, replica_set_name, revision, set_new_annotations, set_replicas_annotations, surplus,
            };
        }
    }
    pub mod disruption {
        pub use controllers::disruption::{DisruptionController, Inputs, StaleConditions};

        pub mod status {
            pub use controllers::disruption::status::{
                DELETION_TIMEOUT, Disrupted, allowed_condition, disrupted, failed, healthy, updated, wanted,
            };
        }
    }
    pub mod endpoints {
        pub use controllers::endpoints::{
            EndpointSliceController, EndpointSliceMirroringController, EndpointsController, Inputs, SERVICE_NAME,
        };
    }
    pub mod garbage_collector {
        pub use controllers::garbage_collector::{GarbageCollector, Item};
    }
    pub mod horizontal_pod_autoscaler {
        pub use controllers::horizontal_pod_autoscaler::{HorizontalPodAutoscalerController, Inputs, Outcome};

        pub mod normalize {
            pub use controllers::horizontal_pod_autoscaler::normalize::{
                Behavior, DOWNSCALE_STABILIZATION, History, Normalized, Policy, Reason, Recommendation, Rules,
                ScaleEvent, Select, Sizes, normalize,
            };
        }
        pub mod replicas {
            pub use controllers::horizontal_pod_autoscaler::replicas::{
                AverageValue, CPU_INITIALIZATION_PERIOD, INITIAL_READINESS_DELAY, Pod, PodMetric, PodMetrics, Question,
                Ready, Stage, TOLERANCES, Tolerances, Utilization,
            };
        }
    }
    pub mod ingress_status {
        pub use controllers::ingress_status::{IngressStatusController, Inputs};
    }
    pub mod job {
        pub use controllers::job::{Inputs, JobController, JobOrphans, TRACKING, condition, end, finished};
    }
    pub mod namespace {
        pub use controllers::namespace::{Inputs, NamespaceController};
    }
    pub mod node_lifecycle {
        pub use controllers::node_lifecycle::{Inputs, NodeLifecycleController};
    }
    pub mod ownership {
        pub use controllers::ownership::{Claim, carry_out, claim, controller_reference};
    }
    pub mod persistent_volume {
        pub use controllers::persistent_volume::{
            Inputs, PersistentVolumeBinder, PvProtectionController, PvcProtectionController,
        };
    }
    pub mod pod_control {
        pub use controllers::pod_control::{Created, create, delete, pod};
    }
    pub mod pod_gc {
        pub use controllers::pod_gc::{Inputs, PodGarbageCollector};
    }
    pub mod replicaset {
        pub use controllers::replicaset::{Inputs, ReplicaSetController, ReplicationManager, Replicator};

        pub mod ranking {
            pub use controllers::replicaset::ranking::{
                Adjustment, BURST_REPLICAS, Candidate, CountedPod, DELETION_COST, FailureCondition, RankedPhase,
                SLOW_START_INITIAL_BATCH, SlowStart, StatusNumbers, adjustment, available, count, crowding,
                deletion_cost, failure_condition, next_availability_check, pods_to_delete,
            };
        }
    }
    pub mod resource_claims {
        pub use controllers::resource_claims::{Inputs, ResourceClaimController};
    }
    pub mod resource_quota {
        pub use controllers::resource_quota::ResourceQuotaController;
    }
    pub mod revisions {
        pub use controllers::revisions::{
            HASH, OF_REVISION, Revision, hash, holds, name, new, next_number, of, of_pod, patch, renumbered, template,
            text,
        };
    }
    pub mod root_ca_cert_publisher {
        pub use controllers::root_ca_cert_publisher::{Inputs, RootCaCertPublisher};
    }
    pub mod running {
        pub use controllers::running::{Context, Running};
    }
    pub mod service {
        pub use controllers::service::{Inputs, ServiceController};
    }
    pub mod service_account {
        pub use controllers::service_account::ServiceAccountController;
    }
    pub mod statefulset {
        pub use controllers::statefulset::{Inputs, StatefulSetController};
    }
    pub mod taint_eviction {
        pub use controllers::taint_eviction::{Inputs, TaintEvictionController};
    }
    pub mod tokens {
        pub use controllers::tokens::{Inputs, TokensController};
    }
    pub mod ttl_after_finished {
        pub use controllers::ttl_after_finished::TtlAfterFinishedController;
    }
}

#[doc(hidden)]
pub mod scheduler {
    pub use crate::protocol::scheduler::config;
    pub use crate::protocol::scheduler::profile;
    pub use scheduler::{Scheduler, SchedulerEvent, Steering};

    pub mod cache {
        pub use scheduler::cache::{Budget, Cache};

        pub mod carriers {
            pub use scheduler::cache::carriers::{Carrier, Carriers};
        }
        pub mod kept {
            pub use scheduler::cache::kept::{KeptResults, NodeResults, Results};
        }
        pub mod node_info {
            pub use scheduler::cache::node_info::{NodeInfo, NodeTerms};
        }
        pub mod nodes {
            pub use scheduler::cache::nodes::{ImageState, Nodes};
        }
        pub mod owners {
            pub use scheduler::cache::owners::Owners;
        }
        pub mod pod_info {
            pub use scheduler::cache::pod_info::{DISRUPTION_TARGET, PREEMPTED, PodInfo};
        }
        pub mod pod_sets {
            pub use scheduler::cache::pod_sets::{Namespaces, NodeCounts, PodQuery, PodSets, QueryTerm};
        }
        pub mod topology {
            pub use scheduler::cache::topology::{NO_DOMAIN, Topologies, Topology};
        }
        pub mod volumes {
            pub use scheduler::cache::volumes::{ClaimInfo, ClassInfo, VolumeInfo, Volumes};
        }
    }
    pub mod cost {
        pub use scheduler::cost::Work;
    }
    pub mod diagnosis {
        pub use scheduler::diagnosis::{event_note, fit_error, narrowed_text};
    }
    pub mod explain {
        pub use scheduler::explain::{
            DryRun, Explanation, InVainNodes, NodeScore, Rejected, SHOWN, WHOLE, Woken, explanation,
        };
    }
    pub mod fitting {
        pub use scheduler::fitting::Fitting;
    }
    pub mod framework {
        pub use scheduler::framework::{Cycle, Decision, MAX_SCORE, Plugin, Point, Profile, Rating, Rejection, Ties};
    }
    pub mod hints {
        pub use scheduler::hints::ClusterEvent;
    }
    pub mod plugins {
        pub use scheduler::plugins::{
            Candidate, Filter, Halt, OwnFailure, PodVolumes, Prepared, Ready, Score, pre_filter, pre_score, prepare,
            volumes_on,
        };
    }
    pub mod preemption {
        pub use scheduler::preemption::{InVain, NO_VICTIMS, PostFilter, Preemption, Victims, names, post_filter};
    }
    pub mod reasons {
        pub use scheduler::reasons::{Reason, Reasons};
    }
}

#[doc(hidden)]
pub mod kubelet {
    pub use crate::protocol::kubelet::schedule;
    pub use kubelet::{
        Amount, Kubelet, KubeletConfiguration, KubeletEvent, Precedents, Pressure, Signal, Threshold, any_tag,
        full_image_name, node_of, own_labels, read_static_pod, visit_configuration,
    };

    pub mod exec {
        pub use kubelet::exec::{EXEC, Executed, NotExecuted};
    }
    pub mod health {
        pub use kubelet::health::{HEALTH, Outcome, READY};
    }
    pub mod inside {
        pub use kubelet::inside::{Materials, MountedToken, node_hosts};

        pub mod ownership {
            pub use kubelet::inside::ownership::{claim_for_group, writable_by_all};
        }
        pub mod resolver {
            pub use kubelet::inside::resolver::{CLUSTER, NODE_CACHE, OF_NODES, Resolver};
        }
        pub mod sockets {
            pub use kubelet::inside::sockets::{Admission, Port};
        }
    }
    pub mod listening {
        pub use kubelet::listening::{DRAINS, LISTENS_AFTER};
    }
    pub mod memory {
        pub use kubelet::memory::MEMORY;
    }
    pub mod name_server {
        pub use kubelet::name_server::{NameServer, NodeCache};
    }
    pub mod probes {
        pub use kubelet::probes::ProbeKind;
    }
    pub mod program {
        pub use kubelet::program::{ANNOTATION, Program, STOP};
    }
    pub mod program_override {
        pub use kubelet::program_override::{Override, ProgramOverride, StandingOverride};
    }
    pub mod shutdown {
        pub use kubelet::shutdown::POWER_OFF;
    }
}

#[doc(hidden)]
pub mod container {
    pub use container::{
        Address, Container, Corefile, Disposition, Ended, Environment, Errno, Fd, Filtered, Flavor, HttpReply,
        HttpRequest, Neighbour, NetError, Once, OpenOptions, Output, Packet, Pid, Privileges, ProcessInfo, Program,
        Prompt, Protocol, Read, Reader, Reply, Request, Setup, Signal, Spawn, Start, Step, System, Tool, Unlisted,
        User, Wait, filter,
    };

    pub mod budget {
        pub use container::budget::{
            ARGUMENT, ARGUMENTS, AWK_DEPTH, CATCH_UP, ELEMENT, Exceeded, FILES, INSTANT_STEPS, JQ_DEPTH, LINES, LOG,
            LONGEST_SLICE, MEMORY, NODE, OUTPUT, Overrun, PROCESSES, Row, SHELL_DEPTH, SLICE, SLICE_TIME,
            TERMINAL_OUTPUT, TURN_STEPS, lines, rows,
        };
    }
    pub mod files {
        pub use container::files::{
            Content, Device, Disk, FileKind, Files, Inode, Kind, Mount, Node, Processes, SHM, Stat, Tree,
        };
    }
    pub mod images {
        pub use container::images::{
            Arguments, Asks, Base, Creation, Entrypoint, Hog, Image, Images, Line, Needs, Observed, Outline, Page,
            Question, Service, Start, Writes, read_yaml,
        };

        pub mod grpc {
            pub use container::images::grpc::{Health, check, health, is_check};
        }
    }
    pub mod line {
        pub use container::line::{Call, Line};
    }
    pub mod shell {
        pub use container::shell::{Call, Certainty, Dialect, Forecast, Shell, Survey, base, is_shell};
    }
    pub mod tls {
        pub use container::tls::{AUTHORITIES, HANDSHAKE};
    }
    pub mod tools {
        pub use container::tools::{COMPUTER, find, is_general};
    }
}

#[doc(hidden)]
pub mod addons {
    pub use addons::max_cpu_of as most_cpu_of;

    pub mod metrics_server {
        pub use addons::metrics_server::{
            MetricsEvent, MetricsServer, PodChange, PodUsage, RESOLUTION, Target, limit, read,
        };

        pub mod demand {
            pub use addons::metrics_server::demand::{Curve, CurveError, Demand};
        }
    }
    pub mod proxy {
        pub use addons::proxy::{MIN_SYNC_PERIOD, Proxy, ProxyEvent, Shared, Tables};

        pub mod route {
            pub use addons::proxy::route::{
                Backend, Door, Place, Policy, Resolved, Route, Unreachable, port_of, reachable, resolve, route,
            };
        }
    }
    pub mod stand_in {
        pub mod operators {
            pub use addons::stand_in::operators::{Operators, pods_of_nodes};
        }
        pub mod readiness_gates {
            pub use addons::stand_in::readiness_gates::ReadinessGates;
        }
    }
    pub mod traffic {
        pub use addons::traffic::{
            Arrivals, AssumedFrom as Guess, Attempt, Bucket, Call, Context, Costs, Delays, Flow, FlowSpec, Gap,
            History, Loss, Obstacle, Path, PodLoad, PodServer, RATE_UNIT, Stopped, Tally, Traffic, TrafficEvent,
            Window,
        };
    }
}

#[doc(hidden)]
pub mod autoscaler {
    pub use autoscaler::{Expander, Group, Members, NAME, Settings, process};

    pub mod karpenter {
        pub use autoscaler::karpenter::{
            CAPACITY_TYPE, Cause, DELETED_BY_FORCE, DISRUPTED, DO_NOT_DISRUPT, InstanceType, Mark, Memory, NAME,
            NodePool, Obstacle, POOL_LABELS, PoolError, Refusal, Settings,
        };
    }
}
