//! The words on arrows and cards, and the sentence that a graph stands for.

use std::collections::BTreeSet;

use references::{Edge, Field, Gap, Manifest, ObjectName, Relation, write_port};

use crate::layout::chart::phrases::count;

/// Limit on the items of a list in a label or on a card.
const MAX_ITEMS: usize = 3;
/// Parts of the keys of labels that controllers add.
const GENERATED: [&str; 6] = ["-hash", "-uid", "job-name", "pod-name", "-index", "-generation"];

pub(super) fn name_relation(relation: Relation) -> &'static str {
    match relation {
        Relation::Routes => "routes to",
        Relation::Grants => "grants",
        Relation::Binds => "binds",
        Relation::AllowsFrom => "allows from",
        Relation::AllowsTo => "allows to",
        Relation::Isolates => "applies to",
        Relation::Mounts => "mounts",
        Relation::Reads => "reads",
        Relation::Claims => "claims",
        Relation::AttachesTo => "attaches to",
        Relation::RunsAs => "runs as",
        Relation::Uses => "uses",
        Relation::Selects => "selects",
        Relation::Scales => "scales",
        Relation::Protects => "protects",
        Relation::Owns => "owns",
    }
}

pub(super) fn name_kind(kind: &str) -> &str {
    if kind == "Pod" { "pod" } else { kind }
}

pub(crate) fn name_object(object: &ObjectName) -> String {
    format!("{} {}", name_kind(&object.kind), object.name).trim_start().to_owned()
}

fn join_some(items: impl IntoIterator<Item = impl Into<String>>, separator: &str) -> String {
    let items: Vec<String> = items.into_iter().map(Into::into).filter(|item: &String| !item.is_empty()).collect();
    if items.len() <= MAX_ITEMS {
        return items.join(separator);
    }
    format!("{} and {} more", items[..MAX_ITEMS - 1].join(separator), items.len() + 1 - MAX_ITEMS)
}

/// For edges that differ only in their details.
pub(super) fn write_label(edges: &[&Edge]) -> String {
    let details = join_some(edges.iter().map(|edge| edge.detail.as_str()), ", ");
    let label = match edges[0].relation {
        relation if details.is_empty() => name_relation(relation).to_owned(),
        Relation::Routes => format!("routes {details}"),
        Relation::AllowsFrom => format!("allows {details} from"),
        Relation::AllowsTo => format!("allows {details} to"),
        relation => format!("{} {details}", name_relation(relation)),
    };
    match &edges[0].gap {
        Some(Gap::Part(part)) => format!("{label}: no {part}"),
        _ => label,
    }
}

/// What an object offers to those that refer to it. Of a ConfigMap or a Secret, that is only the names of its keys.
pub(crate) fn summarize_object(object: Manifest<'_>) -> String {
    let spec = object.get("spec");
    match object.kind() {
        _ if object.is_custom() => String::new(),
        "Service" if spec.get("externalName").is_set() => format!("alias of {}", spec.get("externalName").text()),
        "Service" => join_some(spec.get("ports").items().map(describe_port), ", "),
        "ConfigMap" | "Secret" if !object.annotation(references::GUESSED_KEYS).is_set() => {
            let entries = ["data", "stringData", "binaryData"].into_iter().flat_map(|map| object.get(map).entries());
            let keys = BTreeSet::from_iter(entries.map(|(key, _)| key));
            match keys.len() {
                0 => String::new(),
                1 => format!("key {}", join_some(keys, "")),
                _ => format!("keys {}", join_some(keys, ", ")),
            }
        }
        "Role" | "ClusterRole" => match object.get("rules").items().count() {
            ..=MAX_ITEMS => join_some(object.get("rules").items().map(describe_rule), "; "),
            // A few of many rules would pass for all that the role allows.
            many => count(many, "rule"),
        },
        "PersistentVolumeClaim" => spec.get("resources.requests.storage").text().to_owned(),
        "PersistentVolume" => spec.get("capacity.storage").text().to_owned(),
        "NetworkPolicy" => join_some(spec.get("policyTypes").items().map(|it| describe_direction(spec, it)), ", "),
        _ => String::new(),
    }
}

/// The labels of its pods, by which a reader sees why a selector misses them.
pub(crate) fn summarize_labels(object: Manifest<'_>) -> String {
    let labels = object.pod_template().map_or(Field::UNSET, |pod| pod.get("metadata.labels")).entries();
    let own = labels.filter(|(key, _)| !GENERATED.iter().any(|end| key.ends_with(end)));
    join_some(own.map(|(key, value)| format!("{key}={}", value.text())), ", ")
}

fn describe_port(port: Field<'_>) -> String {
    let own = write_port(port.get("port"));
    let target = write_port(port.get("targetPort"));
    let mut text = format!("port {own}");
    if !target.is_empty() && target != own {
        text += &format!(" → {target}");
    }
    if port.get("nodePort").is_set() {
        text += &format!(" (node port {})", write_port(port.get("nodePort")));
    }
    text
}

/// `get, list on pods`
fn describe_rule(rule: Field<'_>) -> String {
    let list = |key| join_some(rule.get(key).items().map(Field::text), ", ");
    let names = list("resourceNames");
    let names = if names.is_empty() { names } else { format!(" named {names}") };
    let is_all = |key| rule.get(key).items().any(|item| item.text() == "*");
    let mut groups = String::new();
    if is_all("resources") && !is_all("apiGroups") {
        groups = format!(" of {}", join_some(rule.get("apiGroups").items().map(|it| it.text_or("core")), ", "));
    }
    format!("{} on {}{groups}{}{names}", list("verbs"), list("resources"), list("nonResourceURLs"))
}

/// Policies add up, so none of them "denies" anything.
fn describe_direction(spec: Field<'_>, policy_type: Field<'_>) -> String {
    let direction = policy_type.text().to_lowercase();
    if spec.find_all(&direction).is_empty() { format!("allows no {direction}") } else { format!("{direction} rules") }
}

/// The sentence that begins with one of the edges of a moment.
pub(crate) fn write_title(lead: &Edge, edges: &[&Edge], name: &dyn Fn(&ObjectName) -> String) -> String {
    let list_targets = |from: &ObjectName, relation| {
        let own = edges.iter().filter(|it| it.from == *from && it.relation == relation && it.gap.is_none());
        Vec::from_iter(BTreeSet::from_iter(own.map(|edge| &edge.to)))
    };
    let name_targets = |from: &ObjectName, relation| match &list_targets(from, relation)[..] {
        [] => "nothing".to_owned(),
        [only] => name(only),
        all if all.iter().all(|it| it.kind == "Pod") => count(all.len(), "pod"),
        [first, second] => format!("{} and {}", name(first), name(second)),
        all if all.iter().all(|it| it.kind == all[0].kind && !it.kind.is_empty()) => count(all.len(), &all[0].kind),
        all => format!("{} and {} more", name(all[0]), all.len() - 1),
    };
    let own = |relation| name_targets(&lead.from, relation);

    let verb = name_relation(lead.relation);
    let predicate = match (&lead.gap, lead.relation) {
        (Some(Gap::Pods), _) => format!("{verb} no pod: none in its namespace has {}", lead.detail),
        (Some(Gap::Object), _) if lead.to.namespace.is_empty() => {
            format!("refers to {}, which does not exist", name(&lead.to))
        }
        (Some(Gap::Object), _) => {
            format!("refers to {}, which is not in namespace {}", name(&lead.to), lead.to.namespace)
        }
        (Some(Gap::Part(part)), _) => format!("refers to {}, which has no {part}", name(&lead.to)),
        (None, Relation::Grants) if lead.from.namespace.is_empty() => {
            format!("grants {} to {}", own(Relation::Grants), own(Relation::Binds))
        }
        (None, Relation::Grants) => {
            let place = &lead.from.namespace;
            format!("grants {} in namespace {place} to {}", own(Relation::Grants), own(Relation::Binds))
        }
        (None, Relation::AllowsFrom) => {
            format!("allows ingress from {} to {}", own(lead.relation), own(Relation::Isolates))
        }
        (None, Relation::AllowsTo) => {
            format!("allows egress from {} to {}", own(Relation::Isolates), own(lead.relation))
        }
        (None, Relation::Mounts) if !list_targets(&lead.from, Relation::Reads).is_empty() => {
            format!("mounts {} and reads {}", own(Relation::Mounts), own(Relation::Reads))
        }
        (None, Relation::Routes)
            if list_targets(&lead.from, Relation::Routes).len() == 1
                && !list_targets(&lead.to, Relation::Selects).is_empty() =>
        {
            format!("{verb} {}, which selects {}", name(&lead.to), name_targets(&lead.to, Relation::Selects))
        }
        (None, Relation::Isolates) => format!("isolates {}", own(Relation::Isolates)),
        (None, Relation::Selects) => format!("{verb} {} with {}", own(Relation::Selects), lead.detail),
        (None, relation) => format!("{verb} {}", own(relation)),
    };
    let subject = name(&lead.from);
    match subject.strip_prefix("pod ") {
        Some(pod) => format!("Pod {pod} {predicate}"),
        None => format!("{subject} {predicate}"),
    }
}
