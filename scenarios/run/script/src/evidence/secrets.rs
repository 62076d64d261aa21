//! The Secrets whose values a script may have read. A variable can keep a value after its Secret has changed.

use std::collections::BTreeMap;
use std::sync::Arc;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use import::SecretMask;
use rhai::{AST, Dynamic};
use simulation::session::Session;
use simulation::session::stored::{Bookmark, Prefix, StoredKey};
use wavetank_engine::objects::{Kind, Object as Stored};

use super::screen::{OriginalTexts, Screen, visit_texts};
use crate::object::Object;

#[derive(Default)]
pub(crate) struct KnownSecrets {
    versions: BTreeMap<(StoredKey, u64), Arc<Stored>>,
    seen: Option<Bookmark>,
    /// With the number of versions that it hides.
    mask: (usize, Arc<SecretMask>),
    has_numeric_secret: bool,
    /// `None` until the script gets hold of a Secret.
    originals: Option<OriginalTexts>,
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
            self.has_numeric_secret = values.iter().any(|value| is_number(value));
            self.mask = (self.versions.len(), SecretMask::new(&values).into());
        }
        self.mask.1.clone()
    }

    /// Leaves out the values that one of the texts has, plain or encoded. `None` if no value remains.
    pub fn make_mask_without(&self, texts: &[String]) -> Option<SecretMask> {
        let mut values = Vec::from_iter(self.versions.values().flat_map(decode_values));
        values.retain(|value| {
            let spellings = [String::from_utf8_lossy(value).into_owned(), STANDARD.encode(value)];
            !texts.iter().any(|text| spellings.iter().any(|spelling| text.contains(spelling.as_str())))
        });
        (!values.is_empty()).then(|| SecretMask::new(&values))
    }

    pub fn make_screen<'a>(&'a self, mask: &'a SecretMask) -> Screen<'a> {
        Screen { mask, originals: self.originals.as_ref(), has_numeric_secret: self.has_numeric_secret }
    }

    pub fn begin_screening(&mut self, script: &AST) {
        self.originals.get_or_insert_with(|| OriginalTexts::of_literals(script));
    }

    pub fn is_screening(&self) -> bool {
        self.originals.is_some()
    }

    /// Whether a result has the value of a Secret in it, while the script has had none so far.
    pub fn is_first_secret(&mut self, result: &Dynamic) -> bool {
        if self.is_screening() || self.versions.is_empty() {
            return false;
        }
        let mask = self.make_mask();
        let screen = Screen::of_mask(&mask);
        let mut has_secret = false;
        visit_texts(result, &mut |text| has_secret = has_secret || screen.show_text(text) != text);
        has_secret
    }

    pub fn note_original(&mut self, value: &Dynamic) {
        if let Some(originals) = &mut self.originals {
            originals.add_value(value);
        }
    }

    /// The parts of a JSON or YAML text are original if the whole text is.
    pub fn note_parsed(&mut self, text: &str, parsed: &Dynamic) {
        if self.make_screen(&self.mask.1).is_original(text) {
            self.note_original(parsed);
        }
    }
}

fn is_number(value: &[u8]) -> bool {
    str::from_utf8(value).is_ok_and(|text| text.trim().parse::<f64>().is_ok())
}

fn decode_values(secret: &Arc<Stored>) -> Vec<Vec<u8>> {
    let secret = Object::stored(secret.clone());
    let values = secret.json()["data"].as_object().into_iter().flat_map(|data| data.values());
    values.filter_map(|value| STANDARD.decode(value.as_str()?).ok()).collect()
}
