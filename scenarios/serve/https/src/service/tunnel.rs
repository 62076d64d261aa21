//! A forwarded connection whose bytes go to a socket of a simulated program as they come.

use std::pin::pin;

use api::{Answer, Asked};
use base64::prelude::{BASE64_STANDARD, Engine};
use bytes::Bytes;
use futures_util::future::{pending, select};
use serde_json::Value;
use tokio::sync::mpsc::{Receiver, Sender};

use super::Service;
use crate::exec::{INPUT, Input};

/// Parts of what the server sends that a slow client may be behind before it loses the connection.
const BEHIND: usize = 1_000;

pub(super) struct Tunnel {
    /// The first answer, which says that the connection is accepted.
    first: Value,
    answers: Receiver<Answer>,
    input: Input,
}

/// Why a connection is not opened, or ends early.
#[derive(Debug)]
pub(super) enum TunnelError {
    /// With the simulation's message.
    Refused(String),
    Lost,
    TooMuchInput,
}

impl std::fmt::Display for TunnelError {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            TunnelError::Refused(why) => f.write_str(why),
            TunnelError::Lost => f.write_str("the connection to the pod is lost"),
            TunnelError::TooMuchInput => write!(f, "wavetank forwards at most {INPUT} bytes of a client's connection"),
        }
    }
}

impl Tunnel {
    pub(super) async fn open(service: &Service, asked: Asked) -> Result<Tunnel, TunnelError> {
        let call = asked.call().ok().flatten().ok_or(TunnelError::Lost)?;
        let (id, mut answers) = service.ask_within(asked, call, BEHIND).map_err(|_| TunnelError::Lost)?;
        let input = Input::of_connection(id, service.simulation.clone());
        let first = next(&mut answers).await?;
        Ok(Tunnel { first, answers, input })
    }

    /// Carries both directions until the server closes. `early`: what the client has sent already. `packed` makes a
    /// message of what the server sends.
    pub(super) async fn carry(
        self,
        early: &[u8],
        mut incoming: Receiver<Bytes>,
        outgoing: &Sender<Vec<u8>>,
        packed: impl Fn(&[u8]) -> Vec<u8>,
    ) -> Result<(), TunnelError> {
        let Tunnel { first: mut body, mut answers, mut input } = self;
        let to_server = async {
            let mut piece = Some(Bytes::copy_from_slice(early));
            while let Some(bytes) = piece {
                if !input.send(&bytes) {
                    return Err(TunnelError::TooMuchInput);
                }
                piece = incoming.recv().await;
            }
            // The server may still have to answer.
            input.end();
            pending().await
        };

        let to_client = async {
            while body["over"] == false {
                let data = BASE64_STANDARD.decode(body["output"].as_str().unwrap_or_default()).unwrap_or_default();
                if !data.is_empty() && outgoing.send(packed(&data)).await.is_err() {
                    break;
                }
                body = next(&mut answers).await?;
            }
            body["refused"].as_str().map_or(Ok(()), |why| Err(TunnelError::Refused(why.to_owned())))
        };

        select(pin!(to_server), pin!(to_client)).await.factor_first().0
    }
}

async fn next(answers: &mut Receiver<Answer>) -> Result<Value, TunnelError> {
    match answers.recv().await {
        Some(Answer::Ok { body, .. }) => Ok(body),
        Some(Answer::Err { status, .. }) => {
            Err(TunnelError::Refused(status["message"].as_str().unwrap_or_default().to_owned()))
        }
        _ => Err(TunnelError::Lost),
    }
}
