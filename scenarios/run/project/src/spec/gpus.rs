//! The GPUs that a description of devices can name, with what NVIDIA's driver publishes for them.
//!
//! The driver reads its figures from NVML, as `nvidia-smi` does, so the memory can be less than on the data sheet. The
//! cards are from real ResourceSlices and `nvidia-smi -q`, and their partitions from `nvidia-smi mig -lgip`. Other
//! versions of the GPU's driver give a partition up to 512 MiB more or less.
//!
//! Models: kubernetes-sigs/dra-driver-nvidia-gpu cmd/gpu-kubelet-plugin/{deviceinfo,mig,partitions}.go.

pub(super) struct Gpu {
    pub model: &'static str,
    pub product: &'static str,
    pub architecture: &'static str,
    pub compute_capability: &'static str,
    pub memory: &'static str,
    pub partitions: Option<Partitions>,
}

pub(super) struct Partitions {
    /// What a slice of the memory counts for in the name of a profile. [GB]
    pub slice_size: u64,
    /// The amounts of [`CAPACITIES`] for each of the [`PROFILES`].
    pub amounts: [[u64; CAPACITIES.len()]; PROFILES.len()],
}

/// A size of partition.
pub(super) struct Profile {
    /// In sevenths of the card's processors.
    pub compute: u64,
    /// In eighths of the card's memory, which lie next to each other.
    pub memory_slices: u64,
    /// The slices at which such a partition can begin.
    pub starts: &'static [u64],
}

/// These depend on the machine. The values are those of the example in the driver's documentation.
pub(super) const DRIVER_VERSION: &str = "580.126.20";
pub(super) const CUDA_VERSION: &str = "13.0.0";

pub(super) const MEMORY_SLICES: u64 = 8;

/// The capacities of a partition, with their units.
pub(super) const CAPACITIES: [(&str, &str); 7] = [
    ("memory", "Mi"),
    ("multiprocessors", ""),
    ("copyEngines", ""),
    ("decoders", ""),
    ("encoders", ""),
    ("jpegEngines", ""),
    ("ofaEngines", ""),
];

/// Partitions whose memory does not overlap never need more of another capacity than the card has.
pub(super) const PROFILES: [Profile; 6] = [
    Profile { compute: 1, memory_slices: 1, starts: &[0, 1, 2, 3, 4, 5, 6] },
    Profile { compute: 1, memory_slices: 2, starts: &[0, 2, 4, 6] },
    Profile { compute: 2, memory_slices: 2, starts: &[0, 2, 4] },
    Profile { compute: 3, memory_slices: 4, starts: &[0, 4] },
    Profile { compute: 4, memory_slices: 4, starts: &[0] },
    Profile { compute: 7, memory_slices: 8, starts: &[0] },
];

pub(super) const GPUS: [Gpu; 5] = [
    Gpu {
        model: "t4",
        product: "Tesla T4",
        architecture: "Turing",
        compute_capability: "7.5.0",
        memory: "15Gi",
        partitions: None,
    },
    Gpu {
        model: "l4",
        product: "NVIDIA L4",
        architecture: "Ada Lovelace",
        compute_capability: "8.9.0",
        memory: "23034Mi",
        partitions: None,
    },
    Gpu {
        model: "a100-40gb",
        product: "NVIDIA A100-SXM4-40GB",
        architecture: "Ampere",
        compute_capability: "8.0.0",
        memory: "40Gi",
        partitions: Some(Partitions {
            slice_size: 5,
            amounts: [
                [4864, 14, 1, 0, 0, 0, 0],
                [9856, 14, 1, 1, 0, 0, 0],
                [9856, 28, 2, 1, 0, 0, 0],
                [19968, 42, 3, 2, 0, 0, 0],
                [19968, 56, 4, 2, 0, 0, 0],
                [40192, 98, 7, 5, 0, 1, 1],
            ],
        }),
    },
    Gpu {
        model: "a100-80gb",
        product: "NVIDIA A100-SXM4-80GB",
        architecture: "Ampere",
        compute_capability: "8.0.0",
        memory: "80Gi",
        partitions: Some(Partitions {
            slice_size: 10,
            amounts: [
                [9728, 14, 1, 0, 0, 0, 0],
                [19968, 14, 1, 1, 0, 0, 0],
                [19968, 28, 2, 1, 0, 0, 0],
                [40192, 42, 3, 2, 0, 0, 0],
                [40192, 56, 4, 2, 0, 0, 0],
                [80640, 98, 7, 5, 0, 1, 1],
            ],
        }),
    },
    Gpu {
        model: "h100-80gb",
        product: "NVIDIA H100 80GB HBM3",
        architecture: "Hopper",
        compute_capability: "9.0.0",
        memory: "81559Mi",
        partitions: Some(Partitions {
            slice_size: 10,
            amounts: [
                [9984, 16, 1, 1, 0, 1, 0],
                [20096, 26, 1, 1, 0, 1, 0],
                [20096, 32, 2, 2, 0, 2, 0],
                [40448, 60, 3, 3, 0, 3, 0],
                [40448, 64, 4, 4, 0, 4, 0],
                [81152, 132, 8, 7, 0, 7, 1],
            ],
        }),
    },
];
