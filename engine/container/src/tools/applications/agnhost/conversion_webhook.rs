//! `agnhost crd-conversion-webhook`: converts objects of `stable.example.com` between `hostPort` in v1, and `host` and
//! `port` in v2.
//!
//! Models: kubernetes v1.36.2 test/images/agnhost/crd-conversion-webhook.
//! Left out, not visible in a run: reviews in YAML (the API server sends JSON).

use go::pflag::Flag;
use serde_json::{Map, Value, json};

use super::command_line::Given;
use super::reviewing::{Handlers, Log, NIL, Reviewing, decode, panicked};
use crate::tools::applications::server::{Answer, Serving, header, path, plain};
use crate::{HttpRequest, Program, System};

const V1: &str = "stable.example.com/v1";
const V2: &str = "stable.example.com/v2";
const TOKEN: &str = "/var/run/secrets/kubernetes.io/serviceaccount/token";

pub(super) fn program() -> Box<dyn Program> {
    Serving::<Reviewing<Converting>>::program()
}

#[derive(Clone, Debug)]
struct Converting(Log);

enum Failure {
    /// The message of the result.
    Refused(String),
    Panic,
}

impl Handlers for Converting {
    const FLAGS: &'static [Flag] = &[];

    fn new(_: &Given, log: Log, system: &mut System<'_>) -> Result<Self, i32> {
        // It makes a client of the API, which it never uses.
        match system.files().read(TOKEN) {
            Ok(_) => Ok(Converting(log)),
            Err(error) => {
                Err(Log::fatal(system, "config.go:31", &format!("open {TOKEN}: {}", error.text().to_lowercase())))
            }
        }
    }

    fn handle(&self, system: &mut System<'_>, request: &HttpRequest) -> Option<Answer> {
        if path(request) != "/crdconvert" {
            return None;
        }
        let refuse = |system: &mut System<'_>, place: &str, message: String| {
            Log::write(system, 'E', place, &message);
            Some(Answer::Reply(plain(400, message + "\n")))
        };
        let media = header(request, "Content-Type").unwrap_or_default();
        if !matches!(media, "application/json" | "application/yaml") {
            return refuse(system, "framework.go:130", format!("invalid Content-Type header `{media}`"));
        }
        let body = String::from_utf8_lossy(&request.body);
        self.0.detail(system, "framework.go:135", &format!("handling request: {body}"));
        let review = match decode(&request.body, "apiextensions.k8s.io", "ConversionReview") {
            Ok(review) if review["request"].is_object() => review,
            Ok(_) => return Some(panicked(system, request, NIL)),
            Err(why) => {
                let message = format!("failed to deserialize body ({body}) with error {why}");
                return refuse(system, "framework.go:139", message);
            }
        };
        let asked = &review["request"];
        let converted = asked["objects"].as_array().into_iter().flatten().map(|object| {
            self.0.detail(system, "example_converter.go:30", "converting crd");
            convert(object, asked["desiredAPIVersion"].as_str().unwrap_or_default())
        });
        let (objects, result) = match converted.collect::<Result<Value, _>>() {
            Ok(objects) => (objects, json!({"metadata": {}, "status": "Success"})),
            Err(Failure::Refused(why)) => (Value::Null, json!({"metadata": {}, "status": "Failure", "message": why})),
            Err(Failure::Panic) => return Some(panicked(system, request, "interface conversion: not string")),
        };
        let text = json!({
            "kind": review["kind"], "apiVersion": review["apiVersion"],
            "request": {"uid": "", "desiredAPIVersion": "", "objects": null},
            "response": {"uid": asked["uid"], "convertedObjects": objects, "result": result},
        });
        self.0.detail(system, "framework.go:196", &format!("sending response: {text}"));
        // It sets no content type, so Go guesses one.
        Some(Answer::Reply(plain(200, format!("{text}\n"))))
    }
}

fn convert(object: &Value, to: &str) -> Result<Value, Failure> {
    let refused = |message: String| Err(Failure::Refused(message));
    let mut fields: Map<String, Value> = object.as_object().cloned().unwrap_or_default();
    let shown = |value: &Value| value.as_str().map_or_else(|| value.to_string(), str::to_owned);
    match (object["apiVersion"].as_str().unwrap_or_default(), to) {
        (from, _) if from == to => {
            return refused(format!("conversion from a version to itself should not call the webhook: {to}"));
        }
        (V1, V2) => {
            if let Some(both) = fields.remove("hostPort") {
                let both = both.as_str().ok_or(Failure::Panic)?;
                let [host, port] = both.split(':').collect::<Vec<_>>()[..] else {
                    return refused(format!("invalid hostPort value `{both}`"));
                };
                fields.extend([("host".to_owned(), host.into()), ("port".to_owned(), port.into())]);
            }
        }
        (V2, V1) => {
            let parts = [fields.remove("host"), fields.remove("port")];
            if parts.iter().any(Option::is_some) {
                let parts = parts.map(|part| part.as_ref().map(shown).unwrap_or_default());
                fields.insert("hostPort".to_owned(), parts.join(":").into());
            }
        }
        (V1 | V2, unknown) | (unknown, _) => return refused(format!("unexpected conversion version {unknown:?}")),
    }
    fields.insert("apiVersion".to_owned(), to.into());
    Ok(fields.into())
}
