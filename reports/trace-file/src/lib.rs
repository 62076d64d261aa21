//! The records of a trace as bytes, and back: [`jsonl`] is the file that users read, [`packed`] the compact form in
//! which a long run is kept.
//!
//! No run depends on this crate, and it opens no file.

pub mod jsonl;
pub mod packed;
