//! The states that the objects of a run went through, in the stable form that snapshots store.
//!
//! * `recorder` – reads etcd's history between events.
//! * `object_trace` – the ordered trace that a script may ask for.
//!
//! The rest serves the comparison with snapshots of versions 1 and 2:
//!
//! * `object_states` – what counts as a state of an object; `histories` – the states of all objects.
//! * [`mask`] – hides generated names and other parts that depend on time or random numbers.

pub mod histories;
pub mod mask;
pub mod object_states;
mod object_trace;
mod recorder;

pub use histories::{History, ObjectHistories, Subject};
pub use object_trace::ChosenObjects;
pub use recorder::{Recorder, SETTLING};
