//! Lets virtual time pass after a command until nothing changes, as a reader looks on before typing the next one.

use std::collections::BTreeMap;

use page::{Command, Page};
use simulation::session::{Nanos, Session};
use wavetank_engine::World;
use wavetank_engine::objects::{Kind, json};

use crate::call::Call;
use crate::drive::pass_to;
use crate::errors::Fallible;
use crate::host::borrow;

/// Longest time that passes. [ns]
const LONGEST: Nanos = 10_000_000_000;
/// Time without a change after which nothing more is expected. [ns]
const QUIET: Nanos = 1_000_000_000;
/// Time between two looks. [ns]
const STEP: Nanos = 250_000_000;

/// Whether a page has the reader type on while a command prints: "Meanwhile, in the first terminal:".
pub(super) fn is_left_alone(page: &Page, command: &Command) -> bool {
    const MEANWHILE: [&str; 6] =
        ["meanwhile", "another terminal", "first terminal", "new terminal", "other terminal", "second terminal"];
    let next = page.commands().map(|it| it.line).find(|line| *line > command.line).unwrap_or(usize::MAX);
    let mut between = page.text.lines().take(next.saturating_sub(1)).skip(command.line).map(str::to_lowercase);
    between.any(|line| MEANWHILE.iter().any(|words| line.contains(words)))
}

/// The state in which a watch ends in the page, if all of its pods run then: the last row of each. Further rows are
/// allowed.
pub(super) fn final_state(command: &Command) -> Option<String> {
    let mut lines = command.shown.as_ref()?.text.lines();
    let heading = lines.next().filter(|line| line.starts_with("NAME "))?;
    let rows = lines.filter(|row| !row.is_empty() && *row != heading);
    let last: BTreeMap<_, _> = rows.map(|row| (row.split(' ').next(), row)).collect();
    let rows: Vec<&str> = last.into_values().collect();
    let is_final = !rows.is_empty() && rows.iter().all(|row| row.contains(" Running "));
    is_final.then(|| format!("{heading}\n{}\n...", rows.join("\n")))
}

/// Whether the next command shows the progress of what the one with this number has begun.
pub(super) fn is_followed_at_once(page: &Page, number: usize) -> bool {
    page.commands().nth(number + 1).is_some_and(|next| {
        next.text.contains("rollout status")
            && next.shown.as_ref().is_some_and(|shown| shown.text.contains("Waiting for"))
    })
}

/// Lets time pass until the cluster has carried out what was asked of it; `since` is the revision before the command.
pub(crate) fn settle(call: &Call<'_>, since: u64) -> Fallible<()> {
    let began = borrow(call.host).now();
    let mut revision = since;
    let mut changed = None;
    loop {
        let now = borrow(call.host).now();
        {
            let mut host = borrow(call.host);
            let session = host.session()?;
            let at = session.world().revision();
            if has_changed(session.world(), revision) {
                changed = Some(now);
            }
            revision = at;
            let quiet = changed.is_none_or(|at| now.saturating_sub(at) >= QUIET);
            if quiet && !is_busy(session) {
                return Ok(());
            }
        }
        if now.saturating_sub(began) >= LONGEST {
            return Ok(());
        }
        pass_to(call, now + STEP)?;
    }
}

/// Whether anything but leases and events was written after a revision.
fn has_changed(world: &World, revision: u64) -> bool {
    let all = [(Kind::Pod, "/registry/".to_owned())];
    world.changes(revision, &all).iter().any(|(_, _, object)| {
        object.as_ref().is_none_or(|object| !matches!(object.kind(), Kind::Lease | Kind::Event | Kind::Node))
    })
}

/// Whether some pod starts or ends, so that a change is due even if none comes for a while.
fn is_busy(session: &Session) -> bool {
    const STARTING: [&str; 2] = ["ContainerCreating", "PodInitializing"];
    session.world().objects(Kind::Pod).iter().any(|object| {
        let Some(pod) = object.as_pod() else { return false };
        if object.meta().deleting() {
            return true;
        }
        if pod.node.is_none() {
            return waits_for_volume(&json::to_json(object));
        }
        if pod.ready() {
            return false;
        }
        // The kubelet has seen the pod's end, and publishes the phase a relist or two later.
        let has_ended = pod.condition("Ready").is_some_and(|it| matches!(&*it.reason, "PodCompleted" | "PodFailed"));
        if has_ended && pod.active() {
            return true;
        }
        let status = &json::to_json(object)["status"];
        let containers = status["containerStatuses"].as_array();
        containers.is_none_or(Vec::is_empty) && status["phase"] == "Pending"
            || containers.into_iter().flatten().any(|container| {
                container["state"]["waiting"]["reason"].as_str().is_some_and(|reason| STARTING.contains(&reason))
            })
    })
}

/// Whether a pod has no node yet because a volume is being made for it, which takes some quiet seconds.
fn waits_for_volume(pod: &serde_json::Value) -> bool {
    let mut volumes = pod["spec"]["volumes"].as_array().into_iter().flatten();
    let claims = volumes.any(|it| it["persistentVolumeClaim"].is_object() || it["ephemeral"].is_object());
    let passes = |why: &str| why.contains("unbound immediate") || why.contains("waiting for ephemeral volume");
    claims && pod["status"]["conditions"][0]["message"].as_str().is_none_or(passes)
}
