//! `what-if shrink`: the fewest nodes of a pool.

use std::collections::BTreeSet;

use serde_json::{Value, json};

use crate::folder::Folder;

const ZONE: &str = "topology.kubernetes.io/zone";

/// Nodes with 4 CPUs, which are in the `zones` in turn.
fn make_nodes(count: usize, zones: &[&str]) -> Vec<Value> {
    let make = |(number, zone): (usize, &&str)| {
        let labels = json!({"node.kubernetes.io/instance-type": "m5.xlarge", ZONE: zone});
        json!({"apiVersion": "v1", "kind": "Node", "metadata": {"name": format!("n{number}"), "labels": labels},
            "status": {"capacity": {"cpu": 4, "memory": "16Gi", "pods": 58}}})
    };
    (1..=count).zip(zones.iter().cycle()).map(make).collect()
}

fn make_deployment(name: &str, replicas: u64, cpu: &str) -> Value {
    let container = json!({"name": "main", "image": "nginx:1.27", "resources": {"requests": {"cpu": cpu}}});
    json!({"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": name}, "spec": {
        "replicas": replicas, "selector": {"matchLabels": {"app": name}},
        "template": {"metadata": {"labels": {"app": name}}, "spec": {"containers": [container]}}}})
}

fn make_budget(name: &str, max_unavailable: u64) -> Value {
    json!({"apiVersion": "policy/v1", "kind": "PodDisruptionBudget", "metadata": {"name": name},
        "spec": {"maxUnavailable": max_unavailable, "selector": {"matchLabels": {"app": name}}}})
}

/// Each pod fills a node, and `web` has one in each zone.
fn make_shop(nodes: usize) -> Vec<Value> {
    let mut web = make_deployment("web", 2, "3");
    let apart = json!([{"topologyKey": ZONE, "labelSelector": {"matchLabels": {"app": "web"}}}]);
    web["spec"]["template"]["spec"]["affinity"] =
        json!({"podAntiAffinity": {"requiredDuringSchedulingIgnoredDuringExecution": apart}});
    [vec![web, make_deployment("cart", 1, "3")], make_nodes(nodes, &["a", "b"])].concat()
}

fn write(folder: &Folder, name: &str, objects: &[Value]) {
    folder.write(name, &json!({"apiVersion": "v1", "kind": "List", "items": objects}).to_string());
}

fn set_up(objects: &[Value]) -> Folder {
    let folder = Folder::outside_of_repositories();
    write(&folder, "all.json", objects);
    folder
}

fn shrink(folder: &Folder) -> Value {
    folder.run("what-if all.json shrink --seed 1 --json").ends(0).json()
}

#[track_caller]
fn expect_one_screen(text: &str) {
    assert!(text.lines().count() <= 40, "{text}");
    let is_wide = |line: &str| line.chars().count() > 100 && !line.starts_with("  wavetank what-if ");
    assert!(!text.lines().any(is_wide), "{text}");
}

/// Workloads with pods of one size, so that the room of a cluster does not depend on their placement.
fn generate_cluster(number: u64, nodes: usize) -> Vec<Value> {
    let cpu = ["1100m", "1600m", "3"][number as usize % 3];
    let replicas = [9, 7, 3, 8, 5][number as usize % 5];
    let zones = &["a", "b", "c"][..=number as usize % 3];

    let mut objects = vec![make_deployment("web", replicas, cpu), make_deployment("cart", 1, cpu)];
    if number.is_multiple_of(2) {
        objects.push(make_budget("web", replicas / 2));
    }
    [objects, make_nodes(nodes, zones)].concat()
}

/// What `check` finds blocked or down in a cluster that has had so many nodes from the start; `None` if a pod does not
/// run. It takes several seeds to see `cart` lose the race for the last room.
fn list_harms(number: u64, nodes: usize) -> Option<BTreeSet<String>> {
    let folder = set_up(&generate_cluster(number, nodes));
    let check = |options: &str| folder.run(&format!("check all.json {options} --no-remedies --json")).json();
    let mut reports = vec![check("--only node,drain,upgrade --seed 1")];
    if nodes > 1 && !number.is_multiple_of(3) {
        reports.push(check("--only zone --seeds 1..12"));
    }
    let mut harms = BTreeSet::new();
    for failure in reports.iter().flat_map(|report| report["failures"].as_array().unwrap()) {
        if failure["verdict"]["short_before"] != json!([]) {
            return None;
        }
        for finding in failure["verdict"]["findings"].as_array().unwrap() {
            let lacks_room = finding["reasons"].as_array().unwrap().iter().any(|reason| reason["kind"] == "no-room");
            let waits = finding["level"] == "outage" && lacks_room;
            if finding["level"] != "degraded" {
                harms.insert(format!("{} {} {} {waits}", failure["kind"], finding["who"]["name"], finding["name"]));
            }
        }
    }
    Some(harms)
}

#[test]
#[ignore = "slow"]
fn the_search_finds_the_size_that_a_check_of_every_size_finds() {
    const NODES: usize = 7;
    for number in 0..5 {
        let of_sizes = Vec::from_iter((1..=NODES).map(|nodes| list_harms(number, nodes)));
        let today = of_sizes[NODES - 1].as_ref().unwrap();
        // An outage for lack of room gets more likely with each node less, so today's is no excuse.
        let excused = BTreeSet::from_iter(today.iter().filter(|harm| !harm.ends_with("true")).cloned());
        let passes = |harms: &Option<BTreeSet<String>>| harms.as_ref().is_some_and(|all| all.is_subset(&excused));
        let fewest = of_sizes.iter().position(passes).map_or(NODES, |place| place + 1);
        assert!(
            of_sizes[fewest - 2].is_some(),
            "in cluster {number}, a failure decides, and not the room for the pods"
        );

        let answer = shrink(&set_up(&generate_cluster(number, NODES)));
        assert_eq!(answer["fewest_nodes"], fewest, "cluster {number}: {of_sizes:#?}\n{answer:#}");
    }
}

#[test]
fn the_pool_keeps_room_for_a_drain() {
    let workload = vec![make_deployment("web", 6, "1600m"), make_budget("web", 1)];
    let folder = set_up(&[workload, make_nodes(5, &["a"])].concat());
    let text = folder.run("what-if all.json shrink --seed 1").ends(0).stdout;
    expect_one_screen(&text);
    insta::assert_snapshot!("room_for_a_drain", text);
}

#[test]
fn a_single_replica_keeps_the_room_to_leave_a_lost_zone() {
    let workloads = vec![make_deployment("web", 1, "3"), make_deployment("cart", 1, "3")];
    let answer = shrink(&set_up(&[workloads, make_nodes(6, &["a", "b"])].concat()));
    assert_eq!(answer["left_by_zone"], json!({"a": 2, "b": 2}), "{answer:#}");
    assert_eq!(answer["limit"]["harms"][0]["failure"]["kind"], "zone");
}

#[test]
fn luck_in_the_race_for_the_last_room_lets_no_size_pass() {
    let mut objects = generate_cluster(4, 7);
    let folder = set_up(&objects);
    let said = folder.run("what-if all.json shrink --seed 1").ends(0).unwrap_lines();
    assert!(said.contains("from 7 nodes to 6") && said.contains("is lost, deployment/cart could be the one"), "{said}");
    assert!(said.contains("[assumed; seed 1] reason: no room (cpu)"), "{said}");

    // A higher priority decides the race.
    objects[1]["spec"]["template"]["spec"]["priorityClassName"] = "high".into();
    objects.push(json!({"apiVersion": "scheduling.k8s.io/v1", "kind": "PriorityClass", "metadata": {"name": "high"},
        "value": 1000}));
    assert_eq!(shrink(&set_up(&objects))["fewest_nodes"], 4);
}

#[test]
fn a_pool_does_not_shrink_into_one_zone() {
    let folder = set_up(&[vec![make_deployment("web", 1, "1")], make_nodes(4, &["a", "b"])].concat());
    let answer = folder.run("what-if all.json shrink zone/b --seed 1 --json").ends(0).json();
    assert_eq!(answer["fewest_nodes"], 1, "{answer:#}");
    assert_eq!(answer["limit"]["harms"][0]["failure"], json!({"kind": "zone", "name": "a"}));
}

#[test]
fn new_nodes_of_another_type_are_said_to_copy_the_old_labels() {
    let question = "what-if all.json replace n1 --type m7g.xlarge --cpu 4 --memory 16Gi --seed 1 --no-remedies";
    set_up(&make_shop(4)).run(question).ends(0).says("they copy the labels of the old nodes");
}

#[test]
fn the_answer_has_the_saving_the_limit_and_a_command_that_removes_the_same_nodes() {
    let folder = set_up(&make_shop(8));
    let text = folder.run("what-if all.json shrink workers --seeds 1..2 --price m5.xlarge=0.192").ends(0).stdout;
    expect_one_screen(&text);
    insta::assert_snapshot!("answer", text);

    let command = text.lines().find_map(|line| line.strip_prefix("  wavetank what-if ")).unwrap();
    let removal = folder.run(&format!("what-if {command} --no-remedies --json")).ends(0).json();
    assert_eq!(removal["answer"]["nodes"], json!([8, 6]));
    assert_eq!(removal["answer"]["pending"], json!({}));
}

#[test]
#[ignore = "slow"]
fn a_large_pool_takes_few_steps() {
    let answer = shrink(&set_up(&make_shop(32)));
    assert_eq!(answer["fewest_nodes"], 6);
    assert!(answer["tried"].as_array().unwrap().len() <= 7, "{:#}", answer["tried"]);
}

#[test]
fn a_node_that_a_budget_holds_goes_last_and_stops_the_search() {
    let folder = Folder::outside_of_repositories();
    folder.run("new cluster --template sample-cluster").ends(0);
    folder.write("wavetank.toml", "[[accept]]\nobject = \"*\"\nreason = \"a test\"\n");

    let answer = folder.run("what-if cluster.yaml shrink zone/a --seed 1 --json").ends(0).json();
    assert_eq!(answer["removed"], json!(["worker-4"]), "{answer:#}");
    assert_eq!(answer["limit"]["without"], "worker-1");
    assert_eq!(answer["limit"]["harms"][0]["finding"]["name"], "budget-blocks");
}

#[test]
fn pods_that_lack_room_today_or_never_ran_give_no_good_news() {
    let full = set_up(&[make_shop(6), vec![make_deployment("giant", 1, "64")]].concat());
    let answer = shrink(&full);
    assert_eq!(answer["result"], "no-room-today");
    assert_eq!(answer["fewest_nodes"], Value::Null);
    assert_eq!(answer["without_room"][0]["who"]["name"], "giant");

    let mut picky = make_deployment("picky", 1, "1");
    picky["spec"]["template"]["spec"]["nodeSelector"] = json!({"disk": "ssd"});
    let partly = set_up(&[make_shop(6), vec![picky]].concat());
    let text = partly.run("what-if all.json shrink --seed 1 --strict").ends(5).stdout;
    assert!(text.starts_with("Not judged: workers could go from 6 nodes to 5"), "{text}");
    expect_one_screen(&text);

    let empty = shrink(&set_up(&make_nodes(3, &["a"])));
    assert_eq!(empty["result"], "not-judged");
    assert_eq!(empty["removed"], json!([]));
}

#[test]
fn an_outage_until_the_last_node_returns_is_worse_than_one_that_ends_by_itself() {
    let answer = shrink(&set_up(&[vec![make_deployment("web", 1, "1")], make_nodes(3, &["a", "b", "c"])].concat()));
    assert_eq!(answer["fewest_nodes"], 2, "{answer:#}");
}

#[test]
fn karpenter_does_not_replace_the_removed_nodes() {
    let mut objects = make_shop(6);
    for node in objects.iter_mut().filter(|object| object["kind"] == "Node") {
        node["metadata"]["labels"]["karpenter.sh/nodepool"] = "general".into();
    }
    let answer = shrink(&set_up(&objects));
    assert_eq!(answer["fewest_nodes"], 5);
    assert!(answer["command"].as_str().unwrap().contains(" --autoscaler off"), "{}", answer["command"]);
}

#[test]
fn the_finalizer_of_a_saved_node_does_not_stop_its_removal() {
    let folder = Folder::outside_of_repositories();
    folder.run("new cluster --template sample-cluster").ends(0);
    let saved = folder.read("cluster.yaml");
    let node = "kind: Node\n  metadata:\n";
    assert!(saved.contains(node));
    folder.write("held.yaml", &saved.replace(node, &format!("{node}    finalizers: [karpenter.sh/termination]\n")));

    let removal = folder.run("what-if held.yaml remove worker-4 --seed 1 --no-remedies --json").ends(0).json();
    assert_eq!(removal["answer"]["nodes"], json!([4, 3]));
    let answer = folder.run("what-if held.yaml shrink worker-4 --seed 1 --json").ends(0).json();
    assert_eq!(answer["removed"], json!(["worker-4"]));
}

#[test]
fn a_patch_is_made_before_the_search() {
    let folder = set_up(&make_shop(6));
    folder.write("more.yaml", "apiVersion: apps/v1\nkind: Deployment\nmetadata: {name: cart}\nspec: {replicas: 4}\n");
    let answer = folder.run("what-if all.json shrink --patch more.yaml --seed 1 --json").ends(0).json();
    assert_eq!(answer["result"], "keep");
    assert_eq!(answer["limit"]["harms"][0]["failure"]["kind"], "removal");
    assert_eq!(answer["command"], Value::Null);
}

#[test]
fn options_of_other_questions_are_refused() {
    let folder = set_up(&make_shop(4));
    let options =
        ["--print", "--output a.svg", "--save-patch a.yaml", "--fail-on outage", "--autoscaler 1..9", "--cpu 8"];
    for option in options {
        let message = format!("`{}` does not belong to `shrink`", option.split(' ').next().unwrap());
        folder.run(&format!("what-if all.json shrink {option}")).ends(2).prints_error(&message);
    }
}

#[test]
fn a_file_may_be_named_like_the_question() {
    let folder = Folder::outside_of_repositories();
    write(&folder, "shrink/all.json", &make_shop(4));
    let drain = folder.run("what-if --cluster shrink drain n1 --seed 1 --no-remedies --json").ends(0).json();
    assert_eq!(drain["question"], "drain n1");
    assert_eq!(folder.run("what-if ./shrink shrink --seed 1 --json").ends(0).json()["result"], "keep");
}
