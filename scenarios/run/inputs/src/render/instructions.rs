//! Which fields of the objects of Flux and Argo CD wavetank interprets. A change of any other field is not judged.
//!
//! Models: the specs in fluxcd/kustomize-controller api/v1, helm-controller api/v2, source-controller api/v1, and
//! argoproj/argo-cd pkg/apis/application/v1alpha1.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use references::Manifest;
use serde_json::Value;

use super::error::{Cause, RenderError};
use super::rendered::{Object, Rendered, Unrendered};
use super::tree::{Digest, digest};

/// These only say how often and how long a controller tries.
const SCHEDULE: &str = "interval retryInterval timeout";

/// A kind, the paths of the fields that are interpreted or have no effect on the objects, and its other fields.
const FIELDS: [(&str, &str, &str); 8] = [
    (
        "Kustomization",
        "commonMetadata components dependsOn.name dependsOn.namespace force ignoreMissingComponents images namePrefix \
         nameSuffix patches patchesJson6902 patchesStrategicMerge path postBuild.substitute postBuild.substituteFrom \
         postBuild.substituteStrategy deletionPolicy prune sourceRef targetNamespace wait",
        "buildMetadata decryption healthCheckExprs healthChecks ignore kubeConfig serviceAccountName suspend \
         validation",
    ),
    (
        "HelmRelease",
        "chart.spec.chart chart.spec.ignoreMissingValuesFiles chart.spec.interval chart.spec.sourceRef \
         chart.spec.valuesFiles chart.spec.version chartRef commonMetadata dependsOn.name dependsOn.namespace \
         install.remediation install.timeout maxHistory postRenderers releaseName targetNamespace test \
         upgrade.disableHooks upgrade.disableWait upgrade.force upgrade.remediation upgrade.timeout values valuesFrom",
        "driftDetection healthCheckExprs kubeConfig persistentClient postRenderStrategy rollback serviceAccountName \
         storageNamespace suspend uninstall waitStrategy",
    ),
    (
        "Application",
        "destination.namespace info revisionHistoryLimit syncPolicy.retry syncPolicy.syncOptions source.chart \
         source.name source.path source.ref source.targetRevision source.directory.exclude source.directory.include \
         source.directory.recurse source.helm.apiVersions source.helm.ignoreMissingValueFiles source.helm.kubeVersion \
         source.helm.namespace source.helm.parameters source.helm.releaseName source.helm.valueFiles \
         source.helm.values source.helm.valuesObject source.kustomize.commonAnnotations source.kustomize.commonLabels \
         source.kustomize.components source.kustomize.images source.kustomize.labelIncludeTemplates \
         source.kustomize.labelWithoutSelector source.kustomize.namePrefix source.kustomize.nameSuffix \
         source.kustomize.namespace source.kustomize.patches source.kustomize.replicas",
        "ignoreDifferences project sourceHydrator",
    ),
    (
        "ApplicationSet",
        "generators goTemplate goTemplateOptions template",
        "applyNestedSelectors ignoreApplicationDifferences preservedFields strategy syncPolicy templatePatch",
    ),
    ("GitRepository", "ref", ANY),
    ("OCIRepository", "ref.digest ref.semver ref.tag", ANY),
    ("HelmChart", "chart ignoreMissingValuesFiles sourceRef valuesFiles version", ANY),
    ("ArtifactGenerator", "artifacts sources", ANY),
];
const ANY: &str = "*";

/// The versions that each group has ever served. A later release may add one, so another version is only not judged.
const VERSIONS: [(&str, &str); 4] = [
    ("kustomize.toolkit.fluxcd.io", "v1alpha1 v1beta1 v1beta2 v1"),
    ("helm.toolkit.fluxcd.io", "v2alpha1 v2beta1 v2beta2 v2"),
    ("source.toolkit.fluxcd.io", "v1alpha1 v1beta1 v1beta2 v1"),
    ("argoproj.io", "v1alpha1"),
];

/// What rendering has not used of one object.
#[derive(Clone, Debug)]
pub(super) struct Instruction {
    pub object: Arc<Object>,
    /// The entry that a change of the object gets, without its reason.
    place: Unrendered,
    /// By their paths.
    fields: BTreeMap<String, Digest>,
    /// The fields that its kind does not have.
    unknown: BTreeSet<String>,
}

impl Instruction {
    pub fn of(object: &Object) -> Instruction {
        let row = FIELDS.iter().find(|(kind, ..)| *kind == object.kind());
        let (interpreted, others) = row.map_or(("", ANY), |(_, interpreted, others)| (*interpreted, *others));
        let interpreted = Vec::from_iter(SCHEDULE.split(' ').chain(interpreted.split(' ')));

        let (mut fields, mut unknown) = (BTreeMap::new(), BTreeSet::new());
        for (field, value) in object.value["spec"].as_object().into_iter().flatten() {
            let field = if field == "sources" && object.kind() == "Application" { "source" } else { field };
            collect_others(field, value, &interpreted, &mut fields);

            let mut known = interpreted.iter().filter_map(|path| path.split('.').next()).chain(others.split(' '));
            unknown.extend((!known.any(|name| name == field || name == ANY)).then(|| field.to_owned()));
        }
        let place = Unrendered::of(object, &RenderError::Unsupported(String::new()), digest([object.title()]));
        Instruction {
            object: Arc::new(object.clone()),
            place: Unrendered { may_have_pods: false, ..place },
            fields,
            unknown,
        }
    }

    /// Equal for two versions of an object whose other fields are equal.
    pub fn summarize(&self) -> Digest {
        let fields = self.fields.iter().flat_map(|(path, value)| [path.as_bytes(), value]);
        digest([&self.place.input[..]].into_iter().chain(fields))
    }

    /// `earlier` are the objects of this name before the change. Several clusters may have one each.
    fn describe_change(&self, earlier: &[&Instruction]) -> Option<String> {
        let list = |paths: BTreeSet<&String>| Vec::from_iter(paths.iter().map(|it| format!("spec.{it}"))).join(", ");
        let is_new = |field: &&String| earlier.iter().all(|old| !old.unknown.contains(*field));
        let unknown = list(self.unknown.iter().filter(is_new).collect());
        if !unknown.is_empty() {
            return Some(format!("its kind has no field {unknown}"));
        }

        // The removal of a misspelt field is a repair.
        let find_differences = |old: &&Instruction| {
            let paths = self.fields.keys().chain(old.fields.keys()).filter(|path| !old.unknown.contains(*path));
            list(paths.filter(|path| self.fields.get(*path) != old.fields.get(*path)).collect())
        };
        let changed = earlier.iter().map(find_differences).min_by_key(String::len).filter(|it| !it.is_empty())?;
        Some(format!("the change alters {changed}, which wavetank does not interpret"))
    }
}

/// An obstacle for an object whose version Flux or Argo CD is not known to serve.
pub(super) fn find_unknown_version(object: &Object) -> Option<Unrendered> {
    let (group, version) = Manifest(&object.value).api_version().split_once('/')?;
    let (_, known) = VERSIONS.iter().find(|(name, _)| *name == group)?;
    if known.split(' ').any(|it| it == version) {
        return None;
    }
    let why = RenderError::Unsupported(format!("wavetank knows no version {version} of {group}"));
    Some(Unrendered { may_have_pods: false, ..Unrendered::of(object, &why, digest([group, version])) })
}

/// The items of a list share the path of the list.
fn collect_others(path: &str, value: &Value, interpreted: &[&str], found: &mut BTreeMap<String, Digest>) {
    let is_partly_interpreted =
        || interpreted.iter().any(|it| it.strip_prefix(path).is_some_and(|it| it.starts_with('.')));
    match value {
        _ if value.is_null() || interpreted.contains(&path) => {}
        Value::Array(items) if is_partly_interpreted() => {
            items.iter().for_each(|item| collect_others(path, item, interpreted, found));
        }
        Value::Object(fields) if is_partly_interpreted() => {
            fields.iter().for_each(|(name, it)| collect_others(&format!("{path}.{name}"), it, interpreted, found));
        }
        _ => {
            let known = found.entry(path.to_owned()).or_default();
            *known = digest([&known[..], value.to_string().as_bytes()]);
        }
    }
}

/// An entry for each object whose change rendering has not seen, and for each new obstacle of Flux or Argo CD.
pub(super) fn list_uninterpreted(before: &Rendered, after: &Rendered) -> Vec<Unrendered> {
    let mut earlier = BTreeMap::<&str, Vec<&Instruction>>::new();
    for old in &before.instructions {
        earlier.entry(&old.place.what).or_default().push(old);
    }
    let describe = |new: &Instruction| {
        let why = new.describe_change(earlier.get(&*new.place.what).map_or(&[], Vec::as_slice))?;
        Some(Unrendered { why, ..new.place.clone() })
    };

    // What an object of the base lacked too is in the cluster, or else nothing would have worked.
    let known = BTreeSet::from_iter(before.obstacles.iter().map(|old| old.input));
    let mut obstacles = Vec::from_iter(after.obstacles.iter().filter(|new| !known.contains(&new.input)).cloned());
    for obstacle in obstacles.iter_mut().filter(|it| it.cause == Cause::MissingDependency) {
        // The files had all of its dependencies, and it has got no further one. So one is misspelt or deleted.
        let was_complete = before.obstacles.iter().all(|old| old.what != obstacle.what || old.cause != obstacle.cause);
        let [old, new] = [before, after].map(|side| count_dependencies(side, &obstacle.what));
        // A further one may be in another repository, but hardly if no dependency has been so far.
        let are_all_local = old > 0 && before.obstacles.iter().all(|old| old.cause != obstacle.cause);
        if was_complete && old >= new || are_all_local {
            obstacle.cause = Cause::Rejected;
        }
    }
    after.instructions.iter().filter_map(describe).chain(obstacles).collect()
}

fn count_dependencies(side: &Rendered, title: &str) -> usize {
    let own = side.instructions.iter().filter(|instruction| instruction.place.what == title);
    own.flat_map(|instruction| Manifest(&instruction.object.value).get("spec.dependsOn").items()).count()
}
