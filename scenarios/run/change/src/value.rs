//! A change as a value, which a script can carry as JSON.

use std::collections::BTreeSet;

use import::derive::ChangedLinks;
use inputs::render::Release;
use serde::{Deserialize, Serialize, Serializer};
use serde_json::{Map, Value, json};
use simulation::findings::change::Objection;
use simulation::findings::coverage::Unjudged;
use wavetank_reports::account::Subject;

use crate::hooks::{is_hook, runs_pods};

/// Everything that is needed to apply a change. [`Proposal`](crate::Proposal) makes one from the user's files.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct Change {
    /// The manifests before the change, as far as they are known. Objects and fields that only they have are removed.
    pub base: Vec<Value>,
    /// The manifests after the change, with their hooks.
    pub manifests: Vec<Value>,
    /// What other tools are assumed to have created for these manifests.
    pub provided: Vec<Value>,
    /// Further objects to delete.
    pub deleted: Vec<Value>,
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
    pub written: Vec<[Value; 2]>,
    #[serde(skip_serializing_if = "ChangedLinks::is_empty")]
    pub links: ChangedLinks,
}

impl Change {
    /// Reads the JSON in a printed script, also that of earlier versions.
    ///
    /// # Errors
    /// The text is no such JSON.
    pub fn from_json(text: &str) -> Result<Change, serde_json::Error> {
        let mut fields: Map<String, Value> = serde_json::from_str(text)?;
        let reinstalled = fields.remove("reinstalled").unwrap_or_else(|| json!([]));
        let mut change = Change::deserialize(Value::Object(fields))?;

        for Reinstalled { who, releases: [mut old, _] } in Vec::<Reinstalled>::deserialize(reinstalled)? {
            for taker in change.releases.iter_mut().filter(|it| !it.is_removed && it.objects.contains(&who)) {
                taker.gained.insert(who.clone());
            }
            old.leaves_orphans = false;
            let objects = vec![who.clone()];
            let giver = ReleaseObjects { release: old, objects, is_removed: true, ..ReleaseObjects::default() };
            change.releases.insert(0, ReleaseObjects { lost: [who].into(), ..giver });
        }
        Ok(change)
    }

    /// How an object, or else its namespace, comes to another release.
    pub fn find_move(&self, who: &Subject) -> Option<Move<'_>> {
        let namespace = Subject { kind: "Namespace".to_owned(), namespace: String::new(), name: who.namespace.clone() };
        [who, &namespace].into_iter().find_map(|wanted| {
            let (who, giver) = self.releases.iter().find_map(|it| Some((it.lost.get(wanted)?, it)))?;
            let taker = self.releases.iter().find(|it| it.objects.contains(who) && !it.lost.contains(who))?;
            Some(Move { who, from: &giver.release, to: &taker.release, is_removed: giver.is_removed })
        })
    }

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
    let to_map = |one: &Unjudged| {
        let Unjudged { who, why, add, cause, is_workload, .. } = one;
        json!({"who": who, "why": why, "add": add, "cause": cause, "is_workload": is_workload})
    };
    serializer.collect_seq(all.iter().map(to_map))
}

/// An object that one release gives up, and that another one has after the change.
pub struct Move<'a> {
    pub who: &'a Subject,
    pub from: &'a Release,
    pub to: &'a Release,
    /// Whether the first release is deleted as a whole.
    pub is_removed: bool,
}

/// How the scripts of earlier versions name an object that goes with its release, and that another one creates again.
#[derive(Deserialize)]
struct Reinstalled {
    who: Subject,
    releases: [Release; 2],
}

/// A release with the objects that it has before or after the change.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct ReleaseObjects {
    pub release: Release,
    pub objects: Vec<Subject>,
    /// The objects that belong only to other releases before the change.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub gained: BTreeSet<Subject>,
    /// The objects that belong only to other releases after the change.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub lost: BTreeSet<Subject>,
    /// The releases with which this release already shares objects. If its tool does not allow sharing, they must be in
    /// other clusters.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub sharers: BTreeSet<String>,
    /// Whether only the base has this release.
    pub is_removed: bool,
    /// Whether it deploys nothing after the change.
    pub is_emptied: bool,
}
