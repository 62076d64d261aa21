//! Which objects a change writes and deletes in one cluster, and which of its releases it touches.

use std::collections::{BTreeMap, BTreeSet};

use import::derive::{Stage, stage};
use inputs::render::Release;
use serde_json::Value;
use simulation::operators::MADE_BY;
use simulation::session::Session;
use wavetank_reports::account::Subject;

use crate::hooks::{Hook, Phase, is_hook, select_hooks};
use crate::manifest::{find_stored, has_option, id, subject};
use crate::value::Change;

/// Annotations or labels with which an object stays when its manifest is removed.
const KEPT: [(&str, &str); 3] = [
    ("helm.sh/resource-policy", "keep"),
    ("kustomize.toolkit.fluxcd.io/prune", "disabled"),
    ("argocd.argoproj.io/sync-options", "Prune=false"),
];

pub struct Plan<'a> {
    change: &'a Change,
    /// In the order in which they can be applied.
    pub(crate) writes: Vec<Write<'a>>,
    /// The objects that only the base has, each with the index of its release.
    pub(crate) pruned: Vec<(usize, &'a Value)>,
    pub(crate) deleted: Vec<&'a Value>,
    /// The first has the objects that no release lists.
    pub(crate) releases: Vec<ReleasePlan<'a>>,
}

/// An object that is created or updated.
pub(crate) struct Write<'a> {
    pub manifest: &'a Value,
    pub base: Option<&'a Value>,
    /// An index into [`Plan::releases`].
    pub release: usize,
    /// Whether hooks may rely on it: a namespace, a definition, or what another tool provides.
    pub precedes_hooks: bool,
    is_new: bool,
}

#[derive(Default)]
pub(crate) struct ReleasePlan<'a> {
    pub settings: Release,
    pub is_upgrade: bool,
    /// A release that the change leaves as it is runs no hooks.
    is_changed: bool,
    pub hooks: Vec<&'a Value>,
    pub base_hooks: Vec<&'a Value>,
}

impl<'a> Plan<'a> {
    pub fn of(change: &'a Change, session: &Session) -> Self {
        let named = change.releases.iter().map(|it| ReleasePlan { settings: it.release.clone(), ..Default::default() });
        let releases = [ReleasePlan::default()].into_iter().chain(named).collect();
        let mut plan = Plan { change, writes: Vec::new(), pruned: Vec::new(), deleted: Vec::new(), releases };

        let listed = change.releases.iter().zip(1..).flat_map(|(it, at)| it.objects.iter().map(move |who| (who, at)));
        let indices: BTreeMap<&Subject, usize> = listed.collect();
        let find_release = |manifest: &Value| indices.get(&subject(manifest)).copied().unwrap_or(0);

        let mut base = BTreeMap::new();
        for old in &change.base {
            let release = &mut plan.releases[find_release(old)];
            release.is_upgrade |= stage(old) != Stage::Definitions;
            if is_hook(old) {
                release.base_hooks.push(old);
            } else {
                base.insert(id(old), old);
            }
        }

        for manifest in &change.manifests {
            plan.add_manifest(session, manifest, base.remove(&id(manifest)), find_release(manifest));
        }

        let is_stored = |object: &&Value| find_stored(session, object).is_some();
        let removed = change.base.iter().rev().filter(|old| base.contains_key(&id(old)) && !has_option(old, &KEPT));
        plan.pruned = removed.filter(is_stored).map(|old| (find_release(old), old)).collect();
        plan.deleted = change.deleted.iter().rev().filter(is_stored).collect();

        plan.pruned.iter().for_each(|(release, _)| plan.releases[*release].is_changed = true);
        plan.releases.iter_mut().for_each(|release| release.is_changed |= release.hooks != release.base_hooks);

        if !plan.writes.is_empty() || plan.releases.iter().any(|release| release.is_changed) {
            plan.add_provided(session);
        }
        plan.writes.sort_by_key(|write| stage(write.manifest));
        plan
    }

    fn add_provided(&mut self, session: &Session) {
        for manifest in &self.change.provided {
            // A Secret that is assumed already may need a further key.
            let is_new = find_stored(session, manifest).is_none();
            if is_new || manifest["kind"] != "Namespace" {
                self.writes.push(Write { manifest, base: None, release: 0, precedes_hooks: true, is_new });
            }
        }
    }

    fn add_manifest(&mut self, session: &Session, manifest: &'a Value, base: Option<&'a Value>, index: usize) {
        let release = &mut self.releases[index];
        if is_hook(manifest) {
            return release.hooks.push(manifest);
        }

        let is_new = find_stored(session, manifest).is_none();
        let is_same = base == Some(manifest);
        release.is_upgrade |= !is_new && (stage(manifest) == Stage::Workloads || manifest["kind"] == "Service");
        release.is_changed |= !is_same;

        // A Job may have been cleaned up, and an operator's pods may have other owners in a saved cluster.
        let is_of_operator = !manifest["metadata"]["annotations"][MADE_BY].is_null();
        let may_be_missing = manifest["kind"] == "Job" || is_of_operator;
        if !is_same || is_new && !may_be_missing {
            let precedes_hooks =
                stage(manifest) == Stage::Definitions || is_of_operator && stage(manifest) < Stage::Workloads;
            self.writes.push(Write { manifest, base, release: index, precedes_hooks, is_new });
        }
    }

    /// Whether the cluster stays as it is.
    pub fn is_empty(&self) -> bool {
        self.writes.is_empty() && self.list_objects().is_empty()
    }

    /// The objects that are created, changed or deleted, and the hooks that differ from those of the base.
    pub fn list_objects(&self) -> BTreeSet<Subject> {
        let written = self.list_changed_writes().map(|write| write.manifest);
        let deleted = self.pruned.iter().map(|(_, old)| *old).chain(self.deleted.iter().copied());
        let hooks = self.releases.iter().flat_map(ReleasePlan::list_changed_hooks);
        let secrets = self.change.objections.iter().map(|objection| objection.who.clone());
        written.chain(deleted).chain(hooks).chain(&self.change.patches).map(subject).chain(secrets).collect()
    }

    /// The written objects that the cluster does not have yet.
    pub fn list_created(&self) -> BTreeSet<Subject> {
        self.list_changed_writes().filter(|write| write.is_new).map(|write| subject(write.manifest)).collect()
    }

    fn list_changed_writes(&self) -> impl Iterator<Item = &Write<'a>> {
        self.writes.iter().filter(|write| write.base != Some(write.manifest))
    }
}

impl<'a> ReleasePlan<'a> {
    /// The hooks of the new manifests that run in a phase.
    pub fn select_hooks(&self, phase: Phase) -> Vec<Hook<'a>> {
        let hooks = if self.is_changed { self.hooks.as_slice() } else { &[] };
        select_hooks(hooks, phase, &self.settings, self.is_upgrade)
    }

    /// Those that the base would run in that phase of the same upgrade.
    pub fn select_base_hooks(&self, phase: Phase) -> Vec<Hook<'a>> {
        select_hooks(&self.base_hooks, phase, &self.settings, self.is_upgrade)
    }

    pub fn list_changed_hooks(&self) -> impl Iterator<Item = &'a Value> {
        self.hooks.iter().copied().filter(|hook| !self.base_hooks.contains(hook))
    }
}
