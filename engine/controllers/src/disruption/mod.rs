//! The disruption controller: computes how many pods of each PodDisruptionBudget may be evicted.
//!
//! Reading order: this file (which changes concern a budget, the inputs of a sync, the sync), `scale` (desired number
//! of pods), `status` (pure functions), and `stale` (conditions of pods that were not evicted in the end).
//!
//! Models: kubernetes v1.36.2 pkg/controller/disruption/disruption.go. Left out: the event
//! MultiplePodDisruptionBudgets, scales of custom resources.

pub(super) mod scale;
mod stale;
pub mod status;

use k8s_openapi::api::policy::v1::PodDisruptionBudget;

pub use self::stale::StaleConditions;
use self::status::Disrupted;
use super::caches::Caches;
use super::contract::{Controller, View, Wake};
use kernel::Instant;
use objects::event::EventType;
use objects::{Key, Kind, Object, ObjectReference, Pod, Resource};
use protocol::client::Agent;
use protocol::client::connection::Call;
use protocol::client::informer::Change;
use protocol::client::routine::{Effect, Interrupt, Routine, Step};

#[derive(Clone, Copy, Debug)]
pub struct DisruptionController;

/// The inputs of a sync.
#[derive(Clone, Debug)]
pub struct Inputs {
    budget: Resource<PodDisruptionBudget>,
    about: ObjectReference,
    /// Number of pods that the budget selects.
    pods: usize,
    /// Whether some of them have no controller although the budget needs their scale.
    unmanaged: bool,
    /// Expected and desired healthy number of pods.
    wanted: Result<(i32, i32), String>,
    healthy: i32,
    disrupted: Disrupted,
    /// References to the pods in [`Disrupted::overdue`].
    overdue: Vec<ObjectReference>,
    now: Instant,
}

impl Controller for DisruptionController {
    const AGENT: Agent = Agent::DisruptionController;
    const KIND: Kind = Kind::PodDisruptionBudget;
    const INFORMERS: &'static [Kind] = &[
        Kind::PodDisruptionBudget,
        Kind::Pod,
        Kind::ReplicationController,
        Kind::ReplicaSet,
        Kind::Deployment,
        Kind::StatefulSet,
    ];
    const WORKERS: usize = 1;
    const MAX_RETRIES: Option<u32> = None;
    const SOURCE: &'static str = "controllermanager";
    type Inputs = Inputs;
    type Outcome = ();

    fn concerns(&mut self, kind: Kind, change: &Change, caches: &Caches, wake: &mut Wake<'_>) {
        match (kind, &**change.object()) {
            (Kind::PodDisruptionBudget, budget) => wake.key(budget.key()),
            (_, Object::Pod(pod)) => {
                if let Some(budget) = of_pod(pod, caches) {
                    wake.key(budget);
                }
            }
            _ => {}
        }
    }

    fn inputs(&mut self, key: &Key, caches: &Caches, view: View<'_>) -> Option<Inputs> {
        let object = caches.store(Kind::PodDisruptionBudget).get(key)?;
        let budget = object.as_resource::<PodDisruptionBudget>()?;
        let pods = caches.pods().selected(&key.namespace, &budget.compiled.0);
        let known: Vec<&Pod> = pods.iter().filter_map(|pod| pod.as_pod()).collect();
        let spec = budget.api.spec.clone().unwrap_or_default();
        let mut unmanaged = false;
        let wanted = status::wanted(&spec, known.len(), || scale::expected(&known, caches, &mut unmanaged));
        let before = budget.api.status.as_ref().and_then(|status| status.disrupted_pods.as_ref());
        let disrupted = status::disrupted(before, &known, view.now);
        Some(Inputs {
            budget: budget.clone(),
            about: object.reference(),
            pods: known.len(),
            unmanaged,
            wanted,
            healthy: status::healthy(&known, &disrupted.pods, view.now),
            overdue: disrupted.overdue.iter().filter_map(|place| pods.get(*place)).map(|pod| pod.reference()).collect(),
            disrupted,
            now: view.now,
        })
    }

    fn reconcile(&self, inputs: &Inputs, routine: &mut Routine<'_>) -> Step<()> {
        let Inputs { budget, about, disrupted, .. } = inputs;
        let meta = &budget.meta;
        if inputs.pods == 0 {
            routine.event(about, EventType::Normal, "NoPods", || "No matching pods found".to_owned());
        }
        let (expected, desired) = match &inputs.wanted {
            Ok(wanted) => *wanted,
            Err(error) => {
                let message = || format!("Failed to calculate the number of expected pods: {error}");
                routine.event(about, EventType::Warning, "CalculateExpectedPodCountFailed", message);
                return write(
                    budget.with_status(|api| {
                        status::failed(api.status.get_or_insert_default(), error.clone(), inputs.now)
                    }),
                    routine,
                );
            }
        };
        if inputs.unmanaged {
            let selector = &budget.compiled.0;
            routine.event(about, EventType::Warning, "UnmanagedPods", || {
                format!(
                    "Pods selected by this PodDisruptionBudget (selector: {}) were found to be unmanaged. As a result, the status of \
                     the PDB cannot be calculated correctly, which may result in undefined behavior. To account for these pods please \
                     set \".spec.minAvailable\" field of the PDB to an integer value.",
                    scale::go_selector(budget.api.spec.as_ref().and_then(|spec| spec.selector.as_ref()), selector)
                )
            });
        }
        for pod in &inputs.overdue {
            // Upstream formats the namespace twice instead of namespace and name.
            let message = || format!("Pod was expected by PDB {0}/{0} to be deleted but it wasn't", meta.namespace);
            routine.event(pod, EventType::Warning, "NotDeleted", message);
        }
        let before = budget.api.status.clone().unwrap_or_default();
        let counts = (inputs.healthy, desired, expected);
        if let Some(status) = status::updated(&before, meta.generation, counts, &disrupted.pods, inputs.now) {
            write(budget.with_status(|api| api.status = Some(status)), routine)?;
        }
        if let Some(recheck) = disrupted.recheck {
            routine.ask(|| Effect::RequeueAfter(recheck.since(inputs.now)));
        }
        Ok(())
    }
}

fn write(budget: Resource<PodDisruptionBudget>, routine: &mut Routine<'_>) -> Step<()> {
    match routine.call(|| Call::update_status(Object::PodDisruptionBudget(budget)))? {
        Ok(_) => Ok(()),
        Err(status) => Err(Interrupt::from(status)),
    }
}

/// The first budget that selects a pod.
fn of_pod(pod: &Pod, caches: &Caches) -> Option<Key> {
    let budgets = caches.store(Kind::PodDisruptionBudget);
    if budgets.is_empty() {
        return None;
    }
    budgets.budget_of(&pod.meta).cloned()
}
