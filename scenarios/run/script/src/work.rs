//! Counts the work of reads, for tests that compare it with the number of objects.

/// The work of reads.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Work {
    /// Objects turned into JSON.
    pub json: u64,
    /// Calls of a closure about one object.
    pub closures: u64,
    /// Elements put into arrays.
    pub elements: u64,
    /// Members of lists that were processed because they changed.
    pub members: u64,
    /// Tests of a condition.
    pub conditions: u64,
}

#[cfg(test)]
thread_local! {
    static WORK: std::cell::Cell<Work> = const { std::cell::Cell::new(Work { json: 0, closures: 0, elements: 0, members: 0, conditions: 0 }) };
}

/// Adds to this thread's work.
#[cfg(test)]
pub(crate) fn count(add: impl FnOnce(&mut Work)) {
    WORK.with(|work| {
        let mut now = work.get();
        add(&mut now);
        work.set(now);
    });
}

/// Does nothing: only tests count.
#[cfg(not(test))]
pub(crate) fn count(_: impl FnOnce(&mut Work)) {}

/// This thread's work since the last call.
#[cfg(test)]
pub(crate) fn take() -> Work {
    WORK.take()
}
