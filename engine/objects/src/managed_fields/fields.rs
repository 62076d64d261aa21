//! Sets of fields, as `metadata.managedFields` has them.
//!
//! Models: sigs.k8s.io/structured-merge-diff/v6 fieldpath/{set,serialize,element}.go.

use std::collections::BTreeMap;

use serde_json::{Map, Value};

/// A step of a path: `f:spec`, `k:{"name":"web"}` for an element of a list with keys, `v:"a"` for one of a set.
pub(super) type Step = Box<str>;

/// A set of paths as a tree. No node below the root is empty.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Fields {
    /// Whether the path to this node is in the set.
    member: bool,
    /// In the order of the steps. Most nodes have one or two, for which a tree would take ten times the memory.
    below: Vec<(Step, Fields)>,
}

impl Fields {
    /// The set of these paths.
    pub(super) fn of(paths: &[&[&str]]) -> Self {
        let mut all = Fields::default();
        for path in paths {
            let steps: Vec<Step> = path.iter().map(|step| format!("f:{step}").into()).collect();
            all.insert(&steps);
        }
        all
    }

    pub fn is_empty(&self) -> bool {
        !self.member && self.below.is_empty()
    }

    /// Number of its paths.
    pub(crate) fn count(&self) -> usize {
        usize::from(self.member) + self.below.iter().map(|(_, fields)| fields.count()).sum::<usize>()
    }

    pub(super) fn is_member(&self) -> bool {
        self.member
    }

    pub(super) fn below(&self, step: &str) -> Option<&Fields> {
        self.find(step).ok().map(|place| &self.below[place].1)
    }

    fn find(&self, step: &str) -> Result<usize, usize> {
        self.below.binary_search_by(|(other, _)| (**other).cmp(step))
    }

    /// The node below this step, which is added if it is missing.
    fn entry(&mut self, step: &Step) -> &mut Fields {
        let place = self.find(step).unwrap_or_else(|place| {
            if self.below.len() < 4 {
                self.below.reserve_exact(1);
            }
            self.below.insert(place, (step.clone(), Fields::default()));
            place
        });
        &mut self.below[place].1
    }

    pub(super) fn insert(&mut self, path: &[Step]) {
        let mut at = self;
        for step in path {
            at = at.entry(step);
        }
        at.member = true;
    }

    /// Removes the paths that begin with this step.
    pub(super) fn remove(&mut self, step: &str) {
        self.below.retain(|(other, _)| **other != *step);
    }

    pub(super) fn contains(&self, path: &[&str]) -> bool {
        let mut at = Some(self);
        for step in path {
            at = at.and_then(|at| at.below(step));
        }
        at.is_some_and(|at| at.member)
    }

    /// Adds the paths of another set.
    pub(super) fn add(&mut self, other: &Fields) {
        self.member |= other.member;
        for (step, fields) in &other.below {
            self.entry(step).add(fields);
        }
    }

    /// The paths that are not in the other set.
    #[must_use]
    pub(super) fn without(&self, other: &Fields) -> Fields {
        let below = self.below.iter().map(|(step, fields)| {
            let rest = other.below(step).map_or_else(|| fields.clone(), |other| fields.without(other));
            (step.clone(), rest)
        });
        let mut below: Vec<_> = below.filter(|(_, fields)| !fields.is_empty()).collect();
        below.shrink_to_fit();
        Fields { member: self.member && !other.member, below }
    }

    /// The paths that are in both sets.
    #[must_use]
    pub(super) fn common(&self, other: &Fields) -> Fields {
        let below = self.below.iter().filter_map(|(step, fields)| {
            let both = fields.common(other.below(step)?);
            (!both.is_empty()).then(|| (step.clone(), both))
        });
        Fields { member: self.member && other.member, below: below.collect() }
    }

    /// Reads FieldsV1; `None` if it is invalid.
    pub(super) fn parse(tree: &Value) -> Option<Fields> {
        let mut fields = Fields::default();
        if tree.is_null() {
            return Some(fields);
        }
        for (step, below) in tree.as_object()? {
            if step == "." {
                fields.member = true;
                continue;
            }
            let step = match step.split_once(':')? {
                ("f", _) => step.clone(),
                (prefix @ ("k" | "v" | "i"), json) => format!("{prefix}:{}", serde_json::from_str::<Value>(json).ok()?),
                // Ignore unknown prefixes, which upstream reserves for future versions.
                _ => continue,
            };
            let mut below = Fields::parse(below)?;
            below.member |= below.below.is_empty();
            fields.entry(&step.into()).add(&below);
        }
        Some(fields)
    }

    /// FieldsV1
    pub fn to_json(&self) -> Value {
        let mut map = Map::new();
        if self.member && !self.below.is_empty() {
            map.insert(".".into(), Value::Object(Map::new()));
        }
        map.extend(self.below.iter().map(|(step, fields)| (step.to_string(), fields.to_json())));
        Value::Object(map)
    }

    /// All paths as messages print them: `.spec.ports[port=80,protocol="TCP"]`, those of a level before deeper ones.
    pub(super) fn paths(&self) -> Vec<String> {
        let mut all = Vec::new();
        self.collect_paths("", &mut all);
        all
    }

    fn collect_paths(&self, prefix: &str, all: &mut Vec<String>) {
        let members = self.below.iter().filter(|(_, fields)| fields.member);
        all.extend(members.map(|(step, _)| format!("{prefix}{}", printed(step))));
        for (step, fields) in &self.below {
            fields.collect_paths(&format!("{prefix}{}", printed(step)), all);
        }
    }
}

/// A step as messages print it.
pub(super) fn printed(step: &str) -> String {
    match step.split_once(':') {
        Some(("f", name)) => format!(".{name}"),
        Some(("k", keys)) => {
            let keys: BTreeMap<String, Value> = serde_json::from_str(keys).unwrap_or_default();
            let keys: Vec<String> = keys.iter().map(|(key, value)| format!("{key}={value}")).collect();
            format!("[{}]", keys.join(","))
        }
        Some((_, value)) => format!("[={value}]"),
        None => step.to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sets_are_combined_path_by_path() {
        let of = |paths: &[&str]| {
            let mut all = Fields::default();
            for path in paths {
                all.insert(&path.split(' ').map(Step::from).collect::<Vec<_>>());
            }
            all
        };
        let a = of(&["f:a", "f:a f:x", "f:b"]);
        let b = of(&["f:a", "f:c"]);
        assert_eq!(a.without(&b), of(&["f:a f:x", "f:b"]));
        assert_eq!(a.common(&b), of(&["f:a"]));
        let mut both = a.clone();
        both.add(&b);
        assert_eq!(both, of(&["f:a", "f:a f:x", "f:b", "f:c"]));
        assert_eq!(both.to_json().to_string(), r#"{"f:a":{".":{},"f:x":{}},"f:b":{},"f:c":{}}"#);
        let key = of(&[r#"f:ports k:{"port":80,"protocol":"TCP"} f:name"#, r#"f:set v:"x""#]);
        assert_eq!(key.paths(), [r#".ports[port=80,protocol="TCP"].name"#, r#".set[="x"]"#]);
    }
}
