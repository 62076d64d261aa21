//! Instance types, with their sizes and prices.
//!
//! Models: karpenter-provider-aws of August 2026 pkg/providers/instancetype/types.go (the reserve of the system),
//! pkg/providers/pricing/zz_generated.pricing_aws.go (on demand, in us-east-1), and its reference of instance types.

use objects::labels::Labels;
use objects::pod_terms::Resources;
use objects::{Name, Node};
use protocol::setup::NodeSpec;

use super::CAPACITY_TYPE;

pub(super) const INSTANCE_TYPE: &str = "node.kubernetes.io/instance-type";
pub(super) const AWS_PREFIX: &str = "karpenter.k8s.aws/instance-";
pub(super) const SPOT: &str = "spot";
/// The beginnings of the labels that say something about the type of a node.
const TYPE_LABELS: [&str; 7] = [
    INSTANCE_TYPE,
    AWS_PREFIX,
    "beta.kubernetes.io/",
    "kubernetes.io/arch",
    "kubernetes.io/os",
    "eks.amazonaws.com/instance-",
    "karpenter.azure.com/sku-",
];
/// Real spot prices change by the hour, so this is an assumption. [% of the price on demand]
const SPOT_PERCENTAGE: u64 = 40;
/// For a type without a price: the line through those of c6i, m6i and r6i, for a CPU and a GiB. [1/1,000,000 $ an hour]
const USUAL_PRICES: (u64, u64) = (37_000, 2_900);

/// Name, CPUs, maximum number of pods.
const SIZES: [(&str, u64, u32); 7] = [
    ("large", 2, 29),
    ("xlarge", 4, 58),
    ("2xlarge", 8, 58),
    ("4xlarge", 16, 234),
    ("8xlarge", 32, 234),
    ("12xlarge", 48, 234),
    ("16xlarge", 64, 737),
];
/// The only exception from `SIZES` among the `FAMILIES`.
const PODS_OF_BURSTABLE_LARGE: u32 = 35;
/// Name, maker of the CPU, GiB for each CPU, CPUs of the largest size in this table and at AWS, price of `large`.
/// [1/1,000,000 $ an hour]
pub(super) const FAMILIES: [(&str, &str, u64, u64, u64, u64); 24] = [
    ("c5", "intel", 2, 16, 96, 85_000),
    ("c5a", "amd", 2, 64, 96, 77_000),
    ("c6i", "intel", 2, 64, 128, 85_000),
    ("c6a", "amd", 2, 64, 192, 76_500),
    ("c6g", "aws", 2, 64, 64, 68_000),
    ("c7i", "intel", 2, 64, 192, 89_250),
    ("c7g", "aws", 2, 64, 64, 72_500),
    ("m5", "intel", 4, 64, 96, 96_000),
    ("m5a", "amd", 4, 64, 96, 86_000),
    ("m6i", "intel", 4, 64, 128, 96_000),
    ("m6a", "amd", 4, 64, 192, 86_400),
    ("m6g", "aws", 4, 64, 64, 77_000),
    ("m7i", "intel", 4, 64, 192, 100_800),
    ("m7g", "aws", 4, 64, 64, 81_600),
    ("r5", "intel", 8, 64, 96, 126_000),
    ("r5a", "amd", 8, 64, 96, 113_000),
    ("r6i", "intel", 8, 64, 128, 126_000),
    ("r6a", "amd", 8, 64, 192, 113_400),
    ("r6g", "aws", 8, 64, 64, 100_800),
    ("r7i", "intel", 8, 64, 192, 132_300),
    ("r7g", "aws", 8, 64, 64, 107_100),
    ("t3", "intel", 4, 8, 8, 83_200),
    ("t3a", "amd", 4, 8, 8, 75_200),
    ("t4g", "aws", 4, 8, 8, 67_200),
];
const OTHERS: [Row<'static>; 7] = [
    Row { name: "t3.medium", maker: "intel", cpus: 2, gib: 4, pods: 17, price: 41_600, gpu: None },
    Row { name: "t3a.medium", maker: "amd", cpus: 2, gib: 4, pods: 17, price: 37_600, gpu: None },
    Row { name: "t4g.medium", maker: "aws", cpus: 2, gib: 4, pods: 17, price: 33_600, gpu: None },
    Row { name: "g4dn.xlarge", maker: "intel", cpus: 4, gib: 16, pods: 29, price: 526_000, gpu: Some("t4") },
    Row { name: "g4dn.2xlarge", maker: "intel", cpus: 8, gib: 32, pods: 29, price: 752_000, gpu: Some("t4") },
    Row { name: "g5.xlarge", maker: "amd", cpus: 4, gib: 16, pods: 58, price: 1_006_000, gpu: Some("a10g") },
    Row { name: "g5.2xlarge", maker: "amd", cpus: 8, gib: 32, pods: 58, price: 1_212_000, gpu: Some("a10g") },
];

struct Row<'a> {
    name: &'a str,
    maker: &'a str,
    cpus: u64,
    gib: u64,
    pods: u32,
    price: u64,
    gpu: Option<&'a str>,
}

#[derive(Clone, Debug)]
pub struct InstanceType {
    pub name: Name,
    /// On demand. [1/1,000,000 $ an hour]
    pub price: u64,
    /// With only the labels of the type.
    pub machine: NodeSpec,
    pub(super) capacity: Resources,
    pub(super) allocatable: Resources,
    /// Whether only the table has it, so that it is not known to exist outside of AWS.
    pub(super) is_bundled: bool,
}

impl InstanceType {
    /// Without a `price`, that follows from the size.
    pub fn new(name: &str, machine: NodeSpec, price: Option<u64>) -> Self {
        let usual =
            [("cpu", &machine.cpu), ("memory", &machine.memory), ("ephemeral-storage", &machine.ephemeral_storage)];
        let extended = machine.extended.iter().map(|(name, amount)| (&**name, amount));
        let all = Vec::from_iter(usual.into_iter().chain(extended).map(|(name, amount)| (name, &**amount)));
        let usable = all.iter().map(|(name, amount)| {
            (*name, machine.allocatable.iter().find(|(own, _)| **own == **name).map_or(*amount, |(_, own)| own))
        });

        let capacity = Resources::of(all.iter().copied());
        let allocatable = Resources::of(usable);
        let price = price.unwrap_or_else(|| estimate_price(&capacity));
        InstanceType { name: name.into(), price, capacity, allocatable, machine, is_bundled: false }
    }

    pub fn list_bundled() -> Vec<Self> {
        let mut all = Vec::from_iter(OTHERS.iter().map(Row::to_type));
        for (family, maker, gib, largest, _, price) in FAMILIES {
            for (size, cpus, pods) in SIZES.into_iter().filter(|(_, cpus, _)| *cpus <= largest) {
                let name = &format!("{family}.{size}");
                let gib = gib * cpus;
                let price = price * cpus / 2;
                let pods = if family.starts_with('t') && size == "large" { PODS_OF_BURSTABLE_LARGE } else { pods };
                all.push(Row { name, maker, cpus, gib, pods, price, gpu: None }.to_type());
            }
        }
        all
    }

    pub fn is_own_label(key: &str) -> bool {
        TYPE_LABELS.iter().any(|beginning| key.starts_with(beginning))
    }

    /// The assumed price of a spot machine.
    pub fn estimate_spot_price(&self) -> u64 {
        reduce_to_spot(self.price)
    }

    /// The price of a machine with these labels.
    pub(super) fn find_price(&self, labels: &Labels) -> u64 {
        discount(self.price, labels)
    }
}

pub(super) fn find_architecture(maker: &str) -> &'static str {
    if maker == "aws" { "arm64" } else { "amd64" }
}

pub(super) fn is_spot(labels: &Labels) -> bool {
    labels.get(CAPACITY_TYPE).is_some_and(|value| **value == *SPOT)
}

fn discount(price: u64, labels: &Labels) -> u64 {
    if is_spot(labels) { reduce_to_spot(price) } else { price }
}

fn reduce_to_spot(price: u64) -> u64 {
    price / 100 * SPOT_PERCENTAGE
}

fn estimate_price(capacity: &Resources) -> u64 {
    let millicores = capacity.cpu.unsigned_abs();
    let mib = capacity.memory.unsigned_abs() >> 20;
    millicores.saturating_mul(USUAL_PRICES.0) / 1_000 + mib.saturating_mul(USUAL_PRICES.1) / 1_024
}

pub(super) fn read_capacity(node: &Node) -> Resources {
    Resources::of(node.status.capacity.iter().map(|(name, amount)| (&**name, &**amount)))
}

pub(super) fn find_price_of_node(node: &Node, types: &[InstanceType]) -> u64 {
    let labels = &node.meta.labels;
    let known = types.iter().find(|kind| labels.get(INSTANCE_TYPE) == Some(&kind.name));
    discount(known.map_or_else(|| estimate_price(&read_capacity(node)), |kind| kind.price), labels)
}

impl Row<'_> {
    fn to_type(&self) -> InstanceType {
        // The hypervisor takes 7.5 %. The kubelet reserves memory for each pod, and 100 MiB for evictions.
        let mib = self.gib * 1_024 * 925 / 1_000;
        let usable_mib = mib - 11 * u64::from(self.pods) - 255 - 100;
        // 6 % of the first CPU, 1 % of the second, 0.5 % of the next two, and 0.25 % of the others.
        let usable_cpu = self.cpus * 1_000 - 70 - 5 * (self.cpus.min(4) - 2) - 10 * self.cpus.saturating_sub(4) / 4;

        let usable = [("cpu", format!("{usable_cpu}m")), ("memory", format!("{usable_mib}Mi"))];
        let extended = Vec::from_iter(self.gpu.map(|_| ("nvidia.com/gpu".into(), "1".into())));
        let mut machine = NodeSpec {
            cpu: self.cpus.to_string().into(),
            memory: format!("{mib}Mi").into(),
            pods: self.pods,
            labels: self.list_labels(),
            allocatable: usable.into_iter().map(|(name, amount)| (name.into(), amount.into())).collect(),
            extended,
            ..NodeSpec::plain(0)
        };
        let rest = [("ephemeral-storage", machine.ephemeral_storage.clone()), ("pods", self.pods.to_string().into())];
        machine.allocatable.extend(rest.map(|(name, amount)| (name.into(), amount)));
        machine.allocatable.extend(machine.extended.clone());
        machine.allocatable.sort_unstable();
        InstanceType { is_bundled: true, ..InstanceType::new(self.name, machine, Some(self.price)) }
    }

    fn list_labels(&self) -> Vec<(Name, Name)> {
        let (family, size) = self.name.split_once('.').expect("a name has a family and a size");
        let cpus = self.cpus.to_string();
        let mib = (self.gib * 1_024).to_string();
        let mut own = vec![("family", family), ("size", size), ("category", &family[..1])];
        own.extend([("generation", &family[1..2]), ("cpu", &cpus), ("memory", &mib), ("cpu-manufacturer", self.maker)]);
        own.push(("hypervisor", "nitro"));
        if let Some(gpu) = self.gpu {
            own.extend([("gpu-name", gpu), ("gpu-manufacturer", "nvidia"), ("gpu-count", "1")]);
        }

        let arch = find_architecture(self.maker);
        let mut all = Vec::from_iter(own.into_iter().map(|(key, value)| (format!("{AWS_PREFIX}{key}"), value)));
        for domain in ["kubernetes.io", "beta.kubernetes.io"] {
            all.extend([(format!("{domain}/arch"), arch), (format!("{domain}/os"), "linux")]);
        }
        all.push((INSTANCE_TYPE.to_owned(), self.name));
        all.into_iter().map(|(key, value)| (key.into(), value.into())).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_limit_on_pods_depends_on_the_family() {
        let all = InstanceType::list_bundled();
        for (name, pods) in
            [("t3.large", 35), ("t3a.large", 35), ("t4g.large", 35), ("t3.xlarge", 58), ("m5.large", 29)]
        {
            assert_eq!(all.iter().find(|kind| *kind.name == *name).unwrap().machine.pods, pods, "{name}");
        }
    }

    #[test]
    fn pods_can_use_what_the_reference_of_the_provider_says() {
        let all = InstanceType::list_bundled();
        for (name, cpu, mib) in
            [("m6i.large", 1_930, 6_903), ("m6i.4xlarge", 15_890, 57_691), ("t3.medium", 1_930, 3_246)]
        {
            let kind = all.iter().find(|kind| *kind.name == *name).unwrap();
            assert_eq!((kind.allocatable.cpu, kind.allocatable.memory >> 20), (cpu, mib), "{name}");
        }
    }
}
