//! The containers of a pod by name, and the one that a command uses if none is named.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/kubectl/pkg/cmd/util/podcmd/podcmd.go.

use api::json::{list, name, text};
use serde_json::Value;

use super::errors::Failure;

/// The lists of containers in a pod's spec, in the order in which a name is looked for.
pub(crate) const LISTS: [&str; 3] = ["containers", "initContainers", "ephemeralContainers"];

/// Annotation with the container that commands use.
const DEFAULT: &str = "/metadata/annotations/kubectl.kubernetes.io~1default-container";

/// A container with the list in which it is.
pub(crate) fn find<'a>(pod: &'a Value, wanted: &str) -> Option<(&'static str, &'a Value)> {
    LISTS.into_iter().find_map(|kind| {
        let found = list(pod, &format!("/spec/{kind}")).iter().find(|it| text(it, "/name") == wanted)?;
        Some((kind, found))
    })
}

/// All containers in kubectl's notation: `app, debugger (ephem), setup (init)`.
pub(crate) fn all_names(pod: &Value) -> String {
    let of = |kind: &str, mark: &str| -> Vec<String> {
        let containers = list(pod, &format!("/spec/{kind}")).iter();
        containers.map(|container| format!("{}{mark}", text(container, "/name"))).collect()
    };
    [of("containers", ""), of("ephemeralContainers", " (ephem)"), of("initContainers", " (init)")].concat().join(", ")
}

/// The container that the pod's annotation names.
pub(crate) fn annotated(pod: &Value) -> Option<&str> {
    Some(text(pod, DEFAULT)).filter(|name| !name.is_empty())
}

/// The first container, and what kubectl says about the choice if there are others.
pub(crate) fn first(pod: &Value) -> (String, Option<String>) {
    let first = list(pod, "/spec/containers").first().map_or("", |container| text(container, "/name")).to_owned();
    let all: usize = LISTS.iter().map(|kind| list(pod, &format!("/spec/{kind}")).len()).sum();
    let notice = (all > 1).then(|| format!("Defaulted container \"{first}\" out of: {}", all_names(pod)));
    (first, notice)
}

/// The container that is named, by the command or an annotation, or else the first one.
pub(crate) fn choose(pod: &Value, wanted: Option<&str>) -> Result<(String, Option<String>), Failure> {
    match wanted.filter(|name| !name.is_empty()).or_else(|| annotated(pod)) {
        Some(wanted) if find(pod, wanted).is_some() => Ok((wanted.to_owned(), None)),
        Some(wanted) => Err(invalid(pod, wanted)),
        None => Ok(first(pod)),
    }
}

pub(crate) fn invalid(pod: &Value, wanted: &str) -> Failure {
    Failure::message(format!("container {wanted} is not valid for pod {} out of: {}", name(pod), all_names(pod)))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn the_first_container_is_used_unless_another_is_named() {
        let mut pod = json!({"metadata": {"name": "web"}, "spec": {
            "containers": [{"name": "app"}, {"name": "log"}], "initContainers": [{"name": "setup"}],
            "ephemeralContainers": [{"name": "debugger"}]}});
        let all = "app, log, debugger (ephem), setup (init)";
        let notice = format!("Defaulted container \"app\" out of: {all}");
        assert_eq!(choose(&pod, None), Ok(("app".into(), Some(notice))));
        assert_eq!(choose(&pod, Some("debugger")), Ok(("debugger".into(), None)));
        let why = choose(&pod, Some("db")).expect_err("there is none").text();
        assert_eq!(why, format!("container db is not valid for pod web out of: {all}"));
        pod["metadata"]["annotations"] = json!({"kubectl.kubernetes.io/default-container": "log"});
        assert_eq!(choose(&pod, None), Ok(("log".into(), None)));
    }
}
