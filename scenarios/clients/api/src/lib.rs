//! The Kubernetes API as clients see it, shared by the built-in kubectl, the server for real clients, and the reader of
//! saved clusters. It has only values and pure functions: no sockets, threads, files or clock.
//!
//! * [`ApiCall`], [`Answer`] – a request to the API server, and what comes back.
//! * [`asked`] – an HTTP request as a value, and the call that it stands for; [`http_text`] – requests to programs in
//!   pods.
//! * [`endpoints`] – which requests exist, discovery and schemas, and the response for an answer.
//! * [`identity`] – the user of a request, from its token and its headers.
//! * [`resources`] – the types that discovery returns; [`schema`] – their fields, with descriptions.
//! * [`printers`] – the cells of tables; [`rows`] – rows that hold until their object changes.
//! * [`pages`] – lists in pages; [`protobuf`] – the encoding that clients in Go use, and that etcd holds.
//! * [`yaml`], [`yaml_out`], [`kyaml`] – manifests as kubectl reads and prints them.
//! * [`json`], [`jsonpath`] – parts of objects; [`selectors`], [`duration`] – label selectors and ages as text.
//! * [`size`] – the maximum for what aliases, paths and templates make of their input.

pub mod asked;
mod call;
pub mod duration;
pub mod endpoints;
pub mod http_text;
pub mod identity;
pub mod json;
pub mod jsonpath;
pub mod kyaml;
pub mod pages;
pub mod printers;
pub mod protobuf;
pub mod resources;
pub mod rows;
pub mod schema;
pub mod selectors;
pub mod yaml_out;

pub use asked::Asked;
pub use call::{Answer, ApiCall, ApiVerb, CREATED, PatchType, Source, WARNINGS};
pub use go::{size, yaml};
pub use resources::Discovered;
pub use yaml::{documents as yaml_documents, value as yaml_document};

/// The object in the format of `kubectl -o yaml`.
pub fn yaml_text(object: &serde_json::Value) -> String {
    yaml_out::yaml(object)
}
