//! The words in paths that name environments. If `web/dev` and `web/prod` are two versions of one application, then
//! `db/prod` goes with `web/prod` and not with `web/dev`. The repository supplies the words; there is no list of them.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::Value;

use super::environments::{Compared, definitions};

/// The words that tell the versions of an application apart.
#[derive(Default)]
pub(super) struct PathWords<'a>(BTreeMap<&'a str, Occurrences>);

#[derive(Default)]
struct Occurrences {
    /// The numbers of the sets of versions that the word tells apart.
    versions: BTreeSet<usize>,
    /// The numbers of all units that have the word.
    units: BTreeSet<usize>,
}

/// The words of one cluster, such as `prod` and `eu`.
#[derive(Clone)]
pub(super) struct Choice<'a> {
    known: &'a PathWords<'a>,
    words: BTreeSet<&'a str>,
}

impl<'a> PathWords<'a> {
    /// Learns from the units that define an object differently, and so cannot share a cluster.
    pub fn of_contradictions(units: &[&'a Compared]) -> Self {
        let mut definers = BTreeMap::<_, Vec<(usize, &Value)>>::new();
        for (number, unit) in units.iter().enumerate() {
            for (identity, value) in definitions(&unit.after) {
                definers.entry(identity).or_default().push((number, value));
            }
        }
        definers.retain(|_, all| all.iter().any(|(_, value)| *value != all[0].1));
        let versions = definers.into_values().map(|all| all.into_iter().map(|(number, _)| number).collect());
        Self::learn(units, versions.collect())
    }

    /// Learns from the units that define the same workload, even if they define it equally.
    pub fn of_copies(units: &[&'a Compared]) -> Self {
        let mut definers = BTreeMap::<_, Vec<usize>>::new();
        for (number, unit) in units.iter().enumerate() {
            for workload in unit.after.objects.iter().filter(|object| object.has_pods()) {
                definers.entry(workload.identity()).or_default().push(number);
            }
        }
        Self::learn(units, definers.into_values().collect())
    }

    /// Each of `versions` has the numbers of the units that are versions of one application.
    fn learn(units: &[&'a Compared], versions: BTreeSet<Vec<usize>>) -> Self {
        let names = Vec::from_iter(units.iter().map(|unit| split_name(unit)));
        let mut words = BTreeMap::<&str, Occurrences>::new();
        for (number, members) in versions.iter().enumerate() {
            let mut counts = BTreeMap::<&str, usize>::new();
            for word in members.iter().flat_map(|member| &names[*member]) {
                *counts.entry(word).or_default() += 1;
            }
            for (word, count) in counts {
                if count < members.len() {
                    words.entry(word).or_default().versions.insert(number);
                }
            }
        }
        for (number, name) in names.iter().enumerate() {
            for word in name {
                if let Some(occurrences) = words.get_mut(word) {
                    occurrences.units.insert(number);
                }
            }
        }
        PathWords(words)
    }

    /// `prod` excludes `dev`. It does not exclude `eu`, because some path has both.
    fn excludes(&self, one: &str, other: &str) -> bool {
        let [one, other] = [&self.0[one], &self.0[other]];
        !one.versions.is_disjoint(&other.versions) && one.units.is_disjoint(&other.units)
    }
}

impl<'a> Choice<'a> {
    pub fn new(known: &'a PathWords<'a>, units: &[&Compared]) -> Self {
        let mut choice = Choice { known, words: BTreeSet::new() };
        for unit in units {
            choice.words.extend(choice.list_new_words(unit));
        }
        choice
    }

    /// False if the unit's path names another environment.
    pub fn admits(&self, unit: &Compared) -> bool {
        let is_excluded = |word: &&str| self.words.iter().any(|own| self.known.excludes(own, word));
        !self.list_new_words(unit).iter().any(is_excluded)
    }

    pub fn list_words(&self) -> BTreeSet<&'a str> {
        self.words.clone()
    }

    /// Takes over the words of a unit that has joined the cluster, unless they name another environment.
    pub fn extend(&mut self, unit: &Compared) {
        if self.admits(unit) {
            self.words.extend(self.list_new_words(unit));
        }
    }

    fn list_new_words(&self, unit: &Compared) -> Vec<&'a str> {
        let known = split_name(unit).into_iter().filter_map(|word| self.known.0.get_key_value(word));
        known.map(|(word, _)| *word).filter(|word| !self.words.contains(word)).collect()
    }
}

pub(super) fn split_name(unit: &Compared) -> BTreeSet<&str> {
    unit.name.split(|letter: char| !letter.is_alphanumeric()).filter(|word| !word.is_empty()).collect()
}
