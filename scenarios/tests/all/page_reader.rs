//! What the reader of pages decides only while they run.

use crate::folder::{Folder, Outcome};

fn run(folder: &Folder, page: &str) -> Outcome {
    folder.write("lab.md", page);
    folder.run("run lab.md --format transcript")
}

#[test]
fn a_placeholder_is_a_replica_with_its_words_in_the_namespace_of_the_command() {
    let page = "```sh\nkubectl create ns lab\nkubectl -n lab create deploy shop-backend --image=nginx --replicas=2\n\
        kubectl -n lab run front --image=nginx\nkubectl get pod <backend-pod> -n lab -o name\n```\n";
    run(&Folder::outside_of_repositories(), page).says("] pod/shop-backend-");
}

#[test]
fn a_line_that_was_just_printed_is_not_typed() {
    let page = "```sh\necho guten Tag\n```\n\nErgebnis:\n\n```sh\nguten Tag\n```\n";
    run(&Folder::outside_of_repositories(), page).says("1: it is the output of the command above");
}

#[test]
fn a_version_of_a_file_that_no_command_reads_is_listed() {
    let manifest = |name: &str| format!("apiVersion: v1\nkind: Namespace\nmetadata: {{name: {name}}}\n");
    let step = |name: &str| format!("```yaml\n# a.yaml\n{}```\n```sh\nkubectl apply -f a.yaml\n```\n", manifest(name));
    let folder = Folder::outside_of_repositories();
    folder.write("a.yaml", &manifest("old"));

    run(&folder, &[step("old"), step("new")].concat())
        .says("1 block: differs from the a.yaml that the commands use (line 11)");
}

fn settings(size: &str) -> String {
    format!("apiVersion: v1\nkind: ConfigMap\nmetadata: {{name: a}}\ndata: {{size: {size}}}\n")
}

fn block(name: &str, text: &str) -> String {
    format!("In `{name}`:\n\n```yaml\n{text}```\n\n")
}

const APPLY: &str = "# Apply\n\n```sh\nkubectl apply -f v1/a.yaml -o jsonpath='size={.data.size}'\n```\n\n# Next\n\n";

/// The sizes that a page applies if its project has the size `own`, and whether an edit was assumed.
fn applied_sizes(parts: &[&str]) -> (String, bool) {
    let folder = Folder::outside_of_repositories();
    folder.write("v1/a.yaml", &settings("own"));
    let printed = run(&folder, &parts.concat()).ends(0).stdout;

    let sizes: Vec<&str> = printed.lines().filter_map(|line| Some(line.split_once("] size=")?.1)).collect();
    (sizes.join(" "), printed.contains("changed by hand"))
}

#[test]
fn a_file_of_the_project_is_edited_as_the_page_shows_it() {
    let small = block("a.yaml", &settings("small"));
    let large = block("a.yaml", &settings("large"));
    let excerpt = block("a.yaml", "size: huge\n");

    assert_eq!(applied_sizes(&[APPLY, &large, APPLY]), ("own large".into(), true));
    assert_eq!(applied_sizes(&[APPLY, &excerpt, APPLY]), ("own huge".into(), true));
    assert_eq!(applied_sizes(&[&small, APPLY, &large, APPLY]), ("small large".into(), true));
    assert_eq!(applied_sizes(&["<!-- wavetank: file: v1/a.yaml -->\n", &small, APPLY]), ("small".into(), false));
}

#[test]
fn a_file_of_the_project_stays_if_the_page_only_quotes_it() {
    let large = block("a.yaml", &settings("large"));
    let of_other_folder = block("v2/a.yaml", &settings("large"));
    let excerpt = block("a.yaml", "size: huge\n");
    let delete = "```sh\nkubectl delete -f v1/a.yaml\n```\n";

    assert_eq!(applied_sizes(&[&large, APPLY, APPLY]), ("own own".into(), false));
    assert_eq!(applied_sizes(&[&excerpt, APPLY, APPLY]), ("own own".into(), false));
    assert_eq!(applied_sizes(&[APPLY, &of_other_folder, APPLY]), ("own own".into(), false));
    assert_eq!(applied_sizes(&[APPLY, &block("v2/a.yaml", "size: huge\n"), APPLY]), ("own own".into(), false));
    assert_eq!(applied_sizes(&[APPLY, &large, &excerpt, delete]), ("own".into(), false));
}

#[test]
fn a_step_of_a_scenario_may_describe_the_cluster() {
    let folder = Folder::outside_of_repositories();
    folder.write("s/index.json", r#"{"details": {"steps": [{"text": "a.md"}]}, "backend": {"imageid": "2nodes"}}"#);
    let run = |directive: &str| {
        folder.write("s/a.md", &format!("`kubectl get nodes`{{{{exec}}}}\n\n<!-- wavetank: {directive} -->\n"));
        folder.run("run s --format transcript")
    };

    run("cluster: like: \"kind\", nodes: 3").ends(0).says("kind-worker3");
    run("nodes: boss mate").ends(0).says("mate ");
    run("cluster: nodez: 3").ends(2).prints_error("a.md:3");
}

#[test]
fn a_repeated_command_runs_once_and_keeps_its_place_in_the_report() {
    let folder = Folder::outside_of_repositories();
    folder.write(
        "lab.md",
        "```sh\nkubectl create ns a\n```\n```console\n$ kubectl create ns a\nnamespace/a created\n```\n",
    );
    folder.run("test lab.md").ends(0);

    folder.run("run lab.md --format transcript -o report.json").says("1 of 1 of the lesson ran");
    assert!(folder.read("report.json").contains("\"repeats\": 2,\n    \"line\": 5"));
}

#[test]
fn a_directive_sets_the_size_of_all_workers() {
    let folder = Folder::outside_of_repositories();
    let command = "kubectl get nodes -o jsonpath={..capacity.memory}";
    let with = |keys: &str| run(&folder, &format!("<!-- wavetank: cluster: {keys} -->\n```sh\n{command}\n```\n"));

    with(r#"memory: "2Gi", nodes: [#{}, #{ memory: "3Gi" }]"#).ends(0).says("2Gi 3Gi");
    with(r#"memory: "2Gi", like: "kind""#).ends(2).prints_error("`memory` sets the size of the workers");
}
