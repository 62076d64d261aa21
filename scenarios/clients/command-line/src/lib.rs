//! Command lines around simulated programs: their words, and the shell of containers on a [`Machine`] that has the
//! programs, the files and the time.

mod machine;
pub mod parse;
mod run;
pub mod tools;

pub use machine::{Invocation, Machine, NoMachine, Output};
pub use run::Shell;
pub use tools::filter;

/// A word as a POSIX shell reads it.
pub fn quoted(word: &str) -> String {
    if word.is_empty() {
        return "''".to_owned();
    }
    go::shellescape::quote_unless(word, |c| c.is_ascii_alphanumeric() || "_./:=,@%+-".contains(c))
}

#[cfg(test)]
mod tests;
