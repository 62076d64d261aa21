//! Turns the steps of a recording into a script, and runs it.

use std::path::PathBuf;

use script::{Options, Script, Unwatched};
use serde_json::Value;

use super::recording::{Action, Fault, NodeSize, Recording};
use super::track::Tracks;
use super::{warnings, watch};

/// The recorded registry took 25 s to serve this image.
const SLOW_IMAGE: &str = "nginx:1.22";
/// The recorder kept the images outside of a small disk, whose file system and runtime took about 19Mi.
const SMALL_IMAGES: &str = r#"images: [#{ name: "busybox:1.36", size: "19Mi" }]"#;
/// The recorder sent each request after the reply to the one before it.
const MILLISECONDS_PER_STEP: u64 = 15;

/// Returns the tracks and the warnings.
pub fn play_recording(recording: &Recording, seed: u64) -> (Tracks, Vec<String>) {
    // Each seed meets the cluster's periodic timers at another phase.
    let start = 120 + 3 * seed;
    let text = write_script(recording, start);
    let script = Script { name: format!("{}.rhai", recording.name), folder: PathBuf::new(), text };
    let mut options = Options::default();
    options.overrides.seed = Some(seed);

    let run = script::run(&script, &options, Box::new(Unwatched));
    let reports: Vec<String> = run.reports.iter().map(|report| report.render(false)).collect();
    assert_eq!(run.exit_code(), 0, "{} with seed {seed}:\n{}", recording.name, reports.join("\n"));

    (watch::read_tracks(recording, &run.transcript, start), warnings::read_warnings(&run.transcript))
}

/// The scenario begins `start` seconds after the cluster.
fn write_script(recording: &Recording, start: u64) -> String {
    let nodes = match &recording.own_node {
        Some(NodeSize { cpu, disk }) => format!(r#"node, node, #{{ cpu: "{cpu}", disk: "{disk}", {SMALL_IMAGES} }}"#),
        None if recording.has_own_node => "node, node, node".to_owned(),
        None => "node, node".to_owned(),
    };
    let pull = if recording.uses_image(SLOW_IMAGE) { "25s" } else { "100ms" };
    let mut lines = vec![
        r#"let node = #{ images: ["busybox:1.36", "nginx:1.25", "nginx:1.26"] }"#.to_owned(),
        format!(r#"let kubelet = #{{ pull: "{pull}", pull_failure: "50ms" }}"#),
        format!(r#"cluster(#{{ nodes: [{nodes}], kubelet: kubelet }})"#),
        format!(r#"kubectl("create namespace {}")"#, recording.name),
        format!(r#"run_until("{}s")"#, start - 1),
    ];

    lines.extend(watch::list_commands(recording).map(|command| format!("start({})", quote(&command))));
    for (number, step) in (1..).zip(&recording.steps) {
        lines.push(format!(r#"run_until("{}ms")"#, (start + step.at) * 1000 + number * MILLISECONDS_PER_STEP));
        lines.push(write_action(&step.action, number));
    }

    lines.push(format!(r#"run_until("{}s")"#, start + u64::from(recording.seconds)));
    lines.push(warnings::write_listing(recording));
    lines.join(";\n") + ";\n"
}

fn write_action(action: &Action, id: u64) -> String {
    match action {
        Action::Request { method, path, body: None } => {
            format!(r#"request(#{{ id: {id}, method: "{method}", target: "{path}" }})"#)
        }
        Action::Request { method, path, body: Some(body) } => {
            let media = if method == "PATCH" { "application/strategic-merge-patch+json" } else { "application/json" };
            let body = quote(&body.to_string());
            format!(r#"request(#{{ id: {id}, method: "{method}", target: "{path}", type: "{media}", body: {body} }})"#)
        }
        Action::Kubectl { kubectl } => format!("start({})", quote(kubectl)),
        Action::Fault { fault, target } => match fault {
            Fault::Stop => format!(r#"crash("kubelet/{target}")"#),
            Fault::Start => format!(r#"restart("kubelet/{target}")"#),
            Fault::PowerOff => format!(r#"crash("node/{target}")"#),
            Fault::Boot => format!(r#"restart("node/{target}")"#),
            Fault::FillDisk => format!(r#"node_pressure("{target}", #{{ nodefs_available: "5%" }})"#),
            Fault::FreeDisk => format!(r#"node_relief("{target}")"#),
            Fault::Lacks => format!(r#"registry_lacks("{target}")"#),
            Fault::Private => format!(r#"private_registry("{target}", "shop", "sample")"#),
            Fault::Reserve => {
                let reserves = r#"kubeReserved: #{ cpu: "600m" }, systemReserved: #{ cpu: "400m" }"#;
                format!(r#"reconfigure("kubelet/{target}", #{{ {reserves} }})"#)
            }
        },
    }
}

/// Scripts read JSON's string literals.
fn quote(text: &str) -> String {
    Value::from(text).to_string()
}
