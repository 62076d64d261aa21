//! The folder in which the examples of one page run, and the shell that runs them.

use std::fs::{self, File};
use std::os::unix::process::CommandExt;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::Duration;
use tempfile::TempDir;

/// An example that takes longer waits for something, as `wavetank serve` without a command does.
const EXAMPLE_TIMEOUT: Duration = Duration::from_secs(300);
const POLL: Duration = Duration::from_millis(5);

pub struct Shell {
    /// Holds `bin/` with the program, `home/` in which commands run, and the latest `output`.
    folder: TempDir,
}

pub struct Finished {
    /// `None` if a signal ended it, or if it took too long.
    pub code: Option<i32>,
    /// Standard output and standard error, as a terminal shows them.
    pub printed: String,
}

impl Shell {
    pub fn new() -> Self {
        let folder = tempfile::tempdir().expect("a temporary folder");
        for name in ["bin", "home"] {
            fs::create_dir(folder.path().join(name)).expect("a new folder");
        }
        let program = std::env::var_os("WAVETANK_PROGRAM").unwrap_or_else(|| env!("CARGO_BIN_EXE_wavetank").into());
        let program = fs::canonicalize(&program).unwrap_or_else(|error| panic!("{}: {error}", program.display()));
        std::os::unix::fs::symlink(program, folder.path().join("bin/wavetank")).expect("a link to the program");
        Self { folder }
    }

    pub fn path(&self, name: &str) -> PathBuf {
        self.folder.path().join("home").join(name)
    }

    pub fn write(&self, name: &str, text: &str) {
        let path = self.path(name);
        fs::create_dir_all(path.parent().unwrap_or(Path::new(""))).expect("a new folder");
        fs::write(path, text).expect("a writable folder");
    }

    /// Runs commands until one fails. They get an empty home folder and none of the caller's variables but `PATH`, so
    /// that no example finds a real kubeconfig.
    pub fn run(&self, commands: &str) -> Finished {
        let inherited = std::env::var_os("PATH").unwrap_or_default();
        let path = std::iter::once(self.folder.path().join("bin")).chain(std::env::split_paths(&inherited));
        let log = self.folder.path().join("output");
        let output = File::create(&log).expect("a writable folder");
        let child = Command::new("bash")
            .args(["-e", "-o", "pipefail", "-c", commands])
            .current_dir(self.path(""))
            .env_clear()
            .env("PATH", std::env::join_paths(path).expect("a valid search path"))
            .env("HOME", self.path(""))
            .stdin(Stdio::null())
            .stdout(output.try_clone().expect("a second handle"))
            .stderr(output)
            .process_group(0)
            .spawn()
            .expect("bash is installed");
        Finished { code: wait(child), printed: super::read(&log) }
    }
}

#[expect(clippy::disallowed_methods, reason = "the child process runs in real time")]
fn wait(mut child: Child) -> Option<i32> {
    for _ in 0..EXAMPLE_TIMEOUT.as_millis() / POLL.as_millis() {
        if let Some(status) = child.try_wait().expect("a child process") {
            return status.code();
        }
        std::thread::sleep(POLL);
    }
    Command::new("bash").args(["-c", &format!("kill -KILL -- -{}", child.id())]).status().expect("bash is installed");
    child.wait().expect("a child process").code()
}
