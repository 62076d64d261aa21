//! Prepares a change for the simulated cluster. Adds the objects that operators would create, before and after the
//! change, and the objects that other tools are assumed to provide for the new manifests.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};

use references::{Manifest, ObjectId};
use serde_json::Value;

use super::addresses::{TakenAddress, list_taken_addresses};
use super::expansion::{Custom, Expansion, is_deployed_hook, is_skipped};
use super::links::{ChangedLinks, Revisions};
use super::manifest::{Id, id, is_custom, is_part_of, listed, qualified, template};
use super::written::{keep_altered, list_edited};
use super::{
    Derived, Inert, Options, Stage, detach, missing, pull_local_images, saved_pods, stage, storage, take_nodes,
};
use crate::Saved;
use crate::definitions::define_routing;
use crate::invented::name_object;
use crate::operators::Unread;
use crate::value::{kind, map, name, put};

/// The annotation that is set on a pod template to imitate an operator that restarts the pods.
const RESTARTED: &str = "kubectl.kubernetes.io/restartedAt";
const REVIEW: &str = "review this change yourself, and accept it in wavetank.toml";

/// Both sides of a change with their hooks, in the order in which they are applied.
#[derive(Clone, Debug, Default)]
pub struct Prepared {
    pub base: Vec<Value>,
    pub change: Vec<Value>,
    /// The objects that the change needs but does not contain. Other tools are assumed to create them.
    pub provided: Vec<Value>,
    pub assumed: Vec<String>,
    /// Objects that the change adds, edits or removes without any effect in the simulation.
    pub inert: Vec<Inert>,
    /// Like `inert`, for kinds whose change gets only a note in the report.
    pub noted: Vec<Inert>,
    /// The edited objects that may not reach the cluster as written, each before and after the change. A version that
    /// does not exist is `null`.
    pub written: Vec<[Value; 2]>,
    pub links: ChangedLinks,
    pub taken_addresses: Vec<TakenAddress>,
}

impl Prepared {
    /// `derived` is the derived cluster if `saved` has only manifests, and `None` for a saved cluster.
    pub fn of(saved: &Saved, derived: Option<&Derived>, options: &Options, base: &[Value], change: &[Value]) -> Self {
        let cluster: Vec<&Value> = match derived {
            Some(derived) => derived.manifests.iter().chain(&derived.custom).collect(),
            None => saved.objects.iter().chain(&saved.undefined).collect(),
        };
        let mut old = Expansion::of(base.iter(), &cluster, options);
        let mut new = Expansion::of(change.iter(), &cluster, options);
        // If the base lacks a custom resource, compare the new version with the version in the cluster.
        let present = Expansion::of(cluster.iter().copied().filter(|it| is_custom(it)), &cluster, options);
        if derived.is_none() {
            old.custom.iter_mut().chain(&mut new.custom).for_each(|it| saved_pods::fit_to_saved(it, &saved.objects));
        }

        let mut prepared = Prepared::default();
        prepared.compare(&present, &old, &mut new, options);
        prepared.assumed.extend(new.stand_ins().filter(|line| derived.is_none_or(|it| !it.assumed.contains(line))));

        prepared.written = list_edited(&present, &old, &new);
        let [old_unstored, unstored] = [&old, &new].map(list_unstored);
        let take_hooks = |side: &mut Expansion| {
            Vec::from_iter(side.hooks.drain(..).filter(|it| is_deployed_hook(it) || is_skipped(it)))
        };
        let old_hooks = take_hooks(&mut old);
        let new_hooks = take_hooks(&mut new);
        prepared.base = old.into_manifests(&cluster).into_iter().chain(old_hooks).collect();
        prepared.change = new.into_manifests(&cluster).into_iter().chain(new_hooks).collect();
        let with_data = BTreeSet::from_iter(prepared.change.iter().filter(|it| missing::has_data(it)).map(qualified));
        missing::fill_empty_secrets(&mut prepared.base);
        missing::fill_empty_secrets(&mut prepared.change);
        if derived.is_some_and(|it| it.has_local_images) {
            pull_local_images(&mut prepared.base);
            pull_local_images(&mut prepared.change);
        }
        if let Some(derived) = derived {
            let [old_nodes, new_nodes] = [&mut prepared.base, &mut prepared.change].map(take_nodes);
            let changed =
                old_nodes.iter().chain(&new_nodes).filter(|it| old_nodes.contains(it) != new_nodes.contains(it));
            let describe = |node| Inert::new(node, "the derived cluster has other nodes", "check a saved cluster");
            prepared.inert.extend(changed.map(describe));
            let installed = options.installed();
            let around = Vec::from_iter(cluster.iter().copied().chain(&installed));
            storage::keep_claims_classless(&mut prepared.base, &around);
            storage::keep_claims_classless(&mut prepared.change, &around);
            prepared.taken_addresses = list_taken_addresses(&saved.manifests, &prepared.base, &prepared.change);
            detach(&mut prepared.base, &cluster);
            let lines = detach(&mut prepared.change, &cluster);
            prepared.assumed.extend(lines.into_iter().filter(|line| !derived.assumed.contains(line)));
        }

        keep_altered(&mut prepared.written, [&prepared.base, &prepared.change]);

        let sides = [prepared.base.iter().chain(&old_unstored), prepared.change.iter().chain(&unstored)];
        let inferred = if derived.is_some() { &[] } else { saved.supposed.as_slice() };
        let revisions = Revisions::of(&cluster, inferred, sides.map(Vec::from_iter), options);
        let provided = match derived {
            Some(derived) => prepared.provided_to_derived(derived, &unstored, &revisions.list_redirections(), options),
            None => prepared.provided_to_saved(saved, &unstored),
        };
        let replaced = revisions.list_replaced().into_iter();
        let replaced =
            Vec::from_iter(replaced.filter_map(|it| describe_replaced(it, with_data.contains(&qualified(it.0)))));
        prepared.links = revisions.describe(&provided);
        prepared.base.extend(replaced);

        let names = listed(provided.iter().map(qualified));
        prepared.assumed.extend(
            names.map(|names| format!("other tools are assumed to provide what the change needs and lacks: {names}")),
        );
        prepared.provided = provided;
        prepared.provided.extend(define_routing(cluster.iter().copied().chain(&prepared.change)));

        prepared.provided.sort_by_cached_key(stage);
        prepared.base.sort_by_cached_key(stage);
        prepared.change.sort_by_cached_key(stage);
        prepared
    }

    /// Finds the custom resources whose change has no effect, and restarts pods where an operator may do so.
    fn compare(&mut self, present: &Expansion, old: &Expansion, new: &mut Expansion, options: &Options) {
        let earlier: BTreeMap<String, &Custom> =
            present.custom.iter().chain(&old.custom).map(|it| (qualified(&it.object), it)).collect();
        let kept: BTreeSet<String> = new.custom.iter().map(|it| qualified(&it.object)).collect();
        let removed = old.custom.iter().filter(|it| !kept.contains(&qualified(&it.object)));
        self.noted.extend(removed.clone().filter_map(|it| why_noted(it, options)));
        self.inert.extend(removed.filter_map(|it| why_inert(it, options)));

        let mut restarted = Vec::new();
        for custom in &mut new.custom {
            let before = earlier.get(&qualified(&custom.object));
            if before.is_some_and(|before| is_unchanged(before, custom)) {
                continue;
            }
            self.inert.extend(why_inert(custom, options).or_else(|| describe_unread(before.copied(), custom)));
            self.noted.extend(why_noted(custom, options));

            let restarts = options.operators.of_object(&custom.object).is_some_and(|it| it.restarts);
            if restarts && before.is_some_and(|before| before.made == custom.made) {
                for workload in custom.made.iter_mut().flatten().filter(|it| template(it).is_some()) {
                    put(workload, &["spec", "template", "metadata", "annotations", RESTARTED], "with the change");
                    restarted.push(qualified(workload));
                }
            }
        }
        let line =
            |names| format!("operators restart the pods of {names}, because the spec of their custom resource changes");
        self.assumed.extend(listed(restarted).map(line));
    }

    /// The objects to assume for a change to a saved cluster. A dump shows what exists, so few are needed: namespaces,
    /// Secrets that the change would generate or that its hooks need, and kinds that the dump lacks entirely.
    fn provided_to_saved(&self, saved: &Saved, custom: &[Value]) -> Vec<Value> {
        let makers: Vec<&Value> = self.change.iter().chain(custom).collect();
        let inferred = saved.supposed.iter().filter(|it| it.kind == "RuntimeClass").count();
        let has_runtime_classes = saved.objects.iter().filter(|it| kind(it) == "RuntimeClass").count() > inferred;
        let inferred = saved.supposed.iter().filter(|it| it.kind == "DeviceClass").count();
        let has_device_classes = saved.objects.iter().filter(|it| kind(it) == "DeviceClass").count() > inferred;

        let around = Vec::from_iter(&saved.objects);
        // Dumps contain no Secrets. A saved pod proves that its Secrets exist, but a hook has no saved pod.
        let hooks = Vec::from_iter(self.change.iter().filter(|it| is_deployed_hook(it)).cloned());
        let for_hooks = if hooks.is_empty() { Vec::new() } else { missing::missing(&hooks, &around) };

        let mut missing = missing::missing(&self.change, &around);
        missing.retain(|it| match kind(it) {
            "Namespace" => true,
            "RuntimeClass" => !has_runtime_classes,
            "DeviceClass" | "ResourceSlice" => !has_device_classes,
            "Secret" => missing::has_maker(id(it), &makers) || for_hooks.iter().any(|wanted| id(wanted) == id(it)),
            _ => false,
        });
        missing
    }

    fn provided_to_derived(
        &self,
        derived: &Derived,
        custom: &[Value],
        redirections: &BTreeSet<ObjectId<'_>>,
        options: &Options,
    ) -> Vec<Value> {
        let provided: BTreeMap<Id<'_>, &Value> = derived.provided.iter().map(|it| (id(it), it)).collect();
        let installed = options.installed();
        // Objects that the change removes still count as present here, so that no other tool is assumed to provide
        // them.
        let around = derived.manifests.iter().filter(|it| !provided.contains_key(&id(it)));
        let around: Vec<&Value> = around.chain(&installed).collect();

        let existing: BTreeSet<Id<'_>> = around.iter().map(|it| id(it)).collect();
        // The cluster does not have the Jobs of hooks, so every hook looks newly added. Assume only what the old
        // version of a hook needed, because a new name in the hook may be a typo.
        let old_hooks = self.base.iter().filter(|it| is_deployed_hook(it) && !existing.contains(&id(it)));
        let old_hooks: BTreeMap<Id<'_>, &Value> = old_hooks.map(|it| (id(it), it)).collect();
        let added = self.change.iter().filter(|it| !existing.contains(&id(it)));
        let added: Vec<Value> = added.map(|it| *old_hooks.get(&id(it)).unwrap_or(&it)).cloned().collect();
        let for_added: BTreeSet<String> = missing::missing(&added, &around).iter().map(qualified).collect();
        let makers: Vec<&Value> = self.change.iter().chain(custom).collect();

        let mut needed = Vec::new();
        // Provide for the old hooks too: if a new hook fails, the old hook runs to show whether the change is at fault.
        let users: Cow<'_, [Value]> = match old_hooks.is_empty() {
            true => self.change.as_slice().into(),
            false => self.change.iter().chain(old_hooks.values().copied()).cloned().collect(),
        };
        for mut object in missing::missing(&users, &around) {
            let known = provided.get(&id(&object)).copied();
            let is_assumed = match (known, kind(&object)) {
                (Some(known), _) => map(&object["data"]).any(|(key, _)| known["data"][key].is_null()),
                (_, "ConfigMap") => missing::has_maker(id(&object), &makers),
                // Suppose that the files contained every Secret so far, and a running workload now names a missing
                // Secret. That may be a typo, so it is not assumed. The same holds for the other two kinds.
                (_, of @ ("Secret" | "ServiceAccount" | "PersistentVolumeClaim")) => {
                    for_added.contains(&qualified(&object))
                        || derived.provided.iter().any(|it| kind(it) == of)
                            && !redirections.contains(&Manifest(&object).id())
                        || of == "Secret" && missing::has_maker(id(&object), &makers)
                }
                (_, "StorageClass") => !storage::has_written_volume(name(&object), &around),
                _ => true,
            };
            for (key, value) in known.into_iter().flat_map(|known| map(&known["data"])) {
                put(&mut object, &["data", key], value.clone());
            }
            needed.extend(is_assumed.then_some(object));
        }
        needed
    }
}

/// The objects that refer to others but may never be stored in the simulated cluster: custom resources, webhooks and
/// APIServices.
fn list_unstored(side: &Expansion) -> Vec<Value> {
    let callbacks = side.built_in.iter().filter(|it| stage(it) == Stage::Callbacks);
    side.custom.iter().map(|it| &it.object).chain(callbacks).cloned().collect()
}

/// When a change adds the real version of an assumed object, returns the assumed object as its base. Applying the
/// change then removes the made-up data. If the real object has no data, the made-up keys stay, because an operator is
/// expected to fill it.
fn describe_replaced(assumed: Manifest<'_>, has_real_data: bool) -> Option<Value> {
    // Inferred workloads and nodes are not made up: the pods of the saved cluster prove that they exist.
    if assumed.pod_template().is_some() || assumed.kind() == "Node" {
        return None;
    }
    let mut base = name_object(assumed.built_in_kind()?, assumed.namespace(), assumed.name());
    missing::mark_as_assumed(&mut base);
    if has_real_data {
        base["data"] = assumed.get("data").0.clone();
    }
    Some(base)
}

fn why_inert(custom: &Custom, options: &Options) -> Option<Inert> {
    custom.made.as_ref().err().map(|inert| Inert::clone(inert)).or_else(|| {
        let why = options.operators.of_object(&custom.object)?.change_not_judged.as_ref()?;
        Some(Inert::new(&custom.object, why, REVIEW))
    })
}

/// Reports a custom resource as not judged if its change depends on fields that the operator's description does not
/// read. Otherwise `None`.
fn describe_unread(before: Option<&Custom>, after: &Custom) -> Option<Inert> {
    let Unread { names, decisive, .. } = &after.unread;
    let mut fields = before.map_or_else(|| names.clone(), |before| after.unread.list_differing(&before.unread));
    if let Some(before) = before {
        // Count removed fields only if `before` is a manifest. A saved object also has defaulted fields, and a manifest
        // does not remove those by leaving them out.
        if !Manifest(&before.object).get("metadata.uid").is_set() {
            fields.extend(before.unread.list_differing(&after.unread));
        }
        if before.made != after.made {
            fields.extend(decisive.iter().cloned());
        }
    }
    let why = format!("the change depends on {}, which wavetank does not simulate", listed(fields)?);
    // The custom resource is not counted as a workload, because its stand-in already is.
    Some(Inert { has_pods: false, ..Inert::new(&after.object, &why, REVIEW) })
}

fn why_noted(custom: &Custom, options: &Options) -> Option<Inert> {
    Some(Inert::new(&custom.object, options.operators.of_object(&custom.object)?.change_note.as_ref()?, ""))
}

/// Whether a custom resource is unchanged. Labels and annotations count only if they decide whether the operator's
/// description applies to the object.
fn is_unchanged(before: &Custom, after: &Custom) -> bool {
    let content = |object| map(object).filter(|(field, _)| !["apiVersion", "metadata", "status"].contains(&&***field));
    if before.object["metadata"]["uid"].is_string() {
        return content(&after.object).all(|(field, value)| is_part_of(value, &before.object[field]));
    }
    content(&before.object).eq(content(&after.object))
        && before.related == after.related
        && before.made.as_ref().err() == after.made.as_ref().err()
}
