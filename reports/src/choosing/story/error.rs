//! Why a question about a run has no answer.

use std::fmt;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NoStory {
    pub message: String,
    pub hint: Option<String>,
}

impl NoStory {
    pub(super) fn new(message: impl Into<String>) -> Self {
        NoStory { message: message.into(), hint: None }
    }

    pub(super) fn with_hint(self, hint: impl Into<String>) -> Self {
        NoStory { hint: Some(hint.into()), ..self }
    }
}

impl fmt::Display for NoStory {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.hint {
            Some(hint) => write!(f, "{}\nhelp: {hint}", self.message),
            None => f.write_str(&self.message),
        }
    }
}

impl std::error::Error for NoStory {}
