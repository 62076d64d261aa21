//! Follows the writes of objects during a run.
//!
//! It reads etcd's history between two events, as a watch would, and changes nothing in the run.

use std::any::Any;
use std::fmt::Debug;

use wavetank_engine::World;

use super::object_trace::{ChosenObjects, ObjectTrace};
use crate::duration::Nanos;

/// How long the cluster continues after the script: a pod's grace period and some seconds. [ns]
pub const SETTLING: Nanos = 40_000_000_000;

#[derive(Clone, Debug)]
pub struct Recorder {
    traces: Vec<ObjectTrace>,
    watcher: Option<Box<dyn Watcher>>,
    /// Last revision that was read.
    revision: u64,
    has_script_ended: bool,
}

/// Lets the caller of a run see every write before a compaction can remove it from etcd's history.
pub trait Watcher: Any + Debug + Send + Sync {
    /// Reads what was written after `revision`.
    fn look(&mut self, world: &World, revision: u64);

    /// Only pending work follows.
    fn script_ended(&mut self, world: &World);

    /// For a copy of the session.
    fn copy(&self) -> Box<dyn Watcher>;
}

/// Creates a watcher when the cluster is ready for the script.
pub type StartWatcher = fn(&World) -> Box<dyn Watcher>;

impl Clone for Box<dyn Watcher> {
    fn clone(&self) -> Self {
        self.copy()
    }
}

impl Recorder {
    pub(crate) fn new(world: &World, start_watcher: Option<StartWatcher>) -> Self {
        let watcher = start_watcher.map(|start| start(world));
        Recorder { traces: Vec::new(), watcher, revision: world.revision(), has_script_ended: false }
    }

    /// Reads the changes of a new cluster from now on.
    pub(crate) fn go_on_in(&mut self, world: &World) {
        self.revision = world.revision();
    }

    /// Reads what was written since the last call.
    pub(crate) fn look(&mut self, world: &World) {
        let revision = world.revision();
        if revision <= self.revision {
            return;
        }
        if let Some(watcher) = &mut self.watcher {
            watcher.look(world, self.revision);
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
    pub(crate) fn script_ended(&mut self, world: &World) -> bool {
        if std::mem::replace(&mut self.has_script_ended, true) {
            return false;
        }
        if let Some(watcher) = &mut self.watcher {
            watcher.script_ended(world);
        }
        true
    }

    /// The run's watcher, if it has one of this type.
    pub fn watcher<T: Watcher>(&self) -> Option<&T> {
        let watcher: &dyn Any = self.watcher.as_deref()?;
        watcher.downcast_ref()
    }
}
