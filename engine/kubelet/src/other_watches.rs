//! The kubelet's watches beside the one on its pods: its Node, Services, RuntimeClasses and CSIDrivers, and each
//! ConfigMap and Secret that a pod on the node uses.
//!
//! No simulated pod depends on their events, so they are only counted, for the load on the API servers. They are opened
//! together with the watch on pods, and reopened after 5 to 10 minutes; the count is brought up to date by whatever
//! event the kubelet handles next.
//!
//! Models: kubernetes v1.36.2 pkg/kubelet/kubelet.go (NewMainKubelet), volume_host.go,
//! util/manager/watch_based_manager.go, pkg/api/v1/pod/util.go (VisitPodSecretNames, VisitPodConfigmapNames),
//! client-go tools/cache/reflector.go (defaultMinWatchTimeout).
//! Left out, with the assumption `field`: secrets of storage drivers.
//! Left out, in the limits as "also of immutable ones": that the watches of immutable objects are closed.

use k8s_openapi::api::core::v1 as api;

use super::Kubelet;
use super::state::{PodWorker, Stage};
use kernel::{Instant, hash_bytes};
use objects::{Kind, Pod};
use protocol::client::informer::watch_lifetime;
use protocol::setup::Setup;

/// Informers of every kubelet: Node, Service, RuntimeClass, CSIDriver.
const INFORMERS: u64 = 4;

#[derive(Clone, Debug, Default)]
pub(super) struct OtherWatches {
    /// Hashes of the watched ConfigMaps and Secrets, sorted.
    objects: Vec<u64>,
    /// Whether a pod has ended, so that some of `objects` may no longer be watched.
    outdated: bool,
    /// Time at which they are reopened. `None`: there is no connection.
    until: Option<Instant>,
    /// Number of times they were reopened, part of the key of the random stream.
    reopened: u64,
    /// Number of watches opened since the last call of [`Kubelet::take_opened_watches`].
    opened: u64,
}

impl OtherWatches {
    /// The connection broke: all watches ended.
    pub(super) fn broken(&mut self) {
        self.until = None;
    }

    /// Whether their time is over.
    #[inline]
    pub(super) fn are_over(&self, now: Instant) -> bool {
        self.until.is_some_and(|until| until <= now)
    }

    pub(super) fn pod_ended(&mut self) {
        self.outdated = true;
    }

    fn open_all(&mut self, name: &str, setup: &Setup, now: Instant) {
        self.reopened += 1;
        self.opened += INFORMERS + self.objects.len() as u64;
        self.until = Some(now + watch_lifetime(&mut setup.rng("kubelet", "watch-timeout", name, self.reopened)));
    }

    fn update<'a>(&mut self, pods: impl Iterator<Item = &'a PodWorker>) {
        if std::mem::take(&mut self.outdated) {
            self.objects.clear();
            for worker in pods.filter(|worker| worker.stage < Stage::Terminated) {
                hashes(worker.pod(), &mut |object| self.objects.push(object));
            }
            self.objects.sort_unstable();
            self.objects.dedup();
        }
    }
}

impl Kubelet {
    /// The watch on pods is open, and the others with it.
    pub(super) fn open_other_watches(&mut self, setup: &Setup, now: Instant) {
        self.other_watches.update(self.pods.values());
        self.other_watches.open_all(&self.name, setup, now);
    }

    /// Reopens them if their time is over.
    pub(super) fn mind_other_watches(&mut self, setup: &Setup, now: Instant) {
        if self.other_watches.are_over(now) {
            self.open_other_watches(setup, now);
        }
    }

    /// A new pod: watches the objects that no other pod on the node uses.
    pub(super) fn watch_objects_of(&mut self, pod: &Pod) {
        self.other_watches.update(self.pods.values());
        let watches = &mut self.other_watches;
        hashes(pod, &mut |object| {
            if let Err(place) = watches.objects.binary_search(&object) {
                watches.objects.insert(place, object);
                watches.opened += u64::from(watches.until.is_some());
            }
        });
    }

    /// Number of watches opened since the last call, except for those on pods.
    pub fn take_opened_watches(&mut self) -> u64 {
        std::mem::take(&mut self.other_watches.opened)
    }
}

/// A hash of each ConfigMap and Secret that a pod uses.
fn hashes(pod: &Pod, found: &mut dyn FnMut(u64)) {
    let namespace = hash_bytes(pod.meta.namespace.as_bytes()).rotate_left(1);
    visit(&pod.spec.api, &mut |kind, name| {
        let hash = hash_bytes(name.as_bytes()) ^ namespace;
        found(if kind == Kind::Secret { !hash } else { hash });
    });
}

/// Calls `found` with each ConfigMap and Secret that a pod uses.
pub fn visit(spec: &api::PodSpec, found: &mut dyn FnMut(Kind, &str)) {
    spec.image_pull_secrets.iter().flatten().for_each(|secret| found(Kind::Secret, &secret.name));
    for volume in spec.volumes.iter().flatten() {
        volume.config_map.iter().for_each(|source| found(Kind::ConfigMap, &source.name));
        let secret = volume.secret.as_ref().and_then(|source| source.secret_name.as_deref());
        secret.into_iter().for_each(|name| found(Kind::Secret, name));
        for source in volume.projected.iter().flat_map(|all| all.sources.iter().flatten()) {
            source.config_map.iter().for_each(|source| found(Kind::ConfigMap, &source.name));
            source.secret.iter().for_each(|source| found(Kind::Secret, &source.name));
        }
    }
    for container in spec.init_containers.iter().flatten().chain(&spec.containers) {
        for source in container.env_from.iter().flatten() {
            source.config_map_ref.iter().for_each(|source| found(Kind::ConfigMap, &source.name));
            source.secret_ref.iter().for_each(|source| found(Kind::Secret, &source.name));
        }
        for value in container.env.iter().flatten().filter_map(|variable| variable.value_from.as_ref()) {
            value.config_map_key_ref.iter().for_each(|source| found(Kind::ConfigMap, &source.name));
            value.secret_key_ref.iter().for_each(|source| found(Kind::Secret, &source.name));
        }
    }
}
