//! The code blocks of a page with their places, for programs that show something else in their stead.

use crate::fence::Fence;
use crate::markup::Cleaned;
use crate::outline::Outline;

/// A code block. Lines are counted from 1.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct CodeBlock {
    /// First and last line, fences included.
    pub open: usize,
    pub close: usize,
    /// Line of the first of `content`.
    pub first: usize,
    /// Its lines without what stands before them.
    pub content: Vec<String>,
    /// What has to stand before the first line of another block in its place: indentation, quote marks, the marker of a
    /// list.
    pub first_prefix: String,
    /// The same for further lines.
    pub prefix: String,
}

/// The blocks of a [plain](crate::plain_markdown) Markdown text, in order.
pub fn code_blocks(text: &str) -> Vec<CodeBlock> {
    let cleaned = Cleaned::new(text);
    let outline = Outline::new(&cleaned);
    let blocks = outline.blocks.iter().filter(|block| !block.inline).map(|block| {
        let fence = Fence::of(&outline.lines, block).instead(block, &[]);
        let opening = fence.around("", &[]).swap_remove(0);
        CodeBlock {
            open: block.open,
            close: block.close,
            first: block.first,
            content: block.content.iter().map(|line| (*line).to_owned()).collect(),
            first_prefix: opening.trim_end_matches('`').to_owned(),
            prefix: fence.prefix,
        }
    });
    blocks.collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_block_knows_what_stands_before_its_lines() {
        let blocks = code_blocks("1. ```sh\n   ls\n   ```\n\n> ```\n> a\n> ```\n\nText:\n\n    pwd\n");
        let places: Vec<_> = blocks.iter().map(|it| (it.open, it.close, &*it.first_prefix, &*it.prefix)).collect();
        assert_eq!(places, [(1, 3, "1. ", "   "), (5, 7, "> ", "> "), (11, 11, "", "")]);
        assert_eq!((blocks[0].first, &blocks[0].content[..]), (2, &["ls".to_owned()][..]));
    }
}
