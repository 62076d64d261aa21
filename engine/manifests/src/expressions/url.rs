//! URLs: `url('https://example.com:80/a?b=c').getHost()`.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/apiserver/pkg/cel/{url,library/urls}.go; Go's net/url
//! (ParseRequestURI, Parse, EscapedPath, Query).

use std::collections::BTreeMap;
use std::sync::Arc;

use cel::common::types::{STRING_TYPE, Type};
use cel::objects::{Key, Map};
use cel::{DeclarationError, Env, ExecutionError, Value};
use percent_encoding::{percent_decode_str, percent_encode_byte};

use super::library::{Outcome, cel_type, failed, function, method, on_values, own, text};

/// A parsed URL; user and fragment are only checked.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub(crate) struct Url {
    pub(crate) user: Option<String>,
    pub(crate) scheme: String,
    /// With the port, and brackets around IPv6 addresses.
    pub(crate) host: String,
    /// As written.
    path: String,
    pub(crate) query: String,
    /// The parts that no function returns, so that different URLs are not equal.
    rest: String,
}

cel_type!(Url, "kubernetes.URL");

pub(super) fn add(env: &mut Env) -> Result<(), DeclarationError> {
    let url = || Type::new_opaque_type("kubernetes.URL");
    function(env, "url", &[STRING_TYPE], on_values!(to_url))?;
    function(env, "isURL", &[STRING_TYPE], on_values!(|args| Ok(Url::parse(text(args, 0)?).is_ok().into())))?;
    method(env, "getScheme", url(), &[], on_values!(|args| Ok(own::<Url>(args, 0)?.scheme.clone().into())))?;
    method(env, "getHost", url(), &[], on_values!(|args| Ok(own::<Url>(args, 0)?.host.clone().into())))?;
    method(env, "getHostname", url(), &[], on_values!(|args| Ok(own::<Url>(args, 0)?.host_and_port().0.into())))?;
    method(env, "getPort", url(), &[], on_values!(|args| Ok(own::<Url>(args, 0)?.host_and_port().1.into())))?;
    method(env, "getEscapedPath", url(), &[], on_values!(|args| Ok(own::<Url>(args, 0)?.escaped_path().into())))?;
    method(env, "getQuery", url(), &[], on_values!(query))
}

fn to_url(args: &[Value]) -> Outcome {
    let url = Url::parse(text(args, 0)?);
    let url = url.map_err(|why| failed(format!("URL parse error during conversion from string: {why}")))?;
    Ok(Value::Opaque(Arc::new(url)))
}

impl Url {
    /// Parses an absolute URL or an absolute path.
    pub(crate) fn parse(text: &str) -> Result<Url, String> {
        Url::parts(text).map_err(|why| format!("parse {text:?}: {why}"))
    }

    fn parts(text: &str) -> Result<Url, String> {
        if text.is_empty() {
            return Err("empty url".to_owned());
        }
        if text.chars().any(|c| c.is_ascii_control()) {
            return Err("net/url: invalid control character in URL".to_owned());
        }
        let (whole, fragment) = text.split_once('#').unwrap_or((text, ""));
        let (scheme, rest) = scheme(whole)?;
        let (rest, query) = rest.split_once('?').unwrap_or((rest, ""));
        let mut url = Url { scheme: scheme.to_lowercase(), query: query.to_owned(), ..Url::default() };
        url.rest = format!("#{fragment}");
        if !rest.starts_with('/') {
            if scheme.is_empty() {
                return Err("invalid URI for request".to_owned());
            }
            url.rest.push_str(rest);
            return Ok(url);
        }
        let authority = rest.strip_prefix("//").filter(|_| !scheme.is_empty());
        let path = match authority {
            Some(rest) => {
                let (authority, path) = rest.split_at(rest.find('/').unwrap_or(rest.len()));
                let (user, host) = authority.rsplit_once('@').unwrap_or(("", authority));
                check_user(user)?;
                check_host(host)?;
                url.user = authority.contains('@').then(|| user.to_owned());
                // The zone of an IPv6 address follows an escaped `%`.
                url.host = host.replace("%25", "%");
                path
            }
            None => rest,
        };
        unescaped(path, false)?;
        url.path = path.to_owned();
        Ok(url)
    }

    fn host_and_port(&self) -> (&str, &str) {
        let host = &*self.host;
        if let Some((host, port)) = host.strip_prefix('[').and_then(|host| host.split_once(']')) {
            return (host, port.trim_start_matches(':'));
        }
        host.split_once(':').unwrap_or((host, ""))
    }

    fn escaped_path(&self) -> String {
        let plain = |byte: u8| byte.is_ascii_alphanumeric() || b"-_.~$&+,/:;=@".contains(&byte);
        if self.path.bytes().all(|byte| plain(byte) || b"!'()*[]%".contains(&byte)) {
            return self.path.clone();
        }
        let path = unescaped(&self.path, false).unwrap_or_default();
        path.iter()
            .map(
                |byte| if plain(*byte) { char::from(*byte).to_string() } else { percent_encode_byte(*byte).to_owned() },
            )
            .collect()
    }
}

/// Splits `https` off `https://example.com`. A colon later in a path belongs to the path.
fn scheme(text: &str) -> Result<(&str, &str), String> {
    for (place, byte) in text.bytes().enumerate() {
        match byte {
            b'a'..=b'z' | b'A'..=b'Z' => {}
            b'0'..=b'9' | b'+' | b'-' | b'.' if place > 0 => {}
            b':' if place == 0 => return Err("missing protocol scheme".to_owned()),
            b':' => return Ok((&text[..place], &text[place + 1..])),
            _ => break,
        }
    }
    Ok(("", text))
}

fn check_user(user: &str) -> Result<(), String> {
    let valid = |byte: u8| byte.is_ascii_alphanumeric() || b"-._:~!$&'()*+,;=%@".contains(&byte);
    if user.bytes().all(valid) { Ok(()) } else { Err("net/url: invalid userinfo".to_owned()) }
}

fn check_host(host: &str) -> Result<(), String> {
    let port = if host.starts_with('[') {
        let end = host.rfind(']').ok_or("missing ']' in host")?;
        &host[end + 1..]
    } else {
        host.rfind(':').map_or("", |place| &host[place..])
    };
    let digits = |port: &str| port.bytes().all(|byte| byte.is_ascii_digit());
    if !port.is_empty() && !port.strip_prefix(':').is_some_and(digits) {
        return Err(format!("invalid port {port:?} after host"));
    }
    let valid = |c: char| !c.is_ascii() || c.is_ascii_alphanumeric() || "-_.~!$&'()*+,;=:[]<>\"%".contains(c);
    match host.chars().find(|c| !valid(*c)) {
        Some(wrong) => Err(format!("invalid character {:?} in host name", wrong.to_string())),
        None => Ok(()),
    }
}

/// Replaces `%20`, and in a query `+`.
fn unescaped(text: &str, query: bool) -> Result<Vec<u8>, String> {
    // Go refuses a `%` without two digits, which the decoder would keep.
    for (at, _) in text.match_indices('%') {
        let escape = &text.as_bytes()[at..text.len().min(at + 3)];
        if escape.len() < 3 || !escape[1..].iter().all(u8::is_ascii_hexdigit) {
            return Err(format!("invalid URL escape {:?}", String::from_utf8_lossy(escape)));
        }
    }

    let text = if query { &text.replace('+', " ") } else { text };
    Ok(percent_decode_str(text).collect())
}

/// The parameters with all their values. Malformed ones are left out.
fn query(args: &[Value]) -> Outcome {
    let mut found: BTreeMap<String, Vec<Value>> = BTreeMap::new();
    let decoded = |text: &str| -> Result<String, ExecutionError> {
        unescaped(text, true).map(|bytes| String::from_utf8_lossy(&bytes).into_owned()).map_err(failed)
    };
    for pair in own::<Url>(args, 0)?.query.split('&').filter(|pair| !pair.is_empty() && !pair.contains(';')) {
        let (name, value) = pair.split_once('=').unwrap_or((pair, ""));
        if let (Ok(name), Ok(value)) = (decoded(name), decoded(value)) {
            found.entry(name).or_default().push(value.into());
        }
    }
    let entries = found.into_iter().map(|(name, values)| (Key::from(name), Value::List(Arc::new(values))));
    Ok(Value::Map(Map { map: Arc::new(entries.collect()) }))
}
