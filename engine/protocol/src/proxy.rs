//! Events of a kube-proxy, and the objects from which it builds its rules.

use crate::request::Delivery;
use crate::store::Store;

#[derive(Clone, Debug)]
pub enum ProxyEvent {
    Start,
    /// A reply or watch event from the API server.
    Delivery(Delivery),
    /// Time to sync the rules.
    Sync,
    /// The rules are in place.
    Written,
    /// Time to reopen the watch of Services, or of EndpointSlices.
    Rewatch {
        services: bool,
    },
    /// The event recorder may retry.
    RetryEvents,
}

/// The objects from which rules are built, at a pair of versions.
#[derive(Clone, Debug, Default)]
pub struct Tables {
    pub services: Store,
    pub slices: Store,
    /// The resource versions of both; equal versions mean equal tables.
    pub version: (u64, u64),
}
