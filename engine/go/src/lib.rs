//! What Kubernetes' and etcd's programs take from Go's libraries, with Go's error texts: durations, numbers, quoted
//! strings, flags, YAML.
//!
//! Modules are named after the Go packages whose functions they have. [`nesting`] and [`size`] are wavetank's own
//! limits for what is read.

pub mod humanize;
pub mod json;
pub mod nesting;
pub mod pflag;
pub mod shellescape;
pub mod size;
pub mod strconv;
pub mod time;
pub mod yaml;
