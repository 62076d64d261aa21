//! The times at which a kubelet asks the runtime for its containers, and so notices their exits.
//!
//! The times follow from the node alone, so a relist that finds nothing needs no event.
//!
//! Models: kubernetes v1.36.2 pkg/kubelet/pleg/generic.go (Relist), kubelet.go (syncLoop).

use kernel::{Duration, Instant};
use protocol::setup::Setup;

#[derive(Clone, Copy, Debug)]
pub(crate) struct Relist {
    /// Zero: the kubelet notices every change at once. [ns]
    period: u64,
    /// How much earlier than at a multiple of the period each relist is. [ns]
    lead: u64,
}

impl Relist {
    pub(super) fn of_node(name: &str, setup: &Setup) -> Self {
        let period = setup.profile.kubelet.relist.as_nanos();
        Relist { period, lead: setup.rng("kubelet", "relist", name, 0).below(period.max(1)) }
    }

    /// Whether the kubelet is set to notice every change at once, as the stand-ins for kubelets in test clusters do.
    pub(super) fn is_immediate(self) -> bool {
        self.period == 0
    }

    /// The first relist after `at`.
    pub(super) fn next(self, at: Instant) -> Instant {
        let Some(since_last) = (at.as_nanos() + self.lead).checked_rem(self.period) else { return at };
        at + Duration::from_nanos(self.period - since_last)
    }

    /// When the sync loop next looks at the work queue. Its ticker has the same period and any phase; here it lies
    /// halfway between two relists.
    pub(super) fn next_tick_of_sync_loop(self, at: Instant) -> Instant {
        Relist { lead: self.lead + self.period / 2, ..self }.next(at)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn at(milliseconds: u64) -> Instant {
        Instant::START + Duration::from_millis(milliseconds)
    }

    #[test]
    fn the_next_relist_is_later_than_one_that_happens_now() {
        let relist = Relist { period: 1_000_000_000, lead: 300_000_000 };
        assert_eq!([0, 699, 700].map(|now| relist.next(at(now))), [700, 700, 1_700].map(at));
        assert_eq!(relist.next_tick_of_sync_loop(at(700)), at(1_200));
        assert_eq!(Relist { period: 0, lead: 0 }.next(at(5)), at(5));
    }
}
