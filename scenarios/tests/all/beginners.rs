//! The first two lines of the answer to a beginner's mistake say what is wrong and what to type.

use crate::folder::Folder;

/// The command line, what is wrong, and what to type.
const MISTAKES: [(&str, &str, &str); 42] = [
    ("chek deploy", "unrecognized subcommand 'chek'", "`wavetank check`"),
    ("get pods", "unrecognized subcommand 'get'", "`wavetank shell`"),
    ("apply -f deploy/web.yaml", "unrecognized subcommand 'apply'", "`wavetank shell`"),
    ("drain worker-2", "unrecognized subcommand 'drain'", "`wavetank what-if cluster.yaml drain"),
    ("init", "unrecognized subcommand 'init'", "`wavetank new NAME`"),
    ("version", "unrecognized subcommand 'version'", "`wavetank --version`"),
    ("lesson.md", "unrecognized subcommand 'lesson.md'", "`wavetank run lesson.md`"),
    ("--seed 2 run lab.rhai", "unexpected argument '--seed'", "`wavetank COMMAND --seed"),
    ("check", "manifests or a saved cluster are required", "`wavetank check deploy/`"),
    ("check deploi", "deploi: no such file", "did you mean deploy?"),
    ("check -f deploy/web.yaml", "a saved cluster are required", "`wavetank check deploy/web.yaml`"),
    ("check deploy --failon outage", "unexpected argument '--failon'", "did you mean `--fail-on`?"),
    ("check deploy --fail-on error", "invalid value 'error'", "write degraded, blocked or outage"),
    ("check deploy -o json", "unexpected argument '-o'", "`--json` prints JSON"),
    ("check deploy --context prod", "does not read a live cluster", "`wavetank import --help`"),
    ("check broken.yaml", "it is not valid YAML", "check the line's indentation"),
    ("check values.yaml", "no Kubernetes objects found", "`wavetank check CHART --values values.yaml`"),
    ("check deploy drain worker-2", "drain: no such file", "`wavetank what-if deploy drain worker-2`"),
    ("what-if cluster.yaml", "a question is required", "`wavetank what-if cluster.yaml drain NODE`"),
    ("what-if drain worker-2 cluster.yaml", "are required", "`wavetank what-if cluster.yaml drain worker-2`"),
    ("what-if cluster.yaml drian worker-2", "is not a valid question", "did you mean `drain`?"),
    ("what-if cluster.yaml drain node-7", "no node matches `node-7`", "worker-1"),
    ("diff deploy/web.yaml new.yaml", "has manifests", "`wavetank check new.yaml --base deploy/web.yaml`"),
    ("run", "not provided: <SCRIPT>", "`wavetank run lesson.md`"),
    ("run lesson", "there is no such file", "did you mean lesson.md?"),
    ("run lesson.md --ouput result.json", "unexpected argument '--ouput'", "did you mean `--output`?"),
    ("run deploy/web.yaml", "looks like manifests", "`wavetank check deploy/web.yaml`"),
    ("run notes.md", "has no commands", "begins with ```sh"),
    ("run steps.sh", "is a shell script", "a file such as steps.md"),
    ("book", "name the lessons", "`wavetank book lesson.md`"),
    ("book lesson.md --output site", "unexpected argument", "did you mean `--out`?"),
    ("test --update-snapshots", "unexpected argument", "did you mean `--update`?"),
    ("book leson.md", "there is no file or folder", "did you mean lesson.md?"),
    ("export lesson.md", "not provided: --as", "`wavetank export lesson.md --as slides`"),
    ("chart lesson.md", "is a lesson, not the result of a run", "`wavetank run lesson.md`"),
    ("test", "no tests are named", "`wavetank test tests/`"),
    ("test deploy", "there is no script", "`wavetank new --tests-for deploy`"),
    ("new deploy/", "does not use them", "`wavetank new --tests-for deploy/`"),
    ("run typo/lab.rhai", "wavetank.toml:2: invalid TOML", "must be quoted"),
    ("run broken.rhai", "broken.rhai:1", "`;` is missing"),
    ("why pod web-0", "there is no run", "`wavetank run SCRIPT`"),
    ("why pod/web-0", "there is no run", "`wavetank run SCRIPT`"),
];

#[test]
fn mistakes_lead_on_within_two_lines() {
    let folder = folder_of_beginner("beginners");
    let mut unhelpful = Vec::new();
    for (line, wrong, right) in MISTAKES {
        let errors = folder.run(line).ends(if line.starts_with("new ") { 0 } else { 2 }).stderr;
        let first = String::from_iter(errors.split_inclusive('\n').take(2));
        if !first.contains(wrong) || !first.contains(right) {
            unhelpful.push(format!("wavetank {line}\n{errors}"));
        }
    }
    assert!(unhelpful.is_empty(), "{}", unhelpful.join("\n"));
}

#[test]
fn a_misspelt_path_gets_the_same_hint_in_other_commands() {
    let folder = folder_of_beginner("misspelt-paths");
    folder.run("run lab.rhai --format trace").ends(0);
    for (line, meant) in [
        ("what-if cluster drain worker-2", "cluster.yaml"),
        ("import clutser.yaml", "cluster.yaml"),
        ("check cluster.yaml -f deploy/web.yml", "deploy/web.yaml"),
        ("new --tests-for deplo", "deploy"),
        ("test lesson", "lesson.md"),
        ("fetch deplyo", "deploy"),
        ("why pod/web --run lba", "the run lab"),
    ] {
        folder.run(line).ends(2).prints_error(&format!("\nhelp: did you mean {meant}?"));
    }
}

fn folder_of_beginner(name: &str) -> Folder {
    let folder = Folder::new(name);
    let manifests = include_str!("../applications/shop/deploy/cache.yaml");
    for (file, text) in [
        ("deploy/web.yaml", manifests),
        ("new.yaml", manifests),
        ("broken.yaml", "apiVersion: v1\nkind: Service\nmetadata:\n  name: web\n   labels: {}\nspec: {}\n"),
        ("values.yaml", "replicaCount: 2\n"),
        ("lesson.md", "# Lesson\n\n```sh\nkubectl get nodes\n```\n"),
        ("notes.md", "# Notes\n\n```\nhello\n```\n"),
        ("steps.sh", "#!/bin/bash\nkubectl get nodes\n"),
        ("lab.rhai", "cluster();\n"),
        ("typo/lab.rhai", "cluster();\n"),
        ("typo/wavetank.toml", "[cluster]\nlike = kind\n"),
        ("broken.rhai", "cluster()\nkubectl(\"get nodes\");\n"),
    ] {
        folder.write(file, text);
    }
    folder.run("new cluster --template sample-cluster").ends(0);
    folder
}
