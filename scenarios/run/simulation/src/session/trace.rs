//! Reading and writing a session's trace.
//!
//! The world keeps only its latest records; older ones are moved to the session's recording during the run.

use std::io;
use std::sync::Arc;

use diagnostics::PathText;
use trace_file::jsonl;
use trace_file::jsonl::PresentPod;
use trace_file::packed::Wanted;
use wavetank_engine::World;
use wavetank_engine::kernel::out::RecordId;
use wavetank_engine::objects::{Kind, Object};
use wavetank_engine::trace::{Record, TraceLevel};

use super::Session;
use super::masking::hide_in_record;
use crate::duration;

/// Number of records that are moved at once, and that stay in the world at least.
const BATCH: usize = 1_024;
/// Approximate size of a write to the output. [bytes]
const PIECE: usize = 64 << 10;

impl Session {
    /// Moves older records out of the world, if there are enough of them.
    #[inline(always)]
    pub(super) fn keep_trace(&mut self) {
        if self.world.trace().records().len() >= 2 * BATCH {
            self.record_batch();
        }
    }

    fn record_batch(&mut self) {
        let oldest = &self.world.trace().records()[..BATCH];
        if let Some(states) = &mut self.states {
            states.take(oldest, &self.world);
        }
        self.recording.add(oldest);
        drop(self.world.drain_trace(BATCH));
    }

    /// Passes the wanted records since the script's time zero to `take`, in order and masked. It reads them from the
    /// recording, which may be a temporary file; `session.world().trace()` has only the latest.
    ///
    /// # Errors
    /// When the temporary file cannot be read.
    pub fn each_record(&self, wanted: Wanted<'_>, mut take: impl FnMut(&Record)) -> io::Result<()> {
        let mut take = |record: &Record| take(&hide_in_record(record, &self.mask));
        self.recording.read(wanted, &mut |record| take(&record))?;
        self.world.trace().records().iter().filter(|record| wanted.is(record)).for_each(take);
        Ok(())
    }

    /// The same with all records. Of a run without a trace there are marks, commands and faults.
    ///
    /// # Errors
    /// When the temporary file cannot be read.
    pub fn each_record_or_landmark(&self, mut take: impl FnMut(&Record)) -> io::Result<()> {
        if self.world.setup().trace != TraceLevel::Full {
            self.world.trace().landmarks().iter().for_each(|record| take(&hide_in_record(record, &self.mask)));
        }
        self.each_record(Wanted::All, take)
    }

    /// Keeps the text of an expectation for `series.csv`. It is no part of the trace, because checking a run must
    /// not change it.
    pub fn note_expectation(&mut self, text: &str) {
        const KEPT: usize = 100;
        let text: String = text.lines().next().unwrap_or_default().chars().take(200).collect();
        if self.expectations.len() < KEPT && !self.expectations.contains(&text) {
            std::sync::Arc::make_mut(&mut self.expectations).insert(text);
        }
    }

    /// The texts of the script's first expectations.
    pub fn expectations(&self) -> Vec<String> {
        self.expectations.iter().map(|text| self.mask.hide(text)).collect()
    }

    /// All records since the script's time zero. A long run has many.
    ///
    /// # Errors
    /// When the temporary file cannot be read.
    pub fn records(&self) -> io::Result<Vec<Record>> {
        let mut records = Vec::new();
        self.each_record(Wanted::All, |record| records.push(record.clone()))?;
        Ok(records)
    }

    /// The causes of a record, from the nearest: at most `maximum`.
    ///
    /// # Errors
    /// When the temporary file cannot be read.
    pub fn causes(&self, record: &Record, maximum: usize) -> io::Result<Vec<Record>> {
        let mut chain: Vec<Record> = Vec::new();
        while chain.len() < maximum {
            let id = chain.last().unwrap_or(record).cause;
            let Some(cause) = self.record(id)? else { break };
            chain.push(hide_in_record(&cause, &self.mask).into_owned());
        }
        Ok(chain)
    }

    fn record(&self, id: RecordId) -> io::Result<Option<Record>> {
        if let Some(record) = self.world.trace().get(id) {
            return Ok(Some(record.clone()));
        }
        let mut found = None;
        self.recording.read(Wanted::Id(id), &mut |record| found = Some(record))?;
        Ok(found)
    }

    /// The pods that existed at the script's time zero.
    pub fn present(&self) -> &[PresentPod] {
        &self.present
    }

    /// Which part of the trace is missing, and why; `None` if it is complete.
    pub fn trace_gap(&self) -> Option<String> {
        let (since, why) = self.recording.gap()?;
        let folder = self.files().disk().temporary_folder();
        let what = match since {
            Some(since) => {
                let second = since.since(self.zero).as_nanos() / 1_000_000_000 * 1_000_000_000;
                format!("the trace ends at {}: cannot write", duration::text(second))
            }
            None => "the trace has gaps: cannot read".to_owned(),
        };
        Some(format!("{what} a temporary file in {}: {why}; set TMPDIR to use another folder", folder.to_text()))
    }

    pub fn trace_header(&self) -> jsonl::Header {
        let trace = self.world.trace();
        let empty = self.recording.is_empty() && trace.records().is_empty();
        let last = (!empty).then(|| trace.next_id().0.saturating_sub(1));
        let header = jsonl::Header::of(self.world.setup(), self.zero);
        jsonl::Header { end: Some(self.now()), last, pods: self.present.to_vec(), ..header }
    }

    /// Writes the trace since the script's time zero, one JSON object per line.
    pub fn trace_jsonl(&self, out: &mut dyn io::Write) -> io::Result<()> {
        if let Some(gap) = self.trace_gap() {
            return Err(io::Error::other(gap));
        }
        writeln!(out, "{}", jsonl::header(&self.trace_header()))?;
        let mut lines = jsonl::Lines::new(self.world.setup(), self.zero);
        let mut written = Ok(());
        self.each_record_or_landmark(|record| {
            lines.add(record);
            if lines.text().len() >= PIECE && written.is_ok() {
                written = out.write_all(lines.text().as_bytes());
                lines.clear();
            }
        })?;
        written?;
        out.write_all(lines.text().as_bytes())
    }
}

/// The pods of a cluster with system pods; others have none when a script starts.
pub(super) fn present(world: &World) -> Arc<[PresentPod]> {
    let pods = if world.setup().like.is_some() { world.objects(Kind::Pod) } else { Vec::new() };
    let each = pods.iter().filter_map(|object| {
        let Object::Pod(pod) = &**object else { return None };
        let requests = &pod.spec.terms.requests.effective;
        let (pod, node) = (pod.meta.key().to_string(), pod.node.as_ref()?.to_string());
        Some(PresentPod { pod, node, cpu: requests.cpu, memory: requests.memory })
    });
    each.collect()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::session::Overrides;

    #[test]
    fn the_world_keeps_the_latest_records_and_the_session_all() {
        let mut session = Session::create(&json!({"nodes": 2}), &Overrides::default()).unwrap();
        session.run_until(1_800_000_000_000);
        let kept = session.world().trace().records();
        let records = session.records().unwrap();
        assert!((BATCH..=2 * BATCH + 100).contains(&kept.len()) && records.len() > 5 * BATCH, "{}", records.len());
        let first = records[0].id.0;
        assert!(records.iter().zip(first..).all(|(record, id)| record.id.0 == id), "no record is missing");
        assert_eq!(format!("{:?}", records[records.len() - kept.len()..].iter()), format!("{:?}", kept.iter()));
        let last = session.causes(&records[BATCH], 2).unwrap();
        assert!(last.iter().all(|cause| cause.id < records[BATCH].id));
    }
}
