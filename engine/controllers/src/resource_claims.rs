//! The resource claim controller: creates the ResourceClaims that pods request by a template.
//!
//! Models: kubernetes v1.36.2 pkg/controller/resourceclaim/controller.go (syncPod, handleClaim).
//! Left out, with the assumption `field`: `resourceClaimStatuses` of pods, reservations, deletion of the claims of
//! finished pods.

use std::sync::Arc;

use k8s_openapi::api::core::v1::PodResourceClaim;
use k8s_openapi::api::resource::v1::{ResourceClaim, ResourceClaimTemplate};

use super::caches::Caches;
use super::contract::{Controller, View, Wake};
use super::ownership::controller_reference;
use objects::event::EventType;
use objects::{Key, Kind, Object, ObjectMeta, ObjectReference, Pod, Resource, labels};
use protocol::client::Agent;
use protocol::client::connection::Call;
use protocol::client::informer::Change;
use protocol::client::routine::{Effect, Interrupt, Routine, Step};

/// The annotation of a created claim with the name that the pod gives it.
const POD_CLAIM: &str = "resource.kubernetes.io/pod-claim-name";
/// Maximum length of a generated name before the random suffix.
const LONGEST: usize = 57;

/// The resource claim controller.
#[derive(Clone, Copy, Debug)]
pub struct ResourceClaimController;

/// The claims that a pod lacks.
#[derive(Clone, Debug)]
pub struct Inputs {
    about: ObjectReference,
    /// By the name that the pod gives them: the claim to create, or why it cannot be created.
    missing: Vec<(String, Result<Resource<ResourceClaim>, String>)>,
}

impl Controller for ResourceClaimController {
    const AGENT: Agent = Agent::ResourceClaimController;
    const KIND: Kind = Kind::Pod;
    const INFORMERS: &'static [Kind] = &[Kind::Pod, Kind::ResourceClaim, Kind::ResourceClaimTemplate];
    const WORKERS: usize = 50;
    const MAX_RETRIES: Option<u32> = None;
    const SOURCE: &'static str = "resource_claim";
    type Inputs = Inputs;
    type Outcome = ();

    fn concerns(&mut self, _: Kind, change: &Change, caches: &Caches, wake: &mut Wake<'_>) {
        match (&**change.object(), change.new.is_some()) {
            (Object::Pod(pod), true) if requested(pod).next().is_some() && !pod.meta.deleting() => {
                wake.key(pod.meta.key());
            }
            (Object::ResourceClaim(claim), false) => {
                let owner = claim.meta.controller().map(|owner| owner.name.clone());
                let key = owner.map(|name| Key { namespace: claim.meta.namespace.clone(), name });
                key.filter(|key| caches.pods().get(key).is_some()).into_iter().for_each(|key| wake.key(key));
            }
            _ => {}
        }
    }

    fn inputs(&mut self, key: &Key, caches: &Caches, _: View<'_>) -> Option<Inputs> {
        let object = caches.pods().get(key)?;
        let pod = object.as_pod().filter(|pod| !pod.meta.deleting() && !pod.status.phase.terminal())?;
        let there: Vec<&str> = caches
            .store(Kind::ResourceClaim)
            .controlled_by(pod.meta.uid)
            .filter_map(|claim| claim.meta().annotation(POD_CLAIM))
            .collect();
        let create = |request: &PodResourceClaim| {
            let template = request.resource_claim_template_name.as_deref()?;
            let key = Key::new(&pod.meta.namespace, template);
            let found = caches.resource::<ResourceClaimTemplate>(&key).ok_or_else(|| {
                let missing = format!("resourceclaimtemplate.resource.k8s.io \"{template}\" not found");
                format!("resource claim template \"{template}\": {missing}")
            });
            Some((request.name.clone(), found.map(|template| claim(pod, &request.name, &template.api))))
        };
        let missing: Vec<_> =
            requested(pod).filter(|request| !there.contains(&request.name.as_str())).filter_map(create).collect();
        (!missing.is_empty()).then(|| Inputs { about: object.reference(), missing })
    }

    fn reconcile(&self, inputs: &Inputs, routine: &mut Routine<'_>) -> Step<()> {
        for (name, claim) in &inputs.missing {
            let outcome = match claim {
                Ok(claim) => routine
                    .call(|| Call::create(Object::ResourceClaim(claim.clone())))?
                    .map_err(|status| format!("create ResourceClaim : {}", status.message)),
                Err(why) => Err(why.clone()),
            };
            match outcome {
                Ok(answer) => {
                    if let Some(version) = answer.object().map(|object| object.meta().resource_version) {
                        routine.ask(|| Effect::Wrote(Kind::ResourceClaim, version));
                    }
                }
                Err(why) => {
                    let text = format!("PodResourceClaim {name}: {why}");
                    let pod = format!("pod {}/{}", inputs.about.namespace, inputs.about.name);
                    let error = format!("{pod}, {text}");
                    routine.event(&inputs.about, EventType::Warning, "FailedResourceClaimCreation", || text);
                    return Err(Interrupt::Failed(error.into()));
                }
            }
        }
        Ok(())
    }
}

fn requested(pod: &Pod) -> impl Iterator<Item = &PodResourceClaim> {
    pod.spec.api.resource_claims.iter().flatten()
}

/// The claim that a pod calls `name`.
fn claim(pod: &Pod, name: &str, template: &ResourceClaimTemplate) -> Resource<ResourceClaim> {
    let given = template.spec.metadata.clone().unwrap_or_default();
    let mut meta = ObjectMeta {
        generate_name: Some(prefix(&pod.meta.name, name).into()),
        labels: Arc::new(labels::from_api(given.labels.as_ref())),
        annotations: Arc::new(labels::from_api(given.annotations.as_ref())),
        owners: Arc::new([controller_reference(Kind::Pod, &pod.meta)]),
        ..ObjectMeta::named(&pod.meta.namespace, "")
    };
    meta.annotate(POD_CLAIM, name);
    let api = ResourceClaim { spec: template.spec.spec.clone(), ..ResourceClaim::default() };
    Resource { meta, api: Arc::new(api), compiled: Arc::new(()) }
}

/// The generated name without its suffix. If it is too long, both parts are shortened alike.
fn prefix(pod: &str, claim: &str) -> String {
    let whole = format!("{pod}-{claim}-");
    if whole.len() <= LONGEST {
        return whole;
    }
    let part = |text: &str| text.chars().take(text.len() * LONGEST / whole.len()).collect::<String>();
    format!("{}-{}", part(pod), part(claim))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use objects::compact;

    #[test]
    fn a_claim_is_named_after_the_pod_and_what_the_pod_calls_it() {
        let template = json!({"metadata": {"name": "gpu"}, "spec": {
            "metadata": {"labels": {"team": "a"}},
            "spec": {"devices": {"requests": [{"name": "one", "exactly": {"deviceClassName": "gpu.example.com"}}]}},
        }});
        let pod = json!({"metadata": {"namespace": "lab", "name": "trainer"}, "spec": {"containers": []}});
        let pod = compact::pod(serde_json::from_value(pod).expect("a pod"));
        let made = claim(&pod, "card", &serde_json::from_value(template).expect("a template"));
        assert_eq!(made.meta.generate_name.as_deref(), Some("trainer-card-"));
        assert_eq!((made.meta.annotation(POD_CLAIM), made.meta.labels.len()), (Some("card"), 1));
        assert_eq!(made.api.spec.devices.as_ref().and_then(|it| it.requests.as_ref()).map(Vec::len), Some(1));
        let long = prefix(&"p".repeat(60), &"c".repeat(20));
        assert_eq!((long.len(), long.matches('c').count()), (55, 13));
    }
}
