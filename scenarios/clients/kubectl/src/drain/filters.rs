//! Filters that decide which pods of a node are deleted.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/kubectl/pkg/drain/filters.go.

use api::duration::parse_time;
use api::json::{is_deleting, list, namespace, pairs, present, text};
use api::resources::Resource;
use serde_json::Value;

use super::super::replay::{Session, Step, attempt};
use super::Options;

/// Upstream: podDeleteStatus. The text is a warning or an error.
#[derive(Debug, PartialEq)]
pub(super) enum PodDeleteStatus {
    Okay,
    DeleteWithWarning(String),
    Skip,
    SkipWithWarning(String),
    Error(String),
}

/// Applies the filters in order. The first that keeps the pod decides; only the last warning is kept.
pub(super) fn pod_delete_status(session: &mut Session, pod: &Value, options: &Options) -> Step<PodDeleteStatus> {
    if is_skipped(session.now(), pod, options) {
        return Ok(PodDeleteStatus::Skip);
    }
    match daemon_set(session, pod, options)? {
        PodDeleteStatus::Okay | PodDeleteStatus::DeleteWithWarning(_) => {}
        kept => return Ok(kept),
    }
    Ok(without_requests(pod, options))
}

/// Pods that have been terminating for longer than `--skip-wait-for-delete-timeout` are skipped.
pub(super) fn is_skipped(now: i64, pod: &Value, options: &Options) -> bool {
    const SECOND: i64 = 1_000_000_000;
    let since = parse_time(text(pod, "/metadata/deletionTimestamp")).map(|at| now.saturating_sub(at) / SECOND);
    options.skip_wait > 0 && is_deleting(pod) && since.is_some_and(|since| since > options.skip_wait)
}

fn has_ended(pod: &Value) -> bool {
    matches!(text(pod, "/status/phase"), "Succeeded" | "Failed")
}

fn controller(pod: &Value) -> Option<&Value> {
    list(pod, "/metadata/ownerReferences").iter().find(|owner| owner.get("controller") == Some(&Value::Bool(true)))
}

fn daemon_set(session: &mut Session, pod: &Value, options: &Options) -> Step<PodDeleteStatus> {
    let Some(owner) = controller(pod).filter(|owner| text(owner, "/kind") == "DaemonSet" && !has_ended(pod)) else {
        return Ok(PodDeleteStatus::Okay);
    };
    let found = session.get_metadata(&Resource::DAEMONSETS, Some(namespace(pod)), text(owner, "/name"));
    Ok(match attempt(found)? {
        // An orphan: its DaemonSet has been deleted.
        Err(failure) if failure.is_not_found() && options.force => PodDeleteStatus::DeleteWithWarning(failure.text()),
        Err(failure) => {
            let text = failure.text();
            PodDeleteStatus::Error(match text.to_lowercase().starts_with("cannot delete") {
                true => text,
                false => format!("cannot delete {text}"),
            })
        }
        Ok(_) if options.ignore_daemon_sets => {
            PodDeleteStatus::SkipWithWarning("ignoring DaemonSet-managed Pods".into())
        }
        Ok(_) => {
            PodDeleteStatus::Error("cannot delete DaemonSet-managed Pods (use --ignore-daemonsets to ignore)".into())
        }
    })
}

fn without_requests(pod: &Value, options: &Options) -> PodDeleteStatus {
    if pairs(pod, "/metadata/annotations").iter().any(|(key, _)| *key == "kubernetes.io/config.mirror") {
        return PodDeleteStatus::Skip;
    }
    let local = list(pod, "/spec/volumes").iter().any(|volume| present(volume, "/emptyDir"));
    if local && !has_ended(pod) && !options.delete_empty_dir {
        return PodDeleteStatus::Error(
            "cannot delete Pods with local storage (use --delete-emptydir-data to override)".into(),
        );
    }
    match (has_ended(pod) || controller(pod).is_some(), options.force) {
        (true, _) => PodDeleteStatus::Okay,
        (false, true) => PodDeleteStatus::DeleteWithWarning("deleting Pods that declare no controller".into()),
        (false, false) => {
            PodDeleteStatus::Error("cannot delete Pods that declare no controller (use --force to override)".into())
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::super::super::flags::DryRun;
    use super::*;

    fn options(force: bool, delete_empty_dir: bool) -> Options {
        Options {
            force,
            ignore_daemon_sets: false,
            delete_empty_dir,
            disable_eviction: false,
            grace_period: -1,
            timeout: 0,
            skip_wait: 10,
            pod_selector: None,
            dry_run: DryRun::No,
        }
    }

    #[test]
    fn what_would_be_lost_needs_a_flag() {
        let bare = json!({"status": {"phase": "Running"}});
        assert!(matches!(without_requests(&bare, &options(false, false)), PodDeleteStatus::Error(_)));
        assert!(matches!(without_requests(&bare, &options(true, false)), PodDeleteStatus::DeleteWithWarning(_)));
        let done = json!({"status": {"phase": "Failed"}, "spec": {"volumes": [{"emptyDir": {}}]}});
        assert_eq!(without_requests(&done, &options(false, false)), PodDeleteStatus::Okay);
        let owned = json!({"metadata": {"ownerReferences": [{"kind": "ReplicaSet", "controller": true}]},
            "spec": {"volumes": [{"emptyDir": {}}]}, "status": {"phase": "Running"}});
        assert!(matches!(without_requests(&owned, &options(true, false)), PodDeleteStatus::Error(_)));
        assert_eq!(without_requests(&owned, &options(false, true)), PodDeleteStatus::Okay);
        let mirror = json!({"metadata": {"annotations": {"kubernetes.io/config.mirror": "x"}}});
        assert_eq!(without_requests(&mirror, &options(false, false)), PodDeleteStatus::Skip);
    }

    #[test]
    fn pods_long_on_their_way_may_be_passed_over() {
        let pod = json!({"metadata": {"deletionTimestamp": "1970-01-01T00:00:00Z"}});
        assert!(!is_skipped(10_900_000_000, &pod, &options(false, false)));
        assert!(is_skipped(11_000_000_000, &pod, &options(false, false)));
    }
}
