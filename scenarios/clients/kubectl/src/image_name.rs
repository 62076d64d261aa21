//! Whether the name of an image is well-formed.
//!
//! Models: github.com/distribution/reference regexp.go (ReferenceRegexp), which kubernetes v1.36.2 uses in
//! staging/src/k8s.io/kubectl/pkg/cmd/{debug,run}.

use std::sync::OnceLock;

use regex::Regex;

/// The error for a name that is not.
pub(crate) const INVALID: &str = "invalid reference format";

const HOST: &str = r"(?:(?:[a-zA-Z0-9]|[a-zA-Z0-9][a-zA-Z0-9-]*[a-zA-Z0-9])(?:\.(?:[a-zA-Z0-9]|[a-zA-Z0-9][a-zA-Z0-9-]*[a-zA-Z0-9]))*|\[(?:[a-fA-F0-9:]+)\])(?::[0-9]+)?";
const PART: &str = "[a-z0-9]+(?:(?:[.]|_|__|[-]+)[a-z0-9]+)*";
const TAG: &str = r"[0-9A-Za-z_][0-9A-Za-z_.-]{0,127}";
const DIGEST: &str = "[A-Za-z][A-Za-z0-9]*(?:[-_+.][A-Za-z][A-Za-z0-9]*)*:[0-9a-fA-F]{32,}";

pub(crate) fn is_valid(image: &str) -> bool {
    static PATTERN: OnceLock<Regex> = OnceLock::new();
    let pattern = || format!("^(?:{HOST}/)?{PART}(?:/{PART})*(?::{TAG})?(?:@{DIGEST})?$");
    PATTERN.get_or_init(|| Regex::new(&pattern()).expect("the pattern is fixed")).is_match(image)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_may_have_a_registry_a_tag_and_a_digest() {
        let digest = format!("busybox:1.36@sha256:{}", "0a".repeat(32));
        for image in ["busybox", "nginx:1.27-alpine", "localhost:5000/a/b_c:v1", "ghcr.io/x/y", &digest] {
            assert!(is_valid(image), "{image}");
        }
        for image in ["", "Busybox", "busybox:", "a b", "nginx:1.27:2", "-x", "nginx@sha256:12"] {
            assert!(!is_valid(image), "{image}");
        }
    }
}
