//! Compares the tools with recorded answers of busybox 1.35 and of the GNU tools.
//!
//! In the files a command follows `$`, and its output follows that. `%` stands for a missing end of line, `!` is
//! before lines of standard error, and `?` before an exit code other than 0. `record.sh` writes them, except
//! `own.txt`: that has what only these tools print.

use super::COMPUTER;
use crate::files::{Files, Node};
use crate::{Container, Environment, Flavor, Output, Pid, Setup, Start};
use container_data::images::Base;

/// 2026-10-14, after the times of all files
const EPOCH: i64 = 1_792_000_000;

/// Most times that a container is run until a command has ended.
const MAX_TURNS: u32 = 10_000;

/// `more`: with the programs of a person's computer.
fn container(flavor: Flavor, more: bool) -> Container {
    let base = if flavor == Flavor::Gnu { Base::Debian } else { Base::Busybox };
    let setup = Setup { hostname: "web-0".into(), flavor, epoch: EPOCH * 1_000_000_000, seed: 1 };
    let mut container = Container::new(setup, Files::new(base.tree()));
    container.files_mut().make_directory("/data", 0o755).expect("a folder");
    for name in COMPUTER.iter().filter(|_| more) {
        container.files_mut().root_mut().put(&format!("/usr/bin/{name}"), Node::binary(name, 1 << 20));
    }
    start(&mut container, &["sleep", "infinity"]);
    for line in include_str!("setup.sh").lines() {
        assert_eq!(run(&mut container, line), "", "{line}");
    }
    container
}

fn start(container: &mut Container, argv: &[&str]) -> Pid {
    let argv = argv.iter().map(|word| (*word).to_owned()).collect();
    let variables = [("PATH", "/usr/bin:/bin"), ("LC_ALL", "C"), ("TZ", "UTC"), ("HOME", "/root")];
    let env: Environment = variables.into_iter().collect();
    let now = container.now;
    container.start(Start { argv, env, cwd: "/data".into(), ..Start::default() }, now).expect("a program")
}

/// The answer of a command in the form of the files.
fn run(container: &mut Container, command: &str) -> String {
    let shell = if container.setup.flavor == Flavor::Gnu { "bash" } else { "sh" };
    let pid = start(container, &[shell, "-c", command]);
    for _ in 0..MAX_TURNS {
        if container.exited(pid).is_some() {
            break;
        }
        let now = container.wake_at().unwrap_or(container.now);
        container.run(now);
    }
    let (errors, output): (Vec<_>, Vec<_>) = container.take_output(pid).into_iter().partition(|it| it.errors);
    let text = |parts: Vec<Output>| {
        String::from_utf8_lossy(&parts.into_iter().flat_map(|it| it.data).collect::<Vec<_>>()).into_owned()
    };
    let mut answer = text(output);
    if !answer.is_empty() && !answer.ends_with('\n') {
        answer.push_str("%\n");
    }
    text(errors).lines().for_each(|line| answer.push_str(&format!("! {line}\n")));
    match container.exited(pid) {
        Some(0) => {}
        Some(code) => answer.push_str(&format!("? {code}\n")),
        None => answer.push_str("? does not end\n"),
    }
    answer
}

fn check(flavor: Flavor, more: bool, files: &[&str]) {
    let mut wrong = String::new();
    for cases in files {
        let mut container = container(flavor, more);
        for case in format!("\n{cases}").split("\n$ ").skip(1) {
            let (command, expected) = case.split_once('\n').unwrap_or((case, ""));
            let answer = run(&mut container, command);
            if answer.trim_end_matches('\n') != expected.trim_end_matches('\n') {
                wrong.push_str(&format!("$ {command}\n{answer}  instead of\n{expected}\n\n"));
            }
        }
    }
    assert!(wrong.is_empty(), "{wrong}");
}

#[test]
fn tools_answer_as_those_of_gnu() {
    let files = [
        include_str!("gnu/text.txt"),
        include_str!("gnu/patterns.txt"),
        include_str!("gnu/files.txt"),
        include_str!("gnu/programs.txt"),
    ];
    check(Flavor::Gnu, false, &files);
}

#[test]
fn tools_answer_as_those_of_busybox() {
    let files = [
        include_str!("busybox/text.txt"),
        include_str!("busybox/patterns.txt"),
        include_str!("busybox/files.txt"),
        include_str!("busybox/programs.txt"),
    ];
    check(Flavor::Busybox, false, &files);
}

#[test]
fn tools_answer_as_those_of_a_computer() {
    let files = [
        include_str!("machine/text.txt"),
        include_str!("machine/files.txt"),
        include_str!("machine/openssl.txt"),
        include_str!("machine/jq.txt"),
        include_str!("machine/yq.txt"),
        include_str!("own.txt"),
    ];
    check(Flavor::Gnu, true, &files);
}
