use std::sync::Arc;

use serde_json::json;
use simulation::session::{Overrides, Session};

use super::*;
use crate::admission::Programs;
use crate::invariants::Watcher;

#[test]
fn shares_are_rounded_as_upstream_does() {
    let percent = |text: &str| IntOrPercent::Percent(text.into());
    assert_eq!((resolve(&percent("25%"), 5, true), resolve(&percent("25%"), 5, false)), (2, 1));
    assert_eq!(unavailable(&percent("25%"), &IntOrPercent::Int(0), 3), 1);
    assert_eq!(unavailable(&IntOrPercent::Int(5), &IntOrPercent::Int(1), 3), 3);
}

#[test]
fn only_values_from_the_start_of_a_sync_and_the_latest_ones_justify_a_write() {
    let at = |seconds| Instant::START.after(Duration::from_secs(seconds));
    let write = |sync_began, stored| Write { sync_began: at(sync_began), stored: at(stored) };
    let mut values = Values::default();
    for (value, seconds) in [(8, 1), (3, 10), (20, 15), (5, 16)] {
        values.set(value, at(seconds));
    }

    // A cache may be two seconds old.
    assert_eq!((values.maximum_for(write(11, 11)), values.is_steady_for(write(11, 11))), (8, false));
    assert_eq!((values.maximum_for(write(13, 13)), values.is_steady_for(write(13, 13))), (3, true));

    // This slow sync has read 8, and can never have seen 3 or 20.
    let slow = write(9, 30);
    assert_eq!((values.minimum_for(slow), values.maximum_for(slow), values.is_steady_for(slow)), (5, 8, false));
}

#[test]
fn a_sync_goes_on_creating_pods_after_its_replica_set_was_scaled_down() {
    let mut cluster = Cluster::with_deployment(2);
    cluster.delay_writes("pods", "CREATE");

    cluster.kubectl_and_wait("scale deployment/web --replicas=8", 1).unwrap();
    cluster.kubectl_and_wait("scale deployment/web --replicas=7", 1).unwrap();
    assert_eq!((cluster.wanted_pods(), cluster.active_pods()), (7, 2));

    cluster.wait(30).unwrap();
    assert_eq!((cluster.most_pods, cluster.active_pods()), (8, 7));
}

#[test]
fn a_sync_raises_a_replica_set_after_its_deployment_was_scaled_down() {
    let mut cluster = Cluster::with_deployment(2);
    cluster.delay_writes("replicasets", "UPDATE");

    cluster.kubectl_and_wait("scale deployment/web --replicas=8", 1).unwrap();
    cluster.kubectl_and_wait("scale deployment/web --replicas=2", 5).unwrap();
    assert_eq!(cluster.wanted_pods(), 8);
}

#[test]
fn a_pod_too_many_is_found_once_the_slow_sync_has_ended() {
    let mut cluster = Cluster::with_deployment(2);
    cluster.delay_writes("pods", "CREATE");
    cluster.kubectl_and_wait("scale deployment/web --replicas=8", 1).unwrap();
    cluster.kubectl_and_wait("scale deployment/web --replicas=7", 30).unwrap();

    let set = cluster.session.world().objects(Kind::ReplicaSet)[0].meta().clone();
    let owner = json!({
        "apiVersion": "apps/v1", "kind": "ReplicaSet", "name": &*set.name, "uid": set.uid.to_string(), "controller": true,
    });
    cluster.apply(&json!({
        "apiVersion": "v1", "kind": "Pod",
        "metadata": {"name": "extra", "ownerReferences": [owner]},
        "spec": {"containers": [{"name": "main", "image": "nginx:1.27"}]},
    }));

    assert_eq!(cluster.wait(10).unwrap_err().text, "with extra it has 8 active pods and wants 7");
}

/// A cluster with the Deployment `web`, whose invariants are checked after every event.
struct Cluster {
    session: Session,
    watcher: Watcher,
    /// The highest number of active pods so far.
    most_pods: usize,
}

impl Cluster {
    fn with_deployment(replicas: u32) -> Self {
        let mut session = Session::create(&json!({"nodes": 2}), &Overrides::default()).unwrap();
        session.world_mut().set_scripts(Arc::new(Programs));

        let mut cluster = Cluster { watcher: Watcher::new(session.world()), session, most_pods: 0 };
        cluster
            .kubectl_and_wait(&format!("create deployment web --image=nginx:1.27 --replicas={replicas}"), 30)
            .unwrap();
        cluster
    }

    /// Makes each such write take five seconds, which is longer than [`LAG`]. A slow webhook does not count as a fault.
    fn delay_writes(&mut self, resource: &str, operation: &str) {
        let rule = json!({"api_groups": ["*"], "resources": [resource], "operations": [operation]});
        let settings = json!({"kind": "validating", "latency": "5s", "rules": [rule]});
        let webhook = simulation::spec::webhooks::webhook("slow", settings.as_object().unwrap()).unwrap();

        self.session.world_mut().add_webhook_server(webhook.server);
        self.apply(&webhook.configuration);
        self.wait(5).unwrap();
    }

    fn apply(&mut self, manifest: &serde_json::Value) {
        self.session.start_kubectl(["apply", "-f", "-"].map(str::to_owned).to_vec(), Some(manifest.to_string()));
    }

    fn kubectl_and_wait(&mut self, line: &str, seconds: u64) -> Held {
        self.session.start_kubectl(line.split(' ').map(str::to_owned).collect(), None);
        self.wait(seconds)
    }

    fn wait(&mut self, seconds: u64) -> Held {
        let end = self.session.now() + Duration::from_secs(seconds).as_nanos();
        while self.session.next_at().is_some_and(|next| next <= end) {
            self.session.step();
            self.watcher.check(self.session.world())?;
            self.most_pods = self.most_pods.max(self.active_pods());
        }

        self.session.run_until(end);
        Ok(())
    }

    fn active_pods(&self) -> usize {
        self.watcher.objects.of(Kind::Pod).filter(|object| object.as_pod().is_some_and(|pod| pod.active())).count()
    }

    fn wanted_pods(&self) -> i32 {
        let sets = self.watcher.objects.of(Kind::ReplicaSet).filter_map(|object| object.as_replica_set());
        sets.map(|set| set.spec.replicas).sum()
    }
}
