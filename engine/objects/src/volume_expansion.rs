//! Volume expansion: which volumes can grow, and the steps of an expansion as the status of a claim shows them.
//!
//! What a driver can do follows from its name here. In a real cluster the resizer asks the driver.
//!
//! Models: kubernetes v1.36.2 pkg/volume/util/resize_util.go; kubernetes-csi/external-resizer v2.2
//! pkg/controller/resize_status.go.

use k8s_openapi::api::core::v1::PersistentVolumeClaimStatus;
use k8s_openapi::apimachinery::pkg::api::resource::Quantity;
use kernel::Instant;
use serde_json::{Value, json};

use super::attachment::{self, Disk};
use super::moment;
use super::volume::{self, Claim, PROVISIONED_BY, Volume};

/// On a claim whose volume has grown without a step on the node.
const NO_NODE_STEP: &str = "volume.kubernetes.io/node-expansion-not-required";
/// The condition of a claim that waits for a kubelet.
const FILE_SYSTEM_PENDING: &str = "FileSystemResizePending";
/// The conditions of a claim that belong to an expansion.
const CONDITIONS: [&str; 4] = ["Resizing", FILE_SYSTEM_PENDING, "ControllerResizeError", "NodeResizeError"];

/// CSI drivers that have no resizer.
const WITHOUT_RESIZER: [&str; 3] = ["efs.csi.aws.com", "gcsfuse.csi.storage.gke.io", "s3.csi.aws.com"];
/// Words in the names of provisioners that only create folders, such as `rancher.io/local-path`.
const FOLDERS: [&str; 3] = ["hostpath", "local", "nfs"];

/// How a volume grows.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Growth {
    /// The storage system does all the work, as for a shared file system or a raw block device.
    InStorage,
    /// After the storage system has enlarged the disk, a kubelet has to enlarge the file system on it.
    AlsoOnNode,
}

impl Growth {
    /// `None` if nothing resizes the volume.
    pub fn of(volume: &Volume) -> Option<Growth> {
        let spec = volume.api.spec.as_ref()?;
        let disk = Disk::of(&volume.api);
        let driver = match (&spec.csi, disk) {
            (Some(csi), _) => csi.driver.as_str(),
            (None, Some(disk)) => disk.driver,
            (None, None) => return spec.azure_file.as_ref().map(|_| Growth::InStorage),
        };

        // The name of a CSI driver has no slash, but the simulator makes CSI volumes for other provisioners too.
        let provisioner = volume.meta.annotation(PROVISIONED_BY).filter(|name| name.contains('/'));
        let is_folder = provisioner.is_some_and(|name| FOLDERS.iter().any(|word| name.contains(word)));
        if is_folder || WITHOUT_RESIZER.contains(&driver) {
            return None;
        }

        let is_shared = attachment::is_known_for_file_systems(driver)
            || driver.contains("cephfs")
            || disk.is_none() && attachment::many_nodes(volume);
        let is_raw = volume::mode(spec.volume_mode.as_ref()) == "Block";
        Some(if is_shared || is_raw { Growth::InStorage } else { Growth::AlsoOnNode })
    }
}

/// How far the expansion of a claim has come: `status.allocatedResourceStatuses.storage`.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Progress {
    ControllerResizeInProgress,
    NodeResizePending,
    NodeResizeInProgress,
    /// A driver has refused the size. Simulated drivers never do, but a saved cluster may have such a claim.
    Infeasible,
}

impl Progress {
    /// `None` if no expansion is under way.
    pub fn of(claim: &Claim) -> Option<Progress> {
        let status = claim.api.status.as_ref()?;
        let Some(state) = status.allocated_resource_statuses.as_ref().and_then(|all| all.get("storage")) else {
            // Before Kubernetes 1.32, only the condition showed that a claim waits for a kubelet.
            let is_pending = status.conditions.iter().flatten().any(|it| it.type_ == FILE_SYSTEM_PENDING);
            return is_pending.then_some(Progress::NodeResizePending);
        };
        Some(match state.as_str() {
            "ControllerResizeInProgress" => Progress::ControllerResizeInProgress,
            "NodeResizePending" => Progress::NodeResizePending,
            "NodeResizeInProgress" => Progress::NodeResizeInProgress,
            _ => Progress::Infeasible,
        })
    }
}

/// Whether a resizer or a kubelet has yet to finish the expansion of a claim.
pub fn is_under_way(claim: &Claim) -> bool {
    Progress::of(claim).is_some_and(|progress| progress != Progress::Infeasible)
}

/// Whether a bound claim requests more than it has.
pub fn wants_more(claim: &Claim) -> bool {
    let is_too_small = |status: &PersistentVolumeClaimStatus| {
        status.phase.as_deref() == Some("Bound")
            && status.capacity.is_some()
            && volume::requested(&claim.api) > volume::storage(status.capacity.as_ref())
    };
    claim.api.status.as_ref().is_some_and(is_too_small)
}

/// The size that a claim requests, as it is written.
pub fn requested_size(claim: &Claim) -> Option<&Quantity> {
    claim.api.spec.as_ref()?.resources.as_ref()?.requests.as_ref()?.get("storage")
}

/// The size to which the current expansion leads. The user may have changed the request since.
pub fn allocated_size(claim: &Claim) -> Option<&Quantity> {
    let allocated = claim.api.status.as_ref().and_then(|status| status.allocated_resources.as_ref()?.get("storage"));
    allocated.or_else(|| requested_size(claim))
}

/// A step of an expansion, as it is recorded in the status of the claim.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Mark {
    /// The resizer begins to expand the volume to the requested size.
    Resizing,
    /// The volume has grown, and its file system has not.
    AwaitsNode,
    /// A kubelet begins to expand the file system.
    ResizingOnNode,
    /// The claim has its new capacity.
    Finished(Growth),
}

impl Mark {
    /// The merge patch for the status of the claim. The patch fails if the claim has changed meanwhile.
    pub fn patch(self, claim: &Claim, now: Instant) -> Value {
        let before = claim.api.status.iter().flat_map(|status| status.conditions.iter().flatten());
        let keeps_own = matches!(self, Mark::AwaitsNode | Mark::ResizingOnNode);
        let kept = before.filter(|condition| keeps_own || !CONDITIONS.contains(&condition.type_.as_str()));
        let mut conditions: Vec<Value> = kept.map(|condition| json!(condition)).collect();
        let condition = |name: &str| json!({"type": name, "status": "True", "lastTransitionTime": moment::time(now)});

        let mut metadata = json!({"resourceVersion": claim.meta.resource_version.to_string()});
        let mut status = match self {
            Mark::Resizing => {
                conditions.push(condition("Resizing"));
                if claim.meta.annotation(NO_NODE_STEP).is_some() {
                    metadata["annotations"] = json!({NO_NODE_STEP: null});
                }
                json!({
                    "allocatedResources": {"storage": requested_size(claim)},
                    "allocatedResourceStatuses": {"storage": "ControllerResizeInProgress"},
                })
            }
            Mark::AwaitsNode => {
                let mut pending = condition(FILE_SYSTEM_PENDING);
                pending["message"] =
                    "Waiting for user to (re-)start a pod to finish file system resize of volume on node.".into();
                conditions.push(pending);
                json!({"allocatedResourceStatuses": {"storage": "NodeResizePending"}})
            }
            Mark::ResizingOnNode => json!({"allocatedResourceStatuses": {"storage": "NodeResizeInProgress"}}),
            Mark::Finished(growth) => {
                if growth == Growth::InStorage {
                    metadata["annotations"] = json!({NO_NODE_STEP: "true"});
                }
                json!({"capacity": {"storage": allocated_size(claim)}, "allocatedResourceStatuses": null})
            }
        };
        status["conditions"] = if conditions.is_empty() { Value::Null } else { conditions.into() };
        json!({"metadata": metadata, "status": status})
    }
}
