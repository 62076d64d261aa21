//! Records the states of objects during a run.
//!
//! It reads etcd's history between two events, as a watch would. It changes nothing in the run, and its memory grows
//! with the number of objects, not with the length of the run, unless the script asks for a trace.

use wavetank_engine::World;
use wavetank_engine::apiserver::change_note;
use wavetank_engine::objects::{Key, Kind};

use super::histories::{HistoryBuilder, ObjectHistories};
use super::object_states::Seen;
use super::object_trace::{ChosenObjects, ObjectTrace};
use crate::duration::Nanos;

/// How long the cluster continues after the script: a pod's grace period and some seconds. [ns]
pub const SETTLING: Nanos = 40_000_000_000;

#[derive(Clone, Debug)]
pub struct Recorder {
    histories: HistoryBuilder,
    traces: Vec<ObjectTrace>,
    /// Last revision that was read.
    revision: u64,
    /// One prefix for all kinds: written objects contain their kind, and a deletion is identified by its key.
    prefix: [(Kind, String); 1],
}

impl Recorder {
    /// Reads the changes of a new cluster from now on.
    pub(crate) fn go_on_in(&mut self, world: &World) {
        self.revision = world.revision();
    }

    /// Starts recording. Existing objects have no history until they change.
    pub fn new(world: &World) -> Self {
        let prefix = [(Kind::Pod, "/registry/".to_owned())];
        let mut recorder = Recorder { histories: HistoryBuilder::default(), traces: Vec::new(), revision: 0, prefix };
        recorder.look(world);
        recorder.histories.begin();
        recorder
    }

    /// Reads what was written since the last call.
    pub fn look(&mut self, world: &World) {
        let revision = world.revision();
        if revision <= self.revision {
            return;
        }
        for (_, Key { namespace, name }, object) in world.changes(self.revision, &self.prefix) {
            let id = format!("{namespace}/{name}");
            match object {
                None => self.histories.deleted(&id, world.now()),
                Some(object) => {
                    let key = object.meta().key();
                    let change = change_note(!self.histories.knows(&id), &Some(object.clone()), &object);
                    let about = format!("{}/{}/{}", object.kind().name(), key.namespace, key.name);
                    self.histories.written(&id, &about, &Seen::of(&change), world.now());
                }
            }
        }
        for trace in &mut self.traces {
            world.each_change(self.revision, &mut |path, object| trace.changed(path, object));
        }
        self.revision = revision;
    }

    /// Starts a trace, and returns its index.
    pub(crate) fn start_trace(&mut self, chosen: ChosenObjects, world: &World) -> usize {
        self.traces.push(ObjectTrace::new(chosen, world));
        self.traces.len() - 1
    }

    /// The lines of a trace so far.
    pub fn trace(&self, index: usize) -> &str {
        &self.traces[index].text
    }

    /// Called at the end of the script. Pending work may still finish: whether it does so just before or just after the
    /// end is random. False if it was called before.
    pub fn script_ended(&mut self, world: &World) -> bool {
        self.histories.script_ended(world.now())
    }

    /// Completes the histories of an old run, which stop at the end of its script.
    pub fn complete(&self, old: &mut ObjectHistories) {
        self.histories.complete(old);
    }

    /// The histories so far.
    pub fn histories(&self) -> ObjectHistories {
        self.histories.collected()
    }
}
