//! Questions that name objects of the cluster: they are scaled, or found for a deletion.

use std::collections::BTreeMap;

use import::Saved;
use inputs::render::MAX_REPLICAS;
use serde_json::Value;
use simulation::kinds;

use super::asked::Question;
use crate::error::QuestionError;
use crate::text::{SETTLE, command_line, literal};

const SCALABLE: [&str; 3] = ["Deployment", "StatefulSet", "ReplicaSet"];

fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

fn namespace_of(object: &Value) -> &str {
    object["metadata"]["namespace"].as_str().unwrap_or("default")
}

/// Whether a user's word for a kind, such as `deploy` or `rollouts.argoproj.io`, means this one.
fn means(word: &str, kind: &str) -> bool {
    let word = word.split('.').next().unwrap_or(word).to_lowercase();
    match kinds::kind_of(&word, &[]) {
        Ok(known) => known.name() == kind,
        Err(_) => [&*word, word.trim_end_matches('s')].contains(&&*kind.to_lowercase()),
    }
}

/// The only one of some objects, which may be in several namespaces.
fn only<'a>(found: Vec<&'a Value>, kind: &str, name: &str) -> Result<&'a Value, QuestionError> {
    match found.as_slice() {
        [one] => Ok(one),
        [] => Err(QuestionError::NoObject { kind: kind.to_owned(), name: name.to_owned() }),
        many => {
            let namespaces = many.iter().map(|object| namespace_of(object).to_owned()).collect();
            Err(QuestionError::Ambiguous { name: name.to_owned(), namespaces })
        }
    }
}

fn within<'a>(saved: &'a Saved, namespace: Option<&'a str>) -> impl Iterator<Item = &'a Value> {
    let is_there = move |object: &&Value| namespace.is_none_or(|namespace| namespace_of(object) == namespace);
    saved.objects.iter().filter(is_there)
}

fn named<'a>(saved: &'a Saved, kind: &str, name: &str, namespace: Option<&'a str>) -> Vec<&'a Value> {
    within(saved, namespace).filter(|it| it["metadata"]["name"] == name && means(kind, text(&it["kind"]))).collect()
}

fn replicas(object: &Value) -> i64 {
    object["spec"]["replicas"].as_i64().unwrap_or(1)
}

/// The largest ReplicaSet of a custom resource such as a Rollout, in each namespace that has one of this name.
fn sets_of<'a>(saved: &'a Saved, kind: &str, name: &str, namespace: Option<&'a str>) -> Vec<&'a Value> {
    let is_owned = |set: &&Value| {
        let mut owners = set["metadata"]["ownerReferences"].as_array().into_iter().flatten();
        set["kind"] == "ReplicaSet" && owners.any(|owner| owner["name"] == name && means(kind, text(&owner["kind"])))
    };
    let mut largest = BTreeMap::<&str, &Value>::new();
    for set in within(saved, namespace).filter(is_owned) {
        let known = largest.entry(namespace_of(set)).or_insert(set);
        if replicas(set) > replicas(known) {
            *known = set;
        }
    }
    largest.into_values().collect()
}

/// The workload that stands in for a custom resource among manifests.
fn stand_in<'a>(
    saved: &'a Saved,
    kind: &str,
    name: &str,
    namespace: Option<&'a str>,
) -> Result<Option<&'a Value>, QuestionError> {
    let is_made = |object: &&Value| {
        let source = text(&object["metadata"]["annotations"][import::operators::MADE_BY]).split_once('/');
        SCALABLE.contains(&text(&object["kind"])) && source.is_some_and(|it| it.1 == name && means(kind, it.0))
    };
    let found: Vec<&Value> = within(saved, namespace).filter(is_made).collect();
    (!found.is_empty()).then(|| only(found, kind, name)).transpose()
}

/// The number of pods that `size` means: `12`, `3x`, `150%`, or with a sign `+2`, `+25%`.
fn scaled(size: &str, now: f64) -> Option<f64> {
    let (sign, amount) = size.split_at(usize::from(size.starts_with(['+', '-'])));
    let amount = match (amount.strip_suffix(['x', 'X']), amount.strip_suffix('%')) {
        (Some(factor), _) if sign.is_empty() => now * factor.parse::<f64>().ok()?,
        (_, Some(percent)) => now * percent.parse::<f64>().ok()? / 100.0,
        _ => amount.parse::<u32>().ok()?.into(),
    };
    let replicas = match sign {
        "+" => now + amount,
        "-" => now - amount,
        _ => amount,
    };
    Some(replicas.ceil()).filter(|replicas| replicas.is_finite() && *replicas >= 0.0).map(f64::abs)
}

pub(super) fn scale(
    saved: &Saved,
    workload: &str,
    size: &str,
    namespace: Option<&str>,
) -> Result<Question, QuestionError> {
    let (kind, name) = workload.split_once('/').unwrap_or(("deployment", workload));
    let mut assumed =
        vec!["if a node does not have an image yet, the time to pull it depends on the image's size".to_owned()];
    let object = match SCALABLE.into_iter().find(|scalable| means(kind, scalable)) {
        Some(full) => only(named(saved, kind, name, namespace), &full.to_lowercase(), name)?,
        None if kinds::kind_of(kind, &[]).is_ok() => return Err(QuestionError::NotScalable(kind.to_owned())),
        None => {
            if let Some(made) = stand_in(saved, kind, name, namespace)? {
                let workload = format!("{}/{}", text(&made["kind"]), text(&made["metadata"]["name"]));
                return scale(saved, &workload, size, Some(namespace_of(made)));
            }

            let sets = sets_of(saved, kind, name, namespace);
            if sets.is_empty() && !named(saved, kind, name, namespace).is_empty() {
                return Err(QuestionError::NotScalable(workload.to_owned()));
            }

            let set = only(sets, &format!("replicaset of a {kind}"), name)?;
            assumed.push(format!("{workload} scales its largest ReplicaSet, {}", text(&set["metadata"]["name"])));
            set
        }
    };
    let wrong = || QuestionError::value(size, "that is not a valid size; write a number of pods, 3x, 150%, +2 or +25%");
    let count = scaled(size, replicas(object) as f64).ok_or_else(wrong)?;
    if count > MAX_REPLICAS as f64 {
        return Err(QuestionError::value(
            size,
            format!("that is {count:.0} replicas, but the limit is {MAX_REPLICAS}"),
        ));
    }
    if size.ends_with('%') {
        assumed.push(format!("{size} of {} pods means {count:.0} pods in all", replicas(object)));
    }
    let scales_it = |other: &&Value| {
        let target = &other["spec"]["scaleTargetRef"];
        other["kind"] == "HorizontalPodAutoscaler" && target["name"] == name && target["kind"] == object["kind"]
    };
    if let Some(autoscaler) = within(saved, Some(namespace_of(object))).find(scales_it) {
        let autoscaler = text(&autoscaler["metadata"]["name"]);
        assumed.push(format!(
            "the load stays as it was saved; the autoscaler {autoscaler} sets the number of pods from that load"
        ));
    }
    let target = format!("{}/{}", text(&object["kind"]).to_lowercase(), text(&object["metadata"]["name"]));
    let command = literal(&command_line(&["scale", &target, "-n", namespace_of(object), "--replicas="]));
    let steps = format!("kubectl({command} + setting(\"replicas\", {count:.0}));\n{SETTLE}");
    Ok(Question { steps, assumed, ..Question::default() })
}

/// The objects that words such as `pdb/web` name.
pub(super) fn objects<'a>(
    saved: &'a Saved,
    words: &[&str],
    namespace: Option<&'a str>,
) -> Result<Vec<&'a Value>, QuestionError> {
    let object = |word: &&str| {
        let wrong = || QuestionError::value(*word, "write KIND/NAME, such as pdb/web");
        let (kind, name) = word.split_once('/').ok_or_else(wrong)?;
        only(named(saved, kind, name, namespace), kind, name)
    };
    words.iter().map(object).collect()
}
