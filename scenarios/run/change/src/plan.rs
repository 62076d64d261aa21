//! The steps that a change takes in one cluster, for each of its releases.

use std::collections::{BTreeMap, BTreeSet};

use import::derive::stage;
use references::Manifest;
use serde_json::Value;
use simulation::session::Session;
use wavetank_reports::account::Subject;

use crate::differences::list_differences;
use crate::handovers::{Holders, list_holders, order_releases};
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
    /// The objects that several releases have.
    pub(crate) holders: BTreeMap<Subject, Holders>,
    /// About the edits that their tool does not carry out, which a report must not call "tried".
    pub(crate) warnings: Vec<String>,
}

pub(crate) struct ReleasePlan<'a> {
    /// Its place among the releases of the plan.
    pub index: usize,
    pub name: String,
    pub tool: Tool,
    pub has_assumed_namespace: bool,
    pub steps: Vec<Step<'a>>,
    /// The steps that deploy the base once more, to see whether its hooks fail too.
    pub base_steps: Vec<Step<'a>>,
    /// The indices of the releases that must be finished before this one begins.
    pub dependencies: Vec<usize>,
    /// Like `dependencies`, for the releases that are only assumed to run earlier, and so need not succeed.
    pub follows: Vec<usize>,
    /// `gained` has the objects that this release gets from other releases, and `lost` those that it gives up to them.
    pub gained: BTreeSet<Subject>,
    pub lost: BTreeSet<Subject>,
    /// The releases from which it does not take over an object, by their indices, each with the reason.
    pub refusals: BTreeMap<usize, &'static str>,
    pub prunes_taken_objects: bool,
    /// The objects that it creates again if another release deletes them.
    pub restorable: Vec<&'a Value>,
    pub hooks: BTreeSet<Subject>,
    /// Those that differ from the hooks of the base.
    pub changed_hooks: BTreeSet<Subject>,
}

impl<'a> Plan<'a> {
    pub fn of(change: &'a Change, session: &Session) -> Self {
        let deleted = change.deleted.iter().rev().filter(|it| find_stored(session, it).is_some()).collect();
        let differences = list_differences(change, session);
        let holders = list_holders(&differences);
        let mut plan = Plan { change, first: Vec::new(), releases: Vec::new(), deleted, holders, warnings: Vec::new() };

        let indices = BTreeMap::from_iter(differences.iter().map(|it| it.settings.name.as_str()).zip(0..));
        for difference in &differences {
            let dependencies = difference.settings.depends_on.iter().filter_map(|name| indices.get(name.as_str()));
            plan.add_release(difference, dependencies.copied().collect(), &differences);
        }
        plan.drop_last_waits();
        if !plan.holders.is_empty() {
            plan.add_assumed_order(&differences);
        }

        if differences.iter().any(|release| release.is_changed || !release.writes.is_empty()) {
            plan.add_provided(session);
        }
        plan.first.sort_by_key(|(_, write)| stage(write.manifest));
        plan
    }

    fn add_release(&mut self, difference: &Difference<'a>, dependencies: Vec<usize>, all: &[Difference<'a>]) {
        let base_hooks = BTreeMap::from_iter(difference.base_hooks.iter().map(|&old| (subject(old), old)));
        let hooks = difference.hooks.iter().copied();
        let changed_hooks = hooks.clone().filter(|hook| base_hooks.get(&subject(hook)) != Some(hook));
        let restores = difference.tool.restores_deleted_objects() && !self.holders.is_empty();
        let mut release = ReleasePlan {
            index: self.releases.len(),
            name: difference.settings.name.clone(),
            tool: difference.tool,
            has_assumed_namespace: difference.settings.has_assumed_namespace,
            steps: Vec::new(),
            base_steps: difference.list_base_steps(),
            dependencies,
            follows: Vec::new(),
            gained: difference.gained.clone(),
            lost: difference.lost.clone(),
            refusals: self.list_refusals(difference, all),
            prunes_taken_objects: difference.prunes_taken_objects(),
            restorable: if restores { difference.manifests.clone() } else { Vec::new() },
            hooks: hooks.map(subject).collect(),
            changed_hooks: changed_hooks.map(subject).collect(),
        };

        // A derived cluster starts with the accounts and Secrets of hooks, although their last run has deleted them.
        release.steps = release.list_base_hooks().filter_map(Hook::delete_after_success).collect();

        let steps = difference.list_steps();
        self.warn_of_idle_edits(difference, &steps, &release.changed_hooks);
        release.steps.extend(list_claims(difference, &steps));

        let mut later = Vec::new();
        for step in steps {
            match step {
                // Another release may delete a namespace before this one takes it over.
                Step::Write(write) if write.comes_first && is_taken_over(difference, &write) => {
                    release.steps.push(step)
                }
                Step::Write(write) if write.comes_first => self.first.push((self.releases.len(), write)),
                Step::Prune(old) if self.spare_shared(difference, old, all) => {}
                _ => later.push(step),
            }
        }
        release.steps.extend(later);
        self.releases.push(release);
    }

    fn add_assumed_order(&mut self, differences: &[Difference<'_>]) {
        let pruned = Vec::from_iter(self.releases.iter().map(ReleasePlan::list_pruned));
        let mut awaited = Vec::from_iter(self.releases.iter().map(|release| release.dependencies.clone()));
        self.warnings.extend(order_releases(&self.holders, differences, &pruned, &mut awaited));
        for (release, mut earlier) in self.releases.iter_mut().zip(awaited) {
            release.follows = earlier.split_off(release.dependencies.len());
        }
    }

    fn list_refusals(&self, difference: &Difference<'_>, all: &[Difference<'_>]) -> BTreeMap<usize, &'static str> {
        let holders = difference.gained.iter().map(|who| &self.holders[who]);
        let others = BTreeSet::from_iter(holders.flat_map(|it| it.owners.iter().chain(&it.takers)));
        others.into_iter().filter_map(|&other| Some((other, difference.refuse_takeover(&all[other])?))).collect()
    }

    /// Whether an object is not pruned because another release has had it all along. The files do not show which
    /// release owns it. The worse case, that it is pruned, is assumed only for a PersistentVolumeClaim.
    fn spare_shared(&mut self, difference: &Difference<'_>, old: &Value, all: &[Difference<'_>]) -> bool {
        let who = subject(old);
        let Some(keeper) = self.holders.get(&who).and_then(Holders::find_keeper) else { return false };
        if !difference.lost.contains(&who) || who.kind == "PersistentVolumeClaim" {
            return false;
        }
        let [giver, keeper] = [difference, &all[keeper]].map(|release| &release.settings.name);
        let warning = format!(
            "{giver} gives up objects that {keeper} has too; they are assumed to stay, but it deletes those that it \
             has written last"
        );
        if !self.warnings.contains(&warning) {
            self.warnings.push(warning);
        }
        true
    }

    fn warn_of_idle_edits(&mut self, difference: &Difference<'_>, steps: &[Step<'_>], hooks: &BTreeSet<Subject>) {
        let tool = difference.tool.name();
        let targets = BTreeSet::from_iter(steps.iter().filter_map(Step::find_target).map(subject));
        let edited = difference.writes.iter().filter(|write| write.base != Some(write.manifest));

        for who in edited.map(|write| subject(write.manifest)).filter(|who| !targets.contains(who)) {
            self.warnings.push(format!("{tool} does not apply the edit of {who}, so it was not tried"));
        }
        let read_reason =
            |step: &Step<'_>| if let Step::Spare(old, why) = step { Some((subject(old), *why)) } else { None };
        let reasons = BTreeMap::from_iter(steps.iter().filter_map(read_reason));
        let usual = format!("{tool} does not prune it");
        for who in difference.removed.iter().map(|old| subject(old.manifest)) {
            if !targets.contains(&who) && !difference.lost.contains(&who) {
                let why = reasons.get(&who).copied().unwrap_or(&usual);
                self.warnings.push(format!("{who} stays in the cluster, because {why}"));
            }
        }
        if difference.is_upgrade {
            for who in hooks.difference(&targets) {
                self.warnings.push(format!("the hook {who} does not run in an upgrade, so it was not tried"));
            }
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
        let gained = self.releases.iter().flat_map(|release| &release.gained);
        manifests.map(subject).chain(hooks.chain(secrets).chain(gained).cloned()).collect()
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

/// The tools look at the owners of all objects before they write any.
fn list_claims<'a>(difference: &Difference<'_>, steps: &[Step<'a>]) -> Vec<Step<'a>> {
    let mut claims = Vec::new();
    for step in steps {
        if let Step::Write(write) = step
            && (is_taken_over(difference, write)
                || !write.comes_first && difference.gained.contains(&subject(write.manifest)))
        {
            claims.push(Step::Claim(write.manifest));
        }
    }
    if !claims.is_empty() {
        claims.push(Step::StopIfRefused);
    }
    claims
}

fn is_taken_over(difference: &Difference<'_>, write: &Write<'_>) -> bool {
    !write.is_new && difference.gained.contains(&subject(write.manifest))
}

impl<'a> ReleasePlan<'a> {
    fn list_pruned(&self) -> BTreeSet<Subject> {
        let find_pruned = |step: &Step<'_>| if let Step::Prune(old) = step { Some(subject(old)) } else { None };
        self.steps.iter().filter_map(find_pruned).collect()
    }

    /// The hooks that the base would run in the same upgrade.
    pub fn list_base_hooks(&self) -> impl Iterator<Item = &Hook<'a>> {
        self.base_steps.iter().filter_map(|step| if let Step::StartHook(hook) = step { Some(hook) } else { None })
    }
}
