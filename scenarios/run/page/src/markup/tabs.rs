//! Sets of tabs. They are alternatives, of which a reader takes the first that is for this machine.

use std::collections::BTreeSet;
use std::sync::Arc;

use super::Tag;

/// Words in the names of tabs that stand side by side, and are no alternatives.
const BESIDE: [&str; 3] = ["output", "result", "terminal"];
/// Words in the names of tabs for other machines.
const FOREIGN: [&str; 3] = ["cmd", "powershell", "windows"];
/// Words that say that such a tab is for this machine as well.
const OWN: [&str; 3] = ["bash", "linux", "wsl"];

/// The sets that are open at a line, the outermost first.
#[derive(Default)]
pub(super) struct Tabs(Vec<Set>);

#[derive(Default)]
struct Set {
    /// Whether an alternative has been taken.
    has_chosen: bool,
    /// The terminals that have had a tab. A further one for the same terminal is an alternative.
    terminals: BTreeSet<u8>,
    /// The name of the tab that is not taken and in which the set stands.
    outer: Option<Arc<str>>,
    /// That, or the name of the open tab if it is not taken.
    passed: Option<Arc<str>>,
    /// The name of the open tab, if it is that of a terminal other than the first.
    terminal: Option<Arc<str>>,
}

impl Tabs {
    pub fn read(&mut self, tag: &Tag<'_>) {
        match (tag.name.as_str(), tag.closes) {
            ("tabs" | "tabpane", false) => self.open(),
            ("tabs" | "tabpane", true) => self.close(),
            ("tab" | "tabitem" | "tabs.tab", false) if tag.named(&["disabled"]).is_none() => {
                self.begin(tag.title().unwrap_or_default());
            }
            _ => {}
        }
    }

    pub fn open(&mut self) {
        self.0.push(Set { outer: self.passed(), passed: self.passed(), terminal: self.terminal(), ..Set::default() });
    }

    pub fn close(&mut self) {
        self.0.pop();
    }

    pub fn begin(&mut self, name: &str) {
        let Some(set) = self.0.last_mut() else { return };
        let lower = name.to_lowercase();
        let has = |words: &[&str]| words.iter().any(|word| lower.contains(word));
        let number = lower.strip_prefix("terminal ").and_then(|rest| rest.split(' ').next()?.parse::<u8>().ok());
        let is_taken = match number {
            Some(number) => {
                set.terminal = (number > 1).then(|| format!("T{number}").into());
                set.terminals.insert(number)
            }
            None if has(&BESIDE) => true,
            None => (!has(&FOREIGN) || has(&OWN)) && !std::mem::replace(&mut set.has_chosen, true),
        };
        set.passed = set.outer.clone().or_else(|| (!is_taken).then(|| name.into()));
    }

    pub fn terminal(&self) -> Option<Arc<str>> {
        self.0.last()?.terminal.clone()
    }

    /// The name of the tab that a reader passes over here.
    pub fn passed(&self) -> Option<Arc<str>> {
        self.0.last()?.passed.clone()
    }
}
