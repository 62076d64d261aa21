//! `wavetank test` on suites: explanations, selection, parallel runs, review, seeds and annotations.

use std::fs::{self, File};

use regex::Regex;

use crate::folder::{Folder, Outcome};

const PASSES: &str = "snapshot(\"n\", 1);";
const FAILS: &str = "cluster(#{ nodes: 1 });\nexpect(false, \"it holds\");\n";
const ENDLESS: &str = "--limit operations=1000000000000";

fn suite(files: &[(&str, &str)]) -> Folder {
    let folder = Folder::outside_of_repositories();
    files.iter().for_each(|(name, text)| folder.write(name, text));
    folder
}

fn creates(namespace: &str) -> String {
    format!("cluster(#{{ nodes: 1 }}); kubectl(\"create namespace {namespace}\");")
}

fn paths(outcome: &Outcome) -> Vec<String> {
    outcome.json()["results"].as_array().unwrap().iter().map(|it| it["path"].as_str().unwrap().to_owned()).collect()
}

fn review(folder: &Folder, answers: &str) -> Outcome {
    folder.write("answers", answers);
    folder.run_with(&["test", ".", "--review"], |command| command.stdin(File::open(folder.0.join("answers")).unwrap()))
}

#[test]
fn a_failure_has_its_cause_and_commands_that_work() {
    let script = r#"cluster(#{ nodes: 1 });
        kubectl("create namespace shop");
        kubectl("create deployment till -n shop --image=nginx:does-not-exist");
        kubectl("create deployment fine --image=nginx:1.25");
        expect(kubectl("rollout status deployment/till -n shop --timeout=1m").code == 0, "it starts");"#;
    let folder = suite(&[("wavetank.toml", "out = \"build\""), ("tests/a.rhai", script)]);

    let tested = folder.run("test tests").ends(1).says("✗ it starts").says("does-not-exist");
    let tested = tested.says("wavetank why deployment/till -n shop --run build");
    let commands = Vec::from_iter(tested.stdout.lines().filter_map(|line| line.trim().strip_prefix("wavetank ")));
    assert_eq!(commands.len(), 3, "{}", tested.stdout);
    for command in commands {
        folder.run(command).ends(0);
    }
    assert!(folder.read("build/a-test/transcript.txt").contains("it starts"));
}

#[test]
fn a_difference_in_traffic_suggests_a_question_about_that_traffic() {
    let script = r#"cluster(#{ nodes: 1 });
        kubectl("create deployment till --image=nginx:1.25");
        kubectl("expose deployment till --port=80");
        wait("deployment/till", "Available");
        run_for("5s");
        traffic("service/till", #{ name: "buyers", rps: 5 });
        run_for("5s");"#;
    let folder = suite(&[("a.rhai", script)]);
    folder.run("test a.rhai --update").ends(0).says("wrote a.rhai");
    folder.write("a.rhai", &script.replace("--port=80", "--port=80 --target-port=81"));
    folder.run("test a.rhai").ends(1).says("wavetank why traffic/buyers --run out");
    folder.run("why traffic/buyers --run out/a-test").ends(0);
}

#[test]
fn git_ignores_only_the_folders_that_a_failed_test_has_created() {
    let folder = suite(&[("a.rhai", FAILS), ("b.rhai", FAILS), ("out/b-test/notes.txt", "mine")]);
    folder.run("run a.rhai --format transcript").ends(1);
    for _ in 0..2 {
        folder.run("test .").ends(1);
        let ignoring = Vec::from_iter(folder.files().into_iter().filter(|name| name.ends_with(".gitignore")));
        assert_eq!(ignoring, ["out/a-test/.gitignore"]);
    }
    assert_eq!(folder.read("out/a-test/.gitignore"), "*\n");
}

#[test]
fn files_of_a_run_are_not_found_as_tests() {
    let script = r#"cluster(#{ nodes: 1 });
        kubectl("run web --image=nginx:1.25");
        kubectl("wait pod/web --for=condition=Ready");
        kubectl("cp web:/usr/share/nginx/html/index.html saved.rhai");
        expect(false, "it holds");"#;
    let folder = suite(&[("a.rhai", script)]);
    folder.run("test .").ends(1);
    assert!(folder.files().contains(&"out/a-test/files/saved.rhai".to_owned()));
    folder.run("test .").ends(1).says("0 passed, 1 failed");
}

#[test]
fn a_run_does_not_see_the_files_that_are_being_written_for_another() {
    let script = r#"cluster(#{ nodes: 1 }); expect(!shell("ls -a").stdout.contains("tmp"), "it is hidden");"#;
    suite(&[("a.rhai", script), (".b.snapshot.tmp12A", "")]).run("test . --update").ends(0);
}

#[test]
fn files_that_cannot_be_written_leave_the_exit_code() {
    let folder = suite(&[("a.rhai", FAILS), ("out", "a file")]);
    let tested = folder.run("test a.rhai").ends(1).prints_error("warning: the run of a.rhai is not saved");
    assert!(!tested.stdout.contains("a-test"));
}

#[test]
fn an_error_does_not_hide_an_earlier_expectation() {
    let folder = suite(&[("a.rhai", &format!("{FAILS}throw \"later\";"))]);
    folder.run("test . --update").ends(2).says("✗ it holds at 0.000s   a.rhai:2:1").says("later");
    assert!(!folder.0.join("a.snapshot").exists());
}

#[test]
fn failed_commands_are_listed_unless_the_script_checks_them() {
    let script =
        "cluster();\nkubectl(\"apply -f typo.yaml\");\nexpect(kubectl(\"get pod gone\").code == 1, \"no pod\");";
    let folder = suite(&[("a.rhai", script), ("b.md", "```console\n$ kubectl get pod typo\n```\n")]);
    folder.run("test a.rhai --update").ends(1).says("✗ a.rhai:2: kubectl apply -f typo.yaml");
    folder.run("test b.md --update").ends(0).says("kept a failed command: b.md:2: kubectl get pod typo");

    let tested = folder.run("test . --json").ends(1).prints_error("     ✗ a.rhai:2");
    assert_eq!(tested.json()["results"][0]["failed_commands"].as_array().unwrap().len(), 1);
}

#[test]
fn output_and_folders_do_not_depend_on_the_number_of_jobs() {
    let slow = format!("for i in 0..50000 {{}} {FAILS}");
    let [one, many] = [1, 4].map(|jobs| {
        let folder = suite(&[("a/t.rhai", &slow), ("b/t.rhai", FAILS), ("c.rhai", PASSES)]);
        let printed = folder.run(&format!("test . --update --jobs {jobs}")).ends(1).stdout;
        (Regex::new(r"\([\d.]+ s\)").unwrap().replace_all(&printed, "").into_owned(), folder.files())
    });
    assert_eq!(one, many);
}

#[test]
fn fail_fast_stops_later_tests_and_writes_nothing_for_them() {
    let folder = suite(&[("a.rhai", FAILS), ("b.rhai", PASSES), ("c.rhai", "loop {}")]);
    folder.run(&format!("test . -u --fail-fast -j 3 {ENDLESS}")).ends(1).says("0 passed, 1 failed, 2 not run");
    assert!(!folder.0.join("b.snapshot").exists());
}

#[test]
fn a_timeout_ends_each_endless_test_and_keeps_no_snapshot() {
    let folder = suite(&[("a.rhai", "loop {}"), ("b.rhai", "loop { try { loop {} } catch {} }")]);
    let tested = folder.run(&format!("test . --update --timeout 50ms --jobs 1 {ENDLESS}")).ends(2);
    assert_eq!(tested.stdout.matches("timed out after 50ms").count(), 2, "{}", tested.stdout);
    assert_eq!(folder.files(), ["a.rhai", "b.rhai"]);
}

#[test]
fn shards_divide_what_the_filter_leaves() {
    let folder = suite(&["a1.rhai", "a2.rhai", "a3.rhai", "b.rhai", "c.rhai"].map(|name| (name, PASSES)));
    let run = |flags: &str| folder.run(&format!("test . --update --json --filter ^a --filter c.rhai {flags}")).ends(0);

    let mut divided = [1, 2, 3].map(|shard| paths(&run(&format!("--shard {shard}/3")))).concat();
    divided.sort();
    assert_eq!(divided, paths(&run("").prints_error("4 passed, 0 failed, 1 not selected")));
}

#[test]
fn a_selection_without_tests_is_an_error() {
    let folder = suite(&[("a.rhai", PASSES)]);
    folder.run("test . --filter typo").ends(2).prints_error("--filter matches no test");

    let shards = [1, 2].map(|shard| folder.run(&format!("test . --update --shard {shard}/2")));
    let empty = shards.into_iter().find(|shard| shard.code != Some(0)).unwrap();
    empty.ends(2).prints_error("the selection has only 1 test");
}

#[test]
fn only_snapshots_without_a_script_are_removed() {
    let folder = suite(&["a.rhai", "b.rhai", "gone.rhai"].map(|name| (name, PASSES)));
    folder.run("test . --update").ends(0);
    fs::remove_file(folder.0.join("gone.rhai")).unwrap();
    folder.write("mine.snapshot", "a picture of the sea");
    let mut files = folder.files();

    folder.run("test .").ends(1).says("remove it with --unreferenced delete");
    folder.run("test . --unreferenced warn").ends(0).prints_error("gone.snapshot has no script");
    folder.run("test . --unreferenced delete --filter ^a").ends(0);
    assert_eq!(folder.files(), files);

    for shard in [1, 2] {
        folder.run(&format!("test . --unreferenced delete --shard {shard}/2")).ends(0);
    }
    files.retain(|name| name != "gone.snapshot");
    assert_eq!(folder.files(), files);

    folder.write("saved.transcript.txt", "[  0.000s] $ kubectl get pods\n");
    folder.run("test . --unreferenced delete").ends(1).says("remove it yourself");
}

#[test]
fn a_review_writes_only_what_is_accepted() {
    let names = ["a", "b", "c"];
    let folder = suite(&[]);
    let write_all = |text: &str| names.iter().for_each(|name| folder.write(&format!("{name}.rhai"), text));
    let accepted = || names.map(|name| folder.read(&format!("{name}.snapshot")).contains("second"));

    write_all(&creates("first"));
    review(&folder, "a\r\nY\r\naccept").ends(0).says("+ wavetank snapshot");

    write_all(&creates("second"));
    for answers in ["", "q\na\n", "typo\na\n"] {
        review(&folder, answers).ends(1).says("the review has ended").says("0 passed, 3 failed");
        assert_eq!(accepted(), [false; 3], "{answers}");
    }
    review(&folder, "r\nd\na\n").ends(1).says("1 passed, 2 failed");
    assert_eq!(accepted(), [false, true, false]);
}

#[test]
fn a_review_offers_pages_but_no_failed_expectation() {
    let page = "<!-- wavetank: seed: 1 -->\n```console\n$ echo new\nold\n```\n";
    let folder = suite(&[("a.rhai", FAILS), ("b.md", page)]);
    review(&folder, "a\n").ends(1).says("1 passed, 1 failed");
    assert_eq!(folder.read("b.md"), page.replace("old", "new"));
}

#[test]
fn seeds_tell_flaky_from_stable_and_from_broken() {
    let flaky = r#"cluster(#{ nodes: 1 });
        kubectl("run web --image=nginx:1.25");
        run_for(setting("wait", "9s"));
        expect(get("pod", "web").ready, "it is ready");"#;
    let folder = suite(&[("a.rhai", flaky), ("broken.rhai", FAILS)]);
    folder.run("test a.rhai --update").ends(0);
    folder.run("test . --seeds 1..3").ends(1).says("stable with 3 seeds").says("fails with every seed (1-3)");

    let tested = folder.run("test a.rhai --seeds 1..8 --set wait=2.4s --json").ends(1);
    let tested = tested.prints_error("flaky: fails with").prints_error("1 failed, 1 of them flaky");
    let (_, command) = tested.stderr.lines().find_map(|line| line.split_once("below: wavetank ")).unwrap();
    folder.run(command).ends(1).says("✗ it is ready");

    let passed = &tested.json()["results"][0]["seeds"]["passed"][0];
    folder.run(&format!("test a.rhai --set wait=2.4s --seed {passed}")).ends(0);
}

#[test]
fn annotations_have_the_line_and_keep_text_as_text() {
    let script = "cluster();\nthrow \"100%\\n::notice::a\\r::notice::b ##[group]c\";";
    let folder = suite(&[("tests/a,b.rhai", script)]);
    let tested = folder.run_with(&["test", ".", "--report", "github,junit", "-o", "report.xml"], |command| {
        command.current_dir(folder.0.join("tests")).env("GITHUB_WORKSPACE", &folder.0)
    });

    let tested = tested.ends(2).says("\n::error file=tests/a%2Cb.rhai,line=2,").says("100%25%0A::notice::a%0D");
    let is_command = |line: &&str| line.trim_start().starts_with("::") || line.contains("##[");
    assert_eq!(tested.stdout.split(['\n', '\r']).filter(is_command).count(), 1, "{}", tested.stdout);
    assert!(folder.read("tests/report.xml").contains("errors=\"1\""));
}

#[test]
fn the_project_gives_defaults_and_flags_win() {
    let assumes = "cluster(#{ nodes: 1 }); kubectl(\"run a --image=nginx:lates\"); run_for(\"9s\");";
    let folder = suite(&[("tests/a.rhai", assumes), ("endless.rhai", "loop {}")]);
    let set = |line: &str| folder.write("wavetank.toml", &format!("[test]\r\npaths = \"tests\"\r\n{line}\r\n"));

    set("seeds = \"1..3\"");
    folder.run("test --update").ends(0).says("1 passed");
    folder.run_with(&["test"], |it| it.current_dir(folder.0.join("tests"))).ends(0).says("stable with 3 seeds");
    folder.run("test --seeds 4,7").ends(0).says("stable with 2 seeds");

    set("strict = true");
    folder.run("test").ends(5).says("wavetank.toml sets `strict`");

    set("timeout = \"1ms\"");
    folder.run(&format!("test endless.rhai {ENDLESS}")).ends(2).says("timed out after 1ms");
    folder.run("test --timeout 0").ends(0);

    for wrong in ["timeout = \"30\"", "timeout = 30", "seeds = \"1..9999999\"", "strict = \"yes\"", "timout = \"1s\""] {
        set(wrong);
        folder.run("test").ends(2).prints_error("wavetank.toml:3");
    }
}
