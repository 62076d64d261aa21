//! Reads the kind and the targets of a fault from its label, which is all that a trace has of it.

use std::collections::BTreeSet;

use protocol::process::Process;
use protocol::setup::Setup;

use crate::account::{Fault, FaultKind, Target};

/// A phrase that only the labels of one kind contain, unless an earlier row applies.
const PHRASES: [(&str, FaultKind); 17] = [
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

/// A fault without its times. A label of an unknown form gives no kind, and an unknown name no target.
pub(in crate::from_trace) fn fault(label: &str, setup: &Setup) -> Fault {
    let targets = kind(label).map(|kind| (kind, targets(label, kind, setup)));
    Fault { label: label.to_owned(), targets: targets.into_iter().collect(), ..Fault::default() }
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
        ["registry", "of", image, ..] | ["the", .., image] => Some(protocol::image_registry::full_name(image)),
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
    let nodes = (0..).zip(&setup.nodes).filter(|(_, node)| {
        word == "nodes" || &*node.name == name || zone.is_some() && crate::from_trace::zone_of(node) == zone
    });

    let replicas = Process::control_plane(setup).filter(|process| {
        let name = process.name(setup);
        name.rsplit_once('-').is_some_and(|(program, number)| program == word && number.parse::<u8>().is_ok())
    });
    nodes.map(|(number, _)| Process::Kubelet(number)).chain(replicas).collect()
}
