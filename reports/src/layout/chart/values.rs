//! The values that the public models of timelines and series share with the chart that draws them.

/// An instant that the script's author has marked.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Mark {
    /// [ns]
    pub at: u64,
    pub label: String,
}

/// A period with a fault.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Band {
    /// Name of the fault.
    pub label: String,
    /// [ns]
    pub start: u64,
    /// [ns]
    pub end: u64,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Unit {
    /// A number of things.
    #[default]
    Count,
    Bytes,
    /// Nanoseconds.
    Duration,
    /// Thousandths per second.
    PerSecond,
    /// A share of what there is.
    Percent,
    /// Thousandths of a quantity that has its unit in the heading.
    Thousandths,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Point {
    /// [ns]
    pub at: u64,
    /// `None` is a gap in the line.
    pub value: Option<u64>,
}

/// The part of a line within a window, up to its edges.
pub(crate) fn cropped(points: &[Point], (start, end): (u64, u64)) -> Vec<Point> {
    let first = points.partition_point(|point| point.at < start);
    let last = points.partition_point(|point| point.at <= end);
    let edge = |place: usize, at: u64| {
        let before = points.get(place.checked_sub(1)?)?;
        let after = points.get(place)?;
        (after.at > at).then(|| between(*before, *after, at))
    };
    let inside = points[first..last].iter().copied();
    edge(first, start).into_iter().chain(inside).chain(edge(last, end)).collect()
}

/// The point of a straight line between two others.
fn between(before: Point, after: Point, at: u64) -> Point {
    let value = |from: u64, to: u64| {
        let change = i128::from(to) - i128::from(from);
        let part = i128::from(at - before.at);
        (i128::from(from) + change * part / i128::from(after.at - before.at)) as u64
    };
    Point { at, value: before.value.zip(after.value).map(|(from, to)| value(from, to)) }
}
