//! The lanes of commands, of components and of objects.

use std::collections::{BTreeMap, BTreeSet};

use kernel::sort::SharedSort;
use objects::{Key, Kind};
use protocol::client::Agent;

use super::{BEFORE_PODS, CAUSE, Choice, EXTRA, NEEDED, Offer};
use crate::lesson::facts::{Actor, Command, Component, Deed, ETCD, Object, Part, Refusal};
use crate::lesson::findings::Topic;
use crate::lesson::model::{Bar, Group, Lane, Moment, Row};
use crate::lesson::words::{count, noun, time};
use crate::lesson::{Period, overlap, within};
use crate::meanings::Tone;

/// Limit on the lanes of components that were hit in the same way, such as the nodes of a zone.
const ALIKE: usize = 4;

pub(super) fn offers(choice: &Choice<'_>) -> Vec<Offer> {
    let mut offers: Vec<Offer> = ["kubectl", "etcdctl"].into_iter().filter_map(|tool| commands(choice, tool)).collect();
    offers.extend(leader(choice));
    offers.extend(refusals(choice));
    let hit = components(choice);
    let has_lane = |actor: &&Actor| hit.iter().any(|(part, _)| *part == Part::Process(actor.agent));
    offers.extend(choice.facts.actors.iter().filter(|actor| !has_lane(actor)).filter_map(|one| actor(choice, one)));
    offers.extend(hit.into_iter().map(|(_, offer)| offer));
    offers.extend(objects(choice));
    offers
}

/// The commands that change something, fail or hang; all commands if there are none of these.
fn commands(choice: &Choice<'_>, tool: &str) -> Option<Offer> {
    let facts = choice.facts;
    let all = facts.commands_in(choice.frame.own);
    let outages: Vec<Period> =
        facts.outages.iter().filter(|outage| outage.injected).map(|outage| outage.period).take(200).collect();
    let is_hit = |command: &Command| {
        (command.failed() || command.hung()) && outages.iter().any(|period| within(command.start, *period))
    };
    // etcdctl does not need the API server.
    let goes_around = |command: &Command| command.tool == "etcdctl" && facts.is_api_server_down(command.start);
    let matters = |command: &&Command| command.changes || is_hit(command) || goes_around(command);
    if tool == "kubectl"
        && choice.topic == Some(Topic::Database)
        && all.iter().any(|command| command.tool != tool && command.changes)
    {
        return None;
    }
    let is_calm = choice.topic.is_none() && !all.iter().any(|command| matters(&command));
    let shown: Vec<&Command> =
        all.iter().filter(|command| command.tool == tool && (is_calm || matters(command))).collect();
    let alike = |one: &&Command, next: &&Command| {
        one.verb == next.verb && one.failed() == next.failed() && next.start - one.start < choice.near
    };
    let moments: Vec<Moment> = shown.chunk_by(alike).map(|same| typed(same, choice.near)).collect();
    let lane = Lane { double: is_crowded(&moments, choice.near), moments, bars: Vec::new() };
    let priority = if matches!(choice.topic, Some(Topic::Command | Topic::Refusal)) { NEEDED } else { CAUSE + 5 };
    (!shown.is_empty()).then(|| Offer { row: Row::lane(tool, Group::Clients, lane), priority, order: 0 })
}

/// Whether a label would reach the next moment. `near` is the time that three letters take.
fn is_crowded(moments: &[Moment], near: u64) -> bool {
    let reach =
        |moment: &Moment| moment.period.0 + moment.labels.first().map_or(0, String::len) as u64 * near / 3 + near;
    moments.windows(2).any(|pair| pair[1].period.0 < reach(&pair[0]).max(pair[0].period.1))
}

/// Commands of one verb in quick succession.
fn typed(same: &[&Command], near: u64) -> Moment {
    let (first, last) = (same[0], same[same.len() - 1]);
    let verb = &first.verb;
    let written = |command: &Command| match command.writes.first() {
        Some(write) if write.kind == Kind::Pod && write.key.name.len() > 16 => "pod".to_owned(),
        Some(write) if !has_pods(write.kind) && write.kind != Kind::Node && same.len() == 1 => {
            format!("{} {}", noun(write.kind), write.key.name)
        }
        Some(write) => write.key.name.to_string(),
        None if same.len() > 1 || command.tool == "etcdctl" => String::new(),
        None => command
            .operands
            .iter()
            .find(|word| word.contains('/'))
            .cloned()
            .unwrap_or_else(|| command.operands.join(" ")),
    };
    let mut names: Vec<String> = same.iter().take(4).map(|command| written(command)).collect();
    names.dedup();
    let whole = match (same.len(), first.replicas().filter(|_| verb == "scale")) {
        (1, Some(replicas)) => format!("scale {} to {replicas}", names[0]),
        (1..=3, _) => format!("{verb} {}", names.join(", ")).trim_end_matches([' ', ',']).to_owned(),
        _ if !first.changes => verb.clone(),
        (several, _) => format!("{verb} ×{several}"),
    };
    let short = if same.len() > 1 && first.changes { format!("{verb} ×{}", same.len()) } else { verb.clone() };
    let evictions = first.refusals.iter().filter(|refusal| refusal.eviction).count();
    let outcome = match first.refusals.last() {
        _ if evictions > 0 => format!(": {} refused", count(evictions, "eviction")),
        _ if first.hung() && first.failed() => format!(" fails after {}", time(first.end - first.start)),
        _ if first.hung() => format!(" waits {}", time(first.end - first.start)),
        Some(refusal) if first.failed() => format!(": {} {}", refusal.code, refusal.reason),
        _ if first.failed() => " fails".to_owned(),
        _ if first.tool == "etcdctl" && !first.changes && first.code == Some(0) => " works".to_owned(),
        _ if verb == "apply" && first.code == Some(0) && same.iter().all(|command| command.writes.is_empty()) => {
            ": unchanged".to_owned()
        }
        _ => String::new(),
    };
    let labels = vec![format!("{whole}{outcome}"), format!("{short}{outcome}"), short];
    let waits = (first.hung() || first.waits && first.changes) && first.end - first.start > 4 * near;
    let end = if waits { first.end.max(last.end) } else { last.start };
    Moment { failed: first.failed(), waits, ..Moment::new((first.start, end), labels) }
}

fn has_pods(kind: Kind) -> bool {
    matches!(kind, Kind::Pod | Kind::Deployment | Kind::ReplicaSet | Kind::StatefulSet | Kind::DaemonSet | Kind::Job)
}

/// The commands that the API server has refused.
fn refused<'a>(choice: &Choice<'a>) -> impl Iterator<Item = (&'a Command, &'a Refusal)> + use<'a> {
    let failed = choice.facts.changes(choice.frame.own).filter(|command| command.failed());
    failed.filter_map(|command| Some((command, command.refusals.last()?)))
}

/// The lane of the API server, if the title is about its refusal.
fn refusals(choice: &Choice<'_>) -> Option<Offer> {
    let moments = refused(choice).map(|(_, refusal)| {
        let (code, reason) = (refusal.code, &refusal.reason);
        let labels = vec![
            format!("refuses the {}: {code} {reason}", noun(refusal.kind)),
            format!("{code} {reason}"),
            code.to_string(),
        ];
        Moment { failed: true, ..Moment::new((refusal.at, refusal.at), labels) }
    });
    let lane = Lane { moments: moments.collect(), ..Lane::default() };
    (choice.topic == Some(Topic::Refusal)).then(|| Offer {
        row: Row::lane("API server", Group::Components, lane),
        priority: NEEDED,
        order: 1,
    })
}

/// The lane of etcd's leader, if that changed.
fn leader(choice: &Choice<'_>) -> Option<Offer> {
    let leaders = &choice.facts.leaders;
    let members: BTreeSet<u8> = leaders.iter().filter_map(|leader| leader.1).collect();
    let ends = leaders.iter().skip(1).map(|next| next.0).chain([choice.facts.end]);
    let bars = leaders.iter().zip(ends).map(|((start, leader), end)| match leader {
        Some(member) => Bar::new((*start, end), Tone::Ready, "").labelled(format!("etcd-{member}")),
        None => Bar::new((*start, end), Tone::Waiting, "waiting").labelled("no leader").labelled("none"),
    });
    let bars: Vec<Bar> = bars.filter(|bar| overlap(bar.period, choice.frame.shown)).collect();
    let is_shown = bars.len() > 1 && members.len() > 1;
    is_shown.then(|| Offer {
        row: Row::lane("etcd leader", Group::Components, Lane { bars, ..Lane::default() }),
        priority: CAUSE + 8,
        order: 199,
    })
}

/// The place of a component's lane: as a change passes through the cluster.
fn order(agent: Agent) -> u64 {
    match agent {
        Agent::ApiServer(number) => u64::from(number) + 1,
        ETCD => 100,
        Agent::Etcd(member) => 100 + u64::from(member),
        Agent::ControllerManager(number) => 200 + u64::from(number),
        Agent::Custom(number) => 300 + u64::from(number),
        Agent::DeploymentController => 700,
        Agent::ReplicaSetController
        | Agent::StatefulSetController
        | Agent::DaemonSetController
        | Agent::JobController => 710,
        Agent::Scheduler(number) => 800 + u64::from(number),
        Agent::Kubelet(_) | Agent::KubeProxy(_) => 1_100,
        _ => 600,
    }
}

/// The lanes of the components that something happened to.
fn components(choice: &Choice<'_>) -> Vec<(Part, Offer)> {
    let (facts, shown) = (choice.facts, choice.frame.shown);
    let outages = || facts.outages.iter().filter(|outage| overlap(outage.period, shown));
    let injected: BTreeSet<usize> = outages().filter(|outage| outage.injected).map(|outage| outage.component).collect();
    let in_zones = outages().filter(|outage| facts.components[outage.component].part == Part::Zone);
    let in_zones: BTreeSet<&String> = in_zones.flat_map(|outage| &outage.nodes).collect();
    let mut seen: BTreeMap<u32, usize> = BTreeMap::new();
    let mut offers = Vec::new();
    for (place, component) in facts.components.iter().enumerate() {
        let stated = choice.stated.iter().position(|finding| finding.components.contains(&place));
        if !component.bars.iter().any(|bar| overlap(bar.period, choice.frame.own))
            || stated.is_none() && in_zones.contains(&component.name)
        {
            continue;
        }
        let is_visible =
            component.bars.iter().any(|bar| overlap(bar.period, shown) && bar.period.1 - bar.period.0 > choice.near);
        let priority = match stated {
            Some(rank) => NEEDED + 5 - rank as u32,
            None if injected.contains(&place) => CAUSE + 10,
            None if component.part == Part::Node && is_visible => BEFORE_PODS + 2,
            None if is_visible => BEFORE_PODS + 4,
            None => EXTRA,
        };
        let alike = seen.entry(priority).or_default();
        *alike += 1;
        let priority = if *alike > ALIKE { EXTRA - 10 } else { priority };
        let (group, order) = match component.part {
            Part::Process(agent) => (Group::Components, order(agent)),
            Part::Other => (Group::Components, 0),
            Part::Zone | Part::Node => (Group::Nodes, place as u64),
        };
        let actor = facts.actors.iter().find(|actor| Part::Process(actor.agent) == component.part);
        let moments =
            actor.filter(|actor| !matches!(actor.agent, Agent::Kubelet(_))).map(|actor| moments(choice, actor));
        let mut moments = moments.unwrap_or_default();
        // Without the wait for a new lease, nothing else would show the exit.
        let exits = outages().filter(|outage| outage.component == place && outage.lost_lease && !is_visible);
        let labels = || vec!["loses its lease and exits".to_owned(), "exits".to_owned()];
        moments.extend(exits.map(|outage| Moment { failed: true, ..Moment::new(outage.period, labels()) }));
        moments.shared_sort_by_key(|moment| moment.period);
        let lane = Lane { bars: bars(component, facts.end), moments, double: false };
        offers.push((component.part, Offer { row: Row::lane(&component.name, group, lane), priority, order }));
    }
    offers
}

/// The bars of a component. While a node has no power, they also say what the cluster believes.
fn bars(component: &Component, end: u64) -> Vec<Bar> {
    let mut bars = vec![Bar::thin((0, end), "up")];
    for bar in &component.bars {
        let noticed = component.not_ready.iter().map(|period| period.0).filter(|at| within(*at, bar.period)).min();
        match noticed.filter(|_| bar.tone == Tone::Broken && !bar.labels.is_empty()) {
            Some(at) => {
                let (what, plain) = (&bar.labels[0], |period| Bar::new(period, bar.tone, bar.meaning));
                bars.push(plain((bar.period.0, at)).labelled(format!("{what}, still Ready")).labelled("still Ready"));
                bars.push(plain((at, bar.period.1)).labelled(format!("{what}, NotReady")).labelled("NotReady"));
            }
            // The bar of the loss of power says so.
            None if bar.tone == Tone::NotReady
                && component
                    .bars
                    .iter()
                    .any(|other| other.tone == Tone::Broken && within(bar.period.0, other.period)) => {}
            None => bars.push(bar.clone()),
        }
    }
    bars
}

/// The lane of a controller, a scheduler or the kubelets.
fn actor(choice: &Choice<'_>, actor: &Actor) -> Option<Offer> {
    let mut moments = moments(choice, actor);
    let deeds = || actor.deeds.iter().filter(|done| done.times.iter().any(|(at, _)| overlap(*at, choice.frame.own)));
    let is_of_pods = deeds().any(|done| has_pods(done.kind));
    let is_step = matches!(choice.topic, Some(Topic::Command | Topic::Refusal | Topic::Objects));
    // One command that starts pods has room for every station on the way.
    let writing = choice.facts.changes(choice.frame.own).filter(|command| !command.writes.is_empty());
    let is_simple = choice.stated.first().is_some_and(|finding| finding.is_start()) && writing.count() == 1;
    let is_hit = |is_it: fn(Agent) -> bool| {
        let mut outages = choice.facts.outages.iter().filter(|outage| overlap(outage.period, choice.frame.shown));
        outages.any(
            |outage| matches!(choice.facts.components[outage.component].part, Part::Process(agent) if is_it(agent)),
        )
    };
    let priority = match actor.agent {
        Agent::Custom(_) => CAUSE,
        _ if choice.is_measured() => return None,
        Agent::NamespaceController | Agent::GarbageCollector if is_step => BEFORE_PODS + 3,
        ETCD if is_hit(|agent| matches!(agent, Agent::Etcd(_))) => return None,
        ETCD if is_hit(|agent| matches!(agent, Agent::ApiServer(_))) => BEFORE_PODS + 5,
        ETCD if choice.topic == Some(Topic::Refusal) => CAUSE,
        ETCD if is_simple => EXTRA + 9,
        ETCD => return None,
        Agent::Kubelet(_) if is_simple => EXTRA + 8,
        Agent::Kubelet(_) if is_step && deeds().any(|done| done.deed == Deed::Creates) => CAUSE,
        Agent::Kubelet(_) if deeds().all(|done| done.deed != Deed::Evicts) => return None,
        Agent::Scheduler(_) if choice.is_about(Topic::Scheduling) => CAUSE,
        _ if is_of_pods && is_step => BEFORE_PODS + 1,
        _ if is_of_pods
            && deeds().any(|done| matches!(done.deed, Deed::Evicts | Deed::FailsToCreate | Deed::FindsNoNode)) =>
        {
            BEFORE_PODS
        }
        _ if is_of_pods => EXTRA + 5,
        Agent::EndpointSliceController => EXTRA - 5,
        _ => return None,
    };
    // That etcd is up is the point while the API server is not.
    let is_up = actor.agent == ETCD && priority >= BEFORE_PODS && choice.topic != Some(Topic::Refusal);
    if actor.agent == ETCD && choice.topic == Some(Topic::Refusal) {
        let unstored = refused(choice).filter(|(command, _)| command.writes.is_empty()).take(1);
        moments.extend(
            unstored.map(|(_, refusal)| Moment::new((refusal.at, refusal.at), vec!["stores nothing".to_owned()])),
        );
        moments.shared_sort_by_key(|moment| moment.period);
    }
    let bars: Vec<Bar> = is_up.then(|| Bar::thin(choice.frame.shown, "up")).into_iter().collect();
    let is_empty = moments.is_empty() && bars.is_empty();
    let row = Row::lane(
        &actor.name,
        Group::Components,
        Lane { double: moments.iter().any(|moment| moment.failed) && is_crowded(&moments, choice.near), moments, bars },
    );
    (!is_empty).then_some(Offer { row, priority, order: order(actor.agent) })
}

/// What an actor did, in bursts. Each is named after its most telling deeds.
fn moments(choice: &Choice<'_>, actor: &Actor) -> Vec<Moment> {
    let all = actor
        .deeds
        .iter()
        .flat_map(|done| done.times.iter().map(move |(at, number)| (*at, *number, done.deed, done.kind)));
    let mut all: Vec<(Period, usize, Deed, Kind)> = all.filter(|(at, ..)| within(at.0, choice.frame.own)).collect();
    all.shared_sort_by_key(|(at, ..)| *at);
    // A command or a fault begins something new.
    let facts = choice.facts;
    let outages = facts.outages.iter().take(200).flat_map(|outage| [outage.period.0, outage.period.1]);
    let mut causes: Vec<u64> = facts.changes(choice.frame.own).map(|command| command.start).chain(outages).collect();
    causes.sort_unstable();
    let together = |one: &(Period, usize, Deed, Kind), next: &(Period, usize, Deed, Kind)| {
        let (gap, since) = (next.0.0.saturating_sub(one.0.1), causes.partition_point(|at| *at < one.0.1));
        let is_new = causes.get(since).is_some_and(|at| *at <= next.0.0);
        gap < if is_new {
            choice.near / 2
        } else if one.2.is_failure() {
            choice.near * 30
        } else {
            choice.near * 3
        }
    };
    let (failures, others): (Vec<_>, Vec<_>) = all.into_iter().partition(|(_, _, deed, _)| deed.is_failure());
    let bursts = others.chunk_by(together).chain(failures.chunk_by(together)).map(|burst| {
        // How often each deed was done, and when first.
        let mut sums: BTreeMap<(Deed, bool, Kind), (usize, u64)> = BTreeMap::new();
        for (at, number, deed, kind) in burst {
            sums.entry((*deed, *kind != Kind::Pod, *kind)).or_insert((0, at.0)).0 += number;
        }
        let sweeps = sums.keys().filter(|(deed, ..)| *deed == Deed::Empties).count() > 1;
        let mut said = sums.iter().map(|((deed, _, kind), (number, first))| match deed {
            Deed::Empties if sweeps => (*first, *deed, ("deletes kind by kind".to_owned(), "deletes".to_owned())),
            _ => (*first, *deed, deed.phrase(*kind, *number)),
        });
        let (first, _, (long, short)) = said.next().unwrap_or((0, Deed::Updates, Default::default()));
        let other = said.find(|(_, deed, next)| next.0 != long && *deed != Deed::Updates);
        let both = other
            .map(|(at, _, (next, _))| if at < first { format!("{next}, {long}") } else { format!("{long}, {next}") });
        let failed = sums.keys().all(|(deed, ..)| deed.is_failure());
        let period = (burst[0].0.0, burst.iter().map(|one| one.0.1).max().unwrap_or(0));
        Moment { failed, ..Moment::new(period, both.into_iter().chain([long, short]).collect()) }
    });
    let mut moments: Vec<Moment> = bursts.collect();
    moments.shared_sort_by_key(|moment| moment.period.0);
    moments
}

/// The lives of objects that commands or custom controllers have written, or that went with their namespace.
fn objects(choice: &Choice<'_>) -> Vec<Offer> {
    let (facts, own) = (choice.facts, choice.frame.own);
    if choice.is_measured() {
        return Vec::new();
    }
    let writes = || facts.changes(own).flat_map(|command| &command.writes);
    let named: BTreeSet<(Kind, &Key)> = writes().map(|write| (write.kind, &write.key)).collect();
    let deleted: BTreeSet<(Kind, &Key)> =
        writes().filter(|write| write.deletes).map(|write| (write.kind, &write.key)).collect();
    let is_topic = choice.is_about(Topic::Objects);
    let mut lives: BTreeMap<(Kind, &Key), Vec<&Object>> = BTreeMap::new();
    for object in &facts.objects {
        if [object.created, object.deleting, object.gone].into_iter().flatten().any(|at| within(at, own)) {
            lives.entry((object.kind, &object.key)).or_default().push(object);
        }
    }
    let namespaces: BTreeSet<&str> =
        named.iter().map(|(_, key)| &*key.namespace).filter(|name| !name.is_empty()).collect();
    let offers = lives.into_iter().filter_map(|(name @ (kind, key), lives)| {
        let is_workload = has_pods(kind);
        let goes_with_namespace = deleted.contains(&(Kind::Namespace, &Key::new("", &key.namespace)));
        let priority = match () {
            () if is_topic && deleted.contains(&name) => NEEDED,
            () if is_topic && goes_with_namespace && (is_workload || kind == Kind::Service) => EXTRA + 12,
            () if is_topic && goes_with_namespace => {
                EXTRA + 9 * u32::from(named.contains(&name) || facts.mentioned.contains(&*key.name)) - 8
            }
            () if is_workload => return None,
            () if lives[0].custom => EXTRA + 10,
            () if named.contains(&name) && (is_topic || kind != Kind::Namespace) => EXTRA + 6,
            () => return None,
        };
        let bars = lives.iter().flat_map(|object| {
            let end = object.gone.unwrap_or(facts.end);
            let leaving =
                object.deleting.filter(|at| *at < end).map(|at| Bar::new((at, end), Tone::Terminating, "terminating"));
            [Bar::thin((object.created.unwrap_or(0), end), "exists")].into_iter().chain(leaving)
        });
        let row = Row::lane(
            format!("{} {}", kind.name(), key.name),
            Group::Objects,
            Lane { bars: bars.collect(), ..Lane::default() },
        );
        let aside = if namespaces.len() > 1 { key.namespace.to_string() } else { String::new() };
        Some(Offer { row: Row { aside, ..row }, priority, order: lives[0].created.unwrap_or(0) })
    });
    offers.take(200).collect()
}
