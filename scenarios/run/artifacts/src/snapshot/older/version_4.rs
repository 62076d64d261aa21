//! The fourth version leaves out three kinds of kubectl's warnings, and does not mask the process in a line of a log.

use std::sync::LazyLock;

use regex::Regex;
use script::{Options, Run};

use crate::snapshot::masks::{Masks, compile};
use crate::snapshot::rewording::{self, ByValue};
use crate::snapshot::step::Step;
use crate::snapshot::{Difference, added, command_line, compare, of_run, output};

/// Those of `rollout undo` about an applied object, of `set env` about a renamed key, and in kubectl's log.
static DROPPED_WARNINGS: LazyLock<Regex> = LazyLock::new(|| {
    compile(concat!(
        "^(?:Warning: (?:resource [^ ]+ was previously managed with|key [^ ]+ transferred to) ",
        r"|W[0-9]{4} [0-9:.]+ +[0-9]+ [a-z]+\.go:[0-9]+\] )"
    ))
});

pub(super) fn compare(before: &[Step], run: &Run, options: &Options) -> Difference {
    let now = of_run::steps(run, options, &run.outline.attempts, mark_output);
    compare::steps(before, &added::leave_out(before, &rewording::reword(before, &now, &ByValue)))
}

pub(super) fn mark_output(command: &str, printed: &str, masks: &Masks<'_>) -> Vec<String> {
    output::mark_recorded(command, &drop_warnings(command, printed), masks)
}

pub(super) fn drop_warnings(command: &str, printed: &str) -> String {
    if command_line::prints_any_text(command) {
        return printed.to_owned();
    }
    printed.split_inclusive('\n').filter(|line| !DROPPED_WARNINGS.is_match(line)).collect()
}
