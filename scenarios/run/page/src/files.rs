//! Names of files that the text near a block mentions.

/// Ends of names of files that courses have saved.
const ENDINGS: &[&str] = &["conf", "env", "json", "properties", "txt", "yaml", "yml"];

/// Lines above a block in which its name may stand.
pub(crate) const ABOVE: usize = 7;

/// Lines below a block in which its name may stand: "Save it as `pod.yaml`."
pub(crate) const BELOW: usize = 3;

/// The names in a text, in its order.
pub(crate) fn names(text: &str) -> impl Iterator<Item = &str> {
    let part = |c: char| c.is_alphanumeric() || matches!(c, '.' | '/' | '-' | '_' | '~');
    text.split(move |c| !part(c)).map(|word| word.trim_end_matches('.')).filter(|word| {
        word.rsplit_once('.').is_some_and(|(name, ending)| !name.is_empty() && ENDINGS.contains(&ending))
    })
}

/// Whether a line below a block says how to save it.
pub(crate) fn saves(line: &str) -> bool {
    let line = line.to_lowercase();
    ["call", "copy", "name", "put", "sav", "stor", "writ"].iter().any(|word| line.contains(word))
}
