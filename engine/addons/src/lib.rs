//! Add-ons of a cluster: kube-proxy, the metrics server, a traffic generator that stands for users, and stand-ins for
//! the controllers of a saved cluster.

mod cpu;
pub mod entrances;
pub mod metrics_server;
pub mod network_policy;
pub mod proxy;
pub mod stand_in;
pub mod traffic;

pub use self::cpu::sharing::divide_cpu;
pub use self::cpu::sharing::max_cpu_of;
