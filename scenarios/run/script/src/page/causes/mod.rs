//! Why the commands of a page have failed or were left out, each traced back to its first cause.
//!
//! The page is blamed only on evidence: a refusal that a real cluster gives as well, or something that is missing
//! although all that could have made it has run. Without evidence the cause is not known.
//!
//! * `refusals` – what the facts of a command prove; `messages` – the same for the error messages of other programs.
//! * `observed` – what the cluster shows right after a failure.
//! * `history` – what the commands before and after it say.
//! * `sightings` – what the page shows about the course's own images.

mod history;
mod messages;
mod observed;
mod refusals;
mod sightings;

use std::collections::BTreeMap;

use page::{Omission, Step};
use simulation::commands::describe_all;
use simulation::session::ObjectChange;

use self::history::History;
pub(super) use self::history::may_create;
pub(crate) use self::observed::{EXTERNAL_ADDRESS, observe, try_later};
pub(crate) use self::sightings::find_sightings;
pub use self::sightings::{Seen, Sighting};
use super::course::heading_pattern;
use super::{Outcome, PageRun};

/// The first cause of a failure. Failures with equal causes are one group.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Cause {
    pub owner: Owner,
    /// The evidence, as a clause.
    pub text: String,
    /// The line of the command at which it begins.
    pub line: usize,
    pub remedy: Option<Remedy>,
}

/// Who can fix it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Owner {
    /// It fails for a reader, too.
    Page,
    Wavetank,
    /// A reader would know what to do, and the course has to say it.
    Setting,
    Unknown,
    /// The author has asked not to run it.
    Author,
}

/// What the course could say about it. Headings and commands are patterns for its rules.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Remedy {
    Last {
        heading: String,
    },
    Fork {
        heading: String,
        setup: Option<String>,
    },
    Background {
        command: String,
    },
    Show {
        command: String,
    },
    Fails {
        command: String,
    },
    Value {
        placeholder: String,
    },
    Image {
        name: String,
    },
    /// The page names this command in a sentence, and its other commands need it.
    Setup {
        command: String,
    },
    /// An earlier page may create this object.
    Continue {
        kind: String,
        name: String,
    },
    /// The command succeeds if it is typed this much later. [s]
    Wait {
        command: String,
        seconds: u32,
    },
    /// The page would be right with `corrected` in the place of `written`.
    Correct {
        written: String,
        corrected: String,
    },
}

/// A command that a sentence names between backticks, and that a reader may have to type.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Prerequisite {
    pub line: usize,
    pub command: String,
    /// The pattern for its section.
    pub heading: Option<String>,
}

/// What a failure shows by itself.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Sign {
    Cause(Cause),
    /// `kind` is as kubectl's message has it: `deployments.apps`.
    NoObject {
        kind: String,
        name: String,
    },
    /// Something is missing that a command may have been meant to create; as a clause.
    Missing(String),
    NoFile(String),
    NoKind(String),
    NoMatch,
    Exists {
        kind: String,
        name: String,
    },
    ClosedPort(String),
    UsedPort(String),
    NoHost(String),
    NoApiServer,
}

impl Cause {
    /// It gets its line from the first command that has it.
    fn new(owner: Owner, text: impl Into<String>) -> Cause {
        Cause { owner, text: text.into(), line: 0, remedy: None }
    }

    fn with(self, remedy: impl Into<Option<Remedy>>) -> Cause {
        Cause { remedy: remedy.into(), ..self }
    }

    fn at(self, line: usize) -> Cause {
        Cause { line, ..self }
    }
}

impl PageRun {
    /// The cause for each command that was left out or has an exit code, by the command's number.
    pub fn causes(&self) -> BTreeMap<usize, Cause> {
        let mut causes = History::causes(self);
        for cause in causes.values_mut() {
            cause.text = self.mask.hide(&cause.text);
        }
        causes
    }

    /// The commands in sentences that may create something, in the order of the page.
    pub fn list_prerequisites(&self) -> Vec<Prerequisite> {
        let find_heading = |before: usize| {
            self.page.steps.iter().rev().find_map(|step| match step {
                Step::Section { line, title, .. } if *line < before => Some(heading_pattern(title)),
                _ => None,
            })
        };
        let inline = self.page.untyped.iter().filter(|it| it.reason == Omission::Inline);
        let commands = inline.filter_map(|it| Some((it.line, it.command.clone()?)));
        commands
            .filter(|(_, command)| history::may_create(command) && command.split_whitespace().count() > 3)
            .filter(|(_, command)| page::placeholders(command).is_empty())
            .map(|(line, command)| Prerequisite {
                line,
                command,
                heading: find_heading(line).filter(|it| !it.is_empty()),
            })
            .collect()
    }

    /// The latest port-forward through which a request on the reader's machine may go.
    pub(crate) fn forward_for(&self, request: &str) -> Option<&str> {
        let (_, port) = messages::address(request).filter(|_| !request.starts_with("kubectl "))?;
        self.outcomes.values().map(|outcome| outcome.command.as_str()).rfind(|command| forwards(command, port))
    }

    /// Whether a command was left out that may have changed the cluster.
    pub(crate) fn has_gaps(&self) -> bool {
        self.skipped()
            .any(|(outcome, _)| history::may_create(&outcome.command) && !self.page.plan.is_replaced(outcome.line))
    }
}

/// Whether kubectl has failed because the cluster does not serve a type that its arguments name.
pub(super) fn lacks_type(outcome: &Outcome) -> bool {
    let mut signs = outcome.facts.failures.iter().map(|failure| messages::sign(&outcome.command, &failure.message));
    signs.any(|sign| matches!(sign, Some(Sign::NoKind(_))))
}

/// Whether a change is about an object, whose kind is as a message has it: `deployments.apps` or `configmap`.
pub fn is_about(change: &ObjectChange, kind: &str, name: &str) -> bool {
    change.name == name && is_kind(kind, &change.resource)
}

/// Whether `deployment.apps` is the singular of `deployments.apps`.
fn is_kind(singular: &str, plural: &str) -> bool {
    let stem = singular.split('.').next().unwrap_or_default().trim_end_matches('y');
    let rest = plural.split('.').next().unwrap_or_default().strip_prefix(stem);
    rest.is_some_and(|rest| ["", "s", "es", "ies", "y", "ys"].contains(&rest))
}

fn forwards(command: &str, port: &str) -> bool {
    command.contains("port-forward") && command.split_whitespace().any(|word| word.split(':').next() == Some(port))
}

/// The names and paths in a text.
fn words(text: &str) -> impl Iterator<Item = &str> {
    text.split(|c: char| !c.is_alphanumeric() && !"-._".contains(c)).filter(|word| !word.is_empty())
}

fn mentions(text: &str, name: &str) -> bool {
    words(text).any(|word| word == name)
}

/// The value of a flag of kubectl.
fn flag(line: &str, name: &str) -> Option<String> {
    let mut commands = describe_all(line);
    // Other clients, such as helm, have kubectl's global flags.
    if !commands.iter().any(|command| command.is_kubectl()) {
        commands = vec![kubectl::describe_command(&commands.first()?.operands)];
    }
    commands.iter().find_map(|command| command.flag(name).map(str::to_owned))
}

fn namespace(command: &str) -> Option<String> {
    flag(command, "namespace")
}

fn selector(command: &str) -> Option<String> {
    flag(command, "selector")
}

/// The pattern for a rule about one command. Of here-documents, only the first name tells one from another.
pub fn command_pattern(command: &str) -> String {
    let first = command.lines().next().unwrap_or_default().split(" #").next().unwrap_or_default();
    let first = first.trim_end_matches(['\\', ' ']);
    let name = command.lines().skip(1).map(str::trim).find(|line| line.starts_with("name: "));
    name.map_or_else(|| first.to_owned(), |name| format!("{first} * {name}"))
}
