//! `kubectl drain`: cordons nodes and evicts their pods.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/kubectl/pkg/cmd/drain/drain.go (`RunDrain`), pkg/drain/drain.go.

mod evict;
mod filters;
#[cfg(test)]
mod tests;

use std::sync::Arc;

use super::builder::CHUNK;
use super::cordon::{cordon_nodes, nodes};
use super::errors::Failure;
use super::flags::{Args, DryRun, Flag, Takes};
use super::info::Info;
use super::replay::{Session, Step, attempt};
use super::undrained::{DrainError, UndrainedNode, aggregate};
use super::{ApiCall, ApiVerb, Loop};
use api::resources::Resource;
use filters::{PodDeleteStatus, pod_delete_status};
use objects::Key;

pub(crate) const FLAGS: &[Flag] = &[
    ("force", ' ', Takes::Bool),
    ("ignore-daemonsets", ' ', Takes::Bool),
    ("delete-emptydir-data", ' ', Takes::Bool),
    ("disable-eviction", ' ', Takes::Bool),
    ("grace-period", ' ', Takes::Int(64)),
    ("timeout", ' ', Takes::Duration),
    ("selector", 'l', Takes::Text),
    ("pod-selector", ' ', Takes::Text),
    ("skip-wait-for-delete-timeout", ' ', Takes::Int(64)),
    ("chunk-size", ' ', Takes::Int(64)),
    ("dry-run", ' ', Takes::TextOr("unchanged")),
];

struct Options {
    force: bool,
    ignore_daemon_sets: bool,
    delete_empty_dir: bool,
    disable_eviction: bool,
    /// Negative: the pod's own grace period. [s]
    grace_period: i64,
    /// 0: no limit. [ns]
    timeout: i64,
    /// Do not wait for pods that have been terminating for longer; 0: wait for all. [s]
    skip_wait: i64,
    pod_selector: Option<String>,
    dry_run: DryRun,
}

/// A pod to evict or delete.
#[derive(Clone, Debug)]
struct PodDelete {
    namespace: String,
    name: String,
    uid: String,
}

impl PodDelete {
    /// The pod was not evicted or deleted, or has not terminated.
    fn error(&self, message: String) -> DrainError {
        DrainError { message, pods: vec![Key::new(&self.namespace, &self.name)], was_tried: true }
    }
}

/// State of `kubectl drain`.
#[derive(Clone, Debug)]
pub struct Drain {
    nodes: Arc<[Info]>,
    /// Number of nodes that are finished.
    done: usize,
    failed: Vec<UndrainedNode>,
    /// The pods of the current node.
    wait: Option<evict::Wait>,
}

pub(crate) fn drain(session: &mut Session, args: &Args) -> Step<()> {
    let options = Options {
        force: args.bool("force"),
        ignore_daemon_sets: args.bool("ignore-daemonsets"),
        delete_empty_dir: args.bool("delete-emptydir-data"),
        disable_eviction: args.bool("disable-eviction"),
        grace_period: args.int("grace-period").unwrap_or(-1),
        timeout: args.duration("timeout").unwrap_or(0),
        skip_wait: args.int("skip-wait-for-delete-timeout").unwrap_or(0),
        pod_selector: args.given("pod-selector"),
        dry_run: args.dry_run()?,
    };
    let mut state = match session.resumed() {
        Some(Loop::Drain(state)) => (**state).clone(),
        _ => start(session, args, &options)?,
    };
    let nodes = state.nodes.clone();
    while let Some(node) = nodes.get(state.done) {
        match drain_one(session, node, &mut state, &options)? {
            Ok(()) => session.print_line(&format!("{} drained{}", node.full_name(), options.dry_run.suffix())),
            Err(errors) => {
                let name = &node.name;
                let text = aggregate(&errors);
                session.error_line(&format!(
                    "error: unable to drain node \"{name}\" due to error: {text}, continuing command..."
                ));
                state.failed.push(UndrainedNode { name: name.clone(), errors });
            }
        }
        state.done += 1;
    }
    report(session, state.failed)
}

fn start(session: &mut Session, args: &Args, options: &Options) -> Step<Drain> {
    let nodes = nodes(session, args)?;
    // A node that cannot be cordoned is drained nevertheless.
    cordon_nodes(session, &nodes, true, options.dry_run)?;
    Ok(Drain { nodes: nodes.into(), done: 0, failed: Vec::new(), wait: None })
}

fn report(session: &mut Session, failed: Vec<UndrainedNode>) -> Step<()> {
    if failed.is_empty() {
        return Ok(());
    }
    session.error_line("There are pending nodes to be drained:");
    for UndrainedNode { name, .. } in &failed {
        session.error_line(&format!(" {name}"));
    }
    match failed.as_slice() {
        [node] => node.errors.iter().for_each(|error| session.error_line(&error.message)),
        many => many.iter().for_each(|node| session.error_line(&node.message())),
    }
    Err(Failure::Undrained(failed).into())
}

fn drain_one(
    session: &mut Session,
    node: &Info,
    state: &mut Drain,
    options: &Options,
) -> Step<Result<(), Vec<DrainError>>> {
    if state.wait.is_none() {
        let (pods, warnings, errors) = pods_to_delete(session, node, options)?;
        if !errors.is_empty() {
            return Ok(Err(errors));
        }
        if !warnings.is_empty() {
            session.warn(&warnings.join("; "));
        }
        if options.dry_run.is_local() {
            for pod in &pods {
                session.print_line(&format!("evicting pod {}/{} (dry run)", pod.namespace, pod.name));
            }
            return Ok(Ok(()));
        }
        state.wait = Some(evict::begin(session, pods, options)?);
    }
    let errors = evict::finish(session, state, options)?;
    state.wait = None;
    if errors.is_empty() {
        return Ok(Ok(()));
    }
    let (pending, _, new_errors) = pods_to_delete(session, node, options)?;
    if !pending.is_empty() {
        let name = &node.name;
        let text = aggregate(&errors);
        session.error_line(&format!("There are pending pods in node \"{name}\" when an error occurred: {text}"));
        pending.iter().for_each(|pod| session.error_line(&format!("pod/{}", pod.name)));
    }
    if !new_errors.is_empty() {
        session.error(&format!(
            "Following errors occurred while getting the list of pods to delete:\n{}",
            aggregate(&new_errors)
        ));
    }
    Ok(Err(errors))
}

/// The pods of a node to delete, the warnings, and the errors that prevent it.
fn pods_to_delete(
    session: &mut Session,
    node: &Info,
    options: &Options,
) -> Step<(Vec<PodDelete>, Vec<String>, Vec<DrainError>)> {
    let call = ApiCall {
        label_selector: options.pod_selector.clone(),
        field_selector: Some(format!("spec.nodeName={}", node.name)),
        limit: Some(CHUNK),
        ..Resource::PODS.call(ApiVerb::List, None)
    };
    let found = match attempt(session.list(call))? {
        Ok(found) => found,
        Err(failure) => return Ok((Vec::new(), Vec::new(), vec![DrainError::of_node(failure.text())])),
    };
    let pods: Vec<_> = found.items().collect();
    let mut deletes = Vec::new();
    let mut warnings = Vec::new();
    let mut errors = Vec::new();
    for pod in pods {
        let namespace = api::json::namespace(pod);
        let name = api::json::name(pod);
        let key = Key::new(namespace, name);
        let (delete, warning, error) = match pod_delete_status(session, pod, options)? {
            PodDeleteStatus::Okay => (true, None, None),
            PodDeleteStatus::DeleteWithWarning(warning) => (true, Some(warning), None),
            PodDeleteStatus::SkipWithWarning(warning) => (false, Some(warning), None),
            PodDeleteStatus::Skip => (false, None, None),
            PodDeleteStatus::Error(error) => (false, None, Some(error)),
        };
        if delete {
            let uid = api::json::text(pod, "/metadata/uid").to_string();
            deletes.push(PodDelete { namespace: namespace.into(), name: name.into(), uid });
        }
        note(&mut warnings, warning, &key);
        note(&mut errors, error, &key);
    }
    let line = |text: &str, pods: &[Key]| {
        let names = Vec::from_iter(pods.iter().map(|pod| format!("{}/{}", pod.namespace, pod.name)));
        format!("{text}: {}", names.join(", "))
    };
    let warnings = warnings.iter().map(|(text, pods)| line(text, pods));
    let errors =
        errors.into_iter().map(|(text, pods)| DrainError { message: line(&text, &pods), pods, was_tried: false });
    Ok((deletes, warnings.collect(), errors.collect()))
}

fn note(notes: &mut Vec<(String, Vec<Key>)>, text: Option<String>, pod: &Key) {
    let Some(text) = text else { return };
    match notes.iter_mut().find(|(known, _)| *known == text) {
        Some((_, pods)) => pods.push(pod.clone()),
        None => notes.push((text, vec![pod.clone()])),
    }
}
