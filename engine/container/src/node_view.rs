//! A node as `ps`, `free`, `ip`, `ss` and `/proc` show it to a terminal. The host derives it from the cluster.

use std::collections::BTreeMap;
use std::net::{Ipv4Addr, SocketAddrV4};
use std::sync::Arc;

use kernel::Instant;

use crate::{Environment, Pid, ProcessInfo, Protocol, User};

#[derive(Clone, Debug)]
pub struct NodeView {
    pub address: Ipv4Addr,
    pub cores: u32,
    /// [bytes]
    pub memory: u64,
    pub used_memory: u64,
    /// Of all cores together. [10^-9 CPU]
    pub used_cpu: u64,
    pub processes: BTreeMap<Pid, NodeProcess>,
    pub ports: Vec<NodePort>,
    /// The names and versions of the packages of Kubernetes.
    pub packages: Vec<(&'static str, String)>,
}

#[derive(Clone, Debug)]
pub struct NodeProcess {
    pub info: ProcessInfo,
    /// [bytes]
    pub memory: u64,
}

#[derive(Clone, Copy, Debug)]
pub struct NodePort {
    pub protocol: Protocol,
    pub address: SocketAddrV4,
    pub owner: Option<Pid>,
}

impl NodeProcess {
    /// A child of process 1 that belongs to root.
    pub fn new(pid: Pid, args: Vec<String>, started: Instant, memory: u64) -> Self {
        let info = ProcessInfo {
            pid,
            parent: if pid == Pid::INIT { Pid(0) } else { Pid::INIT },
            session: pid,
            executable: args.first().map_or("", String::as_str).into(),
            args: args.into(),
            env: Environment::default(),
            user: Arc::new(User::default()),
            cwd: "/".into(),
            started,
            hostname: None,
            state: 'S',
            typed_words: Vec::new(),
            is_failure_handled: false,
            descriptors: BTreeMap::new(),
        };
        NodeProcess { info, memory }
    }
}
