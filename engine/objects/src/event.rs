//! The Event objects of the API (`core/v1`). The simulation's own events are in other files.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/api/core/v1/types.go (Event). One object serves both API groups;
//! events of the newer recorder have an `event_time` and an action.

use super::kind::Kind;
use super::meta::{Name, ObjectMeta, Uid};
use super::text::Text;
use kernel::Instant;

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Hash)]
#[allow(missing_docs)]
pub enum EventType {
    Normal,
    Warning,
}

impl EventType {
    pub fn as_str(self) -> &'static str {
        match self {
            EventType::Normal => "Normal",
            EventType::Warning => "Warning",
        }
    }
}

/// A reference to the object that an event is about.
#[derive(Clone, PartialEq, Debug)]
pub struct ObjectReference {
    pub kind: Kind,
    /// Empty for cluster-scoped kinds.
    pub namespace: Name,
    pub name: Name,
    pub uid: Uid,
    /// The version that the component had seen; 0 for none.
    pub resource_version: u64,
    /// `spec.containers{nginx}`.
    pub field_path: Option<Name>,
}

#[derive(Clone, PartialEq, Debug)]
pub struct EventObject {
    pub meta: ObjectMeta,
    /// `involvedObject`, or `regarding` in `events.k8s.io`.
    pub regarding: ObjectReference,
    pub kind: EventType,
    /// Machine-readable reason in CamelCase.
    pub reason: Text,
    /// Human-readable message.
    pub message: Name,
    /// The reporting component.
    pub component: Text,
    /// The component's node; empty for the control plane.
    pub host: Name,
    /// `firstTimestamp`; `None` for events of the newer recorder.
    pub first: Option<Instant>,
    /// `lastTimestamp`
    pub last: Option<Instant>,
    pub count: i32,
    /// `eventTime` of the newer recorder.
    pub event_time: Option<Instant>,
    /// `action` of the newer recorder. In a box, because an Event is the largest object and sets the size of all.
    pub action: Option<Box<Text>>,
    /// `reportingInstance`; empty for the older recorder's control-plane events.
    pub instance: Name,
}
