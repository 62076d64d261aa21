//! `wavetank.toml`, as each command uses it.

use crate::folder::Folder;

const FILE: &str =
    "seed = 7\nout = 'build/runs'\nimages = 'images.yaml'\n[cluster]\nnodes = [{name = 'own-1'}, {name = 'own-2'}]\n";
const APP: &str = "\
apiVersion: apps/v1
kind: Deployment
metadata: {name: api}
spec:
  selector: {matchLabels: {app: api}}
  template:
    metadata: {labels: {app: api}}
    spec: {containers: [{name: api, image: shop/api}]}
";
const SCRIPT: &str = r#"cluster();
expect(nodes()[0].name == "own-1", "the project's nodes");
expect(kubectl("apply -f ../deploy/app.yaml").code == 0, "the project's files");
run_for("10s");
"#;

fn project() -> Folder {
    let folder = Folder::outside_of_repositories();
    folder.write("wavetank.toml", FILE);
    folder.write("images.yaml", "shop/api: {ports: [8080], env: {default: a}}\n");
    folder.write("deploy/app.yaml", APP);
    folder.write("tests/a.rhai", SCRIPT);
    folder
}

#[test]
fn the_generated_files_are_up_to_date() {
    let reference = include_str!("../../../docs/reference/project.md");
    let schema = include_str!("../../../docs/reference/wavetank.schema.json");
    assert!(
        reference == simulation::project::markdown() && schema == simulation::project::schema(),
        "run tests/update.sh"
    );
}

#[test]
fn flags_win_over_a_script_and_a_script_over_the_file() {
    let folder = project();
    folder.write("tests/b.rhai", "cluster(#{ seed: 8 }); snapshot(\"nodes\", nodes().len());");
    for (name, flags, seed) in [("a", "", 7), ("b", "", 8), ("b", "--seed 9", 9)] {
        let snapshot = format!("tests/{name}.snapshot");
        let _ = std::fs::remove_file(folder.0.join(&snapshot));
        folder.run(&format!("test tests/{name}.rhai --update {flags}")).ends(0);
        assert!(folder.read(&snapshot).contains(&format!("seed {seed},")));
    }
}

#[test]
fn runs_are_found_from_any_folder_of_the_project() {
    let folder = project();
    let within = |below: &str, words: &[&str]| folder.run_with(words, |it| it.current_dir(folder.0.join(below)));
    within("tests", &["run", "a.rhai", "--format=trace"]).ends(0);
    assert!(folder.0.join("build/runs/a/trace.jsonl").exists());
    within("deploy", &["why", "deployment/api"]).ends(0);
    within("deploy", &["why", "deployment/api", "--run=a"]).ends(0);
}

#[test]
fn an_error_in_the_file_stops_each_command() {
    let folder = project();
    folder.write("wavetank.toml", "\nsede = 7\n");
    let of_scripts = ["run", "test", "book", "export --as markdown", "shell", "serve", "sweep", "explore"];
    let others = ["shell", "serve", "check deploy", "what-if drain a", "why pod/a", "diff"].map(str::to_owned);
    for line in of_scripts.map(|command| format!("{command} tests/a.rhai")).into_iter().chain(others) {
        let outcome = folder.run(&line).ends(2);
        let printed = outcome.stdout + outcome.stderr.as_str();
        assert!(printed.contains("wavetank.toml:2") && printed.contains("`seed`"), "{line}: {printed}");
    }
}

#[test]
fn dots_lead_only_into_the_project_or_an_allowed_folder() {
    let folder = Folder::outside_of_repositories();
    folder.write("deploy/app.yaml", APP);
    folder.write("deploy/kustomization.yaml", "resources: [app.yaml]");
    folder.write("deploy/steps.rhai", "");
    for text in [
        r#"cluster(); if kubectl("apply -k ../deploy").code != 0 { throw "refused" }"#,
        r#"cluster(#{ from: "../deploy" });"#,
        r#"cluster(); if shell("cat ../deploy/app.yaml").code != 0 { throw "refused" }"#,
        r#"import "../deploy/steps" as steps; cluster();"#,
    ] {
        let run = |flags: &str| folder.run(&format!("run tests/a.rhai --format transcript {flags}"));
        folder.write("tests/a.rhai", text);
        folder.write("wavetank.toml", "");
        run("").ends(0);

        folder.run("new --project tests").ends(0);
        run("").ends(2);
        run("--allow-read deploy").ends(0);
        std::fs::remove_file(folder.0.join("tests/wavetank.toml")).unwrap();
    }
}

#[test]
fn a_lesson_has_the_project_also_in_a_live_site() {
    let folder = project();
    folder.write("tests/a.md", "```console\n$ kubectl apply -f ../deploy\ndeployment.apps/api created\n$ kubectl get nodes -o name | grep -c own\n2\n```\n");
    folder.run("test tests/a.md").ends(0);

    book::live::BUILT.iter().for_each(|name| folder.write(&format!("browser/{name}"), ""));
    let site = folder.run("book tests/a.md --live --browser-files browser").ends(0).says("published     wavetank.toml");
    assert_eq!(site.stderr, "");
}

#[test]
fn sweeps_and_findings_take_the_project_along() {
    let folder = project();
    folder.run("sweep tests/a.rhai --seeds 1..2 --on kubernetes --image a --volume b --dry-run").ends(0);
    assert!(folder.read("build/runs/a-sweep/kubernetes/sweep.yaml").contains("wavetank.toml"));
    folder.run("sweep tests/a.rhai --seed 1").ends(0);

    folder.write("tests/b.rhai", &format!("{SCRIPT}expect(nodes().len() != 2, \"another cluster\");"));
    folder.run("explore tests/b.rhai --runs 4 --no-shrink").ends(1).says("all of 4 attempts");

    folder.write("wavetank.toml", "out = 'build/runs'");
    folder.run("sweep tests/a.rhai --seed 1").ends(2).prints_error("wavetank.toml");
    let found = folder.run("run build/runs/b-explored/tests/found.rhai --format transcript");
    found.ends(1).says("deployment.apps/api created").says("✗ another cluster");
}

#[test]
fn a_question_has_the_cluster_of_the_project() {
    let folder = project();
    folder.write("wavetank.toml", &format!("profile = 'production'\n{FILE}from = 'deploy'\n"));
    folder.run("what-if drain own-1 --seed 1 --no-remedies --details").ends(0).says("production");
    folder.run("what-if drain worker-4 --nodes 4 --print").ends(0).says("shop/api");
    folder.run("check --only drain --no-remedies").ends(0);
    assert!(folder.read("build/runs/check/check.json").contains("own-"));
}

#[cfg(unix)]
#[test]
fn a_recording_keeps_its_settings() {
    let folder = project();
    folder.run("serve tests/a.rhai --record tests/session.rhai -- true").ends(0);
    folder.write("wavetank.toml", "cluster.nodes = 1");
    folder.run("run tests/session.rhai --format transcript").ends(0);
}

#[cfg(unix)]
#[test]
fn symlinks_do_not_lead_the_file_outside() {
    let outside = project();
    let before = outside.files();
    for (name, target) in [
        ("build", ""),
        ("build/runs/check", ""),
        ("images.yaml", "images.yaml"),
        ("saved", "deploy"),
        ("wavetank.toml", "wavetank.toml"),
    ] {
        let folder = project();
        folder.write("wavetank.toml", &format!("{FILE}from = 'saved'\n"));
        folder.write("saved", &outside.read("deploy/app.yaml"));
        folder.write(name, "");
        std::fs::remove_file(folder.0.join(name)).unwrap();
        std::os::unix::fs::symlink(outside.0.join(target), folder.0.join(name)).unwrap();
        folder.run("check").ends(2).prints_error("leads out");
    }
    assert_eq!(outside.files(), before);
}

#[cfg(unix)]
#[test]
fn neither_the_home_folder_nor_a_shared_one_is_a_project() {
    use std::os::unix::fs::PermissionsExt;

    let folder = project();
    let words = ["run", "tests/a.rhai", "--format=transcript"];
    folder.run_with(&words, |it| it.env("HOME", &folder.0)).ends(1).prints_error("home folder");

    std::fs::set_permissions(&folder.0, std::fs::Permissions::from_mode(0o1777)).unwrap();
    folder.run_words(&words).ends(1).prints_error("any user");
}
