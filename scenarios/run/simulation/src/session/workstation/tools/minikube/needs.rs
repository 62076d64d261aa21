//! Which commands of minikube refuse a cluster that is deleted or stopped.
//!
//! Models: minikube pkg/minikube/mustload/mustload.go with its callers, and cmd/minikube/cmd/image.go.

use super::{Done, GUEST_NOT_FOUND, GUEST_NOT_RUNNING, Hosts, Line, TOOL, USAGE_ERROR};

#[derive(Clone, Copy)]
enum Need {
    /// The commands for images read the profile themselves, so they have a message of their own.
    ProfileForImage,
    Profile,
    RunningCluster,
}

fn find_need(line: &Line) -> Option<Need> {
    match (line.operand(0), line.operand(1)) {
        ("image", _) => Some(Need::ProfileForImage),
        ("addons", "disable" | "enable") | ("node" | "status", _) => Some(Need::Profile),
        ("stop", _) if !line.has(&["all"]) => Some(Need::Profile),
        ("ip" | "service" | "ssh" | "update-context", _) => Some(Need::RunningCluster),
        _ => None,
    }
}

/// The refusal, if the command needs more of the cluster than there is.
pub(super) fn check_cluster(hosts: &mut Hosts<'_>, line: &Line, profile: &str) -> Option<Done> {
    match find_need(line)? {
        Need::ProfileForImage if hosts.is_deleted() => {
            let problem = format!("loading profile: cluster \"{profile}\" does not exist");
            Some(Done::failed(format!("\n❌  Exiting due to MK_USAGE: {problem}\n\n"), USAGE_ERROR))
        }
        _ if hosts.is_deleted() => {
            let problem =
                format!("Profile \"{profile}\" not found. Run \"minikube profile list\" to view all profiles.");
            Some(suggest_start(profile, &problem, GUEST_NOT_FOUND))
        }
        Need::RunningCluster if hosts.is_off() => {
            let problem = format!("The control-plane node {profile} host is not running: state=Stopped");
            Some(suggest_start(profile, &problem, GUEST_NOT_RUNNING))
        }
        _ => {
            hosts.note_other_cluster(TOOL, profile);
            None
        }
    }
}

fn suggest_start(profile: &str, problem: &str, code: i32) -> Done {
    let flag = if profile == TOOL.usual_name() { String::new() } else { format!(" -p {profile}") };
    let stdout = format!("🤷  {problem}\n👉  To start a cluster, run: \"minikube start{flag}\"\n");
    Done::Ended { stdout, stderr: String::new(), code }
}
