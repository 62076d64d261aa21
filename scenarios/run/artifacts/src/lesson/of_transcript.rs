//! The parts of a script's lesson, from its transcript: notes are the text, marks the sections.

use wavetank_reports::export::markdown;
use wavetank_reports::export::transcript::{Kind, Piece, pieces};

use super::{Command, Entry, Part, SIMULATOR, Terminal, is_assumption};

/// `describes` returns the alternative text of a chart, by its path.
pub(super) fn parts(transcript: &str, title: &str, describes: &dyn Fn(&str) -> Option<String>) -> Vec<Part> {
    let mut parts = vec![Part::Text(format!("# {}\n", markdown::prose(title)))];
    for piece in pieces(transcript) {
        let at = piece.at * 1_000_000;
        match piece.kind {
            Kind::Command | Kind::Output => match parts.last_mut() {
                Some(Part::Terminal(terminal)) => terminal.entries.push(entry(&piece, at)),
                _ => parts.push(Part::Terminal(Terminal { entries: vec![entry(&piece, at)], ..Terminal::default() })),
            },
            Kind::Chart => {
                let text = describes(&piece.text).unwrap_or_else(|| markdown::named(&piece.text));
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

/// What a transcript says that the run assumed.
pub(super) fn assumed(transcript: &str) -> Vec<String> {
    let pieces = pieces(transcript);
    let lines = pieces.iter().flat_map(|piece| &piece.output).flat_map(|printed| printed.text.lines());
    lines
        .filter_map(|line| line.strip_prefix(SIMULATOR))
        .filter(|said| is_assumption(said))
        .map(str::to_owned)
        .collect()
}

fn entry(piece: &Piece, at: u64) -> Entry {
    let lines = piece.output.iter().flat_map(|printed| printed.text.lines());
    if piece.kind != Kind::Command {
        return Entry::Output(lines.collect::<Vec<_>>().join("\n"));
    }
    let mut command = Command { text: piece.text.clone(), at: Some(at), ..Command::default() };
    let mut output = Vec::new();
    for line in lines {
        match line.strip_prefix(SIMULATOR) {
            Some(said) => command.take_notice(said),
            None => output.push(line),
        }
    }
    Entry::Command(Command { output: output.join("\n"), ..command })
}
