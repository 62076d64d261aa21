//! The command that repeats a single run of a sweep.

pub use command_line::quoted;

use super::grid::{PROFILE, SCHEDULER, Settings};
use super::header::Header;

/// `wavetank run lab.rhai --seed 7 --set replicas=10`, to be pasted into a shell in the folder of the sweep.
pub fn command(header: &Header, settings: &Settings, seed: u64) -> String {
    write_command("run", header, settings, seed)
}

/// The same with `test`, which fails for an unchecked command as the sweep does. Only `run` has `--scheduler`.
pub fn test_command(header: &Header, settings: &Settings, seed: u64) -> String {
    write_command(if header.schedulers.is_empty() { "test" } else { "run" }, header, settings, seed)
}

fn write_command(verb: &str, header: &Header, settings: &Settings, seed: u64) -> String {
    let mut words = vec!["wavetank".to_owned(), verb.to_owned(), header.script.clone()];
    words.extend(["--seed".to_owned(), seed.to_string()]);
    for (name, value) in settings {
        let path = header.schedulers.get(value).map(|file| file.path.clone());
        match (name.as_str(), path) {
            (SCHEDULER, Some(path)) => words.extend(["--scheduler".to_owned(), path]),
            (PROFILE, _) if header.profile_is_latency => words.extend(["--profile".to_owned(), value.clone()]),
            _ => words.extend(["--set".to_owned(), format!("{name}={value}")]),
        }
    }
    words.extend(header.arguments.iter().cloned());
    words.iter().map(|word| quoted(word)).collect::<Vec<_>>().join(" ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn words_with_blanks_and_quotes_survive_a_shell() {
        assert_eq!(["a=b,c", "", "a b", "it's"].map(quoted), ["a=b,c", "''", "'a b'", r"'it'\''s'"]);
    }
}
