//! The members of etcd on a port of their own, for the real etcdctl and other clients.
//!
//! It translates: a gRPC message becomes a [`Request`], which recordings show as JSON, and what etcd answers becomes
//! the response. The port leads to one member at a time, which the simulation chooses for each request.
//!
//! * Requests, answers and [`messages`] come from the crate `etcd_api`. `codec` – their bytes.
//! * `conversation` – methods whose requests and responses are streams: watches, and leases that are kept alive.
//!
//! Models: etcd v3.6.13 server/etcdserver/api/v3rpc/{grpc,key,lease,member,maintenance}.go.

mod codec;
mod conversation;

use std::convert::Infallible;
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::mpsc::Sender;
use std::time::Duration;

use bytes::Bytes;
use hyper::body::Incoming;
use hyper::header::USER_AGENT;
use hyper::{Request as HttpRequest, Response as HttpResponse};
use tokio::sync::mpsc;
use tokio::time::sleep;
use tonic::body::Body;
use tonic::server::{Grpc, StreamingService, UnaryService};
use tonic::{Response, Streaming};

pub use etcd_api::{Answer, Code, PATHS, Protobuf, Request, Status, messages, text_forms as text};

use super::{Asked, Message, contained};
use codec::Raw;
use conversation::Conversation;
use messages::{Member, MemberAddResponse, MemberListResponse, ResponseHeader};

pub struct Service {
    simulation: Sender<Message>,
    /// Number of the last request.
    asked: AtomicU64,
}

/// Numbers of requests follow this one. Those to the API server, in the same recording, count from 1.
const BEFORE_FIRST: u64 = 1_000_000;
/// Largest message. – constant; etcd: --max-request-bytes, 1.5 MiB, and grpcOverheadBytes, 512 KiB.
const LARGEST: usize = 2 << 20;
/// Time between two attempts to reach a member. To its client the port is open even if no member runs, so it waits as a
/// client does that cannot connect. – constant; gRPC: backoff.DefaultConfig.BaseDelay, 1 s.
const RETRY: Duration = Duration::from_secs(1);

impl Service {
    pub fn new(simulation: Sender<Message>) -> Self {
        Service { simulation, asked: AtomicU64::new(BEFORE_FIRST) }
    }

    pub async fn answer(self: Arc<Self>, request: HttpRequest<Incoming>) -> Result<HttpResponse<Body>, Infallible> {
        let program = request.headers().get(USER_AGENT).and_then(|value| value.to_str().ok()).unwrap_or_default();
        let address = request.uri().authority().map(|authority| format!("https://{authority}")).unwrap_or_default();
        let path = request.uri().path().to_owned();
        let streams = is_stream(&path);
        let simulation = self.simulation.clone();
        let call = Call { program: program.to_owned(), path, address, service: self };
        let mut grpc = Grpc::new(Raw).max_decoding_message_size(LARGEST);
        let response =
            async { if streams { grpc.streaming(call, request).await } else { grpc.unary(call, request).await } };
        let response = contained::awaited(simulation, response).await;
        Ok(response.unwrap_or_else(|crash| tonic::Status::internal(crash.to_string()).into_http()))
    }
}

/// Whether the method at a path takes many requests in one call.
pub fn is_stream(path: &str) -> bool {
    ["Watch/Watch", "Lease/LeaseKeepAlive"].iter().any(|method| path.ends_with(method))
}

/// A call of a method.
#[derive(Clone)]
struct Call {
    path: String,
    /// The client's `User-Agent`.
    program: String,
    /// Where the client has reached etcd.
    address: String,
    service: Arc<Service>,
}

type Answering<T> = Pin<Box<dyn Future<Output = Result<Response<T>, tonic::Status>> + Send>>;

impl UnaryService<Bytes> for Call {
    type Response = Bytes;
    type Future = Answering<Bytes>;

    fn call(&mut self, request: tonic::Request<Bytes>) -> Self::Future {
        let call = self.clone();
        Box::pin(async move {
            let request = Request::decode(&call.path, request.get_ref()).map_err(grpc_status)?;
            loop {
                let (answers, mut answer) = mpsc::channel(1);
                call.ask(&request, answers)?;
                match answer.recv().await {
                    Some(Answer::Response(response)) => return Ok(Response::new(call.with_address(response).into())),
                    Some(Answer::Failed(status)) => return Err(grpc_status(status)),
                    Some(Answer::Refused) => sleep(RETRY).await,
                    Some(Answer::Watch(..)) | None => return Err(over()),
                }
            }
        })
    }
}

impl StreamingService<Bytes> for Call {
    type Response = Bytes;
    type ResponseStream = Conversation;
    type Future = Answering<Conversation>;

    fn call(&mut self, requests: tonic::Request<Streaming<Bytes>>) -> Self::Future {
        let conversation = Conversation::new(self.clone(), requests.into_inner());
        Box::pin(async { Ok(Response::new(conversation)) })
    }
}

impl Call {
    /// Sends a request to the simulation; returns its number.
    fn ask(&self, request: &Request, answers: mpsc::Sender<Answer>) -> Result<u64, tonic::Status> {
        let id = self.service.asked.fetch_add(1, Ordering::Relaxed) + 1;
        let asked = Asked {
            method: "POST".into(),
            target: self.path.clone(),
            content_type: String::new(),
            program: self.program.clone(),
            body: request.text(),
            ..Asked::default()
        };
        let message = Message::Etcd { id, asked: Box::new(asked), answers };
        self.service.simulation.send(message).map_err(|_| over())?;
        Ok(id)
    }

    /// Replaces the client URLs in a list of members, which are addresses inside the simulation: a client that follows
    /// them, as `--cluster` does, would reach other programs on this machine. Only the member that answers can be
    /// reached.
    fn with_address(&self, response: Vec<u8>) -> Vec<u8> {
        let correct = |header: &Option<ResponseHeader>, members: &mut [Member]| {
            let reached = header.as_ref().map_or(0, |header| header.member_id);
            for member in members {
                member.client_ur_ls = if member.id == reached { vec![self.address.clone()] } else { Vec::new() };
            }
        };
        match etcd_api::method(&self.path) {
            "Cluster/MemberAdd" => MemberAddResponse::decode(&*response).map(|mut added| {
                correct(&added.header, &mut added.members);
                added.encode_to_vec()
            }),
            method if method.starts_with("Cluster/") => MemberListResponse::decode(&*response).map(|mut list| {
                correct(&list.header, &mut list.members);
                list.encode_to_vec()
            }),
            _ => return response,
        }
        .unwrap_or(response)
    }
}

/// The status as it is sent.
fn grpc_status(status: Status) -> tonic::Status {
    let code = match status.code() {
        Code::Unknown => tonic::Code::Unknown,
        Code::InvalidArgument => tonic::Code::InvalidArgument,
        Code::DeadlineExceeded => tonic::Code::DeadlineExceeded,
        Code::NotFound => tonic::Code::NotFound,
        Code::ResourceExhausted => tonic::Code::ResourceExhausted,
        Code::FailedPrecondition => tonic::Code::FailedPrecondition,
        Code::OutOfRange => tonic::Code::OutOfRange,
        Code::Unimplemented => tonic::Code::Unimplemented,
        Code::Internal => tonic::Code::Internal,
        Code::Unavailable => tonic::Code::Unavailable,
    };
    tonic::Status::new(code, status.message())
}

/// The simulation has ended.
fn over() -> tonic::Status {
    tonic::Status::unavailable("wavetank serve has ended")
}
