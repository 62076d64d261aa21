//! Chooses the rows of a chart. Every row that could be drawn has a priority, and the highest get the room.
//!
//! * `lanes` – commands, components and objects; `pods` – pods, one by one or counted; `plots` – quantities.

mod lanes;
mod plots;
mod pods;

use std::cmp::Reverse;

use kernel::sort::SharedSort;

use super::facts::Facts;
use super::findings::{self, Finding, Topic};
use super::frame::{self, Frame};
use super::model::{Body, Chart, Group, Row};
use super::{Period, within, words};
use crate::meanings::Tone;
use crate::timeline::Mark;

/// Rows that the finding in the title needs.
const NEEDED: u32 = 90;
/// Rows that say what was done to the cluster.
const CAUSE: u32 = 70;
/// Rows of at least this priority get their room before the pods.
const BEFORE_PODS: u32 = 60;
/// Rows that help, if there is room.
const EXTRA: u32 = 30;

/// A row that could be drawn.
struct Offer {
    row: Row,
    priority: u32,
    /// Its place within its group.
    order: u64,
}

/// What the rows are chosen for.
struct Choice<'a> {
    facts: &'a Facts,
    frame: &'a Frame,
    /// The findings that the heading states.
    stated: Vec<&'a Finding>,
    topic: Option<Topic>,
    /// Events that are closer to each other than this share a label: about three letters. [ns]
    near: u64,
}

impl Choice<'_> {
    /// Whether a finding of the heading is about this topic.
    fn is_about(&self, topic: Topic) -> bool {
        self.stated.iter().any(|finding| finding.topic == topic)
    }

    fn is_measured(&self) -> bool {
        self.topic.is_some_and(Topic::is_measured)
    }
}

/// The place that a chart has.
#[derive(Clone, Copy, Debug)]
pub(super) struct Room {
    pub rows: f64,
    /// About as many letters fit along the time axis.
    pub letters: u64,
    /// Whether only the rows are wanted that the finding is about.
    pub brief: bool,
}

/// The chart without its heading.
pub(super) fn chart(facts: &Facts, found: &[Finding], frame: &Frame, room: Room) -> Chart {
    let length = frame.shown.1 - frame.shown.0;
    let chart = with_length(facts, found, frame, room, length);
    match chart.idle.iter().map(|cut| cut.1 - cut.0).sum() {
        0 => chart,
        cut => with_length(facts, found, frame, room, length.saturating_sub(cut)),
    }
}

/// `length` is the time that is left when idle periods are cut out. [ns]
fn with_length(facts: &Facts, found: &[Finding], frame: &Frame, room: Room, length: u64) -> Chart {
    let Room { rows: room, letters, brief } = room;
    let stated: Vec<&Finding> = found.first().into_iter().chain(findings::second(found)).collect();
    let (topic, near) = (found.first().map(|finding| finding.topic), length / letters * 3);
    let choice = Choice { facts, frame, topic, stated, near };
    let mut offers = lanes::offers(&choice);
    offers.extend(plots::offers(&choice));
    offers.retain(|offer| !brief || offer.priority >= CAUSE);
    offers.shared_sort_by_key(|offer| Reverse(offer.priority));
    let pods = pods::Pods::of(&choice, brief);
    let (mut taken, mut left): (Vec<Offer>, f64) = (Vec::new(), room);
    let mut take = |offers: &mut dyn Iterator<Item = Offer>, left: &mut f64, reserved: f64| {
        for offer in offers {
            let reserved = if offer.priority >= NEEDED { 0.0 } else { reserved };
            if offer.row.height() <= *left - reserved || taken.is_empty() && offer.priority >= NEEDED {
                *left -= offer.row.height();
                taken.push(offer);
            }
        }
    };
    let later = offers.split_off(offers.partition_point(|offer| offer.priority >= BEFORE_PODS));
    take(&mut offers.into_iter(), &mut left, pods.minimum().min(room / 2.0));
    take(&mut pods.offers(left).into_iter(), &mut left, 0.0);
    take(&mut later.into_iter(), &mut left, 0.0);
    taken.shared_sort_by_key(|offer| (offer.row.group, offer.order));
    let rows: Vec<Row> = taken.into_iter().map(|offer| offer.row).collect();
    let measure = found.first().and_then(|finding| finding.measure);
    let measure = measure.filter(|measure| frame.shown.0 <= measure.0 && measure.1 <= frame.shown.1);
    let mut busy = busy(&rows, frame.shown);
    let marks = marks(facts, frame, &busy);
    busy.extend(
        marks.iter().map(|mark| (mark.at, mark.at)).chain(choice.stated.iter().filter_map(|finding| finding.measure)),
    );
    let idle = frame::idle(busy, frame.shown);
    let focus = found.first().map_or(frame.own.0, |finding| finding.period.0);
    Chart {
        focus,
        shown: frame.shown,
        origin: frame.origin,
        is_last: frame.shown.1 >= facts.end,
        idle,
        marks,
        measure,
        rows,
        ..Chart::default()
    }
}

/// The instants at which rows change, and the periods in which something is waited for.
fn busy(rows: &[Row], shown: Period) -> Vec<Period> {
    let mut busy: Vec<Period> = Vec::new();
    for row in rows {
        match &row.body {
            Body::Lane(lane) => {
                busy.extend(lane.moments.iter().map(|moment| moment.period));
                for bar in lane.bars.iter().filter(|bar| !bar.thin || row.group == Group::Objects) {
                    let (start, end) = bar.period;
                    let rests =
                        matches!(bar.tone, Tone::Ready | Tone::Completed) || end >= shown.1 && row.group == Group::Pods;
                    busy.extend(if rests { vec![(start, start), (end, end)] } else { vec![bar.period] });
                }
            }
            Body::Plot(_) if row.group == Group::Quantities => busy.push(shown),
            Body::Plot(plot) => {
                for layer in &plot.layers {
                    let rests = |value: u64| value == 0 || matches!(layer.tone, Tone::Ready | Tone::Completed);
                    busy.extend(
                        layer
                            .steps
                            .windows(2)
                            .map(|pair| (pair[0].0, if rests(pair[0].1) { pair[0].0 } else { pair[1].0 })),
                    );
                    busy.extend(layer.steps.last().map(|last| (last.0, last.0)));
                }
            }
        }
    }
    busy.retain(|period| period.1 > shown.0 && period.0 < shown.1);
    busy
}

/// The marks after which something happens. Of the headings of a page, most have only text or reading commands.
fn marks(facts: &Facts, frame: &Frame, busy: &[Period]) -> Vec<Mark> {
    const FEW: usize = 6;
    let first = if frame.is_section { frame.own.0 + 1 } else { frame.own.0 };
    let all = facts.marks.iter().filter(|mark| within(mark.at, (first, frame.own.1.min(frame.shown.1))));
    let all = all.map(|mark| Mark { at: mark.at, label: words::plain(&mark.label) });
    let mut all: Vec<Mark> = all.filter(|mark| !mark.label.is_empty()).collect();
    // Of headings at one instant, the last is the one above the command.
    all.reverse();
    all.dedup_by_key(|mark| mark.at);
    all.reverse();
    if all.len() <= FEW && !frame.is_section {
        return all;
    }
    let ends: Vec<u64> = all.iter().skip(1).map(|mark| mark.at).chain([frame.own.1]).collect();
    let is_caused = |period: Period| facts.changes(period).next().is_some() || facts.faults(period).next().is_some();
    let has_causes = is_caused(frame.own);
    let mut starts: Vec<u64> = busy.iter().map(|period| period.0).collect();
    starts.sort_unstable();
    let is_busy = |(from, to): Period| starts.partition_point(|at| *at < from) < starts.partition_point(|at| *at < to);
    let matters = |period: Period| if has_causes { is_caused(period) } else { is_busy(period) || starts.is_empty() };
    all.into_iter().zip(ends).filter(|(mark, end)| matters((mark.at, *end))).map(|(mark, _)| mark).collect()
}
