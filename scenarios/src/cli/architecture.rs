//! `wavetank chart --kind architecture`: writes the animation of a run, or its frames.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use artifacts::stored::Stored;
use artifacts::writer::{self, Audience, Batch};
use diagnostics::PathText;
use figures::chart_request::{FigureRequest, is_numbered};
use figures::film_request::{self, ARCHITECTURE, Output};
use wavetank_reports::Theme;
use wavetank_reports::font::MissingGlyphs;

use super::error::CommandError;
use super::write_stderr;

/// The files that the options ask for.
pub(super) struct Files<'a> {
    /// Empty: one in the folder of the run.
    pub paths: &'a [PathBuf],
    /// The name of that one, instead of the kind.
    pub name: Option<&'a str>,
    pub has_frames: bool,
    pub is_transparent: bool,
}

/// Writes the files; returns what to print.
pub(super) fn write(
    request: &FigureRequest,
    run: &Stored,
    theme: &Theme,
    files: &Files<'_>,
) -> Result<String, CommandError> {
    let usual = [run.folder().join(files.name.unwrap_or(&format!("{ARCHITECTURE}.svg")))];
    let paths = if files.paths.is_empty() { &usual } else { files.paths };
    let output =
        |path: &PathBuf| Output::new(&path.file_name().unwrap_or_default().to_string_lossy(), files.has_frames);
    let wanted = paths.iter().map(output).collect::<Result<Vec<Output>, _>>()?;
    for output in &wanted {
        output.check_background(files.is_transparent)?;
    }
    let film = film_request::film(request, run, theme)?;

    let mut text = String::new();
    let mut missing = MissingGlyphs::default();
    for (path, output) in paths.iter().zip(&wanted) {
        let mut written = Vec::new();
        if files.has_frames || files.paths.is_empty() {
            let mut batch = Batch::beside(path, Audience::PUBLIC);
            for (file, name) in output.names(&film).iter().enumerate() {
                written.push(batch.add(name, output.draw(&film, file)?)?);
            }
            batch.finish()?;
        } else {
            writer::write(path, output.draw(&film, 0)?, &Audience::PUBLIC)?;
            written.push(path.clone());
        }

        for (file, path) in written.iter().enumerate() {
            let sentence = if files.has_frames { format!("  {}", film.sentences()[file]) } else { String::new() };
            text += &format!("written       {}{sentence}\n", path.to_text());
        }
        output.find_missing_glyphs(&film, &mut missing);
        if files.has_frames {
            warn_of_stale(&path.file_name().unwrap_or_default().to_string_lossy(), &written);
        }
    }
    missing.sentences().iter().for_each(|warning| write_stderr(&format!("warning: {warning}")));
    Ok(format!("{text}description   {}\n", film.description()))
}

/// Frames of an earlier story would end up on the slides. They are not deleted, as a user's file may have such a name.
pub(super) fn warn_of_stale(pattern: &str, written: &[PathBuf]) {
    let folder = written[0].parent().filter(|folder| !folder.as_os_str().is_empty()).unwrap_or(Path::new("."));
    let names = std::fs::read_dir(folder).into_iter().flatten().flatten().map(|entry| entry.file_name());
    let frames = names.filter(|name| is_numbered(pattern, &name.to_string_lossy()));
    let stale: BTreeSet<PathBuf> =
        frames.map(|name| written[0].with_file_name(name)).filter(|path| !written.contains(path)).collect();
    let Some(first) = stale.first().map(|path| path.to_text()) else { return };
    write_stderr(&match stale.len() - 1 {
        0 => format!("warning: {first} is not a frame of this chart; it may be left over from an earlier chart"),
        more => format!(
            "warning: {first} and {more} more are not frames of this chart; they may be left over from an earlier chart"
        ),
    });
}
