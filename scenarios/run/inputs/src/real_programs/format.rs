//! The recording of a page, as JSON lines: the version, then each run of a program followed by its steps.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use api::{ApiCall, Asked};
use base64::prelude::{BASE64_STANDARD, Engine};
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::seen::Seen;

/// What follows the name of the page in that of its recording.
pub const ENDING: &str = ".recording";
/// Maximum size of a recording. [bytes]
pub const MAX_RECORDING: u64 = 64 << 20;
const FORMAT: &str = "wavetank-recording";
const VERSION: u64 = 1;

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Recording {
    pub runs: Vec<Arc<ProgramRun>>,
}

/// One run of a program.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ProgramRun {
    pub command: Command,
    /// These three choose among the runs of one command.
    pub seed: u64,
    pub start_ms: u64,
    /// The number of earlier runs that have written to the cluster.
    pub earlier_writers: u32,
    /// Until its exit, or until it was stopped.
    pub length_ms: u64,
    /// The files that it has read, with their digests, and without one the others that its arguments name.
    pub files: BTreeMap<String, Option<String>>,
    /// `None` if it has not connected.
    pub api: Option<ApiState>,
    #[serde(skip)]
    pub steps: Vec<Step>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Command {
    pub program: String,
    pub arguments: Vec<String>,
    pub folder: String,
    /// Those that the page has exported.
    pub variables: BTreeMap<String, String>,
    /// That of kubectl's current context.
    pub namespace: String,
    pub has_input: bool,
}

/// What discovery tells a program. Those requests do not reach the simulation.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ApiState {
    pub answers: bool,
    /// The names of the CustomResourceDefinitions.
    pub definitions: BTreeSet<String>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Step {
    /// Since the start of the program.
    pub ms: u64,
    #[serde(flatten)]
    pub action: Action,
}

/// Something that a program has done or received.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Action {
    Request(Request),
    /// Input for the command of a request; `None` is its end.
    Send {
        id: u32,
        data: Option<Bytes>,
    },
    HangUp {
        id: u32,
    },
    Stdout(Bytes),
    Stderr(Bytes),
    Write {
        path: String,
        content: Bytes,
        executable: bool,
    },
    MakeFolder {
        path: String,
    },
    Remove {
        path: String,
    },
    Exit(i32),
    /// The first answer to a request. `code` is 200 for any success, and 0 for a lost connection.
    Answer {
        id: u32,
        code: u64,
        version: String,
        objects: Vec<Seen>,
    },
    /// A later answer: the event of a watch, or output of a container.
    Event {
        id: u32,
        object: Seen,
    },
    /// The next piece of its standard input.
    Stdin {
        bytes: usize,
        digest: String,
    },
    EndOfStdin {},
}

/// The fields are those of the script function `request`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Request {
    pub id: u32,
    pub method: String,
    pub target: String,
    #[serde(rename = "type", default, skip_serializing_if = "String::is_empty")]
    pub content_type: String,
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub program: String,
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub user: String,
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub body: String,
}

/// Stored as text if it is text, so that a reviewer can read it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(try_from = "StoredBytes", into = "StoredBytes")]
pub struct Bytes(pub Vec<u8>);

#[derive(Serialize, Deserialize)]
#[serde(untagged)]
enum StoredBytes {
    Text(String),
    Binary { base64: String },
}

#[derive(Serialize, Deserialize)]
struct Header {
    format: String,
    version: u64,
    /// The number of lines below it, which shows a file that was cut off.
    #[serde(default)]
    lines: usize,
}

#[derive(Debug, thiserror::Error)]
pub enum FormatError {
    #[error("{0}")]
    Unreadable(String),
    #[error("it is not a wavetank recording")]
    Foreign,
    #[error("it has format version {0}, but this wavetank reads version {VERSION}")]
    Version(u64),
    #[error("line {0} is damaged")]
    Damaged(usize),
    #[error("lines were removed or added")]
    Incomplete,
}

impl Recording {
    pub fn parse(text: &str) -> Result<Recording, FormatError> {
        // After a merge conflict the first line is git's.
        let is_ours = text.lines().take(2).any(|line| line.contains(FORMAT));
        if !is_ours {
            return Err(FormatError::Foreign);
        }

        let mut lines = (1..).zip(text.trim_end().lines());
        let header = lines.next().and_then(|(_, line)| serde_json::from_str::<Header>(line).ok());
        let header = header.ok_or(FormatError::Damaged(1))?;
        if header.version != VERSION {
            return Err(FormatError::Version(header.version));
        }

        let mut runs = Vec::new();
        for (number, line) in lines {
            add_line(&mut runs, line).ok_or(FormatError::Damaged(number))?;
        }

        let recording = Recording { runs: runs.into_iter().map(Arc::new).collect() };
        if recording.lines() == header.lines { Ok(recording) } else { Err(FormatError::Incomplete) }
    }

    pub fn text(&self) -> String {
        let mut text = line(&Header { format: FORMAT.to_owned(), version: VERSION, lines: self.lines() });
        for run in &self.runs {
            text.push_str(&line(&**run));
            text.extend(run.steps.iter().map(line));
        }
        text
    }

    pub fn programs(&self) -> BTreeSet<&str> {
        self.runs.iter().map(|run| run.command.program.as_str()).collect()
    }

    fn lines(&self) -> usize {
        self.runs.iter().map(|run| 1 + run.steps.len()).sum()
    }
}

fn add_line(runs: &mut Vec<ProgramRun>, line: &str) -> Option<()> {
    let value: Value = serde_json::from_str(line).ok()?;
    if value.get("command").is_some() {
        let run: ProgramRun = serde_json::from_value(value).ok()?;
        return Command::is_program_name(&run.command.program).then(|| runs.push(run));
    }

    runs.last_mut()?.steps.push(serde_json::from_value(value).ok()?);
    Some(())
}

fn line(value: &impl Serialize) -> String {
    serde_json::to_string(value).expect("all keys are text") + "\n"
}

impl Command {
    pub fn is_program_name(name: &str) -> bool {
        name.starts_with(char::is_alphanumeric) && name.chars().all(|c| c.is_alphanumeric() || "-_.+".contains(c))
    }

    /// The program and its arguments, up to the first line break.
    pub fn line(&self) -> String {
        let whole = format!("{} {}", self.program, self.arguments.join(" "));
        whole.lines().next().unwrap_or_default().trim_end().to_owned()
    }
}

impl Action {
    /// Whether a reader or the cluster can see it, so that what the program knew by then matters.
    pub(super) fn is_effect(&self) -> bool {
        match self {
            Action::Request(request) => request.writes(),
            Action::Stdout(_) | Action::Stderr(_) | Action::Send { .. } | Action::Exit(_) => true,
            Action::Write { .. } | Action::MakeFolder { .. } | Action::Remove { .. } => true,
            Action::HangUp { .. } | Action::Answer { .. } | Action::Event { .. } => false,
            Action::Stdin { .. } | Action::EndOfStdin {} => false,
        }
    }
}

impl Request {
    pub fn new(id: u32, asked: Asked) -> Self {
        let Asked { method, target, content_type, program, user, body } = asked;
        Request { id, method, target, content_type, program, user, body }
    }

    /// `None` if the API server cannot read it.
    pub fn call(&self) -> Option<ApiCall> {
        let Request { method, target, content_type, program, user, body, .. } = self.clone();
        let asked = Asked { method, target, content_type, program, user, body };
        Some(asked.call().ok()?.unwrap_or_else(|| asked.path_call()))
    }

    pub fn writes(&self) -> bool {
        self.method != "GET"
    }

    pub(super) fn path(&self) -> &str {
        self.target.split_once('?').map_or(&self.target, |(path, _)| path)
    }
}

impl From<Bytes> for StoredBytes {
    fn from(bytes: Bytes) -> Self {
        match String::from_utf8(bytes.0) {
            Ok(text) => StoredBytes::Text(text),
            Err(error) => StoredBytes::Binary { base64: BASE64_STANDARD.encode(error.as_bytes()) },
        }
    }
}

impl TryFrom<StoredBytes> for Bytes {
    type Error = base64::DecodeError;

    fn try_from(stored: StoredBytes) -> Result<Self, Self::Error> {
        match stored {
            StoredBytes::Text(text) => Ok(Bytes(text.into_bytes())),
            StoredBytes::Binary { base64 } => BASE64_STANDARD.decode(base64).map(Bytes),
        }
    }
}
