//! Admission of pods by the kubelet: repeats the scheduler's checks, for pods that bypassed it or were bound
//! concurrently. A new kubelet checks the pods that it finds running, too.
//!
//! Models: kubernetes v1.36.2 pkg/kubelet/lifecycle/predicate.go (generalFilter; a pod that does not fit the labels the
//! kubelet knows is checked against the node as it is now), pkg/kubelet/kubelet.go (rejectPod),
//! pkg/scheduler/scheduler.go (AdmissionCheck).
//! The node's taints are those in the API server's last response about the node; if one of them would reject the pod,
//! the node is read again.
//! Left out, not visible in a run: devices that fail (no fault makes one fail).

use super::node::own_labels;
use super::preemption::Short;
use super::reserves::find_allocatable;
use super::state::workers::Totals;
use super::state::{PodWorker, Progress, Rejection, Stage};
use super::{Context, Kubelet, Outcome, Purpose, memory, pod_of, static_pods, sysctls};
use kernel::Duration;
use kernel::sort::SharedSort;
use objects::event::EventType;
use objects::pod_terms::{Effect, Resources, Taint, tolerations};
use objects::quantity::Quantity;
use objects::{Key, Kind, Labels, Name, Pod, PodSpec, Uid};
use protocol::client::connection::Call;
use protocol::event::Effects;
use protocol::kubelet::KubeletConfiguration;
use protocol::setup::{NodeSpec, Setup};
use std::sync::Arc;

/// The grace period of containers whose pod a new kubelet rejects; Kubernetes: HandlePodCleanups. [s]
const ORPHAN_GRACE: u64 = 1;

/// The resources of a node.
#[derive(Clone, Debug, Default)]
pub(super) struct Offer {
    /// As listed in the node's status.
    pub(super) capacity: Arc<[(Name, Name)]>,
    /// The capacity minus the kubelet's reserves and hard eviction thresholds.
    pub(super) allocatable: Arc<[(Name, Name)]>,
    pub(super) resources: Resources,
    pods: i64,
    labels: Labels,
}

impl Offer {
    pub(super) fn of(spec: &NodeSpec, configuration: &KubeletConfiguration) -> Self {
        let mut capacity: Vec<(Name, Name)> = vec![
            ("cpu".into(), spec.cpu.clone()),
            ("ephemeral-storage".into(), spec.ephemeral_storage.clone()),
            ("hugepages-1Gi".into(), "0".into()),
            ("hugepages-2Mi".into(), "0".into()),
            ("memory".into(), spec.memory.clone()),
            ("pods".into(), spec.pods.to_string().into()),
        ];
        capacity.extend(spec.extended.iter().cloned());
        for (_, amount) in &mut capacity {
            if let Ok(quantity) = Quantity::parse(amount) {
                *amount = quantity.canonical().into();
            }
        }
        let kept = |name: &str, amount: &Name| find_allocatable(name, amount, configuration);
        let allocatable: Arc<[(Name, Name)]> = match spec.allocatable.is_empty() {
            true => capacity.iter().map(|(name, amount)| (name.clone(), kept(name, amount))).collect(),
            false => spec.allocatable.iter().cloned().collect(),
        };
        let counted = allocatable.iter().filter(|(name, _)| &**name != "pods" && !name.starts_with("hugepages-"));
        Offer {
            resources: Resources::of(counted.map(|(name, amount)| (&**name, &**amount))),
            capacity: capacity.into(),
            allocatable,
            pods: spec.pods.into(),
            labels: own_labels(spec),
        }
    }
}

impl Kubelet {
    /// Decides whether a new pod is admitted.
    pub(super) fn consider(&mut self, uid: Uid, setup: &Setup, out: &mut Effects) {
        let Some(worker) = self.pods.get(&uid).filter(|worker| worker.stage == Stage::Seen) else { return };
        if self.preempting.contains_key(&uid) {
            return;
        }
        let pod = pod_of(&worker.object);
        let short = self.short_for(uid, worker.allocated());
        let ports = self.port_taken_for(uid, pod);
        let room = match short.first() {
            Some(_) if !ports && static_pods::is_critical(pod) => {
                if self.preempt_for(uid, &short, setup, out) {
                    return;
                }
                Some(Rejection::no_victims(&short))
            }
            Some(first) => Some(Rejection::out_of(first)),
            None if ports => {
                let why = "node(s) didn't have free ports for the requested pod ports";
                Some(Rejection::predicate("NodePorts", why))
            }
            None => None,
        };
        let Some(worker) = self.pods.get(&uid) else { return };
        let pod = pod_of(&worker.object);
        let foreign = Rejection::of_other_system(pod);
        // The kubelets of a saved cluster may allow more.
        let forbidden = || {
            sysctls::rejection(&pod.spec.api, &setup.kubelet.allowed_unsafe_sysctls)
                .filter(|_| !self.precedents.knows(pod) && !setup.kubelet.programs_work)
        };
        let rejection = foreign.or_else(forbidden).or_else(|| self.too_short_for(pod)).or(room).or_else(|| {
            self.shutting_down.as_ref().map(|_| Rejection {
                reason: "NodeShutdown".to_owned(),
                message: "Pod was rejected as the node is shutting down.".to_owned(),
            })
        });
        if let Some(rejection) = rejection {
            return self.with_worker(uid, setup, out, |worker, ctx| worker.reject(rejection, ctx));
        }
        let fits = |labels: &Labels| self.misfit(pod, labels).is_none();
        if fits(&self.offer.labels) && self.node.labels.as_deref().is_none_or(fits) {
            return self.admit(uid, setup, out);
        }
        let key = Key { namespace: "".into(), name: self.name.clone() };
        let number = self.connection.send(self.agent(), Call::get(Kind::Node, key), Duration::ZERO, out);
        self.requests.insert(number, Purpose::NodeFor(uid));
    }

    /// Handles the present node, read for a pod that did not fit the cached one.
    pub(super) fn node_read_for(&mut self, uid: Uid, result: Outcome, setup: &Setup, out: &mut Effects) {
        let Some(worker) = self.pods.get(&uid).filter(|worker| worker.stage == Stage::Seen) else { return };
        let pod = pod_of(&worker.object);
        let object = result.ok().and_then(|answer| answer.object().cloned());
        let node = object.as_ref().and_then(|object| object.as_node());
        if let Some(node) = node {
            self.node.learn(node);
        }
        let rejection = self.misfit(pod, self.node.labels.as_deref().unwrap_or(&self.offer.labels));
        match rejection {
            Some(rejection) => self.with_worker(uid, setup, out, |worker, ctx| worker.reject(rejection, ctx)),
            None => self.admit(uid, setup, out),
        }
    }

    fn admit(&mut self, uid: Uid, setup: &Setup, out: &mut Effects) {
        self.with_worker(uid, setup, out, PodWorker::admit);
        if self.pods.get(&uid).is_some_and(|worker| memory::declares_memory(worker.pod())) {
            self.watch_pressure(setup, out);
        }
    }

    /// Checks the pods that a new kubelet has found, once it knows them and its node. Of what admission looks at, only
    /// labels, taints, reserves and `maxPods` can have changed since they were admitted.
    pub(super) fn readmit(&mut self, setup: &Setup, out: &mut Effects) {
        let Some(labels) = self.node.labels.clone().filter(|_| self.informer.synced()) else { return };
        let found = std::mem::take(&mut self.to_readmit);
        let runs = |worker: &&PodWorker| worker.stage == Stage::Active;
        let mut workers: Vec<&PodWorker> = found.iter().filter_map(|uid| self.pods.get(uid)).filter(runs).collect();
        // Critical pods would preempt older ones.
        workers.shared_sort_by_key(|worker| (!static_pods::is_critical(worker.pod()), worker.pod().meta.created));

        let mut used = Totals::default();
        let mut rejected = Vec::new();
        for worker in workers {
            let pod = worker.pod();
            let full = self.list_shortages(worker.allocated(), used).first().map(Rejection::out_of);
            match Rejection::of_other_system(pod).or(full).or_else(|| self.misfit(pod, &labels)) {
                Some(rejection) => rejected.push((pod.meta.uid, rejection)),
                None => used.add(1, Totals::of(worker)),
            }
        }

        let cause = out.cause();
        for (uid, rejection) in rejected {
            self.with_worker(uid, setup, out, |worker, ctx| worker.reject(rejection, ctx));
            out.because(cause);
        }
    }

    /// Why a pod does not fit the node's taints, or these labels.
    fn misfit(&self, pod: &Pod, labels: &Labels) -> Option<Rejection> {
        if pod.spec.terms.required_nodes.as_ref().is_some_and(|nodes| !nodes.matches(&self.name, labels)) {
            return Some(Rejection::predicate("NodeAffinity", "node(s) didn't match Pod's node affinity/selector"));
        }
        (!bears(pod, &self.node.taints))
            .then(|| Rejection::predicate("TaintToleration", "node(s) had untolerated taint(s)"))
    }

    /// The admitted pods except one.
    fn others(&self, uid: Uid) -> impl Iterator<Item = &PodWorker> {
        let others = self.pods.iter().filter(move |(other, _)| **other != uid);
        others.map(|(_, worker)| worker).filter(|worker| worker.takes_room())
    }

    /// The resources of which the node has too little for a pod, given the pods it has admitted.
    pub(super) fn short_for(&self, uid: Uid, spec: &PodSpec) -> Vec<Short> {
        let mut used = self.pods.totals();
        if let Some(own) = self.pods.get(&uid) {
            used.add(-1, Totals::of(own));
        }
        let mut short = self.list_shortages(spec, used);

        for (name, requested) in spec.terms.requests.effective.scalars.iter() {
            // A resource that the node does not have at all is not checked here.
            let capacity = self.offer.resources.scalar(name);
            if capacity > 0 && *requested > 0 {
                let scalar = |worker: &PodWorker| worker.pod().spec.terms.requests.effective.scalar(name);
                let used: i64 = self.others(uid).map(scalar).sum();
                if used.saturating_add(*requested) > capacity {
                    short.push(Short { resource: name.clone(), requested: *requested, used, capacity });
                }
            }
        }
        short
    }

    /// The resources that a pod would lack beside pods that request `used` in total. Extended resources are not
    /// checked.
    fn list_shortages(&self, spec: &PodSpec, used: Totals) -> Vec<Short> {
        let has = &self.offer.resources;
        let wants = &spec.terms.requests.effective;
        let mut short = Vec::new();
        let mut check = |resource: &str, requested: i64, used: i64, capacity: i64| {
            if requested > 0 && used.saturating_add(requested) > capacity {
                short.push(Short { resource: resource.into(), requested, used, capacity });
            }
        };
        check("pods", 1, used.pods, self.offer.pods);
        check("cpu", wants.cpu, used.cpu, has.cpu);
        check("memory", wants.memory, used.memory, has.memory);
        check("ephemeral-storage", wants.ephemeral, used.ephemeral, has.ephemeral);
        short
    }

    /// Whether another pod uses a host port of this one.
    fn port_taken_for(&self, uid: Uid, pod: &Pod) -> bool {
        pod.spec.terms.host_ports.iter().any(|port| {
            let mut theirs = self.others(uid).flat_map(|worker| pod_of(&worker.object).spec.terms.host_ports.iter());
            theirs.any(|other| other.conflicts(port))
        })
    }
}

/// Whether a pod tolerates the `NoExecute` taints of its node; static pods tolerate all.
fn bears(pod: &Pod, taints: &[objects::node::Taint]) -> bool {
    let drives_away = |taint: &objects::node::Taint| {
        let taint = Taint::new(taint.key.clone(), taint.value.clone(), &taint.effect);
        taint.filter(|taint| taint.effect == Effect::NoExecute)
    };
    let mut taints = taints.iter().filter_map(drives_away);
    static_pods::is_static(pod) || taints.all(|taint| tolerations::tolerated(&taint, &pod.spec.terms.tolerations))
}

impl Rejection {
    pub(super) fn out_of(Short { resource, requested, used, capacity }: &Short) -> Self {
        Rejection {
            reason: format!("OutOf{resource}"),
            message: format!(
                "Node didn't have enough resource: {resource}, requested: {requested}, used: {used}, capacity: {capacity}"
            ),
        }
    }

    /// The rejection of a pod whose label or spec names another operating system than Linux.
    fn of_other_system(pod: &Pod) -> Option<Self> {
        let (reason, why) = if pod.meta.labels.get("kubernetes.io/os").is_some_and(|os| &**os != "linux") {
            ("PodOSSelectorNodeLabelDoesNotMatch", "`kubernetes.io/os` label doesn't match node label")
        } else if pod.spec.api.os.as_ref().is_some_and(|os| !matches!(os.name.as_str(), "" | "linux")) {
            ("PodOSNotSupported", "OS field doesn't match node OS")
        } else {
            return None;
        };
        Some(Rejection { reason: reason.to_owned(), message: format!("Failed to admit pod as the {why}") })
    }

    /// The rejection of a critical pod for which preemption is not possible.
    fn no_victims(short: &[Short]) -> Self {
        let missing: Vec<String> = short.iter().map(Short::text).collect();
        Rejection {
            reason: "UnexpectedAdmissionError".to_owned(),
            message: format!(
                "Unexpected error while attempting to recover from admission failure: preemption: error finding a set of \
                 pods to preempt: no set of running pods found to reclaim resources: [{}]",
                missing.concat()
            ),
        }
    }

    fn predicate(name: &str, why: &str) -> Self {
        Rejection { reason: name.to_owned(), message: format!("Predicate {name} failed: {why}") }
    }
}

impl PodWorker {
    /// Rejects a pod: its phase becomes `Failed`, and its controller has to replace it.
    fn reject(&mut self, rejection: Rejection, ctx: &mut Context<'_, '_>) {
        let agent = ctx.agent();
        let regarding = self.object.reference();
        let reason = objects::Text::from(rejection.reason.clone());
        let message = rejection.message.as_str().into();
        ctx.recorder.record(agent, regarding, EventType::Warning, reason, message, ctx.out);
        self.rejection = Some(Box::new(rejection));
        if self.stage == Stage::Active {
            self.request_termination(ORPHAN_GRACE, ctx);
        } else {
            (self.admitted, self.stage, self.status.progress) =
                (Some(ctx.now()), Stage::Terminated, Progress::Finished);
        }
        self.report_now(ctx);
    }
}
