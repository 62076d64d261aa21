//! Admission webhooks: calls those that apply to a request, and applies their responses.
//!
//! A write waits after the registry has computed the object: first mutating webhooks are called one after the other, in
//! the order of their configurations' names (a second time those with a reinvocation policy, if later ones changed the
//! object), then validating ones, all at once. Their latency counts as admission. After a conflict all are called
//! again. Without webhook configurations the cost per request is a look at two empty lists.
//!
//! * `matching` – which webhooks apply; `objects_of_reviews`, `review_request` – what they get.
//! * `evaluation` – their match conditions, and the expressions of admission policies.
//! * `call`, `response` – a call and its result; `client` – the way to a webhook of either sort.
//! * `conversion` – a call of a conversion webhook; `converted_requests`, `converted_watches` – when it is made.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/apiserver/pkg/admission/plugin/webhook/{mutating,validating}/
//! dispatcher.go, mutating/reinvocationcontext.go.
//! Left out, with the assumption `admission-step`: changes to the scheduler's bindings and to the options of
//! connections.

mod call;
mod client;
mod conversion;
mod converted_requests;
mod converted_watches;
pub(crate) mod evaluation;
mod matching;
mod objects_of_reviews;
mod response;
mod review_request;

use std::sync::Arc;

use serde_json::Value;

pub(crate) use self::matching::{labels, served_versions};
pub(crate) use self::objects_of_reviews::{add_defaults, as_sent, of_request, of_write, resubmitted};
use self::review_request::is_connection;
pub(crate) use self::review_request::{asked, home_version, operation, own_kind};
use super::in_flight::ADMISSION;
use super::webhook_state::{Resume, Review, ReviewStage, Round, Then, View, WebhookAnswer};
use super::write::Outcome;
use super::{ApiServer, InFlight, registry, warnings};
use objects::managed_fields::Managers;
use objects::{Kind, Name, Object, versions};
pub use protocol::api_server::{WebhookServer, WebhookTrouble};
use protocol::assumption::{AssumptionKind, object_name};
use protocol::event::Effects;
use protocol::request::{Body, FieldValidation, Subresource};
use protocol::setup::Setup;
use protocol::status::Status;

impl ApiServer {
    /// Starts the review of a write if webhooks apply; returns whether the request has to wait. It continues by itself.
    pub(super) fn reviewed(
        &mut self,
        id: u64,
        (current, live): (Option<&Arc<Object>>, bool),
        outcome: &Outcome,
        setup: &Setup,
        out: &mut Effects,
    ) -> bool {
        let Some(flight) = self.to_review(id) else { return false };
        let request = &flight.request;
        let write = &outcome.write;
        if let Err(status) = write
            && flight.review.as_ref().is_some_and(|review| review.original.is_some())
            && let Some((_, why)) = status.message.split_once(" cannot be handled as a ")
        {
            // The client's own object could be decoded, so this is the webhook's error.
            let status = crate::registry::internal(why.split_once(": ").map_or(why, |(_, why)| why).to_owned());
            self.reply(id, Err(status), out);
            return true;
        }
        // An error or a write without a change may come from a stale cache: the object is read again first.
        let stale = current.is_some() && !live && matches!(write, Err(_) | Ok(registry::Write::Answer(_)));
        let stores = !matches!(request.subresource, Subresource::Token | Subresource::Binding);
        if stale
            || !stores
            || !request.verb.mutating()
            || !self.asks_about(request, operation(request, current.is_none()))
        {
            return false;
        }
        let Some(view) = of_write(request, &self.cache, current, outcome) else { return false };
        let resume = current.map_or(Resume::Create, |current| Resume::Change(current.clone(), live));
        let waits = self.begin_stage(id, view, resume, write.is_ok(), setup, out);
        if let Some(review) = self.review_mut(id).filter(|review| review.stage == ReviewStage::Mutating) {
            review.managers = outcome.managers(current);
        }
        waits
    }

    /// The same for requests that do not store their body: connections, evictions, bindings and tokens.
    pub(super) fn reviewed_at_once(&mut self, id: u64, setup: &Setup, out: &mut Effects) -> bool {
        let request = self.to_review(id).map(|flight| &*flight.request);
        let request = request.filter(|request| request.subresource != Subresource::None);
        let request = request.filter(|request| self.asks_about(request, operation(request, false)));
        let Some(view) = request.and_then(of_request) else { return false };
        self.begin_stage(id, view, Resume::Request, true, setup, out)
    }

    /// A request, if there are webhooks and its review has not ended.
    fn to_review(&self, id: u64) -> Option<&InFlight> {
        if self.cache.len(Kind::MUTATING_WEBHOOKS) + self.cache.len(Kind::VALIDATING_WEBHOOKS) == 0 {
            return None;
        }
        let flight = self.in_flight.get(&id)?;
        flight.review.as_ref().is_none_or(|review| review.stage != ReviewStage::Done).then_some(flight)
    }

    /// Starts the first stage that has webhooks. An object that is not `valid` only goes to those that may fix it.
    fn begin_stage(
        &mut self,
        id: u64,
        mut view: View,
        resume: Resume,
        valid: bool,
        setup: &Setup,
        out: &mut Effects,
    ) -> bool {
        let Some(flight) = self.in_flight.get(&id) else { return false };
        let request = &flight.request;
        let new = flight.review.as_ref().is_none_or(|review| review.stage == ReviewStage::New);
        let mutating = if new { self.candidates(Kind::MUTATING_WEBHOOKS, request, &view) } else { Vec::new() };
        let (stage, webhooks) = match mutating.is_empty() {
            false => (ReviewStage::Mutating, mutating),
            true if !valid => return false,
            true => (ReviewStage::Validating, self.candidates(Kind::VALIDATING_WEBHOOKS, request, &view)),
        };
        // Mutating webhooks get a new object without the fields that the server sets (rest.BeforeCreate comes later).
        if stage == ReviewStage::Mutating && matches!(resume, Resume::Create) {
            view.object = as_sent(request, view.object);
        } else if stage == ReviewStage::Mutating
            && let Some(generation) = view.old["metadata"].get("generation")
            && let Some(next) = view.object.pointer_mut("/metadata/generation")
        {
            next.clone_from(generation);
        }
        let Some(flight) = self.in_flight.get_mut(&id) else { return false };
        let waits = !webhooks.is_empty();
        let stage = if waits { stage } else { ReviewStage::Done };
        let round = Round { webhooks, views: vec![view], ..Round::default() };
        flight.review = Some(Box::new(match flight.review.take() {
            Some(before) => Review { stage, resume, round, ..*before },
            None => Review { stage, resume, round, original: None, managers: None, warnings: Vec::new(), calls: 0 },
        }));
        if waits {
            self.advance_review(id, setup, out);
        }
        waits
    }

    fn review_mut(&mut self, id: u64) -> Option<&mut Review> {
        self.in_flight.get_mut(&id)?.review.as_deref_mut()
    }

    /// Goes through the webhooks of the stage until it has to wait for one, or for a conversion.
    fn advance_review(&mut self, id: u64, setup: &Setup, out: &mut Effects) {
        loop {
            let Some(Review { stage, round, .. }) = self.review_mut(id) else { return };
            let mutating = *stage == ReviewStage::Mutating;
            let place = round.next;
            let Some((_, version)) = round.webhooks.get(place) else {
                if mutating && !round.again && !round.outdated.is_empty() {
                    (round.again, round.next) = (true, 0);
                    continue;
                }
                if mutating {
                    return self.end_mutation(id, setup, out);
                }
                let selected = round.awaited.clone();
                if selected.is_empty() {
                    *stage = ReviewStage::Done;
                    return self.end_stage(id, None, setup, out);
                }
                return selected.into_iter().for_each(|place| self.call_webhook(id, place, setup, out));
            };
            let version = version.clone();
            if (!round.again || round.outdated.contains(&place)) && self.selectors_match(id, place) {
                if !self.has_view(id, &version, out) {
                    return;
                }
                match self.conditions_hold(id, place, setup, out.wall()) {
                    Err(status) => return self.end_stage(id, Some(status), setup, out),
                    Ok(true) if mutating => return self.call_webhook(id, place, setup, out),
                    Ok(true) => self.review_mut(id).into_iter().for_each(|it| it.round.awaited.extend([place])),
                    Ok(false) => {}
                }
            }
            self.review_mut(id).into_iter().for_each(|review| review.round.next += 1);
        }
    }

    /// Converts the objects of a review to a version; false if it waits for a conversion webhook.
    fn has_view(&mut self, id: u64, version: &Name, out: &mut Effects) -> bool {
        let Some(flight) = self.in_flight.get(&id) else { return false };
        let Some(views) = flight.review.as_ref().map(|review| &review.round.views) else { return false };
        if views.iter().any(|view| view.version == *version) {
            return true;
        }
        let Some(mut view) = views.first().cloned() else { return false };
        // The objects of other subresources have a kind of their own, with one version.
        let kind = flight.request.kind;
        let own = own_kind(&flight.request).is_none();
        if own && self.has_conversion(kind) {
            let objects = [view.object, view.old].into_iter().filter(|object| !object.is_null());
            self.convert(kind, objects.collect(), version.clone(), Then::Review(id), out);
            return false;
        }
        for object in [&mut view.object, &mut view.old].into_iter().filter(|object| own && object.is_object()) {
            versions::to_stored(&view.version, object);
            versions::from_stored(version, object);
        }
        view.version = version.clone();
        self.review_mut(id).map(|review| review.round.views.push(view)).is_some()
    }

    /// A conversion webhook has converted the objects of a review.
    fn view_converted(&mut self, id: u64, version: Name, objects: Vec<Value>, setup: &Setup, out: &mut Effects) {
        let Some(Review { round, .. }) = self.review_mut(id) else { return };
        let Some(first) = round.views.first() else { return };
        let mut objects = objects.into_iter();
        let mut like = |before: &Value| if before.is_null() { Value::Null } else { objects.next().unwrap_or_default() };
        let view = View { operation: first.operation, version, object: like(&first.object), old: like(&first.old) };
        round.views.push(view);
        self.advance_review(id, setup, out);
    }

    /// Handles the result of a call whose latency has passed.
    pub(super) fn webhook_answered(&mut self, id: u64, place: usize, setup: &Setup, out: &mut Effects) {
        if let Some(answer) = self.review_mut(id).and_then(|review| review.round.answers.remove(&place)) {
            self.take_answer(id, place, answer, setup, out);
        }
    }

    fn take_answer(&mut self, id: u64, place: usize, answer: WebhookAnswer, setup: &Setup, out: &mut Effects) {
        let Some(InFlight { request, review: Some(review), .. }) = self.in_flight.get_mut(&id).map(Box::as_mut) else {
            return;
        };
        let verdict = review.take_in(place, answer, setup, |object| add_defaults(&self.cache, request.kind, object));
        let round = &mut review.round;
        if review.stage == ReviewStage::Mutating {
            round.next += 1;
            return match verdict {
                Ok(()) => self.advance_review(id, setup, out),
                Err(status) => self.end_stage(id, Some(status), setup, out),
            };
        }
        if let Err(status) = verdict {
            round.refused.get_or_insert(status);
        }
        round.awaited.remove(&place);
        if round.awaited.is_empty() {
            let refused = round.refused.take();
            review.stage = ReviewStage::Done;
            self.end_stage(id, refused, setup, out);
        }
    }

    /// Makes the mutated object the body of the request, so that it is defaulted, pruned and validated.
    fn end_mutation(&mut self, id: u64, setup: &Setup, out: &mut Effects) {
        let Some(InFlight { request, review: Some(review), .. }) = self.in_flight.get(&id).map(Box::as_ref) else {
            return;
        };
        let has_body = match review.resume {
            Resume::Request => matches!(request.body, Body::Json(_)) && !is_connection(request),
            _ => true,
        };
        if review.round.changed && !has_body {
            let step = format!("a webhook's change to its {}", request.subresource.as_str());
            let object = object_name(request.kind, &request.key);
            AssumptionKind::AdmissionStep.about(object).subject(&step).detail(step).report(out);
        }
        let home = home_version(request);
        let changed = review.round.changed && has_body;
        if changed && !self.has_view(id, &home, out) {
            return;
        }
        let Some(InFlight { request, review: Some(review), warnings: found, .. }) =
            self.in_flight.get_mut(&id).map(Box::as_mut)
        else {
            return;
        };
        review.stage = ReviewStage::Mutated;
        if let Some(view) = review.round.views.iter().find(|view| changed && view.version == home) {
            let body = Body::Json(Arc::new(resubmitted(request, view.operation, view.object.clone())));
            // Unknown fields of a webhook are dropped silently; those of the client have been found already.
            let validation = std::mem::replace(&mut request.options.field_validation, FieldValidation::Ignore);
            review.original = Some((std::mem::replace(&mut request.body, body), validation));
            review.warnings.extend(found.iter().filter(|text| warnings::is_of_decoder(text)).cloned());
        }
        self.end_stage(id, None, setup, out);
    }

    /// The request continues, or is rejected.
    fn end_stage(&mut self, id: u64, refused: Option<Status>, setup: &Setup, out: &mut Effects) {
        let Some(flight) = self.in_flight.get_mut(&id) else { return };
        let now = out.now();
        flight.steps[ADMISSION] += now.since(flight.since);
        flight.since = now;
        out.because(flight.record);
        match (refused, flight.review.as_ref().map(|review| review.resume.clone())) {
            (Some(status), _) => self.reply(id, Err(status), out),
            (None, Some(Resume::Change(current, live))) => self.change(id, current, live, setup, out),
            (None, Some(Resume::Create)) => self.create(id, setup, out),
            (None, _) => self.checked(id, setup, out),
        }
    }
}

impl InFlight {
    /// Whether an object that webhooks have changed has replaced the client's body.
    pub(super) fn is_mutated(&self) -> bool {
        self.review.as_ref().is_some_and(|review| review.original.is_some())
    }

    /// Starts the review anew if it was about another object or version than `current`: after a conflict, and for each
    /// object of a collection.
    pub(super) fn renew_review(&mut self, current: &Object) {
        let Some(review) = &mut self.review else { return };
        let identity = |object: &Object| (object.meta().uid, object.meta().resource_version);
        let is_other = match &review.resume {
            Resume::Request => false,
            Resume::Create => true,
            Resume::Change(reviewed, _) => identity(reviewed) != identity(current),
        };
        if is_other {
            review.stage = ReviewStage::New;
            if let Some(original) = review.original.take() {
                (self.request.body, self.request.options.field_validation) = original;
            }
        }
    }

    /// The managers of an object that a webhook has changed. What that has added belongs to no manager.
    pub(super) fn managers_before_mutation(&self) -> Option<Arc<Managers>> {
        self.review.as_ref().filter(|review| review.original.is_some())?.managers.clone()
    }
}
