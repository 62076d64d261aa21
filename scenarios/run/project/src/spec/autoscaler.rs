//! Parses `autoscaler`: the settings of the cluster autoscaler and its groups of nodes.

use std::collections::BTreeMap;
use std::sync::Arc;

use diagnostics::Diagnostic;
use serde_json::{Map, Value};
use wavetank_engine::apiserver::validation::names;
use wavetank_engine::autoscaler::{self, Expander, Group, Members, Settings};
use wavetank_engine::kernel::Duration;
use wavetank_engine::kubelet;
use wavetank_engine::objects::selector::Selector;
use wavetank_engine::objects::{Labels, Name};
use wavetank_engine::setup::{NodeSpec, Setup};

use super::{MAX_NODES, flag, known, like, number, periods, read_node, text, time};
use crate::spec::keys;
use crate::{clouds, hints};

/// Selects the nodes of a group without `pool`: all but the control plane.
const WORKERS: &str = "!node-role.kubernetes.io/control-plane,!node-role.kubernetes.io/master";
const NAME: &str = "workers";
/// Size limits of a group that has none.
const SIZES: (usize, usize) = (1, 100);
/// Time until the kubelet of a new machine starts.
const BOOT: Duration = Duration::from_secs(60);

const EXPANDERS: [&str; 5] = ["least-waste", "least-nodes", "most-pods", "priority", "random"];

/// Adds the autoscaler to a setup that has its nodes already.
pub(super) fn join(value: Option<&Value>, setup: &mut Setup) -> Result<(), Diagnostic> {
    let empty = Map::new();
    let map = match value {
        None | Some(Value::Bool(false)) => return Ok(()),
        Some(Value::Bool(true)) => &empty,
        Some(Value::Object(map)) => map,
        Some(other) => {
            return Err(format!("`autoscaler` must be true, false, or a map like #{{ max: 10 }}, not {other}").into());
        }
    };
    known("`autoscaler`", map, keys::AUTOSCALER)?;
    let groups = match map.get("groups") {
        None => vec![group(map, setup)?],
        Some(Value::Array(groups)) if !groups.is_empty() => {
            if let Some(key) = keys::GROUP.iter().find(|key| map.contains_key(key.name)) {
                return Err(format!("`{}` must be set in each of the `groups` instead", key.name).into());
            }
            groups.iter().map(|group| described(group, setup)).collect::<Result<_, _>>()?
        }
        Some(other) => {
            return Err(format!("`groups` must be a list like [#{{ name: \"spot\", max: 10 }}], not {other}").into());
        }
    };
    let first = map.get("groups").and_then(|groups| groups[0].as_object()).unwrap_or(map);
    let (groups, max_nodes_total) = match groups.as_slice() {
        [all] if !setup.objects.is_empty() && !first.contains_key("node") => {
            by_pool_and_zone(all, setup)?.unwrap_or((groups, 0))
        }
        _ => (groups, 0),
    };
    if let Some((_, group)) =
        groups.iter().enumerate().find(|(n, group)| groups[..*n].iter().any(|it| it.name == group.name))
    {
        return Err(format!("two groups have the same name `{}`", group.name).into());
    }
    setup.ordered_devices.extend(groups.iter().filter_map(|group| group.machine.devices.clone()));
    let mut settings = Settings::new(groups, setup);
    if let Some(expander) = map.get("expander") {
        settings.expanders = expanders(expander)?;
    }
    for (key, setting) in [
        ("max_node_provision_time", &mut settings.max_node_provision_time),
        ("scale_down_delay_after_add", &mut settings.scale_down_delay_after_add),
        ("scale_down_unneeded_time", &mut settings.scale_down_unneeded_time),
        ("scale_down_unready_time", &mut settings.scale_down_unready_time),
    ] {
        if let Some(value) = map.get(key) {
            *setting = Duration::from_nanos(time(key, value)?);
        }
    }
    if let Some(interval) = map.get("scan_interval") {
        settings.scan_interval = periods::period("scan_interval", interval, periods::DISTURBANCE)?;
    }
    if let Some(threshold) = map.get("scale_down_utilization_threshold") {
        let part = threshold.as_f64().filter(|part| (0.0..=1.0).contains(part));
        let wrong = || format!("`scale_down_utilization_threshold` must be a fraction like 0.5, not {threshold}");
        settings.scale_down_utilization_threshold = (part.ok_or_else(wrong)? * 1_000.0).round() as u32;
    }
    settings.max_nodes_total = number(map, "max_nodes_total")?.map_or(max_nodes_total, |maximum| maximum as usize);
    for (key, setting) in [
        ("scale_down_enabled", &mut settings.scale_down_enabled),
        ("skip_nodes_with_system_pods", &mut settings.skip_nodes_with_system_pods),
        ("skip_nodes_with_local_storage", &mut settings.skip_nodes_with_local_storage),
    ] {
        *setting = if map.contains_key(key) { flag(map, key)? } else { *setting };
    }
    match number(map, "max_total_unready_percentage")? {
        None => {}
        Some(percentage @ ..=100) => settings.max_total_unready_percentage = percentage as usize,
        Some(more) => return Err(format!("`max_total_unready_percentage` must be at most 100, not {more}").into()),
    }
    setup.custom.push(autoscaler::process(settings));
    Ok(())
}

fn described(value: &Value, setup: &Setup) -> Result<Group, Diagnostic> {
    let Value::Object(map) = value else {
        return Err(
            format!("a group in `groups` must be a map like #{{ name: \"spot\", max: 10 }}, not {value}").into()
        );
    };
    known("a group in `groups`", map, keys::GROUP)?;
    group(map, setup)
}

fn group(map: &Map<String, Value>, setup: &Setup) -> Result<Group, Diagnostic> {
    let pool = text(map, "pool")?;
    let name = text(map, "name")?.or(pool.filter(|pool| names::dns_label(pool).is_empty())).unwrap_or(NAME);
    if !names::dns_label(name).is_empty() {
        return Err(
            format!("`name` of a group must consist of lower-case letters, digits and `-`, not \"{name}\"").into()
        );
    }
    let members = match pool {
        None => Members::Labelled(WORKERS.parse().map_err(|_| Diagnostic::new("no selector"))?),
        Some(pool) if pool.contains(['=', ' ', ',', '!', '/']) => {
            let selector = pool.parse::<Selector>();
            Members::Labelled(
                selector.map_err(|error| format!("`pool` \"{pool}\" is not a label selector: {}", error.0))?,
            )
        }
        Some(beginning) => Members::Named(beginning.into()),
    };
    let size = |key: &str, usual: usize| -> Result<usize, Diagnostic> {
        match number(map, key)? {
            Some(size) if size > MAX_NODES => Err(format!("`{key}` must be at most {MAX_NODES}, not {size}").into()),
            size => Ok(size.map_or(usual, |size| size as usize)),
        }
    };
    let max = size("max", SIZES.1)?;
    let min = size("min", SIZES.0.min(max))?;
    if min > max {
        return Err(format!("`min` of the group `{name}` is {min}, which is more than its `max` of {max}").into());
    }
    let priority = map.get("priority").map_or(Some(0), |value| i32::try_from(value.as_i64()?).ok());
    let boot = map.get("boot").map(|boot| time("boot", boot)).transpose()?;
    let machine = machine(name, &members, map.get("node"), setup)?;
    Ok(Group {
        name: name.into(),
        members,
        min,
        max,
        priority: priority.ok_or_else(|| Diagnostic::new("`priority` must be a whole number"))?,
        boot: boot.map_or(BOOT, Duration::from_nanos),
        node: Arc::new(kubelet::node_of(&machine, setup)),
        machine,
    })
}

/// Divides a group of saved nodes by the pools of their cloud and by zones, as the nodes of a group must be alike. Also
/// returns the maximum size of the cluster, as the limits are for all parts together. `None` if there are not several.
fn by_pool_and_zone(all: &Group, setup: &Setup) -> Result<Option<(Vec<Group>, usize)>, Diagnostic> {
    let Members::Labelled(selector) = &all.members else { return Ok(None) };
    let workers: Vec<_> = setup.nodes.iter().map(kubelet::own_labels).filter(|it| selector.matches(it)).collect();
    let has_pools = workers.iter().all(|labels| clouds::pool(labels).is_some());
    let has_zones = workers.iter().all(|labels| clouds::zone(labels).is_some());
    let mut sizes: BTreeMap<Vec<(&str, &Name)>, usize> = BTreeMap::new();
    for labels in &workers {
        let part = [clouds::pool(labels).filter(|_| has_pools), clouds::zone(labels).filter(|_| has_zones)];
        *sizes.entry(part.into_iter().flatten().collect()).or_default() += 1;
    }
    if sizes.len() < 2 {
        return Ok(None);
    }
    let mut groups: Vec<Group> = Vec::new();
    for (part, size) in sizes {
        let pool = if has_pools { part[0].1 } else { &all.name };
        let is_usable = names::dns_label(pool).is_empty() && groups.iter().all(|group| group.name != *pool);
        let name = if is_usable { pool.clone() } else { format!("{}-{}", all.name, groups.len() + 1).into() };
        let labels: Labels = part.into_iter().map(|(key, value)| (key.into(), value.clone())).collect();
        let members = Members::Labelled(selector.and(&Selector::from_labels(&labels)));
        let machine = machine(&name, &members, None, setup)?;
        let max = size + all.max.saturating_sub(workers.len());
        let min = (all.min * size).div_ceil(workers.len());
        groups.push(Group {
            name,
            members,
            min,
            max,
            node: Arc::new(kubelet::node_of(&machine, setup)),
            machine,
            ..*all
        });
    }
    Ok(Some((groups, all.max + setup.nodes.len() - workers.len())))
}

/// A new machine of a group: as described, otherwise like the first that the group has.
fn machine(group: &str, members: &Members, described: Option<&Value>, setup: &Setup) -> Result<NodeSpec, Diagnostic> {
    let is_member = |spec: &&NodeSpec| match members {
        Members::Labelled(selector) => selector.matches(&kubelet::own_labels(spec)),
        Members::Named(beginning) => spec.name.starts_with(&**beginning),
    };
    let example = setup.nodes.iter().find(is_member);
    let name = Name::from(format!("{group}-new"));
    let plain = match (example, described) {
        (Some(example), _) => like::another(example, name, setup),
        (None, Some(_)) => NodeSpec { name, ..NodeSpec::plain(0) },
        (None, None) => {
            return Err(Diagnostic::new(format!(
                "no node belongs to the group `{group}`; describe its machines: node: #{{ cpu: \"8\" }}"
            )));
        }
    };
    described.map_or(Ok(plain.clone()), |value| read_node(plain.clone(), value))
}

fn expanders(value: &Value) -> Result<Vec<Expander>, Diagnostic> {
    let one = std::slice::from_ref(value);
    let names = if let Value::Array(names) = value { names } else { one };
    let expander = |value: &Value| {
        let name = value.as_str().unwrap_or_default();
        Expander::named(name).ok_or_else(|| {
            let hint = hints::did_you_mean(name, EXPANDERS).unwrap_or_default();
            Diagnostic::new(format!(
                "`expander` must be one of {}, or a list of them, not {value}",
                EXPANDERS.join(", ")
            ))
            .with_plain_hint(hint)
        })
    };
    names.iter().map(expander).collect()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::spec::Context;

    fn error(autoscaler: Value) -> String {
        crate::spec::setup(&json!({ "autoscaler": autoscaler }), &Context::plain()).unwrap_err().to_string()
    }

    #[test]
    fn an_error_is_named() {
        for (value, part) in [
            (json!("yes"), "`autoscaler` must be true"),
            (json!({"maxx": 3}), "`maxx`"),
            (json!({"min": 5, "max": 3}), "more than its `max`"),
            (json!({"groups": []}), "`groups` must be a list"),
            (json!({"groups": [{"name": "gpu", "pool": "gpu"}]}), "no node belongs to the group `gpu`"),
            (json!({"groups": [{"name": "a"}, {"name": "a"}]}), "same name `a`"),
            (json!({"groups": [{"name": "a"}], "max": 3}), "`max` must be set in each"),
            (json!({"expander": "least-wast"}), "least-waste"),
            (json!({"scale_down_utilization_threshold": 50}), "0.5"),
            (json!({"scan_interval": "0s"}), "`scan_interval`"),
            (json!({"groups": [{"name": "A b"}]}), "lower-case"),
        ] {
            let error = error(value);
            assert!(error.contains(part), "{part}: {error}");
        }
    }
}
