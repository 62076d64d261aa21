//! Writes outputs into a page.

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

use crate::block::Block;
use crate::extent::Extents;
use crate::fence::{Fence, with_prefix};
use crate::lines::Lines;
use crate::markup::Cleaned;
use crate::reading::Reading;
use crate::session::Typed;
use crate::vocabulary::Vocabulary;
use crate::{Comparison, Generated, Page, Reason, compare, printed, programs, session, shown};

/// Stands for lines of an output that would be read as something else, and for an output that is empty now, where the
/// next block would be taken for it.
const ELISION: &str = "...";

/// The page with the outputs of its commands written below them. `outputs` has numbers of commands in the order of
/// [`Page::commands`], from 0; the others keep what is shown.
///
/// An output replaces the one that the page shows, in the command's block or in the next one. Without one it is written
/// between the commands if they have prompts, else into a `text` block below theirs: one for all of its commands. What
/// the author has shortened with `...` stays while it is right. Everything else stays as it is, to the byte, and a
/// second update with the same outputs changes nothing.
///
/// In a script without prompts, lines below a command are replaced only if they are surely its output: they have a form
/// in which only programs write, or equal what it has printed. Others may be typed. They stay, and the outputs of the
/// block are written below it.
pub fn update(page: &Page, outputs: &[(usize, String)], generated: &Generated) -> String {
    let body = page.text.as_str();
    let mut text = String::new();
    let mut from = 0;
    for (range, new) in &replacements(page, outputs, generated) {
        text.push_str(&body[from..range.start]);
        text.push_str(new);
        from = range.end;
    }
    text + &body[from..]
}

/// Lines of a page, and the text that takes their place. An empty range stands before its first line.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Edit {
    pub lines: Range<usize>,
    pub text: String,
}

/// What [`update`] changes in a page that ends with a line end, in the order of the page.
pub fn edits(page: &Page, outputs: &[(usize, String)], generated: &Generated) -> Vec<Edit> {
    let body = page.text.as_str();
    let lines = Lines::new(body);
    let number = |at: usize| if at == body.len() { lines.count() + 1 } else { lines.number(at) };
    let edit = |(range, text): (Range<usize>, String)| match number(range.start) {
        // The marks that make a fence longer.
        line if range.is_empty() && !text.ends_with('\n') && line <= lines.count() => {
            let text = [&body[lines.start(line)..range.start], &text, &body[range.start..lines.end(line)]].concat();
            Edit { lines: line..line + 1, text }
        }
        line => Edit { lines: line..number(range.end), text },
    };
    replacements(page, outputs, generated).into_iter().map(edit).collect()
}

/// What replaces which bytes of a page's text, in their order.
fn replacements(page: &Page, outputs: &[(usize, String)], generated: &Generated) -> Vec<(Range<usize>, String)> {
    let body = page.text.as_str();
    let cleaned = Cleaned::new(body);
    let reading = Reading::new(&cleaned);
    let mut vocabulary = reading.vocabulary.clone();
    vocabulary.variables.extend(outputs.iter().flat_map(|(_, output)| programs::variables(output)));
    let printed = outputs.iter().map(|(number, output)| (*number, printed(output))).collect();
    let hidden = page.commands().enumerate().filter(|(_, command)| command.shown.is_none()).map(|(at, _)| at).collect();
    let mut update =
        Update { reading, vocabulary, printed, generated, hidden, edits: Vec::new(), longer: BTreeMap::new() };
    let mut first = 0;
    for block in 0..update.reading.sessions.len() {
        if update.reading.sessions[block].repeats.is_empty() {
            update.block(block, first);
            first += update.reading.sessions[block].commands.len();
        }
    }
    update.in_original(&Lines::new(body))
}

/// The outputs of several commands as [`update`] writes them below their block.
pub fn as_one_block(outputs: &[&str]) -> String {
    outputs.iter().flat_map(|output| printed(output)).flat_map(|line| [line, "\n"]).collect()
}

/// The lines of an output as a terminal shows them, without blanks around it.
fn printed(output: &str) -> Vec<&str> {
    let lines = output.split('\n').map(|line| line.trim_end().rsplit('\r').next().unwrap_or_default().trim_end());
    trimmed(lines.collect())
}

fn trimmed(mut lines: Vec<&str>) -> Vec<&str> {
    lines.truncate(lines.iter().rposition(|line| !line.is_empty()).map_or(0, |last| last + 1));
    lines.drain(..lines.iter().position(|line| !line.is_empty()).unwrap_or(0));
    lines
}

struct Update<'a> {
    reading: Reading<'a>,
    vocabulary: Vocabulary<'a>,
    printed: BTreeMap<usize, Vec<&'a str>>,
    generated: &'a Generated,
    /// Commands without a shown output, perhaps because a directive skips it.
    hidden: BTreeSet<usize>,
    /// What replaces which bytes.
    edits: Vec<(Range<usize>, String)>,
    /// Marks to add to fences, by their first byte.
    longer: BTreeMap<usize, String>,
}

/// What a block needs of the outputs between its commands to be read in the same way after the update.
#[derive(Clone, Copy)]
struct Demands {
    /// There must be one. Else all would be written below the block, with those that have no place between commands.
    any: bool,
    /// Nothing in them may look typed. Else a block below would be taken for the output.
    sure: bool,
}

impl<'a> Update<'a> {
    /// The edits for the page as it is written, in its order. They were made for the cleaned text.
    fn in_original(&self, original: &Lines<'_>) -> Vec<(Range<usize>, String)> {
        let lines = &self.reading.outline.lines;
        let cleaned = self.reading.cleaned;
        let start =
            |at: usize| if at == lines.text.len() { original.text.len() } else { original.start(lines.number(at)) };
        let whole_lines = self.edits.iter().map(|(range, new)| {
            let near = lines.number(if range.is_empty() { range.start.saturating_sub(1) } else { range.start });
            let blanks = &cleaned.note(near).shift;
            let indented = |line| [if str::trim(line).is_empty() { "" } else { blanks.as_str() }, line];
            (start(range.start)..start(range.end), new.split_inclusive('\n').flat_map(indented).collect())
        });
        let longer = self.longer.iter().filter_map(|(at, marks)| {
            let at = start(*at) + original.get(lines.number(*at)).find(&marks[..1])?;
            Some((at..at, marks.clone()))
        });
        // An output before a closing fence comes before its marks.
        let mut edits: Vec<(Range<usize>, String)> = whole_lines.chain(longer).collect();
        edits.sort_by_key(|(range, _)| range.start);
        edits
    }

    /// Updates the outputs of a block's commands, whose first one has the number `first`.
    fn block(&mut self, number: usize, first: usize) {
        if self.reading.sessions.get(number + 1).is_some_and(|next| !next.repeats.is_empty()) {
            return self.transcript(number + 1, first);
        }

        let session = &self.reading.sessions[number];
        let Some(last) = session.commands.len().checked_sub(1) else { return };
        // A paragraph has no place for an output, unless the author has made one below it.
        let inline = self.reading.block(number).inline;
        if inline && self.reading.below[number].is_none() {
            return;
        }
        let has_outputs = !session.left && session.has_outputs();
        let between = !inline && (session.prompted || has_outputs && !self.has_lines_of_author(number, first));
        let below = self.reading.below[number];
        let skipped = below.is_some() && self.hidden.contains(&(first + last));
        if !between {
            // What stands below is the output of the last command at least.
            if let Some(own) = self.printed.get(&(first + last)).filter(|_| !skipped) {
                let all = (first..=first + last).filter_map(|at| self.printed.get(&at)).flatten().copied().collect();
                let only_own = below
                    .is_some_and(|below| shows_only(&self.reading.block(below).content, own, &all, self.generated));
                self.below(number, below, if only_own { own.clone() } else { all });
            }
            return;
        }
        // What a command lacks to be complete could be in an output below it.
        let complete = session.commands.iter().take_while(|command| command.complete).count();
        let demands = self.demands(number);
        for at in 0..complete {
            let Some(lines) = self.printed.get(&(first + at)).cloned() else { continue };
            let has_output = self.reading.sessions[number].commands[at].output.is_some();
            match below.filter(|_| at == last) {
                Some(_) if skipped => {}
                Some(below) => self.below(number, Some(below), lines),
                // Lines that are typed into the command are no output.
                None if has_output && self.hidden.contains(&(first + at)) => {}
                None => self.within(number, at, lines, demands),
            }
        }
    }

    /// Updates a block that repeats the commands above it, whose first one has the number `first`.
    fn transcript(&mut self, number: usize, first: usize) {
        let demands = self.demands(number);
        for (at, original) in self.reading.sessions[number].repeats.clone().into_iter().enumerate() {
            let command = &self.reading.sessions[number].commands[at];
            let has_place = command.complete && !command.reads_lines();
            if let Some(lines) = self.printed.get(&(first + original)).filter(|_| has_place).cloned() {
                self.within(number, at, lines, demands);
            }
        }
    }

    /// Whether lines below the commands of a script are perhaps no outputs, so that they must stay.
    fn has_lines_of_author(&self, number: usize, first: usize) -> bool {
        let block = self.reading.block(number);
        let session = &self.reading.sessions[number];
        session.script
            && (first..).zip(&session.commands).any(|(at, command)| {
                let shown = command.output_in(block);
                let is_output = |lines| {
                    is_still_true(shown, lines, self.generated)
                        || printed::is_output(printed::below_comments(shown), lines)
                };
                self.printed.get(&at).is_some_and(|lines| !is_output(lines))
            })
    }

    /// Writes an output below its command, in the same block.
    fn within(&mut self, number: usize, at: usize, lines: Vec<&'a str>, demands: Demands) {
        let block = self.reading.block(number);
        let session = &self.reading.sessions[number];
        let command = &session.commands[at];
        let next = session.commands.get(at + 1);
        if next.is_some_and(|next| !session.is_typed_below_output(next, &self.vocabulary)) {
            return;
        }
        let shown = command.output_in(block);
        if shown == lines || is_still_true(shown, &lines, self.generated) {
            return;
        }
        let comments = comments_of_author(shown, &lines, session.script);
        let shown = &shown[comments..];
        let mut new: Vec<&str> = Vec::new();
        for line in lines {
            let first = !new.iter().any(is_plain);
            let line = if session.takes_as_output(line, first, &self.vocabulary) { line } else { ELISION };
            if line != ELISION || new.last() != Some(&ELISION) {
                new.push(line);
            }
        }
        // At the end, comments would belong to the next command.
        let end = new.iter().rposition(is_plain).map_or(0, |at| at + 1);
        if end < new.len() {
            new.truncate(end);
            new.extend((new.last() != Some(&ELISION)).then_some(ELISION));
        }
        let is_last = at + 1 == session.commands.len();
        let next_is_shown = || is_last && self.reading.would_show(number + 1, number, None);
        if new.is_empty() && !shown.is_empty() && (next_is_shown() || demands.any) {
            new.push(ELISION);
        }
        if demands.sure && !printed::doubtful(printed::below_comments(&new)).is_empty() {
            new = vec![ELISION];
        }
        if shown == new {
            return;
        }
        let fence = Fence::of(&self.reading.outline.lines, block);
        let longer = if block.fenced { fence.missing(&new) } else { String::new() };
        let fences = [Some(block.open), block.closed().then_some(block.close)];
        let output = command.output;
        let end = command.end;
        let new: Vec<String> = new.iter().map(|line| with_prefix(&fence.prefix, line)).collect();
        match output {
            Some((line, end)) => self.replace(line + comments, end, &new),
            None => self.insert(end, &new),
        }
        for line in fences.into_iter().flatten().filter(|_| !longer.is_empty()) {
            self.lengthen(line, &longer);
        }
    }

    fn demands(&self, number: usize) -> Demands {
        let session = &self.reading.sessions[number];
        let below = self.reading.below[number].is_some();
        let typed = |next: &Typed| session.is_typed_below_output(next, &self.vocabulary);
        let fit = session.commands.iter().all(|command| command.complete) && session.commands.iter().skip(1).all(typed);
        Demands {
            any: !session.prompted && (!fit || session.script && below),
            sure: session.script && (below || self.reading.is_written_below(number + 1, number)),
        }
    }

    /// Adds marks to the fence in a line, unless an earlier output has added as many.
    fn lengthen(&mut self, line: usize, marks: &str) {
        let lines = &self.reading.outline.lines;
        let at = lines.start(line) + lines.get(line).find(&marks[..1]).unwrap_or(0);
        let added = self.longer.entry(at).or_default();
        if added.len() < marks.len() {
            marks.clone_into(added);
        }
    }

    /// Writes an output into the block `below`, or into a new one below the commands' block.
    fn below(&mut self, number: usize, below: Option<usize>, lines: Vec<&'a str>) {
        let block = self.reading.block(number);
        let is_output = |below: &usize| {
            let shown = self.reading.block(*below);
            // A block that is known only by kubectl's words would be lost with other ones.
            let as_text = Block { language: "text".into(), content: Vec::new(), action: None, ..*shown };
            let stays_known =
                self.is_still_shown(number, &as_text, &lines) || self.is_still_shown(number, shown, &lines);
            stays_known && (!session::is_script(&shown.language) || printed::is_output(&shown.content, &lines))
        };
        let Some(below) = below.filter(is_output) else {
            if !lines.is_empty() && !block.inline {
                let fence = Fence::of(&self.reading.outline.lines, block);
                let end = (block.fenced && !block.closed()).then(|| fence.end());
                let new = fence.below(block, &lines).around("text", &lines);
                let new: Vec<String> = end.into_iter().chain([fence.blank()]).chain(new).collect();
                self.insert(block.close, &new);
            }
            return;
        };
        let shown = self.reading.block(below);
        if trimmed(shown.content.clone()) == lines || is_still_true(&shown.content, &lines, self.generated) {
            return;
        }
        let fence = Fence::of(&self.reading.outline.lines, shown);
        // Without the block, an indented one below it could belong to what stands above, and one without an end would
        // go on.
        let next = self.reading.outline.blocks.get(below + 1);
        let separates = block.fenced && !block.closed() || next.is_some_and(|next| !next.fenced);
        let session = &self.reading.sessions[number];
        // Outputs between the commands depend on whether a block below would be taken for theirs.
        let separates = separates || session.script && !session.left && session.has_outputs();
        let goes = !fence.follows_marker() && !separates && !self.reading.would_show(below + 1, number, Some(below));
        if lines.is_empty() && goes {
            return self.remove(shown.open, shown.close);
        }
        let lines = if lines.is_empty() { vec![ELISION] } else { lines };
        if trimmed(shown.content.clone()) == lines {
            return;
        }
        let stays = self.is_still_shown(number, shown, &lines);
        // Below a quote, the parser takes an indented `>` for one as well.
        let stays = stays && (shown.fenced || !lines[0].starts_with('>'));
        if stays && !shown.fenced {
            return self.replace(shown.open, shown.close, &fence.indent(&lines));
        }
        if stays && fence.holds(&lines) {
            let new: Vec<String> = lines.iter().map(|line| with_prefix(&fence.prefix, line)).collect();
            return self.replace(shown.first, shown.first + shown.content.len() - 1, &new);
        }
        let language = if stays { shown.language.clone() } else { "text".into() };
        self.replace(shown.open, shown.close, &fence.instead(shown, &lines).around(&language, &lines));
    }

    /// Whether a block with new lines would still be taken for the output of the commands in block `number`.
    fn is_still_shown(&self, number: usize, shown: &Block<'a>, lines: &[&'a str]) -> bool {
        let block =
            Block { language: shown.language.clone(), content: lines.to_vec(), action: shown.action.clone(), ..*shown };
        let prose = self.reading.prose(self.reading.block(number).close + 1..shown.open, None).unwrap_or_default();
        let mut extents = Extents::new("");
        let command = self.reading.sessions[number].commands.last();
        session::read(&block, &self.vocabulary, &mut extents).commands.is_empty()
            && command.is_some_and(|command| shown::shows(&block, command, &prose))
    }

    fn replace(&mut self, first: usize, last: usize, new: &[String]) {
        let lines = &self.reading.outline.lines;
        let range = lines.start(first)..lines.end(last);
        let mut text: String =
            (first..).zip(new).flat_map(|(at, line)| [line.as_str(), lines.end_mark(at.min(last))]).collect();
        if !lines.text[range.clone()].ends_with('\n') {
            text.truncate(text.len().saturating_sub(lines.end_mark(last).len()));
        }
        self.edits.push((range, text));
    }

    fn insert(&mut self, after: usize, new: &[String]) {
        let lines = &self.reading.outline.lines;
        let at = lines.end(after);
        let mark = lines.end_mark(after);
        let ended = lines.text[..at].ends_with('\n');
        let text =
            new.iter().flat_map(|line| if ended { [line.as_str(), mark] } else { [mark, line.as_str()] }).collect();
        self.edits.push((at..at, text));
    }

    /// Removes a block, and all but one of the blank lines around it.
    fn remove(&mut self, first: usize, last: usize) {
        let lines = &self.reading.outline.lines;
        let blank = |number: usize| lines.get(number).trim_matches(['>', ' ', '\t']).is_empty();
        let first = if first > 1 && blank(first - 1) { first - 1 } else { first };
        let last = if last < lines.count() && blank(last + 1) { last + 1 } else { last };
        let left = if last < lines.count() { vec![String::new()] } else { Vec::new() };
        self.replace(first, last, &left);
    }
}

/// Whether an output that the author has shortened is still right.
fn is_still_true(shown: &[&str], lines: &[&str], generated: &Generated) -> bool {
    compare::is_shortened(shown) && !differs(&compare(&shown.join("\n"), &lines.join("\n"), "", generated))
}

/// Number of the first shown lines that are comments of the author, and not printed.
fn comments_of_author(shown: &[&str], lines: &[&str], script: bool) -> usize {
    if !script && lines.iter().any(|line| printed::is_comment(line)) {
        return 0;
    }
    let printed: BTreeSet<&str> = lines.iter().copied().collect();
    let of_author = |line: &&&str| printed::is_comment(line) && !printed.contains(**line);
    shown.iter().take_while(of_author).count()
}

/// Whether an output below several commands is that of the last one, and not of `all`.
fn shows_only(shown: &[&str], own: &Vec<&str>, all: &Vec<&str>, generated: &Generated) -> bool {
    let compared = |lines: &[&str]| compare(&shown.join("\n"), &lines.join("\n"), "", generated);
    let of_last = match compared(own) {
        Comparison::Differs { reason, .. } => {
            matches!(reason, Some(Reason::OlderKubernetes { .. } | Reason::OtherNodes | Reason::OtherPlacement))
        }
        _ => true,
    };
    !own.is_empty() && own != all && of_last && differs(&compared(all))
}

fn differs(comparison: &Comparison) -> bool {
    matches!(comparison, Comparison::Differs { .. })
}

/// Whether a line is neither blank nor a comment.
fn is_plain(line: &&str) -> bool {
    !line.is_empty() && !line.trim().starts_with('#')
}
