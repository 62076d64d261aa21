//! The options of an upgrade, which `what-if` and `check` share.

use clap::Args;

const HEADING: &str = "Options of upgrades";

#[derive(Debug, Args)]
pub(super) struct UpgradeOptions {
    /// Upgrade as this cloud does: eks, gke, aks, karpenter, other or none [default: by the labels of each node]
    #[arg(long, value_name = "NAME", help_heading = HEADING)]
    cloud: Option<String>,
    /// Nodes at a time that are replaced by new ones, such as 2 or 25% [default: the cloud's, or 0]
    #[arg(long, value_name = "N", help_heading = HEADING)]
    max_surge: Option<String>,
    /// Nodes at a time that are rebooted; EKS and Karpenter replace them [default: 1, or 0 with a surge]
    #[arg(long, value_name = "N", help_heading = HEADING)]
    max_unavailable: Option<String>,
    /// Maximum time for the drain of a node [default: the cloud's, or as long as it makes progress]
    #[arg(long, value_name = "DURATION", help_heading = HEADING)]
    drain_timeout: Option<String>,
    /// After that time: skip the node, stop the upgrade, or force the pods out [default: the cloud's, or skip]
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
