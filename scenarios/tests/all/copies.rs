//! Copies of a script's files: they give the same figures, and have no values of the Secrets of a saved cluster.

use std::fs;
use std::os::unix::fs::{PermissionsExt, symlink};
use std::process::Command;

use serde_json::{Value, json};

use crate::folder::Folder;

/// A value, and the same in base64.
const VALUE: [&str; 2] = ["tulip-harbour-9", "dHVsaXAtaGFyYm91ci05"];
const ON_KUBERNETES: &str = "--seeds 1..2 --on kubernetes --image a --volume b --dry-run --out far";

fn with_saved_cluster(name: &str, statements: &str) -> Folder {
    let folder = Folder::new(name);
    folder.run("new cluster --template sample-cluster").ends(0);
    let metadata = json!({"name": "db", "namespace": "shop", "uid": "00000000-0000-4000-8000-000000000001",
        "annotations": {"example.com/copy": json!({"p": VALUE[1]}).to_string()}});
    let secret = json!({"apiVersion": "v1", "kind": "Secret", "metadata": metadata, "data": {"p": VALUE[1]}});
    folder.write("lab/dump/secrets.json", &secret.to_string());
    folder.write("lab/dump/db.log", VALUE[0]);
    fs::rename(folder.0.join("cluster.yaml"), folder.0.join("lab/dump/cluster.yaml")).unwrap();
    folder.write("lab/a.rhai", &format!("cluster(#{{ from: \"dump\" }});\n{statements}"));
    folder
}

#[track_caller]
fn assert_no_value(folder: &Folder) {
    for name in folder.files().iter().filter(|name| !name.starts_with("lab/")) {
        let text = String::from_utf8_lossy(&folder.bytes(name)).into_owned();
        assert!(VALUE.iter().all(|value| !text.contains(value)), "{name}");
    }
}

/// Runs the only part of the sweep in `far`, with the ConfigMap as a kubelet mounts it, and makes the report.
fn run_as_pod(folder: &Folder) {
    let manifest = folder.read("far/kubernetes/sweep.yaml");
    let objects = api::yaml_documents(&manifest).unwrap();
    let pod = &objects[1]["spec"]["template"]["spec"];
    let mount = folder.0.join("pod/sweep");
    let results = folder.0.join("pod/results");
    for item in pod["volumes"][0]["configMap"]["items"].as_array().unwrap() {
        let path = item["path"].as_str().unwrap();
        let text = objects[0]["data"][item["key"].as_str().unwrap()].as_str();
        let text = text.unwrap().replace(" /sweep", &format!(" '{}'", mount.display()));
        let text = text.replace(" /results", &format!(" '{}'", results.display()));
        let text = text.replace("exec wavetank", &format!("exec '{}'", env!("CARGO_BIN_EXE_wavetank")));
        folder.write(&format!("pod/sweep/..1/{path}"), &text);
        let mode = item.get("mode").and_then(Value::as_u64).unwrap_or(0o644);
        fs::set_permissions(mount.join("..1").join(path), fs::Permissions::from_mode(mode as u32)).unwrap();
    }
    symlink("..1", mount.join("..data")).unwrap();
    for name in fs::read_dir(mount.join("..1")).unwrap().map(|entry| entry.unwrap().file_name()) {
        symlink(std::path::Path::new("..data").join(&name), mount.join(name)).unwrap();
    }
    let run = mount.join(pod["containers"][0]["command"][1].as_str().unwrap().trim_start_matches("/sweep/"));
    let output = Command::new("sh").arg(run).env("JOB_COMPLETION_INDEX", "0").output().unwrap();
    assert!(output.status.success(), "{output:?}");
    let stored = fs::read_dir(results).unwrap().next().unwrap().unwrap().path();
    // Together with those from here: results of another digest would be refused.
    folder.run_words(&["merge", stored.to_str().unwrap(), "--out", "merged"]).ends(0);
    folder.run_words(&["merge", stored.to_str().unwrap(), "here", "--out", "both"]).ends(0);
    assert_eq!(folder.read("merged/figures.csv"), folder.read("here/figures.csv"));
}

#[test]
fn a_sweep_of_a_saved_cluster_has_its_figures_without_its_secrets() {
    let measured = "measure(\"shown\", shell(\"cat dump/secrets.json; kubectl get secrets -A -o yaml\").stdout.len());";
    let folder = with_saved_cluster("copy-sweep", measured);
    folder.run("run lab/a.rhai -q --format transcript,trace,html").ends(0);
    folder.run("sweep lab/a.rhai --seeds 1..2 --out here").ends(0);
    folder.run(&format!("sweep lab/a.rhai {ON_KUBERNETES}")).ends(0).prints_error("without the values of its Secrets");
    run_as_pod(&folder);
    assert_no_value(&folder);
}

#[test]
fn explore_copies_a_saved_cluster_without_its_secrets() {
    let folder = with_saved_cluster("copy-explore", "expect(pods().len() > 99, \"many\");");
    folder.run("explore lab/a.rhai --runs 1 --no-shrink --out found").ends(1);
    folder.run("run found/found.rhai --format transcript").ends(1).says("many");
    assert_no_value(&folder);
}

#[test]
fn a_page_has_the_files_of_its_repository_in_a_pod() {
    let folder = Folder::new("copy-page");
    folder.write(".git/HEAD", "");
    folder.write("bin/start.sh", "#!/bin/sh\nkubectl apply -f pods/\n");
    fs::set_permissions(folder.0.join("bin/start.sh"), fs::Permissions::from_mode(0o755)).unwrap();
    let pod = "{apiVersion: v1, kind: Pod, metadata: {name: NAME}, spec: {containers: [{name: c, image: nginx}]}}";
    folder.write("pods/a.yaml", &pod.replace("NAME", "a"));
    folder.write("_urls/example.com/b.yaml", &pod.replace("NAME", "b"));
    let commands = "```sh\nbin/start.sh\nkubectl apply -f https://example.com/b.yaml\n```\n";
    folder.write("labs/a.md", &format!("{commands}\n<!-- wavetank: expect: pods().len() == 2 -->\n"));
    folder.run("sweep labs/a.md --seeds 1..2 --out here").ends(0);
    folder.run(&format!("sweep labs/a.md {ON_KUBERNETES}")).ends(0);
    run_as_pod(&folder);
}

#[test]
fn a_sweep_that_would_lack_a_file_is_not_submitted() {
    let folder = Folder::new("copy-lacks");
    folder.write("number.txt", "12345");
    folder.write("a.rhai", "cluster(#{ nodes: 1 }); measure(\"size\", shell(\"ls *.txt\").stdout.len());");
    folder.run(&format!("sweep a.rhai {ON_KUBERNETES}")).ends(2).prints_error("another value of `size`");
}

#[test]
fn a_sweep_takes_what_each_configuration_reads_and_notices_changes() {
    let folder = Folder::new("copy-computed");
    ["1/a.txt", "2/a.txt", "private.txt"].iter().for_each(|name| folder.write(name, &format!("content of {name}")));
    folder.write("a.rhai", "cluster(#{ nodes: 1 }); shell(\"cat \" + setting(\"n\", 1) + \"/*\"); // private.txt");
    folder.run(&format!("sweep a.rhai --set n=1,2 {ON_KUBERNETES}")).ends(0);
    let manifest = folder.read("far/kubernetes/sweep.yaml");
    assert!(manifest.contains("content of 2/a.txt") && !manifest.contains("content of private"), "{manifest}");

    let sweep = |out: &str| folder.run(&format!("sweep a.rhai --set n=1,2 --seed 1 --shard 1/1 --out {out}"));
    sweep("a").ends(0);
    folder.write("private.txt", "changed");
    sweep("a").ends(0);
    folder.write("1/new.txt", "");
    sweep("a").ends(2).prints_error("1/new.txt was changed");
    folder.write("2/a.txt", "changed");
    sweep("a").ends(2).prints_error("2/a.txt was changed");
    sweep("b").ends(0);
    folder.run("merge a b --out c").ends(2).prints_error("2/a.txt was changed");
}

fn git(folder: &Folder, line: &str) {
    let output = Command::new("git").args(line.split(' ')).current_dir(&folder.0).output().unwrap();
    assert!(output.status.success(), "{line}: {output:?}");
}

#[test]
fn a_file_that_git_ignores_is_copied_only_if_it_is_named() {
    let folder = Folder::outside_of_repositories();
    let secret = "{apiVersion: v1, kind: Secret, metadata: {name: a}, stringData: {a: b}}";
    for name in ["own.key", "added.key", "inner/own.txt", "inner/new.key", "new.txt"] {
        folder.write(name, "text");
    }
    folder.write("secret.yaml", secret);
    folder.write("added.yaml", secret);
    folder.write(".gitignore", "*.key\n");
    folder.write("inner/.gitignore", "*.txt\n");
    symlink("own.key", folder.0.join("link")).unwrap();
    for line in ["init -q", "init -q inner", "add -f added.key added.yaml link"] {
        git(&folder, line);
    }
    let sweep = |file: &str, more: &str| {
        folder.write("a.rhai", &format!("cluster(#{{ nodes: 1 }}); shell(\"cat {file}\");"));
        folder.run(&format!("sweep a.rhai {ON_KUBERNETES} {more}"))
    };

    for file in ["added.key", "added.yaml", "inner/new.key", "new.txt"] {
        sweep(file, "").ends(0);
    }
    for file in ["own.key", "link", "inner/own.txt", "secret.yaml"] {
        sweep(file, "--allow-read .").ends(2).prints_error(&format!("cannot copy {file}: git does not track it"));
        sweep(file, &format!("--allow-read {file}")).ends(0);
    }

    // A sweep on this machine copies nothing, and still notices a change.
    folder.run("sweep a.rhai --seed 1 --out here").ends(0);
    folder.write("secret.yaml", "other");
    folder.run("sweep a.rhai --seed 1 --out here").ends(2).prints_error("secret.yaml was changed");

    let line = format!("sweep a.rhai {ON_KUBERNETES}");
    let without_git = folder.run_with(&Vec::from_iter(line.split(' ')), |command| command.env("PATH", ""));
    without_git.ends(2).prints_error("it is not known whether git ignores it");
}

#[test]
fn the_files_of_a_sweep_have_ordinary_settings_and_no_password() {
    let folder = Folder::new("copy-settings");
    let script = r#"let password = setting("password", "");
        let image = setting("image", "nginx");
        cluster(#{ nodes: 1 });
        kubectl(`create secret generic db --from-literal=a=${password}`);
        kubectl(`create deployment web --image=${image} --replicas=${setting("replicas", 1)}`);
        expect(pods().len() > 99, `logs in with ${password}`);"#;
    folder.write("lab/a.rhai", script);
    let sweep = |password: &str, more: &str| {
        folder
            .run(&format!("sweep lab/a.rhai --set image=nginx:1.28 --set replicas=5 --set password={password} {more}"))
    };

    sweep(VALUE[0], "--seed 1 --out one").ends(1).says("--set image=nginx:1.28").says("logs in with (hidden)");
    sweep(VALUE[0], "--seeds 1..2 --out one").ends(1).prints_error("1 of 2 runs is finished").says("replicas=5");
    sweep("rose-harbour-9", "--seed 1 --out one").ends(2).prints_error("other values of a hidden setting");
    sweep(&format!("rose-harbour-9,{}", VALUE[0]), "--seed 1 --out two").ends(1).says("password=(hidden 2)");
    sweep(VALUE[0], "--on slurm --dry-run").ends(2).prints_error("--set password may be private");
    assert_no_value(&folder);
}

#[cfg(target_os = "linux")]
#[test]
fn a_sweep_runs_in_a_limited_address_space() {
    let folder = Folder::with_lab("address-space");
    let line = "ulimit -v 2000000; exec \"$0\" sweep lab.rhai --seeds 1..2 --jobs 8";
    let mut shell = Command::new("sh");
    let output = shell.args(["-c", line, env!("CARGO_BIN_EXE_wavetank")]).current_dir(&folder.0).output().unwrap();
    assert!(output.status.success(), "{output:?}");
}

#[test]
fn explore_leaves_a_private_setting_out_of_its_scripts() {
    let folder = Folder::new("copies-private-setting");
    let script = r#"cluster(); let password = setting("password", "none"); let size = setting("size", 1);
        expect(password == "none" || size == 1, "the defaults");"#;
    folder.write("e.rhai", script);
    let explored = folder.run("explore e.rhai --runs 1 --set password=swordfish --set size=3").ends(1);
    explored.says("smallest.rhai --set password=swordfish\n");
    for name in ["found.rhai", "smallest.rhai"] {
        let text = folder.read(&format!("out/e-explored/{name}"));
        assert!(text.contains("let size = 3;") && !text.contains("swordfish"), "{text}");
    }
    folder.run("run out/e-explored/smallest.rhai --set password=swordfish").ends(1).says("the defaults");
}
