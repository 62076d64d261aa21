//! Step 1: what a run has recorded, as values. Nothing here chooses what a figure shows.
//!
//! * [`account`] – what happened in a run, over time and with reasons. All other reports take their numbers from it.
//! * `events` – the Events of each object.
//! * `history` – every version of every object, and the table that follows pods through a trace.

pub mod account;
pub(crate) mod events;
pub mod history;
