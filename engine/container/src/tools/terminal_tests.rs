//! Programs at a terminal: `watch`, `history`.

use crate::files::{Files, Node};
use crate::{Container, Environment, Flavor, Pid, Setup, Start};
use container_data::images::Base;
use kernel::Duration;

fn terminal() -> (Container, Pid) {
    let setup = Setup { hostname: "desk".into(), flavor: Flavor::Gnu, epoch: 1_792_000_000_000_000_000, seed: 1 };
    let mut container = Container::new(setup, Files::new(Base::Debian.tree()));
    container.files_mut().root_mut().put("/usr/bin/watch", Node::binary("watch", 1));
    let now = container.now;
    let idle = Start { argv: vec!["sleep".into(), "infinity".into()], ..Start::default() };
    container.start(idle, now).expect("a program");
    let env: Environment = [("PATH", "/usr/bin"), ("PS1", "$ ")].into_iter().collect();
    let start = Start { argv: vec!["bash".into()], env, stdin: true, terminal: true, ..Start::default() };
    let pid = container.start(start, now).expect("a shell");
    (container, pid)
}

/// Types, lets time pass, and returns what is on the screen since the last time.
fn typed(container: &mut Container, pid: Pid, text: &str, seconds: u64) -> String {
    container.input(pid, text.as_bytes());
    let until = container.now + Duration::from_secs(seconds);
    loop {
        let now = container.now;
        container.run(now);
        match container.wake_at().filter(|at| *at <= until) {
            Some(at) => container.run(at),
            None => break,
        };
    }
    container.run(until);
    container.take_output(pid).into_iter().map(|it| String::from_utf8_lossy(&it.data).into_owned()).collect()
}

#[test]
fn a_round_of_watch_replaces_the_one_before_until_control_c() {
    let (mut container, pid) = terminal();
    let screen = typed(&mut container, pid, "watch -td -n 2 date +%S\n", 3);
    assert_eq!(screen, "$ \x1b[H\x1b[J40\n\x1b[H\x1b[J4\x1b[7m2\x1b[27m\n");
    assert_eq!(typed(&mut container, pid, "\x03", 10), "\n$ ");
}

#[test]
fn a_shell_remembers_what_was_typed() {
    let (mut container, pid) = terminal();
    typed(&mut container, pid, "echo one\n\nfor i in 1; do\necho $i; done\n", 0);
    let shown = typed(&mut container, pid, "history\n", 0);
    assert_eq!(shown, "    1  echo one\n    2  for i in 1; do\necho $i; done\n    3  history\n$ ");
    assert_eq!(typed(&mut container, pid, "history 1\n", 0), "    4  history 1\n$ ");
}
