//! A NodePool, read from its manifest.
//!
//! Models: karpenter v1.14.1 pkg/apis/v1/{nodepool,nodepool_validation,nodeclaim_validation}.go.

use std::collections::BTreeSet;
use std::fmt;

use jiff::Timestamp;
use jiff::tz::TimeZone;
use kernel::{Duration, Instant};
use objects::labels::{self, Labels, ZONE, ZONE_BETA};
use objects::pod_terms::Effect;
use objects::quantity::Quantity;
use objects::schedule::Schedule;
use objects::selector::{Operator, Requirement};
use objects::{Name, json};
use serde::{Deserialize, Serialize};
use serde_json::Value;

use super::types::{AWS_PREFIX, INSTANCE_TYPE};

/// Older names of labels, and those of EKS Auto Mode, each with the beginning that replaces it.
const ALIASES: [(&str, &str); 5] = [
    (ZONE_BETA, ZONE),
    ("beta.kubernetes.io/instance-type", INSTANCE_TYPE),
    ("beta.kubernetes.io/", "kubernetes.io/"),
    ("topology.ebs.csi.aws.com/zone", ZONE),
    ("eks.amazonaws.com/instance-", AWS_PREFIX),
];

#[derive(Clone, Debug)]
pub struct NodePool {
    pub name: Name,
    pub labels: Labels,
    /// Key, value, effect.
    pub taints: Vec<(Name, Name, Name)>,
    pub requirements: Vec<Requirement>,
    /// For a pool that is assumed from its nodes: the names of their types.
    pub only_types: Option<BTreeSet<Name>>,
    /// `terminationGracePeriod`: the time after which a drain deletes the remaining pods.
    pub grace: Option<Duration>,
    pub is_on_aws: bool,
    pub(super) weight: u64,
    /// CPU in millicores, the others in their units.
    pub(super) limits: Vec<(Name, i64)>,
    pub(super) consolidates_only_empty: bool,
    /// `None`: never.
    pub(super) consolidate_after: Option<Duration>,
    budgets: Vec<Budget>,
}

/// Why a node is given up, with the names that budgets use.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Serialize, Deserialize)]
pub enum Cause {
    Empty,
    Drifted,
    Underutilized,
}

#[derive(Clone, Debug)]
struct Budget {
    nodes: usize,
    is_percentage: bool,
    /// Empty: all.
    causes: Vec<Cause>,
    window: Option<(Schedule, Duration)>,
}

const DEFAULT_BUDGET: Budget = Budget { nodes: 10, is_percentage: true, causes: Vec::new(), window: None };

#[derive(Clone, PartialEq, Eq, Debug)]
pub enum PoolError {
    UnknownField { path: String },
    Invalid { path: String, expected: &'static str },
    NotSimulated { path: String },
}

impl fmt::Display for PoolError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            PoolError::UnknownField { path } => write!(f, "a NodePool has no field `{path}`"),
            PoolError::Invalid { path, expected } => write!(f, "`{path}` must be {expected}"),
            PoolError::NotSimulated { path } => write!(f, "this value of `{path}` is not simulated"),
        }
    }
}

impl std::error::Error for PoolError {}

impl NodePool {
    /// A pool with the defaults of every field.
    pub fn named(name: &str) -> Self {
        NodePool {
            name: name.into(),
            labels: Labels::new(),
            taints: Vec::new(),
            requirements: Vec::new(),
            only_types: None,
            grace: None,
            is_on_aws: true,
            weight: 0,
            limits: Vec::new(),
            consolidates_only_empty: false,
            consolidate_after: Some(Duration::ZERO),
            budgets: vec![DEFAULT_BUDGET],
        }
    }

    pub fn is_manifest(object: &Value) -> bool {
        object["kind"] == "NodePool" && object["apiVersion"].as_str().is_some_and(|it| it.starts_with("karpenter.sh/"))
    }

    /// Reads the versions v1 and v1beta1.
    pub fn read(manifest: &Value) -> Result<Self, PoolError> {
        let root = Field { path: String::new(), value: manifest };
        let mut pool = NodePool::named(root.get("metadata").get("name").to_label_value()?);
        let spec = root.get("spec").with_keys(&["template", "disruption", "limits", "weight", "replicas"])?;
        if let Some(replicas) = spec.find("replicas") {
            return Err(PoolError::NotSimulated { path: replicas.path });
        }
        if let Some(weight) = spec.find("weight") {
            let number = weight.value.as_u64().filter(|number| (1..=100).contains(number));
            pool.weight = number.ok_or_else(|| weight.refuse("a number from 1 to 100"))?;
        }
        for (resource, amount) in spec.get("limits").list_entries()? {
            let quantity = Quantity::parse(amount.value.to_string().trim_matches('"'));
            let quantity = quantity.map_err(|_| amount.refuse("a quantity such as 100 or 400Gi"))?;
            pool.limits.push((resource.into(), if resource == "cpu" { quantity.milli() } else { quantity.value() }));
        }

        pool.read_template(&spec.get("template").with_keys(&["metadata", "spec"])?)?;
        let keys = ["consolidationPolicy", "consolidateAfter", "budgets", "expireAfter"];
        pool.read_disruption(&spec.get("disruption").with_keys(&keys)?)?;
        Ok(pool)
    }

    fn read_template(&mut self, template: &Field<'_>) -> Result<(), PoolError> {
        let metadata = template.get("metadata").with_keys(&["labels", "annotations"])?;
        for (key, value) in metadata.get("labels").list_entries()? {
            if !labels::key_errors(key).is_empty() {
                return Err(value.refuse("named like a label"));
            }
            self.labels.insert(key.into(), value.to_label_value()?.into());
        }

        let spec = template.get("spec").with_keys(&[
            "requirements",
            "taints",
            "startupTaints",
            "nodeClassRef",
            "terminationGracePeriod",
            "expireAfter",
            "kubelet",
            "resources",
        ])?;
        self.requirements = spec.get("requirements").read_items(read_requirement)?;
        self.taints = spec.get("taints").read_items(read_taint)?;
        self.grace = spec.find("terminationGracePeriod").map(|it| it.to_duration()).transpose()?;
        let class = spec.value["nodeClassRef"]["kind"].as_str();
        self.is_on_aws = class.is_none_or(|kind| ["EC2NodeClass", "NodeClass"].contains(&kind));
        Ok(())
    }

    fn read_disruption(&mut self, disruption: &Field<'_>) -> Result<(), PoolError> {
        if let Some(policy) = disruption.find("consolidationPolicy") {
            self.consolidates_only_empty = match policy.value.as_str() {
                Some("WhenEmpty") => true,
                Some("WhenEmptyOrUnderutilized" | "WhenUnderutilized") => false,
                Some("Balanced") => return Err(PoolError::NotSimulated { path: policy.path }),
                _ => return Err(policy.refuse("WhenEmpty or WhenEmptyOrUnderutilized")),
            };
        }
        if let Some(after) = disruption.find("consolidateAfter") {
            self.consolidate_after = (after.value != "Never").then(|| after.to_duration()).transpose()?;
        }
        if let Some(budgets) = disruption.find("budgets") {
            self.budgets = budgets.read_items(read_budget)?;
        }
        Ok(())
    }

    /// How many of its `size` nodes may be given up at once; and the end of the schedule that limits them to so few, if
    /// one does. Without a time of the calendar, only budgets without a schedule count.
    pub fn count_allowed(&self, cause: Cause, size: usize, wall: Option<Instant>) -> (usize, Option<Instant>) {
        let count = |budget: &Budget| {
            let end = match &budget.window {
                Some((schedule, length)) => Some(find_end_of_window(schedule, *length, wall?)?),
                None => None,
            };
            Some((if budget.is_percentage { (budget.nodes * size).div_ceil(100) } else { budget.nodes }, end))
        };
        let own = self.budgets.iter().filter(|budget| budget.causes.is_empty() || budget.causes.contains(&cause));
        own.filter_map(count).min().unwrap_or((size, None))
    }
}

/// `None` if the schedule has not struck within the last `length`. Schedules are in UTC.
fn find_end_of_window(schedule: &Schedule, length: Duration, wall: Instant) -> Option<Instant> {
    let to_unix = |at: Instant| i128::from(json::EPOCH_NS) + i128::from(at.signed_nanos());
    let length = i128::from(length.as_nanos());
    let start = schedule.next(Timestamp::from_nanosecond(to_unix(wall) - length).ok()?, &TimeZone::UTC)?;
    let age = to_unix(wall) - start.as_nanosecond();
    (age >= 0).then(|| wall + Duration::from_nanos((length - age).max(1) as u64))
}

fn read_requirement(field: Field<'_>) -> Result<Requirement, PoolError> {
    let field = field.with_keys(&["key", "operator", "values", "minValues"])?;
    let key = field.get("key").to_text()?;
    let alias = ALIASES.iter().find_map(|(old, new)| Some(format!("{new}{}", key.strip_prefix(old)?)));
    let mut values = field.get("values").read_items(|value| Ok(value.to_label_value()?.to_owned()))?;

    let operator = field.get("operator");
    let (operator, shift) = match operator.to_text()? {
        "In" => (Operator::In, 0),
        "NotIn" => (Operator::NotIn, 0),
        "Exists" => (Operator::Exists, 0),
        "DoesNotExist" => (Operator::DoesNotExist, 0),
        "Gt" => (Operator::GreaterThan, 0),
        "Lt" => (Operator::LessThan, 0),
        "Lte" => (Operator::LessThan, 1),
        "Gte" if values == ["0"] => (Operator::Exists, 0),
        "Gte" => (Operator::GreaterThan, -1),
        _ => return Err(operator.refuse("In, NotIn, Exists, DoesNotExist, Gt, Lt, Gte or Lte")),
    };
    // Karpenter ignores the values of these two.
    values.retain(|_| !matches!(operator, Operator::Exists | Operator::DoesNotExist));
    for value in values.iter_mut().filter(|_| shift != 0) {
        *value = value.parse::<i64>().map_or(value.clone(), |bound| bound.saturating_add(shift).to_string());
    }
    Requirement::new(alias.as_deref().unwrap_or(key), operator, values.iter().map(String::as_str))
        .map_err(|_| field.refuse("the name of a label, with values that suit its operator"))
}

fn read_taint(field: Field<'_>) -> Result<(Name, Name, Name), PoolError> {
    let field = field.with_keys(&["key", "value", "effect", "timeAdded"])?;
    let key = field.get("key").to_text()?;
    let effect = field.get("effect").to_text()?;
    if !labels::key_errors(key).is_empty() || Effect::from_name(effect).is_none() {
        return Err(field.refuse("a taint with a key, and the effect NoSchedule, PreferNoSchedule or NoExecute"));
    }
    let value = field.find("value").map_or(Ok(""), |value| value.to_label_value())?;
    Ok((key.into(), value.into(), effect.into()))
}

fn read_budget(field: Field<'_>) -> Result<Budget, PoolError> {
    let field = field.with_keys(&["nodes", "reasons", "schedule", "duration"])?;
    let mut budget = DEFAULT_BUDGET;
    if let Some(nodes) = field.find("nodes") {
        let wrong = || nodes.refuse("a text such as \"2\" or \"20%\"");
        let text = nodes.value.as_str().ok_or_else(wrong)?;
        budget.is_percentage = text.ends_with('%');
        let number = text.strip_suffix('%').unwrap_or(text).parse::<usize>().ok();
        budget.nodes = number.filter(|number| !budget.is_percentage || *number <= 100).ok_or_else(wrong)?;
    }

    let read_cause =
        |it: Field<'_>| Cause::deserialize(it.value).map_err(|_| it.refuse("Empty, Drifted or Underutilized"));
    budget.causes = field.get("reasons").read_items(read_cause)?;
    budget.window = match (field.find("schedule"), field.find("duration")) {
        (None, None) => None,
        (Some(schedule), Some(length)) => {
            let parsed = Schedule::parse(schedule.to_text()?);
            Some((
                parsed.map_err(|_| schedule.refuse("a schedule such as \"0 9 * * mon-fri\""))?,
                length.to_duration()?,
            ))
        }
        _ => return Err(field.refuse("a budget with both `schedule` and `duration`, or neither")),
    };
    Ok(budget)
}

/// A part of a manifest, which knows its path for the errors.
struct Field<'a> {
    path: String,
    value: &'a Value,
}

impl<'a> Field<'a> {
    fn get(&self, key: &str) -> Field<'a> {
        let dot = if self.path.is_empty() { "" } else { "." };
        Field { path: format!("{}{dot}{key}", self.path), value: &self.value[key] }
    }

    fn find(&self, key: &str) -> Option<Field<'a>> {
        Some(self.get(key)).filter(|field| !field.value.is_null())
    }

    fn refuse(&self, expected: &'static str) -> PoolError {
        PoolError::Invalid { path: self.path.clone(), expected }
    }

    fn list_entries(&self) -> Result<Vec<(&'a str, Field<'a>)>, PoolError> {
        match self.value {
            Value::Null => Ok(Vec::new()),
            Value::Object(map) => Ok(map.keys().map(|key| (key.as_str(), self.get(key))).collect()),
            _ => Err(self.refuse("a map")),
        }
    }

    fn with_keys(self, known: &[&str]) -> Result<Self, PoolError> {
        match self.list_entries()?.into_iter().find(|(key, field)| !known.contains(key) && !field.value.is_null()) {
            Some((_, field)) => Err(PoolError::UnknownField { path: field.path }),
            None => Ok(self),
        }
    }

    fn read_items<T>(&self, read: impl Fn(Field<'a>) -> Result<T, PoolError>) -> Result<Vec<T>, PoolError> {
        let read = |(place, value)| read(Field { path: format!("{}[{place}]", self.path), value });
        match self.value {
            Value::Null => Ok(Vec::new()),
            Value::Array(items) => items.iter().enumerate().map(read).collect(),
            _ => Err(self.refuse("a list")),
        }
    }

    fn to_text(&self) -> Result<&'a str, PoolError> {
        self.value.as_str().ok_or_else(|| self.refuse("a text"))
    }

    fn to_label_value(&self) -> Result<&'a str, PoolError> {
        let text = self.value.as_str().filter(|text| labels::value_errors(text).is_empty());
        text.ok_or_else(|| self.refuse("a text that can be the value of a label"))
    }

    fn to_duration(&self) -> Result<Duration, PoolError> {
        /// Ten years. Sums of longer times could overflow. [ns]
        const LONGEST: u64 = 87_600 * 3_600_000_000_000;
        let nanos = self.value.as_str().and_then(|text| u64::try_from(go::time::parse_duration(text).ok()?).ok());
        nanos.map(|it| Duration::from_nanos(it.min(LONGEST))).ok_or_else(|| self.refuse("a duration such as 30s or 1h"))
    }
}
