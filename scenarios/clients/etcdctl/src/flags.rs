//! Flags of a command, with their defaults.

use go::pflag::{self, Line};
use go::time::parse_duration;

pub(crate) use go::pflag::Takes;

/// A flag a command knows.
#[derive(Debug)]
pub(crate) struct Flag {
    pub name: &'static str,
    /// One letter, or empty.
    pub short: &'static str,
    pub takes: Takes,
    /// As shown by `--help`.
    pub default: &'static str,
    pub usage: &'static str,
}

pub(crate) const fn flag(name: &'static str, takes: Takes, default: &'static str, usage: &'static str) -> Flag {
    Flag { name, short: "", takes, default, usage }
}

/// Every command has it.
pub(crate) const HELP: Flag = Flag { name: "help", short: "h", takes: Takes::Bool, default: "false", usage: "" };

impl Flag {
    fn parsed(&self) -> pflag::Flag {
        pflag::Flag { name: self.name, short: self.short.chars().next(), takes: self.takes }
    }
}

/// A parsed command line.
#[derive(Debug, Default)]
pub(crate) struct Parsed {
    known: Vec<&'static Flag>,
    line: Line,
    /// What is no flag.
    pub args: Vec<String>,
    /// Where `--` stood among `args`.
    pub dash: Option<usize>,
}

impl Parsed {
    /// Whether the flag was given.
    pub fn is_set(&self, name: &str) -> bool {
        self.line.has(name)
    }

    /// The flag's value, or its default.
    pub fn text(&self, name: &str) -> &str {
        let default = || self.known.iter().find(|flag| flag.name == name).map(|flag| flag.default);
        self.line.text(name).or_else(default).unwrap_or_default()
    }

    pub fn on(&self, name: &str) -> bool {
        self.text(name) == "true"
    }

    pub fn integer(&self, name: &str) -> i64 {
        self.text(name).parse().unwrap_or(0)
    }

    /// The elements of a list.
    pub fn list(&self, name: &str) -> Vec<String> {
        match self.line.list(name) {
            Some(given) => given.to_vec(),
            None => {
                let default = self.text(name).trim_matches(['[', ']']).split(',');
                default.filter(|element| !element.is_empty()).map(str::to_owned).collect()
            }
        }
    }

    /// [ns]
    pub fn duration(&self, name: &str) -> u64 {
        parse_duration(self.text(name)).ok().and_then(|ns| u64::try_from(ns).ok()).unwrap_or(0)
    }

    /// Sets a flag that was not given, as an environment variable does.
    pub fn set_default(&mut self, flag: &'static Flag, value: &str) -> Result<(), String> {
        match self.is_set(flag.name) {
            true => Ok(()),
            false => self.line.set(flag.parsed(), value),
        }
    }
}

/// Parses `argv`, in which flags and arguments may be mixed.
pub(crate) fn parse(argv: &[String], known: Vec<&'static Flag>) -> Result<Parsed, String> {
    let mut line = Line::parse(argv, &|written| {
        let mut flags = known.iter().copied().chain([&HELP]).map(Flag::parsed);
        flags.find(|flag| written.is(flag.name, flag.short))
    })?;
    Ok(Parsed { known, args: std::mem::take(&mut line.args), dash: line.dash, line })
}

#[cfg(test)]
mod tests {
    use super::*;

    const FLAGS: &[Flag] = &[
        flag("rev", Takes::Int(64), "0", ""),
        flag("command-timeout", Takes::Duration, "5s", ""),
        flag("endpoints", Takes::List, "[127.0.0.1:2379]", ""),
    ];

    fn parsed(line: &str) -> Parsed {
        let argv: Vec<String> = line.split_whitespace().map(str::to_string).collect();
        parse(&argv, FLAGS.iter().collect()).expect("valid")
    }

    #[test]
    fn a_flag_that_is_not_given_has_its_default() {
        let line = parsed("");
        assert_eq!(line.list("endpoints"), ["127.0.0.1:2379"]);
        assert_eq!((line.integer("rev"), line.duration("command-timeout"), line.on("help")), (0, 5_000_000_000, false));
    }

    #[test]
    fn what_is_given_comes_before_the_default() {
        let mut line = parsed("--endpoints=a,b --rev 0x10 -h");
        assert_eq!((line.list("endpoints").join(" "), line.integer("rev"), line.on("help")), ("a b".into(), 16, true));
        assert_eq!((line.set_default(&FLAGS[0], "3"), line.set_default(&FLAGS[1], "1s")), (Ok(()), Ok(())));
        assert_eq!((line.integer("rev"), line.duration("command-timeout")), (16, 1_000_000_000));
        assert!(parsed("--endpoints=").list("endpoints").is_empty());
    }
}
