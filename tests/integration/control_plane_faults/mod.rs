//! Plays the faults that were recorded on a real control plane of three machines, and compares what follows from them.
//! `conformance/README.md` describes the recordings and the rules.

mod measuring;
mod recording;

use std::collections::BTreeSet;

use rayon::prelude::*;

use recording::{Measures, Recording};

/// Elections and the phases of periodic checks are chance, so one seed that agrees is enough.
const SEEDS: std::ops::RangeInclusive<u64> = 1..=5;

#[test]
#[ignore = "slow"]
fn faults_agree_with_a_real_control_plane() {
    let recordings = Recording::read_all();
    let verdicts: Vec<String> = recordings.par_iter().map(judge).collect();
    insta::assert_snapshot!(verdicts.join("\n"), @"
    power agrees
    isolated agrees
    link agrees
    no-clients agrees
    member-killed agrees
    member-frozen agrees
    two-members agrees
    server-killed agrees
    server-frozen agrees
    server-sigterm agrees
    leader-frozen agrees
    harmless agrees
    liveness agrees
    split agrees
    short agrees
    lossy-machine differs
      UnhealthyFrom(livez-1): real [23], simulated 5
      UnhealthyFrom(livez-2): real [11], simulated 25
      UnhealthyFrom(readyz-2): real [10], simulated 4
      UnhealthyUntil(livez-2): real [17], simulated 37
      UnhealthyUntil(readyz-2): real [16], simulated 36
      DisturbedRequests(): real [51], simulated 90
    lossy-clients differs
      DisturbedRequests(): real [16], simulated 1
    mute-machine agrees
    mute-to-clients agrees
    machine-frozen agrees
    two-servers agrees
    ");
}

/// The name of the recording, and the differences of the closest seed.
fn judge(recording: &Recording) -> String {
    let has_exceptions = !recording.tolerances.is_empty() || !recording.not_compared.is_empty();
    assert_eq!(has_exceptions, recording.reason.is_some(), "{}: an exception needs a reason", recording.name);

    let mut tried = Vec::new();
    for seed in SEEDS {
        let differences = list_differences(recording, &measuring::play(recording, seed));
        if differences.is_empty() {
            return format!("{} agrees", recording.name);
        }
        tried.push(differences);
    }
    let closest = tried.iter().min_by_key(|differences| differences.len()).unwrap();
    format!("{} differs\n  {}", recording.name, closest.join("\n  "))
}

fn list_differences(recording: &Recording, simulated: &Measures) -> Vec<String> {
    let runs = recording.list_runs();
    let keys = BTreeSet::from_iter(runs.iter().chain([simulated]).flat_map(Measures::keys));
    let mut differences = Vec::new();
    for key @ (kind, subject) in keys {
        let real = Vec::from_iter(runs.iter().filter_map(|run| run.get(key).copied()));
        let is_chance = !real.is_empty() && real.len() < runs.len();
        if is_chance || recording.not_compared.contains(kind) {
            continue;
        }

        let value = simulated.get(key).copied();
        let smallest = real.iter().copied().fold(f64::INFINITY, f64::min);
        let largest = real.iter().copied().fold(0.0, f64::max);
        let tolerance = recording.find_tolerance(*kind, largest);
        let agrees = match value {
            Some(value) if !real.is_empty() => (smallest - tolerance..=largest + tolerance).contains(&value),
            // On the other side, it may have happened just after the end.
            _ => value.unwrap_or(largest) + tolerance > f64::from(recording.length),
        };
        if !agrees {
            let here = value.map_or("never".to_owned(), |value| format!("{value:.0}"));
            differences.push(format!("{kind:?}({subject}): real {real:.0?}, simulated {here}"));
        }
    }
    differences
}
