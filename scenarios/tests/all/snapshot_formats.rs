//! Snapshots that earlier releases have stored still pass and still fail, and their rules apply to no other snapshot.

use std::fs;
use std::path::Path;

use crate::folder::Folder;

/// A folder with the files of one sample in `tests/snapshots/version-N`.
fn copy_sample(version: u32, name: &str) -> Folder {
    let samples = Path::new(env!("CARGO_MANIFEST_DIR")).join(format!("../tests/snapshots/version-{version}"));
    let folder = Folder::outside_of_repositories();
    for entry in fs::read_dir(samples).unwrap().map(Result::unwrap) {
        if entry.file_name().to_str().unwrap().starts_with(name) {
            fs::copy(entry.path(), folder.0.join(entry.file_name())).unwrap();
        }
    }
    folder
}

fn edit(folder: &Folder, file: &str, old: &str, new: &str) {
    let text = folder.read(file);
    assert!(text.contains(old), "no `{old}` in\n{text}");
    folder.write(file, &text.replace(old, new));
}

/// Runs `t.rhai` with the snapshot `text`, in each format that has the same kinds of lines.
fn assert_passes_only_as_version_3(folder: &Folder, text: &str) {
    let (_, lines) = text.split_once('\n').unwrap();
    for (version, code) in [(3, 0), (4, 1), (5, 1)] {
        folder.write("t.snapshot", &format!("wavetank snapshot {version}\n{lines}"));
        folder.run("test t.rhai").ends(code);
    }
}

#[test]
fn a_sample_of_each_format_passes_and_is_rewritten() {
    // Of the first version, two have complete traces, and two only digests.
    for (version, name) in [
        (1, "02-etcd"),
        (1, "04-scheduler"),
        (1, "bad-liveness-probe"),
        (1, "rolling-update-traffic"),
        (2, "rollout"),
        (3, "rollout"),
        (4, "losses"),
        (4, "warnings"),
    ] {
        let folder = copy_sample(version, name);
        folder.run("test .").ends(0).says("1 snapshot has an older format");

        folder.run("test . --update").ends(0).says("1 written");
        assert_eq!(folder.files(), [format!("{name}.rhai"), format!("{name}.snapshot")]);
        assert!(folder.read(&format!("{name}.snapshot")).starts_with("wavetank snapshot 5\n"));
        assert!(!folder.run("test .").ends(0).stdout.contains("older format"));
    }
}

#[test]
fn a_sample_of_each_format_shows_another_outcome() {
    for (version, name, old, new, difference) in [
        (1, "04-scheduler", "name: stress", "name: burner", "+   - name: burner"),
        (2, "rollout", "nginx:1.26", "nginx:does-not-exist", "- Pod default/web-…: created, on worker-1, Running"),
        (3, "rollout", "nginx:1.26", "nginx:does-not-exist", "rollout unfinished"),
        (4, "losses", "worker-1\");", "worker-1\"); crash(\"node/worker-2\");", "1 of 3 ready"),
        (4, "losses", "\"30s\"", "\"2m\"", "requests are lost for ≈2m; before: for ≈30s"),
        (4, "warnings", "configmap/a", "configmap/gone", "was typed, before"),
    ] {
        let folder = copy_sample(version, name);
        edit(&folder, &format!("{name}.rhai"), old, new);
        folder.run("test .").ends(1).says(difference);
    }
}

#[test]
fn the_warnings_of_kubectl_are_stored_and_compared() {
    let folder = copy_sample(4, "warnings");
    let of_version_4 = folder.read("warnings.snapshot");
    folder.run("test . --update").ends(0);
    let stored = folder.read("warnings.snapshot");
    insta::assert_snapshot!(stored);
    folder.run("test . --seeds 1..4").ends(0);

    for warning in ["W… helpers.go", "Warning: key my-key", "Warning: resource deployments/web"] {
        let line = stored.lines().find(|line| line.contains(warning)).unwrap();
        folder.write("warnings.snapshot", &stored.replacen(&format!("{line}\n"), "", 1));
        folder.run("test .").ends(1).says(&format!("+ {warning}"));

        folder.write("warnings.snapshot", &stored.replacen(line, &format!("{line}\n{line}"), 1));
        folder.run("test .").ends(1).says(&format!("- {warning}"));
    }

    folder.write("warnings.snapshot", &of_version_4.replace("snapshot 4", "snapshot 5"));
    folder.run("test .").ends(1);
}

#[test]
fn only_an_older_format_may_file_a_loss_too_early_or_lack_an_output() {
    let folder = copy_sample(4, "losses");
    let of_version_4 = folder.read("losses.snapshot");
    assert!(!folder.run("test .").ends(0).unwrap_lines().contains("not compared"));

    folder.write("losses.snapshot", &of_version_4.replace("  yes\n", "  no\n"));
    folder.run("test .").ends(1).says("+ yes");

    folder.write("losses.snapshot", &of_version_4.replace("snapshot 4", "snapshot 5"));
    folder.run("test .").ends(1).says("+ ann");
    folder.run("test . --update").ends(0);
    insta::assert_snapshot!(folder.read("losses.snapshot"));
}

#[test]
fn only_the_third_format_may_lose_a_guessed_finding_or_a_routing_lag() {
    for (before, now) in [
        (r"one\ntwo (assumed by default) [ready-too-early]", "one"),
        ("two (as its other probes suggest) [ready-too-early]", "none"),
        ("one, and requests keep arriving for 2s [stops-too-early]", "one [stops-too-early]"),
    ] {
        let folder = Folder::outside_of_repositories();
        folder.write("t.rhai", &format!(r#"cluster(#{{ nodes: 1 }}); snapshot("findings", "{before}");"#));
        folder.run("test t.rhai --update").ends(0);
        edit(&folder, "t.rhai", before, now);
        assert_passes_only_as_version_3(&folder, &folder.read("t.snapshot"));
    }
}

#[test]
fn only_the_third_format_may_have_every_attempt_of_a_wait() {
    let script = r#"cluster(#{ nodes: 1 });
        at("1500ms", || kubectl("create configmap late"));
        expect_within("9s", || kubectl("get configmap late -o name").stdout != "", "it comes");"#;
    let stored = include_str!("snapshot_formats/all-attempts.txt");
    let folder = Folder::outside_of_repositories();
    folder.write("t.rhai", script);
    assert_passes_only_as_version_3(&folder, stored);

    folder.write("t.snapshot", &stored.replace("configmap/late\n", "configmap/early\n"));
    folder.run("test t.rhai").ends(1);
}

#[test]
fn only_the_third_format_may_mask_a_written_word_together_with_a_generated_one() {
    let script = r#"cluster(#{ nodes: 1 });
        kubectl("create deployment web --image=nginx:1.27");
        run_for("10s");
        snapshot("pod", pods()[0].name);"#;
    let folder = Folder::outside_of_repositories();
    folder.write("t.rhai", script);
    folder.run("test t.rhai --update").ends(0);
    edit(&folder, "t.snapshot", "  web-…\n", "  w…\n");
    assert_passes_only_as_version_3(&folder, &folder.read("t.snapshot"));
}

#[test]
fn a_transcript_beside_a_current_snapshot_is_not_removed() {
    let folder = Folder::outside_of_repositories();
    folder.write("t.rhai", r#"cluster(#{ nodes: 1 }); kubectl("create namespace shop");"#);
    folder.run("test t.rhai --update").ends(0);

    folder.write("t.transcript.txt", "[  0.000s] $ kubectl create namespace shop\n");
    edit(&folder, "t.rhai", "shop", "blog");
    folder.run("test t.rhai --update").ends(0).says("1 written");
    assert_eq!(folder.files(), ["t.rhai", "t.snapshot", "t.transcript.txt"]);
}
