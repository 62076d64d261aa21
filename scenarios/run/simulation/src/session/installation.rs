//! Applies the manifests of `from` to a new cluster, and waits for their pods.

use std::sync::Arc;

use diagnostics::{Diagnostic, Hint};
use import::derive::{Inert, Stage, is_decisive, stage};
use objects::{Kind, json};
use serde_json::Value;
use wavetank_engine::World;
use wavetank_engine::kernel::Duration;
use wavetank_engine::kernel::sort::SharedSort;

use super::CommandReport;
use super::creation::{StartError, run_until};
use super::{Session, ready};

/// Limit for pods to become ready; in a derived cluster, for the next one. Some never do. [s]
const PATIENCE: u64 = 180;
/// Limit for all pods of a derived cluster, as some may come and go for ever. [s]
const LONGEST: u64 = 4 * 3_600;
/// Time between two looks at a derived cluster. [s]
const LOOK: u64 = 5;
/// A look reads all pods, so a large cluster gets fewer: the pause is one second per this many ready pods.
const PODS_PER_SECOND: u64 = 200;
/// The workloads of a derived cluster start one after the other. Together, their pods would reach the scheduler in an
/// order that depends on milliseconds, and so would land on other nodes in a run for outcomes only.
const TURN: Duration = Duration::from_millis(500);
/// Many workloads share turns, so that the first do not wait long for those that they call.
const MAX_TURNS: usize = 60;
/// Length at which the API server's message is cut; it may repeat the whole object. [characters]
const MESSAGE: usize = 240;

/// The manifests of a derived cluster that its API server has refused.
#[derive(Clone, Debug, Default)]
pub struct Refused {
    /// Workloads, and what acts on them.
    pub decisive: Vec<Inert>,
    pub others: Vec<Inert>,
    /// Those that it has taken without their unknown fields.
    pub pruned: Vec<Inert>,
}

/// Whether a manifest may not fit twice into the 256 KiB that the annotations of an object can have.
fn is_large(manifest: &Value) -> bool {
    manifest.to_string().len() > 128 << 10
}

impl Session {
    pub fn refused(&self) -> &Refused {
        &self.refused
    }

    /// A line for each manifest that was installed without some of its fields.
    pub fn unknown_fields(&self) -> Vec<String> {
        let line = |it: &Inert| format!("{}/{} {}; {}", it.kind.to_lowercase(), it.name, it.why, it.help);
        self.refused.pruned.iter().map(line).collect()
    }

    /// Applies manifests as they are; a refusal is an error.
    pub(super) fn install(&mut self, manifests: &[Value]) -> Result<(), StartError> {
        let (first, rest): (Vec<&Value>, Vec<&Value>) =
            manifests.iter().partition(|it| stage(it) == Stage::Definitions);
        for items in [first, rest] {
            if let Some((stderr, _)) = self.apply_manifests(&items, "strict")? {
                // kubectl prints a line for each refusal, and the heading of an error has room for one.
                let mut lines = stderr.lines();
                let message = format!("the manifests cannot be applied: {}", lines.next().unwrap_or(""));
                return Err(StartError::Failed(Diagnostic::new(message).with_hints(lines.map(Hint::without_label))));
            }
        }

        for _ in 0..=PATIENCE {
            self.pass_unobserved(1)?;
            if ready::installed(&self.world) {
                break;
            }
        }
        Ok(())
    }

    /// Applies the first manifests of a derived cluster, which start no pod, and takes them from the list.
    pub(super) fn install_up_to_workloads(&mut self, manifests: &mut Vec<Value>) -> Result<(), StartError> {
        let count = manifests.iter().take_while(|it| stage(it) < Stage::Workloads).count();
        self.apply_by_stage(&Vec::from_iter(&manifests[..count]))?;
        manifests.drain(..count);
        Ok(())
    }

    /// Applies the others, and waits for their pods.
    pub(super) fn install_derived(&mut self, manifests: &[Value]) -> Result<(), StartError> {
        let (callbacks, mut rest): (Vec<&Value>, Vec<&Value>) =
            manifests.iter().partition(|it| stage(it) == Stage::Callbacks);
        // A daemon must not find its node full.
        rest.shared_sort_by_key(|it| it["kind"] != "DaemonSet");
        for items in rest.chunks(rest.len().div_ceil(MAX_TURNS).max(1)) {
            self.apply_or_note(items)?;
            let until = self.world.now() + TURN;
            run_until(&mut self.world, until, &mut self.watchdog)?;
        }

        let workloads = manifests.iter().filter(|it| stage(it) == Stage::Workloads);
        self.wait_for_pods(PATIENCE + workloads.map(stated_delay).max().unwrap_or(0))?;
        self.apply_or_note(&callbacks)
    }

    /// Notes the manifests that are refused.
    fn apply_by_stage(&mut self, manifests: &[&Value]) -> Result<(), StartError> {
        for items in manifests.chunk_by(|a, b| stage(a) == stage(b)) {
            self.apply_or_note(items)?;
            // Admission reads from caches, and a new namespace lacks its ServiceAccount.
            self.pass_unobserved(1)?;
        }
        Ok(())
    }

    fn apply_or_note(&mut self, items: &[&Value]) -> Result<(), StartError> {
        let Some((stderr, report)) = self.apply_manifests(items, "strict")? else { return Ok(()) };
        let [item] = items else {
            // kubectl's errors do not always name their object.
            return items.iter().try_for_each(|item| self.apply_or_note(&[item]));
        };

        let errors = Vec::from_iter(stderr.lines().filter(|line| !line.starts_with("Warning"))).join(" ");
        let cause: String = errors.rsplit("\"STDIN\": ").next().unwrap_or_default().chars().take(MESSAGE).collect();

        // Helm installs such an object. Left out, it would count as new in each change, and could not get worse.
        if let Some(fields) = report.refused_fields()
            && self.apply_manifests(items, "ignore")?.is_none()
        {
            let fields: String = fields.chars().take(MESSAGE).collect();
            let pruned = Inert::new(item, &format!("was installed without its {fields}"), "kubectl would refuse it");
            Arc::make_mut(&mut self.refused).pruned.push(pruned);
            return Ok(());
        }

        let inert = Inert::new(item, &format!("the API server refuses it: {cause}"), "correct its manifest");
        let refused = Arc::make_mut(&mut self.refused);
        let all = if is_decisive(item) { &mut refused.decisive } else { &mut refused.others };
        all.push(inert);
        Ok(())
    }

    /// Returns kubectl's standard error and its report, if it fails.
    fn apply_manifests(
        &mut self,
        items: &[&Value],
        validation: &str,
    ) -> Result<Option<(String, CommandReport)>, StartError> {
        // `apply` copies an object to an annotation, which may be smaller than the object.
        let (large, small): (Vec<&Value>, Vec<&Value>) = items.iter().partition(|it| is_large(it));
        let steps = [("apply --server-side -f -", large), ("apply -f -", small)];

        for (words, items) in steps.into_iter().filter(|(_, items)| !items.is_empty()) {
            let list = api::json::list_text(&items);
            let words = format!("{words} --validate={validation}");
            let process = self.start_kubectl(words.split(' ').map(str::to_owned).collect(), Some(list));
            let exit = loop {
                match self.poll(process) {
                    Some(exit) => break exit,
                    None if self.step() => {}
                    None if self.is_interrupted() => return Err(StartError::Interrupted),
                    None => return Err(StartError::Failed(Diagnostic::new("the manifests could not be applied"))),
                }
            };
            if exit.code != 0 {
                let report = self.command_report(process).expect("kubectl has a report");
                return Ok(Some((exit.stderr.trim().to_owned(), report.clone())));
            }
        }
        Ok(None)
    }

    /// Waits until no pod is lacking, or no further one has become ready for `patience` seconds.
    fn wait_for_pods(&mut self, patience: u64) -> Result<(), StartError> {
        let mut most_ready = 0;
        let mut waited = 0;
        let mut pause = LOOK;
        let limit = self.world.now() + Duration::from_secs(LONGEST);
        while self.world.now() < limit {
            self.pass_unobserved(pause)?;
            let pods = self.world.objects(Kind::Pod);
            let pods = || pods.iter().filter_map(|object| object.as_pod()).filter(|pod| !pod.status.phase.terminal());
            let ready = pods().filter(|pod| pod.ready() && !pod.meta.deleting()).count();

            waited = if ready > most_ready { 0 } else { waited + pause };
            most_ready = most_ready.max(ready);
            pause = LOOK.max(ready as u64 / PODS_PER_SECOND);
            if waited > patience || ready == pods().count() && has_all_replicas(&self.world) {
                break;
            }
        }
        Ok(())
    }

    fn pass_unobserved(&mut self, seconds: u64) -> Result<(), StartError> {
        let until = self.world.now() + Duration::from_secs(seconds);
        run_until(&mut self.world, until, &mut self.watchdog)
    }
}

/// The sum of the delays that a workload states for its probes and its availability. [s]
fn stated_delay(value: &Value) -> u64 {
    let of_field = |(field, value): (&String, &Value)| match field.as_str() {
        "initialDelaySeconds" | "periodSeconds" | "minReadySeconds" => value.as_u64().unwrap_or(0).min(LONGEST),
        _ => stated_delay(value),
    };
    match value {
        Value::Object(fields) => fields.iter().map(of_field).sum(),
        Value::Array(items) => items.iter().map(stated_delay).sum(),
        _ => 0,
    }
}

fn has_all_replicas(world: &World) -> bool {
    let counts = [
        (Kind::Deployment, "/spec/replicas", "/status/availableReplicas"),
        (Kind::StatefulSet, "/spec/replicas", "/status/availableReplicas"),
        (Kind::DaemonSet, "/status/desiredNumberScheduled", "/status/numberAvailable"),
        (Kind::HorizontalPodAutoscaler, "/spec/minReplicas", "/status/currentReplicas"),
    ];
    counts.into_iter().all(|(kind, wanted, present)| {
        world.objects(kind).iter().map(|object| json::to_json(object)).all(|object| {
            let count = |pointer| object.pointer(pointer).and_then(Value::as_u64).unwrap_or(0);
            count(present) >= count(wanted)
        })
    })
}
