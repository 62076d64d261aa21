//! The fourth version leaves out three kinds of kubectl's warnings, and does not mask the process in a line of a log.
//! It lacks the outputs that a script has read, and has no shares of lost requests. A loss counts for an earlier step
//! if the work of that step was still under way, and for a later one if it showed only then. A crash loop has no time.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use regex::Regex;
use script::outline::Attempted;
use script::{Options, Run};

use super::command_line::read_meaning;
use crate::snapshot::command_line::Meaning;
use crate::snapshot::masks::{Masks, compile};
use crate::snapshot::outcome::Filing;
use crate::snapshot::rewording::{self, ByValue};
use crate::snapshot::step::{Entry, Step};
use crate::snapshot::text::{self, ReadError};
use crate::snapshot::{Difference, Snapshot, added, compare, of_run, output};

/// Those of `rollout undo` about an applied object, of `set env` about a renamed key, and in kubectl's log.
static DROPPED_WARNINGS: LazyLock<Regex> = LazyLock::new(|| {
    compile(concat!(
        "^(?:Warning: (?:resource [^ ]+ was previously managed with|key [^ ]+ transferred to) ",
        r"|W[0-9]{4} [0-9:.]+ +[0-9]+ [a-z]+\.go:[0-9]+\] )"
    ))
});

/// Stands for an empty output that is compared.
const NO_OUTPUT: &str = "(no output)";

pub(super) fn read(text: &str) -> Result<Snapshot, ReadError> {
    let mut snapshot = text::read(text)?;
    for entry in snapshot.steps.iter_mut().flat_map(|step| &mut step.entries) {
        if let Entry::Command(command) = entry {
            // The file does not say whether a command has printed nothing, or whether its output was left out.
            command.is_output_stored = !command.output.is_empty();
            if command.output == [NO_OUTPUT] {
                command.output.clear();
            }
        }
    }
    Ok(snapshot)
}

pub(super) fn compare(before: &[Step], run: &Run, options: &Options) -> Difference {
    let mut now = rewording::reword(before, &make_steps(run, options, &run.outline.attempts), &ByValue);
    for ((stored_step, stored_index), (step, index)) in rewording::pair_entries(before, &now) {
        if matches!(&before[stored_step].entries[stored_index], Entry::Command(stored) if !stored.is_output_stored)
            && let Entry::Command(command) = &mut now[step].entries[index]
        {
            command.output.clear();
            command.is_output_stored = false;
        }
    }
    compare::steps(before, &added::leave_out(before, &now))
}

pub(super) fn make_steps(run: &Run, options: &Options, attempts: &BTreeMap<usize, Attempted>) -> Vec<Step> {
    of_run::steps(run, options, attempts, of_run::Form { read_meaning, mark_output }, Filing::UnderEarlierStep)
}

fn mark_output(command: &str, meaning: &Meaning, printed: &str, masks: &Masks<'_>) -> Vec<String> {
    output::mark_recorded(command, meaning, &drop_warnings(command, printed), masks)
}

pub(super) fn drop_warnings(command: &str, printed: &str) -> String {
    if read_meaning(command).prints_any_text() {
        return printed.to_owned();
    }
    printed.split_inclusive('\n').filter(|line| !DROPPED_WARNINGS.is_match(line)).collect()
}
