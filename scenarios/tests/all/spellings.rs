//! Tests that all commands spell the same thing alike, and that older spellings give the same result.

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
fn same(folder: &Folder, new: &str, older: &str) {
    assert_eq!(folder.run(new).ends(0).stdout, folder.run(older).ends(0).stdout, "{new}");
}

/// Both commands succeed and write the same, into `new.ENDING` and `old.ENDING`, which are added to them.
#[track_caller]
fn same_file(folder: &Folder, ending: &str, new: &str, older: &str) {
    folder.run(&format!("{new} new.{ending}")).ends(0);
    folder.run(&format!("{older} old.{ending}")).ends(0);
    assert!(folder.bytes(&format!("new.{ending}")) == folder.bytes(&format!("old.{ending}")), "{new}");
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
fn only_the_present_spellings_are_shown() {
    let folder = Folder::new("shown");
    let help = folder.run("help --all").ends(0).says("\nCheck a cluster:\n  check ").says("\nOther:\n  bench ");
    for heading in ["Run and test", "Publish", "Understand a run", "Run many variations"] {
        assert!(help.stdout.contains(&format!("\n{heading}:\n")), "{heading}");
    }
    folder.run("ctl crash --help").ends(0).says("node/worker-1");
    folder.run("ctl crash").ends(2).prints_error("<NAME>");
    folder.run("ctl crsh node/worker-1").ends(2).prints_error("did you mean `crash`?");
    for (command, older) in [("explain --help", "--svg"), ("completions bash", "--svg"), ("manual", "\\-\\-svg")] {
        assert!(!folder.run(command).ends(0).stdout.contains(older), "{command}");
    }
    for (command, older) in [
        ("help --all", "\n  NAME "),
        ("completions bash", "wavetank,NAME)"),
        ("manual", "\\fBNAME"),
        ("reference commands", "### NAME"),
    ] {
        let text = folder.run(command).ends(0).stdout;
        let has = |name| text.contains(&older.replace("NAME", name));
        assert!(has("merge") && !has("explain") && !has("compare"), "{command}");
    }
    folder.run("completions bash").says("--wall-time").says("terminate");
    folder.run("manual").says("terminate");
    same(&folder, "reference script", "reference");
}

#[test]
fn a_run_is_named_alike_in_all_commands() {
    let folder = with_run("named-run");
    same(&folder, "why shop:deploy/web --run lab", "why deploy/web -n shop --out out/lab");
    same(&folder, "explain shop:one --run out/lab", "explain pod/one -n shop --out lab");
    same(&folder, "export --run lab --as csv -o -", "export out/lab --as csv -o -");
    same_file(&folder, "svg", "chart --run lab --of shop:deploy/web -o", "chart lab --of deploy/web -n shop -o");
    folder.run("chart lab --run lab").ends(2).prints_error("cannot be used with");
    folder.run("why pod/one --run none").ends(2).prints_error("there is no folder none");
}

#[test]
fn why_answers_what_explain_does() {
    let folder = with_run("why-scheduling");
    same(&folder, "why shop:pod/one --scheduling", "explain shop:pod/one");
    same(&folder, "why one -n shop --attempt 1 --json --run lab", "explain one -n shop --attempt 1 --json --run lab");
    same_file(&folder, "svg", "why shop:one --scheduling --dark -o more.png -o", "explain shop:one --dark -o");
    assert!(folder.bytes("more.png").starts_with(b"\x89PNG"));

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
fn sweep_does_what_compare_does() {
    let folder = Folder::with_lab("sweep-compare");
    let flags = "--vary replicas=1,2 --seeds 1..2 --profile production";
    same(&folder, &format!("sweep lab.rhai --compare {flags}"), &format!("compare lab.rhai {flags}"));
    same(&folder, "sweep lab.rhai --compare --set replicas=1,2 --json", "compare lab.rhai --vary replicas=1,2 --json");

    folder.write("a.yaml", "apiVersion: kubescheduler.config.k8s.io/v1\nkind: KubeSchedulerConfiguration\n");
    folder.write("figure.toml", "title = \"Our title\"\n");
    let flags = "--scheduler a.yaml --set replicas=3 --seed 2 --figure figure.toml --json --out";
    same(&folder, &format!("sweep lab.rhai --compare {flags} new"), &format!("compare lab.rhai {flags} old"));
    assert!(folder.read("new/runs.svg").contains("Our title"));

    for (line, error) in [
        ("--compare", "nothing to compare"),
        ("--compare --vary replicas=1,2 --set other=1,2", "leave out --compare"),
        ("--compare --vary replicas=1,2 --profile laptop,production", "leave out --compare"),
        ("--compare --vary replicas=1,2 --shard 1/2", "cannot be used with"),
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
    for command in ["why shop:pod/one", "explain shop:one", "chart", "export --as csv"] {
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
    folder.run_words(&["explain", "pod/one --namespace=shop"]).ends(0).says("pod/shop/one");
    for command in ["why shop:pod/one", "explain shop:one", "chart --of shop:pod/one"] {
        folder.run(&format!("{command} -n default")).ends(2).prints_error("two namespaces, `shop` and `default`");
    }
    folder.run("why :pod/one").ends(2).prints_error("the namespace before the colon is missing");
}

#[test]
fn files_are_named_with_output_and_folders_with_out() {
    let folder = with_run("output");
    same_file(&folder, "svg", "explain shop:one -o", "explain shop:one --svg");
    same_file(&folder, "png", "explain shop:one --output", "explain shop:one --png");
    folder.run("explain shop:one --svg any.png").ends(0);
    assert_eq!(folder.bytes("any.png"), folder.bytes("new.svg"));
    folder.run("explain shop:one -o x.pdf").ends(2).prints_error("must end in .svg or .png");

    folder.write("course/a.md", "```sh\nkubectl get nodes -o name\n```\n");
    same_file(&folder, "json", "run course/a.md --format trace -o", "run course/a.md --format trace --report");
    folder.run("run lab.rhai -o folder").ends(2).prints_error("--out DIR names the folder");
    folder.run("book course --out new").ends(0);
    folder.run("book course -o old").ends(0);
    assert_eq!(folder.read("new/a.html"), folder.read("old/a.html"));
    for option in ["-o", "--output", "--out"] {
        folder.run(&format!("test course/a.md --report junit {option} r{option}.xml")).ends(0).says("1 passed");
        assert!(folder.read(&format!("r{option}.xml")).starts_with("<?xml "));
    }
}

#[test]
fn with_json_nothing_else_is_printed() {
    let folder = with_run("json");
    same(&folder, "why shop:pod/one --json", "why shop:pod/one --as json");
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
    let explore = "explore lab.rhai --runs 2";
    same(&folder, &format!("{explore} --wall-time 10m --json"), &format!("{explore} --for 10m --report json"));
    let swarm = "swarm --only storage-class";
    let new = folder.run(&format!("{swarm} --seeds 2,1 --virtual-time 5s --json")).ends(0);
    assert_eq!(new.stdout, folder.run(&format!("{swarm} --seeds 1..2 --for 5s --report json")).ends(0).stdout);
    assert_eq!(new.json()["seeds"], 2);
    folder.run("swarm --seeds 7").ends(2).prints_error("write --seeds 1..7 or --seed 7");
    folder.run("swarm --json --report text").ends(2).prints_error("cannot be used with");
}

#[test]
fn the_sample_cluster_answers_questions_in_both_spellings() {
    let folder = Folder::new("sample-cluster");
    folder.run("new shop --template sample-cluster").ends(0).says("wavetank what-if shop.yaml drain worker-2");
    folder.run("new old.yaml --from sample-cluster").ends(0).says("wrote old.yaml");
    assert_eq!(folder.read("shop.yaml"), folder.read("old.yaml"));
    same_file(&folder, "rhai", "import shop.yaml -o", "import shop.yaml --script");
    let contents = folder.run("import shop.yaml --json -o more.rhai").ends(0).json();
    assert!(contents["objects"]["Node"] == 4 && contents["assumed"][0]["kind"] == "ServiceAccount", "{contents}");

    let new = folder.run("what-if --cluster shop.yaml --seeds 1..2 scale shop:deployment/web 5").ends(0);
    let older = folder.run("what-if --from shop.yaml --seeds 2 scale deployment/web 5 -n shop").ends(0);
    assert_eq!((&new.stdout, new.stderr.as_str()), (&older.stdout, ""));
    older.says("(2 seeds)").says("1 object that the files lack").prints_error("--seeds 2 is --seeds 1..2 here");
    folder.run("what-if --cluster shop.yaml --seed 7 scale web 5").ends(0).says("(one seed)");
    for (seeds, error) in [("0", "has no seed"), ("1001", "more than 1000"), ("1..1001", "more than 1000")] {
        folder.run(&format!("what-if --cluster shop.yaml --seeds {seeds} drain worker-2")).ends(2).prints_error(error);
    }
}

#[test]
fn commands_with_many_runs_take_profiles_and_print_json() {
    let folder = Folder::with_lab("profiles");
    let compare = "compare lab.rhai --vary replicas=1 --json --seeds 3";
    let laptop = folder.run(compare).ends(0).prints_error("this runs seed 3 only").json();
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
    for command in ["book course --out x", "compare lab.rhai --vary replicas=1", "sweep lab.rhai"] {
        folder.run(&format!("{command} --profile lapto")).ends(2).prints_error("there is no profile `lapto`");
    }
}
