//! The last step of a request from a program or an API server: the queue that `traffic` has built up in the pod.
//!
//! Such a request waits as long as the first one in that queue has, or gets 503 if it is full. It takes no place there,
//! as a few requests beside a stream make no difference to it.

use super::rules::target_port;
use crate::World;
use container::tls::HANDSHAKE;
use container::{HttpReply, HttpRequest, Reply};
use kernel::Duration;
use objects::Uid;
use protocol::inside::{Caller, InsideEvent};

impl World {
    /// The time that a request to a port of a pod waits for a worker; `None` if it is rejected.
    pub(in crate::world) fn wait_in_pod(&self, node: u32, pod: Uid, port: u16) -> Option<Duration> {
        let queue = || {
            let traffic = self.traffic.as_ref()?;
            let address = self.kubelets.get(node as usize)?.address_of(pod)?;
            let (flow, wait) = traffic.queue_of(pod, address, self.now)?;
            let (service, name) = self.way.as_ref()?.streams.get(&flow)?.port();
            (target_port(&self.stored_tables(service), service, name, address) == Some(port)).then_some(wait)
        };
        queue().unwrap_or(Some(Duration::ZERO))
    }

    /// What becomes of a request that has reached a pod, and after what time.
    pub(in crate::world) fn arrival(
        &self,
        (node, pod, port): (u32, Uid, u16),
        request: HttpRequest,
        from: Caller,
    ) -> (Duration, InsideEvent) {
        if let Some(wait) = self.wait_in_pod(node, pod, port) {
            return (wait, InsideEvent::Arrive { node, pod, port, request, from });
        }
        let headers = Vec::from_iter(request.tls.then(|| (HANDSHAKE.to_owned(), String::new())));
        let reply = HttpReply { status: 503, headers, body: b"Service Unavailable\n".into(), ..HttpReply::default() };
        (Duration::ZERO, InsideEvent::Answer(from, Reply::Http(reply)))
    }
}
