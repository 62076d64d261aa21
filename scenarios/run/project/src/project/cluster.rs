//! Combines the cluster of a project file with that of a script.
//!
//! The script wins, key by key. A key of the file also gives way to one of the script that excludes it, so that any
//! script can have a cluster of its own.

use std::path::PathBuf;

use diagnostics::{Diagnostic, Hint, PathText};
use import::Saved;
use inputs::files::Folder;
use inputs::render;
use serde_json::{Map, Value, json};
use wavetank_engine::profiles;

use super::keys::{Type, full_name, in_toml};
use super::{Cause, ProjectError, ProjectFile};
use crate::spec::{self, images};
use crate::{profile_file, saved_cluster, settings};

type Keys = Map<String, Value>;

/// Maps of which a script replaces only the entries that it has.
const MERGED: [&str; 11] = [
    "api_server",
    "control_plane",
    "etcd",
    "image_sizes",
    "images",
    "karpenter",
    "kubelet",
    "network",
    "operators",
    "prices",
    "storage",
];
/// Keys that describe the nodes, as a saved cluster does.
const OF_NODES: [&str; 6] = ["nodes", "cpu", "memory", "pools", "like", "control_plane"];
/// Keys, each with one without which it is an error.
const NEEDS: [(&str, &str); 2] = [("control_plane", "like"), ("placement", "from")];
/// Keys whose values cannot be checked before the whole cluster is known.
const CHECKED_LATER: [&str; 6] = ["autoscaler", "control_plane", "from", "karpenter", "network", "placement"];

impl ProjectFile {
    /// The cluster of a script in `folder`, whose own keys are `own`.
    pub fn cluster_for(&self, folder: &Folder, mut own: Keys) -> Keys {
        if self.cluster.is_empty() {
            return own;
        }
        let depth = |folder: &Folder| folder.files.resolved(&folder.path).components().count();
        let up = "../".repeat(depth(folder).saturating_sub(depth(&self.root)));
        let mut shared = self.with_paths(&|path| format!("{up}{path}"));

        if names_nodes(&shared) && has_saved_nodes(folder, &own) {
            shared.retain(|key, _| !OF_NODES.contains(&key.as_str()));
        }
        if names_nodes(&own) && !own.contains_key("from") && has_saved_nodes(folder, &shared) {
            shared.remove("from");
        }

        // Images are merged by name, also if they are in files. A text that cannot be read stays, and gives its error.
        for value in shared.get_mut("images").zip(own.get_mut("images")).into_iter().flat_map(<[_; 2]>::from) {
            if let Some(map) = images::in_text(value, folder) {
                *value = map;
            }
        }
        combined(shared, own)
    }

    /// The keys that hold for a question about `saved`. They have the texts of files in place of their paths, because
    /// the script of a question may be in any folder.
    pub fn cluster_around(&self, saved: &Saved) -> Keys {
        let mut shared =
            self.with_paths(&|path| self.root.read(path).map_or_else(|_| path.to_owned(), |text| text + "\n"));
        if let Some(path) = self.cluster.get("profile").and_then(Value::as_str)
            && let Some(Value::String(text)) = shared.get_mut("profile")
            && let Ok(embedded) = profile_file::embed(text, path)
        {
            *text = embedded;
        }
        shared.retain(|key, _| !["from", "only", "seed", "trace"].contains(&key.as_str()));
        shared.retain(|key, _| saved.objects.is_empty() || !OF_NODES.contains(&key.as_str()));
        shared
    }

    /// Those of wavetank's own choices that the file leaves open. Each is a key with its value as in a script.
    pub fn left_open<T>(&self, mut defaults: Vec<(&'static str, T)>) -> Vec<(&'static str, T)> {
        let has_nodes = has_saved_nodes(&self.root, &self.cluster);
        let is_decided = |key: &str| {
            self.cluster.contains_key(key)
                || has_nodes && OF_NODES.contains(&key)
                || self.cluster.iter().any(|(other, value)| excludes(other, value, key))
        };
        defaults.retain(|(key, _)| !is_decided(key));
        defaults
    }

    /// The files and folders of `from`, by their paths from the working directory.
    pub fn saved_paths(&self) -> Vec<PathBuf> {
        from(&self.cluster).iter().map(|name| self.root.path.join(name)).collect()
    }

    /// Reads the cluster of `from`, with no more rights than a script in the project has.
    pub fn rendered_cluster(&self, options: &render::Options) -> Result<render::Rendered, ProjectError> {
        let with_line = |why: Diagnostic| self.wrong_value("from", &why);
        for name in from(&self.cluster) {
            self.root.locate(name.as_ref()).map_err(|why| with_line(Diagnostic::new(why).with_context(name)))?;
        }
        render::one_in(&self.root, &self.saved_paths(), options).map_err(|error| with_line(error.diagnostic()))
    }

    /// Whether one of [`Self::saved_paths`] would gain no rights on the command line, where a chart starts helm.
    pub fn is_like_named(&self, path: &std::path::Path) -> bool {
        let files = &self.root.files;
        !files.has(path) || self.root.reaches(&files.resolved(path)) && !render::is_chart(files, path)
    }

    /// A hint for an error of a whole cluster: the keys that it has from the file, which the script does not show.
    pub fn origin_of_keys(&self, own: &Keys) -> Option<String> {
        let with_line =
            |key: &String| Some(format!("{key} in line {}", self.document.line(&full_name("cluster", key))?));
        let keys: Vec<String> =
            self.cluster.keys().filter(|key| !own.contains_key(*key)).filter_map(with_line).collect();
        (!keys.is_empty()).then(|| format!("{} sets {}", self.path().to_text(), keys.join(", ")))
    }

    /// Gives each key alone to the reader of `cluster(…)`, so that an error has its line.
    pub(super) fn check_values(&self) -> Result<(), ProjectError> {
        let context = spec::Context {
            seed: None,
            profile: None,
            scheduler: None,
            date: None,
            shuffle_ties: None,
            folder: self.root.files.folder(&self.root.path),
            saved_cluster: None,
        };
        for (key, value) in self.cluster.iter().filter(|(key, _)| !CHECKED_LATER.contains(&key.as_str())) {
            spec::setup(&json!({ key: value }), &context).map_err(|why| self.wrong_value(key, &why))?;
        }
        Ok(())
    }

    /// The error is at the key within `key` that its text names, if there is one.
    fn wrong_value(&self, key: &str, why: &Diagnostic) -> ProjectError {
        let name = full_name("cluster", key);
        let text = why.to_string();
        let mut quoted = text.split('`').skip(1).step_by(2);
        let inner = quoted.find_map(|word| self.document.line(&format!("{name}.{word}")));

        let hints = why.hints.iter().map(|hint| Hint::new(in_toml(&hint.text)));
        let converted = Diagnostic::new(in_toml(&why.without_hints())).with_hints(hints);
        self.error(inner.or(self.document.line(&name)), Cause::of_value(converted))
    }

    fn with_paths(&self, change: &dyn Fn(&str) -> String) -> Keys {
        let mut keys = self.cluster.clone();
        keys.iter_mut().for_each(|(key, value)| change_paths(&full_name("cluster", key), value, change));
        keys
    }
}

fn change_paths(name: &str, value: &mut Value, change: &dyn Fn(&str) -> String) {
    match value {
        Value::String(profile) if name == "profile" && profiles::NAMES.contains(&profile.as_str()) => {}
        Value::String(path) if Type::of(name).is_some_and(Type::is_path) && !path.contains('\n') => {
            *path = change(path)
        }
        Value::Array(list) => list.iter_mut().for_each(|item| change_paths(name, item, change)),
        Value::Object(map) => map.iter_mut().for_each(|(key, item)| change_paths(&full_name(name, key), item, change)),
        _ => {}
    }
}

fn combined(mut shared: Keys, mut own: Keys) -> Keys {
    shared
        .retain(|key, value| !own.iter().any(|(other, its)| excludes(other, its, key) || excludes(key, value, other)));
    for (key, needed) in NEEDS {
        if !shared.contains_key(needed) && !own.contains_key(needed) {
            shared.remove(key);
        }
    }

    settings::drop_overridden(&mut shared, &own);

    // A number is short for this map.
    for etcd in [&mut shared, &mut own].into_iter().filter_map(|keys| keys.get_mut("etcd")).filter(|it| it.is_number())
    {
        *etcd = json!({ "members": etcd.take() });
    }
    for (key, value) in own {
        match (shared.get_mut(&key), value) {
            (Some(Value::Object(entries)), Value::Object(own)) if MERGED.contains(&key.as_str()) => {
                // Both say how long a pull takes.
                let is_of_pulls = |entry: &String| key == "kubelet" && (entry == "pull" || entry == "bandwidth");
                entries.retain(|entry, _| !(is_of_pulls(entry) && own.keys().any(is_of_pulls)));
                entries.extend(own);
            }
            (Some(Value::Object(components)), Value::Object(own)) if key == "settings" => {
                merge_settings(components, own)
            }
            (_, value) => drop(shared.insert(key, value)),
        }
    }
    shared
}

fn merge_settings(shared: &mut Keys, own: Keys) {
    for (component, values) in own {
        match (shared.get_mut(&component), values) {
            (Some(Value::Object(entries)), Value::Object(own)) => entries.extend(own),
            (_, values) => drop(shared.insert(component, values)),
        }
    }
}

/// Whether a cluster with this key and value cannot have the key `other`.
fn excludes(key: &str, value: &Value, other: &str) -> bool {
    match key {
        "only" if *value == "scheduler" => ["like", "control_plane", "from"].contains(&other),
        "only" => OF_NODES.contains(&other) || ["autoscaler", "from", "karpenter", "metrics_server"].contains(&other),
        "pools" => other == "nodes",
        "supervised" | "kube_proxy" => *value == false && ["like", "control_plane"].contains(&other),
        _ => false,
    }
}

fn names_nodes(keys: &Keys) -> bool {
    OF_NODES.iter().any(|key| keys.contains_key(*key))
}

/// Whether `from` is a saved cluster. Manifests, which it may name as well, go with any nodes. What cannot be
/// read is not left out, so that it gives its error.
fn has_saved_nodes(folder: &Folder, keys: &Keys) -> bool {
    keys.contains_key("from")
        && saved_cluster::read_in(folder, &from(keys)).is_ok_and(|saved| !saved.objects.is_empty())
}

fn from(keys: &Keys) -> Vec<&str> {
    match keys.get("from") {
        Some(Value::Array(list)) => list.iter().filter_map(Value::as_str).collect(),
        one => Vec::from_iter(one.and_then(Value::as_str)),
    }
}
