//! The environment that a page prepares for its reader, and its checks: files and scripts that readers do not see.

use go::shellescape;
use page::{Command, Directive};
use simulation::assumptions::LessonAssumption;
use simulation::session::workstation::TerminalId;
use simulation::session::{Exit, Nanos, ProcessId};

use super::facts::{explain_missing_program, read_facts};
use super::lasting::line_lasts;
use super::settle::settle;
use super::terminals::terminal_for;
use super::{COMMAND_TIMEOUT, LONG_LOOK, report_assumptions, with};
use crate::call::Call;
use crate::drive::{pass_to, poll};
use crate::errors::{Fallible, Problem};
use crate::functions::terminal::{open, type_in, wait_for_prompt};
use crate::host::borrow;
use crate::page::{Outcome, Tries};

/// Where the scripts are on the reader's machine.
const SCRIPTS: &str = "/opt/lesson";

/// Carries out a directive that is about a file of the page's folder.
pub(super) fn prepare(call: &Call<'_>, directive: &Directive, line: usize) -> Fallible<()> {
    open(call)?;
    let main = with(call, |following| following.terminal)?;
    match directive {
        Directive::Folder(path) => type_unseen(call, main, &format!("cd {}", quoted(path))),
        Directive::Asset { file, target, executable } => match copy(call, file, target)? {
            Some(_) if *executable => type_unseen(call, main, &format!("chmod +x {}", quoted(target))),
            _ => Ok(()),
        },
        Directive::Setup(file) | Directive::Source(file) => {
            let is_sourced = matches!(directive, Directive::Source(_));
            let at =
                if is_sourced { terminal_for(call, &Command::default())?.unwrap_or(main) } else { own_terminal(call)? };
            let before = borrow(call.host).session()?.world().revision();
            if let Some((process, Some(exit))) = run(call, at, if is_sourced { "source" } else { "bash" }, file)? {
                let outcome = Outcome { facts: read_facts(call, process)?, ..Outcome::default() };
                with(call, |following| following.unsimulated.note_gap(&format!("bash {file}"), &outcome))?;
                borrow(call.host).process_ended(process, &exit)?;
            }
            note_set_up(call)?;
            settle(call, before)
        }
        Directive::SetupBlock(block) => set_up(call, &block.text),
        Directive::Verify(file) => verify(call, file, line),
        _ => Ok(()),
    }
}

/// Runs a set-up that stands in the page. Each of its commands has to succeed.
pub(super) fn set_up(call: &Call<'_>, text: &str) -> Fallible<()> {
    let at = own_terminal(call)?;
    let path = format!("{SCRIPTS}/setup.sh");
    let (before, deadline) = {
        let mut host = borrow(call.host);
        let session = host.session()?;
        session.work_on_node(0);
        session.save_file(at, &path, text.as_bytes().to_vec());
        (session.world().revision(), session.now().saturating_add(COMMAND_TIMEOUT))
    };
    let process = type_in(call, at, &format!("bash -e {path}"))?;
    wait_for_prompt(call, at, process, deadline)?;
    let exit = poll(call, process)?;
    borrow(call.host).flush(process)?;
    // A reader could read the cause there.
    borrow(call.host).session()?.remove_file(&path);
    note_set_up(call)?;
    if exit.as_ref().is_none_or(|exit| exit.code != 0) {
        borrow(call.host).checked(false, "the set-up succeeds", &remark(exit), call.place(), None)?;
    }
    settle(call, before)
}

fn note_set_up(call: &Call<'_>) -> Fallible<()> {
    if let Some(clusters) = borrow(call.host).session()?.clusters_mut() {
        clusters.note_set_up();
    }
    Ok(())
}

/// Types a command that the transcript does not show.
pub(super) fn type_unseen(call: &Call<'_>, at: TerminalId, text: &str) -> Fallible<()> {
    let process = borrow(call.host).session()?.type_command(at, text);
    wait_for_prompt(call, at, process, Nanos::MAX)
}

/// A text as one word of a shell, in which only the home folder is expanded.
pub(super) fn quoted(path: &str) -> String {
    let (home, rest) = match path.strip_prefix('~') {
        Some(rest) if rest.is_empty() || rest.starts_with('/') => ("~/", rest.trim_start_matches('/')),
        _ => ("", path),
    };
    let rest = shellescape::quote_unless(rest, |c| c.is_ascii_alphanumeric() || "/._-".contains(c));
    format!("{home}{rest}")
}

/// A new terminal in the reader's home folder. It has none of the reader's variables.
fn own_terminal(call: &Call<'_>) -> Fallible<TerminalId> {
    let at =
        borrow(call.host).session()?.open_terminal(None).ok_or_else(|| Problem::new("no terminal can be opened"))?;
    type_unseen(call, at, "cd")?;
    Ok(at)
}

/// Copies a file of the page's folder to the machine, and returns its content. One that cannot be read is a failed
/// expectation: the page goes on without it.
fn copy(call: &Call<'_>, file: &str, target: &str) -> Fallible<Option<Vec<u8>>> {
    let at = with(call, |following| following.terminal)?;
    let mut host = borrow(call.host);
    match host.files.folder(&host.options.overrides.folder).picture(file) {
        Ok(content) => {
            let content = inputs::files::restore_line_ends(file, content);
            host.session()?.save_file(at, target, content.clone());
            Ok(Some(content))
        }
        Err(why) => {
            host.checked(false, &format!("{file} can be read"), &format!(": {why}"), call.place(), None).map(|()| None)
        }
    }
}

/// Runs a script until it ends, or goes on in the background; `None` if it cannot be read.
fn run(call: &Call<'_>, at: TerminalId, how: &str, file: &str) -> Fallible<Option<(ProcessId, Option<Exit>)>> {
    let path = format!("{SCRIPTS}/{}", file.replace("../", "").trim_start_matches("./"));
    let Some(script) = copy(call, file, &path)? else { return Ok(None) };
    let process = type_in(call, at, &format!("{how} {}", quoted(&path)))?;
    let timeout = if line_lasts(&String::from_utf8_lossy(&script)) { LONG_LOOK } else { COMMAND_TIMEOUT };
    let deadline = borrow(call.host).now().saturating_add(timeout);
    wait_for_prompt(call, at, process, deadline)?;
    let exit = poll(call, process)?;
    let mut host = borrow(call.host);
    host.flush(process)?;
    if exit.is_none() {
        host.background += 1;
        host.processes.entry(process).or_default().number = Some(host.background);
        host.say_caveat(&format!("{file} is still running, and the lesson continues"))?;
    }
    Ok(Some((process, exit)))
}

/// Expects a script to succeed. A reader tries again while the cluster is still at work.
fn verify(call: &Call<'_>, file: &str, line: usize) -> Fallible<()> {
    let at = own_terminal(call)?;
    let mut pauses = Tries::Three.pauses().iter().copied().skip(1);
    let exit = loop {
        let Some((process, exit)) = run(call, at, "bash", file)? else { return Ok(()) };
        if let Some(why) = explain_missing_program(call, &read_facts(call, process)?)? {
            let text = format!("{} is not checked: {why}", with(call, |it| it.place(line))?);
            let mut host = borrow(call.host);
            host.say_caveat(&text)?;
            host.warnings.push(text);
            return Ok(());
        }
        let Some(pause) = pauses.next().filter(|_| exit.as_ref().is_some_and(|exit| exit.code != 0)) else {
            break exit;
        };
        with(call, |following| {
            following.assume(LessonAssumption::Retry, &format!("{file} fails at first"), "wait and try again")
        })?;
        let later = borrow(call.host).now().saturating_add(pause);
        pass_to(call, later)?;
    };
    let holds = exit.as_ref().is_some_and(|exit| exit.code == 0);
    if !holds {
        with(call, |following| following.forget_assumptions())?;
    }
    report_assumptions(call, &Command { line, ..Command::default() })?;
    borrow(call.host).checked(holds, &format!("{file} succeeds"), &remark(exit), call.place(), None)
}

/// How a script has failed.
fn remark(exit: Option<Exit>) -> String {
    match exit {
        Some(Exit { code: 0, .. }) => String::new(),
        Some(Exit { code, stdout, stderr }) => {
            let said = stdout.lines().chain(stderr.lines()).rfind(|line| !line.trim().is_empty());
            format!(": exit code {code}{}", said.map(|line| format!(": {}", line.trim())).unwrap_or_default())
        }
        None => ": it does not end".to_owned(),
    }
}
