//! The pictures that fit a run, for an author to choose from. Each kind is drawn, and offered if it has something to
//! show. The order is always the same: nothing is ranked.
//!
//! The texts of a picture state its request and its rows, so pasting a text gives that picture.
//!
//! * `loaded` – the run, read once; `search` – the requests that are tried; `texts` – a request as text to paste.

mod loaded;
mod search;
mod texts;

use simulation::duration;
use wavetank_engine::trace::What;
use wavetank_reports::Theme;

use self::loaded::LoadedRun;
pub use self::loaded::MAX_RECORDS;
use self::search::Search;
pub use self::search::shows_moments;
use crate::chart_request::{AnyKind, ChartError, FigureRequest, Source};

#[derive(Clone, Debug, Default)]
pub struct Offers {
    pub pictures: Vec<Offer>,
    /// The kinds that have nothing to show.
    pub empty: Vec<AnyKind>,
    /// The kinds that were not tried, since each would read a trace of more than [`MAX_RECORDS`] again.
    pub untried: Vec<AnyKind>,
    /// The records of the run, as a measure of the work.
    pub record_count: usize,
}

#[derive(Clone, Debug)]
pub struct Offer {
    pub request: FigureRequest,
    pub svg: String,
    /// Alternative text.
    pub text: String,
    /// The names that its description can use in `rows`, and as events.
    pub rows: Vec<String>,
    pub events: Vec<String>,
    /// The texts that it shows, sorted.
    labels: Vec<String>,
}

impl Offers {
    /// The pictures of a run. Each has those keys of `wanted` that its kind accepts.
    ///
    /// # Errors
    /// If the run cannot be read, or lacks an event or object that `wanted` names.
    pub fn of_run(run: &dyn Source, name: &str, wanted: &FigureRequest, theme: &Theme) -> Result<Offers, ChartError> {
        let run = LoadedRun::read(run)?;
        Search::new(&run, name, wanted, theme)?.try_all_kinds(true)
    }

    /// The pictures of the section with which the run ends so far; none if it has neither a command nor a change.
    ///
    /// # Errors
    /// If the run cannot be read.
    pub fn of_section(run: &dyn Source, name: &str, heading: &str, theme: &Theme) -> Result<Offers, ChartError> {
        let run = LoadedRun::read(run)?;
        let none = Offers { record_count: run.record_count, ..Offers::default() };
        let mut wanted = FigureRequest::default();
        wanted.description.from = name_section_start(&run, heading)?;

        // The only error is that no time has passed since the heading.
        let Ok(search) = Search::new(&run, name, &wanted, theme) else { return Ok(none) };
        let has_change = run.chart_data.has_change(search.period);
        if has_change || run.chart_data.has_commands(search.period) {
            search.try_all_kinds(has_change)
        } else {
            Ok(none)
        }
    }
}

/// The key `from` for the latest section with a heading. That is the text of its mark, unless an earlier mark has the
/// same. `None` if the run has no such mark, as when its cluster was created within the section.
///
/// # Errors
/// If the run cannot be read.
pub fn name_section_start(run: &dyn Source, heading: &str) -> Result<Option<String>, ChartError> {
    let mut marks = Vec::new();
    let read = run.each(&mut |record| {
        if let What::Mark { text } = &record.note.what
            && record.at >= run.zero()
        {
            marks.push((text.to_string(), record.at.since(run.zero()).as_nanos()));
        }
    });
    read.map_err(ChartError::Run)?;

    let Some(place) = marks.iter().rposition(|(text, _)| text == heading) else {
        return Ok(None);
    };
    let (text, at) = &marks[place];
    let is_repeated = marks[..place].iter().any(|(earlier, _)| earlier == text);
    Ok(Some(if is_repeated || text.trim().is_empty() { duration::text(*at) } else { text.clone() }))
}
