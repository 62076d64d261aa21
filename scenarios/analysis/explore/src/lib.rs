//! Searches for the conditions under which an expectation of a script breaks, and for the smallest script that still
//! shows it.
//!
//! * [`search()`] – runs variants of a script, and counts which expectations break.
//! * `variants` – a variant is a script with another seed, order of events, or times of faults.
//! * `faults` – finds the faults in a script.
//! * [`shrink()`] – removes everything that a failure does not need; `reductions` – the ways to do so.
//! * `tokens`, `layout` – a script's text as tokens, and back.
//! * `attempt` – a single run; [`report`] – the result as text and JSON.
//! * [`controller`] – the search for faults that a real controller does not survive.

mod attempt;
pub mod controller;
#[cfg(test)]
mod fault_tests;
mod faults;
mod layout;
mod reductions;
pub mod report;
mod search;
mod shrink;
mod tokens;
mod variants;

pub use search::{Broken, PrepareError, Prepared, Search, Stopped, prepare, search};
pub use shrink::{Smallest, shrink};
