//! Data shared by the components: the crate `protocol`, with the formats of `trace-file` in [`trace`].

pub use ::protocol::*;

/// The records of a run, and the formats in which they are stored.
pub mod trace {
    pub use ::protocol::trace::*;
    pub use trace_file::{jsonl, packed};
}
