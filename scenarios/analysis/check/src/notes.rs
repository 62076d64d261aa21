//! The notes on a change, each with its place and with the trials in which a lost protection has mattered.

use std::collections::BTreeSet;

use serde::Serialize;
use serde_json::Value;
use verdict::{Finding, FindingName, Note, NoteKind};

use crate::comparison::Comparison;
use crate::places::{Place, Places};

#[derive(Clone, Debug, Serialize)]
pub struct NoteEntry {
    #[serde(flatten)]
    pub note: Note,
    #[serde(flatten)]
    pub place: Option<Place>,
    /// The question that shows the harm, as `what-if` takes it; `None` if none does.
    pub mattered_in: Option<String>,
}

pub(crate) fn list(change: &Comparison, places: &Places) -> Vec<NoteEntry> {
    let describe = |note: &Note| {
        let is_due = |finding: &Finding| finding.who == note.who && note.prevents.contains(&finding.name);
        let mut later = change.worse.iter().chain(&change.accepted);
        let later = later.find(|one| is_due(&one.finding.worst)).map(|one| one.question.clone());
        let at_once = || change.own_harm().any(|one| is_due(&one.worst)).then(|| "the change".to_owned());
        NoteEntry { note: note.clone(), place: places.of(&note.who, &[]), mattered_in: later.or_else(at_once) }
    };
    // A trade says what the lost protection has cost.
    let mut traded = BTreeSet::from_iter(change.traded.iter().map(|one| (&one.who, one.after.worst.name)));
    let unblocked = change.traded.iter().filter(|one| one.before.worst.name == FindingName::BudgetBlocks);
    traded.extend(unblocked.map(|one| (&one.who, FindingName::DrainedTogether)));
    let is_traded = |note: &Note| note.prevents.iter().any(|name| traded.contains(&(&note.who, *name)));
    let entries = change.verdict.notes.iter().map(describe);
    entries.filter(|entry| entry.mattered_in.is_some() || !is_traded(&entry.note)).collect()
}

/// Notes each changed workload for whose rollouts the derived cluster has grown.
pub(crate) fn add_wide_rollouts(change: &mut Comparison, workloads: &[(Value, u64)]) {
    for (workload, nodes) in workloads {
        let who = change::manifest::subject(workload);
        if change.objects.contains(&who) {
            let text =
                format!("now needs {nodes} nodes for a rollout, as its pods cannot share one; with fewer, it hangs");
            change.verdict.notes.push(Note::about_assumption(&who, text));
        }
    }
}

impl NoteEntry {
    pub(crate) fn describe(&self) -> String {
        let place = self.place.as_ref().map_or(String::new(), |place| format!("{place}: "));
        match (&self.mattered_in, self.note.kind) {
            (Some(question), _) => format!("{place}{}; that does harm in `{question}`", self.note),
            (None, NoteKind::Protection) => format!("{place}{}; this caused no new finding in any trial", self.note),
            (None, _) => format!("{place}{}", self.note),
        }
    }
}
