//! An HTTP request to a program in a pod, carried in the body of another request as the text that HTTP/1.1 sends.

use base64::prelude::{BASE64_STANDARD, Engine};
use serde_json::{Value, json};

/// The type of a body that is such a text.
pub const TEXT: &str = "application/http";
/// The type of a body that is such a text in base64.
pub const BINARY: &str = "application/http; base64";

/// The type and the text of a request. Its headers are those for the program.
pub fn write(method: &str, target: &str, headers: &[(String, String)], body: &[u8]) -> (String, String) {
    let mut head = format!("{method} {target} HTTP/1.1\r\n");
    for (name, value) in headers {
        if !["connection", "transfer-encoding", "content-length"].contains(&name.to_ascii_lowercase().as_str()) {
            head += &format!("{}: {value}\r\n", title(name));
        }
    }
    if !body.is_empty() {
        head += &format!("Content-Length: {}\r\n", body.len());
    }
    match String::from_utf8([head.as_bytes(), b"\r\n", body].concat()) {
        Ok(text) => (TEXT.to_owned(), text),
        Err(binary) => (BINARY.to_owned(), BASE64_STANDARD.encode(binary.as_bytes())),
    }
}

/// The name of a header as Go writes it: `user-agent` as `User-Agent`.
pub fn title(name: &str) -> String {
    let part = |part: &str| part.get(..1).map_or(part.to_owned(), |first| first.to_ascii_uppercase() + &part[1..]);
    name.split('-').map(part).collect::<Vec<_>>().join("-")
}

/// The request that a body has; `None` if it is no such text.
pub(crate) fn read(content_type: &str, body: &str) -> Option<Value> {
    let bytes = match content_type {
        TEXT => body.as_bytes().to_vec(),
        BINARY => BASE64_STANDARD.decode(body).ok()?,
        _ => return None,
    };
    let blank = |end: &[u8]| Some((bytes.windows(end.len()).position(|it| it == end)?, end.len()));
    let (end, length) = blank(b"\r\n\r\n").or_else(|| blank(b"\n\n")).unwrap_or((bytes.len(), 0));
    let head = String::from_utf8_lossy(&bytes[..end]);
    let mut lines = head.lines();
    let mut first = lines.next()?.split(' ');
    let headers: Vec<(&str, &str)> =
        lines.filter_map(|line| line.split_once(':')).map(|(name, value)| (name, value.trim())).collect();
    let body = BASE64_STANDARD.encode(&bytes[end + length..]);
    Some(json!({"method": first.next()?, "path": first.next()?, "headers": headers, "body": body}))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_of_headers_have_capitals() {
        assert_eq!((title("x-request-id"), title("-")), ("X-Request-Id".to_owned(), "-".to_owned()));
    }

    #[test]
    fn a_text_is_a_request() {
        let wanted = json!({"method": "POST", "path": "/a?b", "headers": [["Host", "x:80"]], "body": "aGkKCg=="});
        assert_eq!(read(TEXT, "POST /a?b HTTP/1.1\r\nHost: x:80\r\n\r\nhi\n\n"), Some(wanted.clone()));
        let packed = BASE64_STANDARD.encode("POST /a?b HTTP/1.1\nHost: x:80\n\nhi\n\n");
        assert_eq!(read(BINARY, &packed), Some(wanted));
        assert_eq!(read(TEXT, "GET /").map(|it| it["body"].clone()), Some(json!("")));
        assert_eq!((read(TEXT, ""), read("text/plain", "GET /"), read(BINARY, "?")), (None, None, None));
    }
}
