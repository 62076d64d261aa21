//! Which unchanged units share the cluster of a change.
//!
//! A namespace is no boundary: a Service elsewhere may hold a node port, and a workload elsewhere may call a changed
//! Service. So the cluster gets those units too, and `check` leaves out the workloads that the change cannot affect.
//! The files seldom prove which units share a cluster, so the report names each choice as an assumption.

use std::collections::{BTreeMap, BTreeSet};

use import::derive::listed;
use references::Manifest;
use serde_json::Value;

use super::environments::{Compared, Members, definitions, objects};
use super::release::Deployer;
use super::relevance::is_irrelevant;
use super::rendered::Rendered;
use super::tree::{Tree, relative};

/// The unchanged units that share no namespace or reference with a change.
pub(super) struct Others<'a> {
    pub units: &'a [Compared],
    pub tree: &'a Tree,
}

/// The units that a cluster is made for.
#[derive(Default)]
pub(super) struct Environment<'a> {
    units: &'a [&'a Compared],
    /// The words in their names: `apps`, `web`, `prod`.
    words: BTreeSet<&'a str>,
    destinations: BTreeSet<&'a str>,
    /// Their objects of Flux and Argo CD before the change.
    instructions: BTreeMap<[&'a str; 4], &'a Value>,
    /// Each of their workloads, with the number of workloads in its unit.
    sizes: BTreeMap<[&'a str; 2], usize>,
}

/// Why a unit is left out.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Sign {
    OtherDestination,
    OtherEnvironment,
    SameNodePort,
    NotDeployed,
}

#[derive(Default)]
pub(super) struct Placement<'a> {
    together: Vec<&'a Compared>,
    apart: BTreeMap<Sign, Vec<&'a Compared>>,
}

impl<'a> Environment<'a> {
    pub fn of(units: &'a [&'a Compared]) -> Self {
        let mut environment = Environment { units, ..Environment::default() };
        for unit in units {
            environment.words.extend(split_name(unit));
            environment.destinations.extend(list_destinations(unit));
            let stated = unit.before.instructions.iter().map(|instruction| &instruction.object);
            environment.instructions.extend(stated.map(|object| (object.identity(), &object.value)));
            // A deleted folder may have been replaced by its copy.
            if !unit.after.objects.is_empty() {
                let workloads = list_workloads(unit);
                environment.sizes.extend(workloads.iter().map(|workload| (*workload, workloads.len())));
            }
        }
        environment
    }

    /// Adds the unchanged units that share a namespace or a reference with the change. An equal copy for another
    /// cluster must stay out, or its objects would hide those that the change adds or deletes.
    pub fn add_near<'u>(&self, cluster: &mut Members<'u>, mut units: Vec<&'u Compared>) -> Placement<'u> {
        let mut placement = Placement::default();
        self.sort_by_likeness(&mut units);
        for unit in units {
            // Two releases can have the same objects in one cluster, and their tool decides what happens.
            let has_release = objects(unit).any(|object| !object.origin.release.name.is_empty());
            if self.has_destination_of(unit) == Some(false) {
                placement.leave_out(unit, Sign::OtherDestination);
            } else if self.has_other_instruction(unit) || self.is_copy(unit) && !has_release || !cluster.add(unit) {
                placement.leave_out(unit, Sign::OtherEnvironment);
            }
        }
        placement
    }

    /// Adds those `candidates` to the cluster that show no sign of being meant for another. `all` are all units.
    pub fn add_others<'u>(
        &self,
        cluster: &mut Members<'u>,
        placement: &mut Placement<'u>,
        mut candidates: Vec<&'u Compared>,
        all: &[&Compared],
        tree: &Tree,
    ) {
        self.sort_by_likeness(&mut candidates);
        let rivals = self.list_rivals(all);
        let rival_names = BTreeSet::from_iter(rivals.iter().map(|unit| &unit.name));
        let mut rival_words = list_words_of_later_environments(&candidates);
        rival_words.extend(rivals.iter().flat_map(|unit| split_name(unit)));
        rival_words.retain(|word| !self.words.contains(word));
        let needs_tool = self.units.iter().all(|unit| is_deployed_by_tool(unit));
        let mut held_ports = BTreeSet::from_iter(cluster.units.iter().flat_map(|unit| list_node_ports(&unit.before)));

        for unit in candidates {
            let ports = list_node_ports(&unit.before);
            if self.has_destination_of(unit) == Some(false) {
                placement.leave_out(unit, Sign::OtherDestination);
            } else if rival_names.contains(&unit.name) || !split_name(unit).is_disjoint(&rival_words) {
                placement.leave_out(unit, Sign::OtherEnvironment);
            } else if is_sample(tree, unit) || needs_tool && !is_deployed_by_tool(unit) {
                placement.leave_out(unit, Sign::NotDeployed);
            } else if !ports.is_disjoint(&held_ports) {
                placement.leave_out(unit, Sign::SameNodePort);
            } else if cluster.add(unit) {
                placement.together.push(unit);
                held_ports.extend(ports);
            } else {
                placement.leave_out(unit, Sign::OtherEnvironment);
            }
        }
    }

    /// Of two units that contradict each other, the cluster gets the first. So `db/prod` must come before `db/dev`
    /// for a change of `web/prod`.
    fn sort_by_likeness(&self, units: &mut [&Compared]) {
        units.sort_by_cached_key(|unit| std::cmp::Reverse(split_name(unit).intersection(&self.words).count()));
    }

    /// `None` unless Argo CD deploys both this environment and the unit.
    fn has_destination_of(&self, unit: &Compared) -> Option<bool> {
        let own = list_destinations(unit);
        (!own.is_empty() && !self.destinations.is_empty()).then(|| !own.is_disjoint(&self.destinations))
    }

    /// Each cluster of Flux has a Kustomization `flux-system` of its own, for example.
    fn has_other_instruction(&self, unit: &Compared) -> bool {
        let mut stated = unit.before.instructions.iter().map(|instruction| &instruction.object);
        stated.any(|object| self.instructions.get(&object.identity()).is_some_and(|own| **own != object.value))
    }

    /// Two applications may each have a `redis`. Two environments of one application have most workloads in common.
    fn is_copy(&self, unit: &Compared) -> bool {
        let workloads = list_workloads(unit);
        let shared = Vec::from_iter(workloads.iter().filter_map(|workload| self.sizes.get(workload).copied()));
        2 * shared.len() > shared.iter().copied().fold(workloads.len(), usize::max)
    }

    /// The other environments of these units, such as `web/staging` for `web/prod`.
    fn list_rivals<'u>(&self, all: &[&'u Compared]) -> Vec<&'u Compared> {
        let mut own = Members::default();
        for unit in self.units {
            own.add(unit);
        }
        let is_rival = |unit: &&Compared| {
            let is_copy_elsewhere = self.is_copy(unit) && self.has_destination_of(unit) != Some(true);
            is_copy_elsewhere || self.has_other_instruction(unit) || !own.fits(unit)
        };
        all.iter().copied().filter(is_rival).collect()
    }
}

impl<'a> Placement<'a> {
    fn leave_out(&mut self, unit: &'a Compared, sign: Sign) {
        self.apart.entry(sign).or_default().push(unit);
    }

    /// Both sides get a note that is only a detail. The first screen of a report has those that only the change gets.
    pub fn add_notes(&self, environment: &mut Compared) {
        let new_ports = list_new_node_ports(environment);
        let has_new_port = |unit: &&Compared| !list_node_ports(&unit.after).is_disjoint(&new_ports);

        if let Some(names) = name_units(&self.together) {
            let note = format!(
                "the cluster is assumed to also run {names}; if that is for another cluster, pass only the folders of \
                 this one"
            );
            if !self.together.iter().any(has_new_port) {
                environment.before.note(note.clone());
            }
            environment.after.note(note.clone());
            environment.after.note_on_others = Some(note);
        }

        for (sign, units) in &self.apart {
            let names = name_units(units).expect("a sign is entered with its first unit");
            let note = format!("left out, because {}: {names}", sign.describe());
            environment.before.note(note.clone());
            environment.after.note(note);
        }
        let holders = Vec::from_iter(self.apart.values().flatten().copied().filter(has_new_port));
        if let Some(names) = name_units(&holders) {
            environment.after.note(format!(
                "{names} already has a node port that the change asks for, but is assumed to be for another cluster"
            ));
        }
    }
}

impl Sign {
    fn describe(self) -> &'static str {
        match self {
            Sign::OtherDestination => "the destination in Argo CD is another cluster",
            Sign::OtherEnvironment => "this seems to be another environment",
            Sign::SameNodePort => "it had the same node port as another folder before the change",
            Sign::NotDeployed => "this does not seem to be deployed",
        }
    }
}

/// Says that a new node port was not compared with all Services. `has_skipped_charts`: unchanged charts are left out.
pub(super) fn note_unseen_services(environment: &mut Compared, has_skipped_charts: bool) {
    let Some(ports) = listed(list_new_node_ports(environment).iter().map(i64::to_string)) else { return };
    let unrendered = environment.after.unrendered.iter().filter(|missing| missing.may_have_pods);
    let mut unseen = Vec::from_iter(unrendered.map(|missing| missing.what.clone()));
    unseen.dedup();
    if has_skipped_charts {
        unseen.insert(0, "the unchanged charts (--every-workload renders them)".to_owned());
    }
    if let Some(names) = listed(unseen) {
        environment.after.note(format!("node port {ports} is assumed to be free in what is not rendered: {names}"));
    }
}

/// `staging`, if `staging/db` contradicts `prod/db` and comes later in `units`.
fn list_words_of_later_environments<'a>(units: &[&'a Compared]) -> BTreeSet<&'a str> {
    let mut first = Members::default();
    let mut words = BTreeSet::new();
    let mut contested = BTreeSet::new();
    for unit in units {
        if !first.add(unit) {
            words.extend(split_name(unit));
            contested.extend(definitions(&unit.after).into_keys());
        }
    }
    for unit in first.units {
        if definitions(&unit.after).keys().any(|identity| contested.contains(identity)) {
            for word in split_name(unit) {
                words.remove(word);
            }
        }
    }
    words
}

fn name_units(units: &[&Compared]) -> Option<String> {
    listed(units.iter().map(|unit| unit.name.clone()))
}

fn split_name(unit: &Compared) -> BTreeSet<&str> {
    unit.name.split(|letter: char| !letter.is_alphanumeric()).filter(|word| !word.is_empty()).collect()
}

fn list_node_ports(side: &Rendered) -> BTreeSet<i64> {
    side.objects.iter().flat_map(|object| Manifest(&object.value).list_node_ports()).collect()
}

fn list_new_node_ports(unit: &Compared) -> BTreeSet<i64> {
    let count = |side: &Rendered| {
        let mut holders = BTreeMap::<i64, usize>::new();
        for port in side.objects.iter().flat_map(|object| Manifest(&object.value).list_node_ports()) {
            *holders.entry(port).or_default() += 1;
        }
        holders
    };
    let old = count(&unit.before);
    let more = count(&unit.after).into_iter().filter(|(port, holders)| old.get(port).is_none_or(|old| old < holders));
    more.map(|(port, _)| port).collect()
}

/// The kinds and names, without what an overlay adds to a name.
fn list_workloads(unit: &Compared) -> BTreeSet<[&str; 2]> {
    objects(unit).filter(|object| object.has_pods()).map(|object| [object.kind(), &object.origin.patch_name]).collect()
}

/// The clusters that Argo CD deploys the unit to.
fn list_destinations(unit: &Compared) -> BTreeSet<&str> {
    let releases = objects(unit).map(|object| &object.origin.release);
    releases.filter(|release| release.deployer == Deployer::ArgoCd).map(|release| release.cluster.as_str()).collect()
}

/// Whether an Application of Argo CD or a Kustomization of Flux deploys the unit, even if that could not be rendered.
fn is_deployed_by_tool(unit: &Compared) -> bool {
    let mut releases = objects(unit).map(|object| &object.origin.release);
    releases.any(|release| release.deployer != Deployer::Helm || release.parent.is_some())
        || objects(unit).next().is_none() && !unit.after.instructions.is_empty()
}

/// Whether the unit is test data, or an example in a manual.
fn is_sample(tree: &Tree, unit: &Compared) -> bool {
    let unrendered = unit.after.unrendered.iter().map(|missing| &missing.file);
    let mut files = objects(unit).map(|object| &object.origin.file).chain(unrendered);
    files.all(|file| is_irrelevant(&relative(&tree.root, &tree.unshown(file))))
}
