//! Makes a change of manifests as Helm, Flux and Argo CD do: only what differs is sent, removed fields and objects go,
//! and an object that the API server refuses does not stop the others.

use std::collections::{BTreeMap, BTreeSet};

use script::Typed;
use serde_json::Value;
use simulation::operators::MADE_BY;
use verdict::Subject;
use wavetank_engine::World;
use wavetank_engine::objects::custom::Defined;
use wavetank_engine::objects::{Key, Kind, json as api_json};

use crate::cluster::{Fork, Ran, refused_change};
use crate::error::AnswerError;
use crate::objection::Objection;
use crate::patch::PatchFile;
use crate::question::manifests::{deletion, subject};
use crate::text::{SETTLE_AND_TRY, command_line, kubectl, literal};

const LAST_APPLIED: &str = "kubectl.kubernetes.io/last-applied-configuration";

/// Annotations or labels with which an object stays when its manifest is removed.
const KEPT: [(&str, &str); 3] = [
    ("helm.sh/resource-policy", "keep"),
    ("kustomize.toolkit.fluxcd.io/prune", "disabled"),
    ("argocd.argoproj.io/sync-options", "Prune=false"),
];
/// Those with which an object is created anew if it cannot be changed.
const FORCED: [(&str, &str); 2] =
    [("kustomize.toolkit.fluxcd.io/force", "enabled"), ("argocd.argoproj.io/sync-options", "Force=true")];

/// A change of a cluster.
#[derive(Clone, Debug, Default)]
pub struct Delivery {
    /// The manifests before the change, if they are known.
    pub base: Vec<Value>,
    /// The manifests after it, in the order in which they can be applied.
    pub manifests: Vec<Value>,
    /// Further objects to delete.
    pub deleted: Vec<Value>,
    pub patches: PatchFile,
    /// Statements that follow the others, and run no command.
    pub remarks: String,
}

/// The commands that make a change in one cluster.
pub struct Commands<'a> {
    delivery: &'a Delivery,
    commands: Vec<Command<'a>>,
}

struct Command<'a> {
    /// Runs kubectl once.
    statement: String,
    manifest: &'a Value,
    base: Option<&'a Value>,
    creates: bool,
}

impl Delivery {
    /// The commands for the cluster of a fork.
    pub fn commands(&self, fork: &Fork) -> Commands<'_> {
        let session = fork.session();
        let mut stored = Stored { world: session.world(), custom_kinds: None };
        let mut base: BTreeMap<_, &Value> = self.base.iter().map(|object| (identity(object), object)).collect();

        let mut commands = Vec::new();
        for manifest in &self.manifests {
            let old = base.remove(&identity(manifest));
            let is_same = old == Some(manifest);
            // A Job may have been cleaned up, and an operator's pods may have other owners in a saved cluster.
            let may_be_missing = manifest["kind"] == "Job" || !manifest["metadata"]["annotations"][MADE_BY].is_null();
            let live = stored.find(manifest);
            let statement = match &live {
                None if is_same && may_be_missing => continue,
                None => with_input(&["create"], manifest),
                Some(_) if is_same => continue,
                Some(live) => update(old, manifest, live),
            };
            commands.push(Command { statement, manifest, base: old, creates: live.is_none() });
        }

        let is_pruned = |object: &&Value| base.contains_key(&identity(object)) && !has_option(object, &KEPT);
        for manifest in self.base.iter().filter(is_pruned).chain(&self.deleted).rev() {
            if stored.find(manifest).is_some() {
                commands.push(Command { statement: deletion(manifest), manifest, base: None, creates: false });
            }
        }
        Commands { delivery: self, commands }
    }
}

impl Commands<'_> {
    /// Whether the cluster stays as it is.
    pub fn is_empty(&self) -> bool {
        self.commands.is_empty() && self.delivery.patches.steps.is_empty()
    }

    /// The objects that are created, changed or deleted.
    pub fn objects(&self) -> BTreeSet<Subject> {
        let changed = self.commands.iter().filter(|command| command.base != Some(command.manifest));
        changed.map(|command| subject(command.manifest)).chain(self.delivery.patches.objects().cloned()).collect()
    }

    /// Those of them that the cluster does not have yet.
    pub fn created(&self) -> BTreeSet<Subject> {
        let new = self.commands.iter().filter(|command| command.creates && command.base != Some(command.manifest));
        new.map(|command| subject(command.manifest)).collect()
    }

    /// The statements that make the change, and let the cluster settle.
    pub fn steps(&self) -> String {
        let statements = self.commands.iter().map(|command| command.statement.as_str());
        statements.chain([&*self.delivery.patches.steps, &self.delivery.remarks, SETTLE_AND_TRY]).collect()
    }

    /// Makes the change in a copy of `fork`. Returns its verdict, that copy, and what the API server objected to.
    pub fn run(&self, fork: &Fork) -> Result<(Ran, Fork, Vec<Objection>), AnswerError> {
        let (ran, session, typed) = fork.attempt(&self.steps())?;
        let (own, patches) = typed.split_at(self.commands.len());
        let mut objections: Vec<_> =
            self.commands.iter().zip(own).flat_map(|(it, typed)| it.objections(typed)).collect();

        for typed in patches {
            match self.delivery.patches.object_of(&typed.line) {
                Some(who) => objections.extend(Objection::all_of(who, typed)),
                None => refused_change(typed).map_or(Ok(()), Err)?,
            }
        }
        Ok((ran, fork.at(session), objections))
    }
}

impl Command<'_> {
    /// Without those that hold for the base too.
    fn objections(&self, typed: &Typed) -> Vec<Objection> {
        let mut all = Objection::all_of(&subject(self.manifest), typed);
        all.retain(|objection| self.base.is_none_or(|base| base != self.manifest && !objection.holds_for(base)));
        all
    }
}

/// The objects of a cluster, to be found by their manifests.
struct Stored<'a> {
    world: &'a World,
    /// Definitions are large, so they are read only if a custom resource is asked for.
    custom_kinds: Option<Vec<Kind>>,
}

impl Stored<'_> {
    fn find(&mut self, manifest: &Value) -> Option<Value> {
        let (group, who) = identity(manifest);
        let kind = built_in(manifest).or_else(|| self.custom_kind(group, &who.kind))?;
        let namespace = if kind.namespaced() { &who.namespace } else { "" };
        self.world.object(kind, &Key::new(namespace, &who.name)).map(|object| api_json::to_json(&object))
    }

    fn custom_kind(&mut self, group: &str, name: &str) -> Option<Kind> {
        let kinds = self.custom_kinds.get_or_insert_with(|| {
            let definitions = self.world.objects(Kind::CRD);
            definitions.iter().filter_map(|crd| Some(Defined::of(api_json::to_json(crd).as_object()?).kind)).collect()
        });
        kinds.iter().copied().find(|kind| kind.group() == group && kind.name() == name)
    }
}

fn built_in(manifest: &Value) -> Option<Kind> {
    import::built_in(manifest["apiVersion"].as_str()?, manifest["kind"].as_str()?)
}

/// The group and the name of an object. Built-in kinds have moved between groups, so theirs is left out.
fn identity(manifest: &Value) -> (&str, Subject) {
    let group = manifest["apiVersion"].as_str().and_then(|version| version.split_once('/'));
    let custom_group = group.map(|(group, _)| group).filter(|group| import::is_custom_group(group));
    (custom_group.unwrap_or_default(), subject(manifest))
}

fn has_option(manifest: &Value, options: &[(&str, &str)]) -> bool {
    options.iter().any(|(key, wanted)| {
        let values = ["annotations", "labels"].into_iter().filter_map(|map| manifest["metadata"][map][key].as_str());
        values.flat_map(|value| value.split(',')).any(|word| word.trim().eq_ignore_ascii_case(wanted))
    })
}

fn with_input(words: &[&str], manifest: &Value) -> String {
    let line = command_line(&[words, &["--validate=warn", "-f", "-"]].concat());
    format!("kubectl({}, {});\n", literal(&line), literal(&manifest.to_string()))
}

/// The statement that changes a stored object from `base` to `manifest`, and keeps what others have added to it.
fn update(base: Option<&Value>, manifest: &Value, live: &Value) -> String {
    let differs = |field: &str| base.is_some_and(|base| base["spec"][field] != manifest["spec"][field]);
    let is_immutable = matches!(manifest["kind"].as_str(), Some("Job" | "Pod"))
        || live["immutable"] == true
        || ["selector", "volumeClaimTemplates", "serviceName", "podManagementPolicy"].into_iter().any(differs);
    if is_immutable && has_option(manifest, &FORCED) {
        return with_input(&["replace", "--force"], manifest);
    }
    // A patch is computed within one version.
    if built_in(manifest).is_none() || live["apiVersion"] != manifest["apiVersion"] {
        return with_input(&["replace"], manifest);
    }

    let last_applied = live["metadata"]["annotations"][LAST_APPLIED].as_str();
    let last_applied: Value = last_applied.and_then(|text| serde_json::from_str(text).ok()).unwrap_or_default();
    let who = subject(manifest);
    let mut patch = kubectl::three_way(&who.kind, base.unwrap_or(&last_applied), manifest, live);
    // The two manifests may differ in whether they name their namespace.
    if let Some(metadata) = patch.get_mut("metadata").and_then(Value::as_object_mut) {
        metadata.remove("namespace");
    }

    let namespace = if who.namespace.is_empty() { "default" } else { &who.namespace };
    kubectl(&["patch", &who.kind.to_lowercase(), &who.name, "-n", namespace, "-p", &patch.to_string()])
}
