//! `.ci/run` with the checks of a small project: what it copies, keeps and leaves out.

use std::fs;
use std::process::Command;

use tempfile::TempDir;

const CHECKS: &str = r#"#!/usr/bin/env bash
set -euo pipefail
cd "$(dirname "$0")/.."
source .ci/steps.sh
long_check slow 'slow' grep -q right slow/own other
long_check later 'slow' true
run_long_checks
"#;

/// A repository in `checkout` on which CI has passed once, with its kept folder in `kept`.
struct Project(TempDir);

impl Project {
    fn new() -> Self {
        let project = Project(tempfile::tempdir().unwrap());
        let scripts = project.0.path().join("checkout/.ci");
        fs::create_dir_all(&scripts).unwrap();
        fs::write(scripts.join("run"), include_str!("../../.ci/run")).unwrap();
        fs::write(scripts.join("steps.sh"), include_str!("../../.ci/steps.sh")).unwrap();
        fs::write(scripts.join("checks"), CHECKS).unwrap();

        project.shell("chmod +x .ci/*; mkdir slow; echo one > slow/own; echo right > other; git init -q; git add .");
        assert!(project.shell(".ci/run").contains("== grep"));
        project
    }

    /// The output of commands that must succeed.
    #[track_caller]
    fn shell(&self, commands: &str) -> String {
        let mut bash = Command::new("bash");
        bash.args(["-ec", &format!("exec 2>&1; {commands}")]).current_dir(self.0.path().join("checkout"));
        bash.env_clear().env("PATH", std::env::var_os("PATH").unwrap()).env("WAVETANK_CI_DIR", "../kept");

        let output = bash.output().unwrap();
        let text = String::from_utf8(output.stdout).unwrap();
        assert!(output.status.success(), "{commands}\n{text}");
        text
    }
}

#[test]
#[ignore = "needs flock"]
fn only_files_with_other_content_get_a_new_time() {
    let project = Project::new();
    project.shell("find ../kept/tree -exec touch -d 2001-01-01 {} +");
    project.shell("touch other; echo two > slow/own; touch -d 2001-01-01 slow/own; .ci/run");

    assert_eq!(project.shell("cd ../kept/tree; find . -type f -newermt 2002-01-01; cat slow/own"), "./slow/own\ntwo\n");
}

#[test]
#[ignore = "needs flock"]
fn the_copy_has_the_tracked_files_and_nothing_else() {
    let project = Project::new();
    let output = project.shell("rm slow/own; touch slow/new untracked ../kept/tree/stale; git add slow/new; .ci/run");
    assert!(output.contains("Not tracked, so left out: untracked"), "{output}");

    project.shell("echo wrong > ../kept/tree/other; .ci/run");
    assert_eq!(project.shell("cd ../kept/tree; find * -type f; cat other"), "other\nslow/new\nright\n");
}

#[test]
#[ignore = "needs flock"]
fn a_long_check_runs_when_its_files_change_and_until_it_passes() {
    let project = Project::new();
    assert!(project.shell("echo two > slow/own; .ci/run").contains("== grep"));
    assert!(project.shell("echo wrong > other; .ci/run").contains("Left out: slow"));
    assert!(project.shell("! .ci/run --all").contains("FAILED"));
    assert!(project.shell("! .ci/run").contains("FAILED"));
    assert!(project.shell("echo right > other; git mv slow moved; ! .ci/run").contains("No such file"));
}

#[test]
#[ignore = "needs flock"]
fn the_long_check_that_has_waited_longest_runs_first() {
    let project = Project::new();
    for (oldest, order) in [("later", "true\ngrep\n"), ("slow", "grep\ntrue\n")] {
        project.shell(&format!("touch -d 2001-01-01 ../kept/target/passed/{oldest}; echo {oldest} > slow/own"));
        assert_eq!(project.shell(".ci/run | grep '^==' | cut -d' ' -f2"), order);
    }
}

#[test]
#[ignore = "needs flock"]
fn a_late_run_leaves_out_only_long_checks() {
    let project = Project::new();
    project.shell("sed -i '/^run_long_checks/i SECONDS=9000; step echo usual' .ci/checks; echo two > slow/own");

    let output = project.shell(".ci/run");
    assert!(output.contains("== echo usual") && output.contains("Left out: slow, which is DUE"), "{output}");
}

#[test]
#[ignore = "needs flock"]
fn a_named_test_that_does_not_run_or_fails_stops_the_run() {
    let project = Project::new();
    project.shell("echo 'step passes 3 bash -c \"$TESTS\"' >> .ci/checks");
    project.shell("TESTS='echo test result: ok. 3 passed' .ci/run");

    assert!(project.shell("! TESTS='echo test result: ok. 2 passed' .ci/run").contains("expected 3 tests"));
    assert!(project.shell("! TESTS='echo test result: ok. 3 passed; false' .ci/run").contains("FAILED"));
}

#[test]
#[ignore = "needs flock"]
fn a_build_is_kept_unless_it_is_too_large_or_from_the_future() {
    let project = Project::new();
    project.shell("head -c 3M /dev/urandom > ../kept/target/big; .ci/run; test -e ../kept/target/big");
    project.shell("WAVETANK_CI_MAX_MB=2 .ci/run; test ! -e ../kept/target/big");
    project.shell("touch -d tomorrow ../kept/target/dep-lib; .ci/run; test ! -e ../kept/target/dep-lib");
}

#[test]
#[ignore = "needs flock"]
fn a_folder_with_other_files_is_refused() {
    assert!(Project::new().shell("! WAVETANK_CI_DIR=slow .ci/run").contains("has other files"));
}
