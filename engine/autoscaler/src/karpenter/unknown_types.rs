//! Whether the cloud may have an instance type for a pod that fits none of the known ones.
//!
//! The answer is no only if the requirements of the pool and the pod rule such a type out.
//!
//! Models: karpenter-provider-aws of August 2026, its reference of instance types.

use objects::Name;
use objects::labels::Labels;
use objects::pod_terms::{PodTerms, Resources};
use objects::selector::{Operator, Requirement, Selector, parse_integer};

use super::pool::NodePool;
use super::types::{AWS_PREFIX, FAMILIES, INSTANCE_TYPE, InstanceType, find_architecture};

const ARCHITECTURE: &str = "kubernetes.io/arch";
/// No type has more.
const MAX_CPUS: i64 = 896;
const MAX_MIB: i64 = 32 << 20;
/// The beginnings of the resources of accelerators. Karpenter starts no node for a resource that it does not know.
const ACCELERATORS: [&str; 3] = ["nvidia.com/gpu", "amd.com/gpu", "aws.amazon.com/neuron"];
/// The beginning of the resources of network interfaces, which the table lacks for all types.
const INTERFACES: &str = "vpc.amazonaws.com/";
const WITHOUT_ACCELERATORS: [&str; 4] = ["c", "m", "r", "t"];

/// What a pool and a pod together ask of a type.
struct Wanted<'a> {
    rules: Vec<&'a Requirement>,
    requests: &'a Resources,
}

/// The labels of such a type, for each node selector term of the pod that allows one.
pub(super) fn imagine_types(pool: &NodePool, pod: &PodTerms, known: &[InstanceType]) -> Vec<Labels> {
    let mut all = Vec::new();
    for selector in pod.required_nodes.as_ref().map_or_else(|| vec![Selector::everything()], |it| it.list_selectors()) {
        let rules = pool.requirements.iter().chain(selector.requirements());
        let rules = rules.filter(|rule| InstanceType::is_own_label(rule.key())).collect();
        let wanted = Wanted { rules, requests: &pod.requests.effective };
        if wanted.may_exist(known) {
            all.extend(wanted.choose_labels());
        }
    }
    all
}

impl Wanted<'_> {
    fn may_exist(&self, known: &[InstanceType]) -> bool {
        let is_offered = |name: &str| is_accelerator(name) || name.starts_with(INTERFACES);
        let has_accelerators = |category: &str| !WITHOUT_ACCELERATORS.contains(&category);
        self.list_devices().all(is_offered)
            && self.fits(MAX_CPUS, None)
            && self.requests.scalar(ACCELERATORS[0]) <= self.find_maximum("gpu-count")
            && (!self.list_devices().any(is_accelerator) || self.allows_any(&to_key("category"), has_accelerators))
            && self.allows_any(ARCHITECTURE, |name| ["amd64", "arm64"].contains(&name))
            && self.allows_any("kubernetes.io/os", |name| ["linux", "windows"].contains(&name))
            && self.allows_any(&to_key("family"), |family| self.may_be_of_family(family))
            && self.allows_any(INSTANCE_TYPE, |name| self.may_be_type(name, known))
    }

    fn may_be_type(&self, name: &str, known: &[InstanceType]) -> bool {
        if let Some(kind) = known.iter().find(|kind| *kind.name == *name) {
            return self.needs_unknown_feature(kind);
        }
        name.split_once('.').is_none_or(|(family, size)| {
            self.allows(&to_key("family"), family) && self.may_be_of_family(family) && self.fits(count_cpus(size), None)
        })
    }

    /// Whether a known type fails only for what the table does not say about it. The node class decides on the disk.
    fn needs_unknown_feature(&self, kind: &InstanceType) -> bool {
        let labels = Labels::from_iter(kind.machine.labels.iter().cloned());
        let unmet = Vec::from_iter(self.rules.iter().filter(|rule| !rule.matches(&labels)));
        let is_large_enough =
            self.requests.cpu <= kind.allocatable.cpu && self.requests.memory <= kind.allocatable.memory;
        let needs_more = !unmet.is_empty()
            || self.requests.ephemeral > kind.allocatable.ephemeral
            || self.list_devices().any(|name| name.starts_with(INTERFACES));
        is_large_enough && needs_more && unmet.iter().all(|rule| !labels.contains_key(rule.key()))
    }

    fn may_be_of_family(&self, family: &str) -> bool {
        let Some((_, maker, gib, _, cpus, _)) = FAMILIES.into_iter().find(|row| row.0 == family) else { return true };
        self.fits(cpus as i64, Some(gib as i64))
            && self.allows(ARCHITECTURE, find_architecture(maker))
            && self.allows(&to_key("category"), &family[..1])
            && !self.list_devices().any(is_accelerator)
    }

    /// The system reserves a part of each machine, so a pod must be smaller.
    fn fits(&self, max_cpus: i64, gib_per_cpu: Option<i64>) -> bool {
        self.allows_any(&to_key("size"), |size| self.fits_cpus(max_cpus.min(count_cpus(size)), gib_per_cpu))
            && self.fits_cpus(max_cpus, gib_per_cpu)
    }

    fn fits_cpus(&self, max_cpus: i64, gib_per_cpu: Option<i64>) -> bool {
        let cpus = max_cpus.min(self.find_maximum("cpu"));
        let mib = gib_per_cpu.map_or(MAX_MIB, |gib| gib * cpus * 1_024).min(self.find_maximum("memory"));
        self.requests.cpu / 1_000 < cpus && (self.requests.memory >> 20) < mib
    }

    fn find_maximum(&self, label: &str) -> i64 {
        let mut maximum = i64::MAX;
        for rule in self.list_rules(&to_key(label)) {
            let largest = rule.values().iter().filter_map(|value| parse_integer(value)).fold(0, i64::max);
            if is_list(rule) {
                maximum = maximum.min(largest);
            } else if rule.operator() == Operator::LessThan {
                maximum = maximum.min(largest - 1);
            }
        }
        maximum
    }

    /// `None` if the rules on a label contradict each other.
    fn choose_labels(&self) -> Option<Labels> {
        let mut labels = Labels::new();
        for rule in self.rules.iter().filter(|rule| !rule.matches(&Labels::new())) {
            let named = Vec::from_iter(self.list_rules(rule.key()).flat_map(Requirement::values));
            let numbers = named.iter().filter_map(|value| parse_integer(value)?.checked_add(1)).chain([0]);
            let mut values = named.iter().copied().cloned().chain(numbers.map(|it| Name::from(it.to_string())));
            labels.insert(rule.key().clone(), values.find(|value| self.allows(rule.key(), value))?);
        }
        Some(labels)
    }

    /// True also if no rule lists the values of the label.
    fn allows_any(&self, key: &str, is_suitable: impl Fn(&str) -> bool) -> bool {
        let list = self.list_rules(key).find(|rule| is_list(rule));
        list.is_none_or(|rule| rule.values().iter().any(|value| self.allows(key, value) && is_suitable(value)))
    }

    fn allows(&self, key: &str, value: &str) -> bool {
        let labels = Labels::from([(key.into(), value.into())]);
        self.list_rules(key).all(|rule| rule.matches(&labels))
    }

    fn list_rules(&self, key: &str) -> impl Iterator<Item = &Requirement> {
        self.rules.iter().copied().filter(move |rule| **rule.key() == *key)
    }

    fn list_devices(&self) -> impl Iterator<Item = &str> {
        self.requests.scalars.iter().filter(|(_, amount)| *amount > 0).map(|(name, _)| &**name)
    }
}

fn to_key(label: &str) -> String {
    format!("{AWS_PREFIX}{label}")
}

fn is_list(rule: &Requirement) -> bool {
    matches!(rule.operator(), Operator::In | Operator::Equals | Operator::DoubleEquals)
}

fn is_accelerator(resource: &str) -> bool {
    ACCELERATORS.iter().any(|beginning| resource.starts_with(beginning))
}

/// The most CPUs that a type of this size usually has.
fn count_cpus(size: &str) -> i64 {
    match size {
        "nano" | "micro" | "small" | "medium" | "large" => 2,
        "xlarge" => 4,
        _ => size.strip_suffix("xlarge").and_then(|it| it.parse::<u8>().ok()).map_or(MAX_CPUS, |it| 4 * i64::from(it)),
    }
}
