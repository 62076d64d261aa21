//! Compares the warnings among the Events of a scenario.

use std::collections::BTreeSet;

use simulation::transcript::Transcript;

use super::recording::Recording;

const PREFIX: &str = "warned: ";
/// The messages of these reasons name the recorder's registry, its nodes or their free space.
const WITHOUT_MESSAGE: [&str; 3] = ["Evicted", "Failed", "FailedScheduling"];

/// The statement of a script that prints the warnings.
pub fn write_listing(recording: &Recording) -> String {
    let print = format!("print(`{PREFIX}${{event.reason}}: ${{event.message}}`)");
    format!(r#"for event in list("events", "{}") {{ if event.type == "Warning" {{ {print} }} }}"#, recording.name)
}

pub fn read_warnings(transcript: &Transcript) -> Vec<String> {
    transcript.entries().filter_map(|entry| Some(entry.text.strip_prefix(PREFIX)?.trim().to_owned())).collect()
}

/// A line for each warning that all runs of one side have, and no run of the other.
pub fn describe_differences(recording: &Recording, simulated: &[Vec<String>]) -> Vec<String> {
    if recording.warnings.is_empty() {
        return Vec::new();
    }
    let mut lines = Vec::new();
    for (side, own, other) in
        [("real", &recording.warnings[..], simulated), ("simulated", simulated, &recording.warnings)]
    {
        for warning in BTreeSet::from_iter(own[0].iter().map(|warning| generalize(warning))) {
            let has = |run: &Vec<String>| run.iter().any(|it| generalize(it) == warning);
            let reason = warning.split(':').next().unwrap_or_default();
            if recording.judges(reason) && own.iter().all(has) && !other.iter().any(has) {
                lines.push(format!("  only in {side} runs: {warning}"));
            }
        }
    }
    lines
}

/// Without what depends on the cluster, such as the address of a pod.
fn generalize(warning: &str) -> String {
    let (reason, _) = warning.split_once(':').expect("a warning begins with its reason");
    if WITHOUT_MESSAGE.contains(&reason) {
        return reason.to_owned();
    }
    match warning.split_once("//").and_then(|(before, rest)| Some((before, rest.split_once(':')?.1))) {
        Some((before, after)) => format!("{before}//ADDRESS:{after}"),
        None => warning.to_owned(),
    }
}
