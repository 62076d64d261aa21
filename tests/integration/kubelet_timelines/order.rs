//! Whether real and simulated runs go through the same states.

use std::collections::BTreeSet;

use super::track::Track;

/// A state that lasts for fewer seconds can be missing from a run by chance.
const LASTING: f64 = 1.5;
/// After this share of the recording, a loop may be a step further on one side.
const NEAR_THE_END: f64 = 0.85;
/// A state that all runs of one side reach within this share of the recording must occur on the other side.
const EARLY: f64 = 0.7;
/// Runs that have fewer lasting states in common are not taken for a loop.
const STATES_OF_A_LOOP: usize = 4;

/// Describes the difference, if there is one. `end` is the recording's last second.
pub fn compare_order(real: &[Track], simulated: &[Track], end: f64) -> Option<String> {
    if !real.iter().any(|real| simulated.iter().any(|simulated| have_same_order(real, simulated, end))) {
        return Some("no seed has the order of a real run".to_owned());
    }
    let invented =
        find_state_of_one_side(simulated, real, end).map(|state| format!("only the simulator shows '{state}'"));
    invented.or_else(|| find_state_of_one_side(real, simulated, end).map(|state| format!("no seed shows '{state}'")))
}

fn have_same_order(one: &Track, other: &Track, end: f64) -> bool {
    // A state may last 1.4 s in one run and 1.6 s in the other, so short states that both show get a second chance.
    let none = BTreeSet::new();
    let shared: BTreeSet<&str> = one.states().filter(|state| other.shows(state)).collect();
    let lasting = [one, other].into_iter().flat_map(|track| list_lasting_states(track, end, &none));
    let shared_and_lasting = lasting.filter(|state| shared.contains(state)).collect();

    [&none, &shared, &shared_and_lasting].into_iter().any(|kept| {
        let ones = list_lasting_states(one, end, kept);
        let others = list_lasting_states(other, end, kept);
        ones == others
            || is_ahead_at_the_end(one, &ones, &others, end)
            || is_ahead_at_the_end(other, &others, &ones, end)
    })
}

/// The states that last or are among `kept`, in their order. The last state counts as lasting.
fn list_lasting_states<'a>(track: &'a Track, end: f64, kept: &BTreeSet<&str>) -> Vec<&'a str> {
    let ends = track.0.iter().skip(1).map(|(second, _)| *second).chain([end + LASTING]);
    let mut states: Vec<&str> = (track.0.iter().zip(ends))
        .filter(|((since, state), until)| until - since >= LASTING || kept.contains(state.as_str()))
        .map(|((_, state), _)| state.as_str())
        .collect();
    states.dedup();
    states
}

/// Whether the `states` of `track` are those of the other run, followed by some that came shortly before the end.
fn is_ahead_at_the_end(track: &Track, states: &[&str], others: &[&str], end: f64) -> bool {
    match states.strip_prefix(others) {
        None | Some([]) => false,
        Some(further) => {
            others.len() >= STATES_OF_A_LOOP && track.0[track.0.len() - further.len()].0 > NEAR_THE_END * end
        }
    }
}

/// A state, however short, that all `runs` show early and that none of the `others` shows.
fn find_state_of_one_side<'a>(runs: &'a [Track], others: &[Track], end: f64) -> Option<&'a str> {
    let shows_early = |run: &Track, state: &str| run.0.iter().any(|(at, shown)| shown == state && *at < EARLY * end);
    runs[0]
        .states()
        .filter(|state| runs.iter().all(|run| shows_early(run, state)))
        .find(|state| !others.iter().any(|other| other.shows(state)))
}

#[test]
fn lasting_states_must_come_in_the_recorded_order() {
    let real = [Track::from([(0.0, "a"), (10.0, "b"), (20.0, "c")])];
    assert_eq!(compare_order(&real, &[Track::from([(0.0, "a"), (1.0, "b"), (40.0, "c")])], 60.0), None);
    assert!(compare_order(&real, &[Track::from([(0.0, "a"), (10.0, "c"), (20.0, "b")])], 60.0).is_some());
}

#[test]
fn a_short_state_counts_only_if_all_runs_of_one_side_show_it() {
    let with = || Track::from([(0.0, "a"), (10.0, "short"), (10.1, "b")]);
    let without = || Track::from([(0.0, "a"), (10.0, "b")]);
    assert_eq!(compare_order(&[with(), without()], &[without()], 60.0), None);
    assert_eq!(compare_order(&[with(), with()], &[without()], 60.0).unwrap(), "no seed shows 'short'");
    assert_eq!(compare_order(&[without()], &[with()], 60.0).unwrap(), "only the simulator shows 'short'");
}
