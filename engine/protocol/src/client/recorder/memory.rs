//! What a recorder of the older generation remembers of the events of each object. Kubernetes: EventCorrelator.
//!
//! A kubelet remembers every pod that it has run, so each entry must be small: equal texts of events are shared.

use std::sync::Arc;

use kernel::sharing::OfThread;
use kernel::{Duration, Instant, Lookup, hash_words};
use objects::{EventObject, Name, Text};

use super::{About, QueuedEvent, event_name, unix};
use crate::rate_limit::TokenBucket;

/// Kubernetes: defaultAggregateMaxEvents and defaultAggregateIntervalInSeconds.
const AGGREGATE_FROM: usize = 10;
const AGGREGATE_WITHIN: Duration = Duration::from_secs(600);
/// Kubernetes: maxLruCacheEntries.
pub(super) const MAX_OBJECTS: usize = 4096;
/// Number of messages remembered per object; aggregation keeps it far lower.
const MAX_SEEN: usize = 128;

thread_local! {
    /// For all recorders, as the nodes' events are alike.
    static WORDS: OfThread<Words, 1_024> = OfThread::default();
}

#[derive(Clone, Debug, Default)]
pub(super) struct Memory {
    objects: Lookup<About, Remembered>,
    /// Candidates for removal, the oldest last, each with the age that it had when they were sorted.
    oldest: Vec<(u64, About)>,
    age: u64,
}

#[derive(Clone, Debug)]
struct Remembered {
    age: u64,
    bucket: TokenBucket,
    /// The recent messages, ordered by reason and message, each with the time of the last event with its reason.
    similar: Vec<(Arc<Words>, Instant)>,
    seen: Vec<Seen>,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash)]
struct Words {
    reason: Text,
    message: Name,
    field_path: Option<Name>,
}

/// An event that exists in the API server.
#[derive(Clone, Debug)]
struct Seen {
    words: Arc<Words>,
    /// Whether this entry counts similar events together, whatever their message.
    is_aggregated: bool,
    count: i32,
    first: Instant,
    /// The time in its name.
    stamp: u64,
}

impl Memory {
    /// The event to send, and whether as a patch; `None` if it is throttled.
    pub(super) fn correlate(&mut self, queued: QueuedEvent, now: Instant) -> Option<(Box<EventObject>, bool)> {
        let QueuedEvent { mut event, mut stamp, reason, .. } = queued;
        let words = Words { reason, message: event.message.clone(), field_path: event.regarding.field_path.clone() };
        let words = WORDS.with(|recent| recent.get_or(&words, &words, || Arc::new(words.clone())));
        let remembered = self.remembered(About::of(&event.regarding, event.kind));
        let is_aggregated = remembered.aggregates(&words, now, stamp);
        if is_aggregated {
            stamp = unix(now);
            event.meta.name = event_name(&event.regarding.name, stamp);
            event.message = format!("(combined from similar events): {}", event.message).into();
            (event.first, event.last) = (Some(now), Some(now));
        }
        let first = event.first.unwrap_or(now);
        let patch = remembered.observe(&mut event, Seen { words, is_aggregated, count: 1, first, stamp });
        remembered.bucket.try_take(now).then_some((event, patch))
    }

    fn remembered(&mut self, about: About) -> &mut Remembered {
        self.age += 1;
        let age = self.age;
        let length = self.objects.len();
        if length >= MAX_OBJECTS && !self.objects.contains_key(&about) {
            self.forget_oldest();
        } else if length == self.objects.capacity() {
            self.objects.reserve_exact(length / 4 + 3);
        }
        let fresh = || Remembered { age, bucket: TokenBucket::event_spam(), similar: Vec::new(), seen: Vec::new() };
        let remembered = self.objects.entry(about).or_insert_with(fresh);
        remembered.age = age;
        remembered
    }

    /// Removes the object whose last event is the oldest.
    fn forget_oldest(&mut self) {
        while self.objects.len() >= MAX_OBJECTS {
            let Some((age, about)) = self.oldest.pop() else {
                self.oldest = self.objects.iter().map(|(about, known)| (known.age, about.clone())).collect();
                self.oldest.sort_unstable_by_key(|(age, _)| std::cmp::Reverse(*age));
                continue;
            };
            if self.objects.get(&about).is_some_and(|known| known.age == age) {
                self.objects.swap_remove(&about);
            }
        }
    }
}

impl Remembered {
    /// Remembers a message; returns whether its reason has too many different ones. Kubernetes: EventAggregate.
    fn aggregates(&mut self, words: &Arc<Words>, now: Instant, rng: u64) -> bool {
        let start = self.similar.partition_point(|(other, _)| other.reason < words.reason);
        let mut count = self.similar[start..].iter().take_while(|(other, _)| other.reason == words.reason).count();
        if count > 0 && now.since(self.similar[start].1) > AGGREGATE_WITHIN {
            self.similar.drain(start..start + count);
            count = 0;
        }
        let of_reason = &mut self.similar[start..start + count];
        of_reason.iter_mut().for_each(|(_, last)| *last = now);
        if let Err(place) = of_reason.binary_search_by(|(other, _)| other.message.cmp(&words.message)) {
            self.similar.insert(start + place, (words.clone(), now));
            count += 1;
        }
        if count < AGGREGATE_FROM {
            return false;
        }
        // Upstream removes an arbitrary one: the first in the iteration order of a Go map.
        self.similar.remove(start + hash_words(&[rng]) as usize % count);
        true
    }

    /// Counts the event; returns whether it exists already. Kubernetes: eventObserve.
    fn observe(&mut self, event: &mut EventObject, new: Seen) -> bool {
        let same = |seen: &&mut Seen| {
            let one = &seen.words;
            let other = &new.words;
            (seen.is_aggregated, &one.reason, &one.field_path) == (new.is_aggregated, &other.reason, &other.field_path)
                && (new.is_aggregated || one.message == other.message)
        };
        if let Some(seen) = self.seen.iter_mut().find(same) {
            seen.count = seen.count.saturating_add(1);
            event.meta.name = event_name(&event.regarding.name, seen.stamp);
            (event.first, event.count) = (Some(seen.first), seen.count);
            return true;
        }
        if self.seen.len() >= MAX_SEEN {
            self.seen.remove(0);
        }
        self.seen.push(new);
        false
    }
}
