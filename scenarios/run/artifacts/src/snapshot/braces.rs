//! Joins lines that differ only in an object's name, with the braces of a shell: `service/{cart,mail,web} created`.

use std::collections::BTreeMap;

const MIN_NAMES: usize = 3;
/// Maximum length of the names in one line. [bytes]
const MAX_WIDTH: usize = 80;

/// Each group takes the place of its first line.
pub(super) fn fold(lines: &[String]) -> Vec<String> {
    let mut groups: BTreeMap<(&str, &str), Vec<&str>> = BTreeMap::new();
    for (kind, name, rest) in lines.iter().filter_map(|line| plain_parts(line)) {
        groups.entry((kind, rest)).or_default().push(name);
    }
    groups.retain(|_, names| names.len() >= MIN_NAMES);

    let mut folded = Vec::new();
    for line in lines {
        let group = plain_parts(line).and_then(|(kind, _, rest)| Some((kind, groups.get_mut(&(kind, rest))?, rest)));
        let Some((kind, names, rest)) = group else {
            folded.push(line.clone());
            continue;
        };

        for list in lists(&std::mem::take(names)) {
            folded.push(if list.contains(',') {
                format!("{kind}/{{{list}}}{rest}")
            } else {
                format!("{kind}/{list}{rest}")
            });
        }
    }
    folded
}

pub(super) fn unfold(line: &str) -> Vec<String> {
    let unfolded = parts(line).and_then(|(kind, names, rest)| {
        let names = names.strip_prefix('{')?.strip_suffix('}')?;
        Some(names.split(',').map(|name| format!("{kind}/{name}{rest}")).collect())
    });
    unfolded.unwrap_or_else(|| vec![line.to_owned()])
}

/// The kind, the name and the rest of a line.
fn parts(line: &str) -> Option<(&str, &str, &str)> {
    let object = line.split(' ').next()?.trim_end_matches(':');
    let (kind, name) = object.split_once('/')?;
    Some((kind, name, &line[object.len()..]))
}

fn plain_parts(line: &str) -> Option<(&str, &str, &str)> {
    parts(line).filter(|(_, name, _)| !name.contains([',', '{', '}']))
}

fn lists(names: &[&str]) -> Vec<String> {
    let mut lists: Vec<String> = Vec::new();
    for name in names {
        match lists.last_mut().filter(|list| list.len() + name.len() < MAX_WIDTH) {
            Some(list) => list.extend([",", name]),
            None => lists.push((*name).to_owned()),
        }
    }
    lists
}
