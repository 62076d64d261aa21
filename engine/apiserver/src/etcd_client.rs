//! The API server's connections to etcd, with the retries of etcd's client library.
//!
//! Every kind has its own client, so after a failure they reconnect at different times. A call waits for its
//! connection: while no member is reachable it blocks until the request's deadline. When a connection breaks, the
//! writes on it fail, because their result is unknown; reads are repeated, and a watch is resumed. The client tries the
//! next member at once; when all have refused, gRPC backs off: 1 s, then 1.6 times as long, ± 20 %, at most 2 min.
//! Writes that are under way when the client turns to another member, because its watch was cancelled, stay with
//! theirs. On a node of the control plane, a server knows only the member on that node.
//!
//! Models: etcd v3.6 client/v3/{client,retry,retry_interceptor,watch}.go; kubernetes v1.36.2
//! staging/src/k8s.io/apiserver/pkg/storage/storagebackend/factory/etcd3.go.
//! Left out, in the limits as "one etcd member at a time": using all members in turn.

mod reconnecting;

use std::collections::BTreeMap;

use super::ApiServerEvent;
use etcd::{Code, EtcdError, EtcdEvent, KeyRange, Reply, Request, Response, WatchReply, WatchRequest};
use kernel::out::RecordId;
use kernel::{Duration, Endpoint};
use objects::Kind;
use protocol::event::{Effects, EtcdValue, Event};
use protocol::setup::Setup;

/// Interval of progress requests for a resumed watch; Kubernetes: progressRequestPeriod, 100 ms.
const PROGRESS: Duration = Duration::from_millis(100);

/// Wait before a read is repeated. – constant; etcd: client/v3 defaultBackoffWaitBetween, 25 ms.
const RETRY: Duration = Duration::from_millis(25);
/// Time without data after which a connection counts as broken; apiserver: keepaliveTime 30 s and keepaliveTimeout 10
/// s.
pub const KEEPALIVE: Duration = Duration::from_secs(40);

/// First ID of the API server's own requests to etcd; those on behalf of clients are lower.
const OWN: u64 = 1 << 60;

/// The purpose of the API server's own requests to etcd.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Own {
    /// The watch of a kind.
    Watch,
    /// A list of a kind.
    List,
    /// Whether a watch has caught up.
    Progress,
    /// Whether a member is reachable.
    Probe,
    /// A lease for events.
    Grant,
    /// The compactor's transaction.
    Lock,
    /// The compaction.
    Compact,
    /// The release of a Service's address.
    Release,
    /// The cancellation of a watch that is resumed.
    Cancel,
    /// A step in the renewal of the server's address.
    Address,
}

const OWN_KINDS: [Own; 10] = [
    Own::Watch,
    Own::List,
    Own::Progress,
    Own::Probe,
    Own::Grant,
    Own::Lock,
    Own::Compact,
    Own::Release,
    Own::Cancel,
    Own::Address,
];

/// Client group of the compactor; the groups before it are those of the kinds.
pub const COMPACTOR: u8 = Kind::ALL.len() as u8;
/// Client group of the first etcd check of `/livez`, `/readyz` and `/healthz`.
pub const HEALTH: u8 = COMPACTOR + 1;
/// Client group of the second check, which only `/readyz` makes.
pub const READINESS: u8 = COMPACTOR + 2;
const GROUPS: usize = Kind::ALL.len() + 3;
/// Maximum number of groups, which are numbers of one byte.
const MAX_GROUPS: usize = 250;

/// A message of the client to the API server.
#[derive(Clone, Debug)]
pub enum Heard {
    /// A response, with the ID of the request.
    Answer(u64, Response<EtcdValue>),
    /// Events of the watch of a kind.
    Changes(Kind, Response<EtcdValue>),
    /// The watch of a kind was cancelled: its cache has to be initialized again.
    Over(Kind),
    /// The cache of a kind is complete up to this revision.
    Fresh(Kind, u64),
}

/// All connections of an API server to etcd.
#[derive(Clone, Debug)]
pub struct EtcdClient {
    /// The number of the API server.
    server: u8,
    /// The incarnation of the API server's process.
    life: u32,
    connections: Vec<Connection>,
    /// Kinds that were defined at run time, in this order: their groups follow the others.
    defined: Vec<Kind>,
    /// Requests without a response.
    open: BTreeMap<u64, Open>,
    /// The highest revision in a response.
    revision: u64,
}

#[derive(Clone, Debug)]
struct Open {
    group: u8,
    request: Request<EtcdValue>,
    /// Whether it was sent to `member`; otherwise it waits for a connection.
    sent: bool,
    member: u8,
    cause: RecordId,
}

#[derive(Clone, Copy, Debug, Default)]
struct Connection {
    member: u8,
    state: State,
    /// Number of consecutive attempts in which every member refused.
    failures: u32,
    /// Number of members that refused in this attempt.
    refused: u8,
    /// Identifies the current timer; events of others are ignored.
    timer: u32,
    /// The revision up to which the kind's watch has delivered events; `None`: there is no watch.
    told: Option<u64>,
    /// Whether the watch was resumed and has not caught up yet.
    behind: bool,
    /// The member and the stream number of the last watch request.
    watched: (u8, u8),
    /// Number of interruptions. A member that did not notice one continues the old watch, whose events are ignored.
    stream: u8,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
enum State {
    #[default]
    Ready,
    /// Waiting for the next attempt.
    Lost,
    Probing,
}

impl Default for EtcdClient {
    fn default() -> Self {
        EtcdClient {
            server: 0,
            life: 0,
            connections: vec![Connection::default(); GROUPS],
            defined: Vec::new(),
            open: BTreeMap::new(),
            revision: 0,
        }
    }
}

impl EtcdClient {
    /// The client of a new process.
    pub fn new(server: u8, life: u32, setup: &Setup) -> Self {
        let mut client = EtcdClient { server, life, ..EtcdClient::default() };
        let member = client.first_member(setup);
        client.connections.iter_mut().for_each(|one| one.member = member);
        client
    }

    /// Adds a connection for a kind; false if it has one already, or if there are too many.
    pub fn add(&mut self, kind: Kind, setup: &Setup) -> bool {
        if kind.definition().is_none() || self.defined.contains(&kind) || self.connections.len() >= MAX_GROUPS {
            return false;
        }
        self.defined.push(kind);
        let member = self.first_member(setup);
        self.connections.push(Connection { member, ..Connection::default() });
        true
    }

    pub fn has(&self, kind: Kind) -> bool {
        kind.definition().is_none() || self.defined.contains(&kind)
    }

    /// Kinds that were defined at run time.
    pub fn defined(&self) -> &[Kind] {
        &self.defined
    }

    pub fn group(&self, kind: Kind) -> u8 {
        match kind.definition() {
            None => kind.index() as u8,
            Some(_) => {
                let place = self.defined.iter().position(|known| *known == kind);
                place.map_or(COMPACTOR, |place| (GROUPS + place) as u8)
            }
        }
    }

    /// The kind of a group; `None` for the other groups.
    pub fn kind(&self, group: u8) -> Option<Kind> {
        let group = usize::from(group);
        Kind::ALL.get(group).or_else(|| self.defined.get(group.checked_sub(GROUPS)?)).copied()
    }

    /// Key of random streams that do not belong to a request; differs between servers.
    pub fn place(&self, number: u64) -> u64 {
        u64::from(self.server) << 56 | number
    }

    /// The ID of one of the API server's own requests.
    pub fn own(&self, what: Own, group: u8) -> u64 {
        let stream = match what {
            Own::Watch | Own::Progress => self.connection(group).stream,
            _ => 0,
        };
        self.of_stream(what, group, stream)
    }

    fn of_stream(&self, what: Own, group: u8, stream: u8) -> u64 {
        OWN | (what as u64) << 48 | u64::from(stream) << 40 | u64::from(self.life) << 8 | u64::from(group)
    }

    /// Purpose and group of a request, if it is one of the API server's own.
    pub fn is_own(&self, id: u64) -> Option<(Own, u8)> {
        let what = OWN_KINDS.get(id.checked_sub(OWN)?.wrapping_shr(48) as usize).copied()?;
        (id == self.own(what, id as u8)).then_some((what, id as u8))
    }

    /// Sends a request as soon as there is a connection.
    pub fn ask(&mut self, id: u64, group: u8, request: Request<EtcdValue>, out: &mut Effects) {
        let Connection { state, member, .. } = self.connection(group);
        let sent = state == State::Ready;
        if sent {
            self.send_to(member, id, request.clone(), Duration::ZERO, out);
        }
        self.open.insert(id, Open { group, request, sent, member, cause: out.cause() });
    }

    /// The revision of the next write, unless another one overtakes it or fails. Among many, that is only an estimate.
    pub fn likely_revision(&self) -> u64 {
        let writes = self.open.values().take(16).filter(|open| matches!(open.request, Request::Txn(_))).count();
        self.revision + writes as u64 + 1
    }

    /// Drops the requests from `first` to `last`, which are not repeated either.
    pub fn forget(&mut self, first: u64, last: u64) {
        let ids: Vec<u64> = self.open.range(first..=last).map(|(id, _)| *id).collect();
        for id in ids {
            self.open.remove(&id);
        }
    }

    /// Watches a kind from the revision after `revision`.
    pub fn watch(&mut self, kind: Kind, revision: u64, out: &mut Effects) {
        let group = self.group(kind);
        self.connection_mut(group).told = Some(revision);
        self.connection_mut(group).behind = false;
        if self.connection(group).state == State::Ready {
            self.open_watch(kind, out);
        }
    }

    /// The watch with this number has delivered everything up to `revision`.
    pub fn progressed(&mut self, id: u64, revision: u64) {
        self.revision = self.revision.max(revision);
        if let Some((Own::Watch, group)) = self.is_own(id) {
            let connection = self.connection_mut(group);
            connection.told = connection.told.max(Some(revision));
        }
    }

    /// The member to which requests for a kind go at once; `None` if there is no connection, or its watch lacks events.
    pub fn ready_member(&self, kind: Kind) -> Option<u8> {
        let connection = self.connection(self.group(kind));
        (connection.state == State::Ready && !connection.behind && connection.told.is_some())
            .then_some(connection.member)
    }

    /// Whether the cache of a kind may lack events that other clients already have.
    pub fn behind(&self, kind: Kind) -> bool {
        self.connection(self.group(kind)).behind
    }

    /// The revision up to which the cache of a kind is complete.
    pub fn known_revision(&self, kind: Kind) -> u64 {
        self.connection(self.group(kind)).told.unwrap_or(0)
    }

    fn open_watch(&mut self, kind: Kind, out: &mut Effects) {
        let told = self.known_revision(kind);
        let request = watch_request(kind, told + 1);
        let group = self.group(kind);
        let connection = self.connection_mut(group);
        connection.watched = (connection.member, connection.stream);
        self.send(self.own(Own::Watch, group), group, request, Duration::ZERO, out);
    }

    /// Requests a progress notification for the watch of a kind. etcd responds only if the watch has caught up, so the
    /// request is repeated.
    pub fn ask_progress(&mut self, kind: Kind, out: &mut Effects) {
        let group = self.group(kind);
        if self.connection(group).state == State::Ready && self.behind(kind) {
            self.send(self.own(Own::Progress, group), group, Request::WatchProgress, Duration::ZERO, out);
            out.after(PROGRESS, Event::ApiServer(self.server, ApiServerEvent::AskProgress(kind)));
        }
    }

    /// Handles a response of etcd.
    pub fn hear(
        &mut self,
        id: u64,
        response: Response<EtcdValue>,
        setup: &Setup,
        out: &mut Effects,
        heard: &mut Vec<Heard>,
    ) {
        let own = self.is_own(id);
        if own.is_none() && id >= OWN {
            return;
        }
        let error = match &response.body {
            Ok(_) => return self.good(id, own, response, out, heard),
            Err(error) => *error,
        };
        if let Some((Own::Probe, group)) = own {
            return self.refused(group, setup, out);
        }
        let group = match own {
            Some((Own::Watch | Own::Progress, group)) => group,
            _ => match self.open.get(&id) {
                Some(open) => open.group,
                None => return,
            },
        };
        if matches!(error, EtcdError::ConnectionRefused | EtcdError::ConnectionLost | EtcdError::Stopped) {
            let connection = self.connection(group);
            let member = match own {
                Some((Own::Watch | Own::Progress, _)) => connection.watched.0,
                _ => self.open.get(&id).map_or(connection.member, |open| open.member),
            };
            if error == EtcdError::ConnectionRefused
                && let Some(open) = self.open.get_mut(&id)
            {
                open.sent = false;
            }
            if member != connection.member {
                return self.left_behind(id, out, heard);
            }
            if connection.state == State::Ready {
                self.lost(group, out, heard);
            }
            return;
        }
        match own {
            Some((Own::Watch, group)) => self.over(group, setup, heard),
            Some((Own::Progress, _)) => {}
            _ => self.failed(id, error, response, out, heard),
        }
    }

    fn good(
        &mut self,
        id: u64,
        own: Option<(Own, u8)>,
        response: Response<EtcdValue>,
        out: &mut Effects,
        heard: &mut Vec<Heard>,
    ) {
        let Some((what, group)) = own else {
            self.revision = self.revision.max(response.revision);
            if self.open.remove(&id).is_some() {
                heard.push(Heard::Answer(id, response));
            }
            return;
        };
        let kind = self.kind(group);
        match (what, kind, &response.body) {
            (Own::Probe, ..) => self.connected(group, out),
            (Own::Watch, Some(_), Ok(Reply::Watch(WatchReply::Events { events, .. })))
                if events.first().is_some_and(|event| Some(event.revision) <= self.connection(group).told) => {}
            (Own::Watch, Some(kind), Ok(Reply::Watch(WatchReply::Events { events, .. }))) => {
                let told = events.last().map_or(response.revision, |event| event.revision);
                let connection = self.connection_mut(group);
                connection.told = connection.told.max(Some(told));
                heard.push(Heard::Changes(kind, response));
            }
            (Own::Watch, Some(kind), Ok(Reply::Watch(WatchReply::Compacted { .. }))) => {
                self.connection_mut(group).told = None;
                heard.push(Heard::Over(kind));
            }
            // Only now: an earlier response could be for other kinds' watches, and the events that this one has missed
            // would count as delivered.
            (Own::Watch, Some(kind), Ok(Reply::Watch(WatchReply::Created))) => self.ask_progress(kind, out),
            (Own::Watch, ..) => {}
            (Own::Progress, Some(kind), _) => {
                let connection = self.connection_mut(group);
                connection.told = connection.told.max(Some(response.revision));
                connection.behind = false;
                heard.push(Heard::Fresh(kind, response.revision));
            }
            // A member that hung may respond to a request that another member has answered meanwhile.
            _ => {
                if self.open.remove(&id).is_some() {
                    heard.push(Heard::Answer(id, response));
                }
            }
        }
    }

    /// The watch of a kind was cancelled for lack of a leader; the client uses another member, if it knows one.
    fn over(&mut self, group: u8, setup: &Setup, heard: &mut Vec<Heard>) {
        self.connection_mut(group).told = None;
        self.turn_to_next_member(group, setup);
        heard.extend(self.kind(group).map(Heard::Over));
    }

    /// Servers that know several members start with different ones.
    fn first_member(&self, setup: &Setup) -> u8 {
        let members = setup.members_of_server(self.server);
        members.get(usize::from(self.server) % members.len().max(1)).copied().unwrap_or(0)
    }

    fn turn_to_next_member(&mut self, group: u8, setup: &Setup) {
        let members = setup.members_of_server(self.server);
        let connection = self.connection_mut(group);
        let next = members.iter().skip_while(|member| **member != connection.member).nth(1);
        connection.member = next.or(members.first()).copied().unwrap_or(0);
    }

    /// A request failed on a reachable member: repeats reads, and writes that were certainly not applied.
    fn failed(
        &mut self,
        id: u64,
        error: EtcdError,
        response: Response<EtcdValue>,
        out: &mut Effects,
        heard: &mut Vec<Heard>,
    ) {
        let Some(open) = self.open.get(&id) else { return };
        let group = open.group;
        let request = open.request.clone();
        let again = error == EtcdError::DeadlineExceeded || repeatable(&request) && error.code() == Code::Unavailable;
        if again {
            let Connection { state, member, .. } = self.connection(group);
            if let Some(open) = self.open.get_mut(&id) {
                (open.sent, open.member) = (state == State::Ready, member);
            }
            if state == State::Ready {
                self.send(id, group, request, RETRY, out);
            }
        } else {
            self.open.remove(&id);
            heard.push(Heard::Answer(id, response));
        }
    }

    fn send(&self, id: u64, group: u8, request: Request<EtcdValue>, delay: Duration, out: &mut Effects) {
        // A request may have waited for a connection. Send it with its own cause, and not with that of the present
        // event.
        let before = out.cause();
        out.because(self.open.get(&id).map_or(before, |open| open.cause));
        self.send_to(self.connection(group).member, id, request, delay, out);
        out.because(before);
    }

    fn send_to(&self, member: u8, id: u64, request: Request<EtcdValue>, delay: Duration, out: &mut Effects) {
        let request = EtcdEvent::Request { from: Endpoint::ApiServer(self.server), id, request: Box::new(request) };
        out.send(Endpoint::Etcd(member), delay, Event::Etcd(member, request));
    }

    fn connection(&self, group: u8) -> Connection {
        self.connections.get(usize::from(group)).copied().unwrap_or_default()
    }

    fn connection_mut(&mut self, group: u8) -> &mut Connection {
        let last = self.connections.len() - 1;
        &mut self.connections[usize::from(group).min(last)]
    }
}

/// Whether the client library may repeat a request whose result is unknown. etcd: client/v3 retry.go.
fn repeatable(request: &Request<EtcdValue>) -> bool {
    matches!(request, Request::Range(_) | Request::LeaseGrant { .. } | Request::Status)
}

/// The request for a watch of a kind from `start_revision` on.
fn watch_request(kind: Kind, start_revision: u64) -> Request<EtcdValue> {
    Request::Watch(WatchRequest {
        range: KeyRange::Prefix(kind.key_prefix().into()),
        start_revision,
        prev_kv: true,
        progress_notify: true,
        require_leader: true,
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use etcd::{KeyRange, RangeReply, RangeRequest};
    use kernel::Instant;
    use protocol::profiles;

    #[test]
    fn what_has_been_answered_is_answered_once() {
        let setup = Setup::new(1, 1, 3, profiles::laptop());
        let mut client = EtcdClient::new(0, 1, &setup);
        let mut out = Effects::new(Instant::START, RecordId(0), 1, Vec::new());
        let group = client.group(Kind::Event);
        let id = client.own(Own::List, group);
        let request = Request::Range(RangeRequest::new(KeyRange::Prefix("/registry/events/".into())));
        client.ask(id, group, request, &mut out);
        let empty = RangeReply { kvs: Vec::new(), more: false, count: 0, keys_only: false };
        let answer = |revision| Response { revision, term: 1, body: Ok(Reply::Range(empty.clone())) };
        let mut heard = Vec::new();
        client.hear(id, answer(151), &setup, &mut out, &mut heard);
        client.hear(id, answer(147), &setup, &mut out, &mut heard);
        assert!(matches!(&heard[..], [Heard::Answer(_, Response { revision: 151, .. })]), "{}", heard.len());
    }
}
