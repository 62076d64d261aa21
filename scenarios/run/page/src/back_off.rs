//! A failing pod alternates between its error and the back-off in kubectl's column STATUS. Which of them a page shows
//! depends on the moment, and on the author's version of Kubernetes.

/// The errors of a container that are followed by `CrashLoopBackOff` if the container is restarted.
const EXITS: [&str; 5] = ["Completed", "Error", "OOMKilled", "PostStartHookError", "RunContainerError"];

/// The back-off that alternates with a pod's status, if there is one. `restarts` is the next cell of the row.
pub(crate) fn find_back_off(status: &str, restarts: &str) -> Option<String> {
    let (stage, reason) = status.strip_prefix("Init:").map_or(("", status), |reason| ("Init:", reason));
    let has_restarted = restarts.starts_with(|first: char| matches!(first, '1'..='9'));
    let back_off = match reason {
        "ErrImagePull" => "ImagePullBackOff",
        _ if has_restarted && EXITS.contains(&reason) => "CrashLoopBackOff",
        _ => return None,
    };
    Some(format!("{stage}{back_off}"))
}
