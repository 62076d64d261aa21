//! What the programs of a container have said for wavetank, kept for those who read its log or run commands in it.

use container::Notice;
use kernel::Instant;

/// A loop can repeat its notices without end, so only the latest are kept.
const MAX_KEPT: usize = 32;

#[derive(Clone, Debug)]
pub struct KeptNotice {
    /// It grows with each notice of a container's run, from 1.
    pub number: u64,
    pub at: Instant,
    pub notice: Notice,
    /// The number of the command in the container; `None` for the container's own program.
    pub command: Option<u64>,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Notices(Vec<KeptNotice>);

impl Notices {
    pub(crate) fn add(&mut self, command: Option<u64>, at: Instant, notice: Notice) {
        let number = self.0.last().map_or(1, |last| last.number + 1);
        self.0.retain(|kept| kept.command != command || kept.notice != notice);
        if self.0.len() == MAX_KEPT {
            // Commands come and go, while the log stays.
            let oldest = self.0.iter().position(|kept| kept.command.is_some());
            self.0.remove(oldest.unwrap_or(0));
        }
        self.0.push(KeptNotice { number, at, notice, command });
    }

    pub(crate) fn list(&self) -> &[KeptNotice] {
        &self.0
    }
}
