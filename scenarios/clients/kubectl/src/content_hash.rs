//! The hash in the names of generated ConfigMaps and Secrets.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/kubectl/pkg/util/hash/hash.go.

use api::yaml_out;
use serde_json::Value;
use sha2::{Digest, Sha256};

/// Ten characters that stand for `content`.
pub(crate) fn suffix(content: &Value) -> String {
    let digest = Sha256::digest(yaml_out::compact(content));
    let digits: String = digest.iter().take(5).map(|byte| format!("{byte:02x}")).collect();
    // Vowels and digits that look like them are avoided.
    let letter = |digit: char| match digit {
        '0' => 'g',
        '1' => 'h',
        '3' => 'k',
        'a' => 'm',
        'e' => 't',
        digit => digit,
    };
    digits.chars().map(letter).collect()
}
