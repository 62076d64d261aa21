//! Commands that failed unexpectedly.
//!
//! A failure is expected if the script checks the result (see `effects::results`), or if the script has broken
//! something and the error is one of an unhealthy server. An unknown flag or a wrong name is an error even then.

use simulation::commands::{self, Command};
use simulation::session::{Exit, Nanos};

use crate::errors::Place;

/// The exit code of a program that was stopped with Ctrl-C.
pub(crate) const INTERRUPTED: i32 = 130;

/// A command whose failure the script does not handle.
#[derive(Clone, Debug, PartialEq, Eq, serde::Serialize)]
pub struct FailedCommand {
    /// The command as it is typed, without its standard input: `kubectl get pods -n typo`.
    pub command: String,
    /// Its exit code.
    pub code: i32,
    /// The first line of its error message; empty if it has printed none.
    pub message: String,
    /// Where the script runs it.
    pub place: Place,
    /// Virtual time at its end. [ns]
    pub at: Nanos,
    /// How often it has failed like this.
    pub times: u64,
}

impl FailedCommand {
    /// `kubectl get pod db: exit code 1: Error from server (NotFound): …`
    pub(crate) fn describe(&self) -> String {
        let FailedCommand { command, code, message, times, .. } = self;
        let often = if *times > 1 { format!(", {times} times") } else { String::new() };
        let message = if message.is_empty() { String::new() } else { format!(": {message}") };
        let command = command.split_once('\n').map_or_else(|| command.clone(), |(first, _)| format!("{first} …"));
        format!("{command}: exit code {code}{often}{message}")
    }
}

/// Whether a command line failed. The exit codes of some commands, such as `diff`, are results.
pub(crate) fn failed(line: &str, exit: &Exit) -> bool {
    // `exit` passes on the code of the command before it.
    if !is_error(exit) || line.trim() == "exit" {
        return false;
    }
    // The code is that of the last command, or of the first if that has ended a list with `&&`.
    let commands = commands::describe_all(line);
    let is_last_answer = commands.last().is_some_and(|last| answers(last, exit));
    let is_first_answer = exit.stderr.is_empty() && commands.first().is_some_and(|first| answers(first, exit));
    !is_last_answer && !is_first_answer
}

/// Whether the line ends in a `grep` that has found no line, which POSIX tells from an error by the exit code 1. For a
/// script that reads the output, that is an answer.
pub(crate) fn has_matched_nothing(line: &str, exit: &Exit) -> bool {
    exit.code == 1
        && exit.stderr.is_empty()
        && commands::describe_all(line).last().is_some_and(|it| it.program == "grep")
}

/// Whether the exit code means neither success nor Ctrl-C.
pub(crate) fn is_error(exit: &Exit) -> bool {
    exit.code != 0 && exit.code != INTERRUPTED
}

/// Whether the exit code means "they differ" or "no".
pub(crate) fn answers(command: &Command, exit: &Exit) -> bool {
    // Such as `git diff`.
    let is_other_diff = command.verb.is_empty() && command.operands.first().is_some_and(|word| word == "diff");
    match command.name().as_str() {
        "diff" => exit.code == 1,
        name => (name == "auth can-i" || is_other_diff) && exit.code == 1 && exit.stderr.is_empty(),
    }
}

/// The most useful line of an error message.
pub(crate) fn message(stderr: &str) -> String {
    let lines = || stderr.lines().map(str::trim).filter(|line| !line.is_empty());
    // Help for a wrong flag comes before the error.
    let error = lines().find(|line| line.get(..5).is_some_and(|start| start.eq_ignore_ascii_case("error")));
    // So does the progress meter of curl.
    let error = error.or_else(|| lines().find(|line| line.starts_with("curl: (")));
    let first = error.or_else(|| lines().next()).unwrap_or_default();
    // After "error when retrieving …:" the reason comes last.
    match (first.ends_with(':'), lines().next_back()) {
        (true, Some(last)) if last != first => format!("{first} … {last}"),
        _ => first.to_owned(),
    }
}

/// The namespace in which kubectl has found nothing, according to its message.
pub(crate) fn empty_namespace(stderr: &str) -> Option<&str> {
    stderr.lines().find_map(|line| line.strip_prefix("No resources found in ")?.strip_suffix(" namespace."))
}

/// Whether the error of a program, such as curl or a client in a container, is about a server that is down or slow.
/// Of such a program, a run has only the output.
pub(crate) fn is_of_an_outage(stderr: &str) -> bool {
    const SIGNS: [&str; 8] = [
        "The connection to the server",
        "Unable to connect to the server",
        "connection refused",
        "Failed to connect to",
        "context deadline exceeded",
        "timed out",
        "etcdserver: ",
        "unhealthy cluster",
    ];
    SIGNS.iter().any(|sign| stderr.contains(sign))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn exit(code: i32, stderr: &str) -> Exit {
        Exit { code, stdout: String::new(), stderr: stderr.to_owned() }
    }

    #[test]
    fn an_exit_code_that_answers_is_no_failure() {
        assert!(!failed("kubectl diff -f -", &exit(1, "")));
        assert!(!failed("kubectl -n shop diff -f -", &exit(1, "")));
        assert!(!failed("cat a.yaml | kubectl diff -f -", &exit(1, "")));
        assert!(failed("kubectl diff -f a.yaml; kubectl get pod x", &exit(1, "Error from server (NotFound)")));
        assert!(!failed("kubectl auth can-i create pods", &exit(1, "")));
        assert!(!failed("kubectl get pods -w", &exit(INTERRUPTED, "")));
        assert!(failed("kubectl diff -f -", &exit(2, "error: unknown flag")));
        assert!(failed("kubectl get pod x", &exit(1, "Error from server (NotFound)")));
    }

    #[test]
    fn the_line_with_the_error_is_the_message() {
        assert_eq!(
            message("error: unknown flag: --x\nSee 'kubectl get --help' for usage.\n"),
            "error: unknown flag: --x"
        );
        assert_eq!(message("NAME:\n\tget - Gets the key\n\nError: unknown flag: --x\n"), "Error: unknown flag: --x");
        assert_eq!(
            message("The Pod \"a\" is invalid: spec: Required value\n"),
            "The Pod \"a\" is invalid: spec: Required value"
        );
        assert_eq!(
            message("Error from server: when retrieving:\nName: \"a\"\nfrom \"STDIN\": no\n"),
            "Error from server: when retrieving: … from \"STDIN\": no"
        );
        assert_eq!(message(""), "");
    }
}
