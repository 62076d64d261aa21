//! Reads snapshots of the first version and reduces them to the content of the second.
//!
//! They consist of two files beside the script. `NAME.transcript.txt` is a complete transcript. `NAME.trace` begins
//! with the fingerprint and the totals of the run; then follows its trace if it was small, else a digest for each
//! second, which contains nothing about objects.

mod printed;

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::LazyLock;

use diagnostics::PathText;
use printed::Printed;
use regex::Regex;
use script::{Run, words};
use serde_json::Value;
use wavetank_engine::kernel::Instant;

use super::version_2::histories::{HistoryBuilder, ObjectHistories};
use super::version_2::object_states::Seen;
use super::version_2::{Command, Results, StateWatcher};
use crate::snapshot::Made;
use crate::snapshot::step::Exit;
use crate::snapshot::stored::read;

const TRANSCRIPT: &str = ".transcript.txt";
const TRACE: &str = ".trace";

/// The two files, if they exist.
#[derive(Clone, Debug, Default)]
pub struct Files {
    transcript: Option<String>,
    trace: Option<String>,
}

/// `[  1.234s] `
static STAMP: LazyLock<Regex> = LazyLock::new(|| match Regex::new(r"^\[ *[0-9]+\.[0-9]{3}s\]( |$)") {
    Ok(pattern) => pattern,
    Err(error) => unreachable!("a pattern of this file: {error}"),
});

impl Files {
    /// The files of a script; `None` if there is no transcript of a run.
    pub fn read(script: &Path) -> Option<Files> {
        let [transcript, trace] = paths(script);
        let files = Files {
            transcript: read(&transcript).ok().flatten().filter(|text| is_transcript(text)),
            trace: read(&trace).ok().flatten().filter(|text| is_trace(text)),
        };
        Some(files).filter(|files| files.transcript.is_some())
    }

    /// Extracts what snapshots of the second version contain.
    pub fn reduce(&self, run: &Run) -> (Made, Results) {
        let trace = self.trace.as_deref().map(Trace::read).unwrap_or_default();
        let mut exits = trace.exits.iter();
        let mut printed = Printed::of(run);
        let commands = typed(self.transcript.as_deref().unwrap_or_default()).into_iter().map(|typed| {
            let process = !typed.line.starts_with("curl ");
            let exit = if process { exits.next().copied() } else { None };
            // The trace has the exit code of the first program of a pipe; the shell's is that of the last.
            let piped = words::stages(typed.line.lines().next().unwrap_or_default()).len() > 1;
            let output = printed.own(&typed);
            Command::of(&typed.line, exit.filter(|_| !piped), &output)
        });
        let commands = commands.collect();
        let mut objects = trace.objects;
        if let Some((objects, now)) = objects.as_mut().zip(StateWatcher::find_histories(run)) {
            now.complete(objects);
        }
        (trace.made, Results { commands, objects })
    }
}

/// Removes the files of a script, if they were written by a run.
pub fn remove(script: &Path) -> Result<(), String> {
    for path in paths(script).iter().filter(|path| is_ours(path)) {
        std::fs::remove_file(path).map_err(|error| format!("cannot remove {}: {error}", path.to_text()))?;
    }
    Ok(())
}

/// The script that one of the two files belongs to.
pub fn script_of(path: &Path) -> Option<PathBuf> {
    let name = path.file_name()?.to_str()?;
    let stem = name.strip_suffix(TRANSCRIPT).or_else(|| name.strip_suffix(TRACE))?;
    is_ours(path).then(|| path.with_file_name(format!("{stem}.rhai")))
}

/// The files have no header, so one alone may be a transcript that the user has saved.
pub fn has_both_files(script: &Path) -> bool {
    paths(script).iter().all(|path| is_ours(path))
}

fn paths(script: &Path) -> [PathBuf; 2] {
    [TRANSCRIPT, TRACE].map(|ending| script.with_extension(&ending[1..]))
}

/// Whether this file was written by a run. Files of other origin may have the same name.
fn is_ours(path: &Path) -> bool {
    let text = read(path).ok().flatten();
    let transcript = path.to_string_lossy().ends_with(TRANSCRIPT);
    text.is_some_and(|text| if transcript { is_transcript(&text) } else { is_trace(&text) })
}

/// A transcript consists of notes and lines with a time stamp. It is empty for a script without output.
fn is_transcript(text: &str) -> bool {
    text.lines().find(|line| !line.is_empty() && !line.starts_with('#')).is_none_or(|line| STAMP.is_match(line))
}

/// A trace begins with its fingerprint. It is empty for a script without a cluster.
fn is_trace(text: &str) -> bool {
    text.is_empty()
        || (text.starts_with("fingerprint ") && text.lines().nth(1).is_some_and(|line| line.starts_with("events ")))
}

/// A command in a transcript, with all lines up to the next one.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
struct Typed {
    line: String,
    output: Vec<String>,
}

/// The commands of a transcript.
fn typed(transcript: &str) -> Vec<Typed> {
    let mut out: Vec<Typed> = Vec::new();
    let mut jobs: BTreeMap<String, usize> = BTreeMap::new();
    // The current command, the width of the time stamps, and the end marker of a here-document.
    let mut current = None;
    let mut width = 0;
    let mut document = None::<String>;
    for line in transcript.lines() {
        if let Some(stamp) = STAMP.find(line) {
            width = stamp.end();
        } else if document.is_none() && line.starts_with('#') {
            continue;
        }
        let text = line.get(width..).unwrap_or_default();
        if let Some(end) = &document {
            if let Some(typed) = out.last_mut() {
                typed.line += "\n";
                typed.line += text;
            }
            document = document.clone().filter(|_| text != end);
        } else if let Some(command) = text.strip_prefix("$ ").filter(|_| STAMP.is_match(line)) {
            let job = command.rsplit_once(" &   [").map(|(_, number)| format!("[{number}"));
            match job {
                Some(job) => drop(jobs.insert(job, out.len())),
                None => current = Some(out.len()),
            }
            let before_job = command.rsplit_once(" &   [").map_or(command, |(command, _)| command);
            let mark = before_job.rsplit_once(" <<").map(|(_, mark)| mark);
            document = mark.filter(|mark| !mark.is_empty() && !mark.contains(' ')).map(str::to_owned);
            out.push(Typed { line: command.to_owned(), output: Vec::new() });
        } else if !is_said(text) {
            let job = text.split_once(' ').and_then(|(job, rest)| Some((*jobs.get(job)?, rest)));
            let (place, text) = match (job, current) {
                (Some((place, rest)), _) => (place, rest),
                (None, Some(place)) => (place, text),
                (None, None) => continue,
            };
            out.iter_mut().skip(place).take(1).for_each(|typed| typed.output.push(text.to_owned()));
        }
    }
    out
}

/// Whether a line comes from the simulator and not from a program: marks, faults, waits, expectations, `^C`, and output
/// of controllers have their own signs.
fn is_said(text: &str) -> bool {
    const SIGNS: [&str; 10] =
        ["── ", "… ", "✓ ", "✗ ", "↯ ", "⇉ ", "wavetank: ", "[controller/", "(etcd-", "controller/"];
    text == "^C" || SIGNS.iter().any(|sign| text.starts_with(sign))
}

/// The content of a stored trace.
#[derive(Default)]
struct Trace {
    made: Made,
    /// Exit codes of the processes, in the order of their start.
    exits: Vec<Exit>,
    /// The states of the objects; `None` if the trace has only digests.
    objects: Option<ObjectHistories>,
}

impl Trace {
    fn read(text: &str) -> Trace {
        let mut trace = Trace::default();
        let mut processes: Vec<String> = Vec::new();
        let mut histories: Option<HistoryBuilder> = None;
        let mut revision = 0;
        for line in text.lines().filter(|line| line.starts_with('{')) {
            let Ok(record) = serde_json::from_str::<Value>(line) else { continue };
            let text = |field: &str| record[field].as_str().unwrap_or_default();
            if record["wavetank_trace"].is_number() {
                trace.made.seed = record["seed"].as_u64();
                trace.made.profile = record["profile"].as_str().map(str::to_owned);
                continue;
            }
            let histories = histories.get_or_insert_default();
            match text("what") {
                "command" => {
                    processes.push(text("by").to_owned());
                    trace.exits.push(Exit::Running);
                }
                "exited" => {
                    let code = record["code"].as_i64().and_then(|code| i32::try_from(code).ok());
                    let place = processes.iter().rposition(|process| process == text("by"));
                    if let (Some(code), Some(exit)) = (code, place.and_then(|place| trace.exits.get_mut(place))) {
                        *exit = Exit::Code(code);
                    }
                }
                // Every API server reports every write, each in the order of the revisions.
                "committed" if record["revision"].as_u64().is_some_and(|new| new > revision) => {
                    revision = record["revision"].as_u64().unwrap_or(revision);
                    committed(&record, text("object"), histories);
                }
                _ => {}
            }
        }
        trace.objects = histories.map(|histories| histories.collected());
        trace
    }
}

/// Handles a written or deleted object.
fn committed(record: &Value, object: &str, histories: &mut HistoryBuilder) {
    match Seen::read(record) {
        Some(seen) => histories.written(object, object, &seen, Instant::START),
        None => {
            if !histories.knows(object) {
                histories.written(object, object, &Seen::Other { created: false }, Instant::START);
            }
            histories.deleted(object, Instant::START);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const TRANSCRIPT: &str = "\
# A note.
[  0.000s] $ kubectl apply -f - <<EOF
           # no note
           kind: Pod

           EOF
[  0.080s] pod/a created
[  1.080s] ── mark ──
[  1.080s] $ kubectl drain w1 &   [1]
[  1.080s] $ kubectl get pods
[  1.100s] [1] node/w1 cordoned
[  1.160s] NAME   AGE

           a      1s
[  1.160s] ✓ it holds

# Another.
[  1.200s] [1] node/w1 drained
";

    #[test]
    fn a_transcript_gives_commands_with_their_lines() {
        let lines = |lines: &[&str]| lines.iter().map(|line| line.to_string()).collect::<Vec<_>>();
        let expected = [
            ("kubectl apply -f - <<EOF\n# no note\nkind: Pod\n\nEOF", lines(&["pod/a created"])),
            ("kubectl drain w1 &   [1]", lines(&["node/w1 cordoned", "node/w1 drained"])),
            ("kubectl get pods", lines(&["NAME   AGE", "", "a      1s", ""])),
        ];
        let expected = expected.map(|(line, output)| Typed { line: line.to_owned(), output });
        assert_eq!(typed(TRANSCRIPT), expected);
    }

    #[test]
    fn files_of_others_are_told_apart() {
        assert!(is_transcript(TRANSCRIPT) && is_transcript("") && is_transcript("# Only a note.\n"));
        assert!(!is_transcript("Interview with a captain\n") && !is_transcript("# Title\n\nText\n"));
        assert!(is_trace("fingerprint 4c185898b1b0e1a3\nevents      2905\n") && is_trace(""));
        assert!(!is_trace("fingerprint of a burglar\n") && !is_trace("strace: …\n"));
    }

    #[test]
    fn a_trace_gives_exit_codes_and_states_and_a_digest_neither() {
        let text = r#"fingerprint 4c185898b1b0e1a3
events      2905

{"wavetank_trace":2,"version":"0.1.0","seed":7,"profile":"laptop","nodes":3}
{"id":641,"t":0,"cause":0,"by":"kubectl#1","what":"command","line":"kubectl get x"}
{"id":642,"t":0,"cause":0,"by":"kubectl#2","what":"command","line":"kubectl get y"}
{"id":643,"t":1,"cause":641,"by":"kubectl#1","what":"exited","code":1}
{"id":644,"t":2,"cause":0,"by":"kube-apiserver","what":"committed","object":"Pod/default/a","revision":3,"change":"created","phase":"Pending","bound":false,"ready":false,"deleting":false,"failing":false}
{"id":645,"t":3,"cause":0,"by":"kube-apiserver","what":"committed","object":"Pod/default/a","revision":4,"change":"modified","phase":"Running","bound":true,"ready":true,"deleting":false,"failing":false,"node":"w1"}
{"id":646,"t":4,"cause":0,"by":"kube-apiserver","what":"committed","object":"ConfigMap/default/old","revision":5,"change":"deleted"}
"#;
        let trace = Trace::read(text);
        assert_eq!((trace.made.seed, trace.exits), (Some(7), vec![Exit::Code(1), Exit::Running]));
        let objects = trace.objects.unwrap();
        let objects: Vec<String> = objects
            .iter()
            .map(|(subject, all)| format!("{} {}: {}", subject.kind, subject.name, all[0].states))
            .collect();
        assert_eq!(objects, ["ConfigMap default/old: deleted", "Pod default/a: created, on w1, Running, ready"]);
        let digest = "fingerprint af72c550c540445b\nevents      63536\n\nsecond 0     35 records   8c185898b1b0e1a3\n";
        assert!(Trace::read(digest).objects.is_none());
    }
}
