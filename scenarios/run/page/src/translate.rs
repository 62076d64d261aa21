//! Commands with the names of the run instead of those of the page's author.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::LazyLock;

use regex::Regex;

/// What gives a port or an address a value: flags of kubectl, and fields of manifests.
static FLAG: LazyLock<Option<Regex>> =
    LazyLock::new(|| Regex::new(r#"\s--(?:[a-z]+-)*(?:address|ip|port)[= ]"?([0-9.]+)"#).ok());
static FIELD: LazyLock<Option<Regex>> =
    LazyLock::new(|| Regex::new(r#"(?:[pP]ort|IPs?)(?:":\s*|:\s+)\[?"?([0-9.]+)"#).ok());
static FORWARDED: LazyLock<Option<Regex>> =
    LazyLock::new(|| Regex::new(r"\sport-forward\s[^\n]*?\s:?([0-9]+)(?::|\s|$)").ok());

/// The command with the names of this run. `names` are pairs of [`renamed`](crate::renamed), from the outputs so far;
/// later ones win.
///
/// Whole names are replaced, wherever they stand: `pod/NAME`, `NAME:/path`, `http://ADDRESS:PORT/`. An address or a
/// port to which the command itself gives that value stays: `--node-port=30080`.
pub fn translate(command: &str, names: &[(String, String)]) -> String {
    let own: BTreeMap<&str, &str> = names.iter().map(|(shown, own)| (shown.as_str(), own.as_str())).collect();
    if own.is_empty() {
        return command.to_owned();
    }
    let defined = defined(command);
    let find = |word: &str| own.get(word).filter(|_| !defined.contains(word)).map(|own| (*own).to_owned());
    let in_name = |c: char| c.is_ascii_alphanumeric() || matches!(c, '-' | '.' | '_');
    // Other names may have an address in them: `web.10.0.0.5.nip.io`, `10.0.0.5-10.0.0.9`.
    let within =
        |word: &str| replace(word, |c| c.is_ascii_alphanumeric() || c == '.', |host| with_address(host, &find));
    replace(command, in_name, |word| find(word).unwrap_or_else(|| within(word)))
}

/// A host name with the address in it replaced.
fn with_address(host: &str, find: &impl Fn(&str) -> Option<String>) -> String {
    let labels: Vec<&str> = host.split('.').collect();
    let is_number = |label: &&str| !label.is_empty() && label.bytes().all(|b| b.is_ascii_digit());
    let numbers = labels.iter().position(is_number).unwrap_or(labels.len());
    let (before, rest) = labels.split_at(numbers);
    let (address, behind) = rest.split_at(rest.iter().position(|label| !is_number(label)).unwrap_or(rest.len()));
    match find(&address.join(".")).filter(|_| address.len() == 4) {
        Some(own) => [before, &[own.as_str()], behind].concat().join("."),
        None => host.to_owned(),
    }
}

/// Replaces the words that consist of some characters. Signs around them are no part of them.
fn replace(text: &str, part: impl Fn(char) -> bool, own: impl Fn(&str) -> String) -> String {
    let mut replaced = String::with_capacity(text.len());
    let mut rest = text;
    while let Some(start) = rest.find(|c: char| part(c) && c.is_ascii_alphanumeric()) {
        let run = &rest[start..];
        let run = &run[..run.find(|c| !part(c)).unwrap_or(run.len())];
        let word = run.trim_end_matches(|c: char| !c.is_ascii_alphanumeric());
        replaced.push_str(&rest[..start]);
        replaced.push_str(&own(word));
        rest = &rest[start + word.len()..];
    }
    replaced + rest
}

/// Addresses and ports to which a command gives their values.
fn defined(command: &str) -> BTreeSet<&str> {
    let mut defined = BTreeSet::new();
    let mut add = |pattern: &'static LazyLock<Option<Regex>>, text| {
        let found = pattern.iter().flat_map(|pattern| pattern.captures_iter(text));
        defined.extend(found.filter_map(|found| found.get(1)).map(|value| value.as_str()));
    };
    add(&FIELD, command);
    for part in command.split(['|', ';', '&']) {
        // Behind the dashes, flags belong to a program in a container.
        if let Some(at) = part.find("kubectl ") {
            let options = part[at..].split(" -- ").next().unwrap_or_default();
            add(&FLAG, options);
            add(&FORWARDED, options);
        }
    }
    defined
}
