//! Reads the simulator's lines in the `transcript.txt` of a run folder. That format has no types of lines, so only
//! their first words tell them apart.

use simulation::transcript::Meaning;
use wavetank_reports::export::transcript::{Kind, Printed, pieces};

use super::of_transcript::Item;

const REMARKS: [&str; 3] = ["there is no namespace ", "the action planned for ", "/"];

/// The items, and all that the run assumed.
pub(super) fn read(text: &str) -> (Vec<Item>, Vec<String>) {
    let mut items = Vec::new();
    let mut assumed = Vec::new();
    for mut piece in pieces(text) {
        let mut said = Vec::new();
        for printed in std::mem::take(&mut piece.output) {
            for line in printed.text.lines() {
                let meaning = line.strip_prefix("wavetank: ").map(read_meaning);
                if let Some(Meaning::Caveat(text)) = &meaning {
                    assumed.push(text.clone());
                }
                match meaning {
                    Some(meaning) if piece.kind == Kind::Command => said.push(meaning),
                    _ => piece.output.push(Printed { at: printed.at, text: line.to_owned() }),
                }
            }
        }
        items.push(Item { piece, said });
    }
    (items, assumed)
}

fn read_meaning(said: &str) -> Meaning {
    if REMARKS.iter().any(|beginning| said.starts_with(beginning)) {
        return Meaning::Remark(said.to_owned());
    }
    read_failure(said).unwrap_or_else(|| Meaning::Caveat(said.to_owned()))
}

fn read_failure(said: &str) -> Option<Meaning> {
    let (code, place) = said.strip_prefix("the command failed with exit code ")?.split_once(" (")?;
    let (file, line) = place.strip_suffix(')')?.rsplit_once(':')?;
    Some(Meaning::Failure { code: code.parse().ok()?, file: file.to_owned(), line: line.parse().ok()?, is_job: false })
}
