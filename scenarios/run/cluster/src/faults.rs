//! The faults that a test can inject.

use std::panic::Location;
use std::time::Duration;

use serde_json::Value;
use simulation::session::{Nanos, Session};
use simulation::spec;
use wavetank_engine::faults::DropWhen;
use wavetank_engine::kernel::{self, Trouble};
use wavetank_engine::registry;

use super::effects::set_line;
use super::{Cluster, Error};

/// Injects faults into a [`Cluster`].
///
/// Targets are written as in a script: `"node/worker-1"`, `"zone/a"`, `"etcd-0"`, `"kube-scheduler"`, and
/// `"deployment/web"` for pods. Each method returns a sentence that says what it has done.
pub struct Faults<'a> {
    session: &'a mut Session,
}

/// When [`Faults::watch_drop`] breaks a client's watches.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum WatchBreaks {
    /// All watches break at this interval.
    Every(Duration),
    /// Each event breaks its watch with this probability, above 0 and at most 1.
    Share(f64),
}

/// What [`Faults::registry_fault`] does to image pulls.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum RegistryFault {
    /// Connections time out.
    Silent,
    /// Connections are refused.
    Refuses,
    /// Downloads get this many bytes per second.
    Slow(u64),
    /// The registry allows this many pulls per minute.
    Limited(u32),
    /// The image does not exist.
    Lacks,
}

impl Cluster {
    /// All faults, such as slow disks, packet loss and clock skew.
    #[track_caller]
    pub fn session(&mut self) -> Faults<'_> {
        set_line(&mut self.session, Some(Location::caller()));
        Faults { session: &mut self.session }
    }
}

impl Faults<'_> {
    /// Lets the faults that follow on this value strike nothing, which otherwise [fails the test](Cluster#panics):
    /// `cluster.session().may_have_no_effect().crash("node/worker-3", false)`.
    #[must_use]
    pub fn may_have_no_effect(self) -> Self {
        set_line(self.session, None);
        self
    }

    /// Takes the power from a node or a zone, or stops a process: with SIGTERM if `gently`, else with SIGKILL.
    pub fn crash(&mut self, target: &str, gently: bool) -> Result<String, Error> {
        self.session.crash(target, gently).map_err(Error::of_argument(target))
    }

    /// Shuts a node down as its operating system would, with the kubelet's graceful shutdown if that is configured.
    pub fn shut_down(&mut self, node: &str) -> Result<String, Error> {
        self.session.shut_down(node).map_err(Error::of_argument(node))
    }

    /// Undoes [`crash`](Self::crash) and [`shut_down`](Self::shut_down).
    pub fn restart(&mut self, target: &str) -> Result<String, Error> {
        self.session.restart(target).map_err(Error::of_argument(target))
    }

    /// Freezes a process, as SIGSTOP does.
    pub fn hang(&mut self, process: &str) -> Result<String, Error> {
        self.session.hang(process).map_err(Error::of_argument(process))
    }

    /// Undoes [`hang`](Self::hang).
    pub fn resume(&mut self, process: &str) -> Result<String, Error> {
        self.session.resume(process).map_err(Error::of_argument(process))
    }

    /// Drops all packets from each of `from` to each of `to`, and with `both` in the other direction too.
    pub fn cut(&mut self, from: &[&str], to: &[&str], both: bool) -> Result<String, Error> {
        self.session.cut(from, to, both).map_err(Error::of_argument(&[from, to].concat().join(", ")))
    }

    /// Makes the links between each of `these` and each of `those` lose a share of their packets, from 0 to below 1,
    /// and delay the others.
    pub fn trouble(&mut self, these: &[&str], those: &[&str], loss: f64, delay: Duration) -> Result<String, Error> {
        require((0.0..1.0).contains(&loss), loss, "the share of lost packets must be at least 0 and below 1")?;
        let delay = simulated(delay)?;

        let percent = (loss * 1e6).round() / 1e4;
        let label = format!("{percent} % packet loss, +{}", simulation::duration::text(delay.as_nanos()));
        let begun = self.session.trouble(these, those, Trouble { loss, delay }, &label);
        begun.map_err(Error::of_argument(&[these, those].concat().join(", ")))
    }

    /// Changes the disk of an etcd member. `speed` has the keys of a script's `disk(…)`: `json!({"fsync": "400ms"})`.
    pub fn disk(&mut self, member: &str, speed: &Value) -> Result<String, Error> {
        let speed = spec::etcd::disk(speed).map_err(Error::of_argument(member))?;
        self.session.disk(member, speed).map_err(Error::of_argument(member))
    }

    /// Fills the disk of an etcd member.
    pub fn full_disk(&mut self, member: &str) -> Result<String, Error> {
        self.session.full_disk(member).map_err(Error::of_argument(member))
    }

    /// Makes all work of a process take `factor` times as long, from 1 to 10,000.
    pub fn slow_cpu(&mut self, process: &str, factor: f64) -> Result<String, Error> {
        require((1.0..=10_000.0).contains(&factor), factor, "the factor must be from 1 to 10000")?;
        self.session.slow_cpu(process, factor).map_err(Error::of_argument(process))
    }

    /// Sets the clock of a process ahead by so many nanoseconds, or back if the number is negative.
    pub fn clock_skew(&mut self, process: &str, nanoseconds: i64) -> Result<String, Error> {
        self.session.clock_skew(process, nanoseconds).map_err(Error::of_argument(process))
    }

    /// Delays the watch events of a client of the API server.
    pub fn watch_delay(&mut self, client: &str, delay: Duration) -> Result<String, Error> {
        self.session.watch_delay(client, simulated(delay)?).map_err(Error::of_argument(client))
    }

    /// Breaks the watches of a client again and again. If they have `expired`, the client must list its objects anew.
    pub fn watch_drop(&mut self, client: &str, when: WatchBreaks, expired: bool) -> Result<String, Error> {
        let when = match when {
            WatchBreaks::Every(period) => {
                let period = simulated(period)?;
                spec::periods::check("when", period, spec::periods::DISTURBANCE).map_err(Error::of_argument(client))?;
                DropWhen::Every(period)
            }
            WatchBreaks::Share(share) => DropWhen::Share(check_share(share)?),
        };
        self.session.watch_drop(client, when, expired).map_err(Error::of_argument(client))
    }

    /// Ends the faults that a script's `heal()` ends, such as those of links, disks, CPUs, clocks and watches.
    pub fn heal(&mut self) -> String {
        self.session.heal()
    }

    /// Limits what is free on a node. `left` has the keys of a script's `node_pressure(…)`:
    /// `json!({"memory_available": "50Mi"})`. `json!({})` ends the pressure.
    pub fn node_pressure(&mut self, node: &str, left: &Value) -> Result<String, Error> {
        let left = spec::kubelet::pressure(left).map_err(Error::of_argument(node))?;
        self.session.node_pressure(node, &left).map_err(Error::of_argument(node))
    }

    /// Breaks the network plugin of a node, so that new pods get no network.
    pub fn pod_network_down(&mut self, node: &str) -> Result<String, Error> {
        self.session.pod_network_down(node).map_err(Error::of_argument(node))
    }

    /// Adds a node. `node` is an entry of a cluster's `nodes`: `json!({"name": "worker-4"})`.
    pub fn add_node(&mut self, node: &Value) -> Result<String, Error> {
        self.session.add_node(node).map_err(Error::of_argument(&node.to_string()))
    }

    /// Writes a manifest into the static pod folder of a node.
    pub fn static_pod(&mut self, node: &str, manifest: &Value) -> Result<String, Error> {
        self.session.static_pod(node, manifest).map_err(Error::of_argument(node))
    }

    /// Moves a manifest out of the static pod folder of a node.
    pub fn remove_static_pod(&mut self, node: &str, pod: &str) -> Result<String, Error> {
        self.session.remove_static_pod(node, pod).map_err(Error::of_argument(node))
    }

    /// Undoes [`remove_static_pod`](Self::remove_static_pod).
    pub fn restore_static_pod(&mut self, node: &str, pod: &str) -> Result<String, Error> {
        self.session.restore_static_pod(node, pod).map_err(Error::of_argument(node))
    }

    /// Disturbs the pulls of an image or from a registry's host, or with `None` all pulls.
    pub fn registry_fault(&mut self, name: Option<&str>, fault: RegistryFault) -> Result<String, Error> {
        let trouble = match fault {
            RegistryFault::Silent => registry::Trouble::Silent,
            RegistryFault::Refuses => registry::Trouble::Refuses,
            RegistryFault::Slow(bytes) => {
                require(bytes > 0, bytes, "a download needs at least one byte per second")?;
                registry::Trouble::Slow(bytes)
            }
            RegistryFault::Limited(pulls) => registry::Trouble::Limited(pulls),
            RegistryFault::Lacks => registry::Trouble::Lacks,
        };
        Ok(self.session.registry_fault(name, trouble))
    }

    /// Undoes [`registry_fault`](Self::registry_fault).
    pub fn registry_up(&mut self, name: Option<&str>) -> String {
        self.session.registry_up(name)
    }

    /// Sets what the probes of pods get from now on, such as `"500"` or `"after 20s: timeout"`; `""` undoes that.
    /// `probe` is `"liveness"`, `"readiness"`, `"startup"` or `"all"`.
    pub fn health(&mut self, pods: &str, probe: &str, outcome: &str) -> Result<String, Error> {
        let selected = self.session.select_pods(pods).map_err(Error::of_argument(pods))?;
        self.session.health(&selected, probe, outcome).map_err(Error::of_argument(pods))
    }

    /// Kills the programs in the containers of pods, as SIGKILL does.
    pub fn kill_container(&mut self, pods: &str, container: Option<&str>) -> Result<String, Error> {
        let selected = self.session.select_pods(pods).map_err(Error::of_argument(pods))?;
        self.session.kill_container(&selected, container).map_err(Error::of_argument(pods))
    }

    /// Makes pods answer a share of their requests, above 0 and at most 1, with a status from 400 to 599.
    pub fn fail_requests(&mut self, pods: &str, share: f64, status: u16) -> Result<String, Error> {
        require((400..600).contains(&status), status, "the status must be from 400 to 599")?;
        self.session.fail_requests(pods, check_share(share)?, status).map_err(Error::of_argument(pods))
    }

    /// Makes each pod of a workload send requests to the API server. `load` has the keys of a script's
    /// `api_clients(…)`. Also returns the number of this group of clients.
    pub fn start_api_clients(&mut self, workload: &str, load: &Value) -> Result<(u8, String), Error> {
        self.session.start_api_clients(workload, load).map_err(Error::of_argument(workload))
    }

    /// Changes the CPU and memory of all API servers. `size` has the keys of a script's `api_server(…)`.
    pub fn resize_api_servers(&mut self, size: &Value) -> Result<String, Error> {
        self.session.resize_api_servers(size).map_err(Error::of_argument(&size.to_string()))
    }
}

fn require(holds: bool, argument: impl ToString, reason: &str) -> Result<(), Error> {
    if holds { Ok(()) } else { Err(Error::of_argument(&argument.to_string())(reason)) }
}

fn check_share(share: f64) -> Result<f64, Error> {
    require(share > 0.0 && share <= 1.0, share, "the share must be above 0 and at most 1")?;
    Ok(share)
}

fn simulated(duration: Duration) -> Result<kernel::Duration, Error> {
    // Half of the range is left for the time at which the fault begins.
    let fits = duration.as_nanos() <= u128::from(Nanos::MAX / 2);
    require(fits, format!("{duration:?}"), "a duration must be at most 292 years")?;
    Ok(kernel::Duration::from_nanos(duration.as_nanos() as Nanos))
}
