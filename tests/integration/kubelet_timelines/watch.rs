//! The `kubectl get --watch` commands that follow a scenario, and the tracks that their output gives.

use serde_json::Value;
use simulation::transcript::Transcript;

use super::recording::{OWN_NODE, Recording};
use super::track::Tracks;

const AS_JSON: &str = r#"-o 'jsonpath={@}{"\n"}'"#;

#[derive(Clone, Copy)]
enum Watch {
    PodRows,
    PodPhases,
    EndpointSlices,
    Jobs,
    StatefulSets,
    OwnNode,
}

impl Watch {
    /// In the order in which they start.
    const ALL: [Watch; 6] =
        [Watch::PodRows, Watch::PodPhases, Watch::EndpointSlices, Watch::Jobs, Watch::StatefulSets, Watch::OwnNode];
}

/// The script must start these before any other background command, because their output is found by their numbers.
pub fn list_commands(recording: &Recording) -> impl Iterator<Item = String> {
    Watch::ALL.into_iter().map(|watch| {
        let arguments = match watch {
            Watch::PodRows => "pods --no-headers --output-watch-events".to_owned(),
            Watch::PodPhases => format!("pods {AS_JSON}"),
            Watch::EndpointSlices => format!("endpointslices {AS_JSON}"),
            Watch::Jobs => format!("jobs {AS_JSON}"),
            Watch::StatefulSets => format!("statefulsets {AS_JSON}"),
            Watch::OwnNode => format!("nodes --field-selector metadata.name={OWN_NODE} {AS_JSON}"),
        };
        format!("get {arguments} -n {} --watch", recording.name)
    })
}

/// Reads the output of the [commands](list_commands). The scenario began at the second `start` of the transcript.
pub fn read_tracks(recording: &Recording, transcript: &Transcript, start: u64) -> Tracks {
    let entries: Vec<_> = transcript.entries().collect();
    let mut tracks = Tracks::new();
    for (number, watch) in (1..).zip(Watch::ALL) {
        let prefix = format!("[{number}] ");
        let mut reader = Reader { recording, watch, pods: Vec::new() };
        for entry in &entries {
            let second = entry.at.saturating_sub(start * 1_000_000_000) as f64 / 1e9;
            let lines = entry.text.lines().filter_map(|line| line.strip_prefix(&prefix));
            for line in lines.filter(|line| !line.starts_with("No resources found")) {
                for (name, state) in reader.read_states(line) {
                    tracks.entry(name).or_default().observe(second, state);
                }
            }
        }
    }
    tracks
}

/// Reads the lines of one watch.
struct Reader<'a> {
    recording: &'a Recording,
    watch: Watch,
    /// The UIDs of the pods in the order of their creation; for the table, which has no UIDs, their names.
    pods: Vec<String>,
}

impl Reader<'_> {
    /// The states that a line shows, each with the name of its track.
    fn read_states(&mut self, line: &str) -> Vec<(String, String)> {
        let object = || serde_json::from_str::<Value>(line).unwrap_or_else(|error| panic!("{error}: {line}"));
        match self.watch {
            Watch::PodRows | Watch::PodPhases if !self.recording.pods => Vec::new(),
            Watch::PodRows => vec![self.read_pod_row(line)],
            Watch::PodPhases => self.read_final_phase(&object()).into_iter().collect(),
            Watch::EndpointSlices => count_endpoints(&object()),
            Watch::Jobs => vec![("job".to_owned(), join_true_conditions(&object(), "running"))],
            Watch::StatefulSets => vec![("revision".to_owned(), describe_revision(&object()))],
            Watch::OwnNode => vec![("node".to_owned(), describe_node(&object()))],
        }
    }

    fn read_pod_row(&mut self, row: &str) -> (String, String) {
        let cells: Vec<&str> = row.split_whitespace().collect();
        let [change, name, ready, status, restarts, ..] = cells[..] else { panic!("not a row of a pod: {row}") };
        // A StatefulSet creates pods with a name that it has used before.
        if change == "ADDED" {
            self.pods.push(name.to_owned());
        }

        let state = if change == "DELETED" { "gone".to_owned() } else { format!("{ready} {status} {restarts}") };
        (format!("pod/{}", self.label_pod(name, name)), state)
    }

    fn read_final_phase(&mut self, pod: &Value) -> Option<(String, String)> {
        let [uid, name] = ["uid", "name"].map(|field| pod["metadata"][field].as_str().expect("a text"));
        if !self.pods.iter().any(|known| known == uid) {
            self.pods.push(uid.to_owned());
        }

        let phase = pod["status"]["phase"].as_str().filter(|phase| matches!(*phase, "Succeeded" | "Failed"))?;
        let state = pod["status"]["reason"].as_str().map_or(phase.to_owned(), |reason| format!("{phase} {reason}"));
        Some((format!("end/{}", self.label_pod(uid, name)), state))
    }

    /// The names of a controller's pods differ from run to run, so these pods get numbers.
    fn label_pod(&self, id: &str, name: &str) -> String {
        let place = self.pods.iter().rposition(|known| known == id).expect("a pod is first shown as added");
        if self.recording.creates_pod(name) { name.to_owned() } else { format!("#{}", place + 1) }
    }
}

fn count_endpoints(slice: &Value) -> Vec<(String, String)> {
    let count = |conditions: &[&str]| {
        let has_all = |endpoint: &&Value| conditions.iter().all(|condition| endpoint["conditions"][condition] == true);
        list_items(&slice["endpoints"]).filter(has_all).count()
    };
    vec![
        ("service".to_owned(), format!("{} ready", count(&["ready"]))),
        ("draining".to_owned(), format!("{} terminating and serving", count(&["terminating", "serving"]))),
    ]
}

fn describe_revision(set: &Value) -> String {
    let is_current = set["status"]["currentRevision"] == set["status"]["updateRevision"];
    if is_current { "current" } else { "updating" }.to_owned()
}

fn describe_node(node: &Value) -> String {
    let mut words: Vec<String> = list_items(&node["spec"]["taints"])
        .filter(|taint| taint["effect"] == "NoExecute")
        .filter_map(|taint| taint["key"].as_str()?.rsplit('/').next())
        .map(|key| format!("{key}:NoExecute"))
        .collect();
    words.sort();
    words.insert(0, join_true_conditions(node, "NotReady"));
    words.join(" ")
}

fn join_true_conditions(object: &Value, if_none: &str) -> String {
    let conditions = list_items(&object["status"]["conditions"]).filter(|condition| condition["status"] == "True");
    let types: Vec<&str> = conditions.filter_map(|condition| condition["type"].as_str()).collect();
    if types.is_empty() { if_none.to_owned() } else { types.join(" ") }
}

fn list_items(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_array().into_iter().flatten()
}
