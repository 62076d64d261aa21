//! The table `[theme]`: palette, typeface and words of all pictures. It is read when something is drawn.

use std::fmt::Display;
use std::path::Path;

use serde_json::Value;
use wavetank_reports::font::{Typeface, Weight};
use wavetank_reports::theme::{Palette, Style, Words};
use wavetank_reports::{Fonts, Theme};

use super::policy::as_text;
use super::{Cause, ProjectError, ProjectFile};

/// Maximum size of a font file. [bytes]
const MAX_FONT: u64 = 64 << 20;

impl ProjectFile {
    /// `further` supplies the letters that its typeface lacks.
    #[doc(hidden)]
    pub fn theme(&self, further: Fonts) -> Result<Theme, ProjectError> {
        let mut style = Style::default();
        style.colors = self.palette("colors")?;
        style.dark_colors = self.palette("dark_colors")?;
        style.typeface = self.typeface()?;
        style.words = self.words()?;
        Ok(Theme::light().with_fonts(further).with_style(style))
    }

    fn palette(&self, table: &str) -> Result<Palette, ProjectError> {
        let mut palette = Palette::default();
        for (name, value) in self.theme_table(table) {
            let added = if name == "series" {
                let colors = value.as_array().map_or(std::slice::from_ref(value), Vec::as_slice);
                colors.iter().try_for_each(|color| palette.add_to_series(&as_text(color)))
            } else {
                palette.set(name, &as_text(value))
            };
            added.map_err(|why| self.theme_error(&format!("{table}.{name}"), &why))?;
        }
        Ok(palette)
    }

    fn typeface(&self) -> Result<Typeface, ProjectError> {
        let mut typeface = Typeface::named(self.theme_text("font_family"));
        for (key, weight) in [("font", Weight::Regular), ("bold_font", Weight::Bold)] {
            let Some(name) = self.theme_text(key) else { continue };
            let unreadable = |why: &dyn Display| self.theme_error(key, &format!("cannot read {name}: {why}"));
            let hint = if name.contains('.') {
                ""
            } else {
                "\nthis key takes the path of a font file; to give the name of a font, use `font_family`"
            };

            let bytes = self.root.file(Path::new(name), MAX_FONT).map_err(|why| unreadable(&format!("{why}{hint}")))?;
            typeface.add_file(weight, bytes).map_err(|why| unreadable(&why))?;
        }
        Ok(typeface)
    }

    fn words(&self) -> Result<Words, ProjectError> {
        let mut words = Words::default();
        words.decimal_separator = self.separator("decimal_separator")?;
        words.thousands_separator = self.separator("thousands_separator")?;
        for (label, translation) in self.theme_table("words") {
            let translation = translation.as_str().expect("the reader has checked its type");
            words.add(label, translation).map_err(|why| self.theme_error("words", &why))?;
        }
        Ok(words)
    }

    fn separator(&self, key: &str) -> Result<Option<String>, ProjectError> {
        let text = self.theme_text(key);
        if text.is_some_and(|text| text.chars().count() > 1 || text.contains(char::is_control)) {
            return Err(self.theme_error(key, &"it must be one character, such as \",\""));
        }
        Ok(text.map(str::to_owned))
    }

    fn theme_text(&self, key: &str) -> Option<&str> {
        self.document.values.get("theme")?.get(key)?.as_str()
    }

    fn theme_table(&self, key: &str) -> impl Iterator<Item = (&String, &Value)> {
        self.document.values.get("theme").and_then(|theme| theme.get(key)?.as_object()).into_iter().flatten()
    }

    fn theme_error(&self, key: &str, why: &dyn Display) -> ProjectError {
        let name = format!("theme.{key}");
        self.error(self.document.line(&name), Cause::Value(format!("`{name}`: {why}")))
    }
}
