//! Lists that a client reads in pages (`limit`, `continue`). A token has the version of the list and the last key, so
//! it can be used until etcd has compacted that version; then the client can go on with the present objects.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/apiserver/pkg/storage/continue.go, pkg/storage/etcd3/errors.go.

use base64::DecodeError;
use base64::prelude::{BASE64_URL_SAFE_NO_PAD, Engine};
use serde_json::{Value, json};

const VERSION: &str = "meta.k8s.io/v1";
const EXPIRED: &str = "The provided continue parameter is too old to display a consistent list result. You can start a \
                       new list without the continue parameter, or use the continue token in this response to retrieve \
                       the remainder of the results. Continuing with the provided token results in an inconsistent \
                       list - objects that were created, modified, or deleted between the time the first chunk was \
                       returned and now may show up in the list.";

/// The part of a list that a client wants.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Page {
    /// The key after which it begins, as `NAMESPACE/NAME` or `NAME`; empty for the first one.
    pub after: String,
    /// Maximum number of objects; 0: all.
    pub limit: usize,
    /// Whether the server says how many are left, as it does without selectors.
    pub counts: bool,
}

/// What `continue` stands for.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Token {
    /// Of the list; `None`: the present one.
    pub version: Option<u64>,
    pub after: String,
}

/// Why a text is no token.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum InvalidToken {
    /// With the offset of the wrong byte.
    Base64(usize),
    /// With the error of Go's decoder.
    Json(String),
    Version(String),
    NoResourceVersion,
    NoKey,
}

impl std::fmt::Display for InvalidToken {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("invalid continue token: continue key is not valid: ")?;
        match self {
            Self::Base64(at) => write!(f, "illegal base64 data at input byte {at}"),
            Self::Json(why) => f.write_str(why),
            Self::Version(version) => write!(f, "server does not recognize this encoded version {version}"),
            Self::NoResourceVersion => write!(f, "incorrect encoded start resourceVersion (version {VERSION})"),
            Self::NoKey => write!(f, "encoded start key empty (version {VERSION})"),
        }
    }
}

impl std::error::Error for InvalidToken {}

impl Token {
    pub fn read(text: &str) -> Result<Self, InvalidToken> {
        let content = BASE64_URL_SAFE_NO_PAD.decode(text).map_err(|error| match error {
            DecodeError::InvalidByte(at, _) => InvalidToken::Base64(at),
            _ => InvalidToken::Base64(text.len().saturating_sub(1)),
        })?;
        let content = String::from_utf8_lossy(&content);
        let token: Value = serde_json::from_str(&content)
            .map_err(|error| InvalidToken::Json(go::json::syntax_error(&error, &content)))?;
        let text = |field: &str| token[field].as_str().unwrap_or_default();
        match token["rv"].as_i64().unwrap_or(0) {
            _ if text("v") != VERSION => Err(InvalidToken::Version(text("v").to_owned())),
            0 => Err(InvalidToken::NoResourceVersion),
            _ if text("start").is_empty() => Err(InvalidToken::NoKey),
            version => {
                Ok(Token { version: u64::try_from(version).ok(), after: text("start").trim_end_matches('\0').into() })
            }
        }
    }

    fn text(&self) -> String {
        // The server continues at the smallest key that follows.
        let version = self.version.map_or(json!(-1), Value::from);
        let token = json!({"v": VERSION, "rv": version, "start": format!("{}\0", self.after)});
        BASE64_URL_SAFE_NO_PAD.encode(token.to_string())
    }
}

impl Page {
    /// The namespace and the name after which it begins.
    pub fn last_key(&self) -> (&str, &str) {
        self.after.split_once('/').unwrap_or(("", &self.after))
    }

    /// Its items among all of a list at a version, and its metadata. `key`: namespace and name, by which they are
    /// ordered.
    pub fn of<'a, T>(&self, all: &'a [T], version: u64, key: impl Fn(&T) -> (&str, &str)) -> (&'a [T], Value) {
        // Objects that are not stored, such as component statuses, have no version at which a list could go on.
        let (after, limit) = if version == 0 { (("", ""), 0) } else { (self.last_key(), self.limit) };
        let rest = &all[all.partition_point(|item| key(item) <= after)..];
        let (items, left) = rest.split_at(if limit == 0 { rest.len() } else { limit.min(rest.len()) });
        let mut metadata = json!({"resourceVersion": version.to_string()});
        if let Some((namespace, name)) = items.last().filter(|_| !left.is_empty()).map(key) {
            let after = if namespace.is_empty() { name.to_owned() } else { format!("{namespace}/{name}") };
            metadata["continue"] = Token { version: Some(version), after }.text().into();
            if self.counts {
                metadata["remainingItemCount"] = left.len().into();
            }
        }
        (items, metadata)
    }

    /// Adds to the `Status` of an expired version how the client can go on, unless this is the first page.
    pub fn expired(&self, status: &mut Value) {
        if !self.after.is_empty() {
            status["message"] = EXPIRED.into();
            status["metadata"]["continue"] = Token { version: None, after: self.after.clone() }.text().into();
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pages_add_up_to_the_list() {
        let all = [("a", "x"), ("a", "y"), ("a-b", "x"), ("b", "x"), ("b", "z")];
        let mut page = Page { limit: 2, counts: true, ..Page::default() };
        let mut seen = Vec::new();
        loop {
            let (items, metadata) = page.of(&all, 9, |(namespace, name)| (*namespace, *name));
            seen.extend_from_slice(items);
            let Some(token) = metadata["continue"].as_str() else { break };
            let token = Token::read(token).unwrap();
            assert_eq!((token.version, &metadata["remainingItemCount"]), (Some(9), &json!(5 - seen.len())));
            page.after = token.after;
        }
        assert_eq!(seen, all);
    }

    #[test]
    fn a_list_without_a_version_is_one_page() {
        let (items, metadata) = Page { limit: 1, ..Page::default() }.of(&["b", "a"], 0, |name| ("", *name));
        assert_eq!((items, metadata.get("continue")), (&["b", "a"][..], None));
    }

    #[test]
    fn an_expired_list_can_be_continued_with_the_present_objects() {
        let mut status = json!({"code": 410, "metadata": {}});
        Page { after: "a/b".into(), ..Page::default() }.expired(&mut status);
        let token = Token::read(status["metadata"]["continue"].as_str().unwrap());
        assert_eq!(token, Ok(Token { version: None, after: "a/b".into() }));
    }

    #[test]
    fn a_wrong_token_is_refused_with_the_reason() {
        assert_eq!(Token::read("!abc"), Err(InvalidToken::Base64(0)));
        assert_eq!(Token::read("e30"), Err(InvalidToken::Version(String::new())));
        let why = Token::read("abc").unwrap_err().to_string();
        assert!(why.ends_with("not valid: invalid character 'i' looking for beginning of value"), "{why}");
    }
}
