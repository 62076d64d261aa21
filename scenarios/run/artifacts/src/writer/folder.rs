//! Writes a set of files that replaces the previous set of the same source as a whole.
//!
//! The files are written into a temporary subfolder and moved into place when they are complete. Files that the
//! manifest does not list, or that were changed since, belong to the user: they stay, and a new file of that name gets
//! a number.

use std::collections::BTreeSet;
use std::fs;
use std::io::{self, Write};
use std::path::{Path, PathBuf};

use diagnostics::PathText;
use host_files::accesses::{self, Access};
use panics::Crash;

use super::Audience;
use super::inputs::Protected;
use super::place::Place;
use super::staging::{Staging, beside, crash_in};
use crate::manifest::{Entry, Manifest, Source, folders};
use crate::unlisted;

/// A folder into which files are being written.
pub struct Output {
    source: Source,
    audience: Audience,
    folder: PathBuf,
    place: Place,
    /// What the manifest says that the script has read.
    listed_inputs: Vec<String>,
    staging: Staging,
    /// File name in the folder, and description of the file in the temporary subfolder.
    staged: Vec<(String, Entry)>,
    written: Written,
    /// Whether earlier files stay if no new one replaces them.
    is_partial: bool,
}

/// The result of writing.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Written {
    /// Paths of the new files.
    pub files: Vec<PathBuf>,
    /// Sentences for the user: files that were kept, another folder than usual.
    pub notes: Vec<String>,
    /// Why files are missing, a sentence each.
    pub problems: Vec<String>,
    /// The panics among the causes of `problems`.
    pub crashes: Vec<Crash>,
}

fn cannot_write(path: &Path, error: &dyn std::fmt::Display) -> String {
    format!("cannot write {}: {error}", path.to_text())
}

impl Output {
    /// Starts writing files of this source. Waits while another process writes into the same folder.
    pub fn open(place: &Place, source: Source, audience: Audience) -> Result<Output, String> {
        let (folder, staging) = loop {
            let folder = place.choose(&source);
            let staging = Staging::open(&folder).map_err(|error| cannot_write(&folder, &error))?;
            // Another script may have taken the folder while this one waited for the lock.
            if place.choose(&source) == folder {
                break (folder, staging);
            }
        };

        let written = Written { notes: place.note(&folder, &source).into_iter().collect(), ..Written::default() };
        Ok(Output {
            source,
            audience,
            folder,
            place: place.clone(),
            listed_inputs: Vec::new(),
            staging,
            staged: Vec::new(),
            written,
            is_partial: false,
        })
    }

    /// Writes a file; `name` may begin with folders. If that fails, its earlier version stays, and the others are still
    /// written.
    pub fn add(&mut self, name: &str, fill: impl FnOnce(&mut dyn Write) -> io::Result<()>) {
        self.stage(name, &self.audience.clone(), fill);
    }

    /// The same for a file that would not work with a replacement: a copy, an asset, data that is masked already.
    pub fn add_unmasked(&mut self, name: &str, fill: impl FnOnce(&mut dyn Write) -> io::Result<()>) {
        self.stage(name, &Audience::Author, fill);
    }

    fn stage(&mut self, name: &str, audience: &Audience, fill: impl FnOnce(&mut dyn Write) -> io::Result<()>) {
        match self.staging.add(name, audience, fill) {
            Ok(entry) => self.staged.push((name.to_owned(), entry)),
            Err(error) => match crash_in(&error) {
                Some(crash) => self.note_crash(name, crash),
                None => self.lacks(name, &error),
            },
        }
    }

    /// Records that a file could not be created because of a panic.
    pub(crate) fn note_crash(&mut self, name: &str, crash: &Crash) {
        self.lacks(name, crash);
        self.written.crashes.push(crash.clone());
    }

    /// Says that the command has not made all its files, so that no earlier one is removed.
    pub fn keep_earlier(&mut self) {
        self.is_partial = true;
    }

    /// Lists the inputs in the manifest, so that later commands about this run do not replace them either.
    pub(crate) fn list_inputs(&mut self) {
        self.listed_inputs = self.place.inputs_from(&self.folder);
    }

    /// Makes a file that was added executable.
    #[cfg_attr(not(unix), expect(unused_variables, reason = "Windows has no such bit"))]
    pub fn make_executable(&mut self, name: &str) {
        #[cfg(unix)]
        {
            use std::os::unix::fs::PermissionsExt;
            let path = self.staging.path.join(name);
            let with_execute =
                |file: fs::Metadata| file.permissions().mode() | ((file.permissions().mode() & 0o444) >> 2);
            let set = fs::metadata(&path)
                .and_then(|file| fs::set_permissions(&path, PermissionsExt::from_mode(with_execute(file))));
            set.unwrap_or_else(|error| self.lacks(name, &error));
        }
    }

    /// Records that a file could not be created.
    pub fn lacks(&mut self, name: &str, why: &dyn std::fmt::Display) {
        self.keep_earlier();
        if self.folder.join(name).is_file() {
            self.written.notes.push(format!("{} is still the earlier version", self.folder.join(name).to_text()));
        }
        self.written.problems.push(cannot_write(&self.folder.join(name), why));
    }

    /// Replaces the previous files by the new ones.
    pub fn finish(mut self) -> Written {
        // If nothing could be written, the previous files are kept.
        let none = self.staged.is_empty() && !self.written.problems.is_empty();
        if !none && let Err(error) = self.replace() {
            self.written.problems.push(cannot_write(&self.folder, &error));
        }
        self.written
    }

    fn replace(&mut self) -> io::Result<()> {
        let listed = Manifest::read(&self.folder, self.source.manifest);
        let inputs = Protected::of(self.place.inputs());
        let is_input = |name: &str| inputs.check(&self.folder.join(name)).is_err();
        let mut earlier = self.earlier(listed.as_ref());
        earlier.retain(|entry| !is_input(&entry.name));
        let earlier_names: BTreeSet<&str> = earlier.iter().map(|entry| entry.name.as_str()).collect();
        let is_earlier = |name: &str| earlier_names.contains(name);
        let names = listed.iter().flat_map(|list| &list.files).map(|entry| entry.name.as_str());
        let mut changed: BTreeSet<&str> = names.filter(|name| !is_earlier(name) && !is_input(name)).collect();
        let mut taken: BTreeSet<String> = self.staged.iter().map(|(name, _)| name.clone()).collect();
        for (name, entry) in &mut self.staged {
            let free = |name: &str| is_earlier(name) || fs::symlink_metadata(self.folder.join(name)).is_err();
            if free(name) || entry.is_unchanged(&self.folder) {
                continue;
            }
            entry.name = beside(name, |name| free(name) && !taken.contains(name));
            taken.insert(entry.name.clone());
            changed.remove(&**name);
            let path = self.folder.join(&*name);
            let new = self.folder.join(&entry.name);
            let why = if is_input(name) {
                format!("{} is an input of the run, so it is kept", path.to_text())
            } else {
                kept(&path)
            };
            self.written.notes.push(format!("{why}; the new file is {}", new.to_text()));
        }
        let changed = changed.into_iter().map(|name| self.folder.join(name)).filter(|path| path.exists());
        self.written.notes.extend(changed.map(|path| kept(&path)));
        // An input that equals its new version is not listed: the next run would take it for its own.
        let new = self.staged.iter().filter(|(_, entry)| !is_input(&entry.name));
        let new: Vec<Entry> = new.map(|(_, entry)| entry.clone()).collect();
        let new_names: BTreeSet<&str> = new.iter().map(|entry| entry.name.as_str()).collect();
        self.keep_foreign_manifest(listed.is_none())?;
        // A crash before the end leaves files of both runs. The manifest lists them all, so that the next run replaces
        // them.
        self.list(earlier.iter().chain(&new).cloned().collect())?;
        for (name, entry) in &self.staged {
            let path = self.folder.join(&entry.name);
            if let Err(error) = make_folders(&self.folder, &entry.name) {
                self.written.problems.push(cannot_write(&path, &error));
                continue;
            }
            if new_names.contains(entry.name.as_str()) {
                fs::rename(self.staging.path.join(name), &path)?;
            }
            accesses::report(Access::Write, &path);
            self.written.files.push(path);
        }

        let outdated = earlier.iter().filter(|old| !new_names.contains(old.name.as_str()));
        if self.is_partial {
            return self.list(outdated.chain(&new).cloned().collect());
        }
        for entry in outdated {
            fs::remove_file(self.folder.join(&entry.name))?;
            // A folder with other files stays: it cannot be removed.
            let above = folders(&entry.name).map(|name| fs::remove_dir(self.folder.join(name)));
            above.take_while(Result::is_ok).for_each(drop);
        }
        self.list(new)
    }

    /// The files of the previous run that were not changed since.
    fn earlier(&self, listed: Option<&Manifest>) -> Vec<Entry> {
        let folder = &self.folder;
        match listed {
            Some(list) => list.files.iter().filter(|entry| entry.is_unchanged(folder)).cloned().collect(),
            None => {
                let ours = self.source.files.iter().filter(|name| unlisted::is_ours(folder, name));
                ours.filter_map(|name| Entry::of(folder, name).ok()).collect()
            }
        }
    }

    fn list(&self, files: Vec<Entry>) -> io::Result<()> {
        let script = self.place.script_from(&self.folder);
        let recipe = self.place.recipe_from(&self.folder);
        let manifest = Manifest { script, inputs: self.listed_inputs.clone(), recipe, ..Manifest::of(files) };
        self.staging.list(self.source.manifest, &manifest)
    }

    /// A file that has the manifest's name but is not a manifest also belongs to the user.
    fn keep_foreign_manifest(&mut self, unreadable: bool) -> io::Result<()> {
        let path = self.folder.join(self.source.manifest);
        if !unreadable || fs::symlink_metadata(&path).is_err() {
            return Ok(());
        }
        let free = |name: &str| fs::symlink_metadata(self.folder.join(name)).is_err();
        let moved = self.folder.join(beside(self.source.manifest, free));
        self.written.notes.push(format!(
            "{} is not wavetank's list of the files of a run, so it was renamed to {}",
            path.to_text(),
            moved.to_text()
        ));
        fs::rename(path, moved)
    }
}

fn kept(path: &Path) -> String {
    format!("{} was written or changed by something other than a run, so it is kept", path.to_text())
}

/// Creates the folders of a file. Links are not followed: they may lead out of `root`.
fn make_folders(root: &Path, name: &str) -> io::Result<()> {
    let mut missing: Vec<&str> = folders(name).collect();
    missing.reverse();
    missing.into_iter().try_for_each(|name| match fs::symlink_metadata(root.join(name)) {
        Ok(entry) if entry.is_dir() => Ok(()),
        Ok(_) => Err(io::ErrorKind::NotADirectory.into()),
        Err(_) => fs::create_dir(root.join(name)),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    const SOURCE: Source =
        Source { manifest: "wavetank-run.json", files: &["transcript.txt", "trace.jsonl", "resilience.txt"] };

    /// A folder for a test, removed at its end.
    struct Folder(PathBuf);

    impl Folder {
        fn new(name: &str) -> Self {
            let folder = std::env::temp_dir().join(format!("wavetank-folder-{name}-{}", std::process::id()));
            let _ = fs::remove_dir_all(&folder);
            fs::create_dir_all(&folder).unwrap();
            Folder(folder)
        }

        fn run(&self, files: &[(&str, &str)]) -> Written {
            let mut output = Output::open(&Place::folder(self.0.clone()), SOURCE, Audience::PUBLIC).unwrap();
            for (name, text) in files {
                output.add(name, |out| out.write_all(text.as_bytes()));
            }
            output.finish()
        }

        /// Names and contents of all files, except for the manifest.
        fn files(&self) -> Vec<String> {
            let names = fs::read_dir(&self.0).unwrap().map(|entry| entry.unwrap().file_name().into_string().unwrap());
            let mut names: Vec<String> = names.filter(|name| name != SOURCE.manifest).collect();
            names.sort();
            let read = |name: &String| String::from_utf8(fs::read(self.0.join(name)).unwrap()).unwrap();
            names.iter().map(|name| format!("{name}: {}", read(name).trim_end())).collect()
        }
    }

    impl Drop for Folder {
        fn drop(&mut self) {
            let _ = fs::remove_dir_all(&self.0);
        }
    }

    #[test]
    fn a_run_replaces_all_files_of_the_run_before_and_no_other() {
        let folder = Folder::new("replaces");
        fs::write(folder.0.join("notes.txt"), "mine").unwrap();
        folder.run(&[("transcript.txt", "one"), ("trace.jsonl", "one")]);
        let second = folder.run(&[("transcript.txt", "two")]);
        assert_eq!(folder.files(), ["notes.txt: mine", "transcript.txt: two"]);
        assert_eq!((second.notes.len(), second.problems.len()), (0, 0), "{second:?}");
    }

    #[test]
    fn files_in_subfolders_are_replaced_and_leave_no_empty_folders() {
        let folder = Folder::new("subfolders");
        folder.run(&[("files/site/a.html", "one"), ("files/b", "one")]);
        fs::write(folder.0.join("files/mine"), "mine").unwrap();
        let written = folder.run(&[("files/b", "two"), ("files/mine", "two")]);
        let read = |name: &str| crate::files::read(&folder.0.join(name)).unwrap_or_default();
        assert_eq!(["files/b", "files/mine", "files/mine-2"].map(read), ["two", "mine", "two"], "{written:?}");
        assert!(!folder.0.join("files/site").exists());
    }

    #[cfg(unix)]
    #[test]
    fn a_link_does_not_lead_out_of_the_folder() {
        let folder = Folder::new("link");
        let other = Folder::new("linked");
        std::os::unix::fs::symlink(&other.0, folder.0.join("files")).unwrap();
        let written = folder.run(&[("files/a", "one"), ("trace.jsonl", "one")]);
        assert!(fs::read_dir(&other.0).unwrap().next().is_none());
        assert_eq!((written.files.len(), written.problems.len()), (1, 1), "{written:?}");
    }

    #[test]
    fn what_the_user_wrote_or_changed_stays() {
        let folder = Folder::new("stays");
        fs::write(folder.0.join("resilience.txt"), "mine").unwrap();
        folder.run(&[("transcript.txt", "one"), ("trace.jsonl", "one")]);
        fs::write(folder.0.join("transcript.txt"), "one, with remarks").unwrap();
        fs::write(folder.0.join("trace.jsonl"), "changed").unwrap();
        for turn in ["two", "three"] {
            let written = folder.run(&[("transcript.txt", turn), ("resilience.txt", turn)]);
            let expected = [
                "resilience-2.txt: ",
                "resilience.txt: mine",
                "trace.jsonl: changed",
                "transcript-2.txt: ",
                "transcript.txt: one, with remarks",
            ];
            let expected =
                expected.map(|line| if line.ends_with(": ") { format!("{line}{turn}") } else { line.to_owned() });
            assert_eq!(folder.files(), expected);
            let notes = written.notes.join("\n");
            assert!(notes.contains("something other than a run, so it is kept; the new file is "), "{notes}");
            assert_eq!(notes.contains("trace.jsonl"), turn == "two", "{notes}");
        }
    }

    #[test]
    fn files_without_a_manifest_are_known_by_what_they_hold() {
        let folder = Folder::new("unlisted");
        fs::write(folder.0.join("trace.jsonl"), "{\"wavetank_trace\":2,\"version\":\"0.1.0\"}\n").unwrap();
        fs::write(folder.0.join("transcript.txt"), "# A lab\n[  0.000s] $ kubectl get pods\n           NAME\n")
            .unwrap();
        fs::write(folder.0.join("resilience.txt"), "FAULT, a definition").unwrap();
        assert!(folder.run(&[("transcript.txt", "new")]).notes.is_empty());
        assert_eq!(folder.files(), ["resilience.txt: FAULT, a definition", "transcript.txt: new"]);
    }

    #[test]
    fn a_file_that_fails_keeps_its_earlier_version_and_the_others_are_written() {
        let folder = Folder::new("fails");
        folder.run(&[("trace.jsonl", "one")]);
        let mut output = Output::open(&Place::folder(folder.0.clone()), SOURCE, Audience::PUBLIC).unwrap();
        output.add("trace.jsonl", |out| out.write_all(b"half").and(Err(io::ErrorKind::StorageFull.into())));
        output.add("transcript.txt", |out| out.write_all(b"two"));
        let written = output.finish();
        assert_eq!(folder.files(), ["trace.jsonl: one", "transcript.txt: two"]);
        assert!(written.problems[0].contains("trace.jsonl"), "{written:?}");
    }

    #[test]
    fn what_a_killed_run_left_is_replaced() {
        let folder = Folder::new("killed");
        fs::create_dir(folder.0.join(".wavetank-1")).unwrap();
        fs::write(folder.0.join(".wavetank-1/trace.jsonl"), "half").unwrap();
        folder.run(&[("trace.jsonl", "one")]);
        assert_eq!(folder.files(), ["trace.jsonl: one"]);
    }

    #[test]
    fn runs_at_the_same_time_do_not_mix() {
        let folder = Folder::new("together");
        let run = |text: &'static str| folder.run(&[("trace.jsonl", text), ("transcript.txt", text)]);
        for _ in 0..20 {
            std::thread::scope(|scope| ["one", "two", "three"].map(|text| drop(scope.spawn(move || run(text)))));
            let files = folder.files();
            let end = |line: &String| line.rsplit(' ').next().unwrap().to_owned();
            assert_eq!((files.len(), end(&files[0])), (2, end(&files[1])), "{files:?}");
        }
    }
}
