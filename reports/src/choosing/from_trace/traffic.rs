//! The lanes of requests to Services: periods in which requests were lost.

use kernel::Instant;
use protocol::trace::Record;

use super::account::traffic::Streams;
use super::drawing::{Drawing, Window};
use super::losses;
use crate::layout::timeline::{Lane, LaneGroup, SpanKind, TickKind};
use crate::reading::account::{Account, Traffic};

pub(super) struct Users {
    end: u64,
    streams: Streams,
}

impl Users {
    pub fn new(window: Window) -> Self {
        Users { end: window.end.since(window.zero).as_nanos(), streams: Streams::new(window) }
    }

    pub fn take(&mut self, record: &Record) {
        self.streams.take(record);
    }

    pub fn finish(self) -> Vec<Lane> {
        self.streams.finish().iter().map(|traffic| lane(traffic, (0, self.end))).collect()
    }
}

/// Makes the lanes of requests count the account's losses in the time that is shown.
pub(crate) fn count_losses(lanes: &mut [Lane], account: &Account, shown: (u64, u64)) {
    for traffic in &account.traffic {
        let counted = lane(traffic, shown);
        if let Some(lane) = lanes.iter_mut().find(|lane| lane.name == counted.name) {
            lane.spans = counted.spans;
        }
    }
}

fn lane(traffic: &Traffic, shown: (u64, u64)) -> Lane {
    let at = Instant::from_nanos;
    let window = Window { zero: at(0), end: at(shown.1) };
    let mut drawing = Drawing::new(window, format!("traffic {}", traffic.name), LaneGroup::Client);

    if let Some(began) = traffic.began {
        drawing.tick(at(began), TickKind::Other, "begins");
    }
    for period in losses::periods(traffic, shown) {
        let label = period.total().map_or("losing".to_owned(), |count| format!("{count} lost"));
        drawing.span(at(period.start), at(period.end), SpanKind::Outage, &label);
    }
    drawing.finish()
}

#[cfg(test)]
mod tests {
    use super::*;
    use kernel::Duration;
    use kernel::out::RecordId;
    use protocol::client::Agent;
    use protocol::trace::note::{Passing, TrafficStep};
    use protocol::trace::{Note, What};

    #[test]
    fn a_window_of_losses_is_a_span_as_long_as_it_lasted() {
        let at = |seconds| Instant::START + Duration::from_secs(seconds);
        let record = |seconds, step, lost, lasted| {
            let at_pod = "".into();
            let lasted = Duration::from_secs(lasted);
            let passing =
                Passing { flow: "users".into(), step, at: at_pod, why: None, lost: [lost, 0, 0, 0], lasted, via: None };
            let note = Note::new(Agent::Traffic(1), What::Traffic(Box::new(passing)));
            Record::new(RecordId(seconds), at(seconds), RecordId(0), note)
        };
        let mut users = Users::new(Window { zero: at(0), end: at(60) });
        users.take(&record(1, TrafficStep::Begins, 0, 0));
        users.take(&record(10, TrafficStep::Loses, 0, 0));
        users.take(&record(17, TrafficStep::Lost, 7, 4));
        users.take(&record(50, TrafficStep::Loses, 0, 0));
        let lanes = users.finish();
        let spans: Vec<_> = lanes[0].spans.iter().map(|span| (span.start, span.end, span.label.as_str())).collect();
        let s = 1_000_000_000;
        assert_eq!(spans, [(10 * s, 14 * s, "7 lost"), (50 * s, 60 * s, "losing")]);
    }
}
