//! What stands between the code blocks and isn't prose: comments, and shortcodes of Hugo.

use crate::block::Block;
use crate::lines::Lines;
use crate::markup::{Cleaned, Tag, tags};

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

/// Reads the lines outside of the blocks.
pub(crate) fn find<'a>(lines: &Lines<'a>, blocks: &[Block<'_>], cleaned: &Cleaned) -> Hidden<'a> {
    let mut hidden = Hidden::default();
    let mut blocks = blocks.iter().peekable();
    let mut comment_from = None;
    let mut number = 1;
    while number <= lines.count() {
        if let Some(block) = blocks.next_if(|block| block.open <= number) {
            number = block.close.max(number) + 1;
            continue;
        }
        let line = lines.get(number);
        if comment_from.is_some() || line.contains('<') {
            comments(lines, number, &mut comment_from, &mut hidden.comments);
        }
        if cleaned.note(number).passed.is_none() {
            hidden.samples.extend(tags(line).iter().filter_map(sample).map(|file| (number, file)));
        }
        number += 1;
    }
    if let Some(from) = comment_from {
        hidden.comments.push(Comment { line: lines.number(from), text: &lines.text[from..], closed: false });
    }
    hidden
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

fn sample<'a>(tag: &Tag<'a>) -> Option<&'a str> {
    tag.named(&["file"]).filter(|_| matches!(tag.name.as_str(), "code" | "codenew" | "code_sample"))
}
