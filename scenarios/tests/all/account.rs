//! What the account of a run holds, and the commands that compare runs by it.

use std::time::Duration;

use serde_json::Value;
use wavetank::account::{FaultKind, LossCause, NodeState, RolloutState, Target};
use wavetank::{Cluster, Error};

use crate::folder::Folder;

const MINUTE: Duration = Duration::from_secs(60);

fn shop() -> Result<Cluster, Error> {
    let mut cluster = Cluster::builder().nodes(2).set("trace", "fingerprint").build()?;
    cluster.kubectl("create deployment web --image=nginx:1.27 --replicas=2")?;
    cluster.kubectl("expose deployment web --name=front --port=80")?;
    cluster.run_for(MINUTE);
    Ok(cluster)
}

#[test]
fn a_bad_release_has_its_reason_and_its_failed_command() -> Result<(), Error> {
    let mut cluster = shop()?;
    let probe = r#"{"name": "nginx", "livenessProbe": {"httpGet": {"port": 81}}, "readinessProbe": {"tcpSocket": {"port": 81}}}"#;
    cluster.kubectl(&format!(
        r#"patch deploy web -p '{{"spec": {{"template": {{"spec": {{"containers": [{probe}]}}}}}}}}'"#
    ))?;
    assert!(cluster.kubectl("rollout status deployment/web").is_err());

    let account = cluster.account();
    let web = account.workload("deployment/web").unwrap();
    let rollout = web.rollout.last().unwrap();
    assert_eq!((rollout.state, rollout.updated, rollout.template_changes), (RolloutState::DeadlineExceeded, 1, 1));
    assert!(web.restarts.keys().any(|restart| restart.probe.as_ref().is_some_and(|probe| probe.contains(":81"))));
    assert!(web.waits.keys().any(|reason| reason.to_string().contains("Readiness probe failed")));
    assert!(account.failed_commands[0].error.as_ref().unwrap().contains("progress deadline"));
    assert_eq!((account.totals().downtime, account.totals().requests_lost), (Some(0), None));
    Ok(())
}

#[test]
fn a_failed_command_has_the_requests_that_were_refused_for_good() -> Result<(), Error> {
    let mut cluster = shop()?;
    let settings = |name: &str| format!("apiVersion: v1\nkind: ConfigMap\nmetadata: {{name: {name}}}\n");
    let budget = "create pdb web --selector=app=web --min-available=2";
    assert!(cluster.apply(&[settings("Wrong"), settings("right")].join("---\n")).is_err());
    assert!(cluster.kubectl("scale deployment/missing --replicas=1").is_err());
    cluster.kubectl(budget)?;
    assert!(cluster.kubectl("drain worker-1 --timeout=20s").is_err());

    let account = cluster.account();
    let refusals = account.failed_commands.iter().flat_map(|command| &command.refusals);
    let shown = refusals.map(|it| format!("{} {} {} {}", it.verb, it.resource, it.status.code, it.status.reason));
    let expected =
        ["create configmaps 422 Invalid", "get deployments 404 NotFound", "create pods/eviction 429 TooManyRequests"];
    assert_eq!(Vec::from_iter(shown), expected);

    let invalid = &account.failed_commands[0].refusals[0];
    assert_eq!((invalid.name.as_deref(), &*invalid.status.details.causes[0].field), (Some("Wrong"), "metadata.name"));
    assert_eq!(account.workload("deployment/web").unwrap().failed_evictions.len(), 1);
    Ok(())
}

#[test]
fn a_node_without_power_serves_nothing_before_the_cluster_notices() -> Result<(), Error> {
    let mut cluster = shop()?;
    cluster.crash("node/worker-1")?;
    cluster.run_for(MINUTE);

    let account = cluster.account();
    let fault = &account.faults[0];
    let endpoints = &account.service("service/front").unwrap().ready_endpoints;
    assert_eq!(fault.targets[&FaultKind::NoPower], [Target::Node("worker-1".into())]);
    assert_eq!(account.workload("deployment/web").unwrap().pods.at(fault.began).unwrap().available, 1);
    assert_eq!((endpoints.at(fault.began), endpoints.last()), (Some(&Some(2)), Some(&Some(1))));
    assert_eq!(account.nodes["worker-1"].state.last(), Some(&NodeState::NotReady));
    Ok(())
}

#[test]
fn neither_does_a_node_that_has_shut_down() -> Result<(), Error> {
    let mut cluster = shop()?;
    cluster.session().shut_down("node/worker-1").unwrap();
    cluster.run_for(Duration::from_secs(5));

    assert_eq!(cluster.account().workload("deployment/web").unwrap().pods.last().unwrap().available, 1);
    Ok(())
}

#[test]
fn a_wrong_selector_loses_every_request_of_a_period() -> Result<(), Error> {
    let mut cluster = shop()?;
    cluster.traffic("service/front", 20)?;
    cluster.kubectl("set selector service front app=wbe")?;
    cluster.run_for(MINUTE);

    let account = cluster.account();
    let traffic = &account.traffic[0];
    let period = 90_000_000_000..100_000_000_000;
    assert_eq!(traffic.lost_in(period.clone()).unwrap().exact(), Some(200));
    assert_eq!(traffic.served_in(period).unwrap().exact(), Some(0));
    assert!(traffic.lost.keys().all(|reason| reason.cause == Some(LossCause::NoEndpoints)));
    assert_eq!(account.service("service/front").unwrap().workloads[0].name, "web");
    Ok(())
}

#[test]
fn pods_follow_their_replica_set_to_a_new_owner() -> Result<(), Error> {
    let available = |cluster: &Cluster| -> Vec<i64> {
        cluster.account().workloads.iter().map(|workload| workload.pods.last().unwrap().available).collect()
    };
    let mut cluster = shop()?;
    cluster.kubectl("delete deployment web --cascade=orphan")?;
    assert_eq!(available(&cluster), [0, 2]);

    cluster.kubectl("create deployment web --image=nginx:1.27 --replicas=2")?;
    cluster.run_for(MINUTE);
    assert_eq!(available(&cluster), [2, 0]);
    Ok(())
}

const RELEASE: &str = r#"
    cluster(#{ nodes: 2, trace: setting("trace", "full") });
    kubectl("create deployment web --image=nginx:1.27 --replicas=2");
    kubectl("expose deployment web --port=80");
    if setting("recreate", false) {
        kubectl(`patch deployment web -p '{"spec":{"strategy":{"type":"Recreate","rollingUpdate":null}}}'`);
    }
    run_until("15s");
    let users = traffic("service/web", #{ rps: 50 });
    kubectl("set image deployment/web nginx=nginx:1.26");
    run_for("30s");

    let seen = account("15s");
    let in_windows = traffic_report(users).windows.reduce(|sum, window| sum + window.lost, 0);
    expect(seen.traffic.web.lost == users.lost && in_windows == users.lost, "all count the same");
    print(`fewest ${seen.workloads["deployment/web"].fewest_available}, lost=${users.lost};`);
"#;

#[test]
fn scripts_diff_and_compare_state_an_outage_at_every_level_of_tracing() {
    let folder = Folder::new("account-readers");
    folder.write("t.rhai", RELEASE);
    for level in ["full", "fingerprint"] {
        let run = format!("run t.rhai --format transcript,trace --set trace={level}");
        folder.run(&format!("{run} --out a")).ends(0).says("fewest 2");
        folder.run(&format!("{run} --out b --set recreate=true")).ends(0).says("fewest 0");
        let transcript = folder.read("b/transcript.txt");
        let lost = transcript.split("lost=").nth(1).unwrap().split(';').next().unwrap();

        let diff = folder.run("diff a b").ends(0).says(&format!("but {lost} in b (the Service has no ready endpoint)"));
        diff.says("Time without pods of deployment/web: none in a");

        folder
            .run(&format!("sweep t.rhai --compare --vary recreate=false,true --set trace={level} --out c"))
            .says("requests lost");
        let compared: Value = serde_json::from_str(&folder.read("c/comparison.json")).unwrap();
        assert_eq!(compared["variants"][1]["runs"][0][1]["requests_lost"].to_string(), lost);
    }
    folder.run("diff b b").says("pods that had an error").says("component crashes and stops");
    folder.run("diff b b --json").says("pods that failed at times").says("processes ended");
    folder.run("diff b b").says("Single objects are not compared").says("unknown");
}

#[test]
fn requests_that_wait_for_a_long_timeout_are_no_good_news() {
    let folder = Folder::new("account-unanswered");
    let script = r#"
        cluster(#{ nodes: 1 });
        kubectl("run web --image=nginx:1.27 --port=80 --expose");
        kubectl("run client --image=nginx:1.27");
        run_for("15s");
        traffic("service/web", #{ from: "pod/client", timeout: "5m" });
        run_for("5s");
        apply(`{apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: {name: web},
            spec: {podSelector: {}, ingress: [{ports: [{port: ${setting("port", 80)}}]}]}}`);
        run_for("10s");
    "#;
    folder.write("t.rhai", script);
    folder.run("run t.rhai --format trace --out a").says("none lost");
    folder.run("run t.rhai --format trace,svg --out b --set port=81").says("without an answer");
    let chart = folder.read("b/timeline.svg");
    assert!(chart.contains("waiting for answers") && !chart.contains("none lost"));
    folder.run("diff a b").says("Unanswered requests of traffic web: none in a");

    folder.run("test t.rhai --update").ends(0);
    folder.run("test t.rhai --set port=81").ends(1).says("requests get no answer: a NetworkPolicy drops them");
}
