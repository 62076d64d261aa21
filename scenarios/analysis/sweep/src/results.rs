//! The results files of a sweep: `results/*.jsonl` in its folder, one for each process that has worked on it.
//!
//! A file begins with a [`Header`], and each finished run appends a line in one write. Files are only created and
//! extended, never changed, so any number of processes on any machines can share a folder without locks, and a process
//! may be killed at any moment: an incomplete last line is left out when the file is read.

use std::collections::BTreeMap;
use std::fs::{self, File, OpenOptions};
use std::hash::{DefaultHasher, Hasher};
use std::io::{BufRead, BufReader, Write};
use std::path::{Path, PathBuf};
use std::sync::Arc;

use super::grid::{Grid, Settings};
use super::header::{FORMAT, Header};
use super::inputs::Versions;
#[cfg(doc)]
use super::record::Ending;
use super::record::Record;
use diagnostics::PathText;
use simulation::number::counted;

/// Folder of the results files within the folder of the sweep.
pub const FOLDER: &str = "results";
const ENDING: &str = "jsonl";

/// The results file of this process.
pub struct Log {
    file: File,
    path: PathBuf,
}

/// A results file.
#[derive(Clone, Debug)]
pub struct Source {
    pub path: PathBuf,
    pub header: Header,
    /// For each configuration of the header its place in [`Results::configurations`].
    places: Arc<[usize]>,
}

/// All finished runs in some folders.
#[derive(Debug, Default)]
pub struct Results {
    pub sources: Vec<Source>,
    configurations: Vec<Settings>,
    /// The result of each run, by the place of its configuration and its seed.
    runs: BTreeMap<(usize, u64), Found>,
    /// The files that the runs have read.
    pub inputs: Versions,
    /// Sentences about lines that were left out.
    pub warnings: Vec<String>,
}

/// Where the result of a run stands.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Found {
    pub attempt: u32,
    /// That of [`Ending::exit_code`].
    pub exit_code: u8,
    /// Digest of the result, which is the same on all machines.
    result: u64,
    source: usize,
    line: usize,
}

fn cannot(what: &str, path: &Path, error: &dyn std::fmt::Display) -> String {
    format!("cannot {what} {}: {error}", path.to_text())
}

impl Log {
    /// Creates a results file with a name that no other process uses.
    pub fn create(folder: &Path, header: &Header) -> Result<Log, String> {
        let folder = folder.join(FOLDER);
        fs::create_dir_all(&folder).map_err(|error| cannot("write into", &folder, &error))?;
        let part = header.shard.as_deref().map_or("all".to_owned(), |shard| shard.replace('/', "-of-"));
        let mut number = 1_u64;
        loop {
            let path = folder.join(format!("{part}.{number}.{ENDING}"));
            match OpenOptions::new().append(true).create_new(true).open(&path) {
                Ok(file) => {
                    let mut log = Log { file, path };
                    log.write(header)?;
                    // Without its header, the runs that survive a power cut could not be read.
                    log.file.sync_data().map_err(|error| cannot("write", &log.path, &error))?;
                    return Ok(log);
                }
                Err(error) if error.kind() == std::io::ErrorKind::AlreadyExists => number += 1,
                Err(error) => return Err(cannot("write", &path, &error)),
            }
        }
    }

    pub fn add(&mut self, record: &Record) -> Result<(), String> {
        self.write(record)
    }

    fn write(&mut self, value: &impl serde::Serialize) -> Result<(), String> {
        let line = serde_json::to_string(value).map_err(|error| cannot("write", &self.path, &error))?;
        // One write for the whole line.
        self.file.write_all((line + "\n").as_bytes()).map_err(|error| cannot("write", &self.path, &error))
    }
}

impl Results {
    /// Reads all results files of these folders.
    pub fn read(folders: &[PathBuf]) -> Result<Results, String> {
        let mut results = Results::default();
        let mut known: BTreeMap<Settings, usize> = BTreeMap::new();
        for folder in folders {
            for path in files(&folder.join(FOLDER))? {
                let Some(header) = header(&path)? else { continue };
                let before = results.sources.last().filter(|source| source.header.grid == header.grid);
                let places = before.map_or_else(|| places(&header.grid, &mut known), |source| source.places.clone());
                results.sources.push(Source { path, header, places });
            }
        }
        results.configurations = vec![Settings::new(); known.len()];
        for (settings, place) in known {
            results.configurations[place] = settings;
        }
        let mut runs = BTreeMap::new();
        let mut twice = Vec::new();
        let mut inputs = Versions::new();
        let mut changed = None;
        let warnings = results.each_line(|(source, line), text, record| {
            for (name, version) in record.inputs {
                if inputs.get(&name).is_some_and(|known| known.sha256 != version.sha256) {
                    changed = Some((name.clone(), source));
                }
                inputs.insert(name, version);
            }

            let found = Found {
                attempt: record.attempt,
                exit_code: record.end.exit_code(),
                result: digest(text),
                source,
                line,
            };
            let run = (results.sources[source].places[record.configuration], record.seed);
            match runs.get_mut(&run) {
                None => {
                    runs.insert(run, found);
                }
                Some(other) => {
                    if other.attempt == found.attempt && other.result != found.result {
                        twice.push((run.1, other.source, source));
                    }
                    if (found.attempt, found.result) > (other.attempt, other.result) {
                        *other = found;
                    }
                }
            }
        })?;
        if let Some((name, source)) = changed {
            let path = results.sources[source].path.to_text();
            return Err(format!(
                "the results in {path} cannot be merged with the others: {name} was changed between them"
            ));
        }

        results.inputs = inputs;
        results.runs = runs;
        results.warnings = warnings;
        if let Some((seed, one, other)) = twice.first() {
            let path = |source: &usize| results.sources[*source].path.to_text();
            results.warnings.push(format!(
                "{} {} different results in different files, such as seed {seed} in {} and {}; the programs that \
                 made them are not the same",
                counted(twice.len(), "run"),
                if twice.len() == 1 { "has" } else { "have" },
                path(one),
                path(other)
            ));
        }
        Ok(results)
    }

    /// Passes the valid result of each run to `take`, in the order of the files.
    pub fn each(&self, mut take: impl FnMut(&Settings, Record)) -> Result<(), String> {
        let read = self.each_line(|(source, line), _, record| {
            let place = self.sources[source].places[record.configuration];
            let found = self.runs.get(&(place, record.seed));
            if found.is_some_and(|found| (found.source, found.line) == (source, line)) {
                take(&self.configurations[place], record);
            }
        });
        read.map(drop)
    }

    pub fn is_empty(&self) -> bool {
        self.runs.is_empty()
    }

    /// For each configuration of a grid a function that finds the result of a seed.
    pub fn finder<'a>(&'a self, grid: &Grid) -> impl Fn(usize, u64) -> Option<&'a Found> + use<'a> {
        let known: BTreeMap<&Settings, usize> = self.configurations.iter().zip(0..).collect();
        let place = |number| known.get(&grid.settings(number)).copied();
        let places: Vec<Option<usize>> = (0..grid.count()).map(place).collect();
        move |configuration, seed| self.runs.get(&(places[configuration]?, seed))
    }

    /// Passes each line to `take`: the numbers of its file and of the line, its text, and its content. Returns
    /// warnings.
    fn each_line(&self, mut take: impl FnMut((usize, usize), &[u8], Record)) -> Result<Vec<String>, String> {
        let mut warnings = Vec::new();
        for (place, source) in self.sources.iter().enumerate() {
            let unreadable = |error| cannot("read", &source.path, &error);
            let mut file = BufReader::new(File::open(&source.path).map_err(unreadable)?);
            let mut line = Vec::new();
            let mut number = 0;
            loop {
                line.clear();
                number += 1;
                file.read_until(b'\n', &mut line).map_err(unreadable)?;
                // The last line of a process that was killed, or that is writing now.
                if line.pop() != Some(b'\n') {
                    break;
                }
                if number == 1 {
                    continue;
                }
                match serde_json::from_slice::<Record>(&line) {
                    Ok(record) if record.configuration < source.header.grid.count() => {
                        take((place, number), &line, record);
                    }
                    _ => warnings.push(format!(
                        "line {number} of {} is damaged and left out; that run counts as missing",
                        source.path.to_text()
                    )),
                }
            }
        }
        Ok(warnings)
    }
}

/// The place of each configuration of a grid among all that are known.
fn places(grid: &Grid, known: &mut BTreeMap<Settings, usize>) -> Arc<[usize]> {
    let place = |number| {
        let next = known.len();
        *known.entry(grid.settings(number)).or_insert(next)
    };
    (0..grid.count()).map(place).collect()
}

/// Deletes the results files of a folder, and nothing else.
pub fn delete(folder: &Path) -> Result<(), String> {
    for path in files(&folder.join(FOLDER))? {
        let line = first_line(&path)?;
        let is_cut_header = line.starts_with('\0') || line.bytes().zip(*b"{\"sweep\":").all(|(a, b)| a == b);
        if format_of(&line).is_none() && (is_whole(&line) || !is_cut_header) {
            return Err(format!("{} is not a results file of a sweep and is kept; {REMEDY}", path.to_text()));
        }
        fs::remove_file(&path).map_err(|error| cannot("delete", &path, &error))?;
    }
    Ok(())
}

/// The digest of a result: of everything in the line from the ending of the run on. What comes before may differ from
/// file to file.
fn digest(line: &[u8]) -> u64 {
    const START: &[u8] = b"\"end\":";
    let start = line.windows(START.len()).position(|part| part == START).unwrap_or(0);
    let mut hasher = DefaultHasher::new();
    hasher.write(&line[start..]);
    hasher.finish()
}

/// The results files of a folder, by name; none if there is no folder.
fn files(folder: &Path) -> Result<Vec<PathBuf>, String> {
    let entries = match fs::read_dir(folder) {
        Ok(entries) => entries,
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => return Ok(Vec::new()),
        Err(error) => return Err(cannot("read", folder, &error)),
    };
    let paths = entries.map(|entry| entry.map(|entry| entry.path()));
    let mut paths = paths.collect::<Result<Vec<_>, _>>().map_err(|error| cannot("read", folder, &error))?;
    paths.retain(|path| path.extension().is_some_and(|ending| ending == ENDING));
    paths.sort();
    Ok(paths)
}

/// What to do about a file that does not belong there.
const REMEDY: &str = "move it out of the folder, or use another folder with --out";

/// The header of a results file; `None` if its process was killed before the line was complete.
fn header(path: &Path) -> Result<Option<Header>, String> {
    let line = first_line(path)?;
    if !is_whole(&line) {
        return Ok(None);
    }
    match format_of(&line) {
        None => Err(format!("{} is not a results file of a sweep; {REMEDY}", path.to_text())),
        Some(format) if format != u64::from(FORMAT) => {
            Err(format!("{} was written by another version of wavetank; {REMEDY}", path.to_text()))
        }
        Some(_) => {
            let header = serde_json::from_str(&line);
            header.map(Some).map_err(|error| format!("{}: {error}; {REMEDY}", path.to_text()))
        }
    }
}

/// Whether a line was written to its end. A power cut can leave zeros in its place.
fn is_whole(line: &str) -> bool {
    line.ends_with('\n') && !line.starts_with('\0')
}

fn first_line(path: &Path) -> Result<String, String> {
    let mut line = Vec::new();
    let file = File::open(path).map_err(|error| cannot("read", path, &error))?;
    BufReader::new(file).read_until(b'\n', &mut line).map_err(|error| cannot("read", path, &error))?;
    Ok(String::from_utf8_lossy(&line).into_owned())
}

/// The version of the format in a header. Later versions may have other fields, so it is read first.
fn format_of(line: &str) -> Option<u64> {
    serde_json::from_str::<serde_json::Value>(line).ok()?["sweep"].as_u64()
}
