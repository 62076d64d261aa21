//! What a plan consists of: steps with their actions, and the rows of the tables from which they are drawn.

use serde_json::Value;
use simulation::session::Nanos;

use super::cluster::Shape;
use super::draw::Draw;
use super::fault::Fault;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Group {
    Workload,
    /// An action of a user.
    Operation,
    Fault,
}

/// A kind of step: a row of one of the tables.
pub struct Kind {
    /// Name in `--only`, `--without` and the summary.
    pub name: &'static str,
    pub group: Group,
    /// Probability that a seed includes it. [percent]
    pub likely: u64,
    /// Maximum number of occurrences in a seed that includes it; the minimum is one.
    pub most: u64,
    /// Draws the actions of one occurrence, each with its delay from the start of the step.
    pub draw: fn(&mut Draw, &Shape, u64) -> Vec<(Nanos, Action)>,
}

#[derive(Clone, Debug, PartialEq)]
pub enum Action {
    /// Runs a kubectl command.
    Type {
        /// Arguments of kubectl.
        line: String,
        stdin: Option<String>,
    },
    /// Runs a kubectl command on one of the existing pods: `{pod}` stands for its name.
    OnPod {
        /// Index of the pod, modulo the number of pods.
        nth: u64,
        /// Arguments of kubectl.
        line: &'static str,
    },
    /// Creates a ConfigMap that must exist once its creation is acknowledged, and then reads it.
    Ledger {
        entry: u64,
    },
    /// Adds a node.
    AddNode(Value),
    /// Sets the resource demand of a workload.
    Demand {
        target: String,
        /// As an argument of `demand(…)`.
        amount: Value,
    },
    /// Sets the probe results of a workload's pods, including later ones.
    Health {
        target: String,
        /// `liveness`, `readiness` or `all`.
        probe: &'static str,
        /// The results, and their duration.
        answers: String,
    },
    /// Adds or removes the manifest of a static pod.
    Static {
        node: String,
        manifest: Value,
        /// Whether the manifest is added.
        there: bool,
    },
    /// Starts sending requests to a Service.
    Traffic {
        service: String,
        /// As an argument of `traffic(…)`.
        how: Value,
    },
    /// Lets the pods of a Service call another.
    Calls {
        from: &'static str,
        to: &'static str,
        /// As an argument of `calls(…)`.
        how: Value,
    },
    /// Adds an admission webhook.
    Webhook {
        name: &'static str,
        /// As an argument of `webhook(…)`.
        how: Value,
    },
    Begin(Fault),
    End(Fault),
}

/// An action, and when it happens.
#[derive(Clone, Debug, PartialEq)]
pub struct Step {
    /// [ns]
    pub at: Nanos,
    pub kind: &'static str,
    /// Number among the steps of its kind, from 1.
    pub number: u64,
    pub action: Action,
}

impl Step {
    /// Name for `--without`: `crash-2`.
    pub fn name(&self) -> String {
        format!("{}-{}", self.kind, self.number)
    }
}

/// A kubectl command.
pub(super) fn typed(line: String) -> Action {
    Action::Type { line, stdin: None }
}

/// `kubectl apply` with this manifest.
pub(super) fn applied(manifest: &Value) -> Action {
    Action::Type { line: "apply -f -".to_owned(), stdin: Some(manifest.to_string()) }
}
