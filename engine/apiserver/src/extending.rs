//! Controllers of CustomResourceDefinitions: they accept names, establish definitions, and delete the objects of
//! deleted ones.
//!
//! Upstream's apiextensions controllers run inside the API server, which they access like any client. Here each step is
//! a request of the server to itself, sent when its cache gets the result of the previous step. Without definitions
//! none of this has a cost: kinds of extensions are cached from their first use on, by all servers at once
//! ([`ApiServer::extend`]), while real servers watch them from their start.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/apiextensions-apiserver/pkg/controller/{status/naming_controller,
//! establish/establishing_controller,finalizer/crd_finalizer}.go, pkg/apiserver/customresource_handler.go (5 s before a
//! definition is established where there are several API servers).
//! Left out, in the limits as "`KubernetesAPIApprovalPolicyConformant`": that condition.
//! Left out, not visible in a run: the condition `NonStructuralSchema` (such a definition is refused).

use std::sync::Arc;

use serde_json::{Value, json};

use super::{ApiServer, ApiServerEvent, registry};
use kernel::{Duration, Endpoint};
use manifests::expressions::checker;
use objects::custom::{self, Additional, Custom, Schema};
use objects::{Key, Kind, Object};
use protocol::assumption::{AssumptionKind, object_name};
use protocol::client::Agent;
use protocol::event::{Effects, Event};
use protocol::request::{
    Answer, Body, DeleteOptions, Delivery, ListOptions, Patch, Request, Subresource, Verb, WriteOptions,
};
use protocol::setup::Setup;
use protocol::status::Status;

/// Delay before a definition is established if there are several servers; Kubernetes: 5 s.
const ESTABLISHING: Duration = Duration::from_secs(5);

/// The state of the extensions in an API server.
#[derive(Clone, Debug, Default)]
pub(super) struct Extending {
    /// Number of requests to itself.
    sent: u64,
    /// A kind of extensions that was just used for the first time.
    pub(super) begun: Option<Kind>,
    /// Whether the set of served kinds has changed.
    changed: bool,
}

impl ApiServer {
    /// Starts to cache a kind of extensions.
    pub fn extend(&mut self, kind: Kind, setup: &Setup, out: &mut Effects) {
        if self.storage.client.add(kind, setup) {
            self.storage.list_all(kind, out);
        }
    }

    /// The kind of extensions that was used here for the first time, since the last call.
    pub fn take_begun(&mut self) -> Option<Kind> {
        self.extending.begun.take()
    }

    /// Whether [`Self::take_begun`], [`Self::take_kinds`] or [`Self::take_unavailable`] has something.
    #[inline]
    pub fn has_new_extensions(&self) -> bool {
        self.extending.begun.is_some() || self.extending.changed || self.availability.has_changed()
    }

    /// The kinds that definitions add, if they have changed since the last call.
    pub fn take_kinds(&mut self) -> Option<Arc<[Kind]>> {
        std::mem::take(&mut self.extending.changed).then(|| self.custom_kinds().map(|defined| defined.kind).collect())
    }

    /// The custom kinds that this server serves.
    pub fn custom_kinds(&self) -> impl Iterator<Item = &Arc<custom::Defined>> {
        let all = self.cache.all(Kind::CRD).filter_map(|object| object.as_custom());
        all.filter(|one| custom::accepted(&one.content)).filter_map(Custom::defined).filter(|defined| defined.served)
    }

    /// The built-in kinds, and those custom ones.
    pub(super) fn all_kinds(&self) -> impl Iterator<Item = Kind> {
        Kind::ALL.into_iter().chain(Kind::EXTENSIONS).chain(self.custom_kinds().map(|defined| defined.kind))
    }

    /// Replies at once if the path of a request is not served; returns whether it did. The first use of a kind of
    /// extensions starts its cache.
    pub(super) fn unserved(&mut self, id: u64, setup: &Setup, out: &mut Effects) -> bool {
        let Some(flight) = self.in_flight.get(&id) else { return true };
        let Some(definition) = flight.request.kind.definition() else { return false };
        let kind = flight.request.kind;
        if definition.built_in() {
            if !self.storage.client.has(kind) {
                self.extending.begun = Some(kind);
                self.extend(kind, setup, out);
            }
            return false;
        }
        if self.storage.client.has(Kind::CRD) && !self.cache.ready(Kind::CRD) {
            // The cache is not initialized, so the kind may exist.
            self.reply(id, Err(Status::initializing()), out);
            return true;
        }
        let definition = self.definition(kind).and_then(|object| object.as_custom());
        let served = definition.is_some_and(|one| {
            custom::accepted(&one.content)
                && one.defined().is_some_and(|defined| defined.served && defined.kind == kind)
        });
        let refused = if !served || !self.storage.client.has(kind) {
            Some(Status::no_such_path())
        } else if flight.request.verb == Verb::Create && definition.is_some_and(|one| one.meta.deleting()) {
            // Upstream: the handler's "create not allowed while custom resource definition is terminating".
            Some(
                Status::method_not_allowed("create", kind)
                    .with_message("create not allowed while custom resource definition is terminating"),
            )
        } else {
            None
        };
        if let Some(status) = refused {
            self.reply(id, Err(status), out);
            return true;
        }
        false
    }

    /// Reacts to changes in the cache that concern a definition, or objects of a definition that is being deleted.
    pub(super) fn extended(&mut self, kind: Kind, keys: &[Key], setup: &Setup, out: &mut Effects) {
        if kind.definition().is_none_or(|definition| definition.built_in()) && kind != Kind::CRD {
            self.follow(kind, keys, setup, out);
        } else if kind == Kind::CRD {
            keys.iter().for_each(|key| self.definition_changed(key, setup, out));
        } else if kind.definition().is_some_and(|definition| !definition.built_in()) && self.none_left(kind) {
            let key = definition_key(kind);
            if self.cache.get(Kind::CRD, &key).is_some_and(|object| object.meta().deleting()) {
                self.definition_changed(&key, setup, out);
            }
        }
    }

    /// Reacts to the initialization of a cache. If a definition is being deleted, the deletion of its objects
    /// continues: the server may have ended in the middle of it.
    pub(super) fn refilled(&mut self, kind: Kind, keys: &[Key], setup: &Setup, out: &mut Effects) {
        self.extended(kind, keys, setup, out);
        let goes = self.definition(kind).is_some_and(|definition| definition.meta().deleting());
        if goes && !keys.is_empty() {
            self.delete_all(kind, out);
        }
    }

    /// A definition was loaded or has changed.
    pub(super) fn definition_changed(&mut self, key: &Key, setup: &Setup, out: &mut Effects) {
        self.extending.changed = true;
        let Some(object) = self.cache.get(Kind::CRD, key).cloned() else {
            return self.gone(out);
        };
        let Some(one) = object.as_custom() else { return };
        let Some(defined) = one.defined().cloned() else { return };
        if custom::accepted(&one.content) && self.storage.client.add(defined.kind, setup) {
            self.storage.list_all(defined.kind, out);
        }
        if one.meta.deleting() {
            return self.finalize(one, defined.kind, setup, out);
        }
        let now = out.wall().whole_second();
        let decided = custom::condition_is(&one.content, "NamesAccepted", "True");
        let established = custom::accepted(&one.content);
        let status = one.field("status");
        let names = &one.field("spec")["names"];
        if !decided || status["acceptedNames"] != *names {
            let next = match self.conflict(one) {
                None => {
                    let mut next =
                        custom::condition(status, "NamesAccepted", ["True", "NoConflicts", "no conflicts found"], now);
                    next["acceptedNames"] = names.clone();
                    let installing = ["False", "Installing", "the initial names have been accepted"];
                    if established { next } else { custom::condition(&next, "Established", installing, now) }
                }
                Some([reason, message]) => {
                    let next = custom::condition(status, "NamesAccepted", ["False", &reason, &message], now);
                    let refused = ["False", "NotAccepted", "not all names are accepted"];
                    if established { next } else { custom::condition(&next, "Established", refused, now) }
                }
            };
            if next != *status {
                self.write_status(one, next, Duration::ZERO, setup, out);
            }
        } else if !established {
            let accepted = ["True", "InitialNamesAccepted", "the initial names have been accepted"];
            let next = custom::condition(status, "Established", accepted, now);
            let wait = if setup.api_servers > 1 { ESTABLISHING } else { Duration::ZERO };
            self.write_status(one, next, wait, setup, out);
        }
    }

    /// Why a definition's names cannot be accepted: another one of its group uses them.
    fn conflict(&self, one: &Custom) -> Option<[String; 2]> {
        let group = &one.field("spec")["group"];
        let others = self.cache.all(Kind::CRD).filter_map(|object| object.as_custom());
        let others = others.filter(|other| other.meta.name != one.meta.name && other.field("spec")["group"] == *group);
        let taken: Vec<&Value> = others.map(|other| &other.field("status")["acceptedNames"]).collect();
        let wanted = &one.field("spec")["names"];
        let text = |value: &Value| value.as_str().filter(|text| !text.is_empty()).map(str::to_owned);
        let resources = |names: &Value| -> Vec<String> {
            let short = names["shortNames"].as_array().into_iter().flatten();
            [&names["plural"], &names["singular"]].into_iter().chain(short).filter_map(text).collect()
        };
        let in_use: Vec<String> = taken.iter().flat_map(|names| resources(names)).collect();
        let kinds: Vec<String> =
            taken.iter().flat_map(|names| [&names["kind"], &names["listKind"]]).filter_map(text).collect();
        let used = |name: &Value, by: &[String]| text(name).filter(|name| by.contains(name));
        let said = |reason: &str, name: String| [reason.to_owned(), format!("{name:?} is already in use")];
        if let Some(name) = used(&wanted["plural"], &in_use) {
            return Some(said("PluralConflict", name));
        }
        if let Some(name) = used(&wanted["singular"], &in_use) {
            return Some(said("SingularConflict", name));
        }
        for name in wanted["shortNames"].as_array().into_iter().flatten() {
            if let Some(name) = used(name, &in_use) {
                return Some(said("ShortNamesConflict", name));
            }
        }
        if let Some(name) = used(&wanted["kind"], &kinds) {
            return Some(said("KindConflict", name));
        }
        used(&wanted["listKind"], &kinds).map(|name| said("ListKindConflict", name))
    }

    /// Deletes the objects of a definition that is being deleted, then removes its finalizer.
    fn finalize(&mut self, one: &Custom, kind: Kind, setup: &Setup, out: &mut Effects) {
        if !one.meta.has_finalizer(registry::CLEANUP) {
            return;
        }
        let now = out.wall().whole_second();
        let mut conditions = one.field("status")["conditions"].as_array().into_iter().flatten();
        let pending = conditions.any(|condition| condition["reason"] == registry::DELETION_PENDING);
        if pending || !custom::condition_is(&one.content, "Terminating", "True") {
            let deleting = ["True", "InstanceDeletionInProgress", "CustomResource deletion is in progress"];
            let next = custom::condition(one.field("status"), "Terminating", deleting, now);
            self.write_status(one, next, Duration::ZERO, setup, out);
            if custom::accepted(&one.content) && self.cache.len(kind) > 0 {
                self.delete_all(kind, out);
            }
            return;
        }
        if self.none_left(kind) {
            let finalizer = registry::CLEANUP.into();
            let body = Body::Patch(Patch::DropFinalizer { uid: one.meta.uid, finalizer });
            let key = one.meta.key();
            self.ask_itself(Verb::Patch, Kind::CRD, Subresource::None, key, body, Duration::ZERO, out);
        }
    }

    /// Whether there are certainly no objects of a kind: false if its cache is not initialized.
    fn none_left(&self, kind: Kind) -> bool {
        !self.storage.client.has(kind) || self.cache.ready(kind) && self.cache.len(kind) == 0
    }

    fn delete_all(&mut self, kind: Kind, out: &mut Effects) {
        let body = Body::DeleteCollection(Box::new((DeleteOptions::default(), ListOptions::default())));
        let key = Key { namespace: "".into(), name: "".into() };
        self.ask_itself(Verb::DeleteCollection, kind, Subresource::None, key, body, Duration::ZERO, out);
    }

    /// A definition is deleted: ends the watches of its kind.
    fn gone(&mut self, out: &mut Effects) {
        let unserved = self.storage.client.defined().iter().copied();
        let unserved: Vec<Kind> = unserved
            .filter(|kind| kind.definition().is_some_and(|definition| !definition.built_in()))
            .filter(|kind| registry::defined(&self.cache, *kind).is_none())
            .collect();
        for kind in unserved {
            for (client, number) in self.cache.end_watches(kind, out.now()) {
                let ended = Delivery::WatchEnded { number, status: None };
                out.send(client, Duration::ZERO, Event::delivery(client, ended));
            }
        }
    }

    fn write_status(&mut self, one: &Custom, status: Value, wait: Duration, _: &Setup, out: &mut Effects) {
        let mut next = json!({
            "apiVersion": Kind::CRD.api_version(), "kind": Kind::CRD.name(),
            "metadata": objects::json::metadata(&one.meta), "status": status,
        });
        next["spec"] = one.field("spec").clone();
        self.ask_itself(
            Verb::Update,
            Kind::CRD,
            Subresource::Status,
            one.meta.key(),
            Body::Json(Arc::new(next)),
            wait,
            out,
        );
    }

    /// Sends a request of one of the server's own controllers. The reply is ignored: the cache gets the result.
    pub(super) fn ask_itself(
        &mut self,
        verb: Verb,
        kind: Kind,
        subresource: Subresource,
        key: Key,
        body: Body,
        wait: Duration,
        out: &mut Effects,
    ) {
        let request = self.own_request(verb, kind, subresource, key, body);
        out.after(wait, Event::ApiServer(self.me, ApiServerEvent::Request(request)));
    }

    pub(super) fn own_request(
        &mut self,
        verb: Verb,
        kind: Kind,
        subresource: Subresource,
        key: Key,
        body: Body,
    ) -> Box<Request> {
        self.extending.sent += 1;
        let sequence = u64::from(self.life) << 32 | self.extending.sent;
        let me = Endpoint::ApiServer(self.me);
        let manager = match kind {
            Kind::FLOW_SCHEMA => Some(super::dangling::MANAGER.into()),
            Kind::VALIDATING_POLICY => Some(super::policies::type_checking::MANAGER.into()),
            _ => None,
        };
        Box::new(Request {
            from: me,
            number: sequence,
            agent: Agent::ApiServer(self.me),
            sequence,
            verb,
            kind,
            subresource,
            key,
            body,
            options: WriteOptions { manager, ..Default::default() },
        })
    }

    /// A definition with all its versions, as stored.
    pub fn definition(&self, kind: Kind) -> Option<&Arc<Object>> {
        self.cache.get(Kind::CRD, &definition_key(kind))
    }
}

/// Reports the rules of a definition that a client has written, if their cost could not be estimated.
pub(super) fn report_unestimated(request: &Request, answer: &Answer, out: &mut Effects) {
    let writes = matches!(request.verb, Verb::Create | Verb::Update | Verb::Patch) && request.from == Endpoint::Outside;
    let defined = answer.object().filter(|_| writes).and_then(|object| object.as_custom()?.defined());
    let Some(defined) = defined else { return };

    let mut schemas: Vec<&Schema> = defined.versions.iter().map(|it| defined.schema_of(it.api_version)).collect();
    while let Some(schema) = schemas.pop() {
        let sources = schema.rules.iter().flat_map(|rule| [&rule.rule, &rule.message_expression]);
        for source in sources.filter(|source| !source.is_empty() && checker::lacks_estimate(source)) {
            AssumptionKind::RuleCost.about(object_name(Kind::CRD, &request.key)).detail(source.trim()).report(out);
        }

        let values = if let Additional::Of(values) = &schema.additional { Some(&**values) } else { None };
        let below = schema.properties.values().chain(schema.items.as_deref()).chain(values);
        schemas.extend(below.filter(|inner| inner.has_rules));
    }
}

fn definition_key(kind: Kind) -> Key {
    Key { namespace: "".into(), name: kind.qualified().into() }
}
