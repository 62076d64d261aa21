//! Requests to the API server and their answers, as plain data.

use std::sync::Arc;

use serde_json::Value;

use crate::pages::Page;

/// The key that marks the answer to an update or an apply of an HTTP client if it has created the object. The response
/// has the code 201 instead.
pub const CREATED: &str = "wavetank: created";

/// The key under which the Status of a refused HTTP request has its warnings. The response has headers instead.
pub const WARNINGS: &str = "wavetank: warnings";

/// A request to the API server.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct ApiCall {
    pub verb: ApiVerb,
    /// Plural name, such as `deployments`.
    pub resource: String,
    /// API group, empty for the core group.
    pub group: String,
    /// API version, such as `v1`.
    pub version: String,
    /// Such as `scale`.
    pub subresource: Option<String>,
    /// `None` for cluster-scoped resources and for lists over all namespaces.
    pub namespace: Option<String>,
    pub name: Option<String>,
    /// The object, the patch, or the DeleteOptions.
    pub body: Option<Value>,
    /// The body as an HTTP client has written it.
    pub source: Option<Source>,
    /// As written by the user; the server parses it.
    pub label_selector: Option<String>,
    /// As written by the user; the server parses it.
    pub field_selector: Option<String>,
    /// The start of a watch, or the minimum version of a list.
    pub resource_version: Option<String>,
    /// List: whether it must have exactly that version.
    pub exact_version: bool,
    /// List of an HTTP client: the part that is answered.
    pub page: Option<Page>,
    /// Watch: whether it starts without the current objects, though it has no version (`sendInitialEvents=false`).
    pub from_now: bool,
    /// Watch: the server first sends the current objects as ADDED, then a BOOKMARK annotated
    /// `k8s.io/initial-events-end: "true"`, then changes (the streaming list of client-go's informers).
    pub send_initial_events: bool,
    /// Watch: whether the server sends bookmarks (`allowWatchBookmarks`).
    pub bookmarks: bool,
    /// Page size of a list.
    pub limit: Option<u64>,
    /// Start of the next page: metadata.continue of the previous one.
    pub continue_token: Option<String>,
    /// Whether the metadata of the object is enough as the answer. A program keeps all answers until it ends.
    pub metadata_only: bool,
    /// dryRun=All
    pub dry_run: bool,
    /// Such as `kubectl-create`.
    pub field_manager: Option<String>,
    /// `Strict`, `Warn` or `Ignore`.
    pub field_validation: Option<String>,
    /// --request-timeout or `?timeout=`; of a watch, the time after which the client ends it. [ns]
    pub timeout: Option<u64>,
    /// The user, if it is not the administrator; see [`crate::identity`].
    pub user: Option<String>,
    /// The host that the client has named, with its port if it has one; `None` for the cluster's usual address.
    pub server: Option<String>,
    /// A path of the server with its query, such as `/readyz`, in place of the fields that name objects. The body and
    /// the answer are text.
    pub raw: Option<String>,
}

impl ApiCall {
    /// Whether it goes on, so that no timeout of the server applies; Kubernetes: BasicLongRunningRequestCheck.
    pub fn is_long_running(&self) -> bool {
        self.verb == ApiVerb::Watch
            || matches!(self.subresource.as_deref(), Some("log" | "exec" | "attach" | "portforward" | "proxy"))
    }
}

/// What strict validation needs of a body's text: a parsed value has lost duplicate keys, and their order.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Source {
    Json(Arc<str>),
    /// With messages such as `line 3: key "name" already set in map`.
    Yaml {
        duplicates: Vec<String>,
    },
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum ApiVerb {
    /// GET of one object
    #[default]
    Get,
    /// GET of a collection
    List,
    /// GET of a collection with watch=true
    Watch,
    /// POST
    Create,
    /// PUT
    Update,
    /// PATCH
    Patch(PatchType),
    /// DELETE of one object
    Delete,
    /// DELETE of a collection
    DeleteCollection,
}

impl ApiVerb {
    /// The method of HTTP, such as `GET`.
    pub fn method(self) -> &'static str {
        match self {
            ApiVerb::Get | ApiVerb::List | ApiVerb::Watch => "GET",
            ApiVerb::Create => "POST",
            ApiVerb::Update => "PUT",
            ApiVerb::Patch(_) => "PATCH",
            ApiVerb::Delete | ApiVerb::DeleteCollection => "DELETE",
        }
    }

    /// The name in RBAC rules, such as `list`.
    pub fn as_str(self) -> &'static str {
        match self {
            ApiVerb::Get => "get",
            ApiVerb::List => "list",
            ApiVerb::Watch => "watch",
            ApiVerb::Create => "create",
            ApiVerb::Update => "update",
            ApiVerb::Patch(_) => "patch",
            ApiVerb::Delete => "delete",
            ApiVerb::DeleteCollection => "deletecollection",
        }
    }
}

/// Content type of a PATCH request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PatchType {
    /// application/strategic-merge-patch+json
    StrategicMerge,
    /// application/merge-patch+json (RFC 7396)
    Merge,
    /// application/json-patch+json (RFC 6902)
    Json,
    /// application/apply-patch+yaml: server-side apply
    Apply {
        /// Whether to take over fields that other managers own.
        force: bool,
    },
}

/// What a client receives after it has waited. `at` is the time of arrival. [ns since the Unix epoch]
#[derive(Clone, Debug, PartialEq)]
pub enum Answer {
    /// 2xx
    Ok {
        at: i64,
        /// The object, the list or a Status; without meaning for an opened watch.
        body: Value,
        /// Warning headers.
        warnings: Vec<String>,
    },
    /// 4xx, 5xx
    Err {
        at: i64,
        /// metav1.Status
        status: Value,
    },
    /// An event of a watch
    Event {
        at: i64,
        /// ADDED, MODIFIED, DELETED, BOOKMARK or ERROR
        kind: String,
        /// The object, which several watches may share; a Status for ERROR.
        object: Arc<Value>,
    },
    /// The server has ended the watch.
    StreamEnded { at: i64 },
    /// The sleep is over.
    Slept { at: i64 },
    /// Connection refused.
    ConnectionRefused { at: i64 },
    /// The connection was lost before the response arrived.
    Broken { at: i64 },
    /// No response before the deadline.
    Timeout { at: i64 },
}

impl Answer {
    /// The time at which the client receives the answer. [ns since the Unix epoch]
    pub fn at(&self) -> i64 {
        match self {
            Answer::Ok { at, .. }
            | Answer::Err { at, .. }
            | Answer::Event { at, .. }
            | Answer::StreamEnded { at }
            | Answer::Slept { at }
            | Answer::ConnectionRefused { at }
            | Answer::Broken { at }
            | Answer::Timeout { at } => *at,
        }
    }
}
