//! The failures that are tried.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use serde::Serialize;
use simulation::number::counted;
use simulation::session::trials::Trial;
use verdict::Subject;
use verdict::text::{host, names};
use wavetank_engine::kernel::sort::SharedSort;
use wavetank_engine::objects::Kind as ObjectKind;
use what_if::cluster::Fork;
use what_if::nodes::Nodes;

use crate::alike::{self, SingleReplicas};

/// In a cluster with up to so many nodes, each is tried.
const SMALL: usize = 24;
/// The same for nodes that were made to fit manifests, which differ only in the pods that have landed on them.
const SMALL_IF_FITTED: usize = 12;
/// In a larger one, so many nodes are tried just for their single replicas, whatever the other failures show.
const EXAMPLES: usize = 6;

/// Sorts of failures, those that take longest to try first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Kind {
    Upgrade,
    Zone,
    Node,
    Drain,
    /// Making a change. This kind and the following ones, which are the [`Trial`]s, are no single failures.
    Change,
    Rollout,
    MassDrain,
    Crowding,
    References,
}

impl Kind {
    pub const ALL: [Kind; 4] = [Kind::Zone, Kind::Node, Kind::Drain, Kind::Upgrade];
    pub const TRIALS: [Kind; 4] = [Kind::References, Kind::Rollout, Kind::MassDrain, Kind::Crowding];

    pub fn is_failure(self) -> bool {
        self < Kind::Change
    }

    /// The word for the command line.
    pub fn name(self) -> &'static str {
        match self {
            Kind::Upgrade => "upgrade",
            Kind::Zone => "zone",
            Kind::Node => "node",
            Kind::Drain => "drain",
            Kind::Change => "change",
            Kind::Rollout => Trial::Rollout.name(),
            Kind::MassDrain => Trial::MassDrain.name(),
            Kind::Crowding => Trial::Crowding.name(),
            Kind::References => Trial::References.name(),
        }
    }

    /// One failure of the kind, to be counted.
    pub fn noun(self) -> &'static str {
        match self {
            Kind::Zone => "lost zone",
            Kind::Node => "lost node",
            Kind::MassDrain => "mass drain",
            Kind::Crowding => "crowding trial",
            Kind::References => "check of references",
            other => other.name(),
        }
    }
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Failure {
    pub kind: Kind,
    /// As `what-if` takes it.
    pub question: String,
}

/// Which failures to try.
#[derive(Clone, Debug, Default)]
pub struct Scope {
    /// Empty for all.
    pub kinds: Vec<Kind>,
    /// Also the nodes that others stand for.
    pub every_node: bool,
    /// Also the workloads that a change cannot affect.
    pub every_workload: bool,
    /// Options for the question `upgrade`, with their values. Without any, it goes as the cloud's would.
    pub upgrade: Vec<String>,
}

impl Scope {
    pub(crate) fn has(&self, kind: Kind) -> bool {
        self.kinds.is_empty() || self.kinds.contains(&kind)
    }
}

#[derive(Clone, Debug, Default, Serialize)]
#[non_exhaustive]
pub struct Plan {
    #[serde(skip)]
    pub failures: Vec<Failure>,
    /// Nodes whose risks the tried ones have too.
    pub alike: Vec<String>,
    /// The single replicas on those nodes.
    #[serde(skip)]
    pub(crate) singles: SingleReplicas,
    /// The workloads that no tried node has a pod of, each with its nodes.
    #[serde(skip)]
    untouched: BTreeMap<Subject, BTreeSet<String>>,
    /// Workloads that have pods only on those nodes.
    pub only_on_alike: BTreeSet<Subject>,
    /// What cannot be tried, or is tried in a particular way.
    #[serde(skip)]
    pub assumed: Vec<String>,
    /// What is left out because it would show nothing new.
    #[serde(skip)]
    pub(crate) short_cuts: Vec<String>,
}

impl Plan {
    /// The failures of a cluster that has these nodes, and the same pods in all `forks`, or others in each.
    /// `has_room`: whether the nodes were made to fit the pods.
    pub fn of(nodes: &Nodes, forks: &[Fork], scope: &Scope, has_room: bool) -> Self {
        let mut plan = Plan::default();
        let mut add = |kind, question| plan.failures.extend(scope.has(kind).then_some(Failure { kind, question }));

        let options: String = scope.upgrade.iter().map(|word| format!(" {word}")).collect();
        add(Kind::Upgrade, format!("upgrade{options}"));

        match nodes.zones() {
            zones if zones.len() > 1 => zones.iter().for_each(|zone| add(Kind::Zone, format!("lose zone/{zone}"))),
            _ if !scope.has(Kind::Zone) => {}
            zones if zones.is_empty() => {
                plan.assumed.push("the loss of a zone is not tried: the nodes have no zone label".to_owned())
            }
            zones => plan
                .assumed
                .push(format!("the loss of the only zone, {}, is not tried: no nodes would be left", names(zones))),
        }

        if scope.has(Kind::Node) || scope.has(Kind::Drain) {
            plan.alike = plan.ready_nodes(nodes, forks);
            let chosen = if scope.every_node || nodes.0.len() <= if has_room { SMALL_IF_FITTED } else { SMALL } {
                plan.alike.iter().cloned().collect()
            } else {
                plan.note_workloads(forks);
                plan.representatives(forks, has_room)
            };
            plan.add_nodes(&chosen, nodes, scope);
        }
        plan
    }

    /// Adds the trials, unless the user has chosen kinds of failures.
    pub(crate) fn add_trials(&mut self, fork: &Fork, is_derived: bool, scope: &Scope) {
        for kind in Kind::TRIALS.into_iter().filter(|_| scope.kinds.is_empty()) {
            match kind {
                // A saved cluster shows where its pods really are.
                Kind::Crowding if !is_derived => {}
                Kind::MassDrain if fork.may_lack_budgets() => {
                    self.assumed.push("no mass drain is tried, as the files may lack disruption budgets".to_owned());
                }
                _ => self.failures.push(Failure { kind, question: format!("trial {}", kind.name()) }),
            }
        }
    }

    /// Adds the loss and the drain of nodes that were left out so far.
    pub(crate) fn add_nodes(&mut self, chosen: &BTreeSet<String>, nodes: &Nodes, scope: &Scope) {
        let mut hosts = BTreeMap::<&str, usize>::new();
        nodes.0.iter().for_each(|node| *hosts.entry(host(&node.name)).or_default() += 1);

        for name in self.alike.extract_if(.., |name| chosen.contains(name)) {
            let shortest = if hosts[host(&name)] == 1 { host(&name) } else { &name };
            for (kind, verb) in [(Kind::Node, "lose"), (Kind::Drain, "drain")] {
                self.failures.extend(scope.has(kind).then(|| Failure { kind, question: format!("{verb} {shortest}") }));
            }
        }

        let left_out = BTreeSet::from_iter(&self.alike);
        self.singles.retain(|node, _| left_out.contains(node));
        self.untouched.retain(|_, own| own.is_disjoint(chosen));
    }

    /// Adds few nodes to the `chosen` ones, so that each workload that is in doubt loses a pod.
    pub(crate) fn add_one_of_each(&self, is_in_doubt: impl Fn(&Subject) -> bool, chosen: &mut BTreeSet<String>) {
        let mut open = Vec::from_iter(self.untouched.iter().filter(|(who, _)| is_in_doubt(who)).map(|(_, own)| own));
        let mut workloads = BTreeMap::<&String, usize>::new();
        open.iter().copied().flatten().for_each(|node| *workloads.entry(node).or_default() += 1);

        open.shared_sort_by_key(|own| own.len());
        for own in open {
            if own.is_disjoint(chosen) {
                chosen.extend(own.iter().max_by_key(|node| workloads[node]).cloned());
            }
        }
    }

    /// The single replicas whose node is not tried.
    pub(crate) fn omitted_singles(&self) -> BTreeSet<&Subject> {
        self.singles.values().flatten().collect()
    }

    /// Notes what is left out, once no more nodes are added.
    pub(crate) fn conclude(&mut self, nodes: &Nodes) {
        if self.alike.is_empty() {
            return;
        }

        self.only_on_alike = self.untouched.keys().cloned().collect();
        let singles = match self.omitted_singles().len() {
            0 => String::new(),
            count => format!(", except for {} whose outage the upgrade shows", counted(count, "single replica")),
        };
        self.short_cuts.push(format!(
            "{} of {} nodes are not tried alone: their pods have the same risks as pods on the nodes that are \
             tried{singles}",
            self.alike.len(),
            nodes.0.len()
        ));
    }

    fn note_workloads(&mut self, forks: &[Fork]) {
        let ready = BTreeSet::from_iter(self.alike.iter().map(String::as_str));
        for fork in forks {
            for (who, pod) in fork.session().followed_pods().filter(|(_, pod)| pod.active()) {
                let Some(node) = pod.node.as_deref().filter(|node| ready.contains(node)) else { continue };
                self.untouched.entry(who.clone()).or_default().insert(node.to_owned());
            }
        }
    }

    /// The nodes of a large cluster that are tried first.
    fn representatives(&mut self, forks: &[Fork], has_room: bool) -> BTreeSet<String> {
        let of_fork = |fork: &Fork| alike::representatives(&fork.session(), has_room, &mut self.singles);
        let at_minimum = forks.iter().filter_map(Fork::at_minimum);
        let mut chosen: BTreeSet<String> = forks.iter().chain(at_minimum).flat_map(of_fork).collect();

        let mut others = Vec::from_iter(self.singles.iter().filter(|(node, _)| !chosen.contains(*node)));
        others.shared_sort_by_key(|(_, singles)| Reverse(singles.len()));
        chosen.extend(others.into_iter().take(EXAMPLES).map(|(node, _)| node.clone()));
        chosen
    }

    /// Notes the others.
    fn ready_nodes(&mut self, nodes: &Nodes, forks: &[Fork]) -> Vec<String> {
        let stored = forks.first().map(|fork| fork.session().world().objects(ObjectKind::Node)).unwrap_or_default();
        let failed = stored.iter().filter_map(|object| object.as_node()).filter(|node| !node.ready());
        let failed: BTreeSet<&str> = failed.map(|node| &*node.meta.name).collect();
        if !failed.is_empty() {
            self.assumed.push(format!("these nodes are not tried, because they are not ready: {}", names(&failed)));
        }
        nodes.0.iter().map(|node| node.name.clone()).filter(|name| !failed.contains(name.as_str())).collect()
    }
}
