//! Applies the rules to each track of a recording, and prints the tracks that break one.

use std::collections::BTreeSet;

use super::recording::Recording;
use super::track::{Track, Tracks};
use super::{SEEDS, durations, order};

/// Whether a Service starts with these states depends on whether its EndpointSlice is written before a pod is ready.
const OPTIONAL_FIRST_STATES: [&str; 2] = ["0 ready", "0 terminating and serving"];

/// A paragraph for each track that differs. `simulated` has a run for each seed.
pub fn describe_differences(recording: &Recording, simulated: &[Tracks]) -> Vec<String> {
    let names: BTreeSet<&String> = recording.runs.iter().chain(simulated).flat_map(Tracks::keys).collect();
    let describe = |name: &String| {
        let real = select_track(&recording.runs, name);
        let simulated = select_track(simulated, name);
        let differences = compare_tracks(&real, &simulated, f64::from(recording.seconds));
        if differences.is_empty() {
            return None;
        }

        let mut lines: Vec<String> = differences.iter().map(|difference| format!("  {name}: {difference}")).collect();
        lines.extend((1..).zip(&real).map(|(number, track)| format!("    real run {number}: {track}")));
        lines.extend(SEEDS.iter().zip(&simulated).map(|(seed, track)| format!("    seed {seed}:     {track}")));
        Some(lines.join("\n"))
    };
    names.into_iter().filter(|name| recording.judges(name)).filter_map(describe).collect()
}

/// The track with this name in each run; empty in a run that lacks it.
fn select_track(runs: &[Tracks], name: &str) -> Vec<Track> {
    let select = |run: &Tracks| {
        let changes = run.get(name).map_or(&[][..], |track| &track.0);
        let skip_first = changes.first().is_some_and(|(_, state)| OPTIONAL_FIRST_STATES.contains(&state.as_str()));
        Track(changes[usize::from(skip_first)..].to_vec())
    };
    runs.iter().map(select).collect()
}

fn compare_tracks(real: &[Track], simulated: &[Track], end: f64) -> Vec<String> {
    let (real, real_delays) = remove_back_offs(real);
    let (simulated, simulated_delays) = remove_back_offs(simulated);

    let mut differences = Vec::new();
    differences.extend(order::compare_order(&real, &simulated, end));
    differences.extend(durations::compare_durations(&real, &simulated));
    differences.extend(durations::compare_back_off_delays(real_delays, simulated_delays));
    differences
}

/// Takes each CrashLoopBackOff that follows an exit out of the tracks, and returns how long after the exits they came.
/// Kubernetes v1.36 shows this state later than the recorded v1.34, so it has a rule of its own.
fn remove_back_offs(tracks: &[Track]) -> (Vec<Track>, Vec<f64>) {
    let mut delays = Vec::new();
    let mut remaining = Vec::new();
    for Track(changes) in tracks {
        let mut kept: Vec<_> = changes.first().cloned().into_iter().collect();
        for ((since, before), (second, state)) in changes.iter().zip(changes.iter().skip(1)) {
            if state.contains("CrashLoopBackOff") && (before.contains("Error") || before.contains("Completed")) {
                delays.push(second - since);
            } else {
                kept.push((*second, state.clone()));
            }
        }
        remaining.push(Track(kept));
    }
    (remaining, delays)
}

#[test]
fn a_back_off_may_come_later_than_recorded_but_not_earlier() {
    let back_off_at = |second| [Track::from([(5.0, "0/1 Error 1"), (second, "0/1 CrashLoopBackOff 1")])];
    assert_eq!(compare_tracks(&back_off_at(17.0), &back_off_at(40.0), 60.0), [""; 0]);
    assert_eq!(
        compare_tracks(&back_off_at(17.0), &back_off_at(6.0), 60.0),
        ["from an exit to CrashLoopBackOff: real 12.0 s, simulated 1.0 s"]
    );
}
