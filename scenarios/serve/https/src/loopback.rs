//! The rule for the only addresses that `serve` connects to: HTTPS URLs on this machine's loopback interface.
//!
//! It accepts few spellings, so that no other reader of the URL could see another host in it. No name is resolved.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};

/// The server of a URL that may be called. [`Loopback::of`] is the only way to make one.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Loopback {
    addresses: Vec<SocketAddr>,
    host: String,
    authority: String,
}

impl Loopback {
    /// `None` unless the URL is `https://HOST[:PORT][/PATH]` with an address of 127.0.0.0/8 in four decimal parts,
    /// `[::1]` or `localhost`.
    pub fn of(url: &str) -> Option<Self> {
        let rest = url.strip_prefix("https://")?;
        if !rest.bytes().all(|byte| byte.is_ascii_graphic() && !b"?#\\".contains(&byte)) {
            return None;
        }
        let authority = rest.split('/').next()?;
        let (host, port) = match authority.rsplit_once(':').filter(|_| !authority.ends_with(']')) {
            Some((host, port)) if port.bytes().all(|byte| byte.is_ascii_digit()) => (host, port.parse().ok()?),
            Some(_) => return None,
            None => (authority, 443),
        };
        let (host, addresses): (&str, Vec<IpAddr>) = match host.strip_prefix('[').and_then(|it| it.strip_suffix(']')) {
            Some(inner) => (inner, vec![inner.parse::<Ipv6Addr>().ok()?.into()]),
            None if host.eq_ignore_ascii_case("localhost") => {
                (host, vec![Ipv4Addr::LOCALHOST.into(), Ipv6Addr::LOCALHOST.into()])
            }
            None => (host, vec![host.parse::<Ipv4Addr>().ok()?.into()]),
        };
        (port != 0 && addresses.iter().all(IpAddr::is_loopback)).then(|| Loopback {
            addresses: addresses.into_iter().map(|address| SocketAddr::new(address, port)).collect(),
            host: host.to_owned(),
            authority: authority.to_owned(),
        })
    }

    /// Where to connect, in order.
    pub fn addresses(&self) -> &[SocketAddr] {
        &self.addresses
    }

    /// The name or address that the certificate must have.
    pub fn host(&self) -> &str {
        &self.host
    }

    /// For the header `Host`.
    pub fn authority(&self) -> &str {
        &self.authority
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn loopback_urls_lead_to_loopback_addresses() {
        for (url, addresses) in [
            ("https://127.0.0.1:9443/validate", "127.0.0.1:9443"),
            ("https://127.8.9.10", "127.8.9.10:443"),
            ("https://[::1]:9443/a/b", "[::1]:9443"),
            ("https://[0:0:0:0:0:0:0:1]/", "[::1]:443"),
            ("https://LocalHost:1//mutate", "127.0.0.1:1 [::1]:1"),
            ("https://localhost/@example.com", "127.0.0.1:443 [::1]:443"),
        ] {
            let found = Loopback::of(url).expect(url);
            let shown: Vec<String> = found.addresses().iter().map(ToString::to_string).collect();
            assert_eq!(shown.join(" "), addresses, "{url}");
        }
    }

    #[test]
    fn no_other_url_is_accepted() {
        let hosts = [
            // Other addresses.
            "example.com 192.0.2.1 10.0.0.1 128.0.0.1 126.255.255.255 169.254.0.1 0.0.0.0 [::] [fe80::1] [2001:db8::1]",
            // User information.
            "127.0.0.1@example.com 127.0.0.1:1@example.com ann@127.0.0.1 ann:1@localhost [::1]@example.com",
            // Numeric forms that some resolvers read.
            "2130706433 0x7f000001 0x7f.0.0.1 0177.0.0.1 127.1 127.0.1 127.000.0.1 127.0.0.256 127.0.0.1. 0",
            // Mapped and translated addresses, zones, missing brackets.
            "[::ffff:127.0.0.1] [::ffff:7f00:1] [::127.0.0.1] [64:ff9b::7f00:1] [::1%25lo] ::1 [127.0.0.1] [localhost]",
            // Names that look alike.
            "localhost.example.com 127.0.0.1.example.com a.localhost localhost. localhost6 l\u{43e}calhost %6cocalhost",
            // Other ends of the host, and ports.
            "example.com#@127.0.0.1 example.com?@127.0.0.1 127.0.0.1\\@example.com 127.0.0.1#a 127.0.0.1\r\nHost:a",
            "127.0.0.1: 127.0.0.1:0 127.0.0.1:65536 127.0.0.1:+1 127.0.0.1:1:2 [::1]1",
        ];
        for host in hosts.iter().flat_map(|line| line.split(' ')) {
            assert_eq!(Loopback::of(&format!("https://{host}/a")), None, "{host}");
        }
        for url in ["", "https://", "http://127.0.0.1/", "127.0.0.1", " https://127.0.0.1", "https://127.0.0.1/a b"] {
            assert_eq!(Loopback::of(url), None, "{url}");
        }
    }
}
