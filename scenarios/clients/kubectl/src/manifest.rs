//! Reads the manifests given with `-f` and makes kubectl's own checks.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/cli-runtime/pkg/resource/{visitor,mapper}.go (`StreamVisitor`,
//! `infoForData`, `RequireNamespace`), staging/src/k8s.io/kubectl/pkg/validation/schema.go.
//! Left out, not visible in a run: schema validation on the client (kubectl leaves it to a server that validates
//! fields).

use api::json::{pairs, text};
use api::resources::Resource;
use api::{yaml, yaml_out};
use objects::selector::Selector;
use serde_json::{Value, json};

use super::errors::Failure;
use super::flags::Args;
use super::info::Info;
use super::replay::{Session, Step};
use super::{kustomize, paths};

#[derive(Debug, Default)]
pub(crate) struct Manifests {
    /// In the order of the manifests.
    pub infos: Vec<Info>,
    /// Errors in the other documents.
    pub failures: Vec<Failure>,
    decoding: Decoding,
}

/// How a verb's builder reads a document.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
enum Decoding {
    Validated,
    #[default]
    Unvalidated,
    /// Into a built-in type, without the server's types and so without a default namespace.
    Local,
}

/// Reads all files of `--filename`, or builds the folder of `--kustomize`.
pub(crate) fn read(session: &mut Session, args: &Args) -> Step<Manifests> {
    let verb = args.command.trim_start_matches("kubectl ");
    let decoding = match verb {
        "apply" | "create" | "replace" if !matches!(args.text("validate"), "ignore" | "false") => Decoding::Validated,
        "auth reconcile" => Decoding::Local,
        _ => Decoding::Unvalidated,
    };
    let mut found = read_all(session, args, decoding)?;
    if let ("apply" | "create" | "delete" | "diff", Some(text)) = (verb, args.given("selector")) {
        let invalid = |why| Failure::message(format!("the provided selector {text:?} is not valid: {why}"));
        let selector = text.parse::<Selector>().map_err(invalid)?;
        found.infos.retain(|info| {
            let labels = pairs(&info.object, "/metadata/labels");
            selector.matches(&labels.into_iter().map(|(key, value)| (key.into(), value.into())).collect())
        });
    }
    Ok(found)
}

fn read_all(session: &mut Session, args: &Args, decoding: Decoding) -> Step<Manifests> {
    let mut found = Manifests { decoding, ..Manifests::default() };
    let recursive = args.bool("recursive");
    if let Some(folder) = args.given("kustomize") {
        if args.has("filename") {
            return Err(Failure::message("only one of -f or -k can be specified").into());
        }
        if recursive {
            return Err(Failure::message("the -k flag can't be used with -f or -R").into());
        }
        for object in kustomize::build(session, &folder)? {
            read_document(session, &folder, object, &mut found)?;
        }
        return Ok(found);
    }
    for path in args.list("filename") {
        if path == "-" || path == "/dev/stdin" {
            let content = session.process().stdin.clone().unwrap_or_default();
            read_one(session, if path == "-" { "STDIN" } else { &path }, &content, &mut found);
            continue;
        }
        if path.contains("://") {
            let Some(text) = session.files.fetch(&path) else {
                let why = format!("\"{path}\": reading manifests from URLs is not simulated");
                return Err(Failure::not_simulated(why).into());
            };
            match text {
                Ok(content) => read_one(session, &path, &content, &mut found),
                Err(why) => return Err(Failure::message(format!("\"{path}\": {why}")).into()),
            }
            continue;
        }
        for path in paths::manifests(session.files, &path, recursive)? {
            match session.files.read(&path) {
                Ok(content) => read_one(session, &path, &content, &mut found),
                Err(why) if why == crate::MISSING => {
                    return Err(Failure::message(format!("the path \"{path}\" does not exist")).into());
                }
                Err(why) => return Err(Failure::message(format!("error reading {path}: {why}")).into()),
            }
        }
    }
    Ok(found)
}

/// Whether the command names manifests.
pub(crate) fn are_given(args: &Args) -> bool {
    args.has("filename") || args.has("kustomize")
}

/// Reads the documents of a file up to the first that is invalid.
fn read_one(session: &Session, source: &str, content: &str, found: &mut Manifests) {
    let (documents, error) = yaml::stream(content);
    for document in documents {
        if let Err(failure) = read_document(session, source, document, found) {
            return found.failures.push(failure);
        }
    }
    if let Some(why) = error {
        found.failures.push(Failure::message(format!("error parsing {source}: {why}")));
    }
}

fn read_document(session: &Session, source: &str, document: Value, found: &mut Manifests) -> Result<(), Failure> {
    if found.decoding == Decoding::Validated || !document.is_object() {
        validate(source, &document)?;
    }
    for object in flattened(session, document) {
        match info(session, source, object, found.decoding) {
            Ok(info) => found.infos.push(info),
            Err(failure) => found.failures.push(failure),
        }
    }
    Ok(())
}

/// The items of a List or of a list of one kind, such as a ConfigMapList; other objects as they are.
fn flattened(session: &Session, mut document: Value) -> Vec<Value> {
    let version = text(&document, "/apiVersion").to_string();
    let kind = text(&document, "/kind").to_string();
    let Some(item_kind) = kind.strip_suffix("List").filter(|_| document.get("items").is_some()) else {
        return vec![document];
    };
    let is_known = || Resource::of_manifest_among(&version, item_kind, &session.discovered).is_some();
    if !item_kind.is_empty() && !is_known() {
        return vec![document];
    }
    let item = |mut item: Value| {
        if text(&item, "/kind").is_empty() && text(&item, "/apiVersion").is_empty() && item.is_object() {
            item["kind"] = item_kind.into();
            item["apiVersion"] = version.as_str().into();
        }
        flattened(session, item)
    };
    let Value::Array(items) = document["items"].take() else { return Vec::new() };
    items.into_iter().flat_map(item).collect()
}

fn validate(source: &str, document: &Value) -> Result<(), Failure> {
    let what = if !document.is_object() {
        "invalid object to validate"
    } else {
        match (text(document, "/apiVersion").is_empty(), text(document, "/kind").is_empty()) {
            (true, true) => "[apiVersion not set, kind not set]",
            (true, false) => "apiVersion not set",
            (false, true) => "kind not set",
            (false, false) => return Ok(()),
        }
    };
    Err(Failure::message(format!(
        "error validating \"{source}\": error validating data: {what}; if you choose to ignore these errors, turn \
         validation off with --validate=false"
    )))
}

/// The error of a command that needs a built-in type.
pub(crate) fn describe_unregistered(kind: &str, api_version: &str) -> String {
    format!("no kind {kind:?} is registered for version {api_version:?} in scheme \"pkg/scheme/scheme.go:28\"")
}

fn info(session: &Session, source: &str, mut object: Value, decoding: Decoding) -> Result<Info, Failure> {
    let api_version = text(&object, "/apiVersion");
    let kind = text(&object, "/kind");
    let undecodable = |why: String| Failure::message(format!("unable to decode \"{source}\": {why}"));
    let is_local = decoding == Decoding::Local;
    if kind.is_empty() || is_local && api_version.is_empty() {
        let field = if kind.is_empty() { "Kind" } else { "apiVersion" };
        return Err(undecodable(format!("Object '{field}' is missing in '{}'", yaml_out::compact(&object))));
    }
    if is_local && Resource::of_manifest(api_version, kind).is_none_or(|resource| resource.kind != kind) {
        return Err(undecodable(describe_unregistered(kind, api_version)));
    }
    if api_version.is_empty() && Resource::of_manifest("v1", kind).is_some() {
        // Upstream finds the kind in the core group, and then asks for a path without a version.
        let message = "the server could not find the requested resource";
        return Err(Failure::Status(json!({"reason": "NotFound", "message": message})));
    }
    let Some(resource) = Resource::of_manifest_among(api_version, kind, &session.discovered) else {
        let message = format!(
            "resource mapping not found for name: \"{}\" namespace: \"{}\" from \"{source}\": no matches for kind \
             \"{kind}\" in version \"{api_version}\"\nensure CRDs are installed first",
            text(&object, "/metadata/name"),
            text(&object, "/metadata/namespace"),
        );
        return Err(Failure::UnknownKind { api_version: api_version.to_owned(), kind: kind.to_owned(), message });
    };
    check_metadata(&object).map_err(undecodable)?;
    let given = text(&object, "/metadata/namespace").to_string();
    let has_namespace = if is_local { !given.is_empty() } else { resource.namespaced };
    if has_namespace {
        let wanted = session.globals.namespace();
        if given.is_empty() {
            if !object["metadata"].is_object() {
                object["metadata"] = Value::Object(Default::default());
            }
            object["metadata"]["namespace"] = wanted.into();
        } else if given != wanted && session.globals.namespace.is_some() {
            return Err(Failure::message(format!(
                "the namespace from the provided object \"{given}\" does not match the namespace \"{wanted}\". You \
                 must pass '--namespace={given}' to perform this operation."
            )));
        }
    } else if let Some(metadata) = object.get_mut("metadata").and_then(Value::as_object_mut) {
        metadata.remove("namespace");
    }
    Ok(Info::of(resource, object, source))
}

/// kubectl itself requires names, labels and annotations to have the right JSON types.
fn check_metadata(object: &Value) -> Result<(), String> {
    let Some(metadata) = object.get("metadata").filter(|m| !m.is_null()) else { return Ok(()) };
    let wrong = |value: &Value, field: &str, go_type: &str| {
        let found = match value {
            Value::Bool(_) => "bool",
            Value::Number(_) => "number",
            Value::String(_) => "string",
            Value::Array(_) => "array",
            Value::Object(_) => "object",
            Value::Null => "null",
        };
        format!("json: cannot unmarshal {found} into Go struct field ObjectMeta.metadata.{field} of type {go_type}")
    };
    for field in ["name", "generateName", "namespace"] {
        if let Some(value) = metadata.get(field)
            && !value.is_string()
            && !value.is_null()
        {
            return Err(wrong(value, field, "string"));
        }
    }
    for field in ["labels", "annotations"] {
        match metadata.get(field) {
            None | Some(Value::Null) => {}
            Some(Value::Object(map)) => {
                if let Some(value) = map.values().find(|v| !v.is_string() && !v.is_null()) {
                    return Err(wrong(value, field, "string"));
                }
            }
            Some(value) => return Err(wrong(value, field, "map[string]string")),
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use crate::testing::fake_server::{FakeServer, Printed};

    fn printed(stdout: &str) -> Printed {
        Printed { stdout: stdout.into(), stderr: String::new(), exit_code: 0 }
    }

    #[test]
    fn a_list_of_one_kind_stands_for_its_items() {
        let list = "apiVersion: v1
kind: ConfigMapList
items:
- {apiVersion: v1, kind: ConfigMap, metadata: {name: complete}}
- {metadata: {name: bare}}
";
        let answer = FakeServer::default().kubectl_with("apply -f -", Some(list));
        assert_eq!(answer, printed("configmap/complete created\nconfigmap/bare created\n"));
    }

    #[test]
    fn objects_before_an_unreadable_document_are_applied() {
        let text = "{apiVersion: v1, kind: ConfigMap, metadata: {name: a}}\n---\nkind: ConfigMap\n data: {}\n";
        let answer = FakeServer::default().kubectl_with("apply -f -", Some(text));
        assert_eq!((answer.stdout.as_str(), answer.exit_code), ("configmap/a created\n", 1));
        assert!(answer.stderr.starts_with("error: error parsing STDIN: "), "{}", answer.stderr);
    }

    #[test]
    fn only_recursive_commands_read_the_folders_below() {
        let mut server = FakeServer::default();
        for (path, name) in [("app/a.yaml", "a"), ("app/more/b.yaml", "b")] {
            let text = format!("{{apiVersion: v1, kind: ConfigMap, metadata: {{name: {name}}}}}");
            server.files.insert(path.into(), text);
        }
        assert_eq!(server.kubectl("apply -f app"), printed("configmap/a created\n"));
        assert_eq!(server.kubectl("apply -R -f app"), printed("configmap/a unchanged\nconfigmap/b created\n"));
    }
}
