//! `--review`: asks whether to accept a change. Answers are lines of standard input, so a pipe can give them too.

use std::io::{self, BufRead, IsTerminal};
use std::path::Path;
use std::sync::mpsc::{RecvTimeoutError, channel};
use std::thread;

use diagnostics::PathText;
use inputs::files::decode_lossy;
use script::Interrupt;

use super::console::{Console, indented};
use super::parallel::POLL;
use super::trial::Change;

pub(super) struct Review<'a> {
    console: &'a Console,
    signal: &'a Interrupt,
    /// After `quit` or the end of the input, nothing more is accepted.
    has_ended: bool,
}

impl<'a> Review<'a> {
    pub fn new(console: &'a Console, signal: &'a Interrupt) -> Self {
        Review { console, signal, has_ended: false }
    }

    /// Asks about a change whose failure has just been printed.
    pub fn accepts(&mut self, test: &Path, change: &Change) -> bool {
        if !self.has_ended && matches!(change, Change::Snapshot { diff: None, .. }) {
            self.show(change);
        }

        while !self.has_ended {
            self.console.say(&format!("{}: [a]ccept, [r]eject, show the whole [d]iff, or [q]uit? ", test.to_text()));
            match self.answer().as_deref() {
                Some("a" | "accept" | "y" | "yes") => return true,
                Some("r" | "reject" | "n" | "no" | "s" | "skip" | "") => return false,
                Some("d" | "diff") => self.show(change),
                // Asking a pipe again would apply its later answers to the wrong tests.
                Some(other) if io::stdin().is_terminal() && !matches!(other, "q" | "quit") => {}
                _ => {
                    self.console.say("the review has ended; this test and the later ones are left unchanged\n");
                    self.has_ended = true;
                }
            }
        }
        false
    }

    fn show(&self, change: &Change) {
        let text = match change {
            Change::Snapshot { diff: Some(lines), .. } => lines.join("\n"),
            Change::Snapshot { new, diff: None } => new.text().lines().map(|line| format!("+ {line}\n")).collect(),
            Change::Page(run) => {
                let outputs = run.page.commands().enumerate().filter_map(|(number, command)| {
                    // The lesson keeps the outputs of the commands that were left out.
                    let outcome = run.outcomes.get(&number).filter(|_| run.has_whole_output(number, command))?;
                    Some(format!("$ {}\n{}\n", command.text.trim_end(), outcome.output.trim_end()))
                });
                outputs.collect()
            }
        };
        self.console.say(&indented(&text));
    }

    /// `None` at the end of the input, and after a signal.
    fn answer(&self) -> Option<String> {
        let answer = self.read_line().map(|line| decode_lossy(&line).trim().to_lowercase());
        if answer.is_none() || !io::stdin().is_terminal() {
            self.console.say(&format!("{}\n", answer.as_deref().unwrap_or_default()));
        }
        answer
    }

    /// Reads on another thread, because Ctrl-C does not end a read.
    fn read_line(&self) -> Option<Vec<u8>> {
        let (sender, receiver) = channel();
        thread::Builder::new().spawn(move || sender.send(io::stdin().lock().split(b'\n').next())).ok()?;

        while self.signal.signal().is_none() {
            match receiver.recv_timeout(POLL) {
                Ok(line) => return line?.ok(),
                Err(RecvTimeoutError::Timeout) => {}
                Err(RecvTimeoutError::Disconnected) => break,
            }
        }
        None
    }
}
