//! The remedies that have worked, and their words.

use std::fmt::{self, Display, Formatter};

use serde::Serialize;
use simulation::assumptions::Assumptions;
use simulation::number::counted;
use verdict::Subject;
use verdict::seeds::Verdicts;
use verdict::text::{counts, names, what};

use crate::patch::Patch;
use crate::screen::{wrap_paragraph, write_heading};

const COMMENT: &str = "  # ";

#[derive(Clone, Debug, Default, Serialize)]
pub struct Remedies {
    /// The best one first.
    pub worked: Vec<Remedy>,
    /// Workloads that no usual remedy has helped.
    pub without: Vec<Subject>,
    /// What may help, but could do harm as a patch.
    pub advice: Vec<Advice>,
    /// What the runs have assumed.
    #[serde(skip)]
    pub assumptions: Assumptions,
}

#[derive(Clone, Debug, Serialize)]
pub struct Remedy {
    #[serde(rename = "changes")]
    pub patch: Patch,
    pub helps: Vec<Subject>,
    /// Whether it only loosens budgets, whatever that does to their workloads.
    pub only_loosens: bool,
    /// The answer to the same question after the changes.
    pub verdict: Verdicts,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Advice {
    pub who: Vec<Subject>,
    /// About each of them.
    pub text: String,
}

impl Display for Advice {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {}", names(&self.who), self.text)
    }
}

impl Remedies {
    /// The workloads that have neither a remedy nor advice.
    pub fn unhelped(&self) -> Vec<&Subject> {
        self.without.iter().filter(|who| !self.advice.iter().any(|advice| advice.who.contains(who))).collect()
    }

    /// The remedy that leaves workloads better off.
    pub fn best(&self) -> Option<&Remedy> {
        self.worked.iter().find(|remedy| !remedy.only_loosens)
    }

    /// For the end of an answer, with at most so many changes; empty if no finding needs a remedy.
    pub fn text(&self, maximum: usize) -> String {
        self.write(maximum, usize::MAX, |prefix, text| format!("{prefix}{text}\n"))
    }

    /// Like `text`, with wrapped lines, and with as many changes and as much advice as fit into `room` lines.
    pub fn fit_text(&self, room: usize) -> String {
        let mut text = String::new();
        for (changes, advice) in [(3, 3), (2, 2), (2, 1), (1, 1), (1, 0)] {
            text = self.write(changes, advice, wrap_sentence);
            if text.lines().count() <= room {
                break;
            }
        }
        text
    }

    /// `write_sentence` gets the beginning of a line, and its words.
    fn write(&self, max_changes: usize, max_advice: usize, write_sentence: fn(&str, &str) -> String) -> String {
        let mut out = String::new();
        for (place, remedy) in self.worked.iter().enumerate() {
            let is_mild = remedy.verdict.findings.iter().all(|one| !one.worst.is_serious() || one.worst.has_gap());
            let title = if remedy.only_loosens {
                format!("{} let the drain finish", if place == 0 { "To" } else { "Or only" })
            } else if is_mild {
                "Remedy".to_owned()
            } else {
                format!("Remedy for {}", names(&remedy.helps))
            };
            out.push('\n');
            out += &write_sentence("", &format!("{title}, tried in the copy: {}.", counts(&remedy.verdict)));

            let changes = remedy.patch.changes();
            for change in changes.iter().take(max_changes) {
                out += &write_sentence(COMMENT, &change.description());
                out.extend(change.command().map(|command| format!("  {command}\n")));
            }
            if let more @ 1.. = changes.len().saturating_sub(max_changes) {
                out += &write_sentence(COMMENT, &format!("and {}", counted(more, "more change")));
            }
            if let Some(worst) = remedy.verdict.findings.first() {
                out += &write_sentence(COMMENT, &format!("The worst that remains: {}.", what(worst)));
            }
        }

        if !self.advice.is_empty() {
            out += &format!("\n{}\n", write_heading("Advice, not tried", max_advice, self.advice.len()));
            out.extend(self.advice.iter().take(max_advice).map(|advice| write_sentence("  ", &format!("{advice}."))));
        }

        let unhelped = self.unhelped();
        if !unhelped.is_empty() {
            out.push('\n');
            out += &write_sentence("", &format!("No usual remedy helps {}.", names(unhelped)));
        }
        out
    }
}

/// Wraps a sentence. Each line of a wrapped comment starts as a comment, so that users can paste it together with the
/// commands.
fn wrap_sentence(prefix: &str, text: &str) -> String {
    if prefix != COMMENT {
        return wrap_paragraph(prefix, text, prefix.len() + 2);
    }
    wrap_paragraph(prefix, text, prefix.len()).replace("\n    ", &format!("\n{COMMENT}"))
}
