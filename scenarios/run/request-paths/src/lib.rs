//! The paths that requests take through a cluster, and the link at which each one breaks.
//!
//! An Ingress names `service/web` at port 80, the Service names the target port `http`, a NetworkPolicy admits that
//! port, and a container has it. All of this follows from objects, so no request is sent. Verdicts, generated tests and
//! `traffic` read the same paths. Modules in reading order:
//!
//! * `answer` – yes, no or unknown; `path` – the type [`Path`]; `cluster` – the objects that are read.
//! * `router` – the rule that takes a request; `routes` – its backends; `settings` – the addresses in a workload.
//! * `search` – finds all paths; `follow` – follows one from its Service to a container, and asks `policies`.
//! * `comparison` – the requests that get a worse answer after a change, and the edits whose effect is unknown.
//! * `served` – the ports at which a lost request matters; `rights` – the pods that have a role.

mod answer;
mod cluster;
mod comparison;
mod follow;
mod path;
mod policies;
mod rights;
mod router;
mod routes;
mod search;
mod served;
mod settings;

pub use references::routes::GATEWAY_API;

pub use self::answer::{Answer, Doubt};
pub use self::cluster::{Cluster, Objects, is_headless, list_kinds, list_objects};
pub use self::comparison::{Comparison, Regression, Revision, UnresolvedEdit, Withdrawal, compare_revisions};
pub use self::follow::{find_unshown_port, is_known_to_refuse};
pub use self::path::{Client, Destination, Evidence, Mention, Path};
pub use self::routes::{is_binding, is_route, list_route_backends};
pub use self::search::find_paths;
pub use self::served::{find_server, is_served};
pub use self::settings::Address;
