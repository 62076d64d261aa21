//! Draws lanes of any content: nothing overlaps or leaves the picture, and files stay small.

use super::rows::lane_row;
use super::{Band, Lane, LaneGroup, Mark, Span, SpanKind, Tick, TickKind};
use crate::duration::{MILLISECOND, SECOND};
use crate::layout::chart::draw;
use crate::layout::chart::model::Chart;
use crate::painting::canvas::{self, Scene};
use crate::painting::size::Size;
use crate::painting::theme::Theme;

const SPANS: [SpanKind; 4] = [SpanKind::Command, SpanKind::Request, SpanKind::Leader, SpanKind::Outage];
const TICKS: [TickKind; 4] = [TickKind::Read, TickKind::Event, TickKind::Conflict, TickKind::Error];

/// As with `--detail high`, the picture may have any height.
fn lay_out(chart: &Chart, size: Size) -> Scene {
    draw::scene(chart, &size.theme(Theme::light()), f64::INFINITY, size == Size::Column)
}

struct Rng(u64);

impl Rng {
    fn below(&mut self, limit: u64) -> u64 {
        self.0 = self.0.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        (self.0 >> 33) % limit.max(1)
    }

    fn pick<T: Copy>(&mut self, values: &[T]) -> T {
        values[self.below(values.len() as u64) as usize]
    }

    fn words(&mut self) -> String {
        const WORDS: [&str; 9] = ["", "a", "worker-", "β→x", "<&\">", "line\nbreak", "漢字", "node-00017", " "];
        let count = self.below(6);
        let parts: Vec<&str> = (0..count).map(|_| self.pick(&WORDS)).collect();
        parts.join(if self.below(2) == 0 { " " } else { "-" })
    }

    /// Mostly within the range, sometimes anywhere.
    fn instant(&mut self, start: u64, end: u64) -> u64 {
        match self.below(20) {
            0 => self.pick(&[0, 1, u64::MAX, u64::MAX - 1, end, start]),
            1..8 => start + self.below((end - start) / 50 + 1),
            _ => start + self.below(end - start),
        }
    }
}

fn nonsense(seed: u64) -> Chart {
    let rng = &mut Rng(seed);
    let length = rng.pick(&[1, 7, 1_000, 1_000_000, 1_000_000_000, 90_000_000_000, 3_600_000_000_000, u64::MAX / 4]);
    let start = rng.pick(&[0, 0, 0, 999_999_999, 7_200_000_000_000, u64::MAX / 2]);
    let end = start + length;
    let mut chart =
        Chart { title: rng.words(), subtitle: rng.words(), shown: (start, end), is_last: true, ..Chart::default() };

    let many = rng.pick(&[0, 3, 40, 400]);
    for _ in 0..rng.pick(&[0, 1, 5, 14, 40]) {
        let group = rng.pick(&[LaneGroup::Client, LaneGroup::ControlPlane, LaneGroup::Controller, LaneGroup::Node]);
        let mut lane = Lane { name: rng.words(), group, spans: Vec::new(), ticks: Vec::new() };
        for _ in 0..rng.below(many + 1) {
            let [from, to, at] = [(); 3].map(|()| rng.instant(start, end));
            lane.spans.push(Span { start: from, end: to, label: rng.words(), kind: rng.pick(&SPANS), count: 1 });
            lane.ticks.push(Tick { at, label: rng.words(), kind: rng.pick(&TICKS), count: 1 });
        }
        chart.rows.push(lane_row(&lane, chart.shown));
    }
    for _ in 0..rng.pick(&[0, 1, 4, 30, 90, 400]) {
        chart.marks.push(Mark { at: rng.instant(start, end), label: rng.words() });
    }
    for _ in 0..rng.pick(&[0, 0, 1, 5, 40]) {
        chart.bands.push(Band { label: rng.words(), start: rng.instant(start, end), end: rng.instant(start, end) });
    }
    chart
}

/// Fails if a text overlaps another one or leaves the picture.
fn check_layout(seed: u64) -> Scene {
    let scene = lay_out(&nonsense(seed), Size::ALL[seed as usize % Size::ALL.len()]);
    let mut boxes = scene.text_boxes();
    boxes.sort_by(|(_, a), (_, b)| a.top.total_cmp(&b.top));
    for (index, (words, area)) in boxes.iter().enumerate() {
        let inside = area.left >= 0.0 && area.right <= scene.width && area.top >= 0.0 && area.bottom <= scene.height;
        assert!(inside, "seed {seed}: {words:?} at {area:?} leaves the picture");
        for (other_words, other) in boxes[index + 1..].iter().take_while(|(_, other)| other.top < area.bottom) {
            assert!(!area.overlaps(other), "seed {seed}: {words:?} at {area:?} and {other_words:?} at {other:?}");
        }
    }
    scene
}

#[test]
#[ignore = "slow"]
fn nonsense_is_laid_out_without_overlap_or_panic() {
    for seed in 0..300 {
        check_layout(seed);
    }
}

#[test]
fn nonsense_is_drawn() {
    for seed in (0..300).step_by(31) {
        let scene = check_layout(seed);
        let svg = canvas::svg(&scene).unwrap();
        assert!(svg.len() < 480_000 && !svg.contains("NaN"), "seed {seed}: {} bytes", svg.len());
        canvas::png(&scene, 0.5).unwrap();
    }
}

#[test]
fn the_picture_of_a_busy_lane_is_small() {
    let rng = &mut Rng(5);
    let shown = (0, 30 * SECOND);
    let mut lane =
        Lane { name: "API server".into(), group: LaneGroup::ControlPlane, spans: Vec::new(), ticks: Vec::new() };
    for _ in 0..10_000 {
        let at = rng.below(30_000) * MILLISECOND;
        let end = at + rng.below(400) * MILLISECOND;
        lane.spans.push(Span { start: at, end, label: "LIST pods".into(), kind: SpanKind::Request, count: 1 });
        lane.ticks.push(Tick { at, label: "GET pods".into(), kind: rng.pick(&TICKS), count: 1 });
    }
    let chart = Chart { shown, rows: vec![lane_row(&lane, shown)], ..Chart::default() };
    let bytes = canvas::svg(&lay_out(&chart, Size::Slide)).unwrap().len();
    assert!(bytes < 100_000, "{bytes} bytes");
}

#[test]
fn a_picture_of_any_height_names_every_mark() {
    for distance in [SECOND, 33 * MILLISECOND] {
        let marks = Vec::from_iter((0..30).map(|it| Mark { at: it * distance, label: format!("step {it} of 30") }));
        let scene = lay_out(&Chart { shown: (0, 30 * SECOND), marks: marks.clone(), ..Chart::default() }, Size::Slide);
        for mark in marks {
            let named = scene.text_boxes().iter().filter(|(text, _)| *text == mark.label).count();
            assert_eq!(named, 1, "{}", mark.label);
        }
    }
}
