//! Runs of a sweep that are made only to learn which files the script reads.

use std::collections::BTreeSet;

use ::inputs::files::{InputRecord, Inputs, UserFiles};
use diagnostics::PathText;
use rayon::prelude::*;
use sweep::copy::Copies;
use sweep::inputs;
use sweep::plan::tasks;
use sweep::results::Results;
use sweep::run::{self, Task};

use super::{ERROR, Prepared};
use crate::cli::error::CommandError;

/// Maximum number of configurations that are all tried. Of more, each value of each setting is.
const MAX_CONFIGURATIONS: usize = 64;
const HINT: &str = "choose another folder with --out, or delete the old results with --restart";

/// Adds the files of the sweep's configurations to the inputs of the command. The submission itself tries the first of
/// the `open` runs.
pub(super) fn read_inputs(prepared: &Prepared, open: &[Task]) {
    let Some(first) = open.first() else { return };
    let grid = &prepared.header.grid;

    let mut seen = BTreeSet::new();
    let mut trials = tasks(grid, &first.seed.into(), None);
    trials.retain(|task| {
        let known = seen.len();
        seen.extend(grid.names().zip(grid.values(task.configuration)));
        task.configuration != first.configuration && (grid.count() <= MAX_CONFIGURATIONS || seen.len() > known)
    });
    trials.par_iter().for_each(|task| drop(inputs_of(prepared, task)));
}

/// Refuses results that do not belong to this sweep.
pub(super) fn check_results(prepared: &mut Prepared, results: &Results, all: &[Task]) -> Result<(), CommandError> {
    let Some(first) = results.sources.first() else { return Ok(()) };
    let found = results.finder(&prepared.header.grid);
    let finished =
        all.iter().find(|task| found(task.configuration, task.seed).is_some_and(|run| run.exit_code < ERROR));
    let mut changed = inputs::changed(&prepared.script, &results.inputs).cloned();

    let has_plain_digest = prepared.profiles.paths().next().is_none() && prepared.header.grid == prepared.grid;
    if first.header.sha256 != prepared.header.sha256 && has_plain_digest {
        // Older results have one digest for the script and its files. The sweep goes on with it if it still holds.
        let read = finished.or(all.first()).map(|task| inputs_of(prepared, task)).unwrap_or_default();
        prepared.header.sha256 = inputs::digest(&prepared.script, &Copies::for_digest(&prepared.script, &read));
    } else if let Some(task) = finished.filter(|_| changed.is_none() && results.warnings.is_empty()) {
        // Only a run shows whether a new file counts, such as one in a folder that is applied. A damaged line
        // may have listed it.
        let read = inputs::versions(&prepared.script, &inputs_of(prepared, task));
        changed = read.into_keys().find(|name| !results.inputs.contains_key(name));
    }

    for source in &results.sources {
        let same = prepared.header.check_same_runs(&source.header);
        same.map_err(|why| {
            CommandError::user(format!("the results in {} {why}", source.path.to_text())).with_hint(HINT)
        })?;
    }
    let Some(name) = changed else { return Ok(()) };
    let message = format!("the results in {} were made before {name} was changed", prepared.folder.to_text());
    Err(CommandError::user(message).with_hint(HINT))
}

fn inputs_of(prepared: &Prepared, task: &Task) -> Inputs {
    let record = InputRecord::default();
    let files = UserFiles::real().recorded_in(&record);
    run::run(&files, &prepared.script, || prepared.options(task), &prepared.options.interrupt, *task);
    record.inputs()
}
