//! CustomResourceDefinitions, compiled.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/apiextensions-apiserver/pkg/apis/apiextensions/v1/{types,defaults}.go,
//! pkg/apihelpers/helpers.go; staging/src/k8s.io/apimachinery/pkg/version/helpers.go (which version is preferred).
//! Versions differ in their schema, columns and subresources.

use std::cmp::Reverse;

use kernel::sort::SharedSort;
use serde_json::{Map, Value, json};

use super::columns::{PrinterColumn, columns};
use crate::definition::{self, Definition, Names};
use crate::schema::Schema;
use crate::{Kind, epoch};
use kernel::Instant;

/// A compiled CustomResourceDefinition.
#[derive(Clone, Debug)]
pub struct Defined {
    /// The kind, with the names from `spec.names`.
    pub kind: Kind,
    /// Whether any version is served.
    pub served: bool,
    /// Schema of the storage version.
    pub schema: Schema,
    /// The served versions, the preferred one first.
    pub versions: Vec<Version>,
    /// The versions that are not served, in which objects may still be stored.
    pub unserved: Vec<Version>,
    /// Whether `status` is a subresource of the storage version.
    pub status: bool,
    /// The scale subresource, if there is one.
    pub scale: Option<ScalePaths>,
}

/// A served version.
#[derive(Clone, Debug)]
pub struct Version {
    /// `v1beta1`
    pub name: &'static str,
    /// `example.com/v1beta1`
    pub api_version: &'static str,
    /// Whether `status` is a subresource.
    pub status: bool,
    pub columns: &'static [PrinterColumn],
    /// Its schema, if it differs from that of the storage version.
    schema: Option<Schema>,
    scale: Option<ScalePaths>,
    /// The fields by which objects can be selected: `spec.colour`.
    pub selectable: Vec<String>,
}

/// JSON paths of the scale subresource: `.spec.replicas`.
#[derive(Clone, PartialEq, Debug)]
pub struct ScalePaths {
    /// Desired replicas.
    pub spec: String,
    /// Actual replicas.
    pub status: String,
    /// The label selector in text form; empty for none.
    pub selector: String,
}

impl ScalePaths {
    fn of(version: &Value) -> Option<Self> {
        let scale = Some(&version["subresources"]["scale"]).filter(|scale| scale.is_object())?;
        let text = |field: &str| scale[field].as_str().unwrap_or_default().to_owned();
        let spec = text("specReplicasPath");
        let status = text("statusReplicasPath");
        Some(ScalePaths { spec, status, selector: text("labelSelectorPath") })
    }
}

impl Defined {
    /// Compiles a definition's content. Missing parts are empty; validation reports them.
    pub fn of(content: &Map<String, Value>) -> Self {
        let spec = content.get("spec").unwrap_or(&Value::Null);
        let versions = spec["versions"].as_array().map_or(&[][..], Vec::as_slice);
        let version = versions.iter().find(|version| version["storage"] == true).unwrap_or(&Value::Null);
        let subresources = &version["subresources"];
        let scale = [version].into_iter().chain(versions).find_map(ScalePaths::of);
        let schema = &version["schema"]["openAPIV3Schema"];
        let mut served: Vec<&Value> = versions.iter().filter(|version| version["served"] == true).collect();
        served.shared_sort_by_key(|version| priority(version["name"].as_str().unwrap_or_default()));
        let compiled = |version: &Value| Version::of(spec, version, schema);
        Defined {
            kind: kind(spec, version),
            served: !served.is_empty(),
            schema: Schema::of(schema),
            versions: served.into_iter().map(compiled).collect(),
            unserved: versions.iter().filter(|version| version["served"] != true).map(compiled).collect(),
            status: subresources.get("status").is_some_and(Value::is_object),
            scale,
        }
    }

    /// The version of an apiVersion.
    pub fn version(&self, api_version: &str) -> Option<&Version> {
        let name = api_version.rsplit('/').next().unwrap_or_default();
        self.versions.iter().chain(&self.unserved).find(|version| version.name == name)
    }

    /// The schema of a version; `api_version` is that of an object.
    pub fn schema_of(&self, api_version: &str) -> &Schema {
        self.version(api_version).and_then(|version| version.schema.as_ref()).unwrap_or(&self.schema)
    }

    /// Whether `status` is a subresource in a version.
    pub fn has_status(&self, api_version: &str) -> bool {
        self.version(api_version).map_or(self.status, |version| version.status)
    }

    /// The paths of the scale in a version; if that has none, those of another one.
    pub fn scale_of(&self, api_version: &str) -> Option<&ScalePaths> {
        self.version(api_version).and_then(|version| version.scale.as_ref()).or(self.scale.as_ref())
    }
}

impl Version {
    fn of(spec: &Value, version: &Value, stored: &Value) -> Self {
        let [group, name] = [&spec["group"], &version["name"]].map(|text| text.as_str().unwrap_or_default());
        let schema = &version["schema"]["openAPIV3Schema"];
        let fields = version["selectableFields"].as_array().into_iter().flatten();
        let paths = fields.filter_map(|field| field["jsonPath"].as_str());
        Version {
            name: definition::kept(name),
            api_version: definition::kept(&format!("{group}/{name}")),
            status: version["subresources"]["status"].is_object(),
            columns: columns(version),
            schema: (schema != stored).then(|| Schema::of(schema)),
            scale: ScalePaths::of(version),
            selectable: paths.map(|path| path.trim_start_matches('.').to_owned()).collect(),
        }
    }
}

/// Sorts versions by preference: `v2`, `v1`, `v1beta2`, `v1beta1`, `v1alpha1`, then others by name.
pub fn priority(name: &str) -> (u8, Reverse<u64>, Reverse<u64>, String) {
    let others = (3, Reverse(0), Reverse(0), name.to_owned());
    let Some(rest) = name.strip_prefix('v') else { return others };
    let digits = rest.find(|c: char| !c.is_ascii_digit()).unwrap_or(rest.len());
    let (major, rest) = rest.split_at(digits);
    let Ok(major) = major.parse() else { return others };
    let (rank, minor) = match (rest.strip_prefix("beta"), rest.strip_prefix("alpha")) {
        _ if rest.is_empty() => (0, "0"),
        (Some(minor), _) => (1, minor),
        (_, Some(minor)) => (2, minor),
        _ => return others,
    };
    minor.parse().map_or(others, |minor| (rank, Reverse(major), Reverse(minor), String::new()))
}

fn kind(spec: &Value, version: &Value) -> Kind {
    fn text(value: &Value) -> &str {
        value.as_str().unwrap_or_default()
    }
    fn texts(value: &Value) -> Vec<&str> {
        value.as_array().into_iter().flatten().map(text).collect()
    }
    let given = &spec["names"];
    let names = Names {
        group: text(&spec["group"]),
        version: text(&version["name"]),
        plural: text(&given["plural"]),
        singular: text(&given["singular"]),
        kind: text(&given["kind"]),
        list: text(&given["listKind"]),
        namespaced: spec["scope"] == "Namespaced",
    };
    Definition::kind(names, &texts(&given["shortNames"]), &texts(&given["categories"]))
}

/// `spec.names` with defaults applied: the names to accept unless another definition has them.
pub fn names_of(names: &Value) -> Value {
    let mut names = names.clone();
    let kind = names["kind"].as_str().unwrap_or_default().to_owned();
    let absent = |value: &Value| value.as_str().is_none_or(str::is_empty);
    if let Some(map) = names.as_object_mut() {
        if map.get("singular").is_none_or(absent) {
            map.insert("singular".into(), kind.to_lowercase().into());
        }
        if !kind.is_empty() && map.get("listKind").is_none_or(absent) {
            map.insert("listKind".into(), format!("{kind}List").into());
        }
    }
    names
}

/// Whether the condition of this type has this status.
pub fn condition_is(content: &Map<String, Value>, kind: &str, status: &str) -> bool {
    let conditions = content.get("status").and_then(|status| status["conditions"].as_array());
    conditions.into_iter().flatten().any(|condition| condition["type"] == kind && condition["status"] == status)
}

/// A definition's status with a condition added, which replaces the one of the same type. The transition time is kept
/// if the status does not change.
pub fn condition(status: &Value, kind: &str, [value, reason, message]: [&str; 3], now: Instant) -> Value {
    let mut status = if status.is_object() { status.clone() } else { json!({}) };
    let mut new = json!({
        "lastTransitionTime": epoch::time(now), "message": message, "reason": reason, "status": value, "type": kind,
    });
    let mut conditions = status["conditions"].as_array().cloned().unwrap_or_default();
    match conditions.iter_mut().find(|old| old["type"] == kind) {
        Some(old) => {
            if old["status"] == new["status"] {
                new["lastTransitionTime"] = old["lastTransitionTime"].clone();
            }
            *old = new;
        }
        None => conditions.push(new),
    }
    status["conditions"] = conditions.into();
    status
}

/// Whether the defined kind is served: its names are accepted and the definition is established.
pub fn accepted(content: &Map<String, Value>) -> bool {
    condition_is(content, "Established", "True")
}

/// Looks up a field by a simple JSON path: `.spec.replicas`, `.status.conditions[0].type`.
pub fn field_at<'a>(object: &'a Value, path: &str) -> Option<&'a Value> {
    let steps = path.split(['.', '[', ']']).filter(|step| !step.is_empty());
    steps.into_iter().try_fold(object, |value, step| match step.parse::<usize>() {
        Ok(index) if value.is_array() => value.get(index),
        _ => value.get(step),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_served_version_has_its_schema_and_the_newest_comes_first() {
        let version = |name: &str, served: bool, field: &str| {
            json!({"name": name, "served": served, "storage": name == "v1", "selectableFields": [{"jsonPath": ".a.b"}],
                   "schema": {"openAPIV3Schema": {"type": "object", "properties": {field: {"type": "string"}}}}})
        };
        let versions = [
            version("v1alpha1", true, "old"),
            version("v1beta2", true, "new"),
            version("v1", true, "new"),
            version("v2", false, "new"),
        ];
        let spec = json!({"spec": {"group": "example.com", "names": {"plural": "boats"}, "versions": versions}});
        let defined = Defined::of(spec.as_object().expect("an object"));
        let names: Vec<&str> = defined.versions.iter().map(|version| version.name).collect();
        assert_eq!((names, defined.served), (vec!["v1", "v1beta2", "v1alpha1"], true));
        assert!(defined.schema_of("example.com/v1alpha1").properties.contains_key("old"));
        assert!(defined.schema_of("example.com/v1beta2").properties.contains_key("new"));
        assert!(defined.versions.iter().any(|version| version.selectable == ["a.b"]));
        assert!(priority("v10") < priority("v2") && priority("v1alpha1") < priority("foo"));
    }

    #[test]
    fn names_are_filled_in_and_conditions_keep_their_time() {
        let names = names_of(&json!({"plural": "crontabs", "kind": "CronTab"}));
        assert_eq!((&names["singular"], &names["listKind"]), (&json!("crontab"), &json!("CronTabList")));
        let at = |s: u64| Instant::from_nanos(s * 1_000_000_000);
        let first = condition(&Value::Null, "Established", ["False", "Installing", "…"], at(1));
        let again = condition(&first, "Established", ["False", "Other", "…"], at(2));
        assert_eq!(first["conditions"][0]["lastTransitionTime"], again["conditions"][0]["lastTransitionTime"]);
        let then = condition(&again, "Established", ["True", "InitialNamesAccepted", "…"], at(3));
        assert_eq!(then["conditions"][0]["lastTransitionTime"], "2026-01-01T00:00:03Z");
        assert_eq!(field_at(&then, ".conditions[0].status"), Some(&json!("True")));
    }
}
