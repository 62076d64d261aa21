//! What users get of the inner crates, item by item, so that a new `pub` there is no promise.
//!
//! Add an item only if it is meant for users. Hidden modules are internals that were released, and so stay.

#![allow(deprecated, reason = "deprecated items stay exported")]

mod components;
mod shared;

pub use self::components::*;
pub use self::shared::*;
