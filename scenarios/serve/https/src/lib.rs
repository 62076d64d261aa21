//! The simulated API server on a local HTTPS port, for real clients: kubectl, helm, client libraries.
//!
//! It translates: an HTTP request becomes a [`Message`] to the simulation, and the answers that come back become the
//! response. What the server says about itself (groups, schemas, columns) comes from documents. It knows no session and
//! keeps no objects.
//!
//! * [`asked`] – a request as a value, and the call that it stands for; from the crate `api`.
//! * [`documents`], [`form`] – discovery and schemas; tables and metadata. From [`api::endpoints`], which decides what
//!   a request is answered with.
//! * `service` – from a request to its response, with permissions and connections to pods; `feed`, `events` – responses
//!   that go on: watches and logs.
//! * `exec` – commands in containers, over `spdy` or a WebSocket (`wire`); `http_text` – requests to programs in pods.
//! * `identity`, `client_certificates`, `reviews` – users.
//! * [`flow`] – the headers of priority and fairness.
//! * `respond` – responses for the HTTP library; `gone` – no response; `contained` – status 500 for a panic.
//! * [`webhook_client`] – calls of real webhooks; [`loopback`] – the addresses that may be called.
//! * [`etcd`] – the members of etcd, on a port of their own. `page` – the run so far, in a browser.
//! * `viewer` – read-only pages on the loopback interface, for `--watch`.
//! * [`control`] – orders of the operator; [`access`] – certificate, token and kubeconfig; [`listen`] – connections and
//!   their limits.

pub mod access;
mod client_certificates;
mod contained;
pub mod control;
pub mod etcd;
mod events;
mod exec;
mod feed;
pub mod flow;
mod gone;
mod http_text;
mod identity;
mod kubeconfig;
pub mod listen;
pub mod loopback;
mod page;
mod respond;
mod reviews;
mod service;
mod spdy;
pub mod viewer;
pub mod webhook_client;
mod wire;

use std::sync::Arc;

use api::{Answer, ApiCall};
use tokio::sync::{mpsc, oneshot};

pub use api::endpoints::{Kinds, documents, form};
pub use api::{Asked, asked};
pub use listen::Server;

/// What reaches the simulation.
#[derive(Debug)]
pub enum Message {
    /// A request. Those that go on have several answers; dropping `answers` ends the response.
    Call { id: u64, asked: Box<Asked>, call: Box<ApiCall>, answers: mpsc::Sender<Answer> },
    /// The client has closed a request that goes on.
    Closed(u64),
    /// What a client sends for a request that goes on: a piece of one of its streams.
    Input { id: u64, stream: u8, data: Vec<u8> },
    /// A request to etcd.
    Etcd { id: u64, asked: Box<Asked>, answers: mpsc::Sender<etcd::Answer> },
    /// Asks for a document about the run so far, for the operator's browser; the error is a sentence.
    Show { what: String, document: oneshot::Sender<Result<String, String>> },
    /// An order of its operator, such as `crash node/worker-1`; the answer is a line, the error a sentence.
    Control { order: String, answer: oneshot::Sender<Result<String, String>> },
    /// Asks for the types that CustomResourceDefinitions have added. There is no answer while the API server is down.
    Kinds(oneshot::Sender<Arc<Kinds>>),
    /// The server has panicked while it made a response; for the operator.
    Crashed(panics::Crash),
}
