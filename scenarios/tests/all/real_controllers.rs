//! Real controllers under faults. Tests with `with_real_` in their names need Python, and the lesson its client.

use std::path::Path;
use std::process::{Command, Stdio};
use std::time::Duration;

use crate::folder::{Folder, Outcome};

const TENANT: &str = "apiVersion: v1\nkind: ConfigMap\nmetadata: { name: fruit, labels: { tenant: 'yes' } }\n";
const CREATE: &str = "kubectl create -f fruit.yaml";
const DELETE: &str = "kubectl delete configmap fruit";

fn prepare(name: &str, steps: &[&str]) -> Folder {
    let folder = Folder::new(&format!("controller-{name}"));
    folder.write("tenants.py", include_str!("../controllers/tenants.py"));
    folder.write("logins.py", include_str!("../controllers/logins.py"));
    folder.write("fruit.yaml", TENANT);
    folder.write("work.md", &format!("```sh\n{}\n```\n", steps.join("\n")));
    folder
}

fn explore(folder: &Folder, bug: &str, more: &[&str]) -> Outcome {
    let command = format!("python3 tenants.py {bug}");
    folder.run_words(&[&["explore", "work.md", "--controller", &command, "--retry-time", "1s"], more].concat())
}

fn list_verdicts(folder: &Folder, verdict: &str) -> Vec<String> {
    let result: serde_json::Value = serde_json::from_str(&folder.read("out/work-explored/findings.json")).unwrap();
    let faults = result["faults"].as_array().unwrap().iter().filter(|fault| fault["verdict"] == verdict);
    faults.map(|fault| fault["fault"].as_str().unwrap().to_owned()).collect()
}

#[test]
fn only_the_command_line_starts_a_controller() {
    let folder = prepare("refused", &[CREATE]);
    folder
        .script(r#"cluster(); real_controller("op", "touch started");"#)
        .ends(2)
        .prints_error("--allow-controller touch");
    folder.run("run script.rhai --allow-controller python3").ends(2).prints_error("may not start the program `touch`");
    assert!(!folder.files().contains(&"started".to_owned()));

    folder.script(r#"cluster(); hold_watches("kube-scheduler");"#).ends(2).prints_error("is not a real controller");
    folder.run("explore work.md").ends(2).prints_error("--controller");
    explore(&folder, "none", &["--fault", "kill:1"]).ends(2).prints_error("does not name a write");
}

#[test]
fn a_clock_that_differs_from_the_controller_s_is_reported() {
    let folder = Folder::new("controller-clock");
    let run_after = |setup: &str| {
        folder.write("it.rhai", &format!(r#"{setup}; real_controller("idle", "sleep 60"); run_for("100ms");"#));
        folder.run("run it.rhai --allow-controller sleep --strict --format transcript")
    };
    run_after("cluster()").ends(0);
    run_after(r#"cluster(); run_for("5m")"#).ends(5).says("more than a minute ahead of the real one");

    folder.write("it.rhai", "cluster();");
    let serve = |speed| {
        folder.run_words(&["serve", "it.rhai", "--controller", "sleep 60", "--speed", speed, "--", "sleep", "3"])
    };
    serve("100x").ends(0).prints_error("more than a minute ahead of the real one");
    assert!(!serve("1x").ends(0).stderr.contains("clock"));
}

#[test]
fn a_sweep_names_the_commands_that_start_controllers() {
    let folder = Folder::new("controller-sweep");
    folder.write("it.rhai", r#"cluster(#{ nodes: setting("nodes", 1) }); real_controller("idle", "sleep 60");"#);
    let outcome = folder.run("sweep it.rhai --compare --set nodes=1,2");
    outcome.ends(2).prints_error("only `run`, `serve` and `explore` start real controllers");
}

#[test]
fn a_controller_that_cannot_work_is_neither_a_finding_nor_a_pass() {
    let folder = prepare("broken", &[CREATE]);
    let try_command = |command: &str, more: &[&str]| {
        folder.run_words(&[&["explore", "work.md", "--controller", command], more].concat()).ends(2)
    };
    try_command("./missing", &[]).prints_error("cannot run `./missing`");
    try_command("sh -c 'echo no CRD; exit 3'", &[]).prints_error("exited with code 3").prints_error("output: no CRD");
    try_command("sleep 60", &["--settle-time", "1s", "--retry-time", "0.5s"]).prints_error("no request within 1s");
    try_command("sleep 60", &["--setup", "tenants.py"]).prints_error("cannot apply tenants.py");
}

#[test]
#[expect(clippy::disallowed_methods, reason = "real processes take real time")]
fn no_process_outlives_the_run() {
    let wait_until = |holds: &dyn Fn() -> bool| {
        assert!((0..1_500).any(|_| {
            std::thread::sleep(Duration::from_millis(20));
            holds()
        }));
    };
    for signal in ["-INT", "-KILL"] {
        let folder = prepare(&format!("signal{signal}"), &[CREATE]);
        let controller = "sh -c 'sleep 600 & echo $! > child.new; mv child.new child; wait'";
        let mut command = Command::new(env!("CARGO_BIN_EXE_wavetank"));
        command
            .args(["explore", "work.md", "--controller", controller])
            .current_dir(&folder.0)
            .env("TMPDIR", &folder.0);
        let mut running = command.stderr(Stdio::null()).spawn().unwrap();
        wait_until(&|| folder.0.join("child").exists());

        Command::new("sh").args(["-c", &format!("kill {signal} {}", running.id())]).status().unwrap();
        assert_eq!(running.wait().unwrap().code(), (signal == "-INT").then_some(130));
        let status = Path::new("/proc").join(folder.read("child").trim()).join("stat");
        wait_until(&|| std::fs::read(&status).ok().is_none_or(|stat| stat.windows(3).any(|it| it == b") Z")));
    }
}

#[test]
#[ignore = "needs Python"]
fn with_real_python_a_bug_is_found_blind_and_its_command_repeats_it() {
    let folder = prepare("found", &[CREATE]);
    let found = explore(&folder, "checks-first-part", &[]).ends(1).says("4 harmful (1 finding)");
    let repeat = "--retry-time 1s --fault 'crash: create secrets/fruit #1'";
    found.says("Finding 1: serviceaccounts/default/fruit is missing").says(repeat);
    assert_eq!(folder.read("out/work-explored/junit.xml").matches("<failure").count(), 4);
    assert!(folder.read("out/work-explored/finding-1.svg").contains(">create Secret fruit<"));

    explore(&folder, "checks-first-part", &["--fault", "crash: create secrets/fruit #1"]).ends(1).says("1 fault:");
    explore(&folder, "checks-first-part", &["--fault=crash: create secrets/fruit", "--ignore=serviceaccounts/*"])
        .ends(0);
}

#[test]
#[ignore = "needs Python"]
fn with_real_python_a_sound_controller_survives_every_kind_of_fault() {
    let folder = prepare("sound", &[CREATE, DELETE]);
    explore(&folder, "none", &[]).ends(0).says("0 harmful (0 findings), 0 not judged");
    let harmless = list_verdicts(&folder, "harmless").join("\n");
    for fault in [
        "conflict: update configmaps/fruit #1",
        "long-crash: create",
        "lost-reply: delete",
        "expire: step 2",
        "lag: update configmaps/fruit #1",
        "error: list secrets #1 in step 1",
    ] {
        assert!(harmless.contains(fault), "no {fault} in {harmless}");
    }
}

#[test]
#[ignore = "needs Python"]
fn with_real_python_lost_data_counts_although_the_objects_are_the_same() {
    let folder = prepare("stale", &[CREATE, DELETE, CREATE]);
    explore(&folder, "trusts-cache", &["--fault", "stale: step 2"]).ends(1).says("fruit was deleted and made again");
    explore(&folder, "none", &["--fault", "stale: step 2"]).ends(0);

    // The last step would hide what the controller has left behind.
    let leftover = "before step 3, secrets/default/fruit is left over";
    explore(&folder, "needs-events", &["--fault", "down: step 2"]).ends(1).says(leftover);
}

#[test]
#[ignore = "needs Python"]
fn with_real_python_missed_renewals_are_found_and_no_report_shows_a_secret() {
    let steps = [
        "kubectl create secret generic root --from-literal=password=$(cat password.txt)",
        "kubectl create deployment web --image=nginx",
        CREATE,
        "kubectl label configmap fruit size=large",
    ];
    let folder = prepare("renewed", &steps);
    folder.write("password.txt", "hunter2hunter2");
    let flags = ["explore", "work.md", "--controller=python3 logins.py rotates", "--retry-time=0.5s"];
    let faults =
        ["--fault=down: step 4", "--fault=error: create secrets/login", "--fault=crash: deletecollection pods/*"];
    let outcome = folder.run_words(&[&flags[..], &faults].concat()).ends(1);

    // The times of the requests differ from run to run.
    let lines: Vec<_> = outcome.stdout.lines().filter(|line| !line.contains(" s  ")).collect();
    insta::assert_snapshot!("renewals", lines.join("\n"));
    for file in ["findings.json", "junit.xml", "finding-1.svg", "finding-1.log", "finding-2.log"] {
        let text = folder.read(&format!("out/work-explored/{file}"));
        for value in ["hunter2", "aHVudGVy", "random-"] {
            assert!(!text.contains(value), "{value} is in {file}");
        }
    }
}

#[test]
#[ignore = "needs Python"]
fn with_real_python_a_secret_is_hidden_in_flags_and_diagrams() {
    const ROOT: &str = "{apiVersion: v1, kind: Secret, metadata: {name: root}, stringData: {password: hunter22}}";
    let folder = prepare("copied", &[CREATE]);
    folder.write("root.yaml", ROOT);
    let controller = "--controller=python3 logins.py copies --password hunter22";
    let flags = ["explore", "work.md", controller, "--retry-time=0.5s", "--fault=error: create secrets/login"];

    let found = folder.run_words(&[&flags[..], &["--setup=root.yaml"]].concat()).ends(1);
    found.says("--controller 'python3 logins.py copies --password hunter22' --setup root.yaml");
    assert!(folder.read("out/work-explored/findings.json").contains("--controller 'python3 …' --setup root.yaml"));
    assert!(folder.read("out/work-explored/finding-1.svg").contains("update ServiceAccount default"));
    for file in ["findings.json", "junit.xml", "finding-1.svg"] {
        assert!(!folder.read(&format!("out/work-explored/{file}")).contains("hunter22"), "it is in {file}");
    }
}

#[test]
#[ignore = "needs Python"]
fn with_real_python_a_cache_lags_behind_the_own_write() {
    let folder = prepare("lag", &[CREATE]);
    let flags =
        ["explore", "work.md", "--controller=python3 logins.py counts-in-cache", "--fault=lag: create secrets/*"];
    let outcome = folder.run_words(&[&flags[..], &["--quiet-time=1s", "--retry-time=0.5s"]].concat());
    outcome.ends(1).says("there are 2 of secrets/default/login-* instead of 1");
}

#[test]
#[ignore = "needs Python"]
fn with_real_python_what_cannot_be_judged_is_named() {
    let folder = prepare("unjudged", &[CREATE, "kubectl annotate serviceaccount fruit a=b"]);
    let faults = [
        "--fault=long-crash: create secrets/fruit",
        "--fault=error: create serviceaccounts/fruit",
        "--fault=down: step 9",
    ];
    let outcome = explore(&folder, "exits", &faults).ends(0).says("1 harmless, 0 harmful (0 findings), 2 not judged");
    outcome.says("cannot continue during this fault: step 2").says("no such request or step");
    explore(&folder, "never-recovers", &faults[1..2]).ends(2).says("code 7, and exits again after each restart");

    let mistyped = prepare("mistyped", &[CREATE, "kubectl label configmap friut a=b"]);
    explore(&mistyped, "none", &[]).ends(2).prints_error("`kubectl label configmap friut a=b` fails");
    explore(&folder, "never-rests", &["--settle-time", "2s"]).ends(2).prints_error("has not become idle within 2s");
    let unpermitted = explore(&folder, "exits", &["--service-account", "default"]);
    unpermitted.ends(2).prints_error("list configmaps  → 403 Forbidden");
}

#[test]
#[ignore = "needs Python"]
fn with_real_python_the_faults_of_a_script_reach_its_controller() {
    let folder = prepare("script", &[]);
    folder.write(
        "s.rhai",
        r#"cluster();
        let op = real_controller("op", "python3 tenants.py none");
        fail_write(op, "create secrets/fruit", "crash");
        kubectl("create -f fruit.yaml");
        let is_ready = || get("configmap/fruit").data != ();
        expect_within("30s", is_ready, "it goes on after the crash");
        let version = get("configmap/fruit").metadata.resourceVersion;

        for begin in [|| crash(op), || hang(op), || partition(op, "kube-apiserver"), || hold_watches(op),
            || watch_delay(op, "2s"), || restart_stale(op, version)] {
            run_for("500ms");
            let fault = begin.call();
            kubectl("delete configmap fruit");
            run_for("1s");
            expect(get("secret/fruit") != (), "the controller does not see the deletion");
            fault.end();
            expect_within("30s", || get("serviceaccount/fruit") == (), "it catches up");
            kubectl("create -f fruit.yaml");
            expect_within("30s", is_ready, "it works again");
        }
        chart(#{ rows: ["op"], file: "row.svg" });"#,
    );
    folder.run("run s.rhai --allow-controller python3 --format transcript").ends(0).says("[controller/op] started");
    assert_eq!(folder.read("out/s/transcript.txt").matches("[controller/op] started").count(), 4);
    assert!(folder.read("out/s/files/row.svg").contains("creates"));
}

#[test]
#[ignore = "needs Python"]
fn with_real_python_the_handle_of_a_fault_at_a_write_ends_it() {
    let folder = prepare("ended", &[]);
    folder.write(
        "s.rhai",
        r#"cluster();
        let op = real_controller("op", "python3 tenants.py none");
        fail_write(op, "create secrets/fruit", "crash").end();
        let fault = fail_write(op, "create secrets/fruit", "long-crash");
        kubectl("create -f fruit.yaml");
        wait("secret/fruit", "created", "30s");
        run_for("1s");
        fault.end();
        expect_within("30s", || get("configmap/fruit").data != (), "the controller goes on");"#,
    );
    let outcome = folder.run("run s.rhai --allow-controller python3 --format transcript");
    outcome.ends(0).says("↯ cancelled: controller/op: create secrets/fruit").says("↯ controller/op is started");
}

#[test]
#[ignore = "needs Python"]
fn with_real_python_serve_starts_a_controller_that_ctl_can_crash() {
    let folder = prepare("served", &[]);
    let wavetank = env!("CARGO_BIN_EXE_wavetank");
    let steps = format!(
        "set -e; kubectl wait --for=create secret/fruit; {wavetank} ctl crash controller/operator; {DELETE}; sleep 1; \
         kubectl get secret fruit; {wavetank} ctl restart controller/operator; kubectl wait --for=delete secret/fruit"
    );
    let flags = ["serve", "--setup", "fruit.yaml", "--controller", "python3 tenants.py none"];
    let served = folder.run_words(&[&flags[..], &["--", "sh", "-c", &steps]].concat());
    served.ends(0).prints_error("[controller/operator] started");
}

#[test]
#[ignore = "needs the Python client"]
fn with_real_python_the_lesson_leads_to_a_mended_bug() {
    let folder = Folder::new("controller-lesson");
    let lesson = Path::new(env!("CARGO_MANIFEST_DIR")).join("../scripts/real-controller");
    for name in ["workload.md", "auto_delete.py", "auto_delete_mended.py"] {
        std::fs::copy(lesson.join(name), folder.0.join(name)).unwrap();
    }
    let try_file = |file: &str| {
        folder.run_words(&[
            "explore",
            "workload.md",
            "--controller",
            &format!("python3 {file}"),
            "--quiet-time",
            "1.5s",
        ])
    };
    let finding =
        "Finding 1: pods/default/brief is left over\n  fault       error: delete pods/brief #1\n  differences";
    try_file("auto_delete.py").ends(1).says(finding);
    try_file("auto_delete_mended.py").ends(0).says("0 harmful (0 findings), 0 not judged");
}
