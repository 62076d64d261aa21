//! Measures how the cost of commands grows: for ten times the objects, the work may be about ten times as much.
//!
//! Work is measured in allocations, which are the same on every machine. Each command runs in a fork of a prepared
//! cluster, so that only the command itself and the cluster's reaction count. Also here: the means that save work.

use std::sync::Arc;

use allocation_counter::{AllocationInfo, measure};
use script::{Options, Script, Unwatched};
use serde_json::{Value, json};
use simulation::session::{Exit, Overrides, Session};
use wavetank_engine::objects::{Key, Kind, Object};

/// Accepted growth for ten times the objects: trees become a little deeper, tables a little wider.
const GROWTH: u64 = 13;
/// [ns]
const SECOND: u64 = 1_000_000_000;

/// Runs a command until it ends.
fn kubectl(session: &mut Session, line: &str, stdin: Option<String>) -> Exit {
    let process = session.start_kubectl(line.split(' ').map(str::to_owned).collect(), stdin);
    loop {
        if let Some(exit) = session.poll(process) {
            session.take_output();
            return exit;
        }
        assert!(session.step(), "kubectl {line} waits for ever");
    }
}

fn manifest(kind: &str, count: usize, spec: &Value) -> String {
    let item = |number: usize| {
        let mut item = spec.clone();
        (item["apiVersion"], item["kind"]) = ("v1".into(), kind.into());
        item["metadata"] = json!({"name": format!("one-{number}"), "labels": {"app": "one"}});
        item
    };
    json!({"apiVersion": "v1", "kind": "List", "items": (0..count).map(item).collect::<Vec<_>>()}).to_string()
}

fn cluster(nodes: usize) -> Session {
    let spec = json!({"nodes": nodes, "trace": "fingerprint"});
    Session::create(&spec, &Overrides::default()).unwrap_or_else(|error| panic!("{error}"))
}

/// A cluster with this number of ConfigMaps, and the work of applying them.
fn config_maps(count: usize) -> (Session, AllocationInfo) {
    let mut session = cluster(1);
    let text = manifest("ConfigMap", count, &json!({"data": {"a": "b"}}));
    let work = measure(|| assert_eq!(kubectl(&mut session, "apply -f -", Some(text)).code, 0));
    (session, work)
}

/// A cluster with this number of running pods.
fn pods(count: usize) -> Session {
    let mut session = cluster(count / 50);
    let spec = json!({"spec": {"containers": [{"name": "c", "image": "nginx"}], "terminationGracePeriodSeconds": 1}});
    assert_eq!(kubectl(&mut session, "create -f -", Some(manifest("Pod", count, &spec))).code, 0);
    session.run_until(session.now() + 120_000_000_000);
    session
}

/// Compares a command in a small and a large cluster, each in a fork.
fn compare(what: &str, few: &Session, many: &Session, stdin: [Option<String>; 2]) -> Result<(), String> {
    let mut work = [few, many].into_iter().zip(stdin).map(|(session, stdin)| {
        let mut fork = session.clone();
        let work = measure(|| {
            let exit = kubectl(&mut fork, what, stdin);
            assert!(exit.code == 0 || what.starts_with("diff"), "{what}: {}", exit.stderr);
            // In the large cluster many containers restart while the command still runs. Both sizes get time for it.
            if what.starts_with("set image pods") {
                fork.run_until(fork.now() + 60_000_000_000);
            }
        });
        (work.count_total, work.bytes_total)
    });
    let (Some(few), Some(many)) = (work.next(), work.next()) else { return Err("two sizes".into()) };
    within(what, few, many)
}

fn within(what: &str, few: (u64, u64), many: (u64, u64)) -> Result<(), String> {
    println!("{what}: {few:?} {many:?} × {:.1}", many.0 as f64 / few.0 as f64);
    let grown = many.0 > few.0 * GROWTH || many.1 > few.1 * GROWTH;
    if grown {
        Err(format!("{what}: {few:?} allocations and bytes for 100 objects, {many:?} for 1,000"))
    } else {
        Ok(())
    }
}

fn all_right(results: impl Iterator<Item = Result<(), String>>) {
    let grown: Vec<String> = results.filter_map(Result::err).collect();
    assert!(grown.is_empty(), "{}", grown.join("\n"));
}

#[test]
#[ignore = "slow"]
fn commands_on_many_objects_cost_as_much_as_there_are() {
    let (few, applied_few) = config_maps(100);
    let (many, applied_many) = config_maps(1_000);
    let sum = |work: &AllocationInfo| (work.count_total, work.bytes_total);
    let applied = within("apply -f - (created)", sum(&applied_few), sum(&applied_many));
    let changed = json!({"data": {"a": "c"}});
    let texts = || [100, 1_000].map(|count| Some(manifest("ConfigMap", count, &changed)));
    let from_files =
        ["apply -f -", "replace -f -", "diff -f -", "get -f -", "delete -f -", "apply -f - --dry-run=server"];
    let on_all = [
        "get cm",
        "get cm -o yaml",
        "get cm -o name",
        "describe cm",
        "label cm --all a=b",
        "annotate cm --all a=b",
        "delete cm --all",
        "delete cm --all --wait=false",
        "wait cm -l app=one --for=jsonpath={.data.a}=b",
    ];
    let from_files = from_files.iter().map(|line| compare(line, &few, &many, texts()));
    let on_all = on_all.iter().map(|line| compare(line, &few, &many, [None, None]));
    all_right(std::iter::once(applied).chain(from_files).chain(on_all));
}

#[test]
#[ignore = "slow"]
fn commands_on_many_pods_cost_as_much_as_there_are() {
    let few = pods(100);
    let many = pods(1_000);
    let lines = [
        "get pods -o wide",
        "get pods --sort-by=.metadata.name",
        "describe pods",
        "label pods --all a=b",
        "logs -l app=one --max-log-requests=1000",
        "wait pods --all --for=condition=Ready",
        "set image pods --all c=nginx:2",
        "delete pods --all",
        "drain -l kubernetes.io/os=linux --force",
        "cordon -l kubernetes.io/os=linux",
    ];
    all_right(lines.iter().map(|line| compare(line, &few, &many, [None, None])));
}

#[test]
fn running_until_a_time_gives_the_same_as_single_steps() {
    let [mut at_once, mut in_steps] = [(); 2].map(|()| {
        let mut session = cluster(3);
        for line in ["create deployment web --image=nginx --replicas=9", "get pods --watch", "delete pods --all"] {
            session.start_kubectl(line.split(' ').map(str::to_owned).collect(), None);
        }
        session
    });
    at_once.run_until(60 * SECOND);
    while in_steps.next_at().is_some_and(|at| at <= 60 * SECOND) {
        in_steps.step();
    }
    in_steps.run_until(60 * SECOND);
    let printed = |session: &mut Session| Vec::from_iter(session.take_output().into_iter().map(|it| (it.at, it.text)));
    let lines = printed(&mut at_once);
    assert!(lines.len() > 20, "{lines:?}");
    assert_eq!((at_once.statistics(), lines), (in_steps.statistics(), printed(&mut in_steps)));
}

#[test]
#[ignore = "slow"]
fn a_service_adds_little_to_the_start_of_its_pods() {
    let start = |has_service: bool| {
        let mut session = cluster(10);
        if has_service {
            assert_eq!(kubectl(&mut session, "create service clusterip web --tcp=80", None).code, 0);
        }
        measure(|| {
            assert_eq!(kubectl(&mut session, "create deployment web --image=nginx --replicas=1000", None).code, 0);
            session.run_until(session.now() + 120_000_000_000);
        })
    };
    let without = start(false);
    let with = start(true);
    assert!(with.count_total < without.count_total * 2, "{with:?} against {without:?}");
    assert!(with.bytes_max < without.bytes_max * 5 / 2, "{with:?} against {without:?}");
}

#[test]
fn pods_of_a_manifest_share_equal_specs_and_keep_different_ones() {
    let mut session = cluster(1);
    let pod = |(name, value): (&str, &str)| {
        let container = json!({"name": "c", "image": "nginx", "env": [{"name": "A", "value": value}]});
        json!({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": name}, "spec": {"containers": [container]}})
    };
    let list = json!({"apiVersion": "v1", "kind": "List", "items": ([("a", "1"), ("b", "1"), ("c", "2")].map(pod))});
    assert_eq!(kubectl(&mut session, "apply -f -", Some(list.to_string())).code, 0);
    let spec =
        |name| session.world().object(Kind::Pod, &Key::new("default", name)).unwrap().as_pod().unwrap().spec.clone();
    assert!(Arc::ptr_eq(&spec("a"), &spec("b")));
    assert_eq!(kubectl(&mut session, "set image pod/a c=redis", None).code, 0);
    let shown = "get pods -o jsonpath={.items[*].spec.containers[0].image}{.items[*].spec.containers[0].env[0].value}";
    assert_eq!(kubectl(&mut session, shown, None).stdout, "redis nginx nginx1 1 2");
}

#[test]
fn the_history_of_a_lease_takes_less_memory_than_its_versions() {
    let mut session =
        Session::create(&json!({"nodes": 300, "etcd": 3, "trace": "fingerprint"}), &Overrides::default()).unwrap();
    // By then the API server's window is full; the first compaction removes nothing.
    session.run_until(240 * SECOND);
    let before = session.object_version();
    let kept = measure(|| session.run_until(480 * SECOND)).bytes_current as u64;
    let each = kept / (session.object_version() - before);
    assert!(each < size_of::<Object>() as u64, "{each} bytes for each renewal");
}

#[test]
fn a_fork_shares_most_of_the_memory() {
    let mut kept = Vec::new();
    let whole = measure(|| kept.push(pods(1_000))).bytes_current;
    let fork = measure(|| kept.push(kept[0].clone())).bytes_current;
    assert!(fork < whole / 4, "{fork} of {whole} bytes");
}

#[test]
#[ignore = "slow"]
fn commands_on_many_deployments_cost_as_much_as_there_are() {
    let deployments = |count: usize| {
        let mut session = cluster(1);
        let item = |number: usize| {
            json!({"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": format!("d-{number}")}, "spec": {
                "replicas": 0, "selector": {"matchLabels": {"app": "d"}}, "template": {"metadata": {"labels": {"app": "d"}},
                "spec": {"containers": [{"name": "c", "image": "nginx"}]}}}})
        };
        let items: Vec<Value> = (0..count).map(item).collect();
        let text = json!({"apiVersion": "v1", "kind": "List", "items": items}).to_string();
        assert_eq!(kubectl(&mut session, "create -f -", Some(text)).code, 0);
        session.run_until(session.now() + 120_000_000_000);
        session
    };
    let few = deployments(100);
    let many = deployments(1_000);
    let lines = [
        "get all",
        "scale deployments --all --replicas=0",
        "set image deployments --all c=nginx:2",
        "set env deployments --all A=b",
        "set resources deployments --all --limits=cpu=1",
    ];
    all_right(lines.iter().map(|line| compare(line, &few, &many, [None, None])));
}

/// Compares the work of a script with 100 and 1,000 objects; `text` creates the script for a number.
fn scripts(what: &str, text: impl Fn(usize) -> String) -> Result<(), String> {
    let [few, many] = [100, 1_000].map(|count| {
        let script = Script { name: "x.rhai".into(), folder: ".".into(), text: text(count) };
        let work = measure(|| {
            let run = script::run(&script, &Options::default(), Box::new(Unwatched));
            assert_eq!(run.exit_code(), 0, "{}", run.transcript.text());
        });
        (work.count_total, work.bytes_total)
    });
    within(what, few, many)
}

#[test]
fn faults_cost_as_much_as_there_are() {
    let during = scripts("during", |count| {
        format!(
            r#"cluster(#{{ nodes: 2, trace: "fingerprint" }});
            for i in 0..{count} {{ during("10s", "11s", || partition("worker-1", "worker-2")); }}
            run_for("30s");"#
        )
    });
    let chaos = scripts("chaos", |minutes| {
        format!(
            r#"cluster(#{{ nodes: 2, trace: "fingerprint" }});
            chaos(#{{ link_mtbf: "1m", link_mttr: "5s" }});
            run_for("{}s");"#,
            minutes * 3
        )
    });
    all_right([during, chaos].into_iter());
}

#[test]
fn a_controller_of_the_script_costs_as_much_as_it_does() {
    let made = scripts("controller", |count| {
        format!(
            r#"cluster(#{{ nodes: 1, trace: "fingerprint" }});
            controller("maker", #{{ watch: "configmaps", namespace: "default", qps: 1000, burst: 1000, reconcile: |key, cache, api| {{
                if key.name != "go" {{ return; }}
                for i in 0..{count} {{
                    api.create(#{{ apiVersion: "v1", kind: "Secret", metadata: #{{ name: `made-${{i}}`, namespace: "default" }} }});
                }}
            }} }});
            kubectl("create configmap go");
            run_for("2m");
            expect(list("secrets").len() == {count}, "all are made");"#
        )
    });
    all_right(std::iter::once(made));
}

/// The allocations for reading a page, and for writing an output below each of its commands.
fn page_allocations(text: &str) -> u64 {
    let outputs: Vec<(usize, String)> = (0..text.lines().count()).map(|number| (number, "a b\n".into())).collect();
    let work = measure(|| {
        // A page with invalid directives is only read.
        if let Ok(page) = page::Page::parse(text) {
            std::hint::black_box(page::update(&page, &outputs, &page::Generated::default()));
        }
    });
    work.count_total
}

#[test]
#[ignore = "slow"]
fn pages_that_never_close_what_they_open_take_linear_work() {
    let lines = [
        "```sh\n",
        "> ```sh\n\n",
        "echo '\n",
        "cat <<EOF\n",
        "for i in\n",
        "ls ((((((((((((\n",
        "<!-- wavetank\n",
        "$ ls \\\n",
        "ls\nname: web\n",
        "alias a=b\na b\n# c\nd e\n",
    ];
    for line in lines {
        for start in ["", "```sh\n"] {
            let allocations = |count| page_allocations(&format!("{start}{}", line.repeat(count)));
            // Regular expressions are compiled at their first use.
            allocations(10);

            let short = allocations(1_000);
            let long = allocations(10_000);
            assert!(long <= GROWTH * short, "{start:?}, then {line:?}: {short} allocations grow to {long}");
        }
    }
}
