//! The remedies that have worked, and their words.

use serde::Serialize;
use simulation::assumptions::Assumptions;
use simulation::outcome::verdict::Subject;
use simulation::outcome::verdict::seeds::Verdicts;
use simulation::outcome::verdict::text::{counts, names, what};

use crate::patch::Patch;

#[derive(Clone, Debug, Default, Serialize)]
#[non_exhaustive]
pub struct Remedies {
    /// The best one first.
    pub worked: Vec<Remedy>,
    /// Workloads that no usual remedy has helped.
    pub without: Vec<Subject>,
    /// What the runs have assumed.
    #[serde(skip)]
    pub assumptions: Assumptions,
}

#[derive(Clone, Debug, Serialize)]
#[non_exhaustive]
pub struct Remedy {
    #[serde(rename = "changes")]
    pub patch: Patch,
    pub helps: Vec<Subject>,
    /// Whether it only loosens budgets, whatever that does to their workloads.
    pub only_loosens: bool,
    /// The answer to the same question after the changes.
    pub verdict: Verdicts,
}

impl Remedies {
    /// The remedy that leaves workloads better off.
    pub fn best(&self) -> Option<&Remedy> {
        self.worked.iter().find(|remedy| !remedy.only_loosens)
    }

    /// For the end of an answer; empty if no finding needs a remedy.
    pub fn text(&self, maximum: usize) -> String {
        let mut out = String::new();
        for (place, remedy) in self.worked.iter().enumerate() {
            let is_mild = remedy.verdict.findings.iter().all(|one| !one.worst.is_serious());
            let title = match remedy.only_loosens {
                true => format!("{} let the drain finish", if place == 0 { "To" } else { "Or only" }),
                false if is_mild => "Remedy".to_owned(),
                false => format!("Remedy for {}", names(&remedy.helps)),
            };
            out += format!("\n{title}, tried in the copy: {}.\n", counts(&remedy.verdict)).as_str();
            out.extend(remedy.patch.commands(maximum).iter().map(|line| format!("  {line}\n")));
            out.extend(
                remedy.verdict.findings.first().map(|worst| format!("  # The worst that remains: {}.\n", what(worst))),
            );
        }
        if !self.without.is_empty() {
            out += format!("\nNo usual remedy helps {}.\n", names(&self.without)).as_str();
        }
        out
    }
}
