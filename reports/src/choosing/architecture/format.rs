//! The size of an animation, and which of the parts around the components it has.

use super::layout::{Format, Layout, NARROW, WIDE};
use crate::painting::size::{BROWSER_PIXEL, Size};
use crate::painting::theme::Theme;

/// The shortest wire between the API server and a box that has room for a label. [px]
const SHORTEST_LINK: i32 = 56;

/// An author's width or height that has no room for the components, whose boxes do not shrink.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("the chart `architecture` needs a `{key}` of at least {least} pixels")]
pub struct TooSmall {
    key: &'static str,
    least: u32,
}

impl Format {
    /// For the run viewer, which has a title and a caption of its own.
    pub fn of_viewer(width: i32) -> Format {
        Format {
            width,
            height: None,
            has_title: false,
            has_margin: false,
            has_legend: true,
            has_notes: true,
            has_caption: false,
            is_transparent: false,
        }
    }

    /// With the length of a pixel in print. [pt]
    pub fn of_file(size: Size, theme: &Theme, has_title: bool) -> (Format, f64) {
        let paper = size.theme(Theme::light()).width as i32;
        let (width, height) = match size {
            Size::Slide | Size::HalfSlide => (paper, Some(size.height() as i32)),
            Size::Page => (WIDE, None),
            Size::Column => (NARROW, None),
        };
        let pixel = size.pixel() * f64::from(paper) / f64::from(width);
        let convert = |length: u32| (f64::from(length) * BROWSER_PIXEL / pixel).round() as i32;

        let framing = theme.framing();
        let format = Format {
            width: framing.width.map_or(width, convert),
            height: framing.height.map(convert).or(height),
            has_title,
            has_margin: true,
            has_legend: !framing.hides_legend,
            has_notes: !framing.hides_footer,
            has_caption: !framing.hides_footer,
            is_transparent: framing.is_transparent,
        };
        (format, pixel)
    }
}

/// Checks the width and the height that the theme has from an author.
///
/// # Errors
/// If one of them is too small.
pub fn check_room(size: Size, theme: &Theme, has_title: bool) -> Result<(), TooSmall> {
    let (format, pixel) = Format::of_file(size, theme, has_title);
    let refuse =
        |key, least: i32| Err(TooSmall { key, least: (f64::from(least) * pixel / BROWSER_PIXEL).ceil() as u32 });
    if format.width < NARROW {
        return refuse("width", NARROW);
    }

    let layout = Layout::new(Format { height: None, ..format }, 1);
    let least = layout.height - 2 * (layout.server.y - layout.etcd.bottom() - SHORTEST_LINK);
    if format.height.is_some_and(|height| height < least) { refuse("height", least) } else { Ok(()) }
}
