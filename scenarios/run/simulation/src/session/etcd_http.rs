//! What an etcd member answers by HTTP: metrics, health and its version.
//!
//! Models: etcd v3.6 server/etcdserver/api/etcdhttp.
//! Left out, with the assumption `etcd-tls`: TLS.
//! Left out, with an error: the gateway to gRPC.

use kubectl::Listener;
use wavetank_engine::World;
use wavetank_engine::container::HttpReply;
use wavetank_engine::kernel::Duration;
use wavetank_engine::objects::{Kind, Uid};
use wavetank_engine::process::Process;

use super::Session;

/// The port for clients, at which an installer's etcd demands TLS.
pub(super) const CLIENTS: u16 = 2_379;
/// The port at which it serves metrics and health to its own node, without TLS.
const METRICS: u16 = 2_381;

/// How often a request that waits for a leader checks whether there is one.
pub(super) const POLL: Duration = Duration::from_millis(100);

impl Session {
    /// The reply of a member to a GET request; `None` while its process does not run. For `/readyz`, virtual time
    /// passes while the member has no leader, up to etcd's request timeout.
    pub fn ask_etcd(&mut self, member: u8, path: &str) -> Option<HttpReply> {
        let until = self.now() + self.world.setup().profile.etcd.request_timeout.as_nanos();
        while self.now() < until && waits_for_leader(&self.world, member, path) {
            let before = self.now();
            self.run_until(until.min(before + POLL.as_nanos()));
            if self.now() == before {
                // The run has been stopped.
                break;
            }
        }
        get(&mut self.world, member, path)
    }
}

/// Whether a request makes a linearizable read that the member cannot answer now.
pub(super) fn waits_for_leader(world: &World, member: u8, path: &str) -> bool {
    let path = format!("/{}", path.trim_start_matches('/'));
    path.starts_with("/readyz")
        && world.is_running(Process::Etcd(member))
        && world.check_etcd_health(member, &path) == 503
}

pub(super) fn get(world: &mut World, member: u8, path: &str) -> Option<HttpReply> {
    let (text, gauges, _) = world.etcd_metrics(member)?;
    let health = world.check_etcd_health(member, &format!("/{}", path.trim_start_matches('/')));
    let reason = match gauges.alarms.first() {
        _ if health == 200 => String::new(),
        Some((_, alarm)) => format!("ALARM {alarm}"),
        None if !gauges.has_leader => "RAFT NO LEADER".to_owned(),
        None => String::new(),
    };
    let (status, body) = match path.trim_start_matches('/').split('?').next().unwrap_or_default() {
        "metrics" => (200, text),
        "health" => {
            let body = format!("{{\"health\":\"{}\",\"reason\":\"{reason}\"}}", reason.is_empty());
            (health, if health == 200 { body } else { body + "\n" })
        }
        "livez" => (200, "ok\n".to_owned()),
        "readyz" if health == 200 => (200, "ok\n".to_owned()),
        "readyz" => {
            let checks = "[+]data_corruption ok\n[+]serializable_read ok\n[-]linearizable_read failed: etcdserver: \
                request timed out\n[+]non_learner ok\n\n";
            (503, checks.to_owned())
        }
        "version" => (200, "{\"etcdserver\":\"3.6.13\",\"etcdcluster\":\"3.6.0\",\"storage\":\"3.6.0\"}".to_owned()),
        path if path.starts_with("v3/") => (501, "etcd's gRPC gateway is not simulated; use etcdctl\n".to_owned()),
        _ => (404, "404 page not found\n".to_owned()),
    };
    let headers = vec![("Content-Type".to_owned(), "text/plain; charset=utf-8".to_owned())];
    let reply = HttpReply { status, headers, body: body.into_bytes(), address: "127.0.0.1".to_owned() };
    Some(if status == 501 { reply.mark_not_simulated() } else { reply })
}

/// The member that listens at a port of a node.
pub(super) fn member_on_node(world: &World, node: u32, port: u16) -> Option<u8> {
    world.setup().member_on(node).filter(|_| matches!(port, CLIENTS | METRICS))
}

/// The member to which a forwarded port leads. The pods of the control plane share their node's network.
pub(super) fn member_behind(world: &World, listener: &Listener) -> Option<u8> {
    let node = world.setup().nodes.iter().position(|spec| *spec.name == *listener.node)?;
    let member = member_on_node(world, u32::try_from(node).ok()?, listener.port)?;
    let uid = Uid::parse(&listener.uid)?;
    let pods = world.objects(Kind::Pod);
    // A static pod has another uid on its node than its mirror has in the API.
    let is_other =
        |pod: &wavetank_engine::objects::Object| pod.meta().uid == uid && &*pod.meta().namespace != "kube-system";
    (!pods.iter().any(|pod| is_other(pod))).then_some(member)
}
