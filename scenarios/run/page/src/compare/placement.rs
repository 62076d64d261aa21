//! Whether the nodes in a shown output must be those of the run.
//!
//! The scheduler of another cluster may have chosen other nodes, even if they have the same names. An output that
//! `--update` has written carries no mark, but it has this run's node names, networks and ages.

use super::form::{END, Form};
use super::generated::Generated;
use super::matching::{Substitution, matches_if};

/// How much an edit of the lesson may shift the ages in an output of its own run. [s]
const MAX_SHIFT: u64 = 2;

/// Whether lines that match in all else show a pod on a wrong node. The printed lines are marked.
pub(super) fn is_misplaced(shown: &[String], printed: &[String], generated: &Generated) -> bool {
    let has = |form: Form| printed.iter().any(|line| line.contains(form.mark("").trim_end_matches(END)));
    let fits = |rule: &dyn Fn(Substitution<'_>) -> bool| matches_if(shown, printed, rule);
    if !has(Form::Node) && !has(Form::RequiredNode) || fits(&keeps_node) {
        return false;
    }
    if !fits(&|it| it.form != Form::RequiredNode || !generated.has_node(it.shown)) {
        return true;
    }
    if generated.has_other_seed {
        return false;
    }
    if generated.compares_all_nodes && !fits(&|it| keeps_node(it) || !generated.has_node(it.shown)) {
        return true;
    }

    let has_ages = has(Form::AgeCell);
    let differs_only_in_nodes = has_ages && has(Form::Address) && fits(&|it| !keeps_node(it));
    differs_only_in_nodes || fits(&|it| may_be_of_own_run(it, generated, has_ages))
}

pub(super) fn keeps_node(substitution: Substitution<'_>) -> bool {
    !matches!(substitution.form, Form::Node | Form::RequiredNode)
}

fn may_be_of_own_run(substitution: Substitution<'_>, generated: &Generated, has_ages: bool) -> bool {
    let Substitution { form, shown, printed } = substitution;
    match form {
        Form::Node | Form::RequiredNode => generated.has_node(shown),
        Form::Address => shown.split('.').take(2).eq(printed.split('.').take(2)),
        Form::AgeCell => {
            count_seconds(shown).zip(count_seconds(printed)).is_some_and(|(old, new)| old.abs_diff(new) <= MAX_SHIFT)
        }
        // An edit of a template renames its pods. So a different name counts as evidence only if there are no ages.
        _ => has_ages,
    }
}

/// Reads an age such as `2m10s`.
fn count_seconds(age: &str) -> Option<u64> {
    let mut seconds: u64 = 0;
    for part in age.split_inclusive(char::is_alphabetic) {
        let mut units = [('s', 1), ('m', 60), ('h', 3_600)].into_iter();
        let (number, unit) = units.find_map(|(letter, unit)| Some((part.strip_suffix(letter)?, unit)))?;
        seconds = seconds.checked_add(number.parse::<u64>().ok()?.checked_mul(unit)?)?;
    }
    Some(seconds)
}
