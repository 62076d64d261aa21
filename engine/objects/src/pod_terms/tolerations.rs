//! Taints of nodes and tolerations of pods.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/component-helpers/scheduling/corev1/helpers.go and
//! staging/src/k8s.io/api/core/v1/toleration.go (ToleratesTaint).
//! Left out, with the assumption `field`: the operators `Lt` and `Gt` (alpha, off).

use k8s_openapi::api::core::v1 as api;

use super::super::meta::Name;

/// Taint of cordoned nodes.
pub const UNSCHEDULABLE: &str = "node.kubernetes.io/unschedulable";
/// Taint of nodes whose `Ready` condition is false.
pub const NOT_READY: &str = "node.kubernetes.io/not-ready";
/// Taint of nodes whose kubelet has stopped reporting.
pub const UNREACHABLE: &str = "node.kubernetes.io/unreachable";

/// The effect on pods that do not tolerate the taint.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Effect {
    /// They are not scheduled on the node.
    NoSchedule,
    /// They are scheduled on the node only if no other fits.
    PreferNoSchedule,
    /// They are not scheduled on the node, and are evicted if they already run there.
    NoExecute,
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Taint {
    pub key: Name,
    /// Often empty.
    pub value: Name,
    pub effect: Effect,
}

#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Toleration {
    /// Empty: any key.
    pub key: Name,
    /// `None`: any value (operator `Exists`).
    pub value: Option<Name>,
    /// `None`: any effect.
    pub effect: Option<Effect>,
    /// `tolerationSeconds` of a `NoExecute` taint; `None`: forever. [s]
    pub seconds: Option<i64>,
}

impl Effect {
    pub fn name(self) -> &'static str {
        match self {
            Effect::NoSchedule => "NoSchedule",
            Effect::PreferNoSchedule => "PreferNoSchedule",
            Effect::NoExecute => "NoExecute",
        }
    }

    pub fn from_name(name: &str) -> Option<Effect> {
        [Effect::NoSchedule, Effect::PreferNoSchedule, Effect::NoExecute]
            .into_iter()
            .find(|effect| effect.name() == name)
    }

    /// Whether the scheduler filters out the node for pods without a toleration.
    pub fn forbids(self) -> bool {
        self != Effect::PreferNoSchedule
    }
}

impl Taint {
    /// `None` if there is no such effect.
    pub fn new(key: Name, value: Name, effect: &str) -> Option<Taint> {
        Effect::from_name(effect).map(|effect| Taint { key, value, effect })
    }
}

impl Toleration {
    /// Compiles a toleration; `None` if it can tolerate nothing because its operator or effect is unknown.
    pub fn from_api(toleration: &api::Toleration) -> Option<Toleration> {
        let effect = match toleration.effect.as_deref().unwrap_or_default() {
            "" => None,
            name => Some(Effect::from_name(name)?),
        };
        let value = match toleration.operator.as_deref().unwrap_or_default() {
            "" | "Equal" => Some(toleration.value.as_deref().unwrap_or_default().into()),
            "Exists" => None,
            _ => return None,
        };
        let key = toleration.key.as_deref().unwrap_or_default().into();
        Some(Toleration { key, value, effect, seconds: toleration.toleration_seconds })
    }

    pub fn tolerates(&self, taint: &Taint) -> bool {
        self.effect.is_none_or(|effect| effect == taint.effect)
            && (self.key.is_empty() || self.key == taint.key)
            && self.value.as_ref().is_none_or(|value| *value == taint.value)
    }
}

/// Whether one of `tolerations` tolerates `taint`.
pub fn tolerated(taint: &Taint, tolerations: &[Toleration]) -> bool {
    tolerations.iter().any(|toleration| toleration.tolerates(taint))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn toleration(key: &str, operator: &str, value: &str, effect: &str) -> Option<Toleration> {
        let text = |text: &str| (!text.is_empty()).then(|| text.to_owned());
        Toleration::from_api(&api::Toleration {
            key: text(key),
            operator: text(operator),
            value: text(value),
            effect: text(effect),
            toleration_seconds: None,
        })
    }

    #[test]
    fn a_toleration_matches_key_value_and_effect_or_leaves_them_open() {
        let taint = Taint { key: "k".into(), value: "v".into(), effect: Effect::NoSchedule };
        for (key, operator, value, effect, expected) in [
            ("k", "", "v", "", true),
            ("k", "Equal", "w", "", false),
            ("k", "Exists", "", "NoSchedule", true),
            ("k", "Exists", "", "NoExecute", false),
            ("", "Exists", "", "", true),
            ("j", "Exists", "", "", false),
            ("k", "", "", "", false),
        ] {
            let toleration = toleration(key, operator, value, effect).expect("valid");
            assert_eq!(toleration.tolerates(&taint), expected, "{toleration:?}");
        }
        assert_eq!(toleration("k", "Gt", "5", ""), None);
        assert_eq!(toleration("k", "Exists", "", "Never"), None);
    }
}
