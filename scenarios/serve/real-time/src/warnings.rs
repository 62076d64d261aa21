//! Passes on what a served cluster assumes: to its terminal at once, and as a warning with the next answer to a client.

use std::collections::BTreeSet;

use api::{Answer, ApiCall, ApiVerb};
use simulation::assumptions::{Added, Assumption, Assumptions};
use simulation::session::CallId;

pub(super) struct Warnings {
    /// Prints a line in the terminal.
    pub print: fn(&str),
    pub all: Assumptions,
    /// Those that no client has got yet.
    waiting: Vec<String>,
    /// Open requests whose responses have headers that clients show.
    carriers: BTreeSet<CallId>,
}

impl Warnings {
    /// `prepared`: the assumptions of the script that has made the cluster.
    pub fn new(prepared: &Assumptions) -> Self {
        let waiting = prepared.shown().map(line).collect();
        Warnings { print: |_| {}, all: prepared.clone(), waiting, carriers: BTreeSet::new() }
    }

    pub fn add(&mut self, assumption: Assumption) {
        let line = line(&assumption);
        match self.all.add(assumption) {
            Added::Known => {}
            // There is no summary that counts them later, so the terminal has all.
            Added::Counted => (self.print)(&line),
            Added::Shown => {
                (self.print)(&line);
                self.waiting.push(line);
            }
        }
    }

    pub fn asked(&mut self, id: CallId, call: &ApiCall) {
        if call.verb != ApiVerb::Watch && call.raw.is_none() && call.subresource.is_none() {
            self.carriers.insert(id);
        }
    }

    /// Adds the waiting warnings to an answer that can carry them. `None` is the end of a request.
    pub fn attach(&mut self, id: CallId, answer: Option<&mut Answer>) {
        if let (true, Some(Answer::Ok { warnings, .. })) = (self.carriers.remove(&id), answer) {
            warnings.append(&mut self.waiting);
        }
    }
}

fn line(assumption: &Assumption) -> String {
    format!("wavetank: {}", assumption.text())
}
