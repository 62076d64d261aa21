//! The files that a click copies into Katacoda's editor: `<pre class="file" data-filename="a.yaml">`.

use std::collections::BTreeMap;

use crate::Step;
use crate::lines::Lines;
use crate::markup::{Cleaned, arguments, end_of_element};

const OPEN: &str = "<pre ";
/// `&amp;` comes last, so that nothing is decoded twice.
const ENTITIES: [(&str, &str); 5] = [("&lt;", "<"), ("&gt;", ">"), ("&quot;", "\""), ("&#39;", "'"), ("&amp;", "&")];

/// For each such element, the whole file after the click.
pub(crate) fn editor_files(cleaned: &Cleaned, lines: &Lines<'_>) -> Vec<Step> {
    let mut files: BTreeMap<&str, String> = BTreeMap::new();
    let mut steps = Vec::new();
    let mut end = 0;
    for line in 1..=lines.count() {
        if lines.start(line) < end || !lines.get(line).trim_start().starts_with(OPEN) || cleaned.note(line).is_code {
            continue;
        }
        let Some((element, rest)) = lines.text[lines.start(line)..].split_once("</pre>") else { break };
        end = lines.text.len() - rest.len();

        let Some(tag_end) = end_of_element(element) else { continue };
        let attribute = |name: &str| arguments(&element[..tag_end]).find(|(key, _)| *key == name).map(|(_, it)| it);
        let Some(name) = attribute("data-filename").filter(|name| !name.is_empty()) else { continue };

        let content = decoded(&element[tag_end + 1..]);
        let content = content.strip_prefix('\n').unwrap_or(&content).trim_end();
        let before = files.get(name).map_or("", String::as_str);
        let text = match (attribute("data-target"), attribute("data-marker").map(decoded)) {
            (Some("replace"), _) => format!("{content}\n"),
            (Some("append") | None, _) => format!("{before}{content}\n"),
            (Some("prepend"), _) => format!("{content}\n{before}"),
            (Some("insert"), Some(marker)) if before.contains(&marker) => before.replacen(&marker, content, 1),
            _ => continue,
        };

        files.insert(name, text.clone());
        let names = vec![name.to_owned()];
        steps.push(Step::File { line, names, example: None, text, language: String::new(), named: true });
    }
    steps
}

fn decoded(html: &str) -> String {
    ENTITIES.iter().fold(html.replace("\r\n", "\n"), |text, (entity, sign)| text.replace(entity, sign))
}
