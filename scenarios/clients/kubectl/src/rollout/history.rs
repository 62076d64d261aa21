//! `kubectl rollout history`.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/kubectl/pkg/cmd/rollout/rollout_history.go,
//! pkg/polymorphichelpers/history.go.
//! Left out, with an error: -o.

use std::collections::BTreeMap;

use api::json::{number, text};
use serde_json::Value;

use super::super::describe::template;
use super::super::errors::Failure;
use super::super::flags::Args;
use super::super::replay::{Session, Step, attempt};
use super::super::tabwriter;
use super::{revision, revision_flag, revisions};
use crate::deployments::replica_sets;
use crate::info::Info;

const CHANGE_CAUSE: &str = "/metadata/annotations/kubernetes.io~1change-cause";

pub(crate) fn history(session: &mut Session, args: &Args) -> Step<()> {
    let wanted = revision_flag(args, "revision")?;
    if args.has("output") {
        return Err(Failure::not_simulated("rollout history -o is not simulated").into());
    }
    let (infos, mut failures) = super::infos(session, args)?;
    for info in &infos {
        match attempt(history_of(session, info, wanted))? {
            Ok(text) if wanted > 0 => {
                session.print_line(&format!("{} with revision #{wanted}\n{text}", info.full_name()));
            }
            Ok(text) => session.print_line(&format!("{} \n{text}", info.full_name())),
            Err(failure) => failures.push(failure),
        }
    }
    Ok(Failure::collect(failures)?)
}

fn history_of(session: &mut Session, info: &Info, wanted: i64) -> Step<String> {
    if revisions::has_revisions(info) {
        return history_of_revisions(session, info, wanted);
    }
    if !super::is_deployment(info) {
        let text = format!("no history viewer has been implemented for \"{}\"", info.resource.kind);
        return Err(Failure::Message(text).into());
    }
    let deployment = session.get(&info.resource, info.namespace.as_deref(), &info.name)?;
    let sets = replica_sets(session, deployment)?;
    let revisions: BTreeMap<i64, &Value> = sets.iter().filter_map(|set| Some((revision(set)?, set))).collect();
    if revisions.is_empty() {
        return Ok("No rollout history found.".into());
    }
    if wanted > 0 {
        let Some(set) = revisions.get(&wanted) else {
            return Err(Failure::message("unable to find the specified revision").into());
        };
        // The template is not aligned: kubectl prints the tabs.
        return Ok(template::describe(set, text(set, CHANGE_CAUSE)));
    }
    let of_template = |set| text(set, "/spec/template/metadata/annotations/kubernetes.io~1change-cause");
    let cause = |set| Some(text(set, CHANGE_CAUSE)).filter(|cause| !cause.is_empty()).unwrap_or(of_template(set));
    Ok(format_table(revisions.into_iter().map(|(revision, set)| (revision, cause(set))).collect()))
}

fn history_of_revisions(session: &mut Session, info: &Info, wanted: i64) -> Step<String> {
    let (_, found) = revisions::history(session, info)?;
    if found.is_empty() {
        return Ok("No rollout history found.".into());
    }
    if wanted > 0 {
        return match revisions::find(&found, wanted) {
            Some(revision) => Ok(template::describe(&revisions::with_template(revision), "")),
            None => Err(Failure::message("unable to find the specified revision").into()),
        };
    }
    Ok(format_table(found.into_iter().map(|it| (number(it, "/revision"), text(it, CHANGE_CAUSE))).collect()))
}

fn format_table(causes: BTreeMap<i64, &str>) -> String {
    let mut table = String::from("REVISION\tCHANGE-CAUSE\n");
    for (revision, cause) in causes {
        table.push_str(&format!("{revision}\t{}\n", if cause.is_empty() { "<none>" } else { cause }));
    }
    tabwriter::align(&table)
}
