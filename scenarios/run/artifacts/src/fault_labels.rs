//! Gives the faults of older runs their kinds and targets, when such a run is opened.
//!
//! Traces of 0.1.3 and earlier have only a fault's label. The run's account has the rest, so the label is parsed only
//! if there is no account, and for the fields that the first accounts lack. A new kind of fault needs nothing here.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use wavetank_engine::Setup;
use wavetank_engine::process::Process;
use wavetank_engine::registry::full_name;
use wavetank_engine::trace::fault::{FaultKind, FaultNote, Target};
use wavetank_reports::account::{Account, Fault};

/// The faults of a stored account, by their labels.
#[derive(Clone, Debug, Default)]
pub(crate) struct OlderFaults(BTreeMap<String, Arc<FaultNote>>);

/// A phrase that only the labels of one kind contain, unless an earlier row applies.
const PHRASES: [(&str, FaultKind); 22] = [
    ("pods of ", FaultKind::Pods),
    (" grows by ", FaultKind::Volume),
    ("volume server ", FaultKind::Volume),
    ("volume pvc/", FaultKind::Volume),
    (" has failed", FaultKind::Device),
    ("webhook/", FaultKind::Webhook),
    (" cut off from ", FaultKind::Partition),
    (" cannot send to ", FaultKind::Partition),
    (" has a wrong kubeconfig", FaultKind::Partition),
    (" between ", FaultKind::BadLink),
    ("slow disk of ", FaultKind::SlowDisk),
    ("full disk of ", FaultKind::FullDisk),
    ("slow CPU of ", FaultKind::SlowCpu),
    ("clock of ", FaultKind::ClockSkew),
    (" delayed (", FaultKind::WatchDelay),
    ("watches of ", FaultKind::WatchDrop),
    ("pressure on ", FaultKind::Pressure),
    ("no pod network on ", FaultKind::PodNetwork),
    ("shutdown of ", FaultKind::ShutDown),
    (" hangs", FaultKind::Hang),
    (" down", FaultKind::Down),
    ("registr", FaultKind::Registry),
];

impl OlderFaults {
    pub fn of(account: Account) -> Self {
        let mut notes = BTreeMap::new();
        for Fault { label, targets, names, cut_off, expires_watches, .. } in account.faults {
            let note = FaultNote { label: label.as_str().into(), targets, names, cut_off, expires_watches };
            notes.insert(label, Arc::new(note));
        }
        OlderFaults(notes)
    }

    pub fn describe(&self, label: &str, setup: &Setup) -> Arc<FaultNote> {
        self.0.get(label).cloned().unwrap_or_else(|| Arc::new(read(label, setup)))
    }
}

/// Adds what the first accounts lack: the names of their faults, and the sides of their partitions.
pub(crate) fn complete_account(account: &mut Account, setup: &Setup) {
    let lacks_names = |fault: &&mut Fault| fault.names.is_empty() && fault.kind() != Some(FaultKind::Registry);
    for fault in account.faults.iter_mut().filter(lacks_names) {
        let labelled = read(&fault.label, setup);
        fault.names = labelled.names;
        fault.cut_off = labelled.cut_off;
    }
}

/// A label of an unknown form gives no kind, and an unknown name no target.
fn read(label: &str, setup: &Setup) -> FaultNote {
    let mut fault = FaultNote::new(label, &[]);
    let kind = kind(label);
    fault.targets.extend(kind.map(|kind| (kind, targets(label, kind, setup))));

    if kind != Some(FaultKind::Registry) {
        let is_name = |word: &&str| word.starts_with("webhook/") || !processes(word, setup).is_empty();
        let names = label.split([' ', ',']).filter(is_name);
        fault.names = names.map(|name| if name == "nodes" { "all nodes" } else { name }.to_owned()).collect();
    }
    if kind == Some(FaultKind::Partition) {
        let sides = label.split_once(" cut off from ").or_else(|| label.split_once(" cannot send to "));
        fault.cut_off = targets(sides.map_or(label, |(first, _)| first), FaultKind::Partition, setup);
    }
    fault
}

fn kind(label: &str) -> Option<FaultKind> {
    let (_, kind) = PHRASES.into_iter().find(|(phrase, _)| label.contains(phrase))?;
    let is_of_machines = label.starts_with("node/") || label.starts_with("zone/");
    Some(if kind == FaultKind::Down && is_of_machines { FaultKind::NoPower } else { kind })
}

fn targets(label: &str, kind: FaultKind, setup: &Setup) -> Vec<Target> {
    use FaultKind::{NoPower, PodNetwork, Pressure, Registry, ShutDown, Webhook};
    let words: Vec<&str> = label.split([' ', ',']).collect();
    if kind == Registry {
        return registry(&words).into_iter().collect();
    }
    if matches!(kind, FaultKind::Pods | FaultKind::Volume | FaultKind::Device) {
        return Vec::new();
    }
    if kind == Webhook {
        return words[0].strip_prefix("webhook/").map(webhook).into_iter().collect();
    }

    let is_of_nodes = matches!(kind, NoPower | ShutDown | Pressure | PodNetwork) || words[0] == "containerd";
    let mut seen = BTreeSet::new();
    let named = words.iter().flat_map(|word| processes(word, setup)).filter(|process| seen.insert(*process));
    let targets = named.filter_map(|process| Target::of(process, setup)).map(|target| match target {
        Target::Kubelet(node) if is_of_nodes => Target::Node(node),
        other => other,
    });
    targets.collect()
}

fn registry(words: &[&str]) -> Option<Target> {
    Some(Target::Registry(match words {
        ["all", ..] => None,
        ["registry", "of", image, ..] | ["the", .., image] => Some(full_name(image)),
        ["registry", host, ..] => Some((*host).to_owned()),
        _ => return None,
    }))
}

fn webhook(name: &str) -> Target {
    let domain = if name.split('.').count() >= 3 { "" } else { Target::WEBHOOK_DOMAIN };
    Target::Webhook(format!("{name}{domain}"))
}

/// The processes that a word of a label names. A node stands for its kubelet.
fn processes(word: &str, setup: &Setup) -> Vec<Process> {
    if let Some(process) = Process::named(word, setup) {
        return vec![process];
    }
    if word == "etcd" {
        return (0..setup.etcd_members).map(Process::Etcd).collect();
    }

    let name = word.strip_prefix("node/").unwrap_or(word);
    let zone = word.strip_prefix("zone/");
    let nodes = (0..)
        .zip(&setup.nodes)
        .filter(|(_, node)| word == "nodes" || &*node.name == name || zone.is_some() && node.zone() == zone);

    let replicas = Process::control_plane(setup).filter(|process| {
        let name = process.name(setup);
        name.rsplit_once('-').is_some_and(|(program, number)| program == word && number.parse::<u8>().is_ok())
    });
    nodes.map(|(number, _)| Process::Kubelet(number)).chain(replicas).collect()
}
