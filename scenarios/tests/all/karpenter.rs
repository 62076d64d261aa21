//! Karpenter: the nodes that it starts, replaces and removes, in scripts and in questions.

use serde_json::{Value, json};

use crate::folder::{Folder, Outcome};

const ZONE: &str = "topology.kubernetes.io/zone";

fn require(key: &str, values: &[&str]) -> Value {
    json!({"key": key, "operator": "In", "values": values})
}

/// On demand, of the families c6i and m6i. `more` has further fields of its spec.
fn make_pool(name: &str, more: Value) -> Value {
    let requirements = [
        require("karpenter.sh/capacity-type", &["on-demand"]),
        require("karpenter.k8s.aws/instance-family", &["c6i", "m6i"]),
    ];
    let mut spec = json!({"template": {"spec": {"requirements": requirements}}});
    more.as_object().unwrap().iter().for_each(|(key, value)| spec[key] = value.clone());
    json!({"apiVersion": "karpenter.sh/v1", "kind": "NodePool", "metadata": {"name": name}, "spec": spec})
}

fn make_deployment(name: &str, replicas: u64, cpu: &str) -> Value {
    let container = json!({"name": "main", "image": "nginx:1.27", "resources": {"requests": {"cpu": cpu}}});
    json!({"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": name}, "spec": {
        "replicas": replicas, "selector": {"matchLabels": {"app": name}},
        "template": {"metadata": {"labels": {"app": name}}, "spec": {"containers": [container]}}}})
}

fn make_budget(name: &str, unavailable: u64) -> Value {
    json!({"apiVersion": "policy/v1", "kind": "PodDisruptionBudget", "metadata": {"name": name},
        "spec": {"maxUnavailable": unavailable, "selector": {"matchLabels": {"app": name}}}})
}

fn find_pod(workload: &mut Value) -> &mut Value {
    &mut workload["spec"]["template"]["spec"]
}

/// `count` nodes of the type m6i.xlarge in the pool `general`, in the zones a, b and c.
fn set_up(count: usize, mut objects: Vec<Value>) -> Folder {
    objects.extend(["a", "b", "c"].iter().cycle().take(count).enumerate().map(|(number, zone)| {
        let labels =
            json!({"karpenter.sh/nodepool": "general", "node.kubernetes.io/instance-type": "m6i.xlarge", ZONE: zone});
        json!({"apiVersion": "v1", "kind": "Node", "metadata": {"name": format!("n{}", number + 1), "labels": labels},
            "status": {"capacity": {"cpu": 4, "memory": "16Gi", "pods": 58}}})
    }));
    let folder = Folder::outside_of_repositories();
    folder.write("all.json", &json!({"apiVersion": "v1", "kind": "List", "items": objects}).to_string());
    folder
}

fn ask(folder: &Folder, question: &str) -> Outcome {
    folder.run(&format!("what-if --cluster all.json --seed 1 --no-remedies {question}")).ends(0)
}

fn find_changes(folder: &Folder, question: &str) -> Value {
    ask(folder, &format!("{question} --json")).json()["node_changes"][0].clone()
}

#[test]
fn the_cheapest_type_that_fits_is_started_up_to_the_limit() {
    let folder = set_up(2, vec![make_pool("general", json!({"limits": {"cpu": 24}})), make_deployment("web", 2, "3")]);
    assert_eq!(find_changes(&folder, "scale web 3")["started"], json!({"c6i.xlarge": 1}));
    assert_eq!(find_changes(&folder, "scale web 4")["started"], json!({"c6i.2xlarge": 1}));
    ask(&folder, "scale web 9")
        .says("Blocked: deployment/web has 7 of 9 pods")
        .says("no node for deployment/web: a new node would exceed `limits.cpu` of the NodePool general");

    ask(&folder, "scale web 3 --autoscaler off").says("Blocked: ").says("Karpenter (pools general) adds no nodes");
    ask(&folder, "scale web 9 --autoscaler 1..20").says("Safe: ").says("approximated by the cluster autoscaler");
}

#[test]
fn weights_taints_and_labels_choose_the_pool() {
    let mut gpu = make_pool("gpu", json!({"weight": 100}));
    gpu["spec"]["template"]["spec"] = json!({"taints": [{"key": "gpu", "effect": "NoSchedule"}],
        "requirements": [require("karpenter.k8s.aws/instance-category", &["g"]), {"key": "team", "operator": "Exists"}]});
    let mut preferred = make_pool("preferred", json!({"weight": 10, "limits": {"nodes": 1}}));
    preferred["spec"]["template"]["spec"]["requirements"][1] =
        require("node.kubernetes.io/instance-type", &["r5.xlarge"]);
    let mut train = make_deployment("train", 0, "1");
    find_pod(&mut train)["tolerations"] = json!([{"key": "gpu", "operator": "Exists"}]);
    find_pod(&mut train)["nodeSelector"] = json!({"team": "vision"});
    let folder =
        set_up(1, vec![make_pool("general", json!({})), gpu, preferred, train, make_deployment("web", 1, "3")]);

    assert_eq!(find_changes(&folder, "scale web 3")["started"], json!({"r5.xlarge": 1, "c6i.xlarge": 1}));
    assert_eq!(find_changes(&folder, "scale train 1")["started"], json!({"g4dn.xlarge": 1}));
}

#[test]
fn the_project_adds_a_type_and_a_missing_pool_allows_only_the_saved_one() {
    let large = |folder: &Folder| {
        folder.write("large.json", &make_deployment("report", 1, "100").to_string());
        ask(folder, "apply -f large.json")
    };
    large(&set_up(1, vec![make_deployment("web", 1, "1")]))
        .says("Not judged: ")
        .says("without the NodePool of general");

    let folder = set_up(1, vec![make_pool("general", json!({})), make_deployment("web", 1, "1")]);
    let mut newer = make_pool("general", json!({}));
    newer["spec"]["template"]["spec"]["requirements"][1]["values"] = json!(["m9z"]);
    large(&set_up(1, vec![newer])).says("wavetank knows no instance type that the NodePool general allows");
    large(&folder).says("Not judged: ");
    let kind = "[[cluster.karpenter.types]]\nname = \"m6i.32xlarge\"\ncpu = 127\nmemory = \"470Gi\"\n\
        labels = { \"karpenter.k8s.aws/instance-family\" = \"m6i\" }\n";
    folder.write("wavetank.toml", kind);
    large(&folder).says("Safe: ").says("1 m6i.32xlarge");
}

#[test]
fn a_pod_is_blocked_only_if_no_unknown_type_could_take_it() {
    let of_aws = |label: &str, value: &str| require(&format!("karpenter.k8s.aws/instance-{label}"), &[value]);
    for (requirement, limits, answer) in [
        (of_aws("family", "m7a"), json!({"cpu": 6}), "Not judged: "),
        (of_aws("family", "m6i"), json!({"cpu": 80}), "Not judged: "),
        (of_aws("category", "g"), json!({"nvidia.com/gpu": 4}), "Not judged: "),
        (of_aws("local-nvme", "474"), json!({"cpu": 6}), "Not judged: "),
        (of_aws("family", "m6i"), json!({"cpu": 150}), "Blocked: "),
        (of_aws("family", "m7a"), json!({"cpu": 500}), "Blocked: "),
        (of_aws("category", "m"), json!({"nvidia.com/gpu": 4}), "Blocked: "),
        (of_aws("cpu", "4"), json!({"cpu": 6}), "Blocked: "),
        (of_aws("size", "xlarge"), json!({"cpu": 6}), "Blocked: "),
        (require("node.kubernetes.io/instance-type", &["m6i.xlarge"]), json!({"cpu": 6}), "Blocked: "),
    ] {
        let mut pool = make_pool("general", json!({"limits": {"cpu": 200}}));
        pool["spec"]["template"]["spec"]["requirements"][1] = requirement;
        let mut large = make_deployment("large", 0, "1");
        find_pod(&mut large)["containers"][0]["resources"] = json!({"limits": limits});
        ask(&set_up(1, vec![pool, large, make_deployment("web", 1, "1")]), "scale large 1").says(answer);
    }
}

#[test]
fn the_upgrade_of_a_pool_of_unknown_types_is_not_judged() {
    let mut pool = make_pool("general", json!({}));
    pool["spec"]["template"]["spec"]["requirements"][1]["values"] = json!(["m7a"]);
    ask(&set_up(1, vec![pool, make_deployment("web", 1, "1")]), "upgrade").says("Not judged: ");
}

#[test]
fn a_cron_job_or_a_hook_that_needs_an_unknown_type_is_not_judged() {
    let mut pod = find_pod(&mut make_deployment("report", 1, "80")).take();
    pod["restartPolicy"] = "Never".into();
    let job = json!({"template": {"spec": pod}});
    let cron_job = json!({"apiVersion": "batch/v1", "kind": "CronJob", "metadata": {"name": "report"},
        "spec": {"schedule": "0 12 * * *", "jobTemplate": {"spec": job}}});
    let hook = json!({"apiVersion": "batch/v1", "kind": "Job", "spec": job,
        "metadata": {"name": "report", "annotations": {"helm.sh/hook": "pre-install,pre-upgrade"}}});

    let folder = set_up(1, vec![make_pool("general", json!({})), make_deployment("web", 1, "1")]);
    for manifest in [cron_job, hook] {
        folder.write("new.json", &manifest.to_string());
        ask(&folder, "apply -f new.json").says("Not judged: ").says("wavetank knows no instance type");
    }
}

#[test]
fn the_answer_names_the_limit_to_raise_and_the_boot_time_of_the_project() {
    let folder = set_up(1, vec![make_pool("general", json!({"limits": {"cpu": 4}})), make_deployment("web", 1, "3")]);
    folder.write("wavetank.toml", "[cluster.karpenter]\nboot = \"3m\"\n");
    let answer = folder.run("what-if --cluster all.json --seed 1 scale web 2");
    assert!(!answer.stdout.contains("Remedy"), "{}", answer.stdout);
    answer.says("raise `limits.cpu` of the NodePool general").says("the node joins after 3m");
    folder.run("what-if --cluster all.json scale web 20001").ends(2).prints_error("the limit is 20000");
}

#[test]
fn a_pod_that_tolerates_the_taint_is_down_from_the_end_of_its_machine() {
    let mut web = make_deployment("web", 1, "3");
    find_pod(&mut web)["tolerations"] = json!([{"key": "karpenter.sh/disrupted", "operator": "Exists"}]);
    let answer = ask(&set_up(3, vec![make_pool("general", json!({})), web, make_deployment("api", 2, "3")]), "upgrade");
    assert!(!answer.stdout.lines().next().unwrap().contains("no room"), "{}", answer.stdout);
    answer.says("Outage: ").says("it tolerates the taint karpenter.sh/disrupted");
}

#[test]
fn a_pool_with_a_wrong_field_is_not_judged() {
    for (more, message) in [
        (json!({"limit": {"cpu": 4}}), "a NodePool has no field `spec.limit`"),
        (json!({"limits": {"cpu": "many"}}), "`spec.limits.cpu` must be a quantity"),
        (json!({"weight": -1}), "`spec.weight` must be a number from 1 to 100"),
        (
            json!({"template": {"spec": {"requirements": [{"key": "a", "operator": "Is"}]}}}),
            "requirements[0].operator`",
        ),
        (json!({"disruption": {"budgets": [{"nodes": "0", "schedule": "@daily"}]}}), "both `schedule` and `duration`"),
        (json!({"disruption": {"consolidationPolicy": "Balanced"}}), "is not simulated"),
        (json!({"disruption": []}), "`spec.disruption` must be a map"),
    ] {
        let pool = make_pool("general", more);
        let folder = set_up(1, vec![pool.clone(), make_deployment("web", 1, "1")]);
        ask(&folder, "scale web 2").says("Not judged: nodepool/general: ").says(message);
        ask(&folder, "consolidate").says("Not judged: nodepool/general: ");

        let folder = set_up(1, vec![make_deployment("web", 1, "1")]);
        folder.write("pool.json", &pool.to_string());
        ask(&folder, "apply -f pool.json").says("Not judged: ").says(message);
    }
}

#[test]
fn consolidation_packs_pods_and_names_what_keeps_each_node() {
    let disruption = |rules: Value| make_pool("general", json!({"disruption": rules}));
    let web = || make_deployment("web", 3, "500m");
    let changes = find_changes(&set_up(3, vec![disruption(json!({})), web()]), "consolidate");
    assert_eq!((&changes["drained"], &changes["started"]), (&json!(["n1", "n2", "n3"]), &json!({"c6i.large": 1})));

    let mut apart = web();
    let term = json!({"topologyKey": "kubernetes.io/hostname", "labelSelector": {"matchLabels": {"app": "web"}}});
    let preferred = json!([{"weight": 1, "podAffinityTerm": term}]);
    find_pod(&mut apart)["affinity"] =
        json!({"podAntiAffinity": {"preferredDuringSchedulingIgnoredDuringExecution": preferred}});
    let changes = find_changes(&set_up(3, vec![disruption(json!({})), apart.clone()]), "consolidate");
    assert_eq!(changes["started"], json!({"c6i.large": 3}), "a preference counts as a requirement");
    let mut pinned = disruption(json!({}));
    pinned["spec"]["template"]["spec"]["requirements"][1] =
        require("node.kubernetes.io/instance-type", &["m6i.xlarge"]);
    ask(&set_up(3, vec![pinned, apart]), "consolidate").says("only against its preferred affinity or spread");

    let always = json!([{"nodes": "0", "schedule": "@hourly", "duration": "2h", "reasons": ["Underutilized"]}]);
    for (objects, reason) in [
        (
            vec![disruption(json!({})), make_budget("web", 0)],
            "for a pod of deployment/web: the budget default/web allows no",
        ),
        (vec![disruption(json!({"consolidateAfter": "Never"}))], "has `consolidateAfter: Never`"),
        (vec![disruption(json!({"consolidationPolicy": "WhenEmpty"}))], "consolidates only empty nodes"),
        (vec![disruption(json!({"budgets": always}))], "allows 0 nodes during its schedule"),
    ] {
        let folder = set_up(3, [objects, vec![web()]].concat());
        ask(&folder, "consolidate").says("Safe: ").says("Karpenter removes none of 3 nodes").says(reason);
    }

    let late = find_changes(&set_up(3, vec![disruption(json!({"consolidateAfter": "1h"})), web()]), "consolidate n1");
    assert!(late["drained"] == json!(["n1"]) && late["seconds"].as_f64().unwrap() > 3_000.0, "{late}");
    assert!(late["waited"][1].as_str().unwrap().contains("`consolidateAfter`"), "{late}");
}

#[test]
fn an_upgrade_takes_as_long_as_its_budget_and_its_slowest_workload_make_it() {
    let mut slow = make_deployment("slow", 4, "2500m");
    find_pod(&mut slow)["terminationGracePeriodSeconds"] = 600.into();
    find_pod(&mut slow)["containers"][0]["lifecycle"] = json!({"preStop": {"sleep": {"seconds": 300}}});
    let upgrade = |nodes: &str| {
        let pool = make_pool("general", json!({"disruption": {"budgets": [{"nodes": nodes}]}}));
        set_up(4, vec![pool, slow.clone(), make_deployment("quick", 4, "100m")])
    };

    let [one, all] = ["1", "100%"].map(|nodes| find_changes(&upgrade(nodes), "upgrade"));
    let [one_by_one, at_once] = [&one, &all].map(|changes| changes["seconds"].as_f64().unwrap());
    assert!((1_440.0..1_700.0).contains(&one_by_one) && (360.0..720.0).contains(&at_once), "{one} {all}");
    assert_eq!((&one["slowest"]["workload"]["name"], &one["slowest"]["drains"]), (&json!("slow"), &json!(4)));
    ask(&upgrade("0"), "upgrade").says("Blocked: ").says("a budget of the NodePool general allows 0 nodes");
}

#[test]
fn a_pod_follows_its_disk_to_a_new_node_in_its_zone() {
    let class = json!({"apiVersion": "storage.k8s.io/v1", "kind": "StorageClass", "metadata": {"name": "gp3"},
        "provisioner": "ebs.csi.aws.com", "volumeBindingMode": "WaitForFirstConsumer"});
    let mut db = make_deployment("db", 3, "3");
    db["kind"] = "StatefulSet".into();
    find_pod(&mut db)["containers"][0]["volumeMounts"] = json!([{"name": "data", "mountPath": "/data"}]);
    db["spec"]["volumeClaimTemplates"] = json!([{"metadata": {"name": "data"}, "spec": {"storageClassName": "gp3",
        "accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}}}]);
    let folder = set_up(3, vec![make_pool("general", json!({})), class, db, make_budget("db", 1)]);

    let answer = ask(&folder, "upgrade --json").json();
    let changes = &answer["node_changes"][0];
    assert_eq!((&answer["verdict"]["level"], &changes["started"]), (&json!("degraded"), &json!({"c6i.xlarge": 3})));
    assert!(changes["seconds"].as_f64().unwrap() < 360.0, "no disk waits six minutes to be detached: {changes}");
}

#[test]
fn a_script_has_karpenter_with_events_and_the_same_trace_each_time() {
    let folder = Folder::new("karpenter-script");
    let pool = make_pool("general", json!({}));
    let web = make_deployment("web", 3, "1");
    folder.write("run.rhai", &format!(
        r#"cluster(#{{ nodes: 0, karpenter: #{{ pools: [`{pool}`] }} }});
        apply(`{web}`);
        run_for("2m");
        let first = nodes()[0].name;
        crash("controller/karpenter");
        run_for("1m");
        restart("controller/karpenter");
        expect(drift_nodes(first) == [first] && pods().all(|pod| pod.ready && pod.node != first), "the pods have moved");
        kubectl("scale deployment/web --replicas=1");
        run_for("4m");
        kubectl("get nodes -L node.kubernetes.io/instance-type");
        kubectl("get events");"#
    ));
    let [first, second] = ["a", "b"].map(|name| folder.run(&format!("run run.rhai --out {name}")).ends(0));
    assert_eq!((folder.bytes("a/trace.jsonl"), second.code), (folder.bytes("b/trace.jsonl"), first.code));
    first.says("c6i.large").says("Disrupting Node: Drifted").says("Disrupting Node: Underutilized").says("Nominated");

    folder.script("cluster(#{}); drift_nodes(\"worker-1\");").ends(2).prints_error("add `karpenter: true`");
    folder
        .script("cluster(#{ karpenter: #{ types: [#{ name: \"x\" }] } });")
        .ends(2)
        .prints_error("`cpu` and `memory`");
}
