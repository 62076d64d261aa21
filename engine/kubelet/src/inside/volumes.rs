//! The volumes of a container as files.
//!
//! ConfigMaps, Secrets, tokens and the downward API are published as the kubelet does it; other volumes are trees that
//! the containers of a pod share, and that persistent volumes and folders of nodes keep.
//!
//! Models: kubernetes v1.36.2 pkg/volume/{configmap,secret,downwardapi,projected,emptydir}.
//! Left out: updates of volumes mounted with `subPath`, which upstream does not have either.

use std::collections::BTreeMap;
use std::sync::Arc;

use container::files::{Files, Mount, Node, Tree};
use k8s_openapi::api::core::v1 as api;

use super::Materials;
use super::environment::{Expansion, Source};
use super::ownership::{fs_group, give_to_group, made_at, make_sub_path};
use crate::needs::ROOT_CA;
use crate::state::Shared;
use objects::{Kind, Name};

/// Files by path.
type Payload = BTreeMap<String, Node>;

const MODE: i32 = 0o644;

/// A volume that is made of API objects; `None` for another one.
fn payload(volume: &api::Volume, source: &Source<'_>, group: Option<u32>) -> Option<Payload> {
    let mut files = Payload::new();
    if let Some(map) = &volume.config_map {
        keys(source, (Kind::ConfigMap, &map.name), map.items.as_ref(), map.default_mode, &mut files);
    } else if let Some(secret) = &volume.secret {
        let name = secret.secret_name.as_deref().unwrap_or_default();
        keys(source, (Kind::Secret, name), secret.items.as_ref(), secret.default_mode, &mut files);
    } else if let Some(downward) = &volume.downward_api {
        downward.items.iter().flatten().for_each(|item| field(source, item, downward.default_mode, &mut files));
    } else {
        let projected = volume.projected.as_ref()?;
        for part in projected.sources.iter().flatten() {
            let mode = projected.default_mode;
            if let Some(map) = &part.config_map {
                keys(source, (Kind::ConfigMap, &map.name), map.items.as_ref(), mode, &mut files);
            }
            if let Some(secret) = &part.secret {
                keys(source, (Kind::Secret, &secret.name), secret.items.as_ref(), mode, &mut files);
            }
            for item in part.downward_api.iter().flat_map(|it| it.items.iter().flatten()) {
                field(source, item, mode, &mut files);
            }
            if let Some(token) = &part.service_account_token {
                // With an `fsGroup`, only that group may read a token.
                let mode = if group.is_some() { 0o600 } else { mode.unwrap_or(MODE) };
                files.insert(token.path.clone(), Node::file(token_of(source), mode as u32));
            }
        }
    }
    Some(files)
}

fn keys(
    source: &Source<'_>,
    (kind, name): (Kind, &str),
    items: Option<&Vec<api::KeyToPath>>,
    mode: Option<i32>,
    files: &mut Payload,
) {
    let mode = mode.unwrap_or(MODE);
    let mut data = source.data(kind, name);
    match items {
        None => files.extend(data.into_iter().map(|(key, bytes)| (key, Node::file(bytes, mode as u32)))),
        Some(items) => {
            for item in items {
                if let Some(bytes) = data.remove(&item.key) {
                    files.insert(item.path.clone(), Node::file(bytes, item.mode.unwrap_or(mode) as u32));
                }
            }
        }
    }
}

fn field(source: &Source<'_>, item: &api::DownwardAPIVolumeFile, mode: Option<i32>, files: &mut Payload) {
    let text = match (&item.field_ref, &item.resource_field_ref) {
        (Some(field), _) => source.field(&field.field_path),
        (None, Some(resource)) => source.resource(resource).unwrap_or_default(),
        (None, None) => String::new(),
    };
    files.insert(item.path.clone(), Node::file(text, item.mode.or(mode).unwrap_or(MODE) as u32));
}

/// A token in the form of a real one. Nothing checks its signature.
fn token_of(source: &Source<'_>) -> String {
    use base64::prelude::{BASE64_URL_SAFE_NO_PAD, Engine};
    let (namespace, account) = (source.field("metadata.namespace"), source.field("spec.serviceAccountName"));
    let claims = format!(
        r#"{{"aud":["https://kubernetes.default.svc.cluster.local"],"sub":"system:serviceaccount:{namespace}:{account}"}}"#
    );
    let part = |text: &str| BASE64_URL_SAFE_NO_PAD.encode(text);
    format!("{}.{}.{}", part(r#"{"alg":"RS256"}"#), part(&claims), part(&source.field("metadata.uid")))
}

/// A mounted path of such a volume, which stays as it was at the start.
fn part(files: &Payload, path: &str) -> Tree {
    let mut tree = Tree::default();
    for (name, node) in files {
        tree.put(name, node.clone());
    }
    if tree.find(path).is_none() {
        tree.put(path, Node::directory());
    }
    tree
}

/// Mounts the volumes of a container.
pub(super) fn mount(
    files: &mut Files,
    (spec, container): (&api::PodSpec, &api::Container),
    source: &Source<'_>,
    (shared, materials): (&mut Shared, &Materials),
    clock: i64,
) {
    let group = fs_group(spec);
    for mount in container.volume_mounts.iter().flatten() {
        let Some(volume) = spec.volumes.iter().flatten().find(|volume| volume.name == mount.name) else { continue };
        let sub_path = match &mount.sub_path_expr {
            Some(expression) => {
                let variables = source.variables().into_iter().flatten().collect();
                let Ok(path) = Expansion::default().expand(expression, &variables) else { continue };
                path
            }
            None => mount.sub_path.clone().unwrap_or_default(),
        };
        let mut read_only = mount.read_only == Some(true);
        let mut name = mount.name.clone();
        if let Some(payload) = payload(volume, source, group) {
            read_only = true;
            let mut tree = if sub_path.is_empty() {
                let mut tree = Tree::default();
                tree.publish(&payload, clock, 1);
                tree
            } else {
                name = format!("{name}/{sub_path}");
                part(&payload, &sub_path)
            };
            if let Some(group) = group {
                give_to_group(&mut tree, group, true);
            }
            files.put_volume(&name, Arc::new(tree));
        } else {
            let tree = shared.tree(volume, materials, &sub_path, group, clock);
            files.put_volume(&name, tree);
        }
        let device = if read_only { "tmpfs" } else { "/dev/sda1" }.to_owned();
        read_only |= volume.persistent_volume_claim.as_ref().is_some_and(|claim| claim.read_only == Some(true));
        files.mount(&mount.mount_path, Mount { volume: name, sub_path, read_only, device }).ok();
    }
}

/// Writes the present content of ConfigMaps, Secrets and the downward API to the volumes of a container.
pub(super) fn refresh(
    files: &mut Files,
    (spec, container): (&api::PodSpec, &api::Container),
    source: &Source<'_>,
    clock: i64,
) {
    let group = fs_group(spec);
    for mount in container.volume_mounts.iter().flatten().filter(|mount| mount.sub_path.is_none()) {
        let Some(volume) = spec.volumes.iter().flatten().find(|volume| volume.name == mount.name) else { continue };
        if let (Some(payload), Some(tree)) = (payload(volume, source, group), files.volume_mut(&mount.name)) {
            tree.publish(&payload, clock, 1);
            if let Some(group) = group {
                give_to_group(tree, group, true);
            }
        }
    }
}

/// Whether a container has volumes whose content can change.
pub(super) fn can_change(spec: &api::PodSpec, container: &api::Container) -> bool {
    let mounted = |volume: &api::Volume| container.volume_mounts.iter().flatten().any(|it| it.name == volume.name);
    spec.volumes.iter().flatten().any(|volume| changes(volume) && mounted(volume))
}

/// Whether the content of a volume can change. That of the token volume, which every pod has, cannot.
fn changes(volume: &api::Volume) -> bool {
    // The other fields of a pod stay as they are while it runs.
    let has_metadata = |items: &Option<Vec<api::DownwardAPIVolumeFile>>| {
        let mut paths = items.iter().flatten().filter_map(|item| item.field_ref.as_ref()).map(|it| &it.field_path);
        paths.any(|path| path.starts_with("metadata.labels") || path.starts_with("metadata.annotations"))
    };
    let part_changes = |part: &api::VolumeProjection| {
        part.config_map.as_ref().is_some_and(|map| map.name != ROOT_CA)
            || part.secret.is_some()
            || part.downward_api.as_ref().is_some_and(|it| has_metadata(&it.items))
    };
    volume.config_map.is_some()
        || volume.secret.is_some()
        || volume.downward_api.as_ref().is_some_and(|it| has_metadata(&it.items))
        || volume.projected.iter().flat_map(|it| it.sources.iter().flatten()).any(part_changes)
}

impl Shared {
    /// The files of a volume that all containers of the pod see.
    fn tree(
        &mut self,
        volume: &api::Volume,
        materials: &Materials,
        sub_path: &str,
        group: Option<u32>,
        clock: i64,
    ) -> Arc<Tree> {
        if !self.volumes.contains_key(&volume.name) {
            let mut tree = if volume.empty_dir.is_some() { made_at(clock) } else { Arc::default() };
            if let Some((disk, content)) = materials.disks.get(&*volume.name) {
                self.disks.insert(volume.name.clone(), disk.clone());
                tree = content.clone();
            } else if let Some(group) = group {
                give_to_group(Arc::make_mut(&mut tree), group, false);
            }
            self.volumes.insert(volume.name.clone(), tree);
        }
        let Some(tree) = self.volumes.get_mut(&volume.name) else { return Arc::default() };
        if !sub_path.is_empty() && tree.find(sub_path).is_none() {
            make_sub_path(Arc::make_mut(tree), sub_path);
        }
        tree.clone()
    }

    /// Gives a container the pod's volumes for a turn, so that their files are not copied.
    pub(super) fn lend(&mut self, files: &mut Files) {
        for (name, tree) in &mut self.volumes {
            if files.mounts().any(|(_, mount, _)| mount.volume == *name) {
                files.put_volume(name, std::mem::take(tree));
            }
        }
    }

    /// Takes the volumes back; returns those that outlive the pod and have changed.
    pub(super) fn take_back(&mut self, files: &mut Files) -> Vec<(Name, Arc<Tree>)> {
        let mut changed = Vec::new();
        for (name, tree) in &mut self.volumes {
            let Some(now) = files.take_volume(name) else { continue };
            let before = self.seen.insert(name.clone(), now.changes()).unwrap_or_default();
            if before != now.changes()
                && let Some(disk) = self.disks.get(name)
            {
                changed.push((disk.clone(), now.clone()));
            }
            *tree = now;
        }
        changed
    }
}
