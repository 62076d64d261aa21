//! `grep`, `egrep` and `fgrep`.
//!
//! Models: busybox findutils/grep.c; GNU grep 3.8 src/grep.c. `-P` is read as an extended expression.

use std::collections::VecDeque;

use kernel::sort::SharedSort;
use regex::bytes::Regex;

use crate::budget::ELEMENT;
use crate::files::FileKind;
use crate::tools::filter::{Filter, Flow, content};
use crate::tools::glob;
use crate::tools::options::Options;
use crate::tools::pattern::{Syntax, compile};
use crate::{Errno, Flavor, System};

#[derive(Clone, Debug)]
pub(super) struct Grep {
    patterns: Vec<Regex>,
    flags: Flags,
    before: usize,
    after: usize,
    maximum: u64,
    /// The open file, and whether its name stands before its lines.
    name: String,
    names: bool,
    number: u64,
    found: u64,
    any: bool,
    /// Lines that may be shown before the next match, and those to be shown after the latest one.
    earlier: VecDeque<(u64, Vec<u8>)>,
    trailing: usize,
    /// The line that was shown last in this file, and whether any was shown at all.
    shown: Option<u64>,
    printed: bool,
}

#[derive(Clone, Copy, Debug)]
struct Flags {
    invert: bool,
    count: bool,
    list: bool,
    list_without: bool,
    only: bool,
    quiet: bool,
    silent: bool,
    numbers: bool,
}

const SPEC: &[&str] = &[
    "E,extended-regexp",
    "F,fixed-strings",
    "G,basic-regexp",
    "P,perl-regexp",
    "i,y,ignore-case",
    "v,invert-match",
    "w,word-regexp",
    "x,line-regexp",
    "c,count",
    "l,files-with-matches",
    "L,files-without-match",
    "o,only-matching",
    "q,quiet,silent",
    "s,no-messages",
    "n,line-number",
    "H,with-filename",
    "h,no-filename",
    "r,recursive",
    "R,dereference-recursive",
    "m,max-count=",
    "A,after-context=",
    "B,before-context=",
    "C,context=",
    "e,regexp=",
    "f,file=",
    "include=",
    "exclude=",
    "exclude-dir=",
    "a,text",
    "color,colour?",
    "line-buffered",
    "!z,null-data",
    "!b,byte-offset",
];

impl Filter for Grep {
    const STREAMS: bool = true;

    fn kept(&self, _: &System<'_>) -> usize {
        self.earlier.iter().map(|(_, line)| ELEMENT + line.len()).sum()
    }

    fn failure(_: &System<'_>) -> i32 {
        2
    }

    fn start(system: &mut System<'_>) -> Result<(Self, Vec<String>), i32> {
        let args = context_number(&system.argv()[1..]);
        let mut options = Options::of(system, &args, SPEC, false)?;
        if system.flavor() == Flavor::Busybox && options.has("P") {
            return Err(system.misused("invalid option -- 'P'"));
        }
        let mut texts: Vec<String> = options.values("e").map(str::to_owned).collect();
        for file in options.values("f") {
            match system.files().read(file) {
                Ok(text) => texts.extend(String::from_utf8_lossy(&text).lines().map(str::to_owned)),
                Err(error) => {
                    system.fail(format!("{file}: {error}"));
                    return Err(2);
                }
            }
        }
        if texts.is_empty() {
            if options.operands.is_empty() {
                return Err(missing_pattern(system));
            }
            texts.push(options.operands.remove(0));
        }
        let patterns = patterns(system, &texts, &options)?;
        let recursive = options.has("r") || options.has("R");
        let several = options.operands.len() > 1 || recursive;
        let files = if recursive { found_files(system, &options) } else { options.operands.clone() };
        if recursive && files.is_empty() {
            return Err(1);
        }
        let number = |name: &str| options.value(name).and_then(|text| text.parse::<usize>().ok());
        let context = number("C").unwrap_or(0);
        let grep = Grep {
            patterns,
            flags: Flags {
                invert: options.has("v"),
                count: options.has("c"),
                list: options.has("l"),
                list_without: options.has("L"),
                only: options.has("o"),
                quiet: options.has("q"),
                silent: options.has("s"),
                numbers: options.has("n"),
            },
            before: number("B").unwrap_or(context),
            after: number("A").unwrap_or(context),
            maximum: number("m").map_or(u64::MAX, |maximum| maximum as u64),
            name: String::new(),
            names: options.last(&["H", "h"]).map_or(several, |name| name == "H"),
            number: 0,
            found: 0,
            any: false,
            earlier: VecDeque::new(),
            trailing: 0,
            shown: None,
            printed: false,
        };
        Ok((grep, files))
    }

    fn open(&mut self, _: &mut System<'_>, name: &str) {
        self.name = if name == "-" { "(standard input)".to_owned() } else { name.to_owned() };
        (self.number, self.found, self.trailing, self.shown) = (0, 0, 0, None);
        self.earlier.clear();
    }

    fn take(&mut self, system: &mut System<'_>, piece: &[u8]) -> Flow {
        let line = content(piece);
        self.number += 1;
        if self.found >= self.maximum {
            if self.trailing == 0 {
                return self.end_of_file(system);
            }
        } else if self.patterns.iter().any(|pattern| pattern.is_match(line)) != self.flags.invert {
            return self.matched(system, line);
        }
        if self.trailing > 0 {
            self.trailing -= 1;
            self.show(system, self.number, line, '-');
        } else if self.before > 0 {
            self.earlier.push_back((self.number, line.to_vec()));
            if self.earlier.len() > self.before {
                self.earlier.pop_front();
            }
        }
        Flow::More
    }

    fn close(&mut self, system: &mut System<'_>) -> Flow {
        let name = if self.names { format!("{}:", self.name) } else { String::new() };
        if self.flags.count && !self.flags.quiet && !self.flags.list && !self.flags.list_without {
            system.print(format!("{name}{}\n", self.found));
        }
        if self.flags.list_without && self.found == 0 {
            system.print(format!("{}\n", self.name));
        }
        Flow::More
    }

    fn finish(&mut self, _: &mut System<'_>) -> i32 {
        i32::from(!self.any)
    }

    fn missing(&mut self, system: &mut System<'_>, name: &str, error: Errno) {
        if !self.flags.silent {
            system.fail(format!("{name}: {error}"));
        }
    }

    fn unreadable(&mut self, system: &mut System<'_>, name: &str, error: Errno) -> bool {
        if system.is_gnu() {
            self.missing(system, name, error);
        }
        system.is_gnu()
    }
}

/// `-5` is `-C 5`.
fn context_number(args: &[String]) -> Vec<String> {
    let number = |arg: &String| arg.len() > 1 && arg.starts_with('-') && arg[1..].bytes().all(|c| c.is_ascii_digit());
    args.iter().map(|arg| if number(arg) { format!("-C{}", &arg[1..]) } else { arg.clone() }).collect()
}

fn missing_pattern(system: &mut System<'_>) -> i32 {
    if system.flavor() == Flavor::Gnu {
        system.print_error("Usage: grep [OPTION]... PATTERNS [FILE]...\n");
    }
    system.show_usage()
}

fn patterns(system: &mut System<'_>, texts: &[String], options: &Options) -> Result<Vec<Regex>, i32> {
    let name = system.tool();
    let fixed = options.has("F") || name == "fgrep";
    let extended = options.has("E") || options.has("P") || name == "egrep" || fixed;
    let mut patterns = Vec::new();
    for text in texts.iter().flat_map(|text| text.split('\n')) {
        let plain = if fixed { regex::escape(text) } else { text.to_owned() };
        let syntax = Syntax { extended, ignore_case: options.has("i"), ..Syntax::default() };
        let (open, close) = if extended { ("(", ")") } else { ("\\(", "\\)") };
        let framed = match () {
            () if options.has("x") => format!("^{open}{plain}{close}$"),
            () if options.has("w") => format!("\\b{open}{plain}{close}\\b"),
            () => plain,
        };
        match compile(&framed, syntax) {
            Ok(pattern) => patterns.push(pattern),
            Err(why) => {
                let why = match (system.flavor(), why.as_str()) {
                    (Flavor::Busybox, _) => format!("bad regex '{text}'"),
                    (_, "unclosed group") => "Unmatched ( or \\(".to_owned(),
                    (_, "unopened group") => "Unmatched ) or \\)".to_owned(),
                    (_, "unclosed character class") => "Unmatched [, [^, [:, [., or [=".to_owned(),
                    _ => why,
                };
                system.fail(why);
                return Err(2);
            }
        }
    }
    Ok(patterns)
}

/// The files below directories, for `-r`.
fn found_files(system: &mut System<'_>, options: &Options) -> Vec<String> {
    let start = if options.operands.is_empty() { vec![".".to_owned()] } else { options.operands.clone() };
    let fits = |name: &str, list: &str| options.values(list).any(|pattern| glob(pattern, name));
    let mut found = Vec::new();
    let mut waiting: Vec<(String, bool)> = start.into_iter().rev().map(|path| (path, true)).collect();
    while let Some((path, given)) = waiting.pop() {
        let name = path.rsplit('/').next().unwrap_or(&path).to_owned();
        let stat = if given || options.has("R") { system.files().stat(&path) } else { system.files().lstat(&path) };
        match stat.map(|stat| stat.kind) {
            Ok(FileKind::Directory) if given || !fits(&name, "exclude-dir") => {
                let names = system.files().list(&path).unwrap_or_default();
                let below = names.iter().rev().map(|name| (format!("{}/{name}", path.trim_end_matches('/')), false));
                waiting.extend(below);
            }
            Ok(FileKind::File) | Err(_) if given => found.push(path),
            Ok(FileKind::File) => {
                let wanted = !options.has("include") || fits(&name, "include");
                if wanted && !fits(&name, "exclude") {
                    found.push(path);
                }
            }
            _ => {}
        }
    }
    found
}

impl Grep {
    fn matched(&mut self, system: &mut System<'_>, line: &[u8]) -> Flow {
        self.found += 1;
        self.any = true;
        if self.flags.quiet {
            return Flow::Exit(0);
        }
        if self.flags.list {
            system.print(format!("{}\n", self.name));
            return Flow::NextFile;
        }
        if self.flags.list_without {
            return Flow::NextFile;
        }
        if !self.flags.count {
            self.show_match(system, line);
        }
        if self.found >= self.maximum && self.trailing == 0 { self.end_of_file(system) } else { Flow::More }
    }

    fn end_of_file(&mut self, system: &mut System<'_>) -> Flow {
        self.close(system);
        Flow::NextFile
    }

    fn show_match(&mut self, system: &mut System<'_>, line: &[u8]) {
        if self.flags.only {
            let found: Vec<Vec<u8>> = match &self.patterns[..] {
                _ if self.flags.invert => Vec::new(),
                patterns => {
                    let mut all: Vec<_> = patterns.iter().flat_map(|pattern| pattern.find_iter(line)).collect();
                    all.shared_sort_by_key(regex::bytes::Match::start);
                    all.into_iter().map(|found| found.as_bytes().to_vec()).collect()
                }
            };
            for part in found.iter().filter(|part| !part.is_empty()) {
                self.show(system, self.number, part, ':');
            }
            return;
        }
        for (number, earlier) in std::mem::take(&mut self.earlier) {
            self.show(system, number, &earlier, '-');
        }
        self.show(system, self.number, line, ':');
        self.trailing = self.after;
    }

    fn show(&mut self, system: &mut System<'_>, number: u64, line: &[u8], sign: char) {
        let apart = self.shown.map_or(self.printed, |shown| number > shown + 1);
        if apart && (self.before > 0 || self.after > 0) {
            system.print("--\n");
        }
        (self.shown, self.printed) = (Some(number), true);
        let mut text = String::new();
        if self.names {
            text.push_str(&format!("{}{sign}", self.name));
        }
        if self.flags.numbers {
            text.push_str(&format!("{number}{sign}"));
        }
        system.print([text.as_bytes(), line, b"\n"].concat());
    }
}
