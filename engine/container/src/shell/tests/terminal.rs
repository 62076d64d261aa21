//! Shells at a terminal.

use super::{container, output};
use crate::{Container, Environment, Flavor, Pid, Start};
use kernel::Instant;

fn terminal(flavor: Flavor, shell: &str) -> (Container, Pid) {
    let mut container = container(flavor);
    let env: Environment = [("PATH", "/usr/bin"), ("HOME", "/root")].into_iter().collect();
    let start = Start { argv: vec![shell.into()], env, stdin: true, terminal: true, ..Start::default() };
    let pid = container.start(start, Instant::START).expect("a shell");
    container.run(Instant::START);
    (container, pid)
}

fn typed(container: &mut Container, pid: Pid, text: &str) -> String {
    container.input(pid, text.as_bytes());
    container.run(Instant::START);
    output(container, pid)
}

#[test]
fn a_shell_prompts_and_runs_line_by_line() {
    let (mut container, pid) = terminal(Flavor::Busybox, "sh");
    assert_eq!(output(&mut container, pid), "/ # ");
    assert_eq!(typed(&mut container, pid, "echo hi\n"), "hi\n/ # ");
    assert_eq!(typed(&mut container, pid, "cd /tmp; x=1\n"), "/tmp # ");
    assert_eq!(typed(&mut container, pid, "for i in a b; do\n"), "> ");
    assert_eq!(typed(&mut container, pid, "echo $i$x\ndone\n"), "> a1\nb1\n/tmp # ");
    assert_eq!(typed(&mut container, pid, "echo a \\\n"), "> ");
    assert_eq!(typed(&mut container, pid, "b\n"), "a b\n/tmp # ");
    assert_eq!(typed(&mut container, pid, "nosuch\n"), "sh: nosuch: not found\n/tmp # ");
    assert_eq!(typed(&mut container, pid, "echo ${y?none}; echo no\n"), "sh: y: none\n/tmp # ");
    assert_eq!(typed(&mut container, pid, "fi\n"), "sh: syntax error: unexpected \"fi\"\n/tmp # ");
    assert_eq!(
        typed(&mut container, pid, "cd /nope\n"),
        "sh: cd: can't cd to /nope: No such file or directory\n/tmp # "
    );
    assert_eq!(typed(&mut container, pid, "\n"), "/tmp # ");
    typed(&mut container, pid, "exit 3\n");
    assert_eq!(container.exited(pid), Some(3));
}

#[test]
fn bash_shows_user_and_host() {
    let (mut container, pid) = terminal(Flavor::Gnu, "bash");
    assert_eq!(output(&mut container, pid), "root@web-0:/# ");
    assert_eq!(typed(&mut container, pid, "cd\n"), "root@web-0:~# ");
    assert_eq!(typed(&mut container, pid, "nosuch\n"), "bash: nosuch: command not found\nroot@web-0:~# ");
}

#[test]
fn control_c_ends_the_command_and_control_d_the_shell() {
    let (mut container, pid) = terminal(Flavor::Busybox, "sh");
    assert_eq!(typed(&mut container, pid, "sleep 100; echo no\n"), "/ # ");
    assert_eq!(typed(&mut container, pid, "\x03"), "\n/ # ");
    assert_eq!(typed(&mut container, pid, "cat\n"), "");
    assert_eq!(typed(&mut container, pid, "line\n"), "line\n");
    assert_eq!(typed(&mut container, pid, "\x03"), "\n/ # ");
    assert_eq!(typed(&mut container, pid, "cat\nx\n\x04"), "x\n/ # ");
    assert_eq!(typed(&mut container, pid, "echo wrr\x7f\x7fow\n"), "wow\n/ # ");
    assert_eq!(typed(&mut container, pid, "while :; do :; done\n"), "");
    assert_eq!(typed(&mut container, pid, "\x03"), "\n/ # ");
    typed(&mut container, pid, "\x04");
    assert_eq!(container.exited(pid), Some(130));
}

#[test]
fn control_z_makes_a_job_that_control_c_reaches_only_after_fg() {
    let (mut container, pid) = terminal(Flavor::Gnu, "bash");
    typed(&mut container, pid, "PS1=\ncat | cat\n");
    assert_eq!(typed(&mut container, pid, "\x1a"), "\n[1]+  Stopped                 cat | cat\n");
    assert_eq!(typed(&mut container, pid, "echo $?\n"), "148\n");

    typed(&mut container, pid, "\x03");
    assert_eq!(typed(&mut container, pid, "fg\nline\n"), "cat | cat\nline\n");
    typed(&mut container, pid, "\x03");
    assert_eq!(typed(&mut container, pid, "jobs; fg\n"), "bash: fg: current: no such job\n");
}

#[test]
fn a_job_is_listed_with_its_whole_command() {
    for command in [
        "sleep '100' > /dev/null 2>&1",
        "sleep 100 | cat -n > log",
        "true && sleep 100 < /dev/null",
        "( sleep 100 & wait )",
        "{ sleep 100 & wait; } > log",
        "cat <(sleep 100 & wait)",
        "cat < <(sleep 100 & wait)",
    ] {
        let (mut container, pid) = terminal(Flavor::Gnu, "bash");
        typed(&mut container, pid, &format!("PS1=\n{command} & true\n"));
        assert_eq!(typed(&mut container, pid, "jobs\n"), format!("[1]+  Running                 {command} &\n"));
    }
}

#[test]
fn bash_repeats_earlier_lines_and_words() {
    let (mut container, pid) = terminal(Flavor::Gnu, "bash");
    typed(&mut container, pid, "PS1=\necho a 'b c'\n");
    for (line, shown) in [
        ("!! | cat", "echo a 'b c' | cat\na b c\n"),
        ("!-2", "echo a 'b c'\na b c\n"),
        ("echo !$/d", "echo 'b c'/d\nb c/d\n"),
        ("! echo '!!' \\!! done!! # !!", "!! !! done!!\n"),
        ("!none", "bash: !none: event not found\n"),
    ] {
        assert_eq!(typed(&mut container, pid, &format!("{line}\n")), shown);
    }
}
