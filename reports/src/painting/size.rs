//! The places where a picture stands: a slide, half of one, a printed page, a column of text.
//!
//! On a slide of 13.33 inches, no letter is smaller than 14 points. Printed, letters have at least 8 points.

use crate::painting::canvas::Scene;
use crate::painting::theme::Theme;

/// Browsers count 96 pixels an inch. [pt]
pub(crate) const BROWSER_PIXEL: f64 = 0.75;

/// Where a picture will stand.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Size {
    /// A slide of 13.33 by 7.5 inches.
    #[default]
    Slide,
    /// The left or right half of a slide.
    HalfSlide,
    /// The width of the text on A4 or Letter: 160 mm.
    Page,
    /// One of two columns: 85 mm.
    Column,
}

/// Measures of a picture.
struct Measures {
    /// [px]
    width: u32,
    /// Largest height. [px]
    height: f64,
    /// [px]
    font_size: f64,
    /// Size of the smallest text. [px]
    smallest: f64,
    /// [pt]
    pixel: f64,
}

impl Size {
    pub const ALL: [Size; 4] = [Size::Slide, Size::HalfSlide, Size::Page, Size::Column];

    /// The spelling in commands and scripts.
    pub fn as_str(self) -> &'static str {
        match self {
            Size::Slide => "slide",
            Size::HalfSlide => "half-slide",
            Size::Page => "page",
            Size::Column => "column",
        }
    }

    pub fn parse(text: &str) -> Option<Size> {
        Size::ALL.into_iter().find(|size| size.as_str() == text)
    }

    fn measures(self) -> Measures {
        let measures =
            |width, height, font_size, smallest, pixel| Measures { width, height, font_size, smallest, pixel };
        match self {
            Size::Slide => measures(1_280, 720.0, 20.0, 18.75, 0.75),
            Size::HalfSlide => measures(640, 720.0, 19.5, 18.75, 0.75),
            Size::Page => measures(1_210, 1_800.0, 24.0, 22.0, 0.375),
            Size::Column => measures(642, 1_800.0, 22.5, 21.5, 0.375),
        }
    }

    /// The theme with width and font size for this place.
    pub fn theme(self, theme: Theme) -> Theme {
        let Measures { width, font_size, smallest, .. } = self.measures();
        let width = theme.framing().width.map_or(width, |own| self.convert_length(own) as u32);
        theme.with_width(width).with_font_size(font_size).with_smallest(smallest)
    }

    /// The largest height of a picture. [px]
    pub fn height(self) -> f64 {
        self.measures().height
    }

    /// Length of a pixel in print. [pt]
    pub fn pixel(self) -> f64 {
        self.measures().pixel
    }

    /// A length in the pixels of a browser, as pixels of the picture.
    pub fn convert_length(self, length: u32) -> f64 {
        f64::from(length) * BROWSER_PIXEL / self.pixel()
    }

    /// The author's height, or else that of this place up to `tallest`. [px]
    pub(crate) fn find_height(self, theme: &Theme, tallest: f64) -> f64 {
        theme.framing().height.map_or(self.height().min(tallest), |own| self.convert_length(own))
    }

    /// Gives a laid-out picture its size in print, and the author's height and background.
    pub(crate) fn finish_scene(self, mut scene: Scene, theme: &Theme) -> Scene {
        let framing = theme.framing();
        scene.pixel = self.pixel();
        if let Some(own) = framing.height {
            scene.height = scene.height.max(self.convert_length(own));
        }
        if framing.is_transparent {
            scene.remove_background();
        }
        scene
    }
}
