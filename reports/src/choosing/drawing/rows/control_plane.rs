//! The machines of a control plane, each as one row with a line for each process, and the commands that have suffered.

use std::collections::BTreeSet;

use protocol::balancer::Backend;
use protocol::client::Agent;

use super::{Choice, Entry, lane_of, leaders};
use crate::choosing::drawing::facts::{Command, Facts, Machine, Outage, Part};
use crate::choosing::drawing::model::{Bar, Group, Row};
use crate::choosing::drawing::words::time;
use crate::choosing::drawing::{Period, within};
use crate::duration::SECOND;
use crate::painting::meanings::Tone;
use crate::reading::account::FaultKind;

const SUFFERING: &str = "failed or slow";
/// Fewer commands than this are easy to read in the row of kubectl.
const MANY: usize = 4;
/// Commands that begin further apart than this get separate bars. [ns]
const MAX_GAP: u64 = 10 * SECOND;

pub(super) fn entries<'a>(choice: &'a Choice<'a>) -> Vec<Entry<'a>> {
    let facts = choice.facts;
    let mut entries = Vec::new();
    if facts.list_suffering((0, facts.end)).next().is_some() {
        entries.push(Entry::new(SUFFERING, move || draw_suffering(choice)));
    }
    for machine in &facts.machines {
        let entry = Entry::new(format!("machine {}", machine.name), move || draw_machine(facts, machine));
        entries.push(entry.also("machines"));
    }
    entries
}

/// Three kinds of rows: the commands that have suffered, the API servers that explain it, and their members of etcd.
pub(super) fn list_changed(choice: &Choice<'_>) -> Vec<Vec<String>> {
    let Choice { facts, frame, .. } = choice;
    if facts.list_suffering(frame.own).count() < MANY {
        return Vec::new();
    }
    let mut servers = Vec::new();
    let mut members = Vec::new();
    for server in facts.components.iter().filter(|component| !component.opinions.is_empty()) {
        servers.push(server.name.clone());
        let is_there = |machine: &&Machine| machine.processes.iter().any(|it| Part::Process(*it) == server.part);
        let neighbours = facts.machines.iter().filter(is_there).flat_map(|machine| &machine.processes);
        let member = neighbours.filter(|agent| matches!(agent, Agent::Etcd(_)));
        members.extend(member.filter_map(|agent| facts.elections.names.get(agent).cloned()));
    }
    vec![vec![SUFFERING.to_owned()], servers, members]
}

/// A bar reaches from the start of its first command to the start of its last.
fn draw_suffering(choice: &Choice<'_>) -> Row {
    let facts = choice.facts;
    let (failed, slow): (Vec<&Command>, Vec<&Command>) =
        facts.list_suffering(choice.frame.own).partition(|it| it.failed());
    let slow_line = u8::from(!failed.is_empty());

    let mut bars = Vec::new();
    for commands in [failed, slow] {
        for burst in commands.chunk_by(|one, next| next.start - one.start <= MAX_GAP) {
            let first = burst[0];
            let last = burst[burst.len() - 1];
            let began = facts.commands_in((first.start, last.start + 1)).iter().filter(|it| it.tool == first.tool);
            let share = format!("{} of {}", burst.len(), began.count());
            let period = (first.start, if burst.len() == 1 { first.end } else { last.start });
            let bar = if first.failed() {
                Bar::new(period, Tone::Broken, "failed").labelled(format!("{share} fail"))
            } else {
                let longest = time(burst.iter().map(|command| command.end - command.start).max().unwrap_or(0));
                let bar = Bar::new(period, Tone::Waiting, "slow").labelled(format!("{share} take up to {longest}"));
                Bar { line: slow_line, ..bar.labelled(format!("{share} are slow")) }
            };
            bars.push(bar.labelled(share).labelled(burst.len().to_string()));
        }
    }
    Row::lane(SUFFERING, Group::Clients, lane_of(bars, []))
}

fn draw_machine(facts: &Facts, machine: &Machine) -> Row {
    let mut processes = machine.processes.clone();
    processes.sort_by_key(|agent| !matches!(agent, Agent::ApiServer(_)));

    let mut bars = Vec::new();
    for (line, agent) in (0..).zip(processes) {
        let outages = list_outages(facts, machine, agent);
        let own = match agent {
            Agent::ApiServer(_) => draw_server(facts, agent, &outages),
            Agent::Etcd(_) => draw_candidate(facts, agent, "etcd", &outages),
            Agent::Scheduler(_) => draw_candidate(facts, agent, "scheduler", &outages),
            _ => draw_candidate(facts, agent, "controller manager", &outages),
        };
        bars.extend(own.into_iter().map(|bar| Bar { line, ..bar }));
    }
    Row::lane(&machine.name, Group::Components, lane_of(bars, []))
}

/// The outages of a process, and those of its whole machine.
fn list_outages<'f>(facts: &'f Facts, machine: &Machine, agent: Agent) -> Vec<&'f Outage> {
    let is_own = |outage: &&Outage| {
        let component = &facts.components[outage.component];
        component.part == Part::Process(agent) || component.part == Part::Node && component.name == machine.name
    };
    facts.outages.iter().filter(is_own).collect()
}

fn name_outage(outage: &Outage) -> &str {
    match outage.kind {
        Some(FaultKind::NoPower | FaultKind::Down) => "down",
        Some(FaultKind::Partition) => "cut off",
        _ => outage.what.split(" (").next().unwrap_or(&outage.what),
    }
}

/// What is the matter with an API server, and whether the balancer knows it.
fn draw_server(facts: &Facts, agent: Agent, outages: &[&Outage]) -> Vec<Bar> {
    let component = facts.components.iter().find(|component| component.part == Part::Process(agent));
    let opinions = component.map_or(&[][..], |component| &component.opinions);
    let periods = outages.iter().map(|outage| outage.period).chain(opinions.iter().map(|(period, _)| *period));
    let instants = Vec::from_iter(BTreeSet::from_iter(periods.flat_map(<[u64; 2]>::from).chain([0, facts.end])));

    let mut bars: Vec<Bar> = Vec::new();
    for pair in instants.windows(2) {
        let period: Period = (pair[0], pair[1]);
        let opinion = opinions.iter().find(|(own, _)| within(period.0, *own)).map(|(_, opinion)| *opinion);
        let outage = outages.iter().find(|outage| within(period.0, outage.period)).map(|outage| name_outage(outage));
        let bar = match (outage.or(opinion.map(|_| "fails")), opinion) {
            (None, _) => Bar::new(period, Tone::Ready, "up").labelled("API server: up").labelled("up"),
            (Some(_), Some(Backend::Down)) => {
                Bar::new(period, Tone::Waiting, "marked down").labelled("API server marked down")
            }
            (Some(what), _) => Bar::new(period, Tone::NotReady, "still gets connections")
                .labelled(format!("API server {what}, still gets connections"))
                .labelled(format!("{what}, still gets connections"))
                .labelled(format!("{what}, still used")),
        };
        match bars.last_mut() {
            Some(last) if last.labels == bar.labels => last.period.1 = period.1,
            _ => bars.push(bar),
        }
    }
    bars
}

/// The roles of a process in its election, and the times in which it does not run.
fn draw_candidate(facts: &Facts, agent: Agent, name: &str, outages: &[&Outage]) -> Vec<Bar> {
    let mut bars = Vec::new();
    for bar in leaders::roles(facts, agent) {
        let role = if bar.tone == Tone::Waiting { "no leader" } else { bar.meaning };
        bars.push(Bar { labels: vec![format!("{name}: {role}"), role.to_owned()], ..bar });
    }
    for outage in outages.iter().filter(|outage| matches!(outage.kind, Some(FaultKind::Down | FaultKind::Hang))) {
        let what = name_outage(outage);
        bars.push(Bar::new(outage.period, Tone::Broken, "down").labelled(format!("{name} {what}")).labelled(what));
    }
    bars
}
