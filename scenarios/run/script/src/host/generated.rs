//! Records for the snapshot what a run has generated. A run without a snapshot records nothing.
//!
//! Beyond [what a lesson excuses](crate::page::generated), a snapshot leaves out counts and measurements.

use api::json::{list, text};
use page::{Form, Generated};
use serde_json::Value;
use simulation::session::Nanos;
use simulation::session::workstation::{CommandFacts, CommandJournal};
use wavetank_engine::World;
use wavetank_engine::objects::{Kind, Object, json};

use super::Host;
use crate::imports::lock;
use crate::outline::{Outline, ScriptTimes};
use crate::page::generated::{list_written, record_constants, record_facts, record_objects};

impl Host {
    pub fn has_snapshot(&self) -> bool {
        self.options.overrides.record_states
    }

    /// Must be called before a compaction or a new cluster has removed the objects from etcd's history.
    pub(super) fn record_generated(&mut self) {
        if self.has_snapshot()
            && let Some(session) = &self.session
        {
            self.outline.record_generated(session.world());
        }
        if let Some(times) = self.closures.as_ref().and_then(|closures| closures.given_times.as_ref()) {
            self.outline.times.texts.append(&mut lock(times));
        }
    }

    /// Completes the record at the end of the script, in the cluster and in its copies.
    pub fn conclude_generated(&mut self) {
        if !self.has_snapshot() {
            return;
        }
        record_constants(&mut self.outline.generated);
        self.record_rest();
        for number in 0..self.asides.len() {
            self.exchange(number);
            self.record_rest();
            self.exchange(number);
        }
    }

    fn record_rest(&mut self) {
        self.record_generated();
        let Some(session) = &mut self.session else { return };
        let mut outside_of_terminal = CommandFacts::default();
        outside_of_terminal.readings.extend(CommandJournal(session).take_readings());
        record_facts(&mut self.outline.generated, &outside_of_terminal, "");
        for process in self.processes.values() {
            record_facts(&mut self.outline.generated, &process.facts, &process.output);
        }
    }

    /// Where to note the times that the script is given; `None` if no snapshot needs them.
    pub fn script_times(&mut self) -> Option<&mut ScriptTimes> {
        self.has_snapshot().then_some(&mut self.outline.times)
    }

    /// Notes the times in a report, which are in seconds.
    pub fn note_measured(&mut self, seconds: impl Iterator<Item = f64>) {
        if let Some(times) = self.script_times() {
            times.measured.extend(seconds.map(|seconds| (seconds * 1e9).round() as Nanos));
        }
    }
}

impl Outline {
    /// Records the generated values of the objects that were written since the last call.
    pub fn record_generated(&mut self, world: &World) {
        let objects = list_written(world, &mut self.recorded_revision);
        for object in &objects {
            record_for_snapshot(&mut self.generated, object);
        }
        record_objects(&mut self.generated, world, &objects);
    }
}

fn record_for_snapshot(generated: &mut Generated, object: &Object) {
    let meta = object.meta();
    // The suffix follows no dash if the prefix has none, or was cut.
    if meta.generate_name.as_ref().is_some_and(|prefix| !prefix.ends_with('-') || !meta.name.starts_with(&**prefix))
        && let Some(end) = meta.name.rsplit('-').next()
    {
        generated.add_value(end, Form::NamePart);
    }

    match object.kind() {
        Kind::Pod => record_containers(generated, &json::to_json(object)),
        Kind::Event => record_event(generated, &json::to_json(object)),
        Kind::Node => {
            let node = json::to_json(object);
            for field in ["machineID", "systemUUID", "bootID"] {
                generated.add_value(text(&node["status"]["nodeInfo"], &format!("/{field}")), Form::Id);
            }
        }
        kind if kind.name() == "HorizontalPodAutoscaler" => record_utilisation(generated, &json::to_json(object)),
        _ => {}
    }
}

fn record_containers(generated: &mut Generated, pod: &Value) {
    for status in ["/status/containerStatuses", "/status/initContainerStatuses"].iter().flat_map(|it| list(pod, it)) {
        if let Some((_, id)) = text(status, "/containerID").split_once("://") {
            generated.add_value(id, Form::Id);
        }
        if let Some(count @ 1..) = status["restartCount"].as_u64() {
            generated.add_field("restartCount", &count.to_string());
            generated.add_field("Restart Count", &count.to_string());
        }
        record_measures(generated, text(status, "/state/waiting/message"), &["back-off"]);
    }
    if pod["status"]["reason"] == "Evicted" {
        record_measures(generated, text(pod, "/status/message"), &["available", "using"]);
    }
}

fn record_event(generated: &mut Generated, event: &Value) {
    // The name ends with the time of the event, in hexadecimal.
    if let Some((_, time)) = text(event, "/metadata/name").rsplit_once('.').filter(|(_, time)| time.len() == 16) {
        generated.add_value(time, Form::Id);
    }
    if event["reason"] == "Evicted" {
        record_measures(generated, text(event, "/message"), &["available", "using"]);
    }
}

/// The kubelet has these values only in its messages, each behind its name.
fn record_measures(generated: &mut Generated, message: &str, names: &[&'static str]) {
    let words = message.split(' ').map(|word| word.trim_end_matches([':', ',', '.']));
    for (before, word) in words.clone().zip(words.skip(1)) {
        if let Some(name) = names.iter().find(|name| **name == before) {
            generated.add_field(name, word);
        }
    }
}

/// As `kubectl get` and `kubectl describe` show it.
fn record_utilisation(generated: &mut Generated, autoscaler: &Value) {
    for metric in list(autoscaler, "/status/currentMetrics") {
        let current = &metric.get("resource").unwrap_or(&metric["containerResource"])["current"];
        if let Some(percent) = current["averageUtilization"].as_u64() {
            generated.add_field("cpu", &format!("{percent}%"));
            generated.add_field("memory", &format!("{percent}%"));
            generated.add_field("of request)", &format!("{percent}% ({})", text(current, "/averageValue")));
        }
    }
}
