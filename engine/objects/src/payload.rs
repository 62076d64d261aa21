//! `Payload` for objects: their estimated size in etcd, and the revision that readers see.

use crate::{Labels, Lease, Object};
use kernel::{Instant, Payload};

/// Size of an object with little more than a name. [bytes]
const SMALL: usize = 300;

impl Payload for Object {
    #[inline]
    fn size(&self) -> usize {
        match self {
            // etcd asks several times per renewal.
            Object::Lease(Lease { meta, .. }) if meta.labels.is_empty() && meta.annotations.is_empty() => SMALL,
            _ => estimated_size(self),
        }
    }

    fn order(&self, other: &Self) -> std::cmp::Ordering {
        self.meta().uid.cmp(&other.meta().uid)
    }

    #[inline]
    fn revision(&self) -> u64 {
        self.meta().resource_version
    }

    fn set_revision(&mut self, revision: u64) {
        self.meta_mut().resource_version = revision;
    }

    #[inline]
    fn difference(&self, newer: &Self) -> Option<u64> {
        let (Object::Lease(old), Object::Lease(new)) = (self, newer) else { return None };
        new.is_renewal_of(old).then_some(old.renewed.as_nanos())
    }

    fn earlier(&self, difference: u64) -> Self {
        match self {
            Object::Lease(lease) => Object::Lease(Lease { renewed: Instant::from_nanos(difference), ..lease.clone() }),
            other => other.clone(),
        }
    }
}

/// An estimate of the protobuf size from the parts that vary between objects. [bytes]
fn estimated_size(object: &Object) -> usize {
    let meta = object.meta();
    let labels = |labels: &Labels| match labels.is_empty() {
        true => 0,
        false => labels.iter().map(|(k, v)| k.len() + v.len() + 8).sum::<usize>(),
    };
    let base = match object {
        Object::Pod(pod) => 1_600 + 400 * pod.spec.api.containers.len(),
        Object::Node(node) => 2_000 + 120 * node.status.images.len(),
        Object::Deployment(_) | Object::ReplicaSet(_) => 900,
        Object::Event(event) => 500 + event.message.len(),
        Object::ConfigMap(map) => 150 + map.data.iter().map(|(k, v)| k.len() + v.len()).sum::<usize>(),
        Object::Namespace(_) | Object::ServiceAccount(_) | Object::Lease(_) => SMALL,
        Object::StatefulSet(_) | Object::DaemonSet(_) | Object::Job(_) | Object::CronJob(_) => 1_300,
        Object::EndpointSlice(slice) => 400 + 180 * slice.api.endpoint_count(),
        Object::Secret(secret) => {
            200 + secret.api.data.iter().flatten().map(|(k, v)| k.len() + v.0.len()).sum::<usize>()
        }
        Object::Custom(custom) => 120 + custom.content.values().map(json_size).sum::<usize>(),
        _ => 450,
    };
    base + labels(&meta.labels) + labels(&meta.annotations)
}

/// An estimate of the length as JSON. [bytes]
fn json_size(value: &serde_json::Value) -> usize {
    use serde_json::Value;
    match value {
        Value::Null | Value::Bool(_) | Value::Number(_) => 6,
        Value::String(text) => text.len() + 3,
        Value::Array(items) => items.iter().map(json_size).sum::<usize>() + 2,
        Value::Object(map) => map.iter().map(|(name, value)| name.len() + 4 + json_size(value)).sum::<usize>() + 2,
    }
}
