//! Runs a script of `sed` line by line.

use std::sync::Arc;

use regex::bytes::Regex;

use super::replacement::{Substitute, replacement};
use super::{Action, Address, Command};
use crate::System;
use crate::budget::memory::Held;
use crate::budget::work::TOUCHED;
use crate::tools::filter::{LONG, content};

#[derive(Clone, Debug)]
pub(super) struct Machine {
    commands: Arc<[Command]>,
    quiet: bool,
    /// The output of `-i`.
    kept: Option<Vec<u8>>,
    pattern: Vec<u8>,
    hold: Vec<u8>,
    number: u64,
    last: bool,
    /// For each command whether its range has begun, with the line at which it ends if that is known.
    ranges: Vec<Option<Option<u64>>>,
    /// Where `n` or `N` goes on with the next line.
    waits: Option<(usize, char)>,
    /// Text that follows the line (`a`, `r`).
    after: Vec<u8>,
    latest: Option<Regex>,
    substituted: bool,
    /// Whether the line has its line break, and whether the output ends without one.
    complete: bool,
    open_end: bool,
}

/// How a run through the commands ends.
enum End {
    /// The line is printed, unless `-n`.
    Print,
    Delete,
    /// `D`: again from the start without a new line.
    Again,
    Wait(usize, char),
    Quit(char, i32),
}

impl Machine {
    pub fn new(commands: Vec<Command>, quiet: bool, in_place: bool) -> Self {
        Machine {
            ranges: vec![None; commands.len()],
            commands: commands.into(),
            quiet,
            kept: in_place.then(Vec::new),
            pattern: Vec::new(),
            hold: Vec::new(),
            number: 0,
            last: false,
            waits: None,
            after: Vec::new(),
            latest: None,
            substituted: false,
            complete: true,
            open_end: false,
        }
    }

    /// The files that the script writes.
    pub fn written(&self) -> Vec<String> {
        let path = |command: &Command| match &command.action {
            Action::Write(path) => Some(path.clone()),
            Action::Substitute(substitute) => substitute.write.clone(),
            _ => None,
        };
        self.commands.iter().filter_map(path).filter(|path| !path.starts_with("/dev/")).collect()
    }

    /// The memory of its pattern space, hold space and appended text. [bytes]
    pub fn size(&self) -> usize {
        self.pattern.len() + self.hold.len() + self.after.len()
    }

    /// A new file with its own line numbers.
    pub fn restart(&mut self) {
        self.number = 0;
        self.ranges.fill(None);
    }

    pub fn take_output(&mut self) -> Vec<u8> {
        self.kept.replace(Vec::new()).unwrap_or_default()
    }

    /// Runs the script for a line; returns the exit code if it quits.
    pub fn line(&mut self, system: &mut System<'_>, line: &[u8], last: bool) -> Option<i32> {
        self.number += 1;
        self.last = last;
        let text = content(line);
        let start = match self.waits.take() {
            Some((place, 'N')) => {
                self.flush(system);
                self.pattern.push(b'\n');
                self.pattern.extend(text);
                place
            }
            Some((place, _)) => {
                self.print_line(system);
                self.pattern = text.to_vec();
                place
            }
            None => {
                self.pattern = text.to_vec();
                self.substituted = false;
                0
            }
        };
        self.complete = line.ends_with(b"\n");
        self.cycle(system, start)
    }

    /// There is no further line for `n` or `N`.
    pub fn end(&mut self, system: &mut System<'_>) {
        if self.waits.take().is_some() {
            self.print_line(system);
        }
    }

    fn cycle(&mut self, system: &mut System<'_>, mut start: usize) -> Option<i32> {
        loop {
            match self.run(system, start) {
                End::Print => self.print_line(system),
                End::Delete => self.flush(system),
                End::Again => {
                    self.flush(system);
                    start = 0;
                    continue;
                }
                End::Wait(place, kind) => self.waits = Some((place, kind)),
                End::Quit(kind, code) => {
                    if kind == 'q' {
                        self.print_line(system);
                    }
                    return Some(code);
                }
            }
            return None;
        }
    }

    fn run(&mut self, system: &mut System<'_>, start: usize) -> End {
        let mut at = start;
        let commands = self.commands.clone();
        while let Some(command) = commands.get(at) {
            let size = self.size();
            let examines = matches!(
                command.action,
                Action::Substitute(_) | Action::Translate(_) | Action::Plain('g' | 'G' | 'h' | 'H' | 'l')
            );
            system.touch(TOUCHED / 2 + if examines { self.pattern.len() / 8 } else { 0 });
            if size > LONG {
                system.hold(Held::kept(size));
            }
            if system.is_stopped() {
                return End::Quit('Q', 1);
            }
            let place = at;
            at += 1;
            if self.selects(place, command) == command.negated {
                if let Action::Block(end) = command.action {
                    at = end + 1;
                }
                continue;
            }
            match &command.action {
                Action::Block(_) | Action::End | Action::Label(_) => {}
                Action::Substitute(substitute) => self.substitute(system, substitute),
                Action::Translate(pairs) => {
                    let text = String::from_utf8_lossy(&self.pattern);
                    let map = |c: char| pairs.iter().find(|(from, _)| *from == c).map_or(c, |(_, to)| *to);
                    self.pattern = text.chars().map(map).collect::<String>().into_bytes();
                }
                Action::Append(text) => self.after.extend(text.as_bytes()),
                Action::Insert(text) => self.put(system, text.as_bytes()),
                Action::Change(text) => {
                    if command.negated || command.to.is_none() || self.ranges[place].is_none() {
                        self.put(system, text.as_bytes());
                    }
                    return End::Delete;
                }
                &Action::Jump(kind, target) => {
                    if kind == 'b' || (kind == 't') == self.substituted {
                        at = target;
                    }
                    if kind != 'b' {
                        self.substituted = false;
                    }
                }
                &Action::Quit(kind, code) => return End::Quit(kind, code),
                Action::Read(path) => self.after.extend(system.files().read(path).unwrap_or_default()),
                Action::Write(path) => self.write(system, path),
                &Action::Plain(letter) => {
                    if let Some(end) = self.plain(system, letter, at) {
                        return end;
                    }
                }
            }
        }
        End::Print
    }

    fn plain(&mut self, system: &mut System<'_>, letter: char, next: usize) -> Option<End> {
        let first =
            if matches!(letter, 'D' | 'P') { self.pattern.iter().position(|byte| *byte == b'\n') } else { None };
        match letter {
            'd' => return Some(End::Delete),
            'D' => {
                let Some(end) = first else { return Some(End::Delete) };
                self.pattern.drain(..=end);
                return Some(End::Again);
            }
            'n' | 'N' => return Some(End::Wait(next, letter)),
            'p' => self.put(system, &[&self.pattern[..], b"\n"].concat()),
            'P' => self.put(system, &[&self.pattern[..first.unwrap_or(self.pattern.len())], b"\n"].concat()),
            'h' => self.hold = self.pattern.clone(),
            'H' => {
                self.hold.push(b'\n');
                self.hold.extend_from_slice(&self.pattern);
            }
            'g' => self.pattern = self.hold.clone(),
            'G' => self.pattern = [&self.pattern[..], &self.hold].join(&b'\n'),
            'x' => std::mem::swap(&mut self.pattern, &mut self.hold),
            'z' => self.pattern.clear(),
            '=' => self.put(system, format!("{}\n", self.number).as_bytes()),
            _ => {
                let text: String = self.pattern.iter().map(|byte| visible(*byte)).collect();
                self.put(system, format!("{text}$\n").as_bytes());
            }
        }
        None
    }

    /// Whether a command's addresses fit the line.
    fn selects(&mut self, place: usize, command: &Command) -> bool {
        let Some(from) = &command.from else { return true };
        let Some(to) = &command.to else { return self.fits(from) };
        match self.ranges[place] {
            None => {
                // `0,/re/` may end at the first line.
                let zero = matches!(from, Address::Line(0)) && self.number == 1;
                if !zero && !self.fits(from) {
                    return false;
                }
                let end = match to {
                    Address::Line(line) => Some(*line),
                    Address::Plus(count) => Some(self.number + count),
                    Address::Multiple(0) => Some(self.number),
                    Address::Multiple(step) => Some(self.number.div_ceil(*step) * step),
                    _ => None,
                };
                let over = end.is_some_and(|end| end <= self.number) || zero && self.fits(to);
                self.ranges[place] = (!(over || self.last && matches!(to, Address::Last))).then_some(end);
                true
            }
            Some(Some(end)) => {
                if self.number >= end {
                    self.ranges[place] = None;
                }
                self.number <= end
            }
            Some(None) => {
                if self.fits(to) {
                    self.ranges[place] = None;
                }
                true
            }
        }
    }

    fn fits(&mut self, address: &Address) -> bool {
        match address {
            Address::Line(line) => self.number == *line,
            Address::Last => self.last,
            Address::Match(pattern) => {
                self.latest = pattern.clone().or(self.latest.take());
                self.latest.as_ref().is_some_and(|pattern| pattern.is_match(&self.pattern))
            }
            Address::Step(first, 0) => self.number == *first,
            Address::Step(first, step) => self.number >= *first && (self.number - first).is_multiple_of(*step),
            Address::Plus(_) | Address::Multiple(_) => false,
        }
    }

    fn substitute(&mut self, system: &mut System<'_>, command: &Substitute) {
        self.latest = command.pattern.clone().or(self.latest.take());
        let Some(pattern) = &self.latest else { return };
        let mut out = Vec::new();
        let mut end = 0;
        let mut replaced = false;
        for (at, found) in pattern.captures_iter(&self.pattern).enumerate() {
            if at + 1 < command.occurrence {
                continue;
            }
            let whole = found.get(0).map_or(0..0, |whole| whole.range());
            out.extend(&self.pattern[end..whole.start]);
            let group = |n: usize| found.get(n).map_or(&b""[..], |group| group.as_bytes());
            out.extend(replacement(&command.replacement, group));
            end = whole.end;
            replaced = true;
            system.touch(2 * TOUCHED);
            if out.len() > LONG && system.reserve(Held::kept(out.len())).is_err() || system.is_stopped() {
                return;
            }
            if !command.all {
                break;
            }
        }
        if !replaced {
            return;
        }
        out.extend(&self.pattern[end..]);
        self.pattern = out;
        self.substituted = true;
        if command.print {
            self.put(system, &[&self.pattern[..], b"\n"].concat());
        }
        if let Some(path) = &command.write {
            self.write(system, path);
        }
    }

    fn write(&mut self, system: &mut System<'_>, path: &str) {
        let text = [&self.pattern[..], b"\n"].concat();
        match path {
            "/dev/stdout" => system.print(text),
            "/dev/stderr" => system.print_error(text),
            path => {
                if let Err(error) = system.files().append(path, &text) {
                    system.fail(format!("couldn't open file {path}: {error}"));
                }
            }
        }
    }

    /// Prints the line, unless `-n`, and what follows it.
    fn print_line(&mut self, system: &mut System<'_>) {
        if !self.quiet {
            let end: &[u8] = if self.complete { b"\n" } else { b"" };
            self.put(system, &[&self.pattern[..], end].concat());
            self.open_end = !self.complete;
        }
        self.flush(system);
    }

    fn flush(&mut self, system: &mut System<'_>) {
        if !self.after.is_empty() {
            let text = std::mem::take(&mut self.after);
            self.put(system, &text);
        }
    }

    fn put(&mut self, system: &mut System<'_>, text: &[u8]) {
        let text = if std::mem::take(&mut self.open_end) { &[b"\n", text].concat() } else { text };
        match &mut self.kept {
            Some(kept) => {
                kept.extend(text);
                system.reserve(Held::buffered(kept.len())).ok();
            }
            None => system.print(text),
        }
    }
}

/// A character as `l` shows it.
fn visible(byte: u8) -> String {
    match byte {
        b'\n' => "\\n".into(),
        b'\t' => "\\t".into(),
        b'\r' => "\\r".into(),
        b'\\' => "\\\\".into(),
        32..127 => char::from(byte).to_string(),
        byte => format!("\\{byte:03o}"),
    }
}
