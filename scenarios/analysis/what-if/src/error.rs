//! Why a question has no answer. The messages are sentences for the user.

use diagnostics::Diagnostic;
use import::SAVE_COMMAND;
use simulation::session::StartError;

/// A question that cannot be read.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum QuestionError {
    #[error("`{text}` is not a valid question; write one of these:\n{examples}")]
    Unknown { text: String, examples: &'static str },
    #[error("`{option}` does not belong to `{verb}`")]
    OtherOption { option: String, verb: String },
    /// `what` is a word or an option with its value, and `expected` says what to write.
    #[error("`{what}`: {expected}")]
    Value { what: String, expected: String },
    #[error("the files have no nodes; save them with `{SAVE_COMMAND}`")]
    NoNodes,
    /// `known` names what the cluster has.
    #[error(
        "no node matches `{place}`: give a node, a name prefix, zone/NAME, a pool, or a label selector such as pool=web; there are {known}"
    )]
    NoPlace { place: String, known: String },
    #[error("the saved cluster has no {kind} {name}")]
    NoObject { kind: String, name: String },
    #[error("{name} exists in {}; choose one with -n", .namespaces.join(", "))]
    Ambiguous { name: String, namespaces: Vec<String> },
    #[error("`{0}` cannot be scaled; deployments, statefulsets, replicasets and other owners of replicasets can")]
    NotScalable(String),
    /// The message names the file.
    #[error("{0}")]
    Unreadable(String),
}

impl QuestionError {
    pub(crate) fn value(what: impl Into<String>, expected: impl Into<String>) -> Self {
        QuestionError::Value { what: what.into(), expected: expected.into() }
    }
}

/// A run that gives no answer.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{}", self.diagnostic())]
pub enum AnswerError {
    OwnNodes,
    /// The cluster cannot be started.
    Start(String),
    Script(String),
    /// A command that makes the change was refused.
    Command {
        line: String,
        output: String,
    },
    Crash {
        crash: String,
        seed: u64,
    },
    Interrupted,
    /// The simulator has crashed in the question's script; the text is the script's report.
    CrashInScript(String),
}

impl AnswerError {
    pub(crate) fn of_start(error: StartError) -> Self {
        match error {
            StartError::Interrupted => AnswerError::Interrupted,
            StartError::Failed(why) => AnswerError::Start(why.to_string()),
        }
    }

    /// The error for a script that has stopped with this report.
    pub(crate) fn of_report(report: &script::Report) -> Self {
        let text = report.render(false);
        if report.is_crash() { AnswerError::CrashInScript(text) } else { AnswerError::Script(text) }
    }

    /// Whether the cause is a bug in wavetank, and not the user's input.
    pub fn is_crash(&self) -> bool {
        matches!(self, AnswerError::Crash { .. } | AnswerError::CrashInScript(_))
    }

    pub fn diagnostic(&self) -> Diagnostic {
        match self {
            AnswerError::OwnNodes => Diagnostic::new("`--nodes` is for manifests; the saved cluster has its own nodes"),
            AnswerError::Start(why) => Diagnostic::new(why),
            AnswerError::Script(why) | AnswerError::CrashInScript(why) => {
                Diagnostic::new(format!("the question cannot be answered: {why}"))
            }
            AnswerError::Command { line, output } => Diagnostic::new(format!("{line} fails: {output}")),
            AnswerError::Crash { crash, seed } => {
                Diagnostic::new(format!("{crash}, with seed {seed}")).with_hint(panics::HELP)
            }
            AnswerError::Interrupted => Diagnostic::new("interrupted before there was an answer"),
        }
    }
}

#[cfg(test)]
mod tests {
    use script::{Options, Script, Unwatched};

    use super::*;

    #[test]
    fn a_crash_in_the_script_of_a_question_stays_a_crash() {
        let script =
            Script { name: "a.rhai".into(), folder: ".".into(), text: format!("throw {:?};", panics::HEADING) };
        let mut report = script::run(&script, &Options::default(), Box::new(Unwatched)).reports.remove(0);
        assert!(!AnswerError::of_report(&report).is_crash());

        report.crash = panics::contain(|| panic!("bad sector")).err();
        assert!(AnswerError::of_report(&report).is_crash());
    }
}
