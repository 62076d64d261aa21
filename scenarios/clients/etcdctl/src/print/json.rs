//! JSON as Go's encoding/json writes structs: fields in the order of their declaration, most zero values omitted.
//!
//! Models: Go encoding/json; etcd v3.6.13 api/etcdserverpb/rpc.pb.go (field order), printer_json.go (`--hex`).

use base64::prelude::{BASE64_STANDARD, Engine};

use crate::{Header, KeyValue, Member};

/// Builds a JSON object.
#[derive(Default)]
pub(crate) struct Object {
    text: String,
}

impl Object {
    /// Adds a field whose value is JSON already.
    pub fn raw(mut self, name: &str, json: &str) -> Self {
        self.text.push(if self.text.is_empty() { '{' } else { ',' });
        self.text.push_str(&format!("\"{name}\":{json}"));
        self
    }

    /// Adds a number; 0 is omitted.
    pub fn number(self, name: &str, value: impl Into<i128>) -> Self {
        match value.into() {
            0 => self,
            value => self.raw(name, &value.to_string()),
        }
    }

    /// Adds a boolean; false is omitted.
    pub fn boolean(self, name: &str, value: bool) -> Self {
        if value { self.raw(name, "true") } else { self }
    }

    /// Adds bytes in base64; empty ones are omitted.
    pub fn bytes(self, name: &str, value: &[u8]) -> Self {
        if value.is_empty() { self } else { self.raw(name, &format!("\"{}\"", BASE64_STANDARD.encode(value))) }
    }

    /// Adds a string; an empty one is omitted.
    pub fn text(self, name: &str, value: &str) -> Self {
        if value.is_empty() { self } else { self.raw(name, &string(value)) }
    }

    /// Adds a list; an empty one is omitted.
    pub fn list(self, name: &str, items: impl IntoIterator<Item = String>) -> Self {
        let list = array(items);
        if list == "[]" { self } else { self.raw(name, &list) }
    }

    pub fn end(self) -> String {
        if self.text.is_empty() { "{}".into() } else { self.text + "}" }
    }
}

/// A JSON list, which may be empty.
pub(crate) fn array(items: impl IntoIterator<Item = String>) -> String {
    format!("[{}]", items.into_iter().collect::<Vec<_>>().join(","))
}

/// A JSON string, with HTML's special characters escaped as by Go.
pub(crate) fn string(text: &str) -> String {
    let mut out = String::with_capacity(text.len() + 2);
    out.push('"');
    for c in text.chars() {
        match c {
            '"' => out.push_str("\\\""),
            '\\' => out.push_str("\\\\"),
            '\n' => out.push_str("\\n"),
            '\r' => out.push_str("\\r"),
            '\t' => out.push_str("\\t"),
            '<' | '>' | '&' | '\u{2028}' | '\u{2029}' | '\0'..='\x1f' => {
                out.push_str(&format!("\\u{:04x}", u32::from(c)));
            }
            c => out.push(c),
        }
    }
    out.push('"');
    out
}

/// The fields of a header, to be extended or used as an object.
pub(crate) fn header_fields(header: &Header) -> Object {
    Object::default()
        .number("cluster_id", header.cluster_id)
        .number("member_id", header.member_id)
        .number("revision", header.revision)
        .number("raft_term", header.raft_term)
}

pub(crate) fn header(header: &Header, hex: bool) -> String {
    if !hex {
        return header_fields(header).end();
    }
    Object::default()
        .raw("cluster_id", &format!("\"{:x}\"", header.cluster_id))
        .raw("member_id", &format!("\"{:x}\"", header.member_id))
        .number("revision", header.revision)
        .number("raft_term", header.raft_term)
        .end()
}

pub(crate) fn key_value(kv: &KeyValue) -> String {
    Object::default()
        .bytes("key", &kv.key)
        .number("create_revision", kv.create_revision)
        .number("mod_revision", kv.mod_revision)
        .number("version", kv.version)
        .bytes("value", &kv.value)
        .number("lease", kv.lease)
        .end()
}

pub(crate) fn member(member: &Member, hex: bool) -> String {
    let id = match hex {
        true => Object::default().raw("ID", &format!("\"{:x}\"", member.id)),
        false => Object::default().number("ID", member.id),
    };
    id.text("name", &member.name)
        .list("peerURLs", member.peer_urls.iter().map(|url| string(url)))
        .list("clientURLs", member.client_urls.iter().map(|url| string(url)))
        .boolean("isLearner", member.is_learner)
        .end()
}
