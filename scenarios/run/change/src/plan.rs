//! The steps that a change takes in one cluster, for each of its releases.

use std::collections::{BTreeMap, BTreeSet};

use import::derive::stage;
use references::Manifest;
use serde_json::Value;
use simulation::session::Session;
use wavetank_reports::account::Subject;

use crate::claims::list_reinstalled_claims;
use crate::differences::list_differences;
use crate::manifest::{find_stored, subject};
use crate::step::{Goal, Hook, Method, Step, Write};
use crate::tools::{Difference, Tool};
use crate::value::Change;

pub struct Plan<'a> {
    change: &'a Change,
    /// The writes that come before all steps, each with the index of its release.
    pub(crate) first: Vec<(usize, Write<'a>)>,
    /// The first has the objects that no release lists.
    pub(crate) releases: Vec<ReleasePlan<'a>>,
    pub(crate) deleted: Vec<&'a Value>,
    /// The stored claims that are deleted and created again.
    pub(crate) reinstalled: Vec<Value>,
    /// About the edits that their tool does not carry out, which a report must not call "tried".
    pub(crate) warnings: Vec<String>,
}

pub(crate) struct ReleasePlan<'a> {
    pub tool: Tool,
    pub steps: Vec<Step<'a>>,
    /// The steps that deploy the base once more, to see whether its hooks fail too.
    pub base_steps: Vec<Step<'a>>,
    /// The indices of the releases that must be finished before this one begins.
    pub dependencies: Vec<usize>,
    pub hooks: BTreeSet<Subject>,
    /// Those that differ from the hooks of the base.
    pub changed_hooks: BTreeSet<Subject>,
}

impl<'a> Plan<'a> {
    pub fn of(change: &'a Change, session: &Session) -> Self {
        let deleted = change.deleted.iter().rev().filter(|it| find_stored(session, it).is_some()).collect();
        let reinstalled = list_reinstalled_claims(change, session);
        let mut plan =
            Plan { change, first: Vec::new(), releases: Vec::new(), deleted, reinstalled, warnings: Vec::new() };

        let differences = list_differences(change, session);
        let indices = BTreeMap::from_iter(differences.iter().map(|it| it.settings.name.as_str()).zip(0..));
        for difference in &differences {
            let dependencies = difference.settings.depends_on.iter().filter_map(|name| indices.get(name.as_str()));
            plan.add_release(difference, dependencies.copied().collect());
        }
        plan.drop_last_waits();
        plan.warn_of_replaced_releases();

        if differences.iter().any(|release| release.is_changed || !release.writes.is_empty()) {
            plan.add_provided(session);
        }
        plan.first.sort_by_key(|(_, write)| stage(write.manifest));
        plan
    }

    fn add_release(&mut self, difference: &Difference<'a>, dependencies: Vec<usize>) {
        let base_hooks = BTreeMap::from_iter(difference.base_hooks.iter().map(|&old| (subject(old), old)));
        let hooks = difference.hooks.iter().copied();
        let changed_hooks = hooks.clone().filter(|hook| base_hooks.get(&subject(hook)) != Some(hook));
        let mut release = ReleasePlan {
            tool: difference.tool,
            steps: Vec::new(),
            base_steps: difference.list_base_steps(),
            dependencies,
            hooks: hooks.map(subject).collect(),
            changed_hooks: changed_hooks.map(subject).collect(),
        };

        // A derived cluster starts with the accounts and Secrets of hooks, although their last run has deleted them.
        release.steps = release.list_base_hooks().filter_map(Hook::delete_after_success).collect();

        let steps = difference.list_steps();
        self.warn_of_idle_edits(difference, &steps, &release.changed_hooks);
        for step in steps {
            match step {
                Step::Write(write) if write.comes_first => self.first.push((self.releases.len(), write)),
                _ => release.steps.push(step),
            }
        }
        self.releases.push(release);
    }

    fn warn_of_idle_edits(&mut self, difference: &Difference<'_>, steps: &[Step<'_>], hooks: &BTreeSet<Subject>) {
        let tool = difference.tool.name();
        let targets = BTreeSet::from_iter(steps.iter().filter_map(Step::find_target).map(subject));
        let edited = difference.writes.iter().filter(|write| write.base != Some(write.manifest));

        for who in edited.map(|write| subject(write.manifest)).filter(|who| !targets.contains(who)) {
            self.warnings.push(format!("{tool} does not apply the edit of {who}, so it was not tried"));
        }
        for who in difference.removed.iter().map(|old| subject(old.manifest)).filter(|who| !targets.contains(who)) {
            self.warnings.push(format!("{who} stays in the cluster, because {tool} does not prune it"));
        }
        if difference.is_upgrade {
            for who in hooks.difference(&targets) {
                self.warnings.push(format!("the hook {who} does not run in an upgrade, so it was not tried"));
            }
        }
    }

    fn warn_of_replaced_releases(&mut self) {
        for name in BTreeSet::from_iter(self.change.reinstalled.iter().map(|one| &one.releases[0].name)) {
            self.warnings.push(format!(
                "the objects of {name} are deleted with their release and created again; that downtime is not simulated"
            ));
        }
    }

    /// A wait that holds nothing back is left to the verdict, which judges all rollouts.
    fn drop_last_waits(&mut self) {
        let busy = self.releases.iter().filter(|release| release.steps.iter().any(|it| it.find_target().is_some()));
        let mut open = Vec::from_iter(busy.flat_map(|release| release.dependencies.iter().copied()));
        let mut awaited = BTreeSet::new();
        while let Some(index) = open.pop() {
            if awaited.insert(index) {
                open.extend(&self.releases[index].dependencies);
            }
        }

        for (_, release) in self.releases.iter_mut().enumerate().filter(|(index, _)| !awaited.contains(index)) {
            let last = release.steps.iter().rposition(|step| step.find_target().is_some()).unwrap_or(0);
            let mut rest = release.steps.split_off(last);
            rest.retain(|step| !matches!(step, Step::Wait(Goal::Healthy(_) | Goal::Pruned(_))));
            release.steps.extend(rest);
        }
    }

    fn add_provided(&mut self, session: &Session) {
        for manifest in &self.change.provided {
            // A Secret that is assumed already may need a further key.
            let is_new = find_stored(session, manifest).is_none();
            if is_new || Manifest(manifest).kind() != "Namespace" {
                let method = Method::Patch;
                let write = Write { manifest, base: None, method, is_new, comes_first: true, can_be_awaited: false };
                self.first.push((0, write));
            }
        }
    }

    /// Whether the cluster stays as it is.
    pub fn is_empty(&self) -> bool {
        self.list_writes().next().is_none() && self.list_objects().is_empty()
    }

    /// The objects that are created, changed or deleted, and the hooks that differ from those of the base.
    pub fn list_objects(&self) -> BTreeSet<Subject> {
        let written = self.list_changed_writes().map(|write| write.manifest);
        let pruned = self.list_steps().filter_map(|step| if let Step::Prune(old) = step { Some(*old) } else { None });
        let manifests = written.chain(pruned).chain(self.deleted.iter().copied()).chain(&self.change.patches);

        let hooks = self.releases.iter().flat_map(|release| &release.changed_hooks);
        let secrets = self.change.objections.iter().map(|objection| &objection.who);
        manifests.chain(&self.reinstalled).map(subject).chain(hooks.chain(secrets).cloned()).collect()
    }

    /// The written objects that the cluster does not have yet.
    pub fn list_created(&self) -> BTreeSet<Subject> {
        self.list_changed_writes().filter(|write| write.is_new).map(|write| subject(write.manifest)).collect()
    }

    fn list_steps(&self) -> impl Iterator<Item = &Step<'a>> {
        self.releases.iter().flat_map(|release| &release.steps)
    }

    fn list_writes(&self) -> impl Iterator<Item = &Write<'a>> {
        let later = self.list_steps().filter_map(|step| if let Step::Write(write) = step { Some(write) } else { None });
        self.first.iter().map(|(_, write)| write).chain(later)
    }

    fn list_changed_writes(&self) -> impl Iterator<Item = &Write<'a>> {
        self.list_writes().filter(|write| write.base != Some(write.manifest))
    }
}

impl<'a> ReleasePlan<'a> {
    /// The hooks that the base would run in the same upgrade.
    pub fn list_base_hooks(&self) -> impl Iterator<Item = &Hook<'a>> {
        self.base_steps.iter().filter_map(|step| if let Step::StartHook(hook) = step { Some(hook) } else { None })
    }
}
