//! Shell variables that a page leaves to the reader to set: `kubectl logs ${POD_NAME}` without a `POD_NAME=…`.

use std::collections::BTreeSet;

use crate::objects;
use crate::placeholder::Placeholder;
use crate::{Directive, Page, Step, programs};

/// Variables that every shell has.
#[rustfmt::skip]
const OWN: &[&str] = &[
    "EDITOR", "EUID", "HOME", "HOSTNAME", "IFS", "KUBECONFIG", "KUBE_EDITOR", "LANG", "LINENO", "LOGNAME", "OLDPWD", "PATH",
    "PPID", "PWD", "RANDOM", "SECONDS", "SHELL", "TERM", "UID", "USER",
];

/// The variables in capitals that a page's commands read and none of them sets.
pub fn open_variables(page: &Page) -> BTreeSet<String> {
    let commands = || page.commands().map(|command| command.text.as_str());
    let captured = page.steps.iter().filter_map(|step| match step {
        Step::Directive { directive: Directive::Capture { name, .. }, .. } => Some(name.as_str()),
        _ => None,
    });
    let set: BTreeSet<&str> = commands().flat_map(set).chain(captured).collect();
    let read = commands().flat_map(programs::variables);
    let open = read.filter(|name| {
        name.len() > 1
            && name.chars().all(|c| c.is_ascii_uppercase() || c.is_ascii_digit() || c == '_')
            && !OWN.contains(name)
            && !set.contains(name)
    });
    open.map(str::to_owned).collect()
}

/// Names to which a command may give a value: `A=1`, `export A`, `read A`, `for A in`.
fn set(command: &str) -> Vec<&str> {
    let part = |c: char| c.is_ascii_alphanumeric() || c == '_';
    let name = |word: &str| word.find(|c| !part(c)).unwrap_or(word.len());
    let assigned = command.match_indices('=').filter_map(|(at, _)| {
        let before = command[..at].trim_end_matches('+');
        let start = before.trim_end_matches(part).len();
        (start < before.len()).then_some(&before[start..])
    });
    let words: Vec<&str> = command.split_whitespace().collect();
    let named = words.windows(2).filter(|pair| matches!(pair[0], "declare" | "export" | "for" | "read"));
    assigned.chain(named.map(|pair| &pair[1][..name(pair[1])])).collect()
}

/// The places of a command where such a variable stands, with what it stands for. Text in single quotes is no shell's.
pub fn variables(command: &str, open: &BTreeSet<String>) -> Vec<Placeholder> {
    let mut found = Vec::new();
    let (mut quoted, mut doubled) = (false, false);
    let mut chars = command.char_indices().peekable();
    while let Some((start, c)) = chars.next() {
        match c {
            '\\' => drop(chars.next()),
            '\'' if !doubled => quoted = !quoted,
            '"' if !quoted => doubled = !doubled,
            '$' if !quoted => {
                let rest = &command[start + 1..];
                let (name, length) = match rest.strip_prefix('{') {
                    Some(rest) => rest.split_once('}').map_or(("", 0), |(name, _)| (name, name.len() + 3)),
                    None => {
                        let end = rest.find(|c: char| !c.is_ascii_alphanumeric() && c != '_').unwrap_or(rest.len());
                        (&rest[..end], end + 1)
                    }
                };
                if open.contains(name) {
                    found.push(Placeholder {
                        range: start..start + length,
                        text: name.to_owned(),
                        object: objects::named(name),
                        before: String::new(),
                        behind: String::new(),
                    });
                }
            }
            _ => {}
        }
    }
    found
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn variables_without_a_value_are_open() {
        let page = "```sh\nA=1\nexport SET\nfor I in 1 2; do echo $I; done\n\
                    echo $A $SET $HOME ${POD_NAME} $LEVEL '$QUOTED'\n```\n";
        let page = Page::parse(page).unwrap();
        let open = open_variables(&page);
        assert_eq!(open.iter().map(String::as_str).collect::<Vec<_>>(), ["LEVEL", "POD_NAME", "QUOTED"]);
        let command = "kubectl logs ${POD_NAME} '$QUOTED' \"$LEVEL\"";
        let found: Vec<String> = variables(command, &open).into_iter().map(|it| command[it.range].to_owned()).collect();
        assert_eq!(found, ["${POD_NAME}", "$LEVEL"]);
        assert_eq!(set("größe=1 été=2 éA+=3"), ["e", "A"]);
    }
}
