//! Changes to a cluster that are made before a question: as statements, as commands for the user, and as a file.
//!
//! The file is a list of strategic merge patches, as kustomize takes them. More nodes are a comment in it.

use std::collections::BTreeMap;
use std::path::Path;

use diagnostics::PathText;
use inputs::files::UserFiles;
use serde::Serialize;
use serde_json::{Value, json};
use simulation::number::counted;
use verdict::Subject;
use verdict::text::host;

use crate::error::QuestionError;
use crate::nodes::Nodes;
use crate::text::{JOIN, SETTLE, apply_change, command_line, kubectl, literal};

/// The beginning of the comment for more nodes: `# wavetank: add 2 like worker-1`.
const ADD: &str = "# wavetank: add ";
/// More nodes in a file are taken for a typing error.
const MAX_NODES: usize = 1_000;

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Action {
    /// Merges `fields` into an object.
    Edit {
        object: Target,
        fields: Value,
    },
    /// Creates a budget that lets one pod go at a time. The selector is that of the API, and the same as text.
    Budget {
        object: Target,
        selector: Value,
        labels: String,
    },
    Delete(Target),
    Nodes {
        like: String,
        count: usize,
    },
}

/// An object of the cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Target {
    pub api_version: String,
    pub who: Subject,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Change {
    pub action: Action,
    /// What it does to its object, in words: `2 replicas instead of 1`.
    pub notes: Vec<String>,
}

/// Each object has one change at most.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Patch(Vec<Change>);

impl Target {
    pub(crate) fn new(api_version: &str, kind: &str, namespace: &str, name: &str) -> Self {
        let who = Subject { kind: kind.to_owned(), namespace: namespace.to_owned(), name: name.to_owned() };
        Target { api_version: api_version.to_owned(), who }
    }

    /// `verb` with the object, then `more`.
    fn words(&self, verb: &str, more: &[&str]) -> Vec<String> {
        let Subject { kind, namespace, name } = &self.who;
        let kind = if kind == "PodDisruptionBudget" { "pdb".to_owned() } else { kind.to_lowercase() };
        let namespace = ["-n", namespace].into_iter().filter(|_| !namespace.is_empty());
        [verb, &kind, name].into_iter().chain(namespace).chain(more.iter().copied()).map(str::to_owned).collect()
    }

    fn document(&self, fields: &Value) -> Value {
        let Subject { kind, namespace, name } = &self.who;
        let mut document = json!({"apiVersion": self.api_version, "kind": kind, "metadata": {"name": name}});
        if !namespace.is_empty() {
            document["metadata"]["namespace"] = namespace.as_str().into();
        }
        merge(&mut document, fields);
        document
    }
}

/// The number of pods that a change asks for at least, if it sets one.
pub(crate) fn replicas_of(change: &Change) -> Option<i64> {
    let Action::Edit { fields, .. } = &change.action else { return None };
    fields["spec"]["replicas"].as_i64().or(fields["spec"]["minReplicas"].as_i64())
}

fn merge(into: &mut Value, fields: &Value) {
    match (into, fields) {
        (Value::Object(into), Value::Object(fields)) => {
            fields.iter().for_each(|(name, value)| merge(into.entry(name.as_str()).or_insert(Value::Null), value));
        }
        // The lists of remedies have keys, by which the API server merges them.
        (Value::Array(into), Value::Array(items)) => {
            for item in items {
                match into
                    .iter_mut()
                    .find(|known| *known == item || item["name"].is_string() && known["name"] == item["name"])
                {
                    Some(known) => merge(known, item),
                    None => into.push(item.clone()),
                }
            }
        }
        (into, value) => *into = value.clone(),
    }
}

impl Change {
    /// The object that it changes; for more nodes, the one that they are like.
    pub fn object(&self) -> Subject {
        match &self.action {
            Action::Edit { object, .. } | Action::Budget { object, .. } | Action::Delete(object) => object.who.clone(),
            Action::Nodes { like, .. } => Target::new("v1", "Node", "", like).who,
        }
    }

    /// What it does: `deployment/web (shop): 2 replicas instead of 1`.
    pub fn description(&self) -> String {
        match &self.action {
            Action::Nodes { like, count } => format!("{} like {}", counted(*count, "more node"), host(like)),
            _ => format!("{}: {}", self.object(), self.notes.join("; ")),
        }
    }

    /// The words for kubectl; `None` for nodes, which come from a cloud.
    fn words(&self) -> Option<Vec<String>> {
        match &self.action {
            Action::Edit { object, fields } => Some(object.words("patch", &["-p", &fields.to_string()])),
            Action::Budget { object, labels, .. } => {
                Some(object.words("create", &["--selector", labels, "--max-unavailable=1"]))
            }
            Action::Delete(object) => Some(object.words("delete", &[])),
            Action::Nodes { .. } => None,
        }
    }

    /// The command that makes the change in a real cluster.
    pub fn command(&self) -> Option<String> {
        self.words().map(|words| format!("kubectl {}", command_line(&words)))
    }

    /// The change as YAML for a file in which its object has this name and namespace; `None` for nodes.
    pub fn yaml(&self, name: &str, namespace: Option<&str>) -> Option<String> {
        let mut document = self.document()?;
        let metadata = document["metadata"].as_object_mut()?;
        metadata.insert("name".to_owned(), name.into());
        metadata.remove("namespace");
        metadata.extend(namespace.map(|namespace| ("namespace".to_owned(), namespace.into())));
        Some(kubectl::yaml_text(&document))
    }

    fn document(&self) -> Option<Value> {
        match &self.action {
            Action::Edit { object, fields } => Some(object.document(fields)),
            Action::Budget { object, selector, .. } => {
                Some(object.document(&json!({"spec": {"maxUnavailable": 1, "selector": selector}})))
            }
            Action::Delete(object) => Some(object.document(&json!({"$patch": "delete"}))),
            Action::Nodes { .. } => None,
        }
    }
}

impl Serialize for Change {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let mut value = json!({"description": self.description()});
        match &self.action {
            Action::Nodes { like, count } => value["nodes"] = json!({"like": like, "count": count}),
            _ => (value["command"], value["patch"]) = (self.command().into(), self.document().into()),
        }
        value.serialize(serializer)
    }
}

impl Serialize for Patch {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.0.serialize(serializer)
    }
}

impl FromIterator<Change> for Patch {
    /// Joins the changes of one object. Of several numbers of nodes like one node, the highest counts.
    fn from_iter<T: IntoIterator<Item = Change>>(changes: T) -> Self {
        let mut all = Vec::<Change>::new();
        let mut places = BTreeMap::new();
        for change in changes {
            let place = *places.entry(change.object()).or_insert(all.len());
            let Some(known) = all.get_mut(place) else {
                all.push(change);
                continue;
            };
            match (&mut known.action, &change.action) {
                (Action::Edit { fields, .. }, Action::Edit { fields: more, .. }) => merge(fields, more),
                (Action::Nodes { count, .. }, Action::Nodes { count: other, .. }) => *count = (*count).max(*other),
                (Action::Edit { .. }, Action::Delete(_)) => *known = change.clone(),
                _ => continue,
            }
            let new: Vec<String> = change.notes.into_iter().filter(|note| !known.notes.contains(note)).collect();
            known.notes.extend(new);
        }
        Patch(all)
    }
}

impl Patch {
    pub fn changes(&self) -> &[Change] {
        &self.0
    }

    /// Adds words to the change of an object, if it has one.
    pub(crate) fn note(&mut self, who: &Subject, note: &str) {
        self.0
            .iter_mut()
            .filter(|change| change.object() == *who)
            .for_each(|change| change.notes.push(note.to_owned()));
    }

    /// Whether it gives any workload more pods.
    pub fn adds_replicas(&self) -> bool {
        self.0.iter().any(|change| replicas_of(change).is_some())
    }

    /// Number of nodes that it adds.
    pub fn nodes(&self) -> usize {
        self.more_nodes().map(|(_, count)| count).sum()
    }

    fn more_nodes(&self) -> impl Iterator<Item = (&str, usize)> {
        self.0.iter().filter_map(|change| match &change.action {
            Action::Nodes { like, count } => Some((like.as_str(), *count)),
            _ => None,
        })
    }

    /// The statements that make the changes, and let the cluster settle. New nodes are named `PREFIX-1` and so on.
    pub(crate) fn steps(&self, prefix: &str) -> String {
        let commands = self.0.iter().filter_map(Change::words).map(|words| kubectl(&words));
        [node_steps(self.more_nodes(), prefix), commands.collect(), SETTLE.to_owned()].concat()
    }

    /// The text of a file that [`read`] takes.
    pub fn yaml(&self) -> String {
        let nodes = self.more_nodes().map(|(like, count)| format!("{ADD}{count} like {like}\n"));
        let document = |change: &Change| {
            let description = change.description().replace(char::is_control, " ");
            Some(format!("---\n# {description}\n{}", kubectl::yaml_text(&change.document()?)))
        };
        nodes.chain(self.0.iter().filter_map(document)).collect()
    }
}

fn node_steps<'a>(nodes: impl Iterator<Item = (&'a str, usize)>, prefix: &str) -> String {
    let mut steps = String::new();
    let mut last = 0;
    for (like, count) in nodes {
        let add = format!("add_node(#{{ like: {}, name: `{prefix}-${{n}}` }});", literal(like));
        steps += format!("for n in {}..={} {{\n    {add}\n}}\n", last + 1, last + count).as_str();
        last += count;
    }
    if steps.is_empty() { steps } else { steps + JOIN }
}

/// The statements that make the changes of a file, and let the cluster settle. A document for an object that does not
/// exist is a manifest. `namespace` is that of documents without one.
pub fn read(path: &Path, nodes: &Nodes, namespace: Option<&str>) -> Result<String, QuestionError> {
    let file = PatchFile::read(path, nodes, namespace)?;
    let change = change::Change { patches: file.patches, ..change::Change::default() };
    let patches = if change.patches.is_empty() { String::new() } else { apply_change(&change) };
    Ok([&file.node_steps, &patches, SETTLE].concat())
}

/// A file of patches that was read.
#[derive(Clone, Debug, Default)]
pub struct PatchFile {
    /// The statements that add the nodes of its comments.
    pub node_steps: String,
    pub patches: Vec<Value>,
}

impl PatchFile {
    pub fn read(path: &Path, nodes: &Nodes, namespace: Option<&str>) -> Result<Self, QuestionError> {
        let unreadable = |why: &str| QuestionError::Unreadable(format!("{}: {why}", path.to_text()));
        let text = UserFiles::real().read(path).map_err(|why| unreadable(&why))?;

        let mut more = Vec::new();
        for rest in text.lines().filter_map(|line| line.trim().strip_prefix(ADD)) {
            let wrong =
                || unreadable(&format!("write `{ADD}2 like NODE` with up to {MAX_NODES} nodes, not `{ADD}{rest}`"));
            let (count, like) = rest.split_once(" like ").ok_or_else(wrong)?;
            let count = count.parse().ok().filter(|count| *count <= MAX_NODES).ok_or_else(wrong)?;
            more.push((nodes.select(&[like.trim()])?[0].name.as_str(), count));
        }
        let node_steps = node_steps(more.into_iter(), &nodes.prefix("patched"));

        let patches = change::read_patches(&text, namespace).map_err(|why| unreadable(&why.to_string()))?;
        if node_steps.is_empty() && patches.is_empty() {
            return Err(unreadable("it has no patch"));
        }
        Ok(PatchFile { node_steps, patches })
    }
}
