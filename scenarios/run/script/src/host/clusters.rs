//! What a script still has of a cluster that `kind`, `k3d` or `minikube` has deleted or replaced.

use simulation::session::workstation::ClusterChange;
use simulation::session::{Session, Started};

use super::{Host, Plan};

/// Which of a session's clusters a handle belongs to. Each cluster numbers its streams and clients from the start.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct ClusterNumber(usize);

impl ClusterNumber {
    pub fn of_latest(session: &Session) -> Self {
        ClusterNumber(session.clusters().map_or(0, |clusters| clusters.list_earlier().len()))
    }

    pub fn is_latest(self, session: &Session) -> bool {
        self == ClusterNumber::of_latest(session)
    }

    /// The cluster as it is now, or as it was at its end.
    pub fn find_cluster(self, session: &Session) -> &Session {
        let Some(clusters) = session.clusters() else { return session };
        clusters.list_earlier().get(self.0).or(clusters.deleted()).unwrap_or(session)
    }
}

impl Host {
    /// The cluster as it was before its deletion, while there is no other.
    pub fn find_deleted_cluster(&self) -> Option<&Session> {
        self.session.as_ref()?.clusters()?.deleted()
    }

    pub(super) fn forget_cluster(&mut self, change: ClusterChange) {
        // The end of an old fault would power on a deleted node, or end the new cluster's fault of the same number.
        for started in self.faults.values_mut() {
            *started = Started::default();
        }
        self.schedule.retain(|_, plan| match plan {
            Plan::At { .. } => true,
            Plan::During { .. } | Plan::Chaos(..) => change == ClusterChange::Replaced,
            Plan::End(_) => false,
        });

        // The revisions of the old cluster say nothing about changes in a new cluster.
        self.standing.version = 0;
        for standing in &mut self.standing.undecided {
            standing.watch = None;
        }
    }
}
