//! What the last evaluation of a condition has found, and its words in a failure.

use std::sync::Arc;

use import::SecretMask;
use rhai::{Dynamic, EvalAltResult};

use super::Host;
use crate::diagnosis::explain;
use crate::evidence::missing::{describe_missing, is_missing_value};
use crate::evidence::{Evidence, hide_in_literals};
use crate::imports::lock;
use crate::object::Object;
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

    pub fn describe(&mut self, observation: &Observation) -> Option<String> {
        let mask = self.make_mask();
        let screen = self.secrets.make_screen(&mask);
        Some(match observation {
            Observation::Unexplained => return None,
            Observation::Values(evidence) => evidence.describe(screen),
            Observation::NoItems(list) => list.describe_lack(),
            Observation::NoResult => "the condition gives (), so the field that it reads does not exist".to_owned(),
            Observation::Missing(error) => {
                let program = self.program.as_ref()?;
                let report = explain(error, &program.main, &lock(&program.texts), &program.names);
                hide_in_literals(&describe_missing(error, &report), &mask)
            }
        })
    }

    /// The errors of the failed commands from which the values come, each after a semicolon.
    pub fn describe_errors(&mut self, values: &[Dynamic]) -> String {
        let mask = self.make_mask();
        let errors = self.evidence.errors.list(values);
        errors.iter().map(|error| format!("; {}", error.describe(self.secrets.make_screen(&mask)))).collect()
    }

    /// `not within 30s`, followed by what was found.
    pub fn add_observation(&mut self, text: &str, observation: &Observation) -> String {
        self.describe(observation).map_or_else(|| text.to_owned(), |found| format!("{text}: {found}"))
    }

    /// Call this whenever the script may learn the value of a Secret.
    pub fn remember_secrets(&mut self) {
        if let Some(session) = &self.session {
            self.secrets.catch_up(session);
        }
    }

    /// From now on, any value that the script computes may come from a Secret.
    pub fn note_secret_given(&mut self) {
        self.remember_secrets();
        if let Some(program) = &self.program {
            self.secrets.begin_screening(&program.ast);
        }
    }

    /// Notes what a function has returned to the script, such as the output of a command.
    pub fn note_result(&mut self, result: &Dynamic) {
        if !result.is_string() && !result.is_map() && !result.is_array() {
            return;
        }
        self.remember_secrets();
        if self.secrets.is_first_secret(result) {
            self.note_secret_given();
        }
        self.secrets.note_original(result);
    }

    /// Notes what the script has read from an object. The script may have written into an object that is not stored.
    pub fn note_field(&mut self, object: &Object, field: &Dynamic) {
        if object.as_stored().is_some() {
            self.secrets.note_original(field);
        }
    }

    pub fn make_mask(&mut self) -> Arc<SecretMask> {
        self.remember_secrets();
        self.secrets.make_mask()
    }
}
