//! KYAML, the subset of YAML with braces and quoted strings that `kubectl -o kyaml` prints.
//!
//! Models: sigs.k8s.io/yaml kyaml/kyaml.go.

use go::strconv::{parse_int, quote};
use serde_json::Value;

use crate::yaml_out::KeyOrder;

/// The object as a document, beginning with `---` and ending with a line end.
pub fn document(value: &Value, order: KeyOrder) -> String {
    format!("---\n{}\n", render(value, order, ""))
}

fn render(value: &Value, order: KeyOrder, indent: &str) -> String {
    let deeper = format!("{indent}  ");
    let mut lines = String::new();
    match value {
        Value::Object(map) if !map.is_empty() => {
            for (key, value, order) in order.arrange(map) {
                let key = if is_plain(key) { key.clone() } else { format!("\"{}\"", escape(key, "\\t")) };
                lines.push_str(&format!("{deeper}{key}: {},\n", render(value, order, &deeper)));
            }
            format!("{{\n{lines}{indent}}}")
        }
        Value::Array(items) if items.iter().all(|item| item.is_object() || item.is_array()) => {
            let items: Vec<String> = items.iter().map(|item| render(item, order, indent)).collect();
            format!("[{}]", items.join(", "))
        }
        Value::Array(items) => {
            for item in items {
                lines.push_str(&format!("{deeper}{},\n", render(item, order, &deeper)));
            }
            format!("[\n{lines}{indent}]")
        }
        Value::String(text) if text.contains('\n') => {
            for line in text.split_inclusive('\n') {
                // YAML drops the blanks at the start of a folded line, unless a backslash protects them.
                let start = if line != "\n" && line.starts_with(char::is_whitespace) { '\\' } else { ' ' };
                lines.push_str(&format!("{deeper}{start}{}\\\n", escape(line, "\t")));
            }
            format!("\"\\\n{lines}{deeper}\"")
        }
        Value::String(text) => format!("\"{}\"", escape(text, "\t")),
        other => other.to_string(),
    }
}

fn escape(text: &str, tab: &str) -> String {
    let mut out = String::new();
    for c in text.chars() {
        let quoted = quote(&c.to_string());
        out.push_str(match c {
            '\t' => tab,
            '\0' => "\\0",
            '\x1b' => "\\e",
            '\u{85}' => "\\N",
            '\u{a0}' => "\\_",
            '\u{2028}' => "\\L",
            '\u{2029}' => "\\P",
            _ => &quoted[1..quoted.len() - 1],
        });
    }
    out
}

/// Whether a key needs no quotes: it has only simple characters, and no reader of YAML takes it for another type.
fn is_plain(key: &str) -> bool {
    const INTERIOR: [char; 3] = ['-', '.', '/'];
    const WORDS: [&str; 12] = ["", "null", "true", "false", "t", "f", "y", "n", "yes", "no", "on", "off"];
    let digits = key.replace('_', "");
    let is_number = parse_int(&digits, 0, 64).is_ok() || digits.parse::<f64>().is_ok();
    key.trim_matches(INTERIOR) == key
        && key.chars().all(|c| c.is_alphanumeric() || c == '_' || INTERIOR.contains(&c))
        && !(is_number || WORDS.contains(&key.to_lowercase().as_str()) || crate::yaml::is_time(key))
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn strings_are_quoted_and_keys_only_if_ambiguous() {
        let object = json!({"a.b/c": [{"on": 1}, {}], "0x1f": ["x\n y"]});
        let expected = "---\n{\n  \"0x1f\": [\n    \"\\\n       x\\n\\\n      \\ y\\\n      \",\n  ],\n  \
                        a.b/c: [{\n    \"on\": 1,\n  }, {}],\n}\n";
        assert_eq!(document(&object, KeyOrder::SORTED), expected);
    }
}
