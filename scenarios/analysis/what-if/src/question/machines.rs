//! Questions about nodes: they are drained, lost, interrupted, consolidated, added, removed or replaced.

use std::collections::{BTreeMap, BTreeSet};

use simulation::clouds::{self, INSTANCE_TYPE};
use simulation::duration::{self, Nanos};
use verdict::text::{host, names};
use wavetank_engine::autoscaler::karpenter::Mark;
use wavetank_engine::objects::labels::value_errors;
use wavetank_engine::objects::quantity::Quantity;

use super::asked::{Asked, Purpose, Question};
use super::words::Options;
use crate::error::QuestionError;
use crate::nodes::{Node, Nodes};
use crate::provisioning::Provisioning;
use crate::text::{JOIN, SETTLE, array, kubectl, literal};

/// More new nodes are taken for a typing error.
const MAX_NEW: usize = 1_000;
/// A longer time is taken for a typing error.
const MAX_TIME: Nanos = 720 * 3_600_000_000_000;
/// Time without power, if the question has none.
const LOSS: &str = "10m";
/// Time from the end of a spot machine until its replacement joins.
const REPLACEMENT: &str = "1m";
/// The same from the notice, for a node of Karpenter if that is left out.
const EARLY_REPLACEMENT: &str = "90s";

const DRAINED: &str = "a drain also evicts pods without a controller, and gives up after 10 minutes without progress";

const FINALIZERS: &str = "the finalizers of nodes do not delay their deletion";

/// `steps` work on the variable `nodes`.
pub(super) fn asked(places: &[&str], nodes: &[&Node], steps: &str, mut assumed: Vec<String>) -> Asked {
    let failed = names(nodes.iter().filter(|node| node.has_failed).map(|node| host(&node.name)));
    let nodes: Vec<String> = nodes.iter().map(|node| node.name.clone()).collect();
    let is_part = places.contains(&"of") || places.iter().any(|place| place.ends_with('%'));
    if is_part {
        assumed.push(format!(
            "`{}` selects the first matching nodes: {}",
            places.join(" "),
            names(nodes.iter().map(|it| host(it)))
        ));
    }
    if !failed.is_empty() && steps.contains("restart(") {
        assumed.push(format!("nodes that were saved as not ready work again after a restart: {failed}"));
    }
    let zones = places.iter().filter_map(|place| place.strip_prefix("zone/")).filter(|_| !is_part);
    let steps = format!("let nodes = {};\n{steps}{SETTLE}", array(&nodes));
    Asked {
        question: Question { steps, assumed, ..Question::default() },
        nodes,
        zones: zones.map(Into::into).collect(),
        ..Asked::default()
    }
}

/// `assumed`, and what is assumed if nodes of the control plane are among those that get a replacement.
pub(super) fn replacing(nodes: &[&Node], mut assumed: Vec<String>) -> Vec<String> {
    let planes = nodes.iter().filter(|node| clouds::is_control_plane(&node.labels)).map(|node| host(&node.name));
    let planes = Some(names(planes)).filter(|planes| !planes.is_empty());
    assumed.extend(planes.map(|planes| format!("the nodes that replace {planes} do not join the control plane")));
    assumed
}

/// Like `kubectl drain` of several nodes, it cordons all first, so that no pod moves from one of them to the next.
fn drain_all(nodes: &[&Node], deletes: bool) -> String {
    let cordon = if nodes.len() > 1 { "for node in nodes {\n    kubectl(`cordon ${node}`);\n}\n" } else { "" };
    let drain = "drain_nodes(node)";
    let delete = "crash(`node/${node}`);\n        kubectl(`delete node ${node}`);";
    let each = if deletes { format!("if node in {drain} {{\n        {delete}\n    }}") } else { format!("{drain};") };
    format!("{cordon}for node in nodes {{\n    {each}\n}}\n")
}

pub(super) fn drain(all: &Nodes, places: &[&str]) -> Result<Asked, QuestionError> {
    let nodes = all.select(places)?;
    Ok(asked(places, &nodes, &drain_all(&nodes, false), vec![DRAINED.to_owned()]))
}

pub(super) fn remove(all: &Nodes, places: &[&str]) -> Result<Asked, QuestionError> {
    let nodes = all.select(places)?;
    Ok(asked(places, &nodes, &drain_all(&nodes, true), vec![DRAINED.to_owned()]))
}

/// For a question that deletes its nodes. No simulated controller removes the finalizer of a node, so the deletion of
/// the `held` ones would never end.
pub(super) fn release_finalizers(asked: &mut Asked, held: &BTreeSet<String>) {
    let nodes = Vec::from_iter(asked.nodes.iter().filter(|node| held.contains(*node)));
    if nodes.is_empty() {
        return;
    }
    let patch = r#"{"metadata":{"finalizers":null}}"#;
    let steps = nodes.iter().map(|node| kubectl(&["patch", "node", node, "--type=merge", "-p", patch]));
    asked.question.steps.insert_str(0, &String::from_iter(steps));
    asked.question.assumed.push(FINALIZERS.to_owned());
}

pub(super) fn checked_time<'a>(word: &str, text: &'a str) -> Result<&'a str, QuestionError> {
    let wrong = |expected: String| QuestionError::value(format!("{word} {text}"), expected);
    match duration::parse(text).map_err(wrong)? {
        ..=MAX_TIME => Ok(text),
        _ => Err(wrong("the maximum is 720h".to_owned())),
    }
}

pub(super) fn lose(all: &Nodes, places: &[&str], duration: Option<&str>) -> Result<Asked, QuestionError> {
    let outage = literal(checked_time("for", duration.unwrap_or(LOSS))?);
    // A zone also takes those nodes along that a script adds to it.
    let lost = match places.iter().all(|place| place.starts_with("zone/") && !place.contains(',')) {
        true => array(places),
        false => "nodes.map(|node| `node/${node}`)".to_owned(),
    };
    let steps = format!("let lost = {lost};\ncrash(lost);\nrun_for(setting(\"outage\", {outage}));\nrestart(lost);\n");
    let assumed = duration.is_none().then(|| format!("the power is back after {LOSS}; `for 1h` sets another time"));
    Ok(asked(places, &all.select(places)?, &steps, Vec::from_iter(assumed)))
}

/// The notice, and the end of the machines.
const INTERRUPTION: &str = r#"for node in nodes {
    kubectl(`cordon ${node}`);
}
let drains = nodes.map(|node| start(`drain ${node} --ignore-daemonsets --delete-emptydir-data --force${flags}`));
run_for(notice);
for drain in drains {
    if drain.running {
        drain.stop();
    }
}
crash(nodes.map(|node| `node/${node}`));
for node in nodes {
    kubectl(`delete node ${node}`);
}
"#;

/// Nodes that an autoscaler has added for waiting pods count as replacements.
const REPLACE: &str = r#"let known = nodes().map(|node| node.name);
let replace = || {
    let added = nodes().filter(|node| node.name !in known).len();
    for (node, n) in nodes.extract(added) {
        add_node(#{ like: node, name: `${prefix}-${n + 1}` });
    }
};
"#;

pub(super) fn consolidate(provisioning: &Provisioning, all: &Nodes, places: &[&str]) -> Result<Asked, QuestionError> {
    let mut nodes = all.select(if places.is_empty() { &["all"] } else { places })?;
    nodes.retain(|node| clouds::karpenter_pool(&node.labels).is_some());
    let refuse = |why: &str| Err(QuestionError::value("consolidate", why));
    if nodes.is_empty() {
        return refuse(
            "none of these nodes has the label karpenter.sh/nodepool; use a saved cluster, or add the label to \
             `[[cluster.pools]]` in wavetank.toml",
        );
    }
    if !provisioning.has_karpenter {
        return refuse("Karpenter is left out by `--autoscaler`, or by `[cluster]` in wavetank.toml");
    }
    let prices = "prices are those of AWS in us-east-1, and a spot node costs 40% of that; your Karpenter may choose \
                  other instance types";
    let asked = asked(places, &nodes, "consolidate_nodes(nodes);\n", vec![prices.to_owned()]);
    Ok(Asked { zones: Vec::new(), purpose: Purpose::Consolidation, ..asked })
}

pub(super) fn interrupt(
    provisioning: &Provisioning,
    all: &Nodes,
    places: &[&str],
    options: &mut Options<'_>,
) -> Result<Asked, QuestionError> {
    let nodes = all.select(places)?;
    let spot = nodes.iter().find_map(|node| clouds::spot(&node.labels));
    let spot = spot.or_else(|| nodes.iter().find_map(|node| clouds::spot_of_cloud(&node.labels)));
    let notice = options.take("--notice").or(spot.map(|spot| spot.notice)).unwrap_or("2m");
    let (flags, method) = if spot.is_none_or(|spot| spot.is_drained) {
        ("", "the nodes are drained when the interruption notice arrives")
    } else {
        (
            " --disable-eviction",
            "pods are deleted when the interruption notice arrives, regardless of their disruption budgets",
        )
    };

    let is_of_karpenter = nodes.iter().all(|node| clouds::karpenter_pool(&node.labels).is_some());
    let (course, joining) = if is_of_karpenter && provisioning.has_karpenter {
        let mark = format!("--overwrite {}={}", Mark::LABEL, Mark::Interrupted.value());
        let notice = format!("for node in nodes {{\n    kubectl(`label node ${{node}} {mark}`);\n}}\n");
        (notice + INTERRUPTION, "Karpenter starts nodes for their pods as soon as the notice arrives".to_owned())
    } else if is_of_karpenter {
        let plan = format!("at(\"+\" + setting(\"replacement\", \"{EARLY_REPLACEMENT}\"), replace);\n");
        (
            format!("{REPLACE}{plan}{INTERRUPTION}"),
            format!("replacement nodes join within {EARLY_REPLACEMENT} of the notice"),
        )
    } else {
        let wait = format!("run_for(setting(\"replacement\", \"{REPLACEMENT}\"));\n");
        (
            format!("{REPLACE}{INTERRUPTION}{wait}replace.call();\n"),
            format!("replacement nodes join {REPLACEMENT} after that"),
        )
    };

    let steps = format!(
        "let notice = setting(\"notice\", {});\nlet flags = {};\nlet prefix = {};\n{course}",
        literal(checked_time("--notice", notice)?),
        literal(flags),
        literal(&all.prefix("new"))
    );
    let assumed = format!("{method}; the machines are off {notice} later, and {joining}");
    Ok(asked(places, &nodes, &steps, replacing(&nodes, vec![assumed])))
}

fn count(text: &str) -> Result<usize, QuestionError> {
    let count = text.parse().ok().filter(|count| (1..=MAX_NEW).contains(count));
    count.ok_or_else(|| QuestionError::value(text, format!("write a number of nodes up to {MAX_NEW}")))
}

/// The fields of `add_node` for machines of another size; empty if the options give none.
fn size(all: &Nodes, options: &mut Options<'_>) -> Result<String, QuestionError> {
    let kind = options.take("--type");
    let cpu = options.take("--cpu");
    let memory = options.take("--memory");
    if kind.or(cpu).or(memory).is_none() {
        return Ok(String::new());
    }
    let of_type = |kind: &str| all.0.iter().find(|it| it.labels.get(INSTANCE_TYPE).is_some_and(|it| &**it == kind));
    let model = match kind {
        Some(kind) if !value_errors(kind).is_empty() => {
            return Err(QuestionError::value(format!("--type {kind}"), "write an instance type such as m5.xlarge"));
        }
        Some(kind) if cpu.is_none() || memory.is_none() => Some(of_type(kind).ok_or_else(|| {
            QuestionError::value(format!("--type {kind}"), "no node has this type; give its --cpu and --memory")
        })?),
        _ => None,
    };
    let mut fields = String::new();
    // The least amounts catch `--memory 32`, which would be bytes.
    for (name, given, saved, minimum, example) in [
        ("cpu", cpu, model.map(|it| &*it.cpu), 1, "8"),
        ("memory", memory, model.map(|it| &*it.memory), 1 << 26, "32Gi"),
    ] {
        if let Some(text) = given.filter(|text| !Quantity::parse(text).is_ok_and(|it| it.value() >= minimum)) {
            return Err(QuestionError::value(format!("--{name} {text}"), format!("write an amount such as {example}")));
        }
        if let Some(amount) = given.or(saved).filter(|amount| !amount.is_empty()) {
            fields += format!(", {name}: setting(\"{name}\", {})", literal(amount)).as_str();
        }
    }
    // With the type of the old nodes, they would have their price.
    Ok(format!("{fields}, labels: #{{ \"{INSTANCE_TYPE}\": {} }}", literal(kind.unwrap_or("other"))))
}

/// New nodes are like those of `nodes` in turn, and so in their zones.
fn new_nodes(all: &Nodes, count: usize, size: &str) -> String {
    let new = all.prefix("new");
    format!(
        "for n in 0..setting(\"nodes\", {count}) {{\n    \
         add_node(#{{ like: nodes[n % nodes.len()], name: `{new}-${{n + 1}}`{size} }});\n}}\n"
    )
}

fn assumed_of_new(size: &str) -> String {
    let resized = "; they copy the labels of the old nodes (also kubernetes.io/arch, but not the instance type), their \
                   system reservations and their pod limit";
    format!("new nodes need no time to boot{}", if size.is_empty() { "" } else { resized })
}

/// The nodes in an order in which their zones take turns.
fn by_turns(nodes: Vec<&Node>) -> Vec<&Node> {
    let mut turns = BTreeMap::<Option<&str>, usize>::new();
    let mut ordered = BTreeMap::new();
    for node in nodes {
        let turn = turns.entry(node.zone()).or_default();
        *turn += 1;
        ordered.insert((*turn, &node.name), node);
    }
    ordered.into_values().collect()
}

pub(super) fn add(all: &Nodes, number: &str, place: &str, options: &mut Options<'_>) -> Result<Asked, QuestionError> {
    let count = count(number)?;
    let models = by_turns(all.select(&[place])?);
    let size = size(all, options)?;
    Ok(asked(&[], &models, &new_nodes(all, count, &size), vec![assumed_of_new(&size)]).question.into())
}

pub(super) fn replace(
    all: &Nodes,
    places: &[&str],
    number: Option<&str>,
    options: &mut Options<'_>,
) -> Result<Asked, QuestionError> {
    let nodes = by_turns(all.select(places)?);
    let size = size(all, options)?;
    let steps =
        [&new_nodes(all, number.map_or(Ok(nodes.len()), count)?, &size), JOIN, &drain_all(&nodes, true)].concat();
    Ok(Asked {
        zones: Vec::new(),
        ..asked(places, &nodes, &steps, replacing(&nodes, vec![assumed_of_new(&size), DRAINED.to_owned()]))
    })
}
