//! The containers and pods that `kubectl debug` makes.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/kubectl/pkg/cmd/debug/debug.go (generateDebugContainer,
//! generateNodeDebugPod, generatePodCopyWithDebugContainer).

use api::json::name;
use objects::patch::{self, PatchType};
use serde_json::{Map, Value, json};

use super::super::errors::Failure;
use super::super::podcmd;
use super::super::replay::Session;
use super::options::Options;
use super::profiles::Style;

/// A pod with an additional ephemeral container, and the container's name.
pub(super) fn ephemeral_container(
    session: &mut Session,
    options: &Options,
    pod: &Value,
) -> Result<(Value, String), Failure> {
    let name = container_name(session, options, pod);
    let mut container = new_container(options, &name);
    if !options.target.is_empty() {
        container["targetContainerName"] = options.target.clone().into();
    }
    let mut changed = pod.clone();
    push(&mut changed["spec"]["ephemeralContainers"], container);
    options.profile.apply(&options.keep, &mut changed, &name, Style::Ephemeral);
    customize(options, &mut changed, "ephemeralContainers", &name)?;
    Ok((changed, name))
}

/// A pod on a node, and the name of its container.
pub(super) fn node_pod(session: &mut Session, options: &Options, node: &Value) -> Result<(Value, String), Failure> {
    let container = if options.container.is_empty() { "debugger" } else { &options.container };
    let pod = format!("node-debugger-{}-{}", name(node), session.suffix());
    if !options.quiet {
        let text = format!("Creating debugging pod {pod} with container {container} on node {}.", name(node));
        session.print_line(&text);
    }
    let mut pod = json!({
        "apiVersion": "v1", "kind": "Pod",
        "metadata": {"name": pod, "labels": {"app.kubernetes.io/managed-by": "kubectl-debug"}},
        "spec": {
            "containers": [new_container(options, container)], "nodeName": name(node), "restartPolicy": "Never",
            "tolerations": [{"operator": "Exists"}],
        },
    });
    options.profile.apply(&options.keep, &mut pod, container, Style::Node);
    customize(options, &mut pod, "containers", container)?;
    Ok((pod, container.to_owned()))
}

/// A copy of a pod with a container added or changed, and that container's name; empty if only images are new.
pub(super) fn copy(session: &mut Session, options: &Options, pod: &Value) -> Result<(Value, String), Failure> {
    let mut metadata = Map::new();
    metadata.insert("name".into(), options.copy_to.clone().into());
    for field in ["namespace", "annotations", "labels"] {
        metadata.extend(pod["metadata"].get(field).map(|value| (field.to_owned(), value.clone())));
    }
    let mut copy = json!({"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": pod["spec"]});
    let spec = fields(&mut copy["spec"]);
    spec.remove("ephemeralContainers");
    if let Some(share) = options.share_processes {
        spec.insert("shareProcessNamespace".into(), share.into());
    }
    if !options.same_node {
        spec.remove("nodeName");
    }
    for container in copy["spec"]["containers"].as_array_mut().into_iter().flatten() {
        let image = options.images.get(name_of(container)).or_else(|| options.images.get("*"));
        if let Some(image) = image.filter(|image| !image.is_empty()) {
            container["image"] = image.clone().into();
        }
    }
    let mut name = options.container.clone();
    if podcmd::find(&copy, &name).is_none() {
        if options.image.is_empty() {
            if !options.images.is_empty() {
                return Ok((copy, String::new()));
            }
            return Err(Failure::message("you must specify image when creating new container"));
        }
        name = container_name(session, options, &copy);
        push(&mut copy["spec"]["containers"], json!({"name": name, "terminationMessagePolicy": "File"}));
    }
    visit(&mut copy, &name, |container| change(options, container));
    options.profile.apply(&options.keep, &mut copy, &name, Style::Copy);
    customize(options, &mut copy, "containers", &name)?;
    Ok((copy, name))
}

/// Sets what the flags say in a container of a copy.
fn change(options: &Options, container: &mut Value) {
    if !options.command.is_empty() {
        if options.arguments_only {
            container["args"] = json!(options.command);
        } else {
            container["command"] = json!(options.command);
            fields(container).remove("args");
        }
    }
    if !options.env.is_empty() {
        container["env"] = json!(options.env);
    }
    for (field, value) in [("image", &options.image), ("imagePullPolicy", &options.pull_policy)] {
        if !value.is_empty() {
            container[field] = value.clone().into();
        }
    }
    for (field, value) in [("stdin", options.stdin), ("tty", options.tty)] {
        match value {
            true => container[field] = true.into(),
            false => drop(fields(container).remove(field)),
        }
    }
}

fn new_container(options: &Options, name: &str) -> Value {
    let mut container = json!({"name": name, "resources": {}, "terminationMessagePolicy": "File"});
    change(options, &mut container);
    container
}

/// The name that is given, or a new one.
fn container_name(session: &mut Session, options: &Options, pod: &Value) -> String {
    if !options.container.is_empty() {
        return options.container.clone();
    }
    let mut name = format!("debugger-{}", session.suffix());
    while podcmd::find(pod, &name).is_some() {
        name = format!("debugger-{}", session.suffix());
    }
    if !options.quiet {
        session.print_line(&format!("Defaulting debug container name to {name}."));
    }
    name
}

/// Adds the fields of `--custom` to a container.
fn customize(options: &Options, pod: &mut Value, list: &str, name: &str) -> Result<(), Failure> {
    let Some(custom) = &options.custom else { return Ok(()) };
    let mut custom = custom.clone();
    custom["name"] = name.into();
    let change = json!({"spec": {list: [custom]}});
    let changed = patch::apply("pods", PatchType::StrategicMerge, pod, &change);
    *pod = changed
        .map_err(|why| Failure::message(format!("error creating three way patch to add debug container: {why}")))?;
    Ok(())
}

/// Changes the container with this name, in whatever list it is.
pub(super) fn visit(pod: &mut Value, name: &str, change: impl FnOnce(&mut Value)) {
    let Some((list, _)) = podcmd::find(pod, name) else { return };
    let containers = pod["spec"][list].as_array_mut().into_iter().flatten();
    if let Some(container) = containers.into_iter().find(|container| name_of(container) == name) {
        change(container);
    }
}

fn name_of(container: &Value) -> &str {
    container["name"].as_str().unwrap_or_default()
}

/// Adds to a list, which is created if need be.
pub(super) fn push(list: &mut Value, value: Value) {
    match list {
        Value::Array(items) => items.push(value),
        other => *other = json!([value]),
    }
}

/// The fields of an object, which is created if need be.
pub(super) fn fields(value: &mut Value) -> &mut Map<String, Value> {
    if !value.is_object() {
        *value = json!({});
    }
    value.as_object_mut().expect("it is an object by now")
}
