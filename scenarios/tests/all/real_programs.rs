//! Real programs are recorded once and replayed. Tests with `with_real_` in their names need helm and kubectl.

use std::fs;
use std::os::unix::fs::PermissionsExt;

use inputs::files::{InputRecord, UserFiles};
use script::console::{Console, Input, Record, Start};
use serde_json::{Value, json};

use crate::folder::{Folder, Outcome};

const PAGE: &str = "lab/a.md";
const RECORDING: &str = "lab/a.md.recording";
const RUN: &str = "run lab/a.md --format transcript,trace";

/// A page with these commands, and a shell script as the program `tool`.
fn lab(script: &str, commands: &[&str]) -> Folder {
    let folder = Folder::outside_of_repositories();
    install(&folder, "tool", script);

    let lines: String = commands.iter().map(|command| format!("$ {command}\n")).collect();
    folder.write(PAGE, &format!("<!-- wavetank: cluster: nodes: 1 -->\n# Lab\n\n```console\n{lines}```\n"));
    folder
}

fn install(folder: &Folder, name: &str, script: &str) {
    folder.write(&format!("bin/{name}"), &format!("#!/bin/sh\n{script}\n"));
    fs::set_permissions(folder.0.join("bin").join(name), fs::Permissions::from_mode(0o755)).unwrap();
}

fn with_programs(folder: &Folder, line: &str) -> Outcome {
    let path = format!("{}/bin:{}", folder.0.display(), std::env::var_os("PATH").unwrap().display());
    let words: Vec<&str> = line.split(' ').collect();
    folder.run_with(&words, |command| command.env("PATH", path).env("CLOUD_TOKEN", "private"))
}

fn record(folder: &Folder, programs: &str) -> Outcome {
    with_programs(folder, &format!("{RUN} --record-programs {programs}"))
}

fn replay(folder: &Folder) -> Outcome {
    folder.run_with(&RUN.split(' ').collect::<Vec<_>>(), |command| command.env("PATH", ""))
}

fn replay_edited(folder: &Folder, file: &str, old: &str, new: &str) -> Outcome {
    let text = folder.read(file);
    assert!(text.contains(old), "no `{old}` in {text}");

    folder.write(file, &text.replacen(old, new, 1));
    let outcome = replay(folder);
    folder.write(file, &text);
    outcome
}

fn assert_same_replay(folder: &Folder) {
    let results = || [folder.read("out/a/transcript.txt"), folder.read("out/a/trace.jsonl")];
    let recorded = results();
    replay(folder).ends(0);
    assert_eq!(results(), recorded);
}

#[test]
fn pipes_files_and_exit_codes_are_replayed_without_the_program() {
    let script =
        r#"tr a-z A-Z; echo $$ >&2; mkdir -p made/empty; printf '\377%s' "$PWD" > "$1"; rm old.txt; pwd; exit 3"#;
    let folder = lab(script, &["set -o pipefail; echo web | tool /tmp/x | sed s/^/got-/; echo code $?", "find . /tmp"]);
    folder.write("lab/old.txt", "old");

    let outcome = record(&folder, "tool").ends(0).says("got-WEB").says("got-/root/lesson\n").says("code 3");
    assert!(!outcome.says("./made/empty").says(" /tmp/x\n").stdout.contains("old.txt"));
    assert!(folder.0.join("lab/old.txt").exists() && !folder.0.join("lab/made").exists());

    assert_same_replay(&folder);
    folder.run("test lab/a.md").ends(0);
    folder.run("book lab/a.md").ends(0);
    assert!(folder.read("site/index.html").contains("got-WEB"));
}

#[test]
fn a_program_in_a_loop_leaves_it_its_input() {
    let folder = lab("echo got-$1", &["seq 2 | while read n; do tool $n; done"]);
    record(&folder, "tool").ends(0).says("got-1").says("got-2");
}

#[test]
fn a_redirection_is_the_input_of_a_program() {
    let folder = lab("sed s/^/got-/", &["tool <<< text", "echo file > f; tool < f"]);
    record(&folder, "tool").ends(0).says("got-text").says("got-file");
}

#[test]
fn only_the_command_line_starts_a_program() {
    let folder = lab(r#"echo >> "$0.calls"; echo "token=$CLOUD_TOKEN level=$LEVEL $KUBECONFIG""#, &["LEVEL=2 tool a"]);
    with_programs(&folder, RUN).says("not found");
    record(&folder, "tool").ends(0).says("token= level=2 /root/.kube/config");

    folder.write(PAGE, &folder.read(PAGE).replace("tool a", "tool b"));
    with_programs(&folder, RUN).ends(1).says("this command was not recorded");
    assert_eq!(folder.read("bin/tool.calls"), "\n");

    for (name, why) in [("bash", "simulated"), ("bin/tool", "the name of a program"), ("absent", "not on the PATH")] {
        record(&folder, name).ends(2).prints_error(why);
    }
}

#[test]
fn a_recording_has_no_credentials_and_no_paths_of_the_machine() {
    let folder = lab(r#"grep -e server: -e token: "$KUBECONFIG"; echo "$PWD $TMPDIR" > places"#, &["tool a"]);
    record(&folder, "tool").ends(0).says("server: https://127.0.0.1:6443").says("REDACTED");
    assert!(folder.read(RECORDING).contains(r#""/root/lesson /tmp/TMPDIR\n""#));
}

#[test]
fn a_recording_has_no_text_of_an_ignored_file() {
    for (command, refusal) in [
        ("source private.env; tool a", None),
        ("source private.env; tool a --password=$PASSWORD", Some("--set in its argument 2")),
        ("source private.env; export PASSWORD; tool a", Some("its variable $PASSWORD")),
        ("cp private.env /tmp/values; tool /tmp/values", Some("tool reads private.env, which git ignores")),
    ] {
        let folder = lab(r#"test -f "$1" && cksum < "$1"; echo done"#, &[command]);
        folder.write("lab/private.env", "PASSWORD=Tulip7Harbour9x\n");
        folder.write(".gitignore", "*.env\n");
        assert!(std::process::Command::new("git").args(["init", "-q"]).arg(&folder.0).status().unwrap().success());

        if let Some(refusal) = refusal {
            record(&folder, "tool").ends(2).prints_error(refusal);
            assert!(!folder.0.join(RECORDING).exists());
            record(&folder, "tool --allow-read lab/private.env").ends(0);
        } else {
            record(&folder, "tool").ends(0);
        }
    }
}

#[test]
fn a_changed_command_or_file_is_reported() {
    let folder = lab("cat - $1/*", &["echo in | LEVEL=1 tool chart 2>/dev/null || true"]);
    folder.write("lab/chart/values.yaml", "a: 1\n");
    record(&folder, "tool").ends(0);

    for (file, old, new, why) in [
        (PAGE, "echo in", "echo on", "its input has changed"),
        (PAGE, "LEVEL=1", "LEVEL=2", "another value of $LEVEL"),
        (PAGE, "echo", "cd chart; echo", "another working directory"),
        (PAGE, "echo", "kubectl config set-context --current --namespace=b; echo", "another namespace"),
        (PAGE, "echo", "touch chart/b; echo", "the file chart/b is new"),
        (PAGE, "echo", "rm chart/*; echo", "the file chart/values.yaml is missing"),
        ("lab/chart/values.yaml", "1", "2", "the file chart/values.yaml has changed"),
    ] {
        replay_edited(&folder, file, old, new).ends(1).says(why).says("a.md:5");
    }

    replay_edited(&folder, PAGE, "echo", "touch other; sleep 7; echo").ends(0);
    replay_edited(&folder, "lab/chart/values.yaml", "\n", "\r\n").ends(0);
}

#[test]
fn a_program_that_never_ends_is_killed_and_not_replayed_for_longer() {
    let script = r#"echo $$ > "$0.pid"; echo up > state; exec sleep 600"#;
    let folder = lab(script, &["tool &", "until test -s state; do sleep 0.1; done", "kill %1"]);
    record(&folder, "tool").ends(0);

    let pid = rustix::process::Pid::from_raw(folder.read("bin/tool.pid").trim().parse().unwrap()).unwrap();
    assert!(rustix::process::test_kill_process(pid).is_err());
    assert_same_replay(&folder);
    replay_edited(&folder, PAGE, "kill", "sleep 30; kill").ends(1).says("it was recorded for only");
}

#[test]
fn a_failure_or_another_program_keeps_the_earlier_recording() {
    let folder = lab("echo first", &["tool a", "other b"]);
    install(&folder, "other", "echo second");
    record(&folder, "tool").ends(0);
    record(&folder, "other").ends(0).says("first").says("second");

    let earlier = folder.read(RECORDING);
    install(&folder, "tool", "dd if=/dev/null of=big bs=1024 seek=20000");
    record(&folder, "tool").ends(2).prints_error("the maximum of 16 MiB");
    assert_eq!(folder.read(RECORDING), earlier);
}

#[test]
fn a_code_block_is_the_file_that_its_comment_names() {
    let folder = lab("tail -n 1 $1", &["tool main.py"]);
    folder.write(PAGE, &folder.read(PAGE).replace("# Lab\n", "# Lab\n\n```python\n# main.py\nprint(1)\n```\n"));
    assert!(!record(&folder, "tool").ends(0).says("print(1)").stdout.contains("not typed"));
}

/// The stored recording is of a controller that watches ConfigMaps, and replaces a new one with a labelled copy.
fn with_controller() -> Folder {
    let create = "kubectl create configmap web --from-literal=a=1";
    let folder = lab("", &["python3 -m labeller &", "sleep 5", create, "kubectl get configmap web --show-labels"]);
    folder.write(RECORDING, include_str!("real_programs/version-1.recording"));
    folder
}

#[test]
fn a_controller_is_replayed_when_its_event_comes() {
    let folder = with_controller();
    replay(&folder).ends(0).says("seen=yes");
    replay_edited(&folder, PAGE, "sleep 5", "kubectl create namespace b; sleep 60").ends(0).says("seen=yes");

    folder.run("run lab/a.md --format svg").ends(0);
    assert!(folder.read("out/a/timeline.svg").contains("ConfigMap"));
}

#[test]
fn a_changed_cluster_is_reported() {
    let folder = with_controller();
    for (old, new, why) in [
        ("a=1", "a=2", "configmaps/default/web has changed"),
        ("a=1", "a=1 -n kube-system", "configmaps/default/web is missing"),
        ("sleep 5", "kubectl create configmap db; sleep 5", "configmaps/default/db is new"),
    ] {
        assert!(!replay_edited(&folder, PAGE, old, new).ends(1).says(why).stdout.contains("seen=yes"));
    }
}

#[test]
fn a_damaged_recording_is_an_error() {
    let folder = with_controller();
    let text = folder.read(RECORDING);
    for (old, new, why) in [
        ("\"version\":1", "\"version\":2", "it has format version 2"),
        ("\"ms\"", "ms", "line 3 is damaged"),
        (text.lines().last().unwrap(), "", "lines were removed"),
    ] {
        replay_edited(&folder, RECORDING, old, new).ends(2).prints_error(why);
    }

    folder.write(RECORDING, &format!("\u{feff}{}", text.replace('\n', "\r\n")));
    replay(&folder).ends(0);

    folder.write(RECORDING, "my notes");
    record(&folder, "tool").ends(2).prints_error("it is not a wavetank recording");
}

#[test]
#[ignore = "needs helm"]
fn with_real_helm_a_release_is_installed_upgraded_and_rolled_back() {
    let replicas = "kubectl get deployment shop -o jsonpath='ready={.status.readyReplicas}'";
    let commands = [
        "helm create shop",
        "helm install shop ./shop --wait",
        "helm upgrade shop ./shop --set replicaCount=2 --wait",
        replicas,
        "helm rollback shop 1 --wait",
        replicas,
        "helm history shop | tail -n 1",
    ];
    let folder = lab("", &commands);
    record(&folder, "helm").ends(0).says("ready=2").says("ready=1").says("Rollback to 1");
    assert_same_replay(&folder);

    let before_upgrade =
        |command: &str| replay_edited(&folder, PAGE, "helm upgrade", &format!("{command}; helm upgrade"));
    before_upgrade("kubectl create namespace b; sleep 33").ends(0).says("Rollback to 1");
    before_upgrade("kubectl delete service shop").ends(1).says("with status 404, not 200");
}

#[test]
#[ignore = "needs kubectl"]
fn with_real_kubectl_a_command_in_a_container_is_replayed() {
    let start = "kubectl run web --image=nginx && kubectl wait pod/web --for=condition=Ready";
    let commands = [start, "echo abc | tool exec -i web -- tee /note", "kubectl exec web -- sed s/^/got-/ /note"];
    let folder = lab(r#"exec kubectl "$@""#, &commands);

    record(&folder, "tool").ends(0).says("got-abc");
    assert_same_replay(&folder);
}

#[test]
fn a_review_asks_to_record_a_stale_command_again() {
    let folder = lab("cat", &["echo in | tool"]);
    record(&folder, "tool").ends(0);

    folder.write(PAGE, &folder.read(PAGE).replace("echo in", "echo on"));
    folder.run("book lab/a.md").ends(1).says("needs setting: `tool` has to be recorded again");
}

#[test]
fn the_summary_names_the_programs_to_record() {
    replay(&lab("", &["python3 a.py", "helm list", "terraform plan"])).says("--record-programs helm,python3\n");
}

/// A page with these commands, in which `python3 -m labeller` takes these steps.
fn with_steps(commands: &[&str], steps: &[Value]) -> Folder {
    let header = json!({"format": "wavetank-recording", "version": 1, "lines": steps.len() + 1});
    let run = include_str!("real_programs/version-1.recording").lines().nth(1).unwrap();
    let steps: Vec<String> = steps.iter().map(Value::to_string).collect();

    let folder = lab("", commands);
    folder.write(RECORDING, &format!("{header}\n{run}\n{}\n", steps.join("\n")));
    folder
}

fn labelling() -> Value {
    json!({"ms": 1000, "request": {
        "id": 2, "method": "PATCH", "target": "/api/v1/namespaces/default/configmaps/web",
        "type": "application/merge-patch+json", "body": r#"{"metadata":{"labels":{"seen":"yes"}}}"#,
    }})
}

#[test]
fn the_answer_to_a_write_is_compared_if_its_digest_is_stored() {
    for (digest, code) in [("1ea1c9df21d9cfd2", 1), ("", 0)] {
        let object = json!({"name": "configmaps/default/web", "content": digest});
        let answer = json!({"ms": 1100, "answer": {"id": 2, "code": 200, "version": "", "objects": [object]}});
        let commands = ["kubectl create configmap web --from-literal=a=1", "python3 -m labeller"];
        let folder = with_steps(&commands, &[labelling(), answer, json!({"ms": 1200, "exit": 0})]);

        replay(&folder).ends(0);
        replay_edited(&folder, PAGE, "a=1", "a=2").ends(code);
    }
}

#[test]
fn a_controller_that_exits_is_drawn_with_its_refused_writes() {
    let watch = json!({"ms": 10, "request": {"id": 1, "method": "GET", "target": "/api/v1/limitranges?watch=true"}});
    let exit = json!({"ms": 3000, "exit": 0});
    for (steps, label) in [
        (vec![watch.clone(), exit.clone()], "writes nothing"),
        (vec![watch, labelling(), exit], "ConfigMap refused: 404"),
    ] {
        let folder = with_steps(&["python3 -m labeller"], &steps);
        folder.run("run lab/a.md --format svg").ends(0);

        let chart = folder.read("out/a/timeline.svg");
        assert!(chart.contains(label), "{chart}");
    }
}

#[test]
fn only_the_page_itself_may_change() {
    let folder = lab("cat a.md chart/a.md .env > /dev/null", &["tool a"]);
    folder.write("lab/chart/a.md", "one");
    folder.write("lab/.env", "A=1");
    record(&folder, "tool").ends(0);

    replay_edited(&folder, PAGE, "# Lab", "# Lesson").ends(0);
    replay_edited(&folder, "lab/chart/a.md", "one", "two").ends(1).says("the file chart/a.md has changed");
    fs::remove_file(folder.0.join("lab/.env")).unwrap();
    replay(&folder).ends(1).says("the file .env is missing");
}

#[test]
fn a_broken_kubeconfig_is_reported() {
    let folder = lab("true", &["tool a"]);
    assert!(!record(&folder, "tool").ends(0).stdout.contains("kubeconfig"));
    for broken in ["KUBECONFIG=none tool", "echo [ > ~/.kube/config; tool"] {
        replay_edited(&folder, PAGE, "tool", broken).ends(0).says("missing or unusable kubeconfig");
    }
}

#[test]
fn a_live_site_replays_without_hidden_files_and_says_what_a_reader_can_type() {
    let folder = lab("cat .env", &["tool a"]);
    folder.write("lab/.env", "A=1\n");
    record(&folder, "tool").ends(0);

    let lesson = script::Script::read(&folder.0.join(PAGE)).unwrap();
    let read = InputRecord::default();
    let files = UserFiles::real().recorded_in(&read);
    let options = script::Options::default();
    script::run_with(&files, &lesson, &options, Box::new(script::Unwatched));

    let source = browser::Bundle::of(&files, &read.inputs(), &lesson, &options).unwrap().source();
    let inputs = vec![Input::Line("tool b".to_owned())];
    let (_, reply) = Console::open(source, Record { start: Start::End, inputs, ..Record::default() }).unwrap();
    let says = |part: &str| reply.lines.iter().any(|(_, text)| text.contains(part));
    assert!(says("A=1") && says("only the lesson's own tool commands") && !says("--record-programs"), "{reply:?}");
}
