//! The classes by which the controller of a route, a binding or a Service is recognised.

use std::collections::BTreeMap;
use std::sync::Arc;

use k8s_openapi::api::core::v1::{ServicePort, ServiceSpec};
use references::Manifest;
use references::routes::{AWS_BALANCERS, GATEWAY_API};
use serde::Deserialize;
use serde::de::IgnoredAny;
use wavetank_engine::World;
use wavetank_engine::objects::{Key, Kind, Object, json};

use crate::policy::load_balancer::{Class, Parameters};

const LEGACY_CLASS: &str = "kubernetes.io/ingress.class";
const IS_DEFAULT_CLASS: &str = "ingressclass.kubernetes.io/is-default-class";
const ENDPOINT_GROUPS: &str = "cloud.google.com/neg";

/// The value of the annotation [`ENDPOINT_GROUPS`].
#[derive(Deserialize)]
struct EndpointGroups {
    exposed_ports: BTreeMap<i32, IgnoredAny>,
}

/// An Ingress without a class has an empty name. A route has one class for each of its Gateways that the cluster has.
pub(super) fn list_route_classes(route: &Object, world: &World) -> Vec<Class> {
    if route.kind() == Kind::Ingress {
        vec![find_ingress_class(route, world)]
    } else {
        list_gateway_classes(route, world)
    }
}

/// `loadBalancerClass` names no object, but the controller itself.
pub(super) fn read_service_class(spec: &ServiceSpec) -> Class {
    let name = spec.load_balancer_class.as_deref().unwrap_or("");
    Class { controller: spec.load_balancer_class.clone(), ..Class::named(name) }
}

/// `None` for a binding that the controller has made for a route or a Service, because that route or Service already
/// leads to the load balancer.
pub(super) fn read_binding_class(binding: &Object) -> Option<Class> {
    if binding.meta().labels.iter().any(|(key, _)| key.contains("k8s.aws") && key.contains("/stack")) {
        return None;
    }
    Some(Class { parameters: read_parameters(binding), ..Class::named(binding.kind().name()) })
}

/// A standalone network endpoint group binds a port to a load balancer that the manifests do not show.
pub(super) fn find_endpoint_group_class(service: &Object, port: &ServicePort) -> Option<Class> {
    let groups: EndpointGroups = serde_json::from_str(service.meta().annotation(ENDPOINT_GROUPS)?).ok()?;
    groups.exposed_ports.contains_key(&port.port).then(|| Class::named(ENDPOINT_GROUPS))
}

fn find_ingress_class(ingress: &Object, world: &World) -> Class {
    let manifest = json::to_json(ingress);
    let legacy_name = ingress.meta().annotation(LEGACY_CLASS);
    let name = legacy_name.unwrap_or(Manifest(&manifest).get("spec.ingressClassName").text());
    let is_own = |class: &Arc<Object>| match name {
        "" => class.meta().annotation(IS_DEFAULT_CLASS) == Some("true"),
        name => *class.meta().name == *name,
    };
    let Some(object) = world.objects(Kind::IngressClass).into_iter().find(is_own) else { return Class::named(name) };

    let class = json::to_json(&object);
    let class = Manifest(&class);
    // With the annotation, AWS's controller does not read the class (classifyIngress in pkg/ingress/group_loader.go).
    let parameters = if legacy_name.is_some() { Parameters::None } else { find_parameters(class, world) };
    let controller = Some(class.get("spec.controller").text().to_owned());
    Class { name: class.name().to_owned(), controller, parameters }
}

fn find_parameters(class: Manifest<'_>, world: &World) -> Parameters {
    let reference = class.get("spec.parameters");
    if reference.get("apiGroup").text() != AWS_BALANCERS {
        return Parameters::None;
    }
    let key = Key::new("", reference.get("name").text());
    let object = find_custom(world, AWS_BALANCERS, reference.get("kind").text(), &key);
    object.map_or(Parameters::Missing, |object| read_parameters(&object))
}

fn read_parameters(object: &Object) -> Parameters {
    Parameters::Spec(Manifest(&json::to_json(object)).get("spec").0.clone())
}

fn list_gateway_classes(route: &Object, world: &World) -> Vec<Class> {
    let manifest = json::to_json(route);
    let mut classes = Vec::new();
    for parent in Manifest(&manifest).get("spec.parentRefs").items() {
        let key = Key::new(parent.get("namespace").text_or(&route.meta().namespace), parent.get("name").text());
        let Some(gateway) = find_custom(world, GATEWAY_API, "Gateway", &key) else { continue };
        let name = read_text(&gateway, "spec.gatewayClassName");
        let class = find_custom(world, GATEWAY_API, "GatewayClass", &Key::new("", &name));
        classes.push(match class {
            Some(class) => Class { controller: Some(read_text(&class, "spec.controllerName")), ..Class::named(&name) },
            // Only the missing class could say what the targets are.
            None => Class { parameters: Parameters::Missing, ..Class::named(&name) },
        });
    }
    classes
}

fn find_custom(world: &World, group: &str, name: &str, key: &Key) -> Option<Arc<Object>> {
    let kinds = request_paths::list_kinds(world);
    world.object(kinds.into_iter().find(|kind| kind.group() == group && kind.name() == name)?, key)
}

fn read_text(object: &Object, keys: &str) -> String {
    Manifest(&json::to_json(object)).get(keys).text().to_owned()
}
