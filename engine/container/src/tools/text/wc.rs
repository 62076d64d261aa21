//! `wc`.
//!
//! Models: busybox coreutils/wc.c; coreutils src/wc.c, whose columns are as wide as the sizes of the files need.

use crate::files::FileKind;
use crate::tools::filter::{Filter, Flow, Pieces};
use crate::tools::options::Options;
use crate::{Fd, Flavor, System};

/// Lines, words, characters, bytes and the longest line: the order in which they are printed.
const COUNTS: [&str; 5] = ["l", "w", "m", "c", "L"];

#[derive(Clone, Debug)]
pub(super) struct Wc {
    chosen: [bool; 5],
    width: usize,
    counts: [u64; 5],
    totals: [u64; 5],
    in_word: bool,
    length: u64,
    name: Option<String>,
    files: usize,
}

impl Filter for Wc {
    const STREAMS: bool = true;

    fn copies(&self) -> bool {
        self.chosen == [false, false, false, true, false]
    }

    fn start(system: &mut System<'_>) -> Result<(Self, Vec<String>), i32> {
        let spec = &["l,lines", "w,words", "m,chars", "c,bytes", "L,max-line-length"];
        let options = Options::parse(system, spec)?;
        let mut chosen = COUNTS.map(|name| options.has(name));
        if chosen == [false; 5] {
            chosen = [true, true, false, true, false];
        }
        let single = options.operands.len() < 2 && chosen.iter().filter(|it| **it).count() == 1;
        let width = match system.flavor() {
            _ if single => 0,
            Flavor::Busybox => 9,
            Flavor::Gnu => width(system, &options.operands),
        };
        let wc = Wc {
            chosen,
            width,
            counts: [0; 5],
            totals: [0; 5],
            in_word: false,
            length: 0,
            name: None,
            files: options.operands.len(),
        };
        Ok((wc, options.operands))
    }

    fn pieces(&self) -> Pieces {
        Pieces::Chunks
    }

    fn open(&mut self, _: &mut System<'_>, name: &str) {
        self.name = (self.files > 0).then(|| name.to_owned());
        (self.counts, self.in_word, self.length) = ([0; 5], false, 0);
    }

    fn take(&mut self, _: &mut System<'_>, piece: &[u8]) -> Flow {
        for byte in if self.copies() { &[] } else { piece } {
            self.counts[0] += u64::from(*byte == b'\n');
            self.counts[2] += u64::from(byte & 0xc0 != 0x80);
            let space = byte.is_ascii_whitespace() || *byte == 11;
            self.counts[1] += u64::from(!space && !self.in_word);
            self.in_word = !space;
            self.length = match byte {
                b'\n' | b'\r' | 12 => 0,
                b'\t' => (self.length | 7) + 1,
                byte => self.length + u64::from(!byte.is_ascii_control() && byte & 0xc0 != 0x80),
            };
            self.counts[4] = self.counts[4].max(self.length);
        }
        self.counts[3] += piece.len() as u64;
        Flow::More
    }

    fn close(&mut self, system: &mut System<'_>) -> Flow {
        let name = self.name.clone();
        self.print(system, self.counts, name.as_deref());
        for (total, count) in self.totals.iter_mut().zip(self.counts).take(4) {
            *total += count;
        }
        self.totals[4] = self.totals[4].max(self.counts[4]);
        Flow::More
    }

    fn finish(&mut self, system: &mut System<'_>) -> i32 {
        if self.files > 1 {
            self.print(system, self.totals, Some("total"));
        }
        0
    }
}

impl Wc {
    fn print(&self, system: &mut System<'_>, counts: [u64; 5], name: Option<&str>) {
        let shown = counts.iter().zip(self.chosen).filter(|(_, chosen)| *chosen);
        let counts: Vec<String> = shown.map(|(count, _)| format!("{count:width$}", width = self.width)).collect();
        let name = name.map(|name| format!(" {name}")).unwrap_or_default();
        system.print(format!("{}{name}\n", counts.join(" ")));
    }
}

/// Digits of the sum of all sizes; at least 7 if one is unknown.
fn width(system: &mut System<'_>, files: &[String]) -> usize {
    let mut minimum = 1;
    let mut sum = 0;
    let mut add = |size: Option<u64>| match size {
        Some(size) => sum += size,
        None => minimum = 7,
    };
    if files.is_empty() {
        add(system.size_of(Fd::STDIN));
    }
    for name in files {
        match system.files().stat(name) {
            _ if name == "-" => add(system.size_of(Fd::STDIN)),
            Ok(stat) if stat.kind == FileKind::File => add(Some(stat.size)),
            Ok(_) => add(None),
            Err(_) => {}
        }
    }
    sum.to_string().len().max(minimum)
}
