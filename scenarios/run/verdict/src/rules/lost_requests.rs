//! The requests that a workload loses while its pods are replaced: each start and each deletion of a pod opens the
//! [gap](request_paths::gaps) that the pod's spec leaves.

use std::cell::OnceCell;
use std::collections::{BTreeMap, BTreeSet};

use k8s_openapi::api::core::v1::Service;
use request_paths::gaps::{ROUTING_LAG, TimedGap, Timing, is_balanced, list_served_ports};
use request_paths::list_routed_services;
use simulation::session::follower::causes::Causes;
use simulation::session::observer::Turn;
use simulation::session::{Nanos, Session};
use wavetank_engine::objects::Pod;
use wavetank_reports::account::Gap;

use super::inventory::Inventory;
use super::periods::Periods;
use super::{Effect, Finding, FindingName, Reason, Subject};

/// For each port of a workload's Services, such as `service/web port 80`, the causes for which it would lose requests.
pub type WeakPorts = BTreeMap<String, BTreeSet<FindingName>>;

struct Gaps<'a> {
    inventory: &'a Inventory<'a>,
    routed: OnceCell<BTreeSet<Subject>>,
}

/// The losses of one workload for one cause.
struct Losses {
    gap: Gap,
    ports: BTreeSet<String>,
    times: Vec<(Nanos, Nanos)>,
}

/// `findings` are those about the pods of all workloads.
pub(super) fn find_losses(inventory: &Inventory, findings: &[Finding]) -> Vec<Finding> {
    let observed = inventory.session.observed();
    let mut turns = BTreeMap::<&Subject, Vec<&Turn>>::new();
    for turn in observed.turns.iter().flatten() {
        turns.entry(&observed.account.workloads[turn.workload].subject).or_default().push(turn);
    }

    let down = BTreeSet::from_iter(findings.iter().filter(|one| one.effect == Effect::Down).map(|one| &one.who));
    let gaps = Gaps { inventory, routed: OnceCell::new() };
    let mut found = Vec::new();
    for (who, mut own) in turns {
        let Some(trigger) = find_trigger(inventory, who, &own) else { continue };
        // Once the last pod has gone, requests fail however it has stopped.
        own.retain(|turn| turn.is_start || !down.contains(who));
        for losses in gaps.collect_losses(who, &own).into_values() {
            let as_before = inventory.session.judging().change.is_applied && gaps.had_before(who, &losses.gap);
            let mut finding = losses.describe(who, trigger);
            finding.as_before = as_before;
            found.push(finding);
        }
    }
    found
}

/// What has replaced the pods. `None` if they were only scaled, or went with their node, which no setting prevents.
fn find_trigger<'a>(inventory: &'a Inventory, who: &Subject, turns: &[&Turn]) -> Option<&'a Reason> {
    let losses = &inventory.causes.notes.get(who)?.losses;
    let is_replaced = turns.iter().any(|turn| turn.is_start) && turns.iter().any(|turn| !turn.is_start);
    let is_lost = losses.iter().any(|loss| matches!(loss, Reason::NodeLost { .. }));
    losses.iter().find(|loss| loss.is_trigger()).filter(|_| is_replaced && !is_lost)
}

/// The weak ports of each workload that serves requests, whether or not its pods are replaced.
pub fn find_weak_ports(session: &Session) -> BTreeMap<Subject, WeakPorts> {
    let causes = Causes::of(session).expect("the caller follows the cluster");
    let inventory = &Inventory::of(session, &causes);
    let gaps = Gaps { inventory, routed: OnceCell::new() };

    let mut all = BTreeMap::<Subject, WeakPorts>::new();
    for (who, pods) in &inventory.pods {
        for (port, gap) in [true, false].into_iter().flat_map(|is_start| gaps.list(who, pods[0], is_start)) {
            let causes = all.entry((*who).clone()).or_default().entry(port).or_default();
            causes.extend(gap.map(|it| FindingName::of_gap(&it.gap)));
        }
    }
    all
}

impl Gaps<'_> {
    fn collect_losses(&self, who: &Subject, turns: &[&Turn]) -> BTreeMap<FindingName, Losses> {
        let mut all = BTreeMap::new();
        // The pods of a template share their spec, and so their gaps.
        let is_alike = |a: &&Turn, b: &&Turn| a.is_start == b.is_start && read_pod(a).spec == read_pod(b).spec;
        let (starts, stops): (Vec<&Turn>, Vec<&Turn>) = turns.iter().partition(|turn| turn.is_start);

        for alike in [starts, stops].concat().chunk_by(is_alike) {
            let gaps = self.list(who, read_pod(alike[0]), alike[0].is_start);
            for (port, TimedGap { gap, from, to }) in gaps.into_iter().filter_map(|(port, gap)| Some((port, gap?))) {
                let name = FindingName::of_gap(&gap);
                let losses = all.entry(name).or_insert(Losses { gap, ports: BTreeSet::new(), times: Vec::new() });
                losses.ports.insert(port);
                losses.times.extend(alike.iter().map(|turn| (turn.at + from, turn.at.saturating_add(to))));
            }
        }
        all
    }

    /// Whether the pods at the start of the run had a gap of this sort. Those that stop in a rollout are such pods.
    fn had_before(&self, who: &Subject, gap: &Gap) -> bool {
        let mut old = self.inventory.causes.before.pods.get(who).into_iter().flatten().filter_map(|it| it.as_pod());
        let had_gap = |pod: &Pod| self.list(who, pod, true).iter().any(|(_, gap)| gap.is_some());
        matches!(gap, Gap::AtStop { .. }) || old.next().is_some_and(had_gap)
    }

    /// Each port of the workload's Services, with the gap that a pod has there at its start or at its end.
    fn list(&self, who: &Subject, pod: &Pod, is_start: bool) -> Vec<(String, Option<TimedGap>)> {
        let Inventory { session, causes, .. } = self.inventory;
        if self.inventory.services_of(who).next().is_none() || session.is_of_installer(who) {
            return Vec::new();
        }

        let stated = self.inventory.stated(who);
        let timing = Timing {
            world: session.world(),
            listens_after: stated.listens_after,
            drains: stated.drains == Some(true),
            routing_lag: stated.routing_lag.unwrap_or(ROUTING_LAG),
            suggested_start: &|container| session.judging().suggested_starts.get(who)?.get(container).copied(),
        };

        let mut all = Vec::new();
        for service in self.inventory.services_of(who) {
            let Some(spec) = service.object.as_resource::<Service>().and_then(|it| it.api.spec.as_ref()) else {
                continue;
            };
            let routed = || self.routed.get_or_init(|| list_routed_services(&causes.before.originals));
            let is_routed = &|| routed().contains(&service.who);
            for port in list_served_ports(&service.who.name, spec, is_routed) {
                let gap = match is_start {
                    true => timing.find_gap_at_start(pod, port),
                    false if is_balanced(spec, is_routed) => timing.find_gap_at_stop(pod, port),
                    false => continue,
                };
                all.push((format!("{} port {}", service.who, port.port), gap));
            }
        }
        all
    }
}

fn read_pod(turn: &Turn) -> &Pod {
    turn.pod.as_pod().expect("a turn is that of a pod")
}

impl Losses {
    /// The gaps of several pods overlap, and then count once.
    fn describe(mut self, who: &Subject, trigger: &Reason) -> Finding {
        self.times.sort_unstable();
        let mut periods = Periods::default();
        let mut counted_until = 0;
        for (from, to) in self.times {
            if from > counted_until {
                periods.add(false, 0);
            }
            periods.add(true, to.saturating_sub(from.max(counted_until)));
            counted_until = counted_until.max(to);
        }
        periods.add(false, 0);

        let effect = Effect::LosesRequests { ports: self.ports.into_iter().collect() };
        periods.finding(who, effect, vec![trigger.clone(), Reason::NotListening { gap: self.gap }])
    }
}
