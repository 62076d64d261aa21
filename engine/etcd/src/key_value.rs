//! The forms in which a store keeps the versions of keys, and in which members share them.

use std::sync::{Arc, OnceLock};

use kernel::Duration;

/// A shared key.
pub type Key = Arc<str>;

/// A lease id; etcdctl prints it in hexadecimal.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Default, Hash)]
pub struct LeaseId(pub i64);

impl LeaseId {
    pub const NONE: LeaseId = LeaseId(0);
}

/// A key with its value at some revision. Revisions are main revisions: Kubernetes' resourceVersion is `mod_revision`.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct KeyValue<V> {
    pub key: Key,
    /// Revision of the creation.
    pub create_revision: u64,
    /// Revision of the last put.
    pub mod_revision: u64,
    /// Number of puts since the creation.
    pub version: u64,
    /// The attached lease; 0 is none.
    pub lease: LeaseId,
    pub value: V,
}

pub(super) type Lines<V> = Arc<[Line<V>]>;

/// A change in the archive.
#[derive(Clone, Debug)]
pub(super) struct Line<V> {
    pub(super) key: Key,
    pub(super) revision: u64,
    pub(super) sub_revision: u32,
    /// That of the replaced version.
    pub(super) old_sub_revision: u32,
    pub(super) change: Change<V>,
}

#[derive(Clone, Debug)]
pub(super) enum Change<V> {
    Created,
    Replaced(Arc<KeyValue<V>>),
    Deleted(Arc<KeyValue<V>>),
    /// The replaced version follows from the new one.
    Changed {
        difference: u64,
        /// Its age. [revisions]
        age: u32,
        /// Size of its value. [bytes]
        size: u16,
        /// Size of its record besides key and value. [bytes]
        frame: u8,
    },
}

/// What the first member has made of a write. The others take it instead of keeping their own.
#[derive(Clone, Debug)]
pub struct SharedWrite<V> {
    pub(super) value: OnceLock<Arc<KeyValue<V>>>,
    /// The time to apply a write beside the log, which is far less than that of its fsync.
    pub(super) applying: OnceLock<Duration>,
    pub(super) archived: OnceLock<Lines<V>>,
}

impl<V> Default for SharedWrite<V> {
    fn default() -> Self {
        SharedWrite { value: OnceLock::new(), applying: OnceLock::new(), archived: OnceLock::new() }
    }
}
