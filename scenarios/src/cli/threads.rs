//! The threads of commands that make many runs.

/// Largest number of threads; each has its own stack.
const MAX_JOBS: usize = 1_024;
/// Stack of a thread: nested values of scripts are processed recursively. [bytes]
const STACK: usize = 1 << 28;

/// Reads the value of `--jobs`.
pub(super) fn jobs(text: &str) -> Result<usize, String> {
    let jobs = text.parse().ok().filter(|jobs| *jobs <= MAX_JOBS);
    jobs.ok_or_else(|| format!("a whole number up to {MAX_JOBS} is needed"))
}

/// This many threads, or one for each core. The error is a sentence.
pub(super) fn pool(jobs: Option<usize>) -> Result<rayon::ThreadPool, String> {
    let pool = rayon::ThreadPoolBuilder::new().num_threads(jobs.unwrap_or(0)).stack_size(STACK).build();
    pool.map_err(|error| format!("--jobs: {error}"))
}
