//! The trace of a run: records with an id, a virtual time, the component, the object, and the record that caused them;
//! and a fingerprint over all of them. The crate `trace-file` writes and reads records.

mod fingerprint;
pub mod note;
pub mod tracer;

pub use fingerprint::Fingerprint;
pub use note::{Note, What};
pub use tracer::{Record, Trace, TraceLevel};
