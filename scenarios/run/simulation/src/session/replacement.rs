//! Ends a session's cluster, and starts another one in its place. The reader's machine and the clock go on.
//!
//! A run's trace and charts are about one cluster: the last. The others are kept as sessions of their own.

use std::mem::swap;
use std::sync::Arc;

use inputs::files::Folder;
use wavetank_engine::kernel::Instant;
use wavetank_engine::setup::Setup;

use super::observer::Observer;
use super::process::Program;
use super::sampler::Sampler;
use super::states::States;
use super::workstation::{Clusters, LocalCluster, Plan};
use super::{ProcessId, Recording, Session, StartError, trace};
use crate::interrupt::Interrupt;

impl Session {
    /// What `kind`, `k3d` and `minikube` have done; `None` until the reader's machine is opened.
    pub fn clusters(&self) -> Option<&Clusters> {
        self.workstation.as_ref().map(|station| &station.clusters)
    }

    pub fn clusters_mut(&mut self) -> Option<&mut Clusters> {
        self.workstation.as_mut().map(|station| &mut station.clusters)
    }

    /// At the end of a run, goes back to the moment before the deletion of its cluster. So the cleanup of a lesson is
    /// no outage in its trace and charts.
    pub fn undo_deletion(&mut self) {
        // A snapshot records the end of the script as it is.
        if self.recorder.is_none()
            && let Some(mut deleted) = self.clusters_mut().and_then(|clusters| clusters.deleted.take())
        {
            stop_clients(self);
            swap_clusters(self, &mut deleted);
        }
    }

    /// Begins the clock and the trace anew, for a lesson that continues the ones that have run so far.
    pub fn restart_trace(&mut self) {
        self.world.forget_trace();
        self.zero = self.world.now();
        self.present = trace::present(&self.world);
        self.recording = Recording::new(self.folder.files.clone());
        // Running containers may still print the values of earlier Secrets.
        let secrets = self.observer.secrets.clone();
        self.observer = Observer::new(&self.world, self.zero).with_history(&self.world);
        self.observer.secrets = secrets;
        self.sampler = Sampler::new(&self.world, self.zero);
        self.states = self.states.is_some().then(|| Box::new(States::new(&self.world, self.zero)));
        let policy = std::mem::take(&mut self.following).judging.policy;
        self.set_policy(&policy);
        self.effects.forget_entries();

        let is_deleted = self.clusters().is_some_and(|clusters| clusters.deleted.is_some());
        let deleted = is_deleted.then(|| Box::new(copy_cluster(self)));
        if let Some(clusters) = self.clusters_mut() {
            clusters.earlier.clear();
            clusters.deleted = deleted;
        }
    }

    /// The folder from which the script's functions read, for the next lesson of a chain.
    pub fn set_folder(&mut self, folder: Folder) {
        self.folder = Arc::new(folder);
    }
}

/// Keeps the cluster as it is for the charts, and switches its nodes off for good.
pub(super) fn delete_cluster(session: &mut Session, cluster: &LocalCluster) {
    let copy = copy_cluster(session);
    if let Some(clusters) = session.clusters_mut() {
        clusters.deleted = Some(Box::new(copy));
    }
    stop_clients(session);
    for node in session.world.setup().clone().nodes.iter() {
        // A node may be off already.
        drop(session.crash(&format!("node/{}", node.name), false));
    }

    Arc::make_mut(&mut session.kubeconfigs).remove_local_cluster(&cluster.name_context());
    let kubeconfigs = session.kubeconfigs.clone();
    session.expect_hosts().write_kubeconfigs(&kubeconfigs);
}

/// Starts an empty cluster. Its trace begins now, and counts the time from the same zero.
pub(super) fn replace_cluster(session: &mut Session, plan: Plan) -> Result<(), StartError> {
    let mut new = start_cluster(session, plan)?;
    stop_clients(session);
    let deleted = session.clusters_mut().and_then(|clusters| clusters.deleted.take());
    let ended = deleted.map_or_else(|| copy_cluster(session), |deleted| *deleted);
    if let Some(clusters) = session.clusters_mut() {
        clusters.earlier.push(ended);
    }

    // What the old cluster has assumed is still to be reported.
    for report in session.world.take_assumptions() {
        new.world.report_assumption(report);
    }
    if session.world.enforces_policies() {
        new.world.enforce_policies();
    }
    if let Some(recorder) = &mut session.recorder {
        recorder.go_on_in(&new.world);
    }
    if let Some(cluster) = session.clusters().and_then(|clusters| clusters.created.as_ref()) {
        new.kubeconfigs = Arc::new(session.kubeconfigs.renew_for_cluster(&cluster.name_context()));
    }
    let policy = session.following.judging.policy.clone();
    swap_clusters(session, &mut new);
    session.set_policy(&policy);
    session.effects.forget_entries();

    let kubeconfigs = session.kubeconfigs.clone();
    session.expect_hosts().forget_nodes(&kubeconfigs);
    Ok(())
}

fn start_cluster(session: &Session, plan: Plan) -> Result<Session, StartError> {
    let folder = || Arc::unwrap_or_clone(session.folder.clone());
    let started = match plan {
        Plan::Same => Session::boot(folder(), Setup::clone(session.world.setup()), session.watchdog.clone())?,
        Plan::Described(spec, overrides) => {
            Session::create_with(session.files(), &spec, &overrides, &Interrupt::default())
                .map_err(StartError::Failed)?
        }
    };

    let begin: Instant = started.world.now().max(session.world.now());
    let seed = session.world.setup().seed.0;
    let mut new = Session::at(begin, started.world, seed, folder(), session.watchdog.clone())?;
    new.observer = Observer::new(&new.world, session.zero).with_history(&new.world);
    new.sampler = Sampler::new(&new.world, session.zero);
    new.states = session.states.is_some().then(|| Box::new(States::new(&new.world, session.zero)));
    Ok(new)
}

/// A copy without the reader's machine, which has the earlier copies.
fn copy_cluster(session: &mut Session) -> Session {
    let station = session.workstation.take();
    let copy = session.clone();
    session.workstation = station;
    copy
}

/// A watch or a port-forward ends with its cluster.
fn stop_clients(session: &mut Session) {
    let mut clients: Vec<ProcessId> = Vec::new();
    for (process, running) in &session.processes {
        if running.exit.is_none() && !matches!(running.program, Program::Typed(_)) {
            clients.push(*process);
        }
    }
    for process in clients {
        session.kill(process);
    }
    for load in &mut session.loads {
        load.stopped = true;
    }
}

/// Exchanges the worlds, and all that has observed them.
fn swap_clusters(one: &mut Session, other: &mut Session) {
    swap(&mut one.world, &mut other.world);
    swap(&mut one.kubeconfigs, &mut other.kubeconfigs);
    swap(&mut one.present, &mut other.present);
    swap(&mut one.machine, &mut other.machine);
    swap(&mut one.sampler, &mut other.sampler);
    swap(&mut one.recording, &mut other.recording);
    swap(&mut one.scopes, &mut other.scopes);
    swap(&mut one.endings, &mut other.endings);
    swap(&mut one.observer, &mut other.observer);
    swap(&mut one.following, &mut other.following);
    swap(&mut one.request_inputs, &mut other.request_inputs);
    swap(&mut one.states, &mut other.states);
}
