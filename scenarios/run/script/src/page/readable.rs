//! What a command has printed, as text that a page can show.

use std::borrow::Cow;
use std::sync::LazyLock;

use regex::{Captures, Regex};
use simulation::number::with_commas;

/// How much is shown of a value in a watch, which prints the whole object for each change. [characters]
const WATCHED: usize = 60;

/// An object as the API server stores it in etcd, perhaps below the lines of a watch event: in JSON, in protobuf.
static STORED: LazyLock<Vec<Regex>> = LazyLock::new(|| {
    let event = r"(?m:^(PUT\r?\n[^\n]*\n))?";
    let frame = r"k8s\x00\r?\n(?s:.)\r?\n(?s:.{1,2}?)([\w./-]+)\x12(?s:.{1,2}?)([A-Za-z0-9]+)\x12(?s:.{1,4}?)";
    let contents = [r#"(\{"[^\n]*\})\x1a\x00"\x10application/json"#, r#"((?s:.*?))\x1a\x00"\x00"#];
    contents.iter().filter_map(|content| Regex::new(&format!("{event}{frame}{content}")).ok()).collect()
});

/// An output without the lines that a progress meter has overwritten, and with each of etcd's binary values on a line.
pub(crate) fn readable(output: &str) -> Cow<'_, str> {
    if !output.contains(['\0', '\r']) {
        return Cow::Borrowed(output);
    }
    let output =
        STORED.iter().fold(output.to_owned(), |output, stored| stored.replace_all(&output, value).into_owned());
    let lines = output.split('\n').map(|line| line.trim_end_matches('\r').rsplit('\r').next().unwrap_or_default());
    Cow::Owned(lines.collect::<Vec<_>>().join("\n"))
}

fn value(found: &Captures<'_>) -> String {
    let event = found.get(1).map_or("", |event| event.as_str());
    let object = &found[4].replace(|letter: char| letter.is_control() || letter == char::REPLACEMENT_CHARACTER, ".");
    let start = format!("{event}k8s..{}..{}..", &found[2], &found[3]);
    match object.char_indices().nth(WATCHED).filter(|_| !event.is_empty()) {
        Some((end, _)) => format!("{start}{}… ({} bytes)", &object[..end], with_commas(object.len() as u64)),
        None => start + object.as_str(),
    }
}
