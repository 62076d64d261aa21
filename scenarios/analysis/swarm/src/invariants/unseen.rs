//! Records pods that no controller manager has ever observed: created and deleted before a watch event arrived.
//!
//! This is not a bug of the simulator. The controller that created such a pod keeps expecting it, because no watch
//! event will ever satisfy the expectation. After five minutes the expectation expires, but the controller still waits
//! until another event triggers it. Upstream behaves the same: ControllerExpectations in
//! pkg/controller/controller_utils.go are only lowered by informer events.

use std::collections::BTreeMap;

use wavetank_engine::World;
use wavetank_engine::kernel::Instant;
use wavetank_engine::objects::{Key, Kind, Uid};

use super::Stored;

/// A pod created by a controller.
struct Made {
    uid: Uid,
    owner: Uid,
    at: Instant,
}

/// Pods that were created and deleted unobserved. See the header of this file.
#[derive(Default)]
pub struct Unseen {
    /// Existing pods that are not yet in the cache of a leading controller manager.
    fresh: BTreeMap<Key, Made>,
    /// Creation times of the unobserved pods, by owner.
    deleted: BTreeMap<Uid, Vec<Instant>>,
}

impl Unseen {
    pub(super) fn stored(&mut self, change: &Stored<'_>, now: Instant) {
        if change.kind != Kind::Pod {
            return;
        }
        match (change.before, change.now) {
            (None, Some(pod)) => {
                if let Some(owner) = pod.meta().controller() {
                    let made = Made { uid: pod.meta().uid, owner: owner.uid, at: now };
                    self.fresh.insert(change.key.clone(), made);
                }
            }
            (_, None) => {
                if let Some(made) = self.fresh.remove(&change.key) {
                    self.deleted.entry(made.owner).or_default().push(made.at);
                }
            }
            _ => {}
        }
    }

    /// Removes pods that are in a cache by now.
    pub(super) fn check(&mut self, world: &World) {
        if self.fresh.is_empty() {
            return;
        }
        for manager in world.controller_managers().iter().filter(|manager| manager.leading()) {
            let pods = manager.caches().pods();
            self.fresh.retain(|key, made| pods.get(key).is_none_or(|pod| pod.meta().uid != made.uid));
        }
    }

    /// The number of an owner's unobserved pods that were created at `since` or later.
    pub fn count(&self, owner: Uid, since: Instant) -> usize {
        self.deleted.get(&owner).map_or(0, |pods| pods.iter().filter(|at| **at >= since).count())
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use simulation::session::{Overrides, Session};
    use wavetank_engine::objects::Object;

    use super::*;

    /// A cluster with a Deployment, and its pod as it is stored.
    fn pod() -> (Session, Arc<Object>) {
        let spec = serde_json::json!({"nodes": 1});
        let mut session = Session::create(&spec, &Overrides::default()).expect("a cluster");
        let line = "create deployment web --image=nginx:1.25";
        session.start_kubectl(line.split_whitespace().map(str::to_owned).collect(), None);
        session.run_until(5_000_000_000);
        let pod = session.world().objects(Kind::Pod).into_iter().find(|pod| &*pod.meta().namespace == "default");
        (session, pod.expect("a pod"))
    }

    #[test]
    fn a_pod_counts_only_if_it_went_before_it_was_seen() {
        let (session, pod) = pod();
        let world = session.world();
        let owner = pod.meta().controller().expect("an owner").uid;
        let created = Stored { kind: Kind::Pod, key: pod.key(), before: None, now: Some(&pod) };
        let removed = Stored { kind: Kind::Pod, key: pod.key(), before: Some(&pod), now: None };
        let mut unseen = Unseen::default();
        unseen.stored(&created, world.now());
        unseen.check(world);
        unseen.stored(&removed, world.now());
        assert_eq!(unseen.count(owner, Instant::START), 0, "it is in the controller manager's cache");
        unseen.stored(&created, world.now());
        unseen.stored(&removed, world.now());
        assert_eq!((unseen.count(owner, world.now()), unseen.count(Uid::default(), Instant::START)), (1, 0));
    }
}
