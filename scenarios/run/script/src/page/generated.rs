//! Records the values that the cluster and kubectl generate, because a lesson may show others in their place, and a
//! snapshot leaves them out.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use api::json::{list, text};
use base64::prelude::{BASE64_STANDARD, Engine};
use kubectl::ReadingKind;
use page::{Form, Generated, Step};
use serde_json::Value;
use simulation::session::workstation::CommandFacts;
use wavetank_engine::World;
use wavetank_engine::kernel::Instant;
use wavetank_engine::objects::{Kind, Object, calendar, json};

use super::{Following, PageRun};

/// Where kubectl reaches the simulated API server.
const SERVER: &str = "127.0.0.1:6443";

impl Following {
    /// Records the generated values of the objects that were written since the last call, deleted ones included.
    pub fn record_generated(&mut self, world: &World) {
        if self.run.page.commands().any(|command| command.shown.is_some()) {
            let objects = list_written(world, &mut self.recorded_revision);
            record_objects(&mut self.run.generated, world, &objects);
            for object in &objects {
                record_configuration(&mut self.run.generated, object);
            }
        }
    }
}

impl PageRun {
    /// All that the run has generated so far.
    pub fn list_generated(&self) -> Generated {
        let mut generated = self.generated.clone();
        generated.add_value(SERVER, Form::AddressAndPort);
        record_constants(&mut generated);
        for step in &self.page.steps {
            match step {
                Step::Command(command) => generated.add_supplied(&command.text),
                Step::File { text, .. } => generated.add_supplied(text),
                _ => {}
            }
        }
        for outcome in self.outcomes.values() {
            record_facts(&mut generated, &outcome.facts, outcome.as_printed());
        }
        generated
    }
}

/// The objects that were written after `revision`, deleted ones included. Advances `revision`.
pub(crate) fn list_written(world: &World, revision: &mut u64) -> Vec<Arc<Object>> {
    // A restored etcd has an older revision.
    let since = if world.revision() < *revision { 0 } else { *revision };
    *revision = world.revision();

    let mut objects = Vec::new();
    let mut changes = 0;
    world.each_change(since, &mut |_, object| {
        changes += 1;
        objects.extend(object.cloned());
    });
    // A compaction removes changes from the history.
    if since == 0 || changes < *revision - since {
        world.each_stored(&mut |_, object, _| {
            if object.meta().resource_version > since {
                objects.push(object.clone());
            }
        });
    }
    objects
}

/// Records the generated values of these objects, and the times that the cluster's clock has shown.
pub(crate) fn record_objects(generated: &mut Generated, world: &World, objects: &[Arc<Object>]) {
    let nodes = if objects.iter().any(|it| it.kind() == Kind::Pod) { world.objects(Kind::Node) } else { Vec::new() };
    for object in objects {
        record_object(generated, object, &nodes);
    }
    for at in [Instant::START, world.now()] {
        generated.add_clock_time(count_seconds(world.setup().wall(at)));
    }
}

/// The times in a ConfigMap are the user's, even if the clock has shown them too.
pub(crate) fn record_configuration(generated: &mut Generated, object: &Object) {
    if object.kind().name() == "ConfigMap" {
        generated.add_source(&json::to_json(object)["data"].to_string());
    }
}

/// Records what all simulated clusters have in common.
pub(crate) fn record_constants(generated: &mut Generated) {
    generated.add_stamp(container_data::images::BUILT);
    // The header names the cluster's key. Its last letters change if more fields follow.
    let token = certificates::token::digested("");
    generated.set_token_header(&token[..token.find('.').expect("a token has a header") - 4]);
}

/// Records the ages, measurements and times that the programs of a command have reported.
pub(crate) fn record_facts(generated: &mut Generated, facts: &CommandFacts, output: &str) {
    for text in &facts.timed {
        generated.add_timed(text);
    }
    if facts.readings.is_empty() {
        return;
    }
    let mut words_before: BTreeMap<&str, BTreeSet<&str>> = BTreeMap::new();
    for words in output.lines().map(str::split_whitespace) {
        for (before, word) in std::iter::once("").chain(words.clone()).zip(words) {
            words_before.entry(word).or_default().insert(before);
        }
    }

    let mut cells = BTreeMap::new();
    for reading in &facts.readings {
        let word = reading.word.as_str();
        let form = match reading.kind {
            ReadingKind::AgeInTable | ReadingKind::AgeInText => Form::Duration,
            ReadingKind::Usage | ReadingKind::Version => Form::Number,
            ReadingKind::LocalPort => Form::AddressAndPort,
            ReadingKind::Random if word.contains('.') => Form::Token,
            ReadingKind::Random => Form::NamePart,
            ReadingKind::Uid => Form::Uid,
        };
        if matches!(reading.kind, ReadingKind::Random | ReadingKind::Uid | ReadingKind::Version) {
            // The parts of a bootstrap token are also shown apart.
            for value in word.split('.').chain([word]) {
                generated.add_value(value, form);
            }
            continue;
        }
        generated.add_reading(&reading.before, word, form);
        if words_before.get(word).is_some_and(|before| before.contains(reading.before.as_str())) {
            words_before.remove(word);
        } else if reading.kind != ReadingKind::AgeInText {
            cells.insert(word, form);
        }
    }

    // A program such as `awk` has given these cells other neighbours.
    for (word, form) in cells {
        for before in words_before.get(word).into_iter().flatten() {
            generated.add_reading(before, word, form);
        }
    }
}

fn record_object(generated: &mut Generated, object: &Object, nodes: &[Arc<Object>]) {
    let meta = object.meta();
    generated.add_value(&meta.uid.to_string(), Form::Uid);
    if let Some(deletion) = &meta.deletion {
        generated.add_stamp(count_seconds(deletion.at));
    }
    // The pod of a StatefulSet has a prefix, but its ordinal is not random.
    if let Some(suffix) = meta.generate_name.as_ref().and_then(|prefix| meta.name.strip_prefix(&**prefix))
        && meta.labels.get("statefulset.kubernetes.io/pod-name").is_none()
    {
        generated.add_value(suffix, Form::NamePart);
    }
    // A controller appends the hash of a template, or the minute of a CronJob's run.
    if matches!(object.kind().name(), "ReplicaSet" | "ControllerRevision" | "Job")
        && let Some(owner) = meta.controller()
        && let Some(part) = meta.name.strip_prefix(&*owner.name).and_then(|rest| rest.strip_prefix('-'))
        && (object.kind() != Kind::Job || part.len() >= 8 && part.parse::<u64>().is_ok())
    {
        generated.add_value(part, Form::NamePart);
    }

    match object.kind() {
        Kind::Pod => record_pod(generated, &json::to_json(object), nodes),
        Kind::Service => record_service(generated, &json::with_managed_fields(object)),
        Kind::Node => record_node(generated, &json::to_json(object)),
        Kind::Lease => {
            // A leader's identity is its host and a random id.
            if let Some((_, id)) = text(&json::to_json(object), "/spec/holderIdentity").rsplit_once('_') {
                generated.add_value(id, Form::Uid);
            }
        }
        Kind::Event => record_pull_times(generated, &json::to_json(object)),
        kind if kind.name() == "Secret" && meta.name.starts_with("bootstrap-token-") => {
            if let Some(time) = read_expiration(&json::to_json(object)) {
                generated.add_stamp(time);
            }
        }
        kind if kind.name() == "Secret" && meta.annotations.get("kubernetes.io/service-account.uid").is_some() => {
            generated.add_value(text(&json::to_json(object), "/data/token"), Form::Token);
        }
        _ => {}
    }
}

/// [s since 1970]
fn count_seconds(at: Instant) -> i64 {
    json::unix(at).div_euclid(1_000_000_000)
}

/// When a token that kubeadm has created expires. [s since 1970]
fn read_expiration(secret: &Value) -> Option<i64> {
    let time = BASE64_STANDARD.decode(text(secret, "/data/expiration")).ok()?;
    calendar::parse_rfc3339(str::from_utf8(&time).ok()?).ok()
}

fn record_pod(generated: &mut Generated, pod: &Value, nodes: &[Arc<Object>]) {
    generated.add_value(text(pod, "/status/podIP"), Form::Address);
    for volume in list(pod, "/spec/volumes") {
        if let Some(suffix) = text(volume, "/name").strip_prefix("kube-api-access-") {
            generated.add_value(suffix, Form::NamePart);
        }
    }
    let statuses = ["/status/containerStatuses", "/status/initContainerStatuses", "/status/ephemeralContainerStatuses"];
    for status in statuses.iter().flat_map(|pointer| list(pod, pointer)) {
        generated.add_value(text(status, "/containerID"), Form::Id);
        if !text(status, "/image").contains('@') {
            generated.add_value(text(status, "/imageID"), Form::Id);
        }
    }

    // Before the scheduler has added a condition, a node's name can only be the lesson's.
    if list(pod, "/status/conditions").is_empty() {
        let is_pinned = pod["spec"]["nodeName"].is_string() || selects_one_node(pod, nodes);
        generated.add_pod(text(pod, "/metadata/name"), is_pinned);
    }
}

fn selects_one_node(pod: &Value, nodes: &[Arc<Object>]) -> bool {
    let Some(selector) = pod["spec"]["nodeSelector"].as_object() else { return false };
    let is_selected = |node: &&Arc<Object>| {
        let labels = &node.meta().labels;
        selector.iter().all(|(key, value)| labels.get(key.as_str()).is_some_and(|label| value == &**label))
    };
    nodes.iter().filter(is_selected).take(2).count() == 1
}

/// A field that a client has set has a manager, and a field that the API server has allocated has none.
fn record_service(generated: &mut Generated, service: &Value) {
    let managers = list(service, "/metadata/managedFields");
    let mut record_field = |field: &str, value: &str, form: Form| {
        if managers.iter().all(|manager| manager["fieldsV1"]["f:spec"].pointer(field).is_none()) {
            generated.add_value(value, form);
        }
    };
    let address = text(service, "/spec/clusterIP");
    if address != "None" {
        record_field("/f:clusterIP", address, Form::Address);
    }
    for port in list(service, "/spec/ports").iter().filter(|port| port["nodePort"].is_u64()) {
        let field = format!(r#"/f:ports/k:{{"port":{},"protocol":{}}}/f:nodePort"#, port["port"], port["protocol"]);
        record_field(&field, &port["nodePort"].to_string(), Form::NodePort);
    }
    if let Some(port) = service["spec"]["healthCheckNodePort"].as_u64() {
        record_field("/f:healthCheckNodePort", &port.to_string(), Form::NodePort);
    }
    for ingress in list(service, "/status/loadBalancer/ingress") {
        record_field("/f:loadBalancerIP", text(ingress, "/ip"), Form::Address);
    }

    // The name server has the tenth address, also in a cluster without a Service for it.
    if text(service, "/metadata/name") == "kubernetes" {
        record_hosts(generated, address, &[10]);
    }
}

fn record_node(generated: &mut Generated, node: &Value) {
    generated.add_node(text(node, "/metadata/name"));
    for address in list(node, "/status/addresses").iter().filter(|address| address["type"] != "Hostname") {
        generated.add_value(text(address, "/address"), Form::Address);
    }
    // The network itself, its gateway and its broadcast address.
    record_hosts(generated, text(node, "/spec/podCIDR"), &[0, 1, 255]);
    for field in ["kernelVersion", "osImage", "containerRuntimeVersion", "machineID", "systemUUID", "bootID"] {
        generated.add_value(text(node, &format!("/status/nodeInfo/{field}")), Form::Text);
    }
}

fn record_hosts(generated: &mut Generated, address: &str, hosts: &[u8]) {
    let Some((network, _)) = address.rsplit_once('.') else { return };
    for host in hosts {
        generated.add_value(&format!("{network}.{host}"), Form::Address);
    }
}

/// The kubelet's event has the duration of a pull only in its message.
fn record_pull_times(generated: &mut Generated, event: &Value) {
    if event["reason"] == "Pulled" {
        let words = text(event, "/message").split(' ');
        for (before, word) in words.clone().zip(words.skip(1)) {
            if word.trim_start_matches('(').starts_with(|letter: char| letter.is_ascii_digit()) {
                generated.add_reading(before, word, Form::Duration);
            }
        }
    }
}
