//! Events of an API server; programs behind admission webhooks.

use std::sync::Arc;

use crate::kubelet::ProbeKind;
use crate::request::Request;
use crate::webhook::Posted;
use etcd::{Response, Stored};
use kernel::{Duration, Endpoint, Latency};
use objects::{Kind, Name, Object};

#[derive(Clone, Debug)]
pub enum ApiServerEvent {
    Start,
    Request(Box<Request>),
    /// A health check from outside the cluster.
    Health {
        number: u64,
        path: Arc<str>,
    },
    /// The health check with this number has run into its timeout for etcd.
    HealthTimeout(u64),
    /// A client's connection was closed; its process may still run.
    Disconnected {
        client: Endpoint,
        /// Requests from this number on use a new connection.
        before: u64,
    },
    /// The checks before storage are done.
    Checked(u64),
    /// A response from etcd to a request, or events of a watch.
    Etcd {
        /// The number of the request to etcd.
        id: u64,
        response: Box<Response<EtcdValue>>,
    },
    /// The response of the server behind an aggregated API; `None` if it is not reachable.
    Aggregated {
        id: u64,
        value: Option<Arc<serde_json::Value>>,
    },
    /// The same for the usage of pods that the autoscaler controller has asked for.
    Usage {
        id: u64,
        pods: Arc<[crate::metrics::PodUsage]>,
    },
    /// Some work on its cores may be done.
    Worked,
    /// Time to check whether the servers behind APIServices can be reached.
    Discover,
    /// Seats may be free for requests that wait.
    Seats,
    /// The deadline of some request may have passed.
    Deadline,
    /// The time of the watch or other request with this number, which a client outside the cluster has sent, is over.
    WatchTimeout(u64),
    /// Time to reconnect to etcd.
    Reconnect {
        /// The etcd client.
        group: u8,
        /// The number of its timer.
        timer: u32,
    },
    /// The client of this group has got no response from its etcd member for too long.
    Silent(u8),
    /// Time to request a progress notification: has a resumed watch caught up?
    AskProgress(Kind),
    /// Time to fill the cache of a kind again.
    Refill(Kind),
    /// Time to compact etcd's history.
    Compact,
    /// A webhook has responded, or its timeout is over.
    Reviewed {
        id: u64,
        /// The position of the webhook among those that match the request.
        webhook: u16,
    },
    /// The result of a call of a webhook that has left the server, or its timeout.
    Posted {
        number: u64,
        result: Box<Posted>,
    },
    /// Time to send the call of a conversion webhook with this number.
    Convert(u64),
    /// An object of this kind extends the API: a CRD, an APIService or a webhook configuration.
    Extend(Kind),
    /// A health check by the kubelet that runs the server's pod.
    Probe {
        which: ProbeKind,
        path: Arc<str>,
    },
    /// A health check of the balancer, answered by `BalancerEvent::Checked`.
    BalancerCheck {
        number: u32,
        path: Arc<str>,
    },
    /// Time to renew the lease of the server's address.
    Advertise,
    /// SIGTERM.
    BeginShutdown,
    /// A wait of the shutdown is over.
    Shutdown(ShutdownWait),
}

/// What a server waits for after SIGTERM.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ShutdownWait {
    /// Its `shutdown-delay-duration`.
    Delay,
    /// The removal of its address from the Service `kubernetes`.
    Address,
    /// The end of its requests and watches.
    Connections,
}

/// A value in etcd: an API object, or bytes that other clients have written.
pub type EtcdValue = Stored<Arc<Object>>;

/// The program behind a webhook.
#[derive(Clone, Debug)]
pub struct WebhookServer {
    /// The webhook's name; the user's function is registered under it.
    pub name: Name,
    /// Time from the call to the response.
    pub latency: Latency,
    /// The simulated fault.
    pub trouble: WebhookTrouble,
}

/// A simulated fault of the program behind a webhook.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub enum WebhookTrouble {
    #[default]
    None,
    /// Connections are refused.
    Down,
    /// Each response takes this long.
    Slow(Duration),
}
