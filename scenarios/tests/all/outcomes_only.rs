//! A run for outcomes only has few events, and the outcome of an ordinary one.

use serde_json::Value;
use swarm::{Choice, Plan};

use crate::folder::{Folder, Outcome};

const REPLICATED: &str = "etcd: 3, api_servers: 3, controller_managers: 2, schedulers: 2";

/// Runs a script on ten nodes that have been quiet for a while.
#[track_caller]
fn play(folder: &Folder, settings: &str, script: &str, flags: &str) -> Outcome {
    let start = r#"kubectl("create deployment web --image=nginx:1.27 --replicas=10"); run_until("7m");"#;
    folder.write("run.rhai", &format!("cluster(#{{ nodes: 10, {settings} }});\n{start}\n{script}"));
    folder.run(&format!("run run.rhai --out out --format csv {flags}")).ends(0)
}

/// The number of events and the account: of an ordinary run, and with outcomes only.
#[track_caller]
fn both_ways(name: &str, settings: &str, script: &str) -> [(u64, Value); 2] {
    let folder = Folder::new(&format!("outcomes-{name}"));
    [false, true].map(|outcomes_only| {
        let summary = play(&folder, &format!("outcomes_only: {outcomes_only}, {settings}"), script, "--json").json();
        (summary["events"].as_u64().unwrap(), serde_json::from_str(&folder.read("out/account.json")).unwrap())
    })
}

/// Asserts that a part of both accounts changes this often, to the same values, and within half a second: phases drift.
#[track_caller]
fn changes_alike(runs: &[(u64, Value); 2], pointer: &str, changes: usize) {
    let [ordinary, short] =
        runs.each_ref().map(|(_, file)| file["account"].pointer(pointer).unwrap().as_array().unwrap());
    assert_eq!([ordinary.len(), short.len()], [changes + 1; 2], "{ordinary:?}, {short:?}");

    for (one, other) in ordinary.iter().zip(short) {
        assert_eq!(one[1], other[1], "{pointer}");
        assert!(one[0].as_u64().unwrap().abs_diff(other[0].as_u64().unwrap()) < 500_000_000, "{one}, {other}");
    }
}

/// Asserts that both leaders lose their Leases in both runs, which a resting one cannot. Returns the summary of the run
/// for outcomes only.
#[track_caller]
fn leaders_stop(name: &str, script: &str) -> Value {
    let folder = Folder::new(&format!("outcomes-{name}"));
    let [_, summary] = ["outcomes_only: false", "outcomes_only: true"].map(|settings| {
        let summary = play(&folder, settings, script, "--format trace --json").json();
        let trace = folder.read("out/trace.jsonl");
        for leader in ["kube-controller-manager", "kube-scheduler"] {
            let end = format!(r#""by":"{leader}","what":"ended","how":"lease-lost""#);
            assert!(trace.contains(&end), "{leader} goes on with {settings}");
        }
        summary
    });
    summary
}

/// Asserts that a seed of the swarm, with only these kinds of steps, has the same account both ways.
#[track_caller]
fn same_account(seed: u64, kinds: &str) {
    let choice = Choice { only: kinds.split(' ').map(Into::into).collect(), ..Choice::default() };
    assert_eq!(choice.unknown(), None);
    assert_eq!(swarm::run::compare_outcomes(&Plan::draw(seed, swarm::LENGTH, &choice)), Ok(()));
}

#[test]
fn resting_deployments_use_up_the_rate_limit_and_delay_the_deadline_of_another() {
    same_account(364, "failing filler deployment drain priority quota");

    let workloads = "leaking filler deployment priority quota sleeper daemon-set stateful-set storage-class";
    same_account(377, &format!("{workloads} scale image stress undo"));
}

#[test]
fn a_node_monitor_that_hangs_sees_the_last_skipped_heartbeat_afterwards() {
    same_account(6_300_149, "hang daemon-set");
}

#[test]
fn a_late_watch_of_the_scheduler_has_the_reports_of_nodes() {
    same_account(369, "scratch-disks storage-class power late-watch filler");
}

#[test]
fn the_latency_of_a_webhook_is_no_part_of_the_comparison() {
    same_account(436, "webhook static-pod");
}

#[test]
fn the_repetition_of_a_missing_event_waits_and_fails_like_a_write() {
    same_account(457, "leaking hang deployment drain");
    same_account(3012, "leaking slow-link");
}

#[test]
fn the_wait_of_an_event_for_a_lease_of_etcd_is_no_part_of_the_comparison() {
    same_account(6_300_099, "daemon-set");
    same_account(6_300_085, "zone deployment quota stateful-set storage-class cron-job");
}

#[test]
fn an_overloaded_api_server_wakes_the_leaders() {
    let script = r#"
        kubectl("create clusterrolebinding web --clusterrole=view --serviceaccount=default:default");
        api_server(#{ cpu: "10m" }); run_for("3m");
        api_clients("deployment/web", #{ list: "pods", every: "200ms" }); run_for("1m");"#;
    leaders_stop("overload", script);
}

#[test]
fn a_database_that_fills_up_without_a_fault_wakes_the_leaders() {
    leaders_stop("quota", r#"load(#{ rate: 100, size: "1000Ki" }); run_for("45s");"#);
}

#[test]
fn heartbeats_fill_a_full_disk_and_the_run_says_what_it_has_assumed() {
    let summary = leaders_stop("disk", r#"full_disk("etcd-0"); run_for("2m");"#);
    assert!(summary.to_string().contains("the contents of etcd"), "{summary}");
}

#[test]
fn nodes_fail_at_the_usual_time_while_the_others_rest() {
    let script = r#"
        crash("node/worker-1"); run_for("67s");
        partition("worker-2", "kube-apiserver"); run_for("67s");
        hang("kubelet/worker-3"); run_for("40m");"#;
    let runs = both_ways("nodes", "", script);

    for node in 1..=10 {
        changes_alike(&runs, &format!("/nodes/worker-{node}/state"), usize::from(node <= 3));
    }
    assert!(runs[1].0 * 5 < runs[0].0, "{} events of {}", runs[1].0, runs[0].0);
}

#[test]
fn a_standby_takes_over_at_the_usual_time() {
    let runs = both_ways("standby", REPLICATED, r#"crash(leader("kube-scheduler")); run_for("1m");"#);
    changes_alike(&runs, "/leaders/kube-scheduler", 1);
}

#[test]
fn a_policy_that_refuses_heartbeats_takes_the_nodes_down() {
    let script = r#"
        let common = #{ apiVersion: "admissionregistration.k8s.io/v1", metadata: #{ name: "none" } };
        let rule = #{ apiGroups: ["*"], apiVersions: ["*"], operations: ["UPDATE"], resources: ["leases"] };
        apply(to_json(common + #{ kind: "ValidatingAdmissionPolicy", spec: #{
            matchConstraints: #{ resourceRules: [rule] },
            validations: [#{ expression: "object.metadata.name != 'worker-4'" }] } }));
        apply(to_json(common + #{ kind: "ValidatingAdmissionPolicyBinding",
            spec: #{ policyName: "none", validationActions: ["Deny"] } }));
        run_for("2m");"#;
    // The kubelet corrects its status each time, which counts as a heartbeat too.
    changes_alike(&both_ways("policy", "", script), "/nodes/worker-4/state", 4);
}

#[test]
fn readers_of_leases_find_them_renewed() {
    let script = r#"
        expect(!kubectl("get componentstatuses").stdout.contains("Unhealthy"), "the leaders are alive");
        run_until("20m30s");
        kubectl("get lease worker-5 -n kube-node-lease -o jsonpath={.spec.renewTime}");
        run_until("30m30s");
        print(list("leases", "kube-node-lease")[0].spec.renewTime);"#;
    play(&Folder::new("outcomes-leases"), "outcomes_only: true", script, "--strict").says("T00:20:").says("T00:30:");
}

#[test]
fn a_reader_of_events_is_told_what_is_missing_and_gets_all_later_ones() {
    let script = r#"
        kubectl("run never --image=redis:7 --image-pull-policy=Never"); run_for("10s");
        let events = kubectl("get events").stdout;
        expect(events.contains("ErrImageNeverPull") && !events.contains("Scheduled"), "only the routine is missing");
        kubectl("run later --image=nginx:1.27"); run_for("10s");
        expect(kubectl("get events").stdout.contains("assigned default/later"), "later Events are stored");"#;
    let summary = play(&Folder::new("outcomes-events"), "outcomes_only: true", script, "--json").json();
    assert!(summary.to_string().contains("Events are read in a run with `outcomes_only`"), "{summary}");
}

#[test]
fn a_leader_stops_when_its_lease_gets_another_holder() {
    let script = r#"
        let patch = `{"spec": {"holderIdentity": "other", "leaseDurationSeconds": 200}}`;
        kubectl(`patch lease kube-scheduler -n kube-system -p '${patch}'`); run_for("30s");
        kubectl("run late --image=nginx:1.27"); run_for("1m");
        expect(get("pod/late").status.phase == "Pending", "no scheduler leads");
        run_for("5m");
        expect(get("pod/late").status.phase == "Running", "the Lease has expired");"#;
    both_ways("holder", "", script);
}
