//! Starting and ending faults, by the names that scripts use.
//!
//! A fault that begins within a scope ([`Session::open_scope`]) belongs to it. When the scope's time is over, its
//! faults are ended and no others ([`Session::end_faults`]). All faults pass through one function, so new kinds
//! support scopes without extra code; [`wavetank_engine::faults`] describes how to add one.

use std::collections::BTreeSet;

use diagnostics::Diagnostic;
use wavetank_engine::faults::{DropWhen, Fault, FaultId};
use wavetank_engine::kernel::{Duration, Endpoint, Trouble};
use wavetank_engine::objects::Name;
use wavetank_engine::pod_faults::{PodEffect, PodFault, PodSet};
use wavetank_engine::process::Process;
use wavetank_engine::setup::NodeSpec;
use wavetank_engine::trace::fault::{FaultKind, FaultNote, Target};

use super::Session;
use super::effects::{self, Request};
use super::endings::Part;
use super::places::{ETCD, NODE, expect_machine_or_process, find_side, find_struck_processes};
use crate::duration::text as time;
use crate::spec::etcd::DiskSpeed;

/// Groups of faults that end together. Faults of plain calls belong to no scope.
#[derive(Clone, Debug, Default)]
pub(super) struct Scopes {
    /// The open scopes, innermost last. `None` keeps new faults out of the enclosing scope.
    open: Vec<Option<Vec<FaultId>>>,
    /// Every fault that has ever belonged to a scope.
    owned: BTreeSet<FaultId>,
}

impl Session {
    /// Opens a scope that collects the faults begun from now on. With `owns` false they belong to no scope.
    pub fn open_scope(&mut self, owns: bool) {
        self.scopes.open.push(owns.then(Vec::new));
    }

    /// Closes the innermost scope and returns its faults.
    pub fn close_scope(&mut self) -> Vec<FaultId> {
        self.scopes.open.pop().flatten().unwrap_or_default()
    }

    /// Ends faults and returns the names of those that were still active.
    pub fn end_faults(&mut self, faults: &[FaultId]) -> Vec<String> {
        let names = faults.iter().filter_map(|id| self.world.fault_name(*id)).filter(|name| !name.is_empty());
        let over = names.map(str::to_owned).collect();
        self.world.end_faults(faults);
        self.undo_ended_faults();
        self.world.cut_traffic_results();
        self.observe();
        over
    }

    /// The transcript's text for a fault that has just ended.
    pub fn end_text(&self, fault: &str) -> String {
        let note = self.world.fault_log().iter().rfind(|struck| *struck.name == *fault).map(|struck| &struck.note);
        let down = note.filter(|note| matches!(note.kind(), Some(FaultKind::Down | FaultKind::NoPower)));
        let Some(subject) = down.and_then(|note| note.names.first()) else { return format!("ended: {fault}") };
        let has_power = |node: &u32| !self.world.powerless().any(|other| other == *node);
        if let Some(Ok(nodes)) = self.machines(subject)
            && nodes.iter().all(has_power)
        {
            return format!("{subject} has power again");
        }
        let kept_down = |process: &Process| {
            self.world.faults_in_force().any(|(.., parts)| parts.iter().any(|part| part.keeps_down(*process)))
        };
        match self.processes_of(subject) {
            Ok(processes) if !processes.iter().any(kept_down) => format!("{subject} is started again"),
            _ => format!("ended: {fault}"),
        }
    }

    /// Begins a fault. Its name is for readers; reports go by its parts.
    pub fn begin_fault(&mut self, name: &str, parts: Vec<Fault>) -> FaultId {
        self.begin_fault_of(&[], name, parts)
    }

    /// The same for a fault whose targets the script has called by these names.
    pub(super) fn begin_fault_of(&mut self, names: &[&str], label: &str, parts: Vec<Fault>) -> FaultId {
        self.begin_described(FaultNote::new(label, names), parts)
    }

    /// All faults pass through here.
    fn begin_described(&mut self, note: FaultNote, parts: Vec<Fault>) -> FaultId {
        let id = self.world.begin_fault(note, parts);
        self.world.cut_traffic_results();
        self.observe();
        self.endings.started(Part::Fault(id));
        effects::note(self, Request::Fault(id));
        effects::watch_links(self, id);
        if let Some(Some(scope)) = self.scopes.open.last_mut() {
            scope.push(id);
            self.scopes.owned.insert(id);
        }
        id
    }

    /// Whether new faults belong to a scope and will be ended with it.
    pub(super) fn scoped(&self) -> bool {
        matches!(self.scopes.open.last(), Some(Some(_)))
    }

    /// Ends faults of plain calls that a new call replaces: those with only parts of this kind.
    pub(super) fn replace(&mut self, which: impl Fn(&Fault) -> bool) {
        if self.scoped() {
            return;
        }
        let faults = self.world.faults_in_force();
        let over = faults.filter(|(id, _, parts)| !self.scopes.owned.contains(id) && parts.iter().all(&which));
        let over: Vec<FaultId> = over.map(|(id, ..)| id).collect();
        for id in over {
            self.world.end_fault(id);
        }
    }

    fn lose_power(&mut self, name: &str, nodes: Vec<u32>, gently: bool) -> Result<String, Diagnostic> {
        if gently {
            let texts: Result<Vec<String>, Diagnostic> = nodes.iter().map(|node| self.shut_down_node(*node)).collect();
            return Ok(texts?.join("\n"));
        }
        self.begin_fault_of(&[name], &format!("{name}{DOWN}"), nodes.into_iter().map(Fault::NoPower).collect());
        Ok(format!("{name} loses power"))
    }

    /// Ends all link, disk, CPU and clock faults.
    pub fn heal(&mut self) -> String {
        let over = self.world.heal();
        self.undo_ended_faults();
        match over.is_empty() {
            true => "nothing to heal".to_owned(),
            false => format!("healed: {}", over.join("; ")),
        }
    }

    /// The API server's clients that have watches.
    fn watching(&self, name: &str) -> Result<Vec<Endpoint>, Diagnostic> {
        if name == "kube-proxy" {
            let nodes = self.world().setup().nodes.iter();
            let proxies = Vec::from_iter(nodes.filter_map(|node| self.one(&format!("{name}/{}", node.name))));
            if !proxies.is_empty() {
                return Ok(proxies);
            }
        }
        let mut clients = Vec::from_iter(find_struck_processes(self, name)?.into_iter().map(Process::endpoint));
        clients.retain(|client| !matches!(client, Endpoint::Etcd(_) | Endpoint::ApiServer(_)));
        match clients.is_empty() {
            true => Err(Diagnostic::new(format!("`{name}` does not watch the API server"))
                .with_plain_hint("use kube-scheduler, kube-controller-manager or kubelet/NODE")),
            false => Ok(clients),
        }
    }

    fn member(&self, name: &str, what: &str) -> Result<u8, Diagnostic> {
        let members = self.world().etcd().len();
        self.etcd_number(name).ok_or_else(|| match self.endpoints(name) {
            Ok(_) => {
                Diagnostic::new(format!("only members of etcd {what}: etcd-0 to etcd-{}", members.saturating_sub(1)))
            }
            Err(error) => error,
        })
    }

    /// The factors by which a disk is slower than the profile's: fsync, and time per KiB.
    fn factors(&self, speed: DiskSpeed) -> (f64, f64) {
        let costs = &self.world.setup().profile.etcd.costs;
        let fsync = costs.fsync.median();
        let per_kib = costs.fsync_per_kib;
        let slower = speed.fsync.map_or(1.0, |wanted| wanted.as_millis_f64() / fsync.as_millis_f64().max(1e-6));
        let narrower = speed.bandwidth.map_or(1.0, |bytes| {
            let ms = 1_024.0 * 1_000.0 / bytes.max(1) as f64;
            ms / per_kib.as_millis_f64().max(1e-9)
        });
        (slower, narrower)
    }

    /// All pairs of one of `from` and one of `to`. A machine's links within itself stay whole.
    fn pairs(&self, from: &[&str], to: &[&str]) -> Result<Vec<(Endpoint, Endpoint)>, Diagnostic> {
        let setup = self.world().setup();
        let machine = |end: Endpoint| setup.machine_of(Process::at(end)?);
        let is_local = |a: Endpoint, b: Endpoint| machine(a).is_some() && machine(a) == machine(b);

        let mut pairs = Vec::new();
        for a in from {
            let these = find_side(self, a)?;
            for b in to {
                let those = find_side(self, b)?;
                let is_of_machines = these.is_of_machines || those.is_of_machines;
                let all = these.ends.iter().flat_map(|a| those.ends.iter().map(|b| (*a, *b)));
                let before = pairs.len();
                pairs.extend(all.filter(|(a, b)| a != b && !(is_of_machines && is_local(*a, *b))));
                if pairs.len() == before {
                    return Err(explain_missing_link(a, b, is_of_machines && these.ends != those.ends));
                }
            }
        }
        Ok(pairs)
    }

    /// Adds a node to the running cluster; `value` is an entry of the cluster's `nodes`.
    pub fn add_node(&mut self, value: &serde_json::Value) -> Result<String, Diagnostic> {
        let setup = self.world().setup();
        let count = setup.nodes.len();
        let planes = setup.control_planes();
        let mut plain = NodeSpec::plain(count);
        if let Some(like) = setup.like {
            plain.name = like.worker(count as u32 - planes, planes);
        }
        let mut value = value.clone();
        let mut static_pods = Vec::new();
        if let Some(like) = value.as_object_mut().and_then(|map| map.remove("like")) {
            let known = setup.nodes.iter().find(|node| like.as_str() == Some(&node.name));
            let known = known.ok_or_else(|| format!("`like` names the node {like}, which does not exist"))?;
            plain = crate::spec::like::another(known, plain.name, setup);
            static_pods = crate::spec::like::static_pods(known, setup);
        }
        let spec = crate::spec::read_node(plain, &value)?;
        let name = spec.name.clone();
        let input = self.world.note_input(&format!("new node {name}"));
        let number = self.world.because(input, |world| world.add_node(spec));
        let number = number.ok_or_else(|| format!("there is already a node `{name}`"))?;
        for (file, pod) in static_pods {
            self.world.because(input, |world| world.set_static_pod(number, &file, Some(&pod)));
        }
        Ok(format!("{name} joins the cluster"))
    }

    /// Stops a process, or each of a group, until [`Session::restart`]; `gently` is SIGTERM, else SIGKILL. A whole node
    /// (`node/worker-2`, `zone/a`) loses its power, and its containers with it.
    pub fn crash(&mut self, name: &str, gently: bool) -> Result<String, Diagnostic> {
        if self.names_pods(name) {
            return if gently { self.terminate_pods(name) } else { self.crash_pods(name) }
                .map_err(|error| error.diagnostic());
        }
        expect_machine_or_process(self, name)?;
        if let Some(nodes) = self.machines(name) {
            return self.lose_power(name, nodes?, gently);
        }
        let processes = self.processes_of(name)?;
        if !self.scoped() && !processes.iter().any(|process| self.world.is_running(*process)) {
            return Err(Diagnostic::new(format!("`{name}` is not running"))
                .with_plain_hint(format!("start it with restart(\"{name}\")")));
        }
        let parts = processes.into_iter().map(|process| Fault::Down { process, gently }).collect();
        self.begin_fault_of(&[name], &format!("{name}{DOWN}"), parts);
        Ok(format!("{name} {}", if gently { "is terminated (SIGTERM)" } else { "is killed (SIGKILL)" }))
    }

    /// Starts a process or a group again and puts it back under supervision. Whole nodes (`node/worker-2`) boot.
    pub fn restart(&mut self, name: &str) -> Result<String, Diagnostic> {
        if self.names_pods(name) {
            return self.revive_pods(name, true).map_err(|error| error.diagnostic());
        }
        expect_machine_or_process(self, name)?;
        let machines = self.machines(name).transpose()?.unwrap_or_default();
        let processes = self.processes_of(name)?;
        let supervised = self.world.setup().supervised;
        // A node that is shutting down boots after it is off. A process on it starts now and stops with the node.
        let later: Vec<u32> = machines.into_iter().filter(|node| self.world.boot_after_shutdown(*node)).collect();
        let waits = |process: &Process| later.iter().any(|node| *process == Process::Kubelet(*node));
        let world = &self.world;
        let is_down = |process: Process| !world.is_running(process) || world.is_shutting_down(process);
        let started = processes.iter().any(|process| !waits(process) && is_down(*process));
        if !started && later.is_empty() {
            return Err(format!("`{name}` is already running").into());
        }
        let going_off: Vec<u32> = self.world.going_off().collect();
        self.world.mended(|part| {
            let goes_on = matches!(part, Fault::ShutDown(node) if going_off.contains(node) && !later.contains(node));
            !goes_on && processes.iter().any(|process| part.keeps_down(*process))
        });
        for process in processes.iter().filter(|process| !waits(process)) {
            if self.world.start(*process) {
                self.world.supervise(*process, supervised);
            }
        }
        Ok(match (started, later.is_empty()) {
            (true, true) => format!("{name} is started"),
            (false, _) => format!("{name} boots as soon as it has shut down"),
            (true, false) => format!("{name} is started; machines that are shutting down boot as soon as they are off"),
        })
    }

    /// Hangs a process, or each of a group: it handles no events until [`Session::resume`]. The pods of a whole machine
    /// hang with its processes.
    pub fn hang(&mut self, name: &str) -> Result<String, Diagnostic> {
        if self.names_pods(name) {
            return self.hang_pods(name).map_err(|error| error.diagnostic());
        }
        let processes = find_struck_processes(self, name)?;
        let can = |process: &Process| self.world.is_running(*process) && !self.world.is_hanging(*process);
        if !self.scoped() && !processes.iter().any(can) {
            return Err(match processes.iter().any(|process| self.world.is_running(*process)) {
                true => Diagnostic::new(format!("`{name}` already hangs"))
                    .with_plain_hint(format!("let it continue with resume(\"{name}\")")),
                false => Diagnostic::new(format!("`{name}` is not running"))
                    .with_plain_hint(format!("start it with restart(\"{name}\")")),
            });
        }
        let mut parts = Vec::from_iter(processes.into_iter().map(Fault::Hangs));
        for node in name_machines(self, name) {
            let machine = format!("{NODE}{node}");
            parts.push(Fault::Pods(PodFault::new(PodSet::OnNode(node), &machine, PodEffect::Hang).into()));
        }
        self.begin_fault_of(&[name], &format!("{name}{HANGS}"), parts);
        Ok(format!("{name} hangs (SIGSTOP)"))
    }

    /// Ends the hang of a process, or of each of a group.
    pub fn resume(&mut self, name: &str) -> Result<String, Diagnostic> {
        if self.names_pods(name) {
            return self.revive_pods(name, false).map_err(|error| error.diagnostic());
        }
        let processes = find_struck_processes(self, name)?;
        let machines = name_machines(self, name);
        let freezes = |part: &Fault| part.find_frozen_node().is_some_and(|node| machines.contains(node));
        let has_frozen_pods = self.world.faults_in_force().any(|(.., parts)| parts.iter().any(freezes));
        if !has_frozen_pods && !processes.iter().any(|process| self.world.is_hanging(*process)) {
            return Err(format!("`{name}` does not hang").into());
        }
        self.world.mended(|part| freezes(part) || matches!(part, Fault::Hangs(process) if processes.contains(process)));
        for process in &processes {
            self.world.resume(*process);
        }
        Ok(format!("{name} continues (SIGCONT)"))
    }

    /// Cuts every link from one of `from` to one of `to`; with `both`, the opposite direction as well.
    pub fn cut(&mut self, from: &[&str], to: &[&str], both: bool) -> Result<String, Diagnostic> {
        if let Some(begun) = self.disturb_pods(from, to, None) {
            return begun.map_err(|error| error.diagnostic());
        }
        let pairs = self.pairs(from, to)?;
        let names = [from, to].concat();
        let from = listed(from);
        let to = listed(to);
        let name = match both {
            true => format!("{from} cut off from {to}"),
            false => format!("{from} cannot send to {to}"),
        };
        let directions = |(a, b)| [Some(Fault::Cut { from: a, to: b }), both.then_some(Fault::Cut { from: b, to: a })];
        let senders: BTreeSet<Endpoint> = pairs.iter().map(|(sender, _)| *sender).collect();
        let parts: Vec<Fault> = pairs.into_iter().flat_map(directions).flatten().collect();

        let mut fault = FaultNote::new(&name, &names);
        fault.cut_off.extend(senders.into_iter().filter_map(|sender| Target::at(sender, self.world.setup())));
        self.begin_described(fault, parts);
        Ok(if both { format!("network partition: {name}") } else { name })
    }

    /// Makes every link between one of `a` and one of `b` lossy or slow, in both directions.
    pub fn trouble(&mut self, a: &[&str], b: &[&str], trouble: Trouble, what: &str) -> Result<String, Diagnostic> {
        if let Some(begun) = self.disturb_pods(a, b, Some((trouble, what))) {
            return begun.map_err(|error| error.diagnostic());
        }
        let pairs = self.pairs(a, b)?;
        let name = format!("{what} between {} and {}", a.join(", "), b.join(", "));
        if !self.scoped() {
            // A plain call replaces all earlier faults of plain calls on the same links.
            let links = |part: &Fault| {
                let Fault::Link { from, to, .. } = part else { return false };
                pairs.contains(&(*from, *to)) || pairs.contains(&(*to, *from))
            };
            self.replace(links);
        }
        let directions = |(a, b)| [Fault::Link { from: a, to: b, trouble }, Fault::Link { from: b, to: a, trouble }];
        self.begin_fault_of(&[a, b].concat(), &name, pairs.iter().copied().flat_map(directions).collect());
        Ok(name)
    }

    /// Changes the speed of an etcd member's disk.
    pub fn disk(&mut self, name: &str, speed: DiskSpeed) -> Result<String, Diagnostic> {
        if name == ETCD {
            // Each member has a fault of its own, which a later call for that member replaces.
            let lines = (0..self.world.etcd().len()).map(|member| self.disk(&format!("{ETCD}-{member}"), speed));
            return Ok(lines.collect::<Result<Vec<_>, _>>()?.join("\n"));
        }
        let member = self.member(name, "have a disk")?;
        self.replace(|part| matches!(part, Fault::Disk { member: other, .. } if *other == member));
        let (slower, narrower) = self.factors(speed);
        let fsync = speed.fsync.map(|fsync| format!("fsync {}", time(fsync.as_nanos())));
        let bandwidth = speed.bandwidth.map(|bytes| format!("{} MB/s", bytes / 1_000_000));
        let what: Vec<String> = fsync.into_iter().chain(bandwidth).collect();
        let what = what.join(", ");
        let part = Fault::Disk { member, slower, narrower };
        if slower <= 1.0 && narrower <= 1.0 {
            let what = if what.is_empty() { "as in the profile".to_owned() } else { what };
            self.begin_fault("", vec![part]);
            return Ok(format!("disk of {name}: {what}"));
        }
        let fault = format!("slow disk of {name} ({what})");
        self.begin_fault_of(&[name], &fault, vec![part]);
        Ok(fault)
    }

    /// Fills the disk of an etcd member, or of each of a group.
    pub fn full_disk(&mut self, name: &str) -> Result<String, Diagnostic> {
        let members: Vec<u8> = match self.endpoints(name)?.into_iter().map(etcd_member).collect() {
            Some(members) => members,
            None => vec![self.member(name, "have a disk")?],
        };
        let fault = format!("full disk of {name}");
        self.begin_fault_of(&[name], &fault, members.into_iter().map(Fault::FullDisk).collect());
        Ok(fault)
    }

    /// Makes all work of a process, or of each of a group, take `factor` times as long; 1 restores the profile.
    pub fn slow_cpu(&mut self, name: &str, factor: f64) -> Result<String, Diagnostic> {
        let processes = find_struck_processes(self, name)?;
        self.replace(|part| matches!(part, Fault::Cpu { process, .. } if processes.contains(process)));
        let hundredths = (factor * 100.0).round() as u64;
        let parts = processes.iter().map(|process| Fault::Cpu { process: *process, hundredths }).collect();
        if factor <= 1.0 {
            self.begin_fault("", parts);
            return Ok(format!("CPU of {name}: as in the profile"));
        }
        let fault = format!("slow CPU of {name} (×{factor})");
        self.begin_fault_of(&[name], &fault, parts);
        Ok(fault)
    }

    /// Offsets the clock of a process, or of each of a group; 0 corrects it. [ns]
    pub fn clock_skew(&mut self, name: &str, by: i64) -> Result<String, Diagnostic> {
        let mut processes = find_struck_processes(self, name)?;
        processes.retain(|process| !matches!(process, Process::Etcd(_)));
        if processes.is_empty() {
            return Err(Diagnostic::new(
                "etcd does not use the wall clock: its leases and elections measure elapsed time",
            )
            .with_plain_hint(
                "clock_skew works on kube-apiserver, kube-controller-manager, kube-scheduler and kubelet/NODE",
            ));
        }
        self.replace(|part| matches!(part, Fault::Clock { process, .. } if processes.contains(process)));
        let parts = processes.iter().map(|process| Fault::Clock { process: *process, by }).collect();
        if by == 0 {
            self.begin_fault("", parts);
            return Ok(format!("clock of {name}: correct"));
        }
        let sign = if by < 0 { "-" } else { "+" };
        let fault = format!("clock of {name} {sign}{}", time(by.unsigned_abs()));
        self.begin_fault_of(&[name], &fault, parts);
        Ok(fault)
    }

    /// Delays the watch events of a client.
    pub fn watch_delay(&mut self, name: &str, by: Duration) -> Result<String, Diagnostic> {
        let clients = self.watching(name)?;
        self.replace(|part| matches!(part, Fault::WatchDelay { client, .. } if clients.contains(client)));
        if by == Duration::ZERO {
            return Ok(format!("watches of {name}: no delay"));
        }
        let fault = format!("watches of {name} delayed (+{})", time(by.as_nanos()));
        self.begin_fault_of(
            &[name],
            &fault,
            clients.into_iter().map(|client| Fault::WatchDelay { client, by }).collect(),
        );
        Ok(fault)
    }

    /// Interrupts the watches of a client repeatedly.
    pub fn watch_drop(&mut self, name: &str, when: DropWhen, expired: bool) -> Result<String, Diagnostic> {
        let clients = self.watching(name)?;
        self.replace(|part| matches!(part, Fault::WatchDrop { client, .. } if clients.contains(client)));
        let often = match when {
            DropWhen::Every(every) => format!("every {}", time(every.as_nanos())),
            DropWhen::Share(share) => format!("{} % of deliveries", (share * 1e6).round() / 1e4),
        };
        let how = if expired { "expire" } else { "break" };
        let fault = format!("watches of {name} {how} ({often})");
        let part = |client| Fault::WatchDrop { client, when, expired };
        self.begin_fault_of(&[name], &fault, clients.into_iter().map(part).collect());
        Ok(fault)
    }
}

fn explain_missing_link(a: &str, b: &str, is_within_machine: bool) -> Diagnostic {
    if a == b {
        Diagnostic::new(format!("`{a}` has no link to itself"))
    } else if is_within_machine {
        Diagnostic::new(format!("`{a}` and `{b}` are on one machine, whose own links stay whole"))
            .with_plain_hint("name two processes, such as \"kubelet/NODE\" and \"kube-apiserver\"")
    } else {
        Diagnostic::new(format!("`{a}` and `{b}` are the same: there is no link between them"))
    }
}

/// The nodes of a name that means whole machines; none for other names.
fn name_machines(session: &Session, name: &str) -> Vec<Name> {
    let nodes = session.machines(name).and_then(Result::ok).unwrap_or_default();
    nodes.into_iter().map(|node| session.world().setup().nodes[node as usize].name.clone()).collect()
}

fn etcd_member(endpoint: Endpoint) -> Option<u8> {
    if let Endpoint::Etcd(member) = endpoint { Some(member) } else { None }
}

/// The names in a sentence: `a, b and c`.
fn listed(names: &[&str]) -> String {
    match names {
        [first @ .., last] if !first.is_empty() => format!("{} and {last}", first.join(", ")),
        _ => names.concat(),
    }
}

/// Suffix of the name of a fault that ends with `restart`, not with `heal`.
pub(super) const DOWN: &str = " down";
/// Suffix of the name of a fault that ends with `resume`.
const HANGS: &str = " hangs";

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::session::{Nanos, Overrides};

    fn session() -> Session {
        let spec = json!({"nodes": 2, "etcd": 3});
        Session::create(&spec, &Overrides::default()).unwrap_or_else(|error| panic!("{error}"))
    }

    /// Duration of a write, including the start of kubectl. [ns]
    fn write(session: &mut Session, name: &str) -> Nanos {
        let began = session.now();
        let process = session.start_kubectl(["create", "namespace", name].map(String::from).to_vec(), None);
        while session.poll(process).is_none() {
            assert!(session.step(), "nothing left to happen");
        }
        session.now() - began
    }

    #[test]
    fn names_are_those_people_use_and_a_wrong_one_is_answered() {
        let session = session();
        assert_eq!(session.endpoint("etcd-2"), Ok(Endpoint::Etcd(2)));
        assert_eq!(session.endpoint("worker-2"), Ok(Endpoint::Kubelet(1)));
        let text = session.endpoint("kube-api-server").unwrap_err().to_string();
        assert!(text.contains("there is no `kube-api-server`") && text.contains("did you mean"), "{text}");
        assert!(session.endpoint("etcd-3").is_err());
    }

    #[test]
    fn a_cut_is_in_force_until_it_is_healed() {
        let mut session = session();
        assert_eq!(
            session.cut(&["etcd-0"], &["etcd-1", "etcd-2"], true),
            Ok("network partition: etcd-0 cut off from etcd-1 and etcd-2".to_owned())
        );
        assert!(session.cut(&["etcd-0"], &["etcd-0"], true).is_err());
        assert_eq!(session.world().faults().collect::<Vec<_>>(), ["etcd-0 cut off from etcd-1 and etcd-2"]);
        assert_eq!(session.world().unhealthy_links().len(), 4);
        assert_eq!(session.heal(), "healed: etcd-0 cut off from etcd-1 and etcd-2");
        assert_eq!((session.world().faults().count(), session.world().unhealthy_links().len()), (0, 0));
        assert_eq!(session.heal(), "nothing to heal");
    }

    #[test]
    fn what_hangs_goes_on_when_it_is_told_to() {
        let mut session = session();
        assert_eq!(session.hang("kube-scheduler"), Ok("kube-scheduler hangs (SIGSTOP)".to_owned()));
        assert!(
            session.hang("kube-scheduler").is_err_and(|text| text.to_string().contains("resume(\"kube-scheduler\")"))
        );
        assert_eq!(session.heal(), "nothing to heal");
        assert_eq!(session.world().faults().collect::<Vec<_>>(), ["kube-scheduler hangs"]);
        assert_eq!(session.resume("kube-scheduler"), Ok("kube-scheduler continues (SIGCONT)".to_owned()));
        assert!(session.resume("kube-scheduler").is_err());
        assert!(session.hang("kubelet/worker-1").is_ok() && session.crash("kubelet/worker-1", false).is_ok());
        assert_eq!(session.world().faults().collect::<Vec<_>>(), ["kubelet/worker-1 down"]);
        assert!(session.hang("kubelet/worker-1").is_err_and(|text| text.to_string().contains("is not running")));
        assert_eq!(session.slow_cpu("kube-apiserver", 2.5), Ok("slow CPU of kube-apiserver (×2.5)".to_owned()));
        assert_eq!(session.heal(), "healed: slow CPU of kube-apiserver (×2.5)");
    }

    #[test]
    fn a_machine_that_is_started_again_starts_its_proxy_unless_a_fault_keeps_that_down() {
        let spec = json!({"nodes": 2, "kube_proxy": true});
        let mut session = Session::create(&spec, &Overrides::default()).unwrap_or_else(|error| panic!("{error}"));
        let later = |session: &mut Session| session.run_until(session.now() + 10_000_000_000);
        let runs = |session: &Session, node: u32| session.world().is_running(Process::Proxy(node));
        later(&mut session);
        assert!(runs(&session, 0) && runs(&session, 1));
        assert!(session.crash("kube-proxy/worker-2", false).is_ok());
        for node in ["node/worker-1", "node/worker-2"] {
            assert!(session.crash(node, false).is_ok());
            later(&mut session);
            assert!(session.restart(node).is_ok());
        }
        later(&mut session);
        assert!(runs(&session, 0), "it has come with its machine");
        assert!(!runs(&session, 1), "it was killed by itself, and nobody has started it");
        assert!(session.restart("kube-proxy/worker-2").is_ok() && runs(&session, 1));
    }

    #[test]
    fn who_is_to_run_again_during_a_shutdown_boots_after_it() {
        let spec = json!({"nodes": 1, "kubelet": {"shutdown_grace_period": "20s"}});
        let mut session = Session::create(&spec, &Overrides::default()).unwrap_or_else(|error| panic!("{error}"));
        let later = |session: &mut Session, seconds: u64| session.run_until(session.now() + seconds * 1_000_000_000);
        let faults = |session: &Session| session.world().faults().map(str::to_owned).collect::<Vec<_>>();
        later(&mut session, 5);
        assert!(session.shut_down("node/worker-1").is_ok());
        assert!(
            session.crash("kubelet/worker-1", false).is_ok(),
            "its kubelet is killed, and nothing holds the machine up"
        );
        assert_eq!(session.restart("kubelet/worker-1"), Ok("kubelet/worker-1 is started".to_owned()));
        assert_eq!(
            faults(&session),
            ["shutdown of node/worker-1"],
            "the kubelet runs, the machine goes off all the same"
        );
        later(&mut session, 5);
        assert_eq!((session.world().boots(0), faults(&session).len()), (Some(1), 1));
        assert_eq!(session.restart("node/worker-1"), Ok("node/worker-1 is started".to_owned()));
        later(&mut session, 5);
        assert!(session.shut_down("node/worker-1").is_ok());
        let boots = Ok("node/worker-1 boots as soon as it has shut down".to_owned());
        assert_eq!(session.restart("node/worker-1"), boots);
        assert_eq!(faults(&session), Vec::<String>::new());
        later(&mut session, 30);
        assert_eq!(session.world().boots(0), Some(2));
        assert!(session.restart("node/worker-1").is_err(), "it runs");
    }

    #[test]
    fn a_slow_disk_is_slow_until_it_is_replaced() {
        let mut session = session();
        let quick = write(&mut session, "a");
        let speed = |ms| DiskSpeed { fsync: Some(Duration::from_millis(ms)), bandwidth: None };
        for member in ["etcd-0", "etcd-1", "etcd-2"] {
            assert_eq!(session.disk(member, speed(400)), Ok(format!("slow disk of {member} (fsync 400ms)")));
        }
        let slow = write(&mut session, "b");
        assert!(slow > quick + 200_000_000, "{slow} after {quick}");
        for member in ["etcd-0", "etcd-1", "etcd-2"] {
            assert_eq!(session.disk(member, speed(1)), Ok(format!("disk of {member}: fsync 1ms")));
        }
        session.run_until(session.now() + 5_000_000_000);
        let again = write(&mut session, "c");
        assert!(again < quick + 50_000_000, "{again} after {quick}");
        assert!(
            session.disk("worker-1", speed(1)).is_err_and(|text| text.to_string().contains("only members of etcd"))
        );
    }
}
