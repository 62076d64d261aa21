//! `wavetank test` on Markdown pages and scenarios.

use crate::folder::Folder;

#[test]
fn a_page_is_held_against_its_own_outputs() {
    let folder = Folder::outside_of_repositories();
    folder.write("a.md", "```console\n$ kubectl create ns shop\nnamespace/stop created\n```\n");
    let tested = folder.run("test a.md").ends(1);
    tested.says("the lesson shows  namespace/stop created").says("the run printed   namespace/shop created");

    assert_is_updated_once(&folder, "a.md");
    assert!(folder.read("a.md").contains("$ kubectl create ns shop\nnamespace/shop created\n"));
}

#[test]
fn a_scenario_is_prepared_checked_and_updated_in_its_own_files() {
    let index = r#"{"title": "Shop", "backend": {"imageid": "kubernetes-kubeadm-1node"}, "details": {
        "intro": {"background": "start.sh", "foreground": "shell.sh"},
        "steps": [{"text": "one/text.md", "verify": "check.sh"}],
        "assets": {"host01": [{"file": "*.txt", "target": "~/"}]}}}"#;
    let step =
        "`kubectl create cm $(cat name.txt) -n $NS`{{exec}}\r\n\r\n```\r\nold\r\n```\r\n\r\n```\r\npwd\r\n```{{exec}}";
    let folder = Folder::outside_of_repositories();
    folder.write("index.json", index);
    folder.write("assets/name.txt", "till");
    folder.write("start.sh", "kubectl create ns shop\r\n");
    folder.write("shell.sh", "NS=shop\n");
    folder.write("check.sh", "kubectl get cm till -n shop && kubectl get node controlplane\n");
    folder.write("one/text.md", step);
    folder.run("test .").ends(1).says("one/text.md:1: $ kubectl create cm");

    assert_is_updated_once(&folder, ".");
    let new = step.replace("old", "configmap/till created") + "\r\n\r\n```text\r\n/root\r\n```\r\n";
    assert_eq!(folder.read("one/text.md"), new);

    folder.write("check.sh", "kubectl get cm other\n");
    folder.run("test .").ends(1).says("check.sh succeeds: exit code 1").says("index.json:3");
}

#[test]
fn a_command_that_fails_shows_unless_the_page_says_so() {
    let folder = Folder::outside_of_repositories();
    folder.write("a.md", "```sh\nkubectl get pod none\n```\n");
    folder.run("test a.md").ends(1).says("fails with exit code 1").says("NotFound");

    folder.write("a.md", "<!-- wavetank: fails -->\n```sh\nkubectl get pod none\n```\n");
    folder.run("test a.md").ends(0);
}

const PODS: &str = "NAME   READY   STATUS    RESTARTS   AGE\nshop   1/1     Running   0          9s\n";

fn console(session: &str) -> String {
    format!("```console\n{session}```\n")
}

#[test]
fn what_an_installer_would_have_made_is_neither_compared_nor_overwritten() {
    let page = |confirmation: &str| {
        console(&format!(
            "$ kubectl run own --image=nginx:1.27\npod/own created\n$ helm install shop ./chart\nNAME: shop\n\
            $ kubectl get pods -l app=shop\n{PODS}$ kubectl get pods -o name\npod/own\npod/shop\n\
            $ kubectl scale deployment shop --replicas=2\ndeployment.apps/shop scaled\n\
            $ kubectl get widgets\nNAME\nblue\n$ kubectl get secrets\n\
            $ kubectl api-resources -o name | grep widgets\nwidgets.example.com\n\
            $ POD=$(kubectl get pods -l app=shop -o name)\n$ echo $POD\npod/shop\n\
            $ curl -s localhost:30080\nWelcome\n$ kubectl create configmap prices\n{confirmation}\n"
        ))
    };
    let folder = Folder::outside_of_repositories();
    folder.write("a.md", &page("wrong"));
    folder.run("test a.md").ends(1).says("the lesson shows  wrong");

    folder.run("test a.md --update").ends(0);
    assert_eq!(folder.read("a.md"), page("configmap/prices created"));
    folder
        .run("test a.md")
        .ends(0)
        .prints_error("was not compared: it may need a call of `helm` that is not simulated");
    folder.run("book a.md").ends(0);
    let site = folder.read("site/a.html");
    assert!(site.contains("pod/shop") && !site.contains("No resources found"), "{site}");
}

#[test]
fn a_doubtful_difference_fails_the_test_and_is_not_overwritten() {
    let folder = Folder::outside_of_repositories();
    for session in [
        "$ helm upgrade shop ./chart\n$ kubectl get namespace default -o name\nnamespace/other\n".to_owned(),
        format!("$ make deploy\n$ kubectl get pods\n{PODS}"),
        format!("$ kubectl scale deployment <name> --replicas=1\n$ kubectl get pods\n{PODS}"),
    ] {
        folder.write("a.md", &console(&session));
        folder.run("test a.md").ends(1).says("the cause may be an earlier command that did not run");
        folder.run("test a.md --update").ends(0).prints_error("so the output stays");
        assert_eq!(folder.read("a.md"), console(&session));
    }
}

#[test]
fn an_installer_excuses_only_what_it_can_explain() {
    let folder = Folder::outside_of_repositories();
    for session in [
        "$ helm install shop ./chart\n$ kubectl get pods --bogus\n",
        "$ helm install shop ./chart\n$ kubectl apply -f missing.yaml\n",
        "$ helm install shop ./chart\n$ kubectl create namespace default\n",
        "$ helm install shop ./chart\n$ kind delete cluster\n$ kind create cluster\n$ kubectl get pod shop\n",
        "$ helm repo add shop https://charts.example.com\n$ kubectl get pod shop\n",
        "$ pip install requests\n$ kubectl get pod shop\n",
    ] {
        folder.write("a.md", &console(session));
        folder.run("test a.md").ends(1).says("which the lesson does not expect");
    }
}

#[test]
fn a_folder_has_each_of_its_lessons_tested_once() {
    let wrong = console("$ kubectl create namespace shop\nnamespace/other created\n");
    let folder = Folder::outside_of_repositories();
    folder.write("plain.md", &wrong);
    folder.write("shell.mdx", &console("$ echo a\nb\n"));
    folder.write("whole.adoc", "= Whole\n\ninclude::part.adoc[]\n");
    folder.write("part.adoc", "[source,sh]\n----\nkubectl get pod none\n----\n");
    folder.write("shop/index.json", r#"{"details": {"steps": [{"text": "step.md"}]}}"#);
    folder.write("shop/step.md", &wrong);
    folder.write("README.md", &console("$ make\n$ wavetank test .\n4 passed\n"));
    folder.write("notes.md", "# Notes\n\nWe use kubectl.\n");
    folder.write("search/index.json", "[]");
    folder.write("node_modules/tool/README.md", &wrong);
    folder.write("site/wavetank-book.json", "{}");
    folder.write("site/plain.md", &wrong);

    let tested = folder.run("test .").ends(1).says("0 passed, 4 failed").prints_error("README.md is not tested");
    assert_eq!(tested.stderr.matches("is not tested").count(), 1, "{}", tested.stderr);
    tested.says("plain.md").says("shell.mdx").says("whole.adoc").says("index.json");
}

#[track_caller]
fn assert_is_updated_once(folder: &Folder, path: &str) {
    for (flag, word) in [("--update", "wrote "), ("--update", "ok   "), ("", "ok   ")] {
        folder.run(&format!("test {path} {flag}")).ends(0).says(word);
    }
}

#[test]
fn the_output_of_a_whole_block_differs_at_its_wrong_line() {
    let folder = Folder::outside_of_repositories();
    folder.write("a.md", "```sh\necho one\necho two\n```\n\nOutput:\n\n```text\none\ntoo\n```\n");
    folder.run("test a.md").ends(1).says("the lesson shows  too").says("the run printed   two");
}

#[test]
fn a_page_without_commands_passes_with_a_warning() {
    let folder = Folder::outside_of_repositories();
    folder.write("a.md", "# Welcome\n");
    folder.run("test a.md").ends(0).prints_error("nothing was tested");
}

#[test]
fn what_update_writes_below_a_block_passes() {
    let folder = Folder::outside_of_repositories();
    let commands = "kubectl create deployment web --image=nginx:1.27\nkubectl rollout history deployment/web\n\
        kubectl get deployment web -o jsonpath={.kind}\nkubectl get pod a\nkubectl rollout status deployment/web\n";
    folder.write("lab.md", &format!("```sh\n{commands}```\n"));
    folder.run("test lab.md").ends(1).says("which the lesson does not expect");

    folder.run("run lab.md --update --format transcript").ends(0);
    folder.run("test lab.md").ends(0);

    let updated = folder.read("lab.md");
    folder.write("lab.md", &updated.replace("successfully", "never"));
    folder.run("test lab.md").ends(1).says("the lesson shows  deployment \"web\" never rolled out");

    let error = "Error from server (NotFound): pods \"a\" not found";
    folder.write("lab.md", &updated.replace(error, "..."));
    folder.run("test lab.md").ends(1).says("which the lesson does not expect");
}

#[test]
fn a_page_without_outputs_passes_with_a_warning() {
    let folder = Folder::outside_of_repositories();
    folder.write("lab.md", "```sh\nkubectl get nodes\n```\n");
    folder.run("test lab.md").ends(0).prints_error("no output was compared. The lesson does not show outputs");
}
