//! Frames of SPDY/3.1 as clients of Kubernetes send them, and those that a server answers with.
//!
//! Models: moby/spdystream spdy/{types,read,write}.go.
//! Left out, not visible in a run: flow control. Clients neither send nor expect updates of windows.

use std::collections::BTreeMap;

use bytes::{Buf, Bytes, BytesMut};
use miniz_oxide::inflate::TINFLStatus;
use miniz_oxide::inflate::core::inflate_flags::TINFL_FLAG_HAS_MORE_INPUT;
use miniz_oxide::inflate::core::{DecompressorOxide, decompress};

/// Largest frame that is read. Clients send pieces of 32 kB. [bytes]
const FRAME: usize = 1 << 20;
/// Largest block of headers. [bytes]
const HEADERS: usize = 64 << 10;
/// Distance over which compressed data refers to earlier data. [bytes]
const WINDOW: usize = 32 << 10;
const VERSION: u32 = 3;

const SYN_STREAM: u32 = 1;
const SYN_REPLY: u32 = 2;
const RST_STREAM: u32 = 3;
const PING: u32 = 6;
const GOAWAY: u32 = 7;
const HEADERS_FRAME: u32 = 8;

/// Status of a reset stream: the server does not accept it.
pub const REFUSED: u32 = 3;
/// Status of a connection that ends.
pub const PROTOCOL_ERROR: u32 = 1;
/// Marks the last frame of a sender's side of a stream.
const LAST: u8 = 1;

/// Compression starts with these words, each after its length, and with [`REST`].
const WORDS: &str = "\
    options head post put delete trace accept accept-charset accept-encoding accept-language accept-ranges age allow \
    authorization cache-control connection content-base content-encoding content-language content-length \
    content-location content-md5 content-range content-type date etag expect expires from host if-match \
    if-modified-since if-none-match if-range if-unmodified-since last-modified location max-forwards pragma \
    proxy-authenticate proxy-authorization range referer retry-after server te trailer transfer-encoding upgrade \
    user-agent vary via warning www-authenticate method get status 200_OK version HTTP/1.1 url public set-cookie \
    keep-alive origin";
const REST: &str = "\
    100101201202205206300302303304305306307402405406407408409410411412413414415416417502504505\
    203 Non-Authoritative Information204 No Content301 Moved Permanently400 Bad Request401 Unauthorized403 Forbidden\
    404 Not Found500 Internal Server Error501 Not Implemented503 Service Unavailable\
    Jan Feb Mar Apr May Jun Jul Aug Sept Oct Nov Dec 00:00:00 Mon, Tue, Wed, Thu, Fri, Sat, Sun, GMT\
    chunked,text/html,image/png,image/jpg,image/gif,application/xml,application/xhtml+xml,text/plain,text/javascript,\
    publicprivatemax-age=gzip,deflate,sdchcharset=utf-8charset=iso-8859-1,utf-,*,enq=0.";
/// Adler-32 of the dictionary, which the compressed data names.
const DICTIONARY: [u8; 4] = [0xe3, 0xc6, 0xa7, 0xc2];

#[derive(Debug, PartialEq, Eq)]
pub enum Frame {
    /// The client opens a stream.
    Open { stream: u32, headers: BTreeMap<String, String> },
    /// `last`: the client sends no more.
    Data { stream: u32, data: Bytes, last: bool },
    /// The client gives up a stream.
    Reset(u32),
    /// To be sent back.
    Ping(u32),
    /// The client closes the connection.
    GoAway,
    /// Without meaning for the server: settings, windows.
    Other,
}

/// Reads frames from what arrives in pieces. The errors are phrases.
pub struct Reader {
    bytes: BytesMut,
    headers: Inflater,
}

impl Reader {
    pub fn new() -> Self {
        Reader { bytes: BytesMut::new(), headers: Inflater::new() }
    }

    pub fn push(&mut self, bytes: &[u8]) {
        self.bytes.extend_from_slice(bytes);
    }

    /// The next frame; `None` until it is complete. After an error nothing more can be read.
    pub fn read(&mut self) -> Result<Option<Frame>, &'static str> {
        let Some([a, b, c, d, flags, length @ ..]) = self.bytes.first_chunk::<8>() else { return Ok(None) };
        let word = u32::from_be_bytes([*a, *b, *c, *d]);
        let flags = *flags;
        let length = u32::from_be_bytes([0, length[0], length[1], length[2]]) as usize;
        if length > FRAME {
            return Err("a frame is longer than 1 MiB");
        }
        if self.bytes.len() < 8 + length {
            return Ok(None);
        }
        self.bytes.advance(8);
        let mut data = self.bytes.split_to(length).freeze();
        if word >> 31 == 0 {
            return Ok(Some(Frame::Data { stream: word, data, last: flags & LAST != 0 }));
        }
        if word >> 16 & 0x7fff != VERSION {
            return Err("a frame is not of SPDY/3");
        }
        let mut number = || data.try_get_u32().map(|number| number & 0x7fff_ffff).map_err(|_| CUT);
        Ok(Some(match word & 0xffff {
            SYN_STREAM => {
                let stream = number()?;
                // Before the headers: the stream that it belongs to, and its priority.
                let block = data.get(6..).ok_or(CUT)?;
                Frame::Open { stream, headers: headers(&self.headers.inflate(block)?)? }
            }
            SYN_REPLY | HEADERS_FRAME => {
                number()?;
                // Later blocks refer to this one.
                self.headers.inflate(&data)?;
                Frame::Other
            }
            RST_STREAM => Frame::Reset(number()?),
            PING => Frame::Ping(number()?),
            GOAWAY => Frame::GoAway,
            _ => Frame::Other,
        }))
    }
}

const CUT: &str = "a frame is cut off";

/// All blocks of headers are one compressed stream.
struct Inflater {
    state: Box<DecompressorOxide>,
    /// The latest data, as a ring; first the dictionary.
    window: Vec<u8>,
    at: usize,
    begun: bool,
}

impl Inflater {
    fn new() -> Self {
        let word = |word: &str| {
            let length = u32::try_from(word.len()).unwrap_or_default();
            [&length.to_be_bytes(), word.replace('_', " ").as_bytes()].concat()
        };
        let mut dictionary: Vec<u8> = WORDS.split(' ').flat_map(word).collect();
        dictionary.extend(REST.bytes());

        // The decompressor refers back only to its own output, so it gets the dictionary as an uncompressed block.
        let length = u16::try_from(dictionary.len()).expect("the dictionary is short");
        let block = [&[0], &length.to_le_bytes()[..], &(!length).to_le_bytes(), &dictionary].concat();
        let mut state = Box::default();
        let mut window = vec![0; WINDOW];
        let (_, _, at) = decompress(&mut state, &block, &mut window, 0, TINFL_FLAG_HAS_MORE_INPUT);
        assert_eq!(at, dictionary.len());
        Inflater { state, window, at, begun: false }
    }

    fn inflate(&mut self, mut block: &[u8]) -> Result<Vec<u8>, &'static str> {
        if !std::mem::replace(&mut self.begun, true) {
            // The head of zlib's format.
            block = match block {
                [_, flags, sum @ ..] if flags & 0x20 != 0 => sum.strip_prefix(&DICTIONARY).ok_or(NO_HEADERS)?,
                [_, _, rest @ ..] => rest,
                _ => return Err(CUT),
            };
        }
        let mut out = Vec::new();
        loop {
            let (status, read, written) =
                decompress(&mut self.state, block, &mut self.window, self.at, TINFL_FLAG_HAS_MORE_INPUT);
            out.extend_from_slice(&self.window[self.at..self.at + written]);
            (block, self.at) = (&block[read..], (self.at + written) % WINDOW);
            if out.len() > HEADERS {
                return Err("the headers of a stream are longer than 64 kiB");
            }
            match status {
                TINFLStatus::HasMoreOutput => {}
                TINFLStatus::NeedsMoreInput if block.is_empty() => return Ok(out),
                _ => return Err(NO_HEADERS),
            }
        }
    }
}

const NO_HEADERS: &str = "the headers of a stream cannot be unpacked";

/// Names and values, each after its length.
fn headers(mut block: &[u8]) -> Result<BTreeMap<String, String>, &'static str> {
    fn text(block: &mut &[u8]) -> Result<String, &'static str> {
        let length = block.try_get_u32().map_err(|_| CUT)? as usize;
        let (text, rest) = block.split_at_checked(length).ok_or(CUT)?;
        *block = rest;
        Ok(String::from_utf8_lossy(text).into_owned())
    }
    let count = block.try_get_u32().map_err(|_| CUT)?;
    (0..count).map(|_| Ok((text(&mut block)?.to_ascii_lowercase(), text(&mut block)?))).collect()
}

fn control(kind: u32, data: &[u8]) -> Vec<u8> {
    let word = 1 << 31 | VERSION << 16 | kind;
    let length = u32::try_from(data.len()).unwrap_or_default();
    [&word.to_be_bytes(), &length.to_be_bytes(), data].concat()
}

/// Accepts a stream, with no headers. `first`: no other was accepted on this connection.
pub fn accept(stream: u32, first: bool) -> Vec<u8> {
    // Not compressed: a block with the number of headers, and an empty one, after which the reader has all of it.
    let block = [0, 4, 0, 0xfb, 0xff, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff];
    let head: &[u8] = if first { &[0x78, 0x01] } else { &[] };
    control(SYN_REPLY, &[&stream.to_be_bytes(), head, &block].concat())
}

/// `last`: the server sends no more.
pub fn data(stream: u32, data: &[u8], last: bool) -> Vec<u8> {
    let length = u32::try_from(data.len()).unwrap_or_default() | if last { u32::from(LAST) << 24 } else { 0 };
    [&stream.to_be_bytes(), &length.to_be_bytes(), data].concat()
}

pub fn reset(stream: u32, status: u32) -> Vec<u8> {
    control(RST_STREAM, &[stream.to_be_bytes(), status.to_be_bytes()].concat())
}

pub fn ping(id: u32) -> Vec<u8> {
    control(PING, &id.to_be_bytes())
}

/// `status`: 0, or [`PROTOCOL_ERROR`].
pub fn go_away(status: u32) -> Vec<u8> {
    control(GOAWAY, &[[0; 4], status.to_be_bytes()].concat())
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Headers of two streams, packed by zlib with the dictionary.
    const PACKED: [&str; 3] = [
        "78f9e3c6a7c202253a703a2b294a4dcc851625aca9a0808614cb45a024cc64610024398b209198094adc8c0600000000ffff",
        "c2aa15540a2512d209000000ffff",
        // 200 kB of `x`.
        "ecc4410900400800c103dfd7c92ab630be18c1ff0ceceeb67af1b301",
    ];

    fn bytes(hex: &str) -> Vec<u8> {
        (0..hex.len()).step_by(2).map(|at| u8::from_str_radix(&hex[at..at + 2], 16).unwrap()).collect()
    }

    fn open(stream: u32, packed: &[u8]) -> Vec<u8> {
        control(SYN_STREAM, &[&stream.to_be_bytes()[..], &[0; 6], packed].concat())
    }

    fn all(reader: &mut Reader) -> Result<Vec<Frame>, &'static str> {
        std::iter::from_fn(|| reader.read().transpose()).collect()
    }

    #[test]
    fn frames_are_read_from_any_pieces() {
        let sent = [
            open(1, &bytes(PACKED[0])),
            control(9, &[0; 8]),
            open(3, &bytes(PACKED[1])),
            data(3, b"GET", false),
            data(3, b"", true),
            ping(7),
            reset(3, 5),
            go_away(0),
        ];
        let sent = sent.concat();
        let headers = |kind: &str| {
            let pairs = [("port", "80"), ("requestid", "0"), ("streamtype", kind)];
            pairs.into_iter().map(|(name, value)| (name.to_owned(), value.to_owned())).collect()
        };
        let wanted = [
            Frame::Open { stream: 1, headers: headers("error") },
            Frame::Other,
            Frame::Open { stream: 3, headers: headers("data") },
            Frame::Data { stream: 3, data: Bytes::from_static(b"GET"), last: false },
            Frame::Data { stream: 3, data: Bytes::new(), last: true },
            Frame::Ping(7),
            Frame::Reset(3),
            Frame::GoAway,
        ];
        for size in [1, 5, sent.len()] {
            let mut reader = Reader::new();
            let mut found = Vec::new();
            for piece in sent.chunks(size) {
                reader.push(piece);
                found.extend(all(&mut reader).unwrap());
            }
            assert_eq!(found, wanted, "pieces of {size} bytes");
        }
    }

    #[test]
    fn wrong_frames_are_refused() {
        let read = |sent: &[u8]| {
            let mut reader = Reader::new();
            reader.push(sent);
            all(&mut reader)
        };
        let good = bytes(PACKED[0]);
        assert_eq!(read(&open(1, &good)[..30]), Ok(Vec::new()), "the rest may follow");
        assert_eq!(read(&open(1, &good[..20])), Err(CUT));
        assert_eq!(read(&control(SYN_STREAM, &[0; 7])), Err(CUT));
        assert_eq!(read(&control(PING, &[0; 3])), Err(CUT));
        assert_eq!(read(b"GET / HTTP/1.1\r\n"), Err("a frame is longer than 1 MiB"));
        assert_eq!(read(&[0x80, 2, 0, 1, 0, 0, 0, 0]), Err("a frame is not of SPDY/3"));
        let mut other = good.clone();
        other[2] ^= 1;
        assert_eq!(read(&open(1, &other)), Err(NO_HEADERS), "another dictionary");
        assert_eq!(read(&open(1, &[&good[..6], &[0xff; 20]].concat())), Err(NO_HEADERS));
        let long = [open(1, &good), open(3, &bytes(PACKED[1])), open(5, &[&bytes(PACKED[2])[..], &[0; 190]].concat())];
        assert_eq!(read(&long.concat()), Err("the headers of a stream are longer than 64 kiB"));
    }

    #[test]
    fn accepted_streams_have_headers_that_readers_unpack() {
        let mut inflater = Inflater::new();
        for (stream, first) in [(1, true), (3, false)] {
            let frame = accept(stream, first);
            assert_eq!(inflater.inflate(&frame[12..]), Ok(vec![0; 4]));
        }
    }
}
