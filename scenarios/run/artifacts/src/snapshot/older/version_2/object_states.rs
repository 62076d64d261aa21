//! Reduces the writes of one object to the states it went through.
//!
//! * A pod is created, gets a node, runs, becomes ready, ends, is deleted. Writes during its deletion are left out.
//! * A node becomes ready or not, is cordoned or uncordoned. Any other object is created and deleted.
//! * A repeated state is recorded only if it is the last: how often a container in a crash loop restarts depends on the
//!   length of the run.

use std::borrow::Cow;

use serde_json::Value;
use wavetank_engine::kernel::Instant;
use wavetank_engine::trace::note::Change;

type State = Cow<'static, str>;

/// What a write contains of an object.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Seen<'a> {
    /// A pod was written.
    Pod {
        created: bool,
        phase: &'a str,
        node: &'a str,
        ready: bool,
        deleting: bool,
        failing: bool,
    },
    /// A node was written: status of its condition `Ready`, and whether it is schedulable.
    Node {
        created: bool,
        ready: &'a str,
        schedulable: bool,
    },
    Other {
        created: bool,
    },
}

impl<'a> Seen<'a> {
    /// Reads a record of the trace. Deletions are handled by `ObjectStates::end`.
    pub fn of(change: &'a Change) -> Self {
        match change {
            Change::Pod { created, state, node, .. } => Seen::Pod {
                created: *created,
                phase: state.phase.as_str(),
                node,
                ready: state.ready,
                deleting: state.deleting,
                failing: state.failing,
            },
            Change::Node { created, condition, schedulable } => {
                Seen::Node { created: *created, ready: condition.as_str(), schedulable: *schedulable }
            }
            Change::Workload { created, .. } => Seen::Other { created: *created },
            Change::Created => Seen::Other { created: true },
            Change::Modified | Change::Deleted => Seen::Other { created: false },
        }
    }

    /// Reads a line of a stored trace; `None` for a deletion.
    pub fn read(record: &'a Value) -> Option<Self> {
        let text = |field: &str| record[field].as_str().unwrap_or_default();
        let flag = |field: &str| record[field] == true;
        let created = match text("change") {
            "deleted" => return None,
            change => change == "created",
        };
        Some(if record["phase"].is_string() {
            Seen::Pod {
                created,
                phase: text("phase"),
                node: text("node"),
                ready: flag("ready"),
                deleting: flag("deleting"),
                failing: flag("failing"),
            }
        } else if record["condition"].is_string() {
            Seen::Node { created, ready: text("condition"), schedulable: flag("schedulable") }
        } else {
            Seen::Other { created }
        })
    }
}

/// An object from its creation to its deletion.
#[derive(Clone, Debug, Default)]
pub(super) struct ObjectStates {
    /// `Kind/namespace/name`.
    pub about: String,
    /// Its states, each with the instant at which it first appeared.
    states: Vec<(State, Instant)>,
    /// The current state, if the object has returned to an earlier one.
    back: Option<State>,
    /// When it was last written.
    at: Instant,
    phase: String,
    bound: bool,
    ready: bool,
    failing: bool,
    deleting: bool,
    cordoned: bool,
    node_ready: String,
}

impl ObjectStates {
    /// Starts with the first write that was observed; `about` is `Kind/namespace/name`.
    pub fn new(about: &str, seen: &Seen<'_>, at: Instant) -> Self {
        // Nodes that exist before the script are ready: the script starts when all are.
        let node_ready = if matches!(seen, Seen::Node { created: false, .. }) { "True" } else { "" };
        let mut object =
            ObjectStates { about: about.to_owned(), node_ready: node_ready.to_owned(), ..ObjectStates::default() };
        object.update(seen, at);
        object
    }

    /// Drops the states so far; the current one remains known.
    pub fn forget(&mut self) {
        (self.states, self.back) = (Vec::new(), None);
    }

    fn enters(&mut self, state: impl Into<State>) {
        let state = state.into();
        match self.states.iter().position(|(known, _)| *known == state) {
            Some(place) => self.back = (place + 1 < self.states.len()).then_some(state),
            None => {
                self.back = None;
                self.states.push((state, self.at));
            }
        }
    }

    /// Handles a write.
    pub fn update(&mut self, seen: &Seen<'_>, at: Instant) {
        self.at = at;
        match *seen {
            Seen::Pod { created, phase, node, ready, deleting, failing } => {
                if created {
                    self.enters("created");
                }
                if !node.is_empty() && !self.bound {
                    self.bound = true;
                    self.enters(format!("on {node}"));
                }
                if !self.deleting {
                    self.runs(phase, ready, failing);
                }
                if deleting && !self.deleting {
                    self.deleting = true;
                    self.enters(DELETING);
                }
            }
            Seen::Node { created, ready, schedulable } => self.serves(created, ready, schedulable),
            Seen::Other { created: true } => self.enters("created"),
            Seen::Other { created: false } => {}
        }
    }

    /// Handles the state of a pod's containers. Phase and readiness may change in one write or in two.
    fn runs(&mut self, phase: &str, ready: bool, failing: bool) {
        let over = phase == "Succeeded" || phase == "Failed";
        if phase != self.phase {
            if over && self.states.last().is_some_and(|(last, _)| last == "not ready") {
                self.states.pop();
            }
            if phase != "Pending" {
                self.enters(phase.to_owned());
            }
            self.phase = phase.to_owned();
        }
        if ready != self.ready && !over {
            self.enters(if ready { "ready" } else { "not ready" });
        }
        if failing && !self.failing {
            self.enters("failing");
        }
        (self.ready, self.failing) = (ready, failing);
    }

    /// Handles the state of a node. The transient NotReady of a new node is left out.
    fn serves(&mut self, created: bool, ready: &str, schedulable: bool) {
        if created {
            self.enters("created");
        }
        let first = self.node_ready.is_empty();
        if ready != self.node_ready && !(first && ready != "True") {
            self.enters(match ready {
                "True" => "ready",
                "False" => "not ready",
                _ => "unreachable",
            });
        }
        if schedulable == self.cordoned {
            self.cordoned = !schedulable;
            self.enters(if schedulable { "uncordoned" } else { "cordoned" });
        }
        ready.clone_into(&mut self.node_ready);
    }

    /// Handles the deletion. `being deleted` is dropped, because every deleted pod had that state, however briefly.
    pub fn end(&mut self, at: Instant) {
        self.at = at;
        self.states.retain(|(state, _)| state != DELETING);
        self.enters("deleted");
    }

    /// Its states, separated by commas, the current one last. Empty if nothing has changed.
    pub fn states(&self) -> String {
        let states: Vec<&str> =
            self.states.iter().map(|(state, _)| state).chain(&self.back).map(|state| &**state).collect();
        states.join(", ")
    }

    pub fn last_written(&self) -> Instant {
        self.at
    }

    /// The possible results of [`ObjectStates::states`] if the run had ended at some instant after `since`. An empty
    /// text means that the object would not have existed.
    pub fn cut_short(&self, since: Instant) -> Vec<String> {
        let sure = self.states.iter().take_while(|(_, at)| *at < since).count();
        let mut out = Vec::new();
        for length in sure..self.states.len() {
            let states: Vec<&str> = self.states.iter().take(length).map(|(state, _)| &**state).collect();
            out.push(states.join(", "));
            out.push([&states, &[DELETING][..]].concat().join(", "));
        }
        out
    }
}

/// Last state of a pod before its deletion.
const DELETING: &str = "being deleted";
