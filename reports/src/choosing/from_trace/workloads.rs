//! The workloads of a run, and the one that each pod belongs to.
//!
//! A pod's workload is found by its name, as controllers derive it from theirs: `web-6c9d8f7b54-x2k9q` belongs to the
//! ReplicaSet `web-6c9d8f7b54`, that to the Deployment `web`; `db-0` to the StatefulSet `db`.
//!
//! A workload gets a number with its first new pod. The number decides its colour, so that it has the same one in all
//! charts of a run. A pod without a workload counts as one. System pods have no number.

use std::collections::BTreeMap;

use objects::{Key, Kind};

/// Kinds of workloads.
const KINDS: [Kind; 5] = [Kind::Deployment, Kind::ReplicaSet, Kind::StatefulSet, Kind::DaemonSet, Kind::Job];
/// How the names of system namespaces begin.
pub(crate) const SYSTEM: &str = "kube-";
/// The namespace of the ingress controller that courses install with one command, and the prefix of its other objects.
pub(crate) const INGRESS_ADD_ON: &str = "ingress-nginx";

#[derive(Default)]
pub(crate) struct Workloads {
    /// In the order of their first write.
    known: Vec<(Kind, Key)>,
    places: BTreeMap<(Kind, Key), usize>,
    /// By workload, or by pod if it has none.
    numbers: BTreeMap<(Kind, Key), usize>,
}

impl Workloads {
    /// Handles a write of an object; returns the place of the workload. A ReplicaSet of a Deployment is none.
    pub fn written(&mut self, kind: Kind, key: &Key) -> Option<usize> {
        if !KINDS.contains(&kind) {
            return None;
        }
        if let Some(place) = self.places.get(&(kind, key.clone())) {
            return Some(*place);
        }
        if kind == Kind::ReplicaSet && self.deployment(key).is_some() {
            return None;
        }
        self.places.insert((kind, key.clone()), self.known.len());
        self.known.push((kind, key.clone()));
        Some(self.known.len() - 1)
    }

    /// The Deployment of a ReplicaSet.
    fn deployment(&self, set: &Key) -> Option<usize> {
        let (name, _) = set.name.rsplit_once('-')?;
        self.places.get(&(Kind::Deployment, Key::new(&set.namespace, name))).copied()
    }

    /// The place of a pod's workload.
    pub fn of_pod(&self, pod: &Key) -> Option<usize> {
        let (name, _) = pod.name.rsplit_once('-')?;
        let owner = Key::new(&pod.namespace, name);
        let direct = |kind| self.places.get(&(kind, owner.clone())).copied();

        // In a saved cluster, a ReplicaSet may have been written before its Deployment.
        let of_set = || self.deployment(&owner).or_else(|| direct(Kind::ReplicaSet));
        [Kind::StatefulSet, Kind::DaemonSet, Kind::Job].into_iter().find_map(direct).or_else(of_set)
    }

    pub fn get(&self, place: usize) -> Option<&(Kind, Key)> {
        self.known.get(place)
    }

    /// Gives the workload of a new pod its number, unless it has one.
    pub fn pod_created(&mut self, pod: &Key) {
        if pod.namespace.starts_with(SYSTEM) {
            return;
        }
        let workload = self.of_pod(pod).and_then(|place| self.get(place)).cloned();
        let next = self.numbers.len();
        self.numbers.entry(workload.unwrap_or((Kind::Pod, pod.clone()))).or_insert(next);
    }

    /// The number of a workload; `None` if it had no new pod.
    pub fn number(&self, place: usize) -> Option<usize> {
        self.numbers.get(self.get(place)?).copied()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pods_belong_to_the_workload_of_that_whole_name() {
        let mut workloads = Workloads::default();
        let key = |name: &str| Key::new("default", name);
        let web = workloads.written(Kind::Deployment, &key("web"));
        assert_eq!(workloads.written(Kind::ReplicaSet, &key("web-6c9d8f7b54")), None);
        let api = workloads.written(Kind::Deployment, &key("web-api"));
        let db = workloads.written(Kind::StatefulSet, &key("db"));
        assert_eq!(workloads.of_pod(&key("web-6c9d8f7b54-x2k9q")), web);
        assert_eq!(workloads.of_pod(&key("web-api-6c9d8f7b54-x2k9q")), api);
        assert_eq!((workloads.of_pod(&key("db-0")), workloads.of_pod(&key("db"))), (db, None));

        let cache = workloads.written(Kind::StatefulSet, &key("web-cache"));
        assert_eq!((workloads.of_pod(&key("web-cache-0")), workloads.of_pod(&key("web-debug"))), (cache, None));
    }

    #[test]
    fn a_workload_has_its_number_from_its_first_pod_on() {
        let mut workloads = Workloads::default();
        let key = |name: &str| Key::new("default", name);
        let idle = workloads.written(Kind::StatefulSet, &key("idle")).unwrap();
        let db = workloads.written(Kind::StatefulSet, &key("db")).unwrap();
        let later = workloads.written(Kind::StatefulSet, &key("later")).unwrap();
        for pod in [Key::new("kube-system", "etcd"), key("db-0"), key("alone"), key("db-1"), key("later-0")] {
            workloads.pod_created(&pod);
        }
        assert_eq!([idle, db, later].map(|place| workloads.number(place)), [None, Some(0), Some(2)]);
    }
}
