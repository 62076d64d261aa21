//! Swarm tests: random clusters, operations and faults. Invariants are checked during the run, and the cluster must
//! recover after the last fault.
//!
//! The seed determines everything. It draws a [`plan`]: a cluster, workloads, operations and faults. [`run`] executes
//! it while the [`invariants`] are checked ("always"), then ends all faults and waits until every workload has reached
//! its desired state ([`settled`], "eventually"). Events on the way are counted over many seeds ("sometimes").
//! [`shrink`] reduces a failing plan.

mod admission;
pub mod cluster;
mod containers;
pub mod draw;
mod failure;
mod fault;
pub mod faults;
mod forecasts;
mod histories;
pub mod invariants;
pub mod operations;
mod outcomes;
pub mod plan;
pub mod renewals;
pub mod report;
pub mod run;
pub mod settled;
mod shells;
pub mod shrink;
mod step;
pub mod workloads;

use simulation::session::Nanos;

pub use self::plan::{Choice, Plan};
pub use self::report::Summary;
pub use self::run::{Failure, Outcome, run, run_kept};

/// Default duration of operations and faults.
pub const LENGTH: Nanos = 180_000_000_000;

/// Settings that apply to all seeds.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Options {
    /// Duration of operations and faults. [ns]
    pub length: Nanos,
    /// The enabled kinds of steps.
    pub choice: Choice,
    /// Whether seeds are also compared with runs without fast paths: with each step of each lease [renewal](renewals),
    /// and with every script run.
    pub renewals: bool,
    pub profile: Option<GivenProfile>,
}

/// A latency profile that replaces the profile that each seed draws.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct GivenProfile {
    /// The value of `--profile`, quoted for a shell.
    pub argument: String,
    /// The name of a built-in profile, or the text of a file.
    pub value: String,
}

impl Options {
    pub fn draw_plan(&self, seed: u64) -> Plan {
        let mut plan = Plan::draw(seed, self.length, &self.choice);
        if let Some(profile) = &self.profile {
            plan.cluster["profile"] = profile.value.as_str().into();
        }
        plan
    }
}

impl Default for Options {
    fn default() -> Self {
        Options { length: LENGTH, choice: Choice::default(), renewals: false, profile: None }
    }
}
