//! Fills templates, and quotes what comes from the manifests.

/// Replaces each `«name»`. One that is alone in its line stands for any number of lines, which get its indentation.
pub(crate) fn fill(template: &str, values: &[(&str, &str)]) -> String {
    let mut filled = String::new();
    for line in template.lines() {
        let Some((before, rest)) = line.split_once('«') else {
            filled.extend([line, "\n"]);
            continue;
        };

        let (name, after) = rest.split_once('»').expect("a placeholder ends in its line");
        let (_, value) = values.iter().find(|(key, _)| *key == name).expect("each placeholder has a value");
        filled.extend(value.lines().flat_map(|value| [before, value, after, "\n"]));
    }
    filled
}

/// A string as both Rhai and TOML read it.
pub(crate) fn literal(text: &str) -> String {
    let escaped = text.chars().map(|c| match c {
        '"' | '\\' => format!("\\{c}"),
        _ if c.is_control() => format!("\\u{:04x}", u32::from(c)),
        _ => c.to_string(),
    });
    format!("\"{}\"", escaped.collect::<String>())
}

pub(crate) fn joined(parts: impl IntoIterator<Item = String>, separator: &str) -> String {
    Vec::from_iter(parts).join(separator)
}

pub(crate) fn lines(lines: impl IntoIterator<Item = String>) -> String {
    joined(lines, "\n")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn values_are_indented_and_not_filled_again() {
        assert_eq!(fill("[\n  «a»\n  «b»\n]\n", &[("a", "1\n«b»"), ("b", "")]), "[\n  1\n  «b»\n]\n");
    }
}
