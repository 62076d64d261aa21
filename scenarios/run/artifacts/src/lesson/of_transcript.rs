//! The parts of a script's lesson, from its transcript: notes are the text, marks the sections.

use std::collections::BTreeSet;

use simulation::transcript::{Kind as Line, Meaning, Transcript};
use wavetank_reports::export::markdown;
use wavetank_reports::export::transcript::{Kind, Piece, Printed};

use super::{Command, Entry, Part, Terminal};

/// A piece of a transcript, with what the simulator has said about its command.
pub(super) struct Item {
    pub piece: Piece,
    pub said: Vec<Meaning>,
}

impl Item {
    fn new(at: u64, kind: Kind, text: &str) -> Item {
        Item { piece: Piece { at, kind, text: text.to_owned(), output: Vec::new() }, said: Vec::new() }
    }
}

/// `describes` returns the alternative text of a chart, by its path.
pub(super) fn parts(items: Vec<Item>, title: &str, describes: &dyn Fn(&str) -> Option<String>) -> Vec<Part> {
    let mut parts = vec![Part::Text(format!("# {}\n", markdown::prose(title)))];
    let mut drawn = BTreeSet::new();
    for Item { piece, said } in items {
        let at = piece.at * 1_000_000;
        match piece.kind {
            Kind::Command | Kind::Output => match parts.last_mut() {
                Some(Part::Terminal(terminal)) => terminal.entries.push(entry(&piece, &said, at)),
                _ => parts
                    .push(Part::Terminal(Terminal { entries: vec![entry(&piece, &said, at)], ..Terminal::default() })),
            },
            Kind::Chart => {
                let text = describes(&piece.text).unwrap_or_else(|| markdown::named(&piece.text));
                // If several charts have the same name, the file contains the last, so drop the earlier ones.
                if !drawn.insert(piece.text.clone()) {
                    parts.retain(|part| !matches!(part, Part::Chart { path, .. } if *path == piece.text));
                }
                parts.push(Part::Chart { path: piece.text, text, prefix: String::new() });
            }
            kind => {
                parts.extend((kind == Kind::Mark).then(|| Part::Section {
                    title: piece.text.clone(),
                    level: 2,
                    at: Some(at),
                }));
                parts.push(Part::Text(markdown::of_words(&piece)));
            }
        }
    }
    parts
}

fn entry(piece: &Piece, said: &[Meaning], at: u64) -> Entry {
    let output = Vec::from_iter(piece.output.iter().map(|printed| printed.text.as_str())).join("\n");
    let output = output.trim_end_matches('\n').to_owned();
    if piece.kind != Kind::Command {
        return Entry::Output(output);
    }
    let mut command = Command { text: piece.text.clone(), at: Some(at), output, ..Command::default() };
    for meaning in said {
        command.take_notice(meaning);
    }
    Entry::Command(command)
}

pub(super) fn list_items(transcript: &Transcript) -> Vec<Item> {
    let mut items: Vec<Item> = Vec::new();
    for (number, entry) in transcript.entries().enumerate() {
        let at = entry.at / 1_000_000;
        let last = items.last_mut();
        match (transcript.find_meaning(number), last) {
            (Some(Meaning::Chart(path)), _) => items.push(Item::new(at, Kind::Chart, path)),
            (Some(Meaning::Failure { is_job: true, .. }), _) => add_output(&mut items, at, &entry.text),
            (Some(meaning), Some(last)) if last.piece.kind == Kind::Command => last.said.push(meaning.clone()),
            (_, Some(last)) if entry.kind == Line::Note && last.piece.kind == Kind::Prose => {
                last.piece.text += &format!("\n{}", entry.text);
            }
            _ => add_entry(&mut items, at, entry.kind, &entry.text),
        }
    }
    items
}

/// An entry without a sign, such as the start of traffic, is shown as an output.
fn add_entry(items: &mut Vec<Item>, at: u64, line: Line, text: &str) {
    let (kind, words) = match line {
        Line::Output => (Kind::Output, None),
        Line::Command => (Kind::Command, text.strip_prefix("$ ")),
        Line::Note => (Kind::Prose, Some(text.trim_start_matches('\n'))),
        Line::Mark => (Kind::Mark, Some(text.trim_matches(['─', ' ']))),
        Line::Fault => (Kind::Fault, text.strip_prefix("↯ ")),
        Line::Wait => (Kind::Remark, text.strip_prefix("… ")),
        Line::Simulator => (Kind::Remark, text.strip_prefix("· ")),
        Line::Passed => (Kind::Passed, text.strip_prefix("✓ ")),
        Line::Failed => (Kind::Failed, text.strip_prefix("✗ ")),
    };
    let Some(words) = words else { return add_output(items, at, text) };
    match words.split_once('\n') {
        Some((first, details)) if !matches!(kind, Kind::Command | Kind::Prose) => {
            items.push(Item::new(at, kind, first));
            add_output(items, at, details);
        }
        _ => items.push(Item::new(at, kind, words)),
    }
}

fn add_output(items: &mut Vec<Item>, at: u64, text: &str) {
    if !items.last().is_some_and(|last| matches!(last.piece.kind, Kind::Command | Kind::Output)) {
        if text.is_empty() {
            return;
        }
        items.push(Item::new(at, Kind::Output, ""));
    }
    let last = items.last_mut().expect("an item takes the output");
    last.piece.output.push(Printed { at, text: text.to_owned() });
}
