//! Runs the steps of a lesson: types each command in the right terminal, and lets time pass.

mod chain;
mod course;
mod exercises;
mod facts;
mod lasting;
mod prepared;
mod real_programs;
mod retry;
mod section_figures;
mod settle;
mod terminals;
mod watching;

use std::collections::BTreeMap;

use page::{Command, Directive, Place, Step};
use regex::Regex;
use rhai::{Dynamic, Map};
use simulation::assumptions::LessonAssumption;
use simulation::commands::has_verb;
use simulation::session::workstation::{Awaited, CommandJournal, TerminalId};
use simulation::session::{Exit, Nanos, ProcessId};
use simulation::transcript::Kind;

pub(crate) use self::exercises::verdict;
use self::lasting::follows_container;
pub(crate) use self::lasting::{line_lasts, program_lasts};
use self::prepared::{prepare, type_unseen};
pub(crate) use self::settle::settle;
use self::settle::{final_state, is_left_alone};
pub(crate) use self::terminals::end_section;
use self::terminals::{choose_node, free_ports, interrupt, is_used_later, report_interrupt, terminal_for};
use super::commands::result;
use super::leaving_out;
use super::prose::add_mark;
use super::terminal::{explain_refused, open, type_in, wait_for_prompt};
use crate::call::Call;
use crate::drive::{Test, pass_to, pass_until, poll};
use crate::errors::{Fallible, Problem};
use crate::host::borrow;
use crate::page::{
    Following, LeftOut, Open, Outcome, Unfinished, UnplacedExcerpt, explain_by_gap, is_about_policies, readable,
    wait_before,
};

/// How long to wait for a command that should end by itself. After that it keeps running in its own terminal. [ns]
pub(crate) const COMMAND_TIMEOUT: Nanos = 900_000_000_000;
/// How long the reader watches a command that keeps running. [ns]
const LOOK: Nanos = 10_000_000_000;
/// How long to wait for the output of a command that was started with `&`. [ns]
const SECOND: Nanos = 1_000_000_000;
/// How long the reader watches at most while the lesson shows more output than the command has printed. [ns]
const LONG_LOOK: Nanos = 90_000_000_000;

/// Runs one step of the lesson. The argument is the number of the step.
pub(crate) fn step(call: &Call<'_>) -> Fallible<Dynamic> {
    let number = call.arg(0)?.as_int().ok().and_then(|number| usize::try_from(number).ok()).unwrap_or(usize::MAX);
    let page = with(call, |following| following.run.page.clone())?;
    match page.steps.get(number) {
        Some(Step::Directive { directive: Directive::Opening(_), .. }) | None => {}
        Some(step) => {
            section_figures::pass_step(call, step)?;
            course::go_to_step(call, step)?;
        }
    }

    match page.steps.get(number) {
        Some(Step::Directive { directive: Directive::Opening(setup), .. }) => course::begin(call, setup)?,
        Some(Step::Directive { directive: Directive::CourseSetup(setup), .. }) => {
            course::set_up_in_project(call, setup)?
        }
        Some(Step::Directive { directive: Directive::Expect(_) | Directive::Script(_), .. }) => {}
        Some(Step::Section { level, line, title }) => {
            // A heading such as "Terminal B" continues the work of "Terminal A", so it does not end the section.
            if !watching::numbers_terminal(title) {
                end_section(call, *level)?;
            }
            // A lesson that starts its cluster with a directive has no cluster yet at its first headings.
            if !title.trim().is_empty() && borrow(call.host).session.is_some() {
                of_line(call, *line, || add_mark(call, title.trim()))?;
            }
            with(call, |following| following.level = *level)?;
        }
        Some(Step::Command(command)) => {
            let place = page.steps[..number].iter().filter(|step| matches!(step, Step::Command(_))).count();
            exercises::warn_if_solved(call, command.line)?;
            type_command(call, command, place)?;
        }
        Some(Step::Directive { directive: Directive::Capture { name, pattern }, line }) => {
            capture(call, name, pattern, *line)?;
        }
        Some(Step::Directive { directive: Directive::Solution, line }) => exercises::prove(call, *line, false)?,
        Some(Step::Directive { directive: Directive::EndOfExercise, line }) => exercises::prove(call, *line, true)?,
        Some(Step::Directive { directive: Directive::Verify(_), line })
            if exercises::at_line(call, *line)?.is_some_and(|exercise| exercise.solution.is_some()) => {}
        Some(Step::Directive { directive, line }) => prepare(call, directive, *line)?,
        _ => {}
    }
    Ok(Dynamic::UNIT)
}

/// Types a command. `number` is its index among the lesson's commands.
pub(crate) fn type_command(call: &Call<'_>, command: &Command, number: usize) -> Fallible<()> {
    open(call)?;
    course::go_to(call, command.line)?;
    if let Some(session) = &mut borrow(call.host).session {
        CommandJournal(session).keep();
    }
    facts::record_generated(call);
    let done = of_line(call, command.line, || take_step(call, command, number));
    facts::record_generated(call);
    if let Some(session) = &mut borrow(call.host).session {
        CommandJournal(session).offer_values(BTreeMap::new());
    }
    done
}

/// Carries out a command, unless an experiment leaves it out.
fn take_step(call: &Call<'_>, command: &Command, number: usize) -> Fallible<()> {
    if borrow(call.host).experiment.is_none() || command.skip.is_some() {
        return carry_out(call, command, number);
    }
    let file = with(call, |following| following.name.clone())?;
    let place = borrow(call.host).in_source(crate::Place { file, line: command.line, column: 0 });
    let run = || {
        carry_out(call, command, number)?;
        let outcome = with(call, |following| following.run.outcomes.get(&number).cloned())?;
        let Some(outcome) = outcome else { return Ok(Dynamic::UNIT) };
        Ok(result(&Exit { code: outcome.exit.unwrap_or(0), stdout: outcome.stdout, stderr: outcome.stderr }))
    };
    // A later directive may capture a part of the output.
    let replace = |result: Dynamic| {
        let printed = result.read_lock::<Map>().and_then(|fields| Some(fields.get("stdout")?.to_string()));
        with(call, |following| following.printed.extend(printed))?;
        Ok(result)
    };
    let text = leaving_out::cut_to_first_line(&command.text).to_owned();
    leaving_out::take_step(call, place, text, run, replace).map(drop)
}

/// Runs a step, and attributes its transcript entries and its assumptions to `line` of the lesson.
fn of_line(call: &Call<'_>, line: usize, step: impl FnOnce() -> Fallible<()>) -> Fallible<()> {
    borrow(call.host).transcript.set_line(line);
    let done = step().and_then(|()| borrow(call.host).report_assumptions());
    borrow(call.host).transcript.set_line(0);
    done
}

fn with<T>(call: &Call<'_>, change: impl FnOnce(&mut Following) -> T) -> Fallible<T> {
    let mut host = borrow(call.host);
    host.page.as_mut().map(change).ok_or_else(|| Problem::new("only a lesson has steps").into())
}

/// Types a command, waits until it is done, and keeps its result.
fn carry_out(call: &Call<'_>, command: &Command, number: usize) -> Fallible<()> {
    let mut outcome = Outcome { line: command.line, command: command.text.clone(), ..Outcome::default() };
    if let Some(reason) = &command.skip {
        return left_out(call, outcome, number, LeftOut::ByAuthor(reason.clone()));
    }
    let text = match filled(call, command)? {
        Ok(text) => text,
        Err(reason) => return left_out(call, outcome, number, reason),
    };
    let at = terminal_for(call, command)?;
    let Some(at) = at else {
        return left_out(call, outcome, number, LeftOut::NoShell);
    };
    choose_node(call, &text)?;
    free_ports(call, command, &text)?;
    enforce_policies(call)?;
    apply_shown(call, at, command)?;
    let text = without_waiting(call, text, number)?;
    let before = {
        let mut host = borrow(call.host);
        let host = &mut *host;
        let (Some(session), Some(following)) = (&mut host.session, &mut host.page) else { return Ok(()) };
        following.save_files(session, at, &text, command);
        following.link_folder(session, at, &text);
        session.world().revision()
    };
    let closed = with_closed_documents(&text);
    if closed != text {
        with(call, |following| {
            following.assume(LessonAssumption::Retyped, "the indented end of the here-document", "")
        })?;
    }
    let text = closed;
    wait_for_shown(call, at, command, &text)?;
    let process = type_in(call, at, &text)?;
    if let Some(input) = &command.input {
        borrow(call.host).session()?.type_input(at, input);
    }
    outcome.names = with(call, |following| {
        let renamed = page::translate(&command.text, &following.names) != command.text;
        if renamed { following.names.clone() } else { Vec::new() }
    })?;
    let deadline = borrow(call.host).now().saturating_add(COMMAND_TIMEOUT);
    let goes_on = wait(call, at, process, &text, command)?;
    if goes_on && !command.fails && borrow(call.host).now() >= deadline {
        outcome.unfinished = Some(if lasting::is_wait(&text) { Unfinished::Wait } else { Unfinished::Other });
    } else if goes_on && !command.fails && lasting::has_end_condition(&text) {
        outcome.unfinished = Some(Unfinished::Stopped);
    }
    if text.trim_end().ends_with('&') {
        let soon = borrow(call.host).now().saturating_add(SECOND);
        pass_to(call, soon)?;
    }
    let mut process = process;
    for _ in 0..retry::TRIES {
        let Some(reason) = retry::find_reason(call, process, &text, command)? else { break };
        with(call, |following| following.assume(LessonAssumption::Retry, reason, "try again"))?;
        let later = borrow(call.host).now().saturating_add(retry::PAUSE);
        pass_to(call, later)?;
        process = type_in(call, at, &text)?;
        wait(call, at, process, &text, command)?;
    }
    let exit = poll(call, process)?;
    if let Some(exit) = &exit {
        borrow(call.host).flush(process)?;
        outcome.exit = Some(exit.code);
        outcome.is_planned_timeout = lasting::is_planned_timeout(&text, exit.code);
        let known = borrow(call.host).processes.get(&process).cloned().unwrap_or_default();
        outcome.output = readable(&known.output).into_owned();
        (outcome.stdout, outcome.stderr) = (known.stdout, known.stderr);
    } else if goes_on {
        let mut host = borrow(call.host);
        host.background += 1;
        let job = host.background;
        host.processes.entry(process).or_default().number = Some(job);
    }
    if goes_on {
        outcome.output = borrow(call.host)
            .processes
            .get(&process)
            .map(|known| readable(&known.output).into_owned())
            .unwrap_or_default();
    }
    facts::update_outcomes(call)?;
    outcome.facts = facts::read_facts(call, process)?;
    facts::learn_from(call, at, &outcome);
    outcome.is_guessed = with(call, |following| following.has_guessed())?;
    outcome.unplaced_excerpts = report_unplaced_excerpts(call, command, &outcome)?;
    let handles_image = outcome.facts.has_handled_image;
    outcome.has_other_output =
        handles_image || with(call, |following| following.run.page.plan.substitutes.contains_key(&command.line))?;
    report_assumptions(call, command)?;
    outcome.gap = with(call, |following| following.unsimulated.find_gap(command, &outcome))?;
    let lack = facts::explain_lack(call, command, &outcome)?.or_else(|| explain_by_gap(command, &outcome));
    let unsimulated = with(call, |following| match lack {
        // An image build counts as run. But its output differs from a real build's, so a variable or a file that
        // receives the output is marked as not simulated.
        None if handles_image => {
            following.unsimulated.reason(&outcome.facts, Some(LeftOut::program("docker"))).and(None)
        }
        lack => following.unsimulated.reason(&outcome.facts, lack),
    })?;
    let refused = explain_refused(call, &text, &outcome.output)?.filter(|_| !command.fails);
    let is_excused = outcome.is_planned_timeout || unsimulated.is_some() && outcome.exit != Some(0);
    outcome.leave_out(refused.or(unsimulated));
    with(call, |following| following.unsimulated.note_gap(&text, &outcome))?;
    if !handles_image {
        check_failure(call, command, &outcome)?;
    }
    outcome.sign = course::sign_of_failure(call, at, &text, &outcome);
    outcome.sightings = course::collect_sightings(call, at, command, &text, &outcome);
    if let Some(exit) = exit.filter(|_| !command.fails && !is_excused) {
        borrow(call.host).process_ended(process, &exit)?;
    }
    if let Some(shown) = &command.shown {
        let mut host = borrow(call.host);
        let host = &mut *host;
        if let (Some(session), Some(following)) = (&host.session, &mut host.page) {
            following.compare_names(&shown.text, &outcome.output, session);
        }
    }
    let watch = keep_outcome(call, command, &text, Open { at, process, command: number, level: 0 }, outcome)?;
    if let Some(open) = watch {
        watching::watch_until_quiet(call, open)?;
        report_interrupt(call, open, "when the cluster is quiet")?;
        interrupt(call, open)?;
    }
    if command.place == Place::Container || watching::is_followed_at_once(call, at, command, before)? {
        return Ok(());
    }
    settle(call, before)
}

/// Stores the outcome of a command. Returns the command if it is a watch that the reader stops before the next command.
fn keep_outcome(
    call: &Call<'_>,
    command: &Command,
    text: &str,
    mut open: Open,
    outcome: Outcome,
) -> Fallible<Option<Open>> {
    with(call, |following| {
        following.printed.push(format!("{}{}", outcome.stdout, outcome.stderr));
        following.note_typed(open.process, open.command);
        let is_running = outcome.exit.is_none();
        if is_running {
            let page = &following.run.page;
            let outlasts_section = page.plan.is_background(command.line) || is_used_later(page, command, text);
            open.level = if outlasts_section { 0 } else { following.level };
            following.open.push(open);
        }
        let ends = is_running && watching::ends_when_quiet(&following.run, command, open.command, &outcome.output);
        following.run.outcomes.insert(open.command, outcome);
        ends.then_some(open)
    })
}

/// Warns about the excerpts for the current command whose file, or position in the file, is uncertain. Returns them.
fn report_unplaced_excerpts(call: &Call<'_>, command: &Command, outcome: &Outcome) -> Fallible<Vec<UnplacedExcerpt>> {
    let unplaced = {
        let mut host = borrow(call.host);
        let host = &mut *host;
        let (Some(session), Some(following)) = (&host.session, &mut host.page) else { return Ok(Vec::new()) };
        following.check_guesses(session, command, outcome);
        std::mem::take(&mut following.unplaced)
    };
    for excerpt in &unplaced {
        let text = format!("{}: {}", with(call, |following| following.place(excerpt.line))?, excerpt.describe());
        let mut host = borrow(call.host);
        host.say_caveat(&text)?;
        host.warnings.push(text);
    }
    Ok(unplaced)
}

/// Applies a manifest that a command needs, if the lesson shows the manifest but has no command that applies it.
fn apply_shown(call: &Call<'_>, at: TerminalId, command: &Command) -> Fallible<()> {
    let (before, apply) = {
        let mut host = borrow(call.host);
        let host = &mut *host;
        let (Some(session), Some(following)) = (&mut host.session, &mut host.page) else { return Ok(()) };
        (session.world().revision(), following.apply_first(session, at, command))
    };
    let Some(apply) = apply else { return Ok(()) };
    let process = type_in(call, at, &apply)?;
    wait(call, at, process, &apply, command)?;
    borrow(call.host).flush(process)?;
    settle(call, before)
}

/// Adds `--wait=false` to a `kubectl delete` if the lesson shows `Terminating` in the output of the next command.
/// Otherwise the object would be gone before that command runs.
fn without_waiting(call: &Call<'_>, text: String, number: usize) -> Fallible<String> {
    with(call, |following| {
        let next = following.run.page.commands().nth(number + 1).filter(|next| !line_lasts(&next.text));
        let is_seen = next.and_then(|next| next.shown.as_ref()).is_some_and(|shown| shown.text.contains("Terminating"));
        let is_plain = !text.contains(['&', '|', ';', '#', '\n']) && !text.contains("--wait");
        if !(is_seen && is_plain && text.starts_with("kubectl ") && has_verb(&text, "delete")) {
            return text;
        }
        following.assume(LessonAssumption::Meanwhile, "kubectl delete", "");
        format!("{text} --wait=false")
    })
}

/// Makes the cluster enforce NetworkPolicies if the lesson is about them and the network plugin does not enforce them.
fn enforce_policies(call: &Call<'_>) -> Fallible<()> {
    if !with(call, |following| following.printed.is_empty() && is_about_policies(&following.run.page))? {
        return Ok(());
    }
    let is_assumed = {
        let mut host = borrow(call.host);
        let world = host.session()?.world_mut();
        let before = world.enforces_policies();
        world.enforce_policies();
        world.enforces_policies() && !before
    };
    if is_assumed {
        with(call, |following| following.assume(LessonAssumption::Policies, "NetworkPolicies", ""))?;
    }
    Ok(())
}

/// Lets time pass if the lesson shows a state that the cluster has not reached yet.
fn wait_for_shown(call: &Call<'_>, at: TerminalId, command: &Command, text: &str) -> Fallible<()> {
    let wait = wait_before(borrow(call.host).session()?, at, command, text);
    if wait == 0 {
        return Ok(());
    }
    let later = borrow(call.host).now().saturating_add(wait);
    pass_to(call, later)?;
    borrow(call.host)
        .say(Kind::Simulator, &format!("· waited {} s, as the lesson shows a later state", wait / SECOND))?;
    Ok(())
}

/// Notes a command that does not run.
fn left_out(call: &Call<'_>, mut outcome: Outcome, number: usize, reason: LeftOut) -> Fallible<()> {
    let first = outcome.command.lines().next().unwrap_or_default();
    borrow(call.host).say(Kind::Simulator, &format!("· left out: {first}   ({reason})"))?;
    outcome.leave_out(Some(reason));
    with(call, |following| {
        following.forget_assumptions();
        if !following.run.page.plan.is_replaced(outcome.line) {
            following.unsimulated.note_gap(&outcome.command, &outcome);
        }
        following.run.outcomes.insert(number, outcome);
    })
}

/// Shows what was assumed for a command that has been typed.
fn report_assumptions(call: &Call<'_>, command: &Command) -> Fallible<()> {
    let without_tls = borrow(call.host).session()?.take_without_tls();
    let assumptions = with(call, |following| {
        without_tls.into_iter().for_each(|client| following.assume(LessonAssumption::EtcdTls, client, ""));
        following.take_assumptions(command)
    })?;
    assumptions.into_iter().try_for_each(|assumption| borrow(call.host).assume(assumption))
}

/// Records a failed expectation if the lesson expects a command to fail and the command succeeds.
fn check_failure(call: &Call<'_>, command: &Command, outcome: &Outcome) -> Fallible<()> {
    let may_succeed = with(call, |following| following.run.page.plan.may_fail(command.line))?;
    if command.fails && !may_succeed && outcome.exit == Some(0) {
        let mut host = borrow(call.host);
        let place = call.place();
        let message = format!("the lesson expects this to fail: {}", command.text.lines().next().unwrap_or_default());
        host.checked(false, &message, "", place, None)?;
    }
    Ok(())
}

/// The command with its placeholders filled in, as a reader would type it, or the reason why that is not possible.
fn filled(call: &Call<'_>, command: &Command) -> Fallible<Result<String, LeftOut>> {
    let mut host = borrow(call.host);
    let host = &mut *host;
    let (Some(session), Some(following)) = (&mut host.session, &mut host.page) else {
        return Ok(Ok(command.text.clone()));
    };
    let text = following.run.page.plan.filled(command.line, &command.text);
    let filled = following.filled(&Command { text, ..command.clone() }, session);
    if let Ok(text) = &filled {
        following.offer_variables(command, text, session);
    }
    Ok(filled)
}

/// Waits until a command is done. Returns true if the command keeps running, as a watch does.
fn wait(call: &Call<'_>, at: TerminalId, process: ProcessId, text: &str, command: &Command) -> Fallible<bool> {
    let began = borrow(call.host).now();
    let deadline = |length| began.saturating_add(length);
    pass_until(call, deadline(LOOK), Test::Always, &mut || {
        let done = poll(call, process)?.is_some();
        Ok(done || borrow(call.host).session()?.awaited(at).is_some())
    })?;
    if poll(call, process)?.is_none() {
        watching::wait_for_condition(call, at, process, text, command)?;
    }
    borrow(call.host).collect()?;
    if poll(call, process)?.is_some() {
        return Ok(false);
    }
    let awaited = borrow(call.host).session()?.awaited(at);
    // For a command in a container, only its text can say whether it keeps running. The terminal's foreground process
    // is just the kubectl that connects to the container.
    let running = match command.place {
        Place::Container => Vec::new(),
        _ => borrow(call.host).session()?.foreground_at(at),
    };
    let is_interrupted = with(call, |following| {
        following.run.page.commands().find(|next| next.line > command.line).is_some_and(|next| next.interrupts)
    })?;
    let alone = with(call, |following| is_left_alone(&following.run.page, command))?;
    let keeps_running = line_lasts(text) || running.iter().any(|words| program_lasts(words));
    let is_waited_out = !alone && lasting::has_time_limit(text);
    let lasts = awaited != Some(Awaited::RestOfCommand) && (is_interrupted || keeps_running && !is_waited_out);
    // An interactive program in a container, such as mysql, takes the lesson's next commands as its input.
    if awaited == Some(Awaited::Input)
        && !lasts
        && (command.place == Place::Container || borrow(call.host).session()?.is_remote(at))
    {
        borrow(call.host).session()?.accept_program(process);
        borrow(call.host).collect()?;
        return Ok(false);
    }
    if lasts || awaited.is_none() && running.iter().any(|words| follows_container(words)) {
        // A reader watches until the output that the lesson shows has appeared, or until a started container has ended.
        let lines = command.shown.as_ref().map_or(0, |shown| shown.text.lines().count());
        let lines = if running.iter().any(|words| follows_container(words) && words.iter().any(|word| word == "run")) {
            usize::MAX
        } else {
            lines
        };
        let state = final_state(command);
        let mut seen = 0;
        pass_until(call, deadline(if alone { LOOK } else { LONG_LOOK }), Test::Always, &mut || {
            let has_all = borrow(call.host).processes.get(&process).map_or(lines == 0, |known| {
                let count = known.output.lines().count();
                let is_new = std::mem::replace(&mut seen, count) != count;
                count >= lines && state.as_ref().is_none_or(|state| is_new && page::distance(state, &known.output) == 0)
            });
            Ok(poll(call, process)?.is_some() || has_all)
        })?;
        borrow(call.host).collect()?;
        return Ok(poll(call, process)?.is_none());
    }
    if real_programs::keeps_running(call, process, command, &running)? {
        return Ok(true);
    }
    wait_for_prompt(call, at, process, deadline(COMMAND_TIMEOUT))?;
    Ok(poll(call, process)?.is_none())
}

/// Removes the indentation of a here-document. Lessons often indent the closing `EOF` with the rest of the block, and a
/// shell would then not find it.
fn with_closed_documents(text: &str) -> String {
    let lines: Vec<&str> = text.lines().collect();
    let Some(mark) = lines.first().and_then(|line| line.split("<<").nth(1)) else { return text.to_owned() };
    let mark = mark.trim_start_matches('-').trim_start();
    let mark = mark.split(|c: char| c.is_whitespace() || ";|>&".contains(c)).next().unwrap_or_default();
    let mark = mark.trim_matches(['\'', '"', '\\']);
    let end = lines.iter().skip(1).position(|line| line.trim() == mark).map(|at| at + 1);
    let Some(end) = end.filter(|end| !mark.is_empty() && lines[*end] != mark) else { return text.to_owned() };
    let indent = lines[end].len() - lines[end].trim_start().len();
    let shifted = |line: &str| {
        let blanks = line.len() - line.trim_start().len();
        line[blanks.min(indent)..].to_owned()
    };
    let all =
        lines.iter().enumerate().map(|(n, line)| if n == 0 || n > end { (*line).to_owned() } else { shifted(line) });
    all.collect::<Vec<_>>().join("\n")
}

/// Stops all commands that are still running at the end of the lesson.
pub(crate) fn end_page(call: &Call<'_>) -> Fallible<Dynamic> {
    section_figures::close_section(call)?;
    course::go_to(call, 0)?;
    end_section(call, 0)?;
    facts::update_outcomes(call)?;
    facts::record_generated(call);
    with(call, |following| following.run.leave_out_shortened())?;
    course::check_failing(call)?;
    Ok(Dynamic::UNIT)
}

/// Sets a shell variable to a part of what was printed.
fn capture(call: &Call<'_>, name: &str, pattern: &str, line: usize) -> Fallible<()> {
    let pattern = Regex::new(pattern).map_err(|error| Problem::new(error.to_string()))?;
    let found = with(call, |following| {
        let last = following.printed.iter().rev();
        last.filter_map(|text| Some(pattern.captures(text)?.get(1)?.as_str().to_owned())).next()
    })?;
    let Some(value) = found else {
        let problem = Problem::new(format!("no output before line {line} of the lesson matches `{pattern}`"));
        return Err(problem.hint("the pattern is a regular expression over the output of the commands above").into());
    };
    open(call)?;
    let at = with(call, |following| following.terminal)?;
    let quoted = value.replace('\'', "'\\''");
    type_unseen(call, at, &format!("{name}='{quoted}'"))
}
