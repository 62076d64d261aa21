//! A code block of a page.

use crate::markup::Action;

pub(crate) struct Block<'a> {
    /// First word behind the fence, in lower case.
    pub language: String,
    /// Whether it stands between fences. Else it is indented.
    pub fenced: bool,
    /// First and last line, fences included.
    pub open: usize,
    pub close: usize,
    /// Line of the first line of `content`.
    pub first: usize,
    /// Its lines without the indentation of lists, quote marks and trailing blanks.
    pub content: Vec<&'a str>,
    /// What a click on it does.
    pub action: Option<Action>,
    /// Whether it stands between backticks within a paragraph.
    pub inline: bool,
}

impl Block<'_> {
    /// Whether it has a closing fence.
    pub fn closed(&self) -> bool {
        self.fenced && self.close >= self.first + self.content.len() && self.close > self.open
    }

    pub fn is_blank(&self) -> bool {
        self.content.iter().all(|line| line.is_empty())
    }
}
