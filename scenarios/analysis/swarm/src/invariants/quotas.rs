//! Invariants of ResourceQuotas.
//!
//! Always, if there has been no fault for a while: a pod is created only if the unfinished pods of its namespace stay
//! within the quota that has been in force for ten seconds. (A new or reduced quota deletes no pods.)
//!
//! The recorded usage never exceeds the quota. The real number of pods may be slightly higher: the quota controller
//! counts the pods in its cache and overwrites the usage that admission has recorded meanwhile, if its cached quota is
//! the newer one (resource_quota_controller.go, syncResourceQuota). A pod that was just admitted is then missing from
//! the usage until the next sync.

use k8s_openapi::api::core::v1::ResourceQuota;
use wavetank_engine::objects::Kind;

use super::{Broken, Context, Held, Stored};

/// Number of pods that such overwritten counts may miss.
const RACES: usize = 3;
/// Time until the usage of a quota is known. [ns]
const SETTLED: u64 = 10_000_000_000;

#[derive(Default)]
pub(super) struct Quotas {
    /// Number of checks.
    pub(super) checked: u64,
}

impl Quotas {
    pub(super) fn stored(&mut self, change: &Stored<'_>, ctx: &Context<'_>) -> Held {
        if change.kind != Kind::Pod || change.before.is_some() || change.now.is_none() {
            return Ok(());
        }
        for object in ctx.objects.in_namespace(Kind::ResourceQuota, &change.key) {
            let Some(quota) = object.as_resource::<ResourceQuota>() else { continue };
            let hard =
                quota.api.spec.as_ref().and_then(|spec| spec.hard.as_ref()?.get("pods")?.0.parse::<usize>().ok());
            let Some(hard) = hard else { continue };
            if ctx.now.since(quota.meta.created).as_nanos() < SETTLED || !ctx.fault_free_for(60) {
                continue;
            }
            let pods = ctx.objects.in_namespace(Kind::Pod, &change.key).filter_map(|object| object.as_pod());
            let count = pods.filter(|pod| !pod.status.phase.terminal()).count();
            let status = quota.api.status.as_ref().and_then(|status| status.used.as_ref());
            let used = status.and_then(|used| used.get("pods")?.0.parse::<usize>().ok()).unwrap_or(0);
            self.checked += 1;
            if used > hard || count > hard + RACES {
                let text = format!(
                    "with {} there are {count} pods; the quota records {used} as used, and allows {hard}",
                    change.key
                );
                return Err(Broken::new("no quota is exceeded", &quota.meta.name, text));
            }
        }
        Ok(())
    }
}
