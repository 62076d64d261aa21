//! In random clusters with random faults, all readers of the account state the same numbers: for any period, at both
//! levels of tracing, and as the cluster itself has them.

use std::collections::BTreeSet;
use std::ops::Range;

use figures::chart_request;
use simulation::measures;
use simulation::session::{Overrides, Session};
use swarm::{Choice, Plan};
use verdict::resilience;
use verdict::{Effect, Verdict};
use wavetank::account::{Account, Count};
use wavetank_engine::kernel::Seed;
use wavetank_engine::objects::Kind;
use wavetank_reports::story::Differences;

const SECOND: u64 = 1_000_000_000;

/// The statements that were compared, so that no check passes for lack of a case.
type Compared = BTreeSet<&'static str>;

#[test]
fn all_readers_agree_in_a_few_seeds() {
    assert!(check_seeds(3).contains("a snapshot of requests"));
}

#[test]
#[ignore = "slow"]
fn all_readers_agree_in_many_seeds() {
    let all = ["a snapshot of requests", "a title with losses", "a title without losses", "a verdict", "resilience"];
    assert_eq!(check_seeds(25), all.into());
}

fn check_seeds(count: usize) -> Compared {
    let plans = (1..).map(|seed| (seed, Plan::draw(seed, 120 * SECOND, &Choice::default())));
    let mut compared = Compared::new();
    for (seed, plan) in plans.filter(|(_, plan)| plan.steps.iter().any(|step| step.kind == "traffic")).take(count) {
        println!("seed {seed}");
        let sessions = ["full", "fingerprint"].map(|level| run(&plan, level));
        let account = sessions[0].account();
        assert!(account == sessions[1].account(), "the level of tracing changes the account");
        assert!(account == serde_json::from_str(&serde_json::to_string(&account).unwrap()).unwrap());

        let mut random = Seed(seed).rng(0, 0, 0, 0);
        let mut instant = |unit: u64| 1 + random.below(account.end.min(240 * SECOND) / unit - 1);
        let periods = [1, SECOND].repeat(6).into_iter().map(|unit| (instant(unit) * unit, instant(unit) * unit));
        let periods: Vec<_> = periods.filter(|(a, b)| a != b).map(|(a, b)| a.min(b)..a.max(b)).collect();

        for session in &sessions {
            check_totals(session, &account);
            check_workloads(session, &account, &mut compared);
            check_titles(session, &account, &periods, &mut compared);
        }
        periods.iter().for_each(|period| check_snapshot(&account, period, &mut compared));
    }
    compared
}

fn run(plan: &Plan, level: &str) -> Session {
    let mut cluster = plan.cluster.clone();
    cluster["trace"] = level.into();
    let mut session = Session::create(&cluster, &Overrides::default()).unwrap();
    session.follow();
    swarm::run::steps_only(session, plan, 60 * SECOND)
}

fn lost_in(account: &Account, period: &Range<u64>) -> Count {
    account.traffic.iter().map(|traffic| traffic.lost_in(period.clone()).unwrap()).sum()
}

/// The clients' own counters, a script's windows, a comparison, `diff` and a sweep.
fn check_totals(session: &Session, account: &Account) {
    let flows = session.flows();
    let lost = flows.iter().filter(|flow| flow.tally.sent > 0).map(|flow| flow.tally.lost()).reduce(|a, b| a + b);
    assert_eq!(measures::of(session).totals.requests_lost, lost);
    for (number, flow) in flows.iter().enumerate() {
        assert_eq!(session.losses(number).iter().flat_map(|window| window.lost).sum::<u64>(), flow.tally.lost());
        assert_eq!(account.traffic[number].served_in(account.whole()).unwrap().exact(), Some(flow.tally.served));
    }

    let diff = Differences::default().with_accounts([account; 2], ["a", "b"]);
    let row = diff.rows.iter().find(|row| row.name == "requests lost");
    assert_eq!(row.map(|row| row.values[0].parse().unwrap()), lost);

    let lines = sweep::lines::of(Some(session), &[], account.end);
    let line = lines.iter().find(|line| line.name == sweep::lines::LOST);
    assert_eq!(line.map(|line| line.changes().last().unwrap().1 as u64), lost);
}

/// The pods in etcd, the resilience report and the verdict.
fn check_workloads(session: &Session, account: &Account, compared: &mut Compared) {
    let objects = session.world().objects(Kind::Pod);
    let ready = objects.iter().filter_map(|object| object.as_pod()).filter(|pod| pod.ready() && !pod.meta.deleting());
    let (sure, unsure): (Vec<_>, Vec<_>) =
        ready.partition(|pod| account.nodes[pod.node.as_deref().unwrap()].has_power.changes().len() == 1);
    let available: i64 = account.workloads.iter().filter_map(|it| it.pods.last()).map(|pods| pods.available).sum();
    assert!((sure.len()..=sure.len() + unsure.len()).contains(&(available as usize)));

    for reported in resilience::report(session).into_iter().flat_map(|report| report.workloads) {
        let workload = account.workload(&reported.workload).unwrap();
        let short = workload.time_below_desired(0..account.end).unwrap_or(0);
        assert!((reported.below_desired - short as f64 / 1e9).abs() < 0.001, "{reported:?}");
        assert_eq!(reported.restarts as usize, workload.restarts_in(account.whole()));
        assert_eq!(reported.available, workload.pods.last().unwrap().available);
        compared.insert("resilience");
    }

    let findings = Verdict::of(session).unwrap().findings;
    for workload in &account.workloads {
        // For a verdict, a workload that is scaled to zero is down as well.
        let is_wanted = workload.pods.changes().iter().all(|(_, pods)| pods.desired > Some(0));
        let has_run = workload.pods.changes().iter().any(|(_, pods)| pods.available > 0);
        let Some(downtime) = workload.downtime(account.end).filter(|_| is_wanted && has_run) else { continue };

        let down = findings.iter().find(|finding| finding.who == workload.subject && finding.effect == Effect::Down);
        let stated = down.map_or(0.0, |down| down.seconds);
        // Behind a Service, the verdict states how long requests got no answer.
        let times = [vec![downtime], list_unanswered_times(session, &workload.subject.name)].concat();
        assert!(times.iter().any(|time| (stated - *time as f64 / 1e9).abs() < 0.001), "{down:?} {times:?}");
        compared.extend(down.map(|_| "a verdict"));
    }
}

/// For each entrance of a Service, how long no target has answered since the first answer.
fn list_unanswered_times(session: &Session, name: &str) -> Vec<u64> {
    const TARGET_WEIGHT: u64 = 1_000;

    let world = session.world();
    let services = world.objects(Kind::Service);
    let Some(service) = services.iter().find(|service| &*service.meta().name == name) else { return Vec::new() };
    let mut times = Vec::new();
    for targets in world.list_entrances(&service.key()) {
        let history = targets.history();
        let mut has_answered = false;
        let mut time = 0;
        for (place, share) in history.iter().enumerate() {
            if share.failures.iter().map(|(_, weight)| weight).sum::<u64>() < share.targets * TARGET_WEIGHT {
                has_answered = true;
            } else if has_answered {
                time += history.get(place + 1).map_or(world.now(), |next| next.since).since(share.since).as_nanos();
            }
        }
        times.push(time);
    }
    times
}

fn check_titles(session: &Session, account: &Account, periods: &[Range<u64>], compared: &mut Compared) {
    let chart_data = chart_request::read_chart_data(session).unwrap();
    let counted = regex::Regex::new(r"traffic/(\S+): (no|[\d,]+) requests? lost").unwrap();
    for period in periods {
        let title = chart_data.finding(Some(period.start), Some(period.end));
        let lost = lost_in(account, period);
        assert!(lost.exact().is_some() || period.start % SECOND != 0, "{period:?}");

        for parts in counted.captures_iter(&title) {
            let stream = account.traffic.iter().find(|stream| stream.name == parts[1]).unwrap();
            let stated = parts[2].replace(',', "").parse().unwrap_or(0);
            assert_eq!(stream.lost_in(period.clone()).unwrap().exact(), Some(stated), "{period:?}: {title}");
            compared.insert(if stated == 0 { "a title without losses" } else { "a title with losses" });
        }
    }
}

/// The period is the second of three steps.
fn check_snapshot(account: &Account, period: &Range<u64>, compared: &mut Compared) {
    let steps = [0, period.start, period.end].map(|at| (at, "step".to_owned()));
    for traffic in &account.traffic {
        let mut alone = account.clone();
        alone.traffic = vec![traffic.clone()];
        let text = artifacts::snapshot::outcome_text(&alone, &steps);
        let step = text.split("# step").nth(2).unwrap();

        let lost = traffic.lost_in(period.clone()).unwrap().at_most;
        let served = traffic.served_in(period.clone()).unwrap().at_most;
        assert!(!step.contains("all requests lost") || served == 0, "{text}");
        assert!(!step.contains("some requests lost") || served > 0, "{text}");

        // Losses count for the step that caused them, which may be an earlier one.
        let has_losses = |text: &str| text.contains("requests lost") || text.contains("after the first moment");
        let lost_from_here = traffic.lost_in(period.start..account.end).unwrap().at_most;
        assert!(!step.contains("no request lost") || has_losses(step) || lost == 0 && served > 0, "{text}");
        assert!(!has_losses(step) || lost_from_here > 0, "{text}");
        assert!(lost == 0 || has_losses(&text), "{text}");
        compared.extend((lost + served > 0).then_some("a snapshot of requests"));
    }
}
