//! The keys of `karpenter` and of its instance types.

use super::{Key, key};

/// Keys of `karpenter`.
pub const KARPENTER: &[Key] = &[
    key(
        "pools",
        "[#{ metadata: #{ name: \"small\" }, spec: #{ limits: #{ cpu: 16 } } }]",
        "NodePools besides those of `from`, as maps or as YAML texts",
    ),
    key(
        "types",
        "[#{ name: \"m8i.xlarge\", cpu: 4, memory: \"16Gi\", price: 0.21 }]",
        "instance types besides the built-in ones and those of the nodes, or in their place",
    ),
    key(
        "consolidation",
        "false",
        "whether it consolidates all the time (default true, and false in `what-if` and `check`)",
    ),
    key("boot", "\"90s\"", "time until the kubelet of a new machine starts (default 60s)"),
];

/// Keys of an entry of `types`.
pub const INSTANCE_TYPE: &[Key] = &[
    key("name", "\"m8i.xlarge\"", "required: the value of `node.kubernetes.io/instance-type`"),
    key("price", "0.21", "dollars an hour, on demand (default: by its size)"),
    key("cpu", "4", "what pods can use; required for a new type"),
    key("memory", "\"16Gi\"", "what pods can use; required for a new type"),
    key("pods", "58", "maximum number of pods (default 110)"),
    key("resources", "#{ \"nvidia.com/gpu\": 1 }", "extended resources"),
    key("labels", "#{ \"kubernetes.io/arch\": \"arm64\" }", "those that the requirements of a NodePool ask for"),
];
