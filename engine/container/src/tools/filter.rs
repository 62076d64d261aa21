//! Programs that read their files, or standard input, piece by piece and print something for each.
//!
//! Input is taken as it arrives, and no more of it than needed: `yes | head` ends, `tail -f log | grep x` prints at
//! once.

use std::collections::VecDeque;
use std::fmt::Debug;

use crate::budget::memory::Held;
use crate::budget::{ELEMENT, lines};
use crate::{Errno, Fd, OpenOptions, Program, Read, Step, System, Wait};

/// Length from which a file comes in several [`Pieces::Blocks`]. [bytes]
pub(super) const LONG: usize = 64 << 10;

/// What a filter is given at a time.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Pieces {
    /// Lines with their line break, which the last line of a file may lack.
    Lines,
    /// Whatever arrives.
    Chunks,
    /// Whole files if they are short, or else multiples of this many bytes and then the rest.
    Blocks(usize),
    /// Whole files.
    Files,
}

/// What follows a piece.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum Flow {
    More,
    /// The rest of the file is not needed.
    NextFile,
    Exit(i32),
}

pub(super) trait Filter: Clone + Debug + Send + Sync + 'static {
    /// Whether it keeps no more of its pieces than [`Filter::kept`] says. Otherwise all of them count as its memory.
    const STREAMS: bool = false;

    /// What it keeps between pieces, as the real program does. [bytes]
    fn kept(&self, _system: &System<'_>) -> usize {
        0
    }

    /// Whether it passes pieces on without looking at their bytes, which takes fewer steps.
    fn copies(&self) -> bool {
        false
    }

    /// The exit code if a file could not be read.
    fn failure(_system: &System<'_>) -> i32 {
        1
    }

    /// Reads the arguments and returns the files to be read: standard input if there are none.
    ///
    /// # Errors
    /// The exit code.
    fn start(system: &mut System<'_>) -> Result<(Self, Vec<String>), i32>;

    fn pieces(&self) -> Pieces {
        Pieces::Lines
    }

    /// A file begins; `-` is standard input.
    fn open(&mut self, _system: &mut System<'_>, _name: &str) {}

    fn take(&mut self, system: &mut System<'_>, piece: &[u8]) -> Flow;

    /// A file ends.
    fn close(&mut self, _system: &mut System<'_>) -> Flow {
        Flow::More
    }

    /// All files have ended. Returns the exit code.
    fn finish(&mut self, _system: &mut System<'_>) -> i32 {
        0
    }

    /// Reports that a file cannot be opened.
    fn missing(&mut self, system: &mut System<'_>, name: &str, error: Errno) {
        system.fail(format!("{name}: {error}"));
    }

    /// Reports that a file cannot be read. Returns whether that is a failure.
    fn unreadable(&mut self, system: &mut System<'_>, name: &str, error: Errno) -> bool {
        system.fail_as(format!("{name}: {error}"), format!("read error: {error}"));
        true
    }
}

/// A running filter.
#[derive(Clone, Debug)]
pub(super) struct Filtering<F> {
    filter: Option<F>,
    files: VecDeque<String>,
    open: Option<(Fd, String)>,
    buffer: Vec<u8>,
    /// Start of the next piece in the buffer, and how far it has been searched for a line break.
    at: usize,
    searched: usize,
    /// The open file is at its end.
    over: bool,
    failed: bool,
    /// The memory of the pieces so far, unless the filter streams. [bytes]
    taken: usize,
}

impl<F> Default for Filtering<F> {
    fn default() -> Self {
        Filtering {
            filter: None,
            files: VecDeque::new(),
            open: None,
            buffer: Vec::new(),
            at: 0,
            searched: 0,
            over: false,
            failed: false,
            taken: 0,
        }
    }
}

impl<F: Filter> Program for Filtering<F> {
    fn resume(&mut self, system: &mut System<'_>) -> Step {
        let mut filter = match self.filter.take() {
            Some(filter) => filter,
            None => match F::start(system) {
                Ok((filter, files)) => {
                    self.files = if files.is_empty() { VecDeque::from(["-".to_owned()]) } else { files.into() };
                    filter
                }
                Err(code) => return system.leave(code),
            },
        };
        let step = self.advance(system, &mut filter);
        self.filter = Some(filter);
        step
    }

    fn duplicate(&self) -> Box<dyn Program> {
        Box::new(self.clone())
    }
}

impl<F: Filter> Filtering<F> {
    fn advance(&mut self, system: &mut System<'_>, filter: &mut F) -> Step {
        loop {
            if system.pauses() {
                return Step::Wait(Wait::Turn);
            }
            if let Some(code) = system.write_failure() {
                return Step::Exit(code);
            }
            let flow = if let Some(fd) = self.open.as_ref().map(|(fd, _)| *fd) {
                if let Some(end) = self.piece_end(filter.pieces()) {
                    let start = std::mem::replace(&mut self.at, end);
                    // It is beyond the end after the piece of an empty file.
                    self.searched = self.searched.max(end);
                    let piece = &self.buffer[start..end];
                    let size = ELEMENT + piece.len();
                    self.taken += if F::STREAMS { 0 } else { size };
                    system.touch(if filter.copies() { 0 } else { size });
                    // Its lines are about to become values.
                    if filter.pieces() == Pieces::Files
                        && system.reserve(Held::buffered(ELEMENT * lines(piece))).is_err()
                    {
                        continue;
                    }
                    filter.take(system, piece)
                } else if self.over {
                    self.shut(system);
                    filter.close(system)
                } else {
                    match system.pass(fd) {
                        Read::Data(data) => {
                            self.keep(data);
                            system.hold(self.held(system, filter));
                        }
                        Read::Empty => return Step::Wait(Wait::Readable(fd)),
                        Read::End => self.over = true,
                        Read::Failed(error) => {
                            let name = self.open.as_ref().map(|(_, name)| name.clone()).unwrap_or_default();
                            self.failed |= filter.unreadable(system, &name, error);
                            self.shut(system);
                        }
                    }
                    continue;
                }
            } else if let Some(name) = self.files.pop_front() {
                self.open_next(system, filter, name);
                continue;
            } else {
                let code = filter.finish(system);
                return system.leave(if self.failed { F::failure(system) } else { code });
            };
            match flow {
                Flow::More => {}
                Flow::NextFile => self.shut(system),
                Flow::Exit(code) => return system.leave(if self.failed { F::failure(system) } else { code }),
            }
        }
    }

    /// A real program holds a line that is not complete, too, but seldom a whole file.
    fn held(&self, system: &System<'_>, filter: &F) -> Held {
        let input = if filter.pieces() == Pieces::Lines { Held::kept } else { Held::buffered };
        let kept = filter.kept(system);
        input(self.buffer.len()).plus(Held::kept(kept)).plus(Held::buffered(self.taken.saturating_sub(kept)))
    }

    fn open_next(&mut self, system: &mut System<'_>, filter: &mut F, name: String) {
        let opened = if name == "-" { Ok(Fd::STDIN) } else { system.open(&name, OpenOptions::READ) };
        match opened {
            Ok(fd) => {
                filter.open(system, &name);
                self.open = Some((fd, name));
            }
            Err(error) => {
                filter.missing(system, &name, error);
                self.failed = true;
            }
        }
    }

    fn shut(&mut self, system: &mut System<'_>) {
        if let Some((fd, _)) = self.open.take().filter(|(fd, _)| *fd != Fd::STDIN) {
            system.close(fd);
        }
        self.buffer.clear();
        (self.at, self.searched, self.over) = (0, 0, false);
    }

    fn keep(&mut self, data: Vec<u8>) {
        self.buffer.drain(..self.at);
        self.searched -= self.at;
        self.at = 0;
        if self.buffer.is_empty() {
            self.buffer = data;
        } else {
            self.buffer.extend_from_slice(&data);
        }
    }

    /// The end of the next complete piece.
    fn piece_end(&mut self, pieces: Pieces) -> Option<usize> {
        let rest = self.at < self.buffer.len();
        match pieces {
            Pieces::Chunks => rest.then_some(self.buffer.len()),
            Pieces::Blocks(size) if !self.over => {
                let waiting = self.buffer.len() - self.at;
                (waiting >= LONG.max(size)).then(|| self.buffer.len() - waiting % size)
            }
            Pieces::Files | Pieces::Blocks(_) => {
                // A file without content is a piece, too.
                let whole = self.over && (rest || self.searched == 0);
                self.searched += usize::from(whole && !rest);
                whole.then_some(self.buffer.len())
            }
            Pieces::Lines => {
                let found = memchr::memchr(b'\n', &self.buffer[self.searched..]);
                if found.is_none() {
                    self.searched = self.buffer.len();
                }
                found.map(|at| self.searched + at + 1).or((rest && self.over).then_some(self.buffer.len()))
            }
        }
    }
}

/// A line without its line break.
pub(super) fn content(line: &[u8]) -> &[u8] {
    line.strip_suffix(b"\n").unwrap_or(line)
}
