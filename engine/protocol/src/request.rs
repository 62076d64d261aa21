//! Requests to the API server, and its replies.
//!
//! Requests of kubectl carry JSON. The cluster's own components send the same content in a compact form, which skips
//! the encoding but not the checks that could apply to them.

use std::sync::Arc;

use serde_json::Value;

use super::user::User;
use crate::agent::Agent;
use kernel::out::RecordId;
use kernel::{Duration, Endpoint, Instant};
use objects::node::{NodeStatus, Taint};
use objects::patch::PatchType;
use objects::selector::{FieldSelector, Selector};
use objects::status::Status;
use objects::{Condition, Key, Kind, Name, Object, OwnerReference, PodStatus, Uid};

pub use objects::verb::Verb;

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Hash, Default)]
#[allow(missing_docs)]
pub enum Subresource {
    #[default]
    None,
    Status,
    Scale,
    Binding,
    Token,
    Finalize,
    Eviction,
    /// Usage of a pod, from the metrics server; not stored: `pods.metrics.k8s.io`.
    Metrics,
    /// Output of a container. The API server replies with the pod; the client continues with its kubelet.
    Log,
    /// A command in a container. The API server replies with the pod, as for logs.
    Exec,
    /// Input and output of a container's first process, as for commands.
    Attach,
    /// Connections to a port of a pod. The API server replies with the pod, as for logs.
    PortForward,
    /// A request to a program behind a pod, a Service or a node. The API server replies with the object. A body has
    /// the `verb` and the `name` by which it is authorized.
    Proxy,
    EphemeralContainers,
    /// The requests and limits of a pod, which change in place.
    Resize,
    /// The conditions of a CertificateSigningRequest.
    Approval,
}

impl Subresource {
    /// The spelling in the path; empty for the object itself.
    pub fn as_str(self) -> &'static str {
        match self {
            Subresource::None => "",
            Subresource::Status => "status",
            Subresource::Scale => "scale",
            Subresource::Binding => "binding",
            Subresource::Token => "token",
            Subresource::Finalize => "finalize",
            Subresource::Eviction => "eviction",
            Subresource::Metrics => "metrics",
            Subresource::Log => "log",
            Subresource::Exec => "exec",
            Subresource::Attach => "attach",
            Subresource::PortForward => "portforward",
            Subresource::Proxy => "proxy",
            Subresource::EphemeralContainers => "ephemeralcontainers",
            Subresource::Resize => "resize",
            Subresource::Approval => "approval",
        }
    }

    /// Whether objects of the kind have this subresource.
    pub fn of(self, kind: Kind) -> bool {
        match self {
            Subresource::None => true,
            // For custom resources, the definition decides.
            Subresource::Status => kind.has_status() || kind.definition().is_some_and(|one| !one.built_in()),
            Subresource::Approval => kind == Kind::CERTIFICATE_REQUEST,
            Subresource::Scale => {
                matches!(
                    kind,
                    Kind::Deployment
                        | Kind::ReplicaSet
                        | Kind::StatefulSet
                        | Kind::ReplicationController
                        // For custom resources, the definition decides.
                        | Kind::Custom(_)
                )
            }
            Subresource::Binding
            | Subresource::Eviction
            | Subresource::Log
            | Subresource::Exec
            | Subresource::Attach
            | Subresource::PortForward
            | Subresource::Resize
            | Subresource::EphemeralContainers => kind == Kind::Pod,
            Subresource::Proxy => matches!(kind, Kind::Pod | Kind::Service | Kind::Node),
            Subresource::Metrics => matches!(kind, Kind::Pod | Kind::Node),
            Subresource::Token => kind == Kind::ServiceAccount,
            Subresource::Finalize => kind == Kind::Namespace,
        }
    }
}

#[derive(Clone, Debug)]
pub struct Request {
    /// The client, to which the reply is sent.
    pub from: Endpoint,
    /// Chosen by the client and returned in the reply; it also identifies a watch.
    pub number: u64,
    /// The identity that makes the request.
    pub agent: Agent,
    /// Number of the agent's requests so far. Part of the key of the request's random stream.
    pub sequence: u64,
    pub verb: Verb,
    pub kind: Kind,
    pub subresource: Subresource,
    /// The object; the name is empty for lists, watches, deletions of collections and creations with `generateName`,
    /// the namespace for all namespaces.
    pub key: Key,
    pub body: Body,
    pub options: WriteOptions,
}

/// Options of a write, and the user of a request.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct WriteOptions {
    /// Do everything except storing the object (`dryRun=All`).
    pub dry_run: bool,
    /// Treatment of unknown fields.
    pub field_validation: FieldValidation,
    /// The name under which `managedFields` records the written fields (`fieldManager`). `None`: the client's own, and
    /// a new object is not tracked.
    pub manager: Option<Name>,
    /// The user that the client has named. `None`: the agent's own.
    pub user: Option<Arc<User>>,
    /// The apiVersion in the path, if it is not the stored one.
    pub version: Option<Name>,
    /// The body as the client has written it.
    pub source: Option<Arc<Source>>,
    /// How often the client has sent it before, and got 429.
    pub retries: u8,
    /// The API server whose own address the client has named. `None`: the cluster's address.
    pub server: Option<u8>,
    /// For the trace only.
    pub throttling: Option<Throttling>,
}

/// The wait of a request for the rate limit of its client.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Throttling {
    pub wait: Duration,
    /// The limit. [requests per second]
    pub qps: u32,
}

impl WriteOptions {
    /// [`WriteOptions::version`] of a built-in kind, whose body has been converted to the stored version.
    pub fn built_in_version(&self) -> Option<&'static str> {
        let version = self.version.as_deref()?;
        [objects::versions::EVENTS, objects::versions::AUTOSCALING].into_iter().find(|known| *known == version)
    }
}

/// What strict validation needs of a body's text: a parsed value has lost duplicate keys, and their order.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Source {
    Json(Arc<str>),
    /// With messages such as `line 3: key "name" already set in map`.
    Yaml {
        duplicates: Vec<String>,
    },
}

/// Treatment of unknown fields (`fieldValidation`).
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub enum FieldValidation {
    /// Dropped without a warning.
    Ignore,
    /// Dropped with a warning.
    #[default]
    Warn,
    /// The request is refused.
    Strict,
}

#[derive(Clone, Debug)]
pub enum Body {
    None,
    /// JSON of an object to create or update.
    Json(Arc<Value>),
    /// The same content in compact form.
    Object(Arc<Object>),
    Patch(Patch),
    Binding {
        node: Name,
    },
    Delete(DeleteOptions),
    /// Delete options, and which objects of the collection to delete.
    DeleteCollection(Box<(DeleteOptions, ListOptions)>),
    /// Options of a list or watch; of a get, the minimum version.
    List(Box<ListOptions>),
}

#[derive(Clone, Debug)]
pub enum Patch {
    /// A patch in JSON, from kubectl for example.
    Json(PatchType, Arc<Value>),
    /// A manifest that the server merges (server-side apply).
    Apply {
        manifest: Arc<Value>,
        /// Whether to take over fields of other managers.
        force: bool,
    },
    /// A kubelet's status report: the difference between two statuses; rejected if the pod's uid has changed.
    PodStatus {
        uid: Uid,
        /// The pod on which the report is based.
        read: Arc<Object>,
        /// The new status, complete.
        status: Box<PodStatus>,
    },
    /// The scheduler's result for a pod; rejected if the pod's uid has changed.
    PodCondition {
        uid: Uid,
        /// A condition; replaces the one of the same type.
        condition: Option<Box<Condition>>,
        /// The new nominated node; `Some(None)` clears it.
        nominated: Option<Option<Name>>,
    },
    /// The status that a kubelet reports for its node.
    NodeStatus(Box<NodeStatus>),
    /// Another occurrence of an event.
    EventCount {
        /// The new count.
        count: i32,
        /// Time of the last occurrence.
        last: Instant,
        /// The message, which aggregation changes.
        message: Name,
    },
    /// Replaces the owner references.
    Owners { uid: Uid, owners: Arc<[OwnerReference]> },
    /// Removes owner references.
    DropOwners { uid: Uid, owners: Arc<[Uid]> },
    /// Removes a finalizer.
    DropFinalizer { uid: Uid, finalizer: Name },
    /// Replaces the finalizers; rejected unless the object is at this version.
    Finalizers { version: u64, finalizers: Arc<[Name]> },
    /// Adds a controller to the present owners; rejected if the object has another one.
    Adopt { uid: Uid, adoption: Box<Adoption> },
    /// Replaces the taints; rejected unless they are still those that were read.
    SwapTaints { read: Arc<[Taint]>, taints: Arc<[Taint]> },
}

/// What a controller writes into an object that it takes over.
#[derive(Clone, PartialEq, Debug)]
pub struct Adoption {
    pub controller: OwnerReference,
    /// An owner to remove in the same write.
    pub replaces: Option<Uid>,
    pub finalizer: Option<Name>,
}

impl Adoption {
    pub fn apply(&self, meta: &mut objects::ObjectMeta) {
        let stays = |owner: &&OwnerReference| owner.uid != self.controller.uid && Some(owner.uid) != self.replaces;
        if !meta.owners.contains(&self.controller) || self.replaces.is_some() {
            meta.owners = meta.owners.iter().filter(stays).chain([&self.controller]).cloned().collect();
        }

        if let Some(finalizer) = self.finalizer.as_ref().filter(|name| !meta.has_finalizer(name)) {
            meta.finalizers = meta.finalizers.iter().chain([finalizer]).cloned().collect();
        }
    }
}

/// Options of a deletion.
#[derive(Clone, PartialEq, Debug, Default)]
pub struct DeleteOptions {
    /// Grace period in seconds; `None`: the object's own.
    pub grace: Option<i64>,
    /// Precondition: the object has this uid.
    pub uid: Option<Uid>,
    /// Precondition: the object is at this version.
    pub resource_version: Option<u64>,
    /// Treatment of dependents.
    pub propagation: Option<Propagation>,
}

/// Treatment of the dependents of a deleted object.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[allow(missing_docs)]
pub enum Propagation {
    Orphan,
    Background,
    Foreground,
}

/// Options of a list or watch.
#[derive(Clone, Debug, Default)]
pub struct ListOptions {
    pub labels: Option<Selector>,
    pub fields: Option<FieldSelector>,
    /// A watch starts after this version; a list may be as old as this version. `None`: the most recent.
    pub resource_version: Option<u64>,
    /// Whether a list has exactly that version. Only for clients outside the cluster.
    pub exact: bool,
    /// Whether a watch without a version starts without the present objects (`sendInitialEvents=false`).
    pub from_now: bool,
    /// Whether a watch starts with the present objects and a bookmark (`sendInitialEvents`).
    pub initial_events: bool,
    /// Whether a client outside the cluster gets bookmarks of its watch (`allowWatchBookmarks`): every minute, and
    /// before this time is over, if it is not zero. Informers get theirs without asking.
    pub bookmarks: Option<Duration>,
    /// The part of a list that a client outside the cluster reads. The other objects of the reply are only counted, so
    /// they stay as they are stored.
    pub page: Option<Box<Page>>,
    pub unread: Option<Unread>,
}

impl ListOptions {
    /// Maximum number of objects; 0: all.
    pub fn limit(&self) -> u64 {
        self.page.as_ref().map_or(0, |page| page.limit as u64)
    }
}

/// A part of a list.
#[derive(Clone, Debug)]
pub struct Page {
    /// The key after which it begins.
    pub after: Key,
    /// Maximum number of objects; 0: all.
    pub limit: usize,
}

impl Request {
    /// The apiVersion in its path.
    pub fn requested_version(&self) -> &str {
        self.options.version.as_deref().unwrap_or(self.kind.api_version())
    }
}

#[derive(Clone, Debug)]
pub struct Reply {
    pub number: u64,
    pub result: Result<Answer, Status>,
    /// Warnings in the order of the response's headers.
    pub warnings: Vec<String>,
    /// Whether the request has created its object, as an apply or an update may.
    pub created: bool,
}

/// The content of a successful reply.
#[derive(Clone, Debug)]
pub enum Answer {
    Object(Arc<Object>),
    List {
        /// The resource version of the list.
        resource_version: u64,
        /// In key order.
        items: Vec<Arc<Object>>,
    },
    /// The watch is open; its events follow.
    Watching,
    /// JSON of an object that is not stored (a scale, a token, a status).
    Json(Arc<Value>),
    /// The usage of pods, for the autoscaler controller; other clients get it as JSON.
    Usage(Arc<[crate::metrics::PodUsage]>),
}

impl Answer {
    pub fn object(&self) -> Option<&Arc<Object>> {
        if let Answer::Object(object) = self { Some(object) } else { None }
    }
}

/// An event of a watch.
#[derive(Clone, Debug)]
pub struct WatchEvent {
    pub kind: WatchKind,
    /// The object; for a deletion its last state, for a bookmark `None`.
    pub object: Option<Arc<Object>>,
    /// The version up to which the client's cache is now complete.
    pub resource_version: u64,
    /// The trace record of the write.
    pub cause: RecordId,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
#[allow(missing_docs)]
pub enum WatchKind {
    Added,
    Modified,
    Deleted,
    /// The end of the initial events.
    Bookmark,
    /// A bookmark by which a watcher without changes stays within the watch cache.
    Progress,
}

impl WatchKind {
    /// The API's spelling.
    pub fn as_str(self) -> &'static str {
        match self {
            WatchKind::Added => "ADDED",
            WatchKind::Modified => "MODIFIED",
            WatchKind::Deleted => "DELETED",
            WatchKind::Bookmark | WatchKind::Progress => "BOOKMARK",
        }
    }
}

/// A message from the API server to a client.
#[derive(Clone, Debug)]
pub enum Delivery {
    Reply(Box<Reply>),
    /// Events of a watch.
    Watch {
        /// The number of the watch request.
        number: u64,
        /// In order.
        events: Vec<WatchEvent>,
    },
    /// A watch ended.
    WatchEnded {
        /// The number of the watch request.
        number: u64,
        /// The server's reason, if it gives one (410 Gone).
        status: Option<Box<Status>>,
    },
}

/// Marks a list or watch whose objects are not sent, though they cost as if they were.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Unread {
    /// Requests of a group differ at most in the node that they select.
    pub group: u8,
    pub protobuf: bool,
}
