//! Command lines with flags, as kubectl and etcdctl read them.
//!
//! Models: github.com/spf13/pflag (flag.go, bool.go, int32.go, int64.go, uint64.go, duration.go, string_slice.go,
//! string_array.go).
//! Left out, in the limits as "warnings about deprecated flags": those, and the error for a stray quote in a list.

use std::collections::BTreeMap;

use crate::{strconv, time};

/// What a flag takes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Takes {
    /// true or false, true without a value
    Bool,
    /// A text
    Text,
    /// A text, or the given one if the flag stands alone
    TextOr(&'static str),
    /// A whole number of so many bits
    Int(u32),
    /// A whole number of so many bits without a sign
    Uint(u32),
    /// A duration
    Duration,
    /// Texts separated by commas; may be repeated
    List,
    /// A text; may be repeated
    Array,
}

/// Splits at commas. As in CSV, an element in double quotes may have commas, and `""` for a quote.
fn list(value: &str) -> Vec<String> {
    let mut is_quoted = false;
    let elements = value.split(|letter| {
        is_quoted ^= letter == '"';
        letter == ',' && !is_quoted
    });
    let unquoted = |text: &str| Some(text.strip_prefix('"')?.strip_suffix('"')?.replace("\"\"", "\""));
    elements.map(|text| unquoted(text).unwrap_or_else(|| text.to_owned())).collect()
}

impl Takes {
    /// What the flag means without a value; `None` if it needs one.
    pub fn alone(self) -> Option<&'static str> {
        match self {
            Takes::Bool => Some("true"),
            Takes::TextOr(text) => Some(text),
            _ => None,
        }
    }

    /// The elements of a value, in their usual form.
    fn elements(self, value: &str) -> Result<Vec<String>, String> {
        Ok(match self {
            Takes::Bool => vec![strconv::parse_bool(value)?.to_string()],
            Takes::Int(bits) => vec![strconv::parse_int(value, 0, bits)?.to_string()],
            Takes::Uint(bits) => vec![strconv::parse_uint(value, 0, bits)?.to_string()],
            Takes::Duration => {
                time::parse_duration(value).map_err(|why| why.to_string())?;
                vec![value.to_owned()]
            }
            Takes::List if value.is_empty() => Vec::new(),
            Takes::List => list(value),
            Takes::Text | Takes::TextOr(_) | Takes::Array => vec![value.to_owned()],
        })
    }
}

/// A flag that a command has.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Flag {
    /// `output` of `--output`
    pub name: &'static str,
    /// `o` of `-o`
    pub short: Option<char>,
    /// What its value is.
    pub takes: Takes,
}

/// A flag as it is written.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Written<'a> {
    /// `--output`
    Long(&'a str),
    /// `-o`
    Short(char),
}

impl Written<'_> {
    /// Whether the flag with this name and this letter is meant.
    pub fn is(self, name: &str, short: Option<char>) -> bool {
        match self {
            Written::Long(long) => long == name,
            Written::Short(letter) => short == Some(letter),
        }
    }
}

/// A command line that has been read.
#[derive(Clone, Debug, Default)]
pub struct Line {
    /// What is no flag.
    pub args: Vec<String>,
    /// Where `--` stood among `args`.
    pub dash: Option<usize>,
    /// The flags in the order in which they were given, each with its value.
    pub given: Vec<(&'static str, String)>,
    values: BTreeMap<&'static str, Vec<String>>,
}

impl Line {
    /// Reads a command line, in which flags and arguments may be mixed; `find` knows the command's flags.
    ///
    /// # Errors
    /// In pflag's words.
    pub fn parse(argv: &[String], find: &dyn Fn(Written<'_>) -> Option<Flag>) -> Result<Line, String> {
        let mut line = Line::default();
        let mut rest = argv.iter();
        while let Some(word) = rest.next() {
            if word == "--" {
                line.dash = Some(line.args.len());
                line.args.extend(rest.by_ref().cloned());
            } else if let Some(long) = word.strip_prefix("--") {
                if long.starts_with(['-', '=']) {
                    return Err(format!("bad flag syntax: {word}"));
                }
                let (name, value) = long.split_once('=').map_or((long, None), |(name, value)| (name, Some(value)));
                let flag = find(Written::Long(name)).ok_or_else(|| format!("unknown flag: --{name}"))?;
                let value = value.or(flag.takes.alone()).or_else(|| rest.next().map(String::as_str));
                line.set(flag, value.ok_or_else(|| format!("flag needs an argument: --{name}"))?)?;
            } else if word.len() > 1 && word.starts_with('-') {
                line.letters(&word[1..], &mut rest, find)?;
            } else {
                line.args.push(word.clone());
            }
        }
        Ok(line)
    }

    /// Reads `-abc`: flags of one letter, of which the last may have a value.
    fn letters<'a>(
        &mut self,
        mut letters: &'a str,
        rest: &mut impl Iterator<Item = &'a String>,
        find: &dyn Fn(Written<'_>) -> Option<Flag>,
    ) -> Result<(), String> {
        while let Some(letter) = letters.chars().next() {
            let after = &letters[letter.len_utf8()..];
            let flag = find(Written::Short(letter))
                .ok_or_else(|| format!("unknown shorthand flag: '{letter}' in -{letters}"))?;
            if let Some(value) = after.strip_prefix('=').filter(|value| !value.is_empty()) {
                return self.set(flag, value);
            }
            if let Some(value) = flag.takes.alone() {
                self.set(flag, value)?;
                letters = after;
                continue;
            }
            if !after.is_empty() {
                return self.set(flag, after);
            }
            let value = rest.next().ok_or_else(|| format!("flag needs an argument: '{letter}' in -{letters}"))?;
            return self.set(flag, value);
        }
        Ok(())
    }

    /// Sets a flag, or adds to its list.
    ///
    /// # Errors
    /// In pflag's words.
    pub fn set(&mut self, flag: Flag, value: &str) -> Result<(), String> {
        let elements = flag.takes.elements(value).map_err(|why| {
            let name = match flag.short {
                Some(letter) => format!("-{letter}, --{}", flag.name),
                None => format!("--{}", flag.name),
            };
            format!("invalid argument {} for {} flag: {why}", strconv::quote(value), strconv::quote(&name))
        })?;
        self.given.push((flag.name, value.to_owned()));
        let values = self.values.entry(flag.name).or_default();
        if !matches!(flag.takes, Takes::List | Takes::Array) {
            values.clear();
        }
        values.extend(elements);
        Ok(())
    }

    /// Takes a flag away.
    pub fn remove(&mut self, name: &str) {
        self.values.remove(name);
    }

    /// Whether the flag was given.
    pub fn has(&self, name: &str) -> bool {
        self.values.contains_key(name)
    }

    /// The flag's value, of a list the last element. Numbers are decimal, truth values `true` or `false`.
    pub fn text(&self, name: &str) -> Option<&str> {
        self.list(name)?.last().map(String::as_str)
    }

    /// All elements of a flag's value.
    pub fn list(&self, name: &str) -> Option<&[String]> {
        self.values.get(name).map(Vec::as_slice)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn quotes_keep_commas_in_an_element() {
        assert_eq!(list(r#"a,"b,""c""",d"#), ["a", r#"b,"c""#, "d"]);
    }

    const FLAGS: [Flag; 6] = [
        Flag { name: "replicas", short: None, takes: Takes::Int(32) },
        Flag { name: "watch", short: Some('w'), takes: Takes::Bool },
        Flag { name: "output", short: Some('o'), takes: Takes::Text },
        Flag { name: "dry-run", short: None, takes: Takes::TextOr("unchanged") },
        Flag { name: "timeout", short: None, takes: Takes::Duration },
        Flag { name: "endpoints", short: None, takes: Takes::List },
    ];

    fn parsed(line: &str) -> Result<Line, String> {
        let argv: Vec<String> = line.split_whitespace().map(str::to_owned).collect();
        Line::parse(&argv, &|written| FLAGS.into_iter().find(|flag| written.is(flag.name, flag.short)))
    }

    #[test]
    fn flags_and_arguments_may_be_mixed() {
        let line =
            parsed("foo -wojson --replicas 3 bar --dry-run --endpoints=a,b --endpoints c - -- --x").expect("valid");
        assert_eq!((line.args.join(" "), line.dash), ("foo bar - --x".into(), Some(3)));
        let texts = ["watch", "output", "replicas", "dry-run", "endpoints", "timeout"].map(|name| line.text(name));
        assert_eq!(texts, [Some("true"), Some("json"), Some("3"), Some("unchanged"), Some("c"), None]);
        assert_eq!(line.list("endpoints").map(<[String]>::len), Some(3));
        assert_eq!(parsed("--endpoints=").expect("valid").list("endpoints"), Some(&[][..]));
        assert_eq!(parsed("-o=x -w=false").expect("valid").text("watch"), Some("false"));
    }

    #[test]
    fn numbers_may_be_octal_or_hexadecimal() {
        for (line, replicas) in [("--replicas=010", "8"), ("--replicas=0x3", "3"), ("--replicas=+5", "5")] {
            assert_eq!(parsed(line).expect("valid").text("replicas"), Some(replicas), "{line}");
        }
    }

    #[test]
    fn errors_have_pflag_s_texts() {
        for (line, error) in [
            ("--foo", "unknown flag: --foo"),
            ("--=x", "bad flag syntax: --=x"),
            ("-wx1", "unknown shorthand flag: 'x' in -x1"),
            ("--output", "flag needs an argument: --output"),
            ("-wo", "flag needs an argument: 'o' in -o"),
            (
                "--replicas=x",
                r#"invalid argument "x" for "--replicas" flag: strconv.ParseInt: parsing "x": invalid syntax"#,
            ),
            ("-w=x", r#"invalid argument "x" for "-w, --watch" flag: strconv.ParseBool: parsing "x": invalid syntax"#),
            ("--timeout=5", r#"invalid argument "5" for "--timeout" flag: time: missing unit in duration "5""#),
        ] {
            assert_eq!(parsed(line).expect_err(line), error);
        }
    }
}
