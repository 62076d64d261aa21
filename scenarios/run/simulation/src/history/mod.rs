//! The states that the objects of a run went through, in the stable form that snapshots store.
//!
//! * `recorder` – reads etcd's history between events.
//! * `object_states` – what counts as a state of an object; `histories` – the states of all objects.
//! * [`mask`] – hides generated names and other parts that depend on time or random numbers.

pub mod histories;
pub mod mask;
pub mod object_states;
mod recorder;

pub use histories::{History, ObjectHistories, Subject};
pub use recorder::{Recorder, SETTLING};
