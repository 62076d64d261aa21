//! How long a Deployment that stands in for an Argo Rollout keeps its stable pods.
//!
//! Models: argo-rollouts of August 2026 utils/replicaset/canary.go (CalculateReplicaCountsForTrafficRoutedCanary).

use serde::Deserialize;

/// Stable pods stop only once enough new ones are available to take over their share of the requests.
#[derive(Clone, Debug, Deserialize)]
#[serde(default)]
pub struct Promotion {
    /// Time for which stable pods stay after all new ones are available. [s]
    pub delay: u32,
    /// The shares of the new pods at which stable pods stop early.
    weights: Vec<u32>,
    max_weight: u32,
}

/// The sizes of both ReplicaSets until the new pods are available.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Stage {
    pub new: i32,
    pub stable: i32,
}

impl Default for Promotion {
    fn default() -> Self {
        Promotion { delay: 0, weights: Vec::new(), max_weight: 100 }
    }
}

impl Promotion {
    /// Its value is this type as JSON. Descriptions of operators set it.
    pub const ANNOTATION: &str = "derived.wavetank.dev/promotion";

    pub fn read(annotation: Option<&str>) -> Option<Self> {
        serde_json::from_str(annotation?).ok()
    }

    /// In the last stage, the new ReplicaSet has all replicas.
    pub fn list_stages(&self, replicas: i32) -> Vec<Stage> {
        let total = self.max_weight.max(1);
        let count =
            |weight: u32| (u64::from(weight) * u64::from(replicas.unsigned_abs())).div_ceil(total.into()) as i32;

        let mut stages = Vec::new();
        let mut reached = 0;
        for weight in self.weights.iter().copied().chain([total]) {
            if reached < weight && weight <= total {
                stages.push(Stage { new: count(weight), stable: count(total - reached) });
                reached = weight;
            }
        }
        stages
    }

    /// The most pods that run beyond `replicas`.
    pub fn count_surge(&self, replicas: i32) -> i32 {
        self.list_stages(replicas).iter().map(|stage| stage.new - replicas + stage.stable).fold(0, i32::max)
    }
}
