//! The manifests on one side of a change, as they are written.

use std::collections::{BTreeMap, BTreeSet};

use import::{LeftOut, Saved};
use inputs::render::{self, CustomResource, Release, Rendered, Unrendered};
use serde_json::Value;
use simulation::findings::Effect;
use simulation::findings::change::Objection;
use simulation::findings::coverage::{GapCause, Unjudged};
use wavetank_reports::account::Subject;

use crate::manifest::{identity, subject};
use crate::secrets::{Secrets, WrittenSecret};

/// Fields of `metadata` that belong to one stored object, and that a manifest made from one may still have.
const STORED: [&str; 5] = ["uid", "resourceVersion", "creationTimestamp", "generation", "managedFields"];

#[derive(Clone, Debug, Default)]
pub struct Side {
    /// Namespaces and definitions first.
    pub objects: Vec<Value>,
    /// Lines about what the files have and `objects` lack.
    pub left_out: Vec<String>,
    /// Charts that are not on disk, unless a base has the same.
    pub unrendered: Vec<Unjudged>,
    /// What the real tool would reject.
    pub(crate) rejected: Vec<Objection>,
    /// The new and changed custom resources, among them the objects of Flux and Argo CD, which `objects` lack.
    pub(crate) custom: Vec<CustomResource>,
    /// The names of the releases of each object whose tool is known.
    pub(crate) owners: BTreeMap<Subject, BTreeSet<String>>,
    /// The releases by name. Each of several clusters may have its own version of a release.
    pub(crate) releases: BTreeMap<String, Vec<Release>>,
    /// The names of the releases that deploy objects of Flux or Argo CD.
    pub(crate) parents: BTreeSet<String>,
    /// The Secrets whose values `objects` hide.
    pub(crate) secrets: Secrets,
}

impl Side {
    /// The objects as `import` has read them from `rendered`, and so without the values of Secrets. Objects without a
    /// namespace get `namespace`, if there is one.
    pub fn with_hidden_secrets(rendered: &Rendered, saved: &Saved, namespace: Option<&str>) -> Side {
        let inferred: BTreeSet<_> = saved.supposed.iter().map(|it| (&*it.kind, &*it.namespace, &*it.name)).collect();
        let written = saved.objects.iter().chain(&saved.manifests).filter(|it| !inferred.contains(&identity(it)));
        let mut side = Side::of(rendered, written.chain(&saved.undefined), namespace);

        for object in
            rendered.objects.iter().filter(|it| it.value["kind"] == "Secret" && it.value["apiVersion"] == "v1")
        {
            let manifest = to_manifest(&object.value, namespace);
            side.secrets.insert(subject(&manifest), WrittenSecret::new(manifest, object.origin.has_unknown_values));
        }
        for hidden in side.objects.iter_mut().filter(|object| object["kind"] == "Secret") {
            if let Some(written) = side.secrets.get(&subject(hidden)) {
                written.copy_sync_options_to(hidden);
            }
        }

        // A README beside the manifests is no part of the change.
        let is_no_object = |it: &&LeftOut| ["file", render::UNRENDERED, render::NOTE].contains(&&*it.what);
        let left_out = saved.left_out.iter().filter(|it| !is_no_object(it) && !it.is_undefined());
        side.left_out.splice(..0, left_out.map(|it| format!("left out of the change: {}: {}", it.what, it.reason)));
        side
    }

    /// The manifests from which a cluster was derived; none for a saved cluster.
    pub fn installed(rendered: &Rendered, saved: &Saved, namespace: Option<&str>) -> Side {
        if saved.objects.is_empty() { Side::with_hidden_secrets(rendered, saved, namespace) } else { Side::default() }
    }

    /// The objects with the values of their Secrets, for a script that has made its own cluster.
    pub fn as_written(rendered: &Rendered, namespace: Option<&str>) -> Side {
        Side::of(rendered, rendered.objects.iter().map(|object| &object.value), namespace)
    }

    fn of<'a>(rendered: &Rendered, objects: impl Iterator<Item = &'a Value>, namespace: Option<&str>) -> Side {
        let mut objects = Vec::from_iter(objects.map(|object| to_manifest(object, namespace)));
        objects.sort_by_key(|it| it["kind"] != "Namespace" && it["kind"] != "CustomResourceDefinition");

        let mut custom = rendered.custom.clone();
        for CustomResource { object, .. } in &mut custom {
            object.value = to_manifest(&object.value, namespace);
        }

        let mut owners = BTreeMap::<Subject, BTreeSet<String>>::new();
        for object in rendered.objects.iter().filter(|object| object.origin.list_releases().next().is_some()) {
            let names = object.origin.list_releases().map(|release| release.name.clone());
            owners.entry(subject(&to_manifest(&object.value, namespace))).or_default().extend(names);
        }
        Side {
            objects,
            left_out: rendered.notes.clone(),
            unrendered: rendered
                .unrendered
                .iter()
                .filter(|it| it.is_changed && !it.is_rejected())
                .map(describe_unrendered)
                .collect(),
            rejected: rendered.unrendered.iter().filter(|it| it.is_rejected()).map(describe_rejected).collect(),
            custom,
            owners,
            releases: list_releases(rendered),
            parents: rendered.list_parent_releases(),
            secrets: BTreeMap::new(),
        }
    }

    /// Whether the files have nothing at all, as after a typing error or a failed program.
    pub fn is_empty(&self) -> bool {
        self.objects.is_empty() && self.left_out.is_empty() && self.unrendered.is_empty() && self.rejected.is_empty()
    }

    pub(crate) fn find_release(&self, name: &str) -> Option<&Release> {
        self.releases.get(name)?.last()
    }

    /// The earlier versions of what `change` deploys: of its objects, and of all others in its releases.
    pub(crate) fn select_base_of(&self, change: &Side) -> Side {
        let named = BTreeSet::from_iter(change.objects.iter().map(subject));
        let is_changed = |owners: &BTreeSet<String>| owners.iter().any(|name| change.releases.contains_key(name));
        let is_deployed = |who: &Subject| named.contains(who) || self.owners.get(who).is_some_and(is_changed);

        Side {
            objects: self.objects.iter().filter(|object| is_deployed(&subject(object))).cloned().collect(),
            owners: self.owners.iter().filter(|(who, _)| is_deployed(who)).map(clone_entry).collect(),
            releases: self.releases.clone(),
            secrets: self.secrets.iter().filter(|(who, _)| is_deployed(who)).map(clone_entry).collect(),
            ..Side::default()
        }
    }
}

/// The releases by name. Those with objects are added first, because only they are known together with their chart.
fn list_releases(rendered: &Rendered) -> BTreeMap<String, Vec<Release>> {
    let mut releases = BTreeMap::<String, Vec<Release>>::new();
    for release in rendered.objects.iter().flat_map(|object| object.origin.list_releases()) {
        let versions = releases.entry(release.name.clone()).or_default();
        if !versions.contains(release) {
            versions.push(release.clone());
        }
    }
    for release in rendered.list_described_releases() {
        releases.entry(release.name.clone()).or_insert_with(|| vec![release]);
    }
    releases
}

fn clone_entry<T: Clone>((who, value): (&Subject, &T)) -> (Subject, T) {
    (who.clone(), value.clone())
}

fn to_manifest(object: &Value, namespace: Option<&str>) -> Value {
    let mut manifest = object.clone();
    if let Some(metadata) = manifest["metadata"].as_object_mut() {
        metadata.retain(|field, _| !STORED.contains(&&**field));
        if let Some(namespace) = namespace {
            metadata.entry("namespace").or_insert(namespace.into());
        }
    }
    manifest
}

fn describe_rejected(failure: &Unrendered) -> Objection {
    let effect = Effect::NotBuilt { message: failure.why.clone() };
    Objection { who: describe_unrendered(failure).who, effect, reasons: Vec::new() }
}

/// A chart or a folder that could not be rendered, as an object that is not judged.
pub fn describe_unrendered(missing: &Unrendered) -> Unjudged {
    let (kind, place) = missing.what.split_once(' ').unwrap_or(("File", &missing.what));
    let is_path = missing.is_named_by_path();
    let (namespace, name) = place.split_once('/').filter(|_| !is_path).unwrap_or(("", place));
    // An exception names an object in one word.
    let name = name.replace(char::is_whitespace, "_");

    let who = Subject { kind: kind.to_owned(), namespace: namespace.to_owned(), name };
    let add = missing.command.as_ref().map_or_else(String::new, |command| format!("run `{command}`"));
    let mut unjudged = Unjudged::new(who, &missing.why, add);
    unjudged.is_workload = missing.may_have_pods;
    if missing.is_rejected() {
        unjudged.cause = GapCause::Error;
    } else if missing.was_rejected_before() {
        unjudged.cause = GapCause::OlderError;
    }
    unjudged
}
