//! The selectors of DeviceClasses and ResourceClaims, with their variable `device` and the macro `cel.bind`.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/dynamic-resource-allocation/cel/compile.go (DeviceMatches).

use std::collections::BTreeMap;
use std::sync::{Arc, LazyLock, Mutex, PoisonError};

use cel::objects::{Key, Map};
use cel::{Env, ExecutionError, Value as Cel, extensions};
use k8s_openapi::api::resource::v1 as api;

use super::{Compiled, Failure, Typing, compile, failure, make_environment, quantities, run, semver};

/// Only selectors have `cel.bind`.
static ENVIRONMENT: LazyLock<Arc<Env>> = LazyLock::new(|| {
    let mut env = make_environment();
    extensions::bindings(&mut env).expect("no other macro has this name");
    Arc::new(env)
});

static COMPILED: LazyLock<Mutex<BTreeMap<String, Compiled>>> = LazyLock::new(Mutex::default);

/// Values by their domain and name.
type Domains = BTreeMap<String, BTreeMap<String, Cel>>;

/// What the selectors that were evaluated for one device have answered. Answers never change, so runs can share them.
#[derive(Debug, Default)]
pub struct Answers(Mutex<BTreeMap<String, Result<bool, Failure>>>);

impl Answers {
    /// Whether the device matches a selector.
    pub fn select(&self, expression: &str, driver: &str, device: &api::Device) -> Result<bool, Failure> {
        let mut known = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(answer) = known.get(expression) {
            return answer.clone();
        }
        let answer = evaluate(expression, driver, device);
        known.insert(expression.to_owned(), answer.clone());
        answer
    }
}

fn evaluate(expression: &str, driver: &str, device: &api::Device) -> Result<bool, Failure> {
    let program = compile(expression, &ENVIRONMENT, &COMPILED).map_err(|it| Failure::Unsupported(it.to_string()))?;
    let mut attributes = Domains::new();
    for (name, attribute) in device.attributes.iter().flatten() {
        insert(&mut attributes, driver, name, convert_attribute(attribute).map_err(failure)?);
    }
    let mut capacity = Domains::new();
    for (name, amount) in device.capacity.iter().flatten() {
        insert(&mut capacity, driver, name, quantities::read_value(&amount.value.0).map_err(failure)?);
    }

    loop {
        let variable = make_map([
            ("driver", Cel::from(driver)),
            ("allowMultipleAllocations", Cel::Bool(device.allow_multiple_allocations == Some(true))),
            ("attributes", convert_domains(&attributes)),
            ("capacity", convert_domains(&capacity)),
        ]);
        let (result, _) = run(&program, &ENVIRONMENT, &[("device", &variable)], Typing::Dynamic);
        match result {
            Ok(Cel::Bool(is_match)) => return Ok(is_match),
            Ok(_) => return Err(Failure::Error("CEL result could not be converted to bool".to_owned())),
            // An unknown domain reads as an empty map, so add it and try again. If the key was not a domain, the same
            // error comes again.
            Err(ExecutionError::NoSuchKey(key))
                if !attributes.contains_key(&**key) || !capacity.contains_key(&**key) =>
            {
                attributes.entry(key.to_string()).or_default();
                capacity.entry(key.to_string()).or_default();
            }
            Err(error) => return Err(failure(error)),
        }
    }
}

/// A name without a domain has that of the driver.
fn insert(domains: &mut Domains, driver: &str, name: &str, value: Cel) {
    let (domain, name) = name.split_once('/').unwrap_or((driver, name));
    domains.entry(domain.to_owned()).or_default().insert(name.to_owned(), value);
}

fn convert_attribute(attribute: &api::DeviceAttribute) -> Result<Cel, ExecutionError> {
    if let Some(version) = &attribute.version {
        return semver::read_value(version);
    }
    let text = attribute.string.as_deref().map(Cel::from);
    Ok(attribute.int.map(Cel::Int).or(attribute.bool.map(Cel::Bool)).or(text).unwrap_or(Cel::Null))
}

fn convert_domains(domains: &Domains) -> Cel {
    let convert = |values: &BTreeMap<String, Cel>| make_map(values.iter().map(|(name, it)| (&**name, it.clone())));
    make_map(domains.iter().map(|(domain, values)| (&**domain, convert(values))))
}

fn make_map<'a>(entries: impl IntoIterator<Item = (&'a str, Cel)>) -> Cel {
    let entries = entries.into_iter().map(|(key, value)| (Key::from(key.to_owned()), value));
    Cel::Map(Map { map: Arc::new(entries.collect()) })
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn selectors_read_attributes_and_capacities_by_their_domain() {
        let device = json!({
            "name": "gpu-0", "capacity": {"memory": {"value": "24Gi"}},
            "attributes": {"index": {"int": 2}, "compute": {"version": "8.9.0"}, "pci.io/root": {"string": "a"}},
        });
        let device = serde_json::from_value(device).unwrap();
        let select = |expression: &str| Answers::default().select(expression, "gpu.io", &device);
        for expression in [
            "device.driver == 'gpu.io' && device.attributes['pci.io'].root == 'a'",
            "cel.bind(own, device.attributes['gpu.io'], own.index == 2 && own.compute.major() == 8)",
            "device.capacity['gpu.io'].memory.isGreaterThan(quantity('20G'))",
            "!has(device.attributes['nic.io'].speed) && !device.allowMultipleAllocations",
        ] {
            assert_eq!(select(expression), Ok(true), "{expression}");
        }
        assert_eq!(select("'nic.io' in device.attributes"), Ok(false));
        assert_eq!(select("device.attributes['nic.io'].speed > 1"), Err(Failure::Error("no such key: speed".into())));
    }
}
