//! Compares the paths before a change with those after it.

use std::collections::{BTreeMap, BTreeSet};
use std::mem::discriminant;

use wavetank_reports::account::{BrokenLink, Subject};

use crate::path::{Client, Destination, Path};

/// A path that worked, and no longer does.
pub struct Breakage<'a> {
    pub path: &'a Path,
    pub link: BrokenLink,
    /// The path that the same requests took before.
    pub earlier: &'a Path,
}

/// What stays the same about a path if only its destination or its links change.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Identity<'a> {
    Rule(&'a Subject, &'a str),
    Call(&'a Subject, &'a str),
    Port { is_outside: bool, to: &'a Destination },
}

fn identify(path: &Path) -> Identity<'_> {
    match &path.from {
        Client::Route { route, rule } => Identity::Rule(route, rule),
        Client::Workload { who, setting, .. } => Identity::Call(who, setting),
        from => Identity::Port { is_outside: *from == Client::Outside, to: &path.to },
    }
}

/// The route or the Service that offers a path; `None` for a call.
fn find_owner(path: &Path) -> Option<&Subject> {
    match &path.from {
        Client::Route { route, .. } => Some(route),
        Client::Workload { .. } => None,
        Client::Outside | Client::AnyPod => path.service(),
    }
}

fn group<'a, K: Ord>(paths: &'a [Path], key: impl Fn(&'a Path) -> Option<K>) -> BTreeMap<K, Vec<&'a Path>> {
    let mut groups = BTreeMap::<_, Vec<_>>::new();
    for (key, path) in paths.iter().filter_map(|path| Some((key(path)?, path))) {
        groups.entry(key).or_default().push(path);
    }
    groups
}

fn find_rule(path: &Path) -> Option<&str> {
    if let Client::Route { rule, .. } = &path.from { Some(rule) } else { None }
}

pub fn find_breakages<'a>(before: &'a [Path], after: &'a [Path]) -> Vec<Breakage<'a>> {
    let by_identity = group(before, |path| Some(identify(path)));
    let (old_by_owner, new_by_owner) = (group(before, find_owner), group(after, find_owner));
    let of_deleted_routes = group(before, |path| {
        find_rule(path).filter(|_| !new_by_owner.contains_key(find_owner(path).expect("a route owns its rules")))
    });

    let find_breakage = |path: &'a Path| {
        // A renamed route keeps its rules. If all paths of a route or Service are broken, they replace its old ones.
        let of_owner = find_owner(path).filter(|owner| new_by_owner[owner].iter().all(|it| !it.broken.is_empty()));
        let candidates = by_identity
            .get(&identify(path))
            .or_else(|| of_deleted_routes.get(find_rule(path)?))
            .or_else(|| old_by_owner.get(of_owner?))?;
        let same = candidates.iter().find(|earlier| earlier.to == path.to);
        let earlier = *same.or_else(|| candidates.iter().find(|it| it.works())).filter(|it| it.works())?;

        let is_new = |link: &&BrokenLink| match link {
            // That the pods of a Service go is a finding about pods.
            BrokenLink::NoPods { .. } => earlier.service() != path.service(),
            _ => earlier.broken.iter().all(|old| discriminant(old) != discriminant(*link)),
        };
        Some(Breakage { path, link: path.broken.iter().find(is_new)?.clone(), earlier })
    };
    let mut all = Vec::from_iter(after.iter().filter(|path| !path.broken.is_empty()).filter_map(find_breakage));
    all.extend(find_moved_ports(&old_by_owner, &new_by_owner, after));
    all
}

/// The Services that keep none of their ports, while no route or call shows that their clients follow.
fn find_moved_ports<'a>(
    before: &BTreeMap<&Subject, Vec<&'a Path>>,
    after: &BTreeMap<&Subject, Vec<&'a Path>>,
    paths: &[Path],
) -> Vec<Breakage<'a>> {
    let followed = BTreeSet::from_iter(paths.iter().filter(|it| it.sender().is_some()).filter_map(Path::service));
    let find_port = |path: &Path| if let Destination::Service { port, .. } = &path.to { port.clone() } else { None };

    let find_moved = |(service, old): (&&Subject, &Vec<&'a Path>)| {
        let new = after.get(service).filter(|_| service.kind == "Service" && !followed.contains(service))?;
        let ports = BTreeSet::from_iter(new.iter().filter_map(|path| find_port(path)));
        let is_kept = old.iter().any(|path| find_port(path).is_some_and(|port| ports.contains(&port)));
        let earlier = *old.iter().find(|path| path.broken.is_empty()).filter(|_| !is_kept)?;
        let (service, ports) = ((*service).clone(), ports.into_iter().collect());
        Some(Breakage {
            path: earlier,
            link: BrokenLink::NoPort { service, port: find_port(earlier)?, ports },
            earlier,
        })
    };
    before.iter().filter_map(find_moved).collect()
}

/// The paths of routes and Services that worked, and that a change has removed.
pub fn find_removed<'a>(before: &'a [Path], after: &[Path]) -> Vec<&'a Path> {
    let kept = BTreeSet::from_iter(after.iter().map(identify));
    let rules = BTreeSet::from_iter(after.iter().filter_map(find_rule));
    let is_gone = |path: &&Path| match &path.from {
        Client::Route { rule, .. } => !rules.contains(rule.as_str()),
        Client::Workload { .. } => false,
        // Without the port, the path from inside the cluster says it all.
        Client::Outside => {
            !kept.contains(&identify(path)) && kept.contains(&Identity::Port { is_outside: false, to: &path.to })
        }
        Client::AnyPod => !kept.contains(&identify(path)),
    };
    before.iter().filter(|path| path.works()).filter(is_gone).collect()
}
