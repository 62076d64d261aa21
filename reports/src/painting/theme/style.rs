//! What an author changes of a theme: palette, typeface and words.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::{Color, Theme, Words};
use crate::painting::font::Typeface;

/// Colours that suit only the background for which they were chosen.
const OF_BACKGROUND: [&str; 9] = ["stress", "background", "text", "title", "muted", "line", "grid", "mark", "note"];

#[derive(Clone, Debug, Default, PartialEq)]
pub struct Style {
    pub colors: Palette,
    /// What differs in the dark theme.
    pub dark_colors: Palette,
    pub typeface: Typeface,
    pub words: Words,
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Palette {
    named: BTreeMap<String, Color>,
    /// For versions, workloads and lines, in order.
    series: Vec<Color>,
}

#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{}\n{}", self.message(), self.hint())]
pub struct NotAColor(String);

impl NotAColor {
    pub fn message(&self) -> String {
        format!("{:?} is not a colour", self.0)
    }

    pub fn hint(&self) -> &'static str {
        "write it in quotes, as \"#0072B2\" or \"#07B\""
    }
}

impl Palette {
    pub fn set(&mut self, name: &str, color: &str) -> Result<(), NotAColor> {
        self.named.insert(name.to_owned(), parse_color(color)?);
        Ok(())
    }

    pub fn add_to_series(&mut self, color: &str) -> Result<(), NotAColor> {
        self.series.push(parse_color(color)?);
        Ok(())
    }

    pub(super) fn nth(&self, number: usize) -> Option<Color> {
        self.series.get(number).copied()
    }

    /// `None` if it has no background.
    fn is_dark(&self) -> Option<bool> {
        self.named.get("background").map(|background| background.text_on() == Color::hex(0xFFFFFF))
    }
}

pub(crate) fn parse_color(text: &str) -> Result<Color, NotAColor> {
    let digits = text.strip_prefix('#').and_then(|rest| rest.chars().map(|digit| digit.to_digit(16)).collect());
    let digits: Vec<u32> = digits.unwrap_or_default();
    match digits.len() {
        3 => Ok(Color::hex(digits.iter().fold(0, |value, digit| value * 256 + digit * 17))),
        6 => Ok(Color::hex(digits.iter().fold(0, |value, digit| value * 16 + digit))),
        _ => Err(NotAColor(text.chars().take(40).collect())),
    }
}

impl Theme {
    pub fn with_style(self, style: Style) -> Theme {
        let palette = style.colors.clone();
        let is_dark = palette.is_dark().unwrap_or(self.dark);
        let fonts = self.fonts.clone().with_typeface(style.typeface.clone());
        Theme { fonts, style: Arc::new(style), ..self }.painted(palette, is_dark)
    }

    /// The same sizes, fonts and style on a dark background.
    pub fn darkened(&self) -> Theme {
        let Style { colors, dark_colors, .. } = &*self.style;
        let mut palette = colors.clone();
        if colors.is_dark() != Some(true) {
            palette.named.retain(|name, _| !OF_BACKGROUND.contains(&name.as_str()));
        }

        palette.named.extend(dark_colors.named.clone());
        if !dark_colors.series.is_empty() {
            palette.series.clone_from(&dark_colors.series);
        }
        self.clone().painted(palette, true)
    }

    pub(crate) fn words(&self) -> &Words {
        &self.style.words
    }

    pub(crate) fn color(&self, name: &str, usual: Color) -> Color {
        self.palette.named.get(name).copied().unwrap_or(usual)
    }

    fn painted(self, palette: Palette, dark: bool) -> Theme {
        let mut usual = if dark { Theme::dark() } else { Theme::light() };
        if let Some(background) = palette.named.get("background") {
            usual.grid = usual.ink.at(12).over(*background);
            usual.band = usual.ink.at(4).over(*background);
        }

        let theme = Theme { palette, dark, ..self };
        Theme {
            background: theme.color("background", usual.background),
            ink: theme.color("text", usual.ink),
            muted: theme.color("muted", usual.muted),
            line: theme.color("line", usual.line),
            grid: theme.color("grid", usual.grid),
            mark: theme.color("mark", usual.mark),
            band: usual.band,
            ..theme
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_dark_theme_keeps_the_colours_of_states_but_not_those_of_text() {
        assert_eq!(Theme::light().with_style(Style::default()), Theme::light());
        assert_eq!(Theme::light().darkened(), Theme::dark());

        let mut style = Style::default();
        style.colors.set("text", "#003").unwrap();
        style.colors.set("failed", "#c00000").unwrap();
        let light = Theme::light().with_style(style);
        assert_eq!(light.ink, Color::hex(0x000033));
        assert_eq!((light.darkened().ink, light.darkened().fault()), (Theme::dark().ink, Color::hex(0xC00000)));
    }
}
