//! A load balancer or an ingress controller as a row of data: how it is recognised, and how it follows pods.

use std::collections::BTreeMap;

use container_data::pattern::fits_stars;
use serde::Deserialize;
use serde_json::Value;
use wavetank_engine::objects::labels::Labels;

use super::exception::one_line;
use super::{PolicyError, one_of, pattern, read_boolean, read_duration, wrong};
use crate::duration::Nanos;

/// An entry of `[[load_balancers]]`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct LoadBalancer {
    pub name: String,
    pub line: Option<usize>,
    serves: Serves,
    /// Patterns, of which one has to match. Empty for any class.
    classes: Vec<String>,
    /// A pattern for the value of each.
    annotations: BTreeMap<String, String>,
    pub external_traffic_policy: Option<&'static str>,
    pub adds_after: Nanos,
    pub routing_lag: Nanos,
    pub uses_terminating_pods: bool,
    readiness_gate_label: Option<String>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Serves {
    /// An Ingress, HTTPRoute or GRPCRoute.
    #[default]
    Route,
    /// A Service of the type LoadBalancer.
    Service,
    /// A TargetGroupBinding, or a standalone network endpoint group.
    Binding,
}

/// What the objects show of the load balancer in front of a Service.
pub struct Signs<'a> {
    pub serves: Serves,
    pub classes: Vec<Class>,
    /// Those of the Service, and then those of the route.
    pub annotations: Vec<&'a Labels>,
    pub external_traffic_policy: Option<&'a str>,
    /// A load balancer can have nodes as its targets only if the Service has a node port.
    pub has_node_port: bool,
}

pub struct Class {
    /// The name of the class, which may be empty.
    pub name: String,
    /// `None` if the files do not show it.
    pub controller: Option<String>,
    pub parameters: Parameters,
}

/// The settings that a class or a binding has for its controller.
pub enum Parameters {
    None,
    /// The class names an object that the files lack, or is a GatewayClass that they lack.
    Missing,
    Spec(Value),
}

impl Class {
    pub fn named(name: &str) -> Self {
        Class { name: name.to_owned(), controller: None, parameters: Parameters::None }
    }
}

impl LoadBalancer {
    /// Whether the pods of a namespace with these labels become ready only when this load balancer uses them.
    pub fn adds_readiness_gates(&self, namespace: &Labels) -> bool {
        let Some(wanted) = &self.readiness_gate_label else { return false };
        namespace.iter().any(|(key, value)| fits_stars(wanted, key) && &**value == "enabled")
    }

    /// Whether both say the same, in whichever line.
    pub fn is_same(&self, other: &LoadBalancer) -> bool {
        LoadBalancer { line: other.line, ..self.clone() } == *other
    }

    pub fn set(&mut self, key: &str, text: &str) -> Result<(), PolicyError> {
        match key {
            "name" if one_line(text).is_empty() => return Err(wrong("name", text, "reports call it by this name")),
            "name" => self.name = one_line(text),
            "serves" => self.serves = one_of("serves", text, &Serves::ALL, Serves::name)?,
            "classes" => self.classes = serde_json::from_str(text).unwrap_or_else(|_| vec![text.to_owned()]),
            "annotations" => {
                let hint = "write a table of texts, such as { \"example.com/target-type\" = \"ip\" }";
                self.annotations = serde_json::from_str(text).map_err(|_| wrong("annotations", text, hint))?;
            }
            "external_traffic_policy" => {
                let policy = one_of("external_traffic_policy", text, &["Cluster", "Local"], |name| name)?;
                self.external_traffic_policy = Some(policy);
            }
            "adds_after" => self.adds_after = read_duration("adds_after", text)?,
            "routing_lag" => self.routing_lag = read_duration("routing_lag", text)?,
            "uses_terminating_pods" => self.uses_terminating_pods = read_boolean("uses_terminating_pods", text)?,
            "readiness_gate_label" => self.readiness_gate_label = Some(text.to_owned()),
            // It is for those who read the row.
            "source" => {}
            _ => unreachable!("`{key}` is no key of a load balancer"),
        }
        Ok(())
    }

    pub(super) fn matches(&self, signs: &Signs<'_>) -> bool {
        let mut names = signs.classes.iter().flat_map(|class| class.controller.iter().chain([&class.name]));
        let has_annotation = |(key, wanted): (&String, &String)| {
            let value = signs.annotations.iter().find_map(|all| all.get(key.as_str()));
            value.is_some_and(|value| fits_stars(wanted, value))
        };
        self.serves == signs.serves
            && (self.classes.is_empty() || names.any(|name| pattern::fits_any(&self.classes, name)))
            && self.annotations.iter().all(has_annotation)
            && self.external_traffic_policy.is_none_or(|policy| Some(policy) == signs.external_traffic_policy)
    }
}

impl Serves {
    const ALL: [Serves; 3] = [Serves::Route, Serves::Service, Serves::Binding];

    fn name(self) -> &'static str {
        match self {
            Serves::Route => "route",
            Serves::Service => "service",
            Serves::Binding => "binding",
        }
    }
}
