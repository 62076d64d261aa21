//! From a command line to its program. The only way by which the runtime reaches the shell and the tools.

use std::sync::Arc;

use crate::files::{BINARY, Kind};
use crate::tools::{self, HostProgram};
use crate::{Container, Environment, Errno, Program, shell};

/// Most scripts that are each other's interpreter.
const MOST_INTERPRETERS: usize = 4;

/// A program with its arguments and path, ready to run.
type Loaded = (Box<dyn Program>, Arc<[String]>, Arc<str>);

impl Container {
    /// Finds the program for a command line: a tool, a script's interpreter, or a program that only the host has.
    pub(crate) fn load(&self, argv: &[String], env: &Environment) -> Result<Loaded, Errno> {
        let mut args = argv.to_vec();
        let mut path = self.find_program(args.first().ok_or(Errno::NotFound)?, env.get("PATH"))?;
        for _ in 0..MOST_INTERPRETERS {
            let place = self.files.existing(&path, true)?;
            let node = self.files.node(&place).ok_or(Errno::NotFound)?;
            let Kind::File(content) = &node.kind else { return Err(Errno::Denied) };
            let head = content.read(0, 256);
            let head = String::from_utf8_lossy(&head);
            let line = head.lines().next().unwrap_or("");
            if let Some(name) = line.strip_prefix(BINARY) {
                let (tool, args) = tools::choose(name, args);
                let tool = tool.or_else(|| shell::find(name, args.first().map_or("", String::as_str)));
                let program = tool.map_or_else(|| Box::new(HostProgram::default()) as Box<dyn Program>, |tool| tool());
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
