//! The table `[test]`: defaults for the arguments of `wavetank test`.

use std::fmt::Display;
use std::path::{Path, PathBuf};

use serde_json::Value;

use super::{Cause, ProjectError, ProjectFile};

impl ProjectFile {
    /// The tests of the project, by their paths from the working directory.
    pub fn test_paths(&self) -> Result<Vec<PathBuf>, ProjectError> {
        let Some(value) = self.test_value("paths") else { return Ok(Vec::new()) };
        let names = value.as_array().map_or(std::slice::from_ref(value), Vec::as_slice);

        // Unlike a path on the command line, one of the file may not be a symlink to the outside.
        let located = |name: &str| match self.root.locate(Path::new(name)) {
            Ok(_) => Ok(self.root.path.join(name)),
            Err(why) => Err(self.test_error("paths", &format!("cannot read {name}: {why}"))),
        };
        names.iter().filter_map(Value::as_str).map(located).collect()
    }

    /// Reads a text with the parser of the flag that has the same name.
    pub fn test_setting<T, E: Display>(
        &self,
        key: &str,
        parse: impl FnOnce(&str) -> Result<T, E>,
    ) -> Result<Option<T>, ProjectError> {
        let text = self.test_value(key).and_then(Value::as_str);
        text.map(parse).transpose().map_err(|why| self.test_error(key, &why))
    }

    pub fn has_strict_tests(&self) -> bool {
        self.test_value("strict") == Some(&Value::Bool(true))
    }

    fn test_value(&self, key: &str) -> Option<&Value> {
        self.document.values.get("test")?.get(key)
    }

    fn test_error(&self, key: &str, why: &dyn Display) -> ProjectError {
        let name = format!("test.{key}");
        self.error(self.document.line(&name), Cause::of_value(format!("`{name}`: {why}").into()))
    }
}
