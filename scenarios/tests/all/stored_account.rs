//! The account in the folder of a run, the one that a trace gives, and the numbers that charts take from them.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

use artifacts::stored::Stored;
use figures::chart_request::{self, FigureRequest};
use figures::film_request;
use serde_json::json;
use simulation::commands::Command;
use simulation::session::{Overrides, Session};
use wavetank_engine::Fault;
use wavetank_engine::trace::What;
use wavetank_engine::trace::fault::FaultNote;
use wavetank_reports::Theme;
use wavetank_reports::account::{Account, FaultKind, Steps, Target, WaitCause};
use wavetank_reports::pictures::{Detail, Kind};

use crate::folder::Folder;

const FILE: &str = "out/a/account.json";
const WEB: &str = r#"kubectl("create deployment web --image=nginx:1.27 --replicas=3");
    kubectl("expose deployment web --name=shop --port=80"); run_for("15s");"#;
const TRAFFIC: &str = r#"let users = traffic("service/shop", #{ rps: 20, arrivals: "even" }); run_for("5s");"#;
const OUTAGE: &str = r#"kubectl("scale deployment web --replicas=0"); run_for("30s");"#;

/// Runs a script that goes on after [`WEB`], in a cluster with further `options`.
fn run(options: &str, then: &str) -> Folder {
    let folder = Folder::outside_of_repositories();
    folder.write("a.rhai", &format!("cluster(#{{ nodes: 3, {options} }}); {WEB} {then}"));
    folder.run("run -q a.rhai --format trace,csv").ends(0);
    folder
}

fn open(folder: &Folder) -> Stored {
    Stored::find(Some(&folder.0.join("out/a"))).unwrap()
}

fn subtitle(folder: &Folder) -> String {
    chart_request::read_chart_data(&open(folder)).unwrap().finding(None, None)
}

/// The texts of a chart, one a line.
fn texts(folder: &Folder, kind: Option<Kind>, from: &str, to: &str) -> String {
    let mut request = FigureRequest { kind, ..FigureRequest::default() };
    request.description.from = Some(from.into());
    request.description.to = Some(to.into());
    let scene = request.figure(&open(folder), "a", &Theme::light()).unwrap().scene;
    scene.text_boxes().into_iter().map(|(text, _)| text).collect::<Vec<_>>().join("\n")
}

#[test]
fn a_stored_command_keeps_its_arguments_with_blanks() {
    let commands = r#"kubectl("--as 'Jo Doe' delete pod -l 'app in (a, b)'"); etcdctl("put /a 'b --help'");
        kubectl("exec deploy/web -- sh -c 'echo a'");"#;
    let mut read = Vec::new();
    let stored = open(&run("", commands)).each_record(|record| {
        if let What::Command { command, .. } = &record.note.what {
            let Command { effect, operands, after_dash, .. } = &**command;
            read.push(format!("{effect:?} {} {operands:?} {after_dash:?}", command.name()));
        }
    });
    stored.unwrap();
    let expected = [
        r#"Changes delete ["pod"] []"#,
        r#"Changes put ["/a", "b --help"] []"#,
        r#"Enters exec ["deploy/web"] ["sh", "-c", "echo a"]"#,
    ];
    assert_eq!(read[2..], expected);
}

fn observed_and_derived(folder: &Folder) -> (Account, Account) {
    let observed = open(folder).account().unwrap();
    fs::remove_file(folder.0.join(FILE)).unwrap();
    let derived = open(folder).account().unwrap();

    assert!(derived.is_partial && !observed.is_partial);
    (observed, derived)
}

fn values<T>(steps: &Steps<T>) -> Vec<&T> {
    steps.changes().iter().map(|(_, value)| value).collect()
}

#[test]
fn a_file_that_is_damaged_foreign_or_newer_is_refused_and_a_formatted_one_is_read() {
    let folder = run("", "");
    let whole = folder.read(FILE);
    let account = open(&folder).account();

    for (text, message) in [
        (whole[..whole.len() / 2].to_owned(), "it is damaged: EOF"),
        (whole.replace("\"available\":3", "\"available\":4"), "does not match its checksum"),
        (whole.replace("\"wavetank_account\":1", "\"wavetank_account\":2"), "a newer version of wavetank"),
        ("[1]".to_owned(), "not an account file"),
        (run("", OUTAGE).read(FILE), "a different run"),
    ] {
        folder.write(FILE, &text);
        folder.run("chart").ends(2).prints_error("account.json: ").prints_error(message);
    }

    let value: serde_json::Value = serde_json::from_str(&whole).unwrap();
    folder.write(FILE, &format!("\u{feff}{value:#}").replace('\n', "\r\n"));
    assert_eq!(open(&folder).account(), account);
}

#[test]
fn a_file_of_the_user_with_that_name_is_neither_replaced_nor_read() {
    let folder = Folder::outside_of_repositories();
    folder.write("a.rhai", &format!("cluster(); {WEB}"));
    folder.write(FILE, "mine");
    folder.run("run -q a.rhai --format trace").ends(0);

    assert_eq!(folder.read(FILE), "mine");
    assert!(!open(&folder).account().unwrap().is_partial);
    folder.run("export --as csv -o out/a/account-2.json").ends(2);
    folder.run("run a.rhai --format csv --out table").ends(0);
    assert!(folder.0.join("table/account.json").is_file());
}

#[test]
fn a_derived_account_agrees_with_the_observed_one_where_it_knows_something() {
    let then = format!(
        r#"{TRAFFIC} kubectl("create deployment bad --image=busybox -- false"); run_for("20s");
        let code = kubectl("get pod missing").code;
        kubectl("set image deployment/web nginx=nginx:1.26"); run_for("20s");
        let off = crash("node/worker-2"); run_for("70s"); off.end(); run_for("40s"); {OUTAGE}"#
    );
    let (observed, derived) = observed_and_derived(&run("", &then));

    assert_eq!((derived.end, derived.workloads.len()), (observed.end, 2));
    for workload in &derived.workloads {
        let known = observed.workload(&workload.subject.to_string()).unwrap();
        assert_eq!(values(&workload.pods), values(&known.pods), "{}", workload.subject);
        assert_eq!(workload.restarts_in(derived.whole()), known.restarts_in(derived.whole()), "{}", workload.subject);
    }

    let traffic = &derived.traffic[0];
    let counted = 0..traffic.uncounted_since.unwrap() - 1_000_000_000;
    assert!(traffic.lost_in(counted.clone()).unwrap().at_least > 0);
    assert_eq!(traffic.lost_in(counted.clone()), observed.traffic[0].lost_in(counted));
    assert_eq!((traffic.lost_in(derived.whole()), traffic.served_in(derived.whole())), (None, None));

    let states = values(&derived.nodes["worker-2"].state);
    assert!(states.len() > 1 && values(&observed.nodes["worker-2"].state).ends_with(&states));
    assert_eq!(derived.leaders[Account::ETCD], observed.leaders[Account::ETCD]);
    assert_eq!(derived.failed_commands[0].line, observed.failed_commands[0].line);
}

#[test]
fn a_derived_account_has_the_pod_for_which_the_script_waited_last() {
    let then =
        r#"kubectl("scale deployment web --replicas=4"); run_until(|| pods().filter(|p| p.ready).len() == 4, "1m");"#;
    let (observed, derived) = observed_and_derived(&run("", then));
    assert_eq!(derived.workloads[0].pods.last(), observed.workload("deployment/web").unwrap().pods.last());
}

#[test]
fn the_record_of_a_fault_has_its_kind_and_targets() {
    let faults = [
        r#"crash("node/worker-1")"#,
        r#"crash("kubelet/worker-2")"#,
        r#"crash("etcd")"#,
        r#"hang("kube-scheduler")"#,
        r#"partition("worker-2", "kube-apiserver")"#,
        r#"disk("etcd-0", #{ fsync: "80ms" })"#,
        r#"slow_cpu("all nodes", 2)"#,
        r#"clock_skew("kube-scheduler", "5s")"#,
        r#"watch_delay("kube-scheduler", "1s")"#,
        r#"registry_lacks("nginx:9")"#,
        r#"registry_down("ghcr.io")"#,
        r#"pod_network_down("worker-3")"#,
        r#"watch_drop("kube-scheduler", "300ms", "expire")"#,
    ];
    let end = r#"run_for("1s"); fault.end(); run_for("1s");"#;
    let then = faults.map(|fault| format!("let fault = {fault}; // may have no effect\n{end}"));
    let (observed, derived) = observed_and_derived(&run("", &then.concat()));

    assert_eq!(derived.faults.len(), faults.len());
    assert_eq!(derived.faults, observed.faults);
}

fn list_recorded_faults(folder: &Folder) -> Vec<FaultNote> {
    let mut faults = Vec::new();
    let read = open(folder).each_record(|record| {
        if let What::FaultBegan { fault } = &record.note.what {
            faults.push(FaultNote::clone(fault));
        }
    });
    read.unwrap();
    faults
}

#[test]
fn a_trace_with_only_labels_gets_its_faults_from_the_account_or_else_from_the_labels() {
    let stored = Path::new(env!("CARGO_MANIFEST_DIR")).join("../tests/snapshots/fault-labels");
    let copy = |name: &str| String::from_utf8(fs::read(stored.join(name)).unwrap()).unwrap();
    let old = Folder::outside_of_repositories();
    old.write("out/a/trace.jsonl", &copy("trace.jsonl"));
    old.write(FILE, &copy("account.json"));
    assert!(!copy("trace.jsonl").contains("targets"));

    let new = Folder::outside_of_repositories();
    new.write("a.rhai", &copy("faults.rhai"));
    new.run("run -q a.rhai --format trace").ends(0);
    fs::remove_file(new.0.join(FILE)).unwrap();
    let expected = list_recorded_faults(&new);
    let (of_pods, others) = expected.split_last().unwrap();
    assert_eq!(others.len(), 12);
    assert_eq!(of_pods.targets[&FaultKind::Pods], [Target::Pods("deployment/web".into())]);

    assert_eq!(list_recorded_faults(&old), expected);

    old.write(FILE, "damaged");
    let guessed = list_recorded_faults(&old);
    assert_eq!(guessed[..12], *others);
    assert_eq!(guessed[12].targets, [(FaultKind::Pods, Vec::new())].into());
}

#[test]
fn a_stored_fault_goes_by_its_values_and_not_by_its_label() {
    let folder = run("", r#"pod_network_down("worker-1"); run_for("1s"); // may have no effect"#);
    let trace = folder.read("out/a/trace.jsonl");
    assert!(trace.contains(r#""targets":{"pod-network":[{"node":"worker-1"}]},"names":["worker-1"]"#));
    folder.write("out/a/trace.jsonl", &trace.replace("no pod network on worker-1", "node/worker-2 down"));
    fs::remove_file(folder.0.join(FILE)).unwrap();

    let fault = &open(&folder).account().unwrap().faults[0];
    assert_eq!((fault.label.as_str(), fault.kind()), ("node/worker-2 down", Some(FaultKind::PodNetwork)));
}

#[test]
fn a_run_of_an_earlier_version_gets_the_values_that_its_account_lacks() {
    let stored = Path::new(env!("CARGO_MANIFEST_DIR")).join("../tests/snapshots/account-1");
    let copy = |name: &str| String::from_utf8(fs::read(stored.join(name)).unwrap()).unwrap();
    let old = Folder::outside_of_repositories();
    old.write("out/a/trace.jsonl", &copy("trace.jsonl"));
    old.write(FILE, &copy("account.json"));
    let new = Folder::outside_of_repositories();
    new.write("a.rhai", &copy("faults.rhai"));
    new.run("run -q a.rhai --format trace").ends(0);

    let faults = |folder: &Folder| {
        let all = open(folder).account().unwrap().faults.into_iter();
        Vec::from_iter(all.map(|fault| (fault.label, fault.targets, fault.names, fault.cut_off)))
    };
    assert_eq!(faults(&old).len(), 3);
    assert_eq!(faults(&old), faults(&new));

    let account = open(&old).account().unwrap();
    let mut waits = account.workload("pod/broken").unwrap().waits.keys();
    assert!(waits.any(|reason| reason.cause() == Some(WaitCause::ImagePull)));
    assert!(!old.read(FILE).contains("image-pull") && new.read(FILE).contains(r#""cause":"image-pull""#));

    // Without the account, the labels in the trace give the same picture.
    let picture = || {
        old.run("chart --kind architecture --detail high -o a.svg").ends(0);
        old.read("a.svg")
    };
    let with_account = picture();
    fs::remove_file(old.0.join(FILE)).unwrap();
    assert!(picture() == with_account);
    assert!([">cut off<", ">hangs<", ">no power<"].iter().all(|tag| with_account.contains(tag)));
}

#[test]
fn a_picture_goes_by_what_a_fault_does_and_not_by_its_label() {
    let picture = |label: &str, part: Fault| {
        let mut session = Session::create(&json!({"nodes": 2}), &Overrides::default()).unwrap();
        session.begin_fault(label, vec![part]);
        session.start_kubectl(vec!["get".to_owned(), "nodes".to_owned()], None);
        session.run_until(100_000_000);
        let request = FigureRequest { detail: Detail::High, ..FigureRequest::default() };
        film_request::film(&request, &session, &Theme::light()).unwrap().animated_svg()
    };

    assert!(picture("storm", Fault::NoPower(0)).contains("no power"));
    assert!(!picture("node/worker-1 down", Fault::PodNetwork(0)).contains("loses power"));
}

#[test]
fn a_fault_in_the_shell_of_a_node_is_in_the_account() {
    let folder = Folder::outside_of_repositories();
    let script = r#"cluster(#{ like: "kind" });
        shell("docker exec kind-control-plane mv /etc/kubernetes/manifests/kube-scheduler.yaml /tmp/");
        run_for("30s");"#;
    folder.write("a.rhai", script);
    folder.run("run -q a.rhai --format trace").ends(0);

    let account = open(&folder).account().unwrap();
    let targets: BTreeSet<&Target> = account.faults.iter().flat_map(|fault| fault.targets.values().flatten()).collect();
    assert_eq!(targets, [&Target::Scheduler(0)].into());
}

#[test]
fn a_summary_has_the_same_numbers_without_a_full_trace() {
    let mut statements = String::new();
    for then in [
        format!("{TRAFFIC} {OUTAGE}").as_str(),
        r#"crash("node/worker-1"); run_for("7m");"#,
        r#"crash("kubelet/worker-1"); run_for("7m");"#,
        r#"kubectl("run a --image=busybox -- false"); run_for("1m");"#,
    ] {
        let full = subtitle(&run("", then));
        let plain = subtitle(&run(r#"trace: "fingerprint""#, then));
        // A cause may follow, which only a trace has.
        assert_eq!(plain.split(" · ").next(), full.split(" · ").next());
        statements += &format!("{full}\n{plain}\n\n");
    }
    insta::assert_snapshot!(statements);
}

#[test]
fn a_chart_counts_the_requests_of_its_time_range() {
    let folder = run("", &format!("{TRAFFIC} {OUTAGE}"));
    for (kind, from, expected) in [
        (None, "30s", "\n200 requests lost\n"),
        (None, "10s", "replicas of web"),
        (None, "30500ms", "181 to 199 requests lost"),
        (Some(Kind::Losses), "30s", "200 refused"),
        (Some(Kind::Timeline), "30s", "200 requests lost"),
    ] {
        let texts = texts(&folder, kind, from, "40s");
        assert!(texts.contains(expected), "{expected}: {texts}");
    }
}

#[test]
fn no_request_lost_needs_requests_that_were_served() {
    let folder = run("", &format!(r#"{TRAFFIC} users.stop(); run_for("5s"); {OUTAGE}"#));
    assert!(texts(&folder, None, "16s", "19s").contains("none lost"));
    assert!(!texts(&folder, None, "22s", "50s").contains("lost"));
    assert!(!subtitle(&folder).contains("requests lost"), "{}", subtitle(&folder));

    let earlier = run(r#"trace: "fingerprint""#, &format!("{TRAFFIC} {OUTAGE}"));
    fs::remove_file(earlier.0.join(FILE)).unwrap();
    assert!(!subtitle(&earlier).contains("lost"), "{}", subtitle(&earlier));
}

#[test]
fn each_pod_of_a_saved_cluster_is_counted_once() {
    let folder = Folder::outside_of_repositories();
    folder.run("new cluster --template sample-cluster").ends(0);
    folder.write("a.rhai", r#"cluster(#{ from: "cluster.yaml" }); crash("node/worker-2"); run_for("7m");"#);
    let output = folder.run("run a.rhai --format trace").ends(0).stdout;

    let summary = output.split_once("what happened").unwrap().1;
    insta::assert_snapshot!(summary.split_once("\nwritten").unwrap().0);
}
