//! Compares the two sides of a change with each other and with one cluster, release by release.

use std::collections::BTreeMap;

use import::derive::{Stage, stage};
use references::Manifest;
use serde_json::Value;
use simulation::operators::MADE_BY;
use simulation::session::Session;
use wavetank_reports::account::Subject;

use crate::health::is_healthy;
use crate::manifest::{find_stored, id, subject};
use crate::step::{Method, Write};
use crate::tools::{Difference, Removed, Tool, infer_deployer};
use crate::value::{Change, ReleaseObjects};

/// On which sides of the change a release has an object, if other releases have it too.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Role {
    Keeps,
    Gains,
    Loses,
}

/// For each object, the indices of its releases.
type Listing<'a> = BTreeMap<&'a Subject, Vec<(usize, Role)>>;

/// The first has the objects that no release lists.
pub(crate) fn list_differences<'a>(change: &'a Change, session: &Session) -> Vec<Difference<'a>> {
    let listing = list_roles(change);
    let find_roles = |who: Subject| listing.get(&who).map_or(&[(0, Role::Keeps)][..], Vec::as_slice);
    let mut releases = vec![describe_unlisted(change, &listing)];
    releases.extend(change.releases.iter().map(describe_listed));

    let base = BTreeMap::from_iter(change.base.iter().map(|old| (id(old), old)));
    for manifest in &change.manifests {
        let moves = |maker: &Subject| find_roles(maker.clone()).iter().any(|(_, role)| *role != Role::Keeps);
        let maker = find_maker(manifest).filter(|maker| comes_with_maker(manifest) || moves(maker));
        let roles = find_roles(maker.unwrap_or_else(|| subject(manifest)));
        let old = base.get(&id(manifest)).copied();
        for &(index, role) in roles.iter().filter(|(_, role)| *role != Role::Loses) {
            let is_gained = role == Role::Gains || roles.len() > 1 && old.is_none();
            add_manifest(&mut releases[index], session, manifest, old, is_gained);
        }
    }

    let new = BTreeMap::from_iter(change.manifests.iter().map(|manifest| (id(manifest), manifest)));
    for old in &change.base {
        // What an operator has made stays for as long as its custom resource does.
        let roles = find_roles(find_maker(old).unwrap_or_else(|| subject(old)));
        let later = new.get(&id(old)).copied();
        for &(index, role) in roles.iter().filter(|(_, role)| *role != Role::Gains) {
            let release = &mut releases[index];
            if roles.len() > 1 && later.is_some() && !release.tool.is_hook(old) {
                release.held.insert(subject(old));
                release.lost.extend((role == Role::Loses).then(|| subject(old)));
            }
            add_base(release, session, old, if role == Role::Loses { None } else { later });
        }
    }

    for release in &mut releases {
        release.writes.sort_by_key(|write| stage(write.manifest));
        release.removed.reverse();
        release.is_changed |= release.hooks != release.base_hooks || !release.removed.is_empty();
        if !release.is_changed {
            release.hooks.clear();
            release.base_hooks.clear();
        }
    }
    releases
}

fn list_roles(change: &Change) -> Listing<'_> {
    let mut listing = Listing::new();
    for (release, index) in change.releases.iter().zip(1..) {
        for who in &release.objects {
            let role = match (release.gained.contains(who), release.lost.contains(who)) {
                (true, _) => Role::Gains,
                (_, true) => Role::Loses,
                _ => Role::Keeps,
            };
            listing.entry(who).or_default().push((index, role));
        }
    }
    // If all releases give up an object that the change still has, the object has moved to the plain manifests.
    for roles in listing.values_mut().filter(|roles| roles.iter().all(|(_, role)| *role == Role::Loses)) {
        roles.push((0, Role::Gains));
    }
    listing
}

fn describe_listed<'a>(listed: &ReleaseObjects) -> Difference<'a> {
    Difference {
        tool: Tool::of(&listed.release),
        settings: listed.release.clone(),
        is_removed: listed.is_removed,
        is_emptied: listed.is_emptied,
        sharers: listed.sharers.clone(),
        ..Difference::default()
    }
}

fn describe_unlisted<'a>(change: &Change, listed: &Listing<'_>) -> Difference<'a> {
    if let Some(unnamed) = change.releases.iter().find(|it| it.release.name.is_empty()) {
        return describe_listed(unnamed);
    }

    // A change that a script carries as JSON need not name the tool.
    let unlisted = change.base.iter().chain(&change.manifests).filter(|it| !listed.contains_key(&subject(it)));
    let mut release = Difference::default();
    if let Some(deployer) = infer_deployer(unlisted.filter(|it| find_maker(it).is_none())) {
        release.settings.deployer = deployer;
        release.tool = Tool::of(&release.settings);
    }
    release
}

fn add_manifest<'a>(
    release: &mut Difference<'a>,
    session: &Session,
    manifest: &'a Value,
    base: Option<&'a Value>,
    is_gained: bool,
) {
    if release.tool.is_hook(manifest) {
        release.hooks.push(manifest);
        return;
    }

    let kind = Manifest(manifest).kind();
    let stage = stage(manifest);
    let is_new = find_stored(session, manifest).is_none();
    let is_same = base == Some(manifest);
    release.is_upgrade |= !is_new && !is_gained && (stage == Stage::Workloads || kind == "Service");
    release.is_changed |= !is_same || is_gained;
    release.manifests.push(manifest);
    release.gained.extend(is_gained.then(|| subject(manifest)));

    // A Job may have been cleaned up, and an operator's pods may have other owners in a saved cluster.
    let is_of_operator = Manifest(manifest).annotation(MADE_BY).is_set();
    let may_be_missing = kind == "Job" || is_of_operator;
    if !is_same || is_gained || is_new && !may_be_missing {
        let waits_for_maker = is_new && base.is_none() && comes_with_maker(manifest);
        let is_adopted = base.is_some_and(|base| Manifest(base).is_assumed());
        release.writes.push(Write {
            manifest,
            base,
            method: Method::Patch,
            is_new,
            comes_first: stage == Stage::Definitions || is_of_operator && stage < Stage::Workloads && !waits_for_maker,
            can_be_awaited: (!is_same || is_gained) && !is_adopted && !is_of_operator && is_healthy(session, manifest),
        });
    }
}

fn add_base<'a>(release: &mut Difference<'a>, session: &Session, old: &'a Value, new: Option<&Value>) {
    release.is_upgrade |= stage(old) != Stage::Definitions && !Manifest(old).is_assumed();
    if release.tool.is_hook(old) {
        release.base_hooks.push(old);
    } else if new.is_none_or(|new| release.tool.is_hook(new))
        && let Some(stored) = find_stored(session, old)
    {
        release.removed.push(Removed { manifest: old, stored, is_hook_now: new.is_some() });
    }
}

/// An operator's Secret is created in the release and the wave of its custom resource, which may be too late for a pod.
fn comes_with_maker(manifest: &Value) -> bool {
    let secret = Manifest(manifest);
    secret.kind() == "Secret" && !secret.annotation(import::operators::MADE_BY_HOOK).is_set()
}

pub(crate) fn find_maker(manifest: &Value) -> Option<Subject> {
    let (kind, name) = Manifest(manifest).annotation(MADE_BY).text().split_once('/')?;
    Some(Subject { kind: kind.to_owned(), name: name.to_owned(), ..subject(manifest) })
}
