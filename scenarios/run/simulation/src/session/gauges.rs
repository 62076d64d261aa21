//! Follows etcd's members and the lengths of the queues for the page of a run.
//!
//! It looks every 50 ms at first; whenever that has become many looks, half as often.

use wavetank_engine::World;
use wavetank_engine::etcd::raft::Role;
use wavetank_reports::player::history::{History, Micros, TrackId};

/// First interval between two looks. [µs]
const INTERVAL: Micros = 50_000;
/// Number of looks after which the interval doubles.
const LOOKS: u32 = 4_000;
/// What is followed of a member of etcd.
const MEMBER: [&str; 4] = ["role", "term", "revision", "size"];
/// The parts of a scheduler's queue.
const SCHEDULER: [&str; 4] = ["", ", in back-off", ", unschedulable", ", gated"];

#[derive(Clone, Debug)]
pub(super) struct Gauges {
    next_look: Micros,
    interval: Micros,
    looks: u32,
    members: Vec<[TrackId; MEMBER.len()]>,
    schedulers: Vec<[TrackId; SCHEDULER.len()]>,
    controllers: Vec<TrackId>,
}

impl Default for Gauges {
    fn default() -> Self {
        Gauges {
            next_look: 0,
            interval: INTERVAL,
            looks: 0,
            members: Vec::new(),
            schedulers: Vec::new(),
            controllers: Vec::new(),
        }
    }
}

impl Gauges {
    /// Looks if it is due before `at`. Nothing changes until then, so one look is enough.
    pub fn advance(&mut self, world: &World, at: Micros, history: &mut History) {
        if self.next_look >= at {
            return;
        }
        self.look(world, history);
        self.looks += 1;
        if self.looks.is_multiple_of(LOOKS) {
            self.interval *= 2;
        }
        self.next_look = at.next_multiple_of(self.interval).max(self.next_look + self.interval);
    }

    fn look(&mut self, world: &World, history: &mut History) {
        let at = self.next_look;
        for (place, member) in world.etcd().iter().enumerate() {
            if self.members.len() == place {
                self.members.push(MEMBER.map(|measure| history.track(&format!("etcd-{}", member.number()), measure)));
            }
            let role = match (member.running(), member.raft().role()) {
                (false, _) => 0,
                (_, Role::Follower) => 1,
                (_, Role::PreCandidate | Role::Candidate) => 2,
                (_, Role::Leader) => 3,
            };
            let values = [role, member.raft().term(), member.store().revision(), member.database().size()];
            self.members[place].iter().zip(values).for_each(|(track, value)| history.measure(*track, at, value));
        }
        for (place, scheduler) in world.schedulers().iter().enumerate() {
            if self.schedulers.len() == place {
                let name = if place == 0 { "scheduler".to_owned() } else { format!("scheduler {}", place + 1) };
                self.schedulers.push(SCHEDULER.map(|part| history.track(&format!("{name}{part}"), "queue")));
            }
            let values = scheduler.waiting();
            self.schedulers[place]
                .iter()
                .zip(values)
                .for_each(|(track, value)| history.measure(*track, at, value as u64));
        }
        let mut waiting: Vec<(&str, usize)> = Vec::new();
        for manager in world.controller_managers() {
            for (place, (controller, count)) in manager.waiting().into_iter().enumerate() {
                match waiting.get_mut(place) {
                    Some(known) => known.1 += count,
                    None => waiting.push((controller.name(), count)),
                }
            }
        }
        for (place, (name, count)) in waiting.into_iter().enumerate() {
            if self.controllers.len() == place {
                self.controllers.push(history.track(name, "queue"));
            }
            history.measure(self.controllers[place], at, count as u64);
        }
    }
}
