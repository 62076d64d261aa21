//! What Kubernetes' and etcd's programs take from Go's libraries, with Go's error texts: durations, numbers, quoted
//! strings, flags.
//!
//! Modules are named after the Go packages whose functions they have.

pub mod humanize;
pub mod pflag;
pub mod shellescape;
pub mod strconv;
pub mod time;
