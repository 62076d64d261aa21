//! What the faults of applications do to a packet or a request.

use std::collections::BTreeSet;
use std::sync::Arc;

use super::{Cluster, PacketPath, Sender};
use crate::faults::FaultId;
use crate::pod_faults::{Peers, PodEffect, PodFault, PodSet};
use addons::traffic::Obstacle;
use kernel::{Duration, Rng};
use objects::Uid;

#[derive(Clone, Debug, Default)]
pub(crate) struct PodFaults {
    pub active: Vec<(FaultId, Arc<PodFault>)>,
    /// Those that have struck a pod or a request.
    pub met: BTreeSet<FaultId>,
}

/// One end of a connection: its node, and its pod, as far as they are known.
#[derive(Clone, Copy)]
pub(super) struct End(pub Option<u32>, pub Option<Uid>);

impl End {
    pub fn of_sender(sender: Sender, node: Option<u32>) -> End {
        match sender {
            Sender::Pod(node, pod) => End(Some(node), Some(pod)),
            Sender::Outside => End(None, None),
            Sender::Host(_) | Sender::Unknown => End(node, None),
        }
    }

    fn is_in(self, pods: &PodSet, cluster: &Cluster<'_>) -> bool {
        let pod = self.0.zip(self.1).and_then(|(node, pod)| cluster.stored_pod(node, pod));
        pod.is_some_and(|pod| pods.has(pod.meta(), cluster.store))
    }

    fn is_among(self, peers: &Peers, cluster: &Cluster<'_>) -> bool {
        match peers {
            Peers::Anyone => true,
            Peers::Pods(pods) => self.is_in(pods, cluster),
            Peers::Nodes(nodes) => self.0.is_some_and(|node| nodes.contains(&node)),
        }
    }
}

/// Whether a packet between two ends passes from the pods to their peers, or back. A pod always reaches itself.
fn is_between((one, other): (End, End), pods: &PodSet, peers: &Peers, cluster: &Cluster<'_>) -> bool {
    let passes = |from: End, to: End| from.is_in(pods, cluster) && to.is_among(peers, cluster);
    one.1 != other.1 && (passes(one, other) || passes(other, one))
}

/// How a fault stops all packets between two ends, if it does.
fn find_obstacle(fault: &PodFault, ends: (End, End), cluster: &Cluster<'_>) -> Option<Obstacle> {
    match &fault.effect {
        PodEffect::Cut(peers) => is_between(ends, &fault.pods, peers, cluster).then_some(Obstacle::Link),
        PodEffect::Hang => is_between(ends, &fault.pods, &Peers::Anyone, cluster).then_some(Obstacle::Hang),
        _ => None,
    }
}

/// The part of a pod's requests that a fault answers with an error, and the status of that error.
fn find_error(fault: &PodFault, server: End, cluster: &Cluster<'_>) -> Option<(f64, u16)> {
    match fault.effect {
        PodEffect::Errors { share, status } => server.is_in(&fault.pods, cluster).then_some((share, status)),
        _ => None,
    }
}

impl PodFaults {
    pub(super) fn find_obstacle(&self, ends: (End, End), cluster: &Cluster<'_>) -> Option<Obstacle> {
        self.active.iter().find_map(|(_, fault)| find_obstacle(fault, ends, cluster))
    }

    pub(super) fn list_errors(&self, server: End, cluster: &Cluster<'_>) -> Vec<(f64, u16)> {
        self.active.iter().filter_map(|(_, fault)| find_error(fault, server, cluster)).collect()
    }

    /// The results of the faults for which `strike` has one.
    fn meet<T>(&mut self, mut strike: impl FnMut(&PodFault) -> Option<T>) -> Vec<T> {
        let struck = self.active.iter().filter_map(|(id, fault)| Some((*id, strike(fault)?)));
        struck.map(|(id, result)| (self.met.insert(id), result).1).collect()
    }
}

impl PacketPath {
    /// What the oldest fault of pods puts between two ends.
    pub(super) fn meet_obstacle(&mut self, ends: (End, End), cluster: &Cluster<'_>) -> Option<Obstacle> {
        self.pod_faults.meet(|fault| find_obstacle(fault, ends, cluster)).first().copied()
    }

    /// What slow or lossy links of pods add to an exchange, there and back.
    pub(super) fn delay_pods(
        &mut self,
        ends: (End, End),
        rng: impl FnOnce() -> Rng,
        cluster: &Cluster<'_>,
    ) -> Duration {
        let troubles = self.pod_faults.meet(|fault| match &fault.effect {
            PodEffect::Link(peers, trouble) => is_between(ends, &fault.pods, peers, cluster).then_some(*trouble),
            _ => None,
        });
        if troubles.is_empty() {
            return Duration::ZERO;
        }
        let mut rng = rng();
        troubles.iter().chain(&troubles).fold(Duration::ZERO, |sum, trouble| sum + trouble.delay(&mut rng))
    }

    /// The status with which a pod answers a request because of a fault.
    pub(super) fn draw_error(&mut self, server: End, rng: impl FnOnce() -> Rng, cluster: &Cluster<'_>) -> Option<u16> {
        let errors = self.pod_faults.meet(|fault| find_error(fault, server, cluster));
        let mut rng = (!errors.is_empty()).then(rng)?;
        errors.into_iter().find(|(share, _)| rng.unit() < *share).map(|(_, status)| status)
    }

    pub(super) fn lacks_dns(&mut self, client: End, cluster: &Cluster<'_>) -> bool {
        let failures = self.pod_faults.meet(|fault| match &fault.effect {
            PodEffect::NoDns | PodEffect::Hang | PodEffect::Cut(Peers::Anyone) => {
                client.is_in(&fault.pods, cluster).then_some(())
            }
            _ => None,
        });
        !failures.is_empty()
    }
}
