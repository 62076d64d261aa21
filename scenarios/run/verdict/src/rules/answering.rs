//! Which objects answer requests before any failure.
//!
//! A verdict has only what gets worse in its run. So the lack of a finding is good news only for what answered at
//! the start.

use std::collections::{BTreeMap, BTreeSet};

use request_paths::{Client, Cluster, Path};
use simulation::session::Session;
use simulation::session::follower::causes::Causes;
use wavetank_reports::account::BrokenLink;

use super::inventory::Inventory;
use super::shares::read_courses;
use super::{Subject, paths};

/// For each route, each Service and each workload behind a Service: whether its requests are answered.
pub fn find_answering(session: &Session) -> BTreeMap<Subject, bool> {
    let causes = Causes::of(session).expect("the caller follows the cluster");
    let inventory = &Inventory::of(session, &causes);
    let objects = request_paths::list_objects(session.world());
    let pods = inventory.pods.iter().flat_map(|(who, pods)| pods.iter().map(|pod| (*who, *pod)));
    let cluster = Cluster::new(session.world(), &objects, pods);

    let observed = inventory.groups.iter().filter(|group| !read_courses(inventory, group).is_empty());
    let observed = BTreeSet::from_iter(observed.map(|service| &service.who));

    let mut all = BTreeMap::new();
    for path in paths::find_paths(inventory, &cluster) {
        match (&path.from, path.service()) {
            (Client::Route { route, .. }, _) => *all.entry(route.clone()).or_insert(true) &= arrives(&path),
            (Client::AnyPod, Some(service)) => {
                let answers = observed.contains(service) && arrives(&path);
                let workloads = cluster.list_backends(service).into_iter().map(|(who, _)| who);
                for who in workloads.chain([service]) {
                    *all.entry(who.clone()).or_insert(false) |= answers;
                }
            }
            _ => {}
        }
    }
    all
}

/// Whether requests arrive. An unknown program is simulated as answering at any port, so that does not count if its pod
/// shows other ports.
pub(super) fn arrives(path: &Path) -> bool {
    path.works() && !path.broken.iter().any(|link| matches!(link, BrokenLink::ClosedPort { .. }))
}
