//! An exercise while its page runs: the proof that its check fails before the solution, and holds after it.

use page::Exercise;

use super::with;
use crate::call::Call;
use crate::errors::{Fallible, Problem};
use crate::functions::terminal::open;
use crate::host::borrow;
use crate::interrupt;
use crate::page::{HOLDS_BEFORE, Tries, Verdict, check};

/// The exercise that has a line.
pub(super) fn at_line(call: &Call<'_>, line: usize) -> Fallible<Option<Exercise>> {
    with(call, |following| following.run.page.exercises.iter().find(|it| it.lines.contains(&line)).cloned())
}

pub(crate) fn verdict(call: &Call<'_>, exercise: &Exercise, tries: Tries) -> Fallible<Verdict> {
    open(call)?;
    let mut host = borrow(call.host);
    let folder = host.files.folder(&host.options.overrides.folder);
    let verdict = check(host.session()?, exercise, &folder, tries);

    // A check that was cut short has not failed.
    interrupt::check(&host.options.interrupt).map_err(Problem::fatal)?;
    Ok(verdict)
}

/// Expects the check of the exercise at a line to hold, or to fail.
pub(super) fn prove(call: &Call<'_>, line: usize, is_solved: bool) -> Fallible<()> {
    let Some(exercise) = at_line(call, line)? else { return Ok(()) };
    let (is_right, remark) = match verdict(call, &exercise, Tries::Three)? {
        Verdict::Holds => (is_solved, if is_solved { String::new() } else { ": it holds already".to_owned() }),
        Verdict::Fails(said) if is_solved && !said.is_empty() => (false, format!(": {said}")),
        Verdict::Fails(_) => (!is_solved, String::new()),
        Verdict::Unknown(why) => (false, format!(": {why}")),
    };
    let when = if is_solved { "holds after" } else { "fails before" };
    let expected = format!("the check of \"{}\" {when} the solution", exercise.title);
    borrow(call.host).checked(is_right, &expected, &remark, call.place(), None)
}

/// Warns if the command at a line is the first of a section whose `verify` script succeeds without it. That is no
/// error, since such a script may check a step that only looks at things.
pub(super) fn warn_if_solved(call: &Call<'_>, line: usize) -> Fallible<()> {
    let Some(exercise) = at_line(call, line)?.filter(|it| it.solution.is_none() && it.start == line) else {
        return Ok(());
    };
    if verdict(call, &exercise, Tries::One)? == Verdict::Holds {
        let place = with(call, |following| following.place(exercise.lines.end - 1))?;
        borrow(call.host).warnings.push(format!("{place}: the check of \"{}\" {HOLDS_BEFORE}", exercise.title));
    }
    Ok(())
}
