//! `wavetank chart --choose`: one page with the pictures that fit a run.

use std::path::{Path, PathBuf};

use artifacts::stored::Stored;
use artifacts::writer::{self, Audience, Batch};
use diagnostics::PathText;
use figures::chart_request::FigureRequest;
use figures::offers::Offers;
use wavetank_reports::Theme;

use super::error::CommandError;

/// The name in the folder of the run.
const FILE: &str = "pictures.html";

/// Writes the page to the named files, or else into the folder of the run. Returns what to print.
pub(super) fn write_page(
    wanted: &FigureRequest,
    run: &Stored,
    theme: &Theme,
    named: &[PathBuf],
) -> Result<String, CommandError> {
    if let Some(path) = named.iter().find(|path| !is_page(path)) {
        let message = format!("--choose writes a web page, but {} does not end with .html", path.to_text());
        return Err(CommandError::user(message));
    }
    let name = run.name();
    let offers = Offers::of_run(run, &name, wanted, theme)?;
    let page = ::book::offers::write_page(&name, &offers);

    let mut written = named.to_vec();
    for path in named {
        writer::write(path, &page, &Audience::PUBLIC)?;
    }
    if named.is_empty() {
        let mut batch = Batch::new(run.folder(), Audience::PUBLIC);
        written.push(batch.add(FILE, &page)?);
        batch.finish()?;
    }

    let mut out: String = written.iter().map(|path| format!("written       {}\n", path.to_text())).collect();
    let mut kinds = Vec::new();
    for kind in offers.pictures.iter().map(|offer| offer.request.chosen_kind().as_str()) {
        if !kinds.contains(&kind) {
            kinds.push(kind);
        }
    }
    out += &format!("pictures      {}\n", kinds.join(", "));
    if !offers.untried.is_empty() {
        let kinds = Vec::from_iter(offers.untried.iter().map(|kind| kind.as_str())).join(", ");
        out += &format!("not tried     {kinds}: the trace is too long; draw them with --kind\n");
    }
    Ok(out)
}

fn is_page(path: &Path) -> bool {
    path.extension().is_some_and(|ending| ending.eq_ignore_ascii_case("html"))
}
