//! Which parts of a command's outputs are left out of the comparison, and why.

use std::collections::BTreeSet;
use std::sync::LazyLock;

use regex::Captures;

use super::facts::Facts;
use super::recording::Sequence;
use super::rules::{is_left_out, reword};
use super::text::{Rewrites, pattern, sort_lines, sort_runs};

/// Where kubectl v1.34.3, which recorded the sequences with a topic, prints something else than v1.36.2.
static OLDER_KUBECTL: LazyLock<Rewrites> = LazyLock::new(|| {
    Rewrites::new(&[
        // scale.go now returns the server's error.
        (r"^error: no objects passed to scale (\S+ \S+ not found)", "Error from server (NotFound): $1"),
        // This format is offered from v1.35 on.
        ("jsonpath-file,kyaml,", "jsonpath-file,"),
        // drain/filters.go no longer repeats itself.
        ("cannot delete cannot delete", "cannot delete"),
        // wait.go now takes a list of conditions.
        (r#"unrecognized condition: """#, "unrecognized condition: []"),
        // label.go now counts the labels that have changed.
        (r#"(label "\S+" not found\.\n\S+) labeled"#, "$1 not labeled"),
        // The API server's cel/validation.go no longer shows the type in place of an object.
        (r#"Invalid value: "(object|array)": "#, "Invalid value: "),
        // describe.go prints these in only one of the two versions.
        (r"(?m)^(Image pull secrets: .*) \(not found\)", "$1"),
        (r"(?m)^ *(Kube-Proxy Version:|Time Zone: +<unset>|Mountable secrets:|Tokens: ).*\n", ""),
    ])
});

/// The stand-ins for kubelets report no host address, no images, no containers and no sandbox.
static STAND_INS: LazyLock<Rewrites> = LazyLock::new(|| {
    Rewrites::new(&[
        (r"(?m)^(Node: +\S+/)\S*", "$1"),
        (r#"(?m)^  images:\n(  [- ] .*\n)+|^ {8}"images": \[\n( {9}.*\n)+.*\n"#, ""),
        (r"(?m)^ *(Container ID|Image ID|Start Time|Started|Finished|PodReadyToStartContainers)\b.*\n", ""),
    ])
});

const WEB_IS_MISSING: &str = "Error from server (NotFound): deployments.apps \"web\" not found";

/// The facts `command code`, `command stdout` and `command stderr` as plain text, as far as they are judged.
pub fn judge_answer(facts: &Facts, command: &str, sequence: &Sequence) -> Facts {
    if !facts.contains_key("command code") {
        return Facts::new();
    }
    let keys = ["command code", "command stdout", "command stderr"];
    let [mut code, mut stdout, mut stderr] = keys.map(|key| serde_json::from_str::<String>(&facts[key][0]).unwrap());

    if sequence.topic.is_none() {
        stdout = keep_words(&stdout);
    } else {
        // v1.34.3 refuses KYAML. So the command must answer as with another format, but no recording has its output.
        if command == "get deploy web -o kyaml" {
            stdout.clear();
            if stderr.contains("output format \"kyaml") {
                let exists = facts.contains_key("Deployment/web exists");
                code = if exists { "0" } else { "1" }.to_string();
                stderr = if exists { "" } else { WEB_IS_MISSING }.to_string();
            }
        }
        stdout = keep_layout(&bridge_versions(command, &stdout));
        stderr = sort_drain_errors(&OLDER_KUBECTL.apply(&bridge_versions(command, &stderr)));
    }
    keys.into_iter().zip([code, stdout, stderr]).map(|(key, text)| (key.to_string(), vec![reword(&text)])).collect()
}

/// Leaves out what two verbs of kubectl v1.34.3 print otherwise than those of v1.36.2.
fn bridge_versions(command: &str, text: &str) -> String {
    // apply.go now patches the live object locally.
    if pattern!(r"(^|kubectl )apply [^|]*--dry-run=client").is_match(command) {
        let warning = pattern!(r"Warning: resource \S+ is missing the kubectl.kubernetes.io/last-applied.*\n");
        let text = warning.replace_all(text, "");
        if pattern!(r#"\buid"?:"#).is_match(&text) {
            return "an object that exists".to_string();
        }
        return text.replace(" unchanged (dry", " configured (dry");
    }
    // label.go now counts the labels that have changed, also when it removes a missing one in a dry run.
    if pattern!(r"^label .*\w- .*--dry-run=client").is_match(command) {
        return text.replace(" not labeled", " labeled");
    }
    // scale.go now prints the new number.
    if pattern!("^scale .* -o ").is_match(command) {
        return pattern!(r#"(?m)^(  replicas|        "replicas"): \d+"#).replace_all(text, "$1: N").into_owned();
    }
    text.to_string()
}

/// The output of a sequence about workloads. Generated names decide its widths and the order of its rows, and the
/// Events of `describe` are facts of their own.
fn keep_words(text: &str) -> String {
    let text = text.split("\nEvents:").next().unwrap();
    let text = pattern!(r"\b(\d+[hms])+\b").replace_all(text, |found: &Captures| {
        let is_cpu = found[0].ends_with("00m") || found[0].ends_with("50m");
        if is_cpu { &found[0] } else { "AGE" }.to_string()
    });
    let mut lines = Vec::new();
    for line in text.lines().filter(|it| !it.starts_with("Start Time:")) {
        lines.push(Vec::from_iter(line.split_whitespace()).join(" "));
    }
    if pattern!(r"\*|-H\d").is_match(&text) {
        lines.sort();
    }
    lines.join("\n")
}

/// The output of a sequence with a topic. Widths count unless a masked value decides them, and the order of lines
/// counts unless generated names decide it.
fn keep_layout(text: &str) -> String {
    let text = pattern!(r"(?m)^Events:(.*\n(?:  .*\n)*)").replace_all(text, |it: &Captures| list_events(&it[1]));
    // The stand-ins have their own order of a pod's conditions, and a condition that they lack decides the width.
    let text = pattern!(r"(?m)^Conditions:\n  Type +Status\n(  .*\n)+")
        .replace_all(&text, |table: &Captures| sort_lines(&pattern!(r"(\S) +").replace_all(&table[0], "$1 ")));
    let text = pattern!(r"(?m)^NAME +SECRETS   AGE.*\n(.+\n)*")
        .replace_all(&text, |table: &Captures| remove_secrets_column(&table[0]));
    let mut text = OLDER_KUBECTL.apply(&STAND_INS.apply(&text));
    if pattern!(r#"(?m)^[ +-]*"?kind"?: "?Pod"?,?$"#).is_match(&text) {
        text = remove_statuses(&text);
    }
    text = mask_ages(&text);

    let masked_cell =
        pattern!(r"(?m)KERNEL-VERSION|\bIP(:\d+)?(,\S+)?  |-H[\d?]\S*  |^\S*\S.*\S  +AGE   +\S.*\n.*  AGE  ");
    if masked_cell.is_match(&text) {
        text = pattern!(r"(\S)  +").replace_all(&text, "$1  ").into_owned();
    }
    sort_runs(&text, pattern!(r"-\*|-H[\d?]|^evicting pod|^pod/\S+ (evicted|deleted)"))
}

/// The Events of `describe` are judged like the Events themselves: without ages, counts, order and those left out.
fn list_events(table: &str) -> String {
    let mut events = BTreeSet::new();
    for row in table.lines().skip(3) {
        let cells: Vec<&str> = pattern!("  +").splitn(row.trim(), 5).collect();
        if let [level, reason, _age, source, message] = cells[..] {
            let event = format!("{source} {level} {reason}: {message}");
            if !is_left_out(&format!("Event Node/- {event}")) {
                events.insert(format!("  {}\n", reword(&event)));
            }
        }
    }
    format!("Events:\n{}", String::from_iter(events))
}

/// v1.36.2 no longer prints this column of ServiceAccounts.
fn remove_secrets_column(table: &str) -> String {
    let heading = "SECRETS   ";
    let start = table.find(heading).unwrap();
    let mut text = String::new();
    for line in table.split_inclusive('\n') {
        text.extend(line.chars().take(start).chain(line.chars().skip(start + heading.len())));
    }
    text
}

/// A pod's status is that of a stand-in. In a diff, its length also decides the line numbers.
fn remove_statuses(text: &str) -> String {
    let mut kept = String::new();
    let mut lines = text.split_inclusive('\n').peekable();
    while let Some(line) = lines.next() {
        if let Some(found) = pattern!(r#"^([ +-]*)"?status"?:( \{)?\n"#).captures(line) {
            let indentation = format!("{} ", &found[1]);
            if lines.peek().is_some_and(|it| it.starts_with(&indentation)) {
                while lines.next_if(|it| it.starts_with(&indentation)).is_some() {}
                kept += &format!("{}status: …\n", &found[1]);
                continue;
            }
        }
        kept += if line.starts_with("@@ ") { "@@\n" } else { line };
    }
    kept
}

/// An age is a word of its own. From `50m` on, such a word is an amount of CPU.
fn mask_ages(text: &str) -> String {
    let age = pattern!(r"^(?:\d+m\d+s|\d+s|[1-4]?[1-9]m|[1-4]0m)($|[=.])");
    pattern!(r"[\w=./-]+").replace_all(text, |word: &Captures| age.replace(&word[0], "AGE$1").into_owned()).into_owned()
}

/// `drain` evicts all pods at once, so their order is chance. Its reasons to refuse come in the order of a Go map.
fn sort_drain_errors(text: &str) -> String {
    let text = pattern!(r"\[cannot delete (.*)\]").replace_all(text, |found: &Captures| {
        let mut reasons: Vec<&str> = found[1].split(", cannot delete ").collect();
        reasons.sort();
        format!("[cannot delete {}]", reasons.join(", cannot delete "))
    });
    let text = sort_runs(&text, pattern!("^cannot delete "));
    if text.contains("when evicting") { sort_lines(&text) } else { text }
}
