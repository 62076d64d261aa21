//! Compares a simulated run with the two real ones. A fact is judged only if both real runs agree on it.

use std::collections::BTreeSet;
use std::fmt;

use super::facts::{FactReader, Facts};
use super::outputs::judge_answer;
use super::play::play;
use super::recording::{Changes, Sequence};
use super::rules;

/// A fact at the step where it begins to differ.
pub struct Difference {
    pub step: usize,
    pub key: String,
    real: Option<Vec<String>>,
    simulated: Option<Vec<String>>,
}

impl fmt::Display for Difference {
    fn fmt(&self, out: &mut fmt::Formatter) -> fmt::Result {
        write!(out, "{}", self.key)?;
        for (side, values) in [("real:    ", &self.real), ("wavetank:", &self.simulated)] {
            let text = values.as_ref().map_or("(absent)".to_string(), |it| it.join(", "));
            write!(out, "\n        {side} {}", text.replace('\n', "\n                  "))?;
        }
        Ok(())
    }
}

/// The best of three seeds counts, because the real runs may share the outcome of a race.
pub fn find_fewest_differences(sequence: &Sequence) -> Vec<Difference> {
    let mut fewest = find_differences(sequence, 1);
    for seed in [2, 3] {
        if fewest.is_empty() {
            break;
        }
        let found = find_differences(sequence, seed);
        if found.len() < fewest.len() {
            fewest = found;
        }
    }
    fewest
}

fn find_differences(sequence: &Sequence, seed: u32) -> Vec<Difference> {
    let run = play(sequence, seed);
    let mut simulated_steps = run.steps.into_iter();
    let mut reader = FactReader::new(sequence);
    let mut real = [Facts::new(), Facts::new()];
    let mut steps_with_warnings = 0;
    let mut reported = BTreeSet::new();
    let mut differences = Vec::new();

    for (step, recorded) in sequence.steps.iter().enumerate() {
        let Some(seen) = simulated_steps.next() else {
            let key = "the script has ended".to_string();
            differences.push(Difference { step, key, real: None, simulated: Some(vec![run.stderr]) });
            break;
        };
        let simulated = reader.read(seen);
        for (facts, changes) in real.iter_mut().zip(&sequence.runs) {
            apply_changes(facts, &changes[step]);
        }

        let keys = find_keys_to_judge(&real, &simulated);
        let mut judged = [&real[0], &real[1], &simulated].map(|it| judge(it, &keys, recorded.command(), sequence));
        if judged.iter().any(rules::depends_on_placement) {
            break;
        }
        if judged[0].keys().any(|key| rules::AUTOSCALER_WARNING.is_match(key)) {
            steps_with_warnings += 1;
        }
        for facts in &mut judged {
            if steps_with_warnings > 3 {
                rules::remove_late_warnings(facts);
            }
            rules::remove_order_after_rescale(facts);
        }

        let [one, other, ours] = &judged;
        let mut differing = BTreeSet::from_iter(one.keys().chain(ours.keys()));
        differing.retain(|&key| one.get(key) == other.get(key) && one.get(key) != ours.get(key));
        for &key in &differing {
            let is_new = key.starts_with("command ") || reported.insert(key.clone());
            // Of an object that only one side has, the fields tell nothing more.
            let existence = format!("{} exists", key.split(' ').next().unwrap());
            if is_new && (*key == existence || !differing.contains(&existence)) {
                let real = one.get(key).cloned();
                differences.push(Difference { step, key: key.clone(), real, simulated: ours.get(key).cloned() });
            }
        }
    }
    differences
}

fn apply_changes(facts: &mut Facts, changes: &Changes) {
    for (key, values) in changes {
        match values {
            Some(values) => facts.insert(key.clone(), values.clone()),
            None => facts.remove(key),
        };
    }
}

/// Nearly all fields are equal as they stand, and applying the rules to them would take most of the test's time. Events
/// are always kept, because some rules depend on them.
fn find_keys_to_judge<'a>(real: &'a [Facts; 2], simulated: &'a Facts) -> BTreeSet<&'a String> {
    let mut keys = BTreeSet::new();
    for (key, values) in &real[0] {
        if key.starts_with("Event ") || simulated.get(key) != Some(values) {
            keys.insert(key);
        }
    }
    keys.extend(simulated.keys().filter(|&key| !real[0].contains_key(key)));
    keys.extend(real[1].keys().filter(|key| key.starts_with("Event ")));
    keys.retain(|key| !key.starts_with("command "));
    keys
}

/// The command's answer and the facts with these keys, after the rules.
fn judge(facts: &Facts, keys: &BTreeSet<&String>, command: &str, sequence: &Sequence) -> Facts {
    let mut judged = judge_answer(facts, command, sequence);
    for &key in keys {
        let Some(values) = facts.get(key) else { continue };
        let reworded = rules::reword(key);
        if !rules::is_left_out(&reworded) && !rules::is_excused(key, facts) {
            let mut values: Vec<String> = values.iter().map(|it| rules::reword(&rules::sort_ports(key, it))).collect();
            values.sort();
            judged.insert(reworded, values);
        }
    }
    judged
}
