//! Faults of applications: pods that are down, cut off, slow, wrong or hungry.

use api::{ApiCall, ApiVerb};
use diagnostics::Diagnostic;
use wavetank_engine::faults::{Fault, FaultId};
use wavetank_engine::kernel::{Endpoint, Trouble};
use wavetank_engine::metrics_server::demand::Demand;
use wavetank_engine::objects::{Key, Kind};
use wavetank_engine::pod_faults::{Peers, PodEffect, PodFault, PodSet};
use wavetank_reports::account::DisturbanceKind;

use super::endings::Part;
use super::pod_targets::{PodTargetError, describe_pods};
use super::{Session, effects};
use crate::number::counted;
use crate::target::split_portion;

/// The other side of a fault of the network: everything, or the lookups of the pods.
const ANYONE: &str = "*";
const DNS: &str = "dns";

/// What the session itself takes back when a fault ends.
#[derive(Clone, Debug)]
pub(super) enum Undo {
    /// The number of a call of `health`.
    Health(usize),
    /// What [`Session::start_part`] has started.
    Part(Part),
    /// What the fault uses in a pod, or in the pods of a controller.
    Stress((Kind, Key), Box<Demand>),
}

/// A line for the transcript.
type Begun = Result<String, PodTargetError>;

impl Session {
    fn begin_pod_fault(&mut self, target: &str, pods: PodSet, (what, effect): (&str, PodEffect)) -> (FaultId, String) {
        let label = format!("{} {what}", describe_pods(target));
        let part = Fault::Pods(PodFault::new(pods, target, effect).into());
        (self.begin_fault_of(&[target], &label, vec![part]), label)
    }

    pub(super) fn crash_pods(&mut self, target: &str) -> Begun {
        let pods = self.choose_pods(target)?;
        self.note_disturbance(&pods, DisturbanceKind::Kill);
        let (_, label) = self.begin_pod_fault(target, pods, ("down", PodEffect::Down));
        Ok(format!("{label}: their containers are killed whenever they start"))
    }

    /// Ends the faults that keep a pod of the target down, or else that make one hang.
    pub(super) fn revive_pods(&mut self, target: &str, are_down: bool) -> Begun {
        let pods = self.list_target_pods(target)?;
        let is_meant = |parts: &[Fault]| {
            let fault = match parts {
                [Fault::Pods(fault)] if are_down && fault.effect == PodEffect::Down => fault,
                [Fault::Pods(fault), _] if !are_down => fault,
                _ => return false,
            };
            let struck = self.world.list_pods_of(&fault.pods);
            fault.name == target || struck.iter().any(|it| pods.iter().any(|pod| pod.key() == it.key()))
        };
        let faults = self.world.faults_in_force().filter(|(.., parts)| is_meant(parts));
        let ended = self.end_faults(&faults.map(|(id, ..)| id).collect::<Vec<_>>());
        Ok(match ended.is_empty() {
            true => format!("the pods of {target} have no such fault"),
            false => format!("ended: {}", ended.join("; ")),
        })
    }

    /// Deletes the pods, as `kubectl delete pod` does.
    pub(super) fn terminate_pods(&mut self, target: &str) -> Begun {
        let pods = self.list_target_pods(target)?;
        if pods.is_empty() {
            return Err(PodTargetError::NoneToChoose(target.to_owned()));
        }
        for Key { namespace, name } in pods.iter().map(|pod| pod.key()) {
            effects::note_deletion(self, name.clone());
            let namespace = Some(namespace.to_string());
            let name = Some(name.to_string());
            let verb = ApiVerb::Delete;
            let resource = "pods".to_owned();
            let version = "v1".to_owned();
            self.call(0, ApiCall { verb, resource, version, namespace, name, ..ApiCall::default() }, "terminate");
        }
        self.count_as_fault();
        Ok(format!("{} of {} deleted (SIGTERM)", counted(pods.len(), "pod"), split_portion(target).1))
    }

    /// The pods answer neither requests nor probes.
    pub(super) fn hang_pods(&mut self, target: &str) -> Begun {
        let pods = self.choose_pods(target)?;
        let selected = self.select_pods(target)?;
        self.open_scope(false);
        // The pods need not have probes, so this is not recorded as a request of the script.
        let line = self.effects.line.take();
        let probes = self.health(&selected, "all", "timeout");
        self.effects.line = line;
        self.close_scope();
        probes.map_err(PodTargetError::Unreadable)?;

        // With its second part it is not reported as idle: it fails probes even without any request.
        let label = format!("{} hang", describe_pods(target));
        let part = |effect| Fault::Pods(PodFault::new(pods.clone(), target, effect).into());
        let fault = self.begin_fault_of(&[target], &label, vec![part(PodEffect::Hang), part(PodEffect::Elsewhere)]);
        self.endings.undo.push((fault, Undo::Health(self.endings.probes.len() - 1)));
        Ok(format!("{label}: they answer neither requests nor probes"))
    }

    /// Makes the pods answer a share of their requests with a status.
    pub fn fail_requests(&mut self, target: &str, share: f64, status: u16) -> Begun {
        let what = format!("answer {} % of requests with {status}", (share * 1e6).round() / 1e4);
        Ok(self.begin_pod_fault(target, self.choose_pods(target)?, (&what, PodEffect::Errors { share, status })).1)
    }

    /// A fault of the network with pods on a side; `None` if it has none. Without `trouble` the sides are cut apart.
    pub(super) fn disturb_pods(
        &mut self,
        these: &[&str],
        those: &[&str],
        trouble: Option<(Trouble, &str)>,
    ) -> Option<Begun> {
        these.iter().chain(those).find(|name| self.names_pods(name))?;
        let pairs = these.iter().flat_map(|one| those.iter().map(move |other| (*one, *other)));
        let lines = pairs.map(|(one, other)| {
            let (target, other) = if self.names_pods(one) { (one, other) } else { (other, one) };
            let pods = self.choose_pods(target)?;
            let name = if other == ANYONE { "everything" } else { other };
            let (what, effect) = match trouble {
                None if other == DNS => ("cut off from DNS".to_owned(), PodEffect::NoDns),
                None => (format!("cut off from {name}"), PodEffect::Cut(self.find_peers(other)?)),
                Some((trouble, what)) => {
                    (format!("with {what} to {name}"), PodEffect::Link(self.find_peers(other)?, trouble))
                }
            };
            Ok(self.begin_pod_fault(target, pods, (&what, effect)).1)
        });
        Some(lines.collect::<Result<Vec<String>, _>>().map(|lines| lines.join("\n")))
    }

    fn find_peers(&self, name: &str) -> Result<Peers, PodTargetError> {
        if name == ANYONE {
            return Ok(Peers::Anyone);
        } else if self.names_pods(name) {
            return self.choose_pods(name).map(Peers::Pods);
        }
        let node = |place| if let Endpoint::Kubelet(node) = place { Some(node) } else { None };
        let nodes = self.endpoints(name).ok().and_then(|places| places.into_iter().map(node).collect());
        let choices = "other pods, a node, a zone, \"*\" for everything, or for a partition \"dns\"";
        let wrong = || {
            Diagnostic::new(format!("`{name}` cannot be the other end of a network fault of pods"))
                .with_plain_hint(format!("name {choices}"))
        };
        nodes.map(Peers::Nodes).ok_or_else(|| PodTargetError::Unreadable(wrong()))
    }

    /// Sets the demand of a pod or of a controller's pods. Any other target sets that of each of its present pods.
    pub fn demand(&mut self, target: &str, (demand, words): (&Demand, &str)) -> Result<(), PodTargetError> {
        let owners = match self.pods_or_controller("demand", target) {
            Ok(owner) => vec![owner],
            Err(_) if self.names_pods(target) => {
                let pods = self.list_target_pods(target)?;
                pods.first().ok_or_else(|| PodTargetError::NoneToChoose(target.to_owned()))?;
                pods.iter().map(|pod| (Kind::Pod, pod.key())).collect()
            }
            Err(why) => return Err(PodTargetError::Unreadable(why)),
        };

        if !self.scoped() {
            owners.into_iter().for_each(|owner| self.put_demand(owner, demand.clone()));
            return Ok(());
        }
        let effect = (&*format!("use {words}"), PodEffect::Elsewhere);
        let (fault, label) = self.begin_pod_fault(target, self.choose_pods(target)?, effect);
        let began = self.world.find_fault_record(&label).expect("a fault with a label has a record");
        let before = self.world.replace_cause(began);
        for owner in owners {
            self.endings.undo.push((fault, Undo::Stress(owner.clone(), demand.clone().into())));
            self.note_memory(&owner, demand);
            self.apply_stress(&owner);
        }
        self.world.replace_cause(before);
        Ok(())
    }

    pub(super) fn put_demand(&mut self, owner: (Kind, Key), demand: Demand) {
        self.note_memory(&owner, &demand);
        self.world.measure_usage();
        let input = self.world.note_input(&format!("new demand on {}/{}", owner.0.name().to_lowercase(), owner.1.name));
        self.world.because(input, |world| world.set_demand(owner.clone(), demand));
        self.sampler.usage.demand(&self.world, &owner, self.zero);
        if self.endings.undo.iter().any(|(_, undo)| matches!(undo, Undo::Stress(stressed, _) if *stressed == owner)) {
            self.apply_stress(&owner);
        }
    }

    fn note_memory(&mut self, owner: &(Kind, Key), demand: &Demand) {
        if has_memory(demand) {
            self.note_disturbance(&select_owned(owner), DisturbanceKind::Memory);
        }
    }

    fn apply_stress(&mut self, owner: &(Kind, Key)) {
        let stress = self.endings.undo.iter().filter_map(|(_, undo)| match undo {
            Undo::Stress(stressed, demand) if stressed == owner => Some((**demand).clone()),
            _ => None,
        });
        self.world.set_stress(owner, &stress.collect::<Vec<_>>());
        self.sampler.usage.demand(&self.world, owner, self.zero);
    }

    /// Within `during`, makes a fault of a change that otherwise lasts.
    pub(super) fn undo_with_scope(&mut self, sets: Vec<PodSet>, what: &str, undo: Undo) {
        let Some(pods) = sets.into_iter().next().filter(|_| self.scoped()) else { return };
        let target = match &pods {
            PodSet::OwnedBy(kind, key) => format!("{}/{}", kind.name().to_lowercase(), key.name),
            PodSet::Labelled(_, selector) => selector.to_string(),
            other => self
                .world
                .list_pods_of(other)
                .first()
                .map_or_else(String::new, |pod| format!("pod/{}", pod.meta().name)),
        };
        let (fault, _) = self.begin_pod_fault(&target, pods, (&format!("with {what}"), PodEffect::Elsewhere));
        self.endings.undo.push((fault, undo));
    }

    /// Lets `during` accept a fault that is over at once.
    pub(super) fn count_as_fault(&mut self) {
        if self.scoped() {
            self.begin_fault("", Vec::new());
        }
    }

    /// Takes back what has lasted as long as the faults that are over now.
    pub(super) fn undo_ended_faults(&mut self) {
        effects::note_mended_links(self);
        let ended = self.endings.undo.extract_if(.., |(fault, _)| self.world.fault_name(*fault).is_none());
        for (_, undo) in ended.collect::<Vec<_>>() {
            match undo {
                Undo::Health(number) => drop(self.end_health(number)),
                Undo::Part(part) => drop(self.end_part(part)),
                Undo::Stress(owner, demand) => {
                    if has_memory(&demand) {
                        self.end_disturbance(&select_owned(&owner), DisturbanceKind::Memory);
                    }
                    self.apply_stress(&owner);
                }
            }
        }
    }
}

fn has_memory(demand: &Demand) -> bool {
    let none = Demand::default();
    demand.memory != none.memory || demand.memory_per_pod != none.memory_per_pod
}

/// A pod, or the pods of a controller.
fn select_owned((kind, key): &(Kind, Key)) -> PodSet {
    if *kind == Kind::Pod {
        PodSet::Named(key.namespace.clone(), [key.name.clone()].into())
    } else {
        PodSet::OwnedBy(*kind, key.clone())
    }
}
