//! `--allow-read` and `--allow-run`: open other folders, and real programs, to scripts and pages.

use std::path::PathBuf;

use clap::Args;
use diagnostics::PathText;
use host_files::RealDisk;
use host_files::program::Program;

use super::error::CommandError;

/// The folders that a script may read besides its own, and the programs that may start.
#[derive(Debug, Args)]
pub(super) struct AllowRead {
    /// Allow reading the files in this folder through symlinks, and from any lesson inside the folder. If you name a
    /// file, it counts as published even if git ignores it; may be repeated
    #[arg(long, value_name = "DIR|FILE")]
    allow_read: Vec<PathBuf>,
    /// Allow wavetank to run these programs from your PATH to render manifests: helm, kustomize
    #[arg(long, value_name = "A,B,…", value_delimiter = ',', value_parser = program)]
    allow_run: Vec<Program>,
}

fn program(name: &str) -> Result<Program, &'static str> {
    [Program::Helm, Program::Kustomize].into_iter().find(|it| it.to_string() == name).ok_or("write helm or kustomize")
}

impl AllowRead {
    pub(super) fn folders(&self) -> &[PathBuf] {
        &self.allow_read
    }

    pub(super) fn programs(&self) -> &[Program] {
        &self.allow_run
    }

    /// Opens the folders for all that this process reads from now on.
    pub(super) fn apply(&self) -> Result<(), CommandError> {
        self.allow_run.iter().copied().for_each(RealDisk::allow_program);

        let allow =
            |path: &PathBuf| RealDisk::allow(path).map_err(|why| format!("--allow-read {}: {why}", path.to_text()));
        Ok(self.allow_read.iter().try_for_each(allow)?)
    }
}
