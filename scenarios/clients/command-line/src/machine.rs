//! What a shell needs from its host.

/// The environment of a shell: programs, files and time.
pub trait Machine {
    /// Runs a program to its end; `None` if there is no such program.
    fn run(&mut self, program: &Invocation) -> Option<Output>;
    /// Starts a program in the background. Standard output goes to `file`, and so does standard error if `merged`.
    /// False if there is no such program.
    fn start(&mut self, program: &Invocation, file: &str, merged: bool) -> bool;
    /// Called for each process that the shell starts besides these programs.
    fn tool(&mut self) {}
    /// Lets time pass. [ns]
    fn sleep(&mut self, ns: u64);
    /// Waits until no background process holds the terminal.
    fn wait(&mut self);
    /// Reads a file; `None` if there is none.
    fn read(&mut self, path: &str) -> Option<String>;
    fn write(&mut self, path: &str, text: &str);
    /// Copies a file; false if there is none.
    fn copy(&mut self, from: &str, to: &str) -> bool;
    /// Removes a file or folder; false if there is none.
    fn remove(&mut self, path: &str) -> bool;
}

/// A machine without programs, files or time: only the text tools work.
#[derive(Clone, Copy, Debug, Default)]
pub struct NoMachine;

impl Machine for NoMachine {
    fn run(&mut self, _program: &Invocation) -> Option<Output> {
        None
    }
    fn start(&mut self, _program: &Invocation, _file: &str, _merged: bool) -> bool {
        false
    }
    fn sleep(&mut self, _ns: u64) {}
    fn wait(&mut self) {}
    fn read(&mut self, _path: &str) -> Option<String> {
        None
    }
    fn write(&mut self, _path: &str, _text: &str) {}
    fn copy(&mut self, _from: &str, _to: &str) -> bool {
        false
    }
    fn remove(&mut self, _path: &str) -> bool {
        false
    }
}

/// A program to run.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Invocation {
    /// Name and arguments.
    pub words: Vec<String>,
    /// Variables assigned before the name, as in `A=1 program`.
    pub env: Vec<(String, String)>,
    pub stdin: Option<String>,
    /// Time limit set with `timeout`. [ns from the start]
    pub limit: Option<u64>,
}

/// What a command wrote, and its exit code.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Output {
    pub stdout: String,
    pub stderr: String,
    pub code: i32,
}
