//! The result of decoding.

/// Why a value is not a valid object of its kind: Go's text, without the sentence around it.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
#[error("{0}")]
pub struct DecodeError(pub String);

/// A decoded object with the errors of strict decoding.
#[derive(Clone, PartialEq, Debug)]
pub struct Outcome<T> {
    /// The object without its unknown fields.
    pub object: T,
    /// `unknown field "spec.replica"`, in the order of the document. fieldValidation=Strict refuses the request, Warn
    /// returns them as warnings, Ignore drops them.
    pub problems: Vec<String>,
    /// JSON pointers to all unknown fields, also those that strict decoding does not report.
    pub unknown: Vec<String>,
}

impl<T> Outcome<T> {
    /// The same findings about another form of the object.
    pub fn map<U>(self, wrap: impl FnOnce(T) -> U) -> Outcome<U> {
        Outcome { object: wrap(self.object), problems: self.problems, unknown: self.unknown }
    }
}
