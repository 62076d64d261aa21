//! Containers that see each other's processes: those of a pod with `shareProcessNamespace` or `hostPID`, and an
//! ephemeral container with its target.
//!
//! Models: the process namespaces that kubernetes v1.36.2 pkg/kubelet/kuberuntime/util/util.go asks the runtime for
//! (PidNamespaceForPod).
//! Left out, with the assumption `field`: processes of the node and its other pods.

use container::{Neighbour, Pid, Signal};
use protocol::kubelet::PodEvent;

use crate::Context;
use crate::state::{Ending, KILLED, PodWorker};
use kernel::Duration;

/// The container that holds a pod's namespaces is the first process: number, user and command line.
const PAUSE: &[(u32, u32, &str)] = &[(1, 65_535, "/pause")];
/// Processes of a node beside those of its pods.
const HOST: &[(u32, u32, &str)] = &[
    (1, 0, "/sbin/init"),
    (112, 0, "/lib/systemd/systemd-journald"),
    (136, 0, "/usr/local/bin/containerd"),
    (241, 0, "/usr/bin/kubelet --config=/var/lib/kubelet/config.yaml"),
];
/// Time after which a process in another container gets a signal. – constant; a part of a scheduler's time slice.
const SIGNAL: Duration = Duration::from_millis(1);

/// What the containers around one have lent to it.
pub(super) struct Around {
    /// Numbers of the containers.
    members: Vec<usize>,
    /// Theirs, and then what belongs to no container.
    pub lent: Vec<Neighbour>,
}

impl PodWorker {
    /// The n-th container and those with which it shares its processes, sorted.
    pub(super) fn members(&self, n: usize) -> Vec<usize> {
        let spec = &self.pod().spec.api;
        if spec.share_process_namespace == Some(true) || spec.host_pid == Some(true) {
            return (0..self.containers().count()).collect();
        }
        if self.ephemeral.is_empty() {
            return vec![n];
        }
        // Each container with its target; a container without one is its own.
        let names: Vec<_> = self.containers().map(|container| &container.name).collect();
        let target = |n: usize| match self.ephemeral(n) {
            Some(it) if !it.target.is_empty() => names.iter().position(|name| **name == it.target).unwrap_or(n),
            _ => n,
        };
        (0..names.len()).filter(|other| target(*other) == target(n)).collect()
    }

    /// Borrows processes and files of the containers around the n-th.
    pub(super) fn neighbours(&mut self, n: usize) -> Around {
        let mut around = Around { members: Vec::new(), lent: Vec::new() };
        for other in self.members(n).into_iter().filter(|other| *other != n) {
            if let Some(inside) = self.inside_mut(other) {
                around.members.push(other);
                around.lent.push(inside.container.lend());
            }
        }
        let spec = &self.pod().spec.api;
        if spec.host_pid == Some(true) {
            around.lent.push(Neighbour::of_host(HOST, 1_200));
        } else if spec.share_process_namespace == Some(true) {
            around.lent.push(Neighbour::of_host(PAUSE, 7));
        }
        around
    }

    /// Returns what was borrowed.
    pub(super) fn part(&mut self, around: Around) {
        for (n, lent) in around.members.into_iter().zip(around.lent) {
            if let Some(inside) = self.inside_mut(n) {
                inside.container.take_back(lent);
            }
        }
    }

    /// Sends a signal to a process in one of the pod's containers.
    pub(super) fn pass_signal(&mut self, pid: Pid, signal: Signal, ctx: &mut Context<'_, '_>) {
        let at = ctx.out.now() + SIGNAL;
        for n in 0..self.containers().count() {
            let Some(place) = self.place(n, ctx.index) else { continue };
            let Some(inside) = self.inside_mut(n) else { continue };
            if inside.container.receive(pid, signal) {
                if inside.planned.is_none_or(|planned| at < planned) {
                    inside.planned = Some(at);
                    ctx.after(SIGNAL, self.uid, PodEvent::Wake(n as u16, place.run));
                }
                return;
            }
        }
    }

    /// With the first process of its target an ephemeral container ends, too.
    pub(crate) fn end_with_target(&mut self, n: usize, ctx: &mut Context<'_, '_>) {
        let spec = &self.pod().spec.api;
        if self.ephemeral.is_empty() || spec.share_process_namespace == Some(true) || spec.host_pid == Some(true) {
            return;
        }
        let Some(name) = self.containers().nth(n).map(|container| container.name.clone()) else { return };
        let joined = |other: &usize| self.ephemeral(*other).is_some_and(|it| it.target == name);
        let joined: Vec<usize> = (0..self.containers().count()).filter(joined).collect();
        for other in joined {
            if self.place(other, ctx.index).is_some() {
                self.ends_by(other, Ending { at: ctx.out.now(), code: KILLED, oom: false }, ctx);
            }
        }
    }
}
