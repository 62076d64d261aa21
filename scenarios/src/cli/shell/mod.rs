//! `wavetank shell [PAGE or SCRIPT]`: the terminal of pages, interactive.
//!
//! * `keyboard` – a user at a terminal, with a clock; `editor` – their editor.

mod editor;
mod keyboard;

use std::io::{BufRead, IsTerminal};
use std::path::{Path, PathBuf};

use artifacts::writer::{self, Audience, Readers};
use clap::Args;
use inputs::files::{UserFiles, decode_lossy};
use script::console::{Action, Console, Input, Pace, Record, Reply, Source, Start};
use simulation::transcript::{Kind, Line};
use wavetank_engine::kernel::hash_bytes;

use super::error::{CommandError, CommandResult};
use super::run::{CommonArgs, read_profile};
use super::terminal::coloured;
use super::{FINE, print, signals};

/// The arguments of `wavetank shell`.
#[derive(Debug, Args)]
#[command(after_help = "\
The terminal is a simulated bash with kubectl, etcdctl and ssh. Type `help` there to list wavetank's own commands, \
such as pause, jump, why, faults, undo and save, and check and hint for exercises. If you pipe commands into \
`wavetank shell`, they run as in a lesson, and virtual time does not follow the real clock.

Examples:
  wavetank shell                   start with a new cluster, like one that kind creates
  wavetank shell my-lab.rhai       run the script, then continue on its cluster
  wavetank shell lesson.md --step  run the lesson block by block, by typing `next`
  wavetank new ex --template exercises/five-faults.md && wavetank shell ex.md --student kim")]
pub(super) struct ShellArgs {
    /// A lesson or script to run first. It runs to its end, or to its first exercise
    #[arg(value_name = "SCRIPT")]
    script: Option<PathBuf>,
    /// Start at this exercise of the lesson, counted from 1
    #[arg(long, value_name = "N", requires = "script", group = "start")]
    exercise: Option<usize>,
    /// Start at the top of the lesson; typing `next` runs its next block
    #[arg(long, requires = "script", group = "start")]
    step: bool,
    /// Stop the script at its first failed expectation or error, and keep its variables
    #[arg(long, requires = "script", group = "start")]
    at_failure: bool,
    /// Set a parameter that the script declares with `setting(…)`; may be repeated
    #[arg(long, value_name = "NAME=VALUE", value_parser = super::assignment)]
    set: Vec<(String, String)>,
    /// First replay the session that is stored in this link, from a site built with `book --live`
    #[arg(long, value_name = "LINK", group = "start", conflicts_with_all = ["seed", "student"])]
    replay: Option<String>,
    /// Derive the seed from a reader's name, so that each reader gets different object names and faults
    #[arg(long, value_name = "NAME", conflicts_with = "seed")]
    student: Option<String>,
    /// Latency profile to use instead of the script's: laptop, production, slow-disk, or a file
    #[arg(long, value_name = "NAME|FILE")]
    profile: Option<String>,
    #[command(flatten)]
    common: CommonArgs,
}

/// Seeds of readers are short enough to be read out.
const STUDENT_SEEDS: u64 = 1_000_000;

/// Runs the command.
pub(super) fn shell(args: &ShellArgs) -> CommandResult {
    let mut options = args.common.options(true)?;
    options.overrides.profile = read_profile(args.profile.as_deref())?;
    options.settings.clone_from(&args.set);
    let is_interactive = std::io::stdin().is_terminal() && std::io::stdout().is_terminal();
    if is_interactive {
        options.interrupt = signals::catch_each_interrupt().map_err(unreadable_input)?;
    }
    let interrupt = options.interrupt.clone();
    let script = args.script.as_deref().map(super::mix_ups::read_script).transpose()?;
    let source = match script {
        Some(script) => Source { files: UserFiles::real(), script, options },
        None => Source::empty(UserFiles::real(), options),
    };
    let of_student =
        args.student.as_ref().map(|name| hash_bytes(name.trim().to_lowercase().as_bytes()) % STUDENT_SEEDS);
    let start = args.exercise.map(Start::Exercise).or(args.step.then_some(Start::Top));
    let record = match &args.replay {
        Some(link) => Record::of_link(link)?,
        None => Record {
            seed: args.common.seed().or(of_student),
            start: start.unwrap_or_else(|| source.usual_start()),
            inputs: Vec::new(),
        },
    };
    if args.at_failure && source.script.is_page() {
        return Err(CommandError::user("--at-failure needs a Rhai script; to go through a lesson, use --step"));
    }
    let open = if args.at_failure { Console::open_at_failure } else { Console::open };
    let (mut console, reply) = open(source, record)?;
    print(&text(&reply));
    if is_interactive {
        keyboard::converse(&mut console, &interrupt)
            .map_err(|error| CommandError::user(format!("cannot use the terminal: {error}")))?
    } else {
        read_lines(&mut console)?
    }
    Ok(args.common.strict.exit_code(FINE, console.has_assumptions()))
}

fn unreadable_input(error: std::io::Error) -> CommandError {
    CommandError::user(format!("cannot read standard input: {error}"))
}

/// Types the lines of standard input. Time passes as in a page, so the same lines give the same output.
fn read_lines(console: &mut Console) -> Result<(), CommandError> {
    for line in std::io::stdin().lock().split(b'\n') {
        let line = line.map_err(unreadable_input)?;
        let line = decode_lossy(&line).trim_end_matches('\r').to_owned();
        print(&text(&Reply::of(Kind::Command, &format!("{}{line}", console.prompt().unwrap_or_else(|| "$ ".into())))));
        let recorded = console.record().inputs.len();
        let reply = console.input(Input::Line(line));
        print(&text(&reply));
        match reply.action {
            Some(Action::Exit) => break,
            Some(Action::Save { file, text }) => save(&file, &text),
            Some(Action::Edit(_)) => {
                CommandError::user("an editor needs a terminal; use sed, or a here-document").report();
                print(&text(&console.input(Input::Wait(0))));
            }
            Some(Action::Clear) | None => {}
        }
        if console.record().inputs.len() > recorded && console.pace() != Pace::Paused {
            print(&text(&console.input(Input::Settle)));
        }
    }
    Ok(())
}

fn text(reply: &Reply) -> String {
    let has_colours = coloured(&std::io::stdout());
    let lines = reply.lines.iter().map(|(kind, text)| Line { kind: *kind, stamp: String::new(), text: text.clone() });
    lines.map(|line| if has_colours { line.coloured() } else { line.text } + "\n").collect()
}

/// Writes a page, but not over another file.
fn save(file: &str, text: &str) {
    match writer::create(Path::new(file), text, Readers::Usual, &Audience::Author) {
        Ok(()) => print(&format!("wrote {file}; `wavetank run {file} --update` adds the outputs\n")),
        Err(error) => _ = CommandError::from(error).report(),
    }
}
