//! Which failed commands a script has checked.

use crate::folder::Folder;

const CHECKED: &str = r#"cluster(#{ nodes: 1 });
fn find(name) { kubectl(`get pod ${name}`) }
fn is_missing(answer) { answer.stderr.contains("NotFound") }
expect(find("first").code == 1, "through a function");
expect(is_missing(find("second")), "as an argument");
let answers = ["third", "fourth"].map(|name| find(name));
run_for("1s");
expect(answers.all(|answer| answer["code"] == 1), "later, in a list");
let kept = #{ last: find("fifth"), stderr: [] };
kept.stderr.push(kept.last.stderr.len());
expect_eq(kept.stderr.len(), 1, "in a map, which can still be changed");
expect(shell("grep x /dev/null").code == 1, "of a shell");
let job = start("get pod sixth");
expect(job.wait().code == 1, "of a job");
snapshot("refusal", find("seventh"));
expect_eq(shell("kubectl get nodes | grep -c NotReady").stdout, "0\n");
shell("kubectl get configmap once || kubectl create configmap once");
expect(shell("kubectl get pod ninth 2>&1 | wc -l").stdout != "", "a redirected error");
kubectl("delete pod eighth"); // may have no effect
"#;

const UNCHECKED: &str = r#"cluster(#{ nodes: 1 });
fn find(name) { kubectl(`get pod ${name}`) }
expect(find("first").code == 1, "only this result is checked");
expect(find("second").stdout == "", "an empty output says nothing");
let answer = kubectl("get pod third");
answer = kubectl("get nodes");
expect(answer.code == 0, "the variable has another result by now");
start("get pod fourth").wait();
kubectl("apply -f typo.yaml");
expect_eq(shell("kubectl get podz | sed 's/a/b/;s/c/d/'").code, 0);
shell("kubectl get nodes | grep NotReady");
"#;

#[test]
fn a_result_is_checked_wherever_the_script_reads_it() {
    let folder = Folder::new("effects-checked");
    folder.write("x.rhai", CHECKED);
    folder.run("test x.rhai --update").ends(0);
}

#[test]
fn a_failed_command_that_nothing_checks_fails_all_but_run() {
    let folder = Folder::new("effects-unchecked");
    folder.write("x.rhai", UNCHECKED);
    let tested = folder.run("test x.rhai --update --json").ends(1).json();
    insta::assert_snapshot!(tested["results"][0]["message"].as_str().unwrap());
    assert!(!folder.0.join("x.snapshot").exists());

    const COMMAND: &str = "x.rhai:9: kubectl apply -f typo.yaml: exit code 1";
    folder.run("run x.rhai --strict --format transcript").ends(0).says(COMMAND);
    folder.run("sweep x.rhai --seeds 1..2").ends(1).says("2 with a failed command").says(COMMAND);
    folder.run("sweep x.rhai --compare --set kubelet.maxPods=50,60").ends(1).prints_error(COMMAND);
    folder.run("explore x.rhai --runs 2").ends(1).says("kubectl apply -f typo.yaml: exit code 1");
}

#[test]
fn a_stored_output_does_not_reveal_a_secret() {
    let folder = Folder::new("effects-secret");
    folder.write(
        "db.yaml",
        "{apiVersion: v1, kind: Secret, metadata: {name: shop}, stringData: {password: made-up-4711}}",
    );
    let script = r#"cluster(#{ nodes: 1 });
        kubectl("apply -f db.yaml");
        kubectl("create secret generic known --from-literal=word=in-the-script");
        kubectl("get secret shop -o jsonpath={.data}");
        shell("cat db.yaml; echo; kubectl get namespace default");
        for name in ["shop", "known"] { shell(`kubectl get secret ${name} -o jsonpath={.data.*} | base64 -d`); }"#;
    folder.write("x.rhai", script);
    folder.run("test x.rhai --update").ends(0);
    insta::assert_snapshot!(folder.read("x.snapshot"));
    folder.run("test x.rhai").ends(0);
}
