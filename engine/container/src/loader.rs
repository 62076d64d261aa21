//! From a command line to its program. The only way by which the runtime reaches the shell and the tools.

use std::sync::Arc;

use container_data::images::Images;

use crate::files::{BINARY, Kind};
use crate::tools::{self, HostProgram};
use crate::{Container, Environment, Errno, Program, Unlisted, shell};

/// Most scripts that are each other's interpreter.
const MAX_INTERPRETERS: usize = 4;

/// A program with its arguments and path, ready to run.
type Loaded = (Box<dyn Program>, Arc<[String]>, Arc<str>);

impl Container {
    /// Says which programs the image may have besides those among its files.
    pub fn allow(&mut self, unlisted: Unlisted) {
        self.unlisted = unlisted;
    }

    /// What stands for a program that is not among the files, if the image may have it.
    fn unlisted_program(&self, argv: &[String]) -> Option<Box<dyn Program>> {
        let path = argv.first()?;
        let (folder, name) = path.rsplit_once('/').unwrap_or(("bin", path));
        let tool = tools::find(name).filter(|_| folder.ends_with("bin") && tools::is_general(name));
        let is_own = || {
            let session = self.running.and_then(|pid| self.files.processes.table.get(&pid)).map(|info| info.session);
            session == Some(self.main) && self.streams.sessions.get(&self.main).is_some_and(|it| !it.terminal)
        };
        match (self.unlisted, tool) {
            _ if name.is_empty() => None,
            (Unlisted::All, Some(tool)) => Some(tool()),
            (Unlisted::All, None) => Some(shell::find(name, name).map_or_else(|| other(argv), |shell| shell())),
            (Unlisted::Applications, None) if is_own() => Some(other(argv)),
            (Unlisted::Missing | Unlisted::Applications, _) => None,
        }
    }

    /// Finds the program for a command line: a tool, a script's interpreter, or a program that only the host has.
    pub(crate) fn load(&self, argv: &[String], env: &Environment) -> Result<Loaded, Errno> {
        let mut args = argv.to_vec();
        let name = argv.first().ok_or(Errno::NotFound)?;
        let mut path = match self.find_program(name, env.get("PATH")) {
            Err(Errno::NotFound) => {
                let program = self.unlisted_program(argv);
                if program.is_none() {
                    self.files.miss_driver_file(name);
                }
                return Ok((program.ok_or(Errno::NotFound)?, args.into(), name.as_str().into()));
            }
            found => found?,
        };
        for _ in 0..MAX_INTERPRETERS {
            let place = self.files.existing(&path, true)?;
            let node = self.files.node(&place).ok_or(Errno::NotFound)?;
            let Kind::File(content) = &node.kind else { return Err(Errno::Denied) };
            let head = content.read(0, 256);
            let head = String::from_utf8_lossy(&head);
            let line = head.lines().next().unwrap_or("");
            if let Some(name) = line.strip_prefix(BINARY) {
                if name == HostProgram::BINARY {
                    return Ok((Box::new(HostProgram::default()), args.into(), path.into()));
                }
                let (tool, args) = tools::choose(name, args);
                let tool = tool.or_else(|| shell::find(name, args.first().map_or("", String::as_str)));
                // A package has installed it, so what the table says of it is all there is.
                let tool = tool.or_else(|| Images::hog(&args).and_then(|_| tools::find("service")));
                let program = tool.map_or_else(|| other(&args), |tool| tool());
                return Ok((program, args.into(), path.into()));
            }
            let Some(interpreter) = line.strip_prefix("#!") else { return Err(Errno::NotExecutable) };
            let (name, option) = interpreter.trim().split_once(' ').unwrap_or((interpreter.trim(), ""));
            let option = Some(option.trim().to_owned()).filter(|option| !option.is_empty());
            args.splice(..1, [name.to_owned()].into_iter().chain(option).chain([path]));
            path = self.find_program(name, None)?;
        }
        Err(Errno::Loop)
    }
}

/// A program that is no tool: one that the table of programs describes, or else the host is asked for it.
fn other(argv: &[String]) -> Box<dyn Program> {
    match Images::describes(argv).then(|| tools::find("service")).flatten() {
        Some(service) => service(),
        None => Box::new(HostProgram::default()),
    }
}
