//! HorizontalPodAutoscalers whose workload does not exist.

use k8s_openapi::api::autoscaling::v2::HorizontalPodAutoscaler;
use wavetank_engine::objects::{Key, Kind, Object};

use super::coverage::Unjudged;
use super::inventory::Inventory;
use super::{Effect, Finding, Level, Subject};

pub(super) fn find_target(autoscaler: &Object) -> Option<Subject> {
    let target = &autoscaler.as_resource::<HorizontalPodAutoscaler>()?.api.spec.scale_target_ref;
    Some(Subject::new(Kind::respell(&target.kind), &Key::new(&autoscaler.meta().namespace, &target.name)))
}

/// The findings about the autoscalers that a change has written.
pub(super) fn find_changed_without_target(inventory: &Inventory) -> Vec<Finding> {
    describe_certain(inventory, inventory.changed(Kind::HorizontalPodAutoscaler, "/spec"), Level::Blocked)
}

/// The same about all autoscalers. One that was like this before only fails to add pods.
pub(super) fn find_all_without_target(inventory: &Inventory) -> Vec<Finding> {
    let all = inventory.session.world().objects(Kind::HorizontalPodAutoscaler);
    describe_certain(
        inventory,
        all.iter().map(|it| Subject::new(it.kind().name(), &it.key())).collect(),
        Level::Degraded,
    )
}

/// The changed autoscalers whose workload may be part of something that is not judged.
pub(super) fn list_unjudged(inventory: &Inventory) -> Vec<Unjudged> {
    let add = "correct `scaleTargetRef`, or add the workload to the files";
    let changed = list_missing_targets(inventory, inventory.changed(Kind::HorizontalPodAutoscaler, "/spec"));
    let in_doubt = changed.into_iter().filter(|(_, target)| may_exist(inventory, target));
    in_doubt.map(|(who, target)| Unjudged::new(who, format!("there is no {target}"), add)).collect()
}

fn describe_certain(inventory: &Inventory, autoscalers: Vec<Subject>, level: Level) -> Vec<Finding> {
    let missing = list_missing_targets(inventory, autoscalers).into_iter().filter(|(_, it)| !may_exist(inventory, it));
    let describe = |(who, target)| {
        let mut finding = Finding::lasting(&who, Effect::NoTarget { target }, Vec::new());
        finding.level = level;
        finding
    };
    missing.map(describe).collect()
}

fn list_missing_targets(inventory: &Inventory, autoscalers: Vec<Subject>) -> Vec<(Subject, Subject)> {
    let find_missing = |who: Subject| {
        let target = find_target(&*inventory.session.world().object(Kind::HorizontalPodAutoscaler, &who.key())?)?;
        let is_missing = matches!(&*target.kind, "Deployment" | "StatefulSet") && inventory.object(&target).is_none();
        is_missing.then_some((who, target))
    };
    autoscalers.into_iter().filter_map(find_missing).collect()
}

fn may_exist(inventory: &Inventory, target: &Subject) -> bool {
    let judging = inventory.session.judging();
    let mut unjudged = judging.unjudged.iter().chain(&judging.change.unjudged);
    unjudged.any(|one| one.is_workload && one.who.namespace == target.namespace)
}
