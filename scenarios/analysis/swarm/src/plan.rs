//! Draws the plan of a seed: workloads, operations and faults. Each kind can be switched off.
//!
//! Every kind has its own random streams, with the key (seed, kind, number), for whether it is enabled, how often it
//! happens, when, and with which parameters. Switching one off therefore does not change the others, so a failing plan
//! can be reduced by removing kinds and single steps while it still fails. A fifth of the seeds has no faults.

use serde_json::Value;
use simulation::session::Nanos;
use wavetank_engine::kernel::sort::SharedSort;

use super::draw::Draw;
pub use super::step::{Action, Group, Kind, Step};
use super::{cluster, faults, operations, workloads};

/// Selects the kinds of steps.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Choice {
    /// If not empty, only these kinds, even if the seed does not include them.
    pub only: Vec<String>,
    /// Excludes kinds (`crash`) or single steps (`crash-2`).
    pub without: Vec<String>,
}

impl Choice {
    /// The first name that matches no kind or step, if any.
    pub fn unknown(&self) -> Option<&str> {
        let known = |name: &str| {
            let kind = name.rsplit_once('-').filter(|(_, number)| number.parse::<u64>().is_ok()).map(|(kind, _)| kind);
            kinds().any(|row| row.name == name || Some(row.name) == kind)
        };
        self.only.iter().chain(&self.without).map(String::as_str).find(|name| !known(name))
    }

    fn wants(&self, kind: &str) -> bool {
        let listed = |list: &[String]| list.iter().any(|name| name == kind);
        (self.only.is_empty() || listed(&self.only)) && !listed(&self.without)
    }
}

/// The cluster and steps of a seed.
#[derive(Clone, Debug, PartialEq)]
pub struct Plan {
    /// As an argument of `cluster(#{ … })`.
    pub cluster: Value,
    /// In order of time.
    pub steps: Vec<Step>,
}

pub fn kinds() -> impl Iterator<Item = &'static Kind> {
    workloads::KINDS.iter().chain(operations::KINDS).chain(faults::KINDS)
}

/// Workloads are applied within this period.
const BEGINNING: Nanos = 5_000_000_000;

impl Plan {
    /// The plan of a seed; operations and faults are distributed over `length`.
    pub fn draw(seed: u64, length: Nanos, choice: &Choice) -> Plan {
        let (cluster, shape) = cluster::draw(seed);
        let mut steps = Vec::new();
        // Some invariants are only checked without faults, so some seeds must have none.
        let faultless = Draw::at(seed, "faults.off", 0).chance(20);
        for kind in kinds().filter(|kind| choice.wants(kind.name)) {
            let named = choice.only.iter().any(|name| name == kind.name);
            let off = faultless && kind.group == Group::Fault;
            if !named && (off || !Draw::at(seed, &format!("{}.on", kind.name), 0).chance(kind.likely)) {
                continue;
            }
            let times = Draw::at(seed, &format!("{}.times", kind.name), 0).number(1, kind.most);
            for number in 1..=times {
                let span = if kind.group == Group::Workload { BEGINNING } else { length };
                let at = Draw::at(seed, &format!("{}.at", kind.name), number).number(0, span / 1_000_000) * 1_000_000;
                let actions = (kind.draw)(&mut Draw::at(seed, kind.name, number), &shape, number);
                let step = |(after, action)| Step { at: at + after, kind: kind.name, number, action };
                steps.extend(actions.into_iter().map(step));
            }
        }
        steps.retain(|step| !choice.without.contains(&step.name()));
        steps.shared_sort_by_key(|step| step.at);
        Plan { cluster, steps }
    }

    pub(super) fn slows_machine(&self) -> bool {
        self.steps.iter().any(|step| matches!(&step.action, Action::Begin(fault) if fault.slows_machine()))
    }

    /// The names of the steps, without duplicates, in the order of the plan.
    pub fn names(&self) -> Vec<String> {
        let mut names: Vec<String> = Vec::new();
        for step in &self.steps {
            let name = step.name();
            if !names.contains(&name) {
                names.push(name);
            }
        }
        names
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const LENGTH: Nanos = 120_000_000_000;

    #[test]
    fn a_kind_that_is_off_leaves_the_others_alone() {
        for seed in 0..50 {
            let all = Plan::draw(seed, LENGTH, &Choice::default());
            for kind in kinds() {
                let choice = Choice { without: vec![kind.name.to_owned()], ..Choice::default() };
                let rest: Vec<&Step> = all.steps.iter().filter(|step| step.kind != kind.name).collect();
                assert_eq!(Plan::draw(seed, LENGTH, &choice).steps.iter().collect::<Vec<_>>(), rest, "{}", kind.name);
            }
        }
    }

    #[test]
    fn every_kind_is_in_some_seed_and_one_of_its_steps_can_be_left_out() {
        for kind in kinds() {
            let plan = (0..200).map(|seed| Plan::draw(seed, LENGTH, &Choice::default()));
            let Some(plan) = plan.into_iter().find(|plan| plan.steps.iter().any(|step| step.kind == kind.name)) else {
                panic!("{} is in none of 200 seeds", kind.name);
            };
            assert!(plan.names().iter().any(|name| *name == format!("{}-1", kind.name)), "{:?}", plan.names());
        }
        let choice = Choice { only: vec!["crash".into()], without: vec!["crash-1".into()] };
        assert!(Plan::draw(3, LENGTH, &choice).steps.iter().all(|step| step.kind == "crash" && step.number > 1));
        assert_eq!(choice.unknown(), None);
        assert_eq!(Choice { only: vec!["crush".into()], ..Choice::default() }.unknown(), Some("crush"));
    }

    #[test]
    fn names_of_kinds_are_unique() {
        let mut names: Vec<&str> = kinds().map(|kind| kind.name).collect();
        names.sort_unstable();
        assert!(names.windows(2).all(|pair| pair[0] != pair[1]), "{names:?}");
    }
}
