//! Reports where it matters that a container counts as one process, however many its programs start.
//!
//! Models: nothing of Kubernetes; `eviction` has the signal `pid.available`.

use objects::{Key, Kind, Uid};
use protocol::assumption::{AssumptionKind, object_name};
use protocol::event::Effects;
use protocol::kubelet::Signal;
use protocol::setup::Setup;

use super::Kubelet;
use super::state::{PodWorker, Stage};

impl Kubelet {
    /// The processes on the node beyond the first of each container.
    pub(super) fn count_further_processes(&self) -> i64 {
        self.pods.values().map(PodWorker::count_further_processes).sum()
    }

    /// Reports an assumption if the uncounted processes that have started or ended since the IDs were limited would
    /// make a difference.
    pub(super) fn check_process_ids(&self, setup: &Setup, out: &mut Effects) {
        let Some(at_first) = self.evictions.further_processes else { return };
        let Some((counted, capacity)) = self.observe(Signal::Pid, setup, out.now()) else { return };
        let left = counted - (self.count_further_processes() - at_first);

        let mut thresholds = setup.kubelet.thresholds.iter().filter(|it| it.signal == Signal::Pid);
        if thresholds.any(|it| it.crossed(left, capacity, false) != it.crossed(counted, capacity, false)) {
            self.report_process_ids("decide whether the threshold `pid.available` is crossed", out);
        } else if left < 0 {
            self.report_process_ids("use them up", out);
        }
    }

    /// Called when a pod is evicted for lack of process IDs. Reports an assumption if another pod of the same priority
    /// has more processes.
    pub(super) fn check_victim_of_process_ids(&self, victim: Uid, out: &mut Effects) {
        let Some(victim) = self.pods.get(&victim) else { return };
        let now = out.now();
        let count = |worker: &PodWorker| worker.usage(now).processes + worker.count_further_processes();
        let is_rival = |worker: &PodWorker| {
            worker.stage == Stage::Active
                && worker.pod().spec.terms.priority == victim.pod().spec.terms.priority
                && !self.is_critical(worker.uid)
        };
        if self.pods.values().any(|worker| is_rival(worker) && count(worker) > count(victim)) {
            self.report_process_ids("have another pod evicted", out);
        }
    }

    fn report_process_ids(&self, effect: &str, out: &mut Effects) {
        AssumptionKind::ProcessIds.about(object_name(Kind::Node, &Key::new("", &self.name))).detail(effect).report(out);
    }
}

impl PodWorker {
    fn count_further_processes(&self) -> i64 {
        let open = self.containers().filter_map(|container| container.program.inside.as_deref());
        open.map(|inside| inside.container.processes().skip(1).count() as i64).sum()
    }
}
