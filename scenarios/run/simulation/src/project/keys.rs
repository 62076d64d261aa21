//! The keys of `wavetank.toml`. The reader, the reference and the JSON schema all work from these tables.
//!
//! A new table needs a key in `TOP`, a row in `TABLES`, rows in `TYPES`, and a method of `ProjectFile` that returns its
//! values. A key that names a file must have one of the types of paths: they keep it within the project.

use crate::spec::keys::{self as cluster, Key, key};
use crate::spec::{api_server, network};

/// The format of the file. It grows when a key changes its meaning, not when one is added.
pub(super) const VERSION: u64 = 1;

/// Keys of `cluster(…)` whose usual place is the top of the file.
pub(super) const ALSO_IN_CLUSTER: [&str; 3] = ["seed", "profile", "images"];

const TOP: &[Key] = &[
    key("version", "1", "the format of this file (default 1); wavetank refuses one that it does not know"),
    key("seed", "7", "seed of all random values: latencies, names, ties (default 1)"),
    key("profile", "\"production\"", "latencies: `laptop` (default), `production` or `slow-disk`"),
    key(
        "out",
        "\"build/wavetank\"",
        "the output folder, in which each run gets a folder of its own (default: `out` in the working directory)",
    ),
    key("images", "\"images.yaml\"", "what your own images run: a YAML file, or a table for each image"),
    key("cluster", "#{ nodes: 5 }", "the cluster, with the keys of `cluster(…)` in a script"),
    key("test", "#{ timeout: \"1m\" }", "defaults for `wavetank test`"),
];

const TEST: &[Key] = &[
    key("paths", "[\"tests\"]", "the scripts, pages or folders that `wavetank test` runs if you name none"),
    key("timeout", "\"1m\"", "maximum wall time of each test, as `--timeout` (default: no limit)"),
    key(
        "seeds",
        "\"1..5\"",
        "run each test with these seeds, as `--seeds`; not with `--seed`, `--update` or `--review`",
    ),
    key("strict", "true", "fail a test that relied on something that is not simulated, as `--strict`"),
];

const CONTROL_PLANE: &[Key] = &[
    key("name", "\"controlplane\"", "name of the first control plane node (default: the installer's)"),
    key("tainted", "false", "whether a taint keeps other pods away from it"),
];

/// A table whose keys are fixed.
pub(super) struct Table {
    /// The keys that lead to it, joined by dots. `*` is a name of the user's choice.
    pub name: &'static str,
    /// Whether a file has a list of such tables.
    pub is_repeated: bool,
    keys: &'static [&'static [Key]],
}

const fn table(name: &'static str, keys: &'static [&'static [Key]]) -> Table {
    Table { name, is_repeated: false, keys }
}

const fn list(name: &'static str, keys: &'static [&'static [Key]]) -> Table {
    Table { name, is_repeated: true, keys }
}

pub(super) const TABLES: &[Table] = &[
    table("", &[TOP]),
    table("images.*", &[cluster::IMAGE_PROGRAM]),
    table("test", &[TEST]),
    table("cluster", &[cluster::CLUSTER]),
    list("cluster.nodes", &[cluster::NODE]),
    list("cluster.nodes.images", &[cluster::IMAGE]),
    table("cluster.control_plane", &[CONTROL_PLANE]),
    table("cluster.api_server", &[api_server::SIZE]),
    table("cluster.etcd", &[cluster::ETCD]),
    table("cluster.kubelet", &[cluster::KUBELET, cluster::KUBELET_CONFIGURATION]),
    table("cluster.storage", &[cluster::STORAGE]),
    list("cluster.schedulers", &[cluster::SCHEDULER]),
    table("cluster.metrics_server", &[cluster::METRICS_SERVER]),
    table("cluster.autoscaler", &[cluster::AUTOSCALER]),
    list("cluster.autoscaler.groups", &[cluster::GROUP]),
    table("cluster.autoscaler.groups.node", &[cluster::NODE]),
    table("cluster.network", &[network::NETWORK]),
];

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Type {
    Boolean,
    Number,
    Text,
    Table,
    Path,
    /// A path, or a list of them.
    Paths,
    /// The path of a YAML file, its text in triple quotes, or its content as a table.
    Yaml,
}

/// The reader of `cluster(…)` checks the values of the other keys.
const TYPES: &[(&str, Type)] = &[
    ("version", Type::Number),
    ("seed", Type::Number),
    ("profile", Type::Text),
    ("out", Type::Path),
    ("images", Type::Yaml),
    ("test", Type::Table),
    ("test.paths", Type::Paths),
    ("test.timeout", Type::Text),
    ("test.seeds", Type::Text),
    ("test.strict", Type::Boolean),
    ("cluster", Type::Table),
    ("cluster.from", Type::Paths),
    ("cluster.scheduler", Type::Yaml),
    ("cluster.schedulers.configuration", Type::Yaml),
];

impl Table {
    pub fn named(name: &str) -> Option<&'static Table> {
        TABLES.iter().find(|table| table.name == name)
    }

    pub fn keys(&self) -> impl Iterator<Item = &'static Key> {
        self.keys.iter().copied().flatten()
    }

    pub fn has(&self, name: &str) -> bool {
        self.keys().any(|key| key.name == name)
    }

    /// Its heading in a file; empty for the top.
    pub fn heading(&self) -> String {
        match self.name.replace('*', "\"NAME\"") {
            name if name.is_empty() => name,
            name if self.is_repeated => format!("[[{name}]]"),
            name => format!("[{name}]"),
        }
    }
}

impl Type {
    pub fn of(name: &str) -> Option<Type> {
        TYPES.iter().find(|(known, _)| *known == name).map(|(_, of)| *of)
    }

    pub fn is_path(self) -> bool {
        matches!(self, Type::Path | Type::Paths | Type::Yaml)
    }

    pub fn description(self) -> &'static str {
        match self {
            Type::Boolean => "true or false, without quotes",
            Type::Number => "a whole number, without quotes",
            Type::Text => "a text in quotes",
            Type::Table => "a table; `wavetank reference project` lists its keys",
            Type::Path => "a path in quotes",
            Type::Paths => "a path in quotes, or a list of them",
            Type::Yaml => "a path in quotes, or a table",
        }
    }
}

/// The name by which these tables know a key of `table`.
pub(super) fn full_name(table: &str, key: &str) -> String {
    if table.is_empty() || table == "cluster" && ALSO_IN_CLUSTER.contains(&key) {
        return key.to_owned();
    }
    format!("{table}.{}", if Table::named(table).is_some() { key } else { "*" })
}

/// A text about scripts, with its maps written as TOML's inline tables.
pub(super) fn in_toml(text: &str) -> String {
    let mut converted = String::new();
    let mut depth = 0_usize;
    let mut is_quoted = false;
    for c in text.chars() {
        match c {
            '"' if depth > 0 => is_quoted = !is_quoted,
            _ if is_quoted => {}
            '{' if converted.ends_with('#') => {
                converted.pop();
                depth += 1;
            }
            '}' => depth = depth.saturating_sub(1),
            ':' if depth > 0 => {
                converted.push_str(" =");
                continue;
            }
            _ => {}
        }
        converted.push(c);
    }
    converted.replace("script's folder", "project's folder")
}
