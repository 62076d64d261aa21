//! What a connection can meet at a port of a pod. `ports` finds out which it is.

use k8s_openapi::api::core::v1 as api;
use kernel::Duration;

use super::sockets::Port;

/// Time until which a container's start is noticed, so that nothing comes before a quick server. – Kubernetes:
/// genericPlegRelistPeriod.
pub(crate) const NOTICED: Duration = Duration::from_secs(1);

/// What is at a port, with the number of its container. Of the states of several containers the least counts.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub(crate) enum PortState {
    /// A simulated program has the port.
    Socket(usize),
    /// The description of the image has it.
    Described(usize),
    /// A program whose ports are not known may have it.
    Assumed(usize),
    /// The program has other ports.
    Closed,
    /// The program has not opened its ports yet, or has closed them.
    NotListening,
}

impl PortState {
    pub(crate) fn is_open(self) -> bool {
        self < PortState::Closed
    }
}

pub(crate) fn declares(spec: &api::Container, port: Port) -> bool {
    let mut ports = spec.ports.iter().flatten();
    ports.any(|it| it.container_port == i32::from(port.number) && port.protocol.is(it.protocol.as_deref()))
}
