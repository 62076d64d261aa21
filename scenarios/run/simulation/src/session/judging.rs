//! What a verdict needs beside the account: the team's policy, the objects that are not judged, and a copy of the
//! cluster with its autoscalers at their minimum.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use k8s_openapi::api::autoscaling::v2::HorizontalPodAutoscaler;
use serde_json::json;
use wavetank_engine::autoscaler::karpenter::Refusal;
use wavetank_engine::objects::{Key, Kind};
use wavetank_reports::account::{Reason, Subject, Workload};

use super::observer::Observer;
use super::request_inputs::Planner;
use super::trials::Trial;
use super::{Exit, Nanos, Session};
use crate::findings::Finding;
use crate::findings::change::AppliedChange;
use crate::findings::coverage::Unjudged;
use crate::policy::Policy;

/// The period of the autoscalers' controller, and the limit for surplus pods to end.
const SYNC: Nanos = 15_000_000_000;
const SCALE_DOWN: Nanos = 240 * SYNC;

#[derive(Clone, Debug, Default)]
pub struct Judging {
    pub policy: Arc<Policy>,
    pub unjudged: Vec<Unjudged>,
    pub change: AppliedChange,
    /// In a copy at the minimum: the workloads that were scaled down, with their pods.
    pub lowered: BTreeMap<Subject, i64>,
    /// What such a copy has shown.
    pub at_minimum: Vec<Finding>,
    /// The workloads whose templates were tried in a copy; with the reasons, if their pods did not get ready.
    pub tried: BTreeMap<Subject, Option<Vec<Reason>>>,
    /// Why Karpenter had no node for a workload earlier in the run, or in such a copy.
    pub refused: BTreeMap<Subject, Refusal>,
    /// The trial that the verdict is about, if it is about one.
    pub trial: Option<Trial>,
    /// The workloads whose pods the trials leave alone.
    pub bystanders: Arc<BTreeSet<Subject>>,
}

/// A workload that has more pods than its autoscaler's minimum.
struct AboveMinimum {
    autoscaler: Key,
    workload: Subject,
    minimum: i64,
}

impl Judging {
    /// A copy as in the quietest hour: each autoscaler has scaled down to its minimum, and stays there. `None` if all
    /// are at their minimum now.
    pub fn copy_at_minimum(session: &Session) -> Option<Session> {
        let above = AboveMinimum::list(session);
        if above.is_empty() {
            return None;
        }

        let mut copy = session.clone();
        let mut lowered = BTreeMap::new();
        for one in above {
            if one.hold_at_minimum(&mut copy)? {
                lowered.insert(one.workload, one.minimum);
            }
        }

        let limit = copy.now() + SCALE_DOWN;
        while has_more_pods_than(&copy, &lowered) && copy.now() < limit && !copy.is_interrupted() {
            copy.run_until(copy.now() + SYNC);
        }

        copy.output.clear();
        copy.follow_anew();
        copy.following.judging.lowered = lowered;
        Some(copy)
    }

    /// What was a change is part of the cluster from now on.
    pub fn for_next_verdict(mut self) -> Self {
        self.unjudged.iter_mut().for_each(|one| one.is_changed = false);
        self.at_minimum.clear();
        self.tried.clear();
        self.refused.clear();
        self.change = AppliedChange::default();
        self.trial = None;
        self
    }
}

impl Session {
    pub fn set_policy(&mut self, policy: &Policy) {
        self.following.judging.policy = Arc::new(policy.clone());
        Planner::of(self).apply_policy();
    }

    /// Notes an object that nothing here acts on. After [`Session::follow`], it is part of the change.
    pub fn leave_unjudged(&mut self, mut unjudged: Unjudged) {
        unjudged.is_changed = self.following.baseline.is_some();
        self.following.judging.unjudged.push(unjudged);
    }

    pub fn judging(&self) -> &Judging {
        &self.following.judging
    }

    pub fn judging_mut(&mut self) -> &mut Judging {
        &mut self.following.judging
    }

    pub fn observed(&self) -> &Observer {
        &self.observer
    }

    pub fn account_of(&self, who: &Subject) -> Option<&Workload> {
        Some(&self.observer.account.workloads[self.observer.owners.get_index_of(who)?])
    }

    /// Runs kubectl to its end; `None` if the run is interrupted.
    pub fn run_kubectl(&mut self, namespace: &str, words: &[&str], input: Option<String>) -> Option<Exit> {
        let words = words.iter().copied().chain(["-n", namespace]);
        let process = self.start_kubectl(words.map(str::to_owned).collect(), input);
        loop {
            if let Some(exit) = self.poll(process) {
                return Some(exit);
            }
            self.step().then_some(())?;
        }
    }
}

impl AboveMinimum {
    fn list(session: &Session) -> Vec<AboveMinimum> {
        let objects = session.world.objects(Kind::HorizontalPodAutoscaler);
        let autoscalers = objects.iter().filter_map(|object| object.as_resource::<HorizontalPodAutoscaler>());
        let above = autoscalers.filter_map(|autoscaler| {
            let target = &autoscaler.api.spec.scale_target_ref;
            let workload =
                Subject::new(Kind::respell(&target.kind), &Key::new(&autoscaler.meta.namespace, &target.name));
            let minimum = autoscaler.api.spec.min_replicas.unwrap_or(1).max(1).into();
            let desired = session.observer.owners.get(&workload)?.pods.desired?;
            (desired > minimum).then(|| AboveMinimum { autoscaler: autoscaler.meta.key(), workload, minimum })
        });
        above.collect()
    }

    /// Whether the cluster has allowed it; `None` if the run is interrupted.
    fn hold_at_minimum(&self, session: &mut Session) -> Option<bool> {
        let namespace = &self.autoscaler.namespace;
        let kept = self.list_kept_pods(session);
        let mut words = vec!["annotate", "pods"];
        words.extend(kept.iter().map(String::as_str).chain(["controller.kubernetes.io/pod-deletion-cost=1"]));
        // This fails for pods that have a cost of their own, which then counts.
        session.run_kubectl(namespace, &words, None)?;

        let patch = json!({"spec": {"maxReplicas": self.minimum}}).to_string();
        Some(session.run_kubectl(namespace, &["patch", "hpa", &self.autoscaler.name, "-p", &patch], None)?.code == 0)
    }

    /// Pods on different nodes, and on others for each seed. By itself the controller would keep the same pods in all
    /// seeds, and a question about any other node would not touch the workload. With a steered scheduler, the seed must
    /// not decide a placement, and the pods stay in as many zones as possible.
    fn list_kept_pods(&self, session: &Session) -> Vec<String> {
        let mut by_node = BTreeMap::<_, BTreeSet<String>>::new();
        for pod in session.pods_of_workload(&self.workload).filter(|pod| pod.ready()) {
            by_node.entry(&pod.node).or_default().insert(pod.meta.name.to_string());
        }

        let mut nodes = Vec::from_iter(by_node);
        if session.world.steering().is_some() {
            let mut zones = Vec::new();
            nodes.sort_by_cached_key(|(node, _)| {
                zones.push(node.as_deref().and_then(|node| find_zone(session, node)));
                zones.iter().filter(|zone| Some(*zone) == zones.last()).count()
            });
        } else {
            let first = session.world.setup().seed.0.wrapping_sub(1) % nodes.len().max(1) as u64;
            nodes.rotate_left(first as usize);
        }

        let pods = self.minimum as usize;
        let in_turn = (0..pods).flat_map(|round| nodes.iter().filter_map(move |(_, names)| names.iter().nth(round)));
        in_turn.take(pods).cloned().collect()
    }
}

fn find_zone(session: &Session, node: &str) -> Option<String> {
    let object = session.world.object(Kind::Node, &Key::new("", node))?;
    crate::clouds::zone(&object.meta().labels).map(|(_, zone)| zone.to_string())
}

fn has_more_pods_than(session: &Session, limits: &BTreeMap<Subject, i64>) -> bool {
    let mut room = limits.clone();
    for (owner, _) in session.followed_pods().filter(|(_, pod)| !pod.status.phase.terminal()) {
        if let Some(room) = room.get_mut(owner) {
            *room -= 1;
        }
    }
    room.values().any(|room| *room < 0)
}
