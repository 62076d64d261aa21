//! Compiles an expression as the API server does when it is stored: syntax, types and estimated cost.
//!
//! The crate that evaluates CEL has no type checker. Where this one does not know a type that upstream knows, it
//! accepts.
//!
//! Models: cel-go cel/env.go (Compile), common/{error,errors}.go.

pub mod built_in;
mod cost;
mod declarations;
mod format_strings;
mod inference;
mod types;

use std::fmt;

use kernel::sort::SharedSort;

pub use self::cost::most_in_a_request;
use self::inference::Inference;
pub use self::types::Type;
use objects::custom::Schema;

/// What an expression may use.
#[derive(Clone, Debug, Default)]
pub struct Scope<'s> {
    pub variables: Vec<(&'static str, Type<'s>)>,
    /// Whether there are the types `Object` and `JSONPatch`.
    pub mutates: bool,
    /// The schema of `self`, if the cost is to be estimated.
    pub schema: Option<&'s Schema>,
}

/// An expression without errors.
#[derive(Clone, Debug)]
pub struct Checked<'s> {
    /// The type of its result; `None` if it is not known here.
    pub result: Option<Type<'s>>,
    /// The estimated maximum cost of one evaluation; 0 without an estimate.
    pub cost: u64,
}

impl Checked<'_> {
    /// The type of the result, if it is known and none of those wanted.
    pub fn other_than(&self, wanted: &[&str]) -> Option<String> {
        self.result.as_ref().map(ToString::to_string).filter(|found| !wanted.contains(&found.as_str()))
    }
}

/// The errors of an expression, which print as those of cel-go.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct CompileErrors {
    source: String,
    /// Line and column, both from 1, and the message.
    errors: Vec<(usize, usize, String)>,
}

/// The maximum number of errors that are shown.
const MAX_ERRORS: usize = 100;

impl CompileErrors {
    pub(super) fn new(source: &str, mut errors: Vec<(usize, usize, String)>) -> Self {
        errors.truncate(MAX_ERRORS);
        errors.shared_sort_by_key(|(line, column, _)| (*line, *column));
        CompileErrors { source: source.to_owned(), errors }
    }
}

impl fmt::Display for CompileErrors {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        for (place, (line, column, message)) in self.errors.iter().enumerate() {
            let separator = if place == 0 { "" } else { "\n" };
            write!(f, "{separator}ERROR: <input>:{line}:{column}: {message}")?;
            if let Some(snippet) = line.checked_sub(1).and_then(|line| self.source.lines().nth(line)) {
                write!(f, "\n | {}\n | {}^", snippet.replace('\t', " "), ".".repeat(column.saturating_sub(1)))?;
            }
        }
        Ok(())
    }
}

impl std::error::Error for CompileErrors {}

/// Compiles an expression.
pub fn check<'s>(text: &str, scope: &Scope<'s>) -> Result<Checked<'s>, CompileErrors> {
    let parsed = super::parsed(text)?;
    let expression = parsed.written.expression();
    let inference = Inference::of(expression, scope);
    let placed = |(id, message): (u64, String)| {
        let offset = parsed.written.source_info().offset_for(id).map_or(0, |(start, _)| start as usize);
        let before = text.get(..offset).unwrap_or_default();
        let column = before.rsplit('\n').next().unwrap_or_default().chars().count();
        (before.matches('\n').count() + 1, column + 1, message)
    };
    let errors: Vec<_> = inference.errors().into_iter().take(MAX_ERRORS).map(placed).collect();
    if !errors.is_empty() {
        return Err(CompileErrors::new(text, errors));
    }
    let result =
        Some(inference.type_of(expression.id)).filter(|of| !inference.unsure || !of.to_string().contains("dyn"));
    let schema = scope.schema.filter(|_| !inference.unsure);
    Ok(Checked { result, cost: schema.and_then(|root| cost::estimate(expression, &inference, root)).unwrap_or(0) })
}

/// Whether an expression has a part whose cost upstream estimates, and this checker does not.
pub fn lacks_estimate(text: &str) -> bool {
    let Ok(parsed) = super::parsed(text) else { return false };
    let used = parsed.runnable.references();
    used.has_function(super::preparation::ENTRIES) || used.has_function(super::prices::SORT_BY)
}

#[cfg(test)]
mod tests;
