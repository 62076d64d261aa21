//! kubectl's error messages.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/kubectl/pkg/cmd/util/helpers.go (`checkErr`, `StandardErrorMessage`,
//! `MultipleErrors`, `AddSourceToErr`).

use api::json::{list, text};
use api::resources::UnknownResource;
use serde_json::Value;

use crate::undrained::UndrainedNode;

/// The server's address in the kubeconfig.
pub(crate) const SERVER: &str = "127.0.0.1:6443";

/// An error with which kubectl has ended. It names what a host cannot see in the answers of the API server.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum KubectlError {
    /// A manifest has a kind that the cluster does not serve, so no request was sent for it.
    UnknownKind {
        api_version: String,
        kind: String,
    },
    Undrained(UndrainedNode),
    /// A command, a flag or a part of a file is not simulated. This is kubectl's message.
    NotSimulated(String),
    /// `wait` or `rollout status` has used up its `--timeout`.
    TimedOut,
    /// Any other error, such as a refused request.
    Other,
}

/// A failure of kubectl.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum Failure {
    /// The API server refused the request: a metav1.Status.
    Status(Value),
    /// An error of kubectl itself, printed after `error: `.
    Message(String),
    /// Like `Message`, for a manifest of a kind that the cluster does not serve.
    UnknownKind { api_version: String, kind: String, message: String },
    /// Like `Message`, for a kustomization that the real kustomize is certain to reject too.
    Unbuildable(String),
    /// Like `Message`, for what the real kubectl can do and wavetank cannot.
    NotSimulated(String),
    /// Like `Message`, for a wait that has used up its `--timeout`.
    TimedOut(String),
    /// A drain has given up on these nodes, as has been printed.
    Undrained(Vec<UndrainedNode>),
    /// An error that is printed as it is.
    Plain(String),
    /// Invalid arguments: message, and the command whose help is recommended.
    Usage(String, String),
    /// Invalid flags: message and command.
    Flag(String, String),
    /// The connection to this address is refused.
    Refused(String),
    /// The server cannot be reached, with the reason.
    Unreachable(String),
    /// Several failures.
    Many(Vec<Failure>),
    /// A command in a container ended with this exit code, which becomes kubectl's.
    Exit(i32),
    /// The container of `kubectl run` has ended with this exit code, as has been printed.
    Ended(i32),
    /// The command only prints its help, and succeeds.
    Help,
    /// The messages have already been printed.
    Silent,
}

/// Why a template or a patch cannot be used, before the caller adds its context.
#[derive(Debug, PartialEq)]
pub(crate) enum Reason {
    Wrong(String),
    NotSimulated(String),
}

impl Reason {
    pub fn into_text(self) -> String {
        match self {
            Reason::Wrong(text) | Reason::NotSimulated(text) => text,
        }
    }

    /// `explain` makes the whole message from the reason's text.
    pub fn into_failure(self, explain: impl FnOnce(&str) -> String) -> Failure {
        match self {
            Reason::Wrong(text) => Failure::Message(explain(&text)),
            Reason::NotSimulated(text) => Failure::NotSimulated(explain(&text)),
        }
    }
}

impl From<String> for Reason {
    fn from(text: String) -> Reason {
        Reason::Wrong(text)
    }
}

impl From<&str> for Reason {
    fn from(text: &str) -> Reason {
        Reason::Wrong(text.to_owned())
    }
}

impl From<UnknownResource> for Failure {
    fn from(unknown: UnknownResource) -> Failure {
        Failure::Message(unknown.to_string())
    }
}

impl Failure {
    pub fn message(text: impl Into<String>) -> Failure {
        Failure::Message(text.into())
    }

    pub fn not_simulated(text: impl Into<String>) -> Failure {
        Failure::NotSimulated(text.into())
    }

    /// Combines failures; none is success.
    pub fn collect(failures: Vec<Failure>) -> Result<(), Failure> {
        match failures.len() {
            0 => Ok(()),
            1 => Err(failures.into_iter().next().unwrap_or(Failure::Silent)),
            _ => Err(Failure::Many(failures)),
        }
    }

    pub fn into_errors(self) -> Vec<KubectlError> {
        match self {
            Failure::Many(failures) => failures.into_iter().flat_map(Failure::into_errors).collect(),
            Failure::UnknownKind { api_version, kind, .. } => vec![KubectlError::UnknownKind { api_version, kind }],
            Failure::Undrained(nodes) => nodes.into_iter().map(KubectlError::Undrained).collect(),
            Failure::NotSimulated(text) => vec![KubectlError::NotSimulated(text)],
            Failure::TimedOut(_) => vec![KubectlError::TimedOut],
            _ => vec![KubectlError::Other],
        }
    }

    /// The reason of an API status.
    pub fn reason(&self) -> &str {
        match self {
            Failure::Status(status) => text(status, "/reason"),
            _ => "",
        }
    }

    pub fn is_not_found(&self) -> bool {
        self.reason() == "NotFound"
    }

    pub fn is_conflict(&self) -> bool {
        self.reason() == "Conflict"
    }

    /// Go's `err.Error()`.
    pub fn text(&self) -> String {
        match self {
            Failure::Status(status) => text(status, "/message").to_string(),
            Failure::Message(text)
            | Failure::Unbuildable(text)
            | Failure::TimedOut(text)
            | Failure::NotSimulated(text)
            | Failure::Plain(text)
            | Failure::UnknownKind { message: text, .. } => text.clone(),
            Failure::Usage(text, command) => format!("{text}\nSee '{command} -h' for help and examples"),
            Failure::Flag(text, command) => format!("{text}\nSee '{command} --help' for usage."),
            Failure::Refused(server) => format!("dial tcp {server}: connect: connection refused"),
            Failure::Unreachable(why) => why.clone(),
            Failure::Many(failures) => {
                let texts: Vec<String> = failures.iter().map(Failure::text).collect();
                format!("[{}]", texts.join(", "))
            }
            Failure::Exit(code) => format!("command terminated with exit code {code}"),
            Failure::Ended(_) => String::new(),
            Failure::Help | Failure::Silent | Failure::Undrained(_) => String::new(),
        }
    }

    /// `AddSourceToErr`: adds the file and the operation to the message.
    pub fn with_source(self, verb: &str, source: &str) -> Failure {
        if source.is_empty() {
            return self;
        }
        let text = format!("error when {verb} \"{source}\": {}", self.text());
        match self {
            Failure::Status(mut status) => {
                status["message"] = Value::String(text);
                Failure::Status(status)
            }
            Failure::Message(_) | Failure::Unbuildable(_) => Failure::Message(text),
            Failure::NotSimulated(_) => Failure::NotSimulated(text),
            Failure::TimedOut(_) => Failure::TimedOut(text),
            Failure::UnknownKind { api_version, kind, .. } => Failure::UnknownKind { api_version, kind, message: text },
            other => other,
        }
    }

    /// `fmt.Errorf("WHAT: %v", err)`: keeps only the text.
    pub fn wrap(self, what: &str) -> Failure {
        self.prefixed(&format!("{what}:"))
    }

    /// `fmt.Errorf("PREFIX %v", err)`: keeps only the text.
    pub fn prefixed(self, prefix: &str) -> Failure {
        match self {
            Failure::Refused(_) | Failure::Unreachable(_) => self,
            Failure::NotSimulated(text) => Failure::NotSimulated(format!("{prefix} {text}")),
            other => Failure::Message(format!("{prefix} {}", other.text())),
        }
    }
}

/// The text for standard error, without the last line end; may be empty.
pub(crate) fn message(failure: &Failure) -> String {
    match failure {
        Failure::Status(status) if text(status, "/reason") == "Invalid" => invalid(status),
        Failure::Many(failures) => match failures.as_slice() {
            [one] => message(one),
            many => many.iter().map(one_of_many).collect::<Vec<_>>().join("\n"),
        },
        Failure::Help | Failure::Silent | Failure::Ended(_) | Failure::Undrained(_) => String::new(),
        Failure::Exit(_) | Failure::Plain(_) => failure.text(),
        other => standard(other).unwrap_or_else(|| {
            let text = other.text();
            if text.starts_with("error: ") { text } else { format!("error: {text}") }
        }),
    }
}

fn one_of_many(failure: &Failure) -> String {
    standard(failure).unwrap_or_else(|| failure.text())
}

fn standard(failure: &Failure) -> Option<String> {
    match failure {
        Failure::Status(status) => {
            let reason = text(status, "/reason");
            let message = text(status, "/message");
            Some(match reason {
                "Unauthorized" => format!("error: You must be logged in to the server ({message})"),
                "" => format!("Error from server: {message}"),
                reason => format!("Error from server ({reason}): {message}"),
            })
        }
        Failure::Refused(server) => {
            Some(format!("The connection to the server {server} was refused - did you specify the right host or port?"))
        }
        Failure::Unreachable(why) => Some(format!("Unable to connect to the server: {why}")),
        _ => None,
    }
}

fn invalid(status: &Value) -> String {
    let message = text(status, "/message");
    let Some(details) = status.get("details").filter(|d| d.is_object()) else {
        return format!("The request is invalid: {message}");
    };
    let kind = text(details, "/kind");
    let name = text(details, "/name");
    let causes = list(details, "/causes");
    let mut output = if !kind.is_empty() || !name.is_empty() {
        format!("The {kind} \"{name}\" is invalid")
    } else if !message.is_empty() && causes.is_empty() {
        format!("The request is invalid: {message}")
    } else {
        "The request is invalid".to_string()
    };
    let mut lines: Vec<String> = Vec::new();
    for cause in causes {
        let line = format!("{}: {}", text(cause, "/field"), text(cause, "/message"));
        if !lines.contains(&line) {
            lines.push(line);
        }
    }
    match lines.as_slice() {
        [] => {}
        [one] => output.push_str(&format!(": {one}")),
        many => {
            output.push_str(": ");
            for line in many {
                output.push_str(&format!("\n* {line}"));
            }
        }
    }
    output
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn statuses_read_as_kubectl_prints_them() {
        let missing = json!({"reason": "NotFound", "message": "pods \"x\" not found"});
        assert_eq!(message(&Failure::Status(missing.clone())), "Error from server (NotFound): pods \"x\" not found");
        let from_file = Failure::Status(missing.clone()).with_source("creating", "f.yaml");
        assert_eq!(
            message(&from_file),
            "Error from server (NotFound): error when creating \"f.yaml\": pods \"x\" not found"
        );
        assert_eq!(message(&Failure::Status(json!({"message": "boom"}))), "Error from server: boom");
        let two = Failure::Many(vec![Failure::Status(missing), Failure::message("other")]);
        assert_eq!(message(&two), "Error from server (NotFound): pods \"x\" not found\nother");
    }

    #[test]
    fn causes_of_an_invalid_object_are_listed_once() {
        let cause = json!({"field": "spec.a", "message": "Required value"});
        let mut status =
            json!({"reason": "Invalid", "message": "m", "details": {"kind": "Pod", "name": "x", "causes": [cause]}});
        assert_eq!(message(&Failure::Status(status.clone())), "The Pod \"x\" is invalid: spec.a: Required value");
        status["details"]["causes"] = json!([cause, cause, {"field": "spec.b", "message": "m"}]);
        assert_eq!(
            message(&Failure::Status(status)),
            "The Pod \"x\" is invalid: \n* spec.a: Required value\n* spec.b: m"
        );
    }
}
