//! The sequence diagram of a finding of `wavetank explore --controller`.

use explore::controller::{Baseline, Case, Redactor};
use figures::chart_request::{FigureRequest, Picture, Source};
use figures::figure_text;
use serde_json::json;
use simulation::duration;
use simulation::session::{Nanos, Session};
use trace_file::jsonl::PresentPod;
use wavetank_engine::Setup;
use wavetank_engine::kernel::Instant;
use wavetank_engine::trace::{Record, What};
use wavetank_reports::Theme;
use wavetank_reports::series::Panel;

/// The time that is shown before the first request and after the last.
const MARGIN: Nanos = 20_000_000;

/// The messages around the fault of a finding. kubectl takes part only if it has sent one in that time.
pub(super) fn draw_diagram(case: &Case<'_>, baseline: &Baseline) -> Option<Vec<u8>> {
    let run = RedactedRun { session: case.ran.session.as_ref()?, redactor: baseline.make_redactor(case.ran) };
    let participants = ["kubectl", "API server", &case.ran.record.process];
    draw_sequence(case, &run, &participants).or_else(|| draw_sequence(case, &run, &participants[1..]))
}

fn draw_sequence(case: &Case<'_>, run: &RedactedRun<'_>, participants: &[&str]) -> Option<Vec<u8>> {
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

/// A run without the values of Secrets. It offers no history of objects, because a diagram quotes the fields that a
/// write changes, and a controller may copy a password into any field.
struct RedactedRun<'a> {
    session: &'a Session,
    redactor: Redactor,
}

impl RedactedRun<'_> {
    /// `None` for a record without a text of the user.
    fn redact_record(&self, record: &Record) -> Option<Record> {
        let what = match &record.note.what {
            What::Mark { text } => What::Mark { text: self.redactor.redact(text).into() },
            What::Command { line, .. } => simulation::commands::read_record(&self.redactor.redact(line)),
            _ => return None,
        };
        let mut redacted = record.clone();
        redacted.note.what = what;
        Some(redacted)
    }
}

impl Source for RedactedRun<'_> {
    fn setup(&self) -> &Setup {
        Source::setup(self.session)
    }

    fn zero(&self) -> Instant {
        Source::zero(self.session)
    }

    fn end(&self) -> Option<u64> {
        Source::end(self.session)
    }

    fn present(&self) -> &[PresentPod] {
        Source::present(self.session)
    }

    fn each(&self, take: &mut dyn FnMut(&Record)) -> Result<(), String> {
        Source::each(self.session, &mut |record| take(self.redact_record(record).as_ref().unwrap_or(record)))
    }

    fn panels(&self) -> Vec<Panel> {
        Source::panels(self.session)
    }
}
