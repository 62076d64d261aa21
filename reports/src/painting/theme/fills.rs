//! The fills of bars and areas. Any two that tell pods apart differ in lightness or in hatching, for grey print.

use super::{Color, Theme};
use crate::painting::meanings::{SpanKind, Tone};

/// The fills of the first versions or workloads while they are ready, for a light and a dark background. Their
/// lightness lies between those of the states without hatching.
const READY_FILLS: [(u32, u32); 3] = [(0x818EC1, 0x7389E9), (0xF4BD52, 0xDBA131), (0x73479B, 0xCFB2EB)];
/// Opacity of the fills for further versions or workloads. Full colours would stand out more than a failure. [percent]
const READY: u8 = 62;
/// Opacity of a version or workload that is not ready. [percent]
const PALE: u8 = 38;
/// How much hatching differs from its ground, in the unit of [`Color::lightness`].
const HATCH_CONTRAST: u32 = 36_000;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Fill {
    pub color: Color,
    pub hatch: Hatch,
}

/// The direction of the lines on a fill.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Hatch {
    None,
    Rising,
    Falling,
    Crossed,
}

impl Fill {
    pub fn solid(color: Color) -> Fill {
        Fill { color, hatch: Hatch::None }
    }

    /// Lighter below a dark label and darker below a light one, so that the label loses no contrast.
    pub fn choose_line_color(self) -> Color {
        let white = Color::hex(0xFFFFFF);
        let goal = if self.color.text_on() == white { Color::hex(0) } else { white };
        let distance = goal.lightness().abs_diff(self.color.lightness()).max(HATCH_CONTRAST);
        goal.at((100 * HATCH_CONTRAST / distance) as u8).over(self.color)
    }
}

impl Theme {
    pub(crate) fn fill_state(&self, tone: Tone) -> Fill {
        let hatch = match tone {
            Tone::Creating | Tone::Pulling => Hatch::Rising,
            // The work of a kubelet shares its entry in the legend with the state of its pod.
            Tone::Work(SpanKind::Container | SpanKind::Image) => Hatch::Rising,
            Tone::NotReady | Tone::Terminating => Hatch::Falling,
            Tone::BackOff => Hatch::Crossed,
            _ => Hatch::None,
        };
        Fill { color: self.tone(tone), hatch }
    }

    /// The fill of a version or workload. `own` is the colour that a figure gives it.
    pub(crate) fn fill_category(&self, number: usize, own: Option<Color>, is_pale: bool) -> Fill {
        let own = own.or(self.palette.nth(number));
        let color = own.unwrap_or(self.category(number));
        if is_pale {
            return Fill { color: color.at(PALE).over(self.background), hatch: Hatch::Rising };
        }
        let usual = match READY_FILLS.get(number) {
            Some((light, dark)) => self.neutral(*light, *dark),
            None => color.at(READY).over(self.background),
        };
        Fill::solid(own.unwrap_or(usual))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::painting::meanings::PodState;

    /// 8 % of the way from black to white.
    const VISIBLE: u32 = 20_000;

    fn differ_in_grey(one: Color, other: Color) -> bool {
        one.lightness().abs_diff(other.lightness()) >= VISIBLE
    }

    #[test]
    fn states_and_versions_differ_in_grey_in_both_themes() {
        for theme in [Theme::light(), Theme::dark()] {
            let mut fills = Vec::new();
            for tone in PodState::ALL.map(Tone::of_pod) {
                fills.push((tone.name().to_owned(), theme.fill_state(tone)));
            }
            for number in 0..READY_FILLS.len() {
                fills.push((format!("version {}", number + 1), theme.fill_category(number, None, false)));
                fills.push(("pale".to_owned(), theme.fill_category(number, None, true)));
            }

            // A pale version is itself a pod that is being created or pulls its image.
            let is_start = |name: &str| matches!(name, "creating" | "pulling");
            for (name, fill) in &fills {
                assert!(differ_in_grey(fill.color, theme.background), "{name} and the background");
                assert!(differ_in_grey(fill.color, fill.choose_line_color()), "{name} and its hatching");
                for (other_name, other) in &fills {
                    let is_same = name == other_name
                        || name == "pale" && is_start(other_name)
                        || other_name == "pale" && is_start(name);
                    let differs = fill.hatch != other.hatch || differ_in_grey(fill.color, other.color);
                    assert!(is_same || differs, "{name} and {other_name} on {:?}", theme.background);
                }
            }
        }
    }
}
