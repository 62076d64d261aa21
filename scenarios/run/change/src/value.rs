//! A change as a value, which a script can carry as JSON.

use import::derive::ChangedLinks;
use inputs::render::Release;
use serde::{Deserialize, Serialize, Serializer};
use serde_json::{Value, json};
use simulation::findings::change::Objection;
use simulation::findings::coverage::Unjudged;
use wavetank_reports::account::Subject;

use crate::hooks::{is_hook, runs_pods};

/// Everything that is needed to apply a change. [`Proposal`](crate::Proposal) makes one from the user's files.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
#[non_exhaustive]
pub struct Change {
    /// The manifests before the change, as far as they are known. Objects and fields that only they have are removed.
    pub base: Vec<Value>,
    /// The manifests after the change, with their hooks.
    pub manifests: Vec<Value>,
    /// What other tools are assumed to have created for these manifests.
    pub provided: Vec<Value>,
    /// Further objects to delete.
    pub deleted: Vec<Value>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub reinstalled: Vec<Reinstalled>,
    /// Strategic merge patches, as kustomize takes them. They are made last.
    pub patches: Vec<Value>,
    /// The objects that no release lists are deployed together, with the settings of the release without a name.
    pub releases: Vec<ReleaseObjects>,
    /// What is wrong with the parts that the cluster never gets: failed builds, the values of Secrets, and custom
    /// resources whose definitions it lacks.
    pub objections: Vec<Objection>,
    /// The parts of the change that cannot be tried.
    #[serde(serialize_with = "serialize_unjudged")]
    pub not_judged: Vec<Unjudged>,
    /// The same for parts that pass a gate with a note.
    #[serde(serialize_with = "serialize_unjudged")]
    pub noted: Vec<Unjudged>,
    /// The edited objects that the cluster may not get as they are written, before and after; `null` if missing.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[doc(hidden)]
    pub written: Vec<[Value; 2]>,
    #[serde(skip_serializing_if = "ChangedLinks::is_empty")]
    pub links: ChangedLinks,
}

impl Change {
    /// The objects that exist after the change, as far as it knows them.
    pub fn list_written(&self) -> Vec<&Value> {
        self.provided.iter().chain(&self.manifests).collect()
    }

    /// Leaves out the hooks that are Jobs or Pods. The other hooks stay, since workloads may need them.
    pub fn skip_hook_pods(&mut self) {
        for side in [&mut self.base, &mut self.manifests] {
            side.retain(|manifest| !is_hook(manifest) || !runs_pods(manifest));
        }
    }
}

/// Without the fields that only a verdict may set, and that cannot be read back.
fn serialize_unjudged<S: Serializer>(all: &[Unjudged], serializer: S) -> Result<S::Ok, S::Error> {
    let to_map =
        |one: &Unjudged| json!({"who": one.who, "why": one.why, "add": one.add, "is_workload": one.is_workload});
    serializer.collect_seq(all.iter().map(to_map))
}

/// A claim, a Namespace or a workload that is deleted with its release, and that another release creates again.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Reinstalled {
    pub who: Subject,
    /// The old release and the new one.
    pub releases: [Release; 2],
}

impl Reinstalled {
    pub fn includes(&self, claim: &Subject) -> bool {
        self.who == *claim || self.who.kind == "Namespace" && self.who.name == claim.namespace
    }
}

/// A release with the objects that it has before or after the change.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct ReleaseObjects {
    pub release: Release,
    pub objects: Vec<Subject>,
    /// Whether only the base has this release.
    #[serde(default)]
    pub is_removed: bool,
}
