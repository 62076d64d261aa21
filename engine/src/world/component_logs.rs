//! What the components in pods print: lines in the format of klog, or of etcd's logger, for what they do.
//!
//! They are written to the component's container when something happens, so that `kubectl logs` treats them like the
//! output of any container. Only rare events are logged: starts, elections, allocated addresses.
//!
//! Models: the texts of kubernetes v1.36.2 cmd/{kube-scheduler/app/server,kube-controller-manager/app/
//! controllermanager,kube-apiserver/app/server}.go, pkg/registry/core/service/storage/alloc.go,
//! staging/src/k8s.io/client-go/tools/leaderelection/leaderelection.go; klog's header; etcd v3.6
//! server/etcdmain/etcd.go, raft.
//! Left out, in the limits as "log lines of the control plane": those about certificates, caches and single requests.

use super::World;
use crate::store::Store;
use ::etcd::EtcdNote;
use kernel::Instant;
use kubelet::Kubelet;
use objects::{Key, Kind, json};
use protocol::client::Agent;
use protocol::distribution::{KUBE_PROXY, STATIC_PODS};
use protocol::process::{Ending, Process};
use protocol::setup::Setup;
use protocol::trace::note::Change;
use protocol::trace::{Note, What};

/// The lines that a component prints when it starts: severity, source, text. `{ip}` is the node's address, `{port}`
/// that of the API server.
fn first_lines(component: &str) -> &'static [(char, &'static str, &'static str)] {
    const CERTIFICATE: (char, &str, &str) = ('I', "serving.go:386", "Generated self-signed cert in-memory");
    match component {
        "kube-apiserver" => &[
            ('I', "server.go:152", "Version: v1.36.2"),
            ('I', "server.go:154", "\"Golang settings\" GOGC=\"\" GOMAXPROCS=\"\" GOTRACEBACK=\"\""),
            ('I', "secure_serving.go:214", "Serving securely on [::]:{port}"),
        ],
        "kube-controller-manager" => &[
            CERTIFICATE,
            ('I', "controllermanager.go:189", "\"Starting\" version=\"v1.36.2\""),
            ('I', "secure_serving.go:214", "Serving securely on 127.0.0.1:10257"),
            (
                'I',
                "leaderelection.go:258",
                "\"Attempting to acquire leader lease...\" lock=\"kube-system/kube-controller-manager\"",
            ),
        ],
        "kube-scheduler" => &[
            CERTIFICATE,
            ('I', "server.go:178", "\"Starting Kubernetes Scheduler\" version=\"v1.36.2\""),
            ('I', "server.go:180", "\"Golang settings\" GOGC=\"\" GOMAXPROCS=\"\" GOTRACEBACK=\"\""),
            ('I', "secure_serving.go:214", "Serving securely on 127.0.0.1:10259"),
            (
                'I',
                "leaderelection.go:258",
                "\"Attempting to acquire leader lease...\" lock=\"kube-system/kube-scheduler\"",
            ),
        ],
        KUBE_PROXY => &[
            ('I', "server_linux.go:53", "\"Using iptables proxy\""),
            ('I', "shared_informer.go:349", "\"Waiting for caches to sync\" controller=\"node informer cache\""),
            ('I', "shared_informer.go:356", "\"Caches are synced\" controller=\"node informer cache\""),
            ('I', "server.go:219", "\"Successfully retrieved NodeIPs\" NodeIPs=[\"{ip}\"]"),
            (
                'E',
                "server.go:256",
                "\"Kube-proxy configuration may be incomplete or incorrect\" err=\"nodePortAddresses is unset; NodePort \
                 connections will be accepted on all local IPs. Consider using `--nodeport-addresses primary`\"",
            ),
            ('I', "server.go:265", "\"kube-proxy running in dual-stack mode\" primary ipFamily=\"IPv4\""),
            ('I', "server_linux.go:132", "\"Using iptables Proxier\""),
            ('I', "server.go:527", "\"Version info\" version=\"v1.36.2\""),
            ('I', "server.go:529", "\"Golang settings\" GOGC=\"\" GOMAXPROCS=\"\" GOTRACEBACK=\"\""),
            ('I', "config.go:200", "\"Starting service config controller\""),
            ('I', "config.go:106", "\"Starting endpoint slice config controller\""),
            ('I', "shared_informer.go:356", "\"Caches are synced\" controller=\"service config\""),
            ('I', "shared_informer.go:356", "\"Caches are synced\" controller=\"endpoint slice config\""),
        ],
        _ => &[],
    }
}

/// A line of klog: severity, date and time, process id, source.
fn klog(at: Instant, (severity, source, text): (char, &str, &str)) -> String {
    // `2026-01-01T00:00:12.000345Z`
    let time = json::micro_time(at);
    let part = |from: usize, to: usize| time.get(from..to).unwrap_or_default();
    format!("{severity}{}{} {}       1 {source}] {text}", part(5, 7), part(8, 10), part(11, 26))
}

/// A line of etcd's logger; `fields` are JSON.
fn etcd(at: Instant, caller: &str, message: &str, fields: &str) -> String {
    let time = json::micro_time(at);
    let comma = if fields.is_empty() { "" } else { "," };
    format!("{{\"level\":\"info\",\"ts\":\"{time}\",\"caller\":\"{caller}\",\"msg\":\"{message}\"{comma}{fields}}}")
}

/// Writes to the logs of the components in pods.
pub(super) struct ComponentLogs<'a> {
    now: Instant,
    setup: &'a Setup,
    store: Store<'a>,
    kubelets: &'a mut [Kubelet],
}

impl<'a> ComponentLogs<'a> {
    #[inline]
    pub fn of(world: &'a mut World) -> Self {
        ComponentLogs {
            now: world.now,
            setup: &world.setup,
            store: Store::of(&world.etcd),
            kubelets: &mut world.kubelets,
        }
    }

    fn print(&mut self, process: Process, lines: &[String]) {
        let node = self.setup.pod_of(process).map(|(node, _)| node as usize);
        if let Some(kubelet) = node.and_then(|node| self.kubelets.get_mut(node)) {
            kubelet.print(process, &lines.join("\n"), self.now);
        }
    }

    /// Prints lines; those of the form `E run.go:72] text` get klog's header.
    pub(super) fn log_lines(&mut self, process: Process, lines: &[String]) {
        let headed = |line: &String| {
            let (source, text) = line.strip_prefix(['E', 'I'])?.strip_prefix(' ')?.split_once("] ")?;
            Some(klog(self.now, (line.chars().next()?, source, text)))
        };
        let lines: Vec<String> = lines.iter().map(|line| headed(line).unwrap_or_else(|| line.clone())).collect();
        if !lines.is_empty() {
            self.print(process, &lines);
        }
    }

    /// The container of a component has started.
    pub(super) fn log_start(&mut self, process: Process) {
        let now = self.now;
        let setup = self.setup;
        let Some((node, component)) = setup.pod_of(process) else { return };
        let port = setup.like.map_or(6443, |like| like.api_port()).to_string();
        let filled = |text: &str| text.replace("{ip}", &setup.node_ip(node).to_string()).replace("{port}", &port);
        let lines = first_lines(component).iter();
        let mut lines: Vec<String> =
            lines.map(|(severity, source, text)| klog(now, (*severity, source, &filled(text)))).collect();
        if component == STATIC_PODS[0] {
            let name = &setup.nodes[node as usize].name;
            let url = format!("https://{}", setup.node_ip(node));
            let data = format!(
                "\"name\":\"{name}\",\"data-dir\":\"/var/lib/etcd\",\"advertise-client-urls\":[\"{url}:2379\"]"
            );
            lines.push(etcd(
                now,
                "embed/etcd.go:317",
                "starting an etcd server",
                &format!("\"etcd-version\":\"3.6.8\",{data}"),
            ));
            lines.push(etcd(now, "embed/etcd.go:908", "serving metrics", "\"address\":\"http://127.0.0.1:2381\""));
        }
        self.print(process, &lines);
    }

    /// Prints the lines of a component for a record of the trace.
    pub(super) fn log_note(&mut self, note: &Note) {
        let now = self.now;
        let lease = |name: &str| format!("\"Successfully acquired lease\" lock=\"kube-system/{name}\"");
        let (process, line) = match (&note.what, note.by) {
            (What::Leading, Agent::Scheduler(n)) => {
                (Process::Scheduler(n), klog(now, ('I', "leaderelection.go:272", &lease("kube-scheduler"))))
            }
            (What::Leading, Agent::ControllerManager(n)) => (
                Process::ControllerManager(n),
                klog(now, ('I', "leaderelection.go:272", &lease("kube-controller-manager"))),
            ),
            (What::Etcd(EtcdNote::Leader { member, term }), Agent::Etcd(n)) => {
                let id = |n: u8| self.store.latest().map_or(0, |member| member.store().members().id(n));
                let text = format!("raft.node: {:x} elected leader {:x} at term {term}", id(n), id(*member));
                (Process::Etcd(n), etcd(now, "raft/node.go:370", &text, ""))
            }
            (What::Committed { change: Change::Created, .. }, Agent::ApiServer(n)) => {
                let Some((Kind::Service, key)) = &note.object else { return };
                let Some(line) = self.allocated(key) else { return };
                (Process::ApiServer(n), line)
            }
            _ => return,
        };
        self.print(process, &[line]);
    }

    /// The API server's line about the address of a new Service.
    fn allocated(&self, key: &Key) -> Option<String> {
        let service = json::to_json(&*self.store.stored(Kind::Service, key)?);
        let address = service["spec"]["clusterIP"].as_str().filter(|address| *address != "None")?;
        let text = format!(
            "\"allocated clusterIPs\" service=\"{}/{}\" clusterIPs={{\"IPv4\":\"{address}\"}}",
            key.namespace, key.name
        );
        Some(klog(self.now, ('I', "alloc.go:329", &text)))
    }

    /// A component ends by itself.
    pub(super) fn log_end(&mut self, process: Process, how: Ending) {
        let Some((_, component)) = self.setup.pod_of(process) else { return };
        let line = match how {
            Ending::LeaseLost => {
                let text = format!(
                    "\"Failed to renew lease\" lock=\"kube-system/{component}\" err=\"context deadline exceeded\""
                );
                vec![
                    klog(self.now, ('E', "leaderelection.go:441", &text)),
                    klog(self.now, ('E', "server.go:310", "\"Leaderelection lost\"")),
                ]
            }
            Ending::Terminated if component == STATIC_PODS[0] => {
                vec![etcd(
                    self.now,
                    "osutil/interrupt_unix.go:65",
                    "received signal; shutting down",
                    "\"signal\":\"terminated\"",
                )]
            }
            _ => return,
        };
        self.print(process, &line);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use kernel::Duration;

    #[test]
    fn lines_have_the_headers_of_their_loggers() {
        let at = Instant::START + Duration::from_micros(1_500);
        assert!(klog(at, ('I', "a.go:1", "text")).ends_with("00:00:00.001500       1 a.go:1] text"));
        let line = etcd(at, "a.go:1", "text", "\"b\":1");
        assert!(serde_json::from_str::<serde_json::Value>(&line).is_ok_and(|line| line["b"] == 1), "{line}");
    }
}
