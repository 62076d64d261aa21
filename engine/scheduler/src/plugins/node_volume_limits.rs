//! NodeVolumeLimits: a node takes only as many volumes of a CSI driver as its CSINode allows.
//!
//! The volumes are counted from the pods of the candidate, so preemption and nominated pods need no state here.
//!
//! Models: kubernetes v1.36.2 pkg/scheduler/framework/plugins/nodevolumelimits/csi.go.
//! Left out, with the assumption `field`: disks that a pod refers to directly instead of by a claim.
//! Left out, with the assumption `kind`: VolumeAttachments that no pod of the node uses. Only those of users last, as
//! a ready node loses a disk with its last pod.

use std::collections::BTreeSet;

use super::Candidate;
use crate::cache::pod_info::PodInfo;
use crate::cache::volumes::Volumes;
use crate::profile::Plugin;
use crate::reasons::{Reason, Reasons};
use crate::verdict::Rejection;
use objects::{Name, Uid};

/// The volumes of the pod that count against a limit.
pub struct NodeVolumeLimits<'a> {
    volumes: &'a Volumes,
    wanted: BTreeSet<Counted<'a>>,
}

/// A volume with its driver. Pods that share it count it once.
type Counted<'a> = (&'a Name, Identity<'a>);

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Identity<'a> {
    /// The driver's name for the volume.
    Handle(&'a Name),
    /// The claim for which the volume is yet to be created.
    Claim(Uid),
}

impl<'a> NodeVolumeLimits<'a> {
    /// `None` if no limit can concern the pod.
    pub(crate) fn pre_filter(pod: &PodInfo, volumes: &'a Volumes) -> Option<Self> {
        if !volumes.has_limits() {
            return None;
        }
        let wanted: BTreeSet<_> = counted(pod, volumes).collect();
        (!wanted.is_empty()).then_some(NodeVolumeLimits { volumes, wanted })
    }

    /// Whether the node can take those volumes of the pod that it does not have yet.
    pub(crate) fn filter(&self, candidate: Candidate<'_>) -> Result<(), Rejection> {
        let pods = candidate.node.pods().iter().filter(|pod| pod.has_claims());
        let attached: BTreeSet<_> = pods.flat_map(|pod| counted(pod, self.volumes)).collect();

        let is_exceeded = |(driver, limit): &(Name, u32)| {
            let old = attached.iter().filter(|(of, _)| *of == driver).count();
            let new = self.wanted.difference(&attached).filter(|(of, _)| *of == driver).count();
            new > 0 && old + new > *limit as usize
        };
        if self.volumes.limits(candidate.node.name()).iter().any(is_exceeded) {
            let reasons = Reasons::one(Reason::VolumeCount);
            return Err(Rejection { plugin: Plugin::NodeVolumeLimits, unresolvable: false, reasons });
        }
        Ok(())
    }
}

fn counted<'a>(pod: &PodInfo, volumes: &'a Volumes) -> impl Iterator<Item = Counted<'a>> {
    pod.claims().filter_map(|own| {
        let claim = volumes.seen_claim(&own.key)?;
        match claim.volume.as_ref().and_then(|name| volumes.seen_volume(name)) {
            Some(volume) => volume.csi.as_ref().map(|(driver, handle)| (driver, Identity::Handle(handle))),
            None => Some((&volumes.class(&claim.class)?.driver, Identity::Claim(claim.object.meta.uid))),
        }
    })
}
