//! Conditions wait for values that come later, count only their last attempt, and show what they have found.

use std::fs::File;

use crate::folder::Folder;

const WEB: &str = r#"cluster(#{ nodes: 2 }); kubectl("create deployment web --image=nginx:1.27 --replicas=2");
    wait("deployment/web", "rolled out");
"#;

const POLL: &str = r#"cluster(#{ nodes: 1 });
at("1500ms", || kubectl("create configmap late"));
expect_within("9s", || kubectl("get configmap late -o name").stdout != "", "it comes");
"#;

/// The results of the checks, and the errors and warnings.
fn list_results(name: &str, script: &str) -> String {
    let run = Folder::new(&format!("conditions-{name}")).script(&format!("{WEB}{script}"));
    let checks = run.stdout.lines().filter(|line| line.starts_with('[') && line.contains(['✓', '✗']));
    Vec::from_iter(checks.chain(run.stderr.lines())).join("\n")
}

#[test]
fn a_failure_has_the_values_that_decided() {
    let script = r#"let web = get("deployment/web");
        expect(pods().len() * 113 < 100, "a product");
        expect(web.replicas == 2 && web.deleting, "the second part");
        expect(web.replicas > 5 || web.name.starts_with("db") || "tier" in web.labels, "no part");
        expect(!(web.ready_replicas > 0), "a negation");
        expect(get("deployment/web") == (), "absence");
        expect(pods()[0].spec == pods()[1].spec, "large maps");
        let early = web.replicas == 7;
        let late = web.replicas == 8;
        expect(early, "not the latest comparison");
        expect(pods().is_empty(), "no comparison");
        expect(pods().all(|pod| pod.node == "worker-1"), "all");
        expect([1, 2, 3].some(|number| number > 3), "some");
        expect(pods().all(|pod| pod.spec.containers.all(|it| it.image.contains("1.28"))), "nested");
        expect_within("5s", || pods().some(|pod| pod.restarts > 0), "a cached result");
        always(|| get("deployment/web").replicas == 2, "a guard");
        never(|| pods().some(|pod| !pod.ready), "another guard");
        within("1s", || pods().len() == 9, "in the background");
        eventually(|| pods().map(|pod| pod.phase) == ["Failed"], "at the end");
        kubectl("scale deployment web --replicas=3");
        run_for("5s");"#;
    insta::assert_snapshot!(list_results("values", script));
}

#[test]
fn a_failure_has_the_error_of_a_command_that_it_has_read() {
    let script = r#"fn succeeds(command) { kubectl(command).code == 0 }
        kubectl("create secret generic db --from-literal=password=correct-horse");
        kubectl("set env deployment/web --from=secret/db");
        wait("deployment/web", "rolled out");
        let read = kubectl("exec deployment/web -- cat /etc/missing");
        let is_read = read.code == 0;
        expect(succeeds("exec deployment/web -- mkdir /a/b"), "in a function");
        expect(is_read, "in a variable, and not the latest command");
        expect(read.code == 0 || read.stdout.contains("x"), "read twice");
        expect(read.stdout.split("\n").len() == 3, "computed from the output");
        expect(!kubectl("get pod typo").stdout.is_empty(), "a method of the output");
        expect(read.code == 1 && pods().len() == 9, "another part decides");
        expect_eq(read.code, 0);
        expect_match(read, #{ code: 0 });
        expect_within("2s", || succeeds("get configmap late"), "a wait");
        let job = start("exec deployment/web -- sh -c 'echo no luck; exit 3'");
        job.wait();
        expect(job.code == 0, "a job that prints its error to standard output");
        expect("x" in read.stdout, "a search in the output");
        expect(succeeds("exec deployment/web -- false"), "no error");
        expect(succeeds("exec deployment/web -- sh -c 'cat /$PASSWORD'"), "a Secret");"#;
    insta::assert_snapshot!(list_results("errors", script));
}

#[test]
fn an_omitted_field_does_not_differ_from_an_empty_one() {
    let script = r#"kubectl(`run late --image=nginx:1.27 --overrides='{"spec": {"nodeSelector": {"disk": "ssd"}}}'`);
        expect_within("1s", || "" != get("pod/late").status.podIP, "on the right");
        expect_within("1s", || !(get("pod/late").status.podIP == ""), "negated");
        expect_within("1s", || get("pod/none")?.status?.podIP != "", "no object");
        expect_within("1s", || !(get("pod/late").labels.tier == ""), "no key");
        always(|| get("pod/late").status.podIP != "", "a guard");
        expect_within("1s", || pods().filter(|pod| pod.status.podIP != "").len() == 2, "two have an address");
        expect(get("pod/late").status.podIP == "", "one has none");"#;
    insta::assert_snapshot!(list_results("omitted", script));
}

#[test]
fn the_lists_of_an_empty_slice_can_be_counted() {
    let script = r#"cluster();
        kubectl("create service clusterip web --tcp=80");
        run_for("5s");
        let slice = list("endpointslices").filter(|slice| slice.name.starts_with("web"))[0];
        expect_eq([slice.endpoints.len(), slice.ports.len()], [0, 0]);
        expect(kubectl(`get endpointslice ${slice.name} -o yaml`).stdout.contains("endpoints: null"), "as upstream");"#;
    Folder::outside_of_repositories().script(script).ends(0);
}

#[test]
fn a_missing_value_is_awaited_and_named_but_stops_a_guard() {
    let script = r#"at("+5s", || kubectl("create job report --image=busybox:1.36 -- true"));
        let is_done = || list("jobs")[0].status.succeeded == 1;
        expect_within("1s", is_done, "an item");
        expect_within("1s", || get("job/report").status.succeeded == 1, "an object");
        expect_within("1s", || pods()[0].status.initContainerStatuses[0].ready, "a list");
        expect_within("1s", || pods()[0].metadata.finalizers.len() > 0, "a method");
        within("1m", is_done, "in the background");
        eventually(is_done, "before the end");
        expect(run_until(is_done, "1m"), "run_until");
        expect_within("1s", || pods()[0].spec.activeDeadlineSeconds * 2 > 0, "a number");
        expect_within("1s", || get("deployment/web").spec.paused, "a flag");
        expect_eq(pods()[0].status.initContainerStatuses?[0]?.state, (), "an optional index");
        expect_within("1s", || pods()[0].status.nominatedNodeName != "", "an omitted text");
        expect_within("1s", || get("pod/none")?.ready, "an optional field");
        expect_within("1s", || parse_int("") > 0 || parse_json("").ok, "an empty output");
        expect_within("1s", || get("pod/none").ready || pods().len() > 0, "another part");
        expect_within("1s", || pods().some(|it| it.status.containerStatuses[0].state.running.len() > 0), "an item");
        never(|| list("jobs")[1].status.failed > 0, "a guard");"#;
    insta::assert_snapshot!(list_results("missing", script));
}

#[test]
fn a_wait_does_not_swallow_the_error_of_a_scheduled_closure() {
    let script = r#"at("+10ms", || print(list("jobs")[0]));
        expect_within("9s", || kubectl("get pods").code == 0, "it works");"#;
    Folder::new("conditions-scheduled").script(&format!("{WEB}{script}")).ends(2).prints_error("no element 0");
}

#[test]
fn only_the_last_attempt_is_a_result() {
    let folder = Folder::new("conditions-attempts");
    folder.write("a.rhai", POLL);
    folder.run("test a.rhai --update --strict").ends(0);
    folder.run("test a.rhai --seeds 1..5 --strict").ends(0);
    folder.run("run a.rhai --format transcript --out met").ends(0);
    folder.write("b.rhai", &POLL.replace("get configmap late", "get configmap other"));
    folder.run("run b.rhai --format transcript --out unmet").ends(1);

    let files = ["a.snapshot", "met/transcript.txt", "unmet/transcript.txt"];
    insta::assert_snapshot!(files.map(|file| folder.read(file)).join("\n"));
}

#[test]
fn old_values_may_be_checked_beside_new_ones() {
    let script = r#"let victim = pods()[0];
        kill_container(victim);
        run_for("30s");
        expect_eq(victim.restarts, 0, "before");
        expect_match(`pod/${victim.name}`, #{ status: #{ containerStatuses: [#{ restartCount: 1 }] } });"#;
    let folder = Folder::new("conditions-old");
    folder.write("a.rhai", &format!("{WEB}{script}"));
    folder.run("test a.rhai --update --strict").ends(0);
}

#[test]
fn a_failing_test_names_a_shell_that_opens_at_the_failure() {
    let failures = [
        r#"for wanted in [2, limit] { expect(pods().len() == wanted, "enough pods"); }"#,
        r#"fn grow(wanted) { wait("deployment/web", "deleted", "1s"); } grow(limit);"#,
        r#"let wanted = 0; within("1s", || pods().is_empty(), "all go"); run_for("1m");"#,
    ];
    let folder = Folder::new("conditions-shell");
    folder.write("typed", "print([limit, wanted, now()])\nkubectl get deployments -o name\n");
    let mut answers = String::new();
    for failure in failures {
        let rest = r#"kubectl("delete deployment web");"#;
        folder.write("a.rhai", &format!("{WEB}let limit = setting(\"limit\", 2);\n{failure}\n{rest}"));
        let report = folder.run("test a.rhai --set limit=5 --seeds 3..4").stdout;
        let command = report.lines().find(|line| line.contains("wavetank shell")).expect(&report);

        let words = Vec::from_iter(command.split_whitespace().skip(1));
        let typed = File::open(folder.0.join("typed")).unwrap();
        answers += &format!("{command}\n{}\n", folder.run_with(&words, |it| it.stdin(typed)).ends(0).stdout);
    }
    insta::assert_snapshot!(answers);
}

#[test]
fn the_reference_prints_one_function() {
    let folder = Folder::new("conditions-reference");
    let entry = folder.run("reference run_for").ends(0).stdout;
    insta::assert_snapshot!(entry + folder.run("reference expect_witin").ends(2).stderr.as_str());
}
