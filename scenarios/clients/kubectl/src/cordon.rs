//! `kubectl cordon` and `kubectl uncordon`.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/kubectl/pkg/cmd/drain/drain.go (`RunCordonOrUncordon`),
//! pkg/drain/cordon.go.

use api::resources::Resource;
use objects::selector::Selector;
use serde_json::json;

use super::builder::{Selection, Target, list_objects};
use super::errors::Failure;
use super::flags::{Args, DryRun, Flag, Takes};
use super::info::Info;
use super::replay::{Session, Step, attempt};
use super::{ApiCall, ApiVerb, PatchType, builder};

pub(crate) const FLAGS: &[Flag] = &[("selector", 'l', Takes::Text), ("dry-run", ' ', Takes::TextOr("unchanged"))];

pub(crate) fn cordon(session: &mut Session, args: &Args) -> Step<()> {
    cordon_or_uncordon(session, args, true)
}

pub(crate) fn uncordon(session: &mut Session, args: &Args) -> Step<()> {
    cordon_or_uncordon(session, args, false)
}

fn cordon_or_uncordon(session: &mut Session, args: &Args, unschedulable: bool) -> Step<()> {
    let nodes = nodes(session, args)?;
    cordon_nodes(session, &nodes, unschedulable, args.dry_run()?)
}

/// The nodes named or selected. If one is missing none is returned: the builder fails as a whole.
pub(crate) fn nodes(session: &mut Session, args: &Args) -> Step<Vec<Info>> {
    let selection = Selection { all: false, ..Selection::of(args) };
    if args.words.is_empty() && !selection.is_some() {
        return Err(args.usage(format!("USAGE: {} NODE [flags]", args.command.trim_start_matches("kubectl "))).into());
    }
    if !args.words.is_empty() && selection.is_some() {
        return Err(args.usage("error: cannot specify both a node name and a --selector option").into());
    }
    args.dry_run()?;
    if args.text("pod-selector").parse::<Selector>().is_err() {
        return Err(Failure::message("--pod-selector=<pod_selector> must be a valid label selector").into());
    }
    if selection.is_some() {
        let found = list_objects(session, &Resource::NODES, &selection)?;
        return Ok(builder::items(&Resource::NODES, &found).map(|node| Info::of(Resource::NODES, node, "")).collect());
    }
    let mut nodes = Vec::new();
    for word in &args.words {
        let word = if word.contains('/') { word.clone() } else { format!("nodes/{word}") };
        let Target { resource, name } = builder::typed_name(&word, &session.discovered)?;
        let namespace = session.globals.namespace().to_owned();
        let object = session.get_info(&resource, Some(&namespace), name.as_deref().unwrap_or(""))?;
        if resource != Resource::NODES {
            let got = format!("{}/{}, Resource={}", resource.group, resource.version, resource.plural);
            return Err(Failure::message(format!("expected resource of type node, got {got:?}")).into());
        }
        nodes.push(Info::of(resource, object.clone(), ""));
    }
    Ok(nodes)
}

/// Cordons or uncordons nodes and prints the result. As upstream, a refused change does not fail the command.
pub(crate) fn cordon_nodes(session: &mut Session, nodes: &[Info], unschedulable: bool, dry_run: DryRun) -> Step<()> {
    let done = if unschedulable { "cordoned" } else { "uncordoned" };
    for node in nodes {
        let is = node.object.pointer("/spec/unschedulable").and_then(|v| v.as_bool()).unwrap_or(false);
        if is == unschedulable {
            session.print_line(&format!("{} already {done}{}", node.full_name(), dry_run.suffix()));
            continue;
        }
        if !dry_run.is_local() {
            let value = if unschedulable { json!(true) } else { json!(null) };
            let call = ApiCall {
                body: Some(json!({"spec": {"unschedulable": value}})),
                dry_run: dry_run == DryRun::Server,
                ..node.call(ApiVerb::Patch(PatchType::StrategicMerge))
            };
            if let Err(failure) = attempt(session.call(call))? {
                let verb = if unschedulable { "cordon" } else { "uncordon" };
                session.error_line(&format!("error: unable to {verb} node \"{}\": {}", node.name, failure.text()));
                continue;
            }
        }
        session.print_line(&format!("{} {done}{}", node.full_name(), dry_run.suffix()));
    }
    Ok(())
}
