//! One table for each component. A new setting is a row here, and a field of the setup that the engine reads.

mod api_server;
mod etcd;
mod haproxy;
mod kubelet;
mod manager;
mod proxy;
mod scheduler;

pub(super) use self::api_server::API_SERVER;
pub(super) use self::etcd::{ETCD, FORCE_NEW_CLUSTER};
pub(super) use self::haproxy::HAPROXY;
pub use self::kubelet::KUBELET;
pub(super) use self::kubelet::SHOWN_BY_NODES;
pub(crate) use self::kubelet::{MAX_PODS, limit_pods_of_nodes};
pub(super) use self::proxy::PROXY;
pub(super) use self::scheduler::{SCHEDULER, read_scheduler};
use super::error::SettingError;
use super::row::{Component, Rule};
use crate::hints;

pub(crate) static COMPONENTS: [&Component; 7] =
    [&manager::MANAGER, &SCHEDULER, &API_SERVER, &ETCD, &KUBELET, &PROXY, &HAPROXY];

// Kubernetes: client-go's NewLeaderElector.
const LEASE_OUTLASTS_DEADLINE: Rule = Rule {
    first: "leader-elect-lease-duration",
    words: "must be longer than",
    second: "leader-elect-renew-deadline",
    holds: |lease, deadline| !lease.other("leader-elect").is_on() || lease.time() > deadline.time(),
};
const DEADLINE_OUTLASTS_RETRY: Rule = Rule {
    first: "leader-elect-renew-deadline",
    words: "must be longer than 1.2 times",
    second: "leader-elect-retry-period",
    holds: |deadline, retry| !retry.other("leader-elect").is_on() || deadline.time() > retry.time().fraction(12, 10),
};

pub fn find_component(name: &str) -> Result<&'static Component, SettingError> {
    COMPONENTS.into_iter().find(|component| component.name == name).ok_or_else(|| {
        let names = COMPONENTS.map(|component| component.name);
        let hint =
            hints::did_you_mean(name, names).unwrap_or_else(|| format!("the components are {}", names.join(", ")));
        SettingError::UnknownComponent { name: name.to_owned(), hint }
    })
}
