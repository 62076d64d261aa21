//! An author's typeface, which comes before the embedded font.

use ab_glyph::{Font as _, FontArc};
use ttf_parser::name_id::{FAMILY, TYPOGRAPHIC_FAMILY};

use super::{FAMILIES, Fonts, Letter, MONOSPACE_FAMILIES, Weight, advance, missing_glyphs};

/// Families that CSS knows only without quotes.
const GENERIC: [&str; 4] = ["serif", "sans-serif", "monospace", "system-ui"];

#[derive(Clone, Debug, Default)]
pub struct Typeface {
    /// Its names in an SVG, with commas between them.
    family: Option<String>,
    regular: Option<FontArc>,
    bold: Option<FontArc>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{}\n{}", self.message(), self.hint())]
pub struct NotAFont;

impl NotAFont {
    pub fn message(&self) -> String {
        "it is not a TrueType or OpenType font".to_owned()
    }

    pub fn hint(&self) -> &'static str {
        "use a .ttf or .otf file; web fonts (.woff, .woff2) must be converted"
    }
}

impl PartialEq for Typeface {
    fn eq(&self, other: &Typeface) -> bool {
        fn files(typeface: &Typeface) -> [Option<&[u8]>; 2] {
            [&typeface.regular, &typeface.bold].map(|font| font.as_ref().map(FontArc::font_data))
        }
        self.family == other.family && files(self) == files(other)
    }
}

impl Typeface {
    /// Without a name, it takes that of its first file.
    pub fn named(family: Option<&str>) -> Typeface {
        Typeface { family: family.map(str::to_owned), ..Typeface::default() }
    }

    pub fn add_file(&mut self, weight: Weight, bytes: Vec<u8>) -> Result<(), NotAFont> {
        let names = ttf_parser::Face::parse(&bytes, 0).map_err(|_| NotAFont)?.names();
        let name = |id| names.into_iter().filter(|name| name.name_id == id).find_map(|name| name.to_string());
        self.family.get_or_insert_with(|| name(FAMILY).or(name(TYPOGRAPHIC_FAMILY)).unwrap_or_default());

        let font = Some(FontArc::try_from_vec(bytes).map_err(|_| NotAFont)?);
        match weight {
            Weight::Regular => self.regular = font,
            Weight::Bold => self.bold = font,
        }
        Ok(())
    }

    pub(super) fn letter(&self, character: char, weight: Weight) -> Option<Letter<'_>> {
        let font = self.bold.as_ref().filter(|_| weight == Weight::Bold).or(self.regular.as_ref())?;
        let glyph = font.glyph_id(character);
        let is_usable = glyph.0 != 0 && !missing_glyphs::needs_shaping(character);
        is_usable.then(|| Letter { font, glyph, advance: advance(font, glyph) })
    }
}

impl Fonts {
    pub(crate) fn with_typeface(self, typeface: Typeface) -> Fonts {
        Fonts { typeface, ..self }
    }

    /// Whether the width is not a guess: all letters are in the fonts, and a browser drops no blanks.
    pub(crate) fn knows_width(&self, text: &str) -> bool {
        let has_letters = text.chars().all(|character| self.letter(character, Weight::Regular).glyph.0 != 0);
        has_letters && !text.split(' ').any(str::is_empty)
    }

    /// Whether an SVG draws a text with outlines. An author who names a typeface without its file wants the reader's.
    pub(crate) fn has_outlines(&self, text: &str) -> bool {
        let is_by_name = self.typeface.family.is_some() && self.typeface.regular.is_none();
        let mut missing = super::MissingGlyphs::default();
        missing.add(text, self);
        !is_by_name && missing.is_empty()
    }

    /// The value of `font-family` in an SVG. It needs no escaping.
    pub(crate) fn families(&self) -> String {
        let mut families = String::new();
        for name in self.typeface.family.iter().flat_map(|names| names.split(',')) {
            let name = name.replace(|letter: char| !letter.is_alphanumeric() && !" -_.+".contains(letter), "");
            match name.trim() {
                "" => {}
                name if GENERIC.contains(&name) => families += &format!("{name}, "),
                name => families += &format!("'{name}', "),
            }
        }
        families + if self.is_monospace() { MONOSPACE_FAMILIES } else { FAMILIES }
    }
}
