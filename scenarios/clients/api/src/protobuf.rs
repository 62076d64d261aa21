//! Kubernetes' protobuf encoding, which clients in Go use for built-in kinds, to and from JSON.
//!
//! * `messages` – the fields of each message, from `data/protobuf.json.gz`, which `data/protobuf.py` writes.
//! * `read` – an encoded object as the JSON that the same client would have sent; `write` – the other way.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/apimachinery/pkg/runtime/serializer/protobuf/protobuf.go.
//! Left out, not visible in a run: fields that v1.36.2 does not know (it drops them too), messages of alpha and beta
//! versions (they are not served).

mod messages;
mod read;
mod write;

pub(crate) use messages::Message;
pub use read::{Unreadable, to_json};
pub use write::{event, from_json};

pub const MEDIA_TYPE: &str = "application/vnd.kubernetes.protobuf";

/// The first bytes of an encoded object.
const PREFIX: &[u8] = b"k8s\0";
/// Maximum nesting of messages; JSON has the same.
const DEEPEST: u8 = 128;

/// Whether a kind has this encoding, which is so for those that are built in.
pub fn knows(api_version: &str, kind: &str) -> bool {
    messages::Message::of_kind(api_version, kind).is_some()
}
