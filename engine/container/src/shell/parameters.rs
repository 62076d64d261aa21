//! Values of parameters: variables, arrays, and those that the shell computes.

use std::sync::Arc;

use go::shellescape;

use super::Dialect;
use super::state::State;
use super::syntax::{Reference, Subscript, View};
use super::variables::{Contents, Variable};
use crate::{Ended, System};

/// What a parameter stands for.
#[derive(Clone, PartialEq, Debug)]
pub(super) enum Values {
    Unset,
    One(String),
    /// Several words; `joined`: between quotes they become one.
    Many {
        words: Vec<String>,
        joined: bool,
    },
}

impl Values {
    /// Applies a change to each word.
    pub fn map(self, change: impl Fn(&str) -> String) -> Values {
        match self {
            Values::Unset => Values::Unset,
            Values::One(text) => Values::One(change(&text)),
            Values::Many { words, joined } => {
                Values::Many { words: words.iter().map(|word| change(word)).collect(), joined }
            }
        }
    }

    /// Whether `${x-…}` uses the value, or with `empty` `${x:-…}`.
    pub fn counts(&self, empty: bool) -> bool {
        match self {
            Values::Unset => false,
            Values::One(text) => !(empty && text.is_empty()),
            Values::Many { words, .. } => !(words.is_empty() || empty && words.iter().all(String::is_empty)),
        }
    }
}

impl State {
    /// The value of `$name`.
    pub fn parameter(&self, name: &str, system: &mut System<'_>) -> Option<String> {
        let number = |number: u64| Some(number.to_string());
        let bash = self.dialect == Dialect::Bash;
        match name {
            "?" => return Some(self.status.to_string()),
            "$" => return number(self.pid.0.into()),
            "#" => return number(self.positional.len() as u64),
            "!" => return self.background.map(|pid| pid.0.to_string()),
            "-" => return Some(self.flags()),
            "0" => return Some(self.name.to_string()),
            "@" | "*" => return Some(self.positional.join(" ")),
            _ if name.starts_with(|c: char| c.is_ascii_digit()) => {
                let at: usize = name.parse().ok()?;
                return self.positional.get(at - 1).map(|value| value.to_string());
            }
            _ => {}
        }
        if let Some(value) = self.variables.get(name) {
            return Some(value.to_string());
        }
        match name {
            "RANDOM" if self.dialect != Dialect::Dash => number(system.random() % 32768),
            "LINENO" => number(self.line.into()),
            "PPID" => number(system.info().parent.0.into()),
            "SECONDS" if bash => number(system.now().since(system.info().started).as_nanos() / 1_000_000_000),
            "EPOCHSECONDS" if self.dialect != Dialect::Dash => number((system.clock() / 1_000_000_000) as u64),
            "BASHPID" if bash => number(system.pid().0.into()),
            "UID" | "EUID" if bash => number(system.user().uid.into()),
            "HOSTNAME" if self.dialect != Dialect::Dash => Some(system.hostname().to_owned()),
            "BASH_VERSION" if bash => Some("5.2.15(1)-release".into()),
            "HOSTTYPE" if bash => Some(system.read_architecture().into()),
            "OSTYPE" if bash => Some("linux-gnu".into()),
            "IFS" if self.variables.find(name).is_none() => Some(" \t\n".into()),
            _ => None,
        }
    }

    /// Sets `BASH_VERSINFO` to the parts of `BASH_VERSION`.
    pub fn set_bash_version(&mut self) {
        let parts = ["5", "2", "15", "1", "release", "x86_64-pc-linux-gnu"].map(Arc::from);
        self.variables.change("BASH_VERSINFO", |variable| {
            variable.value = Some(Contents::Array((0..).zip(parts).collect()));
            variable.read_only = true;
        });
    }

    /// Puts a file that bash begins to run at the front of `BASH_SOURCE`. Returns the variable as it was.
    pub fn enter_file(&mut self, path: &str) -> Vec<(Arc<str>, Option<Variable>)> {
        const NAME: &str = "BASH_SOURCE";
        if self.dialect != Dialect::Bash {
            return Vec::new();
        }

        let before = self.variables.find(NAME).cloned();
        let mut files = self.variables.contents(NAME).map(Contents::values).unwrap_or_default();
        files.insert(0, path.into());
        // A file that includes itself would take the square of its depth.
        let files = (0..16).zip(files).collect();
        self.variables.change(NAME, |variable| variable.value = Some(Contents::Array(files)));
        vec![(NAME.into(), before)]
    }

    /// Whether `name` or `name[key]` has a value.
    pub fn is_set(&self, reference: &str) -> bool {
        match reference.strip_suffix(']').and_then(|rest| rest.split_once('[')) {
            Some((name, "@" | "*")) => self.variables.contents(name).is_some_and(|it| !it.values().is_empty()),
            Some((name, key)) => self.element(name, key).is_some(),
            None => self.variables.get(reference).is_some(),
        }
    }

    /// An element of an array or a map.
    pub fn element(&self, name: &str, key: &str) -> Option<String> {
        match self.variables.contents(name)? {
            Contents::Map(elements) => elements.get(key).map(|value| value.to_string()),
            Contents::Array(elements) => {
                let at: i64 = key.parse().ok()?;
                let last = elements.keys().next_back().copied().unwrap_or(0) as i64;
                let at = if at < 0 { last + 1 + at } else { at };
                elements.get(&u64::try_from(at).ok()?).map(|value| value.to_string())
            }
            Contents::Text(text) => (key == "0").then(|| text.to_string()),
        }
    }

    pub fn is_map(&self, name: &str) -> bool {
        matches!(self.variables.contents(name), Some(Contents::Map(_)))
    }

    /// What a reference stands for. `subscript` is the text of a computed one.
    pub fn values(&self, of: &Reference, subscript: &str, system: &mut System<'_>) -> Values {
        let name = if of.indirect {
            match self.parameter(&of.name, system) {
                Some(name) => Arc::from(name),
                None => return Values::Unset,
            }
        } else {
            of.name.clone()
        };
        let words = |words: Vec<Arc<str>>| words.iter().map(|word| word.to_string()).collect();
        let joined = of.subscript == Subscript::Joined;
        match of.subscript {
            Subscript::All | Subscript::Joined => match self.variables.contents(&name) {
                Some(contents) => Values::Many { words: words(contents.values()), joined },
                None => Values::Many { words: Vec::new(), joined },
            },
            Subscript::Computed => self.element(&name, subscript).map_or(Values::Unset, Values::One),
            Subscript::None if matches!(&*name, "@" | "*") => {
                Values::Many { words: words(self.positional.to_vec()), joined: &*name == "*" }
            }
            Subscript::None => self.parameter(&name, system).map_or(Values::Unset, Values::One),
        }
    }

    /// Applies a view such as `${#x}` to values.
    pub fn view(&self, of: &Reference, view: View, values: Values) -> Values {
        match view {
            View::Value => values,
            View::Length => Values::One(match values {
                Values::Unset => "0".into(),
                Values::One(text) => text.chars().count().to_string(),
                Values::Many { words, .. } => words.len().to_string(),
            }),
            View::Keys => Values::Many {
                words: self.variables.contents(&of.name).map(Contents::keys).unwrap_or_default(),
                joined: of.subscript == Subscript::Joined,
            },
            View::Names => {
                let names = self.variables.iter().map(|(name, _)| name).filter(|name| name.starts_with(&*of.name));
                Values::Many { words: names.map(|name| name.to_string()).collect(), joined: false }
            }
            View::Upper { all: true } | View::Transform('U') => values.map(|text| text.to_uppercase()),
            View::Lower { all: true } | View::Transform('L') => values.map(|text| text.to_lowercase()),
            View::Upper { all: false } | View::Transform('u') => values.map(|text| first(text, str::to_uppercase)),
            View::Lower { all: false } => values.map(|text| first(text, str::to_lowercase)),
            View::Transform('Q') => values.map(shellescape::quote),
            View::Transform('E') => values.map(crate::escapes::ansi_c),
            View::Transform(_) => values,
        }
    }
}

fn first(text: &str, change: fn(&str) -> String) -> String {
    let end = text.chars().next().map_or(0, char::len_utf8);
    change(&text[..end]) + &text[end..]
}

/// The line that a shell prints if a signal has ended a command.
pub(super) fn obituary(ended: Ended) -> Option<&'static str> {
    match ended {
        Ended::Killed(signal) if !matches!(signal.0, 2 | 13) => Some(signal.description()),
        _ => None,
    }
}
