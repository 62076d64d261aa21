//! The API server's decoder: JSON from a client to a typed object, with upstream's error texts.
//!
//! One pass over the JSON value fills the k8s-openapi type, collects fields that the type does not have, and stops at
//! the first value of a wrong type with the error text of Go's JSON decoder. Values that Go cannot distinguish from
//! absent ones (`0`, `""`, `false`, `[]` in non-pointer fields) are dropped, so that defaulting sees the same input as
//! upstream, and fields that Go always writes are added.
//!
//! k8s-openapi's readers are generic, and take minutes to optimise for speed. They are compiled here, once, with light
//! optimisation: see [`Decode`] and [`valid`]. Only the profile `packaged` spends those minutes.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/apimachinery/pkg/runtime/serializer/json/json.go, sigs.k8s.io/json.
//! Left out, in the limits as "which of two decoding errors is reported": a quantity error after a type error (Go
//! reports the former).

mod go_fields;
mod go_types;
mod known;
mod outcome;
pub mod valid;
mod walk;

pub use known::Decode;
pub use outcome::{DecodeError, Outcome};
pub use walk::{CanonicalQuantity, decode};
