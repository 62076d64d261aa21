//! What differs between two clusters in which the same commands were typed.

use std::net::Ipv4Addr;
use std::sync::LazyLock;

use regex::Regex;

/// Random parts of names have no vowels and none of 0, 1, 3 (apimachinery `util/rand`); hashes of templates neither.
/// Those of older versions are decimal numbers.
const RANDOM: &str = "[bcdfghjklmnpqrstvwxz2456789]";

/// What is generated, in the order in which it is looked for, with what stands for it.
static GENERATED: LazyLock<Vec<(Regex, &'static str)>> = LazyLock::new(|| {
    let day = "(?:Mon|Tue|Wed|Thu|Fri|Sat|Sun)";
    let month = "(?:Jan|Feb|Mar|Apr|May|Jun|Jul|Aug|Sep|Oct|Nov|Dec)";
    let clock = r"\d\d:\d\d:\d\d(?:\.\d+)?";
    let patterns = [
        ("[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}".to_owned(), "UID"),
        (format!(r"\d{{4}}-\d\d-\d\d[T ]{clock}(?:Z| ?[+-]\d\d:?\d\d)?"), "TIME"),
        (format!(r"{day}, \d\d {month} \d{{4}} {clock} [+-]\d{{4}}"), "TIME"),
        (format!(r"{day} {month} +\d+ {clock}(?: [AP]M)?(?: [A-Z]{{3,4}})? \d{{4}}"), "TIME"),
        (format!(r"{month} +\d+ (?:\d\d:\d\d|\d{{4}})\b"), "TIME"),
        (r"\b(?:containerd|cri-o|docker|docker-pullable)://\S+".to_owned(), "CONTAINER"),
        (r"\bsha256:[0-9a-f]+".to_owned(), "DIGEST"),
        (r"(?:127\.0\.0\.1|\[::1\]):\d{5}\b".to_owned(), "LOCAL"),
        (r"\b\d{1,3}(?:\.\d{1,3}){3}\b".to_owned(), "ADDRESS"),
        (format!(r"-(?:{RANDOM}{{6,10}}|[0-9a-f]{{8,10}}|\d{{8,10}})-[0-9a-z]{{5}}\b"), "-RANDOM"),
        (format!(r"-(?:{RANDOM}{{8,10}}|\d{{8,10}})\b"), "-RANDOM"),
        (format!(r"-{RANDOM}{{5}}\b"), "-RANDOM"),
        (r"\b(?:\d+(?:\.\d+)?(?:ms|[smhdy]))+\b|<unknown>|<invalid>".to_owned(), "AGE"),
        (r"\b3[0-2]\d{3}(/(?:TCP|UDP|SCTP))".to_owned(), "PORT$1"),
        (r":3[0-2]\d{3}\b".to_owned(), ":PORT"),
        // Older versions print times without quotes.
        (r#""(TIME|UID)""#.to_owned(), "$1"),
        (r#"\b(resourceVersion|generation|observedGeneration): "?\d+"?"#.to_owned(), "$1: NUMBER"),
    ];
    patterns.into_iter().filter_map(|(pattern, name)| Some((Regex::new(&pattern).ok()?, name))).collect()
});

/// Columns whose values belong to the machines or to the moment.
const COLUMNS: &[&str] = &[
    "AGE",
    "CONTAINER-RUNTIME",
    "CPU(cores)",
    "CPU%",
    "CPU(%)",
    "KERNEL-VERSION",
    "LAST SEEN",
    "MEMORY(bytes)",
    "MEMORY%",
    "MEMORY(%)",
    "NODE",
    "OS-IMAGE",
];

/// The text with names for what is generated.
pub(crate) fn replaced(text: &str) -> String {
    let mut text = text.to_owned();
    for (pattern, name) in GENERATED.iter() {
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
    let even = if word.contains('-') { replaced(word) } else { return None };
    (even != word && ["-RANDOM", "UID"].iter().any(|part| even.contains(part))).then_some(even)
}

/// Whether all values of a column are generated.
pub(super) fn is_column(name: &str) -> bool {
    COLUMNS.contains(&name)
}
