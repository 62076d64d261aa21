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
use super::path_words::{Choice, PathWords, split_name};
use super::release::Deployer;
use super::relevance::is_irrelevant;
use super::rendered::Rendered;
use super::tree::{Tree, relative};

/// The units that a change leaves as they are.
pub(super) struct Unchanged<'a> {
    /// Those that share a namespace or a reference with the change.
    pub near: &'a [Compared],
    /// The rest, or `None` if a saved cluster supplies the rest.
    pub others: Option<&'a [Compared]>,
    pub tree: &'a Tree,
}

/// The units that a cluster is made for.
pub(super) struct Environment<'a> {
    units: &'a [&'a Compared],
    /// The words in their names: `apps`, `web`, `prod`.
    words: BTreeSet<&'a str>,
    /// Those of the words that name an environment: `prod`.
    choice: Choice<'a>,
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
    /// The unit seems to be another environment, but shares no object with this one, so one cluster could run both.
    SimilarNames,
    /// The unit would suit the change, but another environment of the unchanged units came first.
    Untried,
    SameNodePort,
    NotDeployed,
}

#[derive(Default)]
pub(super) struct Placement<'a> {
    together: Vec<&'a Compared>,
    apart: BTreeMap<Sign, Vec<&'a Compared>>,
    /// The names of the units of other environments that a part of the change may reach all the same.
    reached: BTreeSet<&'a str>,
}

impl<'a> Unchanged<'a> {
    pub fn list_units(&self) -> impl Iterator<Item = &'a Compared> {
        self.near.iter().chain(self.others.into_iter().flatten())
    }
}

impl<'a> Environment<'a> {
    pub fn of(units: &'a [&'a Compared], known: &'a PathWords<'a>) -> Self {
        let mut environment = Environment {
            units,
            words: BTreeSet::new(),
            choice: Choice::new(known, units),
            destinations: BTreeSet::new(),
            instructions: BTreeMap::new(),
            sizes: BTreeMap::new(),
        };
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

    /// False if the unit's path names another environment.
    pub fn admits(&self, unit: &Compared) -> bool {
        self.choice.admits(unit)
    }

    /// Adds the units that show no sign of being meant for another cluster. `far` are changed units of other namespaces
    /// that an earlier cluster has, and `all` are all units.
    pub fn add_unchanged<'u>(
        &self,
        cluster: &mut Members<'u>,
        unchanged: &Unchanged<'u>,
        mut far: Vec<&'u Compared>,
        all: &[&Compared],
    ) -> Placement<'u> {
        let mut placement = self.add_near(cluster, unchanged);
        if let Some(others) = unchanged.others {
            far.extend(others);
            self.add_others(cluster, &mut placement, far, all, unchanged.tree);
        }
        placement
    }

    /// An equal copy for another cluster must stay out, or it would hide the objects that the change adds or deletes.
    fn add_near<'u>(&self, cluster: &mut Members<'u>, unchanged: &Unchanged<'u>) -> Placement<'u> {
        let mut placement = Placement::default();
        let own = self.gather_units();
        let copies_of_deleted = self.list_copies_of_deleted(unchanged);
        let mut units = Vec::from_iter(unchanged.near);
        self.sort_by_likeness(&mut units);
        for unit in units {
            // Two releases can have the same objects in one cluster, and their tool decides what happens.
            let has_release = objects(unit).any(|object| !object.origin.release.name.is_empty());
            let is_copy = self.is_copy(unit) || copies_of_deleted.contains(unit.name.as_str());
            if self.has_destination_of(unit) == Some(false) {
                placement.leave_out(unit, Sign::OtherDestination);
            } else if self.has_other_instruction(unit) || is_copy && !has_release {
                placement.leave_out(unit, Sign::OtherEnvironment);
            } else if !cluster.add(unit) {
                let would_suit = !self.units.is_empty() && own.fits(unit) && self.admits(unit);
                placement.leave_out(unit, if would_suit { Sign::Untried } else { Sign::OtherEnvironment });
            }
        }
        placement
    }

    fn add_others<'u>(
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
        let mut rival_words = BTreeSet::from_iter(rivals.iter().flat_map(|unit| split_name(unit)));
        rival_words.retain(|word| !self.words.contains(word));
        let needs_tool = self.units.iter().all(|unit| is_deployed_by_tool(unit));
        let mut held_ports = BTreeSet::from_iter(cluster.units.iter().flat_map(|unit| list_node_ports(&unit.before)));
        let mut choice = self.choice.clone();
        for unit in &cluster.units {
            choice.extend(unit);
        }

        for unit in candidates {
            let ports = list_node_ports(&unit.before);
            let is_rival = rival_names.contains(&unit.name) || !split_name(unit).is_disjoint(&rival_words);
            if self.has_destination_of(unit) == Some(false) {
                placement.leave_out(unit, Sign::OtherDestination);
            } else if is_rival || !self.admits(unit) {
                placement.leave_out(unit, Sign::OtherEnvironment);
            } else if is_sample(tree, unit) || needs_tool && !is_deployed_by_tool(unit) {
                placement.leave_out(unit, Sign::NotDeployed);
            } else if !choice.admits(unit) || !cluster.fits(unit) {
                placement.leave_out(unit, Sign::Untried);
            } else if !ports.is_disjoint(&held_ports) {
                placement.leave_out(unit, Sign::SameNodePort);
            } else {
                assert!(cluster.add(unit), "the unit fits");
                choice.extend(unit);
                placement.together.push(unit);
                held_ports.extend(ports);
            }
        }

        let shared = self.gather_shared_units(&rivals);
        if !shared.units.is_empty() {
            let apart = placement.apart.get(&Sign::OtherEnvironment).into_iter().flatten();
            placement.reached = apart.filter(|unit| shared.fits(unit)).map(|unit| unit.name.as_str()).collect();
        }
    }

    /// `shared/db`, if the change is also in `dev/web`. Only the second is a reason to leave out `prod/web`.
    fn gather_shared_units(&self, rivals: &[&Compared]) -> Members<'a> {
        let own_names = BTreeSet::from_iter(self.units.iter().map(|unit| &unit.name));
        let rivals = Vec::from_iter(rivals.iter().filter(|unit| !own_names.contains(&unit.name)));
        let rival_workloads = BTreeSet::from_iter(rivals.iter().flat_map(|unit| list_workloads(unit)));
        let rival_words = BTreeSet::from_iter(rivals.iter().flat_map(|unit| split_name(unit)));
        let mut deciding_words = self.choice.list_words();
        for unit in self.units.iter().filter(|unit| !list_workloads(unit).is_disjoint(&rival_workloads)) {
            deciding_words.extend(split_name(unit).into_iter().filter(|word| !rival_words.contains(word)));
        }

        let mut shared = Members::default();
        for unit in self.units {
            if !deciding_words.is_empty() && split_name(unit).is_disjoint(&deciding_words) {
                shared.add(unit);
            }
        }
        shared
    }

    /// `staging/db`, if the change deletes `prod/db` and there are `prod/web` and `staging/web`. Without such a pair,
    /// the copy may be what replaces the deleted folder.
    fn list_copies_of_deleted<'u>(&self, unchanged: &Unchanged<'u>) -> BTreeSet<&'u str> {
        let deleted = Vec::from_iter(self.units.iter().copied().filter(|unit| unit.after.objects.is_empty()));
        let removed = BTreeSet::from_iter(deleted.iter().flat_map(|unit| definitions(&unit.before).into_keys()));
        if removed.is_empty() {
            return BTreeSet::new();
        }

        let words = PathWords::of_copies(&Vec::from_iter(unchanged.list_units()));
        let choice = Choice::new(&words, &deleted);
        let mut copies = BTreeSet::new();
        for unit in unchanged.near {
            if !choice.admits(unit) && definitions(&unit.after).keys().any(|identity| removed.contains(identity)) {
                copies.insert(unit.name.as_str());
            }
        }
        copies
    }

    fn gather_units(&self) -> Members<'a> {
        let mut own = Members::default();
        for unit in self.units {
            own.add(unit);
        }
        own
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
        let own = self.gather_units();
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

    /// Finds the other environments that may matter all the same. `tried` has the names of the units in all clusters of
    /// the change.
    fn mark_doubtful(&mut self, environment: &Compared, tried: &BTreeSet<&str>) {
        let own = list_identities(environment);
        for unit in self.apart.remove(&Sign::OtherEnvironment).into_iter().flatten() {
            let identities = list_identities(unit);
            if self.reached.contains(unit.name.as_str()) && !tried.contains(unit.name.as_str()) {
                self.leave_out(unit, Sign::Untried);
            } else if identities.is_empty() || !identities.is_disjoint(&own) {
                self.leave_out(unit, Sign::OtherEnvironment);
            } else {
                self.leave_out(unit, Sign::SimilarNames);
            }
        }
    }

    /// Both sides get a note that is only a detail. The first screen of a report has those that only the change gets.
    pub fn add_notes(mut self, environment: &mut Compared, tried: &BTreeSet<&str>) {
        self.mark_doubtful(environment, tried);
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
            let note = sign.describe(&names);
            if !matches!(sign, Sign::Untried | Sign::SimilarNames) {
                environment.before.note(note.clone());
            }
            environment.after.note(note);
        }
        let holders = Vec::from_iter(self.apart.values().flatten().copied().filter(has_new_port));
        if let Some(names) = name_units(&holders) {
            environment.after.note(format!(
                "{names} already has a node port that the change asks for, but is assumed not to be in this cluster"
            ));
        }
    }
}

impl Sign {
    fn describe(self, names: &str) -> String {
        let reason = match self {
            Sign::OtherDestination => "the destination in Argo CD is another cluster",
            Sign::OtherEnvironment => "this seems to be another environment",
            Sign::SameNodePort => "it had the same node port as another folder before the change",
            Sign::NotDeployed => "this does not seem to be deployed",
            Sign::SimilarNames => {
                return format!(
                    "left out, because its names suggest another environment: {names}; if that runs in this cluster \
                     too, list the folders in one kustomization"
                );
            }
            Sign::Untried => {
                return format!(
                    "the change is tried with only one environment of the unchanged folders; to try it with {names}, \
                     pass only the folders of that cluster"
                );
            }
        };
        format!("left out, because {reason}: {names}")
    }
}

fn name_units(units: &[&Compared]) -> Option<String> {
    listed(units.iter().map(|unit| unit.name.clone()))
}

/// The objects that the unit defines before or after the change, including those of Flux and Argo CD.
fn list_identities(unit: &Compared) -> BTreeSet<[&str; 4]> {
    let mut identities = BTreeSet::new();
    for side in [&unit.before, &unit.after] {
        identities.extend(definitions(side).into_keys());
        identities.extend(side.instructions.iter().map(|instruction| instruction.object.identity()));
    }
    identities
}

fn list_node_ports(side: &Rendered) -> BTreeSet<i64> {
    side.objects.iter().flat_map(|object| Manifest(&object.value).list_node_ports()).collect()
}

pub(super) fn list_new_node_ports(unit: &Compared) -> BTreeSet<i64> {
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
pub(super) fn list_destinations(unit: &Compared) -> BTreeSet<&str> {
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
