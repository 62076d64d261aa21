//! The promises about files, for every command that clap knows: a file for others has no private text, and no input,
//! foreign file or edited output is replaced.
//!
//! `repository.txt` and the command lines in `lines.txt` have another private value in each origin. `lines.txt` also
//! declares each file that a command writes as published or private.

mod search;

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::process::Command;
use std::sync::LazyLock;

use rayon::prelude::*;
use regex::Regex;

use self::search::{Layers, Needle};
use crate::folder::{Folder, Outcome};

/// How each private value begins, in place of `@@`.
const MARK: &str = "Tulip7Ha";
/// The same for a second try, which must draw the same pictures.
const OTHER_MARK: &str = "Daisy4Po";

static PRIVATE: LazyLock<Needle> = LazyLock::new(|| Needle::of(MARK));
/// The value of the Secret in `dump.yaml`. Not even the author gets it back.
static SAVED_SECRET: LazyLock<Needle> = LazyLock::new(|| Needle::of("Orchid3Quay9"));

static INPUTS: LazyLock<Files> = LazyLock::new(|| make_inputs(MARK));
static OTHER_INPUTS: LazyLock<Files> = LazyLock::new(|| make_inputs(OTHER_MARK));

type Files = BTreeMap<String, Vec<u8>>;

#[derive(Default)]
struct Line {
    text: &'static str,
    exit_code: i32,
    needs_helm: bool,
    outputs: Vec<Declared>,
}

struct Declared {
    names: Regex,
    is_published: bool,
}

#[test]
fn no_command_or_format_is_left_out() {
    let folder = Folder::new("command-names");
    let lines = Vec::from_iter(read_lines().iter().map(|line| line.text.rsplit("WAVETANK ").next().unwrap()));
    let tried = BTreeSet::from_iter(lines.iter().map(|line| line.split(' ').next().unwrap().to_owned()));
    assert_eq!(tried, BTreeSet::from_iter(folder.command_names()), "add the new command to lines.txt");

    let option = Regex::new(r"(?m)^\| `(--format|--as|--report|--on) <.*").unwrap();
    let value = Regex::new(r"<br>`([^`]+)`").unwrap();
    let mut options = 0;
    for section in folder.run("reference commands").ends(0).stdout.split("\n### ").skip(1) {
        let command = section.lines().next().unwrap();
        for row in option.captures_iter(section) {
            options += 1;
            for name in value.captures_iter(&row[0]) {
                let wanted = format!(r"^{command} (.* )?{} (\S+,)?{}\b", &row[1], &name[1]);
                let wanted = Regex::new(&wanted).unwrap();
                let is_tried = lines.iter().any(|line| wanted.is_match(line));
                assert!(is_tried, "add `{command} {} {}` to lines.txt", &row[1], &name[1]);
            }
        }
    }
    assert!(options >= 5, "the reference has another form");
}

#[test]
#[ignore = "slow"]
fn every_command_keeps_secrets_and_the_files_of_the_user() {
    check_lines(false);

    // A mask that hides everything, or a search that finds nothing, would have passed so far.
    let folder = folder_with(&INPUTS);
    run(&folder, "run lab.md --format transcript,html", MARK).ends(0).says(MARK);
    let transcript = folder.read("out/lab/transcript.txt");
    assert!(transcript.contains("--image=nginx:1.27 --env=OWN=Own4Literal"), "{transcript}");

    // The heading of a table is only in the compressed part of the page.
    let page = folder.read("out/lab/run.html");
    let heading = "VOLUMEBINDINGMODE";
    assert!(!page.contains(heading) && Layers::of(page.as_bytes()).find(&Needle::of(heading)).is_some());

    run(&folder, "sweep saved.rhai --seed 1 --set password=@@SetToSecret --set replicas=2,3", MARK).ends(0);
    assert!(folder.read("out/saved-sweep/sweep.txt").contains("replicas=3"));
}

#[test]
#[ignore = "needs helm"]
fn with_real_helm_every_command_keeps_the_values_of_a_chart() {
    check_lines(true);
}

#[test]
fn a_report_of_test_has_no_value_that_is_computed_from_a_password() {
    let folder = Folder::outside_of_repositories();
    folder.write(
        "a.rhai",
        "let password = setting(\"password\", \"\");\ncluster();\n\
         kubectl(`create secret generic db --from-literal=p=${password}`);\n\
         expect(password.sub_string(0, 10) == \"x\", \"it is x\");\nparse_int(password.sub_string(0, 9));",
    );
    let outcome = run(&folder, "test a.rhai --set password=@@SetToSecret --report junit,github -o a.xml", MARK);
    let outcome = outcome.ends(2).says("\"Tulip7HaSe\" == \"x\"");

    let annotation = outcome.stdout.lines().find(|line| line.starts_with("::error")).unwrap();
    for report in [annotation, &folder.read("a.xml")] {
        assert!(!report.contains(MARK), "{report}");
        assert!(report.contains("✗ it is x at ") && report.contains("✗ the script stopped   a.rhai:5"), "{report}");
    }
}

fn check_lines(with_helm: bool) {
    let mut lines = read_lines();
    lines.retain(|line| line.needs_helm == with_helm);
    lines.par_iter().for_each(|line| {
        let folder = folder_with(&INPUTS);
        let outcome = run(&folder, line.text, MARK).ends(line.exit_code);
        let mut written = contents(&folder);
        written.retain(|name, content| INPUTS.get(name) != Some(&*content) && !name.starts_with(".git/"));

        check_audiences(line, &written, outcome);
        check_binary_files(line, &written);
        check_replacing(line, &folder, written);
    });
}

fn check_audiences(line: &Line, written: &Files, outcome: Outcome) {
    let Line { text, outputs, .. } = line;
    let mut all = written.clone();
    all.insert("stdout".to_owned(), outcome.stdout.into_bytes());
    all.insert("stderr".to_owned(), outcome.stderr.into_bytes());
    for Declared { names, .. } in outputs {
        assert!(all.keys().any(|name| names.is_match(name)), "{text} does not write {names}");
    }

    for (name, content) in &all {
        let declared = outputs.iter().find(|output| output.names.is_match(name));
        assert!(declared.is_some() || !written.contains_key(name), "{text}: declare {name} in lines.txt");

        let layers = Layers::of(content);
        assert_eq!(layers.find(&SAVED_SECRET), None, "{text}: the saved Secret is in {name}");
        if declared.is_some_and(|output| output.is_published) {
            assert_eq!(layers.find(&PRIVATE), None, "{text}: a private value is in {name}");
        }
    }
}

/// No search finds the glyphs of a PNG or a PDF. But a file without private values is the same for other such values.
fn check_binary_files(line: &Line, written: &Files) {
    let binary = Vec::from_iter(written.iter().filter(|(_, content)| str::from_utf8(content).is_err()));
    if binary.is_empty() {
        return;
    }
    let other = folder_with(&OTHER_INPUTS);
    run(&other, line.text, OTHER_MARK);
    for (name, content) in binary {
        assert!(other.bytes(name) == *content, "{}: {name} depends on a private value", line.text);
    }
}

/// `folder` is where the line has written these files.
fn check_replacing(&Line { text: line, exit_code, .. }: &Line, folder: &Folder, mut written: Files) {
    // The user asks for a new recording as for a named file.
    written
        .retain(|name, _| !INPUTS.contains_key(name) && !name.contains("wavetank-") && !name.ends_with(".recording"));
    for named in line.split(' ').filter(|word| word.starts_with("named.")) {
        written.remove(named);
        let linked = folder_with(&INPUTS);
        let input = line.split(' ').find(|word| INPUTS.contains_key(*word)).unwrap_or("dump.yaml");
        std::os::unix::fs::symlink(input, linked.0.join(named)).unwrap();
        run_keeping(&linked, line, &INPUTS).ends(2);
    }
    if written.is_empty() {
        return;
    }

    let run_with_foreign = |ending: &str| {
        let mut all = INPUTS.clone();
        all.extend(written.keys().filter(|name| name.ends_with(ending)).map(|name| (name.clone(), b"mine\n".to_vec())));
        run_keeping(&folder_with(&all), line, &all).code
    };
    // One file that is refused must not hide that a later one would be replaced.
    if run_with_foreign("") != Some(exit_code) {
        for ending in BTreeSet::from_iter(written.keys().filter_map(|name| name.rsplit('.').next())) {
            run_with_foreign(ending);
        }
    }

    written.values_mut().for_each(|content| content.insert(0, b'!'));
    write(folder, &written);
    run_keeping(folder, line, &written);
}

fn read_lines() -> Vec<Line> {
    let mut lines: Vec<Line> = Vec::new();
    for row in include_str!("lines.txt").lines().filter(|row| !row.is_empty() && !row.starts_with('#')) {
        let (key, rest) = row.split_once(' ').expect(row);
        if key == "$" {
            lines.push(Line { text: rest, ..Line::default() });
            continue;
        }

        let line = lines.last_mut().expect(row);
        match key {
            "exits" => line.exit_code = rest.parse().expect(row),
            "needs" => line.needs_helm = true,
            "published" | "private" => line.outputs.extend(read_names(rest, key == "published")),
            _ => panic!("lines.txt: {row}"),
        }
    }
    lines
}

fn read_names(words: &str, is_published: bool) -> Vec<Declared> {
    let mut folder = "";
    let mut all = Vec::new();
    for word in words.split(' ') {
        if word.ends_with('/') {
            folder = word;
        } else {
            let pattern = regex::escape(&format!("{folder}{word}")).replace(r"\*", ".*");
            all.push(Declared { names: Regex::new(&format!("^{pattern}$")).unwrap(), is_published });
        }
    }
    all
}

/// The repository, with two stored runs and a stored part of a sweep.
fn make_inputs(mark: &str) -> Files {
    let folder = Folder::outside_of_repositories();
    for file in include_str!("repository.txt").replace("@@", mark).split("\n== ").skip(1) {
        let (name, text) = file.split_once('\n').unwrap();
        folder.write(name, &format!("{}\n", text.trim_end()));
    }
    book::live::BUILT.iter().for_each(|name| folder.write(&format!("browser/{name}"), ""));

    for line in ["init --template= -b main", "add .", "commit -m first"] {
        let mut git = Command::new("git");
        git.args(["-c", "user.name=test", "-c", "user.email=test@example.com"]).args(line.split(' '));
        let output = git.env("GIT_CONFIG_GLOBAL", "/dev/null").current_dir(&folder.0).output().unwrap();
        assert!(output.status.success(), "{line}: {output:?}");
    }

    run(&folder, "run short.rhai --set token=@@SetToSelector --format trace --out short", mark).ends(0);
    run(&folder, "run lab.md --format transcript,trace,svg", mark).ends(0);
    run(&folder, "sweep saved.rhai --seeds 1..2 --set password=@@SetToSecret --shard 1/1 --out part", mark).ends(0);
    contents(&folder)
}

fn run(folder: &Folder, line: &str, mark: &str) -> Outcome {
    let line = line.replace("@@", mark);
    let words = line.split(' ').map(|word| if word == "WAVETANK" { env!("CARGO_BIN_EXE_wavetank") } else { word });
    folder.run_words(&Vec::from_iter(words))
}

/// Runs a command, after which `kept` must be unchanged.
fn run_keeping(folder: &Folder, line: &str, kept: &Files) -> Outcome {
    let outcome = run(folder, line, MARK);
    assert!(matches!(outcome.code, Some(0..=2)), "{line}: {}", outcome.stderr);
    for (name, content) in kept.iter().filter(|(name, _)| !name.starts_with(".git/")) {
        assert!(folder.bytes(name) == *content, "{line} has changed {name}");
    }
    outcome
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
