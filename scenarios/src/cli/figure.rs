//! What the commands that draw share: a figure's description is read from a file, and its pictures are written.

use std::path::{Path, PathBuf};

use artifacts::files;
use artifacts::writer::{self, Audience, Batch};
use clap::{Args, value_parser};
use diagnostics::PathText;
use figures::chart_request::{FigureRequest, Picture, named_scenes};
use figures::figure_text::{self, FIGURE_HEIGHTS, FIGURE_WIDTHS};
use wavetank_reports::drawing::figure::Figure;
use wavetank_reports::font::MissingGlyphs;
use wavetank_reports::theme::Framing;

use super::architecture::warn_of_stale;
use super::error::CommandError;
use super::{object, write_stderr};

// The flags that fit a figure to its place.
#[derive(Debug, Args)]
pub(super) struct FramingArgs {
    /// Width of the figure, from 320 to 4000; the text keeps its size [default: that of --size]
    #[arg(long, value_name = "PIXELS", value_parser = value_parser!(u32).range(FIGURE_WIDTHS))]
    width: Option<u32>,
    /// Height of the figure, from 120 to 4000 [default: as much as it needs, up to that of --size]
    #[arg(long, value_name = "PIXELS", value_parser = value_parser!(u32).range(FIGURE_HEIGHTS))]
    height: Option<u32>,
    /// Leave out the background, so that the slide shows through
    #[arg(long)]
    transparent: bool,
    /// Leave out the legend
    #[arg(long)]
    no_legend: bool,
    /// Leave out the remarks below the figure, such as what is not drawn
    #[arg(long)]
    no_footer: bool,
}

impl FramingArgs {
    pub(super) fn apply_to(&self, framing: &mut Framing) {
        framing.width = self.width.or(framing.width);
        framing.height = self.height.or(framing.height);
        framing.is_transparent |= self.transparent;
        framing.hides_legend |= self.no_legend;
        framing.hides_footer |= self.no_footer;
    }
}

/// The description in a file; without one, that which leaves everything to the rules.
pub(super) fn read(path: Option<&Path>) -> Result<FigureRequest, CommandError> {
    let Some(path) = path else { return Ok(FigureRequest::default()) };
    let file = path.to_text();
    let text = files::read(path).map_err(|error| format!("cannot read {file}: {error}"))?;

    let mut request = figure_text::from_toml(&file, &text)?;
    split_object(&mut request)?;
    Ok(request)
}

/// Takes the namespace out of `shop:deployment/web`.
pub(super) fn split_object(request: &mut FigureRequest) -> Result<(), CommandError> {
    if let Some(of) = &request.of {
        let target = object::parse(of, request.namespace.as_deref())?;
        request.of = Some(target.object);
        request.namespace = target.namespace;
    }
    Ok(())
}

/// Writes a figure, or each of its steps; returns what to print. Only a file that the user has named is replaced
/// whatever it is.
pub(super) fn write(figure: &Figure, path: &Path, picture: Picture, is_named: bool) -> Result<String, CommandError> {
    let name = path.file_name().unwrap_or_default().to_string_lossy();
    let mut written: Vec<PathBuf> = Vec::new();
    if is_named && figure.steps.is_empty() {
        writer::write(path, picture.draw(&figure.scene)?, &Audience::PUBLIC)?;
        written.push(path.to_owned());
    } else {
        let mut batch = Batch::beside(path, Audience::PUBLIC);
        for (name, scene) in named_scenes(figure, &name) {
            written.push(batch.add(&name, picture.draw(scene)?)?);
        }
        batch.finish()?;
    }

    if !figure.steps.is_empty() {
        warn_of_stale(&name, &written);
    }
    Ok(written.iter().map(|path| format!("written       {}\n", path.to_text())).collect())
}

/// Warns of letters that a bitmap or a PDF cannot show.
pub(super) fn warn_of_glyphs(figure: &Figure, pictures: &[Picture]) {
    if pictures.iter().any(|picture| *picture != Picture::Svg) {
        let mut missing = MissingGlyphs::default();
        figure.scene.find_missing_glyphs(&mut missing);
        missing.sentences().iter().for_each(|warning| write_stderr(&format!("warning: {warning}")));
    }
}

pub(super) fn warn_of_height(request: &FigureRequest, figure: &Figure) {
    if let Some(warning) = request.overflow(figure) {
        write_stderr(&format!("warning: {warning}"));
    }
}

fn ends_with(path: &Path, wanted: &str) -> bool {
    path.extension().is_some_and(|ending| ending.eq_ignore_ascii_case(wanted))
}

/// Whether a file with this name is an SVG or a PNG.
pub(super) fn is_picture(path: &Path) -> bool {
    is_bitmap(path) || ends_with(path, "svg")
}

/// Whether a picture with this name is a PNG.
pub(super) fn is_bitmap(path: &Path) -> bool {
    ends_with(path, "png")
}
