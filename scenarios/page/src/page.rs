//! The steps of a page.

use crate::directive::Mistake;
use crate::markup::Cleaned;
use crate::origins::Origins;
use crate::reading::Reading;
use crate::step::{Command, Step};
use crate::untyped::{self, Untyped};
use crate::{place, steps};

/// A page of a course.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Page {
    /// The text as it was given.
    pub text: String,
    /// In the order of the page. Tabs after the first of a set are left out.
    pub steps: Vec<Step>,
    /// What its code blocks have besides, in the order of the page.
    pub untyped: Vec<Untyped>,
    /// The files that its lines come from.
    pub origins: Origins,
}

impl Page {
    /// Reads a page. Only directives can be wrong; all of their mistakes are returned.
    pub fn parse(text: &str) -> Result<Page, Vec<Mistake>> {
        let cleaned = Cleaned::new(text.strip_prefix('\u{feff}').unwrap_or(text));
        let reading = Reading::new(&cleaned);
        let mut steps = steps::of(&reading)?;
        place::set(&mut steps, &reading);
        Ok(Page { text: text.to_owned(), steps, untyped: untyped::of(&reading), origins: Origins::of(text) })
    }

    /// The commands in the order of the page.
    pub fn commands(&self) -> impl Iterator<Item = &Command> {
        self.steps.iter().filter_map(|step| match step {
            Step::Command(command) => Some(command),
            _ => None,
        })
    }
}
