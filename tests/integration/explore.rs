//! `wavetank explore`: a planted race is found and reduced to a script that shows it on its own.

use explore::{Search, Smallest, prepare, report, search, shrink};
use script::{Options, Run, Script, Unwatched};

/// The controller creates a second invoice if it dies between its two requests: about 10 ms.
const RACE: &str = r#"
let c = cluster(#{ nodes: 2 });
c.controller("billing", #{ watch: "configmaps", reconcile: |key, cache, api| {
    let order = cache.get("configmaps", key);
    if order == () || order.labels.state != "new" { return; }
    api.create(#{ kind: "Secret", metadata: #{ generateName: "invoice-" } });
    api.patch("configmaps", key, #{ metadata: #{ labels: #{ state: "billed" } } });
} });
c.always(|| list("secrets").len() < 2, "no order is billed twice");
for name in ["web", "api"] { c.kubectl(`create deployment ${name} --image=nginx:1.25 --replicas=3`); }
c.apply("{ kind: ConfigMap, apiVersion: v1, metadata: { name: book, labels: { state: new } } }");
c.run_for("5s");
c.crash("controller/billing");
c.run_for("10s");
c.restart("controller/billing");
c.run_for("5s");
"#;

fn script(text: &str) -> Script {
    Script { name: "race.rhai".into(), folder: ".".into(), text: text.into() }
}

fn run(text: &str) -> Run {
    script::run(&script(text), &Options::default(), Box::new(Unwatched))
}

/// Searches and shrinks on this number of threads.
fn explored(text: &str, runs: u64, threads: usize) -> (Search, Vec<Smallest>) {
    let pool = rayon::ThreadPoolBuilder::new().num_threads(threads).stack_size(1 << 26).build().expect("threads");
    pool.install(|| {
        let prepared = prepare(&script(text), &Options::default()).expect("a script without mistakes");
        let found = search(&prepared, runs, 0, |_| true);
        let smallest = found.broken.iter().take(1).filter_map(|broken| shrink(&prepared, broken, &mut |_, _| true));
        let smallest = smallest.collect();
        (found, smallest)
    })
}

fn searched(text: &str, runs: u64) -> Search {
    let pool = rayon::ThreadPoolBuilder::new().stack_size(1 << 26).build().expect("threads");
    pool.install(|| search(&prepare(&script(text), &Options::default()).expect("no error"), runs, 0, |_| true))
}

#[test]
#[ignore = "slow"]
fn a_planted_race_is_found_and_shrunk_to_a_short_script() {
    assert_eq!(run(RACE).exit_code(), 0, "as it is written, the script shows nothing");
    let (found, smallest) = explored(RACE, 48, 1);
    let on_more_threads = explored(RACE, 48, 3);
    assert_eq!(format!("{:?}", (&found, &smallest)), format!("{:?}", (&on_more_threads.0, &on_more_threads.1)));
    let broken = &found.broken[0];
    assert_eq!(broken.expected, "no order is billed twice");
    assert_eq!(broken.place.line, 9);
    assert!(broken.first > 0 && broken.attempts < found.attempts / 2, "{broken:?}");
    assert_eq!(run(&broken.texts.script).exit_code(), 1, "the first failing attempt fails on its own");

    let text = &smallest[0].texts.script;
    assert!(text.lines().count() < 15, "{text}");
    assert!(text.starts_with("// Breaks \"no order is billed twice\" at "), "{text}");
    assert!(text.contains("crash(\"controller/billing\")") && !text.contains("deployment"), "{text}");
    let again = run(text);
    assert_eq!(again.exit_code(), 1, "{text}\n{}", again.transcript.text());
    assert!(again.checks.failed[0].message.contains("was created by controller/billing"), "{:?}", again.checks);
}

#[test]
fn a_failure_is_not_reduced_to_a_trivial_one() {
    let text = r#"
cluster(#{ nodes: 2 });
kubectl("create deployment web --image=nginx:1.25 --replicas=2");
eventually(|| pods().filter(|p| p.ready).len() == 2, "the pods are ready");
run_for("4s");
crash("kube-scheduler");
run_for("20s");
restart("kube-scheduler");
run_for("1s");
"#;
    let (found, smallest) = explored(text, 32, 2);
    assert!(found.broken[0].attempts < 32);
    let text = &smallest[0].texts.script;
    assert!(text.contains("create deployment web") && text.contains("crash(") && text.contains("restart("), "{text}");
}

#[test]
fn what_fails_as_it_is_written_counts_beside_rules() {
    let text = "cluster(#{ nodes: 1 }); always(|| true, \"a\"); expect(false, \"b\"); run_for(\"1s\");";
    let (found, _) = explored(text, 4, 1);
    let broken: Vec<_> = found.broken.iter().map(|one| (one.expected.as_str(), one.attempts)).collect();
    assert_eq!(broken, [("b", 4)]);
}

/// Starts a pod whose name depends on the seed, and keeps that name in `name`.
const NAMED: &str = r#"cluster(#{ nodes: 1, seed: 8 }); always(|| nodes().len() == 1, "one node");
kubectl("create deployment web --image=nginx:1.25"); run_for("1s"); let name = pods()[0].name;
"#;

/// The name in the script as it is written.
fn find_name() -> String {
    let run = run(&format!("{NAMED}print(name);"));
    run.transcript.entries().map(|entry| entry.text).find(|text| text.starts_with("web-")).expect("the name")
}

#[test]
fn a_rule_does_not_hide_an_expectation_that_no_fault_has_reached() {
    let text = format!("{NAMED}expect(name == {:?}, \"the usual name\");", find_name());
    let calm = searched(&text, 4);
    assert_eq!((calm.broken[0].attempts, calm.attempts_with_moves, calm.count_set_aside()), (3, 0, 0));
    let harmed = searched(&format!("{text} at(\"20s\", || crash(\"kube-scheduler\")); run_for(\"40s\");"), 4);
    assert!(harmed.attempts_with_moves > 0, "{harmed:?}");
    assert_eq!((harmed.broken[0].attempts, harmed.count_set_aside()), (3, 0));
}

#[test]
fn an_error_or_a_mistake_fails_an_attempt_in_which_nothing_was_moved() {
    let name = find_name();
    let stopped = searched(&format!("{NAMED}if name != {name:?} {{ throw \"another name\"; }}"), 3);
    assert_eq!((stopped.stopped[0].attempts, stopped.stopped[0].first, stopped.has_passed()), (2, 1, false));
    let unchecked = searched(&format!("{NAMED}kubectl(\"get pod {name}\");"), 3);
    assert_eq!((unchecked.failed_commands[0].attempts, unchecked.has_passed()), (2, false));

    let check = "|| expect(nodes().len() == 1, \"a node\")); run_for(\"2s\");";
    let idle = searched(&format!("{NAMED}at(\"1m\", {check}"), 2);
    assert_eq!((idle.list_steps_without_effect()[0].place.line, idle.has_passed()), (3, false));
    let sometimes = searched(&format!("{NAMED}at(if name == {name:?} {{ \"1m\" }} else {{ \"+1s\" }}, {check}"), 4);
    assert!(sometimes.has_passed(), "{sometimes:?}");
}

#[test]
fn an_expectation_that_only_needs_time_or_describes_the_fault_is_set_aside() {
    let start = "cluster(#{ nodes: 1 });\nkubectl(\"create deployment web --image=nginx:1.25\");\nrun_for(\"5s\");\n";
    let endings = [
        // An earlier crash leaves too little time.
        r#"let f = crash("kube-scheduler"); run_for("1s"); f.end(); run_for("1s");
           expect(pods().filter(|p| p.ready).len() == 1, "the pod is ready");"#,
        // A later crash comes after the next pod.
        r#"at("+1ms", || crash("kube-scheduler")); run_for("2ms"); kubectl("run late --image=nginx:1.25"); run_for("9s");
           expect(get("pod/late").node == "", "the pod has no node");"#,
    ];
    for ending in endings {
        let found = searched(&format!("{start}{ending}"), 16);
        assert!(found.has_passed() && !found.set_aside.is_empty(), "{found:?}");
        let text = report::text(&found, &[], &Default::default(), "");
        assert!(text.starts_with("16 attempts: passed, but some failures were set aside\n"), "{text}");
        let last = format!("attempts, {} failures set aside\n", found.count_set_aside());
        assert!(text.ends_with(&last) && text.contains("\n1 fault moved in "), "{text}");
    }
}

#[test]
fn a_script_without_expectations_has_nothing_to_break() {
    let problem =
        |text: &str| prepare(&script(text), &Options::default()).map(drop).expect_err("a problem").to_string();
    assert!(problem("cluster(#{ nodes: 1 }); run_for(\"1s\");").contains("has no expectation that could break"));
    assert!(problem("cluster(#{ nodes: 1 }); run_fro(\"1s\");").contains("did you mean `run_for`?"));
}
