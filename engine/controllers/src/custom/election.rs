//! Leader election of a custom controller. Its caches always sync; its workers run only while it leads.
//!
//! Models: sigs.k8s.io/controller-runtime v0.24 pkg/manager (LeaderElectionReleaseOnCancel off), client-go's
//! leaderelection.

use super::{CustomController, CustomEvent};
use kernel::Instant;
use objects::Uid;
use objects::event::EventType;
use protocol::client::Connection;
use protocol::client::leader::{Election, LAST_WORDS, LeaderElection, Turn};
use protocol::event::Effects;
use protocol::request::Reply;
use protocol::setup::Setup;
use protocol::trace::{Note, What};

impl CustomController {
    /// Whether its workers may run: it leads, or it has no leader election.
    pub fn leading(&self) -> bool {
        self.running && self.election.as_ref().is_none_or(LeaderElection::leading)
    }

    /// Its side of the leader election, with the connection for that.
    pub fn candidate(&mut self) -> Option<(&mut LeaderElection, &mut Connection)> {
        Some((self.election.as_mut()?, &mut self.connection))
    }

    /// Joins the leader election, if the controller has one.
    pub(super) fn stand(&mut self, setup: &Setup, out: &mut Effects) {
        if !self.spec.elects {
            return;
        }
        let place = u64::from(self.number) << 56 | out.now().as_nanos();
        let mut rng = setup.rng(&self.spec.name, "identity", "", place);
        let uid = Uid::random(u128::from(rng.bits()) << 64 | u128::from(rng.bits()));
        let name = self.process_name();
        let host = name.rsplit('/').next().unwrap_or_default();
        let identity = format!("{host}_{uid}").into();
        self.election = Some(LeaderElection::new(self.agent(), Election::of(&self.spec.name), identity));
        self.elect(setup, out);
    }

    pub(super) fn elect(&mut self, setup: &Setup, out: &mut Effects) {
        if let Some(election) = &mut self.election {
            let due = election.due();
            let turn = election.tick(&mut self.connection, setup, out);
            self.turned(turn, due, setup, out);
        }
    }

    /// Handles a reply. Returns whether it belonged to the leader election.
    pub(super) fn elected(&mut self, reply: &Reply, setup: &Setup, out: &mut Effects) -> bool {
        let Some(election) = &mut self.election else { return false };
        let due = election.due();
        let turn = election.reply(reply.number, &reply.result, &mut self.connection, setup, out);
        if let Some(turn) = turn {
            self.turned(turn, due, setup, out);
        }
        turn.is_some()
    }

    /// Handles the result of an election step, which was due at `due`.
    fn turned(&mut self, turn: Turn, due: Instant, setup: &Setup, out: &mut Effects) {
        let Some(election) = &self.election else { return };
        if election.due() != due && turn != Turn::Lost {
            out.at(election.due(), self.event(CustomEvent::Elect));
        }
        let lease = election.reference();
        let identity = election.identity().clone();
        let agent = self.agent();
        let outcome = match turn {
            Turn::Same | Turn::Ended => return,
            Turn::Won => "became leader",
            Turn::Lost => "stopped leading",
        };
        if turn == Turn::Won {
            out.note(Note::new(agent, What::Leading));
        }
        let message = format!("{identity} {outcome}").into();
        self.recorder.record(agent, lease, EventType::Normal, "LeaderElection", message, out);
        self.send_events(out);
        match turn {
            Turn::Won => self.work(setup, out),
            _ => out.after(LAST_WORDS, self.event(CustomEvent::Exit)),
        }
    }
}
