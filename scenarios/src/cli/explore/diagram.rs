//! The sequence diagram of a finding of `wavetank explore --controller`.

use explore::controller::Case;
use figures::chart_request::{FigureRequest, Picture};
use figures::figure_text;
use serde_json::json;
use simulation::duration;
use simulation::session::{Nanos, Session};
use wavetank_reports::Theme;

/// The time that is shown before the first request and after the last.
const MARGIN: Nanos = 20_000_000;

/// The messages around the fault of a finding. kubectl takes part only if it has sent one in that time.
pub(super) fn draw_diagram(case: &Case<'_>) -> Option<Vec<u8>> {
    let run = case.ran.session.as_ref()?;
    let participants = ["kubectl", "API server", &case.ran.record.process];
    draw_sequence(case, run, &participants).or_else(|| draw_sequence(case, run, &participants[1..]))
}

fn draw_sequence(case: &Case<'_>, run: &Session, participants: &[&str]) -> Option<Vec<u8>> {
    let log = case.log();
    let from = log.first()?.0.saturating_sub(MARGIN);
    let to = log.last()?.0 + MARGIN;
    let description = json!({
        "kind": "sequence", "title": case.title(), "subtitle": case.fault.to_string(), "detail": "high",
        "participants": participants, "from": duration::text(from), "to": duration::text(to), "zero": "0s",
    });

    let mut request = FigureRequest::default();
    for (key, value) in description.as_object()? {
        figure_text::read(&mut request, key, value, &[]).ok()?;
    }
    Picture::Svg.draw(&request.figure(run, "", &Theme::light()).ok()?.scene).ok()
}
