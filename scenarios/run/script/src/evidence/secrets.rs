//! The Secrets whose values a script may have read. A variable can keep a value after its Secret has changed.

use std::collections::BTreeMap;
use std::sync::Arc;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use import::SecretMask;
use simulation::session::Session;
use simulation::session::stored::{Bookmark, Prefix, StoredKey};
use wavetank_engine::objects::{Kind, Object as Stored};

use crate::object::Object;

#[derive(Default)]
pub(crate) struct KnownSecrets {
    versions: BTreeMap<(StoredKey, u64), Arc<Stored>>,
    seen: Option<Bookmark>,
    /// With the number of versions that it hides.
    mask: (usize, Arc<SecretMask>),
}

impl KnownSecrets {
    /// Adds the versions since the last call.
    pub fn catch_up(&mut self, session: &Session) {
        let prefix = Prefix::of(Kind::Secret, "*");
        let new = match self.seen.as_ref().and_then(|seen| session.written_since(seen)) {
            Some(events) => {
                let own = events.filter(|event| prefix.covers(&event.key));
                own.filter_map(|event| Some((event.key.clone(), event.kv.as_ref()?.value.object()?.clone()))).collect()
            }
            None => session.stored(&prefix),
        };
        for (key, secret) in new {
            self.versions.insert((key, secret.meta().resource_version), secret);
        }
        self.seen = Some(session.bookmark());
    }

    pub fn make_mask(&mut self) -> Arc<SecretMask> {
        if self.mask.0 < self.versions.len() {
            let values = Vec::from_iter(self.versions.values().flat_map(decode_values));
            self.mask = (self.versions.len(), SecretMask::new(&values).into());
        }
        self.mask.1.clone()
    }
}

fn decode_values(secret: &Arc<Stored>) -> Vec<Vec<u8>> {
    let secret = Object::stored(secret.clone());
    let values = secret.json()["data"].as_object().into_iter().flat_map(|data| data.values());
    values.filter_map(|value| STANDARD.decode(value.as_str()?).ok()).collect()
}
