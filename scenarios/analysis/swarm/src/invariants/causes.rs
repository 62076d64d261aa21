//! Every record has an earlier record as its cause, or says why it has none.
//!
//! Not checked: whether a cause is the right one. That takes a second run without it.

use trace_file::jsonl::what_name;
use wavetank_engine::client::Agent;
use wavetank_engine::kernel::out::RecordId;
use wavetank_engine::trace::{Origin, Record, What};

use super::{Broken, Held};

pub(super) fn check(record: &Record) -> Held {
    let has_cause = record.cause != RecordId::default();
    let problem = match record.origin {
        _ if record.cause.max(record.behind) >= record.id => "names a record that is not earlier",
        None if !has_cause => "has neither a cause nor an origin",
        Some(origin) if !can_begin_chain(record, origin) => "cannot be the first of a chain with this origin",
        _ => return Ok(()),
    };

    let text = format!("the record `{}` of {} {problem}", what_name(&record.note.what), record.note.by.name());
    Err(Broken::new("every record has a cause", format!("record {}", record.id.0), text))
}

fn can_begin_chain(record: &Record, origin: Origin) -> bool {
    match record.note.what {
        What::Reply { .. }
        | What::Reconciled { .. }
        | What::Schedule(_)
        | What::Rules { .. }
        | What::FaultEnded { .. } => false,
        What::Started | What::Restarting { .. } => !origin.is_timer(),
        _ => record.note.by != Agent::Script || origin == Origin::Script,
    }
}

#[cfg(test)]
mod tests {
    use wavetank_engine::kernel::Instant;
    use wavetank_engine::trace::Note;

    use super::*;

    #[test]
    fn only_an_earlier_record_or_a_fitting_origin_passes() {
        let passes = |cause| {
            check(&Record::new(RecordId(5), Instant::START, cause, Note::new(Agent::Kubelet(0), What::Started))).is_ok()
        };
        let causes = [RecordId(4), Origin::Boot.as_cause(), RecordId(0), RecordId(5), Origin::Check.as_cause()];
        assert_eq!(causes.map(passes), [true, true, false, false, false]);
    }
}
