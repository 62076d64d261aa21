//! Keeps the last line of output of failed containers and commands, because a log is gone when its pod is deleted.
//!
//! Models: nothing of Kubernetes.

use std::sync::Arc;

use kernel::Instant;
use objects::{Key, Name, ObjectMeta, Uid};
use protocol::inside::CommandResult;

use super::state::{PodWorker, Stage};
use super::{Context, Kubelet};

/// Limits for a node, and for the programs or the commands of one container. The oldest lines go first.
const MAX_OF_NODE: usize = 256;
const MAX_OF_CONTAINER: usize = 4;
/// A longer line is left out, because the value of a Secret could not be recognized in a part of it. [bytes]
const MAX_LENGTH: usize = 16 << 10;
/// The number of lines at the end of a log that are searched for one with text.
const SEARCHED: usize = 20;

/// A line as it was printed, so it may contain the values of Secrets.
#[derive(Clone, Debug)]
pub struct LastLine {
    pub at: Instant,
    pub pod: Key,
    uid: Uid,
    pub container: Name,
    /// Whether a probe or a hook has printed it, and not the container's program.
    pub is_of_command: bool,
    pub text: Arc<str>,
}

impl LastLine {
    fn new(at: Instant, pod: &ObjectMeta, container: &Name, is_of_command: bool, text: &str) -> LastLine {
        LastLine { at, pod: pod.key(), uid: pod.uid, container: container.clone(), is_of_command, text: text.into() }
    }

    fn has_same_printer(&self, other: &LastLine) -> bool {
        self.pod == other.pod && self.container == other.container && self.is_of_command == other.is_of_command
    }
}

impl Kubelet {
    /// The lines that were kept, and the last lines of the init containers that still run.
    pub fn list_last_lines(&self, now: Instant) -> Vec<LastLine> {
        let mut lines = self.last_lines.clone();
        for worker in self.pods.values() {
            for (n, container) in worker.init_containers.iter().enumerate() {
                if !container.sidecar && container.runs() && !container.program.over {
                    add_line(&mut lines, worker.find_last_line(n, now));
                }
            }
        }
        lines
    }
}

impl PodWorker {
    /// The n-th container has exited with this code.
    pub(super) fn keep_last_line(&self, n: usize, code: i32, ctx: &mut Context<'_, '_>) {
        let container = self.locate(n).1;
        let should_last = container.sidecar || n >= self.init_containers.len() && self.policy() == "Always";
        if self.stage < Stage::Terminating && (code != 0 || should_last || container.program.is_replaced()) {
            let now = ctx.out.now();
            add_line(ctx.last_lines, LastLine { at: now, ..self.find_last_line(n, now) });
        }
    }

    /// The command of a probe or a hook has ended in the n-th container.
    pub(super) fn keep_line_of_command(&self, n: usize, result: &CommandResult, ctx: &mut Context<'_, '_>) {
        if result.code == 0 && result.refused.is_none() {
            return;
        }
        let outputs = [&result.stdout, &result.stderr].map(|bytes| String::from_utf8_lossy(bytes));
        let lines = outputs.iter().flat_map(|output| output.lines()).chain(result.refused.as_deref());
        let text = lines.rev().find(|line| has_text(line)).unwrap_or("");
        add_line(ctx.last_lines, LastLine::new(ctx.out.now(), &self.pod().meta, &self.locate(n).1.name, true, text));
    }

    /// The text is empty if the n-th container has printed none in this run.
    fn find_last_line(&self, n: usize, now: Instant) -> LastLine {
        let name = &self.locate(n).1.name;
        let log = self.logs(name, false, now, (&|_| true, SEARCHED));
        let last = log.iter().flatten().rev().find(|(_, line)| has_text(line));
        let (at, text) = last.map_or((now, ""), |(at, line)| (*at, line));
        LastLine::new(at, &self.pod().meta, name, false, text)
    }
}

fn has_text(line: &str) -> bool {
    !line.trim().is_empty()
}

fn add_line(lines: &mut Vec<LastLine>, new: LastLine) {
    if new.text.is_empty() || new.text.len() > MAX_LENGTH {
        // The new line is not kept. Drop the earlier lines too, or one of them would be reported for this failure.
        return lines.retain(|line| !line.has_same_printer(&new));
    }

    let earlier = Vec::from_iter((0..lines.len()).filter(|place| lines[*place].has_same_printer(&new)));
    if earlier.last().is_some_and(|last| lines[*last].uid == new.uid && lines[*last].text == new.text) {
        return;
    }
    if earlier.len() == MAX_OF_CONTAINER {
        lines.remove(earlier[0]);
    } else if lines.len() == MAX_OF_NODE {
        lines.remove(0);
    }
    lines.push(new);
}
