//! The kernel's settings of a pod: which ones a kubelet allows, and their files below `/proc/sys`.
//!
//! Models: kubernetes v1.36.2 pkg/kubelet/sysctl/{allowlist,safe_sysctls}.go; the defaults of Linux 6.1 and of
//! containerd 2.
//! Left out, with the assumption `field`: any effect of a setting.

use std::sync::{Arc, OnceLock};

use container::files::{Node, Tree};
use k8s_openapi::api::core::v1 as api;

use crate::state::Rejection;

/// The settings that every pod may change, with their defaults.
const SAFE: [(&str, &str); 12] = [
    ("kernel.shm_rmid_forced", "0"),
    ("net.ipv4.ip_local_port_range", "32768\t60999"),
    ("net.ipv4.ip_local_reserved_ports", ""),
    ("net.ipv4.ip_unprivileged_port_start", "0"),
    ("net.ipv4.ping_group_range", "0\t2147483647"),
    ("net.ipv4.tcp_fin_timeout", "60"),
    ("net.ipv4.tcp_keepalive_intvl", "75"),
    ("net.ipv4.tcp_keepalive_probes", "9"),
    ("net.ipv4.tcp_keepalive_time", "7200"),
    ("net.ipv4.tcp_rmem", "4096\t131072\t6291456"),
    ("net.ipv4.tcp_syncookies", "1"),
    ("net.ipv4.tcp_wmem", "4096\t16384\t4194304"),
];

/// Other settings that people look at. The kubelet sets `kernel.panic` and `vm.overcommit_memory` on its node.
const OTHERS: [(&str, &str); 11] = [
    ("fs.file-max", "9223372036854775807"),
    ("kernel.msgmax", "8192"),
    ("kernel.osrelease", "6.1.0"),
    ("kernel.ostype", "Linux"),
    ("kernel.panic", "10"),
    ("kernel.shmmax", "18446744073692774399"),
    ("net.core.somaxconn", "4096"),
    ("net.ipv4.ip_forward", "1"),
    ("vm.max_map_count", "65530"),
    ("vm.overcommit_memory", "1"),
    ("vm.swappiness", "60"),
];

/// The settings of a pod, with dots between the parts of their names.
fn of(spec: &api::PodSpec) -> impl Iterator<Item = (String, &str)> {
    let all = spec.security_context.iter().flat_map(|context| context.sysctls.iter().flatten());
    all.map(|sysctl| (sysctl.name.replace('/', "."), sysctl.value.as_str()))
}

/// Why a kubelet does not run a pod with these settings. `allowed`: further names, or their beginnings with `*`.
pub(crate) fn rejection(spec: &api::PodSpec, allowed: &[String]) -> Option<Rejection> {
    let why = of(spec).find_map(|(name, _)| {
        let (namespace, shared) =
            if name.starts_with("net.") { ("Net", spec.host_network) } else { ("IPC", spec.host_ipc) };
        let covers = |it: &String| it.strip_suffix('*').map_or(*it == name, |start| name.starts_with(start));
        match SAFE.iter().any(|(safe, _)| *safe == name) || allowed.iter().any(covers) {
            true => (shared == Some(true)).then(|| format!("{name:?} not allowed with host {namespace} enabled")),
            false => Some(format!("{name:?} not allowlisted")),
        }
    })?;
    Some(Rejection { reason: "SysctlForbidden".to_owned(), message: format!("forbidden sysctl: {why}") })
}

/// `/proc/sys` of a pod.
pub(crate) fn files(spec: &api::PodSpec, hostname: &str) -> Tree {
    static DEFAULTS: OnceLock<Arc<Tree>> = OnceLock::new();
    let defaults = DEFAULTS.get_or_init(|| {
        let mut tree = Tree::default();
        SAFE.iter().chain(&OTHERS).for_each(|(name, value)| put(&mut tree, name, value));
        Arc::new(tree)
    });
    let mut tree = Tree::over(defaults.clone());
    put(&mut tree, "kernel.hostname", hostname);
    of(spec).for_each(|(name, value)| put(&mut tree, &name, value));
    tree
}

fn put(tree: &mut Tree, name: &str, value: &str) {
    let numbers: Vec<&str> = value.split_whitespace().collect();
    tree.put(&name.replace('.', "/"), Node::file(format!("{}\n", numbers.join("\t")), 0o644));
}
