//! What a reviewer should know about a change, although it is no finding.

use std::fmt::{self, Display, Formatter};

use serde::Serialize;

use super::{FindingName, Subject};

/// One line about a change. It never fails a gate.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub struct Note {
    pub kind: NoteKind,
    pub who: Subject,
    /// What follows the name of the object: `loses its readiness probe`.
    pub text: String,
    /// All edited fields that are not simulated. The text names only the first few.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub fields: Vec<String>,
    /// For a protection: the findings that it prevents.
    #[serde(skip)]
    pub prevents: &'static [FindingName],
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum NoteKind {
    /// The change removes or weakens a protection, such as a probe or a disruption budget.
    Protection,
    /// The effect depends on a program or on clients that are not simulated.
    NotSimulated,
    /// The verdict on a changed object rests on an object that the files lack.
    Assumed,
}

impl Note {
    pub fn about_assumption(who: &Subject, text: String) -> Self {
        Note { kind: NoteKind::Assumed, who: who.clone(), text, fields: Vec::new(), prevents: &[] }
    }

    pub fn about_protection(who: &Subject, text: String, prevents: &'static [FindingName]) -> Self {
        Note { kind: NoteKind::Protection, who: who.clone(), text, fields: Vec::new(), prevents }
    }

    pub fn about_unsimulated(who: &Subject, text: String) -> Self {
        Note { kind: NoteKind::NotSimulated, who: who.clone(), text, fields: Vec::new(), prevents: &[] }
    }
}

impl Display for Note {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        write!(f, "{} {}", self.who, self.text)
    }
}
