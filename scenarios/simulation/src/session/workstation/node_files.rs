//! Files that nodes have from the learner's machine, which pages also take for a node: manifests of static pods, and
//! the folders of `hostPath` and local volumes.

use std::collections::BTreeMap;
use std::sync::Arc;

use k8s_openapi::api::core::v1::PersistentVolume;
use wavetank_engine::container::Container;
use wavetank_engine::container::files::{Node, Tree};
use wavetank_engine::kubelet::read_static_pod;
use wavetank_engine::objects::{Key, Kind};

use super::super::Session;
use super::machine::{look, put};

/// The folder that kubelets read.
const FOLDER: &str = "/etc/kubernetes/manifests";
/// Namespaces whose volumes are the installer's.
const SYSTEM: [&str; 2] = ["kube-system", "local-path-storage"];

/// The manifests as the kubelets have them: by file name, with the node and the text, which is gone after a removal.
#[derive(Clone, Debug, Default)]
pub(super) struct Manifests(BTreeMap<String, (u32, Option<Vec<u8>>)>);

impl Manifests {
    /// Writes the manifests of the first control plane node.
    pub fn of_control_plane(machine: &mut Container, session: &Session) -> Self {
        let manifests = session.world.control_plane_manifests(0);
        let all = manifests.iter().map(|manifest| {
            let file = format!("{}.yaml", manifest["metadata"]["name"].as_str().unwrap_or_default());
            let text = kubectl::yaml_text(manifest).into_bytes();
            put(machine, &format!("{FOLDER}/{file}"), text.clone());
            (file, (0, Some(text)))
        });
        Manifests(all.collect())
    }
}

impl Session {
    /// Gives the nodes what a command has changed.
    pub(super) fn pass_files_to_nodes(&mut self) {
        self.pass_manifests();
        self.pass_folders();
    }

    /// Whether the cluster has a metrics server, perhaps one that is still starting.
    pub fn has_metrics_server(&self) -> bool {
        let is = |key: &Key| &*key.name == "metrics-server" && &*key.namespace == "kube-system";
        self.world.serves_metrics() || self.world.objects(Kind::Deployment).iter().any(|object| is(&object.key()))
    }

    /// New and changed manifests go to the node that they had before, or to the present one.
    fn pass_manifests(&mut self) {
        let Some(station) = &mut self.workstation else { return };
        let files = station.machine.files();
        let is_manifest =
            |name: &str| !name.starts_with('.') && [".yaml", ".yml", ".json"].iter().any(|end| name.ends_with(end));
        let names = files.list(FOLDER).unwrap_or_default().into_iter().map(|name| name.to_string());
        let there: BTreeMap<String, Vec<u8>> = names
            .filter(|name| is_manifest(name))
            .filter_map(|name| Some((name.clone(), files.read(&format!("{FOLDER}/{name}")).ok()?)))
            .collect();
        let known = &mut station.manifests.0;
        let gone = known.iter().filter(|(name, (_, text))| text.is_some() && !there.contains_key(*name));
        let mut changes: Vec<(String, Option<Vec<u8>>)> = gone.map(|(name, _)| (name.clone(), None)).collect();
        let is_new = |name: &String, text: &Vec<u8>| known.get(name).and_then(|(_, old)| old.as_ref()) != Some(text);
        changes
            .extend(there.into_iter().filter(|(name, text)| is_new(name, text)).map(|(name, text)| (name, Some(text))));
        for (name, text) in changes {
            let Some(station) = &mut self.workstation else { return };
            let current = station.node;
            let entry = station.manifests.0.entry(name.clone()).or_insert((current, None));
            entry.1.clone_from(&text);
            let node = entry.0;
            let file = name.as_str().into();
            match text {
                None => drop(self.world.set_static_pod(node, &file, None)),
                // The kubelet only logs what it cannot read.
                Some(text) => {
                    let documents = kubectl::yaml_documents(&String::from_utf8_lossy(&text));
                    let manifest = documents.ok().and_then(|documents| documents.into_iter().next());
                    if let Some(pod) = manifest.and_then(|manifest| read_static_pod(&manifest).ok()) {
                        self.world.set_static_pod(node, &file, Some(&pod));
                    }
                }
            }
        }
    }

    /// Folders that volumes name and in which commands have written.
    fn pass_folders(&mut self) {
        let Some(station) = &self.workstation else { return };
        let pods = self.world.objects(Kind::Pod);
        let own =
            pods.iter().filter_map(|object| object.as_pod()).filter(|pod| !SYSTEM.contains(&&*pod.meta.namespace));
        let mounted =
            own.flat_map(|pod| pod.spec.api.volumes.iter().flatten()).filter_map(|volume| volume.host_path.as_ref());
        let mut paths: Vec<String> = mounted.map(|volume| volume.path.clone()).collect();
        for volume in self.world.objects(Kind::PersistentVolume) {
            let spec = volume.as_resource::<PersistentVolume>().and_then(|volume| volume.api.spec.as_ref());
            let path = spec.and_then(|spec| match (&spec.host_path, &spec.local) {
                (Some(volume), _) => Some(volume.path.clone()),
                (None, local) => local.as_ref().map(|local| local.path.clone()),
            });
            paths.extend(path);
        }
        paths.sort();
        paths.dedup();
        let mut found = Vec::new();
        for path in paths {
            let path = path.trim_end_matches('/');
            let mut files = Vec::new();
            if !path.is_empty() && station.machine.files().is_directory(path) {
                look(&station.machine.files().seen_from("/"), path, station.machine.booted(), &mut files);
            }
            let mut tree = Tree::default();
            for file in &files {
                if let (Some(below), Some(content)) = (file.path.strip_prefix(path), &file.content) {
                    tree.put(below, Node::file(content.to_vec(), 0o644));
                }
            }
            if !files.is_empty() {
                found.push((path.to_owned(), Arc::new(tree)));
            }
        }
        for (path, tree) in found {
            self.world.put_on_nodes(&path, tree);
        }
    }
}
