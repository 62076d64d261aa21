//! Selects the part of a command's output that a snapshot keeps.
//!
//! * Blanks between columns are reduced to two, so that a longer name in one row does not change the others.
//! * Values that depend on time or random numbers are masked (`mask`), and so are the cells of columns such as AGE.
//! * Neighbouring lines with generated names are sorted, because their order depends on those names; equal lines are
//!   counted.
//! * Progress messages are left out. Of lines that are printed repeatedly (by `--watch`, by retries) one is kept,
//!   because their number depends on time. Rows of a table are all kept.
//! * Beyond [`LINES`] lines only the number of lines is kept.

use std::collections::BTreeSet;

use super::mask;
use crate::snapshot::columns::{Reader, counted};
use crate::snapshot::older::command_line::follows;

/// Limit on the lines of an output.
pub const LINES: usize = 300;

/// The lines to keep of the output of `command`.
pub fn kept(command: &str, output: &[&str]) -> Vec<String> {
    let mut reader = Reader::new(command.split_whitespace().nth(1) == Some("top"), &mask::printed);
    let follows = follows(command);
    let mut out = Vec::new();
    let mut seen = BTreeSet::new();
    // Lines with generated names that are to be sorted.
    let mut named: Vec<String> = Vec::new();
    for line in output {
        let line = reader.masked(&line.replace(|c: char| c.is_control() && c != '\t', "."));
        let progress = line.starts_with("Waiting for ") && line.ends_with("...");
        let once = follows || (!reader.table && line.contains('…'));
        if progress || (once && !line.is_empty() && !seen.insert(line.clone())) {
            continue;
        }
        if line.contains("-…") {
            named.push(line);
        } else {
            out.append(&mut counted(std::mem::take(&mut named)));
            out.push(line);
        }
    }
    out.append(&mut counted(named));
    cut(out)
}

/// Removes blank lines at the end, and lines beyond the limit.
fn cut(mut lines: Vec<String>) -> Vec<String> {
    lines.truncate(lines.iter().rposition(|line| !line.is_empty()).map_or(0, |last| last + 1));
    let more = lines.len().saturating_sub(LINES);
    if more > 0 {
        lines.truncate(LINES);
        lines.push(format!("… {more} more lines"));
    }
    lines
}

#[cfg(test)]
mod tests {
    use super::*;

    fn of(command: &str, output: &str) -> String {
        kept(command, &output.lines().collect::<Vec<_>>()).join("\n")
    }

    #[test]
    fn a_table_keeps_what_the_cluster_says_and_not_when() {
        let earlier = "\
NAME                   READY   STATUS    RESTARTS      AGE     NODE
node-test              1/1     Running   0             66s     worker-1
web-7b46c4b544-7zlrv   1/1     Running   1 (34s ago)   69s     worker-2
web-7b46c4b544-c4pwz   1/1     Running   0             69s     worker-1";
        let later = "\
NAME                   READY   STATUS    RESTARTS       AGE   NODE
node-test              1/1     Running   0              24m   worker-1
web-7b46c4b544-4k5nt   1/1     Running   0              23m   worker-1
web-7b46c4b544-tvx4v   1/1     Running   2 (3m5s ago)   24m   worker-2";
        let expected = "\
NAME  READY  STATUS  RESTARTS  AGE  NODE
node-test  1/1  Running  0  …  worker-1
web-…  1/1  Running  0  …  worker-1
web-…  1/1  Running  …  …  worker-2";
        assert_eq!(of("kubectl get pods -o wide", earlier), expected);
        assert_eq!(of("kubectl get pods -o wide", later), expected);
        let three = "NAME\nweb-7b46c4b544-4k5nt\nweb-7b46c4b544-c4pwz\nweb-7b46c4b544-tvx4v";
        assert_eq!(of("kubectl get pods -o custom-columns=…", three), "NAME\nweb-…  (×3)");
        assert_eq!(of("kubectl get x", "NAME   CPU    AGE\na      100m   100m"), "NAME  CPU  AGE\na  100m  …");
    }

    #[test]
    fn what_comes_again_and_again_is_kept_once() {
        let retries = "evicting pod default/web-7b46c4b544-7zlrv\nerror: will retry after 5s\n".repeat(4);
        assert_eq!(of("kubectl drain w", &retries), "evicting pod default/web-…\nerror: will retry after …");
        let watched = "NAME   STATUS    AGE\nweb    Pending   0s\nweb    Pending   0s\nweb    Running   2s";
        assert_eq!(of("kubectl get pods -w", watched), "NAME  STATUS  AGE\nweb  Pending  …\nweb  Running  …");
        let rollout =
            "Waiting for deployment \"web\" rollout to finish: 1 of 2 updated replicas are available...\nrolled out";
        assert_eq!(of("kubectl rollout status", rollout), "rolled out");
    }

    #[test]
    fn tables_of_etcdctl_keep_words() {
        let table = "\
+-----------------------+---------+---------+-----------+------------+
|       ENDPOINT        | VERSION | DB SIZE | IS LEADER | RAFT INDEX |
+-----------------------+---------+---------+-----------+------------+
| http://127.0.0.1:2379 |  3.6.13 |  106 kB |      true |         75 |";
        let expected = "\
+---+
| ENDPOINT | VERSION | DB SIZE | IS LEADER | RAFT INDEX |
+---+
| http://127.0.0.1:2379 | 3.6.13 | … | true | … |";
        assert_eq!(of("etcdctl endpoint status -w table", table), expected);
    }

    #[test]
    fn a_long_output_is_cut_and_control_characters_are_no_text() {
        let many: String = (0..1_000).map(|i| format!("line {i}\n")).collect();
        let kept = of("kubectl get", &many);
        assert_eq!(kept.lines().count(), LINES + 1);
        assert!(kept.ends_with("… 700 more lines"));
        assert_eq!(of("etcdctl get k", "a\u{1b}[31mb"), "a.[31mb");
    }
}
