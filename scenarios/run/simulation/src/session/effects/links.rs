//! Whether a fault of links has met a connection or a request.

use std::collections::BTreeMap;

use wavetank_engine::World;
use wavetank_engine::faults::{Fault, FaultId};
use wavetank_engine::kernel::Endpoint;
use wavetank_engine::process::Process;
use wavetank_engine::world::faults::Struck;

use crate::session::Session;

/// The faults that only a later request from outside can meet, or a new connection through the balancer.
pub(super) type Watched = BTreeMap<FaultId, Counts>;

#[derive(Clone, Copy, Debug)]
pub(super) struct Counts {
    /// The number of the session's next request at the start of a fault.
    first: u64,
    /// The same at its end.
    after: Option<u64>,
    /// The connections that the balancer had hindered before its start.
    hindered: u64,
    /// The same at the start of the first fault after its end, which may hinder connections too.
    hindered_before_next: Option<u64>,
}

/// A fault has begun.
pub(in crate::session) fn watch_links(session: &mut Session, id: FaultId) {
    let hindered = session.world.count_hindered_connections();
    for counts in session.effects.watched_links.values_mut().filter(|counts| counts.after.is_some()) {
        counts.hindered_before_next.get_or_insert(hindered);
    }

    let is_of_outside = |part: &Fault| list_ends(part).is_some_and(|ends| ends.contains(&Endpoint::Outside));
    let needs_request = session
        .world
        .fault_log()
        .last()
        .is_some_and(|struck| struck.id == id && struck.parts.iter().all(is_of_outside));
    if needs_request && session.callers.is_unused() && session.processes.values().all(|it| it.exit.is_some()) {
        let counts = Counts { first: session.next_request, after: None, hindered, hindered_before_next: None };
        session.effects.watched_links.insert(id, counts);
    }
}

/// Faults may have ended.
pub(in crate::session) fn note_mended_links(session: &mut Session) {
    for (id, counts) in &mut session.effects.watched_links {
        if session.world.fault_name(*id).is_none() {
            counts.after.get_or_insert(session.next_request);
        }
    }
}

/// What a fault of links has not met, and a hint.
pub(super) fn name_missed(session: &Session, struck: &Struck) -> Option<(&'static str, &'static str)> {
    let world = &session.world;
    let explain = |part: &Fault| {
        let [a, b] = list_ends(part)?;
        explain_unused(world, a, b).or_else(|| explain_unused(world, b, a))
    };
    if struck.parts.iter().all(|part| explain(part).is_some()) {
        return Some(("connection", explain(struck.parts.first()?)?));
    }

    let counts = session.effects.watched_links.get(&struck.id)?;
    // The balancer's opinion of a server outlasts the fault, so a connection that suffers later counts too.
    let is_idle = counts.after.unwrap_or(session.next_request) == counts.first
        && counts.hindered_before_next.unwrap_or(world.count_hindered_connections()) == counts.hindered;
    let hint = "run kubectl while it lasts; functions such as `get` and `pods` send no request";
    (is_idle && session.world.api_clients(0).is_none()).then_some(("request", hint))
}

fn list_ends(part: &Fault) -> Option<[Endpoint; 2]> {
    match part {
        Fault::Cut { from, to } | Fault::Link { from, to, .. } => Some([*from, *to]),
        _ => None,
    }
}

/// Why a client never connects to a server, if that is so.
fn explain_unused(world: &World, client: Endpoint, server: Endpoint) -> Option<&'static str> {
    match (client, server) {
        (Endpoint::Outside, Endpoint::ApiServer(_) | Endpoint::Etcd(_)) => None,
        (Endpoint::Outside, _) => {
            Some("`outside` is the clients of the API servers and of etcd, and sends no `traffic`")
        }
        (Endpoint::ApiServer(number), Endpoint::Etcd(member)) => {
            // An edited manifest may name other members.
            let setup = world.find_next_setup(Process::ApiServer(number));
            let is_other = setup.like.is_some() && !setup.members_of_server(number).contains(&member);
            is_other.then_some("with `like`, an API server uses only the member of etcd on its own machine")
        }
        (Endpoint::ControllerManager(_) | Endpoint::Scheduler(_), Endpoint::ApiServer(number)) => {
            let is_other = world.setup().local_server(client).is_some_and(|own| own != number);
            is_other.then_some("with `like`, the control plane uses only the API server on its own machine")
        }
        _ => None,
    }
}
