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

use std::fmt::Write;

use crate::snapshot::text::HEAD;
use crate::snapshot::{Command, Exit, History, Made, ObjectHistories, Snapshot, Subject};

const OBJECTS: &str = "objects";
const RUNNING: &str = "still running";

/// The content of a snapshot's file.
pub fn write(snapshot: &Snapshot) -> String {
    let mut out = format!("{HEAD}2\n");
    let made = &snapshot.made;
    if let (Some(seed), Some(profile)) = (made.seed, &made.profile) {
        let _ = writeln!(out, "seed {seed}, profile {profile}");
    }
    for setting in made.settings.iter().flatten() {
        let _ = writeln!(out, "set {setting}");
    }
    for command in &snapshot.commands {
        out += "\n";
        for (place, line) in command.line.lines().enumerate() {
            let _ = writeln!(out, "{} {line}", if place == 0 { '$' } else { '>' });
        }
        for line in &command.output {
            let _ = writeln!(out, "  {line}");
        }
        match command.exit {
            Exit::Code(0) | Exit::Unknown => {}
            Exit::Code(code) => drop(writeln!(out, "exit {code}")),
            Exit::Running => drop(writeln!(out, "{RUNNING}")),
        }
    }
    if let Some(objects) = snapshot.objects.as_ref().filter(|objects| !objects.is_empty()) {
        let _ = writeln!(out, "\n{OBJECTS}");
        for (subject, history) in
            objects.iter().flat_map(|(subject, all)| all.iter().map(move |history| (subject, history)))
        {
            let _ = writeln!(out, "{}: {}", title(subject), states(history));
        }
    }
    let trimmed = out.lines().map(|line| line.trim_end().to_owned() + "\n");
    trimmed.collect()
}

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

/// Parses a text whose first line has this version. The error is shown to the user.
pub fn read(text: &str) -> Result<Snapshot, String> {
    let mut lines = text.lines().map(str::trim_end).enumerate().skip(1);
    let mut snapshot = Snapshot {
        made: Made { settings: Some(Vec::new()), ..Made::default() },
        commands: Vec::new(),
        steps: None,
        objects: Some(ObjectHistories::new()),
    };
    for (_, line) in lines.by_ref() {
        if line == OBJECTS {
            break;
        }
        command_line(line, &mut snapshot)?;
    }
    for command in &mut snapshot.commands {
        let length = command.output.iter().rposition(|line| !line.is_empty()).map_or(0, |last| last + 1);
        command.output.truncate(length);
    }
    let mut objects = ObjectHistories::new();
    for (place, line) in lines.filter(|(_, line)| !line.is_empty()) {
        let (subject, history) = object(line).ok_or_else(|| format!("line {} names no object: {line}", place + 1))?;
        objects.entry(subject).or_default().push(history);
    }
    snapshot.objects = Some(objects);
    Ok(snapshot)
}

/// Parses a line of the section with the commands.
fn command_line(line: &str, snapshot: &mut Snapshot) -> Result<(), String> {
    if let Some(line) = line.strip_prefix('$') {
        let line = line.strip_prefix(' ').unwrap_or(line).to_owned();
        snapshot.commands.push(Command { line, exit: Exit::Code(0), output: Vec::new() });
        return Ok(());
    }
    let Some(command) = snapshot.commands.last_mut() else { return head(line, &mut snapshot.made) };
    if let Some(more) = line.strip_prefix('>') {
        command.line += "\n";
        command.line += more.strip_prefix(' ').unwrap_or(more);
    } else if let Some(code) = line.strip_prefix("exit ").and_then(|code| code.parse().ok()) {
        command.exit = Exit::Code(code);
    } else if line == RUNNING {
        command.exit = Exit::Running;
    } else if line.is_empty() || line.starts_with("  ") {
        command.output.push(line.get(2..).unwrap_or_default().to_owned());
    } else {
        return Err(format!("there is a line that belongs to no command: {line}"));
    }
    Ok(())
}

/// Parses a line above the commands.
fn head(line: &str, made: &mut Made) -> Result<(), String> {
    if let Some((seed, profile)) = line.strip_prefix("seed ").and_then(|line| line.split_once(", profile ")) {
        (made.seed, made.profile) = (seed.parse().ok(), Some(profile.to_owned()));
    } else if let Some(setting) = line.strip_prefix("set ") {
        made.settings.get_or_insert_default().push(setting.to_owned());
    } else if !line.is_empty() {
        return Err(format!("there is a line that belongs to no command: {line}"));
    }
    Ok(())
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

    fn example() -> Snapshot {
        let command = |line: &str, exit, output: &[&str]| Command {
            line: line.into(),
            exit,
            output: output.iter().map(|line| line.to_string()).collect(),
        };
        let subject = |kind: &str, name: &str| Subject { kind: kind.into(), name: name.into() };
        let history = |states: &str, count| History { states: states.into(), count };
        Snapshot {
            made: Made { seed: Some(7), profile: Some("laptop".into()), settings: Some(vec!["replicas=5".into()]) },
            steps: None,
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
    fn what_is_written_is_read_again() {
        let text = write(&example());
        assert_eq!(read(&text), Ok(example()), "{text}");
        let expected = "\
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
        assert_eq!(text, expected);
    }

    #[test]
    fn a_file_that_cannot_be_read_says_why() {
        assert!(
            read("wavetank snapshot 2\n<<<<<<< HEAD\n").unwrap_err().contains("belongs to no command: <<<<<<< HEAD")
        );
        assert!(read("wavetank snapshot 2\n\nobjects\n=======\n").unwrap_err().contains("line 4 names no object"));
    }
}
