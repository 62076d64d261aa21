//! Draws the texts of an SVG with the outlines of their glyphs, so that it looks the same without the font.
//!
//! A font in a style sheet would not do: only browsers load it. The text itself stays in the file, transparent, so it
//! can be searched, selected and read aloud.

use std::collections::BTreeMap;
use std::fmt::Write as _;

use ab_glyph::{Font as _, OutlineCurve, Point};
use sha2::{Digest as _, Sha256};

use super::Text;
use super::svg::number;
use crate::painting::font::{Fonts, Letter, Weight};

/// Units of a glyph's outline for each font size.
const EM: f64 = 1_000.0;

/// The glyphs of one file.
#[derive(Default)]
pub(crate) struct Glyphs {
    /// The id and the path of each character, by the address of its font; `None` for a blank.
    known: BTreeMap<(char, usize), Option<(String, String)>>,
    /// The id and the glyphs of each text. A chart repeats most of its labels.
    texts: BTreeMap<(String, bool), (String, String)>,
}

impl Glyphs {
    /// The outlines of a text, in the colour of the group around them. `None` if the reader's fonts have to draw it.
    pub fn draw(&mut self, text: &Text, fonts: &Fonts) -> Option<String> {
        if !fonts.has_outlines(&text.content) {
            return None;
        }

        let is_bold = text.weight == Weight::Bold;
        let (id, _) = self.texts.entry((text.content.clone(), is_bold)).or_insert_with(|| {
            let mut uses = String::new();
            let mut x = 0.0;
            for (character, letter) in fonts.spell(&text.content, text.weight) {
                let font = letter.font.font_data().as_ptr().addr();
                if let Some((id, _)) = self.known.entry((character, font)).or_insert_with(|| define_glyph(&letter)) {
                    let _ = write!(uses, "<use xlink:href=\"#{id}\" x=\"{}\"/>", (x * EM).round());
                }
                x += letter.advance;
            }
            (format!("t{}", hex::encode(Sha256::digest(&uses)))[..12].to_owned(), uses)
        });
        let left = number(text.left(fonts));
        let baseline = number(text.baseline);
        let scale = text.size / EM;
        Some(format!("<use xlink:href=\"#{id}\" transform=\"translate({left} {baseline}) scale({scale:.5})\"/>"))
    }

    /// The element that defines the glyphs.
    pub fn define(self) -> String {
        let paths: BTreeMap<String, String> = self.known.into_values().flatten().collect();
        let paths: Vec<String> = paths.iter().map(|(id, path)| format!("<path id=\"{id}\" d=\"{path}\"/>")).collect();
        let texts: BTreeMap<String, String> = self.texts.into_values().collect();
        let texts: Vec<String> = texts.iter().map(|(id, uses)| format!("<g id=\"{id}\">{uses}</g>")).collect();
        format!("<defs>{}{}</defs>\n", paths.concat(), texts.concat())
    }
}

pub(crate) const XLINK: &str = "http://www.w3.org/1999/xlink";

/// The id follows from the outline, because the pictures in one page share their ids.
fn define_glyph(letter: &Letter<'_>) -> Option<(String, String)> {
    let unit = EM / f64::from(letter.font.units_per_em()?);
    let round =
        |point: &Point| ((f64::from(point.x) * unit).round() as i32, (-f64::from(point.y) * unit).round() as i32);

    let mut path = String::new();
    let mut at = None;
    for curve in letter.font.outline(letter.glyph)?.curves {
        let (command, points) = match curve {
            OutlineCurve::Line(from, to) => ('l', vec![from, to]),
            OutlineCurve::Quad(from, control, to) => ('q', vec![from, control, to]),
            OutlineCurve::Cubic(from, first, second, to) => ('c', vec![from, first, second, to]),
        };
        let from = round(&points[0]);
        if at.replace(round(&points[points.len() - 1])) != Some(from) {
            let _ = write!(path, "M{} {}", from.0, from.1);
        }
        let steps = points[1..].iter().map(round).map(|(x, y)| format!("{} {}", x - from.0, y - from.1));
        let _ = write!(path, "{command}{}", steps.collect::<Vec<_>>().join(" ").replace(" -", "-"));
    }

    let id = format!("g{}", hex::encode(Sha256::digest(&path)));
    Some((id[..8].to_owned(), path))
}
