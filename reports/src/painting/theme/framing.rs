//! What fits a figure to its place on a slide or a page.

use super::Theme;

/// The default changes nothing.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Framing {
    pub is_transparent: bool,
    /// In place of the width of the figure's size. [pixels of a browser, 96 to an inch]
    pub width: Option<u32>,
    /// The figure is at least this high, and only higher if its content does not fit. [the same pixels]
    pub height: Option<u32>,
    pub hides_legend: bool,
    /// The footer has the remarks below a figure: what is not drawn, and where the time axis has its zero.
    pub hides_footer: bool,
}

impl Theme {
    pub fn with_framing(self, framing: Framing) -> Theme {
        Theme { framing, ..self }
    }

    pub(crate) fn framing(&self) -> Framing {
        self.framing
    }
}
