//! Both directions of a connection that has changed its protocol, as pieces of bytes.

use std::pin::Pin;

use base64::prelude::{BASE64_STANDARD, Engine};
use bytes::Bytes;
use futures_util::stream::unfold;
use futures_util::{SinkExt, Stream, StreamExt, future};
use hyper::upgrade::OnUpgrade;
use hyper_tungstenite::HyperWebsocket;
use hyper_tungstenite::tungstenite::Message;
use hyper_tungstenite::tungstenite::protocol::CloseFrame;
use hyper_tungstenite::tungstenite::protocol::frame::coding::CloseCode;
use hyper_util::rt::TokioIo;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::sync::mpsc::{Receiver, Sender, channel};

/// Pieces that wait to be written.
const QUEUE: usize = 32;
/// Size in which bytes are read. [bytes]
pub const PIECE: usize = 32 << 10;

/// A connection. With a WebSocket, pieces are its messages.
pub struct Wire {
    pub incoming: Pin<Box<dyn Stream<Item = Bytes> + Send>>,
    /// The connection is closed in order when all copies of this are dropped.
    pub outgoing: Sender<Vec<u8>>,
}

/// How the messages of a WebSocket carry pieces.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Framing {
    Binary,
    Text,
    Base64,
    /// The first byte, the number of a stream, as a digit; the others in Base64.
    Base64Streams,
}

impl Framing {
    fn message(self, piece: Vec<u8>) -> Message {
        match (self, piece.first().copied()) {
            (Self::Binary, _) => Message::binary(piece),
            (Self::Text, _) => Message::text(String::from_utf8_lossy(&piece).into_owned()),
            (Self::Base64Streams, Some(stream)) => Message::text(format!(
                "{}{}",
                char::from(b'0'.wrapping_add(stream)),
                BASE64_STANDARD.encode(&piece[1..])
            )),
            (Self::Base64 | Self::Base64Streams, _) => Message::text(BASE64_STANDARD.encode(&piece)),
        }
    }

    /// `None` for a message that cannot be read.
    fn piece(self, message: Bytes) -> Option<Bytes> {
        if self != Self::Base64Streams {
            return Some(message);
        }
        let (stream, data) = message.split_first()?;
        Some([vec![stream.checked_sub(b'0')?], BASE64_STANDARD.decode(data).ok()?].concat().into())
    }
}

impl Wire {
    pub async fn of_websocket(socket: HyperWebsocket, framing: Framing) -> Option<Wire> {
        let (mut sink, stream) = socket.await.ok()?.split();
        let (outgoing, mut pieces): (_, Receiver<Vec<u8>>) = channel(QUEUE);
        tokio::spawn(async move {
            while let Some(piece) = pieces.recv().await {
                sink.send(framing.message(piece)).await.ok()?;
            }
            // Clients take any other end for a broken connection.
            let end = CloseFrame { code: CloseCode::Normal, reason: "".into() };
            sink.send(Message::Close(Some(end))).await.ok()
        });
        let incoming = stream.take_while(|message| future::ready(matches!(message, Ok(it) if !it.is_close())));
        let incoming = incoming.filter_map(move |message| {
            let message = message.ok().filter(|message| message.is_binary() || message.is_text());
            future::ready(message.and_then(|message| framing.piece(message.into_data())))
        });
        Some(Wire { incoming: Box::pin(incoming), outgoing })
    }

    pub async fn of_upgraded(connection: OnUpgrade) -> Option<Wire> {
        let (reader, mut writer) = tokio::io::split(TokioIo::new(connection.await.ok()?));
        let (outgoing, mut pieces): (_, Receiver<Vec<u8>>) = channel(QUEUE);
        tokio::spawn(async move {
            while let Some(piece) = pieces.recv().await {
                writer.write_all(&piece).await.ok()?;
                writer.flush().await.ok()?;
            }
            writer.shutdown().await.ok()
        });
        let incoming = unfold((reader, vec![0; PIECE]), |(mut reader, mut buffer)| async move {
            let count = reader.read(&mut buffer).await.ok().filter(|count| *count > 0)?;
            Some((Bytes::copy_from_slice(&buffer[..count]), (reader, buffer)))
        });
        Some(Wire { incoming: Box::pin(incoming), outgoing })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_stream_in_base64_is_a_digit() {
        let message = Framing::Base64Streams.message(b"\x01hi".to_vec());
        assert_eq!(message, Message::text("1aGk="));
        assert_eq!(Framing::Base64Streams.piece(message.into_data()).unwrap(), &b"\x01hi"[..]);
        assert_eq!(Framing::Base64Streams.piece(Bytes::from_static(b"0!")), None);
    }
}
