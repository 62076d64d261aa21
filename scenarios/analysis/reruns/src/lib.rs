//! Finds the steps of a script that cause a trouble, by running the script again without them.
//!
//! * `search` – which runs to make, and what they prove.
//! * `bench` – makes the runs, measures them, and counts their events.
//! * `steps` – groups the calls of a run into the steps that are left out.
//! * `answer` – the result; `text` – its words.

mod answer;
mod bench;
mod search;
mod steps;
mod text;

pub use answer::Answer;
pub use search::{Proof, Search};

/// The default limit on the events of all reruns together.
pub const MAX_EVENTS: u64 = 5_000_000;
