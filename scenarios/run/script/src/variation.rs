//! What `explore` changes in a run besides the text of the script, and what it learns of the script's calls.

use std::collections::BTreeMap;

use rhai::Dynamic;
use simulation::session::Nanos;

use crate::errors::Place;
use crate::experiment::Site;

/// A run with a variation fills a [`CallRecord`].
#[derive(Clone, Debug, Default)]
pub struct Variation {
    /// Texts that take the place of modules, by the names of their files.
    pub modules: BTreeMap<String, String>,
    pub pause: Option<Pause>,
}

/// Time for the cluster to recover. The script stands still, and all that it has planned comes that much later.
#[derive(Clone, Copy, Debug)]
pub struct Pause {
    /// The number of disturbances before the pause.
    pub after: usize,
    pub length: Nanos,
}

/// What a script has called, apart from the calls in the conditions of its waits and rules.
#[derive(Clone, Debug, Default)]
pub struct CallRecord {
    /// The texts of the script and its modules, by the names of their files.
    pub texts: BTreeMap<String, String>,
    /// When each place has called a function of wavetank for the first time.
    pub first_calls: BTreeMap<Site, Nanos>,
    /// In the order in which they took place.
    pub disturbances: Vec<Disturbance>,
    /// The results of the expectations that are no rules, in order.
    pub results: Vec<CheckResult>,
    /// The length of the [`Pause`], once it has begun.
    pub(crate) paused: Nanos,
}

/// Something that has broken the cluster, repaired it, or changed what runs in it.
#[derive(Clone, Debug)]
pub struct Disturbance {
    /// `None` if no call did it: `during` and `chaos` end their faults, and `chaos` starts them.
    pub place: Option<Place>,
    pub function: &'static str,
    pub role: Role,
    /// The first argument of a fault or a repair, if that is a text.
    pub target: Option<String>,
    /// Whether it is a fault that does not end by itself, and that no later call has ended.
    pub needs_repair: bool,
    pub(crate) handle: Option<Dynamic>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Role {
    Fault,
    Repair,
    /// A command that changes or deletes what exists, or drains a node.
    Command,
}

#[derive(Clone, Debug)]
pub struct CheckResult {
    pub place: Place,
    pub held: bool,
    /// The number of disturbances before the result.
    pub after: usize,
    /// Whether a closure of `at` or `during` has checked it.
    pub is_scheduled: bool,
}

impl Disturbance {
    pub(crate) fn new(function: &'static str, role: Role) -> Self {
        Disturbance { place: None, function, role, target: None, needs_repair: false, handle: None }
    }
}
