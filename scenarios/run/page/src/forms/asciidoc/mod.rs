//! AsciiDoc as Markdown.
//!
//! Models: Asciidoctor 2.0, its extension for tabs, and Antora's names of files.
//! Left out, in the limits as "Of AsciiDoc": nested tables, cells that span others, `leveloffset`, counters.
//!
//! * `directives` – includes and conditions; `blocks` – the structure; `inline` – markup within a line.

mod blocks;
mod directives;
mod inline;

use std::collections::BTreeMap;

use self::blocks::Blocks;
use super::{At, Site, TooLarge, Written};

/// The document in the file `name` as Markdown. Tabs become shortcodes, and `// wavetank: …` a directive.
pub fn from_asciidoc(name: &str, text: &str, site: &Site<'_>) -> Result<String, TooLarge> {
    let built_in = [("empty", ""), ("sp", " "), ("nbsp", " "), ("plus", "+"), ("vbar", "|"), ("lt", "<"), ("gt", ">")];
    let built_in = built_in.into_iter().map(|(name, value)| (name.to_owned(), value.to_owned()));
    let mut document = Document {
        site,
        attributes: built_in.chain(site.values.clone()).collect(),
        conditions: Vec::new(),
        blocks: Blocks::default(),
        written: Written::default(),
    };
    for (line, text) in (1..).zip(text.lines()) {
        document.line(text, At { file: name, line, depth: 0 })?;
    }
    document.end(At { file: name, line: text.lines().count(), depth: 0 });
    Ok(document.written.joined.finish())
}

struct Document<'a> {
    site: &'a Site<'a>,
    attributes: BTreeMap<String, String>,
    /// For each open `ifdef`, whether it and those around it hold.
    conditions: Vec<bool>,
    blocks: Blocks,
    written: Written,
}

impl Document<'_> {
    /// A text with the values of the attributes that it names. Others stay.
    fn with_attributes(&mut self, text: &str, at: At<'_>) -> Result<String, TooLarge> {
        let mut parts = text.split('{');
        let mut filled = parts.next().unwrap_or_default().to_owned();
        for part in parts {
            let found =
                part.split_once('}').and_then(|(name, rest)| Some((self.attributes.get(&name.to_lowercase())?, rest)));
            match found {
                Some(_) if filled.ends_with('\\') => filled.replace_range(filled.len() - 1.., &format!("{{{part}")),
                Some((value, rest)) => {
                    self.written.count(value.len(), at)?;
                    filled.extend([value.as_str(), rest]);
                }
                None => filled.extend(["{", part]),
            }
        }
        Ok(filled)
    }
}

/// The entries of a list of attributes, with their names if they have any: `source,bash,subs="+quotes,+macros"`.
fn entries(list: &str) -> Vec<(&str, &str)> {
    let mut quoted = false;
    let parts = list.split(|c| {
        quoted ^= c == '"';
        c == ',' && !quoted
    });
    let named = parts.map(|part| part.split_once('=').unwrap_or(("", part)));
    named.map(|(name, value)| (name.trim(), value.trim().trim_matches(['"', '\'']))).collect()
}
