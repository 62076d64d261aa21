//! `kubectl exec`, and the way in which other verbs run commands in containers.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/kubectl/pkg/cmd/exec/exec.go.
//! Left out, with an error: --filename.

use api::json::{name, number, text};
use api::resources::Resource;
use base64::prelude::{BASE64_STANDARD, Engine};
use serde_json::{Value, json};

use super::errors::Failure;
use super::flags::{Args, Flag, Takes};
use super::logs::pods_of;
use super::replay::{Session, Step};
use super::{ApiCall, ApiVerb, podcmd};

pub(crate) const FLAGS: &[Flag] = &[
    ("container", 'c', Takes::Text),
    ("stdin", 'i', Takes::Bool),
    ("tty", 't', Takes::Bool),
    ("quiet", 'q', Takes::Bool),
    ("pod-running-timeout", ' ', Takes::Duration),
];

/// The end of a command in a container.
#[derive(Debug, Default)]
pub(crate) struct Ended {
    pub stdout: Vec<u8>,
    pub stderr: Vec<u8>,
    pub code: i32,
}

impl Ended {
    /// Another exit code than 0 is a failure, which becomes kubectl's.
    pub fn check(&self) -> Result<(), Failure> {
        if self.code == 0 { Ok(()) } else { Err(Failure::Exit(self.code)) }
    }
}

pub(crate) fn exec(session: &mut Session, args: &Args) -> Step<()> {
    let usage = |text: &str| Failure::Usage(text.into(), "kubectl exec".into());
    let (target, command) = match (args.words.as_slice(), args.after_dash.as_deref()) {
        ([], _) => return Err(Failure::message("pod, type/name or --filename must be specified").into()),
        ([target], Some(command)) if !command.is_empty() => (target, command),
        ([_], _) => return Err(Failure::message("you must specify at least one command for the container").into()),
        _ => {
            let text = "exec [POD] [COMMAND] is not supported anymore. Use exec [POD] -- [COMMAND] instead";
            return Err(usage(text).into());
        }
    };
    let Some(pod) = pods_of(session, args, target, false)?.into_iter().next() else {
        return Err(Failure::message("timed out waiting for the condition").into());
    };
    let (container, notice) = container_of(&pod, args.given("container").as_deref())?;
    if let Some(notice) = notice.filter(|_| !args.bool("quiet")) {
        session.error_line(&notice);
    }
    let stdin = args.bool("stdin").then(|| session.process().stdin.clone().unwrap_or_default());
    let ended = execute(session, &pod, &container, command, stdin.as_deref().map(str::as_bytes), args.bool("tty"))?;
    session.print(&String::from_utf8_lossy(&ended.stdout));
    session.error(&String::from_utf8_lossy(&ended.stderr));
    Ok(ended.check()?)
}

/// The container for a command, and what kubectl says about the choice.
pub(crate) fn container_of(pod: &Value, wanted: Option<&str>) -> Result<(String, Option<String>), Failure> {
    let phase = text(pod, "/status/phase");
    if matches!(phase, "Succeeded" | "Failed") {
        let text = format!("cannot exec into a container in a completed pod; current phase is {phase}");
        return Err(Failure::message(text));
    }
    podcmd::choose(pod, wanted)
}

/// Runs a command in a container.
pub(crate) fn execute(
    session: &mut Session,
    pod: &Value,
    container: &str,
    command: &[String],
    stdin: Option<&[u8]>,
    tty: bool,
) -> Step<Ended> {
    let stdin = stdin.map(|bytes| BASE64_STANDARD.encode(bytes));
    let answer = session.call(ApiCall {
        name: Some(name(pod).into()),
        subresource: Some("exec".into()),
        body: Some(json!({"container": container, "command": command, "stdin": stdin, "tty": tty})),
        ..Resource::PODS.call(ApiVerb::Get, Some(text(pod, "/metadata/namespace")))
    })?;
    let refused = text(answer, "/refused");
    if !refused.is_empty() {
        return Err(Failure::message(refused).into());
    }
    let bytes = |at: &str| BASE64_STANDARD.decode(text(answer, at)).unwrap_or_default();
    Ok(Ended { stdout: bytes("/output"), stderr: bytes("/errors"), code: number(answer, "/code") as i32 })
}
