//! Commands for a running cluster, from another terminal.

use diagnostics::Diagnostic;
use simulation::duration;
use simulation::session::{Nanos, Session};

use super::pace::Speed;
use super::{Live, save};

/// The commands, for messages.
pub const ORDERS: &str = "\
crash node/worker-1      powers off a node or zone/a, or kills a process such as kube-scheduler
terminate NAME           stops it gracefully (SIGTERM)
hang NAME                it stops answering, until resume NAME
restart node/worker-1    starts it again
heal                     ends all faults of the network
pause, resume            stops virtual time, and lets it run again
step 10s                 advances virtual time at once
speed 10x                1x, 10x, max
mark TEXT                a mark in the charts of the recording
save cluster.json        all objects, from which a script can start: cluster(#{ from: … })
page                     a new link to the run viewer
fingerprint              the run so far as a number: a run of the recording ends with the same";

/// Virtual time after which a step looks for Ctrl-C.
const SLICE: Nanos = 10_000_000_000;

impl Live {
    /// Carries out a command; returns a line about it, or a sentence about what is wrong.
    pub(super) fn control(&mut self, command: &str) -> Result<String, String> {
        let (verb, rest) = command.trim().split_once(' ').unwrap_or((command.trim(), ""));
        let rest = rest.trim();
        let now = self.session.now();
        let on_session: fn(&mut Session, &str) -> Result<String, Diagnostic> = match verb {
            "crash" => |session, name| session.crash(name, false),
            "terminate" => |session, name| session.crash(name, true),
            "restart" => Session::restart,
            "hang" => Session::hang,
            "resume" if !rest.is_empty() => Session::resume,
            "heal" => |session, _| Ok(session.heal()),
            "mark" if rest.is_empty() => return Err("`mark` needs a label, such as `mark new version`".to_owned()),
            "mark" => |session, text| {
                session.mark(text);
                Ok(format!("marked: {text}"))
            },
            "pause" => {
                self.pace.change(None, now);
                return Ok(format!("paused at {}", duration::text(now)));
            }
            "resume" | "speed" => {
                let speed = if verb == "speed" { rest.parse::<Speed>()? } else { self.pace.speed() };
                self.pace.change(Some(speed), now);
                return Ok(format!("goes on from {}", duration::text(now)));
            }
            "save" => return Ok(save::document(&self.session)),
            "fingerprint" => {
                self.note_time();
                return Ok(format!("{:016x}", self.session.statistics().fingerprint));
            }
            "step" => {
                let end = now.saturating_add(duration::parse(rest)?);
                let interrupt = self.interrupt.clone();
                let interrupted = || interrupt.signal().is_some();
                while self.session.now() < end && !interrupted() {
                    let mut until = end.min(self.session.now().saturating_add(SLICE));
                    if self.webhooks.exist() {
                        self.await_webhooks();
                        until = self.session.next_at().map_or(until, |next| next.min(until));
                    }
                    self.session.run_unless(until.min(self.next_plan()), false, &interrupted);
                    self.run_due_plans();
                }
                self.pace.moved(self.session.now());
                self.note_time();
                return Ok(format!("it is {}", duration::text(self.session.now())));
            }
            _ => return Err(format!("`{command}` is not a command; the commands are:\n{ORDERS}")),
        };
        if rest.is_empty() && verb != "heal" {
            return Err(format!("`{verb}` needs a name, such as `{verb} node/worker-1`"));
        }
        let done = on_session(&mut self.session, rest).map_err(|error| error.to_string())?;
        if let Some(recording) = &mut self.recording {
            recording.ordered(now, verb, if verb == "heal" { &[] } else { std::slice::from_ref(&rest) });
        }
        Ok(done)
    }
}
