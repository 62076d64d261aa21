//! Objects that placeholders stand for, and where outputs have their names.

use crate::compare::{Table, tables};

/// What a [`Placeholder`](crate::Placeholder) stands for.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Object {
    /// The name of an object of this kind, such as `pod`.
    Named(&'static str),
    /// An address of an object of this kind.
    AddressOf(&'static str),
    /// An address that is reached from outside of the cluster.
    ExternalAddress,
    /// Some address.
    Address,
    /// The port of a service.
    Port,
    /// A port on the nodes.
    NodePort,
    /// A revision of a workload.
    Revision,
    Token,
}

/// A kind of objects.
struct Kind {
    name: &'static str,
    /// Words that mean it.
    words: &'static [&'static str],
    /// Columns that only its table has together.
    columns: &'static [&'static str],
}

/// The first one whose word is in a placeholder counts.
#[rustfmt::skip]
const KINDS: &[Kind] = &[
    Kind { name: "replicaset", words: &["hash", "replicaset", "rs"], columns: &["DESIRED", "CURRENT", "READY"] },
    Kind { name: "pod", words: &["pod", "pods"], columns: &["READY", "STATUS", "RESTARTS"] },
    Kind { name: "node", words: &["node", "nodes", "worker"], columns: &["STATUS", "ROLES", "VERSION"] },
    Kind { name: "secret", words: &["secret", "secrets"], columns: &["TYPE", "DATA"] },
    Kind { name: "configmap", words: &["cm", "configmap"], columns: &["DATA"] },
    Kind { name: "deployment", words: &["deploy", "deployment"], columns: &["UP-TO-DATE", "AVAILABLE"] },
    Kind { name: "statefulset", words: &["stateful", "statefulset", "sts"], columns: &["READY"] },
    Kind { name: "daemonset", words: &["daemonset", "ds"], columns: &["DESIRED", "NODE SELECTOR"] },
    Kind { name: "cronjob", words: &["cron", "cronjob"], columns: &["SCHEDULE"] },
    Kind { name: "job", words: &["job"], columns: &["COMPLETIONS"] },
    Kind { name: "service", words: &["service", "svc"], columns: &["TYPE", "CLUSTER-IP"] },
    Kind { name: "ingress", words: &["ingress"], columns: &["HOSTS"] },
    Kind { name: "persistentvolumeclaim", words: &["claim", "pvc"], columns: &["VOLUME", "STORAGECLASS"] },
    Kind { name: "persistentvolume", words: &["pv", "volume"], columns: &["RECLAIM POLICY"] },
    Kind { name: "certificatesigningrequest", words: &["csr"], columns: &["SIGNERNAME"] },
    Kind { name: "namespace", words: &["namespace", "ns"], columns: &["STATUS", "AGE"] },
];

/// Words that say nothing about the object.
const FILLING: &[&str] = &["a", "an", "id", "ip", "my", "name", "of", "one", "the", "your"];

/// What the words of a placeholder mean: `pod-name`, `POD_NAME`, `your pod's name`.
pub(crate) fn named(text: &str) -> Option<Object> {
    let words = words(text);
    let has = |names: &[&str]| words.iter().any(|word| names.contains(&word.as_str()));
    let kind = KINDS.iter().find(|kind| has(kind.words)).map(|kind| kind.name);
    if has(&["ip", "address"]) {
        return Some(match kind {
            _ if has(&["balancer", "external", "lb", "loadbalancer", "public"]) => Object::ExternalAddress,
            _ if has(&["cluster"]) => Object::AddressOf("service"),
            Some(kind) => Object::AddressOf(kind),
            None => Object::Address,
        });
    }
    match kind {
        Some("node") if has(&["port"]) => Some(Object::NodePort),
        _ if has(&["nodeport"]) => Some(Object::NodePort),
        _ if has(&["port"]) => Some(Object::Port),
        _ if has(&["revision"]) => Some(Object::Revision),
        _ if has(&["token"]) => Some(Object::Token),
        kind => kind.map(Object::Named),
    }
}

/// The words that tell one object from others: `nginx` in `nginx-pod-name`.
pub(crate) fn other_words(text: &str) -> Vec<String> {
    let known = |word: &String| {
        FILLING.contains(&word.as_str()) || KINDS.iter().any(|kind| kind.words.contains(&word.as_str()))
    };
    words(text).into_iter().filter(|word| !known(word)).collect()
}

/// Words in lower case. `podname` is two.
fn words(text: &str) -> Vec<String> {
    let text = text.to_lowercase();
    let words = text.split(|c: char| !c.is_alphanumeric()).filter(|word| !word.is_empty());
    words
        .flat_map(|word| match word.strip_suffix("name").filter(|rest| !rest.is_empty()) {
            Some(rest) => vec![rest.to_owned(), "name".to_owned()],
            None => vec![word.to_owned()],
        })
        .collect()
}

/// Something in an output that a placeholder may stand for.
pub(crate) struct Candidate {
    /// Name of the object that it belongs to.
    pub name: String,
    pub value: String,
}

/// What an output has for an object.
pub(crate) fn candidates(object: Object, output: &str) -> Vec<Candidate> {
    let tables = tables(output);
    let cells = |column: &str| -> Vec<Candidate> {
        let rows = tables.iter().flat_map(|table| table.column("NAME").into_iter().zip(table.column(column)));
        rows.map(|(name, value)| Candidate { name, value }).collect()
    };
    // The first of the columns that has addresses.
    let addresses = |columns: &[&str]| {
        let addresses = |column: &&str| {
            let found: Vec<Candidate> = cells(column).into_iter().filter(|cell| is_address(&cell.value)).collect();
            (!found.is_empty()).then_some(found)
        };
        columns.iter().find_map(addresses).unwrap_or_default()
    };
    let ports = |part: fn(&str) -> Option<String>| {
        let split = |cell: Candidate| {
            let ports: Vec<String> = cell.value.split(',').filter_map(part).collect();
            ports.into_iter().map(move |value| Candidate { name: cell.name.clone(), value })
        };
        cells("PORT(S)").into_iter().flat_map(split).collect()
    };
    let alone = |value: String| Candidate { name: value.clone(), value };
    match object {
        Object::Named(name) => {
            let kind = KINDS.iter().find(|kind| kind.name == name);
            let fits = |table: &&Table| kind.is_some_and(|kind| is_table_of(table, kind));
            let listed = tables.iter().filter(fits).flat_map(|table| table.column("NAME"));
            let listed = listed.map(|name| name.rsplit('/').next().unwrap_or_default().to_owned());
            output.lines().filter_map(|line| changed(line, name)).chain(listed).map(alone).collect()
        }
        Object::AddressOf("pod") => addresses(&["IP"]),
        Object::AddressOf("node") => addresses(&["INTERNAL-IP"]),
        Object::AddressOf(_) => addresses(&["CLUSTER-IP", "ADDRESS"]),
        Object::ExternalAddress => addresses(&["EXTERNAL-IP", "ADDRESS"]),
        Object::Address => addresses(&["EXTERNAL-IP", "CLUSTER-IP", "IP", "INTERNAL-IP", "ADDRESS"]),
        Object::Port => ports(|port| port.split([':', '/']).next().map(str::to_owned)),
        Object::NodePort => ports(node_port),
        Object::Revision => tables.iter().flat_map(|table| table.column("REVISION")).map(alone).collect(),
        Object::Token => {
            let word = output.trim();
            let is_token = word.len() > 100 && word.starts_with("ey") && !word.contains(char::is_whitespace);
            is_token.then(|| alone(word.to_owned())).into_iter().collect()
        }
    }
}

/// The name in `pod/web created`, and in `pod/web` as `-o name` prints it. Deleted objects are no candidates.
fn changed(line: &str, kind: &str) -> Option<String> {
    let word = line.split_whitespace().next()?;
    let (group, name) = word.split_once('/')?;
    let of_kind = group.split('.').next() == Some(kind);
    (of_kind && !name.is_empty() && !line.ends_with("deleted")).then(|| name.to_owned())
}

fn is_table_of(table: &Table, kind: &Kind) -> bool {
    let has = |column: &&str| table.heading.iter().any(|heading| heading == *column);
    // The tables of some kinds have all columns of others.
    let first = KINDS.iter().find(|kind| match kind.name {
        "configmap" | "statefulset" | "namespace" => {
            table.heading.len() <= 3 + usize::from(has(&"NAMESPACE")) && kind.columns.iter().all(has)
        }
        _ => kind.columns.iter().all(has),
    });
    first.is_some_and(|first| first.name == kind.name)
}

fn is_address(value: &str) -> bool {
    value.split('.').count() == 4 && value.split('.').all(|part| part.parse::<u8>().is_ok())
}

/// `31234` in `80:31234/TCP`.
fn node_port(port: &str) -> Option<String> {
    let (_, behind) = port.split_once(':')?;
    behind.split('/').next().map(str::to_owned)
}
