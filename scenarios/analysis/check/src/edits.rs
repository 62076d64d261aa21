//! The fields that a change edits, so that a finding can point to the line that has caused it.

use std::collections::{BTreeMap, BTreeSet};

use change::Change;
use change::manifest::subject;
use serde::Serialize;
use serde_json::Value;
use verdict::{Finding, Subject};

use crate::causes::budgets;
use crate::places::{Place, Places};

/// Maximum number of edits of one finding.
const SHOWN: usize = 3;
/// The values below these keys may be secret, so a report only says that they have changed.
const PRIVATE: [&str; 8] = ["data", "stringData", "binaryData", "env", "command", "args", "annotations", "httpHeaders"];
/// The kinds whose other fields are known to be no secrets.
const QUOTED: [&str; 9] = [
    "Deployment",
    "StatefulSet",
    "DaemonSet",
    "Service",
    "Ingress",
    "HTTPRoute",
    "NetworkPolicy",
    "PodDisruptionBudget",
    "HorizontalPodAutoscaler",
];
/// A longer value is not quoted. [characters]
const MAX_VALUE: usize = 60;

#[derive(Clone, Debug, Serialize)]
#[non_exhaustive]
pub struct Edit {
    pub object: Subject,
    /// ``sets `spec.replicas` of deployment/web from 3 to 1``
    pub text: String,
    #[serde(flatten)]
    pub place: Option<Place>,
}

/// The objects that differ, each as it is before and after the change. A missing one is `null`.
pub(crate) struct Edits<'a>(BTreeMap<Subject, [&'a Value; 2]>);

/// A field that differs. An empty list of keys is the whole object.
struct Difference<'a> {
    keys: Vec<&'a str>,
    values: [&'a Value; 2],
}

impl<'a> Edits<'a> {
    /// `objects` are those that the change really writes or deletes.
    pub fn of(change: &'a Change, objects: &BTreeSet<Subject>) -> Self {
        let mut all = BTreeMap::new();
        let old = change.base.iter().chain(&change.deleted).map(|manifest| (0, manifest));
        for (side, manifest) in old.chain(change.manifests.iter().map(|manifest| (1, manifest))) {
            all.entry(subject(manifest)).or_insert([&Value::Null; 2])[side] = manifest;
        }
        all.retain(|who, [old, new]| objects.contains(who) && old != new);
        Edits(all)
    }

    /// The edits of the objects that a finding is about; or those of the whole change, if it has few objects.
    pub fn list_for(&self, finding: &Finding, places: &Places) -> Vec<Edit> {
        let kinds = ["Service", "PodDisruptionBudget", "HorizontalPodAutoscaler"];
        let namesakes = kinds.map(|kind| Subject { kind: kind.to_owned(), ..finding.who.clone() });
        // A budget that the finding blames is the likeliest cause, so it comes first.
        let named = budgets(finding).chain([finding.who.clone()]).chain(namesakes);
        let mut seen = BTreeSet::new();
        let mut objects = Vec::from_iter(named.filter(|who| self.0.contains_key(who) && seen.insert(who.clone())));
        if objects.is_empty() && self.0.len() <= SHOWN {
            objects.extend(self.0.keys().cloned());
        }

        let mut all = Vec::new();
        for who in &objects {
            let mut own = Vec::new();
            add_differences(Vec::new(), self.0[who], &mut own);
            all.extend(own.into_iter().map(|difference| (who, difference)));
        }
        // Nearly every commit has a new image or a new version label, so any other edit is the likelier cause.
        if all.iter().any(|(_, difference)| !difference.is_routine()) {
            all.retain(|(_, difference)| !difference.is_routine());
        }
        all.iter().take(SHOWN).map(|(who, difference)| difference.describe(who, places)).collect()
    }
}

fn add_differences<'a>(keys: Vec<&'a str>, values: [&'a Value; 2], all: &mut Vec<Difference<'a>>) {
    match values {
        [old, new] if old == new => {}
        [Value::Object(old), Value::Object(new)] => {
            for key in BTreeSet::from_iter(old.keys().chain(new.keys())) {
                add_differences([&keys[..], &[key]].concat(), values.map(|side| &side[key]), all);
            }
        }
        [Value::Array(old), Value::Array(new)] if old.len() == new.len() => {
            old.iter().zip(new).for_each(|pair| add_differences(keys.clone(), pair.into(), all));
        }
        _ if all.last().is_some_and(|last| last.keys == keys) => {}
        _ => all.push(Difference { keys, values }),
    }
}

impl Difference<'_> {
    fn is_routine(&self) -> bool {
        self.keys.iter().any(|key| ["image", "metadata"].contains(key))
    }

    fn describe(&self, who: &Subject, places: &Places) -> Edit {
        let is_private = self.keys.iter().any(|key| PRIVATE.contains(key)) || !QUOTED.contains(&&*who.kind);
        let quote = |value: &Value| {
            let text = value.to_string();
            let is_plain = !value.is_object() && !value.is_array() && !is_private && text.len() <= MAX_VALUE;
            is_plain.then(|| text.trim_matches('"').to_owned())
        };
        let field = format!("`{}` of {who}", self.keys.join(".").trim_start_matches("spec.template.spec."));
        let field = if self.keys.is_empty() { who.to_string() } else { field };
        let text = match (self.values, self.values.map(quote)) {
            ([_, Value::Null], _) => format!("removes {field}"),
            ([Value::Null, _], [_, Some(new)]) => format!("sets {field} to {new}"),
            ([Value::Null, _], _) => format!("adds {field}"),
            (_, [Some(old), Some(new)]) => format!("sets {field} from {old} to {new}"),
            _ => format!("edits {field}"),
        };
        Edit { object: who.clone(), text, place: places.of_nearest(who, &self.keys) }
    }
}
