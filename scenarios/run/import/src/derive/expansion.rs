//! Replaces custom resources by what their operators make, and sets hooks aside.
//!
//! Models: the annotations `helm.sh/hook` of Helm and `argocd.argoproj.io/hook` of Argo CD.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Value, json};

use super::manifest::{Id, id, is_cluster_wide, is_custom, listed, qualified, template};
use super::{Inert, Options};
use crate::definitions::is_routing;
use crate::operators::{Description, Fields, MADE_BY, UNREAD, Unread};
use crate::value::{annotation, group, kind, name, namespace, put, text};

/// Hooks whose objects exist while a release runs.
const LASTING_HOOKS: [&str; 8] =
    ["pre-install", "post-install", "pre-upgrade", "post-upgrade", "crd-install", "PreSync", "Sync", "PostSync"];

/// Manifests, sorted by who acts on them.
#[derive(Default)]
pub(super) struct Expansion {
    pub(super) built_in: Vec<Value>,
    pub(super) custom: Vec<Custom>,
    /// Pods and Jobs that are hooks, and all objects of hooks for tests, rollbacks and deletions.
    pub(super) hooks: Vec<Value>,
}

pub(super) struct Custom {
    pub(super) object: Value,
    /// The spec of the other object that its description reads.
    pub(super) related: Value,
    pub(super) made: Result<Vec<Value>, Box<Inert>>,
    pub(super) unread: Unread,
}

impl Custom {
    pub(super) fn workloads(&self) -> impl Iterator<Item = &Value> {
        self.made.iter().flatten().filter(|made| template(made).is_some())
    }
}

impl Expansion {
    /// `around` are the objects of the cluster to which the manifests are applied.
    pub(super) fn of<'a>(manifests: impl Iterator<Item = &'a Value>, around: &[&Value], options: &Options) -> Self {
        let (hooks, lasting): (Vec<Value>, Vec<Value>) = manifests.map(|it| placed(it, options)).partition(is_hook);
        let known: BTreeMap<Id<'_>, &Value> = around.iter().copied().chain(&lasting).map(|it| (id(it), it)).collect();

        let mut replaced = BTreeSet::new();
        let mut custom = Vec::new();
        for object in lasting.iter().filter(|it| is_custom(it)) {
            let description = options.operators.of_object(object).ok_or_else(|| Box::new(undescribed(object)));
            let mut related_spec = Value::Null;
            let mut unread = Unread::default();
            let made = description.and_then(|description| {
                let related = related(object, description, &known)?;
                let fields = Fields::new(object, related);
                if let Some(why) = description.gap(fields) {
                    return Err(Inert { why, ..undescribed(object) }.into());
                }
                related_spec = related["spec"].clone();
                if description.related.as_ref().is_some_and(|it| it.replaced) {
                    replaced.insert(qualified(related));
                }
                unread = Unread::of(description, fields);
                Ok(description.made(fields))
            });
            custom.push(Custom { object: object.clone(), related: related_spec, made, unread });
        }

        let built_in = lasting.into_iter().filter(|it| !is_custom(it) && !replaced.contains(&qualified(it))).collect();
        let mut expansion = Expansion { built_in, custom, hooks };
        expansion.separate_names();
        expansion
    }

    /// A stand-in must not overwrite a workload that has the name of its custom resource.
    fn separate_names(&mut self) {
        let mut taken: BTreeSet<String> = self.built_in.iter().map(qualified).collect();
        for Custom { object, made, .. } in &mut self.custom {
            let is_separate = |it: &&mut Value| template(it).is_some() || kind(it) == "PodDisruptionBudget";
            for made in made.iter_mut().flatten().filter(is_separate) {
                if !taken.insert(qualified(made)) {
                    made["metadata"]["name"] = format!("{}-{}", name(made), kind(object).to_lowercase()).into();
                }
            }
        }
    }

    /// The line about the workloads that stand in for those of operators.
    pub(super) fn stand_ins(&self) -> Option<String> {
        let pairs = self.custom.iter().flat_map(|custom| custom.workloads().map(move |made| (&custom.object, made)));
        let names =
            pairs.map(|(of, made)| format!("{} as {}/{}", qualified(of), kind(made).to_lowercase(), name(made)));
        listed(names).map(|names| {
            format!(
                "operators are not run; these custom resources are simulated as ordinary workloads instead: {names}"
            )
        })
    }

    /// What an API server gets: custom resources only if it has their definition, or gets a stand-in for it.
    pub(super) fn into_manifests(self, around: &[&Value]) -> Vec<Value> {
        let all = self.built_in.iter().chain(around.iter().copied());
        let definitions = all.filter(|it| kind(it) == "CustomResourceDefinition").map(|it| &it["spec"]);
        let served: BTreeSet<_> = definitions.map(|it| (text(&it["group"]), text(&it["names"]["kind"]))).collect();

        let mut added = Vec::new();
        for Custom { object, mut made, unread, .. } in self.custom {
            if let Some(first) = made.iter_mut().flatten().next()
                && let Some(names) = listed(unread.names)
            {
                put(first, &["metadata", "annotations", UNREAD], names);
            }
            added.extend(made.into_iter().flatten());
            if is_routing(&object) || served.contains(&(group(text(&object["apiVersion"])), kind(&object))) {
                added.push(object);
            }
        }

        forget_keys_of_shared_secrets(&mut added, &self.built_in);

        // An operator takes over a Secret or an autoscaler of its name.
        let taken_over: BTreeSet<String> = added.iter().filter(|it| !is_custom(it)).map(qualified).collect();
        let mut manifests = self.built_in;
        manifests.retain(|it| !taken_over.contains(&qualified(it)));
        manifests.extend(added);
        point_autoscalers_at_stand_ins(&mut manifests, around);
        manifests
    }
}

/// If several objects write one Secret, none of them shows all of its keys.
fn forget_keys_of_shared_secrets(made: &mut [Value], written: &[Value]) {
    let mut writers = BTreeMap::<String, usize>::new();
    for secret in made.iter().chain(written).filter(|it| kind(it) == "Secret") {
        *writers.entry(qualified(secret)).or_default() += 1;
    }
    for secret in made.iter_mut().filter(|it| writers.get(&qualified(it)) > Some(&1)) {
        secret["data"] = json!({});
    }
}

fn placed(manifest: &Value, options: &Options) -> Value {
    let mut manifest = manifest.clone();
    if let Some(default) = &options.namespace
        && namespace(&manifest).is_empty()
        && !is_cluster_wide(&manifest)
    {
        put(&mut manifest, &["metadata", "namespace"], default.as_str());
    }
    manifest
}

fn is_hook(object: &Value) -> bool {
    occasions(object).next().is_some() && (matches!(kind(object), "Pod" | "Job") || !is_deployed_hook(object))
}

/// Whether an installation or an upgrade may run a hook.
pub(super) fn is_deployed_hook(object: &Value) -> bool {
    occasions(object).any(|occasion| LASTING_HOOKS.contains(&occasion))
}

/// Argo CD neither applies nor prunes such an object.
pub(super) fn is_skipped(object: &Value) -> bool {
    occasions(object).any(|occasion| occasion == "Skip")
}

fn occasions(object: &Value) -> impl Iterator<Item = &str> {
    let lists = ["helm.sh/hook", "argocd.argoproj.io/hook"].map(|key| annotation(object, key));
    lists.into_iter().flat_map(|list| list.split(',')).map(str::trim).filter(|it| !it.is_empty())
}

fn undescribed(object: &Value) -> Inert {
    let table = format!("[operators.\"{}.{}\"]", kind(object), group(text(&object["apiVersion"])));
    let help = format!(
        "describe the workloads that its operator creates under {table} in wavetank.toml, or leave that table \
         empty if it creates no pods"
    );
    Inert::new(object, "nothing here acts on this kind", &help)
}

/// `null` if the description reads no other object.
fn related<'a>(object: &Value, of: &Description, known: &BTreeMap<Id<'_>, &'a Value>) -> Result<&'a Value, Box<Inert>> {
    let fields = Fields::new(object, &Value::Null);
    let wanted = of.related.as_ref().and_then(|it| fields.fill_text(&it.kind).zip(fields.fill_text(&it.name)));
    let Some((kind, name)) = wanted else { return Ok(&Value::Null) };

    known.get(&(text(&kind), id(object).1, text(&name))).copied().ok_or_else(|| {
        Inert::new(object, &format!("the files lack its {} {}", text(&kind), text(&name)), "add that manifest").into()
    })
}

pub(super) fn point_autoscalers_at_stand_ins(objects: &mut [Value], around: &[&Value]) {
    let workloads = around.iter().copied().chain(objects.iter()).filter(|it| !annotation(it, MADE_BY).is_empty());
    let stand_ins: BTreeMap<String, Value> = workloads
        .filter(|it| template(it).is_some())
        .map(|it| {
            let reference = json!({"apiVersion": it["apiVersion"], "kind": it["kind"], "name": name(it)});
            (format!("{}/{}", id(it).1, annotation(it, MADE_BY)), reference)
        })
        .collect();

    for scaler in objects.iter_mut().filter(|it| kind(it) == "HorizontalPodAutoscaler") {
        let target = &scaler["spec"]["scaleTargetRef"];
        if let Some(stand_in) = stand_ins.get(&format!("{}/{}/{}", id(scaler).1, kind(target), text(&target["name"]))) {
            scaler["spec"]["scaleTargetRef"] = stand_in.clone();
        }
    }
}
