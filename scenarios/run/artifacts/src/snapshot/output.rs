//! Selects the part of a command's output that a snapshot keeps.
//!
//! Confirmations such as `service/web created` are a set. Progress is left out: its lines depend on time, and those
//! of a drain on placement. Neighbouring lines with generated names are sorted, because their order depends on those.

use std::collections::BTreeSet;
use std::sync::LazyLock;

use private_text::HIDDEN;
use regex::Regex;
use sha2::{Digest, Sha256};

use super::braces;
use super::columns::{Reader, counted};
use super::command_line::{self, Meaning};
use super::masks::{Masks, VALUE, compile, mark_groups};

/// Of further lines only a digest is kept.
pub(super) const MAX_LINES: usize = 300;

static CONFIRMATION: LazyLock<Regex> = LazyLock::new(|| {
    compile(concat!(
        r#"^([a-z][a-z0-9]*|daemon set)[a-z0-9.-]*(?:/([^ ]+)| "([^ "]+)") "#,
        "(?:created|configured|unchanged|applied|serverside-applied|replaced|restarted|scaled|labeled|annotated",
        "|image updated|env updated|rolled back|condition met|successfully rolled out",
        r"|deleted(?: from [^ ]+ namespace)?)(?: \([a-z ]+\))?$"
    ))
});

static PROGRESS: LazyLock<Regex> = LazyLock::new(|| {
    compile(concat!(
        r"^(?:[Ww]aiting for .*\.\.\.$|evicting pod |pod/[^ ]+ evicted|error when evicting .*will retry after",
        "|There are pending (?:pods|nodes) |Warning: (?:ignoring DaemonSet|deleting Pods))"
    ))
});

/// The day, the time and the process ID with which klog begins a line, as in kubectl's warning about a deprecated flag.
static LOG_HEADER: LazyLock<Regex> =
    LazyLock::new(|| compile(r"[IWEF]([0-9]{4} [0-9:]{8}\.[0-9]{6} +[0-9]+) [a-z_]+\.go:[0-9]+\]"));

/// The lines to keep of the output of `command`, with marks around their generated values.
pub(super) fn mark(command: &str, meaning: &Meaning, output: &str, masks: &Masks<'_>) -> Vec<String> {
    let lines = mark_recorded(command, meaning, output, masks);
    lines.iter().map(|line| mark_groups(&LOG_HEADER, line, &|_| false)).collect()
}

/// The lines to keep, with marks around the values that `masks` knows.
pub(super) fn mark_recorded(command: &str, meaning: &Meaning, output: &str, masks: &Masks<'_>) -> Vec<String> {
    let has_counters = command_line::prints_counters(command);
    let mut reader = Reader::new(meaning.verb == "top", &str::to_owned);
    select(meaning, output, &VALUE.to_string(), &mut |line| {
        let line = reader.masked(line);
        if has_counters { masks.mark_with_counters(&line) } else { masks.mark(&line) }
    })
}

/// The lines to keep, each as `mask` returns it. `restarts` is how the masked restarts of a pod begin.
pub(super) fn select(
    meaning: &Meaning,
    output: &str,
    restarts: &str,
    mask: &mut dyn FnMut(&str) -> String,
) -> Vec<String> {
    let mut lines = Vec::new();
    for line in output.lines().filter(|line| meaning.prints_any_text() || !PROGRESS.is_match(line)) {
        lines.extend(match mask(&plain(line)) {
            line if meaning.verb == "drain" => of_drain(&line),
            line if meaning.confirms && confirmed(&line).is_some() => Some(confirmation(&line)),
            row if meaning.prints_table() => Some(as_back_off(&row, restarts)),
            line => Some(line),
        });
    }
    lines
}

/// Brings the masked lines of a command into the form in which they are stored.
pub(super) fn reduce(meaning: &Meaning, mut lines: Vec<String>) -> Vec<String> {
    let verb = meaning.verb.as_str();
    let mut confirmations = BTreeSet::new();
    if meaning.confirms {
        confirmations.extend(lines.extract_if(.., |line| confirmed(line).is_some()));
    }

    let mut seen = BTreeSet::new();
    let repeats = meaning.follows || matches!(verb, "drain" | "wait");
    lines.retain(|line| !(repeats || verb == "logs" && line.contains('…')) || seen.insert(line.clone()));
    if meaning.applies() || verb == "wait" {
        let is_message = |line: &str| ["Warning: ", "Error from", "timed out"].iter().any(|it| line.starts_with(it));
        lines.chunk_by_mut(|one, next| is_message(one) && is_message(next)).for_each(<[String]>::sort);
    }

    let runs = lines.chunk_by(|one, next| one.contains("-…") && next.contains("-…"));
    let rest = limited(runs.flat_map(|run| counted(run.to_vec())).collect());
    [braces::fold(&Vec::from_iter(confirmations)), rest].concat()
}

/// The object that a line confirms, as `deployment/web`.
pub(super) fn confirmed(line: &str) -> Option<String> {
    let found = CONFIRMATION.captures(line)?;
    Some(format!("{}/{}", found[1].replace(' ', ""), found.get(2).or(found.get(3))?.as_str()))
}

/// A line as a file can hold it.
pub(super) fn plain(line: &str) -> String {
    line.trim_end().replace(|c: char| c.is_control() && c != '\t', ".")
}

/// Removes blank lines at the end, and replaces the lines beyond the maximum by their digest.
pub(super) fn limited(mut lines: Vec<String>) -> Vec<String> {
    while lines.pop_if(|line| line.is_empty()).is_some() {}
    if lines.len() > MAX_LINES {
        let rest = lines.split_off(MAX_LINES);
        let digest = Sha256::digest(rest.join("\n"));
        let digest = u32::from_be_bytes([digest[0], digest[1], digest[2], digest[3]]);
        // No run with another private value, or without one, would have this digest.
        let is_private = rest.iter().any(|line| line.contains(HIDDEN));
        let digest = if is_private { HIDDEN.to_owned() } else { format!("{digest:08x}") };
        lines.push(format!("… {} more lines, digest {digest}", rest.len()));
    }
    lines
}

pub(super) fn is_digest(line: &str) -> bool {
    line.starts_with("… ") && line.contains(" more lines, digest ")
}

/// A failing pod alternates between its error and the back-off. Its restarts are masked, unless there are none.
fn as_back_off(row: &str, restarts: &str) -> String {
    let mut row = row.replace("ErrImagePull  ", "ImagePullBackOff  ");
    for start in ["  ", "  Init:"] {
        for error in ["Error", "OOMKilled", "RunContainerError", "PostStartHookError"] {
            if row.contains(error) {
                let back_off = format!("{start}CrashLoopBackOff  {restarts}");
                row = row.replace(&format!("{start}{error}  {restarts}"), &back_off);
            }
        }
    }
    row
}

/// Whether two outputs differ only in what depends on the moment, and is kept in a snapshot all the same:
///
/// - A pod that exits with code 0 again and again shows `Completed` or its back-off. The pod of a Job may also have
///   ended so after a restart.
/// - `kubectl describe` sorts events by their last repetition.
pub(super) fn differs_by_moment(old: &[&str], new: &[&str]) -> bool {
    let even_out = |lines: &[&str]| {
        let mut lines =
            Vec::from_iter(lines.iter().map(|it| it.replace("  Completed  …  …", "  CrashLoopBackOff  …  …")));
        let is_event = |line: &str| ["Normal  ", "Warning  "].iter().any(|kind| line.trim_start().starts_with(kind));
        lines.chunk_by_mut(|one, next| is_event(one) && is_event(next)).for_each(<[String]>::sort);
        lines
    };
    even_out(old) == even_out(new)
}

/// Whether an object has changed may hang on a label.
fn confirmation(line: &str) -> String {
    let object = line.strip_suffix(" configured").or_else(|| line.strip_suffix(" unchanged"));
    object.map_or_else(|| line.to_owned(), |object| format!("{object} applied"))
}

/// A line of a drain without the pods that the node happened to hold.
fn of_drain(line: &str) -> Option<String> {
    if ["pod/", " ", "error when "].iter().any(|start| line.starts_with(start)) {
        return None;
    }

    let end = if line.starts_with("cannot delete ") { line.rfind(": ") } else { line.find(" due to error: ") };
    Some(line[..end.unwrap_or(line.len())].to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_order_of_events_and_the_moment_of_a_loop_are_no_difference() {
        let pulled = "  Normal  Pulled  …  kubelet  pulled";
        let failed = "  Warning  Failed  …  kubelet  failed";
        assert!(differs_by_moment(&["Events:", pulled, failed], &["Events:", failed, pulled]));
        assert!(!differs_by_moment(&["Events:", pulled, failed], &["Events:", pulled]));
        assert!(differs_by_moment(&["a  0/1  CrashLoopBackOff  …  …"], &["a  0/1  Completed  …  …"]));
        assert!(!differs_by_moment(&["a  0/1  CrashLoopBackOff  …  …"], &["a  0/1  Completed  0  …"]));
    }
}
