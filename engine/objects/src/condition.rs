//! Conditions of pods, nodes, deployments and replica sets, in one compact type.

use super::text::Text;
use kernel::Instant;

#[derive(Clone, Copy, PartialEq, Eq, Debug, Hash)]
pub enum ConditionStatus {
    True,
    False,
    Unknown,
}

impl ConditionStatus {
    pub fn as_str(self) -> &'static str {
        match self {
            ConditionStatus::True => "True",
            ConditionStatus::False => "False",
            ConditionStatus::Unknown => "Unknown",
        }
    }

    /// Anything but `True` and `False` is `Unknown`.
    pub fn parse(text: &str) -> Self {
        match text {
            "True" => ConditionStatus::True,
            "False" => ConditionStatus::False,
            _ => ConditionStatus::Unknown,
        }
    }
}

impl From<bool> for ConditionStatus {
    fn from(value: bool) -> Self {
        if value { ConditionStatus::True } else { ConditionStatus::False }
    }
}

// In this order in memory: kind and status are read together.
#[derive(Clone, PartialEq, Debug)]
#[repr(C)]
pub struct Condition {
    /// `Ready`, `Progressing`, …
    pub kind: Text,
    pub status: ConditionStatus,
    /// Machine-readable reason in CamelCase; empty for none.
    pub reason: Text,
    /// Human-readable message; empty for none.
    pub message: Text,
    /// `lastTransitionTime`: when the status last changed.
    pub transition: Instant,
    /// `lastUpdateTime` of a deployment's condition, `lastHeartbeatTime` of a node's.
    pub update: Instant,
    /// `observedGeneration` of a pod's condition; 0 for none.
    pub observed_generation: i64,
}

impl Condition {
    /// A condition without reason and message; `at` is both its transition and its update time.
    pub fn new(kind: impl Into<Text>, status: impl Into<ConditionStatus>, at: Instant) -> Self {
        Condition {
            kind: kind.into(),
            status: status.into(),
            reason: Text::default(),
            message: Text::default(),
            transition: at,
            update: at,
            observed_generation: 0,
        }
    }

    /// Sets reason and message.
    pub fn because(mut self, reason: impl Into<Text>, message: impl Into<Text>) -> Self {
        self.reason = reason.into();
        self.message = message.into();
        self
    }

    /// Whether the status is `True`.
    #[inline]
    pub fn holds(&self) -> bool {
        self.status == ConditionStatus::True
    }
}

/// Finds a condition by its type.
#[inline]
pub fn find<'a>(conditions: &'a [Condition], kind: &str) -> Option<&'a Condition> {
    conditions.iter().find(|condition| &*condition.kind == kind)
}
