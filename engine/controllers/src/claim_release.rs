//! The resource claim controller's work for claims: takes ended pods off their consumers, releases the devices of a
//! claim without consumers, and deletes the generated claims of ended pods.
//!
//! Models: kubernetes v1.36.2 pkg/controller/resourceclaim/controller.go (syncClaim).

use k8s_openapi::api::resource::v1::{ResourceClaim, ResourceClaimConsumerReference as Consumer};

use super::caches::Caches;
use super::contract::{Controller, View, Wake};
use objects::devices::{self, DeviceClaim, FINALIZER};
use objects::{Key, Kind, Object, Pod, Uid};
use protocol::client::Agent;
use protocol::client::connection::Call;
use protocol::client::informer::Change;
use protocol::client::routine::{Routine, Step};
use protocol::request::DeleteOptions;

#[derive(Clone, Copy, Debug)]
pub(crate) struct ClaimReleaser;

#[derive(Clone, Debug)]
pub(crate) struct Inputs {
    claim: DeviceClaim,
    /// What the cache says about each consumer.
    states: Vec<State>,
    /// Whether the claim was generated for a pod that has ended.
    has_lost_owner: bool,
}

#[derive(Clone, Copy, Debug, PartialEq)]
enum State {
    Active,
    Done,
    /// The pod is gone, or so new that the cache lacks it.
    Unknown,
}

impl Controller for ClaimReleaser {
    const AGENT: Agent = Agent::ResourceClaimController;
    const KIND: Kind = Kind::ResourceClaim;
    const INFORMERS: &'static [Kind] = &[Kind::Pod, Kind::ResourceClaim];
    const WORKERS: usize = 50;
    const MAX_RETRIES: Option<u32> = None;
    const RECORDS_IDLE: bool = false;
    const SOURCE: &'static str = "resource_claim";
    type Inputs = Inputs;
    type Outcome = ();

    #[inline]
    fn handles(kind: Kind, caches: &Caches) -> bool {
        matches!(kind, Kind::Pod | Kind::ResourceClaim) && !caches.store(Kind::ResourceClaim).is_empty()
    }

    fn concerns(&mut self, kind: Kind, change: &Change, caches: &Caches, wake: &mut Wake<'_>) {
        if kind == Kind::ResourceClaim {
            return wake.key(change.object().key());
        }
        // After a relist, a pod that was recreated with the same name looks like an update of the old pod.
        let now = change.new.as_deref().and_then(Object::as_pod);
        for pod in [&change.old, &change.new].into_iter().flatten().filter_map(|object| object.as_pod()) {
            if now.is_none_or(|now| now.meta.uid != pod.meta.uid || devices::is_done(now)) {
                wake_claims_of(pod, caches, wake);
            }
        }
    }

    fn inputs(&mut self, key: &Key, caches: &Caches, _: View<'_>) -> Option<Inputs> {
        let claim = caches.resource::<ResourceClaim>(key)?;
        let look_up = |name: &str, uid: Option<Uid>| match caches.pods().get(&Key::new(&key.namespace, name)) {
            Some(pod) if Some(pod.meta().uid) != uid || pod.as_pod().is_some_and(devices::is_done) => State::Done,
            Some(_) => State::Active,
            None => State::Unknown,
        };
        let find_state =
            |it: &Consumer| if is_pod(it) { look_up(&it.name, Uid::parse(&it.uid)) } else { State::Active };
        let states = Vec::from_iter(devices::list_consumers(claim).iter().map(find_state));
        let owner = claim.meta.controller().filter(|owner| &*owner.kind == "Pod" && !claim.meta.deleting());
        // The garbage collector deletes the claims of a pod that is gone.
        let has_lost_owner = owner.is_some_and(|owner| look_up(&owner.name, Some(owner.uid)) == State::Done);

        let is_over =
            states.is_empty() && (has_lost_owner || claim.meta.deleting() && claim.meta.has_finalizer(FINALIZER));
        let has_work = is_over || states.iter().any(|state| *state != State::Active);
        has_work.then(|| Inputs { claim: claim.clone(), states, has_lost_owner })
    }

    fn reconcile(&self, inputs: &Inputs, routine: &mut Routine<'_>) -> Step<()> {
        let Inputs { claim, states, has_lost_owner } = inputs;
        let mut remaining = Vec::new();
        for (consumer, state) in devices::list_consumers(claim).iter().zip(states) {
            if *state == State::Active || *state == State::Unknown && still_exists(consumer, claim, routine)? {
                remaining.push(consumer.clone());
            }
        }

        let is_unused = remaining.is_empty();
        let has_shrunk = remaining.len() < states.len();
        // Without the finalizer, another program than the scheduler has allocated the claim.
        if is_unused && claim.meta.has_finalizer(FINALIZER) && (has_shrunk || claim.meta.deleting()) {
            release(claim, routine)?;
        } else if has_shrunk {
            routine
                .call(|| Call::update_status(Object::ResourceClaim(devices::keep_consumers(claim, remaining))))??;
        }
        if is_unused && *has_lost_owner {
            routine.call(|| Call::delete(Kind::ResourceClaim, claim.meta.key(), DeleteOptions::default()))??;
        }
        Ok(())
    }
}

fn is_pod(consumer: &Consumer) -> bool {
    consumer.resource == "pods" && consumer.api_group.as_deref().unwrap_or("").is_empty()
}

fn wake_claims_of(pod: &Pod, caches: &Caches, wake: &mut Wake<'_>) {
    let generated =
        caches.store(Kind::ResourceClaim).controlled_by(pod.meta.uid).map(|claim| claim.meta().name.clone());
    for name in devices::list_claim_names(pod).into_iter().chain(generated) {
        wake.key(Key::new(&pod.meta.namespace, &name));
    }
}

fn still_exists(consumer: &Consumer, claim: &DeviceClaim, routine: &mut Routine<'_>) -> Step<bool> {
    match routine.call(|| Call::get(Kind::Pod, Key::new(&claim.meta.namespace, &consumer.name)))? {
        Err(status) if status.is_not_found() => Ok(false),
        outcome => Ok(outcome?.object().map(|pod| pod.meta().uid) == Uid::parse(&consumer.uid)),
    }
}

/// Clears the status, and then removes the finalizer.
fn release(claim: &DeviceClaim, routine: &mut Routine<'_>) -> Step<()> {
    let mut released = devices::deallocate(claim);
    if devices::find_allocation(claim).is_some() {
        let answer = routine.call(|| Call::update_status(Object::ResourceClaim(released.clone())))??;
        released.meta = answer.object().expect("an update returns its object").meta().clone();
    }
    released.meta.finalizers = released.meta.finalizers.iter().filter(|name| &***name != FINALIZER).cloned().collect();
    routine.call(|| Call::update(Object::ResourceClaim(released)))??;
    Ok(())
}
