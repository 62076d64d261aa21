//! `kubectl top pod|node`: tables of what the metrics server measured.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/kubectl/pkg/cmd/top/{top_pod,top_node}.go,
//! pkg/metricsutil/metrics_printer.go.
//! Left out, with the assumption `ignored-flag`: `--show-swap`, `--field-selector`.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use api::duration::parse_time;
use api::json::{list, name, namespace, scalar_at, text};
use api::resources::Resource;
use kernel::sort::SharedSort;
use objects::quantity::Quantity;
use serde_json::Value;

use super::builder::{CHUNK, Selection, list_call};
use super::errors::Failure;
use super::flags::Args;
use super::replay::{Session, Step};
use super::tabwriter::Columns;
use super::{ApiCall, ApiVerb};
use crate::ReadingKind;

/// Age from which a pod without metrics is an error of its own; Kubernetes: metricsCreationDelay, 2 min. [ns]
const CREATION_DELAY: i64 = 120_000_000_000;

/// CPU and memory.
#[derive(Clone, Copy, Default)]
struct Usage {
    cpu: Quantity,
    memory: Quantity,
}

impl Usage {
    fn of(amounts: &Value) -> Usage {
        let amount = |field| Quantity::parse(&scalar_at(amounts, field)).unwrap_or_default();
        Usage { cpu: amount("/cpu"), memory: amount("/memory") }
    }

    fn and(self, other: Usage) -> Usage {
        Usage { cpu: self.cpu.saturating_add(other.cpu), memory: self.memory.saturating_add(other.memory) }
    }

    fn cells(self) -> [String; 2] {
        [format!("{}m", self.cpu.milli()), format!("{}Mi", self.memory.value() >> 20)]
    }
}

/// A line of a table: the cells before the name, the name, and the usage.
struct Row {
    place: Vec<String>,
    name: String,
    usage: Usage,
}

/// `kubectl top pod [NAME]`
pub(crate) fn pods(session: &mut Session, args: &Args) -> Step<()> {
    let wanted = check(args)?;
    let all = args.bool("all-namespaces");
    let place = session.globals.namespace().to_string();
    let items = metrics(session, args, "pods", (!all).then_some(place.as_str()))?;
    if let Some(pod) = wanted
        && items.is_empty()
    {
        session.get(&Resource::PODS, Some(&place), pod)?;
        return Err(missing("podmetrics", &format!("{place}/{pod}")));
    }
    if items.is_empty() {
        let selection = Selection::of(args);
        let call = list_call(session, &Resource::PODS, &selection);
        let found = session.list(ApiCall { limit: Some(CHUNK), ..call })?;
        for pod in found.items() {
            let age = session.now() - parse_time(text(pod, "/metadata/creationTimestamp")).unwrap_or(0);
            if age > CREATION_DELAY {
                let age = go::time::format_duration(age);
                let why = format!("Metrics not available for pod {}/{}, age: {age}", namespace(pod), name(pod));
                return Err(Failure::message(why).into());
            }
        }
        if found.items().next().is_some() {
            return Err(Failure::message("metrics not available yet").into());
        }
        let where_to = if all { String::new() } else { format!(" in {place} namespace.") };
        session.error_line(&format!("No resources found{where_to}"));
        return Ok(());
    }
    let containers = args.bool("containers");
    let mut rows = Vec::new();
    for pod in &items {
        let place = |more: Option<&str>| {
            let namespace = all.then(|| namespace(pod).to_owned());
            namespace.into_iter().chain(more.map(str::to_owned)).collect::<Vec<_>>()
        };
        let parts = list(pod, "/containers").iter().map(|one| (text(one, "/name"), Usage::of(&one["usage"])));
        if containers {
            let one = |(part, usage): (&str, _)| Row { place: place(Some(name(pod))), name: part.into(), usage };
            rows.extend(parts.map(one));
        } else {
            let usage = parts.fold(Usage::default(), |sum, (_, usage)| sum.and(usage));
            rows.push(Row { place: place(None), name: name(pod).into(), usage });
        }
    }
    sort(&mut rows, args.text("sort-by"));
    let mut titles: Vec<&str> = Vec::new();
    titles.extend(all.then_some("NAMESPACE"));
    titles.extend(containers.then_some("POD"));
    titles.extend(["NAME", "CPU(cores)", "MEMORY(bytes)"]);
    let width = titles.len();
    let mut table = head(args, &titles);
    table.extend(rows.iter().map(|row| {
        let mut cells = row.place.clone();
        cells.push(row.name.clone());
        cells.extend(row.usage.cells());
        cells
    }));
    if args.bool("sum") {
        let sum = rows.iter().fold(Usage::default(), |sum, row| sum.and(row.usage));
        let line = ["________".to_owned(), "________".to_owned()];
        table.extend([line, sum.cells()].map(|cells| [vec![String::new(); width - 2], cells.to_vec()].concat()));
    }
    print(session, table, width - 2);
    Ok(())
}

/// `kubectl top node [NAME]`
pub(crate) fn nodes(session: &mut Session, args: &Args) -> Step<()> {
    let wanted = check(args)?;
    let items = metrics(session, args, "nodes", None)?;
    if let Some(node) = wanted
        && items.is_empty()
    {
        return Err(missing("nodemetrics", node));
    }
    if items.is_empty() {
        return Err(Failure::message("metrics not available yet").into());
    }
    let selector = args.given("selector");
    let call = ApiCall { label_selector: selector, ..Resource::NODES.call(ApiVerb::List, None) };
    let found = session.list(call)?;
    let all: Vec<&Value> = found.items().filter(|node| wanted.is_none_or(|wanted| wanted == name(node))).collect();
    let usages: BTreeMap<&str, &Value> = items.iter().map(|item| (name(item), *item)).collect();
    let whole = if args.bool("show-capacity") { "capacity" } else { "allocatable" };
    let mut rows = Vec::new();
    let mut unknown = Vec::new();
    for node in all {
        match usages.get(name(node)) {
            Some(item) => {
                let of = Usage::of(&node["status"][whole]);
                rows.push((Row { place: Vec::new(), name: name(node).into(), usage: Usage::of(&item["usage"]) }, of));
            }
            None => unknown.push(name(node)),
        }
    }
    let by = args.text("sort-by");
    rows.shared_sort_by_key(|(row, _)| order(row, by));
    let mut table = head(args, &["NAME", "CPU(cores)", "CPU(%)", "MEMORY(bytes)", "MEMORY(%)"]);
    for (row, of) in rows {
        let share = |used: Quantity, all: Quantity| {
            format!("{}%", used.nanos().saturating_mul(100).checked_div(all.nanos()).unwrap_or(0))
        };
        let [cpu, memory] = row.usage.cells();
        let shares = (share(row.usage.cpu, of.cpu), share(row.usage.memory, of.memory));
        table.push(vec![row.name, cpu, shares.0, memory, shares.1]);
    }
    for node in unknown {
        table.push([vec![node.to_owned()], vec!["<unknown>".to_owned(); 4]].concat());
    }
    print(session, table, 1);
    Ok(())
}

/// The name that is asked for, if the flags fit together.
fn check(args: &Args) -> Result<Option<&str>, Failure> {
    if !["", "cpu", "memory"].contains(&args.text("sort-by")) {
        return Err(Failure::message("--sort-by accepts only cpu or memory"));
    }
    match args.words.as_slice() {
        [] => Ok(None),
        [_] if args.has("selector") || args.has("field-selector") => {
            Err(Failure::message("only one of NAME or selector can be provided"))
        }
        [name] => Ok(Some(name)),
        _ => Err(Failure::message("at most one NAME can be provided")),
    }
}

/// The items of `metrics.k8s.io`, of the named object only if there is a name.
fn metrics<'a>(session: &mut Session<'a, '_>, args: &Args, what: &str, place: Option<&str>) -> Step<Vec<&'a Value>> {
    if !session.process().program.metrics {
        return Err(Failure::message("Metrics API not available").into());
    }
    let call = ApiCall {
        verb: ApiVerb::List,
        group: "metrics.k8s.io".into(),
        version: "v1beta1".into(),
        resource: what.into(),
        namespace: place.map(str::to_owned),
        label_selector: args.given("selector").filter(|_| what == "pods"),
        ..ApiCall::default()
    };
    let found = session.list(call)?;
    let wanted = args.words.first();
    Ok(found.items().filter(|item| wanted.is_none_or(|wanted| wanted == name(item))).collect())
}

fn missing(what: &str, name: &str) -> super::replay::Stop {
    let message = format!("{what}.metrics.k8s.io \"{name}\" not found");
    Failure::Status(serde_json::json!({"reason": "NotFound", "code": 404, "message": message})).into()
}

/// The largest first, or by name.
fn sort(rows: &mut [Row], by: &str) {
    rows.shared_sort_by_key(|row| order(row, by));
}

fn order(row: &Row, by: &str) -> (Reverse<i64>, Vec<String>, String) {
    let amount = match by {
        "cpu" => row.usage.cpu.milli(),
        "memory" => row.usage.memory.value(),
        _ => 0,
    };
    (Reverse(amount), row.place.clone(), row.name.clone())
}

fn head(args: &Args, titles: &[&str]) -> Vec<Vec<String>> {
    let titles = titles.iter().map(|title| (*title).to_owned()).collect();
    if args.bool("no-headers") { Vec::new() } else { vec![titles] }
}

/// Every cell ends with a tab upstream, so the last column is filled up, too.
fn print(session: &mut Session, mut table: Vec<Vec<String>>, first_usage: usize) {
    for row in &table {
        for column in first_usage..row.len() {
            session.note_cell(ReadingKind::Usage, row, column);
        }
    }
    table.iter_mut().for_each(|row| row.push(String::new()));
    let text = Columns::default().lay_out(&table);
    session.print(&text);
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use crate::testing::fake_server::FakeServer;

    #[test]
    fn usages_are_summed_sorted_and_related_to_what_is_allocatable() {
        let mut fake = FakeServer::default();
        fake.metrics = true;
        let part = |name: &str, cpu: &str, memory: &str| json!({"name": name, "usage": {"cpu": cpu, "memory": memory}});
        for (name, parts) in [
            ("a", json!([part("x", "1500001n", "1Mi"), part("y", "1m", "3000Ki")])),
            ("b", json!([part("x", "250m", "64Mi")])),
        ] {
            let pod = json!({"metadata": {"name": name, "namespace": "default"}, "containers": parts});
            fake.objects.insert(format!("pods/default/{name}"), pod);
        }
        let shown = fake.kubectl("top pods").stdout;
        assert_eq!(
            shown,
            "NAME   CPU(cores)   MEMORY(bytes)   \na      3m           3Mi             \nb      250m         64Mi            \n"
        );
        let shown = fake.kubectl("top po --sort-by=cpu --no-headers --containers").stdout;
        assert!(shown.starts_with("b     x     250m   64Mi   \na     x     2m "), "{shown}");
        let node = json!({"metadata": {"name": "n"}, "usage": {"cpu": "150m", "memory": "1Gi"},
            "status": {"allocatable": {"cpu": "2", "memory": "3Gi"}}});
        fake.objects.insert("nodes//n".into(), node);
        let shown = fake.kubectl("top node --no-headers").stdout;
        assert_eq!(shown, "n     150m   7%    1024Mi   33%   \n");
    }
}
