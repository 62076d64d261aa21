//! What stands between the code blocks and isn't prose: comments, and shortcodes of Hugo.

use crate::block::Block;
use crate::lines::Lines;

#[derive(Default)]
pub(crate) struct Hidden<'a> {
    pub comments: Vec<Comment<'a>>,
    /// Files that a shortcode shows, with its line: `{{% code_sample file="pods/simple.yaml" %}}`.
    pub samples: Vec<(usize, &'a str)>,
}

/// An HTML comment.
pub(crate) struct Comment<'a> {
    /// The line in which its text begins.
    pub line: usize,
    pub text: &'a str,
    pub closed: bool,
}

/// Reads the lines outside of the blocks. Returns as well in which tab each block stands: 0 in the first or in none.
pub(crate) fn find<'a>(lines: &Lines<'a>, blocks: &[Block<'_>]) -> (Hidden<'a>, Vec<usize>) {
    let mut hidden = Hidden::default();
    let mut tabs = Tabs::default();
    let mut tab_of = Vec::with_capacity(blocks.len());
    let mut comment_from = None;
    let mut number = 1;
    while number <= lines.count() {
        if let Some(block) = blocks.get(tab_of.len()).filter(|block| block.open <= number) {
            tab_of.push(tabs.number());
            number = block.close.max(number) + 1;
            continue;
        }
        let line = lines.get(number);
        if comment_from.is_some() || line.contains('<') {
            comments(lines, number, &mut comment_from, &mut hidden.comments);
        }
        for shortcode in Some(line).filter(|line| line.contains('{')).into_iter().flat_map(shortcodes) {
            tabs.read(shortcode);
            hidden.samples.extend(sample(shortcode).filter(|_| tabs.number() == 0).map(|file| (number, file)));
        }
        number += 1;
    }
    if let Some(from) = comment_from {
        hidden.comments.push(Comment { line: lines.number(from), text: &lines.text[from..], closed: false });
    }
    (hidden, tab_of)
}

/// Adds the comments that end in a line. `from` is the byte at which the text of an open comment begins.
fn comments<'a>(lines: &Lines<'a>, number: usize, from: &mut Option<usize>, found: &mut Vec<Comment<'a>>) {
    let mut at = lines.start(number);
    loop {
        let rest = &lines.text[at..lines.end(number)];
        let mark = if from.is_some() { "-->" } else { "<!--" };
        let Some(offset) = rest.find(mark) else { return };
        let quoted = from.is_none() && rest[..offset].ends_with('`');
        match from.take() {
            None if quoted => {}
            None => *from = Some(at + offset + mark.len()),
            Some(start) => {
                let text = &lines.text[start..at + offset];
                found.push(Comment { line: lines.number(start), text, closed: true });
            }
        }
        at += offset + mark.len();
    }
}

/// The insides of the shortcodes in a line: `tab name="Linux"`.
fn shortcodes(line: &str) -> impl Iterator<Item = &str> {
    line.split("{{").skip(1).filter_map(|part| {
        let (inside, _) = part.split_once("}}")?;
        Some(inside.strip_prefix(['<', '%'])?.trim_end_matches(['>', '%']).trim())
    })
}

fn sample(shortcode: &str) -> Option<&str> {
    let name = shortcode.split_whitespace().next()?;
    let (_, file) = shortcode.split_once("file=\"").filter(|_| matches!(name, "code" | "codenew" | "code_sample"))?;
    file.split('"').next()
}

/// Where a line stands in a set of tabs.
#[derive(Default)]
struct Tabs {
    open: bool,
    /// Tabs begun in the open set.
    begun: usize,
}

impl Tabs {
    fn read(&mut self, shortcode: &str) {
        match shortcode.split_whitespace().next() {
            Some("tabs") => *self = Tabs { open: true, begun: 0 },
            Some("/tabs") => *self = Tabs::default(),
            Some("tab") if self.open => self.begun += 1,
            _ => {}
        }
    }

    fn number(&self) -> usize {
        self.begun.saturating_sub(1)
    }
}
