//! etcd's gRPC API as values, shared by the server for real clients and the session that answers them. It has no
//! transport: no sockets, threads or gRPC library.
//!
//! * [`Request`] – the methods with their messages; [`Answer`] – what comes back; [`Status`] – how a request fails.
//! * [`messages`] – generated from `messages.proto`; `cargo test -p wavetank-etcd-api --features generator`
//!   generates them again.
//! * [`text_forms`] – how messages look in a recording; `choices` – the enumerations that have names there.

mod answer;
mod choices;
#[rustfmt::skip]
#[allow(clippy::enum_variant_names, clippy::derive_partial_eq_without_eq, reason = "generated, with etcd's own names")]
pub mod messages;
mod requests;
mod status;
pub mod text_forms;

pub use prost::Message as Protobuf;
// Only the test uses these, but a dependency of tests cannot be optional.
#[cfg(feature = "generator")]
use {protox as _, tonic_prost_build as _};

pub use answer::Answer;
pub use requests::{PATHS, Request, method};
pub use status::{Code, Status};
