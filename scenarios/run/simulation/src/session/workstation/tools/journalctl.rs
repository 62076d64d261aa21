//! `journalctl` for the kubelet and the container runtime.

use wavetank_engine::kernel::Instant;

use super::super::node::Unit;
use super::{Done, Line};
use crate::session::workstation::hosts::Hosts;

const VALUED: [&str; 6] = ["S", "lines", "n", "since", "u", "unit"];
/// Options without a value. Most are about the pager, and change nothing here.
const PLAIN: [&str; 13] =
    ["b", "boot", "catalog", "e", "f", "follow", "full", "l", "no-pager", "pager-end", "r", "reverse", "x"];
/// Lines before those that `--follow` waits for.
const LAST_LINES: usize = 10;

pub(super) fn run(hosts: &mut Hosts<'_>, args: &[String]) -> Done {
    let line = Line::of(&separate(args), &VALUED, usize::MAX);
    let is_known = |name: &str| VALUED.contains(&name) || PLAIN.contains(&name);
    if let Some((name, _)) = line.options.iter().find(|(name, _)| !is_known(name)) {
        return Done::Missing(format!("journalctl {}{name}", if name.len() > 1 { "--" } else { "-" }));
    }
    let named = line.options.iter().filter(|(name, _)| name == "u" || name == "unit").map(|(_, name)| name);
    let units: Result<Vec<Unit>, &String> =
        named.chain(&line.operands).map(|name| Unit::named(name).ok_or(name)).collect();
    let units = match units {
        Ok(units) if units.is_empty() => Unit::ALL.to_vec(),
        Ok(units) => units,
        Err(name) => return Done::Missing(format!("journalctl -u {name}")),
    };
    let since = line.value(&["since", "S"]).unwrap_or("today");
    let Some(ago) = seconds_ago(since) else { return Done::Missing(format!("journalctl --since {since}")) };
    let since = Instant::from_nanos(hosts.world.now().as_nanos().saturating_sub(ago.saturating_mul(1_000_000_000)));
    let mut lines = hosts.journal(hosts.current_node(), &units, since);
    let follows = line.has(&["f", "follow"]);
    let count = line.value(&["n", "lines"]).and_then(|count| count.parse().ok()).or(follows.then_some(LAST_LINES));
    lines.drain(..lines.len().saturating_sub(count.unwrap_or(usize::MAX)));
    if line.has(&["r", "reverse"]) {
        lines.reverse();
    }
    match lines.concat() {
        text if follows => Done::Follows(text, units),
        text if text.is_empty() => Done::printed("-- No entries --\n"),
        text => Done::printed(text),
    }
}

/// `-xeu` as `-x -e -u`, and `-n20` as `-n 20`.
fn separate(args: &[String]) -> Vec<String> {
    let mut words = Vec::new();
    for arg in args {
        let letters = arg.strip_prefix('-').filter(|rest| rest.starts_with(|c: char| c.is_ascii_alphabetic()));
        let Some(letters) = letters else {
            words.push(arg.clone());
            continue;
        };
        let end = letters.find(['S', 'n', 'u']).map_or(letters.len(), |at| at + 1);
        words.extend(letters[..end].chars().map(|letter| format!("-{letter}")));
        words.extend((end < letters.len()).then(|| letters[end..].to_owned()));
    }
    words
}

/// Reads `5 minutes ago`, `-2h` and `today`.
fn seconds_ago(text: &str) -> Option<u64> {
    if text == "today" {
        return Some(u64::MAX);
    }
    let span = text.strip_suffix(" ago").or(text.strip_prefix('-'))?;
    let (number, unit) = span.split_at(span.find(|c: char| !c.is_ascii_digit())?);
    let units = [('s', 1), ('m', 60), ('h', 3_600), ('d', 86_400)];
    let (_, seconds) = units.into_iter().find(|(letter, _)| unit.trim_start().starts_with(*letter))?;
    number.parse::<u64>().ok()?.checked_mul(seconds)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn options_may_stand_together_and_times_are_relative() {
        assert_eq!(
            separate(&["-xeu", "kubelet", "-n20"].map(str::to_owned)),
            ["-x", "-e", "-u", "kubelet", "-n", "20"]
        );
        assert_eq!(["5 min ago", "-2h", "10:00"].map(seconds_ago), [Some(300), Some(7_200), None]);
    }
}
