//! Checks the clauses of a format string against the types of its values: `'%d pods'.format([3])`.
//!
//! Models: cel-go ext/formatting.go.

use std::fmt;

use super::types::Type;

pub(super) enum FormatError {
    End,
    UnknownClause(char),
    TooFewValues(usize),
    TooManyValues { clauses: usize, values: usize },
    WrongType { place: usize, rule: &'static str, given: String },
}

pub(super) fn check(text: &str, values: &[Type<'_>]) -> Result<(), FormatError> {
    let text = text.replace("%%", "");
    let clauses: Vec<&str> = text.split('%').skip(1).collect();

    for (place, clause) in clauses.iter().enumerate() {
        let after_precision = clause.strip_prefix('.').map(|rest| rest.trim_start_matches(char::is_numeric));
        let letter = after_precision.unwrap_or(clause).chars().next().ok_or(FormatError::End)?;
        let value = values.get(place).ok_or(FormatError::TooFewValues(place))?;

        let (types, rule) = accepted_by(letter).ok_or(FormatError::UnknownClause(letter))?;
        if !value.is_dynamic() && !types.split(' ').any(|name| name == value.name()) {
            return Err(FormatError::WrongType { place, rule, given: value.to_string() });
        }
    }

    if values.len() > clauses.len() {
        return Err(FormatError::TooManyValues { clauses: clauses.len(), values: values.len() });
    }
    Ok(())
}

/// The types that a clause accepts, and the message for others.
fn accepted_by(letter: char) -> Option<(&'static str, &'static str)> {
    Some(match letter {
        'd' => ("int uint", "decimal clause can only be used on integers"),
        'o' => ("int uint", "octal clause can only be used on integers"),
        'f' => ("double string", "fixed-point clause can only be used on doubles"),
        'e' => ("double string", "scientific clause can only be used on doubles"),
        'b' => ("int uint bool", "only integers and bools can be formatted as binary"),
        'x' | 'X' => ("int uint string bytes", "only integers, byte buffers, and strings can be formatted as hex"),
        's' => (
            "string bool bytes int uint double map list type duration timestamp null",
            "string clause can only be used on strings, bools, bytes, ints, doubles, maps, lists, types, durations, \
             and timestamps",
        ),
        _ => return None,
    })
}

impl FormatError {
    /// The position of the value that is wrong.
    pub fn value(&self) -> Option<usize> {
        if let FormatError::WrongType { place, .. } = self { Some(*place) } else { None }
    }
}

impl fmt::Display for FormatError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            FormatError::End => f.write_str("unexpected end of string"),
            FormatError::UnknownClause(letter) => {
                write!(f, "could not parse formatting clause: unrecognized formatting clause \"{letter}\"")
            }
            FormatError::TooFewValues(place) => write!(f, "index {place} out of range"),
            FormatError::TooManyValues { clauses, values } => {
                write!(f, "too many arguments supplied to string.format (expected {clauses}, got {values})")
            }
            FormatError::WrongType { rule, given, .. } => {
                write!(f, "error during formatting: {rule}, was given {given}")
            }
        }
    }
}
