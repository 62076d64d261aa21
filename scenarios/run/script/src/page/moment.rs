//! When a reader types a command that only looks at the cluster. Pages show the finished Job or the second restart, and
//! leave the waiting to the reader.
//!
//! The command is tried in a copy of the run at later and later times. The run itself only waits, and prints what is
//! true then. If waiting brings the output no closer to the page's, the command is typed at once.

use page::{Command, Place};
use simulation::commands::{Effect, describe_kubectl};
use simulation::session::workstation::TerminalId;
use simulation::session::{Nanos, Session};

const SECOND: Nanos = 1_000_000_000;
/// The waiting times that are tried. [s]
const WAITS: [u64; 10] = [0, 2, 5, 10, 15, 20, 30, 45, 60, 90];
/// Time that such a command may take. [s]
const ANSWERS: u64 = 3;
/// Maximum number of events that are looked ahead, so that a large or busy cluster is not simulated many times over.
pub(crate) const MAX_EVENTS_AHEAD: u64 = 50_000;

/// Whether a command prints the present state and ends.
fn only_looks(text: &str) -> bool {
    let commands = describe_kubectl(text);
    let mut words = text.split_whitespace();
    matches!(words.next(), Some("kubectl" | "k"))
        && !words.any(|word| matches!(word, "&" | "&&"))
        && commands.iter().all(|command| command.effect == Effect::Reads && !command.is_endless)
        && commands.iter().any(|command| matches!(command.verb.as_str(), "get" | "describe" | "logs" | "events"))
}

/// How long to wait before a command is typed as `text`.
pub(crate) fn wait_before(session: &Session, at: TerminalId, command: &Command, text: &str) -> Nanos {
    let shown = command.shown.as_ref().filter(|_| command.place == Place::Machine && !command.fails);
    let Some(shown) = shown.filter(|_| only_looks(text)) else { return 0 };
    let mut ahead = session.clone();
    let is_too_far = |ahead: &Session| ahead.world().handled() - session.world().handled() > MAX_EVENTS_AHEAD;
    let mut best = (usize::MAX, 0);
    for wait in WAITS.map(|seconds| seconds * SECOND) {
        let then = session.now().saturating_add(wait);
        while ahead.now() < then && !is_too_far(&ahead) && !ahead.is_interrupted() {
            ahead.run_until(then.min(ahead.now() + SECOND));
        }
        let Some(printed) = printed(&mut ahead, at, text) else { break };
        best = best.min((page::distance(&shown.text, &printed), wait));
        if best.0 == 0 || is_too_far(&ahead) {
            break;
        }
    }
    best.1
}

/// What a command prints; `None` if it does not end.
fn printed(session: &mut Session, at: TerminalId, text: &str) -> Option<String> {
    const STEPS: u64 = 20;
    let process = session.type_command(at, text);
    let exit = (0..ANSWERS * STEPS).find_map(|_| {
        session.run_until(session.now() + SECOND / STEPS);
        session.poll(process)
    })?;
    Some([exit.stdout, exit.stderr].concat())
}
