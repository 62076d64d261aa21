//! Results of a stream of requests over time.

use kernel::{Duration, Instant, Spread};

/// The results within one interval.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Bucket {
    pub sent: u64,
    /// Successful requests.
    pub served: u64,
    /// Lost requests.
    pub lost: u64,
    /// Number of retries.
    pub retried: u64,
    /// Latency of successful requests.
    pub latency: Spread,
    /// Number of requests without a result at the end.
    pub in_flight: u64,
}

/// Buckets of equal width; the first begins with the stream.
#[derive(Clone, Debug)]
pub struct History {
    start: Instant,
    width: Duration,
    buckets: Vec<Bucket>,
}

/// Initial width of a bucket.
const WIDTH: Duration = Duration::from_secs(1);
/// Maximum number of buckets; beyond it, neighbours are merged.
const MAX_BUCKETS: usize = 1_200;

impl History {
    pub(super) fn new(start: Instant) -> Self {
        History { start, width: WIDTH, buckets: Vec::new() }
    }

    /// Start of the first bucket.
    pub fn start(&self) -> Instant {
        self.start
    }

    pub fn width(&self) -> Duration {
        self.width
    }

    pub fn buckets(&self) -> &[Bucket] {
        &self.buckets
    }

    /// The bucket that contains an instant.
    pub(super) fn at(&mut self, at: Instant) -> &mut Bucket {
        let mut place = self.place(at);
        while place >= MAX_BUCKETS {
            self.join();
            place = self.place(at);
        }
        if place >= self.buckets.len() {
            self.buckets.resize_with(place + 1, Bucket::default);
        }
        &mut self.buckets[place]
    }

    fn place(&self, at: Instant) -> usize {
        (at.since(self.start).as_nanos() / self.width.as_nanos()) as usize
    }

    fn join(&mut self) {
        self.width = self.width.times(2);
        let old = std::mem::take(&mut self.buckets);
        for (place, bucket) in old.into_iter().enumerate() {
            match self.buckets.last_mut().filter(|_| place % 2 == 1) {
                Some(last) => {
                    last.sent += bucket.sent;
                    last.served += bucket.served;
                    last.lost += bucket.lost;
                    last.retried += bucket.retried;
                    last.latency.merge(&bucket.latency);
                    last.in_flight = bucket.in_flight;
                }
                None => self.buckets.push(bucket),
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn buckets_grow_with_time_and_lose_nothing() {
        let mut history = History::new(Instant::START + Duration::from_secs(3));
        for second in 3..5_000 {
            let bucket = history.at(Instant::START + Duration::from_secs(second));
            bucket.sent += 2;
            bucket.latency.observe(Duration::from_millis(second));
        }
        assert!(history.buckets().len() <= MAX_BUCKETS && history.width() == Duration::from_secs(8));
        assert_eq!(history.buckets().iter().map(|bucket| bucket.sent).sum::<u64>(), 2 * 4_997);
        assert_eq!(history.buckets().iter().map(|bucket| bucket.latency.count()).sum::<u64>(), 4_997);
    }
}
