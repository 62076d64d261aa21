//! Parses the size of the API servers, and what pods ask of them.

use diagnostics::Diagnostic;
use serde_json::{Map, Value};
use wavetank_engine::kernel::Duration;
use wavetank_engine::objects::quantity::Quantity;
use wavetank_engine::objects::{Key as ObjectKey, Kind};
use wavetank_engine::protocol::api_clients::ApiClientsSpec;
use wavetank_engine::protocol::capacity::ApiServerSize;
use wavetank_engine::protocol::request::ListOptions;

use super::keys::{Key, key};
use super::{flag, known, number, quantity, quantity_bytes, text, time};

/// The smallest and the largest CPU. [millicores]
const CPU: std::ops::RangeInclusive<i64> = 10..=1_000_000;
/// A larger number of seats is taken for a typing error.
const MAX_SEATS: u64 = 1_000_000;
/// The shortest interval of a client's lists; client-go sends 5 requests a second.
const MIN_INTERVAL: Duration = Duration::from_millis(200);

pub const SIZE: &[Key] = &[
    key(
        "cpu",
        "4",
        "the number of cores of each API server (default: 4 for up to 50 nodes, and more in larger clusters)",
    ),
    key(
        "memory",
        "\"8Gi\"",
        "the memory of each API server. A server that needs more is killed (default: 4Gi times the default number of \
         cores, plus the memory for the stored objects)",
    ),
    key(
        "seats",
        "600",
        "the server's concurrency limit in API Priority and Fairness, which is the sum of `--max-requests-inflight` \
         and `--max-mutating-requests-inflight` (default: 600 for up to 500 nodes)",
    ),
    key(
        "start",
        "\"2s\"",
        "how long a restarted API server refuses connections. With the default, 0s, clients are not refused, but wait \
         for the 1.8 s that the server needs to start",
    ),
];

pub const CLIENTS: &[Key] = &[
    key("watch", "\"pods\"", "the resource that each pod watches and caches, as an informer does"),
    key("list", "\"pods\"", "the resource that each pod lists repeatedly, without pagination"),
    key(
        "every",
        "\"30s\"",
        "with `list`, the time from the start of one list request to the start of the next (default 30s)",
    ),
    key("namespace", "\"shop\"", "requests only the objects in this namespace (default: all namespaces)"),
    key("selector", "\"app=web\"", "requests only the objects that have these labels"),
    key(
        "own_node",
        "true",
        "requests only the pods on the client's own node, with a field selector on `spec.nodeName`",
    ),
    key("protobuf", "true", "whether the client asks for protobuf instead of JSON"),
];

fn map_of<'a>(
    value: &'a Value,
    place: &str,
    example: &str,
    keys: &[Key],
) -> Result<&'a Map<String, Value>, Diagnostic> {
    let map = value.as_object().ok_or_else(|| format!("{place} must be a map like {example}, not {value}"))?;
    known(place, map, keys).map(|()| map)
}

/// The size with what a map changes of it.
pub fn size(value: &Value, mut size: ApiServerSize) -> Result<ApiServerSize, Diagnostic> {
    let map = map_of(value, "`api_server`", "#{ cpu: 4, memory: \"8Gi\" }", SIZE)?;
    if let Some(cpu) = map.get("cpu") {
        let milli = Quantity::parse(&quantity("cpu", cpu)?).map(|cpu| cpu.milli()).ok().filter(|cpu| CPU.contains(cpu));
        size.cpu = Some(milli.ok_or_else(|| format!("`cpu` must be from \"10m\" to 1000 cores, not {cpu}"))? as u64);
    }
    if let Some(memory) = map.get("memory") {
        size.memory = Some(quantity_bytes("memory", memory)?);
    }
    match number(map, "seats")? {
        None => {}
        Some(seats @ 1..=MAX_SEATS) => size.seats = Some(seats as u32),
        Some(seats) => return Err(format!("`seats` must be from 1 to {MAX_SEATS}, not {seats}").into()),
    }
    if let Some(start) = map.get("start") {
        size.start = Duration::from_nanos(time("start", start)?);
    }
    Ok(size)
}

/// What each pod of a workload asks for. `kind_of` finds the kind of a resource.
pub fn clients(
    value: &Value,
    workload: (Kind, ObjectKey),
    kind_of: impl Fn(&str) -> Result<Kind, Diagnostic>,
) -> Result<ApiClientsSpec, Diagnostic> {
    let map = map_of(value, "what `api_clients` ask for", "#{ watch: \"pods\" }", CLIENTS)?;
    let (resource, every) = match (text(map, "watch")?, text(map, "list")?, map.get("every")) {
        (Some(resource), None, None) => (resource, None),
        (None, Some(resource), None) => (resource, Some(Duration::from_secs(30))),
        (None, Some(resource), Some(every)) => (resource, Some(Duration::from_nanos(time("every", every)?))),
        (Some(_), None, Some(_)) => {
            return Err(Diagnostic::new("`every` works only with `list`: a watch gets each change at once"));
        }
        _ => {
            return Err(Diagnostic::new(
                "give either `watch` or `list`: #{ watch: \"pods\" }, #{ list: \"pods\", every: \"30s\" }",
            ));
        }
    };
    if every.is_some_and(|every| every < MIN_INTERVAL) {
        return Err(Diagnostic::new("`every` must be at least 200ms"));
    }
    let kind = kind_of(resource)?;
    let own_node = flag(map, "own_node")?;
    if own_node && kind != Kind::Pod {
        return Err(format!("`own_node` selects pods, not {}", kind.plural()).into());
    }
    let labels = text(map, "selector")?.map(|text| text.parse().map_err(|error| format!("`selector`: {error}")));
    Ok(ApiClientsSpec {
        workload,
        kind,
        namespace: text(map, "namespace")?.filter(|_| kind.namespaced()).unwrap_or_default().into(),
        options: ListOptions { labels: labels.transpose()?, ..ListOptions::default() },
        own_node,
        protobuf: flag(map, "protobuf")?,
        every,
    })
}
