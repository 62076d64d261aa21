//! What the account says of the time since a [`Baseline`], arranged for the rules of a verdict.

use std::collections::{BTreeMap, BTreeSet};

use wavetank_engine::objects::Pod;
use wavetank_reports::account::{Account, Reason, Removal, Subject, Workload};

use super::baseline::{Baseline, Unevicted};
use super::{Followed, Nanos};
use crate::session::Session;
use crate::session::observer::ObservedPod;

pub struct Causes<'a> {
    pub before: &'a Baseline,
    /// The course of the baseline's `others`.
    pub others: BTreeMap<Subject, Followed>,
    /// In the order of their keys.
    pub pods: Vec<PodNotes<'a>>,
    pub notes: BTreeMap<Subject, Notes>,
    pub unevicted: &'a [Unevicted],
    /// Its nodes, counted like the pods of a workload.
    pub control_plane: Followed,
    /// Nodes that were without power at some time.
    pub lost_nodes: BTreeSet<&'a str>,
}

/// What has happened to the pods of a workload.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Notes {
    /// What took pods away, and what ties them to a lost node.
    pub losses: BTreeSet<Reason>,
    /// What has kept pods from being ready and is over, with the sum of its times. [ns]
    pub delays: BTreeMap<Reason, Nanos>,
    /// Why a pod could last not be created.
    pub refusal: Option<Reason>,
    /// When an autoscaler set the number of pods, and to which.
    pub rescales: Vec<(Nanos, i64, Reason)>,
}

pub struct PodNotes<'a> {
    pub owner: &'a Subject,
    pub pod: &'a Pod,
    /// `None` for a pod of the baseline.
    pub created: Option<Nanos>,
    /// Why it is not ready; empty if it has not changed since the baseline.
    pub obstacles: Vec<Reason>,
}

impl<'a> Causes<'a> {
    /// `None` if the cluster was never copied.
    pub fn of(session: &'a Session) -> Option<Self> {
        let before = session.following.baseline.as_deref()?;
        let account = &session.observer.account;

        let mut others = BTreeMap::new();
        let mut notes = BTreeMap::new();
        for workload in &account.workloads {
            if let Some(initial) = before.others.get(&workload.subject) {
                others.insert(workload.subject.clone(), course_of_other(workload, before.since, *initial));
            }
            let found = Notes::of(workload, before);
            if found != Notes::default() {
                notes.insert(workload.subject.clone(), found);
            }
        }

        let lost =
            account.nodes.iter().filter(|(_, node)| node.has_power.during(before.since..Nanos::MAX).any(|(_, on)| !on));
        let lost_nodes: BTreeSet<&str> = lost.map(|(name, _)| name.as_str()).collect();
        let of_control_plane = lost_nodes.iter().filter(|node| before.control_plane.nodes.contains(**node));
        let nodes: BTreeSet<String> = of_control_plane.map(ToString::to_string).collect();
        if !nodes.is_empty() {
            notes.entry(Subject::control_plane()).or_default().losses.insert(Reason::NodeLost { nodes });
        }

        Some(Causes {
            before,
            others,
            pods: session.observer.pods().map(|(owner, pod)| PodNotes::of(owner, pod, before)).collect(),
            notes,
            unevicted: &session.following.unevicted,
            control_plane: course_of_control_plane(account, before),
            lost_nodes,
        })
    }
}

impl Notes {
    fn of(workload: &Workload, before: &Baseline) -> Self {
        let was_due =
            |removal: &Removal| removal.node.as_deref().is_some_and(|node| before.failed_nodes.contains(node));
        let is_new = |removal: &Removal| removal.at >= before.since && !was_due(removal);
        let losses = workload.removals.iter().filter(|(_, all)| all.iter().any(is_new));

        let delays = workload.waits.iter().filter_map(|(reason, waits)| {
            let times =
                waits.iter().filter(|wait| wait.from >= before.since).filter_map(|wait| Some(wait.to? - wait.from));
            times.reduce(|sum, time| sum + time).map(|sum| (reason.clone(), sum))
        });

        let refusals = workload.refusals.iter().filter_map(|(reason, instants)| Some((*instants.last()?, reason)));
        Notes {
            losses: losses.map(|(reason, _)| reason.clone()).collect(),
            delays: delays.collect(),
            refusal: refusals.max().filter(|(at, _)| *at >= before.since).map(|(_, reason)| reason.clone()),
            rescales: workload.rescales.iter().filter(|(at, ..)| *at >= before.since).cloned().collect(),
        }
    }
}

impl<'a> PodNotes<'a> {
    fn of(owner: &'a Subject, observed: &'a ObservedPod, before: &Baseline) -> Self {
        PodNotes {
            owner,
            pod: observed.pod(),
            created: (observed.created > before.serial).then_some(observed.created_at),
            obstacles: observed.obstacles().filter(|_| observed.changed > before.serial).cloned().collect(),
        }
    }

    pub fn is_placed(&self) -> bool {
        self.pod.active() && self.pod.node.is_some()
    }
}

/// A pod that has done its work is not missing.
fn course_of_other(workload: &Workload, since: Nanos, (desired, available): (i64, i64)) -> Followed {
    let completed = &workload.completed[workload.completed.partition_point(|at| *at <= since)..];
    let changes = workload.pods.during(since..Nanos::MAX).map(|(period, _)| period.start);

    let mut followed = Followed { missing: desired - available, ..Followed::default() };
    for at in BTreeSet::from_iter(changes.chain(completed.iter().copied())) {
        let pods = workload.pods.at(at).expect("it had pods in the baseline");
        followed.step(at, desired - completed.partition_point(|done| *done <= at) as i64, pods.available);
    }
    followed
}

fn course_of_control_plane(account: &Account, before: &Baseline) -> Followed {
    let names = &before.control_plane.nodes;
    let power: Vec<_> =
        names.iter().filter_map(|name| account.nodes.get(&**name)).map(|node| &node.has_power).collect();
    let changes = power.iter().flat_map(|power| power.during(before.since..Nanos::MAX)).map(|(period, _)| period.start);

    let mut followed = Followed::default();
    for at in BTreeSet::from_iter(changes) {
        let lost = power.iter().filter(|power| power.at(at) == Some(&false)).count();
        followed.step(at, names.len() as i64, (names.len() - lost) as i64);
    }
    followed
}
