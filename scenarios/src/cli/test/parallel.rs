//! Runs tests on several threads, hands out their results in a fixed order, and stops those that take too long.

use std::collections::VecDeque;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::{RecvTimeoutError, channel};
use std::time::Duration;
use std::{io, iter, thread};

use rayon::ThreadPool;
use script::Interrupt;

use crate::cli::run::clock;

/// How many runs each thread may be ahead of the output. A failed run keeps its cluster in memory until its turn.
const AHEAD: usize = 16;
/// How often a waiting thread looks for a signal.
pub(super) const POLL: Duration = Duration::from_millis(20);

/// What the interrupt of a run holds after its timeout: the number of SIGALRM.
pub(super) const TIMED_OUT: usize = 14;
/// The same after a signal, or when its result is no longer needed: the number of SIGTERM.
const CANCELLED: usize = 15;

/// Whether all runs are to end.
pub(super) struct Stop<'a> {
    signal: &'a Interrupt,
    is_finished: AtomicBool,
}

/// Gives `read` the results of `work` in the order of the tasks, each as soon as it is there. After a signal, they end
/// early. When `read` returns, the remaining tasks are cancelled.
pub(super) fn in_order<Task: Send, Done: Send>(
    pool: &ThreadPool,
    signal: &Interrupt,
    mut tasks: impl Iterator<Item = Task>,
    work: impl Fn(Task, &Stop<'_>) -> Done + Sync,
    read: impl FnOnce(&mut dyn Iterator<Item = Done>),
) {
    let stop = &Stop { signal, is_finished: AtomicBool::new(false) };
    let work = &work;
    let window = AHEAD * pool.current_num_threads();

    pool.in_place_scope_fifo(|scope| {
        let mut pending = VecDeque::new();
        read(&mut iter::from_fn(|| {
            for task in tasks.by_ref().take(window - pending.len()) {
                let (sender, receiver) = channel();
                pending.push_back(receiver);
                scope.spawn_fifo(move |_| {
                    if !stop.is_requested() {
                        // The receiver is gone if `read` has returned.
                        let _ = sender.send(work(task, stop));
                    }
                });
            }
            pending.pop_front()?.recv().ok()
        }));
        stop.is_finished.store(true, Ordering::Relaxed);
    });
}

impl Stop<'_> {
    /// Calls `run` with an interrupt of its own, which a second thread sets at the timeout or when all runs are to end.
    pub fn watch<T>(&self, timeout: Option<Duration>, run: impl FnOnce(Interrupt) -> T) -> io::Result<T> {
        let interrupt = Interrupt::default();
        let cell = interrupt.cell();
        let elapsed = clock();

        thread::scope(|scope| {
            // Dropping the sender ends the watcher, also after a panic.
            let (_running, ended) = channel::<()>();
            thread::Builder::new().spawn_scoped(scope, move || {
                while ended.recv_timeout(POLL) == Err(RecvTimeoutError::Timeout) {
                    if self.is_requested() {
                        cell.store(CANCELLED, Ordering::Relaxed);
                    } else if timeout.is_some_and(|timeout| elapsed() >= timeout) {
                        cell.store(TIMED_OUT, Ordering::Relaxed);
                    }
                }
            })?;
            Ok(run(interrupt))
        })
    }

    fn is_requested(&self) -> bool {
        self.signal.signal().is_some() || self.is_finished.load(Ordering::Relaxed)
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Barrier;

    use super::*;

    #[test]
    fn results_keep_their_order_and_come_before_all_are_done() {
        let pool = rayon::ThreadPoolBuilder::new().num_threads(2).build().unwrap();
        // Task 0 ends after task 1, and task 2 only when it is cancelled.
        let third_has_begun = Barrier::new(2);
        let work = |task, stop: &Stop<'_>| {
            if task != 1 {
                third_has_begun.wait();
            }
            while task == 2 && !stop.is_requested() {
                thread::yield_now();
            }
            task
        };

        let mut first = Vec::new();
        in_order(&pool, &Interrupt::default(), 0..3, work, |results| first.extend(results.take(2)));
        assert_eq!(first, [0, 1]);
    }
}
