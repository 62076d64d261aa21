//! Which admission webhooks apply to a request: by rules, selectors and match conditions.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/apiserver/pkg/admission/plugin/webhook/{generic/webhook,
//! matchconditions/matcher,predicates/*/*}.go.

use serde_json::{Value, json};

use super::evaluation::Evaluation;
use crate::cache::WatchCache;
use crate::webhook_state::View;
use crate::{ApiServer, InFlight, registry};
use kernel::Instant;
use manifests::expressions::Failure;
use objects::custom::{FailurePolicy, Webhook};
use objects::{Key, Kind, Labels, Name, versions};
use protocol::request::{Request, Subresource, Verb};
use protocol::setup::Setup;
use protocol::status::Status;

impl ApiServer {
    /// Whether a webhook has a rule for this request, regardless of selectors.
    pub(super) fn asks_about(&self, request: &Request, operation: &str) -> bool {
        let kinds = [Kind::MUTATING_WEBHOOKS, Kind::VALIDATING_WEBHOOKS];
        kinds.into_iter().any(|kind| self.with_rule(kind, request, operation).next().is_some())
    }

    /// The webhooks that may apply, in the order of their configurations' names, each with the apiVersion that it gets.
    /// If one of them changes labels, the selectors of later ones may come to match.
    pub(super) fn candidates(&self, kind: Kind, request: &Request, view: &View) -> Vec<(Webhook, Name)> {
        let all = self
            .with_rule(kind, request, view.operation)
            .skip_while(|(webhook, _)| !self.selects(webhook, request, view));
        all.map(|(webhook, version)| (webhook.clone(), version)).collect()
    }

    fn with_rule<'a>(
        &'a self,
        kind: Kind,
        request: &'a Request,
        operation: &'a str,
    ) -> impl Iterator<Item = (&'a Webhook, Name)> {
        // Configurations of admission are exempt, as otherwise a broken webhook could not be removed.
        let exempt = request.kind.group() == Kind::MUTATING_WEBHOOKS.group();
        let configurations = self.cache.all(kind).filter_map(|object| object.as_custom()).filter(move |_| !exempt);
        let all = configurations.flat_map(|one| one.webhooks());
        all.filter_map(move |webhook| Some((webhook, self.version_for(webhook, request, operation)?)))
    }

    /// The apiVersion for which a webhook has a rule: that of the request, or by its match policy another one.
    fn version_for(&self, webhook: &Webhook, request: &Request, operation: &str) -> Option<Name> {
        let kind = request.kind;
        let part = request.subresource.as_str();
        let requested = request.requested_version();
        if webhook.rules.iter().any(|rule| rule.matches(operation, kind, requested, part)) {
            return Some(requested.into());
        }
        let served = if webhook.exact { Vec::new() } else { served_versions(&self.cache, kind) };
        let mut rules = webhook.rules.iter();
        rules.find_map(|rule| served.iter().find(|version| rule.matches(operation, kind, version, part))).cloned()
    }

    /// Whether the selectors of a webhook of the stage match the objects as they are now.
    pub(super) fn selectors_match(&self, id: u64, place: usize) -> bool {
        let Some(InFlight { request, review: Some(review), .. }) = self.in_flight.get(&id).map(Box::as_ref) else {
            return false;
        };
        let both = review.round.webhooks.get(place).zip(review.round.views.first());
        both.is_some_and(|((webhook, _), view)| self.selects(webhook, request, view))
    }

    fn selects(&self, webhook: &Webhook, request: &Request, view: &View) -> bool {
        let new = labels(&view.object);
        let old = labels(&view.old);
        // Options of a connection have no labels, so only the empty selector matches them.
        let labelled = [&new, &old].into_iter().flatten().any(|labels| webhook.objects.matches(labels));
        if !labelled && !webhook.objects.is_empty() {
            return false;
        }
        if request.kind == Kind::Namespace {
            let own = request.subresource == Subresource::None && request.verb != Verb::Delete;
            let labels = if own { new.or(old) } else { old.or(new) };
            return labels.is_none_or(|labels| webhook.namespaces.matches(&labels));
        }
        let namespace = self.cache.get(Kind::Namespace, &Key::new("", &request.key.namespace));
        !request.kind.namespaced() || namespace.is_none_or(|it| webhook.namespaces.matches(&it.meta().labels))
    }

    /// Whether all match conditions of a webhook of the stage hold; the error is the reply to the request.
    pub(super) fn conditions_hold(&self, id: u64, place: usize, setup: &Setup, now: Instant) -> Result<bool, Status> {
        let Some(InFlight { request, review: Some(review), .. }) = self.in_flight.get(&id).map(Box::as_ref) else {
            return Ok(false);
        };
        let Some((webhook, view)) = review.round.view_of(place) else { return Ok(false) };
        if webhook.conditions.is_empty() {
            return Ok(true);
        }
        let conditions: Value = webhook.conditions.iter().map(|text| json!({ "expression": text })).collect();
        let context = Self::context(&self.cache, request, setup, now);
        let spec = json!({ "matchConditions": conditions });
        let why = match Evaluation::new(&context, view, &spec, &Value::Null).conditions_hold(&spec) {
            Ok(holds) => return Ok(holds),
            Err(Failure::Unsupported(_)) => return Ok(true),
            Err(_) if webhook.failure == FailurePolicy::Ignore => return Ok(false),
            Err(Failure::Error(why)) => why,
        };
        let name = view.object["metadata"]["name"].as_str().unwrap_or(&request.key.name);
        Err(Status::forbidden(request.kind, name, &why))
    }
}

/// The apiVersions in which a kind is served, if there are several.
pub(crate) fn served_versions(cache: &WatchCache, kind: Kind) -> Vec<Name> {
    match registry::defined(cache, kind) {
        Some(defined) => defined.versions.iter().map(|version| version.api_version.into()).collect(),
        None => versions::of_built_in(kind).iter().map(|version| (*version).into()).collect(),
    }
}

/// `None` for what has no metadata.
pub(crate) fn labels(object: &Value) -> Option<Labels> {
    let all = object.get("metadata")?["labels"].as_object().into_iter().flatten();
    Some(all.filter_map(|(key, value)| Some((key.as_str().into(), value.as_str()?.into()))).collect())
}
