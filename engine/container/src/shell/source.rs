//! Where commands come from: the argument of `-c`, a file, or standard input line by line.

use std::iter::Peekable;
use std::sync::Arc;

use super::control::Frame;
use super::failure::Failure;
use super::parse::{SyntaxError, parse};
use super::syntax::Script;
use super::variables::Variables;
use super::{Dialect, Shell};
use crate::{Disposition, Fd, Flavor, Read, Signal, System, Wait};

#[derive(Clone, Debug)]
pub(super) struct Source {
    /// What has been read and not run.
    text: String,
    /// Number of lines before it.
    line: u32,
    input: bool,
    /// Whether the rest is read line by line, because the whole has an error.
    by_line: bool,
    prompted: bool,
}

impl Source {
    pub fn text(text: String) -> Self {
        Source { text, line: 0, input: false, by_line: false, prompted: false }
    }

    pub fn input() -> Self {
        Source { input: true, ..Source::text(String::new()) }
    }

    /// [bytes]
    pub fn size(&self) -> usize {
        self.text.len()
    }

    /// Forgets what has been read and not run.
    pub fn discard(&mut self) {
        self.text = String::new();
    }

    pub fn over(&self) -> bool {
        !self.input && self.text.is_empty()
    }

    /// Whether a prompt stands at the terminal, and nothing has been typed after it.
    pub fn asks_for_command(&self) -> bool {
        self.input && self.prompted && self.text.is_empty()
    }

    /// Takes the text up to a position.
    fn take(&mut self, end: usize) -> String {
        let text: String = self.text.drain(..end).collect();
        self.line += text.matches('\n').count() as u32;
        self.prompted = false;
        text
    }
}

/// Whether a text ends with a backslash that joins it with the next line.
fn goes_on(text: &str) -> bool {
    let before = text.strip_suffix('\n').unwrap_or_default();
    (before.len() - before.trim_end_matches('\\').len()) % 2 == 1
}

/// Options of a shell's command line.
#[derive(Clone, Copy, Debug, Default)]
struct Flags {
    /// `-c`.
    command: bool,
    /// `-s`.
    stdin: bool,
    /// `-i`.
    interactive: bool,
}

/// What the text of a source begins with.
enum Next {
    /// Commands up to this position.
    Commands(usize, Script),
    Error(SyntaxError),
    /// A command that is not complete.
    Part,
}

impl Shell {
    /// Reads the arguments of the shell.
    pub(super) fn begin(&mut self, dialect: Option<Dialect>, system: &mut System<'_>) {
        let argv = system.argv();
        let state = &mut self.state;
        state.dialect = dialect.unwrap_or(match system.flavor() {
            Flavor::Busybox => Dialect::Ash,
            Flavor::Gnu => Dialect::Dash,
        });
        state.name = argv.first().map_or("sh", |name| name.trim_start_matches('-')).into();
        state.pid = system.pid();
        state.variables = Variables::new(&system.vars().clone());
        let cwd = system.cwd().to_owned();
        state.variables.set("PWD", cwd).ok();
        if state.dialect == Dialect::Bash {
            state.set_bash_version();
        }
        let mut rest = argv[1..].iter().cloned().peekable();
        let Some(Flags { command, stdin, mut interactive }) = self.flags(&mut rest, system) else {
            return self.exit(2);
        };
        if command {
            self.state.options.command = true;
            let Some(text) = rest.next() else {
                let option = if self.state.dialect == Dialect::Bash { "-c: option" } else { "-c" };
                self.state.print_error(None, &format!("{option} requires an argument"), system);
                return self.exit(2);
            };
            self.frames.push(Frame::Source(Source::text(text)));
            if let Some(name) = rest.next() {
                self.state.name = name.into();
            }
        } else if let Some(path) = rest.next_if(|_| !stdin) {
            self.open_script(&path, system);
        } else {
            interactive |= system.is_terminal(Fd::STDIN) && system.is_terminal(Fd::STDERR);
            self.frames.push(Frame::Source(Source::input()));
        }
        self.state.positional = rest.map(Arc::from).collect();
        if interactive {
            self.state.interactive = true;
            system.handle(Signal::INT, Disposition::Catch);
            [Signal::TERM, Signal::QUIT].into_iter().for_each(|signal| system.handle(signal, Disposition::Ignore));
        }
    }

    /// Reads the options of the command line; `None` after an unknown one.
    fn flags(&mut self, rest: &mut Peekable<impl Iterator<Item = String>>, system: &mut System<'_>) -> Option<Flags> {
        let mut flags = Flags::default();
        while let Some(arg) = rest.next_if(|arg| arg.len() > 1 && arg.starts_with(['-', '+'])) {
            if arg == "--" {
                break;
            }
            let on = arg.starts_with('-');
            for letter in arg[1..].chars().filter(|_| !arg.starts_with("--")) {
                flags.command |= letter == 'c';
                flags.stdin |= letter == 's';
                flags.interactive |= letter == 'i';
                let known = match letter {
                    'c' | 's' | 'i' | 'l' => true,
                    'o' => self.state.set_option(&rest.next().unwrap_or_default(), on),
                    letter => self.state.set_letter(letter, on),
                };
                if !known {
                    self.state.print_error(None, &format!("illegal option -{letter}"), system);
                    return None;
                }
            }
        }
        Some(flags)
    }

    fn open_script(&mut self, path: &str, system: &mut System<'_>) {
        match system.files().read(path) {
            Ok(text) => {
                self.state.name = path.into();
                self.state.file = true;
                self.state.enter_file(path);
                let text = String::from_utf8_lossy(&text).into_owned();
                self.frames.push(Frame::Source(Source::text(text)));
            }
            Err(error) => {
                let text = match self.state.dialect {
                    Dialect::Bash => format!("{path}: {error}"),
                    Dialect::Ash => format!("can't open '{path}': {error}"),
                    Dialect::Dash => format!("cannot open {path}: No such file"),
                };
                let status = if self.state.dialect == Dialect::Bash { 127 } else { 2 };
                match self.state.dialect {
                    Dialect::Bash => system.print_error(format!("{}: {text}\n", self.state.name)),
                    _ => self.state.print_error(None, &text, system),
                }
                self.exit(status);
            }
        }
    }

    /// Runs a text within this shell: for `eval`, `.` and traps.
    pub(super) fn run_text(&mut self, text: &str, command: Option<&str>, system: &mut System<'_>) {
        system.touch(4 * text.len());
        if system.is_stopped() {
            return;
        }
        match parse(text, self.state.dialect, self.state.line.saturating_sub(1), true) {
            Ok(script) => self.frames.push(Frame::list(&script)),
            Err(error) => {
                self.syntax_error(&error, text, command, system);
                match (command, self.state.dialect) {
                    (Some(_), Dialect::Bash) => self.state.status = 2,
                    _ => self.abort(2, system),
                }
            }
        }
    }

    /// Runs the next commands of a source.
    pub(super) fn source(&mut self, mut source: Source, system: &mut System<'_>) -> Option<Wait> {
        if self.state.interactive && source.input {
            let jobs = self.state.list_jobs(true, false, system);
            system.print_error(jobs);
            if self.state.is_interrupted() {
                self.state.arrived.clear();
                source.text.clear();
                source.prompted = false;
                system.print_error("\n");
            }
        }
        loop {
            let ended = match source.input {
                true => match self.read_line(&mut source, system) {
                    Ok(ended) => ended,
                    Err(wait) => {
                        self.frames.push(Frame::Source(source));
                        return Some(wait);
                    }
                },
                false => true,
            };
            // A command that is not complete is parsed again with each line.
            system.touch(source.text.len() / 4);
            match self.next_commands(&source, ended) {
                Next::Part => {}
                Next::Commands(end, script) if script.0.is_empty() && ended && end == source.text.len() => return None,
                Next::Commands(end, script) => {
                    let typed = source.take(end);
                    if self.state.interactive && source.input && !typed.trim().is_empty() {
                        Arc::make_mut(&mut self.state.history).push(typed.trim_end().into());
                    }
                    if !(source.over() || source.input && ended) {
                        self.frames.push(Frame::Source(source));
                    }
                    self.frames.push(Frame::list(&script));
                    return system.wait_for_logs(&typed);
                }
                // The commands before the error run first.
                Next::Error(_) if !source.input && !source.by_line && source.text.trim_end().contains('\n') => {
                    source.by_line = true;
                }
                Next::Error(error) => {
                    let text = source.take(source.text.len());
                    if self.state.interactive && !ended {
                        self.frames.push(Frame::Source(source));
                    }
                    self.syntax_error(&error, &text, None, system);
                    self.abort(2, system);
                    return None;
                }
            }
        }
    }

    /// Finds the next commands in what has been read; `ended`: nothing follows.
    fn next_commands(&self, source: &Source, ended: bool) -> Next {
        let text = &source.text;
        let lines = text.match_indices('\n').map(|(at, _)| at + 1).filter(|end| source.by_line && *end < text.len());
        for end in lines.chain([text.len()]) {
            let last = ended && end == text.len();
            if !last && goes_on(&text[..end]) {
                continue;
            }
            match parse(&text[..end], self.state.dialect, source.line, last) {
                Ok(script) => return Next::Commands(end, script),
                Err(SyntaxError::Incomplete(_) | SyntaxError::Quote(_)) if !last => {}
                Err(error) => return Next::Error(error),
            }
        }
        Next::Part
    }

    /// Reads one more line; true at the end of the input.
    fn read_line(&mut self, source: &mut Source, system: &mut System<'_>) -> Result<bool, Wait> {
        loop {
            if self.state.interactive && !source.prompted {
                source.prompted = true;
                let prompt = self.prompt_text(source.text.is_empty(), system);
                self.state.asked.clone_from(&prompt);
                system.print_error(prompt);
            }
            // Only bash leaves the lines after a command to that command.
            let by_line = self.state.dialect == Dialect::Bash || system.is_terminal(Fd::STDIN);
            match if by_line { system.read_line(Fd::STDIN) } else { system.read(Fd::STDIN) } {
                Read::Data(data) => {
                    source.text.push_str(&String::from_utf8_lossy(&data));
                    if source.text.ends_with('\n') {
                        self.expand_history(&mut source.text, system);
                        source.prompted = false;
                        return Ok(false);
                    }
                }
                Read::Empty => return Err(Wait::Readable(Fd::STDIN)),
                Read::End | Read::Failed(_) => return Ok(true),
            }
        }
    }

    /// Prints what is wrong with a script; `command`: the builtin command that reads it.
    fn syntax_error(&self, error: &SyntaxError, text: &str, command: Option<&str>, system: &mut System<'_>) {
        let name = &self.state.name;
        let last = self.state.line.max(1) + text.trim_end().matches('\n').count() as u32;
        let (line, ash, dash, bash) = match error {
            SyntaxError::Incomplete(what) => {
                let dash = what.replacen("unexpected end of file", "end of file unexpected", 1);
                (last, what.clone(), dash, "syntax error: unexpected end of file".to_owned())
            }
            SyntaxError::Quote(quote) => {
                let bash = format!("unexpected EOF while looking for matching `{quote}'");
                (last, "unterminated quoted string".to_owned(), "Unterminated quoted string".to_owned(), bash)
            }
            SyntaxError::Unexpected(token, line) => {
                let shown = if token == "newline" { token.clone() } else { format!("\"{token}\"") };
                let at = (*line).saturating_sub(self.state.line.max(1)) as usize;
                let source = text.lines().nth(at).or(text.lines().last()).unwrap_or("");
                let place = if self.state.options.command { "-c: " } else { "" };
                let bash =
                    format!("syntax error near unexpected token `{token}'\n{name}: {place}line {line}: `{source}'");
                (*line, format!("unexpected {shown}"), format!("{shown} unexpected"), bash)
            }
            SyntaxError::Unsupported(what, line) => {
                let text = system.lack(format!("wavetank does not support this: {what}"));
                (*line, text.clone(), text.clone(), text)
            }
        };
        let place = match command {
            Some(command) => format!("{command}: "),
            None if self.state.options.command && self.state.dialect == Dialect::Bash => "-c: ".into(),
            None => String::new(),
        };
        // Bash counts the line after the last one.
        let end = u32::from(matches!(error, SyntaxError::Incomplete(_)));
        system.print_error(match self.state.dialect {
            Dialect::Ash if self.state.file || command.is_some() => {
                format!("{name}: {place}line {}: syntax error: {ash}\n", line - u32::from(self.state.options.command))
            }
            Dialect::Ash => format!("{name}: syntax error: {ash}\n"),
            Dialect::Dash => format!("{name}: {line}: {place}Syntax error: {dash}\n"),
            Dialect::Bash => format!("{name}: {place}line {}: {bash}\n", line + end),
        });
    }

    /// Ends the command with an error that ends a script.
    pub(super) fn fail(&mut self, command: Option<&str>, failure: &Failure, system: &mut System<'_>) {
        self.state.print_error(command, &failure.text, system);
        self.abort(failure.status, system);
    }

    /// Ends the script, or at a terminal only the line.
    pub(super) fn abort(&mut self, status: i32, system: &mut System<'_>) {
        self.state.dialled.take().into_iter().for_each(|socket| system.close(socket));
        if !self.state.interactive {
            return self.exit(status);
        }
        while let Some(frame) = self.frames.pop() {
            if matches!(&frame, Frame::Source(source) if source.input) {
                self.frames.push(frame);
                break;
            }
            self.leave(frame, system);
        }
        self.state.status = status;
    }

    /// Ends the shell after the action for its end.
    pub(super) fn exit(&mut self, status: i32) {
        self.frames.clear();
        self.state.tested = 0;
        self.state.handled = 0;
        self.state.status = status & 0xff;
    }

    /// Undoes what a frame has changed, when it is left early.
    pub(super) fn leave(&mut self, frame: Frame, system: &mut System<'_>) {
        match frame {
            Frame::Restore(_) | Frame::Scope(_) | Frame::Tested { .. } | Frame::Dot(_) => {
                drop(self.step(frame, system))
            }
            Frame::Function { positional, locals } => {
                self.state.positional = positional;
                self.state.calls -= 1;
                drop(self.step(Frame::Scope(locals), system));
            }
            Frame::Redirect { saved, .. } => self.state.restore(saved, system),
            Frame::Expand(mut expansion) => expansion.abandon(system),
            _ => {}
        }
    }
}
