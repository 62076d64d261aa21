//! What users get of the inner crates, item by item, so that a new `pub` there is no promise.
//!
//! Add an item only if it is meant for users. Hidden modules are internals that were released, and so stay.

#![allow(deprecated, reason = "deprecated items stay exported")]

mod analysis;
mod clients;
mod run;

pub use self::analysis::*;
pub use self::clients::*;
pub use self::run::*;
