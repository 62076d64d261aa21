//! Commands in containers (`kubectl exec`).
//!
//! The output of a command is that in the pod's annotation `wavetank.dev/exec.COMMAND` (the first word), whose first
//! line may be `exit 3`. Without it the command is simulated, see `inside`. A cluster without programs of images
//! (`image_programs: false`) answers a command that cannot fail, such as `echo`, without opening the container.
//!
//! Models: kubernetes v1.36.2 pkg/kubelet/kubelet_pods.go (GetExec), server/server.go.
//! Input and terminals are in `inside::commands`.

use super::logs::MAX_LINES;
use super::program;
use super::state::PodWorker;
use kernel::Duration;

/// Prefix of the annotations with the output of commands.
pub const EXEC: &str = "wavetank.dev/exec";

/// The result of a command.
#[derive(Clone, PartialEq, Debug)]
pub struct Executed {
    pub output: String,
    pub code: i32,
    pub takes: Duration,
}

/// Why a command has no result.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum NotExecuted {
    /// The container does not exist or does not run.
    NoContainer,
    /// No output is defined for the command.
    Unknown,
}

impl PodWorker {
    /// The result that an annotation defines for a command.
    pub(super) fn defined_result(&self, name: &str, command: &[String]) -> Result<Executed, NotExecuted> {
        if !self.container_runs(name) {
            return Err(NotExecuted::NoContainer);
        }
        let first = command.first().map_or("", |word| word.rsplit('/').next().unwrap_or(word));
        let text = self.pod().meta.annotation(&format!("{EXEC}.{first}"));
        text.map(annotated).ok_or(NotExecuted::Unknown)
    }

    /// The result of a command in a container, if an annotation defines it or it is certain.
    pub(super) fn exec(&self, name: &str, command: &[String]) -> Result<Executed, NotExecuted> {
        match self.defined_result(name, command) {
            Err(NotExecuted::Unknown) if program::is_certain(command) => {}
            result => return result,
        }
        let (takes, code) = program::estimate(command).ok_or(NotExecuted::Unknown)?;
        let words: Vec<&str> = command.iter().map(String::as_str).collect();
        let lines = program::printed(&words, takes, MAX_LINES).into_iter();
        Ok(Executed { output: lines.map(|(_, line)| line + "\n").collect(), code, takes })
    }
}

/// Parses an annotation: `exit 3` on an optional first line, then the output.
fn annotated(text: &str) -> Executed {
    let (first, rest) = text.split_once('\n').unwrap_or((text, ""));
    let code = first.strip_prefix("exit ").and_then(|code| code.trim().parse().ok());
    let text = if code.is_some() { rest } else { text };
    let end = if text.is_empty() || text.ends_with('\n') { "" } else { "\n" };
    Executed { output: format!("{text}{end}"), code: code.unwrap_or(0), takes: Duration::ZERO }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_annotation_may_begin_with_an_exit_code() {
        let said = |text| {
            let executed = annotated(text);
            (executed.output, executed.code)
        };
        assert_eq!(said("exit 2\nno such table"), ("no such table\n".to_owned(), 2));
        assert_eq!(said("bin\netc\n"), ("bin\netc\n".to_owned(), 0));
    }
}
