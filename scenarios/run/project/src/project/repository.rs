//! The key `repository`: where the project's files are published.

use serde_json::Value;

use super::{Cause, ProjectError, ProjectFile};
use crate::web::is_repository;

const KEY: &str = "repository";

impl ProjectFile {
    pub fn repository_urls(&self) -> Vec<&str> {
        self.repository_values().iter().filter_map(Value::as_str).collect()
    }

    pub(super) fn check_repository(&self) -> Result<(), ProjectError> {
        let wrong = self.repository_values().iter().find(|value| !value.as_str().is_some_and(is_repository));
        let Some(wrong) = wrong else { return Ok(()) };
        let text =
            format!("`{KEY}` must be a URL such as \"https://github.com/OWNER/NAME\", or a list of them, not {wrong}");
        Err(self.error(self.document.line(KEY), Cause::of_value(text.into())))
    }

    fn repository_values(&self) -> &[Value] {
        let Some(value) = self.document.values.get(KEY) else { return &[] };
        value.as_array().map_or(std::slice::from_ref(value), Vec::as_slice)
    }
}
