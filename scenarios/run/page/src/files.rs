//! Names of files that the text near a block mentions.

/// Ends of names of files that courses have saved.
pub(crate) const ENDINGS: &[&str] = &["conf", "env", "json", "properties", "txt", "yaml", "yml"];

/// Lines above a block in which its name may stand.
pub(crate) const ABOVE: usize = 7;

/// Lines below a block in which its name may stand: "Save it as `pod.yaml`."
pub(crate) const BELOW: usize = 3;

/// The names in a text, in its order.
pub(crate) fn names(text: &str) -> impl Iterator<Item = &str> {
    names_ending(text, ENDINGS)
}

pub(crate) fn names_ending<'a>(text: &'a str, endings: &'static [&str]) -> impl Iterator<Item = &'a str> {
    let part = |c: char| c.is_alphanumeric() || matches!(c, '.' | '/' | '-' | '_' | '~');
    text.split(move |c| !part(c)).map(|word| word.trim_end_matches('.')).filter(move |word| {
        word.rsplit_once('.').is_some_and(|(name, ending)| !name.is_empty() && endings.contains(&ending))
    })
}

/// Whether a line below a block says how to save it.
pub(crate) fn saves(line: &str) -> bool {
    let line = line.to_lowercase();
    ["call", "copy", "name", "put", "sav", "stor", "writ"].iter().any(|word| line.contains(word))
}

/// A line without a last sentence such as "Save this as `api.yaml`:", which is about the next block. "Save it as
/// `api.yaml` and note this part:" is about both blocks.
pub(crate) fn strip_introduction<'a>(line: &'a str, next_block: &[&str]) -> &'a str {
    let Some(sentences) = line.trim_end().strip_suffix(':') else { return line };
    let ends_with_name = sentences.rsplit(' ').take(1).flat_map(names).next().is_some();
    if !ends_with_name && !next_block.iter().any(|line| line.starts_with("apiVersion:")) {
        return line;
    }
    line.rsplit_once(". ").map_or("", |(earlier, _)| earlier)
}

/// The ends of the names of programs in a language.
pub(crate) fn source_endings(language: &str) -> &'static [&'static str] {
    match language {
        "go" | "golang" => &["go"],
        "javascript" | "js" => &["js"],
        "py" | "python" | "python3" => &["py"],
        "ruby" => &["rb"],
        _ => &[],
    }
}

/// A path without its folders.
pub(crate) fn base(path: &str) -> &str {
    path.rsplit('/').next().unwrap_or(path)
}

/// One of several files in a block.
pub(crate) struct Part<'a> {
    pub name: &'a str,
    /// The number of lines of the block above it.
    pub offset: usize,
    pub text: String,
}

/// The files of a block that has a comment with the name above each; none unless there are several.
pub(crate) fn parts<'a>(lines: &[&'a str]) -> Vec<Part<'a>> {
    let mut parts: Vec<Part<'a>> = Vec::new();
    for (offset, line) in lines.iter().enumerate() {
        parts.extend(heading(line).map(|name| Part { name, offset, text: String::new() }));
        match parts.last_mut() {
            Some(part) => part.text.extend([line, "\n"]),
            None if matches!(*line, "" | "---") || line.starts_with('#') => {}
            None => return Vec::new(),
        }
    }

    for part in &mut parts {
        part.text = format!("{}\n", part.text.trim_end().trim_end_matches("\n---").trim_end());
    }
    if parts.len() > 1 { parts } else { Vec::new() }
}

/// The name in `# pod.yaml`, `# File: pod.yaml` or `# 2. pod.yaml (new)`, but not in a sentence.
fn heading(line: &str) -> Option<&str> {
    let name = names(line.strip_prefix('#')?).next()?;
    let before = line[..line.find(name)?].trim_matches(['#', ' ']);
    let is_label = before.ends_with(':') && !before.contains(' ');
    (is_label || !before.contains(char::is_alphabetic)).then_some(name)
}
