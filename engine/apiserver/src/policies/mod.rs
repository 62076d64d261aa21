//! Admission policies: expressions that change a write, and others that it must fulfil.
//!
//! The registry first computes the object from the request. If a MutatingAdmissionPolicy changes that object, the
//! registry gets the changed one as if the client had sent it. ValidatingAdmissionPolicies see the result. Mutating
//! webhooks get it even if it is refused; if they change it, all of this is done once more. Without bindings the cost
//! per write is a look at two empty lists.
//!
//! * `matching` – which policies apply, with which parameters.
//! * `mutating`, `validating` – what they do.
//! * `type_checking` – the warnings in the status of a policy.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/apiserver/pkg/admission/plugin/policy.
//! Left out, with the assumption `admission-step`: mutations of scales, connections, evictions, bindings and tokens.

mod matching;
mod mutating;
pub(crate) mod type_checking;
mod validating;

use std::sync::Arc;

use crate::cache::WatchCache;
use crate::registry::{self, Context};
use crate::webhooks::{as_sent, of_request, of_write, operation, own_kind, resubmitted};
use crate::write::{Outcome, Refused};
use crate::{ApiServer, warnings};
use objects::{Kind, Object};
use protocol::assumption::{AssumptionKind, object_name};
use protocol::event::Effects;
use protocol::request::{Body, FieldValidation, Request, Subresource};
use protocol::setup::Setup;
use protocol::status::Status;

/// Computes a write with the registry, and admits it. `current` is missing for a creation. `again`: whether the body is
/// an object that policies and then webhooks have changed.
#[inline]
pub(crate) fn written(context: &mut Context<'_>, current: Option<&Arc<Object>>, again: bool) -> Outcome {
    if !has_bindings(context.cache) {
        return computed(context, current);
    }
    admitted(context, current, again)
}

#[inline]
fn has_bindings(cache: &WatchCache) -> bool {
    cache.len(Kind::VALIDATING_POLICY_BINDING) + cache.len(Kind::MUTATING_POLICY_BINDING) > 0
}

impl ApiServer {
    /// Validates a request that does not store its body: a connection, an eviction, a binding or a token. Returns
    /// whether it was refused.
    #[inline]
    pub(crate) fn refused_by_policy(&mut self, id: u64, setup: &Setup, out: &mut Effects) -> bool {
        if !has_bindings(&self.cache) {
            return false;
        }
        let request = &self.in_flight.get(&id).expect("only a request in flight gets to admission").request;
        let mut context = Self::context(&self.cache, request, setup, out.wall());

        let view = of_request(request);
        if request.verb.mutating() || view.is_some() {
            self.report_missing_step(&context, out);
        }
        let Some(view) = view else { return false };

        let verdict = validating::validate(&mut context, &view);
        let warnings = context.warnings;
        self.in_flight.entry(id).and_modify(|flight| flight.warnings = warnings);

        let Err(status) = verdict else { return false };
        self.reply(id, Err(status), out);
        true
    }

    fn report_missing_step(&self, context: &Context<'_>, out: &mut Effects) {
        let request = context.request;
        let operation = operation(request, self.cache.get(request.kind, &request.key).is_none());
        let converts = |kind| self.has_conversion(request.kind) && matching::needs_conversion(context, kind, operation);

        let step = match own_kind(request) {
            Some((_, kind)) if matching::concerns(context, Kind::MUTATING_POLICY, operation) => {
                format!("a policy that mutates its {kind}")
            }
            None if converts(Kind::MUTATING_POLICY) || converts(Kind::VALIDATING_POLICY) => {
                "a call of the conversion webhook for a policy".to_owned()
            }
            _ => return,
        };
        let object = object_name(request.kind, &request.key);
        AssumptionKind::AdmissionStep.about(object).subject(&step).detail(step).report(out);
    }
}

#[inline]
fn computed(context: &mut Context<'_>, current: Option<&Arc<Object>>) -> Outcome {
    let write = match current {
        Some(current) => registry::change(context, current),
        None => registry::create(context),
    };
    let refused = if write.is_err() { registry::refused(context, current) } else { None };
    Outcome { write, refused }
}

fn admitted(context: &mut Context<'_>, current: Option<&Arc<Object>>, again: bool) -> Outcome {
    let outcome = computed(context, current);
    if is_exempt(context.request) {
        return outcome;
    }
    match mutated(context, current, &outcome, again) {
        Ok(second) => validated(context, current, second.unwrap_or(outcome)),
        Err(status) => Outcome { write: Err(status), refused: None },
    }
}

/// The registry's result for the object that MutatingAdmissionPolicies have made, if they have changed it.
fn mutated(
    context: &mut Context<'_>,
    current: Option<&Arc<Object>>,
    first: &Outcome,
    again: bool,
) -> Result<Option<Outcome>, Status> {
    let request = context.request;
    let cache = context.cache;
    let operation = operation(request, current.is_none());
    let applies = operation != "DELETE"
        && request.subresource != Subresource::Scale
        && matching::concerns(context, Kind::MUTATING_POLICY, operation);
    let Some(mut view) = applies.then(|| of_write(request, cache, current, first)).flatten() else { return Ok(None) };
    if current.is_none() {
        view.object = as_sent(request, view.object);
    }
    let Some(object) = mutating::mutate(context, &view, again)? else { return Ok(None) };
    let body = Body::Json(Arc::new(resubmitted(request, operation, object)));
    let mut changed = Request { body, ..request.clone() };
    changed.options.field_validation = FieldValidation::Ignore;
    let mut second = ApiServer::context(cache, &changed, context.setup, context.now);
    (second.managers, second.injections) = (first.managers(current), context.injections);
    let outcome = computed(&mut second, current);
    // Only the first pass has seen the client's unknown fields; its other warnings are about the old object.
    context.warnings.retain(|text| warnings::is_of_decoder(text));
    context.warnings.extend(second.warnings);
    Ok(Some(outcome))
}

/// The outcome after ValidatingAdmissionPolicies.
fn validated(context: &mut Context<'_>, current: Option<&Arc<Object>>, outcome: Outcome) -> Outcome {
    let request = context.request;
    let applies = outcome.write.is_ok()
        && matching::concerns(context, Kind::VALIDATING_POLICY, operation(request, current.is_none()));
    let Some(view) = applies.then(|| of_write(request, context.cache, current, &outcome)).flatten() else {
        return outcome;
    };
    let Err(status) = validating::validate(context, &view) else { return outcome };
    let refused = Refused { object: view.object, managers: outcome.managers(current) };
    Outcome { write: Err(status), refused: Some(Box::new(refused)) }
}

/// Configurations of admission are exempt, as otherwise a broken policy could not be removed.
fn is_exempt(request: &Request) -> bool {
    request.kind.group() == Kind::VALIDATING_POLICY.group()
        || !request.verb.mutating()
        || matches!(request.subresource, Subresource::Token | Subresource::Binding)
}
