//! What a change does to the graph of references: the needs that it leaves unmet, and what its verdict takes on trust.

use std::collections::{BTreeMap, BTreeSet};

use references::{
    Evidence, FieldPath, Graph, Link, Manifest, NewlyUnmet, ObjectId, ObjectName, Usage, find_newly_unmet,
};
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::Options;
use super::manifest::{is_part_of, qualified};
use super::missing::has_maker;
use super::storage::{IS_DEFAULT, find_assumed_storage, shared_claims};
use crate::Inferred;
use crate::operators::MADE_BY;

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct ChangedLinks {
    pub unmet: Vec<UnmetNeed>,
    pub assumptions: Vec<Assumption>,
    /// The workloads whose spec the change edits, or whose pods need an object that it edits.
    pub workloads: BTreeSet<ObjectName>,
    /// The changed Services to which a custom route, such as a VirtualService, still leads.
    pub routed_services: BTreeSet<ObjectName>,
}

/// A need that no real object meets after a change, and that was not unmet before.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct UnmetNeed {
    pub user: ObjectName,
    pub field: FieldPath,
    pub usage: Usage,
    pub target: ObjectName,
    /// The key or the port that the target lacks.
    pub part: Option<String>,
    pub evidence: Evidence,
    pub is_optional: bool,
    /// Whether something outside of the files is taken to provide the target.
    pub is_assumed: bool,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Assumption {
    pub object: ObjectName,
    /// What follows the name of the object.
    pub text: String,
}

/// The objects of a cluster before and after a change.
pub(super) struct Revisions<'a> {
    before: Graph<'a>,
    after: Graph<'a>,
    /// The objects that are added or removed, or that differ in more than their metadata.
    changed: BTreeSet<ObjectId<'a>>,
}

impl ChangedLinks {
    pub fn is_empty(&self) -> bool {
        *self == ChangedLinks::default()
    }

    /// Adds those of a later step. A workload that this step edits may no longer have its earlier needs.
    pub fn append(&mut self, later: ChangedLinks) {
        self.unmet.retain(|need| !later.workloads.contains(&need.user));
        self.unmet.extend(later.unmet);
        self.assumptions.extend(later.assumptions);
        self.workloads.extend(later.workloads);
        self.routed_services.extend(later.routed_services);
    }
}

impl<'a> Revisions<'a> {
    /// `inferred` are the objects of a saved `cluster` that its files lack.
    pub fn of(
        cluster: &[&'a Value],
        inferred: &'a [Inferred],
        [base, change]: [Vec<&'a Value>; 2],
        options: &'a Options,
    ) -> Self {
        // The template of their owner says what the next pods need.
        let is_copy = |it: Manifest<'_>| {
            matches!(it.kind(), "Pod" | "ReplicaSet" | "Job") && it.get("metadata.ownerReferences").is_set()
        };
        let mut old = index_by_id(cluster.iter().copied().filter(|it| !is_copy(Manifest(it))));
        let base = index_by_id(base);
        let change = index_by_id(change);
        let mut new = old.clone();
        new.retain(|key, _| !base.contains_key(key));
        new.extend(&change);
        old.extend(&base);

        let differs = |key| !old.get(key).zip(new.get(key)).is_some_and(|(old, new)| have_same_content(*old, *new));
        let changed = base.keys().chain(change.keys()).filter(|key| differs(*key)).map(|(_, id)| *id).collect();
        let [before, after] = [(old, base), (new, change)].map(|(all, written)| {
            let mut graph = Graph::of(all.into_values());
            graph.add_references(&|it| options.operators.of_object(it.0).map_or(&[], |it| &it.references));
            for Inferred { kind, namespace, name, .. } in inferred {
                let object = ObjectId { kind, namespace, name };
                if !written.contains_key(&("", object)) {
                    graph.mark_as_assumed(object);
                }
            }
            graph
        });
        Revisions { before, after, changed }
    }

    /// The missing objects whose names have taken the place of a real object's name. They are likely misspelt.
    pub fn list_redirections(&self) -> BTreeSet<ObjectId<'a>> {
        let unmet = find_newly_unmet(&self.before, &self.after).into_iter();
        unmet.filter(|one| one.evidence == Evidence::Redirected).map(|one| one.link.need.target).collect()
    }

    /// The assumed objects for which the change brings a real one.
    pub fn list_replaced(&self) -> Vec<Manifest<'a>> {
        let is_replaced =
            |id| self.before.is_assumed(id) && !self.after.is_assumed(id) && self.after.find(id).is_some();
        self.before.manifests().iter().copied().filter(|old| is_replaced(old.id())).collect()
    }

    /// `provided` are the objects that are made up for the change.
    pub fn describe(&self, provided: &[Value]) -> ChangedLinks {
        let provided = BTreeSet::from_iter(provided.iter().map(|it| Manifest(it).id()));
        let may_make = |it: &&Manifest<'_>| it.is_custom() || it.kind() == "Role" || it.annotation(MADE_BY).is_set();
        let mut makers = BTreeMap::<&str, Vec<&Value>>::new();
        for maker in self.after.manifests().iter().filter(may_make) {
            makers.entry(maker.namespace()).or_default().push(maker.0);
        }

        let mut links = ChangedLinks { assumptions: self.list_assumed_storage(), ..ChangedLinks::default() };
        for NewlyUnmet { link, lack, evidence } in find_newly_unmet(&self.before, &self.after) {
            let Link { user, need } = link;
            let is_assumed = match need.usage {
                _ if provided.contains(&need.target) || self.after.is_assumed(need.target) => true,
                Usage::Names => may_exist(link, evidence, makers.get(need.target.namespace).map_or(&[], Vec::as_slice)),
                _ => false,
            };
            links.unmet.push(UnmetNeed {
                user: user.id().to_name(),
                field: link.locate(lack),
                usage: need.usage,
                target: need.target.to_name(),
                part: lack.name_part(),
                evidence,
                is_optional: need.is_optional,
                is_assumed,
            });
        }

        for Link { need, .. } in self.after.links().iter().filter(|link| link.need.usage == Usage::Names) {
            if need.target.kind == "Service"
                && self.changed.contains(&need.target)
                && self.after.find_lack(need).is_none()
            {
                links.routed_services.insert(need.target.to_name());
            }
        }

        let edited = self.changed.iter().filter_map(|object| self.after.find(*object));
        let is_hit = |link: &&Link<'a>| link.need.usage.is_of_pods() && self.changed.contains(&link.need.target);
        let users = self.after.links().iter().filter(is_hit).map(|link| link.user);
        links.workloads =
            edited.chain(users).filter(|it| it.pod_template().is_some()).map(|it| it.id().to_name()).collect();
        links
    }

    /// Assumed storage lets a claim grow and be shared, and deletes its data with it. Real storage may do none of that.
    fn list_assumed_storage(&self) -> Vec<Assumption> {
        let mut texts = BTreeMap::new();
        for graph in [&self.before, &self.after] {
            let default = graph.manifests().iter().find(|it| it.annotation(IS_DEFAULT).text() == "true");
            let find_storage = |claim| find_assumed_storage(claim, default.map_or("", |it| it.name()), graph);
            let all = Vec::from_iter(graph.manifests().iter().map(|it| it.0));
            let shared = BTreeSet::from_iter(shared_claims(&all).into_iter().map(|claim| Manifest(claim).id()));

            for object in self.changed.iter().filter_map(|object| graph.find(*object)) {
                // New pods that do not mount a claim cannot share it with the old ones.
                let kept =
                    Vec::from_iter(self.after.find(object.id()).into_iter().flat_map(Manifest::list_mounted_claims));
                let mounted =
                    object.list_mounted_claims().filter(|claim| shared.contains(claim) && kept.contains(claim));
                for claim in mounted.filter_map(|claim| graph.find(claim)) {
                    let Some(storage) = find_storage(claim) else { continue };
                    let text = format!(
                        "has two pods at once on {}; whether they can share it depends on {}, which the files lack",
                        qualified(claim.0),
                        qualified(storage.0)
                    );
                    texts.insert(object.id(), text);
                }

                let has_existed = self.before.find(object.id()).is_some() && !self.before.is_assumed(object.id());
                if object.kind() == "PersistentVolumeClaim"
                    && has_existed
                    && let Some(storage) = find_storage(object)
                {
                    let text = format!(
                        "depends on {}, which the files lack; whether the volume can grow, and whether it outlives \
                         its claim, is not known",
                        qualified(storage.0)
                    );
                    texts.entry(object.id()).or_insert(text);
                }
            }
        }
        texts.into_iter().map(|(object, text)| Assumption { object: object.to_name(), text }).collect()
    }
}

/// With the group of a custom kind.
fn index_by_id<'a>(all: impl IntoIterator<Item = &'a Value>) -> BTreeMap<(&'a str, ObjectId<'a>), Manifest<'a>> {
    all.into_iter().map(Manifest).map(|it| ((if it.is_custom() { it.group() } else { "" }, it.id()), it)).collect()
}

fn have_same_content(old: Manifest<'_>, new: Manifest<'_>) -> bool {
    let is_saved = old.get("metadata.uid").is_set();
    let is_same = |key: &&str| match new.get(key).0 {
        written if is_saved => is_part_of(written, old.get(key).0),
        written => written == old.get(key).0,
    };
    ["spec", "data", "stringData", "binaryData"].iter().all(is_same)
}

/// Whether the real cluster may have the target of a link, although the files lack it.
fn may_exist(link: &Link<'_>, evidence: Evidence, makers: &[&Value]) -> bool {
    let ObjectId { kind, namespace, name } = link.need.target;
    let is_made = match kind {
        "Secret" | "ConfigMap" => has_maker((kind, namespace, name), makers),
        "Service" => makers.iter().any(|maker| is_service_of_operator(name, Manifest(maker))),
        _ => false,
    };
    match evidence {
        Evidence::PartMissing => false,
        Evidence::Removed | Evidence::Redirected => is_made,
        // Secrets are often created by hand, and other namespaces belong to other teams.
        Evidence::KindIsComplete => is_made || kind == "Secret" || namespace != link.user.namespace(),
        Evidence::None => true,
    }
}

/// Operators name their Services after the custom resource or its kind: `db-rw`, `prometheus-operated`.
fn is_service_of_operator(service: &str, made: Manifest<'_>) -> bool {
    let Some((kind, name)) = made.annotation(MADE_BY).text().split_once('/') else { return false };
    // Argo Rollouts creates no Service.
    made.pod_template().is_some()
        && kind != "Rollout"
        && (service.contains(name) || service.contains(&kind.to_lowercase()))
}
