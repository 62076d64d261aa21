//! The file format of the second version.
//!
//! ```text
//! wavetank snapshot 2
//! seed 1, profile laptop
//! set replicas=5
//!
//! $ kubectl apply -f - <<EOF
//! > kind: Pod
//! > EOF
//!   pod/web created
//!
//! $ kubectl get pod wbe
//!   Error from server (NotFound): pods "wbe" not found
//! exit 1
//!
//! objects
//! Pod default/web: created, on worker-1, Running, ready
//! ```
//!
//! Each object has its own line, so that a diff shows a changed object as a changed line. A command without `exit`
//! ended with 0.

use super::histories::{History, ObjectHistories, Subject};
use super::{Command, Results};
use crate::snapshot::Made;
use crate::snapshot::step::Exit;
use crate::snapshot::text::{ReadError, read_head};

const OBJECTS: &str = "objects";
const RUNNING: &str = "still running";

/// `Pod default/web`; `Pod *` for all objects of a kind.
pub(super) fn title(subject: &Subject) -> String {
    format!("{} {}", subject.kind, if subject.name.is_empty() { "*" } else { &subject.name })
}

pub(super) fn states(history: &History) -> String {
    match history.count {
        1 => history.states.clone(),
        count => format!("{} (×{count})", history.states),
    }
}

/// Parses the lines after the first.
pub fn read(text: &str) -> Result<(Made, Results), ReadError> {
    let unknown = |number: usize, line: &str| ReadError::UnknownLine { number, line: line.to_owned() };
    let mut lines = (1..).zip(text.lines().map(str::trim_end)).skip(1);

    let mut made = Made::default();
    let mut commands = Vec::new();
    for (number, line) in lines.by_ref().take_while(|(_, line)| *line != OBJECTS) {
        read_line(line, &mut made, &mut commands).ok_or_else(|| unknown(number, line))?;
    }
    for command in &mut commands {
        while command.output.pop_if(|line| line.is_empty()).is_some() {}
    }

    let mut objects = ObjectHistories::new();
    for (number, line) in lines.filter(|(_, line)| !line.is_empty()) {
        let (subject, history) = object(line).ok_or_else(|| unknown(number, line))?;
        objects.entry(subject).or_default().push(history);
    }
    Ok((made, Results { commands, objects: Some(objects) }))
}

/// Parses a line above the objects.
fn read_line(line: &str, made: &mut Made, commands: &mut Vec<Command>) -> Option<()> {
    if let Some(line) = line.strip_prefix('$') {
        let line = line.strip_prefix(' ').unwrap_or(line).to_owned();
        commands.push(Command { line, exit: Some(Exit::Code(0)), output: Vec::new() });
        return Some(());
    }
    let Some(command) = commands.last_mut() else {
        return if line.is_empty() { Some(()) } else { read_head(line, made) };
    };

    if let Some(more) = line.strip_prefix('>') {
        command.line += "\n";
        command.line += more.strip_prefix(' ').unwrap_or(more);
    } else if let Some(code) = line.strip_prefix("exit ") {
        command.exit = Some(Exit::Code(code.parse().ok()?));
    } else if line == RUNNING {
        command.exit = Some(Exit::Running);
    } else if line.is_empty() {
        command.output.push(String::new());
    } else {
        command.output.push(line.strip_prefix("  ")?.to_owned());
    }
    Some(())
}

fn object(line: &str) -> Option<(Subject, History)> {
    let (title, states) = line.split_once(": ")?;
    let (kind, name) = title.split_once(' ')?;
    let name = if name == "*" { "" } else { name };
    let counted = states.strip_suffix(')').and_then(|states| states.rsplit_once(" (×"));
    let (states, count) = match counted.and_then(|(states, count)| Some((states, count.parse().ok()?))) {
        Some(counted) => counted,
        None => (states, 1),
    };
    Some((Subject { kind: kind.to_owned(), name: name.to_owned() }, History { states: states.to_owned(), count }))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn example() -> Results {
        let command = |line: &str, exit, output: &[&str]| Command {
            line: line.into(),
            exit: Some(exit),
            output: output.iter().map(|line| line.to_string()).collect(),
        };
        let subject = |kind: &str, name: &str| Subject { kind: kind.into(), name: name.into() };
        let history = |states: &str, count| History { states: states.into(), count };
        Results {
            commands: vec![
                command(
                    "kubectl apply -f - <<EOF\nkind: Pod\n\nmetadata:\n  name: a\nEOF",
                    Exit::Code(0),
                    &["pod/a created"],
                ),
                command("kubectl get all", Exit::Code(1), &["$ no command", "", "exit 3", "  indented", "objects"]),
                command("kubectl get pods -w", Exit::Running, &[]),
            ],
            objects: Some(ObjectHistories::from([
                (subject("Node", "worker-1"), vec![history("cordoned", 1)]),
                (subject("Pod", "default/web-…"), vec![history("created", 1), history("created, on worker-1", 3)]),
                (subject("Job", ""), vec![history("created", 300)]),
            ])),
        }
    }

    #[test]
    fn every_kind_of_line_is_read() {
        let text = "\
wavetank snapshot 2
seed 7, profile laptop
set replicas=5

$ kubectl apply -f - <<EOF
> kind: Pod
>
> metadata:
>   name: a
> EOF
  pod/a created

$ kubectl get all
  $ no command

  exit 3
    indented
  objects
exit 1

$ kubectl get pods -w
still running

objects
Job *: created (×300)
Node worker-1: cordoned
Pod default/web-…: created
Pod default/web-…: created, on worker-1 (×3)
";
        let made = Made { seed: Some(7), profile: Some("laptop".into()), settings: vec!["replicas=5".into()] };
        assert_eq!(read(text).unwrap(), (made, example()));
    }

    #[test]
    fn a_file_that_cannot_be_read_says_why() {
        let why = |text: &str| read(text).unwrap_err().to_string();
        assert_eq!(why("wavetank snapshot 2\n<<<<<<< HEAD\n"), "line 2 is no part of a snapshot: <<<<<<< HEAD");
        assert_eq!(why("wavetank snapshot 2\n\nobjects\n=======\n"), "line 4 is no part of a snapshot: =======");
    }
}
