//! The lanes of commands, of components and of objects.

use std::collections::{BTreeMap, BTreeSet};

use kernel::sort::SharedSort;
use objects::{Key, Kind};
use protocol::client::Agent;

use super::{BEFORE_PODS, CAUSE, Choice, EXTRA, NEEDED, Offer};
use crate::lesson::facts::{Actor, Command, Component, Deed, Object, Part};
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
    let all = facts.commands_in(choice.frame.told);
    let outages: Vec<Period> =
        facts.outages.iter().filter(|outage| outage.injected).map(|outage| outage.period).take(200).collect();
    let is_hit = |command: &Command| {
        (command.failed() || command.hung()) && outages.iter().any(|period| within(command.start, *period))
    };
    let matters = |command: &&Command| command.changes || is_hit(command);
    let is_calm = choice.topic.is_none() && !all.iter().any(|command| matters(&command));
    let shown: Vec<&Command> =
        all.iter().filter(|command| command.tool == tool && (is_calm || matters(command))).collect();
    let alike = |one: &&Command, next: &&Command| {
        one.verb == next.verb && one.failed() == next.failed() && next.start - one.start < choice.near()
    };
    let moments: Vec<Moment> = shown.chunk_by(alike).map(|same| typed(same, choice.near())).collect();
    let crowded = |pair: &[Moment]| pair[1].period.0.saturating_sub(pair[0].period.1) < choice.near() * 5;
    let lane = Lane { double: moments.windows(2).any(crowded), moments, bars: Vec::new() };
    let priority = if choice.topic == Some(Topic::Command) { NEEDED } else { CAUSE + 5 };
    (!shown.is_empty()).then(|| Offer { row: Row::lane(tool, Group::Clients, lane), priority, order: 0 })
}

/// Commands of one verb in quick succession.
fn typed(same: &[&Command], near: u64) -> Moment {
    let (first, last) = (same[0], same[same.len() - 1]);
    let verb = &first.verb;
    let written = |command: &Command| match command.writes.first() {
        Some(write) if write.kind == Kind::Pod && write.key.name.len() > 16 => "pod".to_owned(),
        Some(write) if write.kind == Kind::Namespace => format!("namespace {}", write.key.name),
        Some(write) => write.key.name.to_string(),
        None => command.operands.join(" "),
    };
    let names: Vec<String> = same.iter().take(4).map(|command| written(command)).collect();
    let whole = match (same.len(), first.replicas().filter(|_| verb == "scale")) {
        (1, Some(replicas)) => format!("scale {} to {replicas}", names[0]),
        (1..=3, _) => format!("{verb} {}", names.join(", ")).trim_end_matches([' ', ',']).to_owned(),
        (several, _) => format!("{verb} ×{several}"),
    };
    let short = if same.len() > 1 { format!("{verb} ×{}", same.len()) } else { verb.clone() };
    let evictions = first.refusals.iter().filter(|refusal| refusal.eviction).count();
    let outcome = match first.refusals.last() {
        _ if evictions > 0 => format!(": {} refused", count(evictions, "eviction")),
        _ if first.hung() && first.failed() => format!(" fails after {}", time(first.end - first.start)),
        _ if first.hung() => format!(" waits {}", time(first.end - first.start)),
        Some(refusal) if first.failed() => format!(": {} {}", refusal.code, refusal.reason),
        _ if first.failed() => " fails".to_owned(),
        _ if verb == "apply" && first.code == Some(0) && same.iter().all(|command| command.writes.is_empty()) => {
            ": unchanged".to_owned()
        }
        _ => String::new(),
    };
    let labels = vec![format!("{whole}{outcome}"), format!("{short}{outcome}"), short];
    let waits = (first.hung() || first.waits && first.changes) && first.end - first.start > near;
    let end = if waits { first.end.max(last.end) } else { last.start };
    Moment { failed: first.failed(), waits, ..Moment::new((first.start, end), labels) }
}

/// The lane of etcd's leader, if that changed.
fn leader(choice: &Choice<'_>) -> Option<Offer> {
    let leaders = &choice.facts.leaders;
    let members: BTreeSet<u8> = leaders.iter().filter_map(|leader| leader.1).collect();
    let ends = leaders.iter().skip(1).map(|next| next.0).chain([choice.facts.end]);
    let bars = leaders.iter().zip(ends).map(|((start, leader), end)| match leader {
        Some(member) => Bar::new((*start, end), Tone::Ready, "up").labelled(format!("etcd-{member}")),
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
        if !component.bars.iter().any(|bar| overlap(bar.period, shown))
            || stated.is_none() && in_zones.contains(&component.name)
        {
            continue;
        }
        let is_visible =
            component.bars.iter().any(|bar| overlap(bar.period, shown) && bar.period.1 - bar.period.0 > choice.near());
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
        let lane = Lane { bars: bars(component, facts.end), moments: moments.unwrap_or_default(), double: false };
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
            None => bars.push(bar.clone()),
        }
    }
    bars
}

/// The lane of a controller, a scheduler or the kubelets.
fn actor(choice: &Choice<'_>, actor: &Actor) -> Option<Offer> {
    let moments = moments(choice, actor);
    let deeds = || actor.deeds.iter().filter(|done| done.times.iter().any(|(at, _)| overlap(*at, choice.frame.told)));
    let is_of_pods =
        deeds().any(|done| done.kind == Kind::Pod || done.deed == Deed::Scales || done.kind == Kind::ReplicaSet);
    let is_step = matches!(choice.topic, Some(Topic::Command | Topic::Objects));
    let priority = match actor.agent {
        Agent::Custom(_) => CAUSE,
        _ if choice.is_measured() => return None,
        Agent::NamespaceController | Agent::GarbageCollector if is_step => BEFORE_PODS + 3,
        Agent::Kubelet(_) if is_step => EXTRA + 8,
        Agent::Kubelet(_) if deeds().all(|done| done.deed != Deed::Evicts) => return None,
        _ if is_of_pods && is_step => BEFORE_PODS + 1,
        _ if is_of_pods
            && deeds().any(|done| matches!(done.deed, Deed::Evicts | Deed::FailsToCreate | Deed::FindsNoNode)) =>
        {
            BEFORE_PODS
        }
        _ if is_of_pods => EXTRA + 5,
        _ if choice.topic == Some(Topic::Objects) => EXTRA - 5,
        _ => return None,
    };
    let is_empty = moments.is_empty();
    let row = Row::lane(&actor.name, Group::Components, Lane { moments, ..Lane::default() });
    (!is_empty).then_some(Offer { row, priority, order: order(actor.agent) })
}

/// What an actor did, in bursts. Each is named after its most telling deeds.
fn moments(choice: &Choice<'_>, actor: &Actor) -> Vec<Moment> {
    let all = actor
        .deeds
        .iter()
        .flat_map(|done| done.times.iter().map(move |(at, number)| (*at, *number, done.deed, done.kind)));
    let mut all: Vec<(Period, usize, Deed, Kind)> = all.filter(|(at, ..)| within(at.0, choice.frame.told)).collect();
    all.shared_sort_by_key(|(at, ..)| *at);
    let near = choice.near() * if matches!(actor.agent, Agent::Kubelet(_)) { 5 } else { 2 };
    let bursts = all.chunk_by(|one, next| next.0.0.saturating_sub(one.0.1) < near).map(|burst| {
        let mut sums: BTreeMap<(Deed, bool, Kind), usize> = BTreeMap::new();
        for (_, number, deed, kind) in burst {
            *sums.entry((*deed, *kind != Kind::Pod, *kind)).or_default() += number;
        }
        let emptied = sums.keys().filter(|(deed, ..)| *deed == Deed::Empties).count();
        let mut said = sums.iter().map(|((deed, _, kind), number)| phrase(*deed, *kind, *number, emptied));
        let (long, short) = said.next().unwrap_or_default();
        let both = said
            .find(|next| next.0 != long && !next.0.starts_with("updates"))
            .map(|next| format!("{long}, {}", next.0));
        let failed = sums.keys().all(|(deed, ..)| matches!(deed, Deed::FailsToCreate | Deed::FindsNoNode));
        let period = (burst[0].0.0, burst.iter().map(|one| one.0.1).max().unwrap_or(0));
        Moment { failed, ..Moment::new(period, both.into_iter().chain([long, short]).collect()) }
    });
    bursts.collect()
}

/// A deed in a few words, and in fewer. `emptied` is the number of kinds of which all objects were deleted.
fn phrase(deed: Deed, kind: Kind, number: usize, emptied: usize) -> (String, String) {
    let counted = |verb: &str, noun: &str| (format!("{verb} {}", count(number, noun)), verb.to_owned());
    let repeated = |verb: &str| (format!("{verb} {}", noun(kind)), verb.to_owned());
    match deed {
        Deed::Evicts => counted("evicts", "pod"),
        Deed::Deletes => counted("deletes", noun(kind)),
        Deed::Creates => counted("creates", noun(kind)),
        Deed::Binds => counted("binds", "pod"),
        Deed::Starts => counted("starts", "container"),
        Deed::Stops => counted("stops", "pod"),
        Deed::FailsToCreate => ("cannot create a pod".to_owned(), "fails".to_owned()),
        Deed::FindsNoNode => ("no node fits".to_owned(), "no node".to_owned()),
        Deed::Scales => repeated("scales"),
        Deed::Updates => repeated("updates"),
        Deed::Empties if emptied > 1 => ("deletes kind by kind".to_owned(), "deletes".to_owned()),
        Deed::Empties => (format!("deletes all {}", kind.plural()), "deletes".to_owned()),
    }
}

/// The lives of objects that commands or custom controllers have written, or that went with their namespace.
fn objects(choice: &Choice<'_>) -> Vec<Offer> {
    let (facts, told) = (choice.facts, choice.frame.told);
    if choice.is_measured() {
        return Vec::new();
    }
    let writes = || facts.changes(told).flat_map(|command| &command.writes);
    let named: BTreeSet<(Kind, &Key)> = writes().map(|write| (write.kind, &write.key)).collect();
    let deleted: BTreeSet<(Kind, &Key)> =
        writes().filter(|write| write.deletes).map(|write| (write.kind, &write.key)).collect();
    let is_topic = choice.is_about(Topic::Objects);
    let mut lives: BTreeMap<(Kind, &Key), Vec<&Object>> = BTreeMap::new();
    for object in &facts.objects {
        if [object.created, object.deleting, object.gone].into_iter().flatten().any(|at| within(at, told)) {
            lives.entry((object.kind, &object.key)).or_default().push(object);
        }
    }
    let offers = lives.into_iter().filter_map(|(name @ (kind, key), lives)| {
        let is_workload =
            matches!(kind, Kind::Deployment | Kind::ReplicaSet | Kind::StatefulSet | Kind::DaemonSet | Kind::Job);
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
        Some(Offer { row, priority, order: lives[0].created.unwrap_or(0) })
    });
    offers.take(200).collect()
}
