//! The recorded calls again, in a whole cluster: their inputs are objects of a saved cluster or manifests, the
//! controllers know only what their informers deliver, and the results are read from etcd.
//!
//! Each test says which calls a cluster can be brought to make.

use serde_json::{Value, json};
use simulation::session::{Overrides, Session};
use wavetank_engine::controllers::deployment::arithmetic::reconcile_new;
use wavetank_engine::kernel::{Duration, Endpoint, Instant};
use wavetank_engine::metrics_server::RESOLUTION;
use wavetank_engine::metrics_server::demand::{Curve, Demand};
use wavetank_engine::objects::calendar::parse_rfc3339_nanos;
use wavetank_engine::objects::{Key, Kind, json as api_json};
use wavetank_engine::protocol::custom_metrics::Series;
use wavetank_engine::{Fault, Process, World};
use wavetank_tests::saved::{self, LONG_AGO, object};

use super::{SHOWN, Sets, folder, int, list, text, vectors};

/// Maximum number of pods of a case, for the sake of time.
const MAX_PODS: i32 = 100;
/// Time from the start of a cluster to the first syncs of its controllers.
const FIRST_SYNC: Duration = Duration::from_millis(1_200);

/// Compares the calls of a kind for which `play` gives a result and the expected one; there have to be `minimum` of
/// them.
fn compare(kind: &str, minimum: usize, play: impl Fn(&Value, &Value) -> Option<(Value, Value)>) {
    let (folder, is_own) = folder();
    let all = vectors(folder);
    let all =
        all.lines().filter(|line| line.contains(kind)).map(|line| serde_json::from_str::<Value>(line).expect("JSON"));
    let played = all.filter(|vector| vector["kind"] == kind).filter_map(|vector| {
        let (got, wanted) = play(&vector["input"], &vector["output"])?;
        Some((got != wanted).then(|| {
            format!("{}\n  input    {}\n  expected {wanted}\n  got      {got}", vector["id"], vector["input"])
        }))
    });
    let played: Vec<Option<String>> = played.collect();
    let wrong: Vec<&String> = played.iter().flatten().collect();
    println!("\ncontrollers/{kind} in a cluster matched {} of {}", played.len() - wrong.len(), played.len());
    wrong.iter().take(SHOWN).for_each(|difference| println!("{difference}"));
    assert!(wrong.is_empty(), "{kind}: {} differ", wrong.len());
    assert!(!is_own || played.len() >= minimum, "{kind}: only {} calls", played.len());
}

fn meta(name: &str, labels: &Value) -> Value {
    json!({"name": name, "namespace": "default", "labels": labels})
}

fn owned(mut object: Value, owner: &Value) -> Value {
    let name = &owner["metadata"]["name"];
    let uid = &owner["metadata"]["uid"];
    object["metadata"]["ownerReferences"] = json!([{"apiVersion": owner["apiVersion"], "kind": owner["kind"], "name": name, "uid": uid, "controller": true}]);
    object
}

/// A Deployment or a ReplicaSet whose pods have these labels.
fn workload(kind: &str, name: &str, labels: &Value, replicas: &Value, image: &str) -> Value {
    let template = json!({"metadata": {"labels": labels}, "spec": {"containers": [{"name": "main", "image": image}]}});
    let spec = json!({"replicas": replicas, "selector": {"matchLabels": labels}, "template": template});
    object("apps/v1", kind, json!({"metadata": meta(name, labels), "spec": spec}))
}

fn node(name: &str, is_ready: bool) -> Value {
    let room = json!({"cpu": "1000", "memory": "4Ti", "pods": "250"});
    saved::node(json!({"metadata": {"name": name}, "status": {"capacity": room, "allocatable": room}}), is_ready)
}

/// A saved cluster in which only the controllers act, so that pods keep their status. They first sync at `now`.
fn only_controllers(objects: &[Value], now: &str) -> World {
    let folder = tempfile::tempdir().expect("a folder");
    let mut setup = saved::setup(folder.path(), objects);
    setup.calendar =
        api_json::instant(parse_rfc3339_nanos(now).expect("a time")).signed_nanos() - FIRST_SYNC.as_nanos() as i64;
    setup.schedulers.clear();
    let nodes = setup.nodes.len() as u32;
    let mut world = World::new(setup.shared());
    for node in 0..nodes {
        world.hang(Process::Kubelet(node));
    }
    world
}

/// Runs a cluster for ten seconds, or until its objects of a kind are as wanted; returns these.
fn run_until(world: &mut World, kind: Kind, is_done: impl Fn(&[Value]) -> bool) -> Vec<Value> {
    let mut until = Instant::START + Duration::from_secs(1);
    let mut seen = (Vec::new(), Vec::new());
    while until < Instant::START + Duration::from_secs(10) {
        world.run_until(until);
        let stored = world.objects(kind);
        let versions: Vec<_> = stored.iter().map(|object| object.meta().resource_version).collect();
        if versions != seen.0 {
            seen = (versions, stored.iter().map(|object| api_json::to_json(object)).collect());
            if is_done(&seen.1) {
                break;
            }
        }
        // Shorter than a write.
        until = world.next_at().expect("an event").max(until + Duration::from_millis(1));
    }
    seen.1
}

/// The sizes of the ReplicaSets after the first sync of their Deployment.
fn resized(input: &Value, output: &Value, is_paused: bool) -> Option<(Value, Value)> {
    let sets: Vec<&Value> =
        list(&input["oldRSs"]).iter().chain(Some(&input["newRS"]).filter(|new| !new.is_null())).collect();
    if !output["error"].is_null() || sets.iter().map(|set| int(&set["replicas"])).sum::<i32>() > MAX_PODS {
        return None;
    }
    let recorded = &input["deployment"];
    let mut deployment = workload("Deployment", "d", &json!({"app": "d"}), &recorded["replicas"], "d-new");
    (deployment["spec"]["strategy"], deployment["spec"]["paused"]) = (recorded["strategy"].clone(), is_paused.into());
    deployment["status"] = json!({"replicas": recorded["statusReplicas"]});
    let mut objects = vec![node("n", true), deployment.clone()];
    for (revision, recorded) in (1..).zip(&sets) {
        let name = text(&recorded["name"]);
        let replicas = &recorded["replicas"];
        let available = &recorded["availableReplicas"];
        let labels = json!({"app": "d", "pod-template-hash": name});
        let mut set = owned(workload("ReplicaSet", name, &labels, replicas, name), &deployment);
        set["metadata"]["creationTimestamp"] = recorded["creationTimestamp"].clone();
        set["metadata"]["annotations"] = recorded["annotations"].clone();
        set["metadata"]["annotations"]["deployment.kubernetes.io/revision"] = format!("{revision}").into();
        set["status"] = json!({
            "replicas": replicas, "fullyLabeledReplicas": replicas, "readyReplicas": available, "availableReplicas": available,
            "terminatingReplicas": 0, "observedGeneration": 1,
        });
        set["metadata"]["generation"] = 1.into();
        for number in 0..int(replicas) {
            let pod = json!({"metadata": meta(&format!("{name}-{number}"), &labels), "spec": set["spec"]["template"]["spec"]});
            let mut pod = owned(object("v1", "Pod", pod), &set);
            if number < int(available) {
                pod["spec"]["nodeName"] = "n".into();
                saved::run(&mut pod);
            }
            objects.push(pod);
        }
        objects.push(set);
    }
    let sizes = |stored: &[Value]| -> Value {
        stored.iter().map(|set| (text(&set["metadata"]["name"]).to_owned(), set["spec"]["replicas"].clone())).collect()
    };
    let mut world = only_controllers(&objects, "2026-06-01T00:00:00Z");
    let end = Instant::START + Duration::from_secs(3);
    let list_versions =
        |world: &World| Vec::from_iter(world.objects(Kind::ReplicaSet).iter().map(|set| set.meta().resource_version));
    world.run_until(Instant::START + Duration::from_secs(1));
    let before = list_versions(&world);
    while world.now() < end && list_versions(&world) == before {
        world.step();
    }

    // The recording is of one call. With watch events, a second sync would go on from its result. The ReplicaSet
    // controller would also write a status between two updates of a set, and the second would end in a conflict.
    let no_events = Fault::WatchDelay { client: Endpoint::ControllerManager(0), by: Duration::from_secs(60) };
    world.begin_fault("no events", vec![no_events]);
    world.run_until(end + Duration::from_secs(1));
    let stored = Vec::from_iter(world.objects(Kind::ReplicaSet).iter().map(|object| api_json::to_json(object)));
    Some((sizes(&stored), output["replicas"].clone()))
}

/// Whether a sync goes on with a rollout: no ReplicaSet with pods was last sized for another number of replicas.
fn is_rolling(sets: &Sets<'_>) -> bool {
    let replicas = sets.deployment.replicas.to_string();
    sets.old
        .iter()
        .chain(&sets.new)
        .all(|set| set.replicas == 0 || set.desired_annotation.is_none_or(|it| it == replicas))
}

/// A paused Deployment only scales.
#[test]
fn a_paused_deployment_scales_its_sets() {
    compare("deployment_scale", 190, |input, output| resized(input, output, true));
}

/// A sync turns to the old sets only if the new one keeps its size.
#[test]
fn a_rollout_takes_its_next_step() {
    compare("deployment_reconcile_new", 19, |input, output| {
        (is_rolling(&Sets::read(input)) && output["scaled"] == true).then(|| resized(input, output, false))?
    });
    compare("deployment_reconcile_old", 20, |input, output| {
        let sets = Sets::read(input);
        let new_stays = reconcile_new(&sets.deployment, sets.new.as_ref()?, &sets.old).is_ok_and(|step| step.is_none());
        (is_rolling(&sets) && new_stays).then(|| resized(input, output, false))?
    });
}

/// A ReplicaSet that wants half of its pods deletes the first ones of the recorded order.
#[test]
fn a_replica_set_deletes_the_recorded_pods() {
    compare("rs_delete_order", 200, |input, output| {
        let order: Vec<&str> = list(&output["order"]).iter().map(text).collect();
        let surplus = order.len().div_ceil(2);
        // Sets are related by their owner. No controller acts for this one.
        let owner = object("v1", "ConfigMap", json!({"metadata": meta("owner", &json!({}))}));
        let mut objects = vec![node("spare", true), owner.clone()];
        let related = list(&input["other_related_pods"]).iter().filter(|pod| super::active(pod)).count();
        for (field, replicas) in [("pods", order.len() - surplus), ("other_related_pods", related)] {
            let name = field.replace('_', "-");
            let labels = json!({"set": field});
            let set = owned(workload("ReplicaSet", &name, &labels, &replicas.into(), "nginx"), &owner);
            for mut pod in list(&input[field]).iter().cloned() {
                pod["metadata"]["labels"] = labels.clone();
                objects.push(owned(object("v1", "Pod", pod), &set));
            }
            objects.push(set);
        }
        let deleted = |stored: &[Value]| -> Vec<&str> {
            let stays = |name: &str| stored.iter().any(|pod| pod["metadata"]["name"] == name && super::active(pod));
            order.iter().copied().filter(|name| !stays(name)).collect()
        };
        let mut world = only_controllers(&objects, text(&input["now"]));
        let stored = run_until(&mut world, Kind::Pod, |stored| deleted(stored).len() >= surplus);
        Some((json!(deleted(&stored)), json!(order[..surplus])))
    });
}

/// Only a collision gives a Deployment a count of collisions.
#[test]
fn a_manifest_gets_the_recorded_hash() {
    let empty = Session::create(&json!({"nodes": 1}), &Overrides::default()).expect("a cluster");
    compare("pod_template_hash", 42, |input, output| {
        input["collisionCount"].is_null().then(|| {
            let mut session = empty.clone();
            let template = &input["template"];
            let spec = json!({"replicas": 0, "selector": {"matchLabels": template["metadata"]["labels"]}, "template": template});
            let deployment = json!({"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "d"}, "spec": spec});
            saved::kubectl(&mut session, "create -f -", &deployment);
            saved::run_for(&mut session, 1);
            let name = session.objects("replicasets").expect("a kind").first().map(|set| set["metadata"]["name"].clone());
            (json!(name), json!(format!("d-{}", text(&output["hash"]))))
        })
    });
}

/// A cluster with these pods, and a Deployment that selects them. It is paused, so it has any size without acting.
fn with_target(replicas: &Value, pods: Vec<Value>) -> Session {
    let mut deployment = workload("Deployment", "d", &json!({"app": "d"}), replicas, "nginx");
    deployment["spec"]["paused"] = true.into();
    let objects: Vec<Value> =
        [node("measured", true), node("silent", false), deployment].into_iter().chain(pods).collect();
    let folder = tempfile::tempdir().expect("a folder");
    let mut setup = saved::setup(folder.path(), &objects);
    setup.metrics_server = Some(RESOLUTION);
    Session::begin(setup, folder.path().to_owned()).expect("a cluster")
}

fn autoscale(session: &mut Session, mut spec: Value) {
    spec["scaleTargetRef"] = json!({"apiVersion": "apps/v1", "kind": "Deployment", "name": "d"});
    let meta = json!({"name": "d"});
    let scaler =
        json!({"apiVersion": "autoscaling/v2", "kind": "HorizontalPodAutoscaler", "metadata": meta, "spec": spec});
    saved::kubectl(session, "apply -f -", &scaler);
}

/// The autoscaler's status after the next sync that changes it.
fn next_status(session: &mut Session) -> Value {
    let status = |session: &Session| session.objects("hpa").expect("a kind")[0]["status"].clone();
    let before = status(session);
    for _ in 0..16 {
        saved::run_for(session, 1);
        if status(session) != before {
            break;
        }
    }
    status(session)
}

fn condition<'a>(status: &'a Value, kind: &str) -> &'a Value {
    list(&status["conditions"]).iter().find(|condition| condition["type"] == kind).unwrap_or(&Value::Null)
}

/// The proposal for the recorded pods, or the error. The age of a sample cannot be chosen, so measured pods must not
/// be starting if the resource is CPU. Pods without a sample are on a node that does not answer.
fn proposal(input: &Value, output: &Value, target: Value) -> Option<(Value, Value)> {
    let resource = text(&input["resource"]);
    let recorded = list(&input["pods"]);
    let is_measured = |pod: &Value| pod.get("metric_milli").is_some();
    let counts = |pod: &&Value| is_measured(pod) && pod["phase"] == "Running" && pod["terminating"] != true;
    let is_settled = |pod: &Value| {
        let ready = int(&pod["ready_transition_age_s"]);
        let sample = int(&pod["metric_age_s"]) + int(&pod["metric_window_s"]);
        pod["ready"] == true && (int(&pod["start_age_s"]) > 300 || ready > sample)
    };
    if resource == "cpu" && !recorded.iter().filter(counts).all(is_settled) || int(&input["currentReplicas"]) == 0 {
        return None;
    }
    let pod = |recorded: &Value| {
        let requests = if recorded["request"].is_null() { json!({}) } else { json!({resource: recorded["request"]}) };
        let container = json!({"name": "main", "image": "nginx", "resources": {"requests": requests}});
        let spec = json!({"containers": [container], "tolerations": [{"operator": "Exists"}]});
        let status = json!({"phase": recorded["phase"]});
        let mut pod =
            json!({"metadata": meta(text(&recorded["name"]), &json!({"app": "d"})), "spec": spec, "status": status});
        pod["spec"]["nodeName"] =
            if is_measured(recorded) && recorded["phase"] != "Pending" { "measured" } else { "silent" }.into();
        if recorded["terminating"] == true {
            pod["metadata"]["deletionTimestamp"] = LONG_AGO.replace("T00", "T01").into();
        }
        if recorded["phase"] == "Running" {
            saved::run(&mut pod);
        }
        object("v1", "Pod", pod)
    };
    let mut session = with_target(&input["currentReplicas"], recorded.iter().map(pod).collect());
    for pod in recorded.iter().filter(|pod| is_measured(pod)) {
        let milli = pod["metric_milli"].as_u64().expect("a value");
        let demand = match resource {
            "cpu" => Demand { cpu_per_pod: Curve::constant(milli * 1_000_000), ..Demand::default() },
            _ => Demand { memory_per_pod: Curve::constant(milli / 1_000), ..Demand::default() },
        };
        session.world_mut().set_demand((Kind::Pod, Key::new("default", text(&pod["name"]))), demand);
    }
    saved::run_for(&mut session, 90);
    let unlimited = |direction: &str| {
        let policies = json!([{"type": "Pods", "value": 100_000, "periodSeconds": 15}]);
        json!({"stabilizationWindowSeconds": 0, "policies": policies, "tolerance": input["tolerance"][direction].to_string()})
    };
    let behavior = json!({"scaleUp": unlimited("scaleUp"), "scaleDown": unlimited("scaleDown")});
    let metric = json!({"type": "Resource", "resource": {"name": resource, "target": target}});
    autoscale(&mut session, json!({"maxReplicas": 100_000, "metrics": [metric], "behavior": behavior}));
    let status = next_status(&mut session);
    let active = condition(&status, "ScalingActive");
    Some(match output["error"].as_str() {
        // Without any sample the metrics API fails before the recorded function is called.
        Some(_) if !recorded.iter().any(|pod| is_measured(pod) && pod["phase"] == "Running") => return None,
        Some(error) => (json!(text(&active["message"]).rsplit(": ").next()), json!(error)),
        None => (status["desiredReplicas"].clone(), json!(int(&output["replicas"]).max(1))),
    })
}

#[test]
fn an_autoscaler_proposes_the_recorded_size() {
    compare("hpa_resource_utilization", 100, |input, output| {
        proposal(input, output, json!({"type": "Utilization", "averageUtilization": input["targetUtilization"]}))
    });
    compare("hpa_resource_average_value", 50, |input, output| {
        let average = format!("{}m", input["targetAverageValue_milli"]);
        proposal(input, output, json!({"type": "AverageValue", "averageValue": average}))
    });
}

/// An external metric makes the earlier recommendations, each for one sync, while the bounds hold the size. That cannot
/// give earlier changes of the size, nor ages that are closer to each other or to the end of a window than two syncs.
#[test]
fn an_autoscaler_remembers_its_recommendations() {
    compare("hpa_normalize", 25, |input, output| {
        let current = &input["currentReplicas"];
        let desired = &input["metricDesiredReplicas"];
        let window = |direction: &str| input["behavior"][direction]["stabilizationWindowSeconds"].as_i64();
        let windows = [window("scaleUp").unwrap_or(0) as i32, window("scaleDown").unwrap_or(300) as i32];
        let mut earlier: Vec<(i32, &Value)> =
            list(&input["recommendations"]).iter().map(|one| (int(&one["age_s"]).max(10), &one["replicas"])).collect();
        earlier.sort_by_key(|(age, _)| -age);
        let is_sharp = earlier.windows(2).any(|pair| pair[0].0 - pair[1].0 <= 16)
            || earlier.iter().any(|(age, _)| windows.iter().any(|window| *window > 0 && (age - window).abs() < 30));
        let has_scaled = ["scaleUpEvents", "scaleDownEvents"].iter().any(|events| !list(&input[events]).is_empty());
        if is_sharp
            || has_scaled
            || !(int(&input["minReplicas"]).max(1)..=int(&input["maxReplicas"])).contains(&int(current))
        {
            return None;
        }
        let past = (windows[0].max(windows[1]) + 30).max(earlier.first().map_or(0, |(age, _)| age + 30));
        let point = |at: i32, replicas: &Value| (Duration::from_secs(at as u64), int(replicas) as u64 * 1_000);
        let pulses = earlier
            .iter()
            .flat_map(|(age, replicas)| [point(past - age - 8, replicas), point(past - age + 8, desired)]);
        let curve = Curve::new([point(0, desired)].into_iter().chain(pulses).collect(), true, None).expect("a curve");
        let mut session = with_target(current, Vec::new());
        let series = Series { metric: "wish".into(), namespace: None, object: None, labels: Default::default(), curve };
        session.world_mut().set_custom_metric(&series);
        let external = json!({"metric": {"name": "wish"}, "target": {"type": "AverageValue", "averageValue": "1"}});
        let spec = |minimum: &Value, maximum: &Value| {
            let metrics = json!([{"type": "External", "external": external}]);
            json!({"minReplicas": minimum, "maxReplicas": maximum, "metrics": metrics, "behavior": input["behavior"]})
        };
        autoscale(&mut session, spec(current, current));
        saved::run_for(&mut session, past as u64);
        autoscale(&mut session, spec(&input["minReplicas"], &input["maxReplicas"]));
        let status = next_status(&mut session);
        let got = json!([status["desiredReplicas"], condition(&status, "ScalingLimited")["reason"]]);
        Some((got, json!([output["desiredReplicas"], output["conditions"]["ScalingLimited"]["reason"]])))
    });
}
