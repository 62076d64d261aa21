//! The usual remedies for each reason of a finding, other than more nodes.

use std::collections::BTreeSet;

use k8s_openapi::api::policy::v1::PodDisruptionBudget;
use serde_json::{Map, Value, json};
use simulation::outcome::verdict::{Effect, Finding, Reason, Subject};
use wavetank_engine::objects::labels::{HOSTNAME, ZONE};
use wavetank_engine::objects::quantity::Quantity;
use wavetank_engine::objects::selector::Selector;
use wavetank_engine::objects::{Labels, Name, Resource};

use super::facts::{Facts, subject};
use crate::patch::{Action, Change, Target};
use crate::question::Asked;

const BUDGET: &str = "PodDisruptionBudget";
const SECOND_REPLICA: &str = "2 replicas instead of 1";

/// The remedies in the order in which to try them, each with its changes. `doubled` are the objects whose change
/// has given a workload its second replica already.
pub(super) fn changes(
    finding: &Finding,
    facts: &Facts,
    doubled: &BTreeSet<Subject>,
    asked: &Asked,
) -> Vec<Vec<Change>> {
    let workload = facts.object(&finding.who).map(|object| Workload { who: &finding.who, object, facts });
    if finding.who.is_per_node() {
        let is_crowded_out = finding.reasons.iter().any(|reason| matches!(reason, Reason::NoRoom { .. }));
        return workload.filter(|_| is_crowded_out).map(|daemons| vec![daemons.first_on_nodes()]).into_iter().collect();
    }
    let workload = workload.as_ref();
    let replica = || workload?.second_replica();
    let has = |is: fn(&Reason) -> bool| finding.reasons.iter().any(is);
    let mut all: Vec<Option<Change>> = Vec::new();
    let mut several = Vec::new();
    for reason in &finding.reasons {
        match (reason, &finding.effect) {
            (Reason::SeveralBudgets { budgets }, _) => several = only_first(budgets),
            // A budget that lets the only pod go ends the block with an outage.
            (Reason::Budget { budget, .. }, _) => all.extend([replica(), one_at_a_time(reason), unhealthy_go(budget)]),
            (Reason::Quota { quota, message }, effect) => all.push(higher_quota(quota, message, effect, facts)),
            (Reason::Autoscaler { .. }, Effect::ScaleUndone { asked, desired }) => {
                all.push(
                    facts.autoscaler(&finding.who).and_then(|it| autoscaler_keeps(it, *asked, asked > desired, "")),
                );
            }
            _ => {}
        }
    }
    if let (Effect::Down, Some(workload)) = (&finding.effect, workload) {
        let is_evicted = has(|reason| matches!(reason, Reason::Evicted { .. }));
        // Some clouds end the pods of a spot machine without evicting them.
        let is_ended = has(|reason| *reason == Reason::Deleted) && !asked.nodes.is_empty();
        let is_lost = is_ended || has(|reason| matches!(reason, Reason::NodeLost { .. }));
        if workload.has_several(doubled) {
            all.push(workload.budget().filter(|_| is_evicted));
            let keys = if asked.zones.is_empty() { [HOSTNAME, ZONE] } else { [ZONE, ZONE] };
            all.extend(keys.map(|key| workload.spread(key).filter(|_| is_evicted || is_lost)));
        } else if is_evicted || is_lost {
            all.push(replica());
        }
    }
    let single = all.into_iter().flatten().map(|change| vec![change]);
    [several].into_iter().filter(|changes| !changes.is_empty()).chain(single).collect()
}

pub(super) fn is_replica(change: &Change) -> bool {
    change.notes.iter().any(|note| note.contains(SECOND_REPLICA))
}

fn edit(object: Target, fields: Value, note: String) -> Change {
    Change { action: Action::Edit { object, fields }, notes: vec![note] }
}

/// `place` is `shop/db`.
fn target(api_version: &str, kind: &str, place: &str) -> Option<Target> {
    place.split_once('/').map(|(namespace, name)| Target::new(api_version, kind, namespace, name))
}

/// The change that lets the budget of a reason allow one disruption.
pub(super) fn one_at_a_time(reason: &Reason) -> Option<Change> {
    let Reason::Budget { budget, rule, .. } = reason else { return None };
    let rule = rule.split(';').next().unwrap_or_default();
    let mut spec = json!({"maxUnavailable": 1});
    if rule.starts_with("minAvailable") {
        spec["minAvailable"] = Value::Null;
    }
    let note = format!("maxUnavailable: 1 instead of {}", if rule.is_empty() { "no rule" } else { rule });
    let object = target("policy/v1", BUDGET, budget).filter(|_| rule != "maxUnavailable: 1")?;
    Some(edit(object, json!({"spec": spec}), note))
}

fn unhealthy_go(budget: &str) -> Option<Change> {
    let fields = json!({"spec": {"unhealthyPodEvictionPolicy": "AlwaysAllow"}});
    Some(edit(target("policy/v1", BUDGET, budget)?, fields, "pods that are not ready may be evicted".to_owned()))
}

fn only_first(budgets: &[String]) -> Vec<Change> {
    let Some((first, others)) = budgets.split_first() else { return Vec::new() };
    let deleted = |object| Change { action: Action::Delete(object), notes: vec![format!("deleted; {first} stays")] };
    others.iter().filter_map(|budget| target("policy/v1", BUDGET, budget)).map(deleted).collect()
}

/// From `exceeded quota: team, requested: pods=1, used: pods=4, limited: pods=4`.
fn higher_quota(quota: &str, message: &str, effect: &Effect, facts: &Facts) -> Option<Change> {
    let object = target("v1", "ResourceQuota", quota).filter(|it| facts.object(&it.who).is_some())?;
    let pods = match effect {
        Effect::Missing { available, desired } => desired - available,
        _ => 1,
    };
    let amounts = |label: &str| {
        let list = message.split_once(label).map_or("", |(_, rest)| rest.split(", ").next().unwrap_or(rest));
        list.split(',')
            .filter_map(|pair| pair.split_once('='))
            .filter_map(|it| Some((it.0, Quantity::parse(it.1).ok()?)))
    };
    let raised = amounts("requested: ").filter_map(|(name, each)| {
        let (_, used) = amounts("used: ").find(|(other, _)| *other == name)?;
        Some((name, used.saturating_add(each.saturating_mul(pods)).canonical()))
    });
    let raised: Vec<(&str, String)> = raised.collect();
    let note = raised.iter().map(|(name, amount)| format!("{name} up to {amount}")).collect::<Vec<_>>().join(", ");
    let hard: Map<String, Value> = raised.into_iter().map(|(name, amount)| (name.to_owned(), amount.into())).collect();
    (!hard.is_empty()).then(|| edit(object, json!({"spec": {"hard": hard}}), note))
}

/// Makes `replicas` the minimum of an autoscaler, or else its maximum.
fn autoscaler_keeps(autoscaler: &Value, replicas: i64, is_minimum: bool, why: &str) -> Option<Change> {
    let (min, max) =
        (autoscaler["spec"]["minReplicas"].as_i64().unwrap_or(1), autoscaler["spec"]["maxReplicas"].as_i64()?);
    let (new_min, new_max) = if is_minimum { (replicas, max.max(replicas)) } else { (min.min(replicas), replicas) };
    let (namespace, name) = (autoscaler["metadata"]["namespace"].as_str()?, autoscaler["metadata"]["name"].as_str()?);
    Some(edit(
        Target::new("autoscaling/v2", "HorizontalPodAutoscaler", namespace, name),
        json!({"spec": {"minReplicas": new_min, "maxReplicas": new_max}}),
        format!("{why}{new_min} to {new_max} replicas instead of {min} to {max}"),
    ))
    .filter(|_| new_min > 0)
}

/// A Deployment, a StatefulSet or a DaemonSet.
struct Workload<'a> {
    who: &'a Subject,
    object: Value,
    facts: &'a Facts,
}

impl Workload<'_> {
    fn replicas(&self) -> i64 {
        self.object["spec"]["replicas"].as_i64().unwrap_or(1)
    }

    fn edit(&self, spec: Value, note: String) -> Change {
        let owners = self.object["metadata"]["ownerReferences"].as_array().into_iter().flatten();
        let mut owners = owners.filter(|owner| owner["controller"] == true);
        let owner = owners.find_map(|owner| Some((owner["kind"].as_str()?.to_lowercase(), owner["name"].as_str()?)));
        let mut change =
            edit(Target { api_version: "apps/v1".to_owned(), who: self.who.clone() }, json!({"spec": spec}), note);
        change
            .notes
            .extend(owner.map(|(kind, name)| format!("set this in {kind}/{name}, whose operator would undo it")));
        change
    }

    /// `None` if it has more than one, or if its pods would share a volume that only one node can mount.
    fn second_replica(&self) -> Option<Change> {
        let volumes = self.object["spec"]["template"]["spec"]["volumes"].as_array().into_iter().flatten();
        let mut claims = volumes.filter_map(|volume| volume["persistentVolumeClaim"]["claimName"].as_str());
        let is_shared = |name: &str| {
            let claim = self.facts.object(&subject("PersistentVolumeClaim", &self.who.namespace, name));
            let modes = claim.as_ref().and_then(|claim| claim["spec"]["accessModes"].as_array());
            modes.is_some_and(|modes| modes.iter().any(|mode| mode == "ReadWriteMany" || mode == "ReadOnlyMany"))
        };
        if self.replicas() != 1 || !claims.all(is_shared) {
            return None;
        }
        let note = format!("{SECOND_REPLICA}, if its program allows that");
        match self.facts.autoscaler(self.who) {
            Some(autoscaler) => autoscaler_keeps(autoscaler, 2, true, &format!("{note}: ")),
            None => Some(self.edit(json!({"replicas": 2}), note)),
        }
    }

    /// Whether it has several replicas, or gets them from an earlier change.
    fn has_several(&self, doubled: &BTreeSet<Subject>) -> bool {
        self.replicas() > 1 || self.second_replica().is_some_and(|change| doubled.contains(&change.object()))
    }

    /// Pods that have waited for a new node fill it before its daemons come, unless these may preempt them.
    fn first_on_nodes(&self) -> Change {
        let spec = json!({"template": {"spec": {"priorityClassName": "system-node-critical"}}});
        self.edit(spec, "a priority that gets its pods onto full nodes".to_owned())
    }

    /// A budget for a workload that has none.
    fn budget(&self) -> Option<Change> {
        let compiled =
            |selector: &Value| Selector::from_label_selector(&serde_json::from_value(selector.clone()).ok()?).ok();
        let fields = self.object["spec"]["template"]["metadata"]["labels"].as_object().into_iter().flatten();
        let labels: Labels = fields.filter_map(|(key, it)| Some((Name::from(&**key), it.as_str()?.into()))).collect();
        let is_in_the_way = |budget: &Resource<PodDisruptionBudget>| {
            let has_selector = budget.api.spec.as_ref().is_some_and(|spec| spec.selector.is_some());
            *budget.meta.name == *self.who.name || has_selector && budget.compiled.0.matches(&labels)
        };
        if self.facts.budgets(&self.who.namespace).any(is_in_the_way) {
            return None;
        }
        let selector = self.object["spec"]["selector"].clone();
        let object = Target::new("policy/v1", BUDGET, &self.who.namespace, &self.who.name);
        let action = Action::Budget { object, labels: compiled(&selector)?.to_string(), selector };
        Some(Change { action, notes: vec![format!("new, lets one pod of {} go at a time", self.who)] })
    }

    fn spread(&self, key: &str) -> Option<Change> {
        // Without `Honor`, a lost or cordoned node would count as an empty place, and keep new pods off all others.
        let mut constraint = json!({
            "maxSkew": 1, "topologyKey": key, "whenUnsatisfiable": "DoNotSchedule", "nodeTaintsPolicy": "Honor",
            "labelSelector": self.object["spec"]["selector"],
        });
        if self.who.kind == "Deployment" {
            // Otherwise the old pods of a rollout decide where the new ones go.
            constraint["matchLabelKeys"] = json!(["pod-template-hash"]);
        }
        // A constraint keeps pods off nodes that lack its label.
        let has_label = self.facts.nodes.iter().any(|node| node.meta().labels.contains_key(key));
        let spec = json!({"template": {"spec": {"topologySpreadConstraints": [constraint]}}});
        has_label.then(|| self.edit(spec, format!("spread over {}", if key == ZONE { "zones" } else { "nodes" })))
    }
}
