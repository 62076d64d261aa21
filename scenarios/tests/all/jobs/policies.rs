//! Compares each bundled policy with a calculation that shares no code with it.

use std::collections::BTreeMap;
use std::fmt::Write;

use wavetank_engine::kernel::Seed;

use crate::folder::Folder;

/// Those of two nodes. Each pod requests one, so it does not matter where the free ones are.
const GPUS: u64 = 16;
const GROUPS: [&str; 3] = ["a", "b", "c"];

/// Times are in seconds, and so far apart that the scheduler's milliseconds do not change their order.
#[derive(Clone, Copy)]
struct Job {
    arrival: u64,
    duration: u64,
    gpus: u64,
    group: &'static str,
    start: u64,
}

/// Gets the waiting jobs by arrival, the running ones and the time. Returns the place of one job to start.
type Rule = fn(&[Job], &[Job], u64) -> Option<usize>;

fn make_jobs(seed: u64, groups: &[&'static str]) -> Vec<Job> {
    let mut random = Seed(seed).rng(0, 0, 0, 0);
    let mut arrival = 0;
    let mut jobs = Vec::new();
    for _ in 0..80 {
        arrival += 1 + random.below(20_000);
        let group = groups[random.below(groups.len() as u64) as usize];
        jobs.push(Job { arrival, duration: 1_000 + random.below(70_000), gpus: 1 << random.below(4), group, start: 0 });
    }
    jobs
}

fn count_gpus(jobs: &[Job], counts: impl Fn(&Job) -> bool) -> u64 {
    jobs.iter().filter(|job| counts(job)).map(|job| job.gpus).sum()
}

fn fits(job: &Job, running: &[Job]) -> bool {
    job.gpus + count_gpus(running, |_| true) <= GPUS
}

/// The place of each group's oldest job, the oldest first.
fn list_heads(waiting: &[Job]) -> Vec<usize> {
    (0..waiting.len()).filter(|place| waiting[..*place].iter().all(|it| it.group != waiting[*place].group)).collect()
}

fn start_in_order(waiting: &[Job], running: &[Job], _: u64) -> Option<usize> {
    fits(waiting.first()?, running).then_some(0)
}

/// A job may go ahead if the first one could start at the same time with it and without it.
fn backfill(waiting: &[Job], running: &[Job], now: u64) -> Option<usize> {
    let first = waiting.first()?;
    let find_start = |running: &[Job]| {
        let times = running.iter().map(|job| job.start + job.duration).chain([now]);
        times.filter(|at| first.gpus + count_gpus(running, |job| job.start + job.duration > *at) <= GPUS).min()
    };
    let is_harmless = |job: &Job| find_start(&[running, &[Job { start: now, ..*job }]].concat()) == find_start(running);
    start_in_order(waiting, running, now).or(waiting.iter().position(|job| fits(job, running) && is_harmless(job)))
}

fn find_within_quota(waiting: &[Job], running: &[Job]) -> Option<usize> {
    let is_within = |job: &Job| job.group != "c" && job.gpus + count_gpus(running, |it| it.group == job.group) <= 8;
    list_heads(waiting).into_iter().find(|place| is_within(&waiting[*place]))
}

fn keep_quotas(waiting: &[Job], running: &[Job], _: u64) -> Option<usize> {
    find_within_quota(waiting, running)
}

fn borrow(waiting: &[Job], running: &[Job], _: u64) -> Option<usize> {
    match find_within_quota(waiting, running) {
        Some(place) => fits(&waiting[place], running).then_some(place),
        None => list_heads(waiting).into_iter().find(|place| fits(&waiting[*place], running)),
    }
}

/// The group `a` has the weight 2.
fn share_fairly(waiting: &[Job], running: &[Job], _: u64) -> Option<usize> {
    let weigh = |group| count_gpus(running, |job| job.group == group) * if group == "a" { 1 } else { 2 };
    let place = list_heads(waiting).into_iter().min_by_key(|place| weigh(waiting[*place].group))?;
    fits(&waiting[place], running).then_some(place)
}

fn compute_mean_waits(jobs: &[Job], rule: Rule) -> BTreeMap<&'static str, f64> {
    let mut waiting = Vec::new();
    let mut running: Vec<Job> = Vec::new();
    let mut waits: BTreeMap<&str, Vec<u64>> = BTreeMap::new();
    let mut next = Some(0);
    while let Some(now) = next {
        waiting.extend(jobs.iter().filter(|job| job.arrival == now));
        running.retain(|job| job.start + job.duration > now);
        while let Some(place) = rule(&waiting, &running, now) {
            let job = waiting.remove(place);
            waits.entry(job.group).or_default().push(now - job.arrival);
            running.push(Job { start: now, ..job });
        }
        let ends = running.iter().map(|job| job.start + job.duration);
        next = jobs.iter().map(|job| job.arrival).chain(ends).filter(|at| *at > now).min();
    }
    assert!(waiting.is_empty());
    waits.into_iter().map(|(group, all)| (group, all.iter().sum::<u64>() as f64 / all.len() as f64)).collect()
}

#[test]
fn each_policy_gives_the_waits_of_a_separate_calculation() {
    let folder = Folder::new("jobs-policies");
    let cases: [(&str, &str, &[&str], Rule); 5] = [
        ("all-or-nothing", "backfill=0", &GROUPS, start_in_order),
        ("all-or-nothing", "backfill=100", &GROUPS, backfill),
        ("quotas", "borrowing=false", &GROUPS[..2], keep_quotas),
        ("quotas", "borrowing=true", &GROUPS, borrow),
        ("fair-sharing", "weight=2", &GROUPS, share_fairly),
    ];
    for (name, setting, groups, rule) in cases {
        let script = wavetank_scripts::ALL.iter().find(|it| it.name == format!("controllers/{name}")).unwrap();
        folder.write("it.rhai", script.text);
        for seed in 1..=3 {
            let jobs = make_jobs(seed, groups);
            let mut file = "arrival,duration,pods,nvidia.com/gpu,group\n".to_owned();
            for job in &jobs {
                writeln!(file, "{},{},{},1,{}", job.arrival, job.duration, job.gpus, job.group).unwrap();
            }
            folder.write("jobs.csv", &file);
            let settings = format!("--set file=jobs.csv --set nodes=2 --set only_scheduler=true --set {setting}");
            let output = folder.run(&format!("run it.rhai --format transcript --until 2000h {settings}")).ends(0);

            for (group, expected) in compute_mean_waits(&jobs, rule) {
                let (_, rest) = output.stdout.split_once(&format!("group {group} waits ")).unwrap();
                let found: f64 = rest.split(' ').next().unwrap().parse().unwrap();
                assert!(expected > 1_000.0, "{setting}, seed {seed}: {group} hardly waits");
                assert!((found - expected).abs() < 1.0, "{setting}, seed {seed}: {group} {found}, not {expected}");
            }
        }
    }
}
