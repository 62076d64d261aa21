//! Tells the effect of a change from chance.
//!
//! Any rollout moves pods, and two of them may land on one node. More seeds would make that false alarm rarer, but not
//! impossible. So a finding that depends on where pods are is due to a change only if the change has altered something
//! that decides it, in the harmful direction.

use std::collections::{BTreeMap, BTreeSet};

use k8s_openapi::api::autoscaling::v2::HorizontalPodAutoscaler;
use k8s_openapi::api::core::v1::{Container, Service};
use k8s_openapi::api::policy::v1::PodDisruptionBudget;
use objects::effective::Side;
use objects::selector::Selector;
use objects::{Pod, labels};
use serde_json::{Value, json};
use simulation::session::Session;
use verdict::{Finding, FindingName, Reason, Subject};
use wavetank_engine::World;
use wavetank_reports::account::WaitCause;
use what_if::cluster::Fork;

use crate::alike::names_node;
use crate::plan::Kind;

/// What decides where the pods of a cluster run, and how many go at once.
pub(crate) struct Placement {
    workloads: BTreeMap<Subject, Rules>,
    /// Each with its labels and taints.
    nodes: BTreeSet<String>,
    /// Services, budgets and autoscalers, each with its workloads.
    pub groups: Vec<(Subject, Vec<Subject>)>,
}

/// From one placement to another.
pub(crate) struct Step<'a> {
    from: &'a Placement,
    to: &'a Placement,
    loses_nodes: bool,
    gets_fuller: bool,
}

#[derive(Default, PartialEq)]
struct Rules {
    pods: usize,
    /// That of its autoscaler, or else `pods`.
    minimum: usize,
    /// Pods of other workloads behind its Services.
    peers: usize,
    /// Rules that keep its pods apart.
    spread: BTreeSet<String>,
    /// Rules that tie its pods to some nodes.
    ties: BTreeSet<String>,
    tolerations: BTreeSet<String>,
    budgets: BTreeSet<String>,
    /// Of one pod, in thousandths.
    requests: BTreeMap<String, i64>,
    priority: i32,
    /// Time until a pod is first probed. [s]
    delay: i32,
    /// Without their tags.
    images: BTreeSet<String>,
    /// That of its rollouts.
    strategy: Value,
}

impl Placement {
    pub fn of(fork: &Fork) -> Self {
        let session = fork.session();
        let world = session.world();
        let mut pods = BTreeMap::<&Subject, Vec<&Pod>>::new();
        for (who, pod) in session.followed_pods().filter(|(who, pod)| who.kind != "Job" && pod.active()) {
            pods.entry(who).or_default().push(pod);
        }

        let mut workloads = BTreeMap::new();
        let mut samples = Samples::new();
        for (who, own) in pods {
            let newest = own.iter().max_by_key(|pod| pod.meta.created).expect("a workload is listed with a pod");
            let mut rules = Rules::of(newest, own.len());
            rules.ties.extend(names_node(world, who).then(|| "node name".to_owned()));
            rules.strategy = read_strategy(&session, who);
            workloads.insert(who.clone(), rules);
            for label in newest.meta.labels.iter().map(|(key, value)| Some((&**key, &**value))).chain([None]) {
                samples.entry((&who.namespace, label)).or_default().push((who, newest));
            }
        }

        let nodes = world.objects(objects::Kind::Node);
        let nodes = nodes.iter().filter_map(|object| object.as_node());
        let nodes = nodes.map(|node| format!("{} {:?} {:?}", node.meta.name, node.meta.labels, node.taints)).collect();

        let mut placement = Placement { workloads, nodes, groups: Vec::new() };
        placement.add_budgets(world, &samples);
        placement.add_peers(world, &samples);
        placement.add_minimums(world);
        placement
    }

    pub fn step_to<'a>(&'a self, to: &'a Placement) -> Step<'a> {
        Step { from: self, to, loses_nodes: !self.nodes.is_subset(&to.nodes), gets_fuller: to.is_fuller_than(self) }
    }

    pub fn has_same_nodes(&self, other: &Placement) -> bool {
        self.nodes == other.nodes
    }

    /// Its workloads that had other rules or another number of pods `before`.
    pub fn differing_from(&self, before: &Placement) -> impl Iterator<Item = &Subject> {
        self.workloads.iter().filter(|(who, rules)| before.workloads.get(who) != Some(rules)).map(|(who, _)| who)
    }

    /// Those of a workload, without their tags.
    pub fn images(&self, who: &Subject) -> Option<&BTreeSet<String>> {
        self.workloads.get(who).map(|rules| &rules.images)
    }

    /// Whether a workload always has more than one pod.
    pub fn has_several(&self, who: &Subject) -> bool {
        self.workloads.get(who).is_some_and(|rules| rules.minimum > 1)
    }

    pub fn is_fuller_than(&self, before: &Placement) -> bool {
        self.workloads.iter().any(|(who, new)| before.workloads.get(who).is_none_or(|old| new.needs_more_than(old)))
    }

    fn rules(&mut self, who: &Subject) -> &mut Rules {
        self.workloads.get_mut(who).expect("each sample has its rules")
    }

    fn add_budgets(&mut self, world: &World, samples: &Samples<'_>) {
        let budgets = world.objects(objects::Kind::PodDisruptionBudget);
        for budget in budgets.iter().filter_map(|object| object.as_resource::<PodDisruptionBudget>()) {
            let Some(spec) = &budget.api.spec else { continue };
            let rule = json!([spec.min_available, spec.max_unavailable, spec.unhealthy_pod_eviction_policy]);
            let members = selected(samples, &budget.meta.namespace, &budget.compiled.0);
            for who in &members {
                self.rules(who).budgets.insert(rule.to_string());
            }
            self.groups.push((Subject::new("PodDisruptionBudget", &budget.meta.key()), members));
        }
    }

    fn add_peers(&mut self, world: &World, samples: &Samples<'_>) {
        let services = world.objects(objects::Kind::Service);
        for service in services.iter().filter_map(|object| object.as_resource::<Service>()) {
            let Some(labels) = service.api.spec.as_ref().and_then(|spec| spec.selector.as_ref()) else { continue };
            let selector = Selector::from_labels(&labels::from_api(Some(labels)));
            let members = selected(samples, &service.meta.namespace, &selector);
            let pods: usize = members.iter().map(|who| self.workloads[who].pods).sum();
            for who in &members {
                let rules = self.rules(who);
                rules.peers = rules.peers.max(pods - rules.pods);
            }
            self.groups.push((Subject::new("Service", &service.meta.key()), members));
        }
    }

    fn add_minimums(&mut self, world: &World) {
        let scalers = world.objects(objects::Kind::HorizontalPodAutoscaler);
        for scaler in scalers.iter().filter_map(|object| object.as_resource::<HorizontalPodAutoscaler>()) {
            let spec = &scaler.api.spec;
            let key = objects::Key::new(&scaler.meta.namespace, &spec.scale_target_ref.name);
            let target = Subject::new(&spec.scale_target_ref.kind, &key);
            if let Some(rules) = self.workloads.get_mut(&target) {
                rules.minimum = spec.min_replicas.unwrap_or(1).unsigned_abs() as usize;
            }
            self.groups.push((Subject::new("HorizontalPodAutoscaler", &scaler.meta.key()), vec![target]));
        }
    }
}

impl Step<'_> {
    /// Whether it can have caused a finding. `was` is the name that its workload had before.
    pub fn explains(&self, was: &Subject, finding: &Finding, kind: Kind) -> bool {
        let none = Rules::default();
        let old = self.from.workloads.get(was).unwrap_or(&none);
        let Some(new) = self.to.workloads.get(&finding.who) else { return true };

        let is_evicted = matches!(kind, Kind::Drain | Kind::Upgrade | Kind::MassDrain);
        let is_weaker = new.is_less_spread_than(old)
            || self.loses_nodes
            || is_evicted && !old.budgets.is_subset(&new.budgets)
            || kind == Kind::Upgrade && old.pods > 0 && new.delay > old.delay;
        let is_preempted = finding.reasons.iter().any(|reason| matches!(reason, Reason::Preempted { .. }));
        // A new pod gets the disk of the old one only if it happens to land on the same node.
        let waits_for_disk =
            kind == Kind::Rollout && finding.reasons.iter().any(|it| it.cause() == Some(WaitCause::VolumeInUse));
        let is_crowded = (finding.lacks_node() || is_preempted) && self.gets_fuller;

        match finding.name {
            FindingName::QuotaExceeded | FindingName::PodsRefused | FindingName::PodsNotReady if !waits_for_disk => {
                true
            }
            _ if kind == Kind::Rollout => {
                old.strategy != new.strategy || old.pods != new.pods || old.ties != new.ties || is_crowded
            }
            // A second replica is no step back, although the two may go together.
            FindingName::DrainedTogether | FindingName::MayShareNode => {
                old.pods == 0 || old.minimum + old.peers > 1 && (is_weaker || new.pods < old.pods)
            }
            FindingName::PodsLostTogether | FindingName::PodsEvictedTogether | FindingName::BelowBudget => {
                is_weaker || is_crowded
            }
            FindingName::SingleReplica | FindingName::QuorumLost | FindingName::TooFewPods => {
                is_weaker || is_crowded || old.pods != new.pods
            }
            FindingName::NoRoom | FindingName::NoNodeFits | FindingName::VolumeTiesPod => is_weaker || is_crowded,
            FindingName::BudgetBlocks => is_weaker || old != new || self.gets_fuller,
            _ => true,
        }
    }
}

fn read_strategy(session: &Session, who: &Subject) -> Value {
    let object = session.observed().owners.get(who).and_then(|owner| owner.object.as_deref());
    let spec = object.map_or(Value::Null, |object| objects::json::to_json(object)["spec"].take());
    json!([spec["strategy"], spec["updateStrategy"]])
}

/// One pod of each workload, by namespace and by each of its labels; under `None`, all of the namespace.
type Samples<'a> = BTreeMap<(&'a str, Option<(&'a str, &'a str)>), Vec<(&'a Subject, &'a Pod)>>;

fn selected(samples: &Samples<'_>, namespace: &str, selector: &Selector) -> Vec<Subject> {
    let labels = selector.exact_labels().map(|(key, value)| Some((&**key, &**value))).chain([None]);
    let lists = labels.map(|label| samples.get(&(namespace, label)).map_or(&[][..], Vec::as_slice));
    let all = lists.min_by_key(|list| list.len()).into_iter().flatten();
    all.filter(|(_, pod)| selector.matches(&pod.meta.labels)).map(|(who, _)| (*who).clone()).collect()
}

impl Rules {
    fn of(pod: &Pod, pods: usize) -> Self {
        let spec = &pod.spec.api;
        let affinity = json!(spec.affinity);
        let terms = |name: &str| {
            let lists = affinity[name].as_object().into_iter().flat_map(|lists| lists.values());
            Vec::from_iter(lists.flat_map(|list| list.as_array().map_or(std::slice::from_ref(list), Vec::as_slice)))
        };
        let text = |term: &Value| without_labels(term, pod).to_string();

        let mut spread: BTreeSet<String> = terms("podAntiAffinity").into_iter().map(text).collect();
        spread.extend(spec.topology_spread_constraints.iter().flatten().map(|constraint| text(&json!(constraint))));
        let ports = spec.containers.iter().flat_map(|container| container.ports.iter().flatten());
        spread.extend(ports.filter_map(|port| port.host_port).map(|port| format!("port {port}")));

        let mut ties: BTreeSet<String> = terms("podAffinity").into_iter().map(text).collect();
        // The affinity of a DaemonSet's pod names its own node.
        if !Subject::owning(pod).is_per_node() {
            ties.extend(terms("nodeAffinity").into_iter().map(text));
        }
        ties.extend(spec.node_selector.iter().flatten().map(|(label, value)| format!("{label}={value}")));
        let claims = spec.volumes.iter().flatten().filter(|volume| volume.persistent_volume_claim.is_some());
        ties.extend(claims.map(|volume| format!("claim {}", volume.name)));

        let requests = Side::Requests.of_pod(spec).into_iter();
        Rules {
            pods,
            minimum: pods,
            spread,
            ties,
            tolerations: spec.tolerations.iter().flatten().map(|it| json!(it).to_string()).collect(),
            requests: requests.map(|(resource, amount)| (resource.to_owned(), amount.milli())).collect(),
            priority: spec.priority.unwrap_or(0),
            delay: spec.containers.iter().filter_map(probe_delay).max().unwrap_or(0),
            images: spec.containers.iter().filter_map(|it| it.image.as_deref()).map(without_tag).collect(),
            ..Rules::default()
        }
    }

    fn is_less_spread_than(&self, old: &Rules) -> bool {
        self.minimum < old.minimum
            || self.peers < old.peers
            || !old.spread.is_subset(&self.spread)
            || !old.tolerations.is_subset(&self.tolerations)
            || !self.ties.is_subset(&old.ties)
    }

    /// Whether it takes more room, or room in other places.
    fn needs_more_than(&self, old: &Rules) -> bool {
        self.pods > old.pods
            || self.requests.iter().any(|(resource, amount)| old.requests.get(resource) < Some(amount))
            || self.priority != old.priority
            || self.spread != old.spread
            || self.ties != old.ties
            || self.tolerations != old.tolerations
    }
}

/// A rule in which a selector for the pod's own labels is only `true`: renaming a label on both sides changes nothing.
fn without_labels(rule: &Value, pod: &Pod) -> Value {
    let Some(fields) = rule.as_object() else { return rule.clone() };
    let selects_pod = |value: &Value| {
        let selector = serde_json::from_value(value.clone()).ok();
        Selector::from_api(selector.as_ref()).is_ok_and(|selector| selector.matches(&pod.meta.labels))
    };
    let field = |(name, value): (&String, &Value)| {
        let is_own = name == "labelSelector" && selects_pod(value);
        (name.clone(), if is_own { Value::Bool(true) } else { without_labels(value, pod) })
    };
    fields.iter().map(field).collect()
}

fn probe_delay(container: &Container) -> Option<i32> {
    let probes = container.readiness_probe.iter().chain(&container.startup_probe);
    probes.map(|probe| probe.initial_delay_seconds.unwrap_or(0).max(1)).max()
}

fn without_tag(image: &str) -> String {
    let name = image.rfind('/').map_or(0, |slash| slash + 1);
    image[name..].find([':', '@']).map_or(image, |tag| &image[..name + tag]).to_owned()
}
