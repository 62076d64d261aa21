//! The body of a response: at once, or piece by piece as the simulation goes on.

use std::convert::Infallible;
use std::pin::Pin;
use std::sync::mpsc::Sender;
use std::task::{Context, Poll};
use std::time::Duration;

use api::Answer;
use bytes::{Bytes, BytesMut};
use http_body_util::Full;
use hyper::body::{Body, Frame, SizeHint};
use tokio::sync::mpsc::Receiver;
use tokio::time::{Sleep, sleep};

use super::{Message, contained};

/// Size from which a piece goes out without waiting for more. [bytes]
const FRAME: usize = 16 << 10;

pub enum Content {
    Whole(Full<Bytes>),
    Feed(Box<Feed>),
}

/// A watch, or the log of a container that is followed.
pub struct Feed {
    id: u64,
    /// What is known already.
    head: String,
    answers: Receiver<Answer>,
    /// The bytes for an answer; `None` ends the response.
    write: Box<dyn FnMut(Answer) -> Option<Bytes> + Send>,
    /// Whether the last answer was written.
    over: bool,
    /// When the client wants it to end.
    until: Option<Pin<Box<Sleep>>>,
    simulation: Sender<Message>,
}

impl Feed {
    pub fn body(
        (id, head): (u64, String),
        answers: Receiver<Answer>,
        until: Option<Duration>,
        simulation: Sender<Message>,
        mut write: impl FnMut(Answer) -> Option<Bytes> + Send + 'static,
    ) -> Content {
        let until = until.map(|time| Box::pin(sleep(time)));
        // A panic ends the response, and the client asks again.
        let operator = simulation.clone();
        let write = move |answer| contained::now(&operator, || write(answer)).ok().flatten();
        Content::Feed(Box::new(Feed { id, head, answers, write: Box::new(write), over: false, until, simulation }))
    }
}

impl Feed {
    /// What is ready goes out together.
    fn with_next(&mut self, first: Bytes) -> Bytes {
        if self.answers.is_empty() {
            return first;
        }
        let mut all = BytesMut::from(first);
        while all.len() < FRAME
            && let Ok(answer) = self.answers.try_recv()
        {
            match (self.write)(answer) {
                Some(next) => all.extend_from_slice(&next),
                None => {
                    self.over = true;
                    break;
                }
            }
        }
        all.freeze()
    }
}

impl Drop for Feed {
    fn drop(&mut self) {
        // If the simulation is over, there is nothing to close.
        let _ = self.simulation.send(Message::Closed(self.id));
    }
}

impl Body for Content {
    type Data = Bytes;
    type Error = Infallible;

    fn poll_frame(self: Pin<&mut Self>, context: &mut Context<'_>) -> Poll<Option<Result<Frame<Bytes>, Infallible>>> {
        let feed = match self.get_mut() {
            Content::Whole(body) => return Pin::new(body).poll_frame(context),
            Content::Feed(feed) => feed,
        };
        if !feed.head.is_empty() {
            return Poll::Ready(Some(Ok(Frame::data(Bytes::from(std::mem::take(&mut feed.head))))));
        }
        if feed.over {
            return Poll::Ready(None);
        }
        if feed.until.as_mut().is_some_and(|until| until.as_mut().poll(context).is_ready()) {
            return Poll::Ready(None);
        }
        match feed.answers.poll_recv(context) {
            Poll::Pending => Poll::Pending,
            Poll::Ready(answer) => {
                let first = answer.and_then(|answer| (feed.write)(answer));
                Poll::Ready(first.map(|first| Ok(Frame::data(feed.with_next(first)))))
            }
        }
    }

    fn is_end_stream(&self) -> bool {
        matches!(self, Content::Whole(body) if body.is_end_stream())
    }

    fn size_hint(&self) -> SizeHint {
        match self {
            Content::Whole(body) => body.size_hint(),
            Content::Feed(_) => SizeHint::default(),
        }
    }
}
