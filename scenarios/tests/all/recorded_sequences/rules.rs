//! Which facts are left out of the comparison or reworded, and why.

use std::sync::LazyLock;

use regex::{Captures, Regex, RegexSet};

use super::facts::Facts;
use super::text::{Rewrites, pattern, sort_runs};

/// Patterns for the keys of facts.
static LEFT_OUT: LazyLock<RegexSet> = LazyLock::new(|| {
    let patterns = [
        // The stand-ins for kubelets and for the disk driver write no Events.
        r"^Event \S+ (kubelet|attachdetach-controller) |Provisioning(Succeeded)?:",
        // The recorder's control plane publishes no certificate.
        r"kube-root-ca\.crt\S* \.data",
        // The recorder's nodes serve many sequences, and have registered before this one.
        r"^Event Node\S+ node-controller Normal RegisteredNode",
        // The recorder creates this namespace without kubectl.
        r"^Namespace/lab \.metadata\.managedFields",
        // These are times.
        r"\.row\.(AGE|DURATION)$",
        // A real kubelet rewrites this condition, and a stand-in does not.
        r"PodScheduled\.observedGeneration",
        // This depends on the second in which a kubelet reports.
        r"last-change-trigger-time",
        // printers.go of v1.36.2 no longer has this column.
        r"^ServiceAccount\S+ \.row\.SECRETS",
        // These tell which component was first, in races that two real runs often decide in the same way.
        r"^Event .*(Operation cannot be fulfilled|could not find v1\.|WaitFor(PodScheduled|FirstConsumer))",
        // This counts how many changes fall into one sync.
        r"^EndpointSlice\S+ \.metadata\.generation",
    ];
    RegexSet::new(patterns).unwrap()
});

/// These apply to keys and to values.
static WORDING: LazyLock<Rewrites> = LazyLock::new(|| {
    Rewrites::new(&[
        // The StatefulSet controller of v1.36.2 writes these verbs with a capital.
        (": create (Pod|Claim)", ": Create $1"),
        (": delete (Pod|Claim)", ": Delete $1"),
        (": update (Pod|Claim)", ": Update $1"),
        // The controller has created the pod, but then lost a race for its claim.
        (
            "Warning FailedUpdate: Update (Pod .*) failed error: could not update claim.*",
            "Normal SuccessfulCreate: Create $1 successful",
        ),
        // v1.34.3 does not have this field.
        (r#",\\?"SchedulingGroup\\?":null"#, ""),
        // v1.36.2 adds the architecture to the column KERNEL-VERSION.
        (r"(6\.1\.0-28-amd64) \(amd64\)", "$1"),
        // The waves of a rollout depend on the pace of the kubelets.
        (r"(replica set \S+) from [1-9]\d* to \d+", "$1"),
        // The stand-ins never kill a container.
        ("exit code 137", "exit code 143"),
        // A pod whose image is missing alternates between these two.
        ("ErrImagePull", "ImagePullBackOff"),
        // wavetank omits the diff of Go structs after a forbidden change, as its limits say.
        (r"(?s)((?:pod updates may not change fields|spec is immutable after creation).*?)(\\n|\n)@@ .*", "$1"),
        // A log line begins with a time, a process and a line number.
        (r"(?m)^([EW])\d{4} [\d:.]+ +\d+ (\w+\.go):\d+\]", "$1 $2]"),
    ])
});

/// The Events of an autoscaler that cannot work.
pub static AUTOSCALER_WARNING: LazyLock<Regex> =
    LazyLock::new(|| Regex::new("horizontal-pod-autoscaler Warning ").unwrap());

pub fn reword(text: &str) -> String {
    let text = WORDING.apply(text);
    // The autoscalers come in the order of a Go map.
    let text = pattern!(r"(multiple HPAs: \[)([^\]]*)").replace_all(&text, |found: &Captures| {
        let mut names: Vec<&str> = found[2].split_whitespace().collect();
        names.sort();
        format!("{}{}", &found[1], names.join(" "))
    });
    text.trim_end_matches('\n').to_string()
}

pub fn is_left_out(key: &str) -> bool {
    LEFT_OUT.is_match(key)
}

/// Whether another fact of the same step makes this one meaningless.
pub fn is_excused(key: &str, facts: &Facts) -> bool {
    // From v1.36 on, suspending a Job clears its start.
    if let Some(subject) = key.strip_suffix(" .status.startTime") {
        return facts.contains_key(&format!("{subject} .status.conditions.Suspended.status"));
    }
    // A stand-in reports a container's exit and the pod's phase at once. After a kubelet's two reports, a Job's
    // finished pod stays in the lists.
    pattern!(r"^Endpoint\S* .*(subsets|endpoints$|ports|ENDPOINTS|PORTS)").is_match(key)
        && facts.keys().any(|it| pattern!(r"^Pod/(import|manual)\S+ exists").is_match(it))
}

/// The ports of an EndpointSlice come in the order of their hashes.
pub fn sort_ports(key: &str, value: &str) -> String {
    if pattern!(r"^EndpointSlice\S+ \.ports$").is_match(key) && value != "null" {
        let mut ports: Vec<serde_json::Value> = serde_json::from_str(value).unwrap();
        ports.sort_by_cached_key(ToString::to_string);
        return serde_json::to_string(&ports).unwrap();
    }
    if pattern!(r"^EndpointSlice\S+ \.row\.PORTS$").is_match(key) {
        let mut ports: Vec<&str> = value.trim_matches('"').split(',').collect();
        ports.sort();
        return ports.join(",");
    }
    value.to_string()
}

/// Whether the nodes that earlier pods got by chance now decide whether a pod fits. The comparison ends there.
pub fn depends_on_placement(facts: &Facts) -> bool {
    let message =
        pattern!(r"PersistentVolume's node affinity|node affinity/selector, \d node\(s\) didn't (satisfy|match pod)");
    facts.keys().any(|key| message.is_match(key))
}

/// The recorder's pace decides how often an autoscaler syncs between two commands, and so when the spam filter of
/// Events begins to drop its warnings. That is no earlier than three commands after the first warning.
pub fn remove_late_warnings(facts: &mut Facts) {
    facts.retain(|key, _| !(key.starts_with("Event ") && AUTOSCALER_WARNING.is_match(key)));
    for text in facts.get_mut("command stdout").into_iter().flatten() {
        *text = Vec::from_iter(text.split('\n').filter(|line| !AUTOSCALER_WARNING.is_match(line))).join("\n");
    }
}

/// The moment of an autoscaler's sync decides whether it scales a Deployment before its pods are ready, and so
/// the order of the Deployment's conditions.
pub fn remove_order_after_rescale(facts: &mut Facts) {
    if !facts.keys().any(|key| key.contains("SuccessfulRescale")) {
        return;
    }
    facts.retain(|key, _| !pattern!(r"^Deployment\S+ \.status\.conditions\.order").is_match(key));
    for text in facts.get_mut("command stdout").into_iter().flatten() {
        *text = sort_runs(text, pattern!("^  (Available|Progressing)  "));
    }
}
