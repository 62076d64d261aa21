//! Gives the jobs of an unsorted file by arrival, without holding all of them in memory.
//!
//! The jobs are divided by arrival into a fixed number of portions, and the file is read once for each portion. So the
//! time stays linear, and no row has to be found by its offset, which encodings and quoted line breaks would hide.

use std::sync::Arc;

use kernel::sort::SharedSort;

use super::parts::Failure;
use super::table::Table;
use super::{JobRow, JobsError};

/// A job takes up to 250 bytes. With 16 portions, one portion needs no more memory than the sort, which takes 16 bytes
/// for each job of the file.
const MAX_PORTIONS: usize = 16;
/// A short file is read only once. [jobs]
pub(super) const MIN_PORTION: usize = 10_000;

/// A position among the sorted jobs. A copy shares the lists.
#[derive(Clone, Debug)]
pub(super) struct SortedJobs {
    /// The portion of each job, in the order of the file.
    portion_of_row: Arc<[u8]>,
    /// The number of jobs in each portion but the last.
    portion_size: usize,
    /// The jobs of the current portion, by arrival.
    portion: Arc<Vec<JobRow>>,
}

impl SortedJobs {
    /// Sorts the `count` jobs of a table. Jobs with the same arrival keep the order of the file.
    pub fn new(mut table: Table, count: usize) -> Result<Self, Failure> {
        let mut arrivals = Vec::with_capacity(count);
        while let Some(row) = table.take_row()? {
            arrivals.push((table.read_arrival(&row)?, arrivals.len()));
        }
        // Unlike the shared sort, this needs no further memory.
        arrivals.sort_unstable();

        let portion_size = arrivals.len().div_ceil(MAX_PORTIONS).max(MIN_PORTION);
        let mut portion_of_row = vec![0; arrivals.len()];
        for (rank, (_, row)) in arrivals.into_iter().enumerate() {
            portion_of_row[row] = (rank / portion_size) as u8;
        }
        Ok(SortedJobs { portion_of_row: portion_of_row.into(), portion_size, portion: Arc::default() })
    }

    /// The job that has `rank` jobs before it. Ranks must come in order, and `table` must be at its first row.
    pub fn read_job(&mut self, table: &Table, rank: usize) -> Result<Option<JobRow>, Failure> {
        if rank >= self.portion_of_row.len() {
            return Ok(None);
        }
        let place = rank % self.portion_size;
        if place == 0 {
            // The memory of the previous portion is freed first.
            self.portion = Arc::default();
            self.portion = Arc::new(self.read_portion(table.clone(), rank / self.portion_size)?);
        }
        Ok(self.portion.get(place).cloned())
    }

    fn read_portion(&self, mut table: Table, wanted: usize) -> Result<Vec<JobRow>, Failure> {
        let mut jobs = Vec::new();
        for portion in self.portion_of_row.iter() {
            let row = table.take_row()?.ok_or((None, JobsError::Changed))?;
            if usize::from(*portion) == wanted {
                jobs.push(table.convert_row(&row)?);
            }
            if jobs.len() == self.portion_size {
                break;
            }
        }
        jobs.shared_sort_by_key(|job| job.arrival);
        Ok(jobs)
    }
}
