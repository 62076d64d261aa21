//! `kubeadm upgrade`. There is one version, so that a plan has nothing to offer.
//!
//! Models: kubernetes v1.36.2 cmd/kubeadm/app/cmd/upgrade, cmd/kubeadm/app/cmd/phases/upgrade.

use super::{Done, READING, UPLOADING, VERSION};

pub(super) fn plan() -> String {
    let number = VERSION.trim_start_matches('v');
    format!(
        "[preflight] Running pre-flight checks.\n[upgrade/config] {READING}\n[upgrade/config] {UPLOADING}\n\
         [upgrade] Running cluster health checks\n[upgrade] Fetching available versions to upgrade to\n\
         [upgrade/versions] Cluster version: {number}\n[upgrade/versions] kubeadm version: {VERSION}\n\
         [upgrade/versions] Target version: {VERSION}\n[upgrade/versions] Latest version in the v1.36 series: {VERSION}\n\n\
         Awesome, you're up-to-date! Enjoy!\n"
    )
}

/// `1.36.2` as numbers.
fn numbers(version: &str) -> Vec<u32> {
    version.trim_start_matches('v').split(['.', '-']).map(|part| part.parse().unwrap_or(0)).collect()
}

pub(super) fn apply(version: &str) -> Done {
    let wanted = if version.is_empty() { VERSION } else { version };
    let checks = format!(
        "[upgrade] {READING}\n[upgrade] {UPLOADING}\n[upgrade/preflight] Running preflight checks\n\
         [upgrade] Running cluster health checks\n[upgrade/preflight] You have chosen to upgrade the cluster version to {:?}\n\
         [upgrade/versions] Cluster version: {VERSION}\n[upgrade/versions] kubeadm version: {VERSION}\n",
        format!("v{}", wanted.trim_start_matches('v'))
    );
    let (asked, own) = (numbers(wanted), numbers(VERSION));
    let (order, hint) = match asked.cmp(&own) {
        std::cmp::Ordering::Equal => {
            return Done::printed(format!(
                "{checks}[upgrade/control-plane] The control plane instance for this node was successfully upgraded!\n\
                 [upgrade/kubelet-config] The kubelet configuration for this node was successfully upgraded!\n\
                 [addons] Applied essential addon: CoreDNS\n[addons] Applied essential addon: kube-proxy\n\n\
                 [upgrade] SUCCESS! A control plane node of your cluster was upgraded to {VERSION:?}.\n\n\
                 [upgrade] Now please proceed with upgrading the rest of the nodes by following the right order.\n"
            ));
        }
        std::cmp::Ordering::Less => ("lower than the cluster version", ""),
        std::cmp::Ordering::Greater => {
            ("higher than the kubeadm version", ". Upgrade kubeadm first using the tool you used to install kubeadm")
        }
    };
    Done::Ended {
        stdout: checks,
        stderr: format!(
            "error: error execution phase preflight: the version argument is invalid due to these fatal errors:\n\n\
             \t- Specified version to upgrade to {wanted:?} is {order} {VERSION:?}{hint}\n\nPlease fix the misalignments \
             highlighted above and try upgrading again\n"
        ),
        code: 1,
    }
}

pub(super) fn node() -> String {
    format!(
        "[upgrade] {READING}\n[upgrade] {UPLOADING}\n[upgrade/preflight] Running pre-flight checks\n\
         [upgrade/preflight] Skipping prepull. Not a control plane node.\n\
         [upgrade/control-plane] Skipping phase. Not a control plane node.\n\
         [upgrade/kubeconfig] Skipping phase. Not a control plane node.\n\
         [kubelet-start] Writing kubelet configuration to file \"/var/lib/kubelet/config.yaml\"\n\
         [upgrade/kubelet-config] The kubelet configuration for this node was successfully upgraded!\n\
         [upgrade/addon] Skipping the addon/coredns phase. Not a control plane node.\n\
         [upgrade/addon] Skipping the addon/kube-proxy phase. Not a control plane node.\n"
    )
}
