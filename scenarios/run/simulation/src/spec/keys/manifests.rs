//! The keys that describe the cluster around manifests: its pools and its operators.

use super::{Key, key};

pub(super) const DERIVE: Key = key(
    "derive",
    "true",
    "[derives the cluster](manifests.md) from the manifests of `from`, as `what-if` and `check` always do",
);
pub(super) const NAMESPACE: Key =
    key("namespace", "\"shop\"", "with `derive`: the namespace of manifests that name none (default `default`)");
pub(super) const POOLS: Key = key(
    "pools",
    "[#{ name: \"web\", count: 6, cpu: 8 }]",
    "[groups of equal nodes](manifests.md#your-own-pools), in place of `nodes`",
);
pub(crate) const OPERATORS: Key = key(
    "operators",
    "#{ \"Cache.example.com\": #{ pods: 3 } }",
    "[what operators make](operators.md) of custom kinds, by `KIND.GROUP`",
);
pub(super) const PROGRAMS_WORK: Key = key(
    "programs_work",
    "true",
    "whether programs and their probes are assumed to work, unless you describe them (default: only with `derive`)",
);

/// Keys of an entry of `pools`.
pub const POOL: &[Key] = &[
    key("name", "\"web\"", "required: its nodes are `web-1`, `web-2` …"),
    key("count", "6", "number of nodes (default: one in each zone)"),
    key("zones", "[\"eu-1a\", \"eu-1b\"]", "the zones of its nodes, in turn (default `a`, `b`, `c`)"),
    key("cpu", "\"8\"", "CPUs that a node has for these pods (default 4)"),
    key("memory", "\"32Gi\"", "memory that it has for them (default 8Gi)"),
    key("pods", "58", "maximum number of pods on a node (default 110)"),
    key("ephemeral-storage", "\"500Gi\"", "local disk for pods (default 100Gi)"),
    key("labels", "#{ disk: \"ssd\" }", "labels of its nodes"),
    key("taints", "[\"dedicated=gpu:NoSchedule\"]", "taints, as `kubectl taint` takes them"),
    key("resources", "#{ \"nvidia.com/gpu\": 2 }", "extended resources"),
    key("volume_limits", "#{ \"ebs.csi.aws.com\": 25 }", "attach limits, by CSI driver"),
];

/// Keys of an entry of `operators`.
pub const OPERATOR: &[Key] = &[
    key("pods", "\"${spec.size}\"", "it makes so many pods, without requests or rules for their placement"),
    key("secret", "\"${metadata.name}-auth\"", "it makes the Secret of this name"),
    key(
        "makes",
        "[#{ apiVersion: \"v1\", kind: \"ConfigMap\" }]",
        "it makes these [templates](operators.md#templates)",
    ),
    key("needs", "\"majority\"", "fewer available pods are an outage: a number, a percentage or `majority`"),
    key(
        "budget_yields",
        "\"to-peer\"",
        "[when a saved pod may leave](operators.md#in-a-saved-cluster) despite its budget",
    ),
    key("only_pods", "[\"role=primary\"]", "`needs` and `budget_yields` concern only pods with one of these labels"),
    key("restarts", "true", "a change of the spec that no template reads restarts the pods"),
    key(
        "related",
        "#{ kind: \"Store\", name: \"main\" }",
        "another object of the namespace, which templates read as `related`; with `replaced`, it is left out itself",
    ),
    key("not_judged_if", "\"spec.shards\"", "conditions of which each makes an object not judged"),
    key("change_not_judged", "\"it may refuse pods\"", "a change of such an object is not judged, for this reason"),
    key(
        "change_note",
        "\"it routes requests\"",
        "a change of such an object passes, with a note that gives this reason",
    ),
];
