//! The simulation kernel: virtual time, event queue, random streams, latencies, network links and the handlers' `Out`.
//!
//! Independent of Kubernetes. Components request messages and timers through [`Out`]; the event loop applies them.

mod chacha;
pub mod latency;
pub mod maps;
pub mod network;
pub mod open;
pub mod out;
pub mod payload;
pub mod queue;
pub mod random;
pub mod sharing;
pub mod sort;
pub mod spread;
pub mod time;

pub use latency::Latency;
pub use maps::{Lookup, SortedMap};
pub use network::{Endpoint, Network, Trouble};
pub use open::Open;
pub use out::{Action, Out};
pub use payload::Payload;
pub use queue::Queue;
pub use random::{Rng, Seed, hash_bytes, hash_words};
pub use spread::Spread;
pub use time::{Duration, Instant};
