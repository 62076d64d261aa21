//! Works through the runs of a sweep on all cores, and stores each result as soon as it is there.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};

use inputs::files::{InputRecord, Inputs, UserFiles};
use script::{Interrupt, Options, Report, Script};

use super::header::Header;
use super::inputs::versions;
use super::record::Record;
use super::results::Log;
use super::run::{Task, run};

/// Runs at the beginning of a sweep, one of which must be free of errors.
const FIRST: usize = 5;

/// What there is to do.
pub struct Work<'a> {
    pub script: &'a Script,
    pub header: &'a Header,
    /// Folder of the sweep.
    pub folder: &'a Path,
    pub tasks: &'a [Task],
    /// Whether the folder has no results yet. Then an error in all of the first runs ends the sweep: most likely the
    /// others have it, too. A shard goes on, because its first runs are not those of the sweep.
    pub is_new: bool,
    pub interrupt: Interrupt,
}

/// Why a sweep ends before its last run.
#[derive(Debug)]
pub enum Stopped {
    /// The script has an error; nothing was stored.
    Mistake(Vec<Report>),
    /// Results cannot be stored; a sentence.
    Unwritable(String),
}

/// The results that wait for one of the first runs without an error, and the file for all others.
struct Store<'a> {
    work: &'a Work<'a>,
    waits: bool,
    /// The errors of the first runs, by their place.
    errors: BTreeMap<usize, Vec<Report>>,
    waiting: Vec<Record>,
    /// The sets of files whose versions are stored already.
    listed: BTreeSet<Inputs>,
    log: Option<Log>,
    stopped: Option<Stopped>,
}

impl Store<'_> {
    /// Takes the errors of one of the first runs.
    fn judge(&mut self, place: usize, reports: Vec<Report>) {
        self.waits = !reports.is_empty();
        self.errors.insert(place, reports);
        if self.waits && self.errors.len() == FIRST.min(self.work.tasks.len()) {
            self.stopped = self.errors.remove(&0).map(Stopped::Mistake);
        }
    }

    fn add(&mut self, mut record: Record, inputs: Inputs) {
        if !self.listed.contains(&inputs) {
            record.inputs = versions(self.work.script, &inputs);
            self.listed.insert(inputs);
        }

        self.waiting.push(record);
        if !self.waits
            && self.stopped.is_none()
            && let Err(problem) = self.write()
        {
            self.stopped = Some(Stopped::Unwritable(problem));
        }
    }

    fn write(&mut self) -> Result<(), String> {
        for record in std::mem::take(&mut self.waiting) {
            let log = match &mut self.log {
                Some(log) => log,
                none => none.insert(Log::create(self.work.folder, self.work.header)?),
            };
            log.add(&record)?;
        }
        Ok(())
    }
}

impl Work<'_> {
    /// Runs all tasks in the current thread pool; `finished` is called after each. Returns early if the run is
    /// interrupted; all finished runs are stored then, too.
    pub fn run(
        &self,
        options: impl Fn(&Task) -> Options + Sync,
        finished: impl Fn(&Record) + Sync,
    ) -> Result<(), Stopped> {
        let is_shard = self.header.shard.is_some();
        if is_shard && self.is_new && self.tasks.is_empty() {
            // With more shards than runs, a merge still needs to know this one.
            return Log::create(self.folder, self.header).map(drop).map_err(Stopped::Unwritable);
        }
        let waits = self.is_new && !is_shard;
        let errors = BTreeMap::new();
        let store =
            Store { work: self, waits, errors, waiting: Vec::new(), listed: BTreeSet::new(), log: None, stopped: None };
        let store = Mutex::new(store);
        let next = AtomicUsize::new(0);
        rayon::broadcast(|_| {
            loop {
                let place = next.fetch_add(1, Ordering::Relaxed);
                let Some(task) = self.tasks.get(place) else { break };
                let read = InputRecord::default();
                let files = UserFiles::real().recorded_in(&read);
                let Some((record, reports)) = run(&files, self.script, || options(task), &self.interrupt, *task) else {
                    break;
                };
                let mut store = lock(&store);
                if place < FIRST && store.waits {
                    store.judge(place, reports);
                }
                if store.stopped.is_some() {
                    next.store(self.tasks.len(), Ordering::Relaxed);
                    break;
                }
                finished(&record);
                store.add(record, read.inputs());
            }
        });
        let mut store = store.into_inner().unwrap_or_else(PoisonError::into_inner);
        match store.stopped.take() {
            Some(stopped) => Err(stopped),
            // Only after an interruption something still waits.
            None => store.write().map_err(Stopped::Unwritable),
        }
    }
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::grid::Grid;
    use crate::header::FORMAT;
    use crate::plan::tasks;
    use crate::record::Ending;
    use crate::results::Results;
    use crate::seeds::Seeds;

    fn header() -> Header {
        Header {
            sweep: FORMAT,
            version: "1".into(),
            script: "a.rhai".into(),
            sha256: String::new(),
            arguments: Vec::new(),
            schedulers: Default::default(),
            profile_is_latency: false,
            grid: Grid::default(),
            seeds: "1-6".into(),
            shard: None,
        }
    }

    #[test]
    fn a_crash_is_the_result_of_its_seed_only() {
        let folder = std::env::temp_dir().join(format!("wavetank-sweep-work-{}", std::process::id()));
        let header = header();
        let seeds = Seeds::parse("1..6").unwrap();
        let tasks = tasks(&header.grid, &seeds, None);
        let script = Script { name: "a.rhai".into(), folder: ".".into(), text: "measure(\"a\", 1);".into() };
        let work = Work {
            script: &script,
            header: &header,
            folder: &folder,
            tasks: &tasks,
            is_new: true,
            interrupt: Interrupt::default(),
        };
        let options = |task: &Task| {
            assert!(task.seed != 3, "three");
            Options::default()
        };
        work.run(options, |_| {}).unwrap();
        let results = Results::read(std::slice::from_ref(&folder)).unwrap();
        let mut endings = Vec::new();
        results.each(|_, record| endings.push((record.seed, record.end))).unwrap();
        endings.sort();
        assert_eq!(endings.len(), 6);
        assert!(matches!(&endings[2], (3, Ending::Crashed(_))), "{endings:?}");
        assert_eq!(endings.iter().filter(|(_, end)| *end == Ending::Held).count(), 5);
        std::fs::remove_dir_all(&folder).unwrap();
    }
}
