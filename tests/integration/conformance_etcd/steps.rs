//! Replays cases that consist of commands and actions.

use command_line::Shell;
use regex::Regex;
use serde_json::Value;

use super::host::{Host, setup};
use super::{Score, acts, compare, text};

/// Number of attempts with different seeds. The first leader, the winner of an election and the time of a commit are
/// random, and were so in the recording.
const TRIES: u64 = 24;

/// The shell of this test has files but no folders. The script test `a_restored_data_directory_has_its_two_folders`
/// compares this step in the shell that users get.
const LISTS_FOLDER: &str = "; ls restored/member";

/// Replays a case with different seeds until everything agrees; returns the best result.
pub fn play(case: &Value) -> Score {
    let members = if text(case, "family") == "cluster" { count(case) } else { 1 };
    let mut best: Option<Score> = None;
    for seed in 1..=TRIES {
        let score = once(case, members, (seed % u64::from(members)) as u8, seed);
        if best.as_ref().is_none_or(|best| score.matched > best.matched) {
            best = Some(score);
        }
        if best.as_ref().is_some_and(|best| best.matched == best.of) {
            break;
        }
    }
    best.unwrap_or_default()
}

fn count(case: &Value) -> u8 {
    case["members"].as_object().map_or(3, |members| members.len() as u8)
}

fn once(case: &Value, members: u8, first_leader: u8, seed: u64) -> Score {
    let args: Vec<&str> = case["server_args"].as_array().into_iter().flatten().filter_map(Value::as_str).collect();
    let mut host = Host::new(setup(members, first_leader, &args, seed));
    let mut shell = Shell::default();
    host.pass(seed * 37_000_000 % 1_000_000_000);
    acts::set_variables(&mut host, &mut shell);
    let mut score = Score::default();
    let mut shift = 0;
    for step in case["steps"].as_array().into_iter().flatten() {
        let command = text(step, "command");
        if let Some(act) = command.strip_prefix("# ") {
            match acts::act(act, step, &mut host, &mut shell) {
                Ok(None) => {}
                Ok(Some((recorded, ours))) => {
                    let result = if recorded == ours { Ok(()) } else { Err(format!("healthy: got {ours}")) };
                    score.unit(|| format!("$ {command}"), result);
                }
                Err(why) => score.unit(|| format!("$ {command}"), Err(why)),
            }
            continue;
        }
        let (output, took) = host.line(&mut shell, command);
        if command.ends_with(LISTS_FOLDER) {
            continue;
        }
        for (name, pattern) in step["captures"].as_object().into_iter().flatten() {
            let pattern = Regex::new(pattern.as_str().unwrap_or_default()).expect("a pattern");
            let found =
                pattern.captures(&output.stdout).map_or("", |found| found.get(1).map_or("", |group| group.as_str()));
            shell.variables.insert(name.trim_start_matches('$').to_owned(), found.to_owned());
        }
        score.unit(|| format!("$ {command}"), compare::step(step, &output, took, &mut shift));
    }
    score
}
