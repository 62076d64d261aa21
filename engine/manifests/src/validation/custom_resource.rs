//! Validates custom resources: metadata, schema, scale, embedded resources, list types and rules, in this order.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/apiextensions-apiserver/pkg/registry/customresource/{strategy,
//! status_strategy,validator}.go.

use k8s_openapi::apimachinery::pkg::apis::meta::v1::ObjectMeta;
use serde_json::{Map, Value, json};

use super::applied::go_type;
use super::field::{ErrorType, Errors, FieldError, Path};
use super::{embedded, metadata, names, rules, schema};
use objects::custom::{ScalePaths, Schema, field_at};

/// A custom resource that is written.
#[derive(Clone, Copy)]
pub struct CustomWrite<'a> {
    pub meta: &'a ObjectMeta,
    /// All fields except the metadata; apiVersion and kind may be missing.
    pub content: &'a Map<String, Value>,
    /// What it replaces.
    pub old: Option<(&'a ObjectMeta, &'a Map<String, Value>)>,
    pub namespaced: bool,
    /// `None` for a built-in kind, of which only the metadata is checked.
    pub schema: Option<&'a Schema>,
    /// Its apiVersion and kind, which rules can read.
    pub type_meta: [&'a str; 2],
    pub scale: Option<&'a ScalePaths>,
    /// Whether it is written through the subresource `status`.
    pub status_only: bool,
}

impl<'a> CustomWrite<'a> {
    /// A new object without a namespace and a schema.
    pub fn new(meta: &'a ObjectMeta, content: &'a Map<String, Value>) -> Self {
        let old = None;
        let schema = None;
        let scale = None;
        CustomWrite { meta, content, old, namespaced: false, schema, type_meta: [""; 2], scale, status_only: false }
    }

    /// Its errors. A rule that fails for a value that has not changed adds a warning instead.
    pub fn validate(&self, warnings: &mut Vec<String>) -> Vec<FieldError> {
        let mut errors = Errors::default();
        match self.old {
            Some((old, _)) => {
                metadata::first(
                    self.meta,
                    old,
                    old.namespace.as_ref().is_some_and(|name| !name.is_empty()),
                    &mut errors,
                );
                metadata::generic_update(self.meta, old, &mut errors);
            }
            None => metadata::generic(self.meta, self.namespaced, names::object_name, &mut errors),
        }
        let mut errors = errors.into_vec();
        let Some(schema) = self.schema else { return errors };
        let new = self.whole(self.meta, self.content);
        let old = self.old.map(|(meta, content)| self.whole(meta, content));
        let unchanged = old.as_ref() == Some(&new) && self.old.is_some_and(|(old, _)| same_metadata(self.meta, old));
        if self.status_only {
            let before = old.as_ref().and_then(|old| old.get("status"));
            if let (Some(schema), Some(status)) = (schema.properties.get("status"), new.get("status"))
                && before != Some(status)
            {
                errors.extend(schema::errors_below("status", schema, status, before));
            }
        } else if !unchanged {
            schema::values(schema, &new, old.as_ref(), "", &mut errors);
        }
        errors.extend(self.scale.map(|paths| self.scale_errors(paths, &new)).unwrap_or_default());
        if !self.status_only {
            embedded::check(schema, &new, "", &mut errors);
        }
        let duplicates = schema::duplicates(schema, &new, "");
        if !duplicates.is_empty() && old.as_ref().is_none_or(|old| schema::duplicates(schema, old, "").is_empty()) {
            errors.extend(duplicates);
        }
        if schema.has_rules && errors.iter().any(blocks_rules) {
            let detail = "some validation rules were not checked because the object was invalid; correct the existing \
                          errors to complete validation";
            errors.push(FieldError::new(ErrorType::Invalid, "", "null", detail));
        } else {
            let found = rules::check(schema, &new, old.as_ref(), unchanged, "");
            errors.extend(found.errors);
            warnings.extend(found.tolerated.iter().map(ToString::to_string));
        }
        if !self.status_only {
            warnings.extend(self.finalizer_warnings());
        }
        errors
    }

    /// The object as schemas and rules see it: of its metadata only the name.
    fn whole(&self, meta: &ObjectMeta, content: &Map<String, Value>) -> Value {
        let mut whole = Value::Object(content.clone());
        let names = [("name", &meta.name), ("generateName", &meta.generate_name)];
        whole["metadata"] = names.into_iter().filter_map(|(field, name)| Some((field, name.clone()?))).collect();
        (whole["apiVersion"], whole["kind"]) = (json!(self.type_meta[0]), json!(self.type_meta[1]));
        whole
    }

    fn scale_errors(&self, paths: &ScalePaths, object: &Value) -> Vec<FieldError> {
        let mut errors = Errors::default();
        let wrong_type = |path: &str, found: &Value, wanted: &str| {
            let shown = found.as_str().map_or_else(|| found.to_string(), str::to_owned);
            let of = go_type(found);
            format!("{path} accessor error: {shown} is of the type {of}, expected {wanted}")
        };
        let at = |path: &str| field_at(object, path).filter(|found| !path.is_empty() && !found.is_null());
        for path in [&paths.spec, &paths.status].into_iter().skip(self.status_only.into()) {
            let Some(found) = at(path) else { continue };
            match found.as_i64() {
                None => errors.invalid(&Path::root(path), 0_i64, wrong_type(path, found, "int64")),
                Some(count @ ..0) => errors.invalid(&Path::root(path), count, "should be a non-negative integer"),
                Some(count) if count > i32::MAX.into() => {
                    errors.invalid(&Path::root(path), count, format!("should be less than or equal to {}", i32::MAX));
                }
                Some(_) => {}
            }
        }
        if let Some(found) = at(&paths.selector).filter(|found| !found.is_string()) {
            let why = wrong_type(&paths.selector, found, "string");
            errors.invalid(&Path::root(&paths.selector), "", why);
        }
        errors.into_vec()
    }

    fn finalizer_warnings(&self) -> Vec<String> {
        let old = self.old.and_then(|(old, _)| old.finalizers.as_deref()).unwrap_or_default();
        let added = self.meta.finalizers.iter().flatten().filter(|name| !old.contains(name));
        let plain = added.filter(|name| !name.contains('/') && !metadata::STANDARD_FINALIZERS.contains(&name.as_str()));
        let warning = |name: &String| {
            let path = if name.contains('.') { " including a path (/)" } else { "" };
            format!(
                "metadata.finalizers: {name:?}: prefer a domain-qualified finalizer name{path} to avoid accidental \
                 conflicts with other finalizer writers"
            )
        };
        plain.map(warning).collect()
    }
}

fn same_metadata(one: &ObjectMeta, other: &ObjectMeta) -> bool {
    (&one.labels, &one.annotations, &one.finalizers, &one.owner_references)
        == (&other.labels, &other.annotations, &other.finalizers, &other.owner_references)
}

/// Whether rules could fail, or take too long, because of this error.
fn blocks_rules(error: &FieldError) -> bool {
    use ErrorType::{NotSupported, Required, TooLong, TooMany, TypeInvalid};
    matches!(error.kind, NotSupported | Required | TooLong | TooMany | TypeInvalid)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The errors and then the warnings for `spec`.
    fn said(schema: &Value, spec: Value, old: Option<Value>) -> Vec<String> {
        let schema = Schema::of(&json!({"type": "object", "properties": {"spec": schema}}));
        let meta = ObjectMeta { name: Some("a".to_owned()), ..ObjectMeta::default() };
        let content = |spec: Value| Map::from_iter([("spec".to_owned(), spec)]);
        let new = content(spec);
        let old = old.map(content);
        let mut warnings = Vec::new();
        let scale = ScalePaths { spec: ".spec.crew".into(), status: ".status.crew".into(), selector: String::new() };
        let old = old.as_ref().map(|old| (&meta, old));
        let write = CustomWrite { old, schema: Some(&schema), scale: Some(&scale), ..CustomWrite::new(&meta, &new) };
        let errors = write.validate(&mut warnings);
        errors.iter().map(ToString::to_string).chain(warnings.iter().map(|text| format!("warning: {text}"))).collect()
    }

    #[test]
    fn values_that_have_not_changed_may_break_a_stricter_schema() {
        let small = json!({"type": "integer", "maximum": 5});
        let port = json!({"type": "object", "properties": {"name": {"type": "string"}, "size": small}});
        let schema = json!({"type": "object", "properties": {"a": small, "b": small,
            "even": {"type": "integer", "x-kubernetes-validations": [{"rule": "self % 2 == 0", "message": "odd"}]},
            "plain": {"type": "array", "items": small},
            "ports": {"type": "array", "items": port, "x-kubernetes-list-type": "map", "x-kubernetes-list-map-keys": ["name"]}}});
        let old = json!({"a": 9, "even": 1, "plain": [9], "ports": [{"name": "x", "size": 9}]});
        let with = |field: &str, value: Value| {
            let mut new = old.clone();
            new[field] = value;
            said(&schema, new, Some(old.clone()))
        };
        let tolerated = with("b", json!(1));
        assert!(matches!(&tolerated[..], [one] if one.starts_with("warning: spec.even: ")), "{tolerated:?}");
        assert_eq!(with("ports", json!([{"name": "y"}, {"name": "x", "size": 9}])), tolerated);
        assert!(with("a", json!(8))[0].starts_with("spec.a: Invalid value: 8"));
        assert!(with("plain", json!([9, 1]))[0].starts_with("spec.plain[0]: Invalid value: 9"));
    }

    #[test]
    fn rules_wait_for_the_right_types_and_replicas_are_not_negative() {
        let schema = json!({"type": "object", "properties": {"crew": {"type": "integer"}}, "required": ["crew"],
                            "x-kubernetes-validations": [{"rule": "self.crew < 4"}]});
        assert!(said(&schema, json!({}), None)[1].starts_with("<nil>: Invalid value: null: some validation rules"));
        assert_eq!(
            said(&schema, json!({"crew": -1}), None),
            [".spec.crew: Invalid value: -1: should be a non-negative integer"]
        );
    }
}
