//! The time axis: maps instants to horizontal positions.
//!
//! A run lasts a minute, but the activity comes in bursts of a tenth of a second. Idle periods are therefore cut out
//! where that helps: the axis is a row of *windows*, each with one scale, separated by *breaks* of a fixed width. Cuts
//! are chosen greedily: the next one is the cut that makes the most neighbouring instants distinguishable, as long as
//! the gain is worth the width of its break. If no single cut is, two are tried together, because isolating a burst
//! between idle periods needs both. All windows share one scale if that shows nearly as much as individual scales,
//! which give crowded windows more space.
//!
//! The mapping is monotone and continuous (a break has a scale too), so bars that cross a break need no special
//! handling.

use kernel::sort::SharedSort;

use crate::theme::TimeAxis;

/// Limit on the cuts of an axis.
const CUTS: usize = 8;
/// Width of a break. [px]
const BREAK: f64 = 46.0;
/// Minimum width of a window. [px]
const WINDOW: f64 = 76.0;
/// Width of a window that contains nothing but the start or the end of the axis. [px]
const EDGE: f64 = 14.0;
/// Distance at which two instants count as half distinguishable. [px]
const DISTINCT: f64 = 8.0;
/// Minimum gain of a cut, in distinguishable pairs of instants …
const CUT_COST: f64 = 0.6;
/// … plus this share of all pairs, because every break makes the chart harder to read.
const CUT_COST_SHARE: f64 = 0.012;
/// A common scale is used if it achieves this share of the result with individual scales.
const UNIFORM_SHARE: f64 = 0.88;
/// Number of gaps considered for a cut, each by length and by contrast.
const CANDIDATES: usize = 24;
/// Number of gaps considered for a pair of cuts.
const PAIR_CANDIDATES: usize = 20;
/// Limit on the instants considered. More could not be distinguished in the chart anyway.
const INSTANTS: usize = 6_000;

/// A monotone mapping from instants to positions.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Axis {
    pieces: Vec<Piece>,
}

/// A part of the axis with one scale.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct Piece {
    /// [ns]
    pub start: u64,
    /// [ns]
    pub end: u64,
    /// Position of the first instant. [px]
    pub left: f64,
    /// Position of the last instant. [px]
    pub right: f64,
    pub kind: PieceKind,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum PieceKind {
    /// A visible period.
    Window,
    /// A tiny period at the start or end of the axis.
    Edge,
    /// A period that is cut out.
    Break,
}

impl Piece {
    fn scale(&self) -> f64 {
        (self.right - self.left) / (self.end - self.start) as f64
    }
}

impl Axis {
    /// The best axis for these instants between the positions `left` and `right`.
    ///
    /// `start` must be before `end`; instants outside are ignored.
    pub fn fit(instants: &[u64], range: (u64, u64), sides: (f64, f64), how: TimeAxis) -> Axis {
        Axis::fit_around(instants, &[], range, sides, how)
    }

    /// The same, without cuts inside the periods `kept`.
    pub fn fit_around(
        instants: &[u64],
        kept: &[(u64, u64)],
        (start, end): (u64, u64),
        (left, right): (f64, f64),
        how: TimeAxis,
    ) -> Axis {
        let mut instants: Vec<u64> = instants.iter().copied().filter(|&at| start < at && at < end).collect();
        instants.extend([start, end]);
        instants.sort_unstable();
        instants.dedup();
        let instants = thinned(instants);
        let fitting = Fitting { instants: &instants, kept, left, right };
        let mut best = fitting.lay_out(&[]).unwrap_or_else(|| fitting.linear());
        if how == TimeAxis::Linear {
            return Axis { pieces: best.pieces };
        }
        let candidates = fitting.candidates();
        let cost = CUT_COST + CUT_COST_SHARE * instants.len() as f64;
        let mut cuts: Vec<usize> = Vec::new();
        while cuts.len() < CUTS {
            let single = fitting.best_of(&cuts, candidates.iter().map(|&cut| vec![cut]));
            let few = &candidates[..candidates.len().min(PAIR_CANDIDATES)];
            let pairs = few.iter().enumerate().flat_map(|(index, &a)| few[..index].iter().map(move |&b| vec![a, b]));
            let enough = |found: &(LaidOut, Vec<usize>)| {
                let added = (found.1.len() - cuts.len()) as f64;
                found.0.worth >= best.worth + cost * added
            };
            let found = single.filter(enough).or_else(|| fitting.best_of(&cuts, pairs).filter(enough));
            let Some((layout, with)) = found else { break };
            (best, cuts) = (layout, with);
        }
        Axis { pieces: best.pieces }
    }

    /// The position of an instant; instants outside of the axis are moved to its ends. [px]
    pub fn x(&self, instant: u64) -> f64 {
        let index = self.pieces.partition_point(|piece| piece.end < instant);
        let Some(piece) = self.pieces.get(index).or(self.pieces.last()) else { return 0.0 };
        let within = instant.clamp(piece.start, piece.end) - piece.start;
        piece.left + within as f64 * piece.scale()
    }

    /// From left to right.
    pub fn pieces(&self) -> &[Piece] {
        &self.pieces
    }

    /// From left to right.
    pub fn breaks(&self) -> impl Iterator<Item = &Piece> {
        self.pieces.iter().filter(|piece| piece.kind == PieceKind::Break)
    }

    /// Whether all windows share one scale.
    pub fn is_uniform(&self) -> bool {
        let mut windows = self.pieces.iter().filter(|piece| piece.kind == PieceKind::Window);
        let Some(first) = windows.next() else { return true };
        windows.all(|piece| (piece.scale() / first.scale() - 1.0).abs() < 0.02)
    }
}

/// Reduces the instants to every n-th one and both ends of the longest gaps.
fn thinned(instants: Vec<u64>) -> Vec<u64> {
    if instants.len() <= INSTANTS {
        return instants;
    }
    let mut gaps: Vec<usize> = (0..instants.len() - 1).collect();
    gaps.shared_sort_by_key(|&index| (std::cmp::Reverse(instants[index + 1] - instants[index]), index));
    let ends = gaps.iter().take(INSTANTS / 8).flat_map(|&index| [index, index + 1]);
    let step = instants.len().div_ceil(INSTANTS);
    let mut kept: Vec<usize> = ends.chain((0..instants.len()).step_by(step)).chain([0, instants.len() - 1]).collect();
    kept.sort_unstable();
    kept.dedup();
    kept.into_iter().map(|index| instants[index]).collect()
}

/// The layout for a set of cuts.
struct LaidOut {
    pieces: Vec<Piece>,
    /// Sum over neighbouring instants of how distinguishable they are, from 0 to 1 each.
    worth: f64,
}

/// A window without its position.
struct Window {
    start: u64,
    end: u64,
    /// Number of instants in it.
    count: usize,
    edge: bool,
}

struct Fitting<'a> {
    instants: &'a [u64],
    /// Periods without cuts, in order of time and apart.
    kept: &'a [(u64, u64)],
    left: f64,
    right: f64,
}

impl Fitting<'_> {
    fn gap(&self, index: usize) -> u64 {
        self.instants[index + 1] - self.instants[index]
    }

    /// Whether most of a gap lies outside of the kept periods.
    fn may_be_cut(&self, index: usize) -> bool {
        let (start, end) = (self.instants[index], self.instants[index + 1]);
        let first = self.kept.partition_point(|kept| kept.1 <= start);
        let inside = self.kept[first..].iter().take_while(|kept| kept.0 < end);
        inside.map(|kept| kept.1.min(end) - kept.0.max(start)).sum::<u64>() < (end - start) / 2
    }

    /// Promising gaps, best first: the longest ones, and those much longer than the gaps on one side, where a burst
    /// ends.
    fn candidates(&self) -> Vec<usize> {
        let gaps: Vec<u64> = (0..self.instants.len() - 1).map(|index| self.gap(index)).collect();
        let mean = |range: &[u64]| match range.len() {
            0 => u64::MAX,
            count => range.iter().sum::<u64>() / count as u64,
        };
        let contrast = |index: usize| {
            let before = mean(&gaps[index.saturating_sub(6)..index]);
            let after = mean(&gaps[(index + 1).min(gaps.len())..(index + 7).min(gaps.len())]);
            gaps[index] as f64 / (before.min(after).max(1)) as f64
        };
        let mut by_length: Vec<usize> = (0..gaps.len()).collect();
        by_length.shared_sort_by_key(|&index| (std::cmp::Reverse(gaps[index]), index));
        let contrasts: Vec<f64> = (0..gaps.len()).map(contrast).collect();
        let mut by_contrast: Vec<usize> = (0..gaps.len()).collect();
        by_contrast.shared_sort_by(|&a, &b| contrasts[b].total_cmp(&contrasts[a]).then(a.cmp(&b)));
        let mut chosen: Vec<usize> = Vec::new();
        by_length.retain(|gap| self.may_be_cut(*gap));
        by_contrast.retain(|gap| self.may_be_cut(*gap));
        for (long, sharp) in by_length.into_iter().zip(by_contrast).take(CANDIDATES) {
            for cut in [long, sharp] {
                if !chosen.contains(&cut) {
                    chosen.push(cut);
                }
            }
        }
        chosen
    }

    /// The best layout with one of the sets of additional cuts, and all cuts of it.
    fn best_of(&self, cuts: &[usize], tries: impl Iterator<Item = Vec<usize>>) -> Option<(LaidOut, Vec<usize>)> {
        let fresh = tries.filter(|added| added.iter().all(|cut| !cuts.contains(cut)));
        let laid_out = fresh.filter_map(|mut with| {
            with.extend_from_slice(cuts);
            with.sort_unstable();
            self.lay_out(&with).map(|layout| (layout, with))
        });
        laid_out.max_by(|(a, _), (b, _)| a.worth.total_cmp(&b.worth))
    }

    fn linear(&self) -> LaidOut {
        let (start, end) = (self.instants[0], self.instants[self.instants.len() - 1]);
        let pieces = vec![Piece { start, end, left: self.left, right: self.right, kind: PieceKind::Window }];
        LaidOut { worth: self.worth(&pieces), pieces }
    }

    /// The better of a common scale and individual ones; `None` if the cuts are not possible.
    fn lay_out(&self, cuts: &[usize]) -> Option<LaidOut> {
        let windows = self.windows(cuts);
        let own = self.place(&windows, &self.own_widths(&windows)?);
        let uniform = self.uniform_widths(&windows).and_then(|widths| self.place(&windows, &widths));
        match (own, uniform) {
            (Some(own), Some(uniform)) if uniform.worth < UNIFORM_SHARE * own.worth => Some(own),
            (own, uniform) => uniform.or(own),
        }
    }

    fn windows(&self, cuts: &[usize]) -> Vec<Window> {
        let last = self.instants.len() - 1;
        let starts = std::iter::once(0).chain(cuts.iter().map(|cut| cut + 1));
        let ends = cuts.iter().copied().chain(std::iter::once(last));
        let range = self.instants[last] - self.instants[0];
        let window = |(first, final_): (usize, usize)| {
            let (start, end) = (self.instants[first], self.instants[final_]);
            let edge = first == final_ && (first == 0 || final_ == last);
            // A margin around a burst, so that its first and last event keep a distance to the break.
            let air = ((end - start) / 14).max(range / 4000);
            let pad = |gap: u64| if edge { (gap / 100).max(1) } else { air.min(gap / 5) };
            Window {
                start: if first == 0 { start } else { start - pad(self.gap(first - 1)) },
                end: if final_ == last { end } else { end + pad(self.gap(final_)) },
                count: final_ - first + 1,
                edge,
            }
        };
        starts.zip(ends).map(window).collect()
    }

    /// The total width of the windows; `None` if they would be too narrow.
    fn room(&self, windows: &[Window]) -> Option<f64> {
        let edges = windows.iter().filter(|window| window.edge).count() as f64;
        let room = self.right - self.left - EDGE * edges - BREAK * (windows.len() - 1) as f64;
        let inner = windows.len() as f64 - edges;
        (inner >= 1.0 && room >= inner * WINDOW && windows.iter().all(|window| window.end > window.start))
            .then_some(room)
    }

    /// Widths proportional to the square root of the number of instants, so that a very crowded window does not take
    /// all the space.
    fn own_widths(&self, windows: &[Window]) -> Option<Vec<f64>> {
        let room = self.room(windows)?;
        let need = |window: &Window| if window.edge { 0.0 } else { (window.count as f64).sqrt() };
        let sum: f64 = windows.iter().map(need).sum();
        let inner = windows.iter().filter(|window| !window.edge).count() as f64;
        let free = room - inner * WINDOW;
        let width = |window: &Window| if window.edge { EDGE } else { WINDOW + free * need(window) / sum };
        Some(windows.iter().map(width).collect())
    }

    fn uniform_widths(&self, windows: &[Window]) -> Option<Vec<f64>> {
        let room = self.room(windows)?;
        let duration = |window: &Window| if window.edge { 0.0 } else { (window.end - window.start) as f64 };
        let sum: f64 = windows.iter().map(duration).sum();
        let width = |window: &Window| if window.edge { EDGE } else { room * duration(window) / sum };
        let widths: Vec<f64> = windows.iter().map(width).collect();
        let wide = windows.iter().zip(&widths).all(|(window, &width)| window.edge || width >= WINDOW);
        wide.then_some(widths)
    }

    fn place(&self, windows: &[Window], widths: &[f64]) -> Option<LaidOut> {
        let mut pieces: Vec<Piece> = Vec::with_capacity(windows.len() * 2);
        let mut x = self.left;
        for (window, width) in windows.iter().zip(widths) {
            if let Some(before) = pieces.last().copied() {
                pieces.push(Piece {
                    start: before.end,
                    end: window.start,
                    left: x,
                    right: x + BREAK,
                    kind: PieceKind::Break,
                });
                x += BREAK;
            }
            let kind = if window.edge { PieceKind::Edge } else { PieceKind::Window };
            pieces.push(Piece { start: window.start, end: window.end, left: x, right: x + width, kind });
            x += width;
        }
        if let Some(last) = pieces.last_mut() {
            last.right = self.right;
        }
        self.breaks_save_room(&pieces).then(|| LaidOut { worth: self.worth(&pieces), pieces })
    }

    /// Whether every break is clearly narrower than the period it replaces would be on the scale of its neighbours.
    fn breaks_save_room(&self, pieces: &[Piece]) -> bool {
        pieces.windows(3).all(|three| {
            let [before, cut, after] = three else { return true };
            if cut.kind != PieceKind::Break {
                return true;
            }
            let scale = |piece: &Piece| if piece.kind == PieceKind::Window { piece.scale() } else { 0.0 };
            let needed = (cut.end - cut.start) as f64 * scale(before).max(scale(after));
            cut.end > cut.start && needed > 1.3 * BREAK
        })
    }

    fn worth(&self, pieces: &[Piece]) -> f64 {
        let mut pieces = pieces.iter();
        let mut piece = pieces.next();
        let mut worth = 0.0;
        for pair in self.instants.windows(2) {
            while let Some(at) = piece
                && at.end <= pair[0]
            {
                piece = pieces.next();
            }
            let Some(at) = piece else { break };
            worth += match pair[1] <= at.end {
                true => {
                    let distance = (pair[1] - pair[0]) as f64 * at.scale();
                    distance / (distance + DISTINCT)
                }
                false => 1.0,
            };
        }
        worth
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::duration::{MILLISECOND, SECOND};

    fn burst(at: u64, count: u64, step: u64) -> impl Iterator<Item = u64> {
        (0..count).map(move |index| at + index * step)
    }

    fn fit(instants: &[u64], end: u64) -> Axis {
        Axis::fit(instants, (0, end), (200.0, 1500.0), TimeAxis::Broken)
    }

    #[test]
    fn bursts_far_apart_are_spread_and_idle_time_is_cut() {
        let mut instants: Vec<u64> = burst(SECOND, 20, 5 * MILLISECOND).collect();
        instants.extend(burst(40 * SECOND, 20, 5 * MILLISECOND));
        let axis = fit(&instants, 60 * SECOND);
        assert!(axis.breaks().count() >= 2, "{axis:?}");
        assert!(axis.x(SECOND + 5 * MILLISECOND) - axis.x(SECOND) > 15.0, "{axis:?}");
        assert!(axis.is_uniform(), "{axis:?}");
    }

    #[test]
    fn evenly_spread_instants_keep_a_plain_axis() {
        let instants: Vec<u64> = burst(0, 60, SECOND).collect();
        assert_eq!(fit(&instants, 60 * SECOND).breaks().count(), 0);
        assert_eq!(fit(&[], SECOND).pieces().len(), 1);
    }

    #[test]
    fn a_burst_before_a_slow_rollout_gets_a_scale_of_its_own() {
        let mut instants: Vec<u64> = burst(SECOND, 60, MILLISECOND).collect();
        instants.extend(burst(2 * SECOND, 30, 400 * MILLISECOND));
        let axis = fit(&instants, 15 * SECOND);
        assert!(!axis.is_uniform(), "{axis:?}");
        assert!(axis.x(SECOND + MILLISECOND) - axis.x(SECOND) > 4.0, "{axis:?}");
    }

    #[test]
    fn the_map_is_monotone_and_covers_the_width() {
        let mut instants: Vec<u64> = burst(SECOND, 40, 3 * MILLISECOND).collect();
        instants.extend([20 * SECOND, 35 * SECOND, 35 * SECOND + 7]);
        let axis = fit(&instants, 60 * SECOND);
        assert_eq!((axis.x(0), axis.x(60 * SECOND)), (200.0, 1500.0));
        let places: Vec<f64> = (0..60_000).map(|at| axis.x(at * MILLISECOND)).collect();
        assert!(places.windows(2).all(|pair| pair[0] <= pair[1]));
    }

    #[test]
    fn a_linear_axis_has_no_breaks() {
        let instants: Vec<u64> = burst(SECOND, 20, MILLISECOND).collect();
        let axis = Axis::fit(&instants, (0, 60 * SECOND), (0.0, 1000.0), TimeAxis::Linear);
        assert_eq!(axis.pieces().len(), 1);
        assert_eq!(axis.x(30 * SECOND), 500.0);
    }
}
