//! The tables `[[workloads]]`, `[[load_balancers]]` and `[[accept]]`.

use std::collections::BTreeMap;

use serde_json::Value;

use super::{Cause, ProjectError, ProjectFile};
use crate::policy::load_balancer::LoadBalancer;
use crate::policy::{Exception, Policy, PolicyError, Rule};

impl ProjectFile {
    pub fn policy(&self) -> &Policy {
        &self.policy
    }

    pub(super) fn read_policy(&self) -> Result<Policy, ProjectError> {
        let rules = self.policy_entries("workloads", &["name"], Rule::set)?;
        let exceptions = self.policy_entries("accept", &["object", "reason"], Exception::set)?;
        let mut load_balancers = Vec::new();
        for (line, mut row) in self.policy_entries("load_balancers", &["name", "routing_lag"], LoadBalancer::set)? {
            row.line = line;
            load_balancers.push(row);
        }
        Ok(Policy {
            load_balancers,
            rules: rules.into_iter().map(|(line, rule)| Rule { line, ..rule }).collect(),
            exceptions: exceptions.into_iter().map(|(line, exception)| Exception { line, ..exception }).collect(),
        })
    }

    /// Reads a list of tables, each with the line of its first key.
    fn policy_entries<T: Default>(
        &self,
        list: &'static str,
        required: &[&'static str],
        set: fn(&mut T, &str, &str) -> Result<(), PolicyError>,
    ) -> Result<Vec<(Option<usize>, T)>, ProjectError> {
        let Some(tables) = self.document.values.get(list) else { return Ok(Vec::new()) };
        let error = |line: Option<usize>, why: PolicyError| {
            self.error(line.or(self.document.line(list)), Cause::of_value(why.diagnostic()))
        };
        let no_list = || error(None, PolicyError::NoList(list));

        let mut lines = BTreeMap::new();
        let mut entries = Vec::new();
        for table in tables.as_array().ok_or_else(no_list)? {
            let table = table.as_object().ok_or_else(no_list)?;
            let mut entry = T::default();
            let mut first_line = None;
            for (key, value) in table {
                let of_key = lines.entry(key).or_insert_with(|| self.document.lines(&format!("{list}.{key}")).iter());
                let line = of_key.next().copied();
                first_line = first_line.into_iter().chain(line).min();
                set(&mut entry, key, &as_text(value)).map_err(|why| error(line, why))?;
            }

            if let Some(key) = required.iter().find(|key| !table.contains_key(**key)) {
                return Err(error(first_line, PolicyError::Missing(key)));
            }
            entries.push((first_line, entry));
        }
        Ok(entries)
    }
}

/// A text without its quotes; any other value as JSON.
pub(super) fn as_text(value: &Value) -> String {
    value.as_str().map_or_else(|| value.to_string(), str::to_owned)
}
