//! The words of the command line, for the parts of a sweep: which of them a part gets, and how a shell reads them back
//! unchanged.

use clap::Command;

pub(super) use crate::replay::quoted;

/// The words after `wavetank sweep`. The error is a sentence.
pub(super) fn typed() -> Result<Vec<String>, String> {
    let words = std::env::args_os().skip(2).map(std::ffi::OsString::into_string);
    let wrong = |word: std::ffi::OsString| format!("{} is not UTF-8; a batch script cannot contain it", word.display());
    words.collect::<Result<_, _>>().map_err(wrong)
}

/// The options with a chosen name and their values; `None` stands for words that belong to no option.
pub(super) fn choose(words: &[String], options: &Command, is_chosen: impl Fn(Option<&str>) -> bool) -> Vec<String> {
    let mut chosen = Vec::new();
    let mut rest = words.iter();
    while let Some(word) = rest.next() {
        let Some(option) = word.strip_prefix("--").filter(|name| !name.is_empty()) else {
            if is_chosen(None) {
                chosen.push(word.clone());
            }
            if word == "--" {
                chosen.extend(rest.by_ref().filter(|_| is_chosen(None)).cloned());
            }
            continue;
        };
        let (name, value) = option.split_once('=').map_or((option, None), |(name, value)| (name, Some(value)));
        let known = options.get_arguments().find(|argument| argument.get_long() == Some(name));
        let takes_next = value.is_none() && known.is_some_and(|known| known.get_action().takes_values());
        let next = if takes_next { rest.next() } else { None };
        if is_chosen(Some(name)) {
            chosen.extend([Some(word), next].into_iter().flatten().cloned());
        }
    }
    chosen
}

/// Words as a POSIX shell reads them.
pub(super) fn shell(words: &[String]) -> String {
    words.iter().map(|word| quoted(word)).collect::<Vec<_>>().join(" ")
}

#[cfg(test)]
mod tests {
    use clap::{Arg, ArgAction};

    use super::*;

    #[test]
    fn options_are_chosen_with_their_values() {
        let options = Command::new("sweep").args([
            Arg::new("set").long("set"),
            Arg::new("out").long("out"),
            Arg::new("dark").long("dark").action(ArgAction::SetTrue),
        ]);
        let words = ["--out", "a", "lab.rhai", "--dark", "--set", "a=--out", "--out=b", "--set=c", "--", "--out"];
        let words = words.map(str::to_owned);
        let others = choose(&words, &options, |name| name.is_none_or(|name| name != "out" && name != "dark"));
        assert_eq!(others, ["lab.rhai", "--set", "a=--out", "--set=c", "--", "--out"]);
        assert_eq!(choose(&words, &options, |name| name == Some("dark")), ["--dark"]);
    }
}
