//! The trace of a run of any length, in little memory: packed, and beyond [`HELD`] bytes in a temporary file.
//!
//! Forks share the file: each appends its own blocks and reads only those of its own history. If it cannot be written,
//! the run continues without a trace; [`Recording::gap`] says what is missing and why.

use std::io::{self, Read, Seek, SeekFrom, Write};
use std::sync::{Arc, Mutex, OnceLock, PoisonError};

use host_files::TemporaryFile;
use inputs::files::UserFiles;
use trace_file::packed::{Block, Packing, Reading, Wanted};
use wavetank_engine::kernel::Instant;
use wavetank_engine::trace::Record;

/// Size of a block, the unit of reading and writing. [bytes]
const BLOCK: usize = 64 << 10;
/// Limit in memory; runs with smaller traces need no file. [bytes]
const HELD: usize = 16 << 20;

/// The packed records of a run.
#[derive(Clone)]
pub(super) struct Recording {
    files: UserFiles,
    packing: Packing,
    blocks: Vec<(Block, Place)>,
    /// Size of the blocks in memory. [bytes]
    held: usize,
    spool: Option<Arc<Spool>>,
    /// Since when records are missing, and the error.
    missing: Option<(Instant, String)>,
    unreadable: OnceLock<String>,
}

/// Location of a block.
#[derive(Clone, Debug)]
enum Place {
    Memory(Arc<[u8]>),
    File { at: u64, length: usize },
}

/// An append-only file and its length.
struct Spool(Mutex<(Box<dyn TemporaryFile>, u64)>);

impl Spool {
    fn new(files: &UserFiles) -> io::Result<Spool> {
        Ok(Spool(Mutex::new((files.disk().temporary_file()?, 0))))
    }

    /// Appends bytes and returns their offset. After an error, the next call writes at the same offset.
    fn append(&self, bytes: &[u8]) -> io::Result<u64> {
        let mut spool = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        let (file, end) = &mut *spool;
        let at = *end;
        file.seek(SeekFrom::Start(at))?;
        file.write_all(bytes)?;
        *end += bytes.len() as u64;
        Ok(at)
    }

    fn read(&self, at: u64, length: usize, into: &mut Vec<u8>) -> io::Result<()> {
        let mut spool = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        into.resize(length, 0);
        spool.0.seek(SeekFrom::Start(at))?;
        spool.0.read_exact(into)
    }
}

impl Recording {
    pub fn new(files: UserFiles) -> Self {
        let packing = Packing::default();
        let unreadable = OnceLock::new();
        Recording { files, packing, blocks: Vec::new(), held: 0, spool: None, missing: None, unreadable }
    }

    /// Adds records; their ids must continue the existing ones.
    pub fn add(&mut self, records: &[Record]) {
        for record in records {
            if self.missing.is_some() {
                continue;
            }
            self.packing.add(record);
            if self.packing.open().1.len() >= BLOCK {
                self.close(record.at);
            }
        }
    }

    /// Stores the open block; `at` is the instant of its last record.
    fn close(&mut self, at: Instant) {
        let (block, bytes) = self.packing.close();
        self.held += bytes.len();
        self.blocks.push((block, Place::Memory(bytes.into())));
        if (self.held > HELD || self.spool.is_some())
            && let Err(error) = self.spill()
        {
            self.missing = Some((at, error.to_string()));
        }
    }

    /// Moves the blocks from memory into the file.
    fn spill(&mut self) -> io::Result<()> {
        let spool = match &self.spool {
            Some(spool) => spool.clone(),
            None => self.spool.insert(Arc::new(Spool::new(&self.files)?)).clone(),
        };
        let from =
            self.blocks.iter().rposition(|(_, place)| matches!(place, Place::File { .. })).map_or(0, |at| at + 1);
        for (_, place) in self.blocks.iter_mut().skip(from) {
            if let Place::Memory(bytes) = place {
                let at = spool.append(bytes)?;
                let length = bytes.len();
                self.held -= length;
                *place = Place::File { at, length };
            }
        }
        Ok(())
    }

    pub fn is_empty(&self) -> bool {
        self.blocks.is_empty() && self.packing.open().1.is_empty()
    }

    /// Since when records are missing, and the error; or the error that made records unreadable.
    pub fn gap(&self) -> Option<(Option<Instant>, &str)> {
        let missing = self.missing.as_ref().map(|(since, why)| (Some(*since), why.as_str()));
        missing.or_else(|| Some((None, self.unreadable.get()?.as_str())))
    }

    /// Passes the wanted records to `take`, in order.
    pub fn read(&self, wanted: Wanted<'_>, take: &mut dyn FnMut(Record)) -> io::Result<()> {
        let mut reading = Reading::default();
        let mut buffer = Vec::new();
        for (block, place) in self.blocks.iter().filter(|(block, _)| block.has(wanted)) {
            let bytes = self.bytes(place, &mut buffer)?;
            self.unpack((block, bytes), wanted, &mut reading, take)?;
        }
        self.unpack(self.packing.open(), wanted, &mut reading, take)
    }

    fn bytes<'a>(&'a self, place: &'a Place, buffer: &'a mut Vec<u8>) -> io::Result<&'a [u8]> {
        match (place, &self.spool) {
            (Place::Memory(bytes), _) => Ok(bytes),
            (Place::File { at, length }, Some(spool)) => {
                spool.read(*at, *length, buffer).inspect_err(|error| self.cannot_read(error))?;
                Ok(buffer)
            }
            (Place::File { .. }, None) => Err(io::ErrorKind::NotFound.into()),
        }
    }

    fn unpack(
        &self,
        block: (&Block, &[u8]),
        wanted: Wanted<'_>,
        reading: &mut Reading,
        take: &mut dyn FnMut(Record),
    ) -> io::Result<()> {
        let read = self.packing.read(block, wanted, reading, take).map_err(io::Error::other);
        read.inspect_err(|error| self.cannot_read(error))
    }

    /// Keeps the error for the end of the run, for callers that cannot return one.
    fn cannot_read(&self, error: &io::Error) {
        let _ = self.unreadable.set(error.to_string());
    }
}

#[cfg(test)]
mod tests {
    use wavetank_engine::client::Agent;
    use wavetank_engine::kernel::Duration;
    use wavetank_engine::kernel::out::RecordId;
    use wavetank_engine::trace::{Note, What};

    use super::*;

    /// A record of 1 KB for each id.
    fn records(ids: std::ops::Range<u64>, text: &'static str) -> Vec<Record> {
        ids.map(|id| {
            let note = Note::new(Agent::Script, What::Remark { text: format!("{text} {id:1000}").into() });
            Record::new(RecordId(id), Instant::START + Duration::from_millis(id), RecordId(id / 2), note)
        })
        .collect()
    }

    fn all(recording: &Recording, wanted: Wanted<'_>) -> Vec<String> {
        let mut found = Vec::new();
        recording.read(wanted, &mut |record| found.push(format!("{record:?}"))).unwrap();
        found
    }

    fn lines(records: Vec<Record>) -> Vec<String> {
        records.iter().map(|record| format!("{record:?}")).collect()
    }

    #[test]
    fn memory_is_bounded_and_everything_is_read_again_even_by_forks() {
        let mut recording = Recording::new(UserFiles::real());
        recording.add(&records(1..10_000, "a"));
        assert!(recording.spool.is_none() && recording.held > 0, "a short run needs no file");
        recording.add(&records(10_000..20_000, "a"));
        let mut fork = recording.clone();
        for (recording, text) in [(&mut recording, "a"), (&mut fork, "b")] {
            recording.add(&records(20_000..21_000, text));
            assert_eq!(recording.held, 0);
            assert!(recording.packing.open().1.len() < BLOCK);
            recording.add(&records(21_000..22_000, text));
        }
        assert!(all(&recording, Wanted::All) == lines(records(1..22_000, "a")));
        assert!(all(&fork, Wanted::All) == lines([records(1..20_000, "a"), records(20_000..22_000, "b")].concat()));
        let one = Wanted::Id(RecordId(20_500));
        assert_eq!(all(&fork, one), lines(records(20_500..20_501, "b")));
        assert_eq!(recording.gap(), None);
    }

    #[test]
    fn a_file_that_cannot_be_written_costs_the_rest_of_the_trace_only() {
        let unwritable = Box::new(std::fs::File::open(env!("CARGO_MANIFEST_PATH")).unwrap());
        let spool = Some(Arc::new(Spool(Mutex::new((unwritable, 0)))));
        let mut recording = Recording { spool, ..Recording::new(UserFiles::real()) };
        recording.add(&records(1..1_000, "a"));
        let (since, why) = recording.gap().unwrap();
        let kept = all(&recording, Wanted::All).len() as u64;
        assert!((1..1_000).contains(&kept) && !why.is_empty());
        assert_eq!(since, Some(Instant::START + Duration::from_millis(kept)));
    }
}
