//! The steps of a run. Their number is limited: in a long run, those far from a command or a fault are folded.

use std::collections::BTreeMap;

use private_text::Mask;
use protocol::setup::Setup;

use super::cluster::{Cluster, Roster, Update};
use super::step::{Act, Step};
use crate::duration::SECOND;

/// After a pause of this length, what follows is as important as what follows a command. [ns]
pub(super) const PAUSE: u64 = 10 * SECOND;

/// The steps of a run, and the cluster before the first one.
#[derive(Clone, Debug)]
pub struct Journal {
    pub(super) roster: Roster,
    pub(super) start: Cluster,
    /// In the order of their records.
    pub(super) steps: Vec<Step>,
    /// For each step, the version in which it was last changed.
    versions: Vec<u64>,
    version: u64,
    start_version: u64,
    maximum: usize,
    /// Whether pods may exist of which the records say nothing.
    pub(super) lacks_pods: bool,
}

impl Journal {
    /// The names of its nodes and objects, which get their own typeface.
    pub(super) fn list_names(&self) -> impl Iterator<Item = String> {
        let objects = self.steps.iter().filter_map(|step| Some(&step.object.as_ref()?.1.name));
        objects.chain(&self.roster.nodes).map(ToString::to_string)
    }

    /// Hides private text where a sentence would shorten it.
    pub(crate) fn hide(&mut self, mask: &Mask) {
        for step in &mut self.steps {
            if let Act::Command { line, .. } | Act::Fails { line, .. } = &mut step.act {
                *line = mask.hide(line).into();
            }
        }
    }

    /// An empty journal that keeps at most so many steps.
    pub(super) fn new(setup: &Setup, maximum: usize) -> Journal {
        let roster = Roster::of(setup);
        let start = Cluster::default();
        let steps = Vec::new();
        let versions = Vec::new();
        let maximum = maximum.max(64);
        Journal { roster, start, steps, versions, version: 1, start_version: 1, maximum, lacks_pods: false }
    }

    /// A number that grows with every change, from 1.
    pub(crate) fn version(&self) -> u64 {
        self.version
    }

    /// The place of the first step that is new to a reader of this version; `None` if nothing is.
    pub(super) fn new_since(&self, version: u64) -> Option<usize> {
        match version < self.start_version || version > self.version {
            true => Some(0),
            false => self.versions.iter().position(|changed| *changed > version),
        }
    }

    /// Corrects the cluster before the first step, which the trace shows only by what it does later.
    pub(super) fn learn(&mut self, update: &Update) {
        self.start.apply(update);
        self.version += 1;
        self.start_version = self.version;
    }

    pub(super) fn place(&self, record: u64) -> Option<usize> {
        self.steps.binary_search_by_key(&record, |step| step.record).ok()
    }

    /// Adds a step at the place of its record.
    pub(super) fn add(&mut self, step: Step) {
        let place = self.steps.partition_point(|other| other.record < step.record);
        self.version += 1;
        self.steps.insert(place, step);
        self.versions.insert(place, self.version);
        if self.steps.len() > self.maximum {
            self.fold();
        }
    }

    /// The step of a record, to change it.
    pub(super) fn edit(&mut self, record: u64) -> Option<&mut Step> {
        let place = self.place(record)?;
        self.version += 1;
        self.versions[place] = self.version;
        self.steps.get_mut(place)
    }

    /// Removes the last step if it passes a test.
    pub(super) fn pop_if(&mut self, test: impl FnOnce(&Step) -> bool) -> Option<Step> {
        let step = self.steps.pop_if(|step| test(step))?;
        self.versions.pop();
        Some(step)
    }

    /// Frees about half of the places. The latest steps stay, and those that follow a command or a fault most closely.
    fn fold(&mut self) {
        let old = self.steps.len() - self.maximum / 8;
        let ranks = ranks(&self.steps[..old]);
        let mut sorted = ranks.clone();
        sorted.sort_unstable();
        let first_folded = sorted[self.maximum / 4];
        // Folds of equal size cover the whole run, so that the state is known everywhere.
        let largest = self.steps.iter().map(Step::count).sum::<usize>() * 16 / self.maximum;
        let mut kept: Vec<Step> = Vec::new();
        let mut open: Vec<Step> = Vec::new();
        let mut count = 0;
        for (place, step) in std::mem::take(&mut self.steps).into_iter().enumerate() {
            let stays = ranks.get(place).is_none_or(|rank| *rank < first_folded && step.count() == 1);
            if stays || count + step.count() > largest {
                kept.extend(folded(std::mem::take(&mut open)));
                count = 0;
            }
            if stays {
                kept.push(step);
            } else {
                count += step.count();
                open.push(step);
            }
        }
        self.version += 1;
        self.versions = vec![self.version; kept.len()];
        self.steps = kept;
    }
}

/// How far each step is from the last command, fault or pause.
fn ranks(steps: &[Step]) -> Vec<usize> {
    let mut rank = 0;
    let mut before = 0;
    let each = steps.iter().map(|step| {
        rank = match step.act {
            Act::Fault { .. } => 0,
            Act::Command { .. } => 1,
            Act::Folded(count) => rank + count,
            _ if step.at - before >= PAUSE => 2,
            _ => rank + 1,
        };
        before = step.at;
        rank
    });
    each.collect()
}

/// One step for several, at the instant of the last one.
fn folded(mut steps: Vec<Step>) -> Option<Step> {
    if steps.len() < 2 {
        return steps.pop();
    }
    let (record, at) = steps.last().map(|last| (last.record, last.at))?;
    let act = Act::Folded(steps.iter().map(Step::count).sum());
    let updates = steps.into_iter().flat_map(|step| step.updates);
    let last: BTreeMap<_, _> = updates.map(|update| (update.subject(), update)).collect();
    Some(Step { record, cause: 0, at, act, object: None, updates: last.into_values().collect() })
}

#[cfg(test)]
mod tests {
    use protocol::client::Agent;
    use protocol::process::Process;
    use protocol::profiles;

    use super::super::cluster::Role;
    use super::*;

    fn journal(steps: u64, commands_every: u64) -> Journal {
        let mut journal = Journal::new(&Setup::new(1, 1, 1, profiles::laptop()), 200);
        for record in 1..=steps {
            let act = match record % commands_every {
                0 => {
                    Act::Command { by: Agent::Kubectl(1), line: "kubectl get pods".into(), command: Default::default() }
                }
                _ => Act::Leads(Process::Scheduler(0)),
            };
            let role = if record == 777 { Role::Down } else { Role::Running };
            let updates = vec![Update::Process(Process::Kubelet(record as u32), role)];
            journal.add(Step { record, cause: 0, at: record, act, object: None, updates });
        }
        journal
    }

    #[test]
    fn a_long_run_is_folded_and_loses_no_state() {
        for commands_every in [1, 7, 1_000] {
            let journal = journal(10_000, commands_every);
            assert!(journal.steps.len() <= 200);
            assert_eq!(journal.steps.iter().map(Step::count).sum::<usize>(), 10_000);
            let mut cluster = journal.start.clone();
            journal.steps.iter().flat_map(|step| &step.updates).for_each(|update| cluster.apply(update));
            assert_eq!(cluster.role(Process::Kubelet(777)), Role::Down);
        }
    }

    #[test]
    fn commands_and_what_follows_them_stay() {
        let journal = journal(10_000, 1_000);
        let is_whole = |record| journal.place(record).is_some_and(|place| journal.steps[place].count() == 1);
        assert!((1..10).all(|command| is_whole(command * 1_000) && is_whole(command * 1_000 + 2)));
    }
}
