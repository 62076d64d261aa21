//! Recognises a saved cluster by its content, in a file that `from` does not name.

use import::text::{decode_lossy, decode_marked};
use import::{Dump, SecretValues, may_have_objects};

use super::Refusal;

/// Programs, pages, recordings and snapshots may quote a Secret, but are no saved objects.
const SOURCES: [&str; 9] =
    [".adoc", ".asciidoc", ".markdown", ".mdx", ".py", ".recording", ".rhai", ".sh", ".snapshot"];
const MANIFESTS: [&str; 3] = [".json", ".yaml", ".yml"];

/// Refuses a manifest that is not text, such as UTF-16 without a byte-order mark. Its Secrets could not be found, and
/// `cat` would show them.
pub(super) fn check_text(name: &str, content: &[u8]) -> Result<(), Refusal> {
    let is_manifest = MANIFESTS.iter().any(|ending| name.ends_with(ending)) || Dump::has_wide_secret(content);
    if is_manifest && !Dump::is_packed(content) {
        decode_marked(content).map_err(Refusal::NotText)?;
    }
    Ok(())
}

/// The content without the values of its Secrets, if a cluster has stored one of them.
pub(super) fn without_stored_secrets(name: &str, content: &[u8]) -> Result<Option<Vec<u8>>, Refusal> {
    let Some(dump) = parse_if(name, content, |text| text.contains("uid") || text.contains("creationTimestamp"))? else {
        return Ok(None);
    };
    if !dump.has_stored_secrets() {
        return Ok(None);
    }

    let mut values = SecretValues::default();
    dump.collect(&mut values);
    dump.without(&values).map_err(Refusal::Damaged)
}

/// The objects of a file that may have a Secret.
pub(super) fn objects_with_secrets(name: &str, content: &[u8]) -> Result<Option<Dump>, Refusal> {
    parse_if(name, content, |_| true)
}

/// Most files are ruled out by their words, which is far quicker than parsing them.
fn parse_if(name: &str, content: &[u8], is_candidate: fn(&str) -> bool) -> Result<Option<Dump>, Refusal> {
    if !may_have_objects(name) || SOURCES.iter().any(|ending| name.ends_with(ending)) {
        return Ok(None);
    }

    let text = decode_lossy(content);
    let may_have_secret = Dump::is_packed(content) || text.contains("Secret") && is_candidate(&text);
    if !may_have_secret {
        return Ok(None);
    }

    let has = |words: [&str; 2]| words.iter().any(|word| text.contains(word));
    match Dump::read(name, content) {
        Ok(Dump { unreadable_secret: Some(why), .. }) => Err(Refusal::NotText(why)),
        Ok(dump) => Ok(Some(dump)),
        Err(why) if has(["kind: Secret", "\"Secret"]) && has([" uid:", "\"uid\""]) => Err(Refusal::Damaged(why)),
        // A template, or a manifest with an error that the lesson is about.
        Err(_) => Ok(None),
    }
}
