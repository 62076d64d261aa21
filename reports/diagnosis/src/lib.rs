//! Follows what an object waits for: from a Deployment without ready pods, to its pod, to the ConfigMap that is missing.
//!
//! An object's status decides whether the object is unwell, with one test for each kind. An Event only adds words. The
//! chain then goes along owners, references and selectors, and ends at a missing object, a field or a fault.
//!
//! * `moment` – a cluster at one instant, and the question; `evidence` – what a run records beside its objects.
//! * `link` – the answer; `words` – fields and messages in its sentences.
//! * `walk` – chooses the test for a kind, and has the steps that all kinds share.
//! * `workloads`, `pods`, `services`, `volumes`, `nodes`, `deletions` – the tests.
//! * `containers`, `scheduling`, `refusals`, `requests` – what the kubelet, the scheduler, the API server and the
//!   network have against a pod.

mod containers;
mod deletions;
pub mod evidence;
mod link;
mod moment;
mod nodes;
mod pods;
mod refusals;
mod requests;
mod scheduling;
mod services;
mod volumes;
mod walk;
mod words;
mod workloads;

pub use self::link::{Link, Problem, Wording, name_object};
pub use self::moment::{Event, Moment, Outage, Part, Source};

/// An instant since the start of the script. [ns]
pub type Nanos = u64;
