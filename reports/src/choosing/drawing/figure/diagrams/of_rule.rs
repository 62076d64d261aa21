//! The diagram of a section for a rule that names only its kind: the diagram is about what the section has changed.

use std::collections::{BTreeMap, BTreeSet};

use objects::{Key, Kind};
use references::{Edge, Field, Gap, Manifest, ObjectId, ObjectName, Relation};

use super::graph::{is_of_add_on, to_key};
use super::is_built_in;
use crate::choosing::drawing::facts::{Command, Facts};
use crate::choosing::drawing::figure::{Description, Diagram, Note};
use crate::choosing::drawing::frame::Frame;
use crate::choosing::drawing::{ChartData, Period, frame, words};
use crate::choosing::object_graph::words::name_object;
use crate::painting::short_names::shorten_pods;
use crate::reading::history::snapshot::Snapshot;

/// The HTTP statuses of requests that are not allowed, or not valid.
pub(super) const REFUSALS: [u16; 4] = [400, 401, 403, 422];
/// With these fields, a pod has a say in the choice of its node.
const PLACING_FIELDS: [&str; 3] = ["spec.nodeSelector", "spec.affinity", "spec.topologySpreadConstraints"];

/// The picture that a project asks for.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum PictureRule {
    /// The timeline, if something has changed.
    #[default]
    Auto,
    None,
    Timeline,
    Diagram(Diagram),
}

impl PictureRule {
    pub fn list_all() -> impl Iterator<Item = (&'static str, PictureRule)> {
        let plain = [("auto", PictureRule::Auto), ("none", PictureRule::None), ("timeline", PictureRule::Timeline)];
        plain.into_iter().chain(Diagram::ALL.map(|diagram| (diagram.as_str(), PictureRule::Diagram(diagram))))
    }

    pub fn parse(text: &str) -> Option<PictureRule> {
        PictureRule::list_all().find(|(name, _)| *name == text).map(|(_, rule)| rule)
    }

    /// The diagram of a section, or of the whole run; `None` unless the rule names a kind of diagram. [ns]
    pub fn describe_diagram(self, chart_data: &ChartData, section: Option<Period>) -> Option<Description> {
        let PictureRule::Diagram(diagram) = self else { return None };
        let facts = &chart_data.facts;
        let history = facts.history.as_deref()?;
        let (start, end) = match section {
            Some(section) => frame::with_effects(facts, section),
            None => (find_end_of_set_up(facts), facts.end),
        };
        let end = end.min(facts.end);
        if start >= end {
            return None;
        }

        let period = match find_clean_up(facts, (start, end)) {
            Some(at) if facts.commands_in((start, at)).iter().any(|it| it.changes || is_refused(it)) => (start, at),
            _ => (start, end),
        };
        let before = Snapshot::take(history, period.0);
        let after = Snapshot::take(history, period.1 - 1);
        let changes = Changes { facts, before, after };
        let mut description = changes.describe(diagram);
        let frame = if section.is_some() { Frame::of_section(facts, period) } else { chart_data.frame(None, None) };
        description.title = Some(frame.find_title(facts, ""));
        description.has_finding_below = true;
        if period.1 < end
            && let Some(step) = name_later_step(facts, period)
        {
            let parts = Vec::from_iter(description.subtitle.take().into_iter().chain([format!("Before “{step}”")]));
            description.subtitle = Some(parts.join(" · "));
        }
        Some(description)
    }
}

/// The first mark, if anything is done after it.
fn find_end_of_set_up(facts: &Facts) -> u64 {
    let Some(mark) = facts.marks.first() else { return 0 };
    let mut later = facts.commands_in((mark.at, facts.end)).iter();
    if later.any(|it| it.changes || is_refused(it)) { mark.at } else { 0 }
}

/// The start of the deletions with which a period ends. Nodes are often reset among them.
fn find_clean_up(facts: &Facts, period: Period) -> Option<u64> {
    let is_tidying = |it: &&Command| !is_refused(it) && (it.verb == "delete" || it.verb != "drain" && writes_node(it));
    let last = facts.changes(period).rev().take_while(is_tidying);
    last.filter(|command| command.verb == "delete").map(|command| command.start).min()
}

/// The mark of the deletions that begin at the end of a period, if it does not call them a clean-up.
fn name_later_step(facts: &Facts, period: Period) -> Option<String> {
    let mark = facts.marks.iter().rfind(|mark| period.0 < mark.at && mark.at <= period.1)?;
    let is_own = facts.changes((mark.at, period.1)).next().is_none();
    (is_own && !mark.label.to_lowercase().contains("clean")).then(|| words::plain(&mark.label))
}

fn writes_node(command: &Command) -> bool {
    command.writes.iter().any(|write| write.kind == Kind::Node)
}

fn is_refused(command: &Command) -> bool {
    matches!(command.status, Some(401 | 403)) || command.refusals.iter().any(|it| REFUSALS.contains(&it.code))
}

struct Changes<'a> {
    facts: &'a Facts,
    before: Snapshot<'a>,
    after: Snapshot<'a>,
}

impl Changes<'_> {
    fn list_new_edges(&self) -> Vec<Edge> {
        let old = list_edges_of_workloads(&self.before);
        let sources = BTreeSet::from_iter(old.iter().map(|edge| (&edge.from, &edge.detail)));
        let mut new = Vec::from_iter(&list_edges_of_workloads(&self.after) - &old);
        // A workload that is scaled to zero breaks no reference.
        new.retain(|it| it.gap != Some(Gap::Pods) || !sources.contains(&(&it.from, &it.detail)));
        new
    }

    /// The owners that lasting pods and ReplicaSets have gained, and then the owners that they have lost.
    fn list_changed_owners(&self) -> Vec<&Edge> {
        let stays = |id: &ObjectName| self.before.objects.contains_key(id) && self.after.objects.contains_key(id);
        let gained = self.after.edges.difference(&self.before.edges);
        let lost = self.before.edges.difference(&self.after.edges);
        let of_owners = gained.chain(lost).filter(|edge| edge.relation == Relation::Owns);
        of_owners.filter(|edge| matches!(edge.to.kind.as_str(), "Pod" | "ReplicaSet") && stays(&edge.to)).collect()
    }

    /// Shows the owners before and after, with the labels that have changed.
    fn describe_owners(&self, description: &mut Description) {
        let edges = self.list_changed_owners();
        let Some(first) = edges.first() else { return };
        let mut objects = BTreeSet::new();
        let mut labels = BTreeSet::new();
        for edge in &edges {
            for snapshot in [&self.before, &self.after] {
                objects.insert(write_selection(snapshot.find_workload(&edge.to)));
            }
            let old = &self.before.objects[&edge.to]["metadata"]["labels"];
            let new = &self.after.objects[&edge.to]["metadata"]["labels"];
            let keys = Field(old).entries().chain(Field(new).entries()).map(|(key, _)| key);
            labels.extend(keys.filter(|key| old[*key] != new[*key]).map(str::to_owned));
        }
        description.objects = Some(objects.into_iter().collect());
        description.labels = Some(labels.into_iter().collect());

        let is_adopted = self.after.edges.contains(*first);
        let is_alike = |edge: &&&Edge| edge.from == first.from && self.after.edges.contains(**edge) == is_adopted;
        let owned = match edges.iter().filter(is_alike).count() {
            1 => name_object(&first.to),
            several => words::count(several, if first.to.kind == "Pod" { "pod" } else { "ReplicaSet" }),
        };
        let verb = if is_adopted { "adopts" } else { "no longer owns" };
        description.subtitle = Some(shorten_pods(&format!("{} {verb} {owned}", name_object(&first.from))));
    }

    fn describe(&self, diagram: Diagram) -> Description {
        let start = format!("{}ns", self.before.at);
        let end = format!("{}ns", self.after.at);
        let mut description = Description { diagram: Some(diagram), to: Some(end.clone()), ..Description::default() };
        let both = [(&start, "Before"), (&end, "After")].map(|(at, text)| Note {
            at: at.clone(),
            text: text.to_owned(),
            row: None,
        });
        match diagram {
            Diagram::References => {
                let edges = self.list_new_edges();
                let sources = BTreeSet::from_iter(edges.iter().map(|edge| &edge.from));
                let names = sources.iter().map(|it| write_selection(it));
                description.objects = (!sources.is_empty()).then(|| names.collect());
                let is_switch =
                    |it: &Edge| it.relation == Relation::Selects && it.gap.is_none() && self.is_selector_edited(it);
                description.at = edges.iter().any(is_switch).then(|| both.into());
            }
            Diagram::Cluster => {
                let new = place_pods(&self.after);
                let has_moved = place_pods(&self.before).iter().any(|(pod, node)| new.get(pod) != Some(node));
                description.at = has_moved.then(|| both.into());
                description.subtitle = self.state_placement();
            }
            Diagram::Owners => {
                self.describe_owners(&mut description);
                description.at = description.objects.is_some().then(|| both.into());
            }
            Diagram::Scheduling | Diagram::Sequence | Diagram::Stages => description.from = Some(start),
        }
        description
    }

    fn is_selector_edited(&self, edge: &Edge) -> bool {
        let versions = self.before.objects.get(&edge.from).zip(self.after.objects.get(&edge.from));
        versions.is_some_and(|(old, new)| old["spec"]["selector"] != new["spec"]["selector"])
    }

    /// `web is on worker-1 and worker-2; 1 pod of big has no node`, for the workloads whose pods have changed.
    fn state_placement(&self) -> Option<String> {
        let old = place_pods(&self.before);
        let new = place_pods(&self.after);
        let mut waiting = Vec::new();
        let mut steered = Vec::new();
        let mut others = Vec::new();
        for (_, workload) in self.facts.own_workloads() {
            let pods = BTreeSet::from_iter(workload.pods.iter().map(|pod| &pod.key));
            let nodes = Vec::from_iter(pods.iter().filter_map(|pod| new.get(*pod).copied()));
            if nodes.is_empty() || pods.iter().all(|pod| old.get(*pod) == new.get(*pod)) {
                continue;
            }
            let name = format!("{} {}", workload.kind.name(), workload.name());
            match nodes.iter().filter(|node| node.is_empty()).count() {
                0 if pods.iter().any(|pod| old.contains_key(*pod) || self.has_say_in_node(pod)) => {
                    steered.push(format!("{name} is on {}", name_nodes(&nodes)));
                }
                0 => others.push(format!("{name} is on {}", name_nodes(&nodes))),
                _ if nodes.len() == 1 => waiting.push(format!("{name} has no node")),
                some => waiting.push(format!("{name} has no node for {some} of its {} pods", nodes.len())),
            }
        }
        // Beside a pod that waits, one that could run anywhere is not the point.
        if !waiting.is_empty() {
            others.clear();
        }
        let parts = Vec::from_iter(waiting.into_iter().chain(steered).chain(others).take(2));
        (!parts.is_empty()).then(|| parts.join("; "))
    }

    fn has_say_in_node(&self, pod: &Key) -> bool {
        let id = ObjectId { kind: "Pod", namespace: &pod.namespace, name: &pod.name };
        let Some(pod) = self.after.objects.get(&id.to_name()).map(Manifest) else { return false };
        let mut tolerated = pod.get("spec").find_all("tolerations.key").into_iter();
        has_placing_rule(pod) || tolerated.any(|key| !key.text().starts_with("node.kubernetes.io/"))
    }
}

/// How a description names an object.
fn write_selection(object: &ObjectName) -> String {
    format!("{}:{}/{}", object.namespace, object.kind, object.name)
}

/// Many manifests have an empty `affinity`, or ask for Linux.
fn has_placing_rule(pod: Manifest<'_>) -> bool {
    let mut rules = PLACING_FIELDS.iter().flat_map(|keys| Field(pod.0).find_all(keys)).flat_map(Field::entries);
    rules.any(|(key, _)| key != "kubernetes.io/os")
}

fn name_nodes(nodes: &[&str]) -> String {
    let distinct = Vec::from_iter(BTreeSet::from_iter(nodes.iter().copied()));
    if distinct.len() > 2 { words::count(distinct.len(), "node") } else { words::list(&distinct) }
}

fn is_of_user(object: &ObjectName) -> bool {
    !is_built_in(&to_key(object)) && !is_of_add_on(object)
}

/// The user's references, with each workload in place of its pods: a new pod of an old workload changes none.
fn list_edges_of_workloads(snapshot: &Snapshot<'_>) -> BTreeSet<Edge> {
    let mut edges = BTreeSet::new();
    for edge in snapshot.list_references() {
        if edge.relation != Relation::Owns && is_of_user(&edge.from) && edge.to.kind != "PriorityClass" {
            let [from, to] = [&edge.from, &edge.to].map(|end| snapshot.find_workload(end).clone());
            edges.insert(Edge { from, to, ..edge.clone() });
        }
    }
    edges
}

/// The node of each of the user's pods that is not being deleted; empty if it has none.
fn place_pods<'s>(snapshot: &'s Snapshot<'_>) -> BTreeMap<Key, &'s str> {
    let mut nodes = BTreeMap::new();
    for (id, pod) in snapshot.objects.iter().filter(|(id, _)| id.kind == "Pod" && is_of_user(id)) {
        if pod["metadata"]["deletionTimestamp"].is_null() {
            nodes.insert(to_key(id), Manifest(pod).get("spec.nodeName").text());
        }
    }
    nodes
}
