//! How long a page waits for a real program. Nothing tells whether one will end, and a recording takes real time.

use page::Command;
use simulation::session::ProcessId;
use simulation::transcript::Kind;

use super::settle::is_left_alone;
use super::{COMMAND_TIMEOUT, LONG_LOOK, SECOND, with};
use crate::call::Call;
use crate::drive::{Test, pass_until, poll};
use crate::errors::Fallible;
use crate::host::borrow;
use crate::page::Open;

/// The beginnings of the options with which a program waits for the cluster, and then ends.
const WAITING: [&str; 4] = ["--atomic", "--rollback-on-failure", "--timeout", "--wait"];

/// Waits for the real program of a command, if it has one; true if that keeps running in its terminal.
pub(super) fn keeps_running(
    call: &Call<'_>,
    process: ProcessId,
    command: &Command,
    foreground: &[Vec<String>],
) -> Fallible<bool> {
    let Some(program) = borrow(call.host).session()?.real_program_of(process).map(|(it, _)| it.clone()) else {
        return Ok(false);
    };
    if !foreground.iter().any(|words| words.get(1..) == Some(&program.arguments)) {
        return Ok(false);
    }

    let ends = program.arguments.iter().any(|word| WAITING.iter().any(|option| word.starts_with(option)));
    let is_left = command.terminal.is_some() || with(call, |following| is_left_alone(&following.run.page, command))?;
    if is_left && !ends {
        return Ok(true);
    }

    let deadline = borrow(call.host).now().saturating_add(if ends { COMMAND_TIMEOUT } else { LONG_LOOK });
    let has_ended = pass_until(call, deadline, Test::Always, &mut || {
        let is_done = poll(call, process)?.is_some();
        Ok(is_done || borrow(call.host).session()?.real_program_of(process).is_none_or(|(it, _)| *it != program))
    })?;

    if !has_ended {
        let text = format!("{} is still running, and the lesson continues in another terminal", program.program);
        borrow(call.host).say_caveat(&text)?;
    }
    Ok(!has_ended)
}

/// Before Ctrl-C, gives controllers the time to act on the last commands.
pub(super) fn watch_before_stopping(call: &Call<'_>, open: &[Open]) -> Fallible<()> {
    let controller = || {
        let host = borrow(call.host);
        let session = host.session.as_ref()?;
        // The reader of a live site may have watched already.
        let unfinished = open.iter().filter(|open| !session.is_replayed_to_end(open.process));
        let mut programs = unfinished.filter_map(|open| session.real_program_of(open.process));
        programs.find(|(_, uses_cluster)| *uses_cluster).map(|(command, _)| command.line())
    };
    let Some(line) = controller() else { return Ok(()) };

    let began = borrow(call.host).now();
    pass_until(call, began.saturating_add(LONG_LOOK), Test::Always, &mut || Ok(controller().is_none()))?;
    let seconds = (borrow(call.host).now() - began) / SECOND;
    borrow(call.host).say(Kind::Simulator, &format!("· watched {line} for another {seconds} s"))
}
