//! The order in which a cluster's objects can be written.

use objects::Kind;
use serde_json::Value;

use crate::cluster::Cluster;
use crate::value::{kind, name, namespace};

/// Kinds on which others depend, first ones first. The others follow, pods and what is computed from them last.
const FIRST: [Kind; 10] = [
    Kind::CRD,
    Kind::Namespace,
    Kind::PriorityClass,
    Kind::StorageClass,
    Kind::RUNTIME_CLASS,
    Kind::Node,
    Kind::ServiceAccount,
    Kind::ConfigMap,
    Kind::Secret,
    Kind::PersistentVolume,
];
const LAST: [Kind; 3] = [Kind::Pod, Kind::Endpoints, Kind::EndpointSlice];

fn rank(object: &Value) -> usize {
    let place = |kinds: &[Kind]| kinds.iter().position(|one| one.name() == kind(object));
    place(&FIRST).or_else(|| place(&LAST).map(|place| FIRST.len() + 1 + place)).unwrap_or(FIRST.len())
}

/// All objects, sorted by kind, namespace and name, but owners before what they own.
pub(crate) fn ordered(cluster: Cluster) -> Vec<Value> {
    let mut places: Vec<usize> = cluster.all().map(|(at, _)| at).collect();
    places.sort_by_cached_key(|at| {
        let object = cluster.at(*at);
        (rank(object), kind(object).to_owned(), namespace(object).to_owned(), name(object).to_owned())
    });
    let mut order = Vec::with_capacity(places.len());
    let mut visited = vec![false; places.iter().max().map_or(0, |last| last + 1)];
    let mut path = Vec::new();
    for at in places {
        path.push(at);
        // Each object is entered once; it is written when all of its owners are.
        while let Some(&at) = path.last() {
            let first_time = !std::mem::replace(&mut visited[at], true);
            if first_time {
                path.extend(cluster.owners(cluster.at(at)).into_iter().filter(|owner| !visited[*owner]));
            } else {
                path.pop();
                order.push(at);
            }
        }
    }
    let mut objects: Vec<Option<Value>> = cluster.into_all().into_iter().map(Some).collect();
    order.into_iter().filter_map(|at| objects[at].take()).collect()
}
