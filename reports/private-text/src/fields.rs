//! Which fields and values may be private at all.

use objects::quantity::Quantity;

/// Whether users may write anything into a field. All others hold names, labels, images, paths and Kubernetes' words.
pub(crate) fn is_free_field(parent: &str, key: &str) -> bool {
    matches!(
        (parent, key),
        (_, "annotations" | "args" | "binaryData" | "command" | "data" | "stringData")
            | ("env" | "httpHeaders", "value")
    )
}

/// Whether a text is empty, a switch, a number, a quantity, a duration or a time.
pub(crate) fn is_measure(text: &str) -> bool {
    matches!(text, "" | "true" | "false")
        || Quantity::parse(text).is_ok()
        || go::time::parse_duration(text).is_ok()
        || objects::calendar::parse_rfc3339(text).is_ok()
}
