//! ClusterRoles with an aggregation rule: they have the rules of all ClusterRoles that their selectors match.
//!
//! Models: kubernetes v1.36.2 pkg/controller/clusterroleaggregation/clusterroleaggregation_controller.go.
//! Upstream looks at every aggregated role after each change of any role, here only those that select it.
//! Left out, in the limits as "Aggregated ClusterRoles are written with an update": server-side apply.

use std::collections::BTreeMap;
use std::sync::Arc;

use k8s_openapi::api::rbac::v1::{ClusterRole, PolicyRule};

use super::caches::Caches;
use super::contract::{Controller, View, Wake};
use objects::selector::Selector;
use objects::{Key, Kind, Object, Resource};
use protocol::client::Agent;
use protocol::client::connection::Call;
use protocol::client::informer::Change;
use protocol::client::routine::{Routine, Step};

/// The controller that fills aggregated ClusterRoles.
#[derive(Clone, Debug, Default)]
pub struct ClusterRoleAggregationController {
    /// The selectors of the aggregated roles.
    aggregated: BTreeMap<Key, Vec<Selector>>,
}

impl Controller for ClusterRoleAggregationController {
    const AGENT: Agent = Agent::ClusterRoleAggregationController;
    const KIND: Kind = Kind::ClusterRole;
    const INFORMERS: &'static [Kind] = &[Kind::ClusterRole];
    const WORKERS: usize = 5;
    const MAX_RETRIES: Option<u32> = None;
    /// The role as it is to be.
    type Inputs = Resource<ClusterRole>;
    type Outcome = ();

    fn concerns(&mut self, _: Kind, change: &Change, _: &Caches, wake: &mut Wake<'_>) {
        let key = change.object().key();
        match change.new.as_ref().and_then(selectors) {
            Some(selectors) => {
                self.aggregated.insert(key.clone(), selectors);
                wake.key(key.clone());
            }
            None => {
                self.aggregated.remove(&key);
            }
        }
        let sides = || [&change.old, &change.new].into_iter().flatten();
        for (other, selectors) in self.aggregated.iter().filter(|(other, _)| **other != key) {
            if sides().any(|role| selectors.iter().any(|selector| selector.matches(&role.meta().labels))) {
                wake.key(other.clone());
            }
        }
    }

    fn inputs(&mut self, key: &Key, caches: &Caches, _: View<'_>) -> Option<Resource<ClusterRole>> {
        let role = caches.resource::<ClusterRole>(key)?;
        let roles = || caches.store(Kind::ClusterRole).iter().filter_map(|object| object.as_resource::<ClusterRole>());
        let rules = rules(&role.meta.name, self.aggregated.get(key)?, roles);
        let same = role.api.rules.as_deref().unwrap_or_default() == rules;
        (!same).then(|| role.with_status(|api| api.rules = Some(rules)))
    }

    fn reconcile(&self, role: &Resource<ClusterRole>, routine: &mut Routine<'_>) -> Step<()> {
        routine.call(|| Call::update(Object::ClusterRole(role.clone())))??;
        Ok(())
    }
}

/// The selectors of an aggregated role; `None` for other roles. One that is not valid selects nothing.
fn selectors(object: &Arc<Object>) -> Option<Vec<Selector>> {
    let rule = object.as_resource::<ClusterRole>()?.api.aggregation_rule.as_ref()?;
    let selectors = rule.cluster_role_selectors.iter().flatten();
    Some(selectors.map(|it| Selector::from_label_selector(it).unwrap_or(Selector::nothing())).collect())
}

/// The rules of the roles that the selectors match, each once, in the order of the selectors and then of the names.
fn rules<'a, I: Iterator<Item = &'a Resource<ClusterRole>>>(
    own: &str,
    selectors: &[Selector],
    roles: impl Fn() -> I,
) -> Vec<PolicyRule> {
    let mut rules: Vec<PolicyRule> = Vec::new();
    for selector in selectors {
        for role in roles().filter(|role| *role.meta.name != *own && selector.matches(&role.meta.labels)) {
            for rule in role.api.rules.iter().flatten() {
                if !rules.contains(rule) {
                    rules.push(rule.clone());
                }
            }
        }
    }
    rules
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn the_rules_of_selected_roles_are_joined_without_repetition() {
        let role = |name: &str, label: &str, resources: &[&str]| {
            let rules: Vec<_> = resources.iter().map(|it| json!({"resources": [it], "verbs": ["get"]})).collect();
            let value = json!({"metadata": {"name": name, "labels": {"part": label}}, "rules": rules});
            Resource::new(serde_json::from_value(value).expect("a role"), &|_| {})
        };
        let roles = [
            role("all", "a", &["secrets"]),
            role("one", "a", &["pods", "nodes"]),
            role("other", "b", &["jobs"]),
            role("two", "a", &["nodes", "events"]),
        ];
        let selector = |text: &str| {
            let value = json!({"matchLabels": {"part": text}});
            Selector::from_label_selector(&serde_json::from_value(value).expect("a selector")).expect("a selector")
        };
        let joined = rules("all", &[selector("b"), selector("a")], || roles.iter());
        let names: Vec<_> = joined.iter().flat_map(|rule| rule.resources.iter().flatten()).collect();
        assert_eq!(names, ["jobs", "pods", "nodes", "events"]);
    }
}
