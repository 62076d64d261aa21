//! What the table says about programs, in whichever image they are.

use std::sync::OnceLock;

use kernel::Duration;
use serde::Deserialize;

use super::Images;

#[derive(Debug, Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub(super) struct Program {
    names: Vec<String>,
    /// Whether it runs programs of another language.
    interprets: bool,
    /// Words in the command lines of those that are simulated.
    runs: Vec<String>,
    /// A language, and the names of the programs that come with it.
    language: String,
    commands: Vec<String>,
    /// Whether its purpose is to take memory.
    pub hog: bool,
    memory: Option<Workers>,
    disk: Option<Workers>,
    /// Spellings of the options with the number of busy threads, with their load in percent, and with the time to run.
    cpu: Vec<String>,
    load: Vec<String>,
    timeout: Vec<String>,
    /// Whether no threads mean one for each core.
    zero_is_all: bool,
}

/// What a program takes whose purpose is to take it.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Hog {
    /// `u32::MAX` for all cores. [1/1000 CPU]
    pub cpu: u32,
    /// [bytes]
    pub memory: i64,
    /// In files that are open but have no name. [bytes]
    pub disk: i64,
    /// The time after which it ends.
    pub lasts: Option<Duration>,
}

/// The options that say how much memory or disk a program takes.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct Workers {
    /// Spellings of the option with the number of processes.
    workers: Vec<String>,
    /// The option with the size that each of them takes, and the size without it.
    each: String,
    default: String,
    /// The option with which they sleep; without it each keeps a core busy. `None` for those that wait for a disk.
    sleeps: Option<String>,
}

impl Program {
    fn all() -> &'static [Program] {
        static TABLE: OnceLock<Vec<Program>> = OnceLock::new();
        TABLE.get_or_init(|| table!("programs"))
    }

    pub fn at(path: &str) -> Option<&'static Program> {
        let name = path.rsplit('/').next()?;
        Program::all().iter().find(|program| program.names.iter().any(|known| known == name))
    }

    /// The language with which a program comes: `python` for `/usr/bin/pip3`.
    pub fn language_of(path: &str) -> Option<&'static str> {
        let name = path.rsplit('/').next()?.trim_end_matches(|c: char| c.is_ascii_digit() || c == '.');
        let row = Program::all().iter().find(|row| row.commands.iter().any(|known| known == name))?;
        Some(&row.language)
    }

    pub fn hog(&self, args: &[&str]) -> Option<Hog> {
        if !self.hog {
            return None;
        }
        let value = |option: &String| {
            let mut parts = args.iter().flat_map(|arg| arg.splitn(2, '='));
            let joined = || args.iter().find_map(|arg| arg.strip_prefix(option.as_str()).filter(|_| option.len() == 2));
            parts.find(|part| part == option).map_or_else(joined, |_| parts.next())
        };
        let number = |options: &[String]| options.iter().filter_map(value).find_map(|text| text.parse::<u32>().ok());
        let each = number(&self.load).map_or(1_000, |percent| percent.min(100) * 10);
        let cpu = match number(&self.cpu) {
            Some(0) if self.zero_is_all => u32::MAX,
            threads => threads.unwrap_or(0).saturating_mul(each),
        };
        let mut hog = Hog { cpu, lasts: self.timeout.iter().find_map(value).and_then(time), ..Hog::default() };
        for (options, taken) in [(&self.memory, &mut hog.memory), (&self.disk, &mut hog.disk)] {
            let Some((options, workers)) = options.as_ref().and_then(|it| Some((it, number(&it.workers)?))) else {
                continue;
            };
            *taken = size(value(&options.each).unwrap_or(&options.default))?.saturating_mul(workers.into());
            if options.sleeps.as_ref().is_some_and(|sleeps| value(sleeps).is_none()) {
                hog.cpu = hog.cpu.saturating_add(workers.saturating_mul(1_000));
            }
        }
        Some(hog).filter(|hog| *hog != Hog::default())
    }
}

impl Images {
    /// Whether a program runs those of another language.
    pub fn is_interpreter(program: &str) -> bool {
        Program::at(program).is_some_and(|program| program.interprets)
    }

    /// Whether an interpreter is asked for something that is simulated. `words`: its command line, or a script with it.
    pub fn interprets(program: &str, words: &[&str]) -> bool {
        let is_asked = |known: &String| words.iter().any(|word| word.contains(known.as_str()));
        Program::at(program).is_some_and(|program| program.runs.iter().any(is_asked))
    }

    /// What a command line tells its program to take.
    pub fn hog(words: &[impl AsRef<str>]) -> Option<Hog> {
        let (program, args) = words.split_first()?;
        let program = Program::at(program.as_ref()).filter(|program| program.hog)?;
        program.hog(&Vec::from_iter(args.iter().map(AsRef::as_ref)))
    }

    /// Whether the table says all that a command line does, so that it can be run in any image.
    pub fn describes(words: &[String]) -> bool {
        let program = words.first().and_then(|program| Program::at(program));
        program.is_some_and(|program| program.memory.is_some()) && Images::hog(words).is_some()
    }
}

/// Seconds, or a number with one of the units `smhdy`; `None` for zero, which is no limit.
fn time(text: &str) -> Option<Duration> {
    let (number, unit) = text.split_at(text.find(|c: char| !c.is_ascii_digit()).unwrap_or(text.len()));
    let unit = unit.chars().next().map_or(Some(0), |unit| "smhdy".find(unit.to_ascii_lowercase()))?;
    let seconds = u64::from(number.parse::<u32>().ok()?) * [1, 60, 3_600, 86_400, 31_536_000][unit];
    (1..1 << 30).contains(&seconds).then(|| Duration::from_secs(seconds))
}

/// A number with a unit, of which only the first letter counts: `150M`, `1gb`. [bytes]
fn size(text: &str) -> Option<i64> {
    let (number, unit) = text.split_at(text.find(|c: char| !c.is_ascii_digit()).unwrap_or(text.len()));
    let power = unit.chars().next().map_or(Some(0), |unit| "bkmg".find(unit.to_ascii_lowercase()))?;
    Some(number.parse::<i64>().ok()?.saturating_mul(1 << (10 * power)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn options_say_how_much_memory_a_program_takes() {
        let taken = |line: &str| Images::hog(&Vec::from_iter(line.split(' '))).map(|hog| hog.memory >> 20);
        assert_eq!(taken("stress --vm 2 --vm-bytes 150M --vm-hang 1"), Some(300));
        assert_eq!((taken("/usr/bin/stress -m 1"), taken("stress --vm=1 --vm-bytes=1g")), (Some(256), Some(1024)));
        assert_eq!(["stress --cpu 2", "stress --vm 1 --vm-bytes 9x", "sleep -m 1"].map(taken), [Some(0), None, None]);
        assert_eq!(Images::hog(&["stress", "--hdd", "2"]), Some(Hog { disk: 2 << 30, ..Hog::default() }));
    }

    #[test]
    fn options_say_how_many_cores_a_program_keeps_busy_and_how_long() {
        let hog = |line: &str| Images::hog(&Vec::from_iter(line.split(' '))).unwrap_or_default();
        let lines = ["stress -c2 -m 1", "stress -m 1 --vm-hang 1", "/stress -cpus 2", "stress-ng -c 2 --cpu-load=30"];
        assert_eq!(lines.map(|line| hog(line).cpu), [3_000, 0, 2_000, 600]);
        assert_eq!(hog("stress-ng --cpu 0").cpu, u32::MAX);
        assert_eq!(hog("stress --cpu 1 --timeout 2m").lasts, Some(Duration::from_secs(120)));
    }

    #[test]
    fn interpreters_run_what_their_own_row_names() {
        assert!(Images::is_interpreter("/usr/bin/java") && !Images::is_interpreter("stress"));
        assert!(Images::interprets("python3", &["-m", "http.server"]) && !Images::interprets("java", &["http.server"]));
    }
}
