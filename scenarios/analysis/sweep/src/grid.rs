//! The configurations of a sweep: every combination of the values of its settings.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

/// The latency profile as a setting, unless the script has one of its own with this name.
pub const PROFILE: &str = "profile";
/// The files given with `--scheduler`, as a setting.
pub const SCHEDULER: &str = "scheduler";

/// A setting with the values that are tried.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Setting {
    pub name: String,
    /// At least one; all different.
    pub values: Vec<String>,
}

/// The settings of a sweep in the order of the command line. Without any there is one configuration.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Grid(pub Vec<Setting>);

/// The values of the settings of a run, by name.
pub type Settings = BTreeMap<String, String>;

impl Grid {
    /// Number of configurations.
    pub fn count(&self) -> usize {
        self.0.iter().fold(1, |count, setting| count.saturating_mul(setting.values.len()))
    }

    /// The values of a configuration, in the order of the settings. The last setting changes fastest.
    pub fn values(&self, number: usize) -> Vec<&str> {
        let mut rest = number;
        let mut values = Vec::with_capacity(self.0.len());
        for setting in self.0.iter().rev() {
            let count = setting.values.len().max(1);
            values.extend(setting.values.get(rest % count).map(String::as_str));
            rest /= count;
        }
        values.reverse();
        values
    }

    pub fn settings(&self, number: usize) -> Settings {
        self.names().zip(self.values(number)).map(|(name, value)| (name.to_owned(), value.to_owned())).collect()
    }

    pub fn names(&self) -> impl Iterator<Item = &str> {
        self.0.iter().map(|setting| setting.name.as_str())
    }
}

impl Setting {
    /// Reads `NAME=A,B,C`; `\,` is a comma within a value. The error is a sentence.
    pub fn parse(text: &str) -> Result<Setting, String> {
        let wrong = || "write it as NAME=VALUE or NAME=A,B,C, such as replicas=1,10,100".to_owned();
        let (name, list) = text.split_once('=').filter(|(name, _)| !name.is_empty()).ok_or_else(wrong)?;
        let mut values = vec![String::new()];
        let mut letters = list.chars().peekable();
        while let Some(letter) = letters.next() {
            let last = values.last_mut().ok_or_else(wrong)?;
            match letter {
                '\\' if letters.next_if_eq(&',').is_some() => last.push(','),
                ',' => values.push(String::new()),
                _ => last.push(letter),
            }
        }
        if values.len() > 1 && values.iter().any(|value| value.trim().is_empty()) {
            return Err(format!("one of the values in {list:?} is empty; a comma within a value is written `\\,`"));
        }
        if let Some(twice) = values.iter().enumerate().find(|(place, value)| values[..*place].contains(value)) {
            return Err(format!("the value {} is given twice", twice.1));
        }
        Ok(Setting { name: name.to_owned(), values })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn setting(text: &str) -> Setting {
        Setting::parse(text).unwrap()
    }

    #[test]
    fn commas_separate_values_unless_they_are_escaped() {
        assert_eq!(setting("replicas=1,10").values, ["1", "10"]);
        assert_eq!(setting(r"zones=a\,b,c\d").values, ["a,b", r"c\d"]);
        assert_eq!((setting("a=b=c").values, setting("a=").values), (vec!["b=c".to_owned()], vec![String::new()]));
        for text in ["a", "=1", "a=1,,2", "a=1,1"] {
            assert!(Setting::parse(text).is_err(), "{text}");
        }
    }

    #[test]
    fn configurations_are_all_combinations() {
        let grid = Grid(vec![setting("a=1,2"), setting("b=x"), setting("scheduler=p,q,r")]);
        let all: Vec<String> = (0..grid.count()).map(|number| grid.values(number).concat()).collect();
        assert_eq!(all, ["1xp", "1xq", "1xr", "2xp", "2xq", "2xr"]);
        assert_eq!(grid.settings(4)["scheduler"], "q");
        assert_eq!((Grid::default().count(), Grid::default().values(0).len()), (1, 0));
    }
}
