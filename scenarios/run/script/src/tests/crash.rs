//! A panic ends a run like an error, and the run keeps what it has produced.

use std::path::Path;

use inputs::files::UserFiles;

use super::disk::{BROKEN, Memory};
use crate::{Options, Run, Script, Unwatched, run_with};

/// Runs a script beside a file `bad.yaml`, which cannot be read without a panic.
fn crashed(name: &str, text: &'static str) -> Run {
    let folder = Path::new("/only-in-memory");
    let files = UserFiles::on(Memory([(folder.join(name), text), (folder.join("bad.yaml"), BROKEN)].into()));
    let script = Script::load(&files, &folder.join(name)).unwrap();
    let run = run_with(&files, &script, &Options::default(), Box::new(Unwatched));
    assert_eq!(run.exit_code(), 3, "{}", run.transcript.text());
    run
}

#[test]
fn the_report_has_the_call_the_seed_and_the_time() {
    let text = "cluster(#{ seed: 8 });\nrun_for(\"20s\");\nexpect(true, \"before\");\n\
        try { kubectl(\"apply -f bad.yaml\"); } catch { print(\"caught\"); }\nprint(\"after\");";
    let run = crashed("a.rhai", text);
    let report = run.crash().unwrap().render(false);
    assert!(
        report.starts_with("error: internal error in wavetank: bad sector (scenarios/run/script/src/tests/disk.rs:"),
        "{report}"
    );
    for part in ["a.rhai:4:7", "with seed 8 at virtual time 20", "a bug in wavetank, not an error in your input"] {
        assert!(report.contains(part), "{part}: {report}");
    }
    let transcript = run.transcript.text();
    assert!(transcript.lines().last().unwrap().contains("✗ the run stopped: internal error"), "{transcript}");
    assert!(!transcript.contains("caught") && !transcript.contains("after"), "{transcript}");
    assert!(run.checks.passed == 1 && run.session.is_some());
}

#[test]
fn a_panic_before_there_is_a_cluster_has_no_moment() {
    let run = crashed("a.rhai", "print(\"first\"); cluster(#{ images: \"bad.yaml\" });");
    assert!(run.crash().unwrap().trail.is_empty() && run.transcript.text().contains("first"));
}
