//! What a client writes to an object or its status comes back, for every kind and field.
//!
//! `WAVETANK_SEED` chooses other objects, and `WAVETANK_EVERY=1` tries a field in each kind that has it. With
//! `--nocapture` the test prints the fields that the server has refused in every try.

use std::collections::{BTreeMap, BTreeSet};

use api::resources::Resource;
use api::{ApiCall, ApiVerb, PatchType};
use objects::{Kind, decode};
use serde_json::{Value, json};
use wavetank_random_objects::{Field, NAMESPACE, Subject, subjects};

use crate::server::Server;

/// Objects that are tried for a field.
const TRIES: u64 = 6;

/// Fields that a real server replaces or drops as well.
const REPLACED: [&str; 21] = [
    // Merged into `data`.
    "Secret.stringData",
    // Those of the requesting user.
    "CertificateSigningRequest.spec.username",
    "CertificateSigningRequest.spec.uid",
    "CertificateSigningRequest.spec.groups",
    "CertificateSigningRequest.spec.extra",
    // Only their names stay.
    "ServiceAccount.secrets",
    // Only for the affinity `ClientIP`.
    "Service.spec.sessionAffinityConfig",
    // Of a feature that has been removed.
    "Node.status.config",
    "Node.spec.configSource",
    // Behind feature gates that are off; the reference only with a namespace.
    ".lifecycle.stopSignal",
    ".spec.schedulingGroup",
    ".sources.clusterTrustBundle",
    ".sources.podCertificate",
    "StatefulSet.spec.updateStrategy.rollingUpdate.maxUnavailable",
    "PersistentVolumeClaim.spec.dataSourceRef",
    ".devices.nodeAllocatableResourceMappings",
    ".attributes.key.bools",
    ".attributes.key.ints",
    ".attributes.key.strings",
    ".attributes.key.versions",
    // An older name of `serviceAccountName`, which wins.
    ".spec.serviceAccount",
];

/// Fields of a status that the server fills in.
const FILLED_IN: [&str; 6] =
    ["loadBalancer.ingress.ipMode", "qosClass", "podIP", "podIPs", "allocatable", "lastPhaseTransitionTime"];

/// Writes an object. The error is a refusal; otherwise returns what has been lost or made up.
fn written(server: &mut Server, resource: &Resource, field: &Field, object: &Value) -> Result<Vec<String>, String> {
    let name = object["metadata"]["name"].as_str().map(str::to_owned);
    let call = |verb, subresource: Option<&str>, body: Option<Value>| ApiCall {
        name: name.clone().filter(|_| verb != ApiVerb::Create),
        subresource: subresource.map(str::to_owned),
        body,
        ..resource.call(verb, resource.namespaced.then_some(NAMESPACE))
    };
    let mut sent = object.clone();
    let status = sent.as_object_mut().and_then(|fields| fields.remove("status"));
    let created = server.ask(call(ApiVerb::Create, None, Some(sent.clone())))?;
    let mut wrong = Vec::new();
    if let Some(status) = status.filter(|_| field.in_status()) {
        let mut update = created.clone();
        (update["status"], sent["status"]) = (status.clone(), status);
        server.ask(call(ApiVerb::Update, Some("status"), Some(update)))?;
    }
    // Another write must leave the rest alone, and cannot change the status.
    let patch = json!({"metadata": {"annotations": {"later": "yes"}}, "status": null});
    if let Err(why) = server.ask(call(ApiVerb::Patch(PatchType::Merge), None, Some(patch))) {
        wrong.push(format!("cannot be patched: {why}"));
    }
    let read = server.ask(call(ApiVerb::Get, None, None)).expect("the object");
    let kind = Kind::from_plural(resource.plural).filter(|kind| kind.api_version() == resource.api_version());
    let typed = kind.map_or(Value::Null, |kind| decode::decode(kind, &sent).expect("it was accepted").object.to_json());
    lost(&sent, &typed, &read, resource.kind, &mut wrong);
    // The conditions of a certificate request get times.
    if field.in_status() && resource.kind != "CertificateSigningRequest" {
        let mut added = Vec::new();
        lost(&read["status"], &Value::Null, &sent["status"], "made up: status", &mut added);
        added.retain(|text| !FILLED_IN.iter().any(|field| text.starts_with(&format!("made up: status.{field}"))));
        wrong.extend(added);
    }
    Ok(wrong)
}

/// Notes each value of `sent` that `read` lacks. A zero may be missing if Go cannot tell it from none, that is, if
/// `typed` lacks it too. Admission may add items to the end of a list.
fn lost(sent: &Value, typed: &Value, read: &Value, path: &str, wrong: &mut Vec<String>) {
    let zero = [json!(null), json!(0), json!(""), json!(false), json!({}), json!([])].contains(sent);
    match sent {
        _ if sent == read || REPLACED.iter().any(|field| path.ends_with(field)) => {}
        _ if zero && (typed.is_null() || sent.is_object()) => {}
        Value::Object(fields) if !zero => {
            fields
                .iter()
                .for_each(|(name, sent)| lost(sent, &typed[name], &read[name], &format!("{path}.{name}"), wrong));
        }
        Value::Array(items) if !zero => {
            items.iter().enumerate().for_each(|(place, sent)| lost(sent, &typed[place], &read[place], path, wrong));
        }
        _ => wrong.push(format!("{path}: {sent} became {read}")),
    }
}

#[derive(Default)]
struct Tally {
    kinds: usize,
    objects: usize,
    statuses: usize,
    /// By whether they are in a status, their struct and their name.
    compared: BTreeSet<(bool, &'static str, &'static str)>,
    refused: BTreeMap<(bool, &'static str, &'static str), String>,
    wrong: Vec<String>,
}

impl Tally {
    fn add(&mut self, fresh: &Server, subject: &Subject, seed: u64, every: bool) {
        let mut server = fresh.clone();
        let before = self.objects;
        for (place, field) in (0..).zip(&subject.fields) {
            // The API server writes these statuses itself, at once.
            if field.in_status() && ["APIService", "CustomResourceDefinition"].contains(&subject.resource.kind) {
                continue;
            }
            let (of, name) = field.declared();
            let id = (field.in_status(), of, name);
            // What other kinds have had already is sampled, but for statuses.
            let known = self.compared.contains(&id) || self.refused.contains_key(&id);
            let one_in = if field.path().matches('.').count() > 2 { 48 } else { 4 };
            if known && !field.in_status() && !every && !(place + seed + self.kinds as u64).is_multiple_of(one_in) {
                continue;
            }
            for attempt in 0..TRIES {
                if subject.minimal["metadata"]["name"].is_string() {
                    server = fresh.clone();
                }
                let object = subject.object(field, seed * TRIES + attempt);
                match written(&mut server, &subject.resource, field, &object) {
                    Ok(wrong) => {
                        self.wrong.extend(wrong.into_iter().map(|text| format!("{text}\n  in {object}")));
                        self.objects += 1;
                        self.statuses += usize::from(field.in_status());
                        self.compared.insert(id);
                        break;
                    }
                    Err(why) => drop(self.refused.insert(id, why)),
                }
            }
        }
        assert!(self.objects > before, "no {} was accepted", subject.resource.kind);
        self.kinds += 1;
    }
}

#[test]
#[ignore = "slow"]
#[expect(clippy::disallowed_methods, reason = "the environment chooses the seed")]
fn what_is_written_is_read_back() {
    let seed = std::env::var("WAVETANK_SEED").map_or(1, |text| text.parse().expect("a number"));
    let fresh = Server::new();
    let mut tally = Tally::default();
    for subject in subjects() {
        tally.add(&fresh, &subject, seed, std::env::var_os("WAVETANK_EVERY").is_some());
    }
    let Tally { kinds, objects, statuses, compared, mut refused, wrong } = tally;
    refused.retain(|id, _| !compared.contains(id));
    refused.iter().for_each(|((_, of, name), why)| println!("refused {of}.{name}: {why}"));
    let fields = compared.len();
    let refused = refused.len();
    println!("{kinds} kinds, {objects} objects ({statuses} statuses), {fields} fields compared, {refused} refused");
    assert!(wrong.is_empty(), "{} values differ:\n{}", wrong.len(), wrong.join("\n"));
    assert!(kinds >= 60 && statuses >= 250 && fields >= 1_000, "too few were compared");
    assert!(refused * 5 < fields, "too many were refused");
}

#[test]
fn each_stored_kind_has_objects() {
    let have: BTreeSet<&str> = subjects().iter().map(|subject| subject.resource.kind).collect();
    let answered = |kind: &Kind| kind.name().ends_with("Review") || *kind == Kind::COMPONENT_STATUS;
    let stored = Kind::ALL.into_iter().chain(Kind::EXTENSIONS).filter(|kind| !answered(kind));
    assert_eq!(stored.map(Kind::name).collect::<BTreeSet<_>>(), have);
}
