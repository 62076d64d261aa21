//! The body of a request: its format, and the errors for one that cannot be read.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/apiserver/pkg/endpoints/handlers/{patch,delete}.go, handlers/rest.go
//! (`transformDecodeError`, `summarizeData`), handlers/negotiation (`NegotiateInputSerializer`).

use serde_json::{Map, Value};

use super::{Asked, status};
use crate::json::go_kind;
use crate::resources::Resource;
use crate::{ApiVerb, PatchType, Source, protobuf, yaml};

/// Maximum length of the part of a body that an error shows. [bytes]
const SHOWN: usize = 30;
/// Maximum number of operations in a JSON patch. – constant; Kubernetes: maxJSONPatchOperations.
const OPERATIONS: usize = 10_000;
const MAP: &str = "map[string]interface {}";
/// What Go decodes first, to learn the kind.
const HEAD: &str =
    r#"struct { APIVersion string "json:\"apiVersion,omitempty\""; Kind string "json:\"kind,omitempty\"" }"#;

/// The fields of `DeleteOptions`, with their types in JSON and in Go.
const DELETE_OPTIONS: [(&str, &str, &str); 5] = [
    ("gracePeriodSeconds", "number", "int64"),
    ("preconditions", "object", "v1.Preconditions"),
    ("orphanDependents", "bool", "bool"),
    ("propagationPolicy", "string", "v1.DeletionPropagation"),
    ("dryRun", "array", "[]string"),
];

/// A body that was read, and what strict validation needs of its text.
pub(super) type Content = (Value, Option<Source>);

impl Asked {
    fn media_type(&self) -> &str {
        self.content_type.split(';').next().unwrap_or_default().trim()
    }

    pub(super) fn patch(&self, force: bool) -> Result<PatchType, Value> {
        match self.media_type() {
            "application/json-patch+json" => Ok(PatchType::Json),
            "application/merge-patch+json" => Ok(PatchType::Merge),
            "application/strategic-merge-patch+json" => Ok(PatchType::StrategicMerge),
            "application/apply-patch+yaml" => Ok(PatchType::Apply { force }),
            other => Err(unsupported(
                other,
                "application/json-patch+json, application/merge-patch+json, application/strategic-merge-patch+json, \
                 application/apply-patch+yaml",
            )),
        }
    }

    /// The object or the patch of a write to a resource. The error is a `Status`.
    pub(super) fn content(&self, verb: ApiVerb, group: &str, resource: &str) -> Result<Content, Value> {
        let content = match verb {
            ApiVerb::Patch(patch) => self.changes(patch),
            _ => self.object()?.map_err(|why| {
                let known = Resource::table().iter().find(|known| (known.group, known.plural) == (group, resource));
                let kind = known.map_or(resource, |known| known.kind);
                format!("the object provided is unrecognized (must be of type {kind}): {why} ({})", self.summary())
            }),
        };
        let content = content.map_err(|why| status(400, "BadRequest", &why))?;
        match content.0.as_array().map(Vec::len).filter(|count| *count > OPERATIONS) {
            Some(count) => {
                let why = format!("The allowed maximum operations in a JSON patch is {OPERATIONS}, got {count}");
                Err(status(413, "RequestEntityTooLarge", &format!("Request entity too large: {why}")))
            }
            None => Ok(content),
        }
    }

    /// The outer error is the `Status` for an unknown format, the inner one that of Go's decoder.
    fn object(&self) -> Result<Result<Content, String>, Value> {
        let unknown = |why: String| format!("couldn't get version/kind; json parse error: {why}");
        let content = match self.media_type() {
            "" | "application/json" => self.json().map_err(unknown),
            "application/yaml" => self.yaml(),
            other => {
                let known = format!("application/json, application/yaml, {}", protobuf::MEDIA_TYPE);
                return Err(unsupported(other, &known));
            }
        };
        Ok(content.and_then(|content| as_map(content, HEAD).map_err(unknown)))
    }

    fn changes(&self, patch: PatchType) -> Result<Content, String> {
        let undecodable = |why: String| format!("error decoding patch: {why}");
        match patch {
            PatchType::Json => {
                let content = self.json().map_err(undecodable)?;
                match content.0.as_array().into_iter().flatten().find(|one| !one.is_object() && !one.is_null()) {
                    Some(other) => Err(undecodable(wrong_type(other, "value of type handlers.jsonPatchOp"))),
                    None => Ok(content),
                }
            }
            PatchType::Merge => self.json().and_then(|content| as_map(content, MAP)).map_err(undecodable),
            PatchType::StrategicMerge => self.json().and_then(|content| as_map(content, MAP)),
            PatchType::Apply { .. } => {
                let failed = |step: &str, why: String| format!("error decoding YAML: error {step}: {why}");
                let content = self.yaml().map_err(|why| failed("converting YAML to JSON", why))?;
                as_map(content, MAP).map_err(|why| failed("unmarshaling JSON: while decoding JSON", why))
            }
        }
    }

    fn json(&self) -> Result<Content, String> {
        let value = serde_json::from_str(&self.body).map_err(|error| go::json::syntax_error(&error, &self.body))?;
        Ok((value, Some(Source::Json(self.body.as_str().into()))))
    }

    fn yaml(&self) -> Result<Content, String> {
        let (value, duplicates) = yaml::with_duplicates(&self.body).map_err(|why| format!("yaml: {why}"))?;
        Ok((value, (!duplicates.is_empty()).then_some(Source::Yaml { duplicates })))
    }

    /// The start of the body, in hexadecimal unless it looks like JSON.
    fn summary(&self) -> String {
        let start = &self.body.as_bytes()[..self.body.len().min(SHOWN)];
        let shown = match start.first() {
            None => "<empty>".to_owned(),
            Some(b'{') => String::from_utf8_lossy(start).into_owned(),
            Some(_) => start.iter().map(|byte| format!("{byte:02x}")).collect::<Vec<_>>().concat(),
        };
        if self.body.len() > SHOWN { format!("{shown} ...") } else { shown }
    }

    /// The options of a deletion: the body, or without one the query.
    pub(super) fn delete_options(&self) -> Result<Value, Value> {
        let wrong = |why: String| status(400, "BadRequest", &why);
        if !self.body.is_empty() {
            let options = self.object()?.map_err(wrong)?.0;
            for (field, expected, of_go) in DELETE_OPTIONS {
                let given = &options[field];
                if !given.is_null() && go_kind(given) != expected {
                    return Err(wrong(wrong_type(
                        given,
                        &format!("struct field DeleteOptions.{field} of type {of_go}"),
                    )));
                }
            }
            return Ok(options);
        }
        let mut options = Map::new();
        let parameters = self.parameters();
        if let Some(grace) = parameters.get("gracePeriodSeconds") {
            options.insert("gracePeriodSeconds".into(), go::strconv::parse_int(grace, 10, 64).map_err(wrong)?.into());
        }
        if let Some(propagation) = parameters.get("propagationPolicy") {
            options.insert("propagationPolicy".into(), propagation.to_string().into());
        }
        if parameters.contains_key("orphanDependents") {
            options.insert("orphanDependents".into(), self.is_set("orphanDependents").into());
        }
        if parameters.contains_key("dryRun") {
            options.insert("dryRun".into(), self.values("dryRun").into());
        }
        Ok(Value::Object(options))
    }
}

/// Go reads null as an empty map, and nothing else that is no map; `into` is the name of its type.
fn as_map((value, source): Content, into: &str) -> Result<Content, String> {
    match value {
        Value::Null => Ok((Value::Object(Map::new()), source)),
        Value::Object(_) => Ok((value, source)),
        other => Err(wrong_type(&other, &format!("value of type {into}"))),
    }
}

fn wrong_type(value: &Value, into: &str) -> String {
    format!("json: cannot unmarshal {} into Go {into}", go_kind(value))
}

/// 415, with what the client can do about it.
fn unsupported(given: &str, known: &str) -> Value {
    let mut message =
        format!("the body of the request was in an unknown format - accepted media types include: {known}");
    if given.contains("protobuf") || given.contains("cbor") {
        message = format!(
            "wavetank cannot read this object as {given}: set the client's content type to application/json (client-go: \
             rest.Config.ContentType; controllers: --kube-api-content-type)"
        );
    }
    status(415, "UnsupportedMediaType", &message)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn asked(method: &str, rest: &str, content_type: &str, body: &str) -> Asked {
        let target = format!("/api/v1/namespaces/a/configmaps{rest}");
        let content_type = format!("application/{content_type}");
        Asked { method: method.into(), target, content_type, body: body.into(), ..Asked::default() }
    }

    #[test]
    fn a_body_that_cannot_be_read_is_refused_in_the_words_of_go() {
        for (method, content_type, body, end) in [
            (
                "POST",
                "json",
                "",
                "ConfigMap): couldn't get version/kind; json parse error: unexpected end of JSON input (<empty>)",
            ),
            ("POST", "json", "{\"a\" 1}", "invalid character '1' after object key ({\"a\" 1})"),
            ("PUT", "json", "{} x", "invalid character 'x' after top-level value ({} x)"),
            ("POST", "json", "[]", "\\\"kind,omitempty\\\"\" } (5b5d)"),
            ("POST", "merge-patch+json", "{}", "application/yaml, application/vnd.kubernetes.protobuf"),
            ("PATCH", "merge-patch+json", "{\"a\":", "error decoding patch: unexpected end of JSON input"),
            ("PATCH", "json-patch+json", "[1]", "number into Go value of type handlers.jsonPatchOp"),
            ("DELETE", "json", "{\"dryRun\": \"All\"}", "DeleteOptions.dryRun of type []string"),
            ("PATCH", "apply-patch+yaml", "[]", "cannot unmarshal array into Go value of type map[string]interface {}"),
        ] {
            let status = asked(method, "", content_type, body).call().unwrap_err();
            assert!(status["message"].as_str().unwrap().ends_with(end), "{status}");
        }
    }

    #[test]
    fn the_body_of_a_deletion_replaces_its_query() {
        let call =
            |body: &str| asked("DELETE", "/b?dryRun=All&gracePeriodSeconds=3", "json", body).call().unwrap().unwrap();
        assert_eq!((call("").dry_run, &call("").body.unwrap()["gracePeriodSeconds"]), (true, &3.into()));
        assert_eq!((call("{}").dry_run, call("{}").body), (false, Some(Value::Object(Map::new()))));
    }

    #[test]
    fn duplicate_keys_of_yaml_have_the_lines_of_their_values() {
        let call = asked("POST", "", "yaml", "a: 1\nb:\n  c: 2\n  c: 3\nb:\n  d: 4\n").call().unwrap().unwrap();
        let duplicates = ["line 4: key \"c\" already set in map", "line 6: key \"b\" already set in map"];
        assert_eq!(call.source, Some(Source::Yaml { duplicates: duplicates.map(str::to_owned).into() }));
    }
}
