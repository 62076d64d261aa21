//! Requests to etcd.

use https::{Asked, etcd};
use simulation::session::CallId;
use tokio::sync::mpsc::Sender;

use super::{FOR_STREAM, Live};

impl Live {
    /// Passes a request on; the session sends its answers.
    pub(super) fn ask_etcd(&mut self, id: CallId, asked: Asked, answers: Sender<etcd::Answer>) {
        self.advance();
        if let Some(recording) = &mut self.recording {
            recording.asked(self.session.now(), id, &asked);
        }
        if let Err(problem) = self.session.call_etcd_for(id, &asked, answers.clone()) {
            // A client that has gone needs no answer.
            let _ = answers.try_send(etcd::Answer::Failed(etcd::Status::internal(problem)));
        }
        self.answer_if_paused(FOR_STREAM, |_| false);
    }
}
