//! What a run records of its objects for a snapshot.
//!
//! * `recorder` – reads etcd's history between events.
//! * `object_trace` – the ordered trace that a script may ask for.

mod object_trace;
mod recorder;

pub use object_trace::ChosenObjects;
pub use recorder::{Recorder, SETTLING, StartWatcher, Watcher};
