//! Collects what explains a trouble, and appears in no object and no Event.
//!
//! The engine keeps the lines and addresses as they were. The values of Secrets are hidden here, when all are known.

mod ports;
mod requests;
mod streams;

use std::collections::BTreeSet;
use std::sync::LazyLock;

use diagnosis::evidence::{Evidence, FailedPull, LargestKind, LastLine, Printer};
use references::ObjectName;
use regex::Regex;
use wavetank_engine::kernel::sort::SharedSort;
use wavetank_engine::objects::{Key, Kind};
use wavetank_engine::world::evidence::{list_failed_pulls, list_failed_requests};
use wavetank_reports::account::details::Lookup;

use super::masking::{HIDDEN, hide_secrets, shorten_text};
use super::{Session, sampler};

/// Limit on each list. The oldest entries go first.
const MAX_ENTRIES: usize = 1_000;

/// The sequences that colour a terminal's text, and other control characters except for white space.
static CONTROLS: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r"\x1b\[[0-9;]*[A-Za-z]|[\x00-\x08\x0e-\x1f\x7f-\x9f]").expect("the pattern is valid"));

/// Takes time in proportion to the size of the cluster, and changes nothing in the run.
pub fn collect_evidence(session: &Session) -> Evidence {
    let world = session.world();
    let failed = list_failed_requests(world);
    let mut evidence = Evidence {
        last_lines: list_last_lines(session),
        failed_requests: requests::list_of_programs(session, &failed),
        closed_ports: ports::list_closed_ports(world),
        failed_pulls: list_pulls(session),
        largest_kinds: list_largest_kinds(session),
    };
    keep_newest(&mut evidence.last_lines, |line| line.at);
    hide_values(&mut evidence, session);

    // Streams need no hiding, because the script itself has named their Services.
    evidence.failed_requests.extend(streams::list_of_streams(session, &failed));
    keep_newest(&mut evidence.failed_requests, |failed| failed.last);
    evidence
}

/// A program may look up a host that it has read from a Secret.
pub(super) fn hide_lookups(session: &Session, lookups: &mut [Lookup]) {
    if lookups.is_empty() {
        return;
    }
    let secrets = session.observer.secrets.list_secret_values();
    for lookup in lookups {
        for name in lookup.answers.iter_mut().map(|(name, _)| name).chain(&mut lookup.unanswered) {
            // The rest of the name comes from the search list of the pod.
            let host = name.split('.').next().unwrap_or(name);
            let is_secret = |value: &String| host == value || value.contains('.') && name.starts_with(value.as_str());
            if secrets.as_ref().is_none_or(|values| values.iter().any(is_secret)) {
                HIDDEN.clone_into(name);
            }
        }
    }
}

fn hide_values(evidence: &mut Evidence, session: &Session) {
    if evidence.last_lines.is_empty() && evidence.failed_requests.is_empty() {
        return;
    }
    let Some(secrets) = session.observer.secrets.list_secret_values() else {
        evidence.last_lines.clear();
        return evidence.failed_requests.clear();
    };

    for line in &mut evidence.last_lines {
        // A terminal shows only what follows the last carriage return, as after the progress meter of curl.
        let hidden = hide_secrets(&line.text, &secrets);
        line.text = clean_text(hidden.trim_end().rsplit('\r').next().unwrap_or(&hidden), &secrets);
    }
    evidence.last_lines.retain(|line| !line.text.is_empty());
    for failed in &mut evidence.failed_requests {
        requests::hide_values(failed, &secrets);
    }
}

/// A value may contain control characters, or be interrupted by them. It is hidden before a cut could split it.
fn clean_text(text: &str, secrets: &BTreeSet<String>) -> String {
    let hidden = hide_secrets(text, secrets);
    let plain = CONTROLS.replace_all(&hidden, "");
    shorten_text(&if plain == hidden { hidden.clone() } else { hide_secrets(&plain, secrets) })
}

fn list_last_lines(session: &Session) -> Vec<LastLine> {
    let world = session.world();
    let mut lines = Vec::new();
    for line in world.kubelets().iter().flat_map(|kubelet| kubelet.list_last_lines(world.now())) {
        lines.push(LastLine {
            at: line.at.since(session.zero).as_nanos(),
            pod: name_object(Kind::Pod, &line.pod),
            container: line.container.to_string(),
            printer: if line.is_of_command { Printer::Command } else { Printer::Container },
            text: line.text.to_string(),
        });
    }
    lines
}

fn list_pulls(session: &Session) -> Vec<FailedPull> {
    let mut pulls = Vec::new();
    for pull in list_failed_pulls(session.world()) {
        let at = pull.at.since(session.zero).as_nanos();
        pulls.push(FailedPull { at, image: pull.image.to_string(), fault: pull.fault.to_string() });
    }
    pulls
}

fn list_largest_kinds(session: &Session) -> Vec<LargestKind> {
    let mut kinds = session.sampler.largest_kinds.clone();
    // The alarm may have come on since the last sample.
    if sampler::note_alarm(&mut session.sampler.etcd_is_full.clone(), session.world(), session.now()) {
        kinds.extend(sampler::find_largest_kind(session.world(), session.now()));
    }
    kinds
}

fn keep_newest<T>(entries: &mut Vec<T>, time: impl Fn(&T) -> u64) {
    entries.shared_sort_by_key(time);
    entries.drain(..entries.len().saturating_sub(MAX_ENTRIES));
}

fn name_object(kind: Kind, key: &Key) -> ObjectName {
    ObjectName { kind: kind.name().to_owned(), namespace: key.namespace.to_string(), name: key.name.to_string() }
}
