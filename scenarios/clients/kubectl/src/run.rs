//! `kubectl run`: creates a pod.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/kubectl/pkg/cmd/run/run.go, pkg/generate/versioned/run.go.
//! Attaching to the pod (-i, -t, --rm) is in `attach`.

use api::resources::Resource;
use serde_json::{Map, Value, json};

use super::errors::Failure;
use super::flags::{Args, DryRun, Flag, Takes};
use super::replay::{Session, Step};
use super::{attach, expose, image_name, patch, writing};

pub(crate) const FLAGS: &[Flag] = &[
    ("image", ' ', Takes::Text),
    ("image-pull-policy", ' ', Takes::Text),
    ("restart", ' ', Takes::Text),
    ("labels", 'l', Takes::Text),
    ("annotations", ' ', Takes::Array),
    ("port", ' ', Takes::Text),
    ("env", ' ', Takes::Array),
    ("command", ' ', Takes::Bool),
    ("overrides", ' ', Takes::Text),
    ("override-type", ' ', Takes::Text),
    ("privileged", ' ', Takes::Bool),
    ("save-config", ' ', Takes::Bool),
    ("attach", ' ', Takes::Bool),
    ("stdin", 'i', Takes::Bool),
    ("tty", 't', Takes::Bool),
    ("rm", ' ', Takes::Bool),
    ("leave-stdin-open", ' ', Takes::Bool),
    ("quiet", 'q', Takes::Bool),
    ("expose", ' ', Takes::Bool),
    ("pod-running-timeout", ' ', Takes::Duration),
];

pub(crate) fn run_pod(session: &mut Session, args: &Args) -> Step<()> {
    args.require(&["image"])?;
    let Some((name, rest)) = args.words.split_first() else {
        return Err(args.usage("NAME is required for run").into());
    };
    let image = args.text("image");
    if image.is_empty() {
        return Err(Failure::message("--image is required").into());
    }
    if !image_name::is_valid(image) {
        return Err(Failure::message(format!("Invalid image name \"{image}\": {}", image_name::INVALID)).into());
    }
    let restart = args.text_or("restart", "Always");
    if !matches!(restart, "Always" | "OnFailure" | "Never") {
        return Err(args.usage(format!("invalid restart policy: {restart}")).into());
    }
    let dry_run = args.dry_run()?;
    let attach = args.bool_or("attach", args.bool("stdin"));
    let wrong = match () {
        _ if args.bool("tty") && !args.bool("stdin") => "-i/--stdin is required for containers with -t/--tty=true",
        _ if args.bool("rm") && !attach => "--rm should only be used for attached containers",
        _ if attach && dry_run != DryRun::No => {
            "--dry-run=[server|client] can't be used with attached containers options (--attach, --stdin, or --tty)"
        }
        _ => "",
    };
    if !wrong.is_empty() {
        return Err(Failure::message(wrong).into());
    }
    let mut words = rest.to_vec();
    words.extend(args.after_dash.clone().unwrap_or_default());
    let container = container(args, name, image, words)?;
    let mut metadata = json!({"labels": labels(args, name)?, "name": name});
    if session.globals.namespace.is_some() {
        metadata["namespace"] = session.globals.namespace().into();
    }
    if args.has("annotations") {
        metadata["annotations"] = Value::Object(pairs(&args.list("annotations"))?);
    }
    let spec = json!({"containers": [container], "dnsPolicy": "ClusterFirst", "restartPolicy": restart});
    let pod = json!({"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": spec, "status": {}});
    let pod = overridden(args, pod)?;
    let namespace = session.globals.namespace().to_string();
    let port = args.text("port");
    if args.bool("expose") && port.is_empty() {
        return Err(args.usage("--port must be set when exposing a service").into());
    }
    let labels = pod["metadata"]["labels"].clone();
    let created = post(session, args, &namespace, pod, dry_run)?;
    if args.bool("expose") {
        let service = expose::service_of_run(args, name, port, &labels)?;
        expose::post(session, args, service, dry_run, "created", "kubectl-run")?;
        if args.text("output") == "yaml" {
            // The printer adds a second separator.
            session.print_line("---");
        }
    }
    if attach {
        return attach::to_new_pod(session, args, &created);
    }
    writing::print_result(session, args, &Resource::PODS, &created, "created", dry_run)
}

fn post(session: &mut Session, args: &Args, namespace: &str, pod: Value, dry_run: DryRun) -> Step<Value> {
    if dry_run.is_local() {
        return Ok(pod);
    }
    let pod = if args.bool("save-config") { super::applied::with_last_applied(&pod) } else { pod };
    let created = session.call(super::ApiCall {
        body: Some(pod),
        dry_run: dry_run == DryRun::Server,
        field_manager: Some(args.text_or("field-manager", "kubectl-run").into()),
        ..Resource::PODS.call(super::ApiVerb::Create, Some(namespace))
    })?;
    Ok(created.clone())
}

fn container(args: &Args, name: &str, image: &str, words: Vec<String>) -> Result<Value, Failure> {
    let mut container = json!({"image": image, "name": name, "resources": {}});
    if let Some(policy) = args.given("image-pull-policy") {
        if !matches!(policy.as_str(), "Always" | "IfNotPresent" | "Never") {
            return Err(args.usage(format!("invalid image pull policy: {policy}")));
        }
        container["imagePullPolicy"] = policy.into();
    }
    if let Some(port) = args.given("port") {
        let number = go::strconv::atoi(&port).map_err(Failure::message)?;
        container["ports"] = json!([{"containerPort": number}]);
    }
    if args.bool("stdin") {
        container["stdin"] = true.into();
        if !args.bool("leave-stdin-open") {
            container["stdinOnce"] = true.into();
        }
    }
    if args.bool("tty") {
        container["tty"] = true.into();
    }
    if args.bool("privileged") {
        container["securityContext"] = json!({"privileged": true});
    }
    let mut env = Vec::new();
    for variable in args.list("env") {
        let Some((key, value)) = variable.split_once('=').filter(|(key, _)| !key.is_empty()) else {
            return Err(Failure::message(format!("invalid env: {variable}")));
        };
        env.push(if value.is_empty() { json!({"name": key}) } else { json!({"name": key, "value": value}) });
    }
    if !env.is_empty() {
        container["env"] = Value::Array(env);
    }
    if !words.is_empty() {
        container[if args.bool("command") { "command" } else { "args" }] = json!(words);
    }
    Ok(container)
}

fn labels(args: &Args, name: &str) -> Result<Value, Failure> {
    match args.given("labels") {
        None => Ok(json!({"run": name})),
        Some(labels) => Ok(Value::Object(pairs(&labels.split(',').map(str::to_string).collect::<Vec<_>>())?)),
    }
}

fn pairs(texts: &[String]) -> Result<Map<String, Value>, Failure> {
    let mut map = Map::new();
    for text in texts {
        let Some((key, value)) = text.split_once('=') else {
            return Err(Failure::message(format!("unexpected label spec: {text}")));
        };
        if key.is_empty() {
            return Err(Failure::message("unexpected empty label key"));
        }
        map.insert(key.into(), value.into());
    }
    Ok(map)
}

/// Applies --overrides as a JSON merge patch or a strategic merge patch.
fn overridden(args: &Args, mut pod: Value) -> Result<Value, Failure> {
    let Some(text) = args.given("overrides") else { return Ok(pod) };
    let overrides: Value =
        serde_json::from_str(&text).map_err(|why| Failure::message(format!("invalid --overrides: {why}")))?;
    match args.text_or("override-type", "merge") {
        "merge" => {
            patch::merge_json(&mut pod, &overrides);
            Ok(pod)
        }
        other => Err(Failure::not_simulated(format!("--override-type={other} is not simulated; use merge"))),
    }
}
