//! What a tool deploys as a whole, with the settings that decide how the tool makes a change.
//!
//! Models: the `spec` of Flux's Kustomization and HelmRelease, and the sync options of Argo CD's Application.

use std::collections::{BTreeMap, BTreeSet};

use api::json::{strings, text};
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::rendered::{Object, Rendered};
use super::tree::Digest;
use crate::duration;

/// Helm keeps the revision in a Secret, which a dump lacks. No object in the dump is likely to be named after this one.
const UNKNOWN_REVISION: u32 = 10_000;

/// A release of Helm, a Kustomization or HelmRelease of Flux, or an Application of Argo CD.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
#[non_exhaustive]
pub struct Release {
    /// `shop/web`, or `Application argocd/web`. Empty for manifests whose tool is not known.
    pub name: String,
    pub deployer: Deployer,
    /// Whether an object that cannot be updated is deleted and created again.
    pub force: bool,
    /// Whether an object is replaced as a whole, instead of patched.
    pub replace: bool,
    pub skips_hooks: bool,
    /// How long the tool waits for a hook, if that is set. [s]
    pub timeout: Option<u64>,
}

/// Manifests whose tool is not known are deployed as Helm would deploy them.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Deployer {
    #[default]
    Helm,
    Flux,
    ArgoCd,
}

impl Release {
    /// The release that an object of Flux or Argo CD deploys.
    pub(super) fn described_by(object: &Object) -> Release {
        let spec = &object.value["spec"];
        let release = Release { name: object.title(), deployer: Deployer::Flux, ..Release::default() };
        match object.kind() {
            "Kustomization" => Release { force: spec["force"] == true, ..release },
            // Despite its name, Helm's `force` only replaces objects.
            "HelmRelease" => {
                let timeouts = ["/upgrade/timeout", "/timeout"].map(|field| duration::parse(text(spec, field)).ok());
                Release {
                    replace: spec["upgrade"]["force"] == true,
                    skips_hooks: spec["upgrade"]["disableHooks"] == true,
                    timeout: timeouts.into_iter().flatten().next().map(|nanos| nanos / 1_000_000_000),
                    ..release
                }
            }
            _ => {
                let options = strings(spec, "/syncPolicy/syncOptions");
                let has = |wanted: &str| options.iter().any(|option| option.eq_ignore_ascii_case(wanted));
                Release {
                    deployer: Deployer::ArgoCd,
                    force: has("Force=true"),
                    replace: has("Replace=true"),
                    ..release
                }
            }
        }
    }
}

/// The run of helm that has printed an object of a release.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct HelmRun {
    /// `shop/web`
    pub release: String,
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
