//! kubectl, the command-line tool of Kubernetes.
//!
//! A kubectl process is a straight-line program: [`run`] executes it from the start with the answers recorded so far,
//! and stops at the first call that has none. A process is therefore plain data (arguments, standard input, answers)
//! and can be forked together with the simulated cluster. [`program::converse`] executes it once and continues with
//! each answer as it arrives. Calls go to the API server over the simulated network. From the engine's objects kubectl
//! uses only the table of merge keys, which the real one gets from the server, and random names.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/kubectl/pkg/cmd, staging/src/k8s.io/cli-runtime.
//! Left out: discovery and OpenAPI requests (answered from kubectl's own cache), klog lines, plugins.

mod api_resources;
mod apply;
mod attach;
mod auth;
mod autoscale;
mod builder;
mod certificate;
mod command_table;
mod commands;
mod config;
mod cordon;
mod cp;
mod create;
mod debug;
mod delete;
mod describe;
mod diff_verb;
mod drain;
mod dump;
mod duration;
mod edit;
mod errors;
mod events_verb;
mod exec;
mod explain;
mod expose;
mod files;
mod flags;
mod forward;
mod get;
mod go_sort;
mod go_template;
mod help;
mod image_name;
mod information;
mod json;
mod jsonpath;
mod kustomize;
mod label;
mod last_applied;
mod logs;
mod manifest;
mod patch;
mod patch_verb;
mod paths;
mod podcmd;
mod printers;
mod prune;
mod raw;
mod reconcile;
mod record;
mod replace;
mod replay;
mod resource_table;
mod resources;
mod rollout;
pub mod rows;
mod run;
mod scale;
mod selectors;
mod set;
mod tabwriter;
mod taint;
mod top;
mod wait;
mod wait_deleted;
mod yaml;
mod yaml_out;

#[cfg(test)]
mod recorded_tests;
#[cfg(test)]
mod testing;
#[cfg(test)]
mod verbs_tests;

use std::sync::Arc;

use serde_json::Value;

pub use yaml::{documents as yaml_documents, value as yaml_document};

pub use config::Kubeconfigs;
pub use cp::paths::clean as clean_path;
pub use drain::Drain;
pub use explain::descriptions;
pub use files::{Files, MISSING, SavedFile};
pub use get::watch::GetWatch;
pub use go_template::Template as GoTemplate;
use replay::{Session, Stop};
pub use rollout::status::StatusWatch;

/// The object in the format of `kubectl -o yaml`.
pub fn yaml_text(object: &Value) -> String {
    yaml_out::yaml(object)
}

/// A version of a resource type defined by a CustomResourceDefinition.
#[derive(Clone, Copy, Debug)]
pub struct Discovered(resources::Resource);

impl Discovered {
    /// All served versions, the preferred one first.
    pub fn of(defined: &objects::custom::Defined) -> impl Iterator<Item = Discovered> {
        resources::Resource::defined(defined).map(Discovered)
    }
}

/// What a kubectl process depends on besides its arguments, input and answers.
#[derive(Clone, Debug, Default)]
pub struct Kubectl {
    /// Types that the server has in addition to the built-in ones, as discovery returned them when the process started.
    pub discovered: Arc<[Discovered]>,
    /// Whether discovery returned the API of a metrics server.
    pub metrics: bool,
    /// The kubeconfig files when the process started.
    pub kubeconfigs: Arc<Kubeconfigs>,
    /// Seed of the names that it generates.
    pub seed: u64,
}

impl program::Program for Kubectl {
    type Call = Call;
    type Answer = Answer;
    type Loop = Loop;
    const NO_CALL: Call = Call::Sleep { ns: 0 };

    fn at(answer: &Answer) -> i64 {
        answer.at()
    }
}

pub type Process = program::Process<Kubectl>;
pub type Progress = program::Progress<Call>;
pub type Run = program::Run<Kubectl>;

/// The loops that can run for a long time.
#[derive(Clone, Debug)]
pub enum Loop {
    /// `kubectl get --watch`
    Get(GetWatch),
    /// `kubectl rollout status`
    RolloutStatus(StatusWatch),
    /// `kubectl drain`
    Drain(Box<Drain>),
}

/// Something that kubectl waits for.
#[derive(Clone, Debug, PartialEq)]
pub enum Call {
    /// A request to the API server. A `Watch` is answered by `Answer::Ok` when the stream is open.
    Api(Box<ApiCall>),
    /// The next event of an open watch, answered by `Event`, `StreamEnded`, `ConnectionRefused` or `Timeout`.
    WatchNext {
        /// Index of the watch among the process's watch calls, from 0.
        stream: usize,
        /// Time-out, answered by `Timeout`. [ns since the Unix epoch]
        deadline: Option<i64>,
    },
    /// New lines of open logs, answered by `Ok` when there are some or when one of the logs ends.
    Follow { streams: Vec<LogStream> },
    /// Waits for a connection to one of these local ports, answered by `Ok` with its number.
    Listen(Vec<Listener>),
    /// Keeps changed kubeconfig files for later commands; answered at once by `Slept`.
    Configure(Arc<Kubeconfigs>),
    /// Keeps files that kubectl has written; answered at once by `Slept`.
    Save(Arc<[SavedFile]>),
    /// Answered by `Slept`.
    Sleep {
        /// [ns]
        ns: u64,
    },
}

/// A local port on which kubectl listens.
#[derive(Clone, Debug, PartialEq)]
pub struct Listener {
    pub local: u16,
    /// The node of the pod to which connections go; empty for the API server.
    pub node: String,
    /// The uid of that pod.
    pub uid: String,
    /// The port of the pod.
    pub port: u16,
}

/// A followed container log.
#[derive(Clone, Debug, PartialEq)]
pub struct LogStream {
    /// The node of the pod.
    pub node: String,
    /// The uid of the pod.
    pub uid: String,
    pub container: String,
    /// When kubectl was attached to the container: its next start ends the stream. [ns since the Unix epoch]
    pub attached: Option<i64>,
    /// Lines up to this time have been printed. [ns since the Unix epoch]
    pub from: i64,
    /// Whether each line begins with its time.
    pub timestamps: bool,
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
    /// As written by the user; the server parses it.
    pub label_selector: Option<String>,
    /// As written by the user; the server parses it.
    pub field_selector: Option<String>,
    /// The start of a watch, or the minimum version of a list.
    pub resource_version: Option<String>,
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
    /// --request-timeout; of a watch, the time after which the client ends it. [ns]
    pub timeout: Option<u64>,
    /// The user, if it is not that of the kubeconfig: a name, or a `UserInfo` as JSON. kubectl's own `--as` does not
    /// need it.
    pub user: Option<String>,
    /// A non-resource path of the server, such as `/readyz`; the other fields are then ignored. The body is its text.
    pub raw: Option<String>,
}

/// The answer to a [`Call`]. `at` is the time at which kubectl receives it. [ns since the Unix epoch]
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
    /// The time at which kubectl receives the answer. [ns since the Unix epoch]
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

/// Runs the process with the recorded answers, up to its first unanswered call or its end.
pub fn run(process: &Process, files: &dyn Files) -> Run {
    program::run(process, |replay| execute(replay, files))
}

/// kubectl itself, for [`program::run`] and [`program::converse`].
pub fn execute(replay: program::Replay<'_, Kubectl>, files: &dyn Files) -> Run {
    let mut session = Session::new(replay, files);
    let progress = match commands::dispatch(&mut session) {
        Ok(()) => Progress::Done { exit_code: 0 },
        Err(Stop::Waiting(call)) => Progress::Waiting(*call),
        Err(Stop::Failed(failure)) => {
            let text = errors::message(&failure);
            if !text.is_empty() {
                session.error_line(&text);
            }
            let exit_code = match failure {
                errors::Failure::Exit(code) | errors::Failure::Ended(code) => code,
                _ => 1,
            };
            Progress::Done { exit_code }
        }
    };
    session.finish(progress)
}
