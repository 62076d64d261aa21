//! `helm upgrade --install`, also for a HelmRelease of Flux: earlier hooks, the objects, pruning, and later hooks.
//!
//! Models: Helm 4 pkg/action/hooks.go, pkg/kube/client.go (`update`), pkg/release/v1/util/kind_sorter.go.
//! Left out, not visible in a run: hooks of tests, rollbacks and deletions, since a change runs none of those.

use import::derive::stage;
use inputs::render::Deployer;
use references::Manifest;
use serde_json::Value;

use super::Difference;
use crate::hooks::HELM_HOOK;
use crate::manifest::{has_word, is_definition, list_words, subject};
use crate::step::{Goal, Hook, Method, Step, Write};

pub(super) const RESOURCE_POLICY: &str = "helm.sh/resource-policy";
pub(super) const DELETE_POLICY: &str = "helm.sh/hook-delete-policy";

/// The default for `--timeout`, which is also Flux's. [s]
const TIMEOUT: u64 = 300;

/// Other kinds come after these.
const KIND_ORDER: &str = "PriorityClass Namespace NetworkPolicy ResourceQuota LimitRange PodDisruptionBudget \
    ServiceAccount Secret ConfigMap StorageClass PersistentVolume PersistentVolumeClaim CustomResourceDefinition \
    ClusterRole ClusterRoleBinding Role RoleBinding Service DaemonSet Pod ReplicationController ReplicaSet Deployment \
    HorizontalPodAutoscaler StatefulSet Job CronJob IngressClass Ingress APIService";

const NOT_OWNED: &str = "it is left over from a hook, and Helm does not import such an object into its release";

pub(super) fn list_steps<'a>(release: &Difference<'a>) -> Vec<Step<'a>> {
    let phases = if release.is_upgrade { ["pre-upgrade", "post-upgrade"] } else { ["pre-install", "post-install"] };
    let method = if release.settings.replace { Method::Replace } else { Method::Patch };
    let mut writes = release.writes.clone();
    writes.sort_by_cached_key(|write| (stage(write.manifest), rank_kind(write.manifest)));

    let foreign = writes.iter().filter(|write| is_foreign(release, write));
    let mut steps = Vec::from_iter(foreign.map(|write| Step::Refuse(write.manifest, NOT_OWNED)));
    steps.push(Step::StopIfRefused);
    steps.extend(list_hook_steps(release, phases[0]));

    for write in &writes {
        steps.push(Step::Write(Write { method, ..*write }));
        if write.is_new {
            steps.push(Step::StopIfNotCreated(write.manifest));
        }
    }
    steps.push(Step::StopIfRefused);
    // A definition that another chart has too is taken to be in `crds/`, which Helm neither marks nor deletes.
    let is_shared_definition = |old: &Value| is_definition(old) && release.lost.contains(&subject(old));
    let pruned = release.removed.iter().filter(|old| !old.is_marked(is_kept) && !is_shared_definition(old.manifest));
    steps.extend(pruned.map(|old| Step::Prune(old.manifest)));

    if release.settings.waits {
        steps.extend(writes.iter().filter_map(Write::wait_for_health));
    }
    steps.extend(list_hook_steps(release, phases[1]));
    steps
}

/// `existingResourceConflict`, unless `TakeOwnership` is set, as helm-controller does by default.
pub(super) fn refuse_takeover(release: &Difference<'_>) -> Option<&'static str> {
    if release.settings.deployer == Deployer::Helm {
        return Some("Helm does not import an object of another release");
    }
    release.spares_others().then_some("`disableTakeOwnership` is set")
}

/// `update` deletes all that the new manifests lack. Only an uninstallation calls `verifyOwnershipBeforeDelete`.
pub(super) fn prunes_taken_objects(release: &Difference<'_>) -> bool {
    !release.is_removed
}

/// Each hook must succeed before the next one is created.
fn list_hook_steps<'a>(release: &Difference<'a>, phase: &'static str) -> Vec<Step<'a>> {
    if release.settings.skips_hooks {
        return Vec::new();
    }
    let mut manifests = Vec::from_iter(release.hooks.iter().copied().filter(|it| has_word(it, HELM_HOOK, phase)));
    manifests.sort_by_cached_key(|&it| (read_weight(it), Manifest(it).name(), rank_kind(it)));
    let hooks = Vec::from_iter(manifests.into_iter().map(|it| read_hook(it, phase, release)));

    let mut steps = Vec::new();
    for &hook in &hooks {
        steps.extend(hook.delete_earlier());
        steps.extend([Step::StartHook(hook), Step::Wait(Goal::HookSucceeded(hook))]);
    }
    steps.extend(hooks.iter().rev().filter_map(Hook::delete_after_success));
    steps
}

fn read_hook<'a>(manifest: &'a Value, phase: &'static str, release: &Difference<'_>) -> Hook<'a> {
    // Helm never deletes a definition, since its custom resources would go with it.
    let may_delete = !is_definition(manifest);
    let has_policy = list_words(manifest, DELETE_POLICY).next().is_some();
    Hook {
        manifest,
        phase,
        timeout: release.settings.timeout.unwrap_or(TIMEOUT),
        is_deleted_before: may_delete && (!has_policy || has_word(manifest, DELETE_POLICY, "before-hook-creation")),
        is_deleted_on_success: may_delete && has_word(manifest, DELETE_POLICY, "hook-succeeded"),
    }
}

/// Whether Helm takes an existing object for another owner's. Helm does not mark hooks as its own, so this applies to a
/// hook that is left over.
fn is_foreign(release: &Difference<'_>, write: &Write<'_>) -> bool {
    let is_left_over = |old: &Value| {
        is_hook(old)
            && !has_word(old, DELETE_POLICY, "hook-succeeded")
            && !Manifest(old).annotation("meta.helm.sh/release-name").is_set()
    };
    refuse_takeover(release).is_some() && !write.is_new && write.base.is_some_and(is_left_over)
}

pub(super) fn is_hook(manifest: &Value) -> bool {
    // Definitions in `crds/` may still have this annotation of Helm 2.
    list_words(manifest, HELM_HOOK).any(|phase| phase != "crd-install")
}

pub(super) fn is_kept(manifest: &Value) -> bool {
    Manifest(manifest).annotation(RESOURCE_POLICY).text() == "keep"
}

pub(super) fn read_weight(manifest: &Value) -> i64 {
    Manifest(manifest).annotation("helm.sh/hook-weight").text().parse().unwrap_or(0)
}

pub(super) fn rank_kind(manifest: &Value) -> usize {
    KIND_ORDER.split(' ').take_while(|kind| *kind != Manifest(manifest).kind()).count()
}
