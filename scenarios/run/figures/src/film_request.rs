//! The chart `architecture`, which has many frames: as `wavetank chart` and the script function `chart` ask for it.

use diagnostics::{Diagnostic, Hint};
use wavetank_engine::trace::{TraceLevel, What};
use wavetank_reports::architecture::{Film, Narrator, NoStory, Selection, TooSmall, check_room};
use wavetank_reports::font::MissingGlyphs;
use wavetank_reports::story::{self, Scope};
use wavetank_reports::{ReportError, Theme};

use crate::chart_request::{self, FigureRequest, Picture, Source};
pub use crate::chart_request::{ARCHITECTURE, AnyKind};

/// Limit on the steps among which a story is chosen; beyond it, some are folded.
const MAX_STEPS: usize = 200_000;

#[derive(Debug, thiserror::Error)]
pub enum FilmError {
    #[error("{0} does not end with .svg, .gif, .png or .pdf, so its format is unknown")]
    Format(String),
    #[error("single frames are written as .svg, .png or .pdf, not as {0}")]
    FramesOfGif(String),
    #[error("{}", self.diagnostic())]
    NoFrames,
    #[error("the chart `{ARCHITECTURE}` shows all components, so it has no option `{0}`")]
    Option(&'static str),
    #[error("`from` is later than `to`, so there is no time to show")]
    Backwards,
    #[error("this run has only etcd, so there is no architecture to draw")]
    OnlyEtcd,
    #[error("the chart `{ARCHITECTURE}` is drawn from the trace, but this cluster keeps only the trace's fingerprint")]
    NoTrace,
    #[error("a GIF file cannot have a transparent background with smooth edges; write {0} as .svg, .png or .pdf")]
    TransparentGif(String),
    #[error(transparent)]
    TooSmall(#[from] TooSmall),
    #[error(transparent)]
    NoStory(#[from] NoStory),
    #[error(transparent)]
    Report(#[from] ReportError),
    /// What all charts say of a run that cannot be read, or of a mark that it lacks.
    #[error("{0}")]
    Chart(String),
    #[error("{0}")]
    Object(story::NoStory),
}

impl FilmError {
    pub fn diagnostic(&self) -> Diagnostic {
        match self {
            FilmError::NoFrames => Diagnostic::new(format!("only the kind `{ARCHITECTURE}` has frames"))
                .with_hint("to reveal another chart step by step, use `steps`"),
            FilmError::Object(why) => Diagnostic::new(&why.message).with_hints(why.hint.iter().map(Hint::new)),
            _ => Diagnostic::new(self),
        }
    }
}

/// Draws the story that a request asks for.
pub fn film(request: &FigureRequest, run: &dyn Source, theme: &Theme) -> Result<Film, FilmError> {
    let setup = run.setup();
    let zero = run.zero();
    match () {
        () if !request.description.lanes.is_empty() => return Err(FilmError::Option("lanes")),
        () if request.description.by.is_some() => return Err(FilmError::Option("by")),
        () if setup.trace != TraceLevel::Full => return Err(FilmError::NoTrace),
        () => {}
    }
    check_room(request.size, theme, request.description.title.as_deref() != Some(""))?;
    let (from, to) = request.read_window(run).map_err(FilmError::Chart)?;
    if from.zip(to).is_some_and(|(from, to)| from > to) {
        return Err(FilmError::Backwards);
    }
    let find_scope = |of: &String| {
        let log = chart_request::log(run).map_err(|error| FilmError::Chart(error.to_string()))?;
        Scope::find(&log, of, request.namespace.as_deref()).map_err(FilmError::Object)
    };
    let scope = request.of.as_ref().map(find_scope).transpose()?;
    let (mut narrator, mut journal) = Narrator::new(setup, zero, MAX_STEPS);
    narrator.start_with_header(run.present(), setup, &mut journal);
    let mut has_server = !setup.nodes.is_empty() && !setup.only_etcd;
    let read = run.each(&mut |record| {
        has_server |= matches!(record.note.what, What::Request { .. });
        narrator.take(record, setup, &mut journal);
    });
    read.map_err(FilmError::Chart)?;
    if !has_server {
        return Err(FilmError::OnlyEtcd);
    }
    let selection = Selection { from, to, scope: scope.as_ref(), detail: request.detail };
    let theme = if request.dark { theme.darkened() } else { theme.clone() };
    Ok(Film::new(&journal, &selection, request.description.title.as_deref(), request.size, &theme)?)
}

/// What is written under a file's name.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Output {
    name: String,
    /// `None`: GIF.
    picture: Option<Picture>,
    has_frames: bool,
}

impl Output {
    /// With `has_frames`, each frame gets a file, and the name a number.
    pub fn new(name: &str, has_frames: bool) -> Result<Output, FilmError> {
        let picture = match Picture::of(name) {
            Ok(picture) => Some(picture),
            Err(_) if !name.to_lowercase().ends_with(".gif") => return Err(FilmError::Format(name.to_owned())),
            Err(_) if has_frames => return Err(FilmError::FramesOfGif(name.to_owned())),
            Err(_) => None,
        };
        Ok(Output { name: name.to_owned(), picture, has_frames })
    }

    /// Fails if the format cannot have the background.
    pub fn check_background(&self, is_transparent: bool) -> Result<(), FilmError> {
        if is_transparent && self.picture.is_none() {
            Err(FilmError::TransparentGif(self.name.clone()))
        } else {
            Ok(())
        }
    }

    /// The names of the files.
    pub fn names(&self, film: &Film) -> Vec<String> {
        if !self.has_frames {
            return vec![self.name.clone()];
        }
        let count = film.sentences().len();
        (0..count).map(|frame| chart_request::numbered(&self.name, frame, count)).collect()
    }

    /// The content of a file, by its place among the names. A single PNG has the last frame.
    pub fn draw(&self, film: &Film, file: usize) -> Result<Vec<u8>, FilmError> {
        let frame = if self.has_frames { file } else { film.sentences().len() - 1 };
        match self.picture {
            None => Ok(film.gif()?),
            Some(Picture::Svg) if self.has_frames => Ok(film.svg(frame).into_bytes()),
            Some(Picture::Svg) => Ok(film.animated_svg().into_bytes()),
            Some(Picture::Pdf) if !self.has_frames => Ok(film.pdf()?),
            Some(picture) => picture.draw(&film.scene(frame)).map_err(FilmError::Chart),
        }
    }

    /// Adds the letters that the files cannot show.
    pub fn find_missing_glyphs(&self, film: &Film, missing: &mut MissingGlyphs) {
        if self.picture != Some(Picture::Svg) {
            (0..film.sentences().len()).for_each(|frame| film.scene(frame).find_missing_glyphs(missing));
        }
    }
}
