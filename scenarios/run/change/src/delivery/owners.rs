//! Follows who owns the objects that several releases have, while those releases write and prune them.

use std::collections::{BTreeMap, BTreeSet};

use references::Manifest;
use serde_json::{Value, json};
use simulation::findings::Effect;
use simulation::session::Nanos;
use wavetank_engine::objects::Key;
use wavetank_reports::account::Subject;

use super::{Delivery, Run, State};
use crate::health::SECOND;
use crate::manifest::{find_stored, is_definition, subject};
use crate::plan::Plan;
use crate::requests::{Driver, delete_object, write_object};
use crate::step::Method;
use crate::tools::Tool;

/// The longest wait for a pruned object to disappear. After that, something holds it for good, as a pod holds a claim.
const PATIENCE: Nanos = 300 * SECOND;

#[derive(Default)]
pub(super) struct Owners {
    /// The releases whose marks an object may have, by their indices, each with its tool and its name.
    marks: BTreeMap<Subject, BTreeMap<usize, (Tool, String)>>,
    /// When these objects were pruned.
    pruned: BTreeMap<Subject, Nanos>,
}

impl Owners {
    pub fn of(plan: &Plan<'_>) -> Owners {
        let describe = |&index: &usize| (index, (plan.releases[index].tool, plan.releases[index].name.clone()));
        let marks =
            plan.holders.iter().map(|(who, holders)| (who.clone(), holders.owners.iter().map(describe).collect()));
        Owners { marks: marks.collect(), pruned: BTreeMap::new() }
    }

    /// Each tool has a mark of its own, and overwrites only that.
    pub fn note_write(&mut self, run: &Run<'_>, who: &Subject) {
        if run.plan.gained.contains(who) {
            let marks = self.marks.get_mut(who).expect("the plan has the holders of each gained object");
            marks.retain(|_, (tool, _)| *tool != run.plan.tool);
            marks.insert(run.plan.index, (run.plan.tool, run.plan.name.clone()));
        }
    }

    /// When the object or its namespace was pruned.
    fn find_deletion(&self, who: &Subject) -> Option<Nanos> {
        let namespace = Subject::new("Namespace", &Key::new("", &who.namespace));
        self.pruned.get(who).or(self.pruned.get(&namespace)).copied()
    }
}

impl<D: Driver> Delivery<'_, D> {
    /// Returns false while the object is being deleted.
    pub(super) fn claim_object(&mut self, run: &mut Run<'_>, manifest: &Value) -> Result<bool, D::Error> {
        let who = subject(manifest);
        if self.is_going(manifest)? {
            return Ok(false);
        }
        // Helm does not ask who owns a definition in `crds/`.
        let is_exempt = run.plan.tool == Tool::Helm && is_definition(manifest);
        if is_exempt || self.driver.with_session(|session| find_stored(session, manifest).is_none())? {
            return Ok(true);
        }

        let mut marks = self.owners.marks.get(&who).into_iter().flatten();
        let refusal = marks.find_map(|(index, (_, name))| Some((name, run.plan.refusals.get(index)?)));
        if let Some((owner, why)) = refusal {
            let mut message = format!("it belongs to {owner}, and {} cannot take it over: {why}", run.plan.name);
            if run.plan.has_assumed_namespace && who.namespace == "default" {
                message += ". The namespace default is assumed; `namespace` under [[charts]] sets another";
            }
            self.add_objection(who.clone(), Effect::Refused { field: None, message, is_immutable: false });
            self.note_refusal(run, &who)?;
        }
        Ok(true)
    }

    pub(super) fn prune_object(&mut self, run: &Run<'_>, manifest: &Value) -> Result<(), D::Error> {
        let who = subject(manifest);
        if !run.plan.lost.contains(&who) {
            return self.delete_object(manifest);
        }
        let marks = self.owners.marks.get_mut(&who).expect("the plan has the holders of each lost object");
        if !marks.contains_key(&run.plan.index) && !run.plan.prunes_taken_objects {
            return Ok(());
        }

        marks.clear();
        let now = self.driver.with_session(|session| session.now())?;
        self.owners.pruned.insert(who, now);
        // The change still has the object, so do not record this deletion as intended.
        delete_object(self.driver, manifest)?;
        Ok(())
    }

    /// Flux and Argo CD create again what another release has deleted, alone or with its namespace.
    pub(super) fn restore_objects(&mut self, runs: &[Run<'_>]) -> Result<(), D::Error> {
        let mut restored = BTreeSet::new();
        for run in runs.iter().filter(|run| run.state == State::Finished) {
            for &manifest in &run.plan.restorable {
                let who = subject(manifest);
                if self.owners.find_deletion(&who).is_none() || !restored.insert(who) {
                    continue;
                }
                while self.is_going(manifest)? {
                    self.driver.wait(SECOND)?;
                }
                if self.driver.with_session(|session| find_stored(session, manifest).is_none())? {
                    write_object(self.driver, None, manifest, Method::Patch)?;
                }
            }
        }
        Ok(())
    }

    /// Whether a pruned object may still disappear.
    fn is_going(&mut self, manifest: &Value) -> Result<bool, D::Error> {
        let who = subject(manifest);
        let Some(since) = self.owners.find_deletion(&who) else { return Ok(false) };
        let namespace = json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": who.namespace}});
        let is_marked = |stored: Value| Manifest(&stored).get("metadata.deletionTimestamp").is_set();
        self.driver.with_session(|session| {
            let is_deleted = [manifest, &namespace].iter().any(|it| find_stored(session, it).is_some_and(is_marked));
            is_deleted && session.now() < since + PATIENCE
        })
    }
}
