//! JSON from a client to a typed object of a served kind, with upstream's error texts. The crate `decoder` does the
//! reading.

pub use decoder::{Decode, DecodeError, Outcome};
use k8s_openapi::api::apps::v1::{Deployment, ReplicaSet};
use k8s_openapi::api::coordination::v1::Lease;
use k8s_openapi::api::core::v1::{ConfigMap, Event, Namespace, Node, Pod, ServiceAccount};
use k8s_openapi::apimachinery::pkg::apis::meta::v1::{LabelSelector, ObjectMeta};
use serde::de::DeserializeOwned;
use serde_json::Value;

use super::kind::Kind;
use super::quantity::Quantity;

macro_rules! swapped {
    (status, $one:ident, $other:ident) => {
        std::mem::swap(&mut $one.status, &mut $other.status)
    };
    ($without_status:ident, $one:ident, $other:ident) => {
        ()
    };
}

macro_rules! decoded {
    ($($variant:ident, $type:ty, $compiled:ty, $status:ident, $generation:literal;)*) => {
        /// A typed object of one of the served kinds.
        #[derive(Clone, PartialEq, Debug)]
        #[allow(missing_docs)]
        pub enum Decoded {
            Pod(Box<Pod>),
            Node(Box<Node>),
            Namespace(Box<Namespace>),
            Event(Box<Event>),
            ConfigMap(Box<ConfigMap>),
            ServiceAccount(Box<ServiceAccount>),
            Deployment(Box<Deployment>),
            ReplicaSet(Box<ReplicaSet>),
            Lease(Box<Lease>),
            $($variant(Box<$type>),)*
        }

        /// Decodes one of the kinds that are stored as k8s-openapi types.
        fn resource(kind: Kind, value: &Value) -> Result<Outcome<Decoded>, DecodeError> {
            Ok(match kind {
                $(Kind::$variant => decode_known(value)?.map(|object| Decoded::$variant(Box::new(object))),)*
                _ => return Err(DecodeError(format!("no kind {}", kind.name()))),
            })
        }

        /// Evaluates the same expression for the object inside each variant.
        macro_rules! with_object {
            ($decoded:expr, $object:ident => $body:expr) => {
                match $decoded {
                    Decoded::Pod($object) => $body,
                    Decoded::Node($object) => $body,
                    Decoded::Namespace($object) => $body,
                    Decoded::Event($object) => $body,
                    Decoded::ConfigMap($object) => $body,
                    Decoded::ServiceAccount($object) => $body,
                    Decoded::Deployment($object) => $body,
                    Decoded::ReplicaSet($object) => $body,
                    Decoded::Lease($object) => $body,
                    $(Decoded::$variant($object) => $body,)*
                }
            };
        }

        impl Decoded {
            pub fn kind(&self) -> Kind {
                match self {
                    Decoded::Pod(_) => Kind::Pod,
                    Decoded::Node(_) => Kind::Node,
                    Decoded::Namespace(_) => Kind::Namespace,
                    Decoded::Event(_) => Kind::Event,
                    Decoded::ConfigMap(_) => Kind::ConfigMap,
                    Decoded::ServiceAccount(_) => Kind::ServiceAccount,
                    Decoded::Deployment(_) => Kind::Deployment,
                    Decoded::ReplicaSet(_) => Kind::ReplicaSet,
                    Decoded::Lease(_) => Kind::Lease,
                    $(Decoded::$variant(_) => Kind::$variant,)*
                }
            }

            pub fn metadata(&self) -> &ObjectMeta {
                with_object!(self, object => &object.metadata)
            }

            pub fn metadata_mut(&mut self) -> &mut ObjectMeta {
                with_object!(self, object => &mut object.metadata)
            }

            /// Exchanges the status with that of `other`, an object of the same kind.
            pub fn swap_status(&mut self, other: &mut Decoded) {
                match (self, other) {
                    (Decoded::Pod(one), Decoded::Pod(other)) => swapped!(status, one, other),
                    (Decoded::Node(one), Decoded::Node(other)) => swapped!(status, one, other),
                    (Decoded::Namespace(one), Decoded::Namespace(other)) => swapped!(status, one, other),
                    (Decoded::Deployment(one), Decoded::Deployment(other)) => swapped!(status, one, other),
                    (Decoded::ReplicaSet(one), Decoded::ReplicaSet(other)) => swapped!(status, one, other),
                    $((Decoded::$variant(_one), Decoded::$variant(_other)) => swapped!($status, _one, _other),)*
                    _ => {}
                }
            }

            /// The object as JSON, with apiVersion and kind.
            pub fn to_json(&self) -> Value {
                // Cannot fail: typed objects are maps with text keys.
                with_object!(self, object => serde_json::to_value(object).unwrap_or_default())
            }

            /// The compact form, if the kind is stored as a k8s-openapi type; otherwise the object itself.
            pub fn into_resource(self, admit: super::resource::Admit<'_>) -> Result<super::Object, Self> {
                match self {
                    $(Decoded::$variant(object) => Ok(super::Object::$variant(super::Resource::new(*object, admit))),)*
                    other => Err(other),
                }
            }
        }
    };
}
super::resource::resources!(decoded);

/// Decodes an object of `kind`. The caller has checked the value's apiVersion and kind.
pub fn decode(kind: Kind, value: &Value) -> Result<Outcome<Decoded>, DecodeError> {
    Ok(match kind {
        Kind::Pod => decode_known(value)?.map(|pod| Decoded::Pod(Box::new(pod))),
        Kind::Node => decode_known(value)?.map(|node| Decoded::Node(Box::new(node))),
        Kind::Namespace => decode_known(value)?.map(|namespace| Decoded::Namespace(Box::new(namespace))),
        Kind::Event => decode_known(value)?.map(|event| Decoded::Event(Box::new(event))),
        Kind::ConfigMap => decode_known(value)?.map(|map| Decoded::ConfigMap(Box::new(map))),
        Kind::ServiceAccount => decode_known(value)?.map(|account| Decoded::ServiceAccount(Box::new(account))),
        Kind::Deployment => decode_known::<Deployment>(value)?.map(|mut deployment| {
            deployment.spec.get_or_insert_default();
            if let Some(spec) = &mut deployment.spec {
                mark_present(&mut spec.selector, value);
            }
            Decoded::Deployment(Box::new(deployment))
        }),
        Kind::ReplicaSet => decode_known::<ReplicaSet>(value)?.map(|mut set| {
            let spec = set.spec.get_or_insert_default();
            mark_present(&mut spec.selector, value);
            Decoded::ReplicaSet(Box::new(set))
        }),
        Kind::Lease => decode_known(value)?.map(|lease| Decoded::Lease(Box::new(lease))),
        _ => resource(kind, value)?.map(|mut object| {
            match &mut object {
                Decoded::StatefulSet(set) => mark_present(&mut set.spec.get_or_insert_default().selector, value),
                Decoded::DaemonSet(set) => mark_present(&mut set.spec.get_or_insert_default().selector, value),
                _ => {}
            }
            object
        }),
    })
}

/// Decodes a type whose reader is compiled already.
pub fn decode_known<T: Decode>(value: &Value) -> Result<Outcome<T>, DecodeError> {
    T::decode(value, canonical_quantity)
}

/// Decodes any k8s-openapi type. Each crate that calls it compiles the type's reader again.
pub fn decode_as<T: DeserializeOwned>(value: &Value) -> Result<Outcome<T>, DecodeError> {
    decoder::decode(value, canonical_quantity)
}

fn canonical_quantity(text: &str) -> Result<String, DecodeError> {
    Quantity::parse(text).map(Quantity::canonical).map_err(|error| DecodeError(error.to_string()))
}

/// `Deployment in version "v1" cannot be handled as a Deployment: ...`, the message of a 400.
pub fn cannot_be_handled(kind: &str, api_version: &str, why: &str) -> String {
    let version = api_version.rsplit('/').next().unwrap_or_default();
    format!("{kind} in version \"{version}\" cannot be handled as a {kind}: {why}")
}

/// `strict decoding error: unknown field "a", unknown field "b"`.
pub fn strict_error(problems: &[String]) -> String {
    format!("strict decoding error: {}", problems.join(", "))
}

/// Whether a required selector is missing; `{}` is decoded as an empty `matchLabels`.
pub fn selector_is_missing(selector: &LabelSelector) -> bool {
    selector.match_labels.is_none() && selector.match_expressions.is_none()
}

fn mark_present(selector: &mut LabelSelector, value: &Value) {
    if selector_is_missing(selector) && value.pointer("/spec/selector").is_some_and(Value::is_object) {
        selector.match_labels = Some(Default::default());
    }
}

#[cfg(test)]
mod tests {
    use k8s_openapi::api::core::v1::Secret;
    use k8s_openapi::apiextensions_apiserver::pkg::apis::apiextensions::v1::JSONSchemaProps;
    use serde_json::json;

    use super::*;

    fn error(kind: Kind, value: Value) -> String {
        decode(kind, &value).expect_err("refused").0
    }

    #[test]
    fn wrong_types_read_as_go_says_it() {
        assert_eq!(
            error(Kind::Deployment, json!({"spec": {"replicas": "3"}})),
            "json: cannot unmarshal string into Go struct field DeploymentSpec.spec.replicas of type int32"
        );
        assert_eq!(
            error(Kind::Deployment, json!({"spec": {"template": {"spec": {"containers": {"name": "a"}}}}})),
            "json: cannot unmarshal object into Go struct field PodSpec.spec.template.spec.containers of type \
             []v1.Container"
        );
        assert_eq!(
            error(Kind::Pod, json!({"spec": {"nodeSelector": "ssd"}})),
            "json: cannot unmarshal string into Go struct field PodSpec.spec.nodeSelector of type map[string]string"
        );
        assert_eq!(
            error(Kind::Pod, json!({"spec": {"containers": [{"imagePullPolicy": 1}]}})),
            "json: cannot unmarshal number into Go struct field Container.spec.containers.imagePullPolicy of \
             type v1.PullPolicy"
        );
        assert_eq!(
            error(Kind::Pod, json!({"spec": {"securityContext": []}})),
            "json: cannot unmarshal array into Go struct field PodSpec.spec.securityContext of type \
             v1.PodSecurityContext"
        );
        assert_eq!(error(Kind::Pod, json!([])), "json: cannot unmarshal array into Go value of type v1.Pod");
        assert_eq!(
            error(Kind::Deployment, json!({"spec": {"strategy": {"rollingUpdate": {"maxSurge": true}}}})),
            "json: cannot unmarshal bool into Go value of type int32"
        );
    }

    #[test]
    fn quantities_are_canonical_and_bad_ones_refused() {
        let pod =
            json!({"spec": {"containers": [{"name": "a", "resources": {"limits": {"cpu": 0.5, "memory": "1024Mi"}}}]}});
        let outcome = decode(Kind::Pod, &pod).expect("decoded");
        let limits = &outcome.object.to_json()["spec"]["containers"][0]["resources"]["limits"];
        assert_eq!(*limits, json!({"cpu": "500m", "memory": "1Gi"}));
        let bad = json!({"spec": {"containers": [{"resources": {"limits": {"cpu": "1x"}}}]}});
        assert!(error(Kind::Pod, bad).starts_with("quantities must match the regular expression"));
    }

    #[test]
    fn unknown_fields_are_noted_with_their_path() {
        let pod = json!({"specs": 1, "spec": {"containers": [{"name": "a", "enviroment": {}, "resource": {}}]}});
        let problems = decode(Kind::Pod, &pod).expect("decoded").problems;
        assert!(problems.contains(&"unknown field \"specs\"".to_owned()), "{problems:?}");
        assert!(problems.contains(&"unknown field \"spec.containers[0].enviroment\"".to_owned()), "{problems:?}");
        assert_eq!(strict_error(&problems[..1]), format!("strict decoding error: {}", problems[0]));
    }

    #[test]
    fn zero_values_are_dropped_and_added_as_in_go() {
        let pod = json!({
            "metadata": {"labels": {}, "finalizers": []},
            "spec": {"hostNetwork": false, "priority": 0, "terminationGracePeriodSeconds": 0, "dnsPolicy": "",
                     "volumes": [{"name": "v", "emptyDir": {}}],
                     "containers": [{"name": "a", "args": [""], "ports": []}]}
        });
        let stored = decode(Kind::Pod, &pod).expect("decoded").object.to_json();
        assert_eq!(
            stored,
            json!({
                "apiVersion": "v1", "kind": "Pod", "metadata": {},
                "spec": {"priority": 0, "terminationGracePeriodSeconds": 0,
                         "volumes": [{"name": "v", "emptyDir": {}}],
                         "containers": [{"name": "a", "args": [""], "resources": {}}]},
                "status": {}
            })
        );
    }

    #[test]
    fn an_empty_selector_is_not_a_missing_one() {
        let spec = |value: Value| match decode(Kind::Deployment, &value).expect("decoded").object {
            Decoded::Deployment(deployment) => deployment.spec.expect("spec"),
            _ => panic!("a deployment"),
        };
        assert!(selector_is_missing(&spec(json!({"spec": {}})).selector));
        assert!(!selector_is_missing(&spec(json!({"spec": {"selector": {}}})).selector));
        assert!(!selector_is_missing(&spec(json!({"spec": {"selector": {"matchLabels": {}}}})).selector));
    }

    #[test]
    fn a_schema_holds_schemas_lists_and_flags() {
        let schema = json!({"type": "object", "properties": {
            "names": {"type": "array", "items": {"type": "string", "kind": "x"}},
            "ports": {"additionalProperties": {"type": "integer"}, "dependencies": {"a": ["b"]}},
            "any": {"additionalProperties": true}}});
        let outcome = decode_as::<JSONSchemaProps>(&schema).expect("decoded");
        assert_eq!((outcome.problems.len(), outcome.unknown), (0, vec!["/properties/names/items/kind".to_owned()]));
        let again = serde_json::to_value(&outcome.object).expect("JSON");
        assert_eq!(again.pointer("/properties/ports"), schema.pointer("/properties/ports"));
        assert_eq!(again["properties"]["any"]["additionalProperties"], true);
        let error = |value| decode_as::<JSONSchemaProps>(&value).expect_err("refused").0;
        assert_eq!(error(json!({"additionalProperties": 1})), "boolean or JSON schema expected");
        assert!(error(json!({"items": {"type": 1}})).ends_with("of type string"));
    }

    #[test]
    fn bad_base64_says_where() {
        let error = decode_as::<Secret>(&json!({"data": {"k": "not base64"}})).expect_err("refused").0;
        assert_eq!(error, "illegal base64 data at input byte 3");
        let wrapped = decode_as::<Secret>(&json!({"data": {"k": "aGVsbG8g\r\nd29ybGQ=\n"}})).expect("decoded").object;
        assert_eq!(wrapped.data.expect("data")["k"].0, b"hello world");
    }
}
