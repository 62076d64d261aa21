//! Invariants of rolling updates.
//!
//! Upstream enforces the limits with what its caches contain (pkg/controller/deployment/rolling.go):
//! - surge: it scales up a ReplicaSet only while the sum of `spec.replicas` over all ReplicaSets of the Deployment
//!   stays within `replicas` + `maxSurge`. Pods of a ReplicaSet that was scaled down may still exist, so the number of
//!   pods is not limited.
//! - unavailability: it scales down an old ReplicaSet only while `minAvailable` pods remain available according to the
//!   ReplicaSets' status, or removes unavailable pods. Pods that fail, or are deleted or evicted, are not covered.
//! - a ReplicaSet creates pods only up to its `spec.replicas`; expectations protect this against its own stale cache.
//!
//! Always, if there has been no fault for a while: a write that scales a ReplicaSet satisfies the first two rules, and
//! the creation of a pod the third. Caches may be two seconds old. During faults a deposed leader may still write
//! (leases do not fence writes), so nothing is checked then.

use std::collections::{BTreeMap, VecDeque};

use wavetank_engine::kernel::Instant;
use wavetank_engine::objects::workload::{IntOrPercent, Strategy};
use wavetank_engine::objects::{Deployment, Kind, Object, ReplicaSet, Uid};

use super::{Broken, Context, Held, Stored};

/// Age that caches may have. [s]
const LAG: u64 = 2;
/// Time after a fault before checks resume. [s]
const RECOVERY: u64 = 60;

/// Recent values, each with the instant at which it was replaced.
#[derive(Default)]
struct Recent {
    past: VecDeque<(Instant, i64)>,
    present: i64,
}

impl Recent {
    fn set(&mut self, value: i64, now: Instant) {
        if value != self.present {
            self.past.push_back((now, self.present));
            self.present = value;
        }
    }

    /// Maximum within [`LAG`].
    fn most(&mut self, now: Instant) -> i64 {
        while self.past.front().is_some_and(|(until, _)| now.since(*until).as_nanos() > LAG * 1_000_000_000) {
            self.past.pop_front();
        }
        self.past.iter().map(|(_, value)| *value).fold(self.present, i64::max)
    }

    /// Minimum within [`LAG`].
    fn minimum(&self, now: Instant) -> i64 {
        let late = self.past.iter().filter(|(until, _)| now.since(*until).as_nanos() <= LAG * 1_000_000_000);
        late.map(|(_, value)| *value).fold(self.present, i64::min)
    }

    /// Whether the value has not changed within [`LAG`].
    fn steady(&self, now: Instant) -> bool {
        self.past.back().is_none_or(|(until, _)| now.since(*until).as_nanos() > LAG * 1_000_000_000)
    }
}

#[derive(Default)]
pub(super) struct Rollouts {
    /// Maximum of the sum of `spec.replicas`, by Deployment.
    bounds: BTreeMap<Uid, Recent>,
    /// `spec.replicas` by ReplicaSet.
    wanted: BTreeMap<Uid, Recent>,
    /// Available pods by ReplicaSet.
    available: BTreeMap<Uid, Recent>,
    /// Number of checks.
    pub(super) checked: u64,
}

impl Rollouts {
    /// Checks a change before it is applied to the objects.
    pub(super) fn before(&mut self, change: &Stored<'_>, ctx: &Context<'_>) -> Held {
        let (Some(now), Some(before)) = (set(change.now), set(change.before)) else { return Ok(()) };
        if now.spec.replicas >= before.spec.replicas || !ctx.fault_free_for(RECOVERY) || now.meta.deleting() {
            return Ok(());
        }
        let Some(deployment) = owner(now, ctx) else { return Ok(()) };
        let Strategy::RollingUpdate { max_unavailable, max_surge } = &deployment.spec.strategy else { return Ok(()) };
        if !self.bounds.get(&deployment.meta.uid).is_some_and(|bound| bound.steady(ctx.now)) {
            return Ok(());
        }
        let (replicas, observed) = (deployment.spec.replicas, deployment.status.observed_generation);
        if observed != deployment.meta.generation {
            return Ok(());
        }
        // Unavailable pods are removed first, however few remain (cleanupUnhealthyReplicas).
        let healthy = self.available.get(&now.meta.uid).map_or(0, |recent| recent.minimum(ctx.now));
        if i64::from(now.spec.replicas) >= healthy {
            return Ok(());
        }
        let minimum = i64::from(replicas - unavailable(max_unavailable, max_surge, replicas));
        let (mut had, mut has) = (0, 0);
        for other in ctx.objects.owned_by(deployment.meta.uid).filter_map(|object| object.as_replica_set()) {
            let healthy = self.available.get_mut(&other.meta.uid).map_or(0, |recent| recent.most(ctx.now));
            let wanted = i64::from(other.spec.replicas);
            had += healthy.min(wanted);
            let after = if other.meta.uid == now.meta.uid { i64::from(now.spec.replicas) } else { wanted };
            has += healthy.min(after);
        }
        self.checked += 1;
        if has < minimum.min(had) {
            let text = format!(
                "{} goes from {} to {}: {has} available pods of {had} are left, and {minimum} must be",
                now.meta.name, before.spec.replicas, now.spec.replicas
            );
            return Err(Broken::new("a rollout keeps maxUnavailable", deployment.meta.key(), text));
        }
        Ok(())
    }

    /// Checks a change after it was applied to the objects.
    pub(super) fn after(&mut self, change: &Stored<'_>, ctx: &Context<'_>) -> Held {
        match change.now.map(|object| &**object) {
            Some(Object::Deployment(deployment)) => {
                self.bounds.entry(deployment.meta.uid).or_default().set(bound(deployment), ctx.now);
            }
            Some(Object::ReplicaSet(set)) => {
                self.wanted.entry(set.meta.uid).or_default().set(set.spec.replicas.into(), ctx.now);
                self.available.entry(set.meta.uid).or_default().set(set.status.available.into(), ctx.now);
                let before =
                    change.before.and_then(|object| object.as_replica_set()).map_or(0, |set| set.spec.replicas);
                if set.spec.replicas > before {
                    return self.surge(set, ctx);
                }
            }
            Some(Object::Pod(pod)) if change.before.is_none() => {
                let Some(owner) = pod.meta.controller().filter(|owner| &*owner.kind == "ReplicaSet") else {
                    return Ok(());
                };
                let Some(wanted) = self.wanted.get_mut(&owner.uid).filter(|_| ctx.fault_free_for(RECOVERY)) else {
                    return Ok(());
                };
                let (pods, most) = (active(owner.uid, ctx), wanted.most(ctx.now));
                self.checked += 1;
                if pods > most {
                    let text = format!("with {} it has {pods} active pods and wants {most}", pod.meta.name);
                    return Err(Broken::new("a replica set makes no pods too many", &owner.name, text));
                }
            }
            _ => {}
        }
        if change.now.is_none()
            && let Some(before) = change.before
        {
            let uid = before.meta().uid;
            self.bounds.remove(&uid);
            self.wanted.remove(&uid);
            self.available.remove(&uid);
        }
        Ok(())
    }

    fn surge(&mut self, set: &ReplicaSet, ctx: &Context<'_>) -> Held {
        if !ctx.fault_free_for(RECOVERY) {
            return Ok(());
        }
        let Some(deployment) = owner(set, ctx) else { return Ok(()) };
        let Some(bound) = self.bounds.get_mut(&deployment.meta.uid) else { return Ok(()) };
        let most = bound.most(ctx.now);
        let sets = ctx.objects.owned_by(deployment.meta.uid).filter_map(|object| object.as_replica_set());
        let sum: i64 = sets.map(|set| i64::from(set.spec.replicas)).sum();
        self.checked += 1;
        if sum > most {
            let text = format!(
                "{} is raised to {}: its sets want {sum} pods, {most} are allowed",
                set.meta.name, set.spec.replicas
            );
            return Err(Broken::new("a rollout keeps maxSurge", deployment.meta.key(), text));
        }
        Ok(())
    }
}

fn active(owner: Uid, ctx: &Context<'_>) -> i64 {
    let pods = ctx.objects.owned_by(owner).filter_map(|object| object.as_pod());
    pods.filter(|pod| pod.active()).count() as i64
}

fn set(object: Option<&std::sync::Arc<Object>>) -> Option<&ReplicaSet> {
    object.and_then(|object| object.as_replica_set())
}

fn owner<'a>(set: &ReplicaSet, ctx: &Context<'a>) -> Option<&'a Deployment> {
    let owner = set.meta.controller()?;
    let key = wavetank_engine::objects::Key { namespace: set.meta.namespace.clone(), name: owner.name.clone() };
    let deployment = ctx.objects.get(Kind::Deployment, &key)?.as_deployment()?;
    (deployment.meta.uid == owner.uid).then_some(deployment)
}

/// The maximum of the sum of `spec.replicas` over a Deployment's ReplicaSets.
fn bound(deployment: &Deployment) -> i64 {
    let replicas = deployment.spec.replicas;
    let surge = match &deployment.spec.strategy {
        Strategy::RollingUpdate { max_surge, .. } if replicas > 0 => resolve(max_surge, replicas, true),
        _ => 0,
    };
    i64::from(replicas) + i64::from(surge)
}

/// Upstream: deploymentutil.ResolveFenceposts. If both are zero, one pod may be unavailable.
fn unavailable(unavailable: &IntOrPercent, surge: &IntOrPercent, replicas: i32) -> i32 {
    let (unavailable, surge) = (resolve(unavailable, replicas, false), resolve(surge, replicas, true));
    if unavailable == 0 && surge == 0 { 1 } else { unavailable.min(replicas) }
}

fn resolve(value: &IntOrPercent, of: i32, up: bool) -> i32 {
    match value {
        IntOrPercent::Int(number) => *number,
        IntOrPercent::Percent(text) => {
            let percent: i32 = text.trim_end_matches('%').parse().unwrap_or(0);
            (percent * of + if up { 99 } else { 0 }) / 100
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn shares_are_rounded_as_upstream_does() {
        let percent = |text: &str| IntOrPercent::Percent(text.into());
        assert_eq!((resolve(&percent("25%"), 5, true), resolve(&percent("25%"), 5, false)), (2, 1));
        assert_eq!(unavailable(&percent("25%"), &IntOrPercent::Int(0), 3), 1);
        assert_eq!(unavailable(&IntOrPercent::Int(5), &IntOrPercent::Int(1), 3), 3);
    }

    #[test]
    fn what_was_true_of_late_counts() {
        let at = |s: u64| Instant::from_nanos(s * 1_000_000_000);
        let mut recent = Recent::default();
        recent.set(8, at(1));
        recent.set(3, at(10));
        assert_eq!((recent.most(at(11)), recent.steady(at(11))), (8, false));
        assert_eq!((recent.most(at(13)), recent.steady(at(13))), (3, true));
        recent.set(5, at(14));
        assert_eq!((recent.minimum(at(15)), recent.minimum(at(17))), (3, 5));
    }
}
