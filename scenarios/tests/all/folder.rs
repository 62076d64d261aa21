//! A folder in which a test runs the program, and what the program has printed there.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

/// A script with a setting and an expectation that holds.
pub const LAB: &str = "\
let replicas = setting(\"replicas\", 2);
let c = cluster(#{ nodes: 2 });
note(\"A lab.\");
c.kubectl(`create deployment web --image=nginx:1.25 --replicas=${replicas}`);
c.expect_within(\"1m\", || c.pods().filter(|p| p.ready).len() == replicas, `${replicas} replicas are ready`);
";

/// A folder for one test, empty at the start and removed at the end.
pub struct Folder(pub PathBuf);

impl Folder {
    pub fn new(name: &str) -> Self {
        let folder = Path::new(env!("CARGO_TARGET_TMPDIR")).join(format!("command-line-{name}-{}", std::process::id()));
        let _ = fs::remove_dir_all(&folder);
        fs::create_dir_all(&folder).unwrap();
        Folder(folder)
    }

    /// A new folder that is not within the repository of this project, which a page would reach.
    pub fn outside_of_repositories() -> Self {
        Folder(tempfile::tempdir().unwrap().keep())
    }

    /// A new folder that contains `lab.rhai`.
    pub fn with_lab(name: &str) -> Self {
        let folder = Folder::new(name);
        folder.write("lab.rhai", LAB);
        folder
    }

    pub fn write(&self, name: &str, text: &str) {
        let path = self.0.join(name);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, text).unwrap();
    }

    pub fn read(&self, name: &str) -> String {
        String::from_utf8(self.bytes(name)).unwrap()
    }

    pub fn bytes(&self, name: &str) -> Vec<u8> {
        fs::read(self.0.join(name)).unwrap_or_else(|error| panic!("{name}: {error}"))
    }

    /// The paths of all files in the folder, sorted.
    pub fn files(&self) -> Vec<String> {
        fn walk(folder: &Path, prefix: &str, found: &mut Vec<String>) {
            for entry in fs::read_dir(folder).unwrap().map(Result::unwrap) {
                let name = format!("{prefix}{}", entry.file_name().to_string_lossy());
                match entry.path().is_dir() {
                    true => walk(&entry.path(), &format!("{name}/"), found),
                    false => found.push(name),
                }
            }
        }
        let mut found = Vec::new();
        walk(&self.0, "", &mut found);
        found.sort();
        found
    }

    /// The names of all commands, as the help lists them.
    pub fn command_names(&self) -> Vec<String> {
        let help = self.run("help --all").ends(0).stdout;
        let (list, _) = help.split_once("\nExamples:").expect("the help has examples");
        let rows = list.lines().filter_map(|line| line.strip_prefix("  ")?.split_once(' '));
        rows.map(|(name, _)| name.to_owned()).collect()
    }

    /// Runs the program in this folder with the arguments in `line`, separated by blanks.
    pub fn run(&self, line: &str) -> Outcome {
        self.run_words(&line.split_whitespace().collect::<Vec<_>>())
    }

    /// The same for arguments that contain blanks.
    pub fn run_words(&self, words: &[&str]) -> Outcome {
        self.run_with(words, |command| command)
    }

    /// The same with another environment or working directory.
    pub fn run_with(&self, words: &[&str], change: impl FnOnce(&mut Command) -> &mut Command) -> Outcome {
        let mut command = Command::new(env!("CARGO_BIN_EXE_wavetank"));
        let output = change(command.args(words).env_remove("KUBECONFIG").current_dir(&self.0)).output().unwrap();
        Outcome {
            line: words.join(" "),
            code: output.status.code(),
            stdout: String::from_utf8(output.stdout).unwrap(),
            stderr: String::from_utf8(output.stderr).unwrap(),
        }
    }

    /// Runs a script with this text.
    pub fn script(&self, text: &str) -> Outcome {
        self.write("script.rhai", text);
        self.run("run script.rhai --format transcript")
    }
}

impl Drop for Folder {
    fn drop(&mut self) {
        let _ = fs::remove_dir_all(&self.0);
    }
}

/// The result of a command.
pub struct Outcome {
    line: String,
    pub code: Option<i32>,
    pub stdout: String,
    pub stderr: String,
}

impl Outcome {
    #[track_caller]
    pub fn ends(self, code: i32) -> Self {
        assert_eq!(self.code, Some(code), "wavetank {}\n{}{}", self.line, self.stdout, self.stderr);
        self
    }

    /// The part may be wrapped over several lines.
    #[track_caller]
    pub fn says(self, part: &str) -> Self {
        let is_said = self.stdout.contains(part) || self.unwrap_lines().contains(part);
        assert!(is_said, "wavetank {}: no `{part}` in\n{}", self.line, self.stdout);
        self
    }

    /// Standard output with one blank in place of each line break and its indentation.
    pub fn unwrap_lines(&self) -> String {
        Vec::from_iter(self.stdout.lines().map(str::trim_start)).join(" ")
    }

    #[track_caller]
    pub fn prints_error(self, part: &str) -> Self {
        assert!(self.stderr.contains(part), "wavetank {}: no `{part}` in\n{}", self.line, self.stderr);
        self
    }

    /// Standard output, which must be nothing but JSON.
    #[track_caller]
    pub fn json(&self) -> serde_json::Value {
        let parsed = serde_json::from_str(&self.stdout);
        parsed.unwrap_or_else(|error| panic!("wavetank {}: {error} in\n{}{}", self.line, self.stdout, self.stderr))
    }

    /// A value from the summary.
    #[track_caller]
    pub fn figure(&self, name: &str) -> String {
        let line = self.stdout.lines().rev().find_map(|line| line.strip_prefix(name));
        line.unwrap_or_else(|| panic!("wavetank {}: no `{name}` in\n{}", self.line, self.stdout)).trim().to_string()
    }
}
