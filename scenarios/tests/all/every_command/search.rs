//! Finds a text in a file, also if that is encoded or compressed.

use std::io::{Read, Write};
use std::sync::LazyLock;

use base64::prelude::{BASE64_STANDARD, Engine as _};
use flate2::Compression;
use flate2::read::{DeflateDecoder, GzDecoder, ZlibDecoder};
use regex::bytes::Regex;

/// How many encodings may lie within each other.
const MAX_DEPTH: usize = 3;
/// How much of the surroundings a hit has on each side. [bytes]
const CONTEXT: usize = 60;

static BASE64: LazyLock<Regex> = LazyLock::new(|| Regex::new("(?:[A-Za-z0-9+/]{4}){6,}").unwrap());

/// The content, and all that can be decoded from it.
pub struct Layers(Vec<Vec<u8>>);

/// The spellings of a text. Escapes need none, because the text has only letters and digits.
pub struct Needle(Regex);

impl Needle {
    pub fn of(text: &str) -> Needle {
        assert!(text.len() >= 8 && text.bytes().all(|byte| byte.is_ascii_alphanumeric()), "{text}");

        let hex = Vec::from_iter(text.bytes().map(|byte| format!("{byte:02x}")));
        let mut spellings = vec![text.to_owned(), hex.concat(), hex.join("%")];
        // Within a longer text, the groups of base64 can begin at any of the first three bytes.
        for offset in 0..3 {
            let rest = &text[offset..];
            spellings.push(regex::escape(&BASE64_STANDARD.encode(&rest[..rest.len() / 3 * 3])));
        }
        Needle(Regex::new(&format!("(?i-u){}", spellings.join("|"))).unwrap())
    }
}

impl Layers {
    pub fn of(content: &[u8]) -> Layers {
        let mut layers = Layers(Vec::new());
        layers.add(content.to_vec(), MAX_DEPTH);
        layers
    }

    /// The first hit with its surroundings.
    pub fn find(&self, needle: &Needle) -> Option<String> {
        self.0.iter().find_map(|layer| {
            let hit = needle.0.find(layer)?;
            let around = hit.start().saturating_sub(CONTEXT)..layer.len().min(hit.end() + CONTEXT);
            Some(String::from_utf8_lossy(&layer[around]).into_owned())
        })
    }

    fn add(&mut self, content: Vec<u8>, depth: usize) {
        if depth > 0 {
            let bytes = content.as_slice();
            let mut inner = vec![
                read_all(GzDecoder::new(bytes)),
                read_all(ZlibDecoder::new(bytes)),
                read_all(DeflateDecoder::new(bytes)),
            ];
            inner.extend(BASE64.find_iter(bytes).map(|word| BASE64_STANDARD.decode(word.as_bytes()).unwrap()));
            for layer in inner.into_iter().filter(|layer| !layer.is_empty()) {
                self.add(layer, depth - 1);
            }
        }
        self.0.push(content);
    }
}

/// What comes before the first error: a word in base64 lacks its last bytes, and most words are not compressed.
fn read_all(mut decoder: impl Read) -> Vec<u8> {
    let mut all = Vec::new();
    let _ = decoder.read_to_end(&mut all);
    all
}

#[test]
fn the_search_finds_a_text_in_each_wrapping() {
    let needle = Needle::of("Tulip7Ha");
    let text = format!("{}password=Tulip7Harbour{}", "a line\n".repeat(9), "\nthe end, 0123456789".repeat(9));

    let mut gzip = flate2::write::GzEncoder::new(Vec::new(), Compression::best());
    let mut zlib = flate2::write::ZlibEncoder::new(Vec::new(), Compression::best());
    let mut deflate = flate2::write::DeflateEncoder::new(Vec::new(), Compression::best());
    gzip.write_all(text.as_bytes()).unwrap();
    zlib.write_all(text.as_bytes()).unwrap();
    deflate.write_all(text.as_bytes()).unwrap();
    let packed = [gzip.finish(), zlib.finish(), deflate.finish()].map(Result::unwrap);

    let mut samples = Vec::from_iter(packed.map(|bytes| format!("<p>\"{}\"</p>", BASE64_STANDARD.encode(bytes))));
    samples.extend(["", "a", "ab"].map(|before| BASE64_STANDARD.encode(format!("{before}Tulip7Ha"))));
    samples.push(BASE64_STANDARD.encode(BASE64_STANDARD.encode(&text)));
    samples.extend(["TULIP7HA", "54756c6970374861", "%54%75%6C%69%70%37%48%61"].map(str::to_owned));
    for sample in samples {
        assert!(Layers::of(sample.as_bytes()).find(&needle).is_some(), "{sample}");
    }
    assert_eq!(Layers::of(text.replace("Tulip", "Daisy").as_bytes()).find(&needle), None);
}
