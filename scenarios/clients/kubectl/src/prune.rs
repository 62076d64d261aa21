//! `kubectl apply --prune`: deletes objects that an earlier apply created and that are missing from the manifests now.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/kubectl/pkg/cmd/apply/prune.go, pkg/util/prune/prune.go.
//! Left out, with an error: ApplySets.

use std::collections::BTreeSet;

use api::json::{namespace, pairs, text};
use api::resources::Resource;
use serde_json::Value;

use super::applied::LAST_APPLIED;
use super::errors::Failure;
use super::flags::{Args, DryRun};
use super::info::Info;
use super::replay::{Session, Step, attempt};
use super::{ApiCall, ApiVerb, builder, delete, writing};

/// Kinds pruned without --prune-allowlist, namespaced ones first.
const DEFAULT: &[(&str, &str)] = &[
    ("v1", "ConfigMap"),
    ("v1", "Endpoints"),
    ("v1", "PersistentVolumeClaim"),
    ("v1", "Pod"),
    ("v1", "ReplicationController"),
    ("v1", "Secret"),
    ("v1", "Service"),
    ("batch/v1", "Job"),
    ("batch/v1", "CronJob"),
    ("networking.k8s.io/v1", "Ingress"),
    ("apps/v1", "DaemonSet"),
    ("apps/v1", "Deployment"),
    ("apps/v1", "ReplicaSet"),
    ("apps/v1", "StatefulSet"),
    ("v1", "Namespace"),
    ("v1", "PersistentVolume"),
];

const DEPRECATED: &str = "Deprecated: kubectl apply will no longer prune non-namespaced resources by default when used \
    with the --namespace flag in a future release. To preserve the current behaviour, list the resources you want to \
    target explicitly in the --prune-allowlist flag.";

/// Finds the objects that the manifests no longer have.
#[derive(Default)]
pub(crate) struct Pruner {
    allowed: Vec<Resource>,
    pub namespaces: BTreeSet<String>,
    uids: BTreeSet<String>,
}

impl Pruner {
    /// `None` without --prune.
    pub fn requested(session: &Session, args: &Args) -> Result<Option<Pruner>, Failure> {
        if !args.bool("prune") {
            return Ok(None);
        }
        let mut pruner = Pruner::default();
        for spec in args.list("prune-allowlist") {
            let [group, version, kind] = spec.split('/').collect::<Vec<_>>()[..] else {
                let text = format!("invalid GroupVersionKind format: {spec}, please follow <group/version/kind>");
                return Err(Failure::message(text));
            };
            let version = if matches!(group, "core" | "") { version.to_owned() } else { format!("{group}/{version}") };
            let unknown = || Failure::message(format!("no matches for kind \"{kind}\" in version \"{version}\""));
            pruner.allowed.push(Resource::of_manifest_among(&version, kind, &session.discovered).ok_or_else(unknown)?);
        }
        Ok(Some(pruner))
    }

    /// Spares this object, and searches its namespace.
    pub fn keep(&mut self, object: &Value) {
        self.uids.insert(text(object, "/metadata/uid").to_owned());
        if !namespace(object).is_empty() {
            self.namespaces.insert(namespace(object).to_owned());
        }
    }

    /// Calls `prune` with each object that was once applied and is not kept.
    pub fn visit(
        &self,
        session: &mut Session,
        args: &Args,
        prune: &mut dyn FnMut(&mut Session, Info) -> Step<()>,
    ) -> Step<()> {
        let mut kinds = self.allowed.clone();
        if kinds.is_empty() {
            session.log_warning("prune.go:71", DEPRECATED);
            kinds.extend(DEFAULT.iter().filter_map(|(version, kind)| Resource::of_manifest(version, kind)));
        }
        for place in self.namespaces.iter().map(|place| Some(place.as_str())).chain([None]) {
            for kind in kinds.iter().filter(|kind| kind.namespaced == place.is_some()) {
                if let Err(failure) = attempt(self.visit_kind(session, args, kind, place, prune))? {
                    let scope = if kind.namespaced { "namespaced" } else { "nonNamespaced" };
                    let what = format!("{}/{}, Kind={}", kind.group, kind.version, kind.kind);
                    return Err(failure.wrap(&format!("error pruning {scope} object {what}")).into());
                }
            }
        }
        Ok(())
    }

    fn visit_kind(
        &self,
        session: &mut Session,
        args: &Args,
        kind: &Resource,
        place: Option<&str>,
        prune: &mut dyn FnMut(&mut Session, Info) -> Step<()>,
    ) -> Step<()> {
        let found =
            session.list(ApiCall { label_selector: args.given("selector"), ..kind.call(ApiVerb::List, place) })?;
        for object in builder::items(kind, &found) {
            let was_applied = pairs(&object, "/metadata/annotations").iter().any(|(key, _)| *key == LAST_APPLIED);
            if was_applied && !self.uids.contains(text(&object, "/metadata/uid")) {
                prune(session, Info::of(*kind, object, ""))?;
            }
        }
        Ok(())
    }
}

/// Deletes an object and reports it as pruned.
pub(crate) fn delete(session: &mut Session, args: &Args, info: &Info, dry_run: DryRun) -> Step<()> {
    if !dry_run.is_local() {
        let mut body = delete::body_of_flags(args);
        if args.int("grace-period") == Some(0) {
            body["gracePeriodSeconds"] = 0.into();
        }
        session.call(ApiCall { body: Some(body), dry_run: dry_run == DryRun::Server, ..info.call(ApiVerb::Delete) })?;
    }
    writing::print_result(session, args, &info.resource, &info.object, "pruned", dry_run)
}

#[cfg(test)]
mod tests {
    use crate::testing::fake_server::FakeServer;

    fn manifest(names: &[&str]) -> String {
        let one = |name: &&str| {
            format!("apiVersion: v1\nkind: ConfigMap\nmetadata: {{name: {name}, labels: {{app: shop}}}}\n---\n")
        };
        names.iter().map(one).collect()
    }

    #[test]
    fn what_the_new_manifest_lacks_is_deleted() {
        let mut server = FakeServer::default();
        server.kubectl_with("apply -f -", Some(&manifest(&["a", "b"])));
        server.kubectl("create configmap made-by-hand");
        let line = "apply -f - --prune -l app=shop --prune-allowlist=core/v1/ConfigMap";
        let printed = server.kubectl_with(line, Some(&manifest(&["a"])));
        assert_eq!(printed.stdout, "configmap/a unchanged\nconfigmap/b pruned\n");
        assert!(server.objects.contains_key("configmaps/default/made-by-hand"));
        server.kubectl_with("apply -f -", Some(&manifest(&["b"])));
        let selected = server.kubectl_with("apply -f - -l app=other", Some(&manifest(&["c"])));
        assert_eq!(selected.stderr, "error: no objects passed to apply\n");
        let diff = server.kubectl_with("diff -f - --prune -l app=shop", Some(&manifest(&["a"])));
        assert!(diff.stdout.contains("\n-  name: b\n") && diff.exit_code == 1, "{diff:?}");
        assert_eq!(server.kubectl("diff -f missing.yaml").exit_code, 2);
        let all = server.kubectl_with("apply -f - --prune", Some(&manifest(&["a"])));
        assert!(all.stderr.starts_with("error: all resources selected for prune without explicitly passing --all"));
    }
}
