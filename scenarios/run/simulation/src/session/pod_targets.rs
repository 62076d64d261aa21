//! The pods that a target names: `deployment/web`, `service/web`, `app=web`, `pod/web-0`, and `1 of` or `50% of` these.

use std::collections::BTreeSet;
use std::sync::Arc;

use diagnostics::{Diagnostic, Hint};
use wavetank_engine::objects::{Key, Kind, Object};
use wavetank_engine::pod_faults::PodSet;

use super::{PodSelector, Pods, Session};
use crate::hints::did_you_mean;
use crate::target::{ALL_NAMESPACES, Target, split_portion};

/// Limit on the names in a message.
const MAX_LISTED: usize = 12;

#[derive(Debug, thiserror::Error)]
#[error("{}", self.diagnostic())]
pub enum PodTargetError {
    Unreadable(Diagnostic),
    Portion(String),
    Missing { kind: String, name: String, namespace: String, known: String, hint: Option<String> },
    NoneToChoose(String),
    NoneAnywhere(String),
}

impl PodTargetError {
    pub fn diagnostic(&self) -> Diagnostic {
        match self {
            PodTargetError::Unreadable(why) => why.clone(),
            PodTargetError::Portion(text) => Diagnostic::new(format!("`{text}` is not a number of pods"))
                .with_plain_hint("write it like \"1 of deployment/web\" or \"50% of app=web\""),
            PodTargetError::Missing { kind, name, namespace, known, hint } => {
                Diagnostic::new(format!("there is no {kind} `{name}` in the namespace `{namespace}`; {known}"))
                    .with_hints(hint.iter().map(Hint::without_label))
            }
            PodTargetError::NoneToChoose(target) => {
                Diagnostic::new(format!("`{target}` has no running pod to choose from"))
                    .with_plain_hint("wait for one first, or name all its pods")
            }
            PodTargetError::NoneAnywhere(target) => {
                Diagnostic::new(format!("`{target}` selects no pod in any namespace"))
                    .with_plain_hint("to include pods that come later, name their namespace with -n")
            }
        }
    }
}

/// `2` or `50%`, as a number of `all`; a share is rounded up.
pub fn read_portion(text: &str, all: usize) -> Result<usize, PodTargetError> {
    let count = match text.strip_suffix('%') {
        Some(percent) => {
            let percent = percent.trim().parse::<usize>().ok().filter(|percent| (1..=100).contains(percent));
            percent.map(|percent| (all * percent).div_ceil(100))
        }
        None => text.parse().ok().filter(|count| *count > 0),
    };
    count.ok_or_else(|| PodTargetError::Portion(text.to_owned()))
}

/// The target without its portion, if it has `-A`.
fn read_everywhere(target: &str) -> Option<Target> {
    Target::parse(split_portion(target).1).ok().filter(|target| target.namespace() == ALL_NAMESPACES)
}

/// `pods of deployment/web`, `1 of the pods of app=web`
pub(super) fn describe_pods(target: &str) -> String {
    match split_portion(target) {
        (Some(portion), rest) => format!("{portion} of the pods of {rest}"),
        (None, _) => format!("pods of {target}"),
    }
}

impl Session {
    /// Whether a name means pods. The name of a node or a process goes first.
    pub(super) fn names_pods(&self, name: &str) -> bool {
        self.endpoints(name).is_err() && self.looks_like_pods(name)
    }

    pub(super) fn looks_like_pods(&self, name: &str) -> bool {
        match Pods::read(split_portion(name).1) {
            Ok(Pods::Words { which: PodSelector::Of(kind, _), .. }) => kind.namespaced(),
            Ok(Pods::Words { namespace, which: PodSelector::Name(pod) }) if !name.contains('/') => {
                self.world.object(Kind::Pod, &Key::new(&namespace, &pod)).is_some()
            }
            parsed => parsed.is_ok(),
        }
    }

    /// The pods of a target, also those that are created later. A portion is chosen now, by the run's seed.
    pub(super) fn choose_pods(&self, target: &str) -> Result<PodSet, PodTargetError> {
        let (portion, rest) = split_portion(target);
        let pods = Pods::read(rest).map_err(PodTargetError::Unreadable)?;
        self.check_named(&pods)?;
        let Some(portion) = portion else { return Ok(pods.to_set(&self.world)) };

        let chosen = self.choose_portion(target, portion, self.world.list_pods_of(&pods.to_set(&self.world)))?;
        let names = chosen.iter().map(|pod| pod.meta().name.clone());
        Ok(PodSet::Named(chosen[0].meta().namespace.clone(), names.collect()))
    }

    /// Returns at least one of the running pods among `all`.
    fn choose_portion(
        &self,
        target: &str,
        portion: &str,
        mut all: Vec<Arc<Object>>,
    ) -> Result<Vec<Arc<Object>>, PodTargetError> {
        all.retain(|pod| !pod.meta().deleting() && pod.as_pod().is_some_and(|pod| pod.node.is_some() && pod.active()));
        let count = read_portion(portion, all.len())?;
        if all.is_empty() {
            return Err(PodTargetError::NoneToChoose(split_portion(target).1.to_owned()));
        }
        let mut rng = self.world.setup().rng("script", "pods", target, self.now());
        Ok((0..count.min(all.len())).map(|_| all.remove(rng.below(all.len() as u64) as usize)).collect())
    }

    /// Turns `app=web -A` into a target for each namespace that has such pods now. Returns other targets as they are.
    pub fn split_by_namespace(&self, target: &str) -> Result<Vec<String>, PodTargetError> {
        let Some(everywhere) = read_everywhere(target) else { return Ok(vec![target.to_owned()]) };
        let namespaces = BTreeSet::from_iter(self.world.objects(Kind::Pod).iter().map(|pod| pod.key().namespace));

        let mut targets = Vec::new();
        let mut all = Vec::new();
        for namespace in namespaces {
            let text = Target { namespace: Some(namespace.to_string()), ..everywhere.clone() }.to_string();
            let pods = Pods::read(&text).map_err(PodTargetError::Unreadable)?;
            let found = self.world.list_pods_of(&pods.to_set(&self.world));
            if !found.is_empty() {
                targets.push(text);
                all.extend(found);
            }
        }

        match split_portion(target) {
            (Some(portion), _) => {
                let chosen = self.choose_portion(target, portion, all)?;
                Ok(chosen.iter().map(|pod| format!("pod/{} -n {}", pod.meta().name, pod.meta().namespace)).collect())
            }
            (None, _) if targets.is_empty() => Err(PodTargetError::NoneAnywhere(target.to_owned())),
            (None, _) => Ok(targets),
        }
    }

    /// The pods of a target as functions that act on them now take them.
    pub fn select_pods(&self, target: &str) -> Result<Vec<Pods>, PodTargetError> {
        if split_portion(target).0.is_some() {
            return Ok(self.list_target_pods(target)?.iter().map(|pod| Pods::One(pod.meta().uid)).collect());
        }
        let targets = self.split_by_namespace(target)?;
        targets.iter().map(|target| Pods::read(target).map_err(PodTargetError::Unreadable)).collect()
    }

    /// The stored pods of a target.
    pub fn list_target_pods(&self, target: &str) -> Result<Vec<Arc<Object>>, PodTargetError> {
        let targets = match self.split_by_namespace(target) {
            Err(PodTargetError::NoneAnywhere(_)) => Vec::new(),
            targets => targets?,
        };
        let mut pods = Vec::new();
        for target in &targets {
            pods.extend(self.world.list_pods_of(&self.choose_pods(target)?));
        }
        Ok(pods)
    }

    /// An error if a selection names an object that does not exist.
    pub fn check_named(&self, pods: &Pods) -> Result<(), PodTargetError> {
        let (namespace, kind, name) = match pods {
            Pods::Words { namespace, which: PodSelector::Name(name) } => (namespace, Kind::Pod, name),
            Pods::Words { namespace, which: PodSelector::Of(kind, name) } => (namespace, *kind, name),
            _ => return Ok(()),
        };
        if self.world.object(kind, &Key::new(namespace, name)).is_some() {
            return Ok(());
        }

        let all = self.world.objects(kind);
        let (near, far): (Vec<_>, Vec<_>) = all.iter().map(|it| it.meta()).partition(|it| *it.namespace == **namespace);
        let hint = did_you_mean(name, near.iter().map(|it| &*it.name));
        let elsewhere = far.iter().map(|it| format!("{} -n {}", it.name, it.namespace));
        let names: Vec<String> = near.iter().map(|it| it.name.to_string()).chain(elsewhere).take(MAX_LISTED).collect();
        let known = match names.is_empty() {
            true => format!("the cluster has no {}", kind.plural()),
            false => format!("there are {}{}", names.join(", "), if all.len() > MAX_LISTED { ", …" } else { "" }),
        };
        let kind = kind.name().to_lowercase();
        Err(PodTargetError::Missing { kind, name: name.clone(), namespace: namespace.clone(), known, hint })
    }
}
