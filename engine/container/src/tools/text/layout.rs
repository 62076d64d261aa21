//! `nl`, `paste`, `fold` and `expand`.
//!
//! Models: coreutils src/nl.c, paste.c, fold.c, expand.c.
//! Left out, with the assumption `program-feature`: sections of pages in `nl`.

use crate::System;
use crate::budget::MEMORY;
use crate::tools::filter::{Filter, Flow, content};
use crate::tools::options::Options;
use crate::tools::replay::{Replay, Stop};

#[derive(Clone, Debug)]
pub(super) struct Number {
    /// Whether empty lines have a number, too (`-b a`); none has with `-b n`.
    all: bool,
    none: bool,
    width: usize,
    separator: String,
    next: i64,
    step: i64,
}

impl Filter for Number {
    const STREAMS: bool = true;

    fn start(system: &mut System<'_>) -> Result<(Self, Vec<String>), i32> {
        let spec = &[
            "b,body-numbering=",
            "w,number-width=",
            "s,number-separator=",
            "v,starting-line-number=",
            "i,line-increment=",
            "!n,number-format=",
        ];
        let options = Options::parse(system, spec)?;
        let number = |name: &str, or: i64| options.value(name).and_then(|text| text.parse().ok()).unwrap_or(or);
        let nl = Number {
            all: options.value("b") == Some("a"),
            none: options.value("b") == Some("n"),
            width: number("w", 6).clamp(1, 100) as usize,
            separator: options.value("s").unwrap_or("\t").to_owned(),
            next: number("v", 1),
            step: number("i", 1),
        };
        Ok((nl, options.operands))
    }

    fn take(&mut self, system: &mut System<'_>, piece: &[u8]) -> Flow {
        let line = String::from_utf8_lossy(content(piece));
        if matches!(&*line, r"\:" | r"\:\:" | r"\:\:\:") {
            system.assume("a section delimiter of nl", "be an ordinary line");
        }
        if self.none || line.is_empty() && !self.all {
            system.print(format!("{}{line}\n", " ".repeat(self.width + self.separator.len())));
        } else {
            system.print(format!("{:width$}{}{line}\n", self.next, self.separator, width = self.width));
            self.next = self.next.saturating_add(self.step);
        }
        Flow::More
    }
}

#[derive(Clone, Debug)]
pub(super) struct Fold {
    width: usize,
    words: bool,
}

impl Filter for Fold {
    const STREAMS: bool = true;

    fn start(system: &mut System<'_>) -> Result<(Self, Vec<String>), i32> {
        let options = Options::parse(system, &["w,width=", "s,spaces", "b,bytes"])?;
        let text = options.value("w").unwrap_or("80");
        let Some(width) = text.parse().ok().filter(|width| *width > 0) else {
            return Err(system.fail(format!("invalid number of columns: '{text}'")));
        };
        Ok((Fold { width, words: options.has("s") }, options.operands))
    }

    fn take(&mut self, system: &mut System<'_>, piece: &[u8]) -> Flow {
        let mut rest = content(piece);
        while rest.len() > self.width {
            let space = rest[..self.width].iter().rposition(|byte| *byte == b' ').filter(|_| self.words);
            let end = space.map_or(self.width, |at| at + 1);
            system.print([&rest[..end], b"\n"].concat());
            rest = &rest[end..];
        }
        system.print([rest, &piece[content(piece).len()..]].concat());
        Flow::More
    }
}

#[derive(Clone, Debug)]
pub(super) struct Expand {
    width: usize,
}

impl Filter for Expand {
    const STREAMS: bool = true;

    fn start(system: &mut System<'_>) -> Result<(Self, Vec<String>), i32> {
        let options = Options::parse(system, &["t,tabs=", "!i,initial"])?;
        let width = options.value("t").and_then(|text| text.parse().ok()).filter(|width| *width > 0).unwrap_or(8);
        Ok((Expand { width }, options.operands))
    }

    fn take(&mut self, system: &mut System<'_>, piece: &[u8]) -> Flow {
        let mut out = Vec::new();
        for byte in piece {
            match byte {
                b'\t' => out.resize((out.len() / self.width + 1).saturating_mul(self.width).min(MEMORY + 1), b' '),
                byte => out.push(*byte),
            }
        }
        system.print(out);
        Flow::More
    }
}

/// Puts the lines of files side by side.
pub(super) fn paste(replay: &mut Replay<'_, '_>) -> Result<i32, Stop> {
    let options = Options::parse(replay.system, &["d,delimiters=", "s,serial"])?;
    let delimiters = options.value("d").unwrap_or("\t").replace("\\n", "\n").replace("\\t", "\t");
    let delimiters: Vec<char> = delimiters.chars().collect();
    let delimiter = |at: usize| delimiters.get(at % delimiters.len().max(1)).copied();
    let names = if options.operands.is_empty() { vec!["-".to_owned()] } else { options.operands.clone() };
    let mut columns = Vec::new();
    for name in &names {
        let text = replay.whole(name)?.map_err(|error| replay.fail(format!("{name}: {error}")))?;
        columns.push(String::from_utf8_lossy(&text).lines().map(str::to_owned).collect::<Vec<_>>());
    }
    let rows: Vec<Vec<String>> = if options.has("s") {
        columns
    } else {
        let count = columns.iter().map(Vec::len).max().unwrap_or(0);
        let cell = |column: &Vec<String>, at: usize| column.get(at).cloned().unwrap_or_default();
        (0..count).map(|at| columns.iter().map(|column| cell(column, at)).collect()).collect()
    };
    for row in rows {
        let mut line = String::new();
        for (at, cell) in row.iter().enumerate() {
            if at > 0 {
                line.extend(delimiter(at - 1));
            }
            line.push_str(cell);
        }
        replay.print(line + "\n");
    }
    Ok(0)
}
