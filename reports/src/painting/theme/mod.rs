//! Colours and sizes of the charts: light for paper, dark for projectors.
//!
//! The palette is that of Okabe and Ito, which is distinguishable with all common colour-vision deficiencies, plus
//! greys for inactive states.
//!
//! * `style` – what an author changes: palette, typeface and words; `words` – translates labels; `numbers` – their
//!   numbers and units; `framing` – what fits a figure to its place; `fills` – bars and areas.

mod fills;
mod framing;
mod numbers;
mod style;
mod words;

use std::sync::Arc;

pub(crate) use self::fills::{Fill, Hatch};
pub use self::framing::Framing;
pub(crate) use self::numbers::words_with_units;
pub(crate) use self::style::parse_color;
pub use self::style::{NotAColor, Palette, Style};
pub(crate) use self::words::Translator;
pub use self::words::{Words, WordsError};
use crate::painting::font::Fonts;
use crate::painting::meanings::{Hue, PodState, SpanKind, Tone};
use crate::painting::short_names;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Color {
    pub rgb: (u8, u8, u8),
    /// [percent]
    pub opacity: u8,
}

impl Color {
    /// An opaque colour from `0xRRGGBB`.
    pub const fn hex(value: u32) -> Color {
        Color { rgb: ((value >> 16) as u8, (value >> 8) as u8, value as u8), opacity: 100 }
    }

    /// The same colour with this opacity. [percent]
    pub const fn at(self, opacity: u8) -> Color {
        Color { opacity, ..self }
    }

    /// The result of blending this colour onto an opaque one.
    pub fn over(self, below: Color) -> Color {
        let mix = |above: u8, below: u8| {
            let above = u32::from(above);
            let below = u32::from(below);
            let opacity = u32::from(self.opacity);
            ((above * opacity + below * (100 - opacity) + 50) / 100) as u8
        };
        let above = self.rgb;
        let below = below.rgb;
        Color { rgb: (mix(above.0, below.0), mix(above.1, below.1), mix(above.2, below.2)), opacity: 100 }
    }

    /// Perceived lightness with the integer weights of Rec. 601, up to 255,000.
    fn lightness(self) -> u32 {
        299 * u32::from(self.rgb.0) + 587 * u32::from(self.rgb.1) + 114 * u32::from(self.rgb.2)
    }

    /// Black or white, whichever has more contrast to this colour.
    pub fn text_on(self) -> Color {
        match self.lightness() > 125_000 {
            true => Color::hex(0x10151B),
            false => Color::hex(0xFFFFFF),
        }
    }
}

#[derive(Clone, Debug, PartialEq)]
pub struct Theme {
    /// Width of the picture; the height depends on the content. [px]
    pub width: u32,
    /// Font size of lane names; all other sizes are relative to it. [px]
    pub font_size: f64,
    /// No text is smaller than this. [px]
    pub smallest: f64,
    pub fonts: Fonts,
    pub background: Color,
    /// Text and marks.
    pub ink: Color,
    /// Secondary text.
    pub muted: Color,
    /// Separators between groups, axis lines.
    pub line: Color,
    /// Grid lines, separators between lanes.
    pub grid: Color,
    /// Background of lanes.
    pub band: Color,
    /// Lines and labels of the script's marks.
    pub mark: Color,
    dark: bool,
    style: Arc<Style>,
    /// The colours of the style for this background.
    palette: Palette,
    framing: Framing,
}

const BLACK: Color = Color::hex(0x3A424C);
const ORANGE: Color = Color::hex(0xE69F00);
const SKY: Color = Color::hex(0x56B4E9);
const GREEN: Color = Color::hex(0x009E73);
const YELLOW: Color = Color::hex(0xF0E442);
const BLUE: Color = Color::hex(0x0072B2);
const VERMILION: Color = Color::hex(0xD55E00);
const PURPLE: Color = Color::hex(0xCC79A7);

/// The colours of workloads, for light and dark backgrounds. The page of a run has the same.
const WORKLOADS: [(u32, u32); 7] = [
    (0x0072B2, 0x56B4E9),
    (0x00845F, 0x2CC79A),
    (0xB3568A, 0xE39BC4),
    (0xA06A00, 0xF0B429),
    (0x6554B5, 0xADA0EE),
    (0x3A424C, 0xD5DCE4),
    (0x667F00, 0xB5CC3F),
];

/// The same for versions. None is green or red, which would read as good or bad.
const CATEGORIES: [(u32, u32); 7] = [
    (0x34499B, 0x6F86E8),
    (0xF2B134, 0xF2B134),
    (0x7B4FA3, 0xBE9BE0),
    (0x4CC3CF, 0x4CC3CF),
    (0x8C5A3C, 0xC79A6B),
    (0x5A6572, 0xD5DCE4),
    (0xA9B83A, 0xB5CC3F),
];

impl Default for Theme {
    fn default() -> Theme {
        Theme::light()
    }
}

impl Theme {
    /// The number of colours for versions and workloads.
    pub(crate) const CATEGORIES: usize = CATEGORIES.len();

    /// Dark text on white, for paper and bright rooms.
    pub fn light() -> Theme {
        Theme {
            width: 1600,
            font_size: 15.0,
            smallest: 0.0,
            fonts: Fonts::default(),
            background: Color::hex(0xFFFFFF),
            ink: Color::hex(0x1B222B),
            muted: Color::hex(0x5A6572),
            line: Color::hex(0xAAB3BE),
            grid: Color::hex(0xE3E7EC),
            band: Color::hex(0xF6F8FA),
            mark: Color::hex(0x33404F),
            dark: false,
            style: Arc::default(),
            palette: Palette::default(),
            framing: Framing::default(),
        }
    }

    /// Light text on near-black, for dark slides.
    pub fn dark() -> Theme {
        Theme {
            background: Color::hex(0x11161D),
            ink: Color::hex(0xEDF1F6),
            muted: Color::hex(0xA3AFBD),
            line: Color::hex(0x5A6674),
            grid: Color::hex(0x29323D),
            band: Color::hex(0x171E27),
            mark: Color::hex(0xC3CEDB),
            dark: true,
            ..Theme::light()
        }
    }

    /// Sets the width. Texts keep their size, so they appear larger when a narrower picture is scaled up. [px]
    pub fn with_width(self, width: u32) -> Theme {
        Theme { width, ..self }
    }

    /// Sets the font size. [px]
    pub fn with_font_size(self, font_size: f64) -> Theme {
        Theme { font_size, ..self }
    }

    /// Sets the size of the smallest text. [px]
    pub fn with_smallest(self, smallest: f64) -> Theme {
        Theme { smallest, ..self }
    }

    /// The size of a text, relative to the font size. [px]
    pub fn text(&self, part: f64) -> f64 {
        (self.font_size * part).max(self.smallest)
    }

    pub fn with_fonts(self, fonts: Fonts) -> Theme {
        Theme { fonts, ..self }
    }

    /// The same theme for a figure about these objects. Their names get their own typeface in every text.
    pub(crate) fn with_names(&self, names: impl IntoIterator<Item = String>) -> Theme {
        let mut theme = self.clone();
        theme.fonts.add_names(names.into_iter().flat_map(short_names::list_spellings));
        theme
    }

    pub fn span(&self, kind: SpanKind) -> Color {
        let usual = match kind {
            SpanKind::Command => self.neutral(0x4A5663, 0xB8C2CE),
            // The work of the control plane has colours that no state of a pod has.
            SpanKind::Request => self.neutral(0xA79BE8, 0xADA0EE),
            SpanKind::Reconcile => self.neutral(0x9A6A3A, 0xC79A6B),
            SpanKind::Write => self.neutral(0x4B3A9E, 0x7462D1),
            SpanKind::Decision => self.neutral(0x9DB52B, 0xB5CC3F),
            SpanKind::Image => self.tone(Tone::Pulling),
            SpanKind::Container => self.tone(Tone::Creating),
            SpanKind::Waiting => self.neutral(0xC9D0D8, 0x4A5561),
            SpanKind::Leader => self.neutral(0x1B6B55, 0x5FD0AA),
            SpanKind::Outage => VERMILION,
        };
        self.color(Tone::Work(kind).name(), usual)
    }

    pub fn pod(&self, state: PodState) -> Color {
        let usual = match state {
            PodState::Pending => self.neutral(0xC9D0D8, 0x4A5561),
            PodState::Scheduled => self.neutral(0x94A0AD, 0x77848F),
            PodState::ContainerCreating => SKY,
            PodState::PullingImage => BLUE,
            PodState::RunningNotReady => YELLOW,
            PodState::Ready => GREEN,
            PodState::Terminating => PURPLE,
            PodState::Succeeded => match self.dark {
                true => Color::hex(0xD5DCE4),
                false => BLACK,
            },
            PodState::Failed => VERMILION,
            PodState::BackOff => ORANGE,
        };
        self.color(Tone::of_pod(state).name(), usual)
    }

    /// The colour of a state for bars and areas. Dots and small marks have the stronger colours of [`Theme::pod`].
    pub(crate) fn tone(&self, tone: Tone) -> Color {
        match tone {
            // Healthy states are pale, so that a failure stands out, also in grey print.
            Tone::Ready => self.color(tone.name(), self.neutral(0xC3E6D6, 0x1D4F41)),
            Tone::Neutral => self.color(tone.name(), self.neutral(0xDDE2E8, 0x333D49)),
            Tone::Value => self.color(tone.name(), self.neutral(0xCFDBF5, 0x34456E)),
            Tone::NotReady => self.color(tone.name(), Color::hex(0xEBCF1F)),
            // So is the start of a pod, which is in most charts and is the subject of few.
            Tone::Pulling => self.color(tone.name(), self.neutral(0x8DB8E2, 0x27507F)),
            Tone::Creating => self.color(tone.name(), self.neutral(0xB0DCF8, 0x35708F)),
            Tone::Chosen => self.span(SpanKind::Leader),
            Tone::BackOff => self.pod(PodState::BackOff),
            Tone::Waiting => self.color(tone.name(), self.neutral(0xA2ADBA, 0x4C5763)),
            Tone::Broken => self.fault(),
            Tone::Terminating => self.pod(PodState::Terminating),
            Tone::Completed => self.pod(PodState::Succeeded),
            Tone::Amount => self.color(tone.name(), self.neutral(0xA79BE8, 0xADA0EE)),
            Tone::Work(kind) => self.span(kind),
            Tone::SideWork(kind) => self.span(kind).at(45).over(self.background),
            Tone::Heat(0) => self.band,
            Tone::Heat(percent) => self.heat(percent),
            Tone::Tint(hue) => self.hue(hue).at(32).over(self.background),
        }
    }

    /// The colour of a line or period in a time series chart.
    pub fn hue(&self, hue: Hue) -> Color {
        // Orange and vermilion are reserved for writes and failures.
        let members = [self.neutral(0x0072B2, 0x56B4E9), GREEN, PURPLE, self.neutral(0x3A424C, 0xD5DCE4)];
        let further = [SKY, self.neutral(0x8A6D00, 0xF0E442), self.neutral(0x7C8894, 0x94A1AE)];
        match hue {
            Hue::Plain => self.workload(0),
            Hue::Member(number) => {
                let place = usize::from(number) % (members.len() + further.len());
                self.palette.nth(number.into()).or(members.into_iter().chain(further).nth(place)).unwrap_or(self.ink)
            }
            Hue::Workload(number) => self.workload(number),
            Hue::Wanted => self.muted,
            Hue::Read => self.neutral(0x5A6572, 0xA3AFBD),
            Hue::Write => self.color("write", ORANGE),
            Hue::Error => self.fault(),
        }
    }

    /// The colour of a workload in all charts and on the page of a run, where it is the background of texts.
    fn workload(&self, number: u8) -> Color {
        let (light, dark) = WORKLOADS[usize::from(number) % WORKLOADS.len()];
        self.palette.nth(number.into()).unwrap_or(self.neutral(light, dark))
    }

    /// The colour of a version or workload in a figure that is coloured by them.
    pub(crate) fn category(&self, number: usize) -> Color {
        let (light, dark) = CATEGORIES[number % CATEGORIES.len()];
        self.palette.nth(number).unwrap_or(self.neutral(light, dark))
    }

    /// The colour of numbered steps, and of the author's notes and arrows. No state has it.
    pub(crate) fn note(&self) -> Color {
        self.color("note", self.neutral(0x4B44D1, 0xA9A4FF))
    }

    /// The fill and the border of a card in a colour. All fills are equally pale, so that text can be read on them.
    pub(crate) fn card(&self, color: Color) -> (Color, Color) {
        const FILL_CONTRAST: u32 = 28_000;
        let contrast = color.lightness().abs_diff(self.background.lightness()).max(FILL_CONTRAST);
        let fill = color.at((100 * FILL_CONTRAST / contrast) as u8).over(self.background);
        let border = if contrast > 2 * FILL_CONTRAST { color } else { self.ink.at(14).over(color) };
        (fill, border)
    }

    /// The background of what an author stresses.
    pub(crate) fn stress(&self) -> Color {
        self.color("stress", self.neutral(0xFFF1BF, 0x453A14))
    }

    pub(crate) fn title(&self) -> Color {
        self.color("title", self.ink)
    }

    pub fn fault(&self) -> Color {
        self.color("failed", VERMILION)
    }

    /// The colour of a heatmap cell, for its share of the maximum. [percent]
    pub fn heat(&self, percent: u8) -> Color {
        // A cell with the value 0 still gets a tint.
        self.color("heat", self.neutral(0x0B5394, 0x4A9FEA)).at(6 + percent.min(100) / 5 * 4).over(self.background)
    }

    pub(crate) fn neutral(&self, light: u32, dark: u32) -> Color {
        Color::hex(if self.dark { dark } else { light })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn states_have_distinct_colours_in_both_themes() {
        for theme in [Theme::light(), Theme::dark()] {
            for (index, first) in PodState::ALL.iter().enumerate() {
                for second in &PodState::ALL[index + 1..] {
                    assert_ne!(theme.pod(*first), theme.pod(*second), "{first:?} and {second:?}");
                }
            }
        }
    }

    #[test]
    fn work_of_the_control_plane_has_no_colour_of_a_pod() {
        for theme in [Theme::light(), Theme::dark()] {
            for kind in [SpanKind::Request, SpanKind::Reconcile, SpanKind::Write, SpanKind::Decision] {
                assert!(PodState::ALL.iter().all(|state| theme.pod(*state) != theme.span(kind)), "{kind:?}");
            }
        }
    }

    #[test]
    fn the_page_of_a_run_has_the_same_colours_of_workloads() {
        let styles = include_str!("../../../assets/player/colors.css");
        for (number, (light, dark)) in WORKLOADS.iter().enumerate() {
            let line = format!("--w{number}: light-dark(#{light:06x}, #{dark:06x});");
            assert!(styles.contains(&line), "{line}");
        }
    }

    #[test]
    fn text_on_a_colour_contrasts() {
        assert_eq!(YELLOW.text_on(), Color::hex(0x10151B));
        assert_eq!(BLUE.text_on(), Color::hex(0xFFFFFF));
        assert_eq!(Color::hex(0).at(50).over(Color::hex(0xFFFFFF)), Color::hex(0x808080));
    }
}
