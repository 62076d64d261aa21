//! Tells hosts of the internet from those of the cluster and of the user's own network.

use std::collections::BTreeSet;
use std::net::IpAddr;
use std::path::Path;

/// Ends of names that lead to no public server.
const LOCAL: [&str; 8] = [".default", ".internal", ".lan", ".local", ".localhost", ".nip.io", ".sslip.io", ".svc"];
/// Endings of files that pages download, as opposed to the paths at which they try their applications.
const OF_FILES: [&str; 10] = ["conf", "env", "gz", "json", "properties", "sh", "tgz", "txt", "yaml", "yml"];

/// The host of a URL or of `HOST:PORT`.
pub(in crate::cli) fn host(url: &str) -> &str {
    let rest = url.split_once("://").map_or(url, |(_, rest)| rest);
    let authority = rest.split(['/', '?']).next().unwrap_or(rest);
    let host = authority.rsplit('@').next().unwrap_or(authority);
    host.rsplit_once(':').filter(|(_, port)| !port.ends_with(']')).map_or(host, |(host, _)| host)
}

pub(super) fn is_allowed(name: &str, allowed: &[String]) -> bool {
    allowed.iter().any(|allowed| host(allowed).eq_ignore_ascii_case(name))
}

/// Whether a host is not public, as far as its name shows.
pub(super) fn is_local(host: &str) -> bool {
    if let Ok(address) = host.parse() {
        return !is_public(address);
    }
    // In `web.team-a`, the last part is a namespace.
    let has_domain = host.rsplit_once('.').is_some_and(|(_, last)| last.chars().all(char::is_alphabetic));
    !has_domain || LOCAL.iter().any(|end| host.ends_with(end))
}

pub(super) fn is_public(address: IpAddr) -> bool {
    match address.to_canonical() {
        IpAddr::V4(address) => {
            // This network, the shared range of providers, multicast and reserved addresses.
            let is_special = matches!(address.octets(), [0 | 224.., ..] | [100, 64..128, ..]);
            !(is_special || address.is_loopback() || address.is_private() || address.is_link_local())
        }
        // Global unicast is 2000::/3.
        IpAddr::V6(address) => matches!(address.segments(), [0x2000..0x4000, ..]),
    }
}

/// The hosts in the rules of a page's manifests.
pub(super) fn of_ingresses(text: &str) -> BTreeSet<&str> {
    let values = text.lines().filter_map(|line| line.trim_start_matches([' ', '-']).strip_prefix("host:"));
    values.filter_map(|value| value.split_whitespace().next()).map(|host| host.trim_matches(['"', '\''])).collect()
}

/// Whether a request is for an application of the page.
pub(super) fn is_in_cluster(url: &str, ingress_hosts: &BTreeSet<&str>) -> bool {
    let host = host(url);
    let is_file = Path::new(url).extension().is_some_and(|ending| OF_FILES.iter().any(|known| ending == *known));
    // A public address without a name is that of the author's load balancer.
    ingress_hosts.contains(host) || !is_file && (is_local(host) || host.parse::<IpAddr>().is_ok())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_names_and_addresses_of_the_internet_are_public() {
        for local in ["web", "web.team-a", "web.shop.svc", "10.0.0.1", "100.64.0.1", "::ffff:127.0.0.1", "fd00::1"] {
            assert!(is_local(local), "{local}");
        }
        assert!(!is_local("files.example") && !is_local("203.0.113.1") && !is_local("2001:db8::1"));
        assert_eq!(["http://me@a.example:80/b:c", "[::1]", "a:1"].map(host), ["a.example", "[::1]", "a"]);
    }
}
