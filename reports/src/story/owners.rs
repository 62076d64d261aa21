//! Which object belongs to which, as the trace shows it: a controller created it while it handled its owner.

use protocol::trace::note::Change;

use super::log::{Act, Log, Place};

/// Deepest chain of owners: a custom object, CronJob, Job, Pod.
const DEEPEST: usize = 6;

/// The owner of each object of a log.
pub(super) struct Owners(Vec<Option<u32>>);

impl Owners {
    pub fn new(log: &Log<'_>) -> Owners {
        let owner = |object: &super::log::Object| {
            let created = log.entry(*object.commits.first()? as Place);
            let task = is_creation(&created.act).then(|| log.entry(created.task as Place))?;
            task.object.filter(|_| matches!(task.act, Act::Reconcile))
        };
        Owners(log.objects().iter().map(owner).collect())
    }

    pub fn of(&self, object: u32) -> Option<u32> {
        self.0[object as usize]
    }

    /// Whether an object belongs to another one, directly or not.
    pub fn belongs(&self, object: u32, to: u32) -> bool {
        std::iter::successors(self.of(object), |owner| self.of(*owner)).take(DEEPEST).any(|owner| owner == to)
    }
}

fn is_creation(act: &Act) -> bool {
    matches!(
        act,
        Act::Committed(Change::Created | Change::Workload { created: true, .. } | Change::Pod { created: true, .. })
    )
}
