//! Random sequences of kubectl commands beside their recordings from a real control plane.
//! tests/conformance/README.md describes the recordings.

mod compare;
mod facts;
mod outputs;
mod play;
mod recording;
mod rules;
mod text;

use std::fmt::Write;

use rayon::prelude::*;

use self::compare::{Difference, find_fewest_differences};
use self::recording::{Sequence, read_known_differences, read_sequences};

#[test]
#[ignore = "slow"]
fn each_sequence_agrees_or_is_listed() {
    let known = read_known_differences();
    let mut sequences = read_sequences();
    for seed in &known {
        assert!(
            sequences.iter().any(|it| it.seed == *seed),
            "known-differences.txt lists {seed}, which is not recorded"
        );
    }
    let selected = read_selected_seeds();
    if let Some(seeds) = &selected {
        sequences.retain(|it| seeds.contains(&it.seed));
        assert_eq!(sequences.len(), seeds.len(), "WAVETANK_CASE names a seed that is not recorded");
    }

    let found: Vec<Vec<Difference>> = sequences.par_iter().with_max_len(1).map(find_fewest_differences).collect();

    let mut failures = Vec::new();
    for (sequence, differences) in sequences.iter().zip(&found) {
        let seed = sequence.seed;
        if selected.is_some() {
            println!("{}", describe_steps(sequence, differences));
        }
        match (differences.first(), known.contains(&seed)) {
            (Some(first), false) => failures.push(format!(
                "{seed}: {} differences, first at step {}: {}",
                differences.len(),
                first.step,
                first.key
            )),
            (None, true) => failures.push(format!("{seed}: agrees; remove it from known-differences.txt")),
            _ => {}
        }
    }
    println!("sequences matched {} of {}", found.iter().filter(|it| it.is_empty()).count(), found.len());
    assert!(failures.is_empty(), "WAVETANK_CASE=SEED prints all differences of a sequence:\n{}", failures.join("\n"));
}

fn read_selected_seeds() -> Option<Vec<u32>> {
    let list = std::env::var_os("WAVETANK_CASE")?;
    let list = list.to_string_lossy();
    Some(list.split(',').map(|seed| seed.parse().expect("WAVETANK_CASE holds seeds, separated by commas")).collect())
}

fn describe_steps(sequence: &Sequence, differences: &[Difference]) -> String {
    let mut text = format!("sequence {}\n", sequence.seed);
    for (number, step) in sequence.steps.iter().enumerate() {
        writeln!(text, "  {number}: {step}").unwrap();
        for difference in differences.iter().filter(|it| it.step == number) {
            writeln!(text, "      {difference}").unwrap();
        }
    }
    text
}
