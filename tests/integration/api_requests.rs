//! Replays recorded requests about the built-in kinds, and compares the responses with those of a real API server.
//!
//! `../conformance/README.md` describes the recording.

use std::collections::BTreeMap;
use std::io::{BufRead, BufReader};
use std::sync::Arc;

use api::Asked;
use api::endpoints::{self, Heading, Response, Route};
use serde_json::{Value, json};
use simulation::session::{Overrides, Session};

/// An API server without controllers, scheduler and nodes, as the recorded one was.
struct Server {
    session: Session,
    /// What earlier steps have saved for `${NAME}`.
    saved: BTreeMap<String, String>,
}

impl Server {
    fn new() -> Self {
        let mut session = Session::create(&json!({"nodes": 0}), &Overrides::default()).expect("a cluster");
        for name in ["kube-controller-manager", "kube-scheduler"] {
            session.crash(name, false).expect("a component");
        }
        session.keep_answers();
        Server { session, saved: BTreeMap::new() }
    }

    fn send(&mut self, step: &Value) -> Response {
        let text = |value: &Value| value.as_str().unwrap_or_default().to_owned();
        let mut body = step.get("body").map(|body| body.as_str().map_or_else(|| body.to_string(), str::to_owned));
        for (name, value) in &self.saved {
            body = body.map(|body| body.replace(&format!("${{{name}}}"), value));
        }
        let asked = Asked {
            method: text(&step["method"]),
            target: text(&step["path"]),
            content_type: step["headers"]["Content-Type"].as_str().unwrap_or("application/json").to_owned(),
            program: "diff".to_owned(),
            body: body.unwrap_or_default(),
            ..Asked::default()
        };
        let mut heading = Heading::default();
        heading.accept.push_str(&text(&step["headers"]["Accept"]));
        let call = match asked.call() {
            Ok(call) => call.expect("a request for objects"),
            Err(status) => return Response::failure(&status),
        };
        let wanted = match endpoints::route(&asked, call, &heading, Arc::default()) {
            Route::Done(response) => return response,
            Route::Call(wanted) => wanted,
        };
        self.session.call(1, wanted.call.clone(), "diff");
        loop {
            match self.session.take_answers().into_iter().find_map(|(_, answer)| answer) {
                Some(answer) => return endpoints::response(&wanted, answer).expect("a response"),
                None => assert!(self.session.step(), "no answer"),
            }
        }
    }

    /// The response to a step in the form of the recording.
    fn answer(&mut self, step: &Value) -> Value {
        let response = self.send(step);
        let mut body: Value = serde_json::from_slice(&response.body).expect("JSON");
        let mut warnings: Vec<&String> =
            response.headers.iter().filter(|(name, _)| *name == "warning").map(|(_, text)| text).collect();
        warnings.sort();
        for (name, path) in step["save"].as_object().into_iter().flatten().filter(|_| response.code < 300) {
            let value = at(&body, path.as_str().unwrap_or_default());
            self.saved.insert(name.clone(), value.as_str().map_or_else(|| value.to_string(), str::to_owned));
        }
        if response.code >= 400 {
            body = body["message"].take();
        } else if let Some(paths) = step["only"].as_array() {
            body = paths.iter().filter_map(Value::as_str).map(|path| (path, at(&body, path).clone())).collect();
        }
        json!({"code": response.code, "warnings": warnings, "body": body})
    }
}

/// The value at a path such as `rows.0.cells`.
fn at<'a>(value: &'a Value, path: &str) -> &'a Value {
    let steps = path.split('.').filter(|step| !step.is_empty());
    steps.fold(value, |value, step| step.parse::<usize>().map_or(&value[step], |index| &value[index]))
}

/// Whether a text fits one in which `<uid>`, `<time>` and the like stand for what differs from run to run.
fn fits(recorded: &str, text: &str) -> bool {
    let holes = ["<uid>", "<time>", "<age>", "<ip>", "<port>", "<resourceVersion>", "<rv>"];
    let first = holes.iter().filter_map(|hole| Some((recorded.find(hole)?, hole.len()))).min();
    let Some((start, length)) = first else { return recorded == text };
    let Some(rest) = text.strip_prefix(&recorded[..start]) else { return false };
    (1..=rest.len()).filter_map(|skipped| rest.get(skipped..)).any(|rest| fits(&recorded[start + length..], rest))
}

/// Compares without fields that are null, descriptions of columns, and the order of managers.
fn agree(recorded: &Value, ours: &Value, key: &str) -> bool {
    match (recorded, ours) {
        (Value::Object(one), Value::Object(other)) => {
            let mut keys = one.keys().chain(other.keys()).filter(|key| *key != "description");
            keys.all(|key| agree(&recorded[key], &ours[key], key))
        }
        (Value::Array(one), Value::Array(other)) if key.ends_with("managedFields") => {
            one.len() == other.len() && one.iter().all(|one| other.iter().any(|other| agree(one, other, "")))
        }
        (Value::Array(one), Value::Array(other)) => {
            one.len() == other.len() && one.iter().zip(other).all(|(one, other)| agree(one, other, ""))
        }
        (Value::String(pattern), Value::String(text)) => fits(pattern, text),
        (Value::String(pattern), Value::Number(_)) => pattern == "<port>",
        _ => recorded == ours,
    }
}

#[test]
fn built_in_kinds_are_defaulted_validated_and_shown_as_by_a_real_server() {
    let file = std::fs::File::open(concat!(env!("CARGO_MANIFEST_DIR"), "/conformance/answers/requests.jsonl.gz"));
    let mut server = Server::new();
    let mut compared = 0;
    let mut wrong = Vec::new();
    for line in BufReader::new(flate2::read::GzDecoder::new(file.expect("the recording"))).lines() {
        let step: Value = serde_json::from_str(&line.expect("text")).expect("a step");
        let ours = server.answer(&step);
        let Some(recorded) = step.get("answer") else { continue };
        compared += 1;
        if !agree(recorded, &ours, "") {
            wrong.push(format!("{}\n  recorded: {recorded}\n  simulated: {ours}", step["name"]));
        }
    }
    println!("answers/requests matched {} of {compared}", compared - wrong.len());
    assert!(wrong.is_empty(), "{}", wrong.join("\n"));
    assert!(compared > 1_000, "{compared}");
}

#[test]
fn a_cluster_that_only_stores_objects_assumes_nothing_until_its_controllers_run() {
    let mut server = Server::new();
    let path = "/apis/storage.k8s.io/v1/csidrivers";
    let body = json!({"metadata": {"name": "disks"}, "spec": {}});
    assert_eq!(server.send(&json!({"method": "POST", "path": path, "body": body})).code, 201);
    let about_driver = |session: &mut Session| {
        session.take_assumptions().iter().filter(|one| one.text().contains("csidriver/disks")).count()
    };
    assert_eq!(about_driver(&mut server.session), 0);
    server.session.restart("kube-controller-manager").expect("a component");
    assert_eq!(about_driver(&mut server.session), 1);
}
