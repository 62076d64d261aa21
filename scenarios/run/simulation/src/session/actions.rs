//! Actions on a cluster whose errors have hints.
//!
//! [`Actions`] does the work, in the file of each subject. The released methods of [`Session`] have the same names, and
//! return the error as a text.

use std::collections::BTreeMap;

use serde_json::Value;
use wavetank_engine::faults::DropWhen;
use wavetank_engine::kernel::{Duration, Trouble};
use wavetank_engine::kubelet::{Amount, Signal};

use super::{Nanos, Pods, Session};
use crate::spec::etcd::DiskSpeed;
use crate::spec::metric::MetricSpec;
use crate::spec::traffic::TrafficSpec;
use crate::spec::work::CallSpec;

/// The actions of a [`Session`], which documents them, with errors as [values](diagnostics::Diagnostic).
pub struct Actions<'a> {
    pub(super) session: &'a mut Session,
}

impl<'a> Actions<'a> {
    pub fn of(session: &'a mut Session) -> Self {
        Actions { session }
    }
}

impl Session {
    /// Adds a node to the running cluster; `value` is an entry of the cluster's `nodes`.
    pub fn add_node(&mut self, value: &serde_json::Value) -> Result<String, String> {
        Actions::of(self).add_node(value).map_err(|error| error.to_string())
    }

    /// Stops a process, or each of a group, until [`Session::restart`]; `gently` is SIGTERM, else SIGKILL. A whole node
    /// (`node/worker-2`, `zone/a`) loses its power, and its containers with it.
    pub fn crash(&mut self, name: &str, gently: bool) -> Result<String, String> {
        Actions::of(self).crash(name, gently).map_err(|error| error.to_string())
    }

    /// Starts a process or a group again and puts it back under supervision. Whole nodes (`node/worker-2`) boot.
    pub fn restart(&mut self, name: &str) -> Result<String, String> {
        Actions::of(self).restart(name).map_err(|error| error.to_string())
    }

    /// Hangs a process, or each of a group: it handles no events until [`Session::resume`].
    pub fn hang(&mut self, name: &str) -> Result<String, String> {
        Actions::of(self).hang(name).map_err(|error| error.to_string())
    }

    /// Ends the hang of a process, or of each of a group.
    pub fn resume(&mut self, name: &str) -> Result<String, String> {
        Actions::of(self).resume(name).map_err(|error| error.to_string())
    }

    /// Cuts every link from one of `from` to one of `to`; with `both`, the opposite direction as well.
    pub fn cut(&mut self, from: &[&str], to: &[&str], both: bool) -> Result<String, String> {
        Actions::of(self).cut(from, to, both).map_err(|error| error.to_string())
    }

    /// Makes every link between one of `a` and one of `b` lossy or slow, in both directions.
    pub fn trouble(&mut self, a: &[&str], b: &[&str], trouble: Trouble, what: &str) -> Result<String, String> {
        Actions::of(self).trouble(a, b, trouble, what).map_err(|error| error.to_string())
    }

    /// Changes the speed of an etcd member's disk.
    pub fn disk(&mut self, name: &str, speed: DiskSpeed) -> Result<String, String> {
        Actions::of(self).disk(name, speed).map_err(|error| error.to_string())
    }

    /// Fills the disk of an etcd member, or of each of a group.
    pub fn full_disk(&mut self, name: &str) -> Result<String, String> {
        Actions::of(self).full_disk(name).map_err(|error| error.to_string())
    }

    /// Makes all work of a process, or of each of a group, take `factor` times as long; 1 restores the profile.
    pub fn slow_cpu(&mut self, name: &str, factor: f64) -> Result<String, String> {
        Actions::of(self).slow_cpu(name, factor).map_err(|error| error.to_string())
    }

    /// Offsets the clock of a process, or of each of a group; 0 corrects it. [ns]
    pub fn clock_skew(&mut self, name: &str, by: i64) -> Result<String, String> {
        Actions::of(self).clock_skew(name, by).map_err(|error| error.to_string())
    }

    /// Delays the watch events of a client.
    pub fn watch_delay(&mut self, name: &str, by: Duration) -> Result<String, String> {
        Actions::of(self).watch_delay(name, by).map_err(|error| error.to_string())
    }

    /// Interrupts the watches of a client repeatedly.
    pub fn watch_drop(&mut self, name: &str, when: DropWhen, expired: bool) -> Result<String, String> {
        Actions::of(self).watch_drop(name, when, expired).map_err(|error| error.to_string())
    }

    /// Reduces what is available of some resources of a node.
    ///
    /// # Errors
    /// When there is no such node.
    pub fn node_pressure(&mut self, node: &str, left: &BTreeMap<Signal, Amount>) -> Result<String, String> {
        Actions::of(self).node_pressure(node, left).map_err(|error| error.to_string())
    }

    /// Takes the pod network from a node, or from a group of them.
    ///
    /// # Errors
    /// When there is no such node.
    pub fn pod_network_down(&mut self, name: &str) -> Result<String, String> {
        Actions::of(self).pod_network_down(name).map_err(|error| error.to_string())
    }

    /// Shuts a node down gracefully.
    ///
    /// # Errors
    /// When there is no such node, or its kubelet does not run.
    pub fn shut_down(&mut self, node: &str) -> Result<String, String> {
        Actions::of(self).shut_down(node).map_err(|error| error.to_string())
    }

    /// Writes a manifest into the static pod directory of a node.
    ///
    /// # Errors
    /// When there is no such node, or the manifest is none of a static pod.
    pub fn static_pod(&mut self, node: &str, manifest: &Value) -> Result<String, String> {
        Actions::of(self).static_pod(node, manifest).map_err(|error| error.to_string())
    }

    /// Moves a manifest back into the static pod directory of a node.
    ///
    /// # Errors
    /// When there is no such node, or no such manifest was moved away.
    pub fn restore_static_pod(&mut self, node: &str, pod: &str) -> Result<String, String> {
        Actions::of(self).restore_static_pod(node, pod).map_err(|error| error.to_string())
    }

    /// Moves a manifest out of the static pod directory of a node.
    ///
    /// # Errors
    /// When there is no such node or manifest.
    pub fn remove_static_pod(&mut self, node: &str, pod: &str) -> Result<String, String> {
        Actions::of(self).remove_static_pod(node, pod).map_err(|error| error.to_string())
    }

    /// Stops the server of a webhook: its connections are refused. The result is a line for the transcript.
    ///
    /// # Errors
    /// There is no such webhook.
    pub fn webhook_down(&mut self, name: &str) -> Result<String, String> {
        Actions::of(self).webhook_down(name).map_err(|error| error.to_string())
    }

    /// Delays each answer of a webhook's server.
    ///
    /// # Errors
    /// There is no such webhook.
    pub fn webhook_slow(&mut self, name: &str, latency: Nanos) -> Result<String, String> {
        Actions::of(self).webhook_slow(name, latency).map_err(|error| error.to_string())
    }

    /// Ends the faults of a webhook's server.
    ///
    /// # Errors
    /// There is no such webhook.
    pub fn webhook_up(&mut self, name: &str) -> Result<String, String> {
        Actions::of(self).webhook_up(name).map_err(|error| error.to_string())
    }

    /// Overrides the results of probes from now on: `ok`, `500`, `after 20s: timeout`, `500 until restart`; an empty
    /// outcome restores the pods' annotations. `probe` is `liveness`, `readiness`, `startup` or `all`.
    pub fn health(&mut self, pods: &[Pods], probe: &str, outcome: &str) -> Result<String, String> {
        Actions::of(self).health(pods, probe, outcome).map_err(|error| error.to_string())
    }

    /// Prints a text to the containers' logs.
    pub fn prints(&mut self, pods: &[Pods], container: Option<&str>, text: &str) -> Result<(), String> {
        Actions::of(self).prints(pods, container, text).map_err(|error| error.to_string())
    }

    /// Ends the programs in containers, as SIGKILL does.
    pub fn kill_container(&mut self, pods: &[Pods], container: Option<&str>) -> Result<String, String> {
        Actions::of(self).kill_container(pods, container).map_err(|error| error.to_string())
    }

    /// Makes each pod of a target a client of the API. Returns the number of the group, and a description.
    ///
    /// # Errors
    /// When there is no such workload or namespace, or `asked` is wrong.
    pub fn start_api_clients(&mut self, target: &str, asked: &Value) -> Result<(u8, String), String> {
        Actions::of(self).start_api_clients(target, asked).map_err(|error| error.to_string())
    }

    /// Changes the size of all API servers at once. Returns a description.
    ///
    /// # Errors
    /// When `size` is wrong.
    pub fn resize_api_servers(&mut self, size: &Value) -> Result<String, String> {
        Actions::of(self).resize_api_servers(size).map_err(|error| error.to_string())
    }

    /// Starts sending requests to a Service such as `service/web` or `service/web -n shop`, or to the backend of a
    /// route such as `ingress/front`; returns the number of the flow.
    ///
    /// # Errors
    /// When there is no such Service or node, or requests cannot come to it in this way.
    pub fn start_traffic(&mut self, target: &str, spec: TrafficSpec) -> Result<usize, String> {
        Actions::of(self).start_traffic(target, spec).map_err(|error| error.to_string())
    }

    /// Lets the pods of a Service such as `service/web` call another for the requests that they handle; returns the
    /// number of the flow.
    ///
    /// # Errors
    /// When there is no such Service, requests cannot come to the second, or its calls lead back to the first.
    pub fn start_calls(&mut self, from: &str, to: &str, spec: CallSpec) -> Result<usize, String> {
        Actions::of(self).start_calls(from, to, spec).map_err(|error| error.to_string())
    }

    /// Sets a series of an external metric, or with a `target` of a custom metric. Returns which autoscalers read it,
    /// in words.
    ///
    /// # Errors
    /// When there is no such object.
    pub fn set_metric(&mut self, target: Option<&str>, metric: MetricSpec) -> Result<String, String> {
        Actions::of(self).set_metric(target, metric).map_err(|error| error.to_string())
    }

    /// Starts a member on the data directory `dir` and returns its number. The error is shown to the user.
    pub fn start_etcd(&mut self, dir: &str) -> Result<u8, String> {
        Actions::of(self).start_etcd(dir).map_err(|error| error.to_string())
    }
}
