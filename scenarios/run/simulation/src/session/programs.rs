//! What a script defines for the programs in containers: results of probes, output, results of commands.

use std::collections::BTreeSet;
use std::sync::Arc;

use diagnostics::Diagnostic;
use go::humanize::counted;
use k8s_openapi::api::core::v1::Container;
use wavetank_engine::World;
use wavetank_engine::kernel::out::RecordId;
use wavetank_engine::kubelet::health::Outcome;
use wavetank_engine::kubelet::probes::ProbeKind;
use wavetank_engine::kubelet::program_override::{Override, ProgramOverride, StandingOverride};
use wavetank_engine::objects::selector::Selector;
use wavetank_engine::objects::{Key, Kind, Name, Object, Pod, Uid, json};
use wavetank_engine::pod_faults::PodSet;
use wavetank_engine::protocol::kubelet::schedule::Schedule;
use wavetank_reports::account::DisturbanceKind;

use super::effects::{self, Request};
use super::endings::Part;
use super::pod_faults::Undo;
use super::{Nanos, Session};
use crate::kinds::kind_of;
use crate::target::{Selection, Target, TargetError};

/// A selection of pods.
#[derive(Clone, Debug)]
pub enum Pods {
    One(Uid),
    /// As in kubectl's arguments: `web-1`, `deployment/web`, `app=web`, with a namespace as in a [`Target`].
    Words {
        namespace: String,
        which: PodSelector,
    },
}

/// How pods are selected within a namespace.
#[derive(Clone, Debug)]
pub enum PodSelector {
    Name(String),
    /// All pods of a workload.
    Of(Kind, String),
    Labels(Arc<Selector>),
}

/// Exit code after SIGKILL.
const KILLED: i32 = 137;

/// The result of probes without an override, in the transcript.
const AS_ANNOTATED: &str = "as in their annotations";

/// A call of [`Session::health`].
#[derive(Clone, Debug)]
pub(super) struct ProbeSetting {
    pods: Vec<Pods>,
    /// `None`: all probes.
    which: Option<ProbeKind>,
    word: Override,
    /// The same for pods that are created later.
    standings: Vec<StandingOverride>,
    /// False if it only lets the probes succeed again.
    pub fails: bool,
    pub ended: Option<Nanos>,
}

impl ProbeSetting {
    /// Whether one of its pods has a probe that it concerns.
    pub fn meets_probe(&self, world: &World) -> bool {
        let has_probe = |container: &Container| {
            let probes = [
                (ProbeKind::Liveness, &container.liveness_probe),
                (ProbeKind::Readiness, &container.readiness_probe),
                (ProbeKind::Startup, &container.startup_probe),
            ];
            probes.iter().any(|(kind, probe)| probe.is_some() && self.which.is_none_or(|which| which == *kind))
        };
        list_selected(&self.pods, world).any(|pod| pod.as_pod().into_iter().flat_map(list_containers).any(has_probe))
    }
}

/// The result of a command in some pods.
#[derive(Clone, Debug)]
pub(super) struct ExecRule {
    pub(super) pods: Pods,
    pub(super) command: String,
    pub(super) output: String,
    pub(super) code: i32,
}

impl Pods {
    /// Parses a selection.
    ///
    /// # Errors
    /// Describes the first error.
    pub fn read(text: &str) -> Result<Pods, Diagnostic> {
        let target = Target::parse(text).and_then(Target::in_one_namespace).map_err(|error| error.diagnostic())?;
        let Selection { kind, name, labels, .. } = target.select()?;
        let are_pods = kind == "pods" || !labels.is_empty() && kind_of(&kind, &[]) == Ok(Kind::Pod);
        let which = match name {
            None if are_pods => PodSelector::Labels(Arc::new(labels)),
            _ if !labels.is_empty() => return Err(TargetError::Selector.diagnostic()),
            Some(name) => match kind_of(&kind, &[])? {
                Kind::Pod => PodSelector::Name(name),
                kind => PodSelector::Of(kind, name),
            },
            None => PodSelector::Name(target.object.clone()),
        };
        Ok(Pods::Words { namespace: target.namespace().to_owned(), which })
    }

    /// The selection as the engine has it. A Service selects by its labels, and without any it selects no pod.
    pub(super) fn to_set(&self, world: &World) -> PodSet {
        let (namespace, which) = match self {
            Pods::One(uid) => return PodSet::Uid(*uid),
            Pods::Words { namespace, which } => (Name::from(namespace.as_str()), which),
        };
        match which {
            PodSelector::Name(name) => PodSet::Named(namespace, [name.as_str().into()].into()),
            PodSelector::Of(kind, name) if *kind != Kind::Service => PodSet::OwnedBy(*kind, Key::new(&namespace, name)),
            PodSelector::Labels(_) | PodSelector::Of(..) => match self.later(world) {
                Some((_, selector)) => PodSet::Labelled(namespace, selector),
                None => PodSet::Named(namespace, BTreeSet::new()),
            },
        }
    }

    /// Namespace and selector that also match pods created later, if the selection has them.
    pub(super) fn later(&self, world: &World) -> Option<(String, Selector)> {
        let Pods::Words { namespace, which } = self else { return None };
        match which {
            PodSelector::Name(_) => None,
            PodSelector::Labels(selector) => Some((namespace.clone(), (**selector).clone())),
            PodSelector::Of(kind, name) => {
                let objects = world.objects(*kind);
                let key = Key::new(namespace, name);
                let object = json::to_json(objects.iter().find(|object| object.meta().key() == key)?);
                let labels = object
                    .pointer(if *kind == Kind::Service { "/spec/selector" } else { "/spec/selector/matchLabels" })?
                    .as_object()?;
                let labels: Vec<String> =
                    labels.iter().filter_map(|(key, value)| Some(format!("{key}={}", value.as_str()?))).collect();
                Some((namespace.clone(), labels.join(",").parse().ok()?))
            }
        }
    }

    /// Whether a pod is selected now.
    pub(super) fn has(&self, world: &World, uid: Uid) -> bool {
        world.list_pods_of(&self.to_set(world)).iter().any(|pod| pod.meta().uid == uid)
    }

    /// The selected pods that are on a node: the node's index, and the pod.
    fn placed(&self, world: &World) -> Vec<(u32, Uid)> {
        let pods = world.list_pods_of(&self.to_set(world));
        let mine = pods.iter().filter_map(|object| object.as_pod());
        let place = |pod: &Pod| {
            let node = pod.node.as_deref()?;
            let number = world.setup().nodes.iter().position(|spec| &*spec.name == node)?;
            Some((u32::try_from(number).ok()?, pod.meta.uid))
        };
        mine.filter_map(place).collect()
    }
}

impl Session {
    /// Takes back one call of [`Session::health`] and keeps the later ones. `None` if it concerned no pod any more.
    pub(super) fn end_health(&mut self, number: usize) -> Option<String> {
        let now = self.now();
        for pods in self.endings.probes.get(number).filter(|setting| setting.ended.is_none())?.pods.clone() {
            self.end_disturbance(&pods.to_set(&self.world), DisturbanceKind::FailingProbes);
        }
        let (setting, later) = self.endings.probes.get_mut(number..)?.split_first_mut()?;
        setting.ended = Some(now);
        let which = setting.which;
        let world = &mut self.world;
        let placed = |setting: &ProbeSetting, world: &World| -> BTreeSet<(u32, Uid)> {
            setting.pods.iter().flat_map(|pods| pods.placed(world)).collect()
        };
        let mut pods = placed(setting, world);
        for replacing in later.iter().filter(|other| other.which.is_none() || other.which == which) {
            pods = &pods - &placed(replacing, world);
        }
        let send = |world: &mut World, pods: &BTreeSet<(u32, Uid)>, what: &Override| {
            for (node, pod) in pods {
                world.override_program(*node, ProgramOverride { pod: *pod, container: None, what: what.clone() });
            }
        };
        let schedule = Schedule::of(Vec::new());
        let since = world.now();
        send(world, &pods, &Override::Health { which, schedule: schedule.clone(), until_restart: false });
        for standing in &setting.standings {
            world.override_standing(StandingOverride { since, schedule: schedule.clone(), ..standing.clone() });
        }
        // A kubelet removes overrides by their probes and not one by one, so later ones may have gone, too.
        for other in later.iter().filter(|other| other.ended.is_none()) {
            other.standings.iter().for_each(|standing| world.override_standing(standing.clone()));
            if which.is_none() {
                let both = &pods & &placed(other, world);
                send(world, &both, &other.word);
            }
        }
        if pods.is_empty() {
            return None;
        }
        let of = match which {
            None => "",
            Some(ProbeKind::Startup) => "startup ",
            Some(ProbeKind::Readiness) => "readiness ",
            Some(ProbeKind::Liveness) => "liveness ",
        };
        let said = format!("{of}probes of {}: {AS_ANNOTATED}", counted(pods.len(), "pod"));
        self.note(&said);
        Some(said)
    }

    /// Defines the result of a command in these pods, including pods created later.
    pub fn on_exec(&mut self, pods: Vec<Pods>, command: &str, output: &str, code: i32) {
        let end = if output.is_empty() || output.ends_with('\n') { "" } else { "\n" };
        for pods in pods {
            let output = format!("{output}{end}");
            self.exec_rules.push(ExecRule { pods, command: command.trim().to_owned(), output, code });
        }
    }

    /// Sends a message to the programs of pods. Returns the number of pods, and a new record with the text `what`.
    fn send_to_programs(
        &mut self,
        pods: &[Pods],
        container: Option<&str>,
        word: &Override,
        what: &str,
    ) -> Result<(String, RecordId), Diagnostic> {
        let mut placed: Vec<(u32, Uid)> = pods.iter().flat_map(|pods| pods.placed(&self.world)).collect();
        placed.sort_unstable();
        placed.dedup();
        if placed.is_empty() {
            return Err(Diagnostic::new("there is no such pod on any node").with_plain_hint(
                "select pods by name, by workload (\"deployment/web\") or by labels \
                        (\"app=web\"), each with an optional \" -n NAMESPACE\", or pass what pods() returns",
            ));
        }
        if let Some(name) = container {
            check_container(pods, name, &self.world)?;
        }
        let container: Option<Name> = container.map(Name::from);
        let input = self.world.note_input(&format!("{what} in {}", name_pods(pods, &self.world)));
        let before = self.world.replace_cause(input);
        for (node, pod) in &placed {
            self.world.override_program(
                *node,
                ProgramOverride { pod: *pod, container: container.clone(), what: word.clone() },
            );
        }
        self.world.replace_cause(before);
        Ok((counted(placed.len(), "pod"), input))
    }

    /// Overrides the results of probes from now on: `ok`, `500`, `after 20s: timeout`, `500 until restart`; an empty
    /// outcome restores the pods' annotations. `probe` is `liveness`, `readiness`, `startup` or `all`.
    pub fn health(&mut self, pods: &[Pods], probe: &str, outcome: &str) -> Result<String, Diagnostic> {
        let which =
            match probe {
                "all" => None,
                word => Some(ProbeKind::parse(word).ok_or_else(|| {
                    format!("there is no probe `{word}`; use liveness, readiness, startup, or \"all\"")
                })?),
            };
        let (text, until_restart) = match outcome.trim().strip_suffix("until restart") {
            Some(text) => (text.trim(), true),
            None => (outcome.trim(), false),
        };
        let schedule = Schedule::parse(text, Outcome::parse).map_err(|entry| {
            Diagnostic::new(format!("`{entry}` is not a probe result")).with_plain_hint(
                "use ok, an HTTP status such as 500, refused, timeout, \"slow 3s\", fail, \"fail \
                 TEXT\", a schedule such as \"20s: 500, 50s: ok\", or \"500 until restart\"",
            )
        })?;
        let word = Override::Health { which, schedule: schedule.clone(), until_restart };
        let of = if probe == "all" { "probes".to_owned() } else { format!("{probe} probes") };
        let now = if text.is_empty() { AS_ANNOTATED } else { outcome.trim() };
        let (count, input) = self.send_to_programs(pods, None, &word, &format!("{of} set to \"{now}\""))?;
        let mut standings = Vec::new();
        if !until_restart {
            let later: Vec<_> = pods.iter().filter_map(|pods| pods.later(&self.world)).collect();
            for (namespace, selector) in later {
                let namespace = namespace.as_str().into();
                let since = self.world.now();
                let standing = StandingOverride { namespace, pods: selector, which, since, schedule: schedule.clone() };
                self.world.because(input, |world| world.override_standing(standing.clone()));
                standings.push(standing);
            }
        }
        self.endings.started(Part::Probes(self.endings.probes.len()));
        let fails = !matches!(text, "" | "ok");
        let setting = ProbeSetting { pods: pods.to_vec(), which, word, standings, fails, ended: None };
        if fails {
            let has_probe = setting.meets_probe(&self.world);
            effects::note(self, Request::Probes { number: self.endings.probes.len(), has_probe });
        }
        self.endings.probes.push(setting);
        let said = format!("{of} of {count}: {now}");
        self.note(&said);
        let sets = Vec::from_iter(pods.iter().map(|pods| pods.to_set(&self.world)));
        for set in &sets {
            if fails {
                self.note_disturbance(set, DisturbanceKind::FailingProbes);
            } else {
                self.end_disturbance(set, DisturbanceKind::FailingProbes);
            }
        }
        self.undo_with_scope(sets, &format!("{of} {now}"), Undo::Health(self.endings.probes.len() - 1));
        Ok(said)
    }

    /// Prints a text to the containers' logs.
    pub fn prints(&mut self, pods: &[Pods], container: Option<&str>, text: &str) -> Result<(), Diagnostic> {
        self.send_to_programs(pods, container, &Override::Prints(text.into()), "output").map(|_| ())
    }

    /// Ends the programs in containers, as SIGKILL does.
    pub fn kill_container(&mut self, pods: &[Pods], container: Option<&str>) -> Result<String, Diagnostic> {
        let (count, _) = self.send_to_programs(pods, container, &Override::Exits(KILLED), "SIGKILL")?;
        let which = container.map_or_else(|| "the containers".to_owned(), |name| format!("container {name}"));
        let said = format!("{which} of {count} killed (SIGKILL)");
        for pods in pods {
            self.note_disturbance(&pods.to_set(&self.world), DisturbanceKind::Kill);
        }
        self.count_as_fault();
        self.note(&said);
        Ok(said)
    }
}

/// `pod/web-0`, `deployment/web`, or else the number of the pods.
fn name_pods(pods: &[Pods], world: &World) -> String {
    if let [Pods::Words { which: PodSelector::Of(kind, name), .. }] = pods {
        return format!("{}/{name}", kind.name().to_lowercase());
    }
    match &Vec::from_iter(list_selected(pods, world))[..] {
        [pod] => format!("pod/{}", pod.meta().name),
        several => counted(several.len(), "pod"),
    }
}

fn list_selected(pods: &[Pods], world: &World) -> impl Iterator<Item = Arc<Object>> {
    pods.iter().flat_map(|pods| world.list_pods_of(&pods.to_set(world)))
}

fn list_containers(pod: &Pod) -> impl Iterator<Item = &Container> {
    pod.spec.api.containers.iter().chain(pod.spec.api.init_containers.iter().flatten())
}

/// An error if none of the pods has this container.
fn check_container(pods: &[Pods], name: &str, world: &World) -> Result<(), Diagnostic> {
    let mut known = BTreeSet::new();
    for object in list_selected(pods, world) {
        let Some(pod) = object.as_pod() else { continue };
        known.extend(list_containers(pod).map(|container| container.name.clone()));
        known.extend(pod.spec.api.ephemeral_containers.iter().flatten().map(|container| container.name.clone()));
        if known.contains(name) {
            return Ok(());
        }
    }
    let hint = format!("their containers are {}", Vec::from_iter(known).join(", "));
    Err(Diagnostic::new(format!("these pods have no container `{name}`")).with_hint(hint))
}
