//! What the rows of figures need, and a trace lacks.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::{Nanos, Steps};

/// Its lists have limits, so what they lack is unknown.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Details {
    /// A lesson's first heading, a script's first comment, or the name of the file. Older runs have none.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub title: String,
    /// Whether the author has written that title.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub has_own_title: bool,
    pub pods: Vec<Pod>,
    /// By node: its rules show the endpoints as they were at this instant. `None`: no longer known.
    pub rules: BTreeMap<String, Steps<Option<Nanos>>>,
    /// When the cluster autoscaler ordered each node.
    pub ordered_nodes: BTreeMap<String, Nanos>,
    /// How long each Lease of a leader is valid after a renewal, by `NAMESPACE/NAME`.
    pub lease_durations: BTreeMap<String, Nanos>,
    pub attachments: Vec<Attachment>,
    /// By the name of the stream, if several versions have served it.
    pub requests: BTreeMap<String, Requests>,
    pub measures: Vec<Measure>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub lookups: Vec<Lookup>,
}

/// A DNS lookup of a program in a pod.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Lookup {
    pub at: Nanos,
    pub namespace: String,
    pub pod: String,
    /// Each full name that was asked for, with its records; `None`: there is no such name.
    pub answers: Vec<(String, Option<Vec<String>>)>,
    /// The name for which no answer came.
    pub unanswered: Option<String>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Pod {
    pub namespace: String,
    pub name: String,
    /// When it was first observed.
    pub since: Nanos,
    /// The same for all pods of a template.
    pub version: String,
    /// In the order in which they start.
    pub containers: Vec<Container>,
    /// Of all containers together. [bytes]
    pub memory_limit: Option<u64>,
    /// By the name of the Service.
    pub endpoints: BTreeMap<String, Endpoint>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Container {
    pub name: String,
    pub role: Role,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum Role {
    Init,
    Sidecar,
    #[default]
    Main,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Endpoint {
    /// False if its Service is headless, or if it has no port.
    pub has_rules: bool,
    pub state: Steps<EndpointState>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum EndpointState {
    Ready,
    NotReady,
    /// Terminating and still serving: it gets requests only if no endpoint is ready.
    Serving,
    Terminating,
    Gone,
}

/// A VolumeAttachment.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Attachment {
    /// The name of its claim, or else of its volume.
    pub volume: String,
    pub node: String,
    pub created: Nanos,
    pub attached: Option<Nanos>,
    pub deleted: Option<Nanos>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Requests {
    /// In the order of their first requests.
    pub versions: Vec<String>,
    pub windows: Vec<Window>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Window {
    pub from: Nanos,
    pub to: Nanos,
    pub lost: u64,
    /// For each version.
    pub served: Vec<u64>,
    pub median_latency: Vec<Option<Nanos>>,
}

/// What a script has recorded with `measure`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Measure {
    pub name: String,
    pub unit: String,
    /// Decimal numbers. As text they are read back to the last digit, which the checksum of a stored account needs.
    pub values: Vec<(Nanos, String)>,
}

impl Measure {
    pub fn numbers(&self) -> impl DoubleEndedIterator<Item = (Nanos, f64)> + Clone {
        let numbers = self.values.iter().filter_map(|(at, value)| Some((*at, value.parse::<f64>().ok()?)));
        numbers.filter(|(_, number)| number.is_finite())
    }
}
