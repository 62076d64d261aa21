//! The running workloads that each Service, budget and autoscaler acts on.

use std::collections::BTreeMap;

use k8s_openapi::api::autoscaling::v2::HorizontalPodAutoscaler;
use k8s_openapi::api::core::v1::Service;
use k8s_openapi::api::policy::v1::PodDisruptionBudget;
use objects::selector::Selector;
use objects::{Key, Kind, Object, Pod, labels};
use simulation::session::Session;
use verdict::Subject;

/// One pod of each workload, by namespace and by each of its labels; under `None`, all of the namespace.
type Samples<'a> = BTreeMap<(&'a str, Option<(&'a str, &'a str)>), Vec<(&'a Subject, &'a Pod)>>;

/// Each such object with its workloads.
pub(crate) fn list_groups(session: &Session) -> Vec<(Subject, Vec<Subject>)> {
    let mut samples = Samples::new();
    for (who, pod) in BTreeMap::from_iter(session.followed_pods().filter(|(_, pod)| pod.active())) {
        for label in pod.meta.labels.iter().map(|(key, value)| Some((&**key, &**value))).chain([None]) {
            samples.entry((&who.namespace, label)).or_default().push((who, pod));
        }
    }

    let mut groups = Vec::new();
    for kind in [Kind::PodDisruptionBudget, Kind::Service, Kind::HorizontalPodAutoscaler] {
        for object in session.world().objects(kind) {
            let members = list_members(&object, &samples);
            groups.extend(members.map(|members| (Subject::new(kind.name(), &object.key()), members)));
        }
    }
    groups
}

/// The workloads of each budget that has several.
pub(crate) fn list_shared_budgets(session: &Session) -> Vec<Vec<Subject>> {
    let mut groups = list_groups(session);
    groups.retain(|(object, members)| object.kind == Kind::PodDisruptionBudget.name() && members.len() > 1);
    groups.into_iter().map(|(_, members)| members).collect()
}

fn list_members(object: &Object, samples: &Samples<'_>) -> Option<Vec<Subject>> {
    let namespace = &object.meta().namespace;
    if let Some(budget) = object.as_resource::<PodDisruptionBudget>() {
        return Some(select_workloads(samples, namespace, &budget.compiled.0));
    }
    if let Some(service) = object.as_resource::<Service>() {
        let labels = labels::from_api(Some(service.api.spec.as_ref()?.selector.as_ref()?));
        return Some(select_workloads(samples, namespace, &Selector::from_labels(&labels)));
    }
    let target = &object.as_resource::<HorizontalPodAutoscaler>()?.api.spec.scale_target_ref;
    Some(vec![Subject::new(Kind::respell(&target.kind), &Key::new(namespace, &target.name))])
}

fn select_workloads(samples: &Samples<'_>, namespace: &str, selector: &Selector) -> Vec<Subject> {
    let labels = selector.exact_labels().map(|(key, value)| Some((&**key, &**value))).chain([None]);
    let lists = labels.map(|label| samples.get(&(namespace, label)).map_or(&[][..], Vec::as_slice));
    let all = lists.min_by_key(|list| list.len()).into_iter().flatten();
    all.filter(|(_, pod)| selector.matches(&pod.meta.labels)).map(|(who, _)| (*who).clone()).collect()
}
