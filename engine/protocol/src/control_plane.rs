//! Where the processes of the control plane run: their nodes, pods and addresses.

use std::net::Ipv4Addr;

use crate::distribution::{Distribution, KUBE_PROXY, STATIC_PODS};
use crate::process::Process;
use crate::setup::Setup;
use objects::Name;

impl Setup {
    /// Number of control plane nodes, which are the first in `nodes`; 0 if the control plane has no pods.
    pub fn control_planes(&self) -> u32 {
        if self.like.is_none() {
            return 0;
        }
        let schedulers = self.schedulers.iter().filter(|spec| runs_in_pod(&spec.process));
        let maximum = [self.etcd_members, self.api_servers, self.controller_managers, schedulers.count() as u8];
        maximum.into_iter().max().unwrap_or(1).into()
    }

    /// The internal IP address of the n-th node.
    pub fn node_ip(&self, node: u32) -> Ipv4Addr {
        if let Some(address) = self.nodes.get(node as usize).and_then(|node| node.address) {
            return address;
        }
        let first = match self.like {
            Some(Distribution::Minikube) => Ipv4Addr::new(192, 168, 49, 2),
            _ => Ipv4Addr::new(172, 18, 0, 2),
        };
        Ipv4Addr::from(u32::from(first).wrapping_add(node))
    }

    /// Address and port of the first API server.
    pub fn api_server_address(&self) -> (Ipv4Addr, u16) {
        match self.like {
            Some(like) => (self.node_ip(0), like.api_port()),
            None => (Ipv4Addr::new(172, 18, 0, 1), 6443),
        }
    }

    /// The machine of a replica of the control plane: `control-plane`, `control-plane-2` …
    pub fn control_plane_host(&self, replica: u8) -> Name {
        match (self.like, replica) {
            (Some(like), n) => like.control_plane(n.into()),
            (None, 0) => "control-plane".into(),
            (None, n) => format!("control-plane-{}", u16::from(n) + 1).into(),
        }
    }

    /// The node on which a process runs in a pod, and the name of its component; `None` if it has no pod.
    pub fn pod_of(&self, process: Process) -> Option<(u32, &'static str)> {
        self.like?;
        let [etcd, api_server, controller_manager, scheduler] = STATIC_PODS;
        match process {
            Process::Etcd(n) => (n < self.etcd_members).then_some((n.into(), etcd)),
            Process::ApiServer(n) => Some((n.into(), api_server)),
            Process::ControllerManager(n) => Some((n.into(), controller_manager)),
            Process::Scheduler(n) => {
                let spec = self.schedulers.get(usize::from(n)).filter(|spec| runs_in_pod(&spec.process))?;
                Some((spec.replica.into(), scheduler))
            }
            Process::Proxy(node) => Some((node, KUBE_PROXY)),
            Process::Kubelet(_) | Process::Custom(_) => None,
        }
    }

    /// The process that a component's container runs on a node.
    pub fn process_of(&self, node: u32, component: &str) -> Option<Process> {
        let n = u8::try_from(node).ok();
        let schedulers = (0..self.schedulers.len() as u8).map(Process::Scheduler);
        let all = n.map(|n| [Process::Etcd(n), Process::ApiServer(n), Process::ControllerManager(n)]);
        let mut all = all.into_iter().flatten().chain(schedulers).chain([Process::Proxy(node)]);
        let exists = |process: &Process| match process {
            Process::ApiServer(n) => *n < self.api_servers,
            Process::ControllerManager(n) => *n < self.controller_managers,
            _ => true,
        };
        all.find(|process| exists(process) && self.pod_of(*process) == Some((node, named(component))))
    }
}

/// The component with this name; empty if there is none.
fn named(component: &str) -> &'static str {
    STATIC_PODS.into_iter().chain([KUBE_PROXY]).find(|known| *known == component).unwrap_or_default()
}

/// Whether a scheduler process is the cluster's own, which has a static pod.
fn runs_in_pod(process: &str) -> bool {
    let [.., scheduler] = STATIC_PODS;
    let replica = process.strip_prefix(scheduler).and_then(|rest| rest.strip_prefix('-'));
    process == scheduler || replica.is_some_and(|replica| replica.parse::<u8>().is_ok())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::profiles;

    #[test]
    fn each_component_runs_on_the_node_of_its_replica() {
        let mut setup = Setup::new(1, 0, 3, profiles::laptop());
        assert_eq!((setup.control_planes(), setup.pod_of(Process::Etcd(0))), (0, None));
        setup.like = Some(Distribution::Kind);
        assert_eq!(setup.control_planes(), 3);
        for process in [Process::Etcd(2), Process::ApiServer(0), Process::Scheduler(0), Process::Proxy(7)] {
            let (node, component) = setup.pod_of(process).expect("a pod");
            assert_eq!(setup.process_of(node, component), Some(process));
        }
        assert_eq!((setup.process_of(1, "kube-apiserver"), setup.process_of(0, "web")), (None, None));
    }
}
