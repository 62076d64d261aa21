//! The documents of the texts that were parsed so far. Most texts are the same before and after a change.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::rc::Rc;

use serde_json::Value;

use super::tree::{Digest, digest};

/// Each document with its line; or the line and the cause of an error.
pub(super) type Documents = Result<Vec<(usize, Value)>, (usize, String)>;

/// A copy shares its content.
#[derive(Clone, Default)]
pub(super) struct Parsed(Rc<RefCell<BTreeMap<Digest, Documents>>>);

impl Parsed {
    pub fn parse(&self, text: &str) -> Documents {
        self.0.borrow_mut().entry(digest([text])).or_insert_with(|| import::documents(text)).clone()
    }
}
