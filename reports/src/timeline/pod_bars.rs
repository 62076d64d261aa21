//! The pods: a bar each, coloured by state, grouped by node or owner.
//!
//! A mark beside a pod has the colour of its workload, as in all charts of the run, if there are several workloads.
//!
//! Bars of pods that do not run are lower, so that the chart is readable in greyscale. Rows get lower with the number
//! of pods; if single bars would be too low, a group shows the number of its pods by state instead.

use std::collections::BTreeMap;

use go::humanize::with_commas;
use kernel::sort::SharedSort;

use super::layout::{Plan, Room, widest_clear};
use super::model::{PodBar, PodGroups, PodState, Segment, Timeline};
use super::strip::{Series, Strip};
use crate::canvas::Area;
use crate::duration;
use crate::font::{self, Weight};
use crate::meanings::Hue;
use crate::theme::Theme;

/// Maximum font size of names, relative to the theme's.
const NAME_SIZE: f64 = 0.87;
/// Font size of states inside bars, relative to the theme's.
const STATE_SIZE: f64 = 0.76;
/// Minimum width of a segment. [px]
const THIN: f64 = 2.0;
/// With more groups than this, their names are placed beside those of the pods instead of in headings.
const HEADINGS: usize = 8;
/// Limit on the strips; further groups share one.
const STRIPS: usize = 12;
/// Height of a strip, relative to the theme's font size; in compact charts the second one.
const STRIP: (f64, f64) = (5.0, 2.4);
/// Width of a strip's bin, and of the areas with hover texts. [px]
const BIN: f64 = 2.0;
const CELL: f64 = 26.0;
/// The series of a strip from bottom to top: healthy states first, failures last.
const SERIES: [PodState; 10] = [
    PodState::Succeeded,
    PodState::Ready,
    PodState::RunningNotReady,
    PodState::PullingImage,
    PodState::ContainerCreating,
    PodState::Scheduled,
    PodState::Pending,
    PodState::Terminating,
    PodState::BackOff,
    PodState::Failed,
];

/// Sizes that depend on the number of pods.
struct Density {
    /// Height of a row, relative to the theme's font size.
    row: f64,
    /// Font size of names, relative to the theme's.
    name: f64,
    /// Whether states are written inside the bars.
    states: bool,
}

impl Density {
    fn of(count: usize) -> Density {
        match count {
            0..=12 => Density { row: 1.4, name: NAME_SIZE, states: true },
            13..=24 => Density { row: 1.2, name: 0.82, states: true },
            _ => Density { row: 0.9, name: 0.76, states: false },
        }
    }

    /// Height of a row, in which its name fits. [px]
    fn height(&self, plan: &Plan<'_>) -> f64 {
        plan.size(self.row).max(plan.theme.smallest * 1.12)
    }
}

/// The bars and their positions.
pub(super) struct Pods {
    density: Density,
    groups: Vec<Group>,
    /// Whether groups have headings.
    headings: bool,
    /// Whether groups are drawn as strips.
    strips: bool,
}

struct Group {
    name: String,
    title: String,
    top: f64,
    bottom: f64,
    members: Vec<usize>,
}

/// Groups the pods and assigns a row to each.
pub(super) fn place(plan: &mut Plan<'_>) -> Pods {
    let pods = &plan.timeline.pods;
    let density = Density::of(pods.len());
    let strips = pods.len() > plan.theme.single_pods;
    let (how, grouped) = groups(plan.timeline, plan.theme);
    let headings = strips || grouped.len() <= HEADINGS;
    if !pods.is_empty() {
        plan.y += plan.size(0.5);
    }
    let mut groups = Vec::new();
    for (name, members) in grouped {
        let title = title(&name, count(pods, &members), how);
        let top = plan.y;
        let beside = strips && plan.theme.compact;
        plan.y += if headings && !beside { plan.group_height() } else { plan.size(0.15) };
        plan.y += if strips {
            plan.size(if plan.theme.compact { STRIP.1 } else { STRIP.0 })
        } else {
            members.len() as f64 * density.height(plan)
        };
        plan.y += plan.size(if headings { 0.25 } else { 0.15 });
        groups.push(Group { name, title, top, bottom: plan.y, members });
    }
    plan.y = plan.y.round();
    Pods { density, groups, headings, strips }
}

/// The requested grouping or, if it would give too many strips, the next coarser one; and the groups.
fn groups(timeline: &Timeline, theme: &Theme) -> (PodGroups, Vec<(String, Vec<usize>)>) {
    let (pods, asked) = (&timeline.pods, timeline.pod_groups);
    let maximum = if pods.len() > theme.single_pods { STRIPS } else { usize::MAX };
    let mut tries = [asked, PodGroups::Owner].into_iter().map(|how| (how, grouped(pods, how)));
    tries
        .find(|(_, groups)| groups.len() <= maximum)
        .unwrap_or_else(|| (PodGroups::Ungrouped, grouped(pods, PodGroups::Ungrouped)))
}

/// The preferred width of the names of pods and groups. [px]
pub(super) fn names_width(timeline: &Timeline, theme: &Theme) -> f64 {
    let width = |name: &str, part, weight| theme.fonts.text_width(name, theme.text(part), weight);
    let (how, groups) = groups(timeline, theme);
    let size = Density::of(timeline.pods.len()).name;
    let pods = timeline.pods.iter().map(|pod| width(&pod.name, size, Weight::Regular)).fold(0.0, f64::max);
    let strips = timeline.pods.len() > theme.single_pods;
    match strips || groups.len() <= HEADINGS {
        true => {
            let titles = groups.iter().map(|(name, members)| title(name, count(&timeline.pods, members), how));
            let titles = titles.map(|title| width(&title, 0.8, Weight::Bold)).fold(0.0, f64::max);
            if strips { titles } else { f64::max(titles, pods) }
        }
        false => {
            let names = groups.iter().map(|(name, _)| width(name, size, Weight::Regular)).fold(0.0, f64::max);
            pods + names + theme.font_size
        }
    }
}

/// Groups pods, sorted by name in natural order (`worker-2` before `worker-10`). Pods without a group come last.
fn grouped(pods: &[PodBar], how: PodGroups) -> Vec<(String, Vec<usize>)> {
    let key = |pod: &PodBar| match how {
        PodGroups::Node => pod.node.clone(),
        PodGroups::Owner => pod.owner.clone(),
        PodGroups::Version => version(pod).map(str::to_owned),
        PodGroups::Ungrouped => None,
    };
    let without = match how {
        PodGroups::Node => "no node",
        PodGroups::Owner => "no owner",
        PodGroups::Version => "no version",
        PodGroups::Ungrouped => "Pods",
    };
    let mut groups: BTreeMap<(bool, Vec<Piece>, String), Vec<usize>> = BTreeMap::new();
    for (index, pod) in pods.iter().enumerate() {
        let (nameless, name) = match key(pod) {
            Some(name) => (false, name),
            None => (true, without.to_string()),
        };
        groups.entry((nameless, pieces(&name), name)).or_default().push(index);
    }
    let mut groups: Vec<_> = groups.into_iter().map(|((_, _, name), members)| (name, members)).collect();
    if how == PodGroups::Version {
        groups.shared_sort_by_key(|(name, members)| (name == without, members.first().copied()));
    }
    groups
}

/// The ReplicaSet of a Deployment's pod, according to its name.
pub(crate) fn version(pod: &PodBar) -> Option<&str> {
    pod.owner.as_ref()?;
    pod.name.rsplit_once('-').map(|(version, _)| version)
}

/// A part of a name: a number, or the text between numbers.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Piece {
    /// Length without leading zeros, then the digits, so that numbers of any length can be compared.
    Number(usize, String),
    Words(String),
}

fn pieces(name: &str) -> Vec<Piece> {
    let mut pieces = Vec::new();
    let mut rest = name;
    while let Some(first) = rest.chars().next() {
        let digits = first.is_ascii_digit();
        let end = rest.find(|c: char| c.is_ascii_digit() != digits).unwrap_or(rest.len());
        let (piece, after) = rest.split_at(end);
        let number = piece.trim_start_matches('0');
        pieces.push(match digits {
            true => Piece::Number(number.len(), number.to_string()),
            false => Piece::Words(piece.to_string()),
        });
        rest = after;
    }
    pieces
}

/// The number of pods that the bars of a group stand for.
fn count(pods: &[PodBar], members: &[usize]) -> usize {
    members.iter().filter_map(|&index| pods.get(index)).map(|pod| pod.count).sum()
}

fn title(name: &str, count: usize, how: PodGroups) -> String {
    let noun = if count == 1 { "pod" } else { "pods" };
    let count = with_commas(count as u64);
    match how {
        PodGroups::Ungrouped => format!("{count} {noun}"),
        _ => format!("{name} · {count} {noun}"),
    }
}

impl Pods {
    /// Draws headings, names and bars.
    pub fn draw(&self, plan: &mut Plan<'_>) {
        let strips: Vec<Strip> = match self.strips {
            true => self.groups.iter().map(|group| strip(plan, group)).collect(),
            false => Vec::new(),
        };
        // A pod has the same height in all strips.
        let peak = strips.iter().map(Strip::peak).fold(0.0, f64::max).round();
        let mut strips = strips.into_iter();
        for group in &self.groups {
            match self.headings && !(self.strips && plan.theme.compact) {
                true => plan.group_heading(&group.title, group.top),
                false => plan.scene.line((plan.margin, group.top), (plan.right, group.top), 1.0, plan.theme.grid),
            }
            match strips.next() {
                Some(strip) => draw_strip(plan, group, &strip, peak),
                None => self.draw_bars(plan, group),
            }
        }
    }

    fn draw_bars(&self, plan: &mut Plan<'_>, group: &Group) {
        let timeline = plan.timeline;
        let (height, size) = (self.density.height(plan), plan.text(self.density.name));
        let mut top = group.top + if self.headings { plan.group_height() } else { plan.size(0.15) };
        let mut name_left = plan.margin + 10.0;
        if !self.headings {
            // As wide as the widest group name, but at most half of the column.
            let names = self.groups.iter().map(|group| plan.theme.fonts.text_width(&group.name, size, Weight::Regular));
            let width = names.fold(0.0, f64::max).min((plan.left - plan.margin) * 0.45);
            let baseline = top + (height + font::CAPITAL * size) / 2.0;
            let name = plan.theme.fonts.shorten_middle(&group.name, width, size, Weight::Regular);
            plan.words(&name, plan.margin, baseline, size, plan.theme.muted);
            name_left = plan.margin + width + plan.size(0.8);
        }
        let marked = has_several_workloads(timeline);
        for pod in group.members.iter().filter_map(|&index| timeline.pods.get(index)) {
            if let Some(workload) = pod.workload.filter(|_| marked) {
                let (left, color) = (name_left - 9.0, plan.theme.hue(Hue::workload(workload)));
                plan.scene.rectangle(Area::new(left, top + height * 0.15, left + 5.0, top + height * 0.85), color);
            }
            let width = plan.left - name_left - 10.0;
            let name = plan.theme.fonts.shorten_middle(&pod.name, width, size, Weight::Regular);
            let baseline = top + (height + font::CAPITAL * size) / 2.0;
            plan.words(&name, name_left, baseline, size, plan.theme.ink);
            let air = (height * 0.1).max(0.75);
            let mut room = Room::default();
            for segment in stacking_order(plan, pod) {
                let area = draw_segment(plan, pod, segment, (top + air, top + height - air));
                if self.density.states {
                    write_state(plan, segment, &area, &mut room);
                }
            }
            top += height;
        }
    }
}

fn draw_segment(plan: &mut Plan<'_>, pod: &PodBar, segment: &Segment, (top, bottom): (f64, f64)) -> Area {
    let (left, right) = ends(plan, segment);
    let inset = if segment.state.is_running() { 0.0 } else { (bottom - top) * 0.13 };
    let area = Area::new(left, top + inset, right, bottom - inset);
    plan.scene.rectangle(area, plan.theme.pod(segment.state));
    let length = duration::short(segment.end.saturating_sub(segment.start));
    let (start, end) = (plan.instant_text(segment.start), plan.instant_text(segment.end));
    plan.scene.hint(area, format!("{}: {}\n{start} – {end} ({length})", pod.name, plan.timeline.state_title(segment)));
    area
}

fn write_state(plan: &mut Plan<'_>, segment: &Segment, area: &Area, room: &mut Room) {
    let (state, title) = (segment.state, plan.timeline.state_title(segment));
    let size = plan.text(STATE_SIZE);
    let (left, right) = widest_clear(area.left, area.right, &plan.breaks());
    let width = plan.theme.fonts.text_width(title, size, Weight::Regular) + 10.0;
    let fits = width <= right - left && room.take(Area { left, right: left + width, ..*area });
    if fits && area.bottom - area.top >= size * (font::ASCENT + font::DESCENT) {
        let baseline = (area.top + area.bottom + font::CAPITAL * size) / 2.0;
        plan.words(title, left + 5.0, baseline, size, plan.theme.pod(state).text_on());
    }
}

/// Short segments are drawn last, so that their neighbours do not cover them at their minimum width.
fn stacking_order<'p>(plan: &Plan<'_>, pod: &'p PodBar) -> Vec<&'p Segment> {
    let shown = pod.segments.iter().filter(|segment| plan.shows(segment.start, segment.end));
    let (short, mut long): (Vec<&Segment>, Vec<&Segment>) =
        shown.partition(|segment| plan.x(segment.end) - plan.x(segment.start) < THIN);
    long.extend(short);
    long
}

fn ends(plan: &Plan<'_>, segment: &Segment) -> (f64, f64) {
    let left = plan.x(segment.start).min(plan.right - THIN);
    (left, plan.x(segment.end).max(left + THIN))
}

/// Whether pods of several workloads are shown.
fn has_several_workloads(timeline: &Timeline) -> bool {
    let mut workloads = timeline.pods.iter().filter_map(|pod| pod.workload);
    workloads.next().is_some_and(|first| workloads.any(|other| other != first))
}

/// The number of a group's pods by state.
fn strip(plan: &Plan<'_>, group: &Group) -> Strip {
    let timeline = plan.timeline;
    let mut strip = Strip::new((plan.left, plan.right), BIN, SERIES.len());
    for pod in group.members.iter().filter_map(|&index| timeline.pods.get(index)) {
        for segment in pod.segments.iter().filter(|segment| plan.shows(segment.start, segment.end)) {
            let series = SERIES.iter().position(|&state| state == segment.state).unwrap_or(0);
            strip.add_span(series, plan.x(segment.start), plan.x(segment.end));
        }
    }
    strip
}

/// Draws the number of a group's pods by state; `peak` is the number that fills the height.
fn draw_strip(plan: &mut Plan<'_>, group: &Group, strip: &Strip, peak: f64) {
    let beside = plan.theme.compact;
    let heading = if beside { plan.size(0.15) } else { plan.group_height() };
    let (top, bottom) = (group.top + heading, group.bottom - plan.size(0.25));
    let series = SERIES.map(|state| Series { color: plan.theme.pod(state), minimum: 0.5 });
    strip.draw(&mut plan.scene, (top, bottom), peak, &series);
    match beside {
        true => title_beside(plan, group, (top, bottom)),
        false => scale(plan, (top, bottom), peak as u64),
    }
    for cell in strip.cells(CELL) {
        let count = |sum: f64| (sum / cell.bins as f64).round() as u64;
        let shown = SERIES.iter().zip(&cell.sums).filter(|(_, sum)| count(**sum) > 0);
        let lines: Vec<String> = shown.map(|(state, sum)| format!("{} {}", count(*sum), state.title())).collect();
        plan.scene.hint(Area::new(cell.left, top, cell.right, bottom), lines.join("\n"));
    }
}

/// Writes the name and the number of pods at the left of the strip, on a line each.
fn title_beside(plan: &mut Plan<'_>, group: &Group, (top, bottom): (f64, f64)) {
    let size = plan.text(0.8);
    let count = group.title.rsplit(" · ").next().unwrap_or_default();
    let lines = [(group.name.as_str(), plan.theme.ink), (count, plan.theme.muted)];
    for (line, (words, color)) in lines.into_iter().enumerate() {
        let words = plan.theme.fonts.shorten_middle(words, plan.left - plan.margin - 8.0, size, Weight::Regular);
        let baseline = (top + bottom) / 2.0 + size * (line as f64 * 1.12 - 0.22);
        plan.words(&words, plan.margin, baseline, size, color);
    }
}

/// Labels the scale at the left of the strip: zero and the maximum.
fn scale(plan: &mut Plan<'_>, (top, bottom): (f64, f64), peak: u64) {
    use crate::canvas::{Anchor, Text};
    let size = plan.text(STATE_SIZE);
    for (y, amount, baseline) in [(top, peak, top + size * font::CAPITAL), (bottom, 0, bottom)] {
        plan.scene.line((plan.left - 5.0, y), (plan.left, y), 1.0, plan.theme.line);
        let (content, x, anchor, weight) = (with_commas(amount), plan.left - 9.0, Anchor::End, Weight::Regular);
        plan.scene.text(Text { content, x, baseline, anchor, size, weight, color: plan.theme.muted });
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn pod(name: &str, node: Option<&str>) -> PodBar {
        let (name, node) = (name.into(), node.map(Into::into));
        PodBar { name, node, owner: None, segments: Vec::new(), count: 1, workload: None }
    }

    #[test]
    fn groups_stand_in_natural_order_and_pods_without_a_node_come_last() {
        let nodes = [None, Some("worker-10"), Some("worker-9"), Some("worker-10"), Some("a")];
        let pods = nodes.map(|node| pod("web", node));
        let groups = grouped(&pods, PodGroups::Node);
        let expected = [("a", vec![4]), ("worker-9", vec![2]), ("worker-10", vec![1, 3]), ("no node", vec![0])];
        assert_eq!(groups, expected.map(|(name, members)| (name.to_string(), members)));
        assert_eq!(grouped(&pods, PodGroups::Ungrouped), [("Pods".to_string(), vec![0, 1, 2, 3, 4])]);
    }

    #[test]
    fn names_that_differ_only_in_leading_zeros_stay_two_groups() {
        let pods = [pod("a", Some("n-01")), pod("b", Some("n-1"))];
        assert_eq!(grouped(&pods, PodGroups::Node).len(), 2);
    }

    #[test]
    fn strips_of_many_pods_have_one_scale() {
        let nodes = (0..440).map(|number| if number < 400 { "a" } else { "b" });
        let segments = vec![Segment { start: 0, end: 100, state: PodState::Ready }];
        let pods = nodes.map(|node| PodBar { segments: segments.clone(), ..pod("web", Some(node)) }).collect();
        let timeline = Timeline { end: 100, pods, pod_groups: PodGroups::Node, ..Timeline::default() };
        let scene = crate::timeline::scene(&timeline, &crate::Theme::light()).unwrap();
        let amounts = |amount: &str| scene.text_boxes().iter().filter(|(words, _)| *words == amount).count();
        assert_eq!((amounts("400"), amounts("40")), (2, 0));
    }
}
