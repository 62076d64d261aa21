//! Methods whose requests and responses are streams: watches, and leases that are kept alive.
//!
//! Several watches share a stream. The client knows them by numbers that begin with 0 in each stream; the simulation,
//! by the number of the request that created them. When the stream ends, for whatever reason, its watches are
//! cancelled.
//!
//! Models: etcd v3.6.13 server/etcdserver/api/v3rpc/{watch,lease}.go, server/storage/mvcc/watcher.go.
//! Left out, not visible in a run: fragments of a response, which clients put together again.
//! Left out, in the limits as "every watch of a real client": the metadata `hasleader`, without which a watch would
//! outlast the leader.

use std::collections::BTreeMap;
use std::pin::Pin;
use std::task::{Context, Poll, ready};

use bytes::Bytes;
use futures_util::Stream;
use prost::Message as _;
use tokio::sync::mpsc;
use tokio::time::{Sleep, sleep};
use tonic::{Status, Streaming};

use super::messages::watch_request::RequestUnion;
use super::messages::{ResponseHeader, WatchCancelRequest, WatchRequest, WatchResponse};
use super::{Answer, Call, RETRY, Request, grpc_status};

pub struct Conversation {
    call: Call,
    /// `None` when the client has finished sending.
    requests: Option<Streaming<Bytes>>,
    answers: mpsc::Receiver<Answer>,
    /// For the requests to come.
    answer_to: mpsc::Sender<Answer>,
    /// Requests whose single answer has not arrived yet.
    waiting: usize,
    /// The client's numbers of the open watches, by the number of the request.
    watches: BTreeMap<u64, i64>,
    next_watch: i64,
    /// Until the client learns that no member can be reached.
    refused: Option<Pin<Box<Sleep>>>,
}

/// Responses that a slow client may be behind before its stream ends.
const BEHIND: usize = 10_000;
/// Number of a watch that was not created, and of the progress of all watches. – constant; etcd: InvalidWatchID.
const NO_WATCH: i64 = -1;

impl Conversation {
    pub fn new(call: Call, requests: Streaming<Bytes>) -> Self {
        let (answer_to, answers) = mpsc::channel(BEHIND);
        Conversation {
            call,
            requests: Some(requests),
            answers,
            answer_to,
            waiting: 0,
            watches: BTreeMap::new(),
            next_watch: 0,
            refused: None,
        }
    }

    /// Passes a request on. Some are answered at once.
    fn take(&mut self, message: &[u8]) -> Result<Option<WatchResponse>, Status> {
        let mut request = Request::decode(&self.call.path, message).map_err(grpc_status)?;
        let Request::Watch(WatchRequest { request_union }) = &mut request else {
            self.waiting += 1;
            return self.call.ask(&request, self.answer_to.clone()).map(|_| None);
        };
        match request_union {
            Some(RequestUnion::CreateRequest(create)) => {
                // The simulation has no use for the client's number.
                let wanted = std::mem::take(&mut create.watch_id);
                if wanted != 0 && self.watches.values().any(|number| *number == wanted) {
                    return Ok(Some(WatchResponse {
                        header: Some(ResponseHeader::default()),
                        watch_id: NO_WATCH,
                        created: true,
                        canceled: true,
                        cancel_reason: "mvcc: duplicate watch ID provided on the WatchStream".into(),
                        ..WatchResponse::default()
                    }));
                }
                let number = if wanted == 0 { self.free_number() } else { wanted };
                let id = self.call.ask(&request, self.answer_to.clone())?;
                self.watches.insert(id, number);
            }
            Some(RequestUnion::CancelRequest(cancel)) => {
                let watch = self.watches.iter().find(|(_, number)| **number == cancel.watch_id).map(|(id, _)| *id);
                if let Some(id) = watch {
                    self.cancel(id)?;
                }
            }
            Some(RequestUnion::ProgressRequest(_)) => {
                self.call.ask(&request, self.answer_to.clone())?;
            }
            None => {}
        }
        Ok(None)
    }

    fn free_number(&mut self) -> i64 {
        while self.watches.values().any(|number| *number == self.next_watch) {
            self.next_watch += 1;
        }
        self.next_watch += 1;
        self.next_watch - 1
    }

    /// Cancels the watch that a request has created.
    fn cancel(&self, id: u64) -> Result<(), Status> {
        let cancel = WatchCancelRequest { watch_id: i64::try_from(id).unwrap_or(i64::MAX) };
        let request = Request::Watch(WatchRequest { request_union: Some(RequestUnion::CancelRequest(cancel)) });
        self.call.ask(&request, self.answer_to.clone()).map(drop)
    }

    /// The response for an answer; `None` if it has to wait.
    fn response(&mut self, answer: Answer) -> Option<Result<Bytes, Status>> {
        match answer {
            Answer::Response(response) => {
                self.waiting = self.waiting.saturating_sub(1);
                Some(Ok(response.into()))
            }
            Answer::Watch(id, mut response) => {
                let number = if response.canceled { self.watches.remove(&id) } else { self.watches.get(&id).copied() };
                // A watch that was refused has no number.
                response.watch_id = number.filter(|_| !(response.created && response.canceled)).unwrap_or(NO_WATCH);
                Some(Ok(response.encode_to_vec().into()))
            }
            Answer::Failed(status) => Some(Err(grpc_status(status))),
            Answer::Refused => {
                // The others have ended with their member.
                self.watches.clear();
                self.refused = Some(Box::pin(sleep(RETRY)));
                None
            }
        }
    }
}

impl Stream for Conversation {
    type Item = Result<Bytes, Status>;

    fn poll_next(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Option<Self::Item>> {
        let this = self.get_mut();
        while let Some(requests) = &mut this.requests {
            match Pin::new(requests).poll_next(context) {
                Poll::Ready(Some(Ok(message))) => match this.take(&message) {
                    Ok(None) => {}
                    Ok(Some(response)) => return Poll::Ready(Some(Ok(response.encode_to_vec().into()))),
                    Err(status) => return Poll::Ready(Some(Err(status))),
                },
                // The client has cancelled the stream, or its connection is lost.
                Poll::Ready(Some(Err(status))) => return Poll::Ready(Some(Err(status))),
                Poll::Ready(None) => this.requests = None,
                Poll::Pending => break,
            }
        }
        if this.requests.is_none() && this.waiting == 0 && this.watches.is_empty() {
            return Poll::Ready(None);
        }
        // Later responses may be lost already.
        if this.answers.len() == BEHIND {
            let reason = format!("the client is more than {BEHIND} responses behind");
            return Poll::Ready(Some(Err(Status::resource_exhausted(reason))));
        }
        loop {
            // Then the client opens the stream again.
            if let Some(pause) = &mut this.refused {
                ready!(pause.as_mut().poll(context));
                return Poll::Ready(Some(Err(Status::unavailable("connection refused"))));
            }
            let Some(answer) = ready!(this.answers.poll_recv(context)) else { return Poll::Ready(None) };
            if let Some(response) = this.response(answer) {
                return Poll::Ready(Some(response));
            }
        }
    }
}

impl Drop for Conversation {
    fn drop(&mut self) {
        for id in self.watches.keys() {
            // If the simulation is over, there is nothing to cancel.
            let _ = self.cancel(*id);
        }
    }
}
