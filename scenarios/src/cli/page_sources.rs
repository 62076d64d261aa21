//! Writes the outputs of a page that is made from several files into these files.

use std::collections::BTreeMap;
use std::path::Path;

use artifacts::writer::{self, Audience};
use page::{Edit, Origins};
use script::page::Form;

use super::error::CommandError;
use super::write_stderr;

/// For lines of a page or file, the author's names with those of the run.
pub(super) type Renamed<'a> = BTreeMap<usize, &'a [(String, String)]>;

/// Makes the edits of a page in the Markdown files that its lines come from; false if no file changes. The error
/// is a phrase.
pub(super) fn write(
    folder: &Path,
    origins: &Origins,
    edits: &[Edit],
    renamed: &Renamed<'_>,
) -> Result<bool, CommandError> {
    let place = |line: usize| origins.place(line).filter(|(file, _)| Form::of(file) == Some(Form::Markdown));
    let mut files: BTreeMap<&str, (Vec<Edit>, Renamed<'_>)> = BTreeMap::new();
    for (line, names) in renamed {
        place(*line).into_iter().for_each(|(file, line)| _ = files.entry(file).or_default().1.insert(line, names));
    }
    for Edit { lines, text } in edits {
        // New lines belong to the file of the line above them.
        let above = usize::from(lines.is_empty());
        let is_whole = |(file, first): &(&str, usize)| {
            lines.clone().zip(*first..).all(|(at, line)| place(at) == Some((file, line)))
        };
        match place(lines.start - above).filter(is_whole) {
            Some((file, first)) => {
                let lines = first + above..first + above + lines.len();
                files.entry(file).or_default().0.push(Edit { lines, text: text.clone() });
            }
            None => {
                let (file, line) = origins.place(lines.start).unwrap_or_default();
                write_stderr(&format!(
                    "note: {file}:{line}: the output is not a part of one Markdown file, so it stays"
                ));
            }
        }
    }
    let mut changed = Vec::new();
    for (file, (edits, renamed)) in files {
        let path = folder.join(file);
        let bytes =
            artifacts::files::bytes(&path, artifacts::files::MAX_FILE).map_err(|error| format!("{file}: {error}"))?;
        let old = String::from_utf8(bytes).map_err(|_| format!("{file} is not text in UTF-8; save it as UTF-8"))?;
        let new = edited(&old, edits, &renamed);
        changed.extend((new != old).then_some((path, new)));
    }
    let has_changed = !changed.is_empty();
    changed.into_iter().try_for_each(|(path, new)| writer::update(&path, new, &Audience::PUBLIC))?;
    Ok(has_changed)
}

fn edited(text: &str, mut edits: Vec<Edit>, renamed: &Renamed<'_>) -> String {
    let end = if text.contains("\r\n") { "\r\n" } else { "\n" };
    let with_names =
        |(number, line): (usize, &str)| page::translate(line, renamed.get(&number).copied().unwrap_or_default());
    let mut lines: Vec<String> = (1..).zip(text.split_inclusive('\n')).map(with_names).collect();
    edits.sort_by_key(|edit| (edit.lines.start, edit.lines.end));
    // A file that the page has twice gets the first outputs.
    edits.dedup_by(|later, first| later.lines == first.lines || later.lines.start < first.lines.end);
    for Edit { lines: range, text } in edits.into_iter().rev().filter(|edit| edit.lines.end <= text.lines().count() + 1)
    {
        if let Some(above) = lines[..range.start - 1].last_mut().filter(|above| !above.ends_with('\n')) {
            above.push_str(end);
        }
        lines.splice(range.start - 1..range.end - 1, [text.replace('\n', end)]);
    }
    lines.concat()
}
