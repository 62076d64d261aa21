//! `timeout`.
//!
//! Models: coreutils src/timeout.c; busybox coreutils/timeout.c, which reports the end by the signal with 143.

use super::timing::duration;
use crate::tools::options::Options;
use crate::{Disposition, Ended, Errno, Pid, Program, Signal, Spawn, Step, System, Wait};
use kernel::{Duration, Instant};

#[derive(Clone, Debug, Default)]
pub(in crate::tools) struct Timeout {
    run: Option<Run>,
}

#[derive(Clone, Debug)]
struct Run {
    child: Pid,
    until: Instant,
    signal: Signal,
    /// Time from the signal to SIGKILL.
    timeout: Option<Duration>,
    expired: bool,
    /// Whether its exit code is the command's also after the time is over.
    preserves_status: bool,
}

impl Program for Timeout {
    fn resume(&mut self, system: &mut System<'_>) -> Step {
        if self.run.is_none() {
            match start(system) {
                Ok(run) => self.run = Some(run),
                Err(code) => return Step::Exit(code),
            }
        }
        let Some(run) = &mut self.run else { return Step::Exit(1) };
        while let Some(signal) = system.take_signal() {
            system.kill(run.child, signal).ok();
        }
        if let Some(ended) = system.reap(run.child) {
            let killed = matches!(ended, Ended::Killed(Signal::KILL));
            return Step::Exit(if run.expired && !run.preserves_status && !killed { 124 } else { ended.code() });
        }
        if system.now() >= run.until {
            let signal = if run.expired { Signal::KILL } else { run.signal };
            system.kill(run.child, signal).ok();
            run.expired = true;
            run.until = run.timeout.take().map_or(Instant::NEVER, |timeout| system.now() + timeout);
            return Step::Wait(Wait::Turn);
        }
        Step::Wait(Wait::Any(vec![Wait::Child(run.child), Wait::Until(run.until)]))
    }

    fn duplicate(&self) -> Box<dyn Program> {
        Box::new(self.clone())
    }
}

fn start(system: &mut System<'_>) -> Result<Run, i32> {
    let spec = &["s,signal=", "k,kill-after=", "preserve-status", "foreground", "~v,verbose"];
    let options = Options::leading(system, spec)?;
    let name = options.value("s").unwrap_or("TERM");
    let bad = |system: &mut System<'_>, text: &str| match system.is_gnu() {
        true => system.misused(&format!("invalid time interval '{text}'")),
        false => system.fail(format!("invalid number '{text}'")),
    };
    let Some(signal) = Signal::named(name) else {
        return Err(system.fail_as(format!("{name}: invalid signal"), format!("unknown signal '{name}'")));
    };
    let timeout = match options.value("k") {
        Some(text) => Some(duration(text).ok_or_else(|| bad(system, text))?),
        None => None,
    };
    let Some((text, command)) = options.operands.split_first().filter(|(_, command)| !command.is_empty()) else {
        return Err(if system.is_gnu() { system.misused("missing operand") } else { system.show_usage() });
    };
    let time = duration(text).ok_or_else(|| bad(system, text))?;
    let until = if time == Duration::ZERO { Instant::NEVER } else { system.now() + time };
    let child = system
        .spawn(Spawn { argv: command.to_vec(), ..Spawn::default() })
        .map_err(|error| not_started(system, &command[0], error))?;
    for signal in [Signal::TERM, Signal::INT, Signal::HUP] {
        system.handle(signal, Disposition::Catch);
    }
    let preserves_status = options.has("preserve-status") || !system.is_gnu();
    Ok(Run { child, until, signal, timeout, expired: false, preserves_status })
}

/// Reports that a command cannot be run; returns 126 or 127.
pub(super) fn not_started(system: &mut System<'_>, name: &str, error: Errno) -> i32 {
    let gnu = match system.tool().as_str() {
        "env" => format!("'{name}': {error}"),
        _ => format!("failed to run command '{name}': {error}"),
    };
    match system.tool().as_str() {
        "xargs" => system.fail(format!("{name}: {error}")),
        _ => system.fail_as(gnu, format!("can't execute '{name}': {error}")),
    };
    if error == Errno::NotFound { 127 } else { 126 }
}
