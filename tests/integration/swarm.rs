//! Random kubectl commands never cause an internal error, and afterwards the cluster reaches the desired state.

use proptest::prelude::*;
use proptest::test_runner::RngSeed;
use serde_json::{Value, json};
use simulation::session::{Overrides, Session};

const SECOND: u64 = 1_000_000_000;

/// Commands of a user. Some are invalid in some states, and kubectl has to report that.
#[derive(Clone, Debug)]
enum Command {
    Create { name: u8, replicas: u8 },
    Scale { name: u8, replicas: u8 },
    SetImage { name: u8, tag: u8 },
    Pause { name: u8 },
    Resume { name: u8 },
    Undo { name: u8 },
    Restart { name: u8 },
    DeletePod { nth: u8 },
    DeletePodNow { nth: u8 },
    DeleteReplicaSet { nth: u8, cascade: u8 },
    DeleteDeployment { name: u8, cascade: u8 },
    Cordon { node: u8 },
    Uncordon { node: u8 },
    Apply { name: u8, replicas: u8 },
    Nonsense { which: u8 },
}

fn command() -> impl Strategy<Value = Command> {
    use Command::*;
    let name = 0..3u8;
    let replicas = 0..6u8;
    prop_oneof![
        3 => (0..2u8, replicas.clone()).prop_map(|(name, replicas)| Create { name, replicas }),
        3 => (name.clone(), replicas.clone()).prop_map(|(name, replicas)| Scale { name, replicas }),
        3 => (name.clone(), 5..8u8).prop_map(|(name, tag)| SetImage { name, tag }),
        1 => name.clone().prop_map(|name| Pause { name }),
        1 => name.clone().prop_map(|name| Resume { name }),
        2 => name.clone().prop_map(|name| Undo { name }),
        1 => name.clone().prop_map(|name| Restart { name }),
        3 => any::<u8>().prop_map(|nth| DeletePod { nth }),
        1 => any::<u8>().prop_map(|nth| DeletePodNow { nth }),
        1 => (any::<u8>(), 0..3u8).prop_map(|(nth, cascade)| DeleteReplicaSet { nth, cascade }),
        1 => (0..3u8, 0..3u8).prop_map(|(name, cascade)| DeleteDeployment { name, cascade }),
        1 => (0..4u8).prop_map(|node| Cordon { node }),
        1 => (0..4u8).prop_map(|node| Uncordon { node }),
        2 => (name, replicas).prop_map(|(name, replicas)| Apply { name, replicas }),
        1 => (0..6u8).prop_map(|which| Nonsense { which }),
    ]
}

fn nth_name(session: &Session, resource: &str, nth: u8) -> Option<String> {
    let objects = session.objects(resource).expect("a known resource");
    let own: Vec<&Value> = objects.iter().filter(|object| object["metadata"]["namespace"] == "default").collect();
    if own.is_empty() {
        return None;
    }
    own[nth as usize % own.len()]["metadata"]["name"].as_str().map(str::to_owned)
}

fn line(session: &Session, command: &Command) -> Option<(String, Option<String>)> {
    let cascades = ["background", "foreground", "orphan"];
    let text = match command {
        Command::Create { name, replicas } => {
            format!("create deployment web-{name} --image=nginx:1.25 --replicas={replicas}")
        }
        Command::Scale { name, replicas } => format!("scale deployment web-{name} --replicas={replicas}"),
        Command::SetImage { name, tag: 7 } => format!("set image deployment/web-{name} nginx=nginx:does-not-exist"),
        Command::SetImage { name, tag } => format!("set image deployment/web-{name} nginx=nginx:1.2{tag}"),
        Command::Pause { name } => format!("rollout pause deployment/web-{name}"),
        Command::Resume { name } => format!("rollout resume deployment/web-{name}"),
        Command::Undo { name } => format!("rollout undo deployment/web-{name}"),
        Command::Restart { name } => format!("rollout restart deployment/web-{name}"),
        Command::DeletePod { nth } => format!("delete pod {} --wait=false", nth_name(session, "pods", *nth)?),
        Command::DeletePodNow { nth } => {
            format!("delete pod {} --grace-period=0 --force", nth_name(session, "pods", *nth)?)
        }
        Command::DeleteReplicaSet { nth, cascade } => {
            let name = nth_name(session, "replicasets", *nth)?;
            format!("delete rs {name} --cascade={} --wait=false", cascades[*cascade as usize % 3])
        }
        Command::DeleteDeployment { name, cascade } => {
            format!("delete deployment web-{name} --cascade={} --wait=false", cascades[*cascade as usize % 3])
        }
        Command::Cordon { node } => format!("cordon worker-{node}"),
        Command::Uncordon { node } => format!("uncordon worker-{node}"),
        Command::Apply { name, replicas } => {
            // One Deployment always has the strategy Recreate. Changing to it and scaling during a rollout would never
            // finish: `scale` handles several active ReplicaSets only for rolling updates, so the scaling event is
            // never processed. This follows from upstream's source; there is no recording of it.
            let strategy = if *name == 2 { "Recreate" } else { "RollingUpdate" };
            let manifest = json!({
                "apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": format!("web-{name}")},
                "spec": {
                    "replicas": replicas, "strategy": {"type": strategy},
                    "selector": {"matchLabels": {"app": format!("web-{name}")}},
                    "template": {
                        "metadata": {"labels": {"app": format!("web-{name}")}},
                        "spec": {"containers": [{"name": "nginx", "image": "nginx:1.25"}]},
                    },
                },
            });
            return Some(("apply -f -".to_owned(), Some(manifest.to_string())));
        }
        Command::Nonsense { which } => {
            let lines = [
                "get nothing",
                "scale deployment missing --replicas=2",
                "apply -f -",
                "delete pod",
                "rollout status deployment/none",
                "create deployment UPPER --image=",
            ];
            return Some((lines[*which as usize % lines.len()].to_owned(), Some("kind: {".to_owned())));
        }
    };
    Some((text, None))
}

/// Lets the cluster reach a stable state: nothing paused, nothing cordoned, no missing images.
fn settle(session: &mut Session) {
    let mut lines: Vec<String> = (1..4).map(|node| format!("uncordon worker-{node}")).collect();
    for deployment in session.objects("deployments").expect("deployments") {
        let name = deployment["metadata"]["name"].as_str().unwrap_or_default();
        lines.push(format!("rollout resume deployment/{name}"));
        lines.push(format!("set image deployment/{name} nginx=nginx:1.25"));
    }
    for line in lines {
        start(session, &line, None);
        let now = session.now();
        session.run_until(now + SECOND);
    }
    let now = session.now();
    session.run_until(now + 400 * SECOND);
}

fn start(session: &mut Session, line: &str, stdin: Option<String>) {
    session.start_kubectl(line.split_whitespace().map(str::to_owned).collect(), stdin);
}

fn owners_of(object: &Value) -> Vec<&Value> {
    object["metadata"]["ownerReferences"].as_array().into_iter().flatten().collect()
}

fn check(session: &Session) -> Result<(), TestCaseError> {
    let pods = session.objects("pods").expect("pods");
    for pod in &pods {
        prop_assert!(pod["metadata"]["deletionTimestamp"].is_null(), "still terminating: {pod}");
    }
    // No object has a deleted owner: dependents are deleted with it, or orphaned and have none.
    let sets = session.objects("replicasets").expect("replica sets");
    let deployments = session.objects("deployments").expect("deployments");
    for (dependents, owners) in [(&pods, &sets), (&sets, &deployments)] {
        for owner in dependents.iter().flat_map(|dependent| owners_of(dependent)) {
            prop_assert!(owners.iter().any(|object| object["metadata"]["uid"] == owner["uid"]), "dangling: {}", owner);
        }
    }
    for deployment in &deployments {
        let name = deployment["metadata"]["name"].as_str().unwrap_or_default();
        let wanted = deployment["spec"]["replicas"].as_i64().unwrap_or(0);
        let status = &deployment["status"];
        let number = |field: &str| status[field].as_i64().unwrap_or(0);
        let numbers = ["replicas", "updatedReplicas", "readyReplicas", "availableReplicas"].map(number);
        prop_assert_eq!(numbers, [wanted; 4], "deployment {}: {}", name, status);
        prop_assert_eq!(&status["observedGeneration"], &deployment["metadata"]["generation"]);
        // Pods orphaned by an old ReplicaSet keep running: no current ReplicaSet has their hash, so none adopts them.
        let own = pods.iter().filter(|pod| {
            let image = &pod["spec"]["containers"][0]["image"];
            pod["metadata"]["labels"]["app"] == name && *image == "nginx:1.25" && !owners_of(pod).is_empty()
        });
        prop_assert_eq!(own.count() as i64, wanted, "pods of {}", name);
    }
    Ok(())
}

proptest! {
    #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), max_shrink_iters: 500, failure_persistence: None, ..ProptestConfig::default() })]

    #[test]
    #[ignore = "slow"]
    fn any_commands_end_in_what_is_wanted(
        seed in 0..1_000_000u64,
        members in prop_oneof![Just(1), Just(3)],
        commands in prop::collection::vec((command(), 0..6_000u64), 1..25),
    ) {
        let spec = json!({"nodes": 3, "etcd": members, "seed": seed, "trace": "fingerprint"});
        let mut session = Session::create(&spec, &Overrides::default()).expect("a cluster");
        for (command, wait_ms) in &commands {
            if let Some((line, stdin)) = line(&session, command) {
                start(&mut session, &line, stdin);
            }
            let now = session.now();
            session.run_until(now + wait_ms * 1_000_000);
        }
        settle(&mut session);
        check(&session)?;
    }
}
