//! DeviceClasses and ResourceSlices that stand for devices which the files do not describe.
//!
//! Nothing says how many there are, or where. So every node has enough of them, and no pod waits for a device.

use std::collections::BTreeSet;

use objects::Kind;
use objects::devices::ASSUMED_CLASS;
use serde_json::{Value, json};

use crate::value::{annotation, kind, list};

/// The driver of assumed devices, and the class of the claims that were not saved.
pub(crate) const DRIVER: &str = "derived.wavetank.dev";
/// As many as one claim can have.
const DEVICES: usize = 32;

/// The classes that a ResourceClaim or a template asks for.
pub(crate) fn list_classes(object: &Value) -> BTreeSet<&str> {
    let spec = match kind(object) {
        "ResourceClaim" => &object["spec"],
        "ResourceClaimTemplate" => &object["spec"]["spec"],
        _ => return BTreeSet::new(),
    };
    let requests = list(&spec["devices"]["requests"]).iter();
    let wishes = requests.flat_map(|request| list(&request["firstAvailable"]).iter().chain([&request["exactly"]]));
    wishes.filter_map(|wish| wish["deviceClassName"].as_str()).collect()
}

/// Whether an object is a slice of known devices.
pub(crate) fn is_real_slice(object: &Value) -> bool {
    kind(object) == Kind::RESOURCE_SLICE.name() && annotation(object, ASSUMED_CLASS).is_empty()
}

pub(crate) fn make_class(name: &str) -> Value {
    let of = Kind::DEVICE_CLASS;
    let selector = json!({"cel": {"expression": format!("device.driver == '{DRIVER}'")}});
    json!({"apiVersion": of.api_version(), "kind": of.name(), "metadata": {"name": name}, "spec": {"selectors": [selector]}})
}

/// A slice of assumed devices, which is named after their class.
pub(crate) fn make_slice(class: &str) -> Value {
    let of = Kind::RESOURCE_SLICE;
    // The pods that share a claim must run on one node, as with a GPU.
    let make_device =
        |number| json!({"name": format!("assumed-{number}"), "allowMultipleAllocations": true, "bindsToNode": true});
    json!({
        "apiVersion": of.api_version(),
        "kind": of.name(),
        "metadata": {"name": class, "annotations": {ASSUMED_CLASS: class}},
        "spec": {
            "driver": DRIVER,
            "allNodes": true,
            "pool": {"name": class, "generation": 1, "resourceSliceCount": 1},
            "devices": Vec::from_iter((0..DEVICES).map(make_device)),
        },
    })
}
