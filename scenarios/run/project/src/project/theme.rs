//! The table `[theme]`: palette, typeface and words of all pictures. It is read when something is drawn.

use std::path::Path;

use diagnostics::{Diagnostic, Hint};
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
    pub fn theme(&self, further: Fonts) -> Result<Theme, ProjectError> {
        let style = Style {
            colors: self.palette("colors")?,
            dark_colors: self.palette("dark_colors")?,
            typeface: self.typeface()?,
            words: self.words()?,
        };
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
            if let Err(why) = added {
                let why = Diagnostic::new(why.message()).with_hint(why.hint());
                return Err(self.theme_error(&format!("{table}.{name}"), why));
            }
        }
        Ok(palette)
    }

    fn typeface(&self) -> Result<Typeface, ProjectError> {
        let mut typeface = Typeface::named(self.theme_text("font_family"));
        for (key, weight) in [("font", Weight::Regular), ("bold_font", Weight::Bold)] {
            let Some(name) = self.theme_text(key) else { continue };
            let unreadable = |why: Diagnostic| self.theme_error(key, why.with_context(format!("cannot read {name}")));
            let hint = "this key takes the path of a font file; to give the name of a font, use `font_family`";
            let hint = (!name.contains('.')).then(|| Hint::new(hint));

            let bytes = self.root.file(Path::new(name), MAX_FONT);
            let bytes = bytes.map_err(|why| unreadable(Diagnostic::new(why).with_hints(hint)))?;
            if let Err(why) = typeface.add_file(weight, bytes) {
                return Err(unreadable(Diagnostic::new(why.message()).with_hint(why.hint())));
            }
        }
        Ok(typeface)
    }

    fn words(&self) -> Result<Words, ProjectError> {
        let mut words = Words::default();
        words.decimal_separator = self.separator("decimal_separator")?;
        words.thousands_separator = self.separator("thousands_separator")?;
        for (label, translation) in self.theme_table("words") {
            let translation = translation.as_str().expect("the reader has checked its type");
            if let Err(why) = words.add(label, translation) {
                let why = Diagnostic::new(why.message()).with_hints(why.hint().map(Hint::new));
                return Err(self.theme_error("words", why));
            }
        }
        Ok(words)
    }

    fn separator(&self, key: &str) -> Result<Option<String>, ProjectError> {
        let text = self.theme_text(key);
        if text.is_some_and(|text| text.chars().count() > 1 || text.contains(char::is_control)) {
            return Err(self.theme_error(key, Diagnostic::new("it must be one character, such as \",\"")));
        }
        Ok(text.map(str::to_owned))
    }

    fn theme_text(&self, key: &str) -> Option<&str> {
        self.document.values.get("theme")?.get(key)?.as_str()
    }

    fn theme_table(&self, key: &str) -> impl Iterator<Item = (&String, &Value)> {
        self.document.values.get("theme").and_then(|theme| theme.get(key)?.as_object()).into_iter().flatten()
    }

    fn theme_error(&self, key: &str, why: Diagnostic) -> ProjectError {
        let name = format!("theme.{key}");
        self.error(self.document.line(&name), Cause::of_value(why.with_context(format!("`{name}`"))))
    }
}
