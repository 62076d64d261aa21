//! `head`.
//!
//! Models: busybox coreutils/head.c; coreutils src/head.c.

use std::collections::VecDeque;

use crate::budget::ELEMENT;
use crate::buffer::Buffer;
use crate::tools::filter::{Filter, Flow, Pieces};
use crate::tools::options::Options;
use crate::tools::{count, dashed_number};
use crate::{Errno, Flavor, System};

#[derive(Clone, Debug)]
pub(super) struct Head {
    bytes: bool,
    /// Number of lines or bytes.
    maximum: u64,
    /// All but the last `maximum`.
    without: bool,
    left: u64,
    /// The end that is held back, and the lengths of its lines.
    kept: Buffer,
    lengths: VecDeque<usize>,
    headers: bool,
    files: u64,
}

impl Filter for Head {
    const STREAMS: bool = true;

    fn kept(&self, _: &System<'_>) -> usize {
        self.kept.len() + ELEMENT * self.lengths.len()
    }

    fn copies(&self) -> bool {
        self.bytes
    }

    fn start(system: &mut System<'_>) -> Result<(Self, Vec<String>), i32> {
        let args = dashed_number(&system.argv()[1..]);
        let spec = &["n,lines=", "c,bytes=", "q,quiet,silent", "v,verbose"];
        let options = Options::of(system, &args, spec, false)?;
        let bytes = options.last(&["n", "c"]) == Some("c");
        let text = options.value(if bytes { "c" } else { "n" }).unwrap_or("10");
        let Some(maximum) = count(text.trim_start_matches('-')) else {
            let unit = if bytes { "bytes" } else { "lines" };
            return Err(match system.flavor() {
                Flavor::Gnu => system.fail(format!("invalid number of {unit}: '{text}'")),
                Flavor::Busybox => system.fail(format!("invalid number '{text}'")),
            });
        };
        let headers = options.has("v") || options.operands.len() > 1 && !options.has("q");
        let without = text.starts_with('-');
        Ok((
            Head {
                bytes,
                maximum,
                without,
                left: maximum,
                kept: Buffer::default(),
                lengths: VecDeque::new(),
                headers,
                files: 0,
            },
            options.operands,
        ))
    }

    fn pieces(&self) -> Pieces {
        if self.bytes { Pieces::Chunks } else { Pieces::Lines }
    }

    fn open(&mut self, system: &mut System<'_>, name: &str) {
        if self.headers {
            system.print(header(name, self.files > 0));
        }
        self.files += 1;
        self.left = self.maximum;
        (self.kept, self.lengths) = Default::default();
    }

    fn take(&mut self, system: &mut System<'_>, piece: &[u8]) -> Flow {
        if self.without {
            return self.hold_back(system, piece);
        }
        if self.left == 0 {
            return Flow::NextFile;
        }
        let piece = if self.bytes { &piece[..piece.len().min(self.left as usize)] } else { piece };
        self.left -= if self.bytes { piece.len() as u64 } else { 1 };
        system.print(piece);
        if self.left == 0 { Flow::NextFile } else { Flow::More }
    }

    fn missing(&mut self, system: &mut System<'_>, name: &str, error: Errno) {
        match system.flavor() {
            Flavor::Gnu => system.fail(format!("cannot open '{name}' for reading: {error}")),
            Flavor::Busybox => system.fail(format!("{name}: {error}")),
        };
    }

    fn unreadable(&mut self, system: &mut System<'_>, name: &str, error: Errno) -> bool {
        system.fail_as(format!("error reading '{name}': {error}"), format!("{name}: {error}"));
        true
    }
}

impl Head {
    fn hold_back(&mut self, system: &mut System<'_>, piece: &[u8]) -> Flow {
        self.kept.push(piece);
        let count = if self.bytes {
            self.kept.len().saturating_sub(self.maximum as usize)
        } else {
            self.lengths.push_back(piece.len());
            if self.lengths.len() as u64 > self.maximum { self.lengths.pop_front().unwrap_or(0) } else { 0 }
        };
        if count > 0 {
            system.print(self.kept.take(count, None));
        }
        Flow::More
    }
}

/// The line above a file's part.
pub(super) fn header(name: &str, follows: bool) -> String {
    let name = if name == "-" { "standard input" } else { name };
    format!("{}==> {name} <==\n", if follows { "\n" } else { "" })
}
