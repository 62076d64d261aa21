//! Guesses which words the author's cluster has generated, of which no run has a record.
//!
//! The guesses pair the author's names with those of the run, and choose the moment at which a command is typed. They
//! never decide whether a shown output is right.

use std::net::Ipv4Addr;
use std::sync::LazyLock;

use regex::Regex;

use super::form::{Form, RANDOM, compile};

static GUESSES: LazyLock<[(Regex, &'static str); 6]> = LazyLock::new(|| {
    let of_pod = format!("(?:{RANDOM}{{6,10}}|[0-9a-f]{{8,10}})-[0-9a-z]{{5}}");
    let patterns = [
        (Form::Uid.pattern(), "UID"),
        (Form::Time.pattern(), "TIME"),
        (Form::Address.pattern(), "ADDRESS"),
        (format!(r"-(?:{of_pod}|{RANDOM}{{8,10}}|\d{{8,10}}|{RANDOM}{{5}})\b"), "-RANDOM"),
        (Form::Duration.pattern(), "AGE"),
        (Form::NodePort.pattern(), "PORT"),
    ];
    patterns.map(|(pattern, name)| (compile(&pattern), name))
});

/// The text with names for what may be generated.
pub(crate) fn outline(text: &str) -> String {
    let mut text = text.to_owned();
    for (pattern, name) in GUESSES.iter() {
        if pattern.is_match(&text) {
            text = pattern.replace_all(&text, *name).into_owned();
        }
    }
    text
}

/// Components whose static pods are named after their nodes.
const STATIC: &[&str] = &["etcd-", "kube-apiserver-", "kube-controller-manager-", "kube-scheduler-"];

/// Shortest container id that programs print. [characters]
const ID: usize = 12;

/// What a word is if a cluster generates it: `web-RANDOM`, `ADDRESS`. `None` for all other words.
pub(super) fn form(word: &str) -> Option<String> {
    if let Ok(address) = word.parse::<Ipv4Addr>() {
        return (!address.is_loopback() && !address.is_unspecified()).then(|| "ADDRESS".to_owned());
    }
    if word.len() == 5 && word.parse().is_ok_and(|port: u16| (30_000..=32_767).contains(&port)) {
        return Some("PORT".to_owned());
    }
    let id = word.len() >= ID && word.bytes().all(|b| b.is_ascii_hexdigit()) && word.contains(|c: char| c.is_numeric());
    if id {
        return Some("ID".to_owned());
    }
    let of_node = |name: &&&str| word.strip_prefix(**name).is_some_and(|node| node.starts_with(char::is_alphabetic));
    if let Some(component) = STATIC.iter().find(of_node) {
        return Some(format!("{component}NODE"));
    }
    let even = if word.contains('-') { outline(word) } else { return None };
    (even != word && ["-RANDOM", "UID"].iter().any(|part| even.contains(part))).then_some(even)
}
