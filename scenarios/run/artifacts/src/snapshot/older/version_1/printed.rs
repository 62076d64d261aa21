//! Separates the output of commands from the output of the script in an old transcript.
//!
//! A transcript does not distinguish the two (`print`, `explain`). The new run does.

use std::collections::BTreeMap;

use private_text::Mask;
use script::Run;
use script::outline::Attempted;

use super::{Typed, typed};
use crate::snapshot::older::version_2::mask;

/// Output of the commands in the new run, by command and by how often the same one was run before.
pub(super) struct Printed {
    known: BTreeMap<(String, usize), Known>,
    typed: BTreeMap<String, usize>,
    /// The new transcript has no private text, and the old one has.
    private: Mask,
}

/// A command of the new run.
struct Known {
    /// For each line that follows it in the transcript: whether the command printed it.
    own: Vec<bool>,
    /// The number of its own lines by [`shape`].
    shapes: BTreeMap<String, usize>,
}

impl Printed {
    pub fn of(run: &Run) -> Self {
        let mut count: BTreeMap<String, usize> = BTreeMap::new();
        let mut known = BTreeMap::new();
        let attempts = &run.outline.attempts;
        let shown = (0..run.commands.len()).filter(|index| attempts.get(index) != Some(&Attempted::Earlier));
        for (all, index) in typed(run.transcript.text()).into_iter().zip(shown) {
            // The old transcript has every attempt of a wait, and this one has only the last.
            if attempts.contains_key(&index) {
                continue;
            }
            let command = &run.commands[index];
            let output = run.mask().hide_lines(&command.output);
            let mut lines = output.lines().map(str::trim_end).peekable();
            let own = all.output.iter().map(|line| lines.next_if_eq(&line.trim_end()).is_some()).collect();
            let mut shapes = BTreeMap::new();
            command.output.lines().for_each(|line| *shapes.entry(shape(line)).or_default() += 1);
            let line = key(&all.line);
            let times = count.entry(line.clone()).or_default();
            known.insert((line, *times), Known { own, shapes });
            *times += 1;
        }
        Printed { known, typed: BTreeMap::new(), private: run.mask().clone() }
    }

    /// The lines that a command of an old transcript has printed itself.
    pub fn own<'a>(&mut self, typed: &'a Typed) -> Vec<&'a str> {
        let line = key(&self.private.hide_lines(&typed.line));
        let times = self.typed.entry(line.clone()).or_default();
        let known = self.known.get(&(line, *times));
        *times += 1;
        known.map_or_else(|| typed.output.iter().map(String::as_str).collect(), |known| known.own(&typed.output))
    }
}

impl Known {
    /// Takes the lines at the places where the new run has output of the command. If the number of lines differs, takes
    /// those with the shape of its output, as long as the rest is not longer than the script's output was; else all but
    /// that many at the end.
    fn own<'a>(&self, lines: &'a [String]) -> Vec<&'a str> {
        let all = lines.iter().map(String::as_str);
        if self.own.len() == lines.len() {
            return all.zip(&self.own).filter_map(|(line, own)| own.then_some(line)).collect();
        }
        let others = self.own.iter().filter(|own| !**own).count();
        let mut shapes = self.shapes.clone();
        let alike: Vec<&str> = all
            .clone()
            .filter(|line| {
                let left = shapes.get_mut(&shape(line)).filter(|left| **left > 0);
                left.map(|left| *left -= 1).is_some()
            })
            .collect();
        match shapes.values().all(|left| *left == 0) && lines.len() - alike.len() <= others {
            true => alike,
            false => all.take(lines.len().saturating_sub(others)).collect(),
        }
    }
}

/// What is equal in a line between runs: the line without blanks, numbers, ages and masked parts.
fn shape(line: &str) -> String {
    let masked = mask::printed(line);
    let words = masked.split_whitespace().filter(|word| !word.starts_with(|c: char| c.is_ascii_digit()));
    words.collect::<String>().replace(|c: char| c.is_ascii_digit() || c == '…', "")
}

/// A command without generated names.
fn key(line: &str) -> String {
    line.lines().map(mask::typed).collect::<Vec<_>>().join("\n")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_the_script_printed_is_no_output_of_a_command() {
        let known = |own: &[bool], output: &str| {
            let mut shapes = BTreeMap::new();
            output.lines().for_each(|line| *shapes.entry(shape(line)).or_default() += 1);
            Known { own: own.to_vec(), shapes }
        };
        let old = ["NAME   AGE", "a      1s", "it took 3 s"].map(str::to_owned);
        let printed = known(&[true, true, false], "NAME   AGE\na      24m\n");
        assert_eq!(printed.own(&old), old[..2], "in the same places");
        let more = known(&[true, true, false, false], "NAME   AGE\na      24m\n");
        assert_eq!(more.own(&old), old[..2], "the simulator has more to say");
        let fewer = known(&[true], "NAME   AGE\n");
        assert_eq!(fewer.own(&old), old, "a command has printed less");
    }
}
