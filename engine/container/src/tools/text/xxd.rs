//! `xxd`.
//!
//! Models: vim 9 src/xxd/xxd.c.
//! Left out, with an error: C arrays (`-i`), little-endian words.
//! Left out, with the assumption `program-feature`: patches of files.

use super::window::Window;
use crate::System;
use crate::tools::filter::{Filter, Flow, Pieces};
use crate::tools::options::Options;
use crate::tools::size;

#[derive(Clone, Debug)]
pub(super) struct Xxd {
    plain: bool,
    reverse: bool,
    bits: bool,
    upper: bool,
    /// Bytes in a line, and in a group.
    columns: usize,
    group: usize,
    window: Window,
    /// The input of `-r`.
    bytes: Vec<u8>,
}

impl Filter for Xxd {
    const STREAMS: bool = true;

    fn kept(&self, _: &System<'_>) -> usize {
        self.bytes.len()
    }

    fn start(system: &mut System<'_>) -> Result<(Self, Vec<String>), i32> {
        let spec = &["p,ps,plain", "r", "b", "u", "c=", "g=", "s=", "l=", "!i", "!e", "!a"];
        let options = Options::parse(system, spec)?;
        if let Some(file) = options.operands.get(1) {
            system.assume(format!("the output file {file} of xxd"), "be the standard output");
        }

        let number = |name: &str| options.value(name).and_then(size).map(|number| number as usize);
        let plain = options.has("p");
        let bits = options.has("b");
        let usual = if plain {
            30
        } else if bits {
            6
        } else {
            16
        };
        let xxd = Xxd {
            plain,
            reverse: options.has("r"),
            bits,
            upper: options.has("u"),
            columns: number("c").filter(|count| (1..=256).contains(count)).unwrap_or(usual),
            group: number("g").unwrap_or(if bits { 1 } else { 2 }),
            window: Window::new(number("s").unwrap_or(0), number("l").unwrap_or(usize::MAX)),
            bytes: Vec::new(),
        };
        Ok((xxd, options.operands.into_iter().take(1).collect()))
    }

    fn pieces(&self) -> Pieces {
        Pieces::Chunks
    }

    fn take(&mut self, system: &mut System<'_>, piece: &[u8]) -> Flow {
        if self.reverse {
            self.bytes.extend(piece);
        } else if !self.window.push(piece) {
            return Flow::Exit(self.finish(system));
        }
        let (offset, bytes) = self.window.rows(self.columns);
        self.show(system, offset, &bytes);
        Flow::More
    }

    fn finish(&mut self, system: &mut System<'_>) -> i32 {
        if self.reverse {
            if !self.plain && self.bytes.iter().find(|byte| **byte != b'0').is_some_and(|byte| *byte != b':') {
                system.assume("an offset for `xxd -r`", "be 0");
            }
            let bytes = self.restored();
            system.print(bytes);
            return 0;
        }
        let (offset, bytes) = self.window.rest();
        self.show(system, offset, &bytes);
        0
    }
}

impl Xxd {
    fn show(&self, system: &mut System<'_>, offset: usize, bytes: &[u8]) {
        for (row, line) in bytes.chunks(self.columns).enumerate() {
            system.print(self.line(offset + row * self.columns, line) + "\n");
        }
    }

    fn digits(&self, byte: u8) -> String {
        match (self.bits, self.upper) {
            (true, _) => format!("{byte:08b}"),
            (_, true) => format!("{byte:02X}"),
            _ => format!("{byte:02x}"),
        }
    }

    fn line(&self, offset: usize, line: &[u8]) -> String {
        if self.plain {
            return line.iter().map(|byte| self.digits(*byte)).collect();
        }
        let group = if self.group == 0 { self.columns } else { self.group };
        let join = |bytes: &[u8]| bytes.iter().map(|byte| self.digits(*byte)).collect::<String>();
        let groups: Vec<String> = line.chunks(group).map(join).collect();
        let width = self.columns * if self.bits { 8 } else { 2 } + self.columns.div_ceil(group) - 1;
        let shown = |byte: &u8| if (b' '..0x7f).contains(byte) { char::from(*byte) } else { '.' };
        format!("{offset:08x}: {:<width$}  {}", groups.join(" "), line.iter().map(shown).collect::<String>())
    }

    fn restored(&self) -> Vec<u8> {
        let text = String::from_utf8_lossy(&self.bytes);
        let of_line = |line: &str| -> Vec<u8> {
            let line = if self.plain { line } else { line.split_once(": ").map_or("", |(_, rest)| rest) };
            let end = if self.plain { line.len() } else { line.find("  ").unwrap_or(line.len()) };
            let digits: Vec<u8> = line[..end].chars().filter_map(|c| c.to_digit(16)).map(|digit| digit as u8).collect();
            digits.as_chunks().0.iter().map(|[high, low]| high << 4 | low).collect()
        };
        text.lines().flat_map(of_line).collect()
    }
}
