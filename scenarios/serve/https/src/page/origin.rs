//! Refuses requests that other pages make in the operator's browser.
//!
//! A page of another origin may send requests to this machine, with the cookie if it is on this machine as well; and a
//! name that points to 127.0.0.1 would even let it read the answers. Browsers add to a request where it comes from, and
//! scripts cannot change that.

use hyper::header::{HOST, HeaderMap, HeaderName, ORIGIN};
use hyper::{Method, Uri};

/// Names that always mean this machine. Any port is fine: it may be forwarded.
const HOSTS: [&str; 3] = ["127.0.0.1", "localhost", "[::1]"];

/// Why a request is refused; a sentence.
pub fn problem(method: &Method, uri: &Uri, headers: &HeaderMap) -> Option<&'static str> {
    let text = |name: HeaderName| headers.get(name).map(|value| value.to_str().unwrap_or("?"));
    let host = text(HOST).or_else(|| Some(uri.authority()?.as_str())).unwrap_or_default();
    let (name, port) = host.rsplit_once(':').filter(|(_, port)| !port.ends_with(']')).unwrap_or((host, "80"));
    if !HOSTS.contains(&name) || port.parse::<u16>().is_err() {
        return Some("This page is only for this machine; its address begins with http://127.0.0.1.");
    }
    let is_own = |origin: &str| origin.strip_prefix("http://") == Some(host);
    let site = text(HeaderName::from_static("sec-fetch-site"));
    // A link in a mail or a chat leads to the page from another site; frames and scripts do not.
    let follows_link = text(HeaderName::from_static("sec-fetch-dest")) == Some("document");
    let fits = match (text(ORIGIN), site) {
        (Some(origin), _) => is_own(origin),
        (None, _) if method != Method::GET => false,
        (None, Some(site)) => matches!(site, "same-origin" | "none") || follows_link,
        (None, None) => true,
    };
    (!fits).then_some("Another page has sent this request. Only the cluster's own page may do that.")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn is_refused(method: &Method, headers: &[(&'static str, &str)]) -> bool {
        let headers = headers.iter().map(|(name, value)| (HeaderName::from_static(name), value.parse().unwrap()));
        problem(method, &Uri::from_static("/"), &headers.collect()).is_some()
    }

    #[test]
    fn the_host_is_this_machine() {
        for host in ["127.0.0.1:4000", "localhost:4000", "[::1]:4000", "localhost"] {
            assert!(!is_refused(&Method::GET, &[("host", host)]), "{host}");
        }
        for host in
            ["", "example.com:4000", "127.0.0.1.example.com:4000", "localhost.:4000", "127.0.0.1:x", "a@127.0.0.1"]
        {
            assert!(is_refused(&Method::GET, &[("host", host)]), "{host}");
        }
        assert!(is_refused(&Method::GET, &[]));
    }

    #[test]
    fn orders_come_from_the_page() {
        let from = |origin| is_refused(&Method::POST, &[("host", "127.0.0.1:4000"), ("origin", origin)]);
        assert!(!from("http://127.0.0.1:4000"));
        for origin in
            ["http://127.0.0.1:4001", "https://127.0.0.1:4000", "http://localhost:4000", "http://example.com", "null"]
        {
            assert!(from(origin), "{origin}");
        }
        assert!(is_refused(&Method::POST, &[("host", "127.0.0.1:4000")]));
    }

    #[test]
    fn other_sites_may_link_but_not_embed() {
        let from = |site, dest| {
            is_refused(&Method::GET, &[("host", "127.0.0.1:4000"), ("sec-fetch-site", site), ("sec-fetch-dest", dest)])
        };
        assert!(!from("none", "document") && !from("same-origin", "empty") && !from("cross-site", "document"));
        assert!(from("cross-site", "iframe") && from("same-site", "empty") && from("cross-site", "script"));
    }
}
