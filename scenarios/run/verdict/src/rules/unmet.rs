//! A need that a change leaves unmet is a finding. Where the files cannot prove that, it is a note.
//!
//! The simulation comes first: if a pod has failed for want of the object, or has run without it, that stands. The
//! needs of routes, autoscalers and claims always show in the simulation.

use std::collections::{BTreeMap, BTreeSet};

use import::derive::UnmetNeed;
use references::{Evidence, Usage};
use simulation::findings::Note;
use simulation::findings::change::to_subject;
use wavetank_engine::objects::Kind;

use super::inventory::Inventory;
use super::{Effect, Finding, Reason, Subject};

#[derive(Default)]
pub(super) struct Results {
    pub findings: Vec<Finding>,
    pub notes: Vec<Note>,
}

/// `findings` are those that the simulation has shown.
pub(super) fn judge_needs(inventory: &Inventory, findings: &[Finding]) -> Results {
    let links = &inventory.session.judging().change.links;
    let mut failed = BTreeSet::from_iter(findings.iter().filter(|it| it.until_end).map(|it| it.who.clone()));
    let mut assumed = BTreeMap::<Subject, BTreeSet<Subject>>::new();
    let mut results = Results::default();

    for need in &links.unmet {
        let who = to_subject(&need.user);
        let target = to_subject(&need.target);
        // A binding may keep a subject that is gone. But it was meant for the subject that it no longer names.
        let is_misdirected = need.usage == Usage::Grants && need.evidence == Evidence::Redirected;
        if need.is_optional && !is_misdirected {
            results.notes.extend(describe_optional(inventory, need));
        } else if need.is_assumed || is_only_named(need) && may_be_in_unjudged(inventory, need) {
            assumed.entry(who).or_default().insert(target);
        } else if is_left_to_rule(inventory, need) && !is_still_stored(inventory, need) && failed.insert(who.clone()) {
            let noun = if need.target.kind == "Service" { "port" } else { "key" };
            let part = need.part.as_ref().map(|name| format!("{noun} {name}"));
            let effect = Effect::UnmetNeed { target, part, field: need.field.to_string() };
            results.findings.push(Finding::lasting(&who, effect, Vec::new()));
        }
    }

    for (who, targets) in assumed {
        let text =
            format!("now needs {}, which the files lack and the cluster is assumed to have", Reason::names(targets));
        results.notes.push(Note::about_assumption(&who, text));
    }
    for one in &links.assumptions {
        results.notes.push(Note::about_assumption(&to_subject(&one.object), one.text.clone()));
    }
    results.notes.dedup();
    results
}

fn is_only_named(need: &UnmetNeed) -> bool {
    matches!(need.usage, Usage::Names | Usage::Grants)
}

/// Whether the simulation has not put a need to the test.
fn is_left_to_rule(inventory: &Inventory, need: &UnmetNeed) -> bool {
    if !need.usage.is_of_pods() {
        return is_only_named(need);
    }
    let who = to_subject(&need.user);
    let starts_pods_later = match &*who.kind {
        "Job" | "Pod" => false,
        "CronJob" => true,
        _ => inventory.desired(&who) > 0,
    };
    // kubectl leaves a key in a Secret when it is removed from `stringData`, but no new installation has that key.
    let may_linger = need.target.kind == "Secret" && need.evidence == Evidence::Removed;
    starts_pods_later && (need.part.is_none() || may_linger) && need.evidence != Evidence::None
}

/// The deployment tool may have kept an object whose manifest is removed.
fn is_still_stored(inventory: &Inventory, need: &UnmetNeed) -> bool {
    let target = to_subject(&need.target);
    let kinds = Kind::ALL.into_iter().chain(Kind::EXTENSIONS).chain(inventory.session.custom_kinds());
    let own = kinds.filter(|kind| kind.name() == target.kind);
    let mut stored = own.filter_map(|kind| inventory.session.world().object(kind, &target.key()));
    need.part.is_none() && stored.any(|object| !object.meta().deleting())
}

/// Whether a chart that is not rendered, or an operator that is not described, may create the target.
fn may_be_in_unjudged(inventory: &Inventory, need: &UnmetNeed) -> bool {
    let judging = inventory.session.judging();
    // What the files have provided so far can only have moved to something that changes too.
    let unchanged = if need.evidence == Evidence::Removed { &[] } else { judging.unjudged.as_slice() };
    let user = to_subject(&need.user);
    let target = to_subject(&need.target);
    let mut makers = unchanged.iter().chain(&judging.change.unjudged).filter(|it| it.who != user && it.who != target);
    need.part.is_none()
        && makers.any(|it| it.is_workload && it.who.namespace == target.namespace || target.name.contains(&it.who.name))
}

/// A pod starts without an optional object, but may have relied on it.
fn describe_optional(inventory: &Inventory, need: &UnmetNeed) -> Option<Note> {
    let was_met = matches!(need.evidence, Evidence::Removed | Evidence::Redirected);
    if !was_met || need.usage == Usage::Grants || is_still_stored(inventory, need) {
        return None;
    }
    let key = need.part.as_ref().map(|key| format!("the key {key} of ")).unwrap_or_default();
    let text = format!("no longer finds {key}{}; its pods are assumed to work without that", to_subject(&need.target));
    Some(Note::about_assumption(&to_subject(&need.user), text))
}
