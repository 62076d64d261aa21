//! The nodes of a saved cluster, and those that the words of a question mean.

use std::collections::BTreeSet;

use import::Saved;
use serde_json::Value;
use simulation::clouds;
use verdict::text::{host, names};
use wavetank_engine::objects::selector::Selector;
use wavetank_engine::objects::{Labels, Name};

use crate::error::QuestionError;

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Node {
    pub name: String,
    pub labels: Labels,
    /// Its capacity, as quantities; empty if it was not saved.
    pub cpu: String,
    pub memory: String,
    pub is_cordoned: bool,
    /// Whether it was saved as not ready.
    pub has_failed: bool,
}

impl Node {
    pub fn zone(&self) -> Option<&str> {
        clouds::zone(&self.labels).map(|(_, zone)| &**zone)
    }

    pub fn pool(&self) -> Option<&str> {
        clouds::pool(&self.labels).map(|(_, pool)| &**pool)
    }
}

/// In the order of the files.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Nodes(pub Vec<Node>);

impl Nodes {
    pub fn of(saved: &Saved) -> Self {
        let node = |object: &Value| {
            let fields = object["metadata"]["labels"].as_object().into_iter().flatten();
            let labels = fields.filter_map(|(key, value)| Some((Name::from(&**key), Name::from(value.as_str()?))));
            let amount = |name: &str| object["status"]["capacity"][name].as_str().unwrap_or_default().to_owned();
            let name = object["metadata"]["name"].as_str()?.to_owned();
            let mut conditions = object["status"]["conditions"].as_array().into_iter().flatten();
            Some(Node {
                name,
                labels: labels.collect(),
                cpu: amount("cpu"),
                memory: amount("memory"),
                is_cordoned: object["spec"]["unschedulable"] == true,
                has_failed: conditions.any(|it| it["type"] == "Ready" && it["status"] != "True"),
            })
        };
        let nodes = saved.objects.iter().filter(|object| object["kind"] == "Node" && object["apiVersion"] == "v1");
        Nodes(nodes.filter_map(node).collect())
    }

    /// All nodes but those of the control plane, unless there are no others.
    pub fn workers(&self) -> Vec<&Node> {
        let workers = self.those(|node| !clouds::is_control_plane(&node.labels));
        if workers.is_empty() { self.those(|_| true) } else { workers }
    }

    /// The beginning of names for new nodes: `wanted`, unless a node has such a name.
    pub(crate) fn prefix(&self, wanted: &str) -> String {
        free_prefix(wanted, &Vec::from_iter(self.0.iter().map(|node| node.name.as_str())))
    }

    pub fn zones(&self) -> BTreeSet<&str> {
        self.0.iter().filter_map(Node::zone).collect()
    }

    /// The nodes of several places, each once; or some of them: `2 of POOL`, `25% of POOL`, `25%`.
    pub fn select(&self, words: &[&str]) -> Result<Vec<&Node>, QuestionError> {
        let (part, places) = match words {
            [part, "of", places @ ..] if !places.is_empty() => (Some(*part), places),
            [part] if part.ends_with('%') => (Some(*part), &["workers"][..]),
            places => (None, places),
        };
        let mut found = Vec::new();
        let mut seen = BTreeSet::new();
        for place in places {
            found.extend(self.place(place)?.into_iter().filter(|node| seen.insert(&node.name)));
        }
        if let Some(part) = part {
            let all = found.len();
            let wrong = || QuestionError::value(part, format!("write a number from 1 to {all}, or a part such as 25%"));
            found.truncate(share(part, all).filter(|count| (1..=all).contains(count)).ok_or_else(wrong)?);
        }
        Ok(found)
    }

    fn place(&self, place: &str) -> Result<Vec<&Node>, QuestionError> {
        if self.0.is_empty() {
            return Err(QuestionError::NoNodes);
        }
        let name = place.strip_prefix("node/").unwrap_or(place);
        let selector = if place.contains(['=', ' ', ',', '!']) { place.parse::<Selector>().ok() } else { None };
        // The first meaning that has nodes counts.
        let meanings: [&dyn Fn(&Node) -> bool; 8] = [
            &|node| node.name == name,
            // Answers print names without their domain.
            &|node| node.name.split_once('.').is_some_and(|(short, _)| short == name),
            &|node| place.strip_prefix("zone/").is_some_and(|zone| node.zone() == Some(zone)),
            &|node| node.pool() == Some(place.strip_prefix("pool/").unwrap_or(place)),
            &|node| selector.as_ref().is_some_and(|selector| selector.matches(&node.labels)),
            &|node| place == "spot" && clouds::spot(&node.labels).is_some(),
            &|node| !name.is_empty() && (node.name.starts_with(name) || node.labels.contains_key(name)),
            &|_| place == "all",
        ];
        match meanings.into_iter().map(|fits| self.those(fits)).find(|found| !found.is_empty()) {
            Some(found) => Ok(found),
            None if place == "workers" => Ok(self.workers()),
            None if place.contains(',') && !place.contains('=') => self.select(&Vec::from_iter(place.split(','))),
            None => Err(QuestionError::NoPlace { place: place.to_owned(), known: self.known() }),
        }
    }

    fn those(&self, fits: impl Fn(&Node) -> bool) -> Vec<&Node> {
        self.0.iter().filter(|node| fits(node)).collect()
    }

    /// What a question can name.
    fn known(&self) -> String {
        let pools: BTreeSet<&str> = self.0.iter().filter_map(Node::pool).collect();
        let zones = self.zones().into_iter().map(|zone| format!("zone/{zone}"));
        let pools = pools.into_iter().map(|pool| format!("pool/{pool}"));
        let lists = [names(self.0.iter().map(|node| host(&node.name))), names(zones), names(pools)];
        lists.into_iter().filter(|list| !list.is_empty()).collect::<Vec<_>>().join("; ")
    }
}

/// The names of the saved nodes that have finalizers, as those of Karpenter do.
pub(crate) fn list_with_finalizers(saved: &Saved) -> BTreeSet<String> {
    let nodes = saved.objects.iter().filter(|object| object["kind"] == "Node" && object["apiVersion"] == "v1");
    let held = nodes.filter(|node| node["metadata"]["finalizers"][0].is_string());
    held.filter_map(|node| node["metadata"]["name"].as_str()).map(str::to_owned).collect()
}

/// A number, or a percentage of `all`, which is rounded up.
pub(crate) fn share(text: &str, all: usize) -> Option<usize> {
    match text.strip_suffix('%') {
        Some(percent) => percent.parse::<usize>().ok().filter(|it| *it <= 100).map(|it| (all * it).div_ceil(100)),
        None => text.parse().ok(),
    }
}

/// `wanted`, or it with a number, so that no name begins with the result and `-`.
pub(crate) fn free_prefix(wanted: &str, names: &[&str]) -> String {
    let mut all = [wanted.to_owned()].into_iter().chain((2..).map(|number: u64| format!("{wanted}{number}")));
    let is_taken =
        |prefix: &str| names.iter().any(|name| name.strip_prefix(prefix).is_some_and(|it| it.starts_with('-')));
    all.find(|prefix| !is_taken(prefix)).unwrap_or_default()
}
