//! The objects of watch events as JSON, made once for all watches that see them.

use std::collections::VecDeque;
use std::sync::Arc;

use serde_json::Value;
use wavetank_engine::objects::{Object, json, versions};

/// Objects that are kept: as many as change while one event is on its way to all watches.
const KEPT: usize = 64;

/// The latest objects, each with the version in which it was shown if that is not the stored one.
#[derive(Clone, Default)]
pub(super) struct Shown(VecDeque<(Arc<Object>, Option<String>, Arc<Value>)>);

impl Shown {
    pub fn object(&mut self, object: &Arc<Object>, version: Option<&str>) -> Arc<Value> {
        let is_it = |(known, of, _): &&(Arc<Object>, Option<String>, Arc<Value>)| {
            Arc::ptr_eq(known, object) && of.as_deref() == version
        };
        if let Some((_, _, shown)) = self.0.iter().rev().find(is_it) {
            return shown.clone();
        }
        let mut shown = json::with_managed_fields(object);
        if let Some(version) = version {
            versions::from_stored(version, &mut shown);
        }
        let shown = Arc::new(shown);
        if self.0.len() == KEPT {
            self.0.pop_front();
        }
        self.0.push_back((object.clone(), version.map(str::to_owned), shown.clone()));
        shown
    }
}
