//! Scripts with what the real shells print for them, and what only this one can do: stop anywhere.
//!
//! In the files, a script follows `$` (further lines `>`), then its output, then `=> n` for an exit code other than 0.

mod signals;
mod terminal;
mod turns;

use std::sync::Arc;

use crate::files::{Files, Node, Tree};
use crate::{Container, Environment, Flavor, Pid, Setup, Start};
use kernel::Instant;

const TOOLS: &str = "awk basename cat chmod cp cut date dirname echo env expr false find grep head id kill ln ls mkdir mv \
    nohup od paste printenv printf ps readlink rm rmdir sed seq sh sleep sort stat tail tee test timeout touch tr true uname uniq wc xargs yes [";

/// A container whose process 1 does nothing.
pub(super) fn container(flavor: Flavor) -> Container {
    let mut container = empty(flavor);
    start(&mut container, &["sleep", "infinity"]);
    container
}

fn container_without_init() -> Container {
    empty(Flavor::Busybox)
}

fn empty(flavor: Flavor) -> Container {
    let mut image = Tree::default();
    TOOLS
        .split_whitespace()
        .for_each(|tool| image.put(&format!("/usr/bin/{tool}"), Node::binary("busybox", 1_000_000)));
    if flavor == Flavor::Gnu {
        image.put("/usr/bin/bash", Node::binary("bash", 1_000_000));
        image.put("/usr/bin/dash", Node::binary("dash", 1_000_000));
        image.put("/usr/bin/sh", Node::link("dash"));
    }
    image.put("/bin", Node::link("usr/bin"));
    image.put("/root", Node::directory());
    image.put("/etc/passwd", Node::file("root:x:0:0:root:/root:/bin/sh\nweb:x:101:101::/var/www:/bin/sh\n", 0o644));
    let setup = Setup { hostname: "web-0".into(), flavor, epoch: 1_700_000_000_000_000_000, seed: 1 };
    Container::new(setup, Files::new(Arc::new(image)))
}

pub(super) fn start(container: &mut Container, argv: &[&str]) -> Pid {
    let argv = argv.iter().map(|word| (*word).to_owned()).collect();
    let env: Environment = [("PATH", "/usr/bin"), ("HOME", "/root")].into_iter().collect();
    container.start(Start { argv, env, cwd: "/tmp".into(), ..Start::default() }, Instant::START).expect("a program")
}

/// Most times that a container is run until its program has ended.
const MAX_TURNS: u32 = 100_000;

/// Lets time pass until a program has ended; its output and exit code.
pub(super) fn finish(container: &mut Container, pid: Pid) -> (String, i32) {
    let mut now = Instant::START;
    for _ in 0..MAX_TURNS {
        container.run(now);
        if let Some(code) = container.exited(pid) {
            return (output(container, pid), code);
        }
        now = container.wake_at().expect("the program waits for something").max(now);
    }
    panic!("the program does not end; so far it has printed {:?}", output(container, pid));
}

pub(super) fn output(container: &mut Container, pid: Pid) -> String {
    container.take_output(pid).into_iter().map(|it| String::from_utf8_lossy(&it.data).into_owned()).collect()
}

fn run(shell: &str, script: &str) -> (String, i32) {
    let mut container = container(if shell == "sh" { Flavor::Busybox } else { Flavor::Gnu });
    let pid = start(&mut container, &[shell, "-c", script]);
    finish(&mut container, pid)
}

fn check(shell: &str, cases: &str) {
    let mut wrong = String::new();
    for case in format!("\n{cases}").split("\n$ ").skip(1) {
        let script: Vec<&str> = case
            .split('\n')
            .enumerate()
            .map_while(|(n, line)| match n {
                0 => Some(line),
                _ => line.strip_prefix("> ").or(line.strip_prefix('>')),
            })
            .collect();
        let expected = case.splitn(script.len() + 1, '\n').nth(script.len()).unwrap_or("").trim_end_matches('\n');
        let (output, code) = run(shell, &script.join("\n"));
        let code = if code == 0 { String::new() } else { format!("=> {code}") };
        let actual = format!("{output}{code}");
        if actual.trim_end_matches('\n') != expected {
            wrong.push_str(&format!("$ {}\n{actual}\n  instead of\n{expected}\n\n", script.join("\n> ")));
        }
    }
    assert!(wrong.is_empty(), "{shell}:\n{wrong}");
}

#[test]
fn scripts_do_what_ash_does() {
    check("sh", include_str!("ash.txt"));
    check("sh", include_str!("ash_commands.txt"));
    check("sh", include_str!("ash_words.txt"));
    check("sh", include_str!("scripts.txt"));
}

#[test]
fn scripts_do_what_bash_does() {
    check("bash", include_str!("bash.txt"));
}

#[test]
fn scripts_do_what_dash_does() {
    check("dash", include_str!("dash.txt"));
}
