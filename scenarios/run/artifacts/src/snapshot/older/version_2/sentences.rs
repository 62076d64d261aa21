//! Sentences about objects that went through other states than before.

use super::histories::Subject;

/// `pod web-…`, with the namespace if it is not `default`, and with the number if there are several.
pub(super) fn describe(subject: &Subject, count: u64) -> String {
    let kind = subject.kind.to_lowercase();
    let name = subject.name.strip_prefix("default/").unwrap_or(&subject.name);
    match (name.is_empty(), count) {
        (true, 1) => format!("a {kind}"),
        (true, _) => format!("{kind} (×{count})"),
        (false, 1) => format!("{kind} {name}"),
        (false, _) => format!("{kind} {name} (×{count})"),
    }
}

/// The difference between two lists of states, as the predicate of a sentence.
pub(super) fn sentence(before: &str, now: &str) -> String {
    let was: Vec<&str> = before.split(", ").collect();
    let is: Vec<&str> = now.split(", ").collect();
    let node = |states: &[&str]| states.iter().find_map(|state| state.strip_prefix("on ")).map(str::to_owned);
    let mut parts = Vec::new();
    match (node(&was), node(&is)) {
        (Some(was), Some(is)) if was != is => parts.push(format!("was bound to {is}, before to {was}")),
        (Some(was), None) => parts.push(format!("got no node, before {was}")),
        (None, Some(is)) => parts.push(format!("was bound to {is}, before to no node")),
        _ => {}
    }
    let plain = |state: &&&str| !state.starts_with("on ");
    let missing = was.iter().filter(plain).filter(|state| !is.contains(state)).map(|state| phrases(state).1);
    let added = is.iter().filter(plain).filter(|state| !was.contains(state)).map(|state| phrases(state).0);
    let phrases: Vec<String> = added.chain(missing).collect();
    if !phrases.is_empty() {
        parts.push(format!("{}, unlike before", phrases.join(" and ")));
    }
    if parts.is_empty() {
        let last = |states: &[&str]| states.last().copied().unwrap_or_default().to_owned();
        return match last(&was) == last(&is) {
            true => format!("went through other states: {now}; before: {before}"),
            false => format!("was {} in the end, before {}", last(&is), last(&was)),
        };
    }
    parts.join("; it ")
}

/// The phrases for an object that reached a state, and for one that did not.
fn phrases(state: &str) -> (String, String) {
    let (did, did_not) = match state {
        "Running" => ("ran", "did not run"),
        "Succeeded" => ("succeeded", "did not succeed"),
        "Failed" => ("failed", "did not fail"),
        "ready" => ("became ready", "did not become ready"),
        "not ready" => ("ceased to be ready", "did not cease to be ready"),
        "failing" => ("had a container that failed", "had no container that failed"),
        "unreachable" => ("became unreachable", "did not become unreachable"),
        "being deleted" => ("was still being deleted at the end", "was not being deleted at the end"),
        other => return (format!("was {other}"), format!("was not {other}")),
    };
    (did.to_owned(), did_not.to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn other_states_are_told_in_words() {
        let before = "created, on worker-1, Running, ready";
        let cases = [
            ("created, on worker-2, Running, ready", "was bound to worker-2, before to worker-1"),
            ("created", "got no node, before worker-1; it did not run and did not become ready, unlike before"),
            ("created, on worker-1, Running, ready, deleted", "was deleted, unlike before"),
            ("created, on worker-1, Running, ready, Running", "was Running in the end, before ready"),
        ];
        for (now, words) in cases {
            assert_eq!(sentence(before, now), words);
        }
    }
}
