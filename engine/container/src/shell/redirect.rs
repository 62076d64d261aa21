//! Redirections: descriptors are changed in the shell itself, and put back when the command has ended.

use std::sync::Arc;

use super::control::Frame;
use super::expand::Goal;
use super::state::State;
use super::syntax::{Command, How, Redirect};
use super::{Dialect, Shell};
use crate::{Errno, Fd, OpenOptions, System};

/// A descriptor, and the copy of what it was; `None` if it was closed.
#[derive(Clone, Copy, Debug)]
pub(super) struct Saved {
    pub fd: Fd,
    pub copy: Option<Fd>,
}

impl Shell {
    /// Redirects for a compound command, then runs it. `next` counts the redirections whose words have been expanded.
    pub(super) fn redirect_compound(
        &mut self,
        command: Arc<Command>,
        next: usize,
        mut saved: Vec<Saved>,
        system: &mut System<'_>,
    ) {
        if let Some(done) = next.checked_sub(1) {
            let word = self.state.fields.pop().unwrap_or_default();
            if let Err(why) = self.state.redirect(&command.redirects[done], &word, &mut saved, system) {
                self.state.print_error(None, &why, system);
                self.state.status = self.state.redirect_status();
                return self.frames.push(Frame::Restore(saved));
            }
        }
        match command.redirects.get(next) {
            Some(redirect) => {
                let frame = Frame::Redirect { command: command.clone(), next: next + 1, saved };
                self.push_expansion(frame, &redirect.word, Goal::Text);
            }
            None => {
                saved.extend(std::mem::take(&mut self.state.opened).into_iter().map(|fd| Saved { fd, copy: None }));
                self.frames.push(Frame::Restore(saved));
                self.compound(command, system);
            }
        }
    }
}

impl State {
    pub fn redirect_status(&self) -> i32 {
        if self.dialect == Dialect::Dash { 2 } else { 1 }
    }

    /// Carries out a redirection, or says why it is impossible.
    pub fn redirect(
        &mut self,
        redirect: &Redirect,
        word: &str,
        saved: &mut Vec<Saved>,
        system: &mut System<'_>,
    ) -> Result<(), String> {
        let dialled = self.dialled.take();
        let input = matches!(redirect.how, How::Read | How::ReadWrite | How::CopyInput | How::Here | How::HereString);
        let fd = redirect.fd.map_or(if input { Fd::STDIN } else { Fd::STDOUT }, Fd);
        let both = match redirect.how {
            How::Both { append } => Some(append),
            How::CopyOutput if redirect.fd.is_none() && word != "-" && word.parse::<u32>().is_err() => Some(false),
            _ => None,
        };
        self.save(fd, saved, system);
        if both.is_some() {
            self.save(Fd::STDERR, saved, system);
        }
        let opened = match redirect.how {
            How::CopyInput | How::CopyOutput if both.is_none() => return copy(fd, word, system),
            How::Here => system.text(word),
            How::HereString => system.text(&format!("{word}\n")),
            how => match dialled {
                Some(socket) => self.connection(socket, word, system)?,
                None => self.open(how, word, both, system)?,
            },
        };
        if opened != fd {
            system.duplicate(opened, fd).map_err(|error| error.to_string())?;
            system.close(opened);
        }
        if both.is_some() {
            system.duplicate(fd, Fd::STDERR).map_err(|error| error.to_string())?;
        }
        Ok(())
    }

    fn save(&self, fd: Fd, saved: &mut Vec<Saved>, system: &mut System<'_>) {
        if !saved.iter().any(|it| it.fd == fd) {
            saved.push(Saved { fd, copy: system.set_aside(fd) });
        }
    }

    fn open(&self, how: How, path: &str, both: Option<bool>, system: &mut System<'_>) -> Result<Fd, String> {
        let keeps = self.options.no_clobber && how == How::Write;
        let options = match how {
            How::Read => OpenOptions::READ,
            How::Append => OpenOptions::APPEND,
            How::ReadWrite => OpenOptions { read: true, truncate: false, ..OpenOptions::WRITE },
            _ if both == Some(true) => OpenOptions::APPEND,
            _ => OpenOptions::WRITE,
        };
        if keeps && system.files().stat(path).is_ok_and(|stat| stat.kind == crate::files::FileKind::File) {
            let why = self.say("File exists", "File exists", "cannot overwrite existing file");
            return Err(self.refusal(path, why, true));
        }
        system.open(path, options).map_err(|error| {
            let missing = matches!(error, Errno::NotFound | Errno::NotDirectory);
            let why = match (missing, how, self.dialect) {
                (true, How::Read, Dialect::Ash) => "no such file",
                (true, How::Read, Dialect::Dash) => "No such file",
                (true, _, Dialect::Ash) => "nonexistent directory",
                (true, _, Dialect::Dash) => "Directory nonexistent",
                _ => error.text(),
            };
            self.refusal(path, why, how != How::Read)
        })
    }

    fn refusal(&self, path: &str, why: &str, creates: bool) -> String {
        match (self.dialect, creates) {
            (Dialect::Bash, _) => format!("{path}: {why}"),
            (Dialect::Ash, true) => format!("can't create {path}: {why}"),
            (Dialect::Ash, false) => format!("can't open {path}: {why}"),
            (Dialect::Dash, true) => format!("cannot create {path}: {why}"),
            (Dialect::Dash, false) => format!("cannot open {path}: {why}"),
        }
    }

    /// Puts descriptors back.
    pub fn restore(&mut self, saved: Vec<Saved>, system: &mut System<'_>) {
        for Saved { fd, copy } in saved.into_iter().rev() {
            match copy {
                Some(copy) => {
                    system.duplicate(copy, fd).ok();
                    system.close(copy);
                }
                None => system.close(fd),
            }
        }
    }
}

/// `2>&1`, and `2>&-` to close.
fn copy(fd: Fd, from: &str, system: &mut System<'_>) -> Result<(), String> {
    if from == "-" {
        system.close(fd);
        return Ok(());
    }
    let source = from.parse().map(Fd).map_err(|_| format!("{from}: ambiguous redirect"))?;
    let result = if system.is_private(source) { Err(Errno::BadDescriptor) } else { system.duplicate(source, fd) };
    result.map_err(|error| format!("{from}: {error}"))
}
