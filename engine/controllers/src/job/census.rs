//! Finds the pods that a sync of a Job has to read, and counts them once for the sync.
//!
//! A pod that has succeeded and was counted has no part in later syncs. A large Job has thousands of such pods.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use k8s_openapi::api::batch::v1::Job;
use objects::{Key, Object, Phase, Pod, Resource, Uid};
use protocol::client::Store;

use super::TRACKING;

/// The pods of a Job with fewer pods are all read at each sync, which is quicker than keeping a list.
const MIN_PODS_FOR_LIST: usize = 32;

/// For each large Job, the pods that may matter to its next sync.
#[derive(Clone, Debug, Default)]
pub(super) struct OpenPods(BTreeMap<Key, PodList>);

#[derive(Clone, Debug)]
struct PodList {
    job: Uid,
    pods: BTreeSet<Key>,
}

/// The counts for a sync that require a pass over all pods.
#[derive(Clone, Debug, Default)]
pub(super) struct Census {
    /// For each pod, whether it has neither terminated nor is being deleted.
    pub is_active: Vec<bool>,
    pub ready: i32,
    pub terminating: i32,
}

fn is_settled(pod: &Object, job: &Resource<Job>) -> bool {
    pod.as_pod().is_some_and(|pod| {
        pod.status.phase == Phase::Succeeded
            && !pod.meta.has_finalizer(TRACKING)
            && job.compiled.selector.matches(&pod.meta.labels)
    })
}

impl OpenPods {
    /// Any change may make a pod matter again.
    pub fn note_change(&mut self, pod: &Pod) {
        if !self.0.is_empty()
            && let Some(owner) = pod.meta.controller()
            && let Some(list) = self.0.get_mut(&Key { namespace: pod.meta.namespace.clone(), name: owner.name.clone() })
        {
            list.pods.insert(pod.meta.key());
        }
    }

    pub fn forget_job(&mut self, job: &Key) {
        self.0.remove(job);
    }

    /// The pods that a Job controls, in key order, without those that are settled.
    pub fn list_pods<'a>(&mut self, key: &Key, job: &Resource<Job>, store: &'a Store) -> Vec<&'a Arc<Object>> {
        let uid = job.meta.uid;
        let Some(list) = self.0.get_mut(key).filter(|list| list.job == uid) else {
            let mut pods = Vec::from_iter(store.controlled_by(uid));
            let is_large = pods.len() >= MIN_PODS_FOR_LIST;
            pods.retain(|pod| !is_settled(pod, job));
            if is_large {
                self.0.insert(key.clone(), PodList { job: uid, pods: pods.iter().map(|pod| pod.key()).collect() });
            }
            return pods;
        };

        let is_own = |pod: &Object| pod.meta().controller().is_some_and(|owner| owner.uid == uid);
        let mut pods = Vec::with_capacity(list.pods.len());
        list.pods.retain(|key| {
            let open = store.get(key).filter(|pod| is_own(pod) && !is_settled(pod, job));
            pods.extend(open);
            open.is_some()
        });
        pods
    }
}

impl Census {
    pub fn count_pods(pods: &[&Pod]) -> Self {
        let mut census = Census::default();
        for pod in pods {
            let is_active = pod.active();
            census.is_active.push(is_active);
            census.ready += i32::from(is_active && pod.ready());
            census.terminating += i32::from(pod.meta.deleting() && !pod.status.phase.terminal());
        }
        census
    }
}
