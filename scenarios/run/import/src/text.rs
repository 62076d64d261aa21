//! Texts as editors, shells and terminals of all systems save them.
//!
//! Byte-order marks, UTF-16 and Windows line ends are converted to UTF-8 with `\n`.

use encoding_rs::{Encoding, UTF_8, UTF_16BE, UTF_16LE};

/// Decodes a text, without its byte-order mark and with `\n` as line end. The error is a phrase.
pub fn decode(bytes: Vec<u8>) -> Result<String, String> {
    if bytes.starts_with(&[0xFF, 0xFE, 0, 0]) || bytes.starts_with(&[0, 0, 0xFE, 0xFF]) {
        return Err("it is not text in UTF-8, but in UTF-32; save it as UTF-8".to_owned());
    }
    let (encoding, mark) = Encoding::for_bom(&bytes).unwrap_or_else(|| (without_mark(&bytes), 0));
    let text = match (encoding == UTF_8, mark) {
        (true, 0) => String::from_utf8(bytes).map_err(|error| not_text(error.as_bytes()))?,
        _ => encoding
            .decode_without_bom_handling_and_without_replacement(&bytes[mark..])
            .ok_or_else(|| match encoding == UTF_8 {
                true => not_text(&bytes),
                false => format!(
                    "it is not text in UTF-8; it begins like {}, but is not valid in that encoding either",
                    encoding.name()
                ),
            })?
            .into_owned(),
    };
    if text.contains('\0') {
        return Err("it is not text in UTF-8: it contains zero bytes".to_owned());
    }
    Ok(if text.contains('\r') { text.replace("\r\n", "\n").replace('\r', "\n") } else { text })
}

/// Decodes a text in which bytes that are not UTF-8 become replacement characters, as in kubectl. The error is a
/// phrase.
pub fn decode_marked(bytes: Vec<u8>) -> Result<String, String> {
    if std::str::from_utf8(&bytes).is_ok() || bytes.contains(&0) {
        return decode(bytes);
    }
    decode(bytes.clone()).or_else(|_| decode(marked(&bytes)))
}

/// The bytes as UTF-8, with one replacement character for each byte that is invalid.
fn marked(bytes: &[u8]) -> Vec<u8> {
    let mut text = Vec::with_capacity(bytes.len());
    for chunk in bytes.utf8_chunks() {
        text.extend_from_slice(chunk.valid().as_bytes());
        chunk.invalid().iter().for_each(|_| text.extend_from_slice("\u{fffd}".as_bytes()));
    }
    text
}

/// Detects the encoding of a file without a byte-order mark. Scripts and manifests begin with an ASCII character, so
/// UTF-16 has a zero byte there, as in section 5.2 of the YAML specification.
fn without_mark(bytes: &[u8]) -> &'static Encoding {
    match bytes {
        [0, 1..=0xFF, ..] => UTF_16BE,
        [1..=0xFF, 0, ..] => UTF_16LE,
        _ => UTF_8,
    }
}

/// Reports the position of the first byte that is not valid UTF-8.
pub fn not_text(bytes: &[u8]) -> String {
    let valid = std::str::from_utf8(bytes).map_or_else(|error| error.valid_up_to(), str::len);
    let line = 1 + bytes[..valid].iter().filter(|byte| **byte == b'\n').count();
    let byte = bytes.get(valid).copied().unwrap_or_default();
    format!("it is not text in UTF-8 (byte 0x{byte:02X} in line {line}); save it as UTF-8")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn utf16(text: &str, bytes: fn(u16) -> [u8; 2]) -> Vec<u8> {
        text.encode_utf16().flat_map(bytes).collect()
    }

    #[test]
    fn what_editors_save_is_the_same_text() {
        let clean = "mark(\"Größe 漢字 🚀\");\nrun_for(\"1s\");\n";
        let windows = clean.replace('\n', "\r\n");
        let marked = format!("\u{feff}{windows}");
        for bytes in [
            clean.as_bytes().to_vec(),
            windows.as_bytes().to_vec(),
            clean.replace('\n', "\r").into_bytes(),
            marked.as_bytes().to_vec(),
            utf16(&marked, u16::to_le_bytes),
            utf16(&marked, u16::to_be_bytes),
            utf16(&windows, u16::to_le_bytes),
            utf16(&windows, u16::to_be_bytes),
        ] {
            assert_eq!(decode(bytes).as_deref(), Ok(clean));
        }
        assert_eq!(decode(Vec::new()).as_deref(), Ok(""));
    }

    #[test]
    fn invalid_bytes_of_a_manifest_are_replaced() {
        assert_eq!(marked(b"K\xF6ln \xC3\xB6 \xE2\x82"), "K\u{fffd}ln ö \u{fffd}\u{fffd}".as_bytes());
    }

    #[test]
    fn bytes_in_another_encoding_are_refused_with_the_cause() {
        let refused = |bytes: &[u8]| decode(bytes.to_vec()).unwrap_err();
        assert_eq!(refused(b"a\nGr\xF6\xDFe"), "it is not text in UTF-8 (byte 0xF6 in line 2); save it as UTF-8");
        assert_eq!(refused(b"\xEF\xBB\xBF\xF6"), "it is not text in UTF-8 (byte 0xF6 in line 1); save it as UTF-8");
        assert!(refused(&[0xFF, 0xFE, 0, 0, b'a', 0, 0, 0]).contains("UTF-32"));
        assert!(refused(&[0xFF, 0xFE, 0, 0xD8]).contains("begins like UTF-16LE"));
        assert!(refused(b"ELF\0\0").contains("zero bytes"));
    }
}
