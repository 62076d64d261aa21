//! What the table says about programs, in whichever image they are.

use std::sync::OnceLock;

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
    /// Whether its purpose is to take memory.
    pub hog: bool,
    memory: Option<Memory>,
}

/// The options that say how much memory a program takes.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
struct Memory {
    /// Spellings of the option with the number of processes.
    workers: Vec<String>,
    /// The option with the size that each of them takes, and the size without it.
    each: String,
    default: String,
}

impl Program {
    pub fn at(path: &str) -> Option<&'static Program> {
        static TABLE: OnceLock<Vec<Program>> = OnceLock::new();
        let read =
            || serde_saphyr::from_str(include_str!("table/programs.yaml")).expect("the table is checked by a test");
        let name = path.rsplit('/').next()?;
        TABLE.get_or_init(read).iter().find(|program| program.names.iter().any(|known| known == name))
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

    /// The memory that a command line tells its program to take. [bytes]
    pub fn memory_taken(words: &[&str]) -> Option<i64> {
        let (program, args) = words.split_first()?;
        let memory = Program::at(program)?.memory.as_ref()?;
        let value = |option: &String| {
            let mut parts = args.iter().flat_map(|arg| arg.splitn(2, '='));
            parts.find(|part| part == option).and_then(|_| parts.next())
        };
        let workers: i64 = memory.workers.iter().find_map(value)?.parse().ok()?;
        Some(size(value(&memory.each).unwrap_or(&memory.default))?.saturating_mul(workers)).filter(|bytes| *bytes > 0)
    }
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
        let taken = |line: &str| Images::memory_taken(&Vec::from_iter(line.split(' '))).map(|bytes| bytes >> 20);
        assert_eq!(taken("stress --vm 2 --vm-bytes 150M --vm-hang 1"), Some(300));
        assert_eq!((taken("/usr/bin/stress -m 1"), taken("stress --vm=1 --vm-bytes=1g")), (Some(256), Some(1024)));
        assert_eq!(["stress --cpu 2", "stress --vm 1 --vm-bytes 9x", "sleep -m 1"].map(taken), [None; 3]);
    }

    #[test]
    fn interpreters_run_what_their_own_row_names() {
        assert!(Images::is_interpreter("/usr/bin/java") && !Images::is_interpreter("stress"));
        assert!(Images::interprets("python3", &["-m", "http.server"]) && !Images::interprets("java", &["http.server"]));
    }
}
