//! Which units of other namespaces share the cluster of a change.
//!
//! A namespace is no boundary: a Service elsewhere may hold a node port, and a workload elsewhere may call a changed
//! Service. So the cluster gets those units too, and `check` leaves out the workloads that the change cannot affect.
//! The files seldom prove which units share a cluster, so the report names each choice as an assumption.

use std::collections::{BTreeMap, BTreeSet};

use import::derive::listed;
use references::Manifest;

use super::environments::{Compared, Members, objects};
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
pub(super) struct Environment<'a> {
    units: &'a [&'a Compared],
    /// The words in their names: `apps`, `web`, `prod`.
    words: BTreeSet<&'a str>,
    destinations: BTreeSet<&'a str>,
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
        let words = units.iter().flat_map(|unit| split_name(unit)).collect();
        Environment { units, words, destinations: units.iter().flat_map(|unit| list_destinations(unit)).collect() }
    }

    /// Of two units that contradict each other, the cluster gets the first. So `db/prod` must come before `db/dev`
    /// for a change of `web/prod`.
    pub fn sort_by_likeness(&self, units: &mut [&Compared]) {
        units.sort_by_cached_key(|unit| std::cmp::Reverse(split_name(unit).intersection(&self.words).count()));
    }

    /// Adds those `candidates` to the cluster that show no sign of being meant for another. `all` are all units.
    pub fn add_others<'u>(
        &self,
        cluster: &mut Members<'u>,
        mut candidates: Vec<&'u Compared>,
        all: &[&Compared],
        tree: &Tree,
    ) -> Placement<'u> {
        let rivals = self.list_rivals(all);
        let rival_words = &rivals.iter().flat_map(|unit| split_name(unit)).collect::<BTreeSet<_>>() - &self.words;
        let rival_names = BTreeSet::from_iter(rivals.iter().map(|unit| &unit.name));
        let needs_tool = self.units.iter().all(|unit| is_deployed_by_tool(unit));
        let mut held_ports = BTreeSet::from_iter(cluster.units.iter().flat_map(|unit| list_node_ports(&unit.before)));

        let mut placement = Placement::default();
        self.sort_by_likeness(&mut candidates);
        for unit in candidates {
            let ports = list_node_ports(&unit.before);
            let sign = if self.has_destination_of(unit) == Some(false) {
                Sign::OtherDestination
            } else if rival_names.contains(&unit.name) || !split_name(unit).is_disjoint(&rival_words) {
                Sign::OtherEnvironment
            } else if is_sample(tree, unit) || needs_tool && !is_deployed_by_tool(unit) {
                Sign::NotDeployed
            } else if !ports.is_disjoint(&held_ports) {
                Sign::SameNodePort
            } else if cluster.add(unit) {
                placement.together.push(unit);
                held_ports.extend(ports);
                continue;
            } else {
                Sign::OtherEnvironment
            };
            placement.apart.entry(sign).or_default().push(unit);
        }
        placement
    }

    /// `None` unless Argo CD deploys both this environment and the unit.
    fn has_destination_of(&self, unit: &Compared) -> Option<bool> {
        let own = list_destinations(unit);
        (!own.is_empty() && !self.destinations.is_empty()).then(|| !own.is_disjoint(&self.destinations))
    }

    /// The other environments of these units, such as `web/staging` for `web/prod`.
    fn list_rivals<'u>(&self, all: &[&'u Compared]) -> Vec<&'u Compared> {
        let mut own = Members::default();
        let mut instructions = BTreeMap::new();
        // Each workload, with the number of workloads in its unit.
        let mut sizes = BTreeMap::new();
        for unit in self.units {
            own.add(unit);
            let workloads = list_workloads(unit);
            sizes.extend(workloads.iter().map(|workload| (*workload, workloads.len())));
            instructions.extend(unit.before.instructions.iter().map(|it| (it.object.identity(), &it.object.value)));
        }

        let mut rivals = Vec::new();
        for &unit in all {
            // Each cluster of Flux has a Kustomization `flux-system` of its own.
            let mut stated = unit.before.instructions.iter().map(|instruction| &instruction.object);
            let has_other_instruction =
                stated.any(|object| instructions.get(&object.identity()).is_some_and(|own| **own != object.value));
            let is_copy = has_mostly_same_workloads(unit, &sizes);
            if has_other_instruction || !own.fits(unit) || is_copy && self.has_destination_of(unit) != Some(true) {
                rivals.push(unit);
            }
        }
        rivals
    }
}

impl Placement<'_> {
    /// Both sides get a note that is only a detail. The first screen of a report has those that only the change gets.
    pub fn add_notes(&self, environment: &mut Compared) {
        let new_ports = list_new_node_ports(environment);
        let has_new_port = |unit: &&Compared| !list_node_ports(&unit.after).is_disjoint(&new_ports);

        if let Some(names) = name_units(&self.together) {
            let note = format!("the cluster is assumed to also run {names}; if not, pass only the cluster's own paths");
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
                "the cluster is assumed not to run {names}, where a Service has a node port that the change asks for"
            ));
        }
    }
}

impl Sign {
    fn describe(self) -> &'static str {
        match self {
            Sign::OtherDestination => "the destination in Argo CD is another cluster",
            Sign::OtherEnvironment => "this seems to be another environment",
            Sign::SameNodePort => "one cluster cannot have had the same node port twice",
            Sign::NotDeployed => "this does not seem to be deployed",
        }
    }
}

/// Says that a new node port was not compared with all Services. `has_skipped_charts`: unchanged charts are left out.
pub(super) fn note_unseen_services(environment: &mut Compared, has_skipped_charts: bool) {
    let Some(ports) = listed(list_new_node_ports(environment).iter().map(i64::to_string)) else { return };
    let unrendered = environment.after.unrendered.iter().filter(|missing| missing.may_have_pods);
    let mut unseen = Vec::from_iter(unrendered.map(|missing| missing.what.clone()));
    if has_skipped_charts {
        unseen.insert(0, "the unchanged charts (--every-workload renders them)".to_owned());
    }
    if let Some(names) = listed(unseen) {
        environment.after.note(format!("node port {ports} is assumed to be free in what is not rendered: {names}"));
    }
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

/// Two applications may each have a `redis`. Two environments of one application have most workloads in common.
fn has_mostly_same_workloads(unit: &Compared, sizes: &BTreeMap<[&str; 2], usize>) -> bool {
    let workloads = list_workloads(unit);
    let shared = Vec::from_iter(workloads.iter().filter_map(|workload| sizes.get(workload).copied()));
    2 * shared.len() > shared.iter().copied().fold(workloads.len(), usize::max)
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
