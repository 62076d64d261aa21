//! The usual URLs of the add-ons that are built in. The rows are in `add_ons.yaml`.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use container_data::pattern::fits_stars;
use serde::Deserialize;
use serde_json::Value;
use wavetank_engine::apiserver::initial::metrics_api_manifest;
use wavetank_engine::bootstrap;
use wavetank_engine::setup::Setup;

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct AddOn {
    pub name: String,
    objects: String,
    urls: Vec<String>,
    #[serde(default)]
    changes: BTreeMap<String, BTreeMap<String, Value>>,
}

static ALL: LazyLock<Vec<AddOn>> = LazyLock::new(|| {
    let rows = api::yaml::value(include_str!("add_ons.yaml")).expect("add_ons.yaml is YAML");
    serde_json::from_value(rows).expect("add_ons.yaml has the keys of its table")
});

impl AddOn {
    /// The one at `HOST/PATH`.
    pub(super) fn at(place: &str) -> Option<&'static AddOn> {
        ALL.iter().find(|add_on| add_on.urls.iter().any(|url| fits_stars(url, place)))
    }

    pub(super) fn has_host(host: &str) -> bool {
        ALL.iter().flat_map(|add_on| &add_on.urls).any(|url| url.split('/').next() == Some(host))
    }

    pub(super) fn manifest(&self, setup: &Setup) -> String {
        let mut objects = bootstrap::add_on(setup, &self.objects).expect("a row names a built-in add-on");
        objects.extend((self.objects == "metrics-server").then(metrics_api_manifest));

        for (object, fields) in &self.changes {
            let (kind, name) = object.split_once('/').expect("a change names KIND/NAME");
            let object = objects.iter_mut().find(|it| it["kind"] == kind && it["metadata"]["name"] == name);
            let object = object.expect("a change names an object of its add-on");
            fields.iter().for_each(|(pointer, value)| set(object, pointer, value));
        }
        objects.iter().map(kubectl::yaml_text).collect::<Vec<_>>().join("---\n")
    }
}

fn set(object: &mut Value, pointer: &str, value: &Value) {
    let (parent, key) = pointer.rsplit_once('/').expect("a pointer begins with a slash");
    match object.pointer_mut(parent) {
        Some(Value::Array(items)) if key == "-" => items.push(value.clone()),
        Some(Value::Object(fields)) if value.is_null() => drop(fields.remove(key)),
        Some(Value::Object(fields)) => drop(fields.insert(key.to_owned(), value.clone())),
        _ => panic!("the add-on has no place for {pointer}"),
    }
}

#[cfg(test)]
mod tests {
    use wavetank_engine::profiles;

    use super::*;

    #[test]
    fn each_row_is_reached_and_gives_a_manifest() {
        let setup = Setup::new(1, 1, 1, profiles::laptop());
        for add_on in ALL.iter() {
            assert!(kubectl::yaml_documents(&add_on.manifest(&setup)).unwrap().len() > 1, "{add_on:?}");
            assert!(add_on.urls.iter().all(|url| std::ptr::eq(AddOn::at(url).unwrap(), add_on)), "{add_on:?}");
        }
    }
}
