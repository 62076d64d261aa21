//! Runs one seed: executes its plan, checks invariants, ends all faults, and waits for recovery.

use std::collections::BTreeMap;
use std::sync::Arc;

use serde_json::Value;
use simulation::duration::text;
use simulation::session::{Nanos, Overrides, Pods, ProcessId, Session};
use wavetank_engine::objects::{Key, Kind};
use wavetank_engine::process::Process;
use wavetank_engine::trace::TraceLevel;
use wavetank_engine::traffic::Tally;

use super::admission::{Programs, REFUSED};
pub use super::failure::Failure;
use super::fault::Fault;
use super::histories::{self, Writes};
use super::invariants::sometimes::Sometimes;
use super::invariants::{Broken, Watcher};
use super::plan::{Action, Plan, Step};
use super::{Options, settled};
use super::{forecasts, outcomes, renewals};

/// The result of a seed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Outcome {
    pub seed: u64,
    /// The violated invariant, if any.
    pub failure: Option<Failure>,
    /// Number of executed steps by kind.
    pub steps: BTreeMap<&'static str, u64>,
    pub sometimes: Sometimes,
    /// Handled events.
    pub events: u64,
    /// Time from the end of the last fault until everything had recovered; 0 if it never did. [ns]
    pub recovery: Nanos,
    /// Fingerprint of the trace.
    pub fingerprint: u64,
}

const SECOND: Nanos = 1_000_000_000;
/// Limit for recovery. The longest back-offs and tolerations last five minutes, and one may follow another. [ns]
pub const RECOVERY_TIMEOUT: Nanos = 1_500 * SECOND;
/// Interval between checks for recovery. [ns]
const CHECK_INTERVAL: Nanos = 5 * SECOND;
/// At the end, requests must succeed for this time. [ns]
const TRAFFIC_CHECK: Nanos = 10 * SECOND;
/// At the end, nothing but leases, events, node status and what autoscalers measure may change for this time. [ns]
const QUIET: Nanos = 30 * SECOND;

/// Runs a seed. A panic counts as a failure of that seed.
pub fn run(seed: u64, options: &Options) -> Outcome {
    run_kept(seed, options).0
}

/// The same, and also returns the session at the end; `None` if it panicked.
pub fn run_kept(seed: u64, options: &Options) -> (Outcome, Option<Session>) {
    run_comparing(seed, options, options.renewals)
}

/// Like [`run`], but of the fast paths it compares only those that keep the history, which takes half the time.
pub fn run_without_outcomes_only(seed: u64, options: &Options) -> Outcome {
    run_comparing(seed, options, false).0
}

/// Only compares the account of a plan's ordinary run with that for outcomes only.
pub fn compare_outcomes(plan: &Plan) -> Result<(), Failure> {
    outcomes::compare(plan, steps_only)
}

/// If that comparison is what has failed, repeats its runs with traces: the ordinary one, then that for outcomes only.
/// Each comes with its account as it was compared.
pub fn compared_runs(plan: &Plan, failure: &Failure) -> Option<[(Value, Session); 2]> {
    if failure.invariant != outcomes::INVARIANT {
        return None;
    }

    let runs = outcomes::both_ways(plan, TraceLevel::Full, steps_only).ok()?;
    Some(runs.map(|session| (outcomes::account(&session), session)))
}

fn run_comparing(seed: u64, options: &Options, with_outcomes_only: bool) -> (Outcome, Option<Session>) {
    let caught = panics::contain(|| {
        let plan = options.draw_plan(seed);
        let (mut outcome, session) = carry_out(seed, &plan);
        for how in [renewals::COMPARISON, forecasts::COMPARISON].iter() {
            if options.renewals && outcome.failure.is_none() && (how.applies)(&plan) {
                match histories::compare(how, &plan, writes) {
                    Ok(()) => outcome.sometimes.count(how.counted),
                    Err(failure) => outcome.failure = Some(failure),
                }
            }
        }
        if with_outcomes_only && outcome.failure.is_none() {
            match compare_outcomes(&plan) {
                Ok(()) => outcome.sometimes.count(outcomes::COMPARED),
                Err(failure) => outcome.failure = Some(failure),
            }
        }
        (outcome, session)
    });
    caught.unwrap_or_else(|crash| (empty(seed, "no panic", &crash.cause), None))
}

fn empty(seed: u64, invariant: &str, text: &str) -> Outcome {
    let failure =
        Failure { invariant: invariant.to_owned(), at: 0, record: 0, object: String::new(), text: text.to_owned() };
    Outcome {
        seed,
        failure: Some(failure),
        steps: BTreeMap::new(),
        sometimes: Sometimes::default(),
        events: 0,
        recovery: 0,
        fingerprint: 0,
    }
}

fn carry_out(seed: u64, plan: &Plan) -> (Outcome, Option<Session>) {
    let session = match Session::create(&plan.cluster, &Overrides::default()) {
        Ok(session) => session,
        Err(error) => return (empty(seed, "a cluster comes up", &error.to_string()), None),
    };
    let mut run = Run::new(session);
    let result = run.all(plan);
    let at = run.session.now();
    let record = run.session.world().trace().next_id().0.saturating_sub(1);
    let failure = result.err().map(|broken| Failure {
        invariant: broken.invariant.to_owned(),
        at,
        record,
        object: broken.object,
        text: broken.text,
    });
    let statistics = run.session.statistics();
    let outcome = Outcome {
        seed,
        failure,
        steps: run.steps,
        sometimes: run.watcher.sometimes().clone(),
        events: statistics.events,
        recovery: run.recovery,
        fingerprint: statistics.fingerprint,
    };
    (outcome, Some(run.session))
}

/// Carries out the steps of a plan and runs for `longer`. It checks no invariants, and so needs no trace.
pub fn steps_only(session: Session, plan: &Plan, longer: Nanos) -> Session {
    let mut run = Run::new(session);
    for step in &plan.steps {
        run.session.run_until(step.at);
        run.step(step);
    }

    run.session.run_until(run.session.now() + longer);
    run.session
}

/// Runs a plan for its writes.
fn writes(session: Session, plan: &Plan) -> Writes {
    let mut run = Run { writes: Some(Writes::default()), ..Run::new(session) };
    // Invariants are reported by the run with the seed's own latencies.
    let _ = run.all(plan);
    run.writes.unwrap_or_default()
}

/// A write that must not be lost after its acknowledgement.
struct Entry {
    name: String,
    create: ProcessId,
    /// The command that reads it after the acknowledgement.
    read: Option<ProcessId>,
    acknowledged: bool,
}

struct Run {
    session: Session,
    watcher: Watcher,
    ledger: Vec<Entry>,
    commands: Vec<ProcessId>,
    steps: BTreeMap<&'static str, u64>,
    recovery: Nanos,
    writes: Option<Writes>,
}

impl Run {
    fn new(mut session: Session) -> Self {
        session.world_mut().set_scripts(Arc::new(Programs));
        Run {
            watcher: Watcher::new(session.world()),
            session,
            ledger: Vec::new(),
            commands: Vec::new(),
            steps: BTreeMap::new(),
            recovery: 0,
            writes: None,
        }
    }

    fn all(&mut self, plan: &Plan) -> Result<(), Broken> {
        for step in &plan.steps {
            self.run_until(step.at)?;
            self.step(step);
        }
        let faults = plan.steps.iter().filter_map(|step| match &step.action {
            Action::Begin(fault) => Some(fault),
            _ => None,
        });
        let faults: Vec<&Fault> = faults.collect();
        self.end_faults(&faults)?;
        self.settle()
    }

    /// Runs until `at` and checks the invariants after every event.
    fn run_until(&mut self, at: Nanos) -> Result<(), Broken> {
        // A process that a step has resumed renews its lease within that step.
        self.follow_writes();
        while self.session.next_at().is_some_and(|next| next <= at) {
            self.session.step();
            self.follow_writes();
            self.watcher.check(self.session.world())?;
        }
        self.session.run_until(at);
        self.watcher.check(self.session.world())?;
        let _ = self.session.take_output();
        self.read_ledger()
    }

    fn follow_writes(&mut self) {
        if let Some(writes) = &mut self.writes {
            writes.follow(self.session.world(), self.session.now());
        }
    }

    fn step(&mut self, step: &Step) {
        let done = match &step.action {
            Action::Type { line, stdin } => {
                self.type_in(line, stdin.clone());
                true
            }
            Action::OnPod { nth, line } => self.on_pod(*nth, line),
            Action::Ledger { entry } => {
                let name = format!("ledger-{entry}");
                let create = self.type_in(&format!("create configmap {name} --from-literal=entry={entry}"), None);
                self.ledger.push(Entry { name, create, read: None, acknowledged: false });
                true
            }
            Action::AddNode(node) => self.session.add_node(node).is_ok(),
            Action::Demand { target, amount } => {
                let demand = simulation::spec::demand::demand(amount, self.session.folder());
                demand.is_ok_and(|(demand, _)| self.session.set_demand(target, demand).is_ok())
            }
            Action::Begin(fault) => fault.begin(&mut self.session).is_ok(),
            Action::Health { target, probe, answers } => {
                Pods::read(target).is_ok_and(|pods| self.session.health(&[pods], probe, answers).is_ok())
            }
            Action::Static { node, manifest, there: true } => self.session.static_pod(node, manifest).is_ok(),
            Action::Static { node, manifest, there: false } => {
                let name = manifest["metadata"]["name"].as_str().unwrap_or_default();
                let _ = self.session.remove_static_pod(node, name);
                return;
            }
            Action::Traffic { service, how } => {
                let how = simulation::spec::traffic::traffic(how, self.session.folder());
                how.is_ok_and(|how| self.session.start_traffic(service, how).is_ok())
            }
            Action::Calls { from, to, how } => {
                let how = simulation::spec::work::calls(how, self.session.folder());
                how.is_ok_and(|how| self.session.start_calls(from, to, how).is_ok())
            }
            Action::Webhook { name, how } => {
                // The step is counted when a fault of the webhook starts.
                self.webhook(name, how);
                return;
            }
            Action::End(fault) => {
                let _ = fault.end(&mut self.session);
                return;
            }
        };
        if done {
            *self.steps.entry(step.kind).or_insert(0) += 1;
        }
    }

    fn type_in(&mut self, line: &str, stdin: Option<String>) -> ProcessId {
        let process = self.session.start_kubectl(line.split_whitespace().map(str::to_owned).collect(), stdin);
        self.commands.push(process);
        process
    }

    fn on_pod(&mut self, nth: u64, line: &str) -> bool {
        let pods = self.session.world().objects(Kind::Pod);
        let names: Vec<String> = pods
            .iter()
            .filter(|pod| &*pod.meta().namespace == "default")
            .map(|pod| pod.meta().name.to_string())
            .collect();
        if names.is_empty() {
            return false;
        }
        let name = &names[(nth % names.len() as u64) as usize];
        if line.contains("--force") {
            self.watcher.forced(Key::new("default", name));
            self.watcher.sometimes().count("a pod deleted without its kubelet's word");
        }
        self.type_in(&line.replace("{pod}", name), None);
        true
    }

    fn webhook(&mut self, name: &str, how: &Value) {
        let described = how.as_object().map(|map| simulation::spec::webhooks::webhook(name, map));
        if let Some(Ok(described)) = described {
            self.session.world_mut().add_webhook_server(described.server);
            self.type_in("apply -f -", Some(described.configuration.to_string()));
        }
    }

    /// Checks that every acknowledged write can be read.
    fn read_ledger(&mut self) -> Result<(), Broken> {
        for place in 0..self.ledger.len() {
            let create = self.ledger[place].create;
            let read = self.ledger[place].read;
            if !self.ledger[place].acknowledged {
                if self.session.poll(create).is_some_and(|exit| exit.code == 0) {
                    let line = format!("get configmap {}", self.ledger[place].name);
                    let read = self.type_in(&line, None);
                    (self.ledger[place].acknowledged, self.ledger[place].read) = (true, Some(read));
                }
            } else if let Some(exit) = read.and_then(|read| self.session.poll(read)) {
                self.ledger[place].read = None;
                let report = read.and_then(|read| self.session.command_report(read));
                if report.is_some_and(|report| report.refusals.iter().any(|refusal| refusal.status.is_not_found())) {
                    return Err(self.lost(place, "is not found by a later read"));
                }
                if exit.code == 0 {
                    self.watcher.sometimes().count("an acknowledged write found again");
                }
            }
        }
        Ok(())
    }

    /// Without faults, requests to a Service with ready pods must succeed, and each gets one answer.
    fn answered(&mut self) -> Result<(), Broken> {
        let ready_for = |service: &Key| settled::ready_endpoints(self.session.world(), service);
        let before: Vec<(Tally, usize)> =
            self.session.flows().iter().map(|flow| (flow.tally, ready_for(&flow.spec.service))).collect();
        if before.is_empty() {
            return Ok(());
        }
        let until = self.session.now() + TRAFFIC_CHECK;
        self.run_until(until)?;
        for (number, (flow, (before, ready_before))) in self.session.flows().into_iter().zip(before).enumerate() {
            let ready = settled::ready_endpoints(self.session.world(), &flow.spec.service);
            let sent = flow.tally.sent - before.sent;
            let lost = flow.tally.lost() - before.lost();
            let broken = |text: String| {
                let object = format!("Service {}", flow.spec.service);
                Err(Broken { invariant: "requests are answered when all is well", object, text })
            };
            // At a low rate the interval may contain no request.
            if sent == 0 && flow.call.is_none() && flow.spec.every.as_nanos() * 20 < TRAFFIC_CHECK {
                return broken(format!("none of {} was sent for {}", flow.spec.name, text(TRAFFIC_CHECK)));
            }
            // The deletion of a policy may have failed.
            let is_open = self.session.world().object(Kind::NetworkPolicy, &flow.spec.service).is_none();
            // An autoscaler may scale down only now; a pod that stops refuses requests until the rules follow.
            let is_steady = ready > 0 && ready >= ready_before;
            if is_steady && lost > 0 && is_open && !self.watcher.given_up().contains(&flow.spec.service) {
                return broken(format!("{lost} of {sent} of {} were lost, {ready} pods are ready", flow.spec.name));
            }
            if flow.tally.served + flow.tally.lost() > flow.tally.sent {
                return broken(format!("{} has more answers than requests: {:?}", flow.spec.name, flow.tally));
            }
            if ready > 0 && before.lost() > 0 && lost == 0 && flow.tally.served > before.served {
                self.watcher.sometimes().count("requests answered again after some were lost");
            }
            self.session.stop_traffic(number);
        }
        Ok(())
    }

    fn lost(&self, place: usize, how: &str) -> Broken {
        let name = &self.ledger[place].name;
        Broken {
            invariant: "no acknowledged write is lost",
            object: format!("ConfigMap default/{name}"),
            text: format!("its creation was acknowledged, and it {how}"),
        }
    }

    /// Ends all faults, and everything that would keep changing the cluster.
    fn end_faults(&mut self, faults: &[&Fault]) -> Result<(), Broken> {
        for fault in faults {
            let _ = fault.end(&mut self.session);
        }
        self.session.heal();
        let processes: Vec<Process> = self.session.world().process_list().collect();
        for process in processes {
            let world = self.session.world_mut();
            world.resume(process);
            world.start(process);
            world.supervise(process, true);
        }
        let over: Vec<String> = self.session.world().faults().map(str::to_owned).collect();
        over.iter().for_each(|fault| self.session.world_mut().fault_ended(fault));
        self.session.mark("calm");
        let until = self.session.now() + 90 * SECOND;
        self.run_until(until)?;
        let commands = std::mem::take(&mut self.commands);
        commands.iter().for_each(|command| self.session.kill(*command));
        let mut lines: Vec<String> = Vec::new();
        for node in self.session.world().objects(Kind::Node) {
            lines.push(format!("uncordon {}", node.meta().name));
        }
        for object in self.session.world().objects(Kind::Deployment) {
            let Some(deployment) = object.as_deployment() else { continue };
            let name = format!("deployment/{} -n {}", deployment.meta.name, deployment.meta.namespace);
            if deployment.spec.paused {
                lines.push(format!("rollout resume {name}"));
            }
            let images = deployment.spec.template.spec.api.containers.iter();
            if images.filter_map(|container| container.image.as_deref()).any(|image| image.contains(REFUSED)) {
                lines.push(format!("set image {name} main=nginx:1.25"));
            }
        }
        for tick in self.session.world().objects(Kind::CronJob) {
            let patch = r#"{"spec":{"suspend":true}}"#;
            lines.push(format!("patch cronjob {} -n {} -p {patch}", tick.meta().name, tick.meta().namespace));
        }
        for line in lines {
            // A request may fail because of the last interrupted connection, so each command is repeated until it
            // succeeds.
            for _ in 0..5 {
                let process = self.type_in(&line, None);
                let until = self.session.now() + 2 * SECOND;
                self.run_until(until)?;
                if self.session.poll(process).is_some_and(|exit| exit.code == 0) {
                    break;
                }
            }
        }
        Ok(())
    }

    /// Waits until everything has recovered and nothing changes any more.
    fn settle(&mut self) -> Result<(), Broken> {
        let began = self.session.now();
        loop {
            let now = self.session.world().now();
            let changed = self.watcher.last_change();
            let wrong = settled::wrong(self.session.world(), &self.watcher);
            let quiet = now.since(changed).as_nanos() >= QUIET;
            if wrong.is_none() && quiet {
                break;
            }
            if self.session.now() - began > RECOVERY_TIMEOUT {
                return Err(wrong.unwrap_or_else(|| Broken {
                    invariant: "it becomes quiet",
                    object: String::new(),
                    text: "the cluster is in its desired state, but something keeps changing".to_owned(),
                }));
            }
            let until = self.session.now() + CHECK_INTERVAL;
            self.run_until(until)?;
        }
        self.recovery = self.session.now() - began;
        self.answered()?;
        settled::sometimes(self.session.world(), self.watcher.sometimes());
        for place in 0..self.ledger.len() {
            let key = Key::new("default", &self.ledger[place].name);
            let there = self.session.world().objects(Kind::ConfigMap).iter().any(|map| map.key() == key);
            if self.ledger[place].acknowledged && !there {
                return Err(self.lost(place, "is missing at the end of the run"));
            }
        }
        Ok(())
    }
}
