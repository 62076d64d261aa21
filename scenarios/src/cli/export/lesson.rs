//! The formats that are made of a run's lesson: slides, and the Markdown of a page.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use ::book::deck::{self, Deck};
use ::book::review;
use artifacts::charts::Drawings;
use artifacts::lesson::Lesson;
use artifacts::stored::Stored;
use simulation::chart_request::Sections;
use wavetank_reports::export::markdown::Picture;
use wavetank_reports::write_whole;

use super::super::{outputs, print, write_stderr};
use super::{beside, is_terminal, link, stem};

/// Files with their contents.
type Files = Vec<(PathBuf, Vec<u8>)>;

/// Writes the slides: Marp Markdown with its charts, and a PDF beside it. A name that ends with `.pdf` gets the PDF
/// alone.
pub(super) fn slides(run: &Stored, named: Option<&Path>, fonts: &[PathBuf]) -> Result<Vec<PathBuf>, String> {
    let lesson = Lesson::stored(run).map_err(|error| error.to_string())?;
    let ending = named.and_then(Path::extension).map(|ending| ending.to_ascii_lowercase());
    let path = match (named, ending.as_ref().and_then(|ending| ending.to_str())) {
        (None, _) => outputs::within(run.folder(), "slides.md")?,
        (Some(path), _) if is_terminal(path) => path.to_owned(),
        (Some(folder), ending) if folder.is_dir() || ending.is_none() => outputs::within(folder, "slides.md")?,
        (Some(path), Some("md" | "pdf")) => path.to_owned(),
        (Some(path), _) => return Err(format!("{} ends with neither .md nor .pdf, and is no folder", path.display())),
    };
    report(&lesson, &path);
    let is_pdf = path.extension().is_some_and(|ending| ending.eq_ignore_ascii_case("pdf"));
    let charts = (lesson.end > 0).then(|| Sections::of(run)).transpose().map_err(|error| error.to_string())?;
    let deck = Deck::of(&lesson, charts.as_ref(), &Drawings::with_fonts(fonts)?.theme.fonts);
    let mut files = Files::new();
    if !is_pdf {
        // Printed slides refer to charts in the folder of the run.
        let place = if is_terminal(&path) { run.folder().join("slides.md") } else { path.clone() };
        let (folder, own) = (place.parent().unwrap_or(Path::new("")), stem(&place));
        let within = |name: &str| format!("{own}/{name}");
        let address = |name: &str| {
            if is_terminal(&path) { folder.join(within(name)).display().to_string() } else { within(name) }
        };
        let marp = deck.marp(&address).map_err(|error| error.to_string())?;
        let asked = deck
            .own_charts()
            .filter_map(|it| Some((it.to_owned(), artifacts::files::bytes_in(run.folder(), it).ok()?)));
        for (name, content) in marp.charts.into_iter().map(|(name, svg)| (name, svg.into_bytes())).chain(asked) {
            files.push((outputs::within(folder, &within(&name))?, content));
        }
        if is_terminal(&path) {
            write_all(run, files, fonts)?;
            print(&marp.text);
            return Ok(Vec::new());
        }
        files.insert(0, (path.clone(), marp.text.into_bytes()));
    }
    let (pdf, missing) = deck.pdf().map_err(|error| error.to_string())?;
    missing.sentences().iter().for_each(|warning| write_stderr(&format!("warning: {warning}")));
    if deck.own_charts().next().is_some() {
        write_stderr(
            "note: the PDF has the chart of each section; those that the lesson draws itself are in the Markdown only",
        );
    }
    let beside = || outputs::within(path.parent().unwrap_or(Path::new("")), &format!("{}.pdf", stem(&path)));
    files.insert(usize::from(!is_pdf), (if is_pdf { path.clone() } else { beside()? }, pdf));
    // Only a file that the user has named may be one of the user's.
    for (path, _) in files.iter().take(2).filter(|(path, _)| Some(path.as_path()) != named) {
        if std::fs::read(path).is_ok_and(|content| !deck::is_unchanged(&content)) {
            let help = "help: move it, or name another file with -o";
            return Err(format!("{} was written or changed by something other than wavetank\n{help}", path.display()));
        }
    }
    let mut written = write_all(run, files, fonts)?;
    // The charts are named by their folder.
    if written.len() > 2 {
        written.truncate(2);
        written.push(path.with_extension(""));
    }
    Ok(written)
}

/// Prints what the author should look at.
fn report(lesson: &Lesson, path: &Path) {
    let stopped = lesson.error.iter().map(|error| review::line("stopped", error));
    let found = stopped.collect::<String>() + review::text(lesson).as_str();
    match is_terminal(path) {
        _ if found.is_empty() => {}
        true => write_stderr(&found),
        false => print(&format!("to review     {}\n{found}", lesson.name)),
    }
}

/// Writes no file unless all may be written.
fn write_all(run: &Stored, files: Files, inputs: &[PathBuf]) -> Result<Vec<PathBuf>, String> {
    for (path, _) in &files {
        outputs::keep_run(path, run)?;
        artifacts::keep_inputs(path, inputs)?;
    }
    let write = |(path, content): (PathBuf, Vec<u8>)| write_whole(&path, content).map(|()| path);
    files.into_iter().map(write).collect::<Result<_, _>>().map_err(|error| error.to_string())
}

/// The text of a page with the outputs of its run; and the copies of the author's pictures, which this writes.
pub(super) fn markdown(
    run: &Stored,
    lesson: &Lesson,
    path: &Path,
    charts: &[Picture],
) -> Result<(String, Vec<PathBuf>), String> {
    report(lesson, path);
    let source = run.script().filter(|script| script.exists() && !is_terminal(path));
    let folder = source.as_deref().and_then(Path::parent);
    let (pictures, warnings) = folder.map(|folder| ::book::pictures::find(lesson, folder, None)).unwrap_or_default();
    warnings.iter().for_each(|warning| write_stderr(&format!("warning: {warning}")));
    let (mut files, mut links) = (Files::new(), BTreeMap::new());
    for picture in pictures {
        let address = if beside(run, path) { picture.name } else { link(run, path, &picture.name) };
        files.push((outputs::within(path.parent().unwrap_or(Path::new("")), &address)?, picture.content));
        links.insert(picture.url, address);
    }
    let is_chart = |url: &str| url.starts_with(&format!("{}/", script::SAVED)).then(|| link(run, path, url));
    let text = ::book::markdown::page(lesson, charts, &|url| links.get(url).cloned().or_else(|| is_chart(url)));
    Ok((text, write_all(run, files, &[])?))
}
