//! A Markdown page as HTML.
//!
//! What follows a question that begins with "Predict" is hidden in a `<details>` element: the output of the next
//! commands, and the explanation. The commands themselves stay visible.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use pulldown_cmark::{CodeBlockKind, Event, Options, Parser, Tag, TagEnd, html};

/// A page as HTML.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Html {
    /// The text of the first heading.
    pub title: String,
    /// The text of the first paragraph.
    pub summary: String,
    pub body: String,
}

/// A block at the top level of a page.
struct Block<'a> {
    events: Vec<Event<'a>>,
    sort: Sort,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Sort {
    Heading,
    /// A paragraph that asks the reader to predict something.
    Question,
    Commands,
    /// A comment, which readers do not see.
    Comment,
    Other,
}

/// Languages of code blocks that show commands without their output.
const COMMANDS: [&str; 4] = ["sh", "bash", "shell", "zsh"];

/// What a page refers to, as the site has it.
#[derive(Clone, Copy, Debug)]
pub(super) struct Known<'a> {
    /// Names of the site's pages.
    pub chapters: &'a BTreeSet<&'a str>,
    /// Addresses of pictures, by those that the page has.
    pub pictures: &'a BTreeMap<String, String>,
}

/// Converts a page.
pub(super) fn convert(text: &str, known: Known<'_>) -> Html {
    let blocks = blocks(text);
    let mut page = Html::default();
    let first = |sort: Sort| blocks.iter().find(|block| block.sort == sort).map(|block| words(&block.events));
    page.title = first(Sort::Heading).unwrap_or_default();
    page.summary = blocks.iter().find(|block| is_prose(block)).map(|block| words(&block.events)).unwrap_or_default();
    let (mut asked, mut hidden) = (false, false);
    for block in blocks {
        let ends = matches!(block.sort, Sort::Heading | Sort::Question | Sort::Commands);
        if hidden && ends {
            page.body.push_str("</details>\n");
            (asked, hidden) = (false, false);
        }
        match block.sort {
            Sort::Comment => continue,
            Sort::Heading => asked = false,
            Sort::Question => asked = true,
            Sort::Commands => {}
            Sort::Other if asked && !hidden => {
                page.body.push_str("<details class=\"answer\">\n<summary>Reveal</summary>\n");
                hidden = true;
            }
            Sort::Other => {}
        }
        push(&mut page.body, block, known);
    }
    if hidden {
        page.body.push_str("</details>\n");
    }
    page
}

/// Whether a block is a paragraph of the author: scripts also have remarks of the simulator and expectations.
fn is_prose(block: &Block<'_>) -> bool {
    match &block.events[..] {
        [Event::Start(Tag::Paragraph), Event::Start(Tag::Emphasis), ..] => false,
        [Event::Start(Tag::Paragraph), Event::Text(text), ..] => !text.starts_with(['✓', '✗']),
        [Event::Start(Tag::Paragraph), ..] => true,
        _ => false,
    }
}

fn options() -> Options {
    Options::ENABLE_TABLES
        | Options::ENABLE_STRIKETHROUGH
        | Options::ENABLE_HEADING_ATTRIBUTES
        | Options::ENABLE_YAML_STYLE_METADATA_BLOCKS
}

fn blocks(text: &str) -> Vec<Block<'_>> {
    let (mut blocks, mut events, mut depth) = (Vec::new(), Vec::new(), 0_usize);
    for event in Parser::new_ext(text, options()) {
        match &event {
            Event::Start(_) => depth += 1,
            Event::End(_) => depth = depth.saturating_sub(1),
            _ => {}
        }
        events.push(event);
        if depth == 0 {
            let events = std::mem::take(&mut events);
            blocks.push(Block { sort: sort(&events), events });
        }
    }
    blocks
}

fn sort(events: &[Event<'_>]) -> Sort {
    match &events[0] {
        Event::Start(Tag::Heading { .. }) => Sort::Heading,
        Event::Start(Tag::Paragraph) if words(events).starts_with("Predict") => Sort::Question,
        Event::Start(Tag::CodeBlock(CodeBlockKind::Fenced(info))) => {
            let language = info.split([' ', ',']).next().unwrap_or_default().to_lowercase();
            if COMMANDS.contains(&&*language) { Sort::Commands } else { Sort::Other }
        }
        Event::Start(Tag::HtmlBlock) => {
            let text: String = events.iter().filter_map(raw).collect();
            if text.trim_start().starts_with("<!--") { Sort::Comment } else { Sort::Other }
        }
        Event::Start(Tag::MetadataBlock(_)) => Sort::Comment,
        _ => Sort::Other,
    }
}

fn raw<'e>(event: &'e Event<'_>) -> Option<&'e str> {
    match event {
        Event::Html(text) | Event::InlineHtml(text) => Some(text),
        _ => None,
    }
}

/// The text of a block without markup.
fn words(events: &[Event<'_>]) -> String {
    let mut words = String::new();
    for event in events {
        match event {
            Event::Text(text) | Event::Code(text) => words.push_str(text),
            Event::SoftBreak | Event::HardBreak => words.push(' '),
            _ => {}
        }
    }
    words
}

fn push(body: &mut String, block: Block<'_>, known: Known<'_>) {
    let id = (block.sort == Sort::Heading).then(|| anchor(&words(&block.events)));
    let mut dropped = false;
    let events = block.events.into_iter().filter_map(|event| match event {
        Event::Start(Tag::Heading { level, id: None, classes, attrs }) => {
            Some(Event::Start(Tag::Heading { level, id: id.clone().map(Into::into), classes, attrs }))
        }
        Event::Start(Tag::Link { link_type, dest_url, title, id }) => match target(&dest_url, known.chapters) {
            Some(url) => Some(Event::Start(Tag::Link { link_type, dest_url: url.into(), title, id })),
            None => {
                dropped = true;
                None
            }
        },
        Event::End(TagEnd::Link) if std::mem::take(&mut dropped) => None,
        Event::Start(Tag::Image { link_type, dest_url, title, id }) => {
            let dest_url = known.pictures.get(&*dest_url).map_or(dest_url, |url| url.clone().into());
            Some(Event::Start(Tag::Image { link_type, dest_url, title, id }))
        }
        Event::Html(text) => Some(Event::Html(with_pictures(&text, known.pictures).into())),
        Event::InlineHtml(text) => Some(Event::InlineHtml(with_pictures(&text, known.pictures).into())),
        other => Some(other),
    });
    html::push_html(body, events);
}

/// The places of `src` attributes in markup of the author.
fn sources(markup: &str) -> impl Iterator<Item = Range<usize>> {
    let mut from = 0;
    std::iter::from_fn(move || {
        let start = from + markup[from..].find("src=\"")? + "src=\"".len();
        let end = start + markup[start..].find('"')?;
        from = end;
        Some(start..end)
    })
}

fn with_pictures(markup: &str, pictures: &BTreeMap<String, String>) -> String {
    let (mut out, mut from) = (String::new(), 0);
    for place in sources(markup) {
        let url = &markup[place.clone()];
        out.push_str(&markup[from..place.start]);
        out.push_str(pictures.get(url).map_or(url, |known| known));
        from = place.end;
    }
    out + &markup[from..]
}

/// The addresses of a page's pictures.
pub(super) fn pictures(text: &str) -> BTreeSet<String> {
    let mut found = BTreeSet::new();
    for event in blocks(text).into_iter().flat_map(|block| block.events) {
        match event {
            Event::Start(Tag::Image { dest_url, .. }) => drop(found.insert(dest_url.to_string())),
            Event::Html(markup) | Event::InlineHtml(markup) => {
                found.extend(sources(&markup).map(|place| markup[place].to_owned()));
            }
            _ => {}
        }
    }
    found
}

/// The places of the comments between the blocks of a page.
pub(super) fn comments(text: &str) -> Vec<Range<usize>> {
    let (mut comments, mut depth) = (Vec::new(), 0_usize);
    for (event, place) in Parser::new_ext(text, options()).into_offset_iter() {
        match &event {
            Event::Start(Tag::HtmlBlock) if depth == 0 && text[place.clone()].trim_start().starts_with("<!--") => {
                comments.push(place);
                depth += 1;
            }
            Event::Start(_) => depth += 1,
            Event::End(_) => depth = depth.saturating_sub(1),
            _ => {}
        }
    }
    comments
}

/// Where a link leads within the site; `None` for files that are not part of it.
fn target(url: &str, chapters: &BTreeSet<&str>) -> Option<String> {
    if url.starts_with('#') || url.contains("://") || url.starts_with("mailto:") {
        return Some(url.to_owned());
    }
    let (path, part) = url.split_once('#').map_or((url, None), |(path, part)| (path, Some(part)));
    let name = path.strip_suffix(".md").or_else(|| path.strip_suffix(".rhai"))?;
    let name = name.strip_prefix("./").unwrap_or(name);
    chapters.contains(name).then(|| format!("{name}.html{}", part.map(|part| format!("#{part}")).unwrap_or_default()))
}

/// The anchor of a heading, as GitHub forms it.
fn anchor(title: &str) -> String {
    let letters = title.to_lowercase().replace(' ', "-");
    letters.chars().filter(|letter| letter.is_alphanumeric() || matches!(letter, '-' | '_')).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn answers_are_hidden_and_commands_are_not() {
        let text = "# Pods\n\nA [page](other.md#x), [gone](../README.md).\n\n<!-- wavetank: seed: 1 -->\n\n\
                    **Predict first:** how many?\n\n```sh\nkubectl get pods\n```\n\n```text\nNAME\n```\n\nFive.\n\n## Next\n\nText.\n";
        let (chapters, pictures) = (BTreeSet::from(["other"]), BTreeMap::new());
        let page = convert(text, Known { chapters: &chapters, pictures: &pictures });
        assert_eq!((page.title.as_str(), page.summary.as_str()), ("Pods", "A page, gone."));
        let expected = "\
<h1 id=\"pods\">Pods</h1>
<p>A <a href=\"other.html#x\">page</a>, gone.</p>
<p><strong>Predict first:</strong> how many?</p>
<pre><code class=\"language-sh\">kubectl get pods
</code></pre>
<details class=\"answer\">
<summary>Reveal</summary>
<pre><code class=\"language-text\">NAME
</code></pre>
<p>Five.</p>
</details>
<h2 id=\"next\">Next</h2>
<p>Text.</p>
";
        assert_eq!(page.body, expected);
    }

    #[test]
    fn pictures_have_the_addresses_of_the_site() {
        let text = "![a *b*](../a.png) and <img alt=\"\" src=\"c.png\">\n\n<img src=\"https://x.org/d.png\">\n";
        assert_eq!(pictures(text).into_iter().collect::<Vec<_>>(), ["../a.png", "c.png", "https://x.org/d.png"]);
        let known = BTreeMap::from([("../a.png", "pictures/a.png"), ("c.png", "pictures/c.png")]);
        let known = known.into_iter().map(|(own, site)| (own.to_owned(), site.to_owned())).collect();
        let page = convert(text, Known { chapters: &BTreeSet::new(), pictures: &known });
        let expected = "<p><img src=\"pictures/a.png\" alt=\"a b\" /> and <img alt=\"\" src=\"pictures/c.png\"></p>\n\
                        <img src=\"https://x.org/d.png\">\n";
        assert_eq!(page.body, expected);
    }
}
