//! `wavetank export --as FORMAT`: a finished run in the format of another tool.

mod lesson;
mod own_figures;

use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, Write};
use std::path::{Path, PathBuf};

use artifacts::lesson::{Lesson, LessonError, Part};
use artifacts::stored::Stored;
use artifacts::writer::{Audience, Batch};
use clap::{Args, ValueEnum};
use diagnostics::{Hint, PathText};
use inputs::files::UserFiles;
use script::page::is_scenario;
use wavetank_engine::objects::json;
use wavetank_engine::trace::Record;
use wavetank_reports::export::audit::AuditLog;
use wavetank_reports::export::markdown::{Picture, markdown};
use wavetank_reports::export::perfetto::Perfetto;
use wavetank_reports::export::transcript::{Kind, Piece, pieces};
use wavetank_reports::export::{asciinema, counts};

use self::own_figures::PageFigures;
use super::book::sources::is_source;
use super::error::{CommandError, CommandResult};
use super::mix_ups::hint_for_missing;
use super::shell_words::path_word;
use super::which_run::WhichRun;
use super::{FINE, print, write_stderr};

/// The arguments of `wavetank export`.
#[derive(Debug, Args)]
#[command(after_help = "\
Examples:
  wavetank export lesson.md --as slides  run the lesson, and write out/lesson/slides.pdf
  wavetank export --as perfetto          export the latest run for https://ui.perfetto.dev
  wavetank export --run my-lab --as markdown -o docs/my-lab.md
  wavetank export --run my-lab --as asciinema && asciinema play out/my-lab/session.cast
  wavetank export --as audit -o - | jq -r .user.username | sort | uniq -c")]
pub(super) struct ExportArgs {
    #[command(flatten)]
    run: WhichRun,
    /// A lesson or script to run first. Without this argument, wavetank exports a finished run
    #[arg(value_name = "SCRIPT", conflicts_with = "run")]
    script: Option<PathBuf>,
    /// The format to write
    #[arg(long = "as", value_enum, value_name = "FORMAT")]
    format: Format,
    /// The file to write, or - for standard output [default: a file in the folder of the run]
    #[arg(long = "output", short = 'o', value_name = "FILE")]
    file: Option<PathBuf>,
    /// For slides: TrueType or OpenType font for characters that are not in the built-in font; may be repeated
    #[arg(long, value_name = "FILE")]
    font: Vec<PathBuf>,
    /// Latency profile to use instead of the script's: laptop, production, slow-disk, or a file
    #[arg(long, value_name = "NAME|FILE")]
    profile: Option<String>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
enum Format {
    /// Slides with the commands, output and chart of each section, as Marp Markdown and PDF: slides.md, slides.pdf
    Slides,
    /// A Markdown file with the commands, their output and the charts, for mdBook, Jekyll and others: NAME.md
    Markdown,
    /// A terminal session that asciinema plays back with the virtual times: session.cast
    Asciinema,
    /// The API server's audit log, an audit.k8s.io/v1 Event per line: audit.log
    Audit,
    /// Spans, counters and causes for Perfetto's trace viewer: perfetto.json
    Perfetto,
    /// All time series, with pods, nodes and replicas: all-series.csv
    Csv,
}

/// Files with their contents, by their paths from a page.
type Files = Vec<(String, Vec<u8>)>;

/// The chart of a run that a page shows, with its alternative text.
const CHARTS: [(&str, &str); 1] = [("timeline.svg", "Timeline: what the run shows")];

/// Runs the command.
pub(super) fn export(args: &ExportArgs) -> CommandResult {
    let (files, code) = exported(args)?;
    files.iter().for_each(|path| print(&format!("written       {}\n", path.to_text())));
    Ok(code)
}

/// The files, and the exit code of the run if it was made just now.
fn exported(args: &ExportArgs) -> Result<(Vec<PathBuf>, u8), CommandError> {
    let (run, code) = match args.script.as_deref() {
        Some(script) if is_source(script) && !script.is_dir() || is_scenario(&UserFiles::real(), script) => {
            let (trace, code) = super::run::quietly(script, args.profile.clone())?;
            let Some(trace) = trace else {
                write_stderr("interrupted: nothing is exported");
                return Ok((Vec::new(), code));
            };
            (Stored::find(Some(&trace))?, code)
        }
        Some(other) => return Err(refuse_source(other)),
        None if args.profile.is_some() => {
            return Err(CommandError::user(
                "--profile needs a script or lesson to run, and cannot change a finished run",
            ));
        }
        None => (args.run.open()?, FINE),
    };
    Ok((written(args, &run)?, code))
}

fn refuse_source(path: &Path) -> CommandError {
    let mut hints = Vec::from_iter(hint_for_missing(path));
    hints.push(Hint::new(format!("to export a finished run, write `--run {}`", path_word(path))));
    CommandError::user(format!("{} is not a script or a lesson", path.to_text())).with_hints(hints)
}

fn written(args: &ExportArgs, run: &Stored) -> Result<Vec<PathBuf>, CommandError> {
    let name = match args.format {
        Format::Slides => return lesson::slides(run, args.file.as_deref(), &args.font),
        Format::Markdown => format!("{}.md", run.name()),
        Format::Asciinema => "session.cast".to_owned(),
        Format::Audit => "audit.log".to_owned(),
        Format::Perfetto => "perfetto.json".to_owned(),
        Format::Csv => "all-series.csv".to_owned(),
    };
    let (path, is_named) = match args.file.as_deref() {
        None => (run.folder().join(&name), false),
        Some(folder) if folder.is_dir() && !is_terminal(folder) => (folder.join(&name), false),
        Some(path) => (path.to_owned(), true),
    };

    let mut batch = Batch::beside(&path, Audience::PUBLIC);
    let mut files = vec![path.clone()];
    let mut page = String::new();
    if args.format == Format::Markdown {
        let pictures;
        (page, pictures) = markdown_page(run, &path)?;
        for (name, content) in chart_copies(run, &path)?.into_iter().chain(pictures) {
            files.push(batch.add(&name, content)?);
        }
    }
    if is_terminal(&path) {
        return fill(run, args.format, &path, &page, &mut io::stdout().lock()).map(|()| Vec::new());
    }

    let mut problem = None;
    let fill = |out: &mut dyn Write| {
        fill(run, args.format, &path, &page, out).map_err(|why| io::Error::other(problem.insert(why).to_string()))
    };
    let finished =
        if is_named { batch.finish_with(&path, fill) } else { batch.fill(&name, fill).and_then(|_| batch.finish()) };
    finished.map(|()| files).map_err(|error| problem.unwrap_or_else(|| error.into()))
}

/// A page with a figure of its own gets no chart of the whole run.
fn list_run_charts(run: &Stored) -> Result<&'static [(&'static str, &'static str)], CommandError> {
    let has_figure = Lesson::stored(run)?.parts.iter().any(|part| matches!(part, Part::Chart { .. }));
    Ok(if has_figure { &[] } else { &CHARTS })
}

/// The run as Markdown, and the author's pictures.
fn markdown_page(run: &Stored, path: &Path) -> Result<(String, Files), CommandError> {
    let pictures = list_run_charts(run)?.iter().filter(|(file, _)| run.folder().join(file).is_file());
    let pictures = pictures.map(|(file, text)| Picture { path: link(run, path, file), text: (*text).into() });
    let pictures: Vec<Picture> = pictures.collect();
    let mut figures = PageFigures::read(run)?;
    if let Some(mut lesson) = Lesson::stored_page(run)? {
        figures.complete_lesson(&mut lesson)?;
        let (page, mut files) = lesson::markdown(run, &lesson, path, &pictures);
        files.extend(figures.finish(path)?);
        return Ok((page, files));
    }

    let mut pieces = transcript(run)?;
    // If several charts have the same name, the file contains the last, so drop the earlier ones.
    let mut later = BTreeSet::new();
    pieces.reverse();
    pieces.retain(|piece| piece.kind != Kind::Chart || later.insert(piece.text.clone()));
    pieces.reverse();

    let mut texts = BTreeMap::new();
    for piece in pieces.iter_mut().filter(|piece| piece.kind == Kind::Chart) {
        let text = figures.describe(&piece.text);
        figures.make_showable(&mut piece.text)?;
        piece.text = link(run, path, &piece.text);
        texts.extend(text.map(|text| (piece.text.clone(), text)));
    }
    let page = markdown(&pieces, &run.name(), &pictures, &|path| texts.get(path).cloned());
    Ok((page, figures.finish(path)?))
}

/// Writes the content, which for Markdown is `page`.
fn fill(run: &Stored, format: Format, path: &Path, page: &str, out: &mut dyn Write) -> Result<(), CommandError> {
    let plain = |result: io::Result<()>| match result {
        // As with `| head`.
        Err(error) if error.kind() == io::ErrorKind::BrokenPipe => Ok(()),
        other => other.map_err(|error| CommandError::user(format!("cannot write {}: {error}", path.to_text()))),
    };
    match format {
        Format::Markdown => plain(out.write_all(page.as_bytes())),
        // They are several files.
        Format::Slides => Ok(()),
        Format::Asciinema => {
            let epoch = json::unix(run.setup().wall(run.zero())).div_euclid(1_000_000_000);
            plain(asciinema::write(&transcript(run)?, &run.name(), epoch, out))
        }
        Format::Audit => {
            let mut log = AuditLog::new(run.setup(), out);
            each(run, &mut |record| log.take(record)).and_then(plain)
        }
        Format::Perfetto => {
            let mut trace = Perfetto::new(run.setup(), run.zero(), out)?;
            each(run, &mut |record| trace.take(record)).and_then(plain)?;
            plain(trace.finish())
        }
        Format::Csv => {
            let mut rows = counts::Rows::new(run.setup(), run.zero());
            run.each_record(|record| rows.take(record))?;
            let header = "seconds,quantity,subject,statistic,value,unit\r\n".to_owned();
            let sampled = run.file("series.csv").unwrap_or(header);
            plain(out.write_all(sampled.as_bytes()).and_then(|()| out.write_all(rows.finish().as_bytes())))
        }
    }
}

/// Passes all records on; the inner result is the first error of `take`.
fn each(run: &Stored, take: &mut dyn FnMut(&Record) -> io::Result<()>) -> Result<io::Result<()>, CommandError> {
    let mut result = Ok(());
    run.each_record(|record| {
        if result.is_ok() {
            result = take(record);
        }
    })?;
    Ok(result)
}

fn transcript(run: &Stored) -> Result<Vec<Piece>, CommandError> {
    let text = run.file("transcript.txt").ok_or_else(|| LessonError::NoTranscript(run.folder().to_owned()))?;
    Ok(pieces(&text))
}

fn is_terminal(path: &Path) -> bool {
    path == Path::new("-")
}

/// The path of a chart as the page refers to it: beside the page, or in a folder with the page's name. A printed page
/// refers to the folder of the run.
fn link(run: &Stored, page: &Path, file: &str) -> String {
    match beside(run, page) {
        true => file.to_owned(),
        false if is_terminal(page) => run.folder().join(file).to_text(),
        false => format!("{}/{file}", stem(page)),
    }
}

fn stem(page: &Path) -> String {
    page.file_stem().map(|name| name.to_string_lossy().into_owned()).unwrap_or_default()
}

/// Whether the page is written into the folder of the run.
fn beside(run: &Stored, page: &Path) -> bool {
    let folder = page.parent().filter(|folder| !folder.as_os_str().is_empty()).unwrap_or(Path::new("."));
    folder.canonicalize().is_ok_and(|folder| run.folder().canonicalize().is_ok_and(|run| run == folder))
}

fn chart_copies(run: &Stored, page: &Path) -> Result<Files, CommandError> {
    if is_terminal(page) || beside(run, page) {
        return Ok(Vec::new());
    }
    let mut copied = Vec::new();
    let own = transcript(run)?.into_iter().filter(|piece| piece.kind == Kind::Chart).map(|piece| piece.text);
    let own: BTreeSet<String> = own.collect();
    for file in list_run_charts(run)?.iter().map(|(file, _)| *file).chain(own.iter().map(String::as_str)) {
        let Ok(chart) = artifacts::files::bytes_in(run.folder(), file) else { continue };
        copied.push((link(run, page, file), chart));
    }
    Ok(copied)
}
