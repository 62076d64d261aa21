//! Sets of tabs. They are alternatives, of which a reader takes the first that is for this machine.

use std::rc::Rc;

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
    /// The name of the tab that is not taken and in which the set stands.
    outer: Option<Rc<str>>,
    /// That, or the name of the open tab if it is not taken.
    passed: Option<Rc<str>>,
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
        self.0.push(Set { has_chosen: false, outer: self.passed(), passed: self.passed() });
    }

    pub fn close(&mut self) {
        self.0.pop();
    }

    pub fn begin(&mut self, name: &str) {
        let Some(set) = self.0.last_mut() else { return };
        let lower = name.to_lowercase();
        let has = |words: &[&str]| words.iter().any(|word| lower.contains(word));
        let is_chosen = !set.has_chosen && !has(&BESIDE) && (!has(&FOREIGN) || has(&OWN));
        set.has_chosen |= is_chosen;
        set.passed = set.outer.clone().or_else(|| (!is_chosen && !has(&BESIDE)).then(|| name.into()));
    }

    /// The name of the tab that a reader passes over here.
    pub fn passed(&self) -> Option<Rc<str>> {
        self.0.last()?.passed.clone()
    }
}
