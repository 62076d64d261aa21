//! The user's Job manifest, into which each row of a file is filled.

use diagnostics::Diagnostic;
use inputs::files::Folder;
use serde_json::Value;
use wavetank_engine::apiserver::{defaulting, validation};
use wavetank_engine::objects::Kind;
use wavetank_engine::objects::decode::decode;

/// Stands for the row's group in any value. It has the form of a variable in a container's command.
const GROUP_VARIABLE: &str = "$(group)";

/// What the rows decide. Paths are JSON pointers, and each includes the fields below it.
const SET_BY_ROWS: [&str; 10] = [
    "/spec/completions",
    "/spec/parallelism",
    "/spec/template/spec/containers/0/args",
    "/spec/template/spec/containers/0/command",
    "/spec/template/spec/containers/0/resources",
    "/spec/template/spec/preemptionPolicy",
    "/spec/template/spec/priority",
    "/spec/template/spec/priorityClassName",
    "/spec/template/spec/resourceClaims",
    "/spec/template/spec/resources",
];

/// The fields that have the same effect if only the scheduler runs. Affinities between pods are not among them, because
/// they may select by labels that only the API server adds.
const WITH_SCHEDULER_ALONE: [&str; 13] = [
    "/apiVersion",
    "/kind",
    "/metadata/annotations",
    "/metadata/labels",
    "/metadata/namespace",
    "/spec/template/metadata/annotations",
    "/spec/template/metadata/labels",
    "/spec/template/spec/affinity/nodeAffinity",
    "/spec/template/spec/containers/0/image",
    "/spec/template/spec/containers/0/name",
    "/spec/template/spec/nodeSelector",
    "/spec/template/spec/restartPolicy",
    "/spec/template/spec/tolerations",
];

#[derive(Debug)]
pub(super) struct Template(Value);

impl Template {
    /// `source` is the name of a file, YAML, or the manifest itself.
    pub fn read(source: &Value, folder: &Folder, only_scheduler: bool) -> Result<Self, Diagnostic> {
        let documents = match source.as_str() {
            None => Ok(vec![source.clone()]),
            Some(yaml) if yaml.contains(['\n', '{']) => api::yaml::documents(yaml),
            Some(file) => folder.read_manifest(file).and_then(|yaml| api::yaml::documents(&yaml)),
        };
        let mut documents = documents.map_err(|why| format!("cannot read the template: {why}"))?;
        if !matches!(&documents[..], [job] if job["kind"] == "Job" && job["apiVersion"] == "batch/v1") {
            let message = "the template must be one manifest with `apiVersion: batch/v1` and `kind: Job`";
            return Err(Diagnostic::new(message));
        }

        let mut job = documents.remove(0);
        if let Some(metadata) = job["metadata"].as_object_mut() {
            metadata.retain(|key, _| key != "name" && key != "generateName");
        }
        // Many manifests spell this default out. It must not override the key `suspend`.
        if let Some(spec) = job["spec"].as_object_mut() {
            spec.retain(|key, value| key != "suspend" || *value != false);
        }
        check_fields(&job, "", only_scheduler)?;
        Ok(Template(job))
    }

    /// The template for a group, with the fields of `own` wherever it has none.
    pub fn fill(&self, group: &str, own: Value) -> Value {
        let mut job = self.0.clone();
        insert_group(&mut job, group);
        add_missing(&mut job, own);
        job
    }

    pub fn find_namespace(&self, group: &str) -> Option<String> {
        Some(self.0["metadata"]["namespace"].as_str()?.replace(GROUP_VARIABLE, group))
    }
}

/// Applies the API server's validation, so that both simulations refuse the same Jobs before any time passes.
pub(super) fn validate_job(job: &Value) -> Result<(), Diagnostic> {
    let mut decoded = decode(Kind::Job, job).map_err(Diagnostic::new)?;
    if let Some(problem) = decoded.problems.first() {
        return Err(Diagnostic::new(problem));
    }
    decoded.object.metadata_mut().uid = Some("0".to_owned());
    defaulting::apply(&mut decoded.object);
    defaulting::prepare_for_create(&mut decoded.object);
    validation::create(&decoded.object, None).first().map_or(Ok(()), |error| Err(Diagnostic::new(error)))
}

/// Refuses each value that would have no effect. Empty ones, which `kubectl create --dry-run` writes, do not count.
fn check_fields(value: &Value, path: &str, only_scheduler: bool) -> Result<(), Diagnostic> {
    match value {
        Value::Null => {}
        Value::Object(fields) => {
            for (key, field) in fields {
                check_fields(field, &format!("{path}/{key}"), only_scheduler)?;
            }
        }
        Value::Array(items) => {
            for (place, item) in items.iter().enumerate() {
                check_fields(item, &format!("{path}/{place}"), only_scheduler)?;
            }
        }
        _ => check_path(path, only_scheduler)?,
    }
    Ok(())
}

fn check_path(path: &str, only_scheduler: bool) -> Result<(), Diagnostic> {
    let contains = |outer: &&str| path.strip_prefix(outer).is_some_and(|rest| rest.is_empty() || rest.starts_with('/'));
    let name_field = |path: &str| path[1..].replace("/0", "[0]").replace('/', ".");
    let own_key = path.find("/wavetank.dev/").map(|start| path[start + 1..].to_owned());
    if let Some(field) = SET_BY_ROWS.into_iter().find(contains).map(name_field).or(own_key) {
        let message = format!("the template has `{field}`, which each row of the file decides");
        return Err(Diagnostic::new(message).with_hint("remove it from the template"));
    }
    if only_scheduler && !WITH_SCHEDULER_ALONE.iter().any(contains) {
        let field = name_field(path);
        let message = format!("the template's `{field}` needs the whole cluster, and `only` leaves that out");
        return Err(Diagnostic::new(message).with_hint("remove the field, or remove `only` from the cluster"));
    }
    Ok(())
}

fn insert_group(value: &mut Value, group: &str) {
    match value {
        Value::String(text) => *text = text.replace(GROUP_VARIABLE, group),
        Value::Array(items) => {
            for item in items {
                insert_group(item, group);
            }
        }
        Value::Object(fields) => {
            for field in fields.values_mut() {
                insert_group(field, group);
            }
        }
        _ => {}
    }
}

/// Lists are joined by position, so the row's container is the first of the template.
fn add_missing(value: &mut Value, own: Value) {
    match (value, own) {
        (value @ Value::Null, own) => *value = own,
        (Value::Object(fields), Value::Object(own)) => {
            for (key, field) in own {
                add_missing(fields.entry(key).or_insert(Value::Null), field);
            }
        }
        (Value::Array(items), Value::Array(own)) => {
            items.resize(items.len().max(own.len()), Value::Null);
            for (item, own) in items.iter_mut().zip(own) {
                add_missing(item, own);
            }
        }
        _ => {}
    }
}
