//! The part of all new connections to a pod that would be lost on the way, if each node had the same number of clients.
//!
//! It asks what [`PacketPath::deliver`] asks for one packet, but fills no table and reports no assumption.

use addons::traffic::Obstacle;
use addons::traffic::results::LossCause;
use container::Protocol;
use objects::Kind;

use super::pod_faults::End;
use super::{Cluster, FirstPacket, Out, PacketPath, Receiver, Sender};

impl PacketPath {
    /// The main cause of the losses, and a part above 0 and up to 1. `None` if nothing is lost.
    pub fn find_lost_part(&self, to: Receiver, cluster: &Cluster<'_>) -> Option<(LossCause, f64)> {
        let packet = FirstPacket { sender: Sender::Unknown, node: None, protocol: Protocol::Tcp };
        if cluster.store.has_objects(Kind::NetworkPolicy) && !cluster.allows_to_pod(packet, to, &mut Out::default()) {
            return Some((LossCause::Path(Obstacle::Policy), 1.0));
        }
        if !self.is_disturbed && self.pod_faults.active.is_empty() && cluster.links.is_healthy() {
            return None;
        }

        let server = End(Some(to.node), Some(to.pod));
        let mut clients = 0;
        let mut obstacles = Vec::new();
        for node in (0..cluster.kubelets.len() as u32).filter(|node| cluster.health.has_power(*node)) {
            clients += 1;
            if let Err(obstacle) = self.cross(Some(node), to.node, to.address, cluster) {
                obstacles.push(obstacle);
            } else if let Some(obstacle) = self.pod_faults.find_obstacle((End(Some(node), None), server), cluster) {
                obstacles.push(obstacle);
            }
        }

        let mut cause = obstacles.first().copied().map(LossCause::Path);
        let mut answered = 1.0 - obstacles.len() as f64 / f64::from(clients.max(1));
        for (part, status) in self.pod_faults.list_errors(server, cluster) {
            cause.get_or_insert(LossCause::ServerError(status));
            answered *= 1.0 - part;
        }
        if answered < 1.0 { Some((cause?, 1.0 - answered)) } else { None }
    }
}
