//! The values that Secrets have had, so that what a figure quotes can be kept free of them.

use std::collections::BTreeSet;

use base64::prelude::{BASE64_STANDARD, Engine};
use objects::{Kind, json};

use super::{Content, History};

impl History {
    /// Each line of each value, and each value in base64. `None` if versions of Secrets are missing. A history that was
    /// read from a file has no values.
    pub fn list_secret_values(&self) -> Option<BTreeSet<String>> {
        if self.ends.contains_key(Kind::Secret.name()) {
            return None;
        }

        let mut values = BTreeSet::new();
        let secrets = self.all_objects().filter(|versions| versions.kind == Kind::Secret.name());
        for (_, content) in secrets.flat_map(|versions| &versions.writes) {
            let Content::Whole(secret) = content else { continue };
            let secret = json::to_json(secret);
            let data = secret["data"].as_object().into_iter().flat_map(|data| data.values());
            for encoded in data.filter_map(|value| value.as_str()) {
                values.insert(encoded.to_owned());
                if let Ok(decoded) = BASE64_STANDARD.decode(encoded) {
                    values.extend(String::from_utf8_lossy(&decoded).lines().map(|line| line.trim().to_owned()));
                }
            }
        }
        values.remove("");
        Some(values)
    }
}
