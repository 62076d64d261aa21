//! Differences between two snapshots, as sentences and as a diff.

use std::collections::BTreeSet;

use similar::{Algorithm, ChangeTag, DiffOp, TextDiff, capture_diff_slices};
use simulation::history::histories::count;

use super::sentences::{describe, sentence};
use super::{Command, Exit, History, Made, ObjectHistories, Snapshot, text};

/// Limits on sentences and on lines of the diff.
const FACTS: usize = 12;
const SHOWN: usize = 40;
/// Limit on the length of a line of the diff. [characters]
const WIDTH: usize = 160;
/// Limit on the length of a command quoted in a sentence. [characters]
const QUOTED: usize = 80;
/// Limit on the histories of one name that are paired with each other.
const PAIRED: usize = 50;

/// The differences between a run and its stored snapshot.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Difference {
    /// Differences in how the snapshots were made: seed, profile, settings.
    pub made: Vec<String>,
    /// Differences in what happened, a sentence each.
    pub facts: Vec<String>,
    /// The diff: lines with `- ` before, lines with `+ ` now, and commands without a prefix as context.
    pub lines: Vec<String>,
}

/// Compares what both snapshots contain; `None` if that is equal.
pub fn difference(before: &Snapshot, now: &Snapshot) -> Option<Difference> {
    let mut out = Difference::default();
    let mut outputs = Difference::default();
    commands(&before.commands, &now.commands, &mut out, &mut outputs);
    if let (Some(before), Some(now)) = (&before.objects, &now.objects) {
        objects(before, now, &mut out);
    }
    out.facts.append(&mut outputs.facts);
    out.lines.append(&mut outputs.lines);
    if out.facts.is_empty() {
        return None;
    }
    out.made = made(&before.made, &now.made);
    Some(out)
}

impl Difference {
    /// The report for the terminal.
    pub fn text(&self, coloured: bool) -> String {
        let mut out: Vec<String> = self.made.clone();
        out.extend(self.facts.iter().take(FACTS).cloned());
        if self.facts.len() > FACTS {
            out.push(format!("… and {}", more(self.facts.len() - FACTS, "difference")));
        }
        if !self.lines.is_empty() {
            out.push(String::new());
        }
        out.extend(self.lines.iter().take(SHOWN).map(|line| painted(line, coloured)));
        if self.lines.len() > SHOWN {
            out.push(format!("… {}", more(self.lines.len() - SHOWN, "line")));
        }
        out.join("\n") + "\n"
    }
}

/// `1 more line`, `2 more lines`
fn more(count: usize, noun: &str) -> String {
    format!("{count} more {noun}{}", if count == 1 { "" } else { "s" })
}

fn painted(line: &str, coloured: bool) -> String {
    let text = cut(line, WIDTH);
    match line.as_bytes().first() {
        Some(b'-') if coloured => format!("\x1b[31m{text}\x1b[0m"),
        Some(b'+') if coloured => format!("\x1b[32m{text}\x1b[0m"),
        _ => text,
    }
}

fn cut(text: &str, width: usize) -> String {
    match text.chars().count() > width {
        true => text.chars().take(width).chain(['…']).collect(),
        false => text.to_owned(),
    }
}

/// Differences in how the two were made, as far as both record it.
fn made(before: &Made, now: &Made) -> Vec<String> {
    let mut out = Vec::new();
    let mut report = |what: &str, before: Option<String>, now: Option<String>| {
        if let (Some(before), Some(now)) = (before, now)
            && before != now
        {
            out.push(format!("The snapshot was made with {what}{before}, this run with {now}."));
        }
    };
    report("seed ", before.seed.map(|seed| seed.to_string()), now.seed.map(|seed| seed.to_string()));
    report("profile ", before.profile.clone(), now.profile.clone());
    let list = |settings: &Vec<String>| match settings.is_empty() {
        true => "no --set".to_owned(),
        false => format!("--set {}", settings.join(" --set ")),
    };
    report("", before.settings.as_ref().map(list), now.settings.as_ref().map(list));
    out
}

/// Compares the commands in order. Differences of outputs go into `outputs`, to be shown last, because they mostly
/// follow from the others.
fn commands(before: &[Command], now: &[Command], out: &mut Difference, outputs: &mut Difference) {
    let lines = |commands: &[Command]| commands.iter().map(|command| command.line.clone()).collect::<Vec<_>>();
    for op in capture_diff_slices(Algorithm::Myers, &lines(before), &lines(now)) {
        let (_, old, new) = op.as_tag_tuple();
        let (old, new) = (before.get(old).unwrap_or_default(), now.get(new).unwrap_or_default());
        if let DiffOp::Equal { .. } = op {
            old.iter().zip(new).for_each(|(before, now)| command(before, now, out, outputs));
            continue;
        }
        let pairs = old.len().min(new.len());
        for (before, now) in old.iter().zip(new) {
            let (was, is) = (quoted(&before.line), quoted(&now.line));
            out.facts.push(match was == is {
                true => format!("{is} was given another text"),
                false => format!("{is} was typed, before {was}"),
            });
            changed_lines(None, &before.line.lines().collect::<Vec<_>>(), &now.line.lines().collect::<Vec<_>>(), out);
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
    match (before.exit, now.exit) {
        (was, is) if was == is => {}
        (Exit::Unknown, _) | (_, Exit::Unknown) => {}
        (Exit::Code(was), Exit::Code(is)) => out.facts.push(format!("{name} exited with {is}, before with {was}")),
        (_, Exit::Running) => out.facts.push(format!("{name} was still running at the end, unlike before")),
        (_, Exit::Code(is)) => {
            out.facts.push(format!("{name} exited with {is}, before it was still running at the end"))
        }
    }
    if before.output != now.output {
        outputs.facts.push(match (before.output.is_empty(), now.output.is_empty()) {
            (false, true) => format!("{name} printed nothing, unlike before"),
            (true, false) => format!("{name} printed something, unlike before"),
            _ => format!("{name} printed something else"),
        });
        changed_lines(
            Some(&format!("$ {}", now.line.lines().next().unwrap_or_default())),
            &before.output,
            &now.output,
            outputs,
        );
    }
}

fn changed_lines<T: AsRef<str>>(title: Option<&str>, before: &[T], now: &[T], out: &mut Difference) {
    let (before, now): (Vec<&str>, Vec<&str>) =
        (before.iter().map(AsRef::as_ref).collect(), now.iter().map(AsRef::as_ref).collect());
    out.lines.extend(title.map(str::to_owned));
    let diff = TextDiff::from_slices(&before, &now);
    out.lines.extend(diff.iter_all_changes().filter_map(|change| match change.tag() {
        ChangeTag::Delete => Some(format!("- {}", change.value())),
        ChangeTag::Insert => Some(format!("+ {}", change.value())),
        ChangeTag::Equal => None,
    }));
}

/// The first line of a command, quoted and shortened for a sentence.
fn quoted(line: &str) -> String {
    format!("`{}`", cut(line.lines().next().unwrap_or_default(), QUOTED))
}

fn objects(before: &ObjectHistories, now: &ObjectHistories, out: &mut Difference) {
    let none = Vec::new();
    for subject in before.keys().chain(now.keys()).collect::<BTreeSet<_>>() {
        let (old, new) = (before.get(subject).unwrap_or(&none), now.get(subject).unwrap_or(&none));
        if old == new {
            continue;
        }
        let (mut removed, mut added) = (without(old, new), without(new, old));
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
        let (before, now) = (states(&before[*was]), states(&now[*is]));
        let others = before.symmetric_difference(&now);
        others.map(|state| if state.starts_with("on ") { 1 } else { 3 }).sum::<u32>()
    })
}

#[cfg(test)]
mod tests {
    use super::super::Subject;
    use super::*;

    fn snapshot(commands: &[(&str, i32, &str)], objects: &[(&str, &str, &str, u64)]) -> Snapshot {
        let commands = commands.iter().map(|(line, code, output)| Command {
            line: line.to_string(),
            exit: Exit::Code(*code),
            output: output.lines().map(str::to_owned).collect(),
        });
        let mut histories = ObjectHistories::new();
        for (kind, name, states, count) in objects {
            let subject = Subject { kind: kind.to_string(), name: name.to_string() };
            histories.entry(subject).or_default().push(History { states: states.to_string(), count: *count });
        }
        let made = Made { seed: Some(1), profile: Some("laptop".into()), settings: Some(Vec::new()) };
        Snapshot { made, commands: commands.collect(), objects: Some(histories) }
    }

    #[test]
    fn the_same_is_no_difference_whatever_the_seed() {
        let before = snapshot(&[("kubectl get pods", 0, "a")], &[("Pod", "default/a", "created", 1)]);
        let mut now = before.clone();
        now.made.seed = Some(2);
        assert_eq!(difference(&before, &now), None);
    }

    #[test]
    fn what_happened_otherwise_is_told_in_words_and_shown() {
        let before = snapshot(
            &[("kubectl get pods", 0, "NAME\na\nb"), ("kubectl get nodes", 0, "w1")],
            &[("Pod", "default/web-…", "created, on worker-1, Running, ready", 3), ("Pod", "shop/a", "created", 1)],
        );
        let mut now = snapshot(
            &[("kubectl get pods", 1, "NAME\na\nc"), ("kubectl delete node w1", 0, ""), ("kubectl get nodes", 0, "w1")],
            &[
                ("Pod", "default/web-…", "created, on worker-1, Running, ready", 1),
                ("Pod", "default/web-…", "created, on worker-2, Running, ready", 2),
                ("Pod", "shop/a", "created, on worker-1, Failed", 1),
                ("Secret", "default/s", "created", 1),
            ],
        );
        now.made.seed = Some(7);
        let shown = difference(&before, &now).unwrap().text(false);
        let expected = "\
The snapshot was made with seed 1, this run with 7.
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
        before.commands[0].exit = Exit::Unknown;
        let now = snapshot(&[("kubectl get pods", 1, "a")], &[("Pod", "default/a", "created", 1)]);
        assert_eq!(difference(&before, &now), None);
    }

    #[test]
    fn a_long_difference_is_cut() {
        let many: String = (0..500).map(|i| format!("line {i}\n")).collect();
        let before = snapshot(&[("kubectl get pods", 0, &many)], &[]);
        let now = snapshot(&[("kubectl get pods", 0, &many.replace("line", "row"))], &[]);
        let text = difference(&before, &now).unwrap().text(false);
        assert_eq!(text.lines().count(), 1 + 1 + SHOWN + 1);
        assert!(text.ends_with("… 961 more lines\n"), "{text}");
    }
}
