//! Calls of git that use no network.

use std::path::Path;

use crate::program::{Program, ProgramError, TIME_LIMIT};

pub(crate) fn run_git(folder: &Path, arguments: &[&str], input: &[u8]) -> Result<Vec<u8>, ProgramError> {
    let mut command = Program::Git.prepare_offline_command()?;
    Program::Git.output(command.arg("-C").arg(folder).args(arguments), input, TIME_LIMIT)
}

pub(crate) fn line(folder: &Path, arguments: &[&str]) -> Result<String, ProgramError> {
    Ok(String::from_utf8_lossy(&run_git(folder, arguments, &[])?).trim_end_matches('\n').to_owned())
}

/// The output of a command with `-z`.
pub(crate) fn list(folder: &Path, arguments: &[&str]) -> Result<Vec<String>, ProgramError> {
    Ok(line(folder, arguments)?.split_terminator('\0').map(str::to_owned).collect())
}
