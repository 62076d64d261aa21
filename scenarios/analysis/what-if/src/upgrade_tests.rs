//! Drains that take their time, and the upgrade of each cloud.

use std::collections::BTreeSet;

use serde_json::{Value, json};
use tempfile::TempDir;
use verdict::{Effect, Level, Verdict};

use crate::cloud_tests::{ask, nodes};
use crate::cluster::Settings;
use crate::remedy_tests::{ON_WEST, opened, words};
use crate::saved_cluster_tests::saved_by;
use crate::verdict_tests::{cluster, deployment, object, pod_spec, workload};

const KARPENTER: &str = "label nodes --all karpenter.sh/nodepool=usual";

#[track_caller]
fn has(verdict: &Verdict, level: Level, reason: &str) {
    let mut reasons = verdict.findings.iter().flat_map(|finding| &finding.reasons);
    assert!(verdict.level == level && reasons.any(|it| it.to_string().contains(reason)), "{verdict:#?}");
}

fn assumed(folder: &TempDir, question: &str) -> String {
    opened(folder, Settings::default()).read(&words(question)).unwrap().question.assumed.join("\n")
}

fn add_to_saved(folder: &TempDir, object: Value) {
    let file = folder.path().join("saved.json");
    let mut saved: Value = serde_json::from_slice(&std::fs::read(&file).unwrap()).unwrap();
    saved["items"].as_array_mut().unwrap().push(object);
    std::fs::write(&file, saved.to_string()).unwrap();
}

#[test]
fn each_evicted_pod_gets_the_last_room_in_some_seed() {
    let racers = ["one", "two", "three"].map(|name| deployment(name, 1, "1200m"));
    let fill = ["create deployment fill --image=nginx --replicas=0", "set resources deploy/fill --requests=cpu=2"];
    let folder = cluster(&racers, &ON_WEST, &[fill[0], fill[1], "cordon east-2.lan", "scale deploy/fill --replicas=1"]);
    let cluster = opened(&folder, Settings::default());
    let asked = cluster.read(&words("drain west")).unwrap();

    let mut winners = BTreeSet::new();
    for fork in cluster.start(&Vec::from_iter(1..=12), &[]).unwrap() {
        let findings = fork.ask(&asked).unwrap().0.verdict.findings;
        winners.extend(findings.into_iter().filter(|it| !it.until_end).map(|it| it.who.name));
    }
    assert_eq!(winners.len(), 3, "{winners:?}");
}

#[test]
fn a_slow_drain_is_followed_and_a_timeout_does_not_blame_the_budget() {
    let mut spec = pod_spec("100m");
    spec["containers"][0]["readinessProbe"] = json!({"tcpSocket": {"port": 80}, "initialDelaySeconds": 700});
    let then = [
        "create pdb slow --selector=app=slow --max-unavailable=1",
        "wait pod --all --for=condition=Ready --timeout=15m",
    ];
    let folder = cluster(&[workload("Deployment", "slow", 4, spec)], &ON_WEST, &then);

    let (followed, _) = ask(&folder, "drain west");
    assert!(followed.findings.iter().all(|it| !matches!(it.effect, Effect::NotEvicted { .. })), "{followed:#?}");
    has(&ask(&folder, "upgrade west --cloud eks").0, Level::Blocked, "takes longer than its 15m");
}

#[test]
fn a_blocked_drain_stops_the_upgrade_is_skipped_or_is_forced() {
    let folder =
        cluster(&[deployment("till", 1, "1")], &ON_WEST, &["create pdb till --selector=app=till --min-available=1"]);
    for (options, level, reason, old_nodes) in [
        ("--cloud aks", Level::Blocked, "the budget default/till", 3),
        ("--cloud aks --on-timeout skip", Level::Blocked, "the budget default/till", 2),
        ("--cloud gke", Level::Outage, "deleted by force after 1h", 1),
        ("--cloud eks --on-timeout force --drain-timeout 2m", Level::Outage, "deleted by force after 2m", 1),
    ] {
        let (verdict, session) = ask(&folder, &format!("upgrade west east {options}"));
        has(&verdict, level, reason);
        assert_eq!(nodes(&session).iter().filter(|node| node.contains(".lan")).count(), old_nodes, "{options}");
    }
}

#[test]
fn force_also_ends_a_drain_that_kubectl_gives_up() {
    let budgets =
        ["create pdb a --selector=app=shop --min-available=1", "create pdb b --selector=app=shop --min-available=1"];
    let folder = cluster(&[deployment("shop", 3, "3")], &[], &budgets);
    has(&ask(&folder, "upgrade west --cloud gke --drain-timeout 1m").0, Level::Degraded, "more than one budget");
}

#[test]
fn gke_keeps_a_batch_in_one_zone_and_does_not_wait_for_spot_machines() {
    let labels = ["label nodes --all cloud.google.com/gke-nodepool=usual"];
    let folder = cluster(&[deployment("shop", 3, "3")], &[], &labels);
    let (by_zone, _) = ask(&folder, "upgrade --max-surge 3");
    assert!(by_zone.level == Level::Degraded && !by_zone.findings[0].lacks_node(), "{by_zone:#?}");
    assert_eq!(ask(&folder, "upgrade --max-surge 3 --cloud aks").0.level, Level::Outage);
    assert!(
        assumed(&folder, "interrupt west").contains("regardless of their disruption budgets; the machines are off 30s")
    );

    let spot =
        cluster(&[deployment("shop", 3, "3")], &[], &[labels[0], "label nodes --all cloud.google.com/gke-spot=true"]);
    let (verdict, session) = ask(&spot, "upgrade");
    assert!(verdict.findings[0].lacks_node() && nodes(&session).len() == 3, "{verdict:#?}");
}

#[test]
fn eks_adds_nodes_for_its_max_unavailable_and_each_pool_has_its_own_row() {
    let labels = [
        "label node east.lan east-2.lan eks.amazonaws.com/nodegroup=base",
        "label node west.lan karpenter.sh/nodepool=usual",
    ];
    let folder = cluster(&[deployment("shop", 3, "3")], &[], &labels);
    let (verdict, session) = ask(&folder, "upgrade --max-unavailable 2");
    assert!(!verdict.findings[0].lacks_node(), "{verdict:#?}");
    assert_eq!(nodes(&session), ["new-1 east", "new-2 east", "new-3 west"]);

    let lines = assumed(&folder, "upgrade --max-unavailable 2");
    assert!(lines.contains("EKS (pool/base): 2 nodes") && lines.contains("Karpenter (pool/usual): 1 node"), "{lines}");
}

#[test]
fn do_not_disrupt_blocks_until_the_grace_period_of_the_node_pool() {
    let mut game = deployment("game", 1, "1");
    game["spec"]["template"]["metadata"]["annotations"] = json!({"karpenter.sh/do-not-disrupt": "true"});
    let then = [KARPENTER, "annotate node east.lan karpenter.sh/do-not-disrupt=true"];
    let folder = cluster(&[game, deployment("till", 1, "1")], &ON_WEST, &then);
    has(&ask(&folder, "upgrade west").0, Level::Blocked, "do-not-disrupt");

    let nightly = json!({"nodes": "0", "schedule": "0 3 * * *", "duration": "10m"});
    let budgets = json!([{"nodes": "50%"}, {"nodes": "0", "reasons": ["Empty"]}, nightly]);
    let spec = json!({"template": {"spec": {"terminationGracePeriod": "5m"}}, "disruption": {"budgets": budgets}});
    let mut pool = object("karpenter.sh/v1", "NodePool", "usual", spec);
    pool["metadata"]["uid"] = "11111111-2222-3333-4444-555555555555".into();
    add_to_saved(&folder, pool);

    assert!(assumed(&folder, "upgrade --on-timeout force").contains("2 nodes at a time"));
    has(&ask(&folder, "upgrade west").0, Level::Outage, "after 5m0s, as it has the annotation");
    has(&ask(&folder, "upgrade east").0, Level::Blocked, "do-not-disrupt");
}

#[test]
fn karpenter_replaces_interrupted_nodes_once_and_from_the_notice_on() {
    let folder = cluster(&[deployment("shop", 3, "3")], &[], &[KARPENTER]);
    let (verdict, session) = ask(&folder, "interrupt all");
    assert!(nodes(&session).len() == 3 && verdict.findings[0].seconds < 120.0, "{:?} {verdict:#?}", nodes(&session));
}

#[test]
fn karpenter_adds_nodes_while_half_are_lost() {
    let shop = deployment("shop", 8, "3");
    let script = format!("cluster(#{{ nodes: 8 }});\nkubectl(\"{KARPENTER}\");\napply(`{shop}`);\nrun_for(\"30s\");\n");
    let (verdict, _) = ask(&saved_by(&script, "all,nodes"), "lose 4 of all for 20m");
    assert!(verdict.findings[0].seconds < 600.0, "{verdict:#?}");
}

#[test]
fn fargate_starts_a_node_for_each_further_pod() {
    let then = [
        "label node west.lan eks.amazonaws.com/compute-type=fargate",
        "taint node west.lan eks.amazonaws.com/compute-type=fargate:NoSchedule",
    ];
    let (verdict, session) = ask(&cluster(&[deployment("shop", 1, "3")], &ON_WEST, &then), "scale shop 3");
    assert_eq!((verdict.level, nodes(&session).len()), (Level::Safe, 5), "{verdict:#?}");
}
