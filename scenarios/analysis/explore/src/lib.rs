//! Searches for the conditions under which an expectation of a script breaks, and for the smallest script that still
//! shows it.
//!
//! * [`search()`] – runs variants of a script, and counts which expectations break.
//! * `variants` – a variant is a script with another seed, order of events, or times of faults.
//! * `marks` – finds the faults of a run in the script's text; `faults` – what determines their times.
//! * `blame` – whether a failure counts although a fault was moved.
//! * [`shrink()`] – removes everything that a failure does not need; `reductions` – the ways to do so.
//! * `tokens`, `layout` – a script's text as tokens, and back; `texts` – the script with its modules.
//! * `attempt` – a single run; [`report`] – the result as text and JSON.
//! * [`controller`] – the search for faults that a real controller does not survive.

mod attempt;
mod blame;
pub mod controller;
#[cfg(test)]
mod fault_tests;
mod faults;
mod layout;
mod marks;
mod reductions;
pub mod report;
mod search;
mod shrink;
mod texts;
mod tokens;
mod variants;

pub use search::{Broken, Incident, PrepareError, Prepared, Search, prepare, search};
pub use shrink::{Smallest, shrink};
pub use texts::Texts;
