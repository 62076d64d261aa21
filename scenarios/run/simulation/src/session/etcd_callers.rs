//! Requests of programs outside the simulator to etcd, such as the real etcdctl.
//!
//! A request has one answer, except a watch, which has many until it is cancelled by a later request.

mod requests;
mod responses;

use std::collections::BTreeMap;

use api::Asked;
use etcd_api::messages::WatchRequest;
use etcd_api::messages::watch_request::RequestUnion;
use etcd_api::{Answer, Request};
use tokio::sync::mpsc::Sender;
use wavetank_engine::World;
use wavetank_engine::client::Agent;
use wavetank_engine::etcd::{AlarmRequest, Request as EngineRequest};
use wavetank_engine::event::EtcdValue;
use wavetank_engine::kernel::Endpoint;
use wavetank_engine::kernel::out::RecordId;
use wavetank_engine::trace::Note;
use wavetank_engine::world::EtcdMail;

use super::{CallId, Session, etcd_terms as terms};

#[derive(Clone, Default)]
pub(super) struct EtcdCallers {
    /// By the number of the request to the member.
    open: BTreeMap<u64, Caller>,
    clients: Clients,
}

#[derive(Clone)]
struct Caller {
    id: CallId,
    request: Request,
    /// The member that the request was sent to.
    member: u8,
}

/// Where the answers go. A clone of the session has no clients: it is another run.
#[derive(Default)]
struct Clients(BTreeMap<CallId, Sender<Answer>>);

impl Clone for Clients {
    fn clone(&self) -> Self {
        Clients::default()
    }
}

impl Clients {
    /// Sends an answer, the `last` one or not. A client that has gone, or does not read, gets no more of them; the
    /// server then cancels its watches by requests, as the recording must have them.
    fn answer(&mut self, id: CallId, answer: Answer, last: bool) {
        let sent = self.0.get(&id).is_some_and(|client| client.try_send(answer).is_ok());
        if last || !sent {
            self.0.remove(&id);
        }
    }
}

impl Session {
    /// Sends a request now, and its answers to a client.
    pub fn call_etcd_for(&mut self, id: CallId, asked: &Asked, client: Sender<Answer>) -> Result<(), String> {
        self.etcd_callers.clients.0.insert(id, client);
        self.call_etcd(id, asked)
    }

    /// Sends a request now. The error is a sentence.
    pub fn call_etcd(&mut self, id: CallId, asked: &Asked) -> Result<(), String> {
        let request = Request::read(asked)?;
        if let Request::Watch(WatchRequest { request_union: Some(RequestUnion::CancelRequest(cancel)) }) = &request {
            self.hang_up_etcd(u64::try_from(cancel.watch_id).unwrap_or(0));
            self.etcd_callers.clients.0.remove(&id);
            return Ok(());
        }
        let member = reached(&self.world);
        let wanted = match requests::translated(&request) {
            Ok(wanted) => wanted,
            Err(status) => {
                self.etcd_callers.clients.answer(id, Answer::Failed(status), true);
                return Ok(());
            }
        };
        let record = match changes(&wanted) {
            true => {
                let what = crate::commands::read_record(&described(&request, asked));
                self.world.note(RecordId(0), Note::new(Agent::Etcdctl(0), what))
            }
            false => RecordId(0),
        };
        let number = self.next_request;
        self.next_request += 1;
        self.etcd_callers.open.insert(number, Caller { id, request, member });
        self.world.ask_etcd(member, number, wanted, record);
        Ok(())
    }

    /// Cancels the watch that a request has created.
    pub(super) fn hang_up_etcd(&mut self, id: CallId) {
        let watch = self.etcd_callers.open.iter().find(|(_, caller)| caller.id == id);
        let Some((watch, member)) = watch.map(|(number, caller)| (*number, caller.member)) else { return };
        let number = self.next_request;
        self.next_request += 1;
        self.world.ask_etcd(member, number, EngineRequest::WatchCancel(watch), RecordId(0));
    }

    /// Handles a message from a member, if it is for such a request.
    pub(super) fn answer_etcd_caller(&mut self, mail: &EtcdMail) -> bool {
        let EtcdMail { number, response, .. } = mail;
        let Some(caller) = self.etcd_callers.open.get(number) else { return false };
        let header = responses::header(terms::plain_header(response, caller.member, &self.world));
        let id = caller.id;
        let request = &caller.request;
        let answer = match (request, &response.body) {
            // Also for a watch: its stream ends, and the client opens it again.
            (_, Err(error)) => responses::failure(request, *error, header),
            (Request::Watch(_), Ok(reply)) => match responses::watch_response(request, reply, header) {
                Some(response) => Answer::Watch(id, Box::new(response)),
                None => return true,
            },
            (_, Ok(reply)) => Answer::Response(responses::response(request, reply, header)),
        };
        let last = match &answer {
            Answer::Watch(_, response) => response.canceled || asks_for_progress(request),
            Answer::Response(_) | Answer::Failed(_) | Answer::Refused => true,
        };
        if last {
            self.etcd_callers.open.remove(number);
        }
        self.etcd_callers.clients.answer(id, answer, last);
        true
    }
}

/// The member to which the port of etcd leads: the one that leads the cluster, or else one that runs. A client never
/// gets an answer from a member that it cannot reach.
fn reached(world: &World) -> u8 {
    let whole = |member: u8| {
        let here = Endpoint::Outside;
        let there = Endpoint::Etcd(member);
        !world.link_is_cut(here, there) && !world.link_is_cut(there, here)
    };
    let members = || world.etcd().iter().filter(|member| member.running());
    let leader = members().find(|member| member.raft().is_leader() && whole(member.number()));
    let other = || members().find(|member| whole(member.number())).or_else(|| members().next());
    leader.or_else(other).map_or(0, |member| member.number())
}

fn asks_for_progress(request: &Request) -> bool {
    matches!(request, Request::Watch(WatchRequest { request_union: Some(RequestUnion::ProgressRequest(_)) }))
}

/// Whether a request can change something.
fn changes(request: &EngineRequest<EtcdValue>) -> bool {
    use EngineRequest as To;
    match request {
        To::Txn(txn) => !txn.is_read_only(),
        To::Alarm(alarm) => *alarm != AlarmRequest::Get,
        To::Range(_)
        | To::LeaseKeepAlive(_)
        | To::LeaseTimeToLive { .. }
        | To::LeaseList
        | To::Watch(_)
        | To::WatchCancel(_)
        | To::WatchProgress
        | To::Status
        | To::MemberList { .. }
        | To::HashKv(_)
        | To::Snapshot => false,
        _ => true,
    }
}

/// `grpc-go: Put color`
fn described(request: &Request, asked: &Asked) -> String {
    let program = asked.program.split('/').next().filter(|program| !program.is_empty()).unwrap_or("a client");
    let method = asked.path().rsplit('/').next().unwrap_or_default();
    let key = match request {
        Request::Put(put) => String::from_utf8_lossy(&put.key),
        Request::DeleteRange(delete) => String::from_utf8_lossy(&delete.key),
        _ => "".into(),
    };
    format!("{program}: {method} {key}").trim_end().to_owned()
}
