//! The scheduler's short cuts for a long queue change no binding, and no time.

use std::fmt::Write;

use inputs::files::UserFiles;
use serde_json::{Value, json};
use simulation::session::batch::JobFiles;
use simulation::session::{Overrides, Session};
use simulation::spec;
use wavetank_engine::kernel::Seed;

const HOUR: u64 = 3_600_000_000_000;

/// Jobs that arrive much faster than three nodes can serve them. They ask for cards, shares or an extended resource.
fn make_table(seed: u64, jobs: u64) -> String {
    let mut random = Seed(seed).rng(0, 0, 0, 0);
    let mut table = "arrival,duration,pods,cpu,priority,devices,device_memory,nvidia.com/gpu\n".to_owned();
    let mut arrival = 0;
    for _ in 0..jobs {
        arrival += random.below(20);
        let duration = 60 + random.below(600);
        let pods = 1 + random.below(4) / 3;
        let cpu = 1 << random.below(3);
        let priority = random.below(12) / 11;
        let gpus = [",,", "1,,", "2,,", "1,8Gi,", ",,1"][random.below(5) as usize];
        writeln!(table, "{arrival},{duration},{pods},{cpu},{priority},{gpus}").unwrap();
    }
    table
}

/// The fingerprint, which has the time and the node of every binding, and the number of events.
fn replay(keys: &Value, table: &str, every_search: bool) -> (u64, u64) {
    let node = json!({"cpu": "8", "devices": {"model": "l4", "count": 2, "sharing": "memory"}});
    let mut description = keys.clone();
    description["nodes"] = json!([node, node, node]);
    let (mut setup, ..) = spec::cluster(&description, &Overrides::default().context(&UserFiles::real())).unwrap();
    setup.flags.every_search = every_search;

    let mut session = Session::begin(setup, ".".into()).unwrap();
    let jobs = spec::jobs::read_jobs(&json!(table)).unwrap();
    JobFiles::of(&mut session).submit(jobs, None).unwrap();
    session.run_until(HOUR / 10);
    assert!(JobFiles::of(&mut session).read_progress(0).unwrap().open > 20, "there is no queue");
    session.run_until(8 * HOUR);
    assert_eq!(JobFiles::of(&mut session).read_progress(0).unwrap().open, 0);

    let statistics = session.statistics();
    (statistics.fingerprint, statistics.events)
}

#[test]
fn the_scheduler_alone_decides_as_if_it_made_every_search() {
    for seed in 1..=4 {
        let keys = json!({"only": "scheduler"});
        let table = make_table(seed, 100);
        assert_eq!(replay(&keys, &table, false), replay(&keys, &table, true), "seed {seed}");
    }
}

#[test]
fn the_whole_simulation_decides_as_if_it_made_every_search() {
    let keys = json!({"trace": "fingerprint", "outcomes_only": true});
    let table = make_table(5, 50);
    assert_eq!(replay(&keys, &table, false), replay(&keys, &table, true));
}
