//! Jobs from a CSV file, the measures over time, and the scheduler alone.

mod policies;
mod short_cuts;
mod submission;
mod tables;

use std::fmt::Write;

use serde_json::Value;
use wavetank_engine::kernel::Seed;

use crate::beneath::play;
use crate::folder::Folder;

const WHOLE: &str = r#"trace: "fingerprint", outcomes_only: true"#;
const ALONE: &str = r#"only: "scheduler""#;

/// What `account()` measures after all jobs of a file have ended in a cluster with these keys.
fn replay(name: &str, keys: &str, file: &str) -> Value {
    let folder = Folder::new(&format!("jobs-{name}"));
    folder.write("jobs.csv", file);
    let script = format!(
        r#"cluster(#{{ {keys} }});
        submit_jobs("jobs.csv").wait("100h");
        let all = account();
        print("measured " + #{{ allocated: all.allocated, free: all.free_while_waiting, jobs: all.jobs }}.to_json());"#
    );
    folder.write("it.rhai", &script);
    let output = folder.run("run it.rhai --format transcript --until 200h").ends(0).stdout;
    let (_, measured) = output.split_once("measured ").unwrap();
    serde_json::from_str(measured.lines().next().unwrap()).unwrap()
}

fn read_number(measured: &Value, path: &str) -> f64 {
    let value = path.split(' ').fold(measured, |value, key| &value[key]);
    value.as_f64().unwrap_or_else(|| panic!("no {path} in {measured:#}"))
}

#[track_caller]
fn assert_near(measured: &Value, path: &str, expected: f64, tolerance: f64) {
    let found = read_number(measured, path);
    assert!((found - expected).abs() <= tolerance, "{path} is {found}, not {expected}, in {measured:#}");
}

/// The second job fits only when the first has ended, and the third only when the second has.
#[test]
fn the_measures_are_those_of_a_calculation_by_hand() {
    let file = "arrival,duration,pods,cpu,example.com/fpga,group\n0,1h,1,6,1,a\n30m,1h,1,4,0,b\n90m,30m,2,3,2,b\n";
    for (name, keys) in [("whole", WHOLE), ("alone", ALONE)] {
        let nodes = r#"nodes: [#{ cpu: "8", resources: #{ "example.com/fpga": 4 } }]"#;
        let measured = replay(&format!("by-hand-{name}"), &format!("{nodes}, {keys}"), file);
        // The third job's first pod starts at once, and its second when the first or the second job ends.
        assert_near(&measured, "jobs last_end", 9_000.0, 30.0);
        assert_near(&measured, "allocated cpu", 100.0 * 13.0 / 20.0, 0.5);
        assert_near(&measured, "allocated example.com/fpga", 100.0 * 3.0 / 10.0, 0.5);
        assert_near(&measured, "free cpu", 100.0 * 1.5 / 20.0, 0.5);
        assert_near(&measured, "free example.com/fpga", 100.0 * 1.0 / 10.0, 0.5);
        assert_near(&measured, "jobs pods_stopped_early", 0.0, 0.0);
        assert_near(&measured, "jobs wait_by_group a mean", 0.0, 2.0);
        assert_near(&measured, "jobs wait_by_group b mean", 1_800.0, 20.0);
    }
}

#[test]
fn shares_of_cards_and_preemption_count_in_both_simulations() {
    // Two halves fill the card. The urgent job takes the CPUs of the first, which then begins again.
    let file = "arrival,duration,cpu,device_memory,priority\n0,1h,3,8Gi,0\n0,1h,0,8Gi,5\n30m,30m,4,,9\n";
    for (name, keys) in [("whole", WHOLE), ("alone", ALONE)] {
        let nodes = r#"nodes: [#{ cpu: "4", devices: #{ model: "t4", memory: "16Gi", sharing: "memory" } }]"#;
        let measured = replay(&format!("cards-{name}"), &format!("{nodes}, {keys}"), file);
        assert_near(&measured, "jobs last_end", 7_200.0, 30.0);
        assert_near(&measured, "allocated gpu.nvidia.com", 100.0 * 1.25 / 2.0, 0.5);
        assert_near(&measured, "free gpu.nvidia.com", 100.0 * 0.25 / 2.0, 0.5);
        assert_near(&measured, "jobs failed", 0.0, 0.0);
        assert_near(&measured, "jobs pods_stopped_early", 1.0, 0.0);
    }
}

fn make_random_file(seed: u64) -> String {
    let mut random = Seed(seed).rng(0, 0, 0, 0);
    let mut file = "arrival,duration,pods,cpu,nvidia.com/gpu,priority\n".to_owned();
    let mut arrival = 0;
    for _ in 0..40 {
        arrival += 60 + random.below(400);
        let duration = 1_200 + random.below(2_400);
        let pods = 1 + random.below(3);
        writeln!(file, "{arrival},{duration},{pods},2,{},{}", random.below(2), random.below(8) / 7).unwrap();
    }
    file
}

/// The whole simulation starts each pod a few seconds later, so the two may take different paths.
#[test]
fn both_simulations_measure_alike() {
    for seed in 1..=6 {
        let gpus = [r#"resources: #{ "nvidia.com/gpu": 3 }"#, r#"devices: #{ model: "t4", count: 3 }"#][seed % 2];
        let nodes = format!(r#"nodes: [1, 2, 3].map(|n| #{{ cpu: "12", {gpus} }})"#);
        let file = make_random_file(seed as u64);
        let whole = replay(&format!("alike-{seed}-whole"), &format!("{nodes}, {WHOLE}"), &file);
        let alone = replay(&format!("alike-{seed}-alone"), &format!("{nodes}, {ALONE}"), &file);

        let gpu = ["nvidia.com/gpu", "gpu.nvidia.com"][seed % 2];
        assert!(read_number(&whole, "jobs wait mean") > 60.0, "seed {seed} has no queue");
        for path in ["allocated cpu", &format!("allocated {gpu}"), "jobs last_end"] {
            assert_near(&alone, path, read_number(&whole, path), 0.05 * read_number(&whole, path));
        }
        let wait = read_number(&whole, "jobs wait mean");
        assert_near(&alone, "jobs wait mean", wait, 0.2 * wait);
        for path in ["jobs created", "jobs not_started", "jobs unfinished", "jobs failed"] {
            assert_near(&alone, path, read_number(&whole, path), 0.0);
        }
    }
}

#[test]
fn a_comparison_shows_the_whole_run() {
    let folder = Folder::new("jobs-comparison");
    folder.write("jobs.csv", "arrival,duration,cpu,group,gpus\n0,10m,3,<a>,1\n1m,10m,3,b,1\n2m,5m,6,b,1\n");
    let script = r#"cluster(#{ only: "scheduler", nodes: 1, cpu: setting("cpu", "4"), prices: #{ "default": 6 } });
        submit_jobs("jobs.csv").wait("30m");"#;
    folder.write("it.rhai", script);
    folder.run("sweep it.rhai --compare --set cpu=4,8 --out out").ends(0).says("`gpus` of jobs.csv is not read");
    // With 4 CPUs a job never starts, so its wait is not known.
    let sweep = folder.run("sweep it.rhai --set cpu=4,8 --seeds 1..2 --out plain").ends(0).stdout;
    assert!(sweep.contains("jobs_not_started") && !sweep.contains("job_wait"), "{sweep}");
    let figure = folder.read("out/comparison.svg");
    assert!(figure.contains("jobs that wait") && figure.contains("CPU allocated"));
    assert!(figure.contains("group b: started within this time"));
    insta::assert_snapshot!([folder.read("out/comparison.txt"), folder.read("out/comparison.csv")].concat());
}

#[test]
fn errors_name_the_line_and_what_decides() {
    let folder = Folder::new("jobs-errors");
    let mut errors = String::new();
    for file in [
        "",
        "submit,duration\n0,1\n",
        "arrival,duration\n23:50,1\n\n00:10,1\n",
        "arrival,duration,cpu\n0,1,1\n1,1\n",
        "arrival,duration\n0,1:30\n",
        "arrival,duration\n0,\n",
        "arrival,duration,memory\n0,1,16\n",
        "arrival,duration,memory\n0,1,12000m\n",
        "arrival,duration,cpu\n0,1,many\n",
        "arrival,duration,cpu\n0,1,+Inf\n",
        "arrival,duration,pods\n0,1,0\n",
        "arrival,duration,nvidia.com/gpu\n0,1,0.5\n",
        "arrival;duration\n0;1.500\n",
        "arrival,duration\n1/2/2026 10:00,1\n1/3/2026 10:00,1\n",
        "arrival,duration,group\n0,1,\"a\n1,1,b\n",
    ] {
        folder.write("jobs.csv", file);
        let stderr = folder.script(r#"cluster(#{ nodes: 1 }); submit_jobs("jobs.csv");"#).ends(2).stderr;
        let lines = stderr.lines().filter(|line| line.starts_with("error") || line.contains("help:"));
        writeln!(errors, "{file:?}\n{}\n", Vec::from_iter(lines).join("\n")).unwrap();
    }
    insta::assert_snapshot!(errors);
}

#[test]
fn the_scheduler_alone_refuses_what_needs_the_cluster() {
    let folder = Folder::new("jobs-refusals");
    folder.write("jobs.csv", "arrival,duration\n0,1\n");
    for (keys, statement, what) in [
        ("", r#"kubectl("get pods");"#, "`kubectl` needs the whole cluster"),
        ("", r#"crash("node/worker-1");"#, "`crash` needs the whole cluster"),
        ("", r#"account("0s");"#, "the account has only measures of the whole run"),
        ("", "pods();", "`pods` needs the whole cluster"),
        ("", r#"submit_jobs(#{ file: "jobs.csv", suspend: true });"#, "`suspend` needs a controller"),
        ("autoscaler: true", "", "`autoscaler` needs the whole cluster"),
    ] {
        folder.script(&format!("cluster(#{{ {ALONE}, {keys} }}); {statement}")).ends(2).prints_error(what);
    }
    folder.write("it.rhai", &format!(r#"cluster(#{{ {ALONE} }}); expect(submit_jobs("jobs.csv").wait(), "all end");"#));
    folder.run("explore it.rhai").ends(2).prints_error("`explore` needs the whole cluster");
}

#[test]
fn jobs_outlast_an_outage_and_one_that_never_fits_is_reported() {
    let folder = Folder::new("jobs-outage");
    folder.write("jobs.csv", "arrival,duration,cpu,remark\n0,10,1,\n# later\n20,10,1,\n30,10,100,too large\n");
    let script = r#"cluster(#{ nodes: 1 });
        during("10s", "70s", || crash("kube-apiserver"));
        submit_jobs("jobs.csv").wait();
        let jobs = account().jobs;
        expect_eq([jobs.created, jobs.not_started, jobs.unfinished, jobs.last_end], [3, 1, 1, ()], "one job is left");
        expect(jobs.wait.p50 > 50, "the outage counts as a wait");"#;
    let outcome = folder.script(script).ends(1).says("3 jobs within 30s; 1 line with `#` skipped");
    outcome.says("… 1 job has not ended").prints_error("no job has had a node for 15m");
}

#[test]
fn a_preemption_is_counted_once() {
    let folder = Folder::new("jobs-preemption");
    folder.write("jobs.csv", "arrival,duration,cpu,priority\n0,200,4,0\n100,10,4,5\n");
    folder.write("it.rhai", r#"cluster(#{ nodes: [#{ cpu: "4" }] }); submit_jobs("jobs.csv").wait();"#);
    folder.run("run it.rhai").ends(0).says("1 evicted pod");
}

#[test]
fn a_plugin_reads_the_free_devices() {
    insta::assert_snapshot!(play("free-devices", include_str!("free_devices.rhai")));
}

#[test]
fn node_hours_follow_the_autoscaler_and_its_prices() {
    let folder = Folder::new("jobs-prices");
    folder.write("jobs.csv", "arrival,duration,cpu\n0,30m,8\n");
    let script = r#"
        let large = #{ cpu: "16", labels: #{ "node.kubernetes.io/instance-type": "large" } };
        let prices = #{ large: 10 };
        if setting("all", true) { prices["default"] = 1; }
        let groups = [#{ name: "small", min: 1, max: 1 }, #{ name: "large", min: 0, max: 1, node: large }];
        cluster(#{ nodes: 1, prices: prices, autoscaler: #{ groups: groups } });
        submit_jobs("jobs.csv");
        run_for("1h");
        let all = account();
        let added = all.node_hours - 1.0;
        expect(added > 0.5 && added < 0.9, "the large node exists while it is needed");
        if setting("all", true) {
            expect((all.cost - 1.0 - 10.0 * added).abs() < 0.01, "each node has its price");
        } else {
            expect_eq(all.cost, (), "a part of the cost is no cost");
        }"#;
    folder.write("it.rhai", script);
    folder.run("run it.rhai --format transcript").ends(0);
    folder.run("run it.rhai --format transcript --set all=false").ends(0);
}
