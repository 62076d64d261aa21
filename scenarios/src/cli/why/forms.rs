//! The forms of an answer of `why`. Only those that show the cause of a trouble make reruns.

use artifacts::stored::Stored;
use figures::chart_request::FigureRequest;
use indicatif::ProgressBar;
use reruns::{Answer, Search};
use serde::Serialize;
use wavetank_reports::canvas::{self, Scene};
use wavetank_reports::drawing::figure::Rows;
use wavetank_reports::story::{self, Gauge, Story};
use wavetank_reports::{Theme, object_graph};

use super::{Shape, WhyArgs};
use crate::cli::error::CommandError;
use crate::cli::figure::{is_bitmap, is_picture};
use crate::cli::{terminal, threads, write_stderr};

/// Pixels of the PNG per unit of the SVG.
const SCALE: f64 = 2.0;
/// Width and font size of the waterfall, for a whole slide. [px]
const SLIDE: (u32, f64) = (1200, 18.0);
/// The name of a chart's row.
const COMMANDS: &str = "kubectl";

/// A question whose story is known.
pub(super) struct Asked<'a> {
    pub args: &'a WhyArgs,
    pub run: &'a Stored,
    pub story: &'a Story,
    /// The end of the run. [ns]
    pub end: u64,
    /// Whether the subject still waits for something then.
    pub is_unwell: bool,
}

#[derive(Serialize)]
struct WholeAnswer<'a> {
    #[serde(flatten)]
    story: &'a Story,
    #[serde(skip_serializing_if = "Option::is_none")]
    reruns: Option<Answer>,
}

impl Asked<'_> {
    pub fn write_answer(&self) -> Result<Vec<u8>, CommandError> {
        match self.args.format {
            Shape::Text if self.args.files.iter().any(|path| is_picture(path)) => self.draw_picture(),
            Shape::Waterfall | Shape::Chain | Shape::Proof => self.draw_picture(),
            Shape::Text if !self.args.json => self.write_text().map(String::into_bytes),
            Shape::Text => self.write_json().map(String::into_bytes),
            Shape::Mermaid => Ok(story::mermaid(self.story).into_bytes()),
        }
    }

    fn write_text(&self) -> Result<String, CommandError> {
        let Some(gauge) = self.find_gauge() else { return Ok(story::text(self.story)) };
        Ok(self.search(gauge, |search| search.find_cause())?.write_text(self.story, gauge, self.is_unwell))
    }

    pub fn write_json(&self) -> Result<String, CommandError> {
        let reruns = self.find_gauge().map(|gauge| self.search(gauge, |search| search.find_cause())).transpose()?;
        Ok(serde_json::to_string_pretty(&WholeAnswer { story: self.story, reruns })? + "\n")
    }

    fn find_gauge(&self) -> Option<&Gauge> {
        self.story.gauge.as_ref().filter(|_| self.args.max_events > 0)
    }

    /// Makes the reruns on all cores, and counts them on a terminal.
    fn search<T: Send>(&self, gauge: &Gauge, find: impl FnOnce(&Search<'_>) -> T + Send) -> Result<T, CommandError> {
        let bar =
            terminal::progress(ProgressBar::new_spinner(), "{spinner} running again without each step: {pos} done");
        let search = Search { run: self.run, gauge, max_events: self.args.max_events, progress: &|| bar.inc(1) };
        let found = threads::pool_for_tests(None, usize::MAX)?.install(|| panics::contain(|| find(&search)));
        bar.finish_and_clear();
        Ok(found?)
    }

    fn draw_picture(&self) -> Result<Vec<u8>, CommandError> {
        let theme = artifacts::charts::theme(self.run.folder(), &[])?;
        let shape = self.args.format;
        let wants_proof = shape == Shape::Proof || shape == Shape::Text && !self.is_unwell;
        let proof = if wants_proof { self.draw_proof(&theme)? } else { None };

        let theme = if self.args.dark { theme.darkened() } else { theme };
        let scene = match (proof, &self.story.waits) {
            (Some(proof), _) => proof,
            (None, _) if shape == Shape::Proof => {
                return Err(refuse_picture("no command or fault is proven to be a cause"));
            }
            (None, None) if shape == Shape::Chain => return Err(refuse_picture("the object waits for nothing")),
            (None, Some(chain)) if shape != Shape::Waterfall => object_graph::draw_chain(chain, &theme),
            _ => story::scene(self.story, &theme.with_width(SLIDE.0).with_font_size(SLIDE.1).with_smallest(SLIDE.1)),
        };
        if self.args.files.iter().any(|path| is_bitmap(path)) {
            return Ok(canvas::png(&scene, SCALE)?);
        }
        Ok(canvas::svg(&scene)?.into_bytes())
    }

    /// The run above the run without its cause; `None` if no cause is proven.
    fn draw_proof(&self, theme: &Theme) -> Result<Option<Scene>, CommandError> {
        let Some(gauge) = self.find_gauge() else { return Ok(None) };
        let end = self.end;
        let (answer, proof) = self.search(gauge, |search| search.find_proof(end))?;
        let Some(proof) = proof else {
            write_stderr(&format!("note: {}", answer.write_verdict(gauge)));
            return Ok(None);
        };

        let mut request = FigureRequest { dark: self.args.dark, ..FigureRequest::default() };
        request.description.title = Some(gauge.headline.clone());
        request.description.subtitle = Some(answer.write_verdict(gauge));
        let runs = [request.read(&proof.with, "the run")?, request.read(&proof.without, &proof.name)?];
        let figure = request.draw(&runs, theme)?;
        let mut rows = figure.description.rows.unwrap_or_default();
        if !proof.is_about_command || rows.iter().any(|rows| rows.row == COMMANDS) {
            return Ok(Some(figure.scene));
        }

        // Where room is short, two runs lose their commands first. The row is missing if only etcdctl has run.
        rows.insert(0, Rows::named(COMMANDS));
        request.description.rows = Some(rows);
        Ok(Some(request.draw(&runs, theme).map_or(figure.scene, |with_commands| with_commands.scene)))
    }
}

fn refuse_picture(why: &str) -> CommandError {
    CommandError::user(format!("cannot draw this picture: {why}")).with_hint("--as waterfall draws the steps")
}
