//! The start of a session: creates a cluster, and lets time pass until the cluster is idle.

use std::collections::{BTreeMap, BTreeSet};
use std::path::PathBuf;
use std::sync::Arc;

use diagnostics::Diagnostic;
use inputs::files::{Folder, UserFiles};
use serde_json::Value;
use wavetank_engine::World;
use wavetank_engine::kernel::{Duration, Instant, Seed};
use wavetank_engine::setup::Setup;

use super::batch::Batch;
use super::callers::Callers;
use super::etcd_callers::EtcdCallers;
use super::observer::Observer;
use super::sampler::Sampler;
use super::saved::SavedFiles;
use super::states::States;
use super::watchdog::Watchdog;
use super::{FIRST_REQUEST, Machine, Overrides, Recording, Session, Start, faults, follower, ready, trace};
use crate::findings::coverage::{GapCause, Unjudged};
use crate::history::Recorder;
use crate::interrupt::Interrupt;
use crate::saved_cluster;

/// Delay between the last node's becoming ready and the start of the script.
const START_DELAY: Duration = Duration::from_secs(10);
/// The minimum age of a cluster with system pods when the script begins, as if it had just been installed.
const AGE: Duration = Duration::from_secs(110);
/// Limit for all nodes to become ready.
const READY_TIMEOUT: Duration = Duration::from_secs(600);

/// Why a cluster does not start.
#[derive(Debug, thiserror::Error)]
pub enum StartError {
    #[error("the start of the cluster was interrupted")]
    Interrupted,
    /// The description or the manifests are wrong, or the cluster does not become ready.
    #[error("{0}")]
    Failed(Diagnostic),
}

impl StartError {
    pub fn diagnostic(&self) -> Diagnostic {
        match self {
            StartError::Interrupted => Diagnostic::new(self),
            StartError::Failed(why) => why.clone(),
        }
    }
}

/// Lets time pass before the script begins, when nothing observes the cluster.
pub(super) fn run_until(world: &mut World, until: Instant, watchdog: &mut Watchdog) -> Result<(), StartError> {
    while world.next_at().is_some_and(|next| next <= until) {
        if !watchdog.allows_step(world) {
            return Err(StartError::Interrupted);
        }
        world.step();
    }

    world.run_until(until);
    Ok(())
}

/// The part of a cluster's start that is the same for all seeds, so that it has to run only once. A saved cluster is
/// started completely, and a derived cluster up to the point at which its workloads are applied.
#[derive(Clone)]
pub struct CommonStart {
    session: Session,
    /// The manifests that are still to be applied. `None` if the cluster has no manifests at all.
    manifests: Option<Arc<[Value]>>,
    is_derived: bool,
    eviction_order: kubectl::EvictionOrder,
    /// The seed that the cluster's description asks for.
    seed: u64,
}

impl CommonStart {
    pub fn new(
        files: &UserFiles,
        spec: &Value,
        overrides: &Overrides,
        interrupt: &Interrupt,
    ) -> Result<Self, StartError> {
        let mut context = overrides.context(files);
        let from = spec["from"].as_array().map_or(std::slice::from_ref(&spec["from"]), Vec::as_slice);
        context.folder.hide_secrets_of(from.iter().filter_map(Value::as_str));
        let (mut setup, mut manifests, dropped) = crate::spec::cluster(spec, &context).map_err(StartError::Failed)?;
        let eviction_order = spec.as_object().map(crate::spec::drain::eviction_order).transpose();
        let eviction_order = eviction_order.map_err(|why| StartError::Failed(why.into()))?.unwrap_or_default();

        let seed = setup.seed.0;
        let is_derived = spec["derive"] == true;
        let has_manifests = !manifests.is_empty();
        if is_derived {
            setup.seed = Seed(1);
        }
        let mut session = Session::boot(context.folder, setup, Watchdog::new(interrupt.clone()))?;
        if is_derived {
            session.assuming.note_dropped(dropped);
            session.note_unread_fields(&manifests);
            session.install_up_to_workloads(&mut manifests)?;
        }

        let manifests = has_manifests.then(|| manifests.into());
        Ok(CommonStart { session, manifests, is_derived, eviction_order, seed })
    }

    /// From now on, the pods of each workload are spread as widely as their rules allow.
    pub fn spread_pods(&mut self) {
        self.session.world.steer_schedulers(wavetank_engine::scheduler::Steering::default());
    }

    /// The rest of the start, in which the seed decides where the pods of manifests are placed.
    pub fn finish(self, seed: u64) -> Result<Session, StartError> {
        let mut session = self.session;
        session.world.reseed(seed);
        if let Some(manifests) = &self.manifests {
            session = session.with_manifests(manifests, self.is_derived)?;
        }
        session.eviction_order = self.eviction_order;
        Ok(session)
    }
}

impl Session {
    /// Like [`Session::create_with`], and reads files from the real disk.
    pub fn create(spec: &Value, overrides: &Overrides) -> Result<Session, Diagnostic> {
        Session::create_with(&UserFiles::real(), spec, overrides, &Interrupt::default())
    }

    /// Like [`Session::create`], for a `Setup` that is already built. `folder` is the script's folder.
    pub fn begin(setup: Setup, folder: PathBuf) -> Result<Session, String> {
        let folder = UserFiles::real().folder(folder);
        Session::boot(folder, setup, Watchdog::new(Interrupt::default())).map_err(|error| error.to_string())
    }

    /// Starts a cluster and waits until it is idle. A signal can end the run, even during the start. See
    /// [`Session::set_interrupt`].
    pub fn create_with(
        files: &UserFiles,
        spec: &Value,
        overrides: &Overrides,
        interrupt: &Interrupt,
    ) -> Result<Session, Diagnostic> {
        if let Some(mut session) = Start::session(spec, overrides)? {
            session.set_interrupt(interrupt.clone());
            return Ok(session);
        }

        let start = CommonStart::new(files, spec, overrides, interrupt).map_err(|error| error.diagnostic())?;
        let seed = start.seed;
        let mut session = start.finish(seed).map_err(|error| error.diagnostic())?;
        session.recorder =
            overrides.record_states.then(|| Box::new(Recorder::new(&session.world, overrides.start_watcher)));
        session.states = overrides.for_page.then(|| Box::new(States::new(&session.world, session.zero)));
        Ok(session)
    }

    pub(super) fn boot(folder: Folder, mut setup: Setup, mut watchdog: Watchdog) -> Result<Session, StartError> {
        let saved = !setup.objects.is_empty();
        // A saved cluster is the same for all seeds until the script begins.
        let seed = setup.seed;
        if saved {
            setup.seed = Seed(1);
        }
        let nodes = setup.nodes.len();
        let mut names: Vec<&str> = setup.nodes.iter().map(|node| &*node.name).collect();
        names.sort_unstable();
        if let Some(twice) = names.windows(2).find(|pair| pair[0] == pair[1]) {
            return Err(StartError::Failed(Diagnostic::new(format!("two nodes have the name `{}`", twice[0]))));
        }
        let load = saved_cluster::demands(&setup.objects);
        let metrics = saved_cluster::custom_metrics(&setup.objects);
        let mut world = World::new(setup.shared());
        // All nodes join at once here, unlike in a real cluster, so lift the API servers' limits during the start.
        world.limit_api_servers(false);
        metrics.iter().for_each(|(query, value)| world.set_saved_metric(query, *value));
        for (target, demand) in load {
            world.set_saved_demand(&target, demand);
        }
        let mut now = Instant::START;
        let mut missing = ready::Missing::new(&world);
        while !saved && !missing.none(&world) {
            now = now + Duration::from_millis(500);
            if now.since(Instant::START) > READY_TIMEOUT {
                let why = format!("only {} of {nodes} nodes became ready within 10 minutes", ready::nodes(&world));
                return Err(StartError::Failed(why.into()));
            }
            run_until(&mut world, now, &mut watchdog)?;
        }
        if world.setup().like.is_some() {
            now = now.max(Instant::START + AGE);
            run_until(&mut world, now, &mut watchdog)?;
            while !ready::installed(&world) {
                now = now + Duration::from_secs(1);
                if now.since(Instant::START) > READY_TIMEOUT {
                    let why = Diagnostic::new("not all system pods became ready within 10 minutes");
                    return Err(StartError::Failed(why));
                }
                run_until(&mut world, now, &mut watchdog)?;
            }
        }
        let zero = if saved { saved_cluster::zero() } else { now + START_DELAY };
        let mut session = Session::at(zero, world, seed.0, folder, watchdog)?;
        session.world.forget_assumptions();
        for report in session.world.setup().flags.unsimulated.clone() {
            session.world.report_assumption(report);
        }
        Ok(session)
    }

    /// Creates a session whose script begins at `zero`, rounded up to a whole second.
    pub(super) fn at(
        zero: Instant,
        mut world: World,
        seed: u64,
        folder: Folder,
        mut watchdog: Watchdog,
    ) -> Result<Session, StartError> {
        let zero = Instant::from_nanos(zero.as_nanos().next_multiple_of(1_000_000_000));
        run_until(&mut world, zero, &mut watchdog)?;
        world.limit_api_servers(true);
        world.reseed(seed);
        while world.receive().is_some() {}
        world.forget_trace();
        Ok(Session {
            observer: Observer::new(&world, zero).with_history(&world),
            sampler: Sampler::new(&world, zero),
            expectations: Arc::default(),
            mask: private_text::Mask::NONE,
            title: String::new(),
            has_own_title: false,
            present: trace::present(&world),
            batch: Batch::new(&world, zero),
            machine: Machine::new(&world.setup().formation),
            world,
            zero,
            recording: Recording::new(folder.files.clone()),
            folder: Arc::new(folder),
            processes: BTreeMap::new(),
            loads: Vec::new(),
            timers: BTreeSet::new(),
            requests: BTreeMap::new(),
            next_request: FIRST_REQUEST,
            writes: BTreeMap::new(),
            output: Vec::new(),
            eviction_order: Default::default(),
            kubeconfigs: Arc::default(),
            saved: SavedFiles::default(),
            exec_rules: Vec::new(),
            scopes: faults::Scopes::default(),
            endings: super::endings::Endings::default(),
            effects: Default::default(),
            following: follower::Following::default(),
            request_inputs: Default::default(),
            recorder: None,
            states: None,
            workstation: None,
            clients: BTreeMap::new(),
            callers: Callers::default(),
            etcd_callers: EtcdCallers::default(),
            real_programs: Default::default(),
            real_controllers: Default::default(),
            assuming: Default::default(),
            refused: Arc::default(),
            installers: 0,
            watchdog,
        })
    }

    /// The same cluster once these manifests are applied and their pods run.
    fn with_manifests(mut self, manifests: &[Value], is_derived: bool) -> Result<Session, StartError> {
        if is_derived {
            self.install_derived(manifests)?;
        } else {
            self.install(manifests)?;
        }

        let zero = self.world.now() + START_DELAY;
        let seed = self.world.setup().seed;
        let folder = self.folder;
        let session = Session::at(zero, self.world, seed.0, Arc::unwrap_or_clone(folder), self.watchdog)?;
        let installers = self.processes.len() as u32;
        let mut session = Session { installers, assuming: self.assuming, refused: self.refused.clone(), ..session };
        for inert in &self.refused.decisive {
            session.leave_unjudged(Unjudged::from(inert).caused_by(GapCause::Error));
        }
        Ok(session)
    }
}
