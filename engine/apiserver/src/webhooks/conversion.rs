//! A call of a conversion webhook, and the checks of its response.
//!
//! If its program is not simulated, the call has to reach a ready pod, and then only the apiVersion changes.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/apiextensions-apiserver/pkg/apiserver/conversion/webhook_converter.go.
//! Left out, in the limits as "Each read calls a conversion webhook": a cache for each version.

use std::sync::Arc;

use serde_json::{Value, json};

use super::client::{Route, decoded, other_type};
use crate::webhook_state::{Conversion, Then, Waiter};
use crate::{ApiServer, ApiServerEvent, registry};
use kernel::Duration;
use manifests::validation;
use objects::custom::{ClientConfig, Custom};
use objects::{Kind, Name, Object, Uid, json as api_json};
use protocol::assumption::AssumptionKind;
use protocol::client::Agent;
use protocol::event::{Effects, Event};
use protocol::setup::Setup;
use protocol::status::Status;
use protocol::trace::note::WebhookCall;
use protocol::trace::{Note, What};
use protocol::webhook::Posted;

const GROUP: &str = "apiextensions.k8s.io";
/// Kubernetes: the default timeout of webhook clients, util/webhook/authentication.go.
const TIMEOUT: Duration = Duration::from_secs(30);

impl ApiServer {
    /// The definition of a kind, if it names a conversion webhook.
    fn converting_definition(&self, kind: Kind) -> Option<&Custom> {
        kind.definition().filter(|definition| !definition.built_in())?;
        self.definition(kind)?.as_custom().filter(|one| one.field("spec")["conversion"]["strategy"] == "Webhook")
    }

    pub(crate) fn has_conversion(&self, kind: Kind) -> bool {
        self.converting_definition(kind).is_some()
    }

    /// Converts objects to an apiVersion, and continues with `then` in a later event.
    pub(super) fn convert(&mut self, kind: Kind, objects: Vec<Value>, to: Name, then: Then, out: &mut Effects) {
        let conversion = Conversion { kind, objects, to, then, sent: None, is_assumed: false };
        let number = self.open_call(Waiter::Conversion(Box::new(conversion)));
        out.after(Duration::ZERO, Event::ApiServer(self.me, ApiServerEvent::Convert(number)));
    }

    pub(crate) fn send_conversion(&mut self, number: u64, setup: &Setup, out: &mut Effects) {
        let Some(Waiter::Conversion(mut conversion)) = self.calls.open.remove(&number) else { return };
        let definition = self.converting_definition(conversion.kind);
        let Some(definition) = definition.filter(|_| conversion.others().next().is_some()) else {
            return self.renamed(*conversion, setup, out);
        };
        let webhook = &definition.field("spec")["conversion"]["webhook"];
        let owner = definition.meta.uid;
        let client = Arc::new(ClientConfig::of(owner, &webhook["clientConfig"], &webhook["conversionReviewVersions"]));
        let mut rng = setup.rng("kube-apiserver", "conversion", "", number << 8 | u64::from(self.me));
        let uid = Uid::random(u128::from(rng.bits()) << 64 | u128::from(rng.bits())).to_string();
        conversion.sent = Some((client.clone(), uid.clone(), out.now()));
        // The programs of a saved cluster are not in its files, and its Services may be missing as well.
        let saved = setup.objects.iter().any(|object| object.kind() == Kind::CRD && object.meta().uid == owner);
        let result = match self.route(&client, setup) {
            Route::To(address) if !saved => {
                let objects: Vec<&Value> = conversion.others().collect();
                let review = json!({
                    "kind": "ConversionReview", "apiVersion": format!("{GROUP}/{}", client.review_version),
                    "request": {"uid": uid, "desiredAPIVersion": *conversion.to, "objects": objects},
                    "response": {"uid": "", "convertedObjects": null, "result": {"metadata": {}}},
                });
                self.calls.open.insert(number, Waiter::Conversion(conversion));
                return self.post(number, &client, address, (&review, None), TIMEOUT, out);
            }
            Route::NotSimulated(address @ Some(_)) if !saved => {
                conversion.is_assumed = true;
                self.calls.open.insert(number, Waiter::Conversion(conversion));
                return self.post(number, &client, address, (&Value::Null, Some(String::new())), TIMEOUT, out);
            }
            Route::Fails(why) if !saved => Posted::Failed(why),
            _ => Posted::NotSent,
        };
        self.conversion_posted(*conversion, result, setup, out);
    }

    pub(super) fn conversion_posted(
        &mut self,
        conversion: Conversion,
        result: Posted,
        setup: &Setup,
        out: &mut Effects,
    ) {
        let Some((client, uid, since)) = &conversion.sent else { return };
        let kind = conversion.kind;
        if result == Posted::NotSent || conversion.is_assumed && matches!(result, Posted::Response { status: 200, .. })
        {
            let taken = AssumptionKind::Webhook.about(format!("that converts {}", kind.qualified()));
            taken.detail("change nothing but the apiVersion").report(out);
            return self.renamed(conversion, setup, out);
        }
        let response = decoded(&client.shown(TIMEOUT.as_nanos() / 1_000_000_000), result);
        let mut result = conversion.checked(response, uid, client.review_version == "v1");
        let for_review = matches!(conversion.then, Then::Review(_));
        if let (Ok(objects), Some(defined), false) = (&mut result, registry::defined(&self.cache, kind), for_review) {
            objects.iter_mut().for_each(|object| prune(object, defined.schema_of(&conversion.to)));
        }
        let outcome = result.as_ref().map_or_else(|why| why.as_str().into(), |_| "converted".into());
        let call = WebhookCall { webhook: kind.qualified().into(), outcome, took: out.now().since(*since) };
        out.note(Note::new(Agent::ApiServer(self.me), What::Webhook(Box::new(call))));
        let failure = |why: String| match for_review {
            true => crate::registry::internal(why),
            false => Status { code: 500, reason: "".into(), message: why.into(), details: None },
        };
        self.converted(conversion.then, conversion.to, result.map_err(failure), setup, out);
    }

    fn renamed(&mut self, conversion: Conversion, setup: &Setup, out: &mut Effects) {
        let Conversion { mut objects, to, then, .. } = conversion;
        objects.iter_mut().for_each(|object| object["apiVersion"] = (*to).into());
        self.converted(then, to, Ok(objects), setup, out);
    }
}

/// The JSON of a stored object, in the version in which it was written.
pub(super) fn as_stored(object: &Object) -> Value {
    api_json::with_managed_fields(object)
}

/// Whether a stored object has to be converted for this apiVersion.
pub(super) fn differs(object: &Object, version: &str) -> bool {
    object.kind().api_version() != version
}

/// An object of `kind` with the content, labels and annotations of its converted form.
pub(super) fn with_content(object: &Object, kind: Kind, converted: Value) -> Arc<Object> {
    let mut meta = object.meta().clone();
    let texts = |field: &str| {
        let all = converted["metadata"][field].as_object().into_iter().flatten();
        Arc::new(all.filter_map(|(key, value)| Some((key.as_str().into(), value.as_str()?.into()))).collect())
    };
    (meta.labels, meta.annotations) = (texts("labels"), texts("annotations"));
    let mut content = if let Value::Object(content) = converted { content } else { Default::default() };
    content.retain(|field, _| !["apiVersion", "kind", "metadata"].contains(&field.as_str()));
    Arc::new(Object::Custom(Custom::new(kind, meta, content)))
}

/// Drops the fields that the schema of the new version does not have.
fn prune(object: &mut Value, schema: &objects::custom::Schema) {
    let Some(fields) = object.as_object_mut() else { return };
    let kept = ["apiVersion", "kind", "metadata"].map(|field| (field, fields.remove(field)));
    schema.prune(object, "", &mut Vec::new());
    kept.into_iter().for_each(|(field, value)| object[field] = value.unwrap_or_default());
}

impl Conversion {
    /// The objects that are not in the wanted version.
    fn others(&self) -> impl Iterator<Item = &Value> {
        self.objects.iter().filter(|object| object["apiVersion"] != *self.to)
    }

    /// All objects in the wanted version; the error is the message for the client.
    fn checked(&self, response: Result<Value, String>, uid: &str, v1: bool) -> Result<Vec<Value>, String> {
        let from = self.others().next().and_then(|object| object["apiVersion"].as_str()).unwrap_or_default();
        let of = format!("conversion webhook for {from}, Kind={}", self.kind.name());
        let converted = response.and_then(|review| converted_objects(review, uid, v1));
        let converted = converted.map_err(|why| format!("{of} failed: {why}"))?;
        let expected = self.others().count();
        if converted.len() != expected {
            return Err(format!("{of} returned {} objects, expected {expected}", converted.len()));
        }
        let mut converted = converted.into_iter();
        let one = |original: &Value| {
            let next = (original["apiVersion"] != *self.to).then(|| converted.next()).flatten();
            let Some(object) = next else { return Ok(original.clone()) };
            restored(original, object, &self.to).map_err(|(part, why)| match part {
                Part::Type => format!("{of} returned invalid object at index 0: {why}"),
                Part::Identity => format!("{of} returned invalid object: {why}"),
                Part::Metadata => format!("{of} returned invalid metadata: {why}"),
            })
        };
        self.objects.iter().map(one).collect()
    }
}

fn converted_objects(mut review: Value, uid: &str, v1: bool) -> Result<Vec<Value>, String> {
    if let Some(why) = other_type(&review, GROUP, "ConversionReview").filter(|_| v1) {
        return Err(why);
    }
    let response = review.get_mut("response").filter(|it| it.is_object()).ok_or("no response provided")?;
    let given = response["uid"].as_str().unwrap_or_default();
    if v1 && given != uid {
        return Err(format!("expected response.uid={uid:?}, got {given:?}"));
    }
    match ["status", "message"].map(|field| response["result"][field].as_str().unwrap_or_default()) {
        ["Success", _] => {}
        [status, ""] => return Err(format!("response.result.status was '{status}', not 'Success'")),
        [_, message] => return Err(message.to_owned()),
    }
    Ok(if let Value::Array(objects) = response["convertedObjects"].take() { objects } else { Vec::new() })
}

/// What is wrong with a converted object.
enum Part {
    Type,
    Identity,
    Metadata,
}

/// A converted object with the metadata of the original: a webhook may change only labels and annotations.
fn restored(original: &Value, mut object: Value, to: &str) -> Result<Value, (Part, String)> {
    let text = |value: &Value| value.as_str().unwrap_or_default().to_owned();
    for (what, field, expected) in [("groupVersion", "apiVersion", to), ("kind", "kind", &text(&original["kind"]))] {
        let got = text(&object[field]);
        if got != expected {
            return Err((Part::Type, format!("invalid {what} (expected {expected}, received {got})")));
        }
    }
    for (what, field) in [("name", "name"), ("namespace", "namespace"), ("UID", "uid")] {
        let [before, after] = [original, &object].map(|one| text(&one["metadata"][field]));
        if before != after {
            return Err((Part::Identity, format!("must have the same {what}: {before} != {after}")));
        }
    }
    let mut metadata = original["metadata"].as_object().cloned().unwrap_or_default();
    for field in ["labels", "annotations"] {
        let given = &object["metadata"][field];
        if given.is_null() {
            metadata.remove(field);
        } else if metadata.get(field) != Some(given) {
            validation::converted_metadata(field, given).map_err(|why| (Part::Metadata, why))?;
            metadata.insert(field.to_owned(), given.clone());
        }
    }
    object["metadata"] = metadata.into();
    Ok(object)
}

#[cfg(test)]
mod tests {
    use super::*;
    use objects::definition::{Definition, Names};

    fn boat(version: &str) -> Value {
        json!({"apiVersion": version, "kind": "Boat", "metadata": {"name": "a", "generation": 2}})
    }

    fn converted(objects: Value) -> Result<Vec<Value>, String> {
        let names = Names { group: "sea.io", version: "v1", plural: "boats", kind: "Boat", ..Names::default() };
        let conversion = Conversion {
            kind: Definition::kind(names, &[], &[]),
            objects: vec![boat("sea.io/v2"), boat("sea.io/v1")],
            to: "sea.io/v2".into(),
            then: Then::Review(0),
            sent: None,
            is_assumed: false,
        };
        let review = json!({"response": {"result": {"status": "Success"}, "convertedObjects": objects}});
        conversion.checked(Ok(review), "u", false)
    }

    #[test]
    fn a_webhook_changes_only_labels_and_annotations_of_the_metadata() {
        let mut changed = boat("sea.io/v2");
        changed["metadata"] = json!({"name": "a", "generation": 9, "labels": {"sail": "yes"}});
        let objects = converted(json!([changed])).expect("converted");
        assert_eq!(objects[0], boat("sea.io/v2"), "what is in the version is not sent");
        assert_eq!(objects[1]["metadata"], json!({"name": "a", "generation": 2, "labels": {"sail": "yes"}}));
    }

    #[test]
    fn other_objects_than_those_that_were_sent_are_refused() {
        let with = |metadata: Value| json!([{"apiVersion": "sea.io/v2", "kind": "Boat", "metadata": metadata}]);
        for (objects, part) in [
            (json!([]), "returned 0 objects, expected 1"),
            (json!([7]), "invalid groupVersion (expected sea.io/v2, received )"),
            (json!([boat("sea.io/v1")]), "invalid groupVersion (expected sea.io/v2, received sea.io/v1)"),
            (with(json!({"name": "b"})), "returned invalid object: must have the same name: a != b"),
            (with(json!({"name": "a", "labels": {"a b": ""}})), "returned invalid metadata: metadata.labels: Invalid"),
        ] {
            let error = converted(objects).expect_err("refused");
            assert!(
                error.starts_with("conversion webhook for sea.io/v1, Kind=Boat ") && error.contains(part),
                "{error}"
            );
        }
    }
}
