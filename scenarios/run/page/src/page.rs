//! The steps of a page.

use std::ops::Range;

use crate::directive::{Directive, DirectiveError};
use crate::exercise::{self, Exercise};
use crate::markup::{Cleaned, plain_markdown};
use crate::origins::Origins;
use crate::plan::Plan;
use crate::reading::Reading;
use crate::step::{Command, Step};
use crate::untyped::{self, Untyped};
use crate::{place, steps, variation};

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
    pub exercises: Vec<Exercise>,
    /// The text with the values that a seed has chosen for its exercises, if they vary. It has the same lines.
    pub varied: Option<String>,
    /// What its course says about it.
    pub plan: Plan,
}

impl Page {
    /// Reads a page. Only directives can be wrong; all of their errors are returned.
    pub fn parse(text: &str) -> Result<Page, Vec<DirectiveError>> {
        let cleaned = Cleaned::new(text);
        let reading = Reading::new(&cleaned);
        let mut steps = steps::of(&reading)?;
        place::set(&mut steps, &reading);
        let exercises = exercise::find(&mut steps, text.lines().count())?;
        let untyped = untyped::of(&reading);
        let origins = Origins::of(text);
        Ok(Page { text: text.to_owned(), steps, untyped, origins, exercises, varied: None, plan: Plan::default() })
    }

    /// The page as the reader with this seed has it.
    pub fn for_seed(self, seed: u64) -> Result<Page, Vec<DirectiveError>> {
        let Some(varied) = variation::text(&self.text, &self.exercises, seed) else { return Ok(self) };
        Ok(Page { text: self.text, varied: Some(varied.clone()), ..Page::parse(&varied)? })
    }

    /// Seeds that together with `first` give each variable of the exercises each of its values.
    pub fn seeds_for_all_values(&self, first: u64) -> Vec<u64> {
        variation::further_seeds(&self.exercises, first)
    }

    /// The seed that a directive gives it.
    pub fn seed(&self) -> Option<u64> {
        self.directives().find_map(|(_, it)| if let Directive::Seed(seed) = it { Some(*seed) } else { None })
    }

    /// The text that readers see.
    pub fn shown_text(&self) -> &str {
        self.varied.as_ref().unwrap_or(&self.text)
    }

    /// The directives with their lines.
    pub fn directives(&self) -> impl Iterator<Item = (usize, &Directive)> {
        self.steps.iter().filter_map(|step| match step {
            Step::Directive { line, directive } => Some((*line, directive)),
            _ => None,
        })
    }

    /// What some lines say to readers: Markdown without comments and hidden blocks.
    pub fn prose(&self, lines: Range<usize>) -> String {
        let hidden: Vec<_> = self.directives().filter_map(|(_, directive)| directive.hidden_block()).collect();
        let is_hidden = |line: usize| hidden.iter().any(|block| (block.open..=block.close).contains(&line));
        let plain = plain_markdown(self.shown_text());
        let kept = (1..).zip(plain.lines()).filter(|(line, _)| lines.contains(line) && !is_hidden(*line));
        let text: String = kept.flat_map(|(_, line)| [line, "\n"]).collect();
        // The lines may begin or end within a comment.
        let parts: Vec<&str> = text.split("-->").collect();
        let outside = parts.iter().enumerate().map(|(place, part)| match part.split_once("<!--") {
            Some((before, _)) => before,
            None if place + 1 == parts.len() => part,
            None => "",
        });
        let text: String = outside.collect();
        let paragraphs = text.split("\n\n").map(|it| it.trim_matches('\n')).filter(|it| !it.trim().is_empty());
        paragraphs.collect::<Vec<_>>().join("\n\n")
    }

    /// The commands in the order of the page.
    pub fn commands(&self) -> impl Iterator<Item = &Command> {
        self.steps.iter().filter_map(|step| match step {
            Step::Command(command) => Some(command),
            _ => None,
        })
    }
}
