//! Writes the fields of `fault-began`.

use protocol::trace::fault::FaultNote;
use serde::Serialize;

use super::json::Json;

pub(super) fn write(fault: &FaultNote, json: &mut Json) {
    json.text("fault", &fault.label);
    if !fault.targets.is_empty() {
        write_targets("targets", &fault.targets, json);
    }
    if !fault.names.is_empty() {
        json.texts("names", &fault.names);
    }
    if !fault.cut_off.is_empty() {
        write_targets("cut_off", &fault.cut_off, json);
    }
    if fault.expires_watches {
        json.value("expires_watches", true);
    }
}

/// With serde, so that they have the same form as in the account.
fn write_targets(key: &str, targets: &impl Serialize, json: &mut Json) {
    json.key(key);
    json.text += &serde_json::to_string(targets).expect("the kinds of faults are strings");
}
