//! Custom controllers defined by scripts: their events, and messages from script functions to their author.

pub mod spec;

pub use spec::{CustomProcess, CustomSpec, Program, Watched};

use crate::request::Delivery;
use crate::scripted::ScriptError;
use kernel::Instant;
use objects::{Key, Kind, Text};

/// The object that is reconciled; it may not exist.
pub type Item = (Kind, Key);

/// An event of a custom controller.
#[derive(Clone, Debug)]
pub enum CustomEvent {
    Start,
    /// A reply or watch event from the API server.
    Delivery(Delivery),
    /// The next step of the leader election is due.
    Elect,
    /// A key may be due to be added to the queue.
    Requeue(Box<Item>),
    /// Time to add all keys to the queue.
    Resync,
    /// The event recorder may retry.
    RetryEvents,
    /// Time to reopen a watch that ended.
    Rewatch(Kind),
    Exit,
}

/// A message from a script's function to its author.
#[derive(Clone, PartialEq, Debug)]
pub struct ScriptMessage {
    pub at: Instant,
    /// The function: `controller/auto-delete`, `scheduler plugin gpu-first`.
    pub by: Text,
    pub what: MessageKind,
}

#[derive(Clone, PartialEq, Debug)]
pub enum MessageKind {
    /// A printed line.
    Line(Text),
    /// The function failed. Each place in the script is reported once.
    Failed(Text, ScriptError),
}
