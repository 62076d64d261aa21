//! `diff`, `cmp` and `comm`.
//!
//! Models: busybox editors/diff.c, which prints unified differences only, and cmp.c; diffutils src/normal.c, context.c.

use std::cmp::Ordering;

use similar::{Algorithm, ChangeTag, DiffOp, TextDiff};

use crate::Flavor;
use crate::tools::date::stamp;
use crate::tools::options::Options;
use crate::tools::replay::{Replay, Stop};

/// Both files, or the exit code 2 after a message.
fn pair(replay: &mut Replay<'_, '_>, names: &[String]) -> Result<[Vec<u8>; 2], Stop> {
    let [a, b] = names else {
        return Err(Stop::Exit(match (replay.system.flavor(), names) {
            (Flavor::Busybox, _) => replay.system.show_usage(),
            (_, []) => replay.system.misused(&format!("missing operand after '{}'", replay.system.tool())),
            (_, [only]) => replay.system.misused(&format!("missing operand after '{only}'")),
            (_, [_, _, extra, ..]) => replay.system.misused(&format!("extra operand '{extra}'")),
            _ => 2,
        }));
    };
    let mut read = |name: &String| match replay.whole(name)? {
        Ok(text) => Ok(text),
        Err(error) => {
            match replay.system.flavor() {
                Flavor::Gnu => replay.fail(format!("{name}: {error}")),
                Flavor::Busybox => replay.fail(format!("can't open '{name}': {error}")),
            };
            Err(Stop::Exit(2))
        }
    };
    Ok([read(a)?, read(b)?])
}

pub(super) fn diff(replay: &mut Replay<'_, '_>) -> Result<i32, Stop> {
    let spec = &[
        "u",
        "U,unified=",
        "q,brief",
        "i,ignore-case",
        "w,ignore-all-space",
        "b,ignore-space-change",
        "~B,ignore-blank-lines",
        "s,report-identical-files",
        "a,text",
        "~N,new-file",
        "!r,recursive",
        "!y,side-by-side",
        "!c",
        "!color?",
    ];
    let options = Options::parse(replay.system, spec)?;
    let names = &options.operands;
    let texts = pair(replay, names)?.map(|text| String::from_utf8_lossy(&text).into_owned());
    let fold = |text: &str| -> Vec<String> {
        let mut lines: Vec<String> = text.split_inclusive('\n').map(str::to_owned).collect();
        for line in &mut lines {
            if options.has("i") {
                *line = line.to_lowercase();
            }
            if options.has("w") {
                line.retain(|c| !c.is_whitespace());
            } else if options.has("b") {
                *line = line.split_whitespace().collect::<Vec<_>>().join(" ");
            }
        }
        lines
    };
    let [a, b] = [fold(&texts[0]), fold(&texts[1])];
    if a == b {
        if options.has("s") {
            replay.print(format!("Files {} and {} are identical\n", names[0], names[1]));
        }
        return Ok(0);
    }
    let unified = options.has("u") || options.has("U") || replay.system.flavor() == Flavor::Busybox;
    if options.has("q") {
        replay.print(format!("Files {} and {} differ\n", names[0], names[1]));
        return Ok(1);
    }

    // The default algorithm has heuristics, with which stored outputs of `diff` could change.
    let difference = TextDiff::configure().algorithm(Algorithm::RawMyers).diff_lines(&texts[0], &texts[1]);
    if unified {
        let context = options.value("U").and_then(|text| text.parse().ok()).unwrap_or(3);
        let [from, to] = [0, 1].map(|at| match replay.system.flavor() {
            Flavor::Busybox => names[at].clone(),
            Flavor::Gnu => {
                let at_time = replay.system.files().stat(&names[at]).map_or(0, |stat| stat.modified);
                format!("{}\t{}", names[at], stamp(at_time, "%Y-%m-%d %H:%M:%S.000000000 +0000"))
            }
        });
        let text = difference.unified_diff().context_radius(context).header(&from, &to).to_string();
        replay.print(text);
    } else {
        for op in difference.ops().iter().filter(|op| !matches!(op, DiffOp::Equal { .. })) {
            let old = op.old_range();
            let new = op.new_range();
            let letter = if old.is_empty() {
                'a'
            } else if new.is_empty() {
                'd'
            } else {
                'c'
            };
            replay.print(format!("{}{letter}{}\n", place(&old), place(&new)));
            let mut side = ChangeTag::Equal;
            for change in difference.iter_changes(op) {
                if side == ChangeTag::Delete && change.tag() == ChangeTag::Insert {
                    replay.print("---\n");
                }
                side = change.tag();
                let sign = if side == ChangeTag::Delete { '<' } else { '>' };
                let end = if change.value().ends_with('\n') { "" } else { "\n\\ No newline at end of file\n" };
                replay.print(format!("{sign} {}{end}", change.value()));
            }
        }
    }
    Ok(1)
}

/// `3` or `3,5`; for an empty range the line before it.
fn place(range: &std::ops::Range<usize>) -> String {
    match range.len() {
        0 => range.start.to_string(),
        1 => range.end.to_string(),
        _ => format!("{},{}", range.start + 1, range.end),
    }
}

pub(super) fn cmp(replay: &mut Replay<'_, '_>) -> Result<i32, Stop> {
    let options = Options::parse(replay.system, &["s,quiet,silent", "!l,verbose", "!n,bytes="])?;
    let mut names = options.operands.clone();
    if names.len() == 1 {
        names.push("-".into());
    }
    let [a, b] = pair(replay, &names)?;
    let first = a.iter().zip(&b).position(|(a, b)| a != b);
    if first.is_none() && a.len() == b.len() {
        return Ok(0);
    }
    if !options.has("s") {
        match first {
            Some(at) => {
                let line = a[..at].iter().filter(|byte| **byte == b'\n').count() + 1;
                replay.print(format!("{} {} differ: char {}, line {line}\n", names[0], names[1], at + 1));
            }
            None => {
                let shorter = usize::from(b.len() < a.len());
                replay.fail(format!("EOF on {}", names[shorter]));
            }
        }
    }
    Ok(1)
}

pub(super) fn comm(replay: &mut Replay<'_, '_>) -> Result<i32, Stop> {
    let options = Options::parse(replay.system, &["1", "2", "3"])?;
    let [a, b] = pair(replay, &options.operands)?.map(|text| String::from_utf8_lossy(&text).into_owned());
    let mut a = a.lines().peekable();
    let mut b = b.lines().peekable();
    loop {
        let (column, line) = match (a.peek().copied(), b.peek().copied()) {
            (None, None) => return Ok(0),
            (Some(line), None) => (1, line),
            (None, Some(line)) => (2, line),
            (Some(x), Some(y)) => match x.cmp(y) {
                Ordering::Less => (1, x),
                Ordering::Greater => (2, y),
                Ordering::Equal => (3, x),
            },
        };
        if column != 2 {
            a.next();
        }
        if column != 1 {
            b.next();
        }
        let names = ["1", "2", "3"];
        if !options.has(names[column - 1]) {
            let indent = names[..column - 1].iter().filter(|name| !options.has(name)).count();
            replay.print(format!("{}{line}\n", "\t".repeat(indent)));
        }
    }
}
