//! What a verdict reads about a workload beside its manifests and the fate of its pods.

use std::collections::BTreeMap;

use simulation::policy::{Needs, Stated, pattern};
use simulation::session::Session;
use simulation::session::follower::causes::Causes;

use super::acceptance::Acceptance;
use super::inventory::Inventory;
use super::{Importance, Subject, roles};

/// Two workloads that fare alike and have the same standard get the same findings.
#[derive(Debug)]
pub struct Standard {
    pub stated: Stated,
    pub importance: Importance,
    pub needs: Option<Needs>,
    /// The places of its exceptions among all that are in force.
    pub exceptions: Vec<usize>,
}

pub fn list_standards(session: &Session) -> BTreeMap<Subject, Standard> {
    let causes = Causes::of(session).expect("the caller follows the cluster");
    let inventory = &Inventory::of(session, &causes);
    let exceptions = Acceptance::of(inventory).exceptions;

    let mut all = BTreeMap::new();
    for who in inventory.followed.keys() {
        let names = inventory.names(who);
        let applies = |place: &usize| names.iter().any(|name| pattern::matches(&exceptions[*place].object, name));
        let standard = Standard {
            stated: inventory.stated(who),
            importance: roles::importance(inventory, who),
            needs: roles::needs(inventory, who),
            exceptions: (0..exceptions.len()).filter(applies).collect(),
        };
        all.insert(who.clone(), standard);
    }
    all
}
