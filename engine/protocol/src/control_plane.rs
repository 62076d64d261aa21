//! Where the processes of the control plane run: their nodes, pods and addresses.

use std::net::Ipv4Addr;

use crate::distribution::{Distribution, KUBE_PROXY, STATIC_PODS};
use crate::process::Process;
use crate::setup::Setup;
use kernel::Endpoint;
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
        Ipv4Addr::from(u32::from(self.address_before_nodes()).wrapping_add(1).wrapping_add(node))
    }

    /// The first address of the nodes' network, which no node has.
    fn address_before_nodes(&self) -> Ipv4Addr {
        match self.like {
            Some(Distribution::Minikube) => Ipv4Addr::new(192, 168, 49, 1),
            _ => Ipv4Addr::new(172, 18, 0, 1),
        }
    }

    /// Address and port of the cluster: those of the balancer, or of the only API server.
    pub fn api_server_address(&self) -> (Ipv4Addr, u16) {
        match self.like {
            Some(like) if self.api_servers > 1 => (self.address_before_nodes(), like.api_port()),
            Some(like) => (self.node_ip(0), like.api_port()),
            None => (self.address_before_nodes(), 6443),
        }
    }

    /// The address of an API server: that of its node, or the cluster's if it has no node.
    pub fn address_of_server(&self, server: u8) -> Ipv4Addr {
        if self.like.is_some() { self.node_ip(server.into()) } else { self.api_server_address().0 }
    }

    /// The API server on the node with this address.
    pub fn server_at(&self, address: Ipv4Addr) -> Option<u8> {
        self.like?;
        (0..self.api_servers).find(|server| self.node_ip((*server).into()) == address)
    }

    /// The node on which a process runs; `None` if it runs on no node of the cluster.
    pub fn machine_of(&self, process: Process) -> Option<u32> {
        match process {
            Process::Kubelet(node) | Process::Proxy(node) => Some(node),
            _ => self.pod_of(process).map(|(node, _)| node),
        }
    }

    /// The API server on a client's own machine, if kubeadm points the client at it and not at the balancer.
    pub fn local_server(&self, client: Endpoint) -> Option<u8> {
        self.like?;
        let process = Process::at(client)?;
        if !matches!(process, Process::ControllerManager(_) | Process::Scheduler(_) | Process::Kubelet(_)) {
            return None;
        }
        u8::try_from(self.machine_of(process)?).ok().filter(|server| *server < self.api_servers)
    }

    /// The member of etcd that runs on a node.
    pub fn member_on(&self, node: u32) -> Option<u8> {
        let first = u8::try_from(node).ok().filter(|first| self.like.is_some() && *first < self.etcd_members)?;
        Some(self.replaced_members.get(&node).copied().unwrap_or(first))
    }

    /// The member of etcd on an API server's own machine, at which kubeadm points the server.
    pub fn local_member(&self, server: u8) -> Option<u8> {
        self.member_on(server.into())
    }

    /// The members of etcd that an API server with this setup uses.
    pub fn members_of_server(&self, server: u8) -> Vec<u8> {
        let named = (0..u32::BITS).filter(|node| self.flags.api_server.etcd_nodes & (1 << node) != 0);
        let named = Vec::from_iter(named.filter_map(|node| self.member_on(node)));
        match self.local_member(server) {
            _ if !named.is_empty() => named,
            Some(member) => vec![member],
            None => (0..self.etcd_members).map(|first| self.member_on(first.into()).unwrap_or(first)).collect(),
        }
    }

    /// Whether the API servers keep their addresses in the Service `kubernetes` by leases in etcd.
    pub fn has_address_leases(&self) -> bool {
        self.like.is_some() && self.api_servers > 1
    }

    /// The machine of a replica of the control plane: `control-plane`, `control-plane-2` …
    pub fn control_plane_host(&self, replica: u8) -> Name {
        match (self.like, replica) {
            (Some(like), n) => match self.nodes.get(usize::from(n)) {
                Some(node) if u32::from(n) < self.control_planes() => node.name.clone(),
                _ => like.control_plane(n.into()),
            },
            (None, 0) => "control-plane".into(),
            (None, n) => format!("control-plane-{}", u16::from(n) + 1).into(),
        }
    }

    /// The node on which a process runs in a pod, and the name of its component; `None` if it has no pod.
    pub fn pod_of(&self, process: Process) -> Option<(u32, &'static str)> {
        self.like?;
        let [etcd, api_server, controller_manager, scheduler] = STATIC_PODS;
        match process {
            Process::Etcd(n) => {
                let mut nodes = 0..u32::from(self.etcd_members);
                nodes.find(|node| self.member_on(*node) == Some(n)).map(|node| (node, etcd))
            }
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
        let replicas = n.into_iter().flat_map(|n| [Process::ApiServer(n), Process::ControllerManager(n)]);
        let member = self.member_on(node).map(Process::Etcd);
        let mut all = replicas.chain(member).chain(schedulers).chain([Process::Proxy(node)]);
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

    #[test]
    fn a_server_uses_the_members_on_the_nodes_that_it_names_also_after_a_replacement() {
        let mut setup = Setup::new(1, 4, 3, profiles::laptop());
        assert_eq!(setup.members_of_server(1), [0, 1, 2]);
        setup.like = Some(Distribution::Kind);
        assert_eq!(setup.members_of_server(1), [1]);

        setup.replaced_members.insert(1, 3);
        assert_eq!((setup.members_of_server(1), setup.process_of(1, "etcd")), (vec![3], Some(Process::Etcd(3))));
        assert_eq!([1, 3].map(|member| setup.machine_of(Process::Etcd(member))), [None, Some(1)]);
        setup.flags.api_server.etcd_nodes = 0b110;
        assert_eq!(setup.members_of_server(0), [3, 2]);
    }

    #[test]
    fn the_processes_of_a_control_plane_node_use_their_own_server_and_member() {
        let mut setup = Setup::new(1, 4, 3, profiles::laptop());
        (setup.api_servers, setup.controller_managers) = (3, 3);
        assert_eq!((setup.local_server(Endpoint::Kubelet(0)), setup.local_member(0)), (None, None));

        setup.like = Some(Distribution::Kind);
        let clients = [Endpoint::ControllerManager(1), Endpoint::Kubelet(2), Endpoint::Kubelet(3), Endpoint::Proxy(0)];
        assert_eq!(clients.map(|client| setup.local_server(client)), [Some(1), Some(2), None, None]);
        assert_eq!(setup.local_member(2), Some(2));
        assert_eq!(setup.server_at(setup.address_of_server(2)), Some(2));
        assert_eq!((setup.server_at(setup.api_server_address().0), setup.server_at(setup.node_ip(3))), (None, None));
    }
}
