//! `kubectl debug`: an ephemeral container in a running pod, a changed copy of a pod, or a pod on a node.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/kubectl/pkg/cmd/debug/debug.go.
//! Left out, in the limits as "`debug -f` takes": a pod's spec in a file.

mod generate;
mod options;
mod profiles;

use api::json::{list, name, namespace, text};
use api::resources::Resource;
use serde_json::{Value, json};

use super::builder;
use super::errors::Failure;
use super::flags::{Args, Flag, Takes};
use super::info::Info;
use super::replay::{Session, Step, WatchStep};
use super::{ApiCall, ApiVerb, PatchType, attach, patch};
use options::Options;

pub(crate) const FLAGS: &[Flag] = &[
    ("filename", 'f', Takes::List),
    ("arguments-only", ' ', Takes::Bool),
    ("attach", ' ', Takes::Bool),
    ("container", 'c', Takes::Text),
    ("copy-to", ' ', Takes::Text),
    ("replace", ' ', Takes::Bool),
    ("env", ' ', Takes::List),
    ("image", ' ', Takes::Text),
    ("keep-labels", ' ', Takes::Bool),
    ("keep-annotations", ' ', Takes::Bool),
    ("keep-liveness", ' ', Takes::Bool),
    ("keep-readiness", ' ', Takes::Bool),
    ("keep-startup", ' ', Takes::Bool),
    ("keep-init-containers", ' ', Takes::Bool),
    ("set-image", ' ', Takes::List),
    ("image-pull-policy", ' ', Takes::Text),
    ("stdin", 'i', Takes::Bool),
    ("quiet", 'q', Takes::Bool),
    ("same-node", ' ', Takes::Bool),
    ("share-processes", ' ', Takes::Bool),
    ("target", ' ', Takes::Text),
    ("tty", 't', Takes::Bool),
    ("profile", ' ', Takes::Text),
    ("custom", ' ', Takes::Text),
];

pub(crate) fn debug(session: &mut Session, args: &Args) -> Step<()> {
    let options = Options::read(session, args)?;
    options.check(session, args)?;
    let words: Vec<String> =
        args.words.iter().map(|word| if word.contains('/') { word.clone() } else { format!("pods/{word}") }).collect();
    let (infos, failures) = builder::infos(session, args, &words)?;
    for info in &infos {
        let (pod, container) = match info.resource.plural {
            "nodes" => on_node(session, &options, &info.object)?,
            "pods" if options.copy_to.is_empty() => beside(session, &options, info)?,
            "pods" => in_copy(session, &options, info)?,
            _ => {
                let kind = format!("{}, Kind={}", info.resource.api_version(), info.resource.kind);
                return Err(Failure::message(format!("{} not supported by debug", go::strconv::quote(&kind))).into());
            }
        };
        if options.attach && !container.is_empty() {
            attach_to(session, args, &pod, &container)?;
        }
    }
    Ok(Failure::collect(failures)?)
}

/// Adds an ephemeral container to a pod. All three return the pod and the name of the container to attach to.
fn beside(session: &mut Session, options: &Options, info: &Info) -> Step<(Value, String)> {
    let (changed, container) = generate::ephemeral_container(session, options, &info.object)?;
    warn_of_user(session, &changed, &container);
    let pod = session.call(ApiCall {
        subresource: Some("ephemeralcontainers".into()),
        body: Some(patch::two_way("Pod", &info.object, &changed)),
        ..info.call(ApiVerb::Patch(PatchType::StrategicMerge))
    })?;
    Ok((pod.clone(), container))
}

/// Creates a copy of a pod with a container added or changed.
fn in_copy(session: &mut Session, options: &Options, info: &Info) -> Step<(Value, String)> {
    let (copy, container) = generate::copy(session, options, &info.object)?;
    warn_of_user(session, &copy, &container);
    let created = create(session, copy, namespace(&info.object))?;
    if options.replace {
        session.call(ApiCall { body: Some(json!({"gracePeriodSeconds": 0})), ..info.call(ApiVerb::Delete) })?;
    }
    Ok((created, container))
}

/// Creates a pod in the namespaces of a node, with the node's files in `/host`.
fn on_node(session: &mut Session, options: &Options, node: &Value) -> Step<(Value, String)> {
    let (pod, container) = generate::node_pod(session, options, node)?;
    let namespace = session.globals.namespace().to_owned();
    Ok((create(session, pod, &namespace)?, container))
}

fn create(session: &mut Session, pod: Value, namespace: &str) -> Step<Value> {
    let call = Resource::PODS.call(ApiVerb::Create, Some(namespace));
    Ok(session.call(ApiCall { body: Some(pod), ..call })?.clone())
}

/// Capabilities that a profile grants have no effect for another user than root. Upstream: displayWarning.
fn warn_of_user(session: &mut Session, pod: &Value, container: &str) {
    let spec = super::podcmd::find(pod, container).map_or(&Value::Null, |(_, spec)| &spec["securityContext"]);
    let user = |context: &Value| context["runAsUser"].as_i64();
    let granted = spec["privileged"] == true || !list(spec, "/capabilities/add").is_empty();
    if user(&pod["spec"]["securityContext"]).unwrap_or(0) != 0 && user(spec) != Some(0) && granted {
        session.warn(
            "Non-root user is configured for the entire target Pod, and some capabilities granted by debug profile may \
             not work. Please consider using \"--custom\" with a custom profile that specifies \
             \"securityContext.runAsUser: 0\".",
        );
    }
}

/// Waits until the container runs, and attaches to it.
fn attach_to(session: &mut Session, args: &Args, pod: &Value, container: &str) -> Step<()> {
    let pod = wait_for_container(session, args, pod, container)?;
    let ended = status(&pod, container).is_some_and(|status| status["state"].get("terminated").is_some());
    match ended {
        true => attach::print_log(session, &pod, container),
        false => attach::to_container(session, args, &pod, container),
    }
}

/// The pod once the container runs or has ended.
fn wait_for_container(session: &mut Session, args: &Args, pod: &Value, container: &str) -> Step<Value> {
    loop {
        let stream = session.watch(ApiCall {
            field_selector: Some(format!("metadata.name={}", name(pod))),
            send_initial_events: true,
            ..Resource::PODS.call(ApiVerb::Watch, Some(namespace(pod)))
        })?;
        while let WatchStep::Event { kind, object } = session.next_event(stream, None)? {
            if kind == "DELETED" {
                let gone = json!({"reason": "NotFound", "message": "pods \"\" not found"});
                return Err(Failure::Status(gone).into());
            }
            let state = status(object, container).map_or(&Value::Null, |status| &status["state"]);
            if state.get("running").is_some() || state.get("terminated").is_some() {
                session.unwatch(stream);
                return Ok(object.clone());
            }
            let why = text(state, "/waiting/message");
            if !args.bool("quiet") && !why.is_empty() {
                session.warn(&format!("container {container}: {why}"));
            }
        }
        session.unwatch(stream);
    }
}

fn status<'a>(pod: &'a Value, container: &str) -> Option<&'a Value> {
    let lists = ["initContainerStatuses", "containerStatuses", "ephemeralContainerStatuses"];
    let mut all = lists.iter().flat_map(|list| pod["status"][*list].as_array().into_iter().flatten());
    all.find(|status| text(status, "/name") == container)
}

#[cfg(test)]
mod tests;
