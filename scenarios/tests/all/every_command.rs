//! The promises about files, for every command that clap knows: no value of a saved Secret gets out, and no input,
//! foreign file or edited output is replaced.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;

use base64::prelude::{BASE64_STANDARD_NO_PAD, Engine as _};
use serde_json::json;

use crate::folder::Folder;

const VALUE: &str = "tulip-harbour-9";

/// Each command, in each way in which it writes. Files called `named.*` are those that the user allows it to replace.
const LINES: &[&str] = &[
    "run lab.md --out new --format transcript,trace,html -o named.json",
    "shell lab.md",
    "why pod/web -o named.txt",
    "why pod/web --scheduling -o named.svg",
    "diff out/lab out/lab -o named.svg",
    "export --as slides -o named.md",
    "export --as markdown -o part",
    "export --as audit",
    "book lab.md --live --browser-files browser",
    "urls lab.md --fetch",
    "fetch cache.yaml",
    "import dump.json -o imported.rhai",
    "what-if --cluster dump.json --seed 1 drain n0 --no-remedies -o named.svg",
    "check dump.json --only drain --no-remedies",
    "chart",
    "chart --kind architecture --frames -o step.svg",
    "sweep saved.rhai --compare --vary n=1,2 --seed 1",
    "sweep saved.rhai --seeds 1..2 --on kubernetes --image a --volume b --dry-run",
    "sweep saved.rhai --seeds 1..2 --on slurm --dry-run",
    "merge part --out merged",
    "new fresh",
    "new --tests-for dump.json cache.yaml",
    "serve saved.rhai --record recorded.rhai -- true",
    "serve saved.rhai -- WAVETANK ctl save served.yaml",
    "test saved.rhai --update --report junit -o named.xml",
    "explore saved.rhai --set n=3 --runs 1 --no-shrink",
    "swarm --seed 1 --out swarmed",
    "bench rollout-100",
    "reference",
    "completions bash",
    "manual",
];

type Files = BTreeMap<String, Vec<u8>>;

#[test]
fn no_command_is_left_out() {
    let known = Folder::new("command-names").command_names();
    let tried = LINES.iter().filter_map(|line| line.rsplit("WAVETANK ").next()?.split(' ').next().map(str::to_owned));
    assert_eq!(BTreeSet::from_iter(tried), BTreeSet::from_iter(known), "add the new command to LINES");
}

#[test]
#[ignore = "slow"]
fn every_command_keeps_secrets_and_the_files_of_the_user() {
    let inputs = inputs();
    for line in LINES {
        let folder = folder_with(&inputs);
        let (code, errors) = run(&folder, line, &inputs);
        assert_eq!(code, i32::from(line.starts_with("explore")), "{line}: {errors}");

        let mut written = contents(&folder);
        written.retain(|name, _| !inputs.contains_key(name) && !name.contains("wavetank-"));
        if let Some(named) = line.split(' ').find(|word| word.starts_with("named.")) {
            written.remove(named);
            let linked = folder_with(&inputs);
            std::os::unix::fs::symlink("dump.json", linked.0.join(named)).unwrap();
            assert_eq!(run(&linked, line, &inputs).0, 2, "{line}");
        }

        // One file that is refused must not hide that a later one would be replaced.
        let ending = |name: &String| name.rsplit('.').next().unwrap().to_owned();
        for kind in written.keys().map(ending).collect::<BTreeSet<_>>() {
            let foreign =
                written.keys().filter(|name| ending(name) == kind).map(|name| (name.clone(), b"mine\n".to_vec()));
            let all = inputs.clone().into_iter().chain(foreign).collect();
            run(&folder_with(&all), line, &all);
        }

        if !written.is_empty() {
            written.values_mut().for_each(|content| content.insert(0, b'!'));
            write(&folder, &written);
            run(&folder, line, &written);
        }
    }
}

/// A saved cluster with a Secret, a lesson and a script that show it, and their stored results.
fn inputs() -> Files {
    let room = json!({"cpu": "4", "memory": "8Gi", "pods": "110"});
    let status = json!({"capacity": room, "allocatable": room, "conditions": [{"type": "Ready", "status": "True"}]});
    let node =
        |name| json!({"apiVersion": "v1", "kind": "Node", "metadata": {"name": name, "uid": name}, "status": status});
    let secret = json!({"apiVersion": "v1", "kind": "Secret", "data": {"p": BASE64_STANDARD_NO_PAD.encode(VALUE)},
        "metadata": {"name": "db", "namespace": "default", "uid": "db"}});

    let folder = Folder::outside_of_repositories();
    folder.write(
        "dump.json",
        &json!({"apiVersion": "v1", "kind": "List", "items": [node("n0"), node("n1"), secret]}).to_string(),
    );
    folder.write("lab.md", "# Lab\n\n## Look\n\n```sh\ncat dump.json\nkubectl run web --image=nginx\nsleep 9\n```\n");
    folder.write(
        "saved.rhai",
        "cluster(#{ from: \"dump.json\" }); shell(\"cat dump.json; kubectl get secrets -o yaml\");\n\
         expect(setting(\"n\", 1) < 3, \"n is small\");",
    );
    folder.write("cache.yaml", include_str!("../applications/shop/deploy/cache.yaml"));
    book::live::BUILT.iter().for_each(|name| folder.write(&format!("browser/{name}"), ""));

    run(&folder, "run lab.md --format transcript,trace,svg", &Files::new());
    run(&folder, "sweep saved.rhai --seeds 1..2 --shard 1/1 --out part", &Files::new());
    contents(&folder)
}

/// Runs a command, after which `kept` must be unchanged and the value nowhere else. Returns its exit code and errors.
fn run(folder: &Folder, line: &str, kept: &Files) -> (i32, String) {
    let words = line.split(' ').map(|word| if word == "WAVETANK" { env!("CARGO_BIN_EXE_wavetank") } else { word });
    let outcome = folder.run_words(&Vec::from_iter(words));
    assert!(matches!(outcome.code, Some(0..=2)), "{line}: {}", outcome.stderr);
    assert!(!has_value(outcome.stdout.as_bytes()) && !has_value(outcome.stderr.as_bytes()), "{line} prints the value");

    let after = contents(folder);
    for (name, content) in kept {
        assert!(after.get(name) == Some(content), "{line} has changed {name}");
    }
    for (name, content) in
        after.iter().filter(|(name, _)| !folder.0.join(name).is_symlink() && !kept.contains_key(*name))
    {
        assert_eq!(has_value(content), name == "dump.json", "{line}: the value in {name}");
    }
    (outcome.code.unwrap(), outcome.stderr)
}

/// Also within any layers of base64.
fn has_value(content: &[u8]) -> bool {
    let words = content.split(|byte| !byte.is_ascii_alphanumeric() && !b"+/".contains(byte));
    let mut decoded =
        words.filter(|word| word.len() > VALUE.len()).filter_map(|word| BASE64_STANDARD_NO_PAD.decode(word).ok());
    String::from_utf8_lossy(content).contains(VALUE) || decoded.any(|inner| has_value(&inner))
}

fn contents(folder: &Folder) -> Files {
    folder.files().into_iter().map(|name| (name.clone(), folder.bytes(&name))).collect()
}

fn folder_with(files: &Files) -> Folder {
    let folder = Folder::outside_of_repositories();
    write(&folder, files);
    folder
}

fn write(folder: &Folder, files: &Files) {
    for (name, content) in files {
        let path = folder.0.join(name);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, content).unwrap();
    }
}
