//! KubeletConfiguration, as far as it is modelled: shared by all nodes of a cluster.
//!
//! Models: kubernetes v1.36.2 pkg/kubelet/apis/config/v1beta1/{defaults,defaults_linux}.go,
//! pkg/kubelet/eviction/{defaults_linux,helpers}.go (ParseThresholdConfig).
//! Left out, in the limits as "Inodes": their thresholds, and those of a separate container filesystem.

use container_data::images::Images;
use kernel::Duration;
use objects::quantity::{Format, Quantity};

use super::reserves::Reserves;
use super::timing::ProgramTimings;

#[derive(Clone, PartialEq, Debug)]
pub struct KubeletConfiguration {
    /// Maximum number of concurrent pulls if they are not serialized; `None`: no limit. – maxParallelImagePulls, none.
    pub max_parallel_image_pulls: Option<u32>,
    /// How many sandboxes and containers the runtime creates or starts at once. – not a Kubernetes setting
    pub max_parallel_starts: Option<u32>,
    /// Share of an image in layers common to all images of its repository, which a node pulls once. [per mille] – not a
    /// Kubernetes setting; 0: every image is one layer.
    pub shared_layers: u64,
    /// Pulls per second, and burst. – registryPullQPS 5, registryBurst 10; a rate of 0 means no limit.
    pub registry_pull: (u32, u32),
    /// Requests per second to the API server, and burst. – kubeAPIQPS 50, kubeAPIBurst 100.
    pub api_requests: (u32, u32),
    /// Usage of the image filesystem at which image garbage collection starts, and at which it ends. [%] –
    /// imageGCHighThresholdPercent 85, imageGCLowThresholdPercent 80.
    pub image_gc: (u64, u64),
    /// Minimum age of an unused image before it is deleted. – imageMinimumGCAge, 2 min.
    pub image_minimum_age: Duration,
    /// Whether containers of well-known images behave like the program in the image: `nginx` runs until it is stopped,
    /// `busybox` ends immediately. Otherwise a container without a command behaves as its pod's restart policy
    /// suggests.
    pub image_programs: bool,
    /// Whether programs and their probes are assumed to work, and are not simulated, unless the user describes them.
    pub programs_work: bool,
    pub timings: ProgramTimings,
    /// Whether scripts that cannot fail, such as `sleep 5; exit 1`, are run as well, and not predicted.
    pub every_script: bool,
    /// Further sysctls that pods may set: names, or beginnings with `*`. – allowedUnsafeSysctls
    pub allowed_unsafe_sysctls: Vec<String>,
    /// What images contain and run.
    pub images: Images,
    /// Eviction thresholds. – evictionHard, evictionSoft, evictionSoftGracePeriod, evictionMinimumReclaim.
    pub thresholds: Vec<Threshold>,
    pub reserves: Reserves,
    /// Maximum grace period of a pod evicted by a soft threshold. [s] – evictionMaxPodGracePeriod, 0.
    pub eviction_max_pod_grace: u64,
    /// Time for which a pressure condition stays true after it was last observed. – evictionPressureTransitionPeriod, 5
    /// min.
    pub pressure_transition: Duration,
    /// Total time by which a node's shutdown is delayed for its pods. – shutdownGracePeriod, 0: not at all.
    pub shutdown_grace: Duration,
    /// Part of it reserved for critical pods. – shutdownGracePeriodCriticalPods, 0.
    pub shutdown_grace_critical: Duration,
    /// Longest back-off of a container that exits again and again. – crashLoopBackOff.maxContainerRestartPeriod, 5 min.
    pub max_container_restart_period: Duration,
}

/// An eviction threshold.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct Threshold {
    pub signal: Signal,
    /// Minimum available amount.
    pub value: Amount,
    /// Grace period of a soft threshold; zero: a hard threshold.
    pub grace: Duration,
    /// Amount above `value` that must be reclaimed.
    pub reclaim: Amount,
}

/// An eviction signal.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Signal {
    /// `memory.available`
    Memory,
    /// `nodefs.available`
    NodeFs,
    /// `imagefs.available`
    ImageFs,
    /// `pid.available`
    Pid,
}

/// An amount, absolute or relative to the capacity.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Amount {
    /// Bytes, or number of processes.
    Of(i64),
    /// Share of the capacity. [per mille]
    Share(i64),
}

/// A pressure condition of a node.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub enum Pressure {
    /// `MemoryPressure`
    Memory,
    /// `DiskPressure`
    Disk,
    /// `PIDPressure`
    Pid,
}

impl Default for KubeletConfiguration {
    fn default() -> Self {
        KubeletConfiguration {
            max_parallel_image_pulls: None,
            max_parallel_starts: None,
            shared_layers: 0,
            registry_pull: (5, 10),
            api_requests: crate::rate_limit::KUBELET,
            image_gc: (85, 80),
            image_minimum_age: Duration::from_secs(120),
            image_programs: true,
            programs_work: false,
            timings: ProgramTimings::default(),
            every_script: false,
            allowed_unsafe_sysctls: Vec::new(),
            images: Images::default(),
            thresholds: vec![
                Threshold::hard(Signal::Memory, Amount::Of(100 << 20)),
                Threshold::hard(Signal::NodeFs, Amount::Share(100)),
                Threshold::hard(Signal::ImageFs, Amount::Share(150)),
            ],
            reserves: Reserves::default(),
            eviction_max_pod_grace: 0,
            pressure_transition: Duration::from_secs(300),
            shutdown_grace: Duration::ZERO,
            shutdown_grace_critical: Duration::ZERO,
            max_container_restart_period: crate::backoff::CRASH_LOOP.1,
        }
    }
}

impl Threshold {
    pub fn hard(signal: Signal, value: Amount) -> Self {
        Threshold { signal, value, grace: Duration::ZERO, reclaim: Amount::Of(0) }
    }

    /// Whether `available` is below the threshold, or, while resources are being reclaimed, below threshold plus
    /// minimum reclaim.
    pub fn crossed(&self, available: i64, capacity: i64, reclaiming: bool) -> bool {
        let reclaim = if reclaiming { self.reclaim.of(capacity) } else { 0 };
        available < self.value.of(capacity).saturating_add(reclaim)
    }
}

impl KubeletConfiguration {
    /// What the hard threshold of a signal keeps free of this capacity; 0 without one.
    pub fn reserve(&self, signal: Signal, capacity: i64) -> i64 {
        let mut hard = self.thresholds.iter().filter(|threshold| threshold.grace == Duration::ZERO);
        hard.find(|threshold| threshold.signal == signal).map_or(0, |threshold| threshold.value.of(capacity))
    }
}

impl Signal {
    /// All signals, in the order in which they are handled.
    pub const ALL: [Signal; 4] = [Signal::Memory, Signal::NodeFs, Signal::ImageFs, Signal::Pid];

    /// The name in a KubeletConfiguration.
    pub fn name(self) -> &'static str {
        match self {
            Signal::Memory => "memory.available",
            Signal::NodeFs => "nodefs.available",
            Signal::ImageFs => "imagefs.available",
            Signal::Pid => "pid.available",
        }
    }

    /// The name of the resource in messages.
    pub fn resource(self) -> &'static str {
        match self {
            Signal::Memory => "memory",
            Signal::NodeFs | Signal::ImageFs => "ephemeral-storage",
            Signal::Pid => "pids",
        }
    }

    /// The condition that the node reports.
    pub fn pressure(self) -> Pressure {
        match self {
            Signal::Memory => Pressure::Memory,
            Signal::NodeFs | Signal::ImageFs => Pressure::Disk,
            Signal::Pid => Pressure::Pid,
        }
    }
}

impl Amount {
    /// The absolute amount for a capacity.
    pub fn of(self, capacity: i64) -> i64 {
        match self {
            Amount::Of(amount) => amount,
            Amount::Share(per_mille) => {
                i64::try_from(i128::from(capacity) * i128::from(per_mille) / 1_000).unwrap_or(i64::MAX)
            }
        }
    }

    /// Parses `100Mi`, `500`, `10%` or `7.5%`; `None` if it is invalid or negative.
    pub fn parse(text: &str) -> Option<Amount> {
        if let Some(percent) = text.strip_suffix('%') {
            let (whole, tenth) = percent.split_once('.').unwrap_or((percent, "0"));
            let tenth =
                tenth.parse::<i64>().ok().filter(|_| tenth.len() == 1).filter(|tenth| (0..10).contains(tenth))?;
            let whole = whole.parse::<i64>().ok().filter(|whole| (0..=100).contains(whole))?;
            return Some(whole * 10 + tenth).filter(|share| *share <= 1_000).map(Amount::Share);
        }
        let quantity = Quantity::parse(text).ok().filter(|quantity| !quantity.is_negative())?;
        Some(Amount::Of(quantity.value()))
    }

    /// The configuration's notation.
    pub fn text(self) -> String {
        match self {
            Amount::Of(bytes) => binary(bytes),
            Amount::Share(share) if share % 10 == 0 => format!("{}%", share / 10),
            Amount::Share(share) => format!("{}.{}%", share / 10, share % 10),
        }
    }
}

impl Pressure {
    /// In the order of the node's conditions.
    pub const ALL: [Pressure; 3] = [Pressure::Memory, Pressure::Disk, Pressure::Pid];

    pub fn condition(self) -> &'static str {
        match self {
            Pressure::Memory => "MemoryPressure",
            Pressure::Disk => "DiskPressure",
            Pressure::Pid => "PIDPressure",
        }
    }

    /// Reason and message of the condition, and the reason of the event when it becomes true.
    pub fn words(self, holds: bool) -> (&'static str, &'static str, &'static str) {
        match (self, holds) {
            (Pressure::Memory, true) => (
                "KubeletHasInsufficientMemory",
                "kubelet has insufficient memory available",
                "NodeHasInsufficientMemory",
            ),
            (Pressure::Memory, false) => {
                ("KubeletHasSufficientMemory", "kubelet has sufficient memory available", "NodeHasSufficientMemory")
            }
            (Pressure::Disk, true) => ("KubeletHasDiskPressure", "kubelet has disk pressure", "NodeHasDiskPressure"),
            (Pressure::Disk, false) => {
                ("KubeletHasNoDiskPressure", "kubelet has no disk pressure", "NodeHasNoDiskPressure")
            }
            (Pressure::Pid, true) => {
                ("KubeletHasInsufficientPID", "kubelet has insufficient PID available", "NodeHasInsufficientPID")
            }
            (Pressure::Pid, false) => {
                ("KubeletHasSufficientPID", "kubelet has sufficient PID available", "NodeHasSufficientPID")
            }
        }
    }
}

/// Bytes as Go prints a binary quantity: `50Mi`, `1`.
pub fn binary(bytes: i64) -> String {
    Quantity::from_value(bytes, Format::BinarySi).canonical()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn amounts_are_read_and_printed() {
        let read = |text: &str| Amount::parse(text);
        assert_eq!(read("100Mi"), Some(Amount::Of(100 << 20)));
        assert_eq!((read("10%"), read("7.5%")), (Some(Amount::Share(100)), Some(Amount::Share(75))));
        assert_eq!([read("x"), read("-1"), read("101%"), read("1.55%")], [None; 4]);
        assert_eq!(Amount::Share(75).of(2_000), 150);
        assert_eq!([Amount::Of(50 << 20).text(), Amount::Share(75).text()], ["50Mi", "7.5%"]);
    }

    #[test]
    fn a_threshold_is_crossed_below_its_value() {
        let mut threshold = Threshold::hard(Signal::NodeFs, Amount::Share(100));
        threshold.reclaim = Amount::Of(50);
        assert!(threshold.crossed(99, 1_000, false) && !threshold.crossed(100, 1_000, false));
        assert!(threshold.crossed(149, 1_000, true) && !threshold.crossed(150, 1_000, true));
    }
}
