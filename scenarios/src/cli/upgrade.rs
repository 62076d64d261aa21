//! The options of an upgrade, which `what-if` and `check` share.

use clap::Args;

const HEADING: &str = "Options of upgrades";

#[derive(Debug, Args)]
pub(super) struct UpgradeOptions {
    /// Upgrade nodes the way this provider does: eks, gke, aks, karpenter, other or none [default: detected from the
    /// labels of each node]
    #[arg(long, value_name = "NAME", help_heading = HEADING)]
    cloud: Option<String>,
    /// How many nodes at a time are replaced by new nodes, such as 2 or 25% [default: the provider's value, or 0]
    #[arg(long, value_name = "N", help_heading = HEADING)]
    max_surge: Option<String>,
    /// How many nodes at a time are rebooted; EKS and Karpenter replace them instead [default: 1, or 0 with a surge]
    #[arg(long, value_name = "N", help_heading = HEADING)]
    max_unavailable: Option<String>,
    /// Time limit for draining one node [default: the provider's limit, or none while the drain makes progress]
    #[arg(long, value_name = "DURATION", help_heading = HEADING)]
    drain_timeout: Option<String>,
    /// What to do when a drain times out: skip the node, stop the upgrade, or force the pods out [default: the
    /// provider's behaviour, or skip]
    #[arg(long, value_name = "skip|stop|force", help_heading = HEADING)]
    on_timeout: Option<String>,
}

impl UpgradeOptions {
    /// The options that were given, as words of the question.
    pub(super) fn words(&self) -> Vec<String> {
        let options = [
            ("--cloud", &self.cloud),
            ("--max-unavailable", &self.max_unavailable),
            ("--max-surge", &self.max_surge),
            ("--drain-timeout", &self.drain_timeout),
            ("--on-timeout", &self.on_timeout),
        ];
        options.into_iter().filter_map(|(name, value)| Some([name.to_owned(), value.clone()?])).flatten().collect()
    }
}
