//! One function for each deployment tool, which turns the difference between two sets of manifests into steps.
//!
//! Each tool reads only its own annotations and settings. None of them sees the cluster.

mod argo;
mod flux;
mod helm;
mod kubectl;

use std::collections::BTreeSet;

use inputs::render::{Deployer, Release};
use references::Manifest;
use serde_json::Value;
use wavetank_reports::account::Subject;

use crate::hooks::{ARGO_HOOK, HELM_HOOK};
use crate::step::{Step, Write};

/// Prefixes of the annotations and labels that show which tool deploys plain manifests. The first row that matches
/// decides: Helm's annotations come along with any rendered chart.
const MARKS: [(&str, Deployer); 5] = [
    (ARGO_HOOK, Deployer::ArgoCd),
    ("argocd.argoproj.io/sync-", Deployer::ArgoCd),
    ("kustomize.toolkit.fluxcd.io/", Deployer::Flux),
    (HELM_HOOK, Deployer::Helm),
    (helm::RESOURCE_POLICY, Deployer::Helm),
];

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Tool {
    #[default]
    Kubectl,
    Helm,
    Flux,
    ArgoCd,
}

/// How the manifests of one release differ from those of its base.
#[derive(Default)]
pub(crate) struct Difference<'a> {
    pub tool: Tool,
    pub settings: Release,
    pub is_upgrade: bool,
    /// Whether the change removes the whole release.
    pub is_removed: bool,
    /// Whether it deploys nothing after the change.
    pub is_emptied: bool,
    /// A release that the change leaves as it is runs no hooks.
    pub is_changed: bool,
    /// The new and the changed objects, in an order in which they can be applied.
    pub writes: Vec<Write<'a>>,
    pub removed: Vec<Removed<'a>>,
    pub hooks: Vec<&'a Value>,
    pub base_hooks: Vec<&'a Value>,
    /// All of its objects after the change, without the hooks.
    pub manifests: Vec<&'a Value>,
    /// Objects that other releases have too. `held` has those that this release has before the change, `lost` those of
    /// `held` that it gives up, and `gained` those that it gets.
    pub held: BTreeSet<Subject>,
    pub lost: BTreeSet<Subject>,
    pub gained: BTreeSet<Subject>,
    /// The names of the releases with which it shares objects already.
    pub sharers: BTreeSet<String>,
}

/// An object that only the base has, or that has become a hook.
pub(crate) struct Removed<'a> {
    pub manifest: &'a Value,
    pub stored: Value,
    pub is_hook_now: bool,
}

impl Tool {
    pub fn of(release: &Release) -> Tool {
        match release.deployer {
            Deployer::Helm => Tool::Helm,
            Deployer::Flux if release.is_described_by("HelmRelease") => Tool::Helm,
            Deployer::Flux => Tool::Flux,
            Deployer::ArgoCd => Tool::ArgoCd,
        }
    }

    pub fn is_hook(self, manifest: &Value) -> bool {
        match self {
            Tool::Kubectl | Tool::Flux => false,
            Tool::Helm => helm::is_hook(manifest),
            Tool::ArgoCd => argo::is_hook(manifest),
        }
    }

    /// Whether it creates an object again that someone else has deleted. Flux does so at each `reconcile`, and Argo CD
    /// at the next sync. Helm looks at the cluster only for an upgrade.
    pub fn restores_deleted_objects(self) -> bool {
        matches!(self, Tool::Flux | Tool::ArgoCd)
    }

    pub fn name(self) -> &'static str {
        match self {
            Tool::Kubectl => "kubectl",
            Tool::Helm => "Helm",
            Tool::Flux => "Flux",
            Tool::ArgoCd => "Argo CD",
        }
    }
}

impl<'a> Difference<'a> {
    pub fn list_steps(&self) -> Vec<Step<'a>> {
        match self.tool {
            _ if self.is_removed && self.settings.leaves_orphans => Vec::new(),
            Tool::Kubectl => kubectl::list_steps(self),
            Tool::Helm => helm::list_steps(self),
            Tool::Flux => flux::list_steps(self),
            Tool::ArgoCd => argo::list_steps(self),
        }
    }

    /// Why the tool does not take over an object of this other release; `None` if it does.
    pub fn refuse_takeover(&self, owner: &Difference<'_>) -> Option<&'static str> {
        let [own, other] = [&self.settings, &owner.settings];
        let may_be_apart = own.cluster != other.cluster || self.sharers.contains(&other.name);
        if may_be_apart || own.may_be_subchart || other.may_be_subchart || own.name == other.name {
            return None;
        }
        match self.tool {
            Tool::Kubectl => None,
            Tool::Helm => helm::refuse_takeover(self),
            Tool::Flux => flux::REFUSES_TAKEOVER,
            Tool::ArgoCd => argo::refuse_takeover(self, owner),
        }
    }

    /// Whether the tool prunes an object although another release has taken it over.
    pub fn prunes_taken_objects(&self) -> bool {
        match self.tool {
            Tool::Kubectl => true,
            Tool::Helm => helm::prunes_taken_objects(self),
            Tool::Flux => flux::PRUNES_TAKEN_OBJECTS,
            Tool::ArgoCd => argo::PRUNES_TAKEN_OBJECTS,
        }
    }

    /// Whether the release is set to keep off the objects of others.
    fn spares_others(&self) -> bool {
        if self.is_upgrade { self.settings.spares_others_at_upgrade } else { self.settings.spares_others_at_install }
    }

    /// The steps that deploy the base once more.
    pub fn list_base_steps(&self) -> Vec<Step<'a>> {
        let again = Difference {
            tool: self.tool,
            settings: self.settings.clone(),
            is_upgrade: self.is_upgrade,
            hooks: self.base_hooks.clone(),
            ..Difference::default()
        };
        again.list_steps()
    }
}

impl Removed<'_> {
    /// The tools read the object in the cluster. The manifest counts too, since a hidden Secret loses annotations.
    fn is_marked(&self, has_mark: impl Fn(&Value) -> bool) -> bool {
        has_mark(&self.stored) || has_mark(self.manifest)
    }
}

/// The tool for which plain manifests are written; `None` for kubectl.
pub(crate) fn infer_deployer<'a>(manifests: impl Iterator<Item = &'a Value>) -> Option<Deployer> {
    let maps = manifests.flat_map(|it| ["metadata.annotations", "metadata.labels"].map(|map| Manifest(it).get(map)));
    let keys = maps.flat_map(|map| map.entries()).map(|(key, _)| key);
    let row = keys.filter_map(|key| MARKS.iter().position(|(prefix, _)| key.starts_with(prefix))).min()?;
    Some(MARKS[row].1)
}

/// Whether only Argo CD can run this Job again. Helm could not upgrade a chart that has one.
pub(crate) fn needs_argo(manifest: &Value) -> bool {
    let job = Manifest(manifest);
    job.kind() == "Job" && !helm::is_hook(manifest) && (argo::is_hook(manifest) || argo::is_forced(manifest))
}
