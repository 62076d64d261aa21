//! The one place where the user's bytes become text: UTF-8, or UTF-16 if a byte-order mark says so.

use std::borrow::Cow;

use encoding_rs::{DecoderResult, Encoding, UTF_8};

/// Binary files have zero bytes, and so do the two encodings that would otherwise be misread.
const HAS_ZEROS: &str = "it is not text in UTF-8: it contains zero bytes, as a binary file does, or UTF-32, or UTF-16 \
                         without a byte-order mark; save it as UTF-8";

/// Decodes a text, without its byte-order mark and with `\n` as line end. The error is a phrase.
pub fn decode(bytes: impl AsRef<[u8]>) -> Result<String, String> {
    let (text, encoding, has_errors) = UTF_8.decode(bytes.as_ref());
    let text = clean(text)?;
    if !has_errors {
        Ok(text)
    } else if encoding == UTF_8 {
        Err(not_text(bytes.as_ref()))
    } else {
        Err(format!("it is not text in UTF-8, and not valid {} as its byte-order mark says", encoding.name()))
    }
}

/// The same, but invalid bytes become replacement characters, as in kubectl.
pub fn decode_marked(bytes: impl AsRef<[u8]>) -> Result<String, String> {
    Ok(clean(decode_lossy(bytes.as_ref()))?)
}

/// Decodes any bytes, to search them for words. Line ends and zero bytes stay.
pub fn decode_lossy(bytes: &[u8]) -> Cow<'_, str> {
    UTF_8.decode(bytes).0
}

/// Reports the position of the first byte that is not valid UTF-8.
pub fn not_text(bytes: &[u8]) -> String {
    let valid = std::str::from_utf8(bytes).map_or_else(|error| error.valid_up_to(), str::len);
    let line = 1 + bytes[..valid].iter().filter(|byte| **byte == b'\n').count();
    let byte = bytes.get(valid).copied().unwrap_or_default();
    format!("it is not text in UTF-8 (byte 0x{byte:02X} in line {line}); save it as UTF-8")
}

fn clean(text: Cow<'_, str>) -> Result<String, &'static str> {
    if text.contains('\0') { Err(HAS_ZEROS) } else { Ok(with_line_feeds(text)) }
}

fn with_line_feeds(text: Cow<'_, str>) -> String {
    if text.contains('\r') { text.replace("\r\n", "\n").replace('\r', "\n") } else { text.into_owned() }
}

/// Decodes a long file part by part, as [`decode`] would as a whole. Each part begins with a line, so no state is kept
/// between parts, and a reader can be copied.
#[derive(Clone, Copy, Debug)]
pub struct PartDecoder(&'static Encoding);

/// The whole lines of a part.
#[derive(Debug, PartialEq, Eq)]
pub struct Lines {
    /// Empty if the part has no line end.
    pub text: String,
    /// What they take in the file. [bytes]
    pub length: usize,
}

/// A part is not text.
#[derive(Debug, PartialEq, Eq)]
pub struct InvalidPart {
    /// The number of its lines before the invalid one.
    pub valid_lines: usize,
    /// A phrase.
    pub why: &'static str,
}

impl PartDecoder {
    /// The length of the longest byte-order mark. [bytes]
    pub const BEGINNING: u64 = 3;

    /// The decoder for a file with these first bytes, and the byte at which its first part begins.
    pub fn for_beginning(beginning: &[u8]) -> (PartDecoder, usize) {
        let (encoding, mark) = Encoding::for_bom(beginning).unwrap_or((UTF_8, 0));
        (PartDecoder(encoding), mark)
    }

    /// The last part of a file needs no line end.
    pub fn decode_lines(self, part: &[u8], is_last: bool) -> Result<Lines, InvalidPart> {
        let mut decoder = self.0.new_decoder_without_bom_handling();
        let room = decoder.max_utf8_buffer_length_without_replacement(part.len()).expect("a part fits into memory");
        let mut text = String::with_capacity(room);
        let (result, _) = decoder.decode_to_string_without_replacement(part, &mut text, is_last);

        let invalid = |end: usize, why| {
            let valid_lines = with_line_feeds(text[..end].into()).matches('\n').count();
            Err(InvalidPart { valid_lines, why })
        };
        if let Some(zero) = text.find('\0') {
            return invalid(zero, HAS_ZEROS);
        }
        if result != DecoderResult::InputEmpty {
            return invalid(text.len(), "it is not valid text here; save it as UTF-8");
        }

        if !is_last {
            // A carriage return at the end may be the first half of a line end.
            let last = text.strip_suffix('\r').unwrap_or(&text).rfind(['\n', '\r']);
            text.truncate(last.map_or(0, |at| at + 1));
        }
        let length = if self.0 == UTF_8 { text.len() } else { 2 * text.encode_utf16().count() };
        Ok(Lines { text: with_line_feeds(text.into()), length })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const CLEAN: &str = "mark(\"Größe 漢字 🚀\");\n\nrun_for(\"1s\");\n";

    fn utf16(text: &str, bytes: fn(u16) -> [u8; 2]) -> Vec<u8> {
        text.encode_utf16().flat_map(bytes).collect()
    }

    fn saved_forms() -> [Vec<u8>; 6] {
        let windows = CLEAN.replace('\n', "\r\n");
        let marked = format!("\u{feff}{windows}");
        [
            CLEAN.as_bytes().to_vec(),
            windows.into_bytes(),
            CLEAN.replace('\n', "\r").into_bytes(),
            marked.as_bytes().to_vec(),
            utf16(&marked, u16::to_le_bytes),
            utf16(&marked, u16::to_be_bytes),
        ]
    }

    #[test]
    fn what_editors_save_is_the_same_text() {
        for bytes in saved_forms() {
            assert_eq!(decode(&bytes).as_deref(), Ok(CLEAN));
            assert_eq!(decode_marked(&bytes).as_deref(), Ok(CLEAN));
        }
        assert_eq!(decode(b"").as_deref(), Ok(""));
    }

    #[test]
    fn parts_give_the_same_text_wherever_they_end() {
        for bytes in saved_forms() {
            for size in 44..=bytes.len().max(44) {
                let (decoder, mut start) = PartDecoder::for_beginning(&bytes);
                let mut text = String::new();
                while start < bytes.len() {
                    let end = bytes.len().min(start + size);
                    let lines = decoder.decode_lines(&bytes[start..end], end == bytes.len()).unwrap();
                    assert!(lines.length > 0);
                    start += lines.length;
                    text += &lines.text;
                }
                assert_eq!(text, CLEAN, "in parts of {size} bytes");
            }
        }

        let (decoder, _) = PartDecoder::for_beginning(b"a");
        for part in [&b"a\r\nb\r"[..], b"a\r\nb\xC3"] {
            assert_eq!(decoder.decode_lines(part, false), Ok(Lines { text: "a\n".into(), length: 3 }));
        }
        assert_eq!(decoder.decode_lines(b"a\rb\r\nc\xC3", true).unwrap_err().valid_lines, 2);
    }

    #[test]
    fn invalid_bytes_of_a_manifest_are_replaced() {
        assert_eq!(decode_marked(b"K\xF6ln \xC3\xB6 \xE2\x82").as_deref(), Ok("K\u{fffd}ln ö \u{fffd}"));
    }

    #[test]
    fn bytes_in_another_encoding_are_refused_with_the_cause() {
        let refused = |bytes: &[u8]| decode(bytes).unwrap_err();
        assert_eq!(refused(b"a\nGr\xF6\xDFe"), "it is not text in UTF-8 (byte 0xF6 in line 2); save it as UTF-8");
        assert_eq!(refused(b"\xEF\xBB\xBF\xF6"), "it is not text in UTF-8 (byte 0xF6 in line 1); save it as UTF-8");
        assert!(refused(&[0xFF, 0xFE, 0, 0xD8]).contains("not valid UTF-16LE"));

        let utf32 = vec![0xFF, 0xFE, 0, 0, b'a', 0, 0, 0];
        for bytes in [utf16(CLEAN, u16::to_le_bytes), utf16(CLEAN, u16::to_be_bytes), utf32, b"ELF\0\0".to_vec()] {
            assert_eq!(refused(&bytes), HAS_ZEROS);
            assert_eq!(decode_marked(&bytes), Err(HAS_ZEROS.into()));
        }
    }
}
