//! Writes by `scale`, `approval` and `binding`, and what random objects seldom meet.

use api::{ApiCall, ApiVerb, PatchType};
use serde_json::{Value, json};
use wavetank_random_objects::{NAMESPACE, Subject, subjects};

use crate::server::Server;

/// A server with the minimal object of a kind, named `one`.
struct One {
    server: Server,
    subject: Subject,
}

impl One {
    fn of(api_version: &str, kind: &str) -> Self {
        let is_it = |subject: &Subject| subject.resource.kind == kind && subject.resource.api_version() == api_version;
        let mut one = One { server: Server::new(), subject: subjects().into_iter().find(is_it).expect("a kind") };
        let mut object = one.subject.minimal.clone();
        object["metadata"] = json!({"name": "one"});
        one.server.ask(ApiCall { name: None, ..one.call(ApiVerb::Create, "", object) }).expect("created");
        one
    }

    fn call(&self, verb: ApiVerb, subresource: &str, body: Value) -> ApiCall {
        let resource = self.subject.resource;
        ApiCall {
            name: Some("one".to_owned()),
            subresource: Some(subresource.to_owned()).filter(|name| !name.is_empty()),
            body: Some(body).filter(|body| !body.is_null()),
            ..resource.call(verb, resource.namespaced.then_some(NAMESPACE))
        }
    }

    fn ask(&mut self, verb: ApiVerb, subresource: &str, body: Value) -> Result<Value, String> {
        self.server.ask(self.call(verb, subresource, body))
    }

    fn read(&mut self) -> Value {
        self.ask(ApiVerb::Get, "", Value::Null).expect("the object")
    }
}

const MERGE: ApiVerb = ApiVerb::Patch(PatchType::Merge);

#[test]
fn an_apply_to_the_scale_competes_for_the_replicas() {
    let mut set = One::of("apps/v1", "StatefulSet");
    let mut apply = |force: bool| {
        let scale = json!({"apiVersion": "autoscaling/v1", "kind": "Scale", "metadata": {"name": "one"}, "spec": {"replicas": 4}});
        let call = set.call(ApiVerb::Patch(PatchType::Apply { force }), "scale", scale);
        set.server.ask(ApiCall { field_manager: Some("scaler".to_owned()), ..call })
    };
    assert!(apply(false).expect_err("a conflict").ends_with("using autoscaling/v1: .spec.replicas"));
    assert_eq!(apply(true).expect("applied")["spec"]["replicas"], 4);
    let object = set.read();
    assert_eq!((&object["spec"]["replicas"], &object["metadata"]["generation"]), (&json!(4), &json!(2)));
    let manager = &object["metadata"]["managedFields"][0];
    assert_eq!((&manager["manager"], &manager["subresource"]), (&json!("scaler"), &json!("scale")));
    assert_eq!(manager["fieldsV1"], json!({"f:spec": {"f:replicas": {}}}));
    let call = set.call(MERGE, "scale", json!({"spec": {"replica": 2}}));
    let strict = set.server.ask(ApiCall { field_validation: Some("Strict".to_owned()), ..call });
    assert!(strict.expect_err("refused").ends_with("unknown field \"spec.replica\""));
}

#[test]
fn an_approval_changes_conditions_and_metadata() {
    let mut request = One::of("certificates.k8s.io/v1", "CertificateSigningRequest");
    let status = json!({"conditions": [{"type": "Approved", "status": "True"}], "certificate": "aGk="});
    let patch =
        json!({"metadata": {"annotations": {"by": "ada"}}, "spec": {"signerName": "a.test/b"}, "status": status});
    let object = request.ask(MERGE, "approval", patch).expect("approved");
    assert_eq!(object["metadata"]["annotations"]["by"], "ada");
    assert_eq!(object["spec"]["signerName"], "example.test/signer");
    assert!(object["status"]["conditions"][0]["lastTransitionTime"].is_string(), "{object}");
    assert!(object["status"]["certificate"].is_null() && object["metadata"]["generation"].is_null(), "{object}");
}

#[test]
fn a_binding_has_preconditions_and_annotations() {
    let mut pod = One::of("v1", "Pod");
    let binding = |metadata: Value| json!({"metadata": metadata, "target": {"name": "far"}});
    let refused = pod.ask(ApiVerb::Create, "binding", binding(json!({"name": "one", "uid": "other"})));
    assert!(refused.expect_err("a conflict").contains("UID in precondition: other"));
    pod.ask(ApiVerb::Create, "binding", binding(json!({"name": "one", "annotations": {"a": "b"}}))).expect("bound");
    let object = pod.read();
    assert_eq!((&object["spec"]["nodeName"], &object["metadata"]["annotations"]["a"]), (&json!("far"), &json!("b")));
}

#[test]
fn events_are_selected_and_patched_by_the_names_of_their_group() {
    let mut event = One::of("events.k8s.io/v1", "Event");
    let mut count = |selector: &str| {
        let call = event.call(ApiVerb::List, "", Value::Null);
        let list = event.server.ask(ApiCall { name: None, field_selector: Some(selector.to_owned()), ..call })?;
        Ok::<_, String>(list["items"].as_array().map_or(0, Vec::len))
    };
    assert_eq!(count("reportingController=example.test/controller,regarding.name=web,regarding.uid="), Ok(1));
    assert_eq!(count("reportingController=other"), Ok(0));
    assert_eq!(count("source=other"), Err("field label not supported: source".to_owned()));
    let test = json!([{"op": "test", "path": "/regarding/name", "value": "web"}]);
    event.ask(ApiVerb::Patch(PatchType::Json), "", test).expect("the path exists");
}

#[test]
fn zeros_and_missing_times_come_back() {
    let spec = json!({"holderIdentity": "", "leaseTransitions": 0, "renewTime": "0001-01-01T00:00:07.000000Z"});
    let mut lease = One::of("coordination.k8s.io/v1", "Lease");
    assert_eq!(lease.ask(MERGE, "", json!({"spec": spec})).expect("patched")["spec"], spec);
    let mut service = One::of("v1", "Service");
    let mut object = service.read();
    let condition =
        json!({"type": "Seen", "status": "True", "reason": "R", "message": "m", "lastTransitionTime": null});
    object["status"]["conditions"] = json!([condition]);
    assert_eq!(service.ask(ApiVerb::Update, "status", object).expect("written")["status"]["conditions"][0], condition);
}
