//! The cluster of a question about manifests: its nodes, and the line that says where it comes from.

use std::collections::BTreeSet;

use import::Saved;
use import::derive::{Derived, Options, Pools};
use inputs::files::UserFiles;
use serde_json::{Value, json};
use simulation::session::Overrides;
use verdict::text::names;
use wavetank_engine::setup::NodeSpec;

use crate::error::AnswerError;

/// Where the nodes come from.
enum Source {
    Project,
    /// With the number of nodes, if the user has chosen it.
    Manifests(Option<u64>),
}

pub(crate) struct Derivation {
    pub(crate) derived: Derived,
    source: Source,
    /// The manifests and the nodes as the objects of a cluster, in which a question finds what it names.
    pub(crate) applied: Saved,
    pub(crate) line: String,
}

impl Derivation {
    /// Completes `spec`, the map for `cluster`.
    pub(crate) fn new(saved: &Saved, options: &Options, spec: &mut Value) -> Result<Self, AnswerError> {
        let has_size = simulation::spec::SIZES.iter().any(|key| !spec[*key].is_null());
        let is_described = has_size || !spec["like"].is_null() || !spec["pools"].is_null() || spec["nodes"].is_array();
        let source = if is_described { Source::Project } else { Source::Manifests(spec["nodes"].as_u64()) };
        spec["derive"] = true.into();

        let derived = Derived::of(saved, options);
        let mut derivation = Derivation { derived, source, applied: Saved::default(), line: String::new() };
        derivation.fit(&[], spec)?;
        Ok(derivation)
    }

    /// Chooses nodes on which the manifests run before and after `change`.
    pub(crate) fn fit(&mut self, change: &[Value], spec: &mut Value) -> Result<(), AnswerError> {
        let manifests = &self.derived.manifests;
        let provided = self.derived.provided().into_iter().map(|(kind, count)| match count {
            1 => format!(", 1 {kind}"),
            _ if kind.ends_with('s') => format!(", {count} {kind}es"),
            _ => format!(", {count} {kind}s"),
        });
        let provided = String::from_iter(provided).replacen(',', "; it is assumed to have", 1);

        self.line = match self.source {
            Source::Project => {
                format!("the manifests were applied to new nodes, as wavetank.toml describes them{provided}")
            }
            Source::Manifests(count) => {
                let pools = Pools::of(manifests, change, count);
                spec["nodes"] = pools.nodes().into();

                let before = (!manifests.is_empty() && !change.is_empty()).then(|| Pools::of(manifests, &[], count));
                let nodes = match before.filter(|before| before.nodes() != pools.nodes()) {
                    Some(before) => adapted(&before, &pools),
                    None => format!(": {pools}"),
                };
                format!(
                    "the cluster is derived from the manifests{nodes}{provided}; `[[cluster.pools]]` in \
                     wavetank.toml describes your own nodes"
                )
            }
        };
        self.applied.objects = manifests.iter().cloned().chain(described_nodes(spec)?).collect();
        Ok(())
    }
}

/// The words for nodes that differ because of a change. They fit a misspelt selector too, so new labels come first.
fn adapted(before: &Pools, after: &Pools) -> String {
    let new = names(labels(after).difference(&labels(before)));
    let check = if new.is_empty() { new } else { format!(" (check that real nodes have {new})") };
    format!(", and its nodes were adapted to the change{check}: {after} (without the change: {before})")
}

/// Those of all nodes, as `disk=ssd`.
fn labels(pools: &Pools) -> BTreeSet<String> {
    let nodes = pools.nodes();
    let all = nodes.iter().filter_map(|node| node["labels"].as_object()).flatten();
    all.filter_map(|(key, value)| Some(format!("{key}={}", value.as_str()?))).collect()
}

/// The nodes that a map for `cluster` describes, as objects.
fn described_nodes(spec: &Value) -> Result<Vec<Value>, AnswerError> {
    let of_nodes = spec.as_object().into_iter().flatten().filter(|(key, _)| *key != "placement");
    let spec = of_nodes.map(|(key, value)| (key.clone(), value.clone())).collect();
    let setup = simulation::spec::setup(&spec, &Overrides::default().context(&UserFiles::real()));

    let object = |node: &NodeSpec| {
        let labels: Value = node.labels.iter().map(|(key, value)| (key.to_string(), value.to_string())).collect();
        let metadata = json!({"name": &*node.name, "labels": labels});
        let capacity = json!({"cpu": &*node.cpu, "memory": &*node.memory});
        json!({"apiVersion": "v1", "kind": "Node", "metadata": metadata, "status": {"capacity": capacity}})
    };
    Ok(setup.map_err(AnswerError::Start)?.nodes.iter().map(object).collect())
}
