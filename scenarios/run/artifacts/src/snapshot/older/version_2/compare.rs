//! Differences between two snapshots, as sentences and as a diff.

use std::collections::BTreeSet;

use similar::{Algorithm, DiffOp, capture_diff_slices};

use super::histories::{History, ObjectHistories, Subject, count};
use super::sentences::{describe, sentence};
use super::{Command, Results, text};
use crate::snapshot::report::{Difference, changed_exit, changed_lines, quoted};

/// Limit on the histories of one name that are paired with each other.
const PAIRED: usize = 50;

/// Compares what both snapshots contain.
pub(super) fn results(before: &Results, now: &Results) -> Difference {
    let mut out = Difference::default();
    let mut outputs = Difference::default();
    commands(&before.commands, &now.commands, &mut out, &mut outputs);
    if let (Some(before), Some(now)) = (&before.objects, &now.objects) {
        objects(before, now, &mut out);
    }
    out.facts.append(&mut outputs.facts);
    out.lines.append(&mut outputs.lines);
    out
}

/// Compares the commands in order. Differences of outputs go into `outputs`, to be shown last, because they mostly
/// follow from the others.
fn commands(before: &[Command], now: &[Command], out: &mut Difference, outputs: &mut Difference) {
    let lines = |commands: &[Command]| commands.iter().map(|command| command.line.clone()).collect::<Vec<_>>();
    // `Myers` may miss equal commands in a long list, and would then compare other ones.
    for op in capture_diff_slices(Algorithm::RawMyers, &lines(before), &lines(now)) {
        let (_, old, new) = op.as_tag_tuple();
        let old = before.get(old).unwrap_or_default();
        let new = now.get(new).unwrap_or_default();
        if let DiffOp::Equal { .. } = op {
            old.iter().zip(new).for_each(|(before, now)| command(before, now, out, outputs));
            continue;
        }
        let pairs = old.len().min(new.len());
        for (before, now) in old.iter().zip(new) {
            let was = quoted(&before.line);
            let is = quoted(&now.line);
            out.facts.push(match was == is {
                true => format!("{is} was given another text"),
                false => format!("{is} was typed, before {was}"),
            });
            out.lines.extend(changed_lines(&Vec::from_iter(before.line.lines()), &Vec::from_iter(now.line.lines())));
        }
        for removed in old.iter().skip(pairs) {
            out.facts.push(format!("{} was not typed, unlike before", quoted(&removed.line)));
        }
        for added in new.iter().skip(pairs) {
            out.facts.push(format!("{} was typed, unlike before", quoted(&added.line)));
        }
    }
}

/// Compares two runs of the same command.
fn command(before: &Command, now: &Command, out: &mut Difference, outputs: &mut Difference) {
    let name = quoted(&now.line);
    if let Some((was, is)) = before.exit.zip(now.exit) {
        out.facts.extend(changed_exit(&now.line, was, is));
    }
    if before.output != now.output {
        outputs.facts.push(match (before.output.is_empty(), now.output.is_empty()) {
            (false, true) => format!("{name} printed nothing, unlike before"),
            (true, false) => format!("{name} printed something, unlike before"),
            _ => format!("{name} printed something else"),
        });
        outputs.lines.push(format!("$ {}", now.line.lines().next().unwrap_or_default()));
        outputs.lines.extend(changed_lines(&before.output, &now.output));
    }
}

fn objects(before: &ObjectHistories, now: &ObjectHistories, out: &mut Difference) {
    let none = Vec::new();
    for subject in before.keys().chain(now.keys()).collect::<BTreeSet<_>>() {
        let old = before.get(subject).unwrap_or(&none);
        let new = now.get(subject).unwrap_or(&none);
        if old == new || is_written_late(subject, old, new) {
            continue;
        }
        let mut removed = without(old, new);
        let mut added = without(new, old);
        if removed.is_empty() && added.is_empty() {
            out.facts.push(format!("{} went through its lives in another order", describe(subject, 1)));
        }
        for history in &removed {
            out.lines.push(format!("- {}: {}", text::title(subject), text::states(history)));
        }
        for history in &added {
            out.lines.push(format!("+ {}: {}", text::title(subject), text::states(history)));
        }
        while let Some((was, is)) = most_alike(&removed, &added) {
            let count = removed[was].count.min(added[is].count);
            let what = sentence(&removed[was].states, &added[is].states);
            out.facts.push(format!("{} {what}", describe(subject, count)));
            take(&mut removed, was, count);
            take(&mut added, is, count);
        }
        for history in removed {
            out.facts.push(format!(
                "{} was not there, before it was: {}",
                describe(subject, history.count),
                history.states
            ));
        }
        for history in added {
            out.facts.push(format!("{} was not there before: {}", describe(subject, history.count), history.states));
        }
    }
}

/// The APIService of a cluster's metrics server exists before the script, but is written when it is first needed. So
/// its creation is no difference.
fn is_written_late(subject: &Subject, before: &[History], now: &[History]) -> bool {
    subject.kind == "APIService"
        && subject.name == "v1beta1.metrics.k8s.io"
        && before.iter().chain(now).all(|history| history.states == "created")
}

/// The histories that `others` lacks, or has fewer times.
fn without(histories: &[History], others: &[History]) -> Vec<History> {
    let mut out: Vec<History> = Vec::new();
    for History { states, .. } in histories {
        let more = count(histories, states).saturating_sub(count(others, states));
        if more > 0 && out.iter().all(|known| known.states != *states) {
            out.push(History { states: states.clone(), count: more });
        }
    }
    out
}

fn take(histories: &mut Vec<History>, place: usize, count: u64) {
    if let Some(history) = histories.get_mut(place) {
        history.count -= count;
    }
    histories.retain(|history| history.count > 0);
}

/// The most similar pair of histories. Equal states count more than equal nodes.
fn most_alike(before: &[History], now: &[History]) -> Option<(usize, usize)> {
    let pairs = (0..before.len().min(PAIRED)).flat_map(|was| (0..now.len().min(PAIRED)).map(move |is| (was, is)));
    pairs.min_by_key(|(was, is)| {
        let states = |history: &History| history.states.split(", ").map(str::to_owned).collect::<BTreeSet<_>>();
        let before = states(&before[*was]);
        let now = states(&now[*is]);
        let others = before.symmetric_difference(&now);
        others.map(|state| if state.starts_with("on ") { 1 } else { 3 }).sum::<u32>()
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::snapshot::report::SHOWN;
    use crate::snapshot::step::Exit;

    fn snapshot(commands: &[(&str, i32, &str)], objects: &[(&str, &str, &str, u64)]) -> Results {
        let commands = commands.iter().map(|(line, code, output)| Command {
            line: line.to_string(),
            exit: Some(Exit::Code(*code)),
            output: output.lines().map(str::to_owned).collect(),
        });
        let mut histories = ObjectHistories::new();
        for (kind, name, states, count) in objects {
            let subject = Subject { kind: kind.to_string(), name: name.to_string() };
            histories.entry(subject).or_default().push(History { states: states.to_string(), count: *count });
        }
        Results { commands: commands.collect(), objects: Some(histories) }
    }

    #[test]
    fn what_happened_otherwise_is_told_in_words_and_shown() {
        let before = snapshot(
            &[("kubectl get pods", 0, "NAME\na\nb"), ("kubectl get nodes", 0, "w1")],
            &[("Pod", "default/web-…", "created, on worker-1, Running, ready", 3), ("Pod", "shop/a", "created", 1)],
        );
        let now = snapshot(
            &[("kubectl get pods", 1, "NAME\na\nc"), ("kubectl delete node w1", 0, ""), ("kubectl get nodes", 0, "w1")],
            &[
                ("Pod", "default/web-…", "created, on worker-1, Running, ready", 1),
                ("Pod", "default/web-…", "created, on worker-2, Running, ready", 2),
                ("Pod", "shop/a", "created, on worker-1, Failed", 1),
                ("Secret", "default/s", "created", 1),
            ],
        );
        let shown = results(&before, &now).text(false);
        let expected = "\
`kubectl get pods` exited with 1, before with 0
`kubectl delete node w1` was typed, unlike before
pod web-… (×2) was bound to worker-2, before to worker-1
pod shop/a was bound to worker-1, before to no node; it failed, unlike before
secret s was not there before: created
`kubectl get pods` printed something else

- Pod default/web-…: created, on worker-1, Running, ready (×2)
+ Pod default/web-…: created, on worker-2, Running, ready (×2)
- Pod shop/a: created
+ Pod shop/a: created, on worker-1, Failed
+ Secret default/s: created
$ kubectl get pods
- b
+ c
";
        assert_eq!(shown, expected);
    }

    #[test]
    fn what_one_of_them_does_not_know_is_not_compared() {
        let mut before = snapshot(&[("kubectl get pods", 0, "a")], &[]);
        before.objects = None;
        before.commands[0].exit = None;
        let now = snapshot(&[("kubectl get pods", 1, "a")], &[("Pod", "default/a", "created", 1)]);
        assert_eq!(results(&before, &now), Difference::default());
    }

    #[test]
    fn a_long_difference_is_cut() {
        let many: String = (0..500).map(|i| format!("line {i}\n")).collect();
        let before = snapshot(&[("kubectl get pods", 0, &many)], &[]);
        let now = snapshot(&[("kubectl get pods", 0, &many.replace("line", "row"))], &[]);
        let text = results(&before, &now).text(false);
        assert_eq!(text.lines().count(), 1 + 1 + SHOWN + 1);
        assert!(text.ends_with("… 961 more lines\n"), "{text}");
    }
}
