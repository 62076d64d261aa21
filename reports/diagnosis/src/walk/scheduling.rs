//! Why a pod has no node. The scheduler's message names the filters that have refused nodes, but no label, taint or
//! amount. So each filter gets the field that it reads, with its value.
//!
//! Models: kubernetes v1.36.2 pkg/scheduler/framework/plugins (the reasons of the filters).

use objects::pod_terms::tolerations::{Effect, Taint, Toleration, tolerated};
use objects::quantity::Quantity;
use references::{Field, Manifest, ObjectId, Relation};
use serde_json::Value;

use super::{MAX_BRANCHES, Walk, blame_field, deletions, find_condition, nodes, pods, read_labels};
use crate::words::{join_some, quote, state_field, write_value};
use crate::{Link, Part, Problem, name_object};

const TERMS: &str = "spec.nodeAffinity.required.nodeSelectorTerms";
const REQUIRED: &str = "requiredDuringSchedulingIgnoredDuringExecution";

/// A pod that the scheduler has refused, with what is found out about it.
struct Refusal<'a> {
    walk: &'a Walk<'a>,
    pod: Manifest<'a>,
    nodes: Vec<Value>,
    /// The pod's own fields that a filter has read.
    fields: Vec<String>,
    next: Vec<Link>,
}

pub(super) fn explain_pending(walk: &Walk<'_>, pod: Manifest<'_>) -> Link {
    if pod.get("spec.schedulingGates").items().next().is_some() {
        return blame_field(pod, "spec.schedulingGates", "SchedulingGated", "is SchedulingGated");
    }
    let message = find_condition(pod, "PodScheduled").get("message").text();
    if message.is_empty() {
        return explain_silence(walk, pod);
    }

    // The rest says that preemption does not help either.
    let verdict = message.split_once(". ").map_or(message, |(first, _)| first);
    let mut refusal = Refusal { walk, pod, nodes: walk.list("Node", ""), fields: Vec::new(), next: Vec::new() };
    for clause in verdict.split_once("available: ").map_or(verdict, |(_, clauses)| clauses).split(", ") {
        refusal.explain_clause(clause);
    }
    refusal.follow_claims(verdict);

    let fields = String::from_iter(refusal.fields.iter().map(|field| format!("; {field}")));
    let text = format!("is Unschedulable: {}{fields}", quote(verdict));
    let link = Link::new(pod.id(), Problem::Unschedulable(message.to_owned()), "Unschedulable", text);
    // If another pod holds the host port, that pod is the whole explanation.
    let has_own_cause = !fields.is_empty() && !refusal.next.iter().any(|next| next.problem == Problem::Holds);
    Link { has_own_cause, ..link }.with_next(refusal.next)
}

/// No scheduler has refused the pod.
fn explain_silence(walk: &Walk<'_>, pod: Manifest<'_>) -> Link {
    let mut next = list_unbound_claims(walk, pod);
    for (place, entry) in pod.get("spec.resourceClaims").items().enumerate() {
        for (kind, key) in
            [("ResourceClaim", "resourceClaimName"), ("ResourceClaimTemplate", "resourceClaimTemplateName")]
        {
            let claim = ObjectId { kind, namespace: pod.namespace(), name: entry.get(key).text() };
            if !claim.name.is_empty() && walk.moment.source.find(claim).is_none() {
                next.push(walk.state_absence(claim, pod, &format!("spec.resourceClaims[{place}].{key}")));
            }
        }
    }
    if next.is_empty() && pod.get("spec.schedulerName").text_or("default-scheduler") != "default-scheduler" {
        return blame_field(pod, "spec.schedulerName", "Pending", "is Pending, and no scheduler has tried to place it");
    }
    next.extend(walk.list_outages(&[Part::Scheduler, Part::Storage]));
    Link::new(pod.id(), Problem::Waits, "Pending", "is Pending, and has no node yet").with_next(next)
}

/// The claims by name, and those of ephemeral volumes.
fn list_claims(walk: &Walk<'_>, pod: Manifest<'_>) -> Vec<Value> {
    let mut claims = Vec::new();
    for volume in pod.get("spec.volumes").items() {
        let own = format!("{}-{}", pod.name(), volume.get("name").text());
        let name =
            if volume.get("ephemeral").is_set() { &own } else { volume.get("persistentVolumeClaim.claimName").text() };
        claims.extend(walk.moment.source.find(ObjectId {
            kind: "PersistentVolumeClaim",
            namespace: pod.namespace(),
            name,
        }));
    }
    claims
}

/// A claim that only waits for this very pod is no obstacle.
fn list_unbound_claims(walk: &Walk<'_>, pod: Manifest<'_>) -> Vec<Link> {
    let claims = list_claims(walk, pod);
    let unwell = claims.iter().filter_map(|claim| walk.follow(Manifest(claim)));
    unwell
        .filter(|link| link.problem != Problem::AwaitsConsumer)
        .map(|link| link.reached_by(Relation::Mounts))
        .collect()
}

/// The fields by which a DaemonSet rules nodes out, as the end of a sentence.
pub(super) fn describe_demands(walk: &Walk<'_>, workload: Manifest<'_>) -> String {
    let nodes = walk.list("Node", "");
    let mut demands = describe_node_selection(workload.pod_spec(), &nodes);
    let taints = nodes.iter().flat_map(|node| list_untolerated(workload.pod_spec(), Manifest(node)));
    let mut taints = Vec::from_iter(taints.map(|taint| write_taint(&taint)));
    taints.sort_unstable();
    taints.dedup();
    if !taints.is_empty() {
        demands.push(format!("it does not tolerate {}", join_some(taints)));
    }
    String::from_iter(demands.iter().map(|demand| format!("; {demand}")))
}

impl Refusal<'_> {
    fn explain_clause(&mut self, clause: &str) {
        if let Some((_, resource)) = clause.split_once("Insufficient ") {
            self.explain_shortage(resource);
        } else if clause.contains("Too many pods") {
            let limits = self.nodes.iter().map(|node| Manifest(node).get("status.allocatable.pods").text());
            let most = limits.max_by_key(|limit| limit.parse::<u64>().ok()).unwrap_or("0");
            self.fields.push(format!("status.allocatable.pods of the nodes is at most {most}"));
        } else if clause.contains("untolerated taint") {
            self.explain_taints();
        } else if clause.contains("were unschedulable") {
            let cordoned = self.nodes.iter().map(Manifest).filter(|node| node.get("spec.unschedulable").is_true());
            let links = cordoned.map(|node| blame_field(node, "spec.unschedulable", "cordoned", "is cordoned"));
            self.next.extend(merge_alike(links));
        } else if clause.contains("Pod's node affinity/selector") {
            self.fields.extend(describe_node_selection(self.pod.get("spec"), &self.nodes));
        } else if clause.contains("free ports") {
            self.explain_host_ports();
        } else if clause.contains("existing pods anti-affinity") {
            self.find_repelling_pod();
        } else if clause.contains("pod anti-affinity") || clause.contains("pod affinity") {
            let kind = if clause.contains("anti-affinity") { "podAntiAffinity" } else { "podAffinity" };
            let terms = self.pod.get("spec.affinity").get(kind).get(REQUIRED);
            self.fields.push(format!("spec.affinity.{kind} requires {}", write_value(terms)));
        } else if clause.contains("topology spread") {
            self.fields.push(state_field(self.pod, "spec.topologySpreadConstraints"));
        } else if clause.contains("allocate all claims") {
            self.fields.push(state_field(self.pod, "spec.resourceClaims"));
        }
        self.fields.dedup();
    }

    fn follow_claims(&mut self, verdict: &str) {
        self.next.extend(list_unbound_claims(self.walk, self.pod));
        let is_far = ["PersistentVolume's node affinity", "volume node affinity"].iter().any(|it| verdict.contains(it));
        for claim in list_claims(self.walk, self.pod).iter().map(Manifest) {
            let mut modes = claim.get("spec.accessModes").items();
            if verdict.contains("ReadWriteOncePod") && modes.any(|mode| mode.text() == "ReadWriteOncePod") {
                let deed = format!("already uses the claim {}, which is ReadWriteOncePod", claim.name());
                self.next.extend(deletions::list_users(self.walk, claim, &deed));
            }
            let name = claim.get("spec.volumeName").text();
            let volume = self.walk.moment.source.find(ObjectId { kind: "PersistentVolume", namespace: "", name });
            if let Some(volume) = volume.as_ref().map(Manifest).filter(|volume| is_far && volume.get(TERMS).is_set()) {
                let text = format!("of the claim {} is only on some nodes", claim.name());
                self.next.push(blame_field(volume, TERMS, "on other nodes", &text).reached_by(Relation::Mounts));
            }
        }
    }

    fn explain_shortage(&mut self, resource: &str) {
        let requested = read_request(self.pod, resource);
        let sizes = self.nodes.iter().map(|node| read_quantity(&Manifest(node).get("status.allocatable").0[resource]));
        let largest = sizes.max_by_key(|size| size.milli()).unwrap_or(Quantity::ZERO);
        let wanted = requested.canonical();
        let offered = largest.canonical();
        let mut text =
            format!("its resources.requests.{resource} add up to {wanted}, and the largest node has {offered}");
        if requested.milli() <= largest.milli() {
            let placed = self.list_placed_pods();
            let greediest = placed.iter().map(Manifest).max_by_key(|pod| read_request(*pod, resource).milli());
            if let Some(other) = greediest {
                let name = name_object(&other.id().to_name(), self.pod.namespace());
                let amount = read_request(other, resource).canonical();
                text += &format!(", but other pods have requested much of that, {name} the most ({amount})");
            }
        }
        self.fields.push(text);
    }

    fn list_placed_pods(&self) -> Vec<Value> {
        let mut placed = self.walk.list("Pod", "");
        placed.retain(|pod| Manifest(pod).get("spec.nodeName").is_set() && pods::is_active(Manifest(pod)));
        placed
    }

    fn explain_taints(&mut self) {
        let mut links = Vec::new();
        for node in self.nodes.iter().map(Manifest) {
            let taints = list_untolerated(self.pod.get("spec"), node);
            // The filter for cordoned nodes runs first, and has a clause of its own.
            if taints.is_empty() || node.get("spec.unschedulable").is_true() {
                continue;
            }
            let follows_condition = taints.iter().all(|taint| taint.key.starts_with("node.kubernetes.io/"));
            let of_condition = if follows_condition { nodes::test_conditions(self.walk, node) } else { None };
            let names = join_some(taints.iter().map(write_taint));
            let text = format!("has the taint {names}, which spec.tolerations does not cover");
            links.push(of_condition.unwrap_or(Link::new(
                node.id(),
                Problem::Field("spec.taints".to_owned()),
                &names,
                text,
            )));
        }
        self.next.extend(merge_alike(links));
    }

    fn explain_host_ports(&mut self) {
        let wanted = list_host_ports(self.pod);
        self.fields.push(format!("it asks for hostPort {}", join_some(&wanted)));
        let mut links = Vec::new();
        for other in self.list_placed_pods().iter().map(Manifest) {
            if let Some(port) = list_host_ports(other).into_iter().find(|port| wanted.contains(port)) {
                let state = format!("hostPort {port}");
                links.push(Link::new(other.id(), Problem::Holds, &state, format!("has {state} on its node")));
            }
        }
        self.next.extend(merge_alike(links));
    }

    fn find_repelling_pod(&mut self) {
        let labels = read_labels(self.pod.get("metadata.labels"));
        let mut links = Vec::new();
        for other in self.list_placed_pods().iter().map(Manifest) {
            for term in other.get("spec.affinity.podAntiAffinity").get(REQUIRED).items() {
                let reaches_further = term.get("namespaces").is_set() || term.get("namespaceSelector").is_set();
                let selector = term.get("labelSelector");
                if (reaches_further || other.namespace() == self.pod.namespace())
                    && selector.is_set()
                    && objects::custom::selector(selector.0).matches(&labels)
                {
                    let text = format!("keeps it away: spec.affinity.podAntiAffinity requires {}", write_value(term));
                    links.push(Link::new(other.id(), Problem::Holds, "podAntiAffinity", text));
                }
            }
        }
        self.next.extend(merge_alike(links));
    }
}

/// Links with the same words become one.
fn merge_alike(links: impl IntoIterator<Item = Link>) -> Vec<Link> {
    let mut merged: Vec<Link> = Vec::new();
    for link in links {
        if let Some(known) = merged.iter_mut().find(|known| known.text == link.text && known.next == link.next) {
            known.alike += 1;
        } else if merged.len() < MAX_BRANCHES {
            merged.push(link);
        }
    }
    merged
}

/// The labels that no node has say more than the whole selector.
fn describe_node_selection(spec: Field<'_>, nodes: &[Value]) -> Vec<String> {
    let mut fields = Vec::new();
    for (key, wanted) in spec.get("nodeSelector").entries() {
        let mut values = Vec::from_iter(nodes.iter().filter_map(|node| Manifest(node).label(key).0.as_str()));
        if !values.contains(&wanted.text()) {
            values.sort_unstable();
            values.dedup();
            let known = if values.is_empty() { String::new() } else { format!(" (they have {})", join_some(values)) };
            fields.push(format!("spec.nodeSelector asks for {key}={}, which no node has{known}", wanted.text()));
        }
    }
    if fields.is_empty() && spec.get("nodeSelector").is_set() {
        fields.push(format!("spec.nodeSelector is {}", write_value(spec.get("nodeSelector"))));
    }
    let terms = spec.get("affinity.nodeAffinity").get(REQUIRED).get("nodeSelectorTerms");
    if terms.is_set() {
        fields.push(format!("spec.affinity.nodeAffinity requires {}", write_value(terms)));
    }
    fields
}

fn list_untolerated(spec: Field<'_>, node: Manifest<'_>) -> Vec<Taint> {
    let tolerations = Vec::from_iter(spec.get("tolerations").items().map(read_toleration));
    let mut taints = Vec::new();
    for taint in node.get("spec.taints").items() {
        taints.extend(Taint::new(
            taint.get("key").text().into(),
            taint.get("value").text().into(),
            taint.get("effect").text(),
        ));
    }
    taints.retain(|taint| taint.effect.forbids() && !tolerated(taint, &tolerations));
    taints
}

fn read_toleration(field: Field<'_>) -> Toleration {
    let value = (field.get("operator").text() != "Exists").then(|| field.get("value").text().into());
    let effect = Effect::from_name(field.get("effect").text());
    Toleration { key: field.get("key").text().into(), value, effect, seconds: None }
}

fn write_taint(taint: &Taint) -> String {
    let separator = if taint.value.is_empty() { "" } else { "=" };
    format!("{}{separator}{}:{}", taint.key, taint.value, taint.effect.name())
}

fn list_host_ports(pod: Manifest<'_>) -> Vec<i64> {
    let ports = pod.list_containers().flat_map(|container| container.find_all("ports.hostPort"));
    ports.filter_map(Field::integer).collect()
}

fn read_quantity(value: &Value) -> Quantity {
    Quantity::parse(Field(value).text()).unwrap_or(Quantity::ZERO)
}

/// What the whole pod takes from its node, with its init containers and its overhead.
fn read_request(pod: Manifest<'_>, resource: &str) -> Quantity {
    let Some(spec) = decoder::valid::pod_spec(pod.get("spec").0.clone()) else { return Quantity::ZERO };
    objects::effective::Side::Requests.of_pod(&spec).get(resource).copied().unwrap_or(Quantity::ZERO)
}
