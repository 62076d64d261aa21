//! Controllers of single kinds that run only when objects of these kinds change.
//!
//! The API server recreates its own Service every 10 s and the system namespaces every minute. The controller that
//! signs certificates belongs to the controller manager upstream; here it is part of the API server, so that clusters
//! without certificate requests have no watch for them.
//!
//! Models: kubernetes v1.36.2 pkg/controlplane/controller/{kubernetesservice/controller,
//! systemnamespaces/system_namespaces_controller}.go, pkg/controller/certificates/signer/signer.go,
//! pkg/registry/core/componentstatus/rest.go.

use std::sync::{Arc, OnceLock};

use certificates::{Authority, Order, Request, Signer, SignerError};
use k8s_openapi::ByteString;
use serde_json::{Map, Value, json};

use super::ApiServer;
use super::initial::{SYSTEM_NAMESPACES, own_namespace, own_service};
use kernel::{Duration, Instant, hash_bytes, hash_words};
use objects::custom::Custom;
use objects::{Key, Kind, Object, json as api_json};
use protocol::event::Effects;
use protocol::request::{Answer, Body, Subresource, Verb};
use protocol::setup::Setup;
use protocol::status::Status;

/// How often the API server looks for its Service. – constant
const SERVICE_PERIOD: Duration = Duration::from_secs(10);
/// How often it looks for the system namespaces. – constant
const NAMESPACE_PERIOD: Duration = Duration::from_secs(60);
/// From the approval of a certificate request to the write of its certificate. – estimate
const SIGNING: Duration = Duration::from_millis(20);

/// Whether a change of a typed object concerns a controller; `exists`: it was not a deletion.
pub(super) fn follows(kind: Kind, key: &Key, exists: bool) -> bool {
    let is_own_service = || (&*key.namespace, &*key.name) == ("default", "kubernetes");
    match kind {
        Kind::Service => !exists && is_own_service(),
        Kind::Endpoints | Kind::EndpointSlice => is_own_service(),
        Kind::Namespace => !exists && SYSTEM_NAMESPACES.contains(&&*key.name),
        _ => false,
    }
}

impl ApiServer {
    /// Objects have changed that a controller follows.
    pub(super) fn follow(&mut self, kind: Kind, keys: &[Key], setup: &Setup, out: &mut Effects) {
        match kind {
            Kind::Service => {
                let [service, endpoints @ ..] = own_service(setup);
                self.recreate(service, SERVICE_PERIOD, out);
                if !setup.has_address_leases() {
                    endpoints.into_iter().for_each(|object| self.recreate(object, SERVICE_PERIOD, out));
                }
            }
            Kind::Endpoints | Kind::EndpointSlice => self.follow_endpoints(setup, out),
            Kind::Namespace => {
                keys.iter().for_each(|key| self.recreate(own_namespace(&key.name), NAMESPACE_PERIOD, out));
            }
            Kind::FLOW_SCHEMA | Kind::PRIORITY_LEVEL => {
                self.configure_flows(setup, out);
                self.mark_dangling(kind, keys, out);
            }
            Kind::VALIDATING_POLICY => keys.iter().for_each(|key| self.check_types(key, out)),
            Kind::CERTIFICATE_REQUEST => keys.iter().for_each(|key| self.sign(key, out)),
            Kind::VOLUME_ATTRIBUTES_CLASS | Kind::PersistentVolume | Kind::PersistentVolumeClaim => {
                self.free_classes(out)
            }
            _ => {}
        }
    }

    /// Creates an object at the next multiple of the period.
    fn recreate(&mut self, object: Object, period: Duration, out: &mut Effects) {
        let since = Duration::from_nanos(out.now().as_nanos() % period.as_nanos());
        let kind = object.kind();
        let key = object.key();
        let body = Body::Object(Arc::new(object));
        self.ask_itself(Verb::Create, kind, Subresource::None, key, body, period - since, out);
    }

    /// Issues the certificate of an approved request, or says why its signer refuses.
    fn sign(&mut self, key: &Key, out: &mut Effects) {
        let request = self.cache.get(Kind::CERTIFICATE_REQUEST, key).and_then(|object| object.as_custom());
        let Some(request) = request.filter(|request| approved(request)) else { return };
        let mut status = request.field("status").clone();
        match certificate(request, seconds(out.wall())) {
            Ok(issued) => status["certificate"] = issued,
            Err(error) => {
                let failed = ["True", "SignerValidationFailure", &error.to_string()];
                status = objects::custom::condition(&status, "Failed", failed, out.wall().whole_second());
            }
        }

        let mut next = json!({
            "apiVersion": Kind::CERTIFICATE_REQUEST.api_version(), "kind": Kind::CERTIFICATE_REQUEST.name(),
            "metadata": api_json::metadata(&request.meta), "status": status,
        });
        next["spec"] = request.field("spec").clone();
        let body = Body::Json(Arc::new(next));
        let key = key.clone();
        self.ask_itself(Verb::Update, Kind::CERTIFICATE_REQUEST, Subresource::Status, key, body, SIGNING, out);
    }

    /// Answers for ComponentStatuses, which are not stored. A component is healthy if it has renewed its lease in time.
    pub(super) fn component_statuses(&mut self, id: u64, out: &mut Effects) {
        let Some(flight) = self.in_flight.get(&id) else { return };
        let verb = flight.request.verb;
        let name = flight.request.key.name.clone();
        let now = out.wall();
        let component = |name: &str, lease: &str, port: u16| {
            let lease = self.cache.get(Kind::Lease, &Key::new("kube-system", lease));
            let late = |object: &Arc<Object>| match &**object {
                Object::Lease(lease) => {
                    lease.renewed + Duration::from_secs(u64::try_from(lease.duration_seconds).unwrap_or(0)) < now
                }
                _ => false,
            };
            let down = lease.is_some_and(late);
            let error = format!(
                "Get \"https://127.0.0.1:{port}/healthz\": dial tcp 127.0.0.1:{port}: connect: connection refused"
            );
            status_of(name, down.then_some(error))
        };
        let all = [
            component("controller-manager", "kube-controller-manager", 10_257),
            component("scheduler", "kube-scheduler", 10_259),
            status_of("etcd-0", None),
        ];
        let wanted = |object: &&Object| name.is_empty() || object.meta().name == name;
        let items: Vec<Arc<Object>> = all.iter().filter(wanted).cloned().map(Arc::new).collect();
        let answer = match (verb, items.first()) {
            (Verb::Get, Some(object)) => Ok(Answer::Object(object.clone())),
            (Verb::Get, None) => Err(Status::not_found(Kind::COMPONENT_STATUS, &name)),
            _ => Ok(Answer::List { resource_version: 0, items }),
        };
        if let Some(flight) = self.in_flight.get_mut(&id) {
            flight.warnings = vec!["v1 ComponentStatus is deprecated in v1.19+".to_owned()];
        }
        self.reply(id, answer, out);
    }
}

/// A ComponentStatus with the error of its health check.
fn status_of(name: &str, error: Option<String>) -> Object {
    let mut condition = json!({"type": "Healthy", "status": if error.is_none() { "True" } else { "False" }});
    condition["message"] = error.unwrap_or_else(|| "ok".to_owned()).into();
    let content = Map::from_iter([("conditions".to_owned(), json!([condition]))]);
    let meta = objects::ObjectMeta { created: Instant::START, ..objects::ObjectMeta::named("", name) };
    Object::Custom(Custom::new(Kind::COMPONENT_STATUS, meta, content))
}

/// Whether a certificate request is approved, has a signer of the cluster and no certificate yet.
fn approved(request: &Custom) -> bool {
    let conditions = request.field("status")["conditions"].as_array().into_iter().flatten();
    let is = |kind: &str| conditions.clone().any(|condition| condition["type"] == kind);
    is("Approved")
        && !is("Denied")
        && !is("Failed")
        && request.field("status")["certificate"].is_null()
        && signer(request).is_some()
}

fn signer(request: &Custom) -> Option<Signer> {
    Signer::named(request.field("spec")["signerName"].as_str()?)
}

/// [s since 1970]
fn seconds(at: Instant) -> i64 {
    api_json::unix(at).div_euclid(1_000_000_000)
}

/// The certificate for a request as a PEM block, in base64.
fn certificate(request: &Custom, now: i64) -> Result<Value, SignerError> {
    static AUTHORITY: OnceLock<Authority> = OnceLock::new();
    let spec = request.field("spec");
    let asked = spec["request"].as_str().and_then(Request::from_base64).ok_or(SignerError::Unreadable)?;
    let usages: Vec<&str> = spec["usages"].as_array().into_iter().flatten().filter_map(Value::as_str).collect();
    signer(request).expect("only requests for the cluster's signers are signed").check(&asked, &usages)?;

    let seed = hash_bytes(request.meta.uid.to_string().as_bytes());
    let serial = (u128::from(hash_words(&[seed, 1])) << 64 | u128::from(hash_words(&[seed, 0]))).to_le_bytes();
    let order = Order { usages, seconds: spec["expirationSeconds"].as_i64(), now, serial };
    let authority = AUTHORITY.get_or_init(|| Authority::of_cluster(seconds(Instant::START)));
    let signed = authority.sign(&asked, &order).ok_or(SignerError::Unreadable)?;
    Ok(serde_json::to_value(ByteString(signed.to_pem().into_bytes())).unwrap_or_default())
}

#[cfg(test)]
mod tests {
    use base64::prelude::{BASE64_STANDARD, Engine};
    use objects::ObjectMeta;

    use super::*;

    const CLIENT: &str = "kubernetes.io/kube-apiserver-client";

    #[test]
    fn only_approved_requests_of_known_signers_get_a_certificate() {
        let request = |signer: &str, condition: &str| {
            let content = json!({"spec": {"signerName": signer}, "status": {"conditions": [{"type": condition}]}});
            let Value::Object(content) = content else { panic!("an object") };
            Custom::new(Kind::CERTIFICATE_REQUEST, ObjectMeta::named("", "jane"), content)
        };
        assert!(approved(&request(CLIENT, "Approved")));
        assert!(!approved(&request(CLIENT, "Denied")) && !approved(&request("example.com/own", "Approved")));
        assert_eq!(certificate(&request(CLIENT, "Approved"), 0), Err(SignerError::Unreadable));
    }

    #[test]
    fn a_real_request_gets_a_certificate_for_its_name() {
        use certificates::{Certificate, Extensions, Hash, PrivateKey, Subject};
        let mut word = 0;
        let random = || {
            word += 1;
            hash_words(&[word])
        };
        let key = PrivateKey::generate(512, random).expect("a key");
        let subject = Subject::parse("/CN=jane/O=dev").expect("a name");
        let asked = Request::new(&subject, &Extensions::default(), &key, Hash::Sha256).to_pem();
        let spec = json!({"request": BASE64_STANDARD.encode(asked), "usages": ["client auth"], "signerName": CLIENT});
        let content = Map::from_iter([("spec".to_owned(), spec)]);
        let request = Custom::new(Kind::CERTIFICATE_REQUEST, ObjectMeta::named("", "jane"), content);
        let data = certificate(&request, seconds(Instant::START) + 3_600).expect("it is signed");
        let text = BASE64_STANDARD.decode(data.as_str().expect("a text")).expect("base64");
        let issued = Certificate::from_pem(&String::from_utf8_lossy(&text)).expect("a certificate");
        assert_eq!((issued.subject(), issued.issuer().to_string()), (subject, "CN = kubernetes".to_owned()));
        assert_eq!(issued.public_key(), key.public());
    }

    #[test]
    fn deletions_of_the_server_s_own_objects_are_followed() {
        assert!(follows(Kind::Service, &Key::new("default", "kubernetes"), false));
        assert!(!follows(Kind::Service, &Key::new("default", "kubernetes"), true));
        assert!(!follows(Kind::Namespace, &Key::new("", "shop"), false));
    }
}
