//! The one filter that takes credentials out of reports and messages.
//!
//! The values of Secret objects never reach a simulation. But rendering copies some of them into other objects, where a
//! message of the API server may quote them. Rendering notes each such text here, and the filter finds it again in any
//! format, however that format escapes it.

use std::collections::BTreeSet;
use std::sync::{LazyLock, Mutex, MutexGuard, PoisonError};

use regex::{Captures, Regex, RegexBuilder};
use serde_json::Value;

const HIDDEN: &str = "REDACTED";
/// Shorter texts occur in a report by chance. [bytes]
const SHORTEST: usize = 6;
/// The same for a word in lower case, such as `production`. [bytes]
const SHORTEST_WORD: usize = 12;
/// What JSON, Markdown or HTML make of the signs between two words of a text.
const SIGNS: &str = r"(?:&#?[0-9a-zA-Z]+;|\\[nrt]|\\u[0-9a-f]{4}|[^0-9a-zA-Z\n])+";

/// Like the record of the files that were read, this belongs to the process. No run reads it.
static NOTED: Mutex<Noted> = Mutex::new(Noted { patterns: BTreeSet::new(), compiled: None });

static USER: LazyLock<Regex> = LazyLock::new(|| {
    // A password may have a slash. A port has only digits.
    let user = r#"[^/\s"<>]+|[^/\s"<>:]+:\d*[^\d/\s"<>@][^\s"<>@]*"#;
    Regex::new(&format!(r"(?<scheme>[a-z]+\\?://)(?<user>{user})@")).expect("it is valid")
});
static PARAMETER: LazyLock<Regex> = LazyLock::new(|| {
    let pattern = r"(?i)(?<name>(?:\?|&|&amp;)[a-z_\\-]*(?:token|key|password|secret|sig|signature)=)[\w%.~+=-]+";
    Regex::new(pattern).expect("it is valid")
});

struct Noted {
    patterns: BTreeSet<String>,
    /// `None` if it is outdated.
    compiled: Option<Regex>,
}

/// The text without the credentials of URLs, and without the confidential texts that rendering has used.
pub fn hide_credentials(text: &str) -> String {
    let text = hide_in_urls(text);
    let mut noted = lock_noted();
    let Noted { patterns, compiled } = &mut *noted;
    if patterns.is_empty() {
        return text;
    }

    let compile = || {
        // Of two patterns that begin alike, the longer one must come first.
        let all = Vec::from_iter(patterns.iter().rev().map(String::as_str)).join("|");
        RegexBuilder::new(&all).size_limit(usize::MAX).build().expect("it has only words and signs")
    };
    compiled.get_or_insert_with(compile).replace_all(&text, HIDDEN).into_owned()
}

/// With HTTP, even the user's name may be a token. With SSH, it is needed and harmless.
pub(super) fn hide_in_urls(text: &str) -> String {
    let hide_user = |found: &Captures<'_>| {
        let is_harmless = found["scheme"].starts_with("ssh") && !found["user"].contains(':');
        if is_harmless { found[0].to_owned() } else { found["scheme"].to_owned() }
    };
    PARAMETER.replace_all(&USER.replace_all(text, hide_user), format!("${{name}}{HIDDEN}")).into_owned()
}

/// Notes a text that no report may have.
pub(super) fn note_confidential(text: &str) {
    const MAX_WORDS: usize = 400;

    let text = text.trim();
    let is_word = text.len() < SHORTEST_WORD && text.bytes().all(|byte| byte.is_ascii_lowercase());
    let words = text.split(|c: char| !c.is_ascii_alphanumeric()).filter(|word| !word.is_empty());
    let words = Vec::from_iter(words.take(MAX_WORDS));
    // A number may also be one of the report, where JSON allows no word.
    let has_letter = text.contains(|c: char| c.is_ascii_alphabetic());
    if words.concat().len() >= SHORTEST && has_letter && !is_word {
        let mut noted = lock_noted();
        if noted.patterns.insert(words.join(SIGNS)) {
            noted.compiled = None;
        }
    }
}

/// The same for each text in the values that a chart gets from a Secret.
pub(super) fn note_confidential_values(values: &Value) {
    match values {
        Value::String(text) => note_confidential(text),
        Value::Array(items) => items.iter().for_each(note_confidential_values),
        Value::Object(fields) => fields.values().for_each(note_confidential_values),
        _ => {}
    }
}

/// The same for a generator's file of variables. A line that is no `KEY=value` becomes a key, which messages quote.
pub(super) fn note_stray_lines(content: &str) {
    let is_key = |key: &str| key.chars().all(|c| c.is_ascii_alphanumeric() || "-._".contains(c));
    for line in content.lines().map(str::trim).filter(|line| !line.starts_with('#')) {
        match line.split_once('=') {
            Some((key, value)) if is_key(key) && !value.trim_matches('=').is_empty() => {}
            Some((key, "")) if is_key(key) => {}
            Some((key, _)) => note_confidential(key),
            None => note_confidential(line),
        }
    }
}

fn lock_noted() -> MutexGuard<'static, Noted> {
    NOTED.lock().unwrap_or_else(PoisonError::into_inner)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn urls_lose_users_and_tokens() {
        let text = "https://ci:p@ss@a.example/b?ref=v1&private_token=abc1 and ssh://git@a.example/b";
        assert_eq!(hide_in_urls(text), "https://a.example/b?ref=v1&private_token=REDACTED and ssh://git@a.example/b");
        assert_eq!(hide_in_urls("http://ci:p/q@a.example http://a:80/b@v1"), "http://a.example http://a:80/b@v1");
    }

    #[test]
    fn a_value_is_found_however_it_is_escaped() {
        for text in ["Tulip<\"harbour\">_9", "production", "123456789"] {
            note_confidential(text);
        }
        let escaped = r#"Tulip<\"harbour\">_9, Tulip&lt;&quot;harbour&quot;&gt;\_9, production, 123456789"#;
        assert_eq!(hide_credentials(escaped), "REDACTED, REDACTED, production, 123456789");
    }
}
