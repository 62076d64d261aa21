//! Which hooks an installation or an upgrade runs, in which order, and when they are deleted.
//!
//! Models: Helm's pkg/action/hooks.go and its documentation of chart hooks; Argo CD's user guide: Resource Hooks, Helm.
//! Left out, not visible in a run: hooks of tests, rollbacks and deletions, since a change runs none of those.

use inputs::render::{Deployer, Release};
use serde_json::Value;

use crate::manifest::{has_option, identity, list_words};

const OF_HELM: &str = "helm.sh/hook";
const OF_ARGO: &str = "argocd.argoproj.io/hook";
const POLICIES: [&str; 2] = ["helm.sh/hook-delete-policy", "argocd.argoproj.io/hook-delete-policy"];
const WEIGHTS: [&str; 2] = ["argocd.argoproj.io/sync-wave", "helm.sh/hook-weight"];

/// Helm's default for `--timeout`, which is also Flux's. [s]
const HELM_TIMEOUT: u64 = 300;
/// Argo CD waits for ever. A hook that takes longer than this is taken to hang. [s]
const ARGO_TIMEOUT: u64 = 1_800;

/// When a hook runs, relative to the other objects of its release.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Phase {
    Before,
    With,
    After,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Occasion {
    Installation,
    Upgrade,
    Sync,
}

const PHASES: [(&str, Phase, Occasion); 8] = [
    ("crd-install", Phase::Before, Occasion::Installation),
    ("pre-install", Phase::Before, Occasion::Installation),
    ("post-install", Phase::After, Occasion::Installation),
    ("pre-upgrade", Phase::Before, Occasion::Upgrade),
    ("post-upgrade", Phase::After, Occasion::Upgrade),
    ("PreSync", Phase::Before, Occasion::Sync),
    ("Sync", Phase::With, Occasion::Sync),
    ("PostSync", Phase::After, Occasion::Sync),
];

/// A hook in one of its phases.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Hook<'a> {
    pub manifest: &'a Value,
    /// As the manifest calls the phase: `pre-upgrade`.
    pub phase: &'static str,
}

/// Whether Helm or Argo CD runs an object as a hook. Such an object is not deleted when its manifest is removed.
pub fn is_hook(manifest: &Value) -> bool {
    list_words(manifest, OF_HELM).chain(list_words(manifest, OF_ARGO)).next().is_some()
}

pub(crate) fn runs_pods(manifest: &Value) -> bool {
    matches!(identity(manifest).0, "Job" | "Pod")
}

/// The hooks that run in a phase: by weight, then what pods may need before the pods, then by name.
pub(crate) fn select_hooks<'a>(all: &[&'a Value], phase: Phase, release: &Release, is_upgrade: bool) -> Vec<Hook<'a>> {
    let own = if is_upgrade { Occasion::Upgrade } else { Occasion::Installation };
    // Argo CD cannot tell an installation from an upgrade, and runs the hooks of both in each sync.
    let runs = |occasion| occasion == own || occasion == Occasion::Sync || release.deployer == Deployer::ArgoCd;

    let to_hook = |manifest: &&'a Value| {
        let key = if list_words(manifest, OF_ARGO).next().is_some() { OF_ARGO } else { OF_HELM };
        let mut rows = PHASES.iter().filter(|(_, when, occasion)| *when == phase && runs(*occasion));
        let (name, ..) = rows.find(|(name, ..)| list_words(manifest, key).any(|word| word == *name))?;
        Some(Hook { manifest, phase: name })
    };
    let mut hooks = Vec::from_iter(all.iter().filter(|_| !release.skips_hooks).filter_map(to_hook));
    hooks.sort_by_key(|hook| (hook.weight(), hook.runs_pods(), identity(hook.manifest).2));
    hooks
}

/// How long a release waits for one hook. [s]
pub(crate) fn find_timeout(release: &Release) -> u64 {
    release.timeout.unwrap_or(if release.deployer == Deployer::ArgoCd { ARGO_TIMEOUT } else { HELM_TIMEOUT })
}

impl Hook<'_> {
    /// Any other hook has succeeded once it is created.
    pub fn runs_pods(&self) -> bool {
        runs_pods(self.manifest)
    }

    /// Whether an object of its name is out of its way: the tool deletes it now, or did so after the last run.
    pub fn replaces_earlier(&self) -> bool {
        let has_policy = POLICIES.iter().any(|key| list_words(self.manifest, key).next().is_some());
        !has_policy || self.has_policy(["before-hook-creation", "BeforeHookCreation"]) || self.is_deleted_on_success()
    }

    pub fn is_deleted_on_success(&self) -> bool {
        self.has_policy(["hook-succeeded", "HookSucceeded"]) && !self.is_definition()
    }

    /// Helm never deletes a definition, since its custom resources would go with it.
    pub fn is_definition(&self) -> bool {
        self.manifest["kind"] == "CustomResourceDefinition"
    }

    fn has_policy(&self, [of_helm, of_argo]: [&str; 2]) -> bool {
        has_option(self.manifest, &[(POLICIES[0], of_helm), (POLICIES[1], of_argo)])
    }

    fn weight(&self) -> i64 {
        WEIGHTS.iter().find_map(|key| list_words(self.manifest, key).next()?.parse().ok()).unwrap_or(0)
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn hook(kind: &str, name: &str, phases: &str, weight: &str) -> Value {
        let annotations = json!({OF_HELM: phases, "helm.sh/hook-weight": weight});
        json!({"kind": kind, "metadata": {"name": name, "annotations": annotations}})
    }

    fn names(all: &[Value], release: &Release, is_upgrade: bool) -> Vec<String> {
        let hooks = select_hooks(&Vec::from_iter(all), Phase::Before, release, is_upgrade);
        hooks.iter().map(|hook| identity(hook.manifest).2.to_owned()).collect()
    }

    #[test]
    fn hooks_run_by_weight_and_then_by_kind_and_name() {
        let all = [
            hook("Job", "late", "pre-upgrade", "10"),
            hook("Job", "b", "pre-install, pre-upgrade", "2"),
            hook("Job", "a", "pre-upgrade", "2"),
            hook("ServiceAccount", "z", "pre-upgrade", "2"),
            hook("Job", "early", "pre-upgrade", "-1"),
            hook("Job", "after", "post-upgrade", "-5"),
        ];
        assert_eq!(names(&all, &Release::default(), true), ["early", "z", "a", "b", "late"]);
        assert_eq!(names(&all, &Release::default(), false), ["b"]);
    }

    #[test]
    fn argo_cd_runs_the_hooks_of_an_installation_in_each_sync() {
        let all = [hook("Job", "once", "pre-install", "0")];
        let mut release = Release::default();
        assert!(names(&all, &release, true).is_empty());

        release.deployer = Deployer::ArgoCd;
        assert_eq!(names(&all, &release, true), ["once"]);
    }
}
