//! Recognises a load balancer in two steps: first its controller, and then the kind of its targets.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use container_data::pattern::fits_stars;
use serde::{Deserialize, Deserializer};
use serde_json::{Map, Value};

use super::load_balancer::{Class, LoadBalancer, Parameters, Serves, Signs};
use super::pattern;

static BUNDLED: LazyLock<Vec<Controller>> = LazyLock::new(|| {
    let table = api::yaml_document(include_str!("load_balancers.yaml")).expect("the bundled table is YAML");
    Vec::deserialize(&table["controllers"]).expect("the bundled controllers are valid")
});

/// An entry of `load_balancers.yaml`, which explains the fields.
#[derive(Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
struct Controller {
    serves: Serves,
    names: Vec<String>,
    classes: Vec<String>,
    clues: Vec<Condition>,
    targets: Vec<Target>,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Target {
    #[serde(default)]
    when: Condition,
    #[serde(deserialize_with = "read_times")]
    then: Option<LoadBalancer>,
}

#[derive(Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
struct Condition {
    classes: Vec<String>,
    annotations: BTreeMap<String, String>,
    parameters: BTreeMap<String, String>,
    lacks_parameters: bool,
    has_node_port: bool,
    is_local: bool,
}

/// A project's row wins. Otherwise it is the slowest load balancer that the signs allow.
pub fn find_load_balancer<'a>(of_project: &'a [LoadBalancer], signs: &Signs<'_>) -> Option<&'a LoadBalancer> {
    if let Some(row) = of_project.iter().find(|row| row.matches(signs)) {
        return Some(row);
    }

    // A route whose Gateways are not in the files has no class.
    let classes = if signs.classes.is_empty() { vec![None] } else { signs.classes.iter().map(Some).collect() };
    let mut candidates = Vec::new();
    for class in classes {
        for controller in list_controllers(class, signs) {
            let target = controller.targets.iter().find(|target| target.when.holds(class, signs));
            candidates.extend(target.and_then(|target| target.then.as_ref()));
        }
    }
    candidates.into_iter().max_by_key(|row| row.routing_lag)
}

/// The controller that a class names is certain. The name of a class says less, and annotations say least.
fn list_controllers(class: Option<&Class>, signs: &Signs<'_>) -> Vec<&'static Controller> {
    let all = BUNDLED.iter().filter(|controller| controller.serves == signs.serves);
    if let Some(class) = class {
        if let Some(name) = &class.controller {
            return Vec::from_iter(all.clone().find(|controller| pattern::fits_any(&controller.names, name)));
        }
        if let Some(controller) = all.clone().find(|controller| pattern::fits_any(&controller.classes, &class.name)) {
            return vec![controller];
        }
    }
    all.filter(|controller| controller.clues.iter().any(|clue| clue.holds(class, signs))).collect()
}

impl Condition {
    fn holds(&self, class: Option<&Class>, signs: &Signs<'_>) -> bool {
        let parameters = class.map_or(&Parameters::None, |class| &class.parameters);
        let has_parameter = |(key, wanted): (&String, &String)| match parameters {
            Parameters::Spec(spec) => spec[key].as_str().is_some_and(|value| fits_stars(wanted, value)),
            Parameters::None | Parameters::Missing => false,
        };
        (self.classes.is_empty() || class.is_some_and(|class| pattern::fits_any(&self.classes, &class.name)))
            && self.annotations.iter().all(|(key, wanted)| has_annotation(signs, key, wanted))
            && self.parameters.iter().all(has_parameter)
            && (!self.lacks_parameters || matches!(parameters, Parameters::Missing))
            && (!self.has_node_port || signs.has_node_port)
            && (!self.is_local || signs.external_traffic_policy == Some("Local"))
    }
}

/// Both the key and the value are patterns.
fn has_annotation(signs: &Signs<'_>, key: &str, wanted: &str) -> bool {
    let mut all = signs.annotations.iter().flat_map(|annotations| annotations.iter());
    all.find(|(own, _)| fits_stars(key, own)).is_some_and(|(_, value)| fits_stars(wanted, value))
}

fn read_times<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Option<LoadBalancer>, D::Error> {
    let Some(fields) = Option::<Map<String, Value>>::deserialize(deserializer)? else { return Ok(None) };
    assert!(fields.contains_key("source"), "a bundled row has no source: {fields:?}");

    let mut row = LoadBalancer::default();
    for (key, value) in &fields {
        let text = value.as_str().map_or_else(|| value.to_string(), str::to_owned);
        row.set(key, &text).expect("the bundled rows are valid");
    }
    Ok(Some(row))
}
