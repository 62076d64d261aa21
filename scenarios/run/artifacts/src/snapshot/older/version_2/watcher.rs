//! Collects the states of all objects during a run. Its memory grows with the number of objects, not with the length of
//! the run.

use script::Run;
use simulation::history::Watcher;
use wavetank_engine::World;
use wavetank_engine::apiserver::change_note;
use wavetank_engine::objects::{Key, Kind};

use super::histories::HistoryBuilder;
use super::object_states::Seen;

#[derive(Clone, Debug)]
pub struct StateWatcher {
    histories: HistoryBuilder,
    /// One prefix for all kinds: written objects contain their kind, and a deletion is identified by its key.
    prefix: [(Kind, String); 1],
}

impl StateWatcher {
    /// Existing objects have no history until they change.
    pub fn start(world: &World) -> Box<dyn Watcher> {
        let prefix = [(Kind::Pod, "/registry/".to_owned())];
        let mut watcher = StateWatcher { histories: HistoryBuilder::default(), prefix };
        watcher.look(world, 0);
        watcher.histories.begin();
        Box::new(watcher)
    }

    /// `None` if the script has created no cluster.
    pub fn find_histories(run: &Run) -> Option<&HistoryBuilder> {
        let watcher = run.session.as_ref()?.recorder()?.watcher::<StateWatcher>();
        Some(&watcher.expect("the stored snapshot has prepared the run").histories)
    }
}

impl Watcher for StateWatcher {
    fn look(&mut self, world: &World, revision: u64) {
        for (_, Key { namespace, name }, object) in world.changes(revision, &self.prefix) {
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
    }

    fn script_ended(&mut self, world: &World) {
        self.histories.script_ended(world.now());
    }

    fn copy(&self) -> Box<dyn Watcher> {
        Box::new(self.clone())
    }
}
