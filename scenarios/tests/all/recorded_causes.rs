//! The trace leads from an effect to the command or fault that has caused it, and never to a later one nearby.

use std::collections::BTreeMap;

use serde_json::{Value, json};
use wavetank::account::Account;

use crate::folder::Folder;

const CLUSTER: &str = r#"
    fn distract() { clock_skew("kubelet/worker-3", "1ms"); }
    cluster(#{ nodes: 3, etcd: 3 });
    kubectl("create deployment web --image=nginx:1.27 --replicas=4");
    kubectl("expose deployment web --port=80");
    wait("deployment/web", "Available");
"#;

/// The kinds of records that only pass a cause on.
const PASSING: &str = "request reply reconcile committed schedule pod etcd-proposed etcd-committed etcd-applied";

type Trace = BTreeMap<u64, Value>;

struct Chains {
    folder: Folder,
    text: String,
}

impl Chains {
    fn new(name: &str) -> Self {
        Chains { folder: Folder::new(&format!("chains-{name}")), text: String::new() }
    }

    /// Runs a script, and adds the chain of the last record with the fields of each effect.
    fn add(&mut self, script: &str, effects: &[Value]) {
        let trace = run(&self.folder, &format!("{CLUSTER}{script}"));
        self.text += &format!("{}\n", Vec::from_iter(script.split_whitespace()).join(" "));
        for effect in effects {
            self.text += &format!("  {effect}\n");
            for step in list_causes(&trace, effect) {
                self.text += &format!("    {step}\n");
            }
        }
        self.text.push('\n');
    }
}

fn run(folder: &Folder, script: &str) -> Trace {
    folder.write("a.rhai", script);
    folder.run("run a.rhai --format trace --out run").ends(0);
    let text = folder.read("run/trace.jsonl");
    let records = text.lines().skip(1).map(|line| serde_json::from_str::<Value>(line).unwrap());
    records.map(|record| (record["id"].as_u64().unwrap(), record)).collect()
}

fn list_causes(trace: &Trace, effect: &Value) -> Vec<String> {
    let fits = |record: &&Value| effect.as_object().unwrap().iter().all(|(field, value)| record[field] == *value);
    let last = trace.values().rfind(fits).unwrap_or_else(|| panic!("no record has {effect}"));

    let mut steps = Vec::new();
    for record in std::iter::successors(Some(last), |record| trace.get(&record["cause"].as_u64()?)) {
        if record["cause"] != 0 && PASSING.split(' ').any(|what| record["what"] == what) {
            continue;
        }
        steps.push(match record["behind"].as_u64().and_then(|id| trace.get(&id)) {
            Some(behind) => format!("{} (behind {})", describe(record), describe(behind)),
            None => describe(record),
        });
    }
    steps.dedup();
    steps
}

fn describe(record: &Value) -> String {
    let fields = ["by", "what", "awaited", "step", "how", "verb", "fault", "line", "text", "origin"];
    Vec::from_iter(fields.iter().filter_map(|field| record[field].as_str())).join(", ")
}

#[test]
fn chains_of_silent_nodes() {
    let mut chains = Chains::new("silent-nodes");
    chains.add(
        r#"crash("node/worker-1"); run_for("20s"); distract(); run_for("6m");"#,
        &[json!({"what": "committed", "condition": "Unknown"}), json!({"what": "committed", "deleting": true})],
    );
    chains.add(
        r#"partition("worker-1", "kube-apiserver"); distract(); run_for("70s");"#,
        &[json!({"what": "committed", "condition": "Unknown"})],
    );
    chains.add(
        r#"hang("kubelet/worker-1"); distract(); run_for("70s");"#,
        &[json!({"what": "committed", "condition": "Unknown"})],
    );
    chains.add(
        r#"crash("node/worker-1"); run_for("10s"); kubectl("label pods --all a=b"); restart("node/worker-1");
            run_for("20s");"#,
        &[json!({"step": "restarting"})],
    );
    insta::assert_snapshot!(chains.text);
}

#[test]
fn chains_of_lost_leaders() {
    let mut chains = Chains::new("lost-leaders");
    chains.add(
        r#"crash("etcd-1"); run_for("5s"); crash("etcd-2"); distract(); run_for("30s");"#,
        &[json!({"what": "etcd-leader-lost"}), json!({"how": "lease-lost"})],
    );
    chains.add(
        r#"partition("etcd-0", ["etcd-1", "etcd-2"]); distract(); run_for("10s");"#,
        &[json!({"what": "etcd-leader-lost"}), json!({"what": "etcd-leader"})],
    );
    chains.add(
        r#"crash("kube-apiserver"); distract(); run_for("20s"); restart("kube-apiserver"); run_for("60s");"#,
        &[json!({"how": "lease-lost"}), json!({"what": "leading"})],
    );
    chains.add(
        r#"partition("kube-scheduler", "kube-apiserver"); distract(); run_for("30s");"#,
        &[json!({"how": "lease-lost"})],
    );
    insta::assert_snapshot!(chains.text);
}

#[test]
fn chains_of_lost_requests() {
    let mut chains = Chains::new("lost-requests");
    chains.add(
        r#"traffic("service/web", #{ rps: 50 }); run_for("2s"); crash(leader("etcd"));
            kubectl("set image deployment/web nginx=nginx:1.28"); run_for("3s"); crash(leader("etcd"));
            distract(); run_for("30s"); restart("etcd"); run_for("90s");"#,
        &[json!({"step": "loses"}), json!({"what": "rules"})],
    );
    chains.add(
        r#"traffic("service/web", #{ rps: 50 }); run_for("2s"); crash("node/worker-1"); distract();
            run_for("20s");"#,
        &[json!({"step": "loses"})],
    );
    chains.add(
        r#"traffic("service/web", #{ rps: 50 }); run_for("2s"); partition("worker-1", "worker-2"); distract();
            run_for("20s");"#,
        &[json!({"step": "loses"})],
    );
    chains.add(
        r#"traffic("service/web", #{ rps: 50 }); run_for("2s"); crash("deployment/web"); distract();
            run_for("5s");"#,
        &[json!({"step": "loses"})],
    );
    chains.add(
        r#"traffic("service/web", #{ rps: 50 }); run_for("2s"); hang("deployment/web"); distract();
            run_for("20s");"#,
        &[json!({"step": "loses"})],
    );
    chains.add(
        r#"traffic("service/web", #{ rps: 50 }); run_for("2s"); kubectl("set selector service web app=other");
            distract(); run_for("5s");"#,
        &[json!({"step": "loses"})],
    );
    insta::assert_snapshot!(chains.text);
}

#[test]
fn chains_of_delayed_work() {
    let mut chains = Chains::new("delayed-work");
    chains.add(
        r#"crash("kube-controller-manager"); kubectl("scale deployment web --replicas=5");
            restart("kube-controller-manager"); distract(); run_for("40s");"#,
        &[json!({"step": "container-started"})],
    );
    chains.add(
        r#"run_for("1m"); kubectl("set resources deployment web --requests=cpu=99"); distract(); run_for("11m");"#,
        &[json!({"what": "committed", "object": "Deployment/default/web"})],
    );
    chains.add(
        r#"kubectl(`create cronjob tick --image=busybox:1.36 --schedule="* * * * *" -- true`); run_for("3m");"#,
        &[json!({"step": "container-started"})],
    );
    chains.add(
        r#"node_pressure("worker-1", #{ memory_available: "10Mi" }); distract(); run_for("30s");"#,
        &[json!({"step": "killing"})],
    );
    chains.add(r#"kill_container("deployment/web"); distract(); run_for("10s");"#, &[json!({"step": "restarting"})]);
    insta::assert_snapshot!(chains.text);
}

#[test]
fn a_full_etcd_is_in_the_account_and_explains_lost_leases() {
    let folder = Folder::new("chains-full-etcd");
    let script = r#"cluster(#{ nodes: 1, trace: "LEVEL", settings: #{ etcd: #{ "quota-backend-bytes": "2Mi" } } });
        for i in 0..12 { kubectl(`create cronjob tick-${i} --image=busybox:1.36 --schedule="* * * * *" -- true`); }
        run_for("10m");"#;
    let chain = list_causes(&run(&folder, &script.replace("LEVEL", "full")), &json!({"how": "lease-lost"}));
    assert!(chain[2].starts_with("etcd-0, etcd-no-space"), "{chain:#?}");

    folder.write("b.rhai", &script.replace("LEVEL", "fingerprint"));
    folder.run("run b.rhai --out lean").ends(0);
    let mut file: Value = serde_json::from_str(&folder.read("lean/account.json")).unwrap();
    let account: Account = serde_json::from_value(file["account"].take()).unwrap();
    assert!(matches!(account.etcd_is_full.changes(), [(1.., true)]), "{:?}", account.etcd_is_full);
}

#[test]
fn the_series_of_the_demand_has_a_spike_on_each_pod() {
    let folder = Folder::new("demand-spike");
    let script = r#"demand("deployment/web", "300m");
        during("20s", "60s", || demand("deployment/web", #{ cpu_per_pod: "1" }));
        run_for("30s"); kubectl("scale deployment web --replicas=5"); run_for("60s");"#;
    folder.write("a.rhai", &format!("{CLUSTER}{script}"));
    folder.run("run a.rhai --out run").ends(0);

    let series = folder.read("run/series.csv");
    let column = series.lines().next().unwrap().split(',').position(|name| name == "value").unwrap();
    let rows = series.lines().filter(|row| row.contains("cpu_demand"));
    let mut values: Vec<f64> = rows.map(|row| row.split(',').nth(column).unwrap().parse().unwrap()).collect();
    values.dedup();
    assert_eq!(values, [0.0, 0.3, 4.3, 5.3, 0.3]);
}
