//! Gives out the colours of a chart, and explains those that no label spells out: below the chart, or above a plot.

use std::collections::{BTreeMap, BTreeSet};

use go::humanize::counted;
use kernel::sort::SharedSort;

use super::bars::THIN;
use super::{MARGIN, Plan};
use crate::layout::chart::model::{Bar, Body, Chart, Plot, Stroke};
use crate::layout::chart::overlap;
use crate::layout::chart::phrases::natural_order;
use crate::layout::chart::phrases::write_instant;
use crate::painting::canvas::{Anchor, Area};
use crate::painting::meanings::Tone;
use crate::painting::theme::{Color, Fill, Theme};

/// Beyond so many states, an image pull has the colour of the rest of a start.
const STATES: usize = 8;
/// Limit on the marks that are listed below a chart.
const LISTED: usize = 120;

#[derive(Default)]
pub(super) struct Legend<'a> {
    /// The words for each colour that was used.
    meanings: BTreeMap<Tone, Vec<&'static str>>,
    /// The same for thin bars.
    lines: BTreeSet<(Tone, &'static str)>,
    /// The meanings that are written on their colour somewhere, each after the name of that colour.
    spelled: BTreeSet<(&'static str, &'static str)>,
    /// The same for the numbers of versions and workloads.
    spelled_categories: BTreeSet<usize>,
    /// Whether an area has the colour of a version or workload. Unlike a bar, it has no label that says so.
    has_category_areas: bool,
    /// Whether an image pull is drawn as "creating".
    joins_pull: bool,
    /// Versions or workloads, by the numbers of their colours.
    categories: BTreeMap<usize, &'a str>,
    /// The numbers of those that were used for an area.
    used: BTreeSet<usize>,
    /// The first that was used in its pale shade.
    pale: Option<usize>,
    /// The instants and labels of marks that had no room.
    pub unnamed: Vec<(String, String)>,
}

impl<'a> Legend<'a> {
    pub fn of(chart: &'a Chart) -> Legend<'a> {
        let mut tones: BTreeSet<Tone> = BTreeSet::new();
        let mut categories: BTreeSet<&str> = BTreeSet::new();
        let mut has_category_areas = false;
        for (run, row) in chart.sections().flat_map(|run| run.rows.iter().map(move |row| (run, row))) {
            match &row.body {
                Body::Lane(lane) => {
                    tones.extend(lane.bars.iter().filter(|bar| overlap(bar.period, run.shown)).map(|bar| bar.tone));
                    tones.extend(lane.moments.iter().filter(|moment| moment.waits).map(|_| Tone::Waiting));
                    categories.extend(lane.bars.iter().filter_map(|bar| bar.category.as_deref()));
                }
                Body::Plot(plot) => {
                    tones.extend(plot.layers.iter().map(|layer| layer.tone));
                    categories.extend(plot.layers.iter().filter_map(|layer| layer.category.as_deref()));
                    has_category_areas |= plot.layers.iter().any(|layer| layer.category.is_some());
                    let curves = plot.curves.iter().filter(|curve| curve.stroke == Stroke::Category);
                    categories.extend(curves.map(|curve| curve.label.as_str()));
                }
            }
        }

        let categories = number_categories(categories, &chart.workloads);
        // The blue of an image pull would be taken for that of a version.
        let joins_pull = !categories.is_empty() || tones.range(..=Tone::Amount).count() > STATES;
        Legend { joins_pull, categories, has_category_areas, ..Legend::default() }
    }

    /// Asks for an entry for a bar or area.
    pub fn explain(&mut self, tone: Tone, category: Option<&str>, meaning: &'static str) {
        if let Some(number) = self.find_category(tone, category) {
            self.used.insert(number);
            if is_pale(tone) && !meaning.is_empty() {
                self.pale.get_or_insert(number);
            }
        } else if !meaning.is_empty() {
            // The work of a kubelet and the state of its pod have one colour, and so one entry.
            let tone = self.join(tone);
            let entry = self.meanings.keys().copied().find(|other| other.name() == tone.name());
            let words = self.meanings.entry(entry.unwrap_or(tone)).or_default();
            if !words.iter().any(|word| word.eq_ignore_ascii_case(meaning)) {
                words.push(meaning);
            }
        }
    }

    pub fn explain_line(&mut self, bar: &Bar, meaning: &'static str) {
        if let Some(number) = self.find_category(bar.tone, bar.category.as_deref()) {
            self.used.insert(number);
        } else if !meaning.is_empty() {
            self.lines.insert((bar.tone, meaning));
        }
    }

    /// A failure or the end of a pod has the colour of its state, whatever its version or workload is.
    fn find_category(&self, tone: Tone, category: Option<&str>) -> Option<usize> {
        match tone {
            Tone::BackOff | Tone::Broken | Tone::Terminating | Tone::Completed => None,
            _ => Some(self.number(category?)),
        }
    }

    fn join(&self, tone: Tone) -> Tone {
        if self.joins_pull && tone == Tone::Pulling { Tone::Creating } else { tone }
    }

    /// The one word for a colour; `None` if labels say all that it means.
    fn choose_word(&self, tone: Tone, meanings: &[&'static str]) -> Option<&'static str> {
        let mut open = meanings.iter().filter(|meaning| !self.spelled.contains(&(tone.name(), **meaning)));
        let first = *open.next()?;
        let is_joined = self.joins_pull && tone == Tone::Creating && Tone::Pulling.general_word() == first;
        let word = if is_joined || open.next().is_some() { tone.general_word() } else { first };
        (!self.spelled.contains(&(tone.name(), word))).then_some(word)
    }

    pub fn number(&self, category: &str) -> usize {
        *self.categories.iter().find(|(_, name)| **name == category).expect("all categories were collected").0
    }
}

fn is_pale(tone: Tone) -> bool {
    !matches!(tone, Tone::Ready | Tone::Amount)
}

/// Gives each version, and each workload of a run, the same number in every figure, whatever else that shows. Only
/// where the colours do not suffice for that are the categories numbered as they come.
pub(crate) fn number_categories<'a>(names: BTreeSet<&'a str>, workloads: &[String]) -> BTreeMap<usize, &'a str> {
    let own_number = |name: &str| {
        let version = name.strip_prefix("version ").and_then(|number| number.parse::<usize>().ok()?.checked_sub(1));
        version.or_else(|| workloads.iter().position(|workload| workload == name))
    };
    let mut names = Vec::from_iter(names);
    names.shared_sort_by_key(|name| (own_number(name).unwrap_or(usize::MAX), natural_order(name)));

    let mut numbered = BTreeMap::new();
    for name in names {
        let own = own_number(name).filter(|number| *number < Theme::CATEGORIES && !numbered.contains_key(number));
        let free = (0..).find(|number| !numbered.contains_key(number));
        numbered.insert(own.or(free).expect("some number is free"), name);
    }
    numbered
}

/// Items side by side, on as many lines as they need. [px]
pub(super) struct Flow {
    left: f64,
    x: f64,
    pub bottom: f64,
}

impl Flow {
    pub fn new(left: f64, top: f64) -> Flow {
        Flow { left, x: f64::INFINITY, bottom: top }
    }
}

pub(super) fn series_class(number: usize) -> String {
    format!("series-{}", number + 1)
}

/// Whether the lines of a plot are named above it. Black and grey ones are named where they run.
pub(super) fn has_key(plot: &Plot) -> bool {
    plot.curves.iter().any(|curve| matches!(curve.stroke, Stroke::Colored(_) | Stroke::Pale(_) | Stroke::Category))
}

impl Plan<'_> {
    /// The left end and the middle of the next item.
    pub(super) fn next_in(&self, flow: &mut Flow, width: f64) -> (f64, f64) {
        if flow.x + width > self.axis.right {
            flow.x = flow.left;
            flow.bottom += self.size * 1.35;
        }
        let left = flow.x;
        flow.x += width + self.size * 1.1;
        (left, flow.bottom - self.size * 0.7)
    }

    /// The fill of the next bar or area, whose classes it sets.
    pub(super) fn paint(&mut self, class: &str, tone: Tone, category: Option<&str>) -> Fill {
        if let Some(number) = self.legend.find_category(tone, category) {
            return self.paint_category(class, number, is_pale(tone));
        }

        let tone = self.legend.join(tone);
        self.scene.class(&[class, tone.name()]);
        let fill = self.theme.fill_state(tone);
        // The orange of a back-off would be taken for the amber of a version.
        if tone == Tone::BackOff && !self.legend.categories.is_empty() {
            return Fill { color: self.theme.fault(), ..fill };
        }
        fill
    }

    /// A state with words on its bar needs no entry. A length of time, or the object of some work, explains no colour.
    pub(super) fn explain_bar(&mut self, bar: &Bar, label: &str) {
        let category = bar.category.as_deref();
        let has_words = label.split(' ').any(|word| word.chars().filter(|letter| letter.is_alphabetic()).count() > 3);
        let is_clear = has_words && !matches!(bar.tone, Tone::Work(_) | Tone::SideWork(_));
        self.legend.explain(bar.tone, category, if is_clear { "" } else { bar.meaning });
        self.note_label(bar.tone, category, bar.meaning, label);
    }

    /// Notes what a translated label on a bar or area says about its colour.
    pub(super) fn note_label(&mut self, tone: Tone, category: Option<&str>, meaning: &'static str, label: &str) {
        if let Some(number) = self.legend.find_category(tone, category) {
            if label.ends_with(&self.words.say(self.legend.categories[&number])) {
                self.legend.spelled_categories.insert(number);
            }
        } else if label.contains(&self.words.say(meaning)) {
            self.legend.spelled.insert((self.legend.join(tone).name(), meaning));
        }
    }

    fn paint_category(&mut self, class: &str, number: usize, is_pale: bool) -> Fill {
        self.scene.class(&[class, &series_class(number), if is_pale { "pale" } else { "" }]);
        let own = self.whole.colors.get(self.legend.categories[&number]);
        self.theme.fill_category(number, own.copied(), is_pale)
    }

    pub(super) fn category_color(&self, number: usize) -> Color {
        let own = self.whole.colors.get(self.legend.categories[&number]);
        own.copied().unwrap_or(self.theme.category(number))
    }

    /// Names the coloured lines of a plot.
    pub(super) fn key(&mut self, plot: &Plot, flow: &mut Flow) {
        let sample = self.size * 1.5;
        for curve in plot.curves.iter().filter(|curve| has_key(plot) && !curve.label.is_empty()) {
            let label = self.shortened(&self.words.say(&curve.label), self.axis.right - flow.left - sample);
            let (x, middle) = self.next_in(flow, sample + self.width(&label));
            self.stroke(curve, vec![(x, middle), (x + sample - 6.0, middle)]);
            self.write_clear(&label, (x + sample, middle), self.theme.ink, "legend");
        }
    }

    /// The legend, and the remarks that follow it.
    pub(super) fn footer(&mut self, top: f64) -> f64 {
        let mut flow = Flow::new(MARGIN, top + self.size * 0.15);
        if !self.theme.framing().hides_legend {
            flow = self.draw_legend(flow);
        }
        if !self.theme.framing().hides_footer {
            flow = self.write_footnotes(flow);
        }
        flow.bottom - self.size * 0.15
    }

    /// The colours and ticks that were used.
    fn draw_legend(&mut self, mut flow: Flow) -> Flow {
        let thick = self.size * 0.38;
        // A legend with only some of the versions would look incomplete.
        if !self.legend.has_category_areas && self.legend.used.is_subset(&self.legend.spelled_categories) {
            self.legend.used.clear();
        }
        for number in std::mem::take(&mut self.legend.used) {
            let fill = self.paint_category("swatch", number, false);
            self.entry(&self.words.say(self.legend.categories[&number]), fill, thick, &mut flow);
        }
        if let Some(number) = self.legend.pale {
            let fill = self.paint_category("swatch", number, true);
            self.entry(&self.words.say("pale: not ready"), fill, thick, &mut flow);
        }
        for (tone, meanings) in std::mem::take(&mut self.legend.meanings) {
            if let Some(word) = self.legend.choose_word(tone, &meanings) {
                let fill = self.paint("swatch", tone, None);
                self.entry(&self.words.say(word), fill, thick, &mut flow);
            }
        }
        for (tone, meaning) in std::mem::take(&mut self.legend.lines) {
            let fill = Fill::solid(self.paint("swatch", tone, None).color);
            self.entry(&self.words.say(meaning), fill, THIN, &mut flow);
        }
        let ticks: BTreeSet<&str> = super::all_rows(self.whole).map(|row| row.tick_meaning).collect();
        for meaning in ticks.into_iter().filter(|meaning| !meaning.is_empty()) {
            let label = self.words.say(meaning);
            let (x, middle) = self.next_in(&mut flow, self.size * 0.6 + self.width(&label));
            self.scene.class(&["tick"]);
            self.scene.line(
                (x + 1.0, middle - self.size * 0.3),
                (x + 1.0, middle + self.size * 0.3),
                2.0,
                self.theme.ink,
            );
            self.scene.class(&["legend"]);
            self.write(&label, (x + self.size * 0.6, middle), Anchor::Start, self.theme.muted);
        }
        flow
    }

    /// The marks without a flag, the zero of the axis, and the source.
    fn write_footnotes(&mut self, mut flow: Flow) -> Flow {
        self.unnamed_marks(&mut flow);
        if self.whole.names_origin && self.whole.origin > 0 {
            let note = self.words.say(&format!("0s is {} in the transcript", write_instant(self.whole.origin)));
            let note = self.shortened(&note, self.axis.right - MARGIN);
            self.scene.class(&["axis-label"]);
            self.write(&note, self.next_in(&mut flow, self.width(&note)), Anchor::Start, self.theme.muted);
        }

        let mut flow = Flow::new(MARGIN, flow.bottom);
        let source = self.shortened(&self.words.say(&self.whole.source), self.axis.right - MARGIN);
        if !source.is_empty() {
            self.scene.class(&["source"]);
            self.write(&source, self.next_in(&mut flow, 0.0), Anchor::Start, self.theme.muted);
        }
        flow
    }

    fn entry(&mut self, label: &str, fill: Fill, half_height: f64, flow: &mut Flow) {
        let size = self.size;
        let label = self.shortened(label, self.axis.right - MARGIN - size * 1.35);
        let (x, middle) = self.next_in(flow, size * 1.35 + self.width(&label));
        let area = Area::new(x, middle - half_height, x + size, middle + half_height);
        self.scene.rectangle(area, fill.color);
        self.scene.hatch(area, fill);
        self.scene.class(&["legend"]);
        self.write(&label, (x + size * 1.35, middle), Anchor::Start, self.theme.muted);
    }

    /// Lists them if the picture may have any height, and otherwise counts them.
    fn unnamed_marks(&mut self, flow: &mut Flow) {
        let marks = std::mem::take(&mut self.legend.unnamed);
        let (listed, rest) = marks.split_at(if self.place.is_open { marks.len().min(LISTED) } else { 0 });
        if !listed.is_empty() {
            *flow = Flow::new(MARGIN, flow.bottom + self.size * 0.4);
        }

        self.scene.class(&["mark-label"]);
        for (instant, label) in listed {
            let indent = self.width(instant) + self.size * 0.4;
            let label = self.shortened(label, self.axis.right - MARGIN - indent);
            let (x, middle) = self.next_in(flow, indent + self.width(&label));
            self.write(instant, (x, middle), Anchor::Start, self.theme.muted);
            self.write(&label, (x + indent, middle), Anchor::Start, self.theme.ink);
        }

        if !rest.is_empty() {
            let label = self.words.say(&counted(rest.len(), "more mark"));
            let text = self.text(&label, self.next_in(flow, self.width(&label)), self.theme.muted);
            let lines: Vec<_> =
                rest.iter().take(LISTED).map(|(instant, label)| format!("{instant}: {label}")).collect();
            self.scene.needed_hint(text.area(&self.theme.fonts), lines.join("\n"));
            self.scene.text(text);
        }
    }
}
