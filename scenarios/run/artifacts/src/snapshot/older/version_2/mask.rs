//! Masks everything in a text that depends on time, on random numbers or on the number of writes: a snapshot has `…`
//! instead.
//!
//! * generated names: `web-7b46c4b544-qbbpw` becomes `web-…`; UIDs and other long numbers; IP addresses, except those
//!   of the loopback interface
//! * instants (RFC 3339, RFC 1123) and durations (`5s`, `2m53s`, `1.773s`)
//! * restarts of a container and repetitions of an event: `5 (34s ago)` becomes `…`, while `0` stays
//! * revisions, Raft terms and indexes, sizes of etcd's database, values of metrics, measured memory and CPU
//!
//! Ages in tables are masked by their column (see `output`), because `24m` alone may also be a CPU quantity.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/apimachinery/pkg/util/rand/rand.go (the letters of generated names),
//! staging/src/k8s.io/apiserver/pkg/storage/names/generate.go (five of them), pkg/controller/controller_utils.go
//! (ComputeHash).

use std::borrow::Cow;
use std::sync::LazyLock;

use regex::{Captures, Regex};

/// A pattern and its replacement.
struct Rule {
    pattern: Regex,
    replacement: &'static str,
}

fn rules(rules: &[(&str, &'static str)]) -> Vec<Rule> {
    rules.iter().map(|(pattern, replacement)| rule(pattern, replacement)).collect()
}

fn rule(pattern: &str, replacement: &'static str) -> Rule {
    match Regex::new(pattern) {
        Ok(pattern) => Rule { pattern, replacement },
        Err(error) => unreachable!("a pattern of this file: {error}"),
    }
}

/// The end of a generated name: the hash of a template or the minute of a CronJob's run, five random letters, or both.
/// An ordinary word that consists only of these letters is masked as well.
static NAMES: LazyLock<Rule> = LazyLock::new(|| {
    rule(
        r"-(?:(?:[b-df-hj-np-tv-xz2-9]{7,10}|[0-9]{8})(?:-[b-df-hj-np-tv-xz2-9]{5})?|[b-df-hj-np-tv-xz2-9]{5})\b",
        "-…",
    )
});

/// Generated values, in outputs and in commands that repeat them.
static IDENTITIES: LazyLock<Vec<Rule>> = LazyLock::new(|| {
    rules(&[
        (r"[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}\b", "…"),
        // IDs of members and leases, digests, suffixes of events' names.
        (r"\b[0-9a-f]{16,}\b", "…"),
        (r"\b(compact|compacted revision) [0-9]+", "$1 …"),
        (r"(--rev[= ])[0-9]+", "$1…"),
    ])
});

/// Values that depend on time or on the number of writes; in outputs only.
static MEASURES: LazyLock<Vec<Rule>> = LazyLock::new(|| {
    rules(&[
        (r"\b[0-9]{4}-[0-9]{2}-[0-9]{2}[T ][0-9]{2}:[0-9]{2}:[0-9]{2}(?:\.[0-9]+)?(?:Z|[+-][0-9]{2}:[0-9]{2})?", "…"),
        (r"\b(?:Mon|Tue|Wed|Thu|Fri|Sat|Sun), [0-9]{2} [A-Z][a-z]{2} [0-9]{4} [0-9:]{8} [+-][0-9]{4}", "…"),
        // Durations. A unit below the minute distinguishes them from quantities, and so do two units.
        (r"\b(?:[0-9]+[dhm])*[0-9]+(?:\.[0-9]+)?(?:ms|µs|us|ns|s)\b", "…"),
        (r"\b(?:[0-9]+d[0-9]+h|[0-9]+h[0-9]+m)\b", "…"),
        (r"\b[0-9]+[dhm] ago\b", "… ago"),
        // Number of repetitions and their age.
        (r"\b[0-9]+ \(… ago\)", "…"),
        (r"… \(x[0-9]+ over [^)]*\)", "…"),
        // Revisions, terms and sizes in JSON, YAML and `-w fields`.
        (
            concat!(
                r#"((?:^|[\s"{,])(?i:resourceversion|(?:create_|mod_|compact_?)?revision|version"#,
                r#"|raft_?(?:applied_?)?(?:term|index)|db_?size(?:_?in_?use)?)"?\s?:\s?"?)[0-9]+("|,|\}|$)"#
            ),
            "$1…$2",
        ),
        // Value of a metric.
        (r"^([a-z]+(?:_[a-z0-9]+)+(?:\{[^}]*\})?) [0-9][0-9.e+-]*$", "$1 …"),
        // Number of events, as `uniq -c` prints it.
        (r"^[0-9]+ (/registry/events)\b", "… $1"),
        // Measured memory, and the utilisation that an autoscaler compares with its target.
        (r"\b[0-9]+Ki\b", "…"),
        (r"\b[0-9]+% \([0-9]+m\) / ", "… / "),
        (r"\b[0-9]+%/", "…/"),
    ])
});

static ADDRESS: LazyLock<Rule> = LazyLock::new(|| rule(r"\b[0-9]{1,3}(?:\.[0-9]{1,3}){3}\b", "…"));

/// Masks the generated part of names. Borrowed if there is none.
pub fn names(text: &str) -> Cow<'_, str> {
    NAMES.pattern.replace_all(text, NAMES.replacement)
}

/// Masks generated values in a command line; everything else was written by the script's author.
pub fn typed(line: &str) -> String {
    names(&addresses(&apply(&IDENTITIES, line.to_owned()))).into_owned()
}

/// Masks a line of a command's output.
pub fn printed(line: &str) -> String {
    typed(&apply(&MEASURES, line.to_owned()))
}

fn apply(rules: &[Rule], text: String) -> String {
    rules.iter().fold(text, |text, rule| match rule.pattern.replace_all(&text, rule.replacement) {
        Cow::Borrowed(_) => text,
        Cow::Owned(masked) => masked,
    })
}

fn addresses(text: &str) -> Cow<'_, str> {
    ADDRESS.pattern.replace_all(text, |found: &Captures<'_>| {
        let address = &found[0];
        if address.starts_with("127.") || address == "0.0.0.0" { address.to_owned() } else { "…".to_owned() }
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_is_generated_is_masked_in_commands_and_outputs() {
        let cases = [
            ("pod/web-7b46c4b544-qbbpw created", "pod/web-… created"),
            ("replicaset.apps/web-7b46c4b544", "replicaset.apps/web-…"),
            ("job/hello-29453761", "job/hello-…"),
            ("kube-proxy-x7k2p", "kube-proxy-…"),
            ("pvc-0d7ab5ba-1473-4dc0-8bd5-add0a39dedfd", "pvc-…"),
            ("http://127.0.0.1:2379 and 10.244.1.3:80", "http://127.0.0.1:2379 and …:80"),
            ("compact 8770 --physical", "compact … --physical"),
        ];
        for (line, masked) in cases {
            assert_eq!((typed(line), printed(line)), (masked.to_owned(), masked.to_owned()));
        }
        for plain in ["worker-1 web-0 my-nginx kube-scheduler my-database", "nginx:1.25 3.6.13 500m"] {
            assert_eq!(printed(plain), plain);
        }
    }

    #[test]
    fn what_hangs_on_time_is_masked_in_outputs_only() {
        let cases = [
            ("pulled in 1.773s (925ms including waiting)", "pulled in … (… including waiting)"),
            ("5 (34s ago)", "…"),
            ("5m19s (x3 over 11m)", "…"),
            ("creationTimestamp: \"2026-01-01T00:00:13Z\"", "creationTimestamp: \"…\""),
            ("RenewTime: Thu, 01 Jan 2026 00:00:53 +0000", "RenewTime: …"),
            (r#"{"revision":83,"raft_term":2,"version":5}"#, r#"{"revision":…,"raft_term":…,"version":…}"#),
            ("resourceVersion: \"83\"", "resourceVersion: \"…\""),
            ("deployment.kubernetes.io/revision: 1", "deployment.kubernetes.io/revision: 1"),
            ("etcd_server_has_leader 1", "etcd_server_has_leader …"),
            ("cpu: 45%/50%", "cpu: …/50%"),
        ];
        for (line, masked) in cases {
            assert_eq!(printed(line), masked);
        }
        assert_eq!(typed("wait --timeout=30s"), "wait --timeout=30s");
    }
}
