//! When a command line ends, and what it prints, without running it.
//!
//! That is certain only for what cannot fail: `sleep`, `echo`, `true`, `false` and `exit` with plain words, in lists
//! and loops. For containers that are not run, all other commands are taken to succeed at once.

use kernel::Duration;

use super::parse::parse;
use super::survey::{Inline, MAX_SHELLS, Word, base, is_shell, words};
use super::syntax::{Command, Item, Joint, Kind, Pipeline, Script};
use super::{Dialect, builtins};
use crate::tools::system::duration;

/// Programs that end at once.
const QUICK: [&str; 15] = [
    "cat", "chmod", "chown", "cp", "date", "env", "hostname", "id", "ls", "mkdir", "mv", "rm", "touch", "uname",
    "whoami",
];
/// Maximum number of commands in a certain forecast. A shell that runs many more at one instant pauses.
const MAX_CERTAIN: usize = 200;
/// Maximum number of commands that are followed.
const MAX_COMMANDS: usize = 10_000;
/// Maximum size of the output that is predicted. [bytes]
const MAX_PRINTED: usize = 64 << 10;
/// A program that sleeps this long never ends.
const FOREVER: Duration = Duration::from_secs(30 * 365 * 86_400);

/// How far a forecast can be relied on.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Default)]
pub enum Certainty {
    /// Running it gives the same.
    #[default]
    Certain,
    /// It holds if commands that take no time succeed.
    Likely,
    /// It calls programs of which nothing is known, or depends on conditions.
    Unknown,
}

/// The end and the output of a command line.
#[derive(Debug, Default)]
pub struct Forecast {
    /// The time until it ends, and its exit code; `None` if it never ends.
    pub end: Option<(Duration, i32)>,
    pub certainty: Certainty,
    /// Whether its way depends on a condition whose result is not known.
    pub branches: bool,
    /// What `echo` prints before the first unknown program, with the time since the start.
    lines: Vec<(Duration, String)>,
    /// The first of these lines that an endless loop repeats, and the time of a round.
    repeats: Option<(usize, Duration)>,
    keeps_shell: bool,
}

impl Forecast {
    pub(super) fn of(argv: &[Word]) -> Forecast {
        let mut walk = Walk::default();
        // Variables of the pod, escapes and braces depend on who reads them.
        if argv.iter().flatten().any(|word| word.contains(['$', '\\', '{'])) {
            walk.doubt(Certainty::Likely);
        }
        let flow = walk.program(argv, false);
        if walk.commands > MAX_CERTAIN {
            walk.doubt(Certainty::Likely);
        }
        Forecast { end: (flow != Flow::Never).then_some((walk.elapsed, walk.code)), ..walk.forecast }
    }

    /// Whether it is a script whose last command cannot take the place of the shell, as in `server; echo done`.
    pub fn keeps_shell(&self) -> bool {
        self.keeps_shell
    }

    /// The last lines, at most `maximum`, that are printed up to a time since the start.
    pub fn printed(&self, until: Duration, maximum: usize) -> Vec<(Duration, String)> {
        let (first, round) = self.repeats.unwrap_or((self.lines.len(), FOREVER));
        let (once, repeated) = self.lines.split_at(first);
        let rounds = if repeated.is_empty() { 0 } else { until.as_nanos() / round.as_nanos() + 1 };
        let later =
            (0..rounds).rev().flat_map(|n| repeated.iter().rev().map(move |(at, it)| (*at + round.times(n), it)));
        let all = later.chain(once.iter().rev().map(|(at, line)| (*at, line)));
        let mut lines: Vec<_> =
            all.filter(|(at, _)| *at <= until).take(maximum).map(|(at, line)| (at, line.clone())).collect();
        lines.reverse();
        lines
    }
}

/// What follows a command.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Flow {
    Next,
    Break,
    Exit,
    Never,
}

#[derive(Default)]
struct Walk {
    forecast: Forecast,
    elapsed: Duration,
    /// Exit code of the last command.
    code: i32,
    /// `set -e`.
    stops_on_error: bool,
    /// Whether output goes to a file or a pipe.
    is_redirected: bool,
    commands: usize,
    /// [bytes]
    printed: usize,
    /// Number of things so far that are not certain.
    doubts: usize,
    shells: usize,
}

impl Walk {
    fn doubt(&mut self, certainty: Certainty) {
        self.forecast.certainty = self.forecast.certainty.max(certainty);
        self.doubts += 1;
    }

    /// Something is taken to succeed at once.
    fn assume(&mut self, certainty: Certainty) -> Flow {
        self.doubt(certainty);
        self.returns(0)
    }

    fn returns(&mut self, code: i32) -> Flow {
        self.code = code;
        Flow::Next
    }

    fn script(&mut self, script: &Script) -> Flow {
        script.0.iter().map(|item| self.item(item)).find(|flow| *flow != Flow::Next).unwrap_or(Flow::Next)
    }

    fn item(&mut self, item: &Item) -> Flow {
        if !item.background {
            return self.chain(&item.chain);
        }
        let before = (self.elapsed, self.forecast.repeats, std::mem::replace(&mut self.is_redirected, true));
        // Whatever runs in the background, the script goes on.
        let known = (self.forecast.certainty, self.forecast.branches);
        self.chain(&item.chain);
        (self.elapsed, self.forecast.repeats, self.is_redirected) = before;
        (self.forecast.certainty, self.forecast.branches) = known;
        self.assume(Certainty::Likely)
    }

    fn chain(&mut self, chain: &[(Joint, Pipeline)]) -> Flow {
        for (n, (joint, pipeline)) in chain.iter().enumerate() {
            if matches!((joint, self.code), (Joint::And, 1..) | (Joint::Or, 0)) {
                continue;
            }
            let is_tested = pipeline.negated || n + 1 < chain.len();
            let flow = if is_tested { self.tested(|walk| walk.pipeline(pipeline)) } else { self.pipeline(pipeline) };
            if flow != Flow::Next {
                return flow;
            }
            // A loop or a group has stopped at its own errors.
            let is_simple = pipeline.commands.last().is_some_and(|it| matches!(it.kind, Kind::Simple(_)));
            if self.stops_on_error && self.code != 0 && !is_tested && is_simple {
                return Flow::Exit;
            }
        }
        Flow::Next
    }

    /// Follows commands whose failure does not end the script.
    fn tested(&mut self, follow: impl FnOnce(&mut Walk) -> Flow) -> Flow {
        let stops = std::mem::take(&mut self.stops_on_error);
        let doubts = self.doubts;
        let flow = follow(self);
        self.forecast.branches |= self.doubts > doubts;
        self.stops_on_error |= stops;
        flow
    }

    fn pipeline(&mut self, pipeline: &Pipeline) -> Flow {
        let is_piped = pipeline.commands.len() > 1;
        if pipeline.timed {
            self.doubt(Certainty::Likely);
        }
        for command in &pipeline.commands {
            let outer = self.is_redirected;
            if is_piped || !command.redirects.is_empty() {
                self.is_redirected = true;
                self.doubt(Certainty::Likely);
            }
            let flow = self.command(command);
            self.is_redirected = outer;
            if flow != Flow::Next {
                return flow;
            }
        }
        if pipeline.negated { self.returns(i32::from(self.code == 0)) } else { Flow::Next }
    }

    fn command(&mut self, command: &Command) -> Flow {
        self.commands += 1;
        if self.commands > MAX_COMMANDS {
            self.assume(Certainty::Unknown);
            return Flow::Exit;
        }
        match &command.kind {
            Kind::Simple(simple) => {
                if !simple.assignments.is_empty() {
                    self.doubt(Certainty::Likely);
                }
                self.program(&words(&simple.words), true)
            }
            Kind::Group(body) => self.script(body),
            Kind::Subshell(body) => {
                self.doubt(Certainty::Likely);
                self.apart(body, self.stops_on_error)
            }
            Kind::For { words: Some(values), body, .. } => self.for_each(&words(values), body),
            Kind::While { until, condition, body } => self.repeat(*until, condition, body),
            Kind::If { arms, otherwise } => {
                self.doubt(Certainty::Unknown);
                for (condition, body) in arms {
                    match self.tested(|walk| walk.script(condition)) {
                        Flow::Next if self.code == 0 => return self.script(body),
                        Flow::Next => {}
                        flow => return flow,
                    }
                }
                self.returns(0);
                otherwise.as_ref().map_or(Flow::Next, |body| self.script(body))
            }
            Kind::Function { .. } => self.assume(Certainty::Likely),
            _ => {
                self.forecast.branches = true;
                self.assume(Certainty::Unknown)
            }
        }
    }

    /// Follows a script in a shell of its own.
    fn apart(&mut self, script: &Script, stops_on_error: bool) -> Flow {
        let outer = std::mem::replace(&mut self.stops_on_error, stops_on_error);
        let flow = self.script(script);
        self.stops_on_error = outer;
        if flow == Flow::Never { flow } else { Flow::Next }
    }

    fn for_each(&mut self, values: &[Word], body: &Script) -> Flow {
        if values.contains(&None) {
            return self.assume(Certainty::Unknown);
        }
        if values.is_empty() {
            return self.returns(0);
        }
        match values.iter().map(|_| self.script(body)).find(|flow| *flow != Flow::Next) {
            None | Some(Flow::Break) => Flow::Next,
            Some(flow) => flow,
        }
    }

    /// Follows one round of a loop. If its condition cannot change, all rounds are alike.
    fn repeat(&mut self, until: bool, condition: &Script, body: &Script) -> Flow {
        let first = self.forecast.lines.len();
        let began = self.elapsed;
        let doubts = self.doubts;
        let flow = self.tested(|walk| walk.script(condition));
        if flow == Flow::Exit || flow == Flow::Never {
            return flow;
        }
        if self.doubts > doubts || flow == Flow::Break {
            return self.assume(Certainty::Unknown);
        }
        if (self.code == 0) == until {
            return self.returns(0);
        }
        match self.script(body) {
            Flow::Next if self.elapsed == began => self.doubt(Certainty::Likely),
            Flow::Next => self.forecast.repeats = Some((first, self.elapsed - began)),
            Flow::Break => return Flow::Next,
            flow => return flow,
        }
        Flow::Never
    }

    fn program(&mut self, argv: &[Word], in_shell: bool) -> Flow {
        let (path, args) = match argv.split_first() {
            None => return self.assume(Certainty::Likely),
            Some((None, _)) => return self.assume(Certainty::Unknown),
            Some((Some(path), args)) => (path.as_str(), args),
        };
        let name = base(path);
        let is_builtin = in_shell && path == name;
        if !is_builtin && (path.trim_start_matches("/bin/") != name || matches!(name, ":" | "exit" | "exec")) {
            self.doubt(Certainty::Likely);
        }
        let plain: Option<Vec<&str>> = args.iter().map(Word::as_deref).collect();
        match (name, plain.as_deref()) {
            ("true" | ":", Some([])) => self.returns(0),
            ("false", Some([])) => self.returns(1),
            ("[", Some([text, "]"])) if is_builtin => self.returns(i32::from(text.is_empty())),
            ("echo", Some(words)) => self.echo(words),
            ("sleep", Some(times @ [_, ..])) => self.sleep(times),
            ("sleep", _) => self.assume(Certainty::Unknown),
            ("exit", code) => {
                match code {
                    Some([]) => self.doubt(Certainty::Likely),
                    Some([code]) if code.parse::<u8>().is_ok() => self.code = code.parse().unwrap_or(0),
                    _ => self.doubt(Certainty::Unknown),
                }
                Flow::Exit
            }
            ("break", _) => {
                self.assume(Certainty::Likely);
                Flow::Break
            }
            ("exec", _) if !args.is_empty() && self.shells < MAX_SHELLS => {
                self.shells += 1;
                let flow = self.program(args, false);
                if flow == Flow::Never { flow } else { Flow::Exit }
            }
            ("set", Some(options)) => {
                self.stops_on_error |= options.iter().any(|word| word.starts_with('-') && word.contains('e'));
                self.assume(Certainty::Likely)
            }
            ("tail", _) if args.iter().flatten().any(|word| word.starts_with("-f") || word.starts_with("-F")) => {
                self.doubt(Certainty::Likely);
                Flow::Never
            }
            ("." | "source" | "eval" | "command" | "read" | "wait", _) => self.assume(Certainty::Unknown),
            _ if is_shell(name) => self.shell(name, args),
            _ if QUICK.contains(&name) || builtins::find(name, Dialect::Bash).is_some() => {
                self.assume(Certainty::Likely)
            }
            _ => self.assume(Certainty::Unknown),
        }
    }

    fn echo(&mut self, words: &[&str]) -> Flow {
        // Shells differ in its options.
        if words.first().is_some_and(|word| word.starts_with('-')) {
            self.doubt(Certainty::Likely);
        }
        self.printed += words.iter().map(|word| word.len() + 1).sum::<usize>();
        if self.printed > MAX_PRINTED {
            self.doubt(Certainty::Likely);
        } else if !self.is_redirected && self.forecast.certainty < Certainty::Unknown {
            let words: Vec<&str> = words.iter().copied().skip_while(|word| matches!(*word, "-n" | "-e")).collect();
            let at = self.elapsed;
            self.forecast.lines.extend(words.join(" ").split('\n').map(|line| (at, line.to_owned())));
        }
        self.returns(0)
    }

    fn sleep(&mut self, times: &[&str]) -> Flow {
        for text in times {
            match duration(text).filter(|_| !text.starts_with('-')) {
                Some(time) if time >= FOREVER || self.elapsed + time >= FOREVER => return Flow::Never,
                Some(time) => self.elapsed += time,
                None => {
                    self.doubt(Certainty::Likely);
                    return self.returns(1);
                }
            }
        }
        self.returns(0)
    }

    fn shell(&mut self, name: &str, args: &[Word]) -> Flow {
        let inline = Inline::of(name, args).filter(|_| self.shells < MAX_SHELLS);
        let parsed = inline.and_then(|it| Some((parse(it.script.as_deref()?, it.dialect, 0, true).ok()?, it.options)));
        let Some((script, options)) = parsed else { return self.assume(Certainty::Unknown) };
        // An inner shell may be missing from the image, and other options print or read files.
        if self.shells > 0 || options.contains(|letter| letter != 'c' && letter != 'e') {
            self.doubt(Certainty::Likely);
        }
        if self.commands == 0 {
            self.forecast.keeps_shell = ends_in_shell(&script);
        }
        self.shells += 1;
        self.code = 0;
        let flow = self.apart(&script, options.contains('e'));
        self.shells -= 1;
        flow
    }
}

/// Whether the shell itself carries out the last command of a script: a loop, a pipe or a builtin command.
fn ends_in_shell(script: &Script) -> bool {
    let Some((_, pipeline)) = script.0.last().and_then(|item| item.chain.last()) else { return false };
    let [command] = &pipeline.commands[..] else { return true };
    match &command.kind {
        Kind::While { .. } => true,
        Kind::Simple(simple) => {
            matches!(
                words(&simple.words).first().and_then(Word::as_deref),
                Some(":" | "echo" | "exit" | "true" | "wait")
            )
        }
        _ => false,
    }
}

#[cfg(test)]
mod tests;
