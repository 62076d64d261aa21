//! The threads of commands that make many runs.

use super::error::{CommandError, CommandResult};

/// Largest number of threads; each has its own stack.
const MAX_JOBS: usize = 1_024;
/// Stack of a thread: nested values of scripts are processed recursively. [bytes]
const STACK: usize = 1 << 28;
/// The same if the address space is short; a program's main thread usually has as much. [bytes]
const SMALLEST_STACK: usize = 1 << 23;
/// The stack that `main.rs` gives to commands with a single run. [bytes]
const MAIN_STACK: usize = 1 << 30;
/// The stacks take at most one in so many bytes of a limited address space.
const SHARE: u64 = 8;

/// Reads the value of `--jobs`.
pub(super) fn jobs(text: &str) -> Result<usize, String> {
    let jobs = text.parse().ok().filter(|jobs| *jobs <= MAX_JOBS);
    jobs.ok_or_else(|| format!("a whole number up to {MAX_JOBS} is needed"))
}

/// This many threads, or one for each core.
pub(super) fn pool(jobs: Option<usize>) -> Result<rayon::ThreadPool, CommandError> {
    build(jobs.unwrap_or(0), STACK)
}

/// The same with at most a thread for each run. A script that works in `run` must not overflow the stack in `test`.
pub(super) fn pool_for_tests(jobs: Option<usize>, runs: usize) -> Result<rayon::ThreadPool, CommandError> {
    let count = or_cores(jobs.unwrap_or(0)).min(runs.max(1));
    build(count, MAIN_STACK).or_else(|_| build(count, SMALLEST_STACK))
}

/// Runs a whole command in a pool with a thread for each core. Each thread has its own heap, so the runs can then use
/// the memory that reading their files has freed.
pub(super) fn in_pool(command: impl FnOnce() -> CommandResult + Send) -> CommandResult {
    pool(None)?.install(|| panics::contain(command))?
}

fn or_cores(jobs: usize) -> usize {
    if jobs > 0 { jobs } else { std::thread::available_parallelism().map_or(1, usize::from) }
}

fn build(jobs: usize, largest_stack: usize) -> Result<rayon::ThreadPool, CommandError> {
    let count = or_cores(jobs);
    let pool =
        rayon::ThreadPoolBuilder::new().num_threads(jobs).stack_size(stack(address_space(), count, largest_stack));
    pool.build().map_err(|error| {
        CommandError::user(format!("cannot start {count} threads: {error}")).with_hint(
            "there is too little memory or address space (ulimit -v), or a limit on processes; use fewer --jobs",
        )
    })
}

/// The stack of each thread. Batch systems limit the address space, in which unused stack counts as well.
fn stack(address_space: Option<u64>, threads: usize, largest: usize) -> usize {
    let share = address_space.and_then(|limit| usize::try_from(limit / SHARE).ok());
    share.map_or(largest, |share| (share / threads).clamp(SMALLEST_STACK, largest))
}

#[cfg(all(unix, not(target_os = "openbsd")))]
fn address_space() -> Option<u64> {
    rustix::process::getrlimit(rustix::process::Resource::As).current
}

#[cfg(not(all(unix, not(target_os = "openbsd"))))]
fn address_space() -> Option<u64> {
    None
}
