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
