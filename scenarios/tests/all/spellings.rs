//! Tests that all commands spell the same thing alike.

use std::fs::File;
use std::time::{Duration, UNIX_EPOCH};

use crate::folder::Folder;

/// A pod and a Deployment with the same names in two namespaces.
const TWO_NAMESPACES: &str = r#"cluster(#{ nodes: 1 });
kubectl("create namespace shop");
run_for("1s");
for namespace in ["default", "shop"] {
    kubectl(`create deployment web --image=nginx:1.25 -n ${namespace}`);
    kubectl(`run one --image=nginx:1.25 -n ${namespace}`);
}
run_for("10s");
"#;

/// Both commands succeed and print the same.
#[track_caller]
fn same(folder: &Folder, one: &str, other: &str) {
    assert_eq!(folder.run(one).ends(0).stdout, folder.run(other).ends(0).stdout, "{one}");
}

fn with_run(name: &str) -> Folder {
    let folder = Folder::new(name);
    folder.write("lab.rhai", TWO_NAMESPACES);
    folder.run("run lab.rhai --format trace").ends(0);
    folder
}

#[test]
fn the_reference_in_the_documents_is_current() {
    let printed = Folder::new("commands").run("reference commands").ends(0).stdout;
    let help = "docs/reference/commands.md is outdated; run tests/update.sh";
    assert!(printed == include_str!("../../../docs/reference/commands.md"), "{help}");
}

#[test]
fn the_help_the_completions_and_the_manual_have_every_command() {
    let folder = Folder::new("shown");
    let help = folder.run("help --all").ends(0).says("\nCheck a cluster:\n  check ").says("\nOther:\n  bench ");
    for heading in ["Run and test", "Publish", "Understand a run", "Run many variations"] {
        assert!(help.stdout.contains(&format!("\n{heading}:\n")), "{heading}");
    }
    folder.run("ctl crash --help").ends(0).says("node/worker-1");
    folder.run("ctl crash").ends(2).prints_error("<NAME>");
    folder.run("ctl crsh node/worker-1").ends(2).prints_error("did you mean `wavetank ctl crash`?");
    folder.run("ctl heal all").ends(2).prints_error("unexpected argument 'all'");
    for (command, entry) in [
        ("help --all", "\n  NAME "),
        ("completions bash", "wavetank,NAME)"),
        ("manual", "\\fBNAME"),
        ("reference commands", "### NAME"),
    ] {
        folder.run(command).ends(0).says(&entry.replace("NAME", "merge"));
    }
    folder.run("completions bash").says("--wall-time").says("terminate");
    folder.run("manual").says("terminate");
    same(&folder, "reference script", "reference");
}

#[test]
fn a_run_is_named_alike_in_all_commands() {
    let folder = with_run("named-run");
    same(&folder, "why shop:deploy/web --run lab", "why deploy/web -n shop --run out/lab");
    same(&folder, "export --run lab --as csv -o -", "export --run out/lab --as csv -o -");
    folder.run("chart --run lab --of shop:deploy/web -o a.svg").ends(0);
    folder.run("chart --run out/lab --of deploy/web -n shop -o b.svg").ends(0);
    assert_eq!(folder.read("a.svg"), folder.read("b.svg"));
    for command in ["chart out/lab", "export out/lab --as csv"] {
        folder.run(command).ends(2).prints_error("write `--run out/lab`");
    }
    folder.run("why pod/one --run none").ends(2).prints_error("there is no folder none");
}

#[test]
fn why_explains_a_scheduling_attempt() {
    let folder = with_run("why-scheduling");
    same(&folder, "why shop:pod/one --scheduling --json", "why one -n shop --attempt 1 --json --run lab");
    folder.run("why shop:one --scheduling --dark -o more.png -o more.svg").ends(0).says("written       more.svg");
    assert!(folder.bytes("more.png").starts_with(b"\x89PNG") && folder.read("more.svg").contains("<svg"));

    for (line, error) in [
        ("--scheduling -o a.txt", "must end in .svg or .png"),
        ("Ready --scheduling", "cannot be used with"),
        ("--attempt 1 --as mermaid", "cannot be used with"),
        ("-o a.svg -o b.svg", "only with --scheduling"),
    ] {
        folder.run(&format!("why shop:pod/one {line}")).ends(2).prints_error(error);
    }
    folder.run("why shop:pod/one Pending").ends(0);

    folder
        .write("full.rhai", r#"cluster(#{ nodes: 1 }); kubectl("cordon worker-1"); kubectl("run web --image=nginx");"#);
    folder.run("run full.rhai --format trace").ends(0);
    folder.run("why pod/web --run full").ends(0).says("pod/web is Pending, and has no node yet");
}

#[test]
fn a_comparison_varies_the_scheduler_and_one_setting() {
    let folder = Folder::with_lab("sweep-compare");
    let compare = "sweep lab.rhai --compare --json";
    same(&folder, &format!("{compare} --set replicas=1,2"), &format!("{compare} --vary replicas=1,2"));

    folder.write("a.yaml", "apiVersion: kubescheduler.config.k8s.io/v1\nkind: KubeSchedulerConfiguration\n");
    folder.write("figure.toml", "title = \"Our title\"\n");
    folder
        .run(&format!("{compare} --scheduler a.yaml --set replicas=3 --seed 2 --figure figure.toml --out new"))
        .ends(0);
    assert!(folder.read("new/runs.svg").contains("Our title"));

    for (line, error) in [
        ("--compare", "nothing to compare"),
        ("--compare --vary replicas=1,2 --set other=1,2", "leave out --compare"),
        ("--compare --vary replicas=1,2 --profile laptop,production", "leave out --compare"),
        ("--compare --vary replicas=1,2 --shard 1/2", "cannot be used with"),
        ("--compare --vary replicas=1,2 --seeds 1..1001", "more than 1000 seeds"),
        ("--figure figure.toml", "--compare"),
    ] {
        folder.run(&format!("sweep lab.rhai {line}")).ends(2).prints_error(error);
    }
}

#[test]
fn the_latest_run_is_the_one_whose_trace_was_written_last() {
    let folder = with_run("latest-run");
    assert_eq!(folder.run("why shop:pod/one").ends(0).stderr, "", "one run needs no note");
    folder.run("diff").ends(2).prints_error("there are fewer than two runs in out/");
    folder.run("diff lab").ends(2).prints_error("there are fewer than two runs in out/");
    let trace = folder.read("out/lab/trace.jsonl");
    let write = |name: &str, seconds| {
        let path = format!("out/{name}/trace.jsonl");
        folder.write(&path, &trace);
        let file = File::options().write(true).open(folder.0.join(path)).unwrap();
        file.set_modified(UNIX_EPOCH + Duration::from_secs(seconds)).unwrap();
    };
    write("lab", 100);
    write("a", 300);
    write("z", 200);
    folder.run("chart --run z").ends(0);
    for command in ["why shop:pod/one", "why shop:one --scheduling", "chart", "export --as csv"] {
        folder.run(command).ends(0).prints_error("note: reading out/a, the latest of 3 runs in out/");
    }
    folder.run("diff").ends(0).prints_error("comparing out/z with out/a");
    folder.run("diff lab").ends(0).prints_error("comparing out/lab with out/a");
    folder.run("diff a").ends(0).prints_error("comparing out/a with out/z");
    assert_eq!(folder.run("diff a z").ends(0).stderr, "");
    write("z", 300);
    folder.run("why shop:pod/one").ends(0).prints_error("reading out/z");
}

#[test]
fn a_namespace_may_be_part_of_the_object() {
    let folder = with_run("namespaces");
    let plain = folder.run("why pod/one -n shop").ends(0).says("in namespace shop");
    assert_eq!(folder.run_words(&["why", "pod/one -n shop"]).ends(0).stdout, plain.stdout);
    folder.run_words(&["why", "pod/one --namespace=shop", "--scheduling"]).ends(0).says("pod/shop/one");
    for command in ["why shop:pod/one", "why shop:one --scheduling", "chart --of shop:pod/one"] {
        folder.run(&format!("{command} -n default")).ends(2).prints_error("two namespaces, `shop` and `default`");
    }
    folder.run("why :pod/one").ends(2).prints_error("the namespace before the colon is missing");
}

#[test]
fn files_are_named_with_output_and_folders_with_out() {
    let folder = with_run("output");
    folder.write("course/a.md", "```sh\nkubectl get nodes -o name\n```\n");
    folder.run("run course/a.md --format trace -o a.json").ends(0);
    assert!(folder.read("a.json").contains(r#""command": "kubectl get nodes -o name""#));
    folder.run("run lab.rhai -o folder").ends(2).prints_error("--out DIR names the folder");
    folder.run("book course --out site").ends(0);
    assert!(folder.read("site/a.html").contains("node/"));
    folder.run("book course -o site").ends(2).prints_error("unexpected argument '-o'");
    for option in ["-o", "--output"] {
        folder.run(&format!("test course/a.md --report junit {option} r{option}.xml")).ends(0).says("1 passed");
        assert!(folder.read(&format!("r{option}.xml")).starts_with("<?xml "));
    }
    folder.run("test course/a.md --report junit --out r.xml").ends(2).prints_error("did you mean `--output`?");
}

#[test]
fn with_json_nothing_else_is_printed() {
    let folder = with_run("json");
    let story = folder.run("why shop:pod/one --json -o one.svg").ends(0).json();
    assert!(story["steps"].is_array() && folder.read("one.svg").contains("<svg"));
    assert_eq!(folder.run("why shop:pod/one --json -o one.json").ends(0).stdout, "");
    assert_eq!(serde_json::from_str::<serde_json::Value>(&folder.read("one.json")).unwrap(), story);
    folder.run("why shop:pod/one --json --as mermaid").ends(2).prints_error("cannot be used with");
    let diff = folder.run("diff lab lab --json -o both.svg").ends(0).json();
    assert!(diff["first_difference"].is_null() && diff["figures"][0]["values"][1].is_string(), "{diff}");

    folder.write("fails.rhai", "cluster(#{ nodes: 1 });\nkubectl(\"get pod none\");\nexpect(false, \"never\");\n");
    let run = folder.run("run fails.rhai --format trace --json").ends(1).json();
    assert_eq!(run["expectations"]["failed"][0]["message"], "never");
    assert_eq!(run["notices"]["failed"][0]["code"], 1);
    assert_eq!(run["fingerprint"], folder.run("run fails.rhai --format trace").figure("fingerprint"));
    let test = folder.run("test fails.rhai --json --report junit -o report.xml").ends(1).json();
    assert!(test["failed"] == 1 && test["results"][0]["result"] == "failed", "{test}");
    folder.run("test fails.rhai --json --report junit").ends(2).prints_error("name a file for the report with -o");
}

#[test]
fn searches_name_the_kind_of_their_time() {
    let folder = Folder::with_lab("searches");
    assert!(folder.run("explore lab.rhai --runs 2 --wall-time 10m --json").ends(0).json().is_object());
    assert_eq!(
        folder.run("swarm --only storage-class --seeds 2,1 --virtual-time 5s --json").ends(0).json()["seeds"],
        2
    );
}

#[test]
fn a_number_alone_is_a_count_of_seeds_only_in_check_and_test() {
    let folder = Folder::with_lab("seeds");
    for command in ["what-if . upgrade", "sweep lab.rhai", "sweep lab.rhai --compare", "swarm"] {
        folder.run(&format!("{command} --seeds 7")).ends(2).prints_error("write --seeds 1..7 or --seed 7");
    }

    folder.write("wavetank.toml", "[test]\nseeds = \"3\"\n");
    folder.write("small.rhai", "cluster(#{ nodes: 1 }); expect_eq(nodes().len(), 1);");
    folder.run("test small.rhai --update").ends(0);
    folder.run("test small.rhai").ends(0).says("3 seeds");
    folder.run("test small.rhai --seeds 2").ends(0).says("2 seeds");
    folder.run("check . --seeds 5000").ends(2).prints_error("1..5000 are more than");
}

#[test]
fn the_sample_cluster_answers_questions() {
    let folder = Folder::new("sample-cluster");
    folder.run("new shop --template sample-cluster").ends(0).says("wavetank what-if shop.yaml drain worker-2");
    let contents = folder.run("import shop.yaml --json -o more.rhai").ends(0).json();
    assert!(contents["objects"]["Node"] == 4 && contents["assumed"][0]["kind"] == "ServiceAccount", "{contents}");

    let joined = folder.run("what-if --cluster shop.yaml --seeds 1..2 scale shop:deployment/web 5").ends(0);
    let apart = folder.run("what-if shop.yaml --seeds 1,2 scale deployment/web 5 -n shop").ends(0);
    assert_eq!((&joined.stdout, joined.stderr.as_str()), (&apart.stdout, ""));
    apart.says("(2 seeds)").says("1 object that the files lack");
    folder.run("what-if --cluster shop.yaml --seed 7 scale web 5").ends(0).says("(one seed)");
    for (seeds, error) in [("1..0", "has no seed"), ("1..1001", "more than 1000")] {
        folder.run(&format!("what-if --cluster shop.yaml --seeds {seeds} drain worker-2")).ends(2).prints_error(error);
    }
}

#[test]
fn commands_with_many_runs_take_profiles_and_print_json() {
    let folder = Folder::with_lab("profiles");
    let compare = "sweep lab.rhai --compare --vary replicas=1 --json --seed 3";
    let laptop = folder.run(compare).ends(0).json();
    assert_ne!(folder.run(&format!("{compare} --profile slow-disk")).ends(0).json(), laptop);

    let sweep = "sweep lab.rhai --seeds 1..2 --json";
    let report = folder.run(&format!("{sweep} --profile laptop,production --out a")).ends(0);
    assert_eq!(report.stdout, folder.read("a/sweep.json"));
    let again = folder.run(&format!("{sweep} --set profile=laptop,production --out a")).ends(0);
    assert_eq!(again.prints_error("4 of 4 runs are finished already").stdout, report.stdout);
    assert_eq!(folder.run("merge a --json").ends(0).stdout, report.stdout);
    assert_eq!(folder.run(&format!("{sweep} --shard 1/1 --out b")).ends(0).json()["runs"], 2);
    folder.run(&format!("{sweep} --on slurm --dry-run")).ends(2).prints_error("it needs --wait");
    folder.run(&format!("{sweep} --profile laptop --set profile=production")).ends(2).prints_error("given twice");
    folder.run("sweep lab.rhai --profile slow-disk --on slurm --dry-run --out c").ends(0);
    assert!(folder.read("c/slurm/sweep.sh").contains(" lab.rhai --profile slow-disk "));

    folder.write("own.rhai", "setting(\"profile\", \"small\");\ncluster(#{ nodes: 1 });\n");
    let own = folder.run("sweep own.rhai --seed 1 --set profile=large --profile production --json").ends(0).json();
    assert_eq!(own["arguments"], serde_json::json!(["--profile", "production"]));
    folder.run("sweep own.rhai --profile laptop,production").ends(2).prints_error("has a setting named profile");

    folder.write("course/a.rhai", "cluster(#{ nodes: 1 });\nkubectl(\"create namespace shop\");\n");
    folder.run("book course --out fast").ends(0);
    folder.run("book course --out slow --profile slow-disk").ends(0);
    assert_ne!(folder.read("fast/wavetank-book.json"), folder.read("slow/wavetank-book.json"));
    for command in ["book course --out x", "sweep lab.rhai --compare --vary replicas=1", "sweep lab.rhai"] {
        folder.run(&format!("{command} --profile lapto")).ends(2).prints_error("there is no profile `lapto`");
    }
}
