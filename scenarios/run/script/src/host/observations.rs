//! What the last evaluation of a condition has found, and its words in a failure.

use std::sync::Arc;

use rhai::{Dynamic, EvalAltResult};

use super::Host;
use crate::diagnosis::explain;
use crate::evidence::Evidence;
use crate::evidence::missing::{describe_missing, is_missing_value};
use crate::imports::lock;
use crate::reading::vacuous::ListName;

#[derive(Default)]
pub(crate) enum Observation {
    #[default]
    Unexplained,
    Values(Arc<Evidence>),
    /// The list that `all` or `some` was called on has no items.
    NoItems(ListName),
    /// The error of reading a value that does not exist.
    Missing(Box<EvalAltResult>),
    /// The condition has returned `()`.
    NoResult,
}

impl Host {
    /// An error of a scheduled closure or of a guard only passes through the condition that waits.
    pub fn means_not_yet(&self, error: &EvalAltResult) -> bool {
        self.is_waiting && !self.has_error_elsewhere && is_missing_value(error)
    }

    /// What is known about the result of a condition.
    pub fn observe(&self, result: &Dynamic) -> Observation {
        match self.evidence.find(result) {
            Some(evidence) => Observation::Values(evidence),
            None => self.reading.vacuous.name(result.tag()).map_or(Observation::Unexplained, Observation::NoItems),
        }
    }

    pub fn describe(&self, observation: &Observation) -> Option<String> {
        Some(match observation {
            Observation::Unexplained => return None,
            Observation::Values(evidence) => evidence.describe(),
            Observation::NoItems(list) => list.describe_lack(),
            Observation::NoResult => "the condition gives (), so the field that it reads does not exist".to_owned(),
            Observation::Missing(error) => {
                let program = self.program.as_ref()?;
                let report = explain(error, &program.main, &lock(&program.texts), &program.names);
                describe_missing(error, &report)
            }
        })
    }

    /// The errors of the failed commands from which the values come, each after a semicolon.
    pub fn describe_errors(&self, values: &[Dynamic]) -> String {
        let errors = self.evidence.errors.list(values);
        errors.iter().map(|error| format!("; {}", error.describe())).collect()
    }

    /// `not within 30s`, followed by what was found.
    pub fn add_observation(&self, text: &str, observation: &Observation) -> String {
        self.describe(observation).map_or_else(|| text.to_owned(), |found| format!("{text}: {found}"))
    }
}
