//! The requests of a flow in windows of time, which are the same for its series and for the account.

use addons::traffic::History;
use addons::traffic::versions::ByVersion;
use wavetank_engine::kernel::{Duration, Instant};
use wavetank_engine::traffic::{Bucket, Flow};
use wavetank_reports::account::details::{Requests, Window};

/// Limit on the points of a line.
const MAX_BUCKETS: usize = 240;

/// The requests of a flow that several versions have served.
pub(crate) fn by_version(flow: &Flow, zero: Instant, end: u64) -> Option<Requests> {
    let ByVersion::Several(versions) = &flow.results.by_version else { return None };
    let (width, periods) = windows(flow, zero, end);
    let whole = joined(&flow.history, width, periods.len());
    let parts: Vec<Vec<Bucket>> = versions.iter().map(|(.., own)| joined(own, width, periods.len())).collect();

    let windows = periods.into_iter().enumerate().map(|(place, (from, to))| Window {
        from,
        to,
        lost: whole[place].lost,
        served: parts.iter().map(|part| part[place].served).collect(),
        median_latency: parts.iter().map(|part| part[place].latency.quantile(500).map(Duration::as_nanos)).collect(),
    });
    Some(Requests {
        versions: versions.iter().map(|(_, name, _)| name.to_string()).collect(),
        windows: windows.collect(),
    })
}

/// At most `MAX_BUCKETS` periods of one width. The last includes the rest, which alone may be too short for a rate.
pub fn windows(flow: &Flow, zero: Instant, end: u64) -> (Duration, Vec<(u64, u64)>) {
    let history = &flow.history;
    let buckets = history.buckets().len();
    let width = history.width().times(buckets.div_ceil(MAX_BUCKETS).max(1) as u64);
    let start = history.start().since(zero).as_nanos();
    let end = end.min(start + history.width().times(buckets as u64).as_nanos()).max(start + 1);

    let number = ((end - start) / width.as_nanos()).max(1);
    let edge = |place: u64| if place == number { end } else { start + place * width.as_nanos() };
    (width, (0..number).map(|place| (edge(place), edge(place + 1))).collect())
}

/// The buckets of a history, merged into a `number` of windows. `sent` and `retried` are not summed.
pub fn joined(history: &History, width: Duration, number: usize) -> Vec<Bucket> {
    let each = (width.as_nanos() / history.width().as_nanos()) as usize;
    let mut windows = vec![Bucket::default(); number];
    for (place, bucket) in history.buckets().iter().enumerate() {
        let whole = &mut windows[(place / each).min(number - 1)];
        whole.served += bucket.served;
        whole.lost += bucket.lost;
        whole.latency.merge(&bucket.latency);
        whole.in_flight = whole.in_flight.max(bucket.in_flight);
    }
    windows
}
