//! Writes `status.typeChecking` of a ValidatingAdmissionPolicy, once for each generation.
//!
//! Upstream's controller belongs to the controller manager; here it is part of the API server, so that clusters without
//! policies have no watch for them.
//!
//! Models: kubernetes v1.36.2 pkg/controller/validatingadmissionpolicystatus/controller.go.

use std::collections::BTreeMap;
use std::sync::Arc;

use serde_json::{Value, json};

use crate::webhooks::evaluation::{items, text};
use crate::{ApiServer, registry};
use kernel::Duration;
use manifests::expressions::checker::built_in;
use manifests::validation::policy_types::{self, TypedKind};
use objects::{Key, Kind};
use protocol::event::Effects;
use protocol::request::{Body, Patch, Subresource, Verb};

const POLICY: Kind = Kind::VALIDATING_POLICY;

/// The manager of the status.
pub(crate) const MANAGER: &str = "validatingadmissionpolicy-status";
/// Kubernetes: maxTypesToCheck.
const MAX_KINDS: usize = 10;

impl ApiServer {
    /// A policy was loaded or has changed.
    pub(crate) fn check_types(&mut self, key: &Key, out: &mut Effects) {
        let Some(policy) = self.cache.get(POLICY, key).and_then(|object| object.as_custom()) else { return };
        let generation = policy.meta.generation;
        if generation <= policy.field("status")["observedGeneration"].as_i64().unwrap_or(0) {
            return;
        }

        let spec = policy.field("spec");
        let params = self.kind_of_params(&spec["paramKind"]);
        let warnings = policy_types::warnings(spec, &self.matched_kinds(spec), params.as_ref());
        let result = if warnings.is_empty() { json!({}) } else { json!({ "expressionWarnings": warnings }) };

        let manifest = json!({
            "apiVersion": POLICY.api_version(), "kind": POLICY.name(), "metadata": {"name": *key.name},
            "status": {"observedGeneration": generation, "typeChecking": result},
        });
        let body = Body::Patch(Patch::Apply { manifest: Arc::new(manifest), force: true });
        self.ask_itself(Verb::Patch, POLICY, Subresource::Status, key.clone(), body, Duration::ZERO, out);
    }

    /// The kinds that the rules name; wildcards and subresources name none.
    fn matched_kinds(&self, spec: &Value) -> Vec<TypedKind> {
        let mut found = BTreeMap::new();
        for rule in items(&spec["matchConstraints"]["resourceRules"]) {
            let has = |field: &str, name: &str| items(&rule[field]).iter().any(|one| one == name);
            let kinds =
                self.all_kinds().filter(|kind| has("apiGroups", kind.group()) && has("resources", kind.plural()));
            for kind in kinds {
                let versions = items(&rule["apiVersions"]).iter().map(text);
                found.extend(versions.map(|version| ((kind.group(), version, kind.name()), kind)));
            }
        }

        found.into_iter().filter_map(|((_, version, _), kind)| self.typed(kind, version)).take(MAX_KINDS).collect()
    }

    fn kind_of_params(&self, named: &Value) -> Option<TypedKind> {
        let api_version = text(&named["apiVersion"]);
        let (group, version) = api_version.rsplit_once('/').unwrap_or(("", api_version));
        let kind = self.all_kinds().find(|kind| kind.group() == group && named["kind"] == kind.name())?;
        self.typed(kind, version)
    }

    fn typed(&self, kind: Kind, version: &str) -> Option<TypedKind> {
        let group = kind.group();
        let api_version = if group.is_empty() { version.to_owned() } else { format!("{group}/{version}") };

        let schema = built_in::schema(&api_version, kind.name()).or_else(|| {
            let defined = registry::defined(&self.cache, kind).filter(|it| it.version(&api_version).is_some())?;
            Some(built_in::published(defined.schema_of(&api_version)))
        })?;
        Some(TypedKind { group, version: version.to_owned(), name: kind.name(), schema })
    }
}
