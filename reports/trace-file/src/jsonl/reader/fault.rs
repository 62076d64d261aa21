//! Reads the fields of `fault-began`.

use protocol::trace::fault::{FaultKind, FaultNote, Target};
use serde::Deserialize;
use serde_json::Value;

use super::fields::Fields;

/// Kinds and targets that this version does not know are left out.
pub(super) fn read(fields: &Fields<'_>) -> FaultNote {
    let mut fault = FaultNote::new(&fields.fault, &[]);
    for (kind, targets) in &fields.targets {
        if let Ok(kind) = FaultKind::deserialize(Value::from(kind.as_str())) {
            fault.targets.insert(kind, read_targets(targets));
        }
    }
    fault.names.clone_from(&fields.names);
    fault.cut_off = read_targets(&fields.cut_off);
    fault.expires_watches = fields.expires_watches;
    fault
}

fn read_targets(values: &[Value]) -> Vec<Target> {
    values.iter().filter_map(|value| Target::deserialize(value).ok()).collect()
}
