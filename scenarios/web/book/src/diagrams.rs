//! Mermaid blocks. Mermaid itself draws them in the reader's browser, from a file of the site.
//!
//! So a diagram looks as its author has seen it, and the site's bytes do not depend on the fonts of a machine.

/// Mermaid's script, compressed. Empty if build.rs could not get Mermaid's package.
const MERMAID: &[u8] = include_bytes!(concat!(env!("OUT_DIR"), "/mermaid.deflate"));

/// For a page with a diagram.
pub(crate) const SCRIPTS: &str =
    "<script src=\"mermaid.min.js\" defer></script>\n<script src=\"diagrams.js\" defer></script>\n";

/// Whether this program was built with Mermaid.
pub fn has_mermaid() -> bool {
    !MERMAID.is_empty()
}

/// Whether a page has a diagram that this program can draw.
pub(crate) fn are_drawn_in(html: &str) -> bool {
    has_mermaid() && are_in(html)
}

/// Whether a site has diagrams that stay text, because this program lacks Mermaid.
pub fn stay_text_in(files: &[(String, Vec<u8>)]) -> bool {
    let mut pages = files.iter().filter(|(name, _)| name.ends_with(".html"));
    !has_mermaid() && pages.any(|(_, html)| are_in(&String::from_utf8_lossy(html)))
}

/// Whether a page has a diagram: as a code block, or in the author's own HTML.
fn are_in(html: &str) -> bool {
    ["<code class=\"language-mermaid\"", "<div class=\"mermaid\"", "<pre class=\"mermaid\""]
        .iter()
        .any(|start| html.contains(start))
}

/// For a site with a diagram.
pub(crate) fn files() -> [(String, Vec<u8>); 3] {
    let mermaid = miniz_oxide::inflate::decompress_to_vec(MERMAID).expect("the build has compressed Mermaid");
    [
        ("mermaid.min.js".to_owned(), mermaid),
        ("LICENSE-mermaid".to_owned(), include_bytes!(concat!(env!("OUT_DIR"), "/LICENSE-mermaid")).to_vec()),
        ("diagrams.js".to_owned(), include_bytes!("diagrams.js").to_vec()),
    ]
}
