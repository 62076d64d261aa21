//! Builds the chart of time series from a session's samples.
//!
//! Sizes, proposals and leaders are drawn as they were sampled. Quantiles and rates need more observations, so they are
//! computed over longer windows of a round length: at most 120 in a chart, and long enough for most of them to contain
//! a request and an fsync. Members of almost equal size share a line.

mod api_server;
mod autoscalers;
mod traffic;
mod usage;

use std::sync::Arc;

use simulation::duration;
use simulation::session::sampler::{Leadership, MemberSample, Sample};
use simulation::session::{Nanos, Session};
use wavetank_engine::client::Agent;
use wavetank_engine::kernel::{Duration, Spread};
use wavetank_engine::trace::{Note, What};
use wavetank_reports::account::{Fault, FaultKind, Target};
use wavetank_reports::from_trace;
use wavetank_reports::series::{Chart, Hue, Limit, Line, Panel, Period, Point, Unit};

/// The time series of a run; `None` if no time has passed.
pub fn chart(session: &Session, title: &str) -> Option<Chart> {
    let world = session.world();
    let (samples, leaderships) = session.sampler().finished(world);
    let end = session.now();
    if samples.is_empty() || end == 0 {
        return None;
    }
    let setup = world.setup();
    let (marks, bands) = session.marks_and_bands();
    let view = View::new(samples, session.sampler().interval(), world.etcd().len());
    let quota = setup.profile.etcd.quota_bytes;
    let mut panels =
        vec![leader(&leaderships, end), view.database(quota), view.fsyncs(), view.commits(), view.pending()];
    if view.samples.iter().any(|sample| !sample.reads.is_empty() || !sample.writes.is_empty()) {
        panels.extend([view.latency(), view.rates()]);
    }
    if has_lost_api_server(session) {
        panels.push(view.watches());
    }
    panels.extend(api_server::panels(session, &view));
    panels.extend(usage::panels(session, end));
    panels.extend(autoscalers::panel(session, end));
    panels.extend(traffic::panels(&session.flows(), session.zero(), end));
    panels.extend(view.dns_queries(session));
    let subtitle = from_trace::subtitle(setup);
    Some(Chart { title: title.to_owned(), subtitle, start: 0, end, panels, marks, bands })
}

/// Whether an API server has ended, hung or been cut off, so that its clients had to open their watches again.
fn has_lost_api_server(session: &Session) -> bool {
    let is_server = |target: &Target| matches!(target, Target::ApiServer(_));
    let is_lost = |fault: &Fault| {
        let stopped = [FaultKind::Down, FaultKind::Hang].iter().filter_map(|kind| fault.targets.get(kind)).flatten();
        stopped.chain(&fault.cut_off).any(is_server)
    };
    let is_end = |note: &Note| matches!((note.by, &note.what), (Agent::ApiServer(_), What::Ended { .. }));

    session.faults().iter().any(is_lost)
        || session.world().trace().landmarks().iter().any(|record| is_end(&record.note))
}

/// A run with fewer DNS queries a second has no panel for them.
const FEW_QUERIES: u64 = 10;
/// Limit on the windows of a chart.
const WINDOWS: u64 = 120;
/// With at most this many windows, empty ones are accepted.
const FEW: u64 = 24;
/// Possible lengths of a window.
const LENGTHS: [Nanos; 18] = {
    const MS: Nanos = 1_000_000;
    const S: Nanos = 1_000 * MS;
    const MIN: Nanos = 60 * S;
    [
        50 * MS,
        100 * MS,
        500 * MS,
        S,
        2 * S,
        5 * S,
        10 * S,
        20 * S,
        30 * S,
        MIN,
        2 * MIN,
        5 * MIN,
        10 * MIN,
        30 * MIN,
        60 * MIN,
        120 * MIN,
        360 * MIN,
        1_440 * MIN,
    ]
};

/// The samples, and the windows for quantiles.
struct View {
    samples: Vec<Arc<Sample>>,
    interval: Nanos,
    windows: Vec<Window>,
    length: Nanos,
    members: usize,
}

/// Merged samples.
struct Window {
    start: Nanos,
    end: Nanos,
    sample: Sample,
}

impl View {
    fn new(samples: Vec<Arc<Sample>>, interval: Nanos, members: usize) -> View {
        let end = samples.last().map_or(0, |sample| sample.end);
        let mut view = View { samples, interval, windows: Vec::new(), length: interval, members };
        let lengths = LENGTHS.into_iter().filter(|length| length.is_multiple_of(interval));
        for length in lengths.filter(|length| end.div_ceil(*length) <= WINDOWS) {
            view.length = length;
            view.windows = view.joined(length);
            let filled = view.windows.iter().filter(|window| window.is_telling()).count();
            if filled * 10 >= view.windows.len() * 9 || end.div_ceil(length) <= FEW {
                break;
            }
        }
        view
    }

    fn joined(&self, length: Nanos) -> Vec<Window> {
        let mut windows: Vec<Window> = Vec::new();
        let mut start = 0;
        for sample in &self.samples {
            match windows.last_mut().filter(|window| window.start / length == (sample.end - 1) / length) {
                Some(window) => {
                    window.sample.join(sample);
                    window.end = sample.end;
                }
                None => windows.push(Window { start, end: sample.end, sample: (**sample).clone() }),
            }
            start = sample.end;
        }

        // The rate of a short rest would be a spike or a gap.
        if let [.., before, rest] = &mut windows[..]
            && rest.end - rest.start < length / 2
        {
            before.sample.join(&rest.sample);
            before.end = rest.end;
            windows.pop();
        }
        windows
    }

    fn subject(&self, member: usize) -> (String, Hue) {
        match self.members {
            0 | 1 => (String::new(), Hue::Plain),
            _ => (format!("etcd-{member}"), Hue::Member(member as u8)),
        }
    }

    fn database(&self, quota: u64) -> Panel {
        let of = |value: fn(&MemberSample) -> u64| -> Vec<Vec<Point>> {
            (0..self.members).map(|member| self.gauge(member, value)).collect()
        };
        let sizes = of(|member| member.size);
        let in_use = of(|member| member.in_use);
        let mut lines = Vec::new();
        for (statistic, light, values) in [("size", false, sizes), ("in use", true, in_use)] {
            if self.members > 1 && alike(&values) {
                let points =
                    values.into_iter().max_by_key(|points| points.iter().flat_map(|point| point.value).count());
                lines.push(line(("every member", Hue::Plain), statistic, light, points.unwrap_or_default()));
                continue;
            }
            for (member, points) in values.into_iter().enumerate() {
                let (subject, hue) = self.subject(member);
                lines.push(line((&subject, hue), statistic, light, points));
            }
        }
        let maximum = lines.iter().flat_map(Line::values).max().unwrap_or(0);
        let limits = match maximum >= quota / 3 {
            true => vec![Limit { label: "quota".to_owned(), value: quota }],
            false => Vec::new(),
        };
        Panel {
            limits,
            ..panel("etcd_db_size", "etcd: database", "size of the file; light: the part in use", Unit::Bytes, lines)
        }
    }

    fn fsyncs(&self) -> Panel {
        let lines = self.member_quantiles(|member| &member.fsyncs);
        panel("etcd_wal_fsync_duration", "etcd: fsync of the log", &self.quantile_detail(), Unit::Duration, lines)
    }

    fn commits(&self) -> Panel {
        let lines = self.member_quantiles(|member| &member.commits);
        let title = "etcd: commit of the database";
        panel("etcd_backend_commit_duration", title, &self.quantile_detail(), Unit::Duration, lines)
    }

    fn pending(&self) -> Panel {
        let lines = (0..self.members).map(|member| {
            let (subject, hue) = self.subject(member);
            line((&subject, hue), "", false, self.gauge(member, |member| member.pending))
        });
        let detail = format!("maximum within {}", duration::text(self.interval));
        panel("etcd_proposals_pending", "etcd: proposals pending", &detail, Unit::Count, lines.collect())
    }

    fn latency(&self) -> Panel {
        let mut lines = self.quantiles(("reads", Hue::Read), |sample| Some(&sample.reads));
        lines.extend(self.quantiles(("writes", Hue::Write), |sample| Some(&sample.writes)));
        let detail = format!("{}; without watches", self.quantile_detail());
        panel("apiserver_request_duration", "API server: duration of requests", &detail, Unit::Duration, lines)
    }

    fn rates(&self) -> Panel {
        let rate = |subject, hue, count: fn(&Sample) -> u64| {
            let points = self.windows.iter().map(|window| {
                let thousandths = u128::from(count(&window.sample)) * 1_000_000_000_000;
                let value = thousandths / u128::from((window.end - window.start).max(1));
                Point { at: window.middle(), value: u64::try_from(value).ok() }
            });
            line((subject, hue), "", false, points.collect())
        };
        let mut lines = vec![
            rate("reads", Hue::Read, |sample| sample.reads.count()),
            rate("writes", Hue::Write, |sample| sample.writes.count()),
        ];
        if self.samples.iter().any(|sample| sample.errors > 0) {
            lines.push(rate("errors", Hue::Error, |sample| sample.errors));
        }
        let detail = format!("per second, over {}; errors: 429 and 5xx", duration::text(self.length));
        panel("apiserver_requests", "API server: requests", &detail, Unit::PerSecond, lines)
    }

    fn dns_queries(&self, session: &Session) -> Option<Panel> {
        let sum = |end| session.sampler().count_dns_queries(session.world(), end);
        let points = self.windows.iter().map(|window| {
            let thousandths = u128::from(sum(window.end) - sum(window.start)) * 1_000_000_000_000;
            let value = thousandths / u128::from((window.end - window.start).max(1));
            Point { at: window.middle(), value: u64::try_from(value).ok() }
        });
        let rate = line(("", Hue::Plain), "", false, points.collect());
        // A single lookup is a high rate in a short window.
        let is_busy = rate.values().filter(|rate| *rate >= FEW_QUERIES * 1_000).count() > 3;
        let detail = format!("per second, over {}", duration::text(self.length));
        is_busy.then(|| panel("dns_queries", "DNS: queries", &detail, Unit::PerSecond, vec![rate]))
    }

    /// Clients open their watches again when they lose an API server.
    fn watches(&self) -> Panel {
        let windows = self.joined(self.interval.max(LENGTHS[3]));
        let points = windows.iter().map(|window| Point { at: window.end, value: Some(window.sample.watches) });
        let detail = format!("within {}", duration::text(self.interval.max(LENGTHS[3])));
        let lines = vec![line(("", Hue::Plain), "", false, points.collect())];
        panel("apiserver_watches", "API server: watches opened", &detail, Unit::Count, lines)
    }

    fn quantile_detail(&self) -> String {
        format!("dark: median, light: 99th percentile, over {}", duration::text(self.length))
    }

    /// The samples of a member's value, with gaps while its process was not running.
    fn gauge(&self, member: usize, value: fn(&MemberSample) -> u64) -> Vec<Point> {
        let point = |sample: &Arc<Sample>| {
            let value = sample.members.get(member).filter(|member| member.running).map(value);
            Point { at: sample.end, value }
        };
        self.samples.iter().map(point).collect()
    }

    fn member_quantiles(&self, spread: fn(&MemberSample) -> &Spread) -> Vec<Line> {
        let lines = (0..self.members).flat_map(|member| {
            let (subject, hue) = self.subject(member);
            self.quantiles((&subject, hue), |sample| sample.members.get(member).map(spread))
        });
        lines.collect()
    }

    fn quantiles<'a>(
        &'a self,
        (subject, hue): (&str, Hue),
        spread: impl Fn(&'a Sample) -> Option<&'a Spread>,
    ) -> Vec<Line> {
        let quantile = |(parts, statistic, light)| {
            let points = self.windows.iter().map(|window| {
                let value = spread(&window.sample).and_then(|spread| spread.quantile(parts));
                Point { at: window.middle(), value: value.map(Duration::as_nanos) }
            });
            line((subject, hue), statistic, light, points.collect())
        };
        [(500, "p50", false), (990, "p99", true)].into_iter().map(quantile).collect()
    }
}

impl Window {
    fn middle(&self) -> Nanos {
        self.start + (self.end - self.start) / 2
    }

    /// Whether it has enough observations for quantiles.
    fn is_telling(&self) -> bool {
        let fsyncs = self.sample.members.iter().filter(|member| member.running).all(|member| !member.fsyncs.is_empty());
        fsyncs && !self.sample.writes.is_empty()
    }
}

/// The panel with etcd's leader.
fn leader(leaderships: &[Leadership], end: Nanos) -> Panel {
    let ends = leaderships.iter().skip(1).map(|leadership| leadership.from).chain([end]);
    let drawn = leaderships.iter().zip(ends).map(|(leadership, end)| {
        let (label, short, hue) = match leadership.leader {
            Some(member) => {
                (format!("etcd-{member}, term {}", leadership.term), format!("etcd-{member}"), Hue::Member(member))
            }
            None => ("no leader".to_owned(), String::new(), Hue::Error),
        };
        let subject = leadership.leader.map_or_else(String::new, |member| format!("etcd-{member}"));
        Period { start: leadership.from, end, label, short, hue, subject, value: Some(leadership.term) }
    });
    let drawn: Vec<Period> = drawn.collect();
    let detail = match drawn.iter().any(|period| period.hue == Hue::Error) {
        true => "orange: no leader",
        false => "",
    };
    Panel { periods: Some(drawn), ..panel("etcd_leader", "etcd: leader by term", detail, Unit::Count, Vec::new()) }
}

fn panel(name: &str, title: &str, detail: &str, unit: Unit, lines: Vec<Line>) -> Panel {
    let name = name.to_owned();
    let title = title.to_owned();
    let detail = detail.to_owned();
    Panel { name, title, detail, unit, lines, ..Panel::default() }
}

fn line((subject, hue): (&str, Hue), statistic: &str, light: bool, points: Vec<Point>) -> Line {
    Line { subject: subject.to_owned(), statistic: statistic.to_owned(), hue, light, points }
}

/// Whether lines are too close to be distinguished: they differ by less than a fiftieth of the maximum.
fn alike(lines: &[Vec<Point>]) -> bool {
    let maximum = lines.iter().flatten().filter_map(|point| point.value).max().unwrap_or(0);
    let instants = lines.iter().map(Vec::len).max().unwrap_or(0);
    (0..instants).all(|place| {
        let values = lines.iter().filter_map(|line| line.get(place)?.value);
        let minimum = values.clone().min();
        let largest = values.max();
        largest.unwrap_or(0) - minimum.unwrap_or(0) <= maximum / 50
    })
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use simulation::session::Overrides;
    use wavetank_engine::etcd::EtcdEvent;

    const S: Nanos = 1_000_000_000;

    fn session(spec: serde_json::Value) -> Session {
        Session::create(&spec, &Overrides::default()).unwrap_or_else(|error| panic!("{error}"))
    }

    fn find<'a>(chart: &'a Chart, name: &str) -> &'a Panel {
        chart.panels.iter().find(|panel| panel.name == name).unwrap()
    }

    #[test]
    fn a_run_without_time_has_no_chart_and_a_quiet_one_a_whole_one() {
        let mut session = session(json!({"nodes": 1}));
        assert!(chart(&session, "x").is_none());
        session.run_until(30 * S);
        let chart = chart(&session, "quiet").unwrap();
        assert_eq!((chart.end, chart.panels.len()), (30 * S, 7));
        let fsyncs = find(&chart, "etcd_wal_fsync_duration");
        assert!(fsyncs.detail.ends_with("over 1s") || fsyncs.detail.ends_with("over 2s"), "{}", fsyncs.detail);
        let [p50, p99] = fsyncs.lines.as_slice() else { panic!("{} lines", fsyncs.lines.len()) };
        let pairs = p50.values().zip(p99.values());
        assert!(pairs.clone().all(|(p50, p99)| p50 <= p99) && pairs.count() > 10);
        assert!(find(&chart, "etcd_db_size").lines.iter().flat_map(Line::values).all(|size| size > 0));
        assert!(find(&chart, "apiserver_requests").lines.len() == 2, "no errors");
    }

    #[test]
    fn a_member_that_dies_leaves_a_gap_and_a_band_and_another_leads() {
        let mut session = session(json!({"nodes": 1, "etcd": 3}));
        session.run_until(10 * S);
        let first = session.sampler().finished(session.world()).1[0].leader.unwrap();
        session.world_mut().etcd_event(first, EtcdEvent::Killed);
        session.run_until(40 * S);
        let chart = chart(&session, "x").unwrap();
        let [band] = chart.bands.as_slice() else { panic!("{:?}", chart.bands) };
        assert_eq!((band.label.as_str(), band.start, band.end), (&*format!("etcd-{first} down"), 10 * S, 40 * S));
        let periods = find(&chart, "etcd_leader").periods.as_ref().unwrap();
        assert_eq!(periods.iter().map(|period| period.hue == Hue::Error).collect::<Vec<_>>(), [false, true, false]);
        let pending = &find(&chart, "etcd_proposals_pending").lines[usize::from(first)];
        let (before, after): (Vec<&Point>, Vec<&Point>) = pending.points.iter().partition(|point| point.at < 10 * S);
        assert!(before.iter().all(|point| point.value.is_some()));
        assert!(after.iter().all(|point| point.value.is_none() || point.at == 10 * S));
    }

    #[test]
    fn lines_are_alike_only_if_nobody_could_tell_them_apart() {
        let points = |values: [Option<u64>; 2]| values.map(|value| Point { at: 1, value }).to_vec();
        assert!(alike(&[points([Some(1_000), Some(990)]), points([Some(985), None])]));
        assert!(!alike(&[points([Some(1_000), Some(990)]), points([Some(960), None])]));
    }
}
