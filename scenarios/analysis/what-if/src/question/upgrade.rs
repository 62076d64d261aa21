//! The question `upgrade`: each pool goes by the row of its cloud, then by its NodePool, then by the options.
//!
//! The result is a list of pools as data, which the one loop of `upgrade.rhai.in` carries out.

use std::collections::BTreeMap;

use import::Saved;
use serde_json::{Value, json};
use simulation::clouds::upgrades::{IN_PLACE, KARPENTER, OnTimeout, Order, UPGRADES, Upgrade};
use simulation::number::counted;
use simulation::{clouds, duration};
use verdict::text::names;

use super::asked::Asked;
use super::machines::{asked, checked_time, replacing};
use super::words::Options;
use crate::error::QuestionError;
use crate::nodes::{Node, Nodes, share};
use crate::text::{array, in_rhai, literal};

const STEPS: &str = include_str!("upgrade.rhai.in");

/// The options of the question.
struct Overrides<'a> {
    cloud: Option<Upgrade>,
    surge: Option<&'a str>,
    unavailable: Option<&'a str>,
    drain_timeout: Option<&'a str>,
    on_timeout: Option<OnTimeout>,
}

/// Nodes that are upgraded in one way.
struct Pool<'a> {
    name: Option<&'a str>,
    row: Upgrade,
    nodes: Vec<&'a Node>,
    surge: usize,
    unavailable: usize,
    drain_timeout: Option<&'a str>,
    on_timeout: OnTimeout,
    /// What is assumed about its NodePool.
    remark: Option<&'static str>,
}

pub(super) fn upgrade(
    saved: &Saved,
    all: &Nodes,
    places: &[&str],
    options: &mut Options<'_>,
) -> Result<Asked, QuestionError> {
    let nodes = all.select(places)?;
    let overrides = Overrides::take(options)?;
    let mut pools = pools(&nodes, overrides.cloud);
    for pool in &mut pools {
        pool.surge = share(pool.row.surge, pool.nodes.len()).expect("a row has a number or a part");
        if pool.row == KARPENTER {
            pool.read_node_pool(saved);
        }
        pool.apply(&overrides)?;
    }

    let data: String = pools.iter().map(|pool| format!("    {},\n", in_rhai(&pool.data()))).collect();
    let cordoned: Vec<&String> = nodes.iter().filter(|node| node.is_cordoned).map(|node| &node.name).collect();
    let prefix = literal(&all.prefix("new"));
    let steps =
        format!("let pools = [\n{data}];\nlet cordoned = {};\nlet prefix = {prefix};\n{STEPS}", array(&cordoned));

    let surged: Vec<&Node> = pools.iter().filter(|pool| pool.surge > 0).flat_map(|pool| pool.nodes.clone()).collect();
    // New machines stand in the zones of the old ones, so no zone goes away.
    Ok(Asked { zones: Vec::new(), ..asked(places, &nodes, &steps, replacing(&surged, assumed(&pools))) })
}

impl<'a> Overrides<'a> {
    fn take(options: &mut Options<'a>) -> Result<Self, QuestionError> {
        let cloud = |name: &str| {
            let known = UPGRADES.map(|row| row.name).join(", ");
            let row = UPGRADES.into_iter().find(|row| row.name.eq_ignore_ascii_case(name));
            row.ok_or_else(|| QuestionError::value(format!("--cloud {name}"), format!("write one of {known}")))
        };
        let on_timeout = |word: &str| match word {
            "skip" => Ok(OnTimeout::Skip),
            "stop" => Ok(OnTimeout::Stop),
            "force" => Ok(OnTimeout::Force),
            _ => Err(QuestionError::value(format!("--on-timeout {word}"), "write skip, stop or force")),
        };

        let drain_timeout = options.take("--drain-timeout");
        Ok(Overrides {
            cloud: options.take("--cloud").map(cloud).transpose()?,
            surge: options.take("--max-surge"),
            unavailable: options.take("--max-unavailable"),
            drain_timeout: drain_timeout.map(|text| checked_time("--drain-timeout", text)).transpose()?,
            on_timeout: options.take("--on-timeout").map(on_timeout).transpose()?,
        })
    }
}

/// In the order of their first nodes.
fn pools<'a>(nodes: &[&'a Node], cloud: Option<Upgrade>) -> Vec<Pool<'a>> {
    let mut pools: Vec<Pool<'a>> = Vec::new();
    for &node in nodes {
        let row = cloud.unwrap_or_else(|| clouds::upgrade(&node.labels));
        let name = node.pool().filter(|_| row != IN_PLACE);
        match pools.iter_mut().find(|pool| pool.name == name && pool.row == row) {
            Some(pool) => pool.nodes.push(node),
            None => pools.push(Pool {
                name,
                row,
                nodes: vec![node],
                surge: 0,
                unavailable: 0,
                drain_timeout: row.drain_timeout,
                on_timeout: row.on_timeout,
                remark: None,
            }),
        }
    }
    pools
}

/// One line for all pools that are upgraded alike.
fn assumed(pools: &[Pool<'_>]) -> Vec<String> {
    let mut alike = BTreeMap::<(&str, String), Vec<&str>>::new();
    for pool in pools {
        alike.entry((pool.row.title, pool.method())).or_default().extend(pool.name);
    }

    let line = |((title, method), pools): ((&str, String), Vec<&str>)| {
        let pools = names(pools.iter().map(|pool| format!("pool/{pool}")));
        match (title, pools.as_str()) {
            ("", "") => method,
            ("", name) | (name, "") => format!("{name}: {method}"),
            _ => format!("{title} ({pools}): {method}"),
        }
    };
    alike.into_iter().map(line).collect()
}

impl<'a> Pool<'a> {
    /// Takes the budgets and the `terminationGracePeriod` of Karpenter's NodePool.
    fn read_node_pool(&mut self, saved: &'a Saved) {
        let is_own = |object: &&Value| {
            object["kind"] == "NodePool"
                && object["apiVersion"].as_str().is_some_and(|version| version.starts_with("karpenter.sh/"))
                && object["metadata"]["name"].as_str() == self.name
        };
        let Some(object) = saved.objects.iter().chain(&saved.manifests).chain(&saved.undefined).find(is_own) else {
            self.remark = Some("the NodePool was not saved (`kubectl get nodepools -o yaml`)");
            return;
        };

        let grace = object["spec"]["template"]["spec"]["terminationGracePeriod"].as_str();
        if let Some(grace) = grace.filter(|text| duration::parse(text).is_ok()) {
            self.drain_timeout = Some(grace);
            self.on_timeout = OnTimeout::Force;
        }

        let Some(budgets) = object["spec"]["disruption"]["budgets"].as_array() else { return };
        // The upgrade may fall outside of any schedule.
        let applies = |budget: &&Value| {
            let is_for_drift = budget["reasons"].as_array().is_none_or(|all| all.iter().any(|it| it == "Drifted"));
            is_for_drift && budget["schedule"].is_null()
        };
        let size = self.nodes.len();
        let limits = budgets.iter().filter(applies).filter_map(|budget| share(budget["nodes"].as_str()?, size));
        let limit = limits.min().unwrap_or(size);
        if limit == 0 {
            self.remark = Some("the NodePool's budget of 0 nodes is raised to 1, or none would be replaced");
        }
        self.surge = limit.clamp(1, size);
    }

    fn apply(&mut self, overrides: &Overrides<'a>) -> Result<(), QuestionError> {
        let size = self.nodes.len();
        let number = |option: &str, text: &str| {
            let expected = "write a number of nodes, or a part such as 25%";
            let count = share(text, size).ok_or_else(|| QuestionError::value(format!("{option} {text}"), expected));
            count.map(|count| count.min(size))
        };
        let mut surge = overrides.surge.map(|text| number("--max-surge", text)).transpose()?;
        let mut unavailable = overrides.unavailable.map(|text| number("--max-unavailable", text)).transpose()?;
        if self.row.replaces_unavailable && surge.is_none() {
            surge = unavailable.take().filter(|count| *count > 0);
        }

        self.surge = surge.unwrap_or(self.surge);
        self.unavailable = unavailable.unwrap_or(usize::from(self.surge == 0));
        if self.surge + self.unavailable == 0 {
            return Err(QuestionError::value("--max-unavailable 0", "it is at least 1, unless there is a --max-surge"));
        }

        self.drain_timeout = overrides.drain_timeout.or(self.drain_timeout);
        self.on_timeout = overrides.on_timeout.unwrap_or(self.on_timeout);
        Ok(())
    }

    fn waits_for_replacements(&self) -> bool {
        self.row.waits_for_spot || self.nodes.iter().all(|node| clouds::spot(&node.labels).is_none())
    }

    /// The pool as the script has it. No batch has nodes of two `groups`.
    fn data(&self) -> Value {
        let mut zones = BTreeMap::<Option<&str>, Vec<&str>>::new();
        for node in &self.nodes {
            zones.entry(node.zone()).or_default().push(&node.name);
        }
        let ahead: Vec<&str> = zones.values().flat_map(|nodes| nodes.iter().take(self.row.ahead)).copied().collect();
        let groups: Vec<Vec<&str>> = match self.row.order {
            Order::ByZone => zones.into_values().collect(),
            Order::Listed | Order::Random => vec![self.nodes.iter().map(|node| node.name.as_str()).collect()],
        };

        let mut drain = json!({"force": self.on_timeout == OnTimeout::Force});
        if let Some(timeout) = self.drain_timeout {
            drain["timeout"] = timeout.into();
        }
        if let Some(annotation) = self.row.protected_by {
            drain["protected_by"] = annotation.into();
        }

        // A replacement that was not waited for joins in the pause.
        let waits = self.waits_for_replacements();
        let pause = if waits { self.row.pause } else { "1m" };
        json!({
            "groups": groups, "random": self.row.order != Order::Listed, "ahead": ahead, "waits": waits,
            "surge": self.surge, "unavailable": self.unavailable,
            "drain": drain, "stops": self.on_timeout == OnTimeout::Stop, "pause": pause,
        })
    }

    /// The same in words.
    fn method(&self) -> String {
        let order = if self.row.order == Order::ByZone { ", zone by zone" } else { "" };
        let mut parts = vec![format!("{} at a time{order}", counted(self.surge + self.unavailable, "node"))];

        if self.surge > 0 {
            let when = if self.waits_for_replacements() { "before" } else { "after the start of" };
            parts.push(format!("a replacement joins 1m {when} the drain"));
        }
        if self.unavailable > 0 {
            parts.push("a rebooted node is back 3m after its drain".to_owned());
        }

        let drain = match self.drain_timeout {
            Some(timeout) => format!("takes more than {timeout}"),
            None => "makes no progress for 10m".to_owned(),
        };
        let result = match self.on_timeout {
            OnTimeout::Skip => "its node is skipped",
            OnTimeout::Stop => "the upgrade stops (`--on-timeout skip` goes on)",
            OnTimeout::Force => "the pods are deleted",
        };
        parts.push(format!("if a drain {drain}, {result}"));
        parts.extend(self.remark.map(str::to_owned));
        parts.join("; ")
    }
}
