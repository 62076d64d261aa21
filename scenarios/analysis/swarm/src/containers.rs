//! Draws how containers behave and what manages them: probes, init containers, sidecars, hooks, memory.

use serde_json::{Value, json};

use super::draw::Draw;

/// Annotation that defines how the main container runs.
pub(super) const RUN: &str = "wavetank.dev/run.main";
/// Annotation that defines the memory usage of the main container.
pub(super) const MEMORY: &str = "wavetank.dev/memory.main";

/// Adds features of typical programs to a pod template, each with some probability. A preStop hook never takes
/// longer than the grace period.
pub(super) fn add_features(draw: &mut Draw, template: &mut Value) {
    let slow = draw.chance(20);
    let listens = if slow { draw.number(1, 8) } else { 0 };
    if slow {
        template["metadata"]["annotations"]["wavetank.dev/listens-after"] = json!(format!("{listens}s"));
    }
    let looks = json!({"path": "/", "port": 80});
    let main = &mut template["spec"]["containers"][0];
    if draw.chance(35) {
        main["readinessProbe"] = json!({
            "httpGet": looks, "periodSeconds": draw.number(1, 5), "failureThreshold": draw.number(1, 3),
        });
    }
    let startup = draw.chance(15);
    if startup {
        main["startupProbe"] = json!({"httpGet": looks, "periodSeconds": draw.number(1, 3), "failureThreshold": 20});
    }
    if draw.chance(25) {
        // Without the delay, the probe would kill a slow program before it listens, every time.
        let delay = if startup { 0 } else { listens + draw.number(1, 5) };
        main["livenessProbe"] = json!({
            "httpGet": looks, "initialDelaySeconds": delay, "periodSeconds": draw.number(2, 10),
            "failureThreshold": draw.number(1, 3),
        });
    }
    let sleep = draw.number(1, 5);
    if draw.chance(20) {
        let grace = template["spec"]["terminationGracePeriodSeconds"].as_u64().unwrap_or(30);
        template["spec"]["containers"][0]["lifecycle"] = json!({"preStop": {"sleep": {"seconds": sleep.min(grace)}}});
    }
    let mut before = Vec::new();
    if draw.chance(15) {
        before.push(json!({"name": "prepare", "image": "busybox:1.36"}));
    }
    if draw.chance(15) {
        let mut sidecar = json!({"name": "proxy", "image": "envoy:1.30", "restartPolicy": "Always"});
        if draw.chance(50) {
            sidecar["startupProbe"] =
                json!({"tcpSocket": {"port": 15_001}, "periodSeconds": 1, "failureThreshold": 20});
        }
        before.push(sidecar);
    }
    if !before.is_empty() {
        template["spec"]["initContainers"] = before.into();
    }
}

/// Whether a pod's annotations make its main container fail repeatedly.
pub(super) fn crashes(annotation: impl Fn(&str) -> Option<String>) -> bool {
    annotation(RUN).is_some_and(|run| run.contains("exit 1")) || annotation(MEMORY).is_some()
}
