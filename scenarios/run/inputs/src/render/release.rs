//! What a tool deploys as a whole, with the settings that decide how the tool makes a change.
//!
//! Models: the `spec` of Flux's Kustomization and HelmRelease, and the sync options of Argo CD's Application.

use std::collections::{BTreeMap, BTreeSet};

use references::{Field, Manifest};
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::flux::shorten_name;
use super::rendered::{Object, Rendered, non_empty};
use super::tree::Digest;
use crate::duration;

/// Helm keeps the revision in a Secret, which a dump lacks. No object in the dump is likely to be named after this one.
const UNKNOWN_REVISION: u32 = 10_000;

/// A release of Helm, a Kustomization or HelmRelease of Flux, or an Application of Argo CD.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(default)]
pub struct Release {
    /// `shop/web`, or `Application argocd/web`. Empty for manifests whose tool is not known.
    pub name: String,
    pub deployer: Deployer,
    /// For a HelmRelease: the namespace and the name under which Helm stores the release.
    pub name_in_helm: String,
    /// For a HelmRelease: the namespace into which it is installed.
    pub namespace: String,
    /// Whether it is a chart that was rendered for the namespace `default`, because none was given.
    pub has_assumed_namespace: bool,
    /// For a HelmRelease: the name in the `Chart.yaml` of its chart.
    pub chart: Option<String>,
    /// For an Application: its destination, unless that is the cluster of Argo CD itself.
    pub cluster: String,
    /// The release that deploys the object which describes this one.
    pub parent: Option<String>,
    /// Whether this release stands for a chart that another chart depends on, and that may never be installed on its
    /// own.
    pub may_be_subchart: bool,
    /// Whether a HelmRelease is upgraded although it gets a chart of another name.
    pub keeps_release_for_other_chart: bool,
    /// Whether the tool is set not to take over the objects of another release: at first, and in later changes.
    pub spares_others_at_install: bool,
    pub spares_others_at_upgrade: bool,
    /// Whether an object that cannot be updated is deleted and created again.
    pub force: bool,
    /// Whether an object is replaced as a whole, instead of patched.
    pub replace: bool,
    pub skips_hooks: bool,
    /// How long the tool waits for a hook, if that is set. [s]
    pub timeout: Option<u64>,
    /// Whether an object stays when its manifest is removed.
    pub skips_pruning: bool,
    /// Argo CD's options `Prune` and `Delete`, for the objects that do not have their own.
    pub prune_option: Consent,
    pub delete_option: Consent,
    /// Whether the tool does not prune if no object would be left.
    pub refuses_to_empty: bool,
    /// Whether objects are pruned after all waves.
    pub prunes_last: bool,
    /// Whether the objects stay when the manifest of the release itself is removed.
    pub leaves_orphans: bool,
    /// Whether only a person can delete the release together with its objects.
    pub is_deleted_by_hand: bool,
    /// Whether a Kustomization is not reconciled for now.
    pub is_suspended: bool,
    /// Whether Flux waits until the objects are healthy.
    pub waits: bool,
    /// The names of the releases that Flux deploys before this one.
    pub depends_on: Vec<String>,
}

/// Flux deploys a HelmRelease with the steps of Helm.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Deployer {
    #[default]
    Helm,
    Flux,
    ArgoCd,
}

/// Whether Argo CD may delete an object.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Consent {
    #[default]
    Given,
    Denied,
    /// Only once a person has confirmed it.
    Awaited,
}

impl Consent {
    /// The sync option with this name in the annotation of an object.
    pub fn of_object(object: Manifest<'_>, name: &str) -> Option<Consent> {
        Consent::read(object.annotation("argocd.argoproj.io/sync-options").text().split(','), name)
    }

    /// Argo CD: `GetAnnotationOptionValue` and `GetOptionValue`.
    fn read<'a>(mut options: impl Iterator<Item = &'a str>, name: &str) -> Option<Consent> {
        let value = options.find_map(|option| option.trim().strip_prefix(name)?.strip_prefix('='))?;
        Some(match value {
            "false" => Consent::Denied,
            "confirm" => Consent::Awaited,
            _ => Consent::Given,
        })
    }
}

impl Release {
    /// Whether an object of this kind of Flux or Argo CD deploys it.
    pub fn is_described_by(&self, kind: &str) -> bool {
        self.name.split_once(' ').is_some_and(|(own, _)| own == kind)
    }

    /// Whether Flux uninstalls this HelmRelease to install its `later` version, instead of upgrading it.
    ///
    /// helm-controller: `ReleaseTargetChanged`, and `reconcileRelease` for the strategy.
    pub fn is_uninstalled_for(&self, later: &Release) -> bool {
        let has_other_chart = self.chart.as_ref().zip(later.chart.as_ref()).is_some_and(|(old, new)| old != new);
        self.name_in_helm != later.name_in_helm
            || self.namespace != later.namespace
            || has_other_chart && !later.keeps_release_for_other_chart
    }

    /// The release that an object of Flux or Argo CD deploys.
    pub(super) fn described_by(object: &Object) -> Release {
        let manifest = Manifest(&object.value);
        let parent = &object.origin.release;
        let mut release = match object.kind() {
            "Kustomization" => read_kustomization(manifest.get("spec")),
            "HelmRelease" => read_helm_release(manifest),
            "ApplicationSet" => read_application_set(manifest.get("spec.syncPolicy"), parent),
            _ => read_application(manifest, parent),
        };
        release.name = object.title();
        release.parent = non_empty(&parent.name);
        release.leaves_orphans |= parent.keeps(manifest);

        for dependency in manifest.get("spec.dependsOn").items() {
            let namespace = dependency.get("namespace").text_or(manifest.namespace());
            release.depends_on.push(format!("{} {namespace}/{}", object.kind(), dependency.get("name").text()));
        }
        release
    }

    /// Whether the object that describes an inner release stays when its manifest is removed from this one.
    fn keeps(&self, inner: Manifest<'_>) -> bool {
        let prune = "kustomize.toolkit.fluxcd.io/prune";
        let is_marked = match self.deployer {
            Deployer::Helm => false,
            Deployer::Flux => [inner.annotation(prune).text(), inner.label(prune).text()].contains(&"disabled"),
            Deployer::ArgoCd => Consent::of_object(inner, "Prune").unwrap_or(self.prune_option) != Consent::Given,
        };
        self.skips_pruning || is_marked
    }
}

fn read_kustomization(spec: Field<'_>) -> Release {
    let skips_pruning = is_false(spec.get("prune"));
    let policy = spec.get("deletionPolicy").text_or("MirrorPrune");
    Release {
        deployer: Deployer::Flux,
        // kustomize-controller: `apply`.
        force: spec.get("force").is_true(),
        // `prune`
        skips_pruning,
        // `finalizerShouldDeleteResources`
        leaves_orphans: policy == "Orphan" || policy == "MirrorPrune" && skips_pruning || spec.get("suspend").is_true(),
        // `Reconcile`
        is_suspended: spec.get("suspend").is_true(),
        // `checkHealth`
        waits: spec.get("wait").is_true(),
        ..Release::default()
    }
}

fn read_helm_release(manifest: Manifest<'_>) -> Release {
    let spec = manifest.get("spec");
    let usual_name = format!("{}-{}", spec.get("targetNamespace").text(), manifest.name());
    let name = shorten_name(spec.get("releaseName").text_or(usual_name.trim_start_matches('-')));
    let timeout = ["upgrade.timeout", "timeout"].iter().find_map(|field| duration::parse(spec.get(field).text()).ok());
    Release {
        deployer: Deployer::Flux,
        name_in_helm: format!("{}/{name}", spec.get("storageNamespace").text_or(manifest.namespace())),
        namespace: spec.get("targetNamespace").text_or(manifest.namespace()).to_owned(),
        keeps_release_for_other_chart: spec.get("upgrade.chartNameChangeStrategy").text() == "InPlaceUpdate",
        // helm-controller: `reconcileDelete`.
        leaves_orphans: spec.get("suspend").is_true(),
        // `newInstall`, and `newUpgrade` for the remaining fields.
        spares_others_at_install: spec.get("install.disableTakeOwnership").is_true(),
        spares_others_at_upgrade: spec.get("upgrade.disableTakeOwnership").is_true(),
        // Despite its name, Helm's `force` only replaces objects.
        replace: spec.get("upgrade.force").is_true(),
        skips_hooks: spec.get("upgrade.disableHooks").is_true(),
        timeout: timeout.map(|nanos| nanos / 1_000_000_000),
        waits: !spec.get("upgrade.disableWait").is_true() && !spec.get("install.disableWait").is_true(),
        ..Release::default()
    }
}

fn read_application_set(policy: Field<'_>, parent: &Release) -> Release {
    let keeps_applications = matches!(policy.get("applicationsSync").text(), "create-only" | "create-update");
    let skips_pruning = keeps_applications || policy.get("preserveResourcesOnDeletion").is_true();
    Release {
        deployer: Deployer::ArgoCd,
        skips_pruning,
        is_deleted_by_hand: parent.name.is_empty(),
        ..Release::default()
    }
}

fn read_application(application: Manifest<'_>, parent: &Release) -> Release {
    let policy = application.get("spec.syncPolicy");
    let options = policy.get("syncOptions").items().map(Field::text);
    let has = |wanted: &str| options.clone().any(|option| option == wanted);
    // A sync by hand is assumed to prune, since the Application stays out of sync until one does.
    let is_automated = policy.get("automated").is_set() && !is_false(policy.get("automated.enabled"));

    // An ApplicationSet adds the finalizer, and so does `argocd app delete` for an Application that nothing deploys.
    let is_finalizer = |it: Field<'_>| it.text().starts_with("resources-finalizer.argocd.argoproj.io");
    let is_generated = parent.is_described_by("ApplicationSet");
    let cascades = application.get("metadata.finalizers").items().any(is_finalizer) || is_generated;
    let is_deleted_by_hand = !cascades && parent.name.is_empty();

    let destination = application.get("spec.destination");
    let cluster = destination.get("name").text_or(destination.get("server").text());
    let is_local = cluster == "in-cluster" || cluster.starts_with("https://kubernetes.default.svc");

    // `SyncAppState` does not read `Force=true`, which counts only in the annotation of an object.
    Release {
        deployer: Deployer::ArgoCd,
        cluster: if is_local { String::new() } else { cluster.to_owned() },
        // Argo CD: `SyncAppState`.
        spares_others_at_install: has("FailOnSharedResource=true"),
        spares_others_at_upgrade: has("FailOnSharedResource=true"),
        replace: has("Replace=true"),
        prunes_last: has("PruneLast=true"),
        // `isPruningDisabled` and `objRequiresPruneConfirmation`
        prune_option: Consent::read(options.clone(), "Prune").unwrap_or(Consent::Given),
        // `shouldBeDeleted` and `finalizeApplicationDeletion`
        delete_option: Consent::read(options.clone(), "Delete").unwrap_or(Consent::Given),
        leaves_orphans: !cascades && !is_deleted_by_hand,
        // `autoSync`
        skips_pruning: is_automated && !policy.get("automated.prune").is_true(),
        refuses_to_empty: is_automated && !policy.get("automated.allowEmpty").is_true(),
        is_deleted_by_hand,
        ..Release::default()
    }
}

fn is_false(field: Field<'_>) -> bool {
    field.is_set() && !field.is_true()
}

/// The run of helm that has printed an object of a release.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct HelmRun {
    /// `shop/web`
    pub release: String,
    /// The name in `Chart.yaml`.
    pub chart: String,
    /// Of the chart, its values and helm's flags.
    pub input: Digest,
}

/// The releases of Helm that a cluster has. Another chart or other values for one of them are an upgrade.
#[derive(Clone, Debug, Default)]
pub struct InstalledReleases {
    /// The releases of rendered charts, each with the inputs from which it was rendered.
    rendered: BTreeMap<String, BTreeSet<Digest>>,
    /// The files of a saved cluster. They may be large, so they are read only once a chart asks.
    saved: Rendered,
    saved_names: Option<BTreeSet<String>>,
}

impl InstalledReleases {
    pub fn add(&mut self, cluster: &Rendered) {
        for run in cluster.objects.iter().filter_map(|object| object.origin.helm_run.as_ref()) {
            self.rendered.entry(run.release.clone()).or_default().insert(run.input);
        }
        self.saved.unread.extend(cluster.unread.iter().cloned());
    }

    /// The revision that this run of helm renders, if it is an upgrade.
    pub(super) fn find_next_revision(&mut self, run: &HelmRun) -> Option<u32> {
        let is_upgrade = match self.rendered.get(&run.release) {
            Some(inputs) => !inputs.contains(&run.input),
            None => self.saved_names.get_or_insert_with(|| list_saved_releases(&self.saved)).contains(&run.release),
        };
        is_upgrade.then_some(if self.saved.has_saved_cluster() { UNKNOWN_REVISION } else { 2 })
    }
}

/// The releases whose names Helm has noted on the objects of a saved cluster.
fn list_saved_releases(cluster: &Rendered) -> BTreeSet<String> {
    // The command itself reports a cluster that cannot be read.
    let saved = cluster.has_saved_cluster().then(|| cluster.saved().ok()).flatten();
    let to_release = |object: &Value| {
        let note = |key: &str| object["metadata"]["annotations"][format!("meta.helm.sh/{key}")].as_str();
        Some(format!("{}/{}", note("release-namespace")?, note("release-name")?))
    };
    saved.iter().flat_map(|saved| saved.objects.iter().chain(&saved.manifests)).filter_map(to_release).collect()
}
