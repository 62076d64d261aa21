//! Shortens texts to a given width with an ellipsis, in linear time.

use super::{Fonts, Weight};

/// The text with control characters replaced by blanks.
pub fn one_line(text: &str) -> String {
    text.chars().map(|character| if character.is_control() { ' ' } else { character }).collect()
}

impl Fonts {
    /// The text, or its start and an ellipsis, no wider than `width`; empty if not even one character fits.
    pub fn shorten_end(&self, text: &str, width: f64, size: f64, weight: Weight) -> String {
        let text = one_line(text);
        let Some(cut) = Cut::new(self, &text, width, size, weight) else { return text };
        let kept = cut.longest(|kept| cut.start(kept));
        let start: String = text.chars().take(kept).collect();
        if kept == 0 { start } else { format!("{}…", start.trim_end()) }
    }

    /// Words in at most `maximum` lines that are no wider than `width`; the last line is shortened if necessary.
    pub(crate) fn wrap(
        &self,
        words: impl IntoIterator<Item = String>,
        width: f64,
        (size, weight): (f64, Weight),
        maximum: usize,
    ) -> Vec<String> {
        let mut lines: Vec<String> = Vec::new();
        for word in words {
            let is_full = lines.len() >= maximum;
            match lines.last_mut() {
                Some(last) if is_full || self.text_width(&format!("{last} {word}"), size, weight) <= width => {
                    *last += &format!(" {word}")
                }
                _ => lines.push(word),
            }
        }
        lines.iter().map(|line| self.shorten_end(line, width, size, weight)).collect()
    }

    /// The text, or its start and end around an ellipsis, no wider than `width`. Pod names differ at their end.
    pub fn shorten_middle(&self, text: &str, width: f64, size: f64, weight: Weight) -> String {
        let text = one_line(text);
        let Some(cut) = Cut::new(self, &text, width, size, weight) else { return text };
        let kept = cut.longest(|kept| cut.start(kept - kept / 2) + cut.end(kept / 2));
        let tail = kept / 2;
        let start: String = text.chars().take(kept - tail).collect();
        let end: String = text.chars().skip(cut.length() - tail).collect();
        if kept == 0 { start } else { format!("{start}…{end}") }
    }
}

/// A text that has to be shortened.
struct Cut {
    /// Widths of all prefixes, relative to the font size.
    starts: Vec<f64>,
    ellipsis: f64,
    size: f64,
    width: f64,
}

impl Cut {
    /// Measures a text; `None` if it fits.
    fn new(fonts: &Fonts, text: &str, width: f64, size: f64, weight: Weight) -> Option<Cut> {
        let mut sum = 0.0;
        let mut starts = vec![0.0];
        starts.extend(text.chars().map(|character| {
            sum += fonts.letter(character, weight).advance;
            sum
        }));
        let ellipsis = fonts.letter('…', weight).advance;
        (sum * size > width).then_some(Cut { starts, ellipsis, size, width })
    }

    fn length(&self) -> usize {
        self.starts.len() - 1
    }

    fn start(&self, characters: usize) -> f64 {
        self.starts[characters]
    }

    fn end(&self, characters: usize) -> f64 {
        self.starts[self.length()] - self.starts[self.length() - characters]
    }

    /// The maximum number of characters that fit beside the ellipsis; at least one character is removed.
    fn longest(&self, width: impl Fn(usize) -> f64) -> usize {
        let fits = |kept: &usize| (width(*kept) + self.ellipsis) * self.size <= self.width;
        // The width increases with each character, so a binary search finds the limit.
        let (mut fitting, mut too_many) = (0, self.length().max(1));
        while fitting + 1 < too_many {
            let middle = fitting + (too_many - fitting) / 2;
            match fits(&middle) {
                true => fitting = middle,
                false => too_many = middle,
            }
        }
        fitting
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn shortened_texts_fit_and_keep_what_matters() {
        let fonts = Fonts::default();
        let name = "checkout-service-7d9f8b6c54-x2k9q";
        let short = fonts.shorten_middle(name, 120.0, 12.0, Weight::Regular);
        assert!(fonts.text_width(&short, 12.0, Weight::Regular) <= 120.0);
        assert!(short.starts_with("checkout") && short.ends_with("x2k9q"), "{short}");
        assert_eq!(fonts.shorten_end("kubectl apply -f web.yaml", 85.0, 12.0, Weight::Regular), "kubectl apply…");
        assert_eq!(fonts.shorten_end("wide", 2.0, 12.0, Weight::Regular), "");
        assert_eq!(fonts.shorten_end("a\nb", 100.0, 12.0, Weight::Regular), "a b");
        assert_eq!(fonts.shorten_end("", -1.0, 12.0, Weight::Regular), "");
    }

    #[test]
    fn nothing_longer_would_fit() {
        let (fonts, text) = (Fonts::default(), "Wiederherstellung der Datenbank nach dem Ausfall von zone/a");
        for width in 20..300 {
            let width = f64::from(width);
            let shorter = |kept: usize| text.chars().take(kept).collect::<String>().trim_end().to_owned() + "…";
            let fits = |text: &String| fonts.text_width(text, 13.0, Weight::Bold) <= width;
            let longest = (1..text.len()).rev().map(shorter).find(fits);
            assert_eq!(fonts.shorten_end(text, width, 13.0, Weight::Bold), longest.unwrap_or_default());
        }
    }
}
