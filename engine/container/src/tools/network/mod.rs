//! Programs that use the network.
//!
//! Names and connections are the host's: [`crate::Request`]. A name is first looked for in `/etc/hosts`. What HTTP
//! requests cannot say otherwise is in headers whose names begin with a colon: `:insecure` (the certificate is not
//! checked), `:cacert` (it is checked, with these PEM texts or else the system's authorities), `:cert` (a PEM text),
//! `:address` (the server's IP address, whatever its name).

mod addresses;
mod curl;
mod dig;
mod load;
mod nc;
mod netstat;
mod nslookup;
mod ping;
mod url;
mod wget;

use super::replay::{Replay, Replayed, Stop};
use super::{Entry, simple};
use crate::{Address, NetError, Reply, Request, System};
use kernel::Duration;

/// Ports by their names in `/etc/services`.
const SERVICES: [(&str, u16); 8] = [
    ("ssh", 22),
    ("domain", 53),
    ("http", 80),
    ("https", 443),
    ("mysql", 3306),
    ("postgresql", 5432),
    ("redis", 6379),
    ("http-alt", 8080),
];

pub(super) const TOOLS: &[Entry] = &[
    ("ab", "[-kqr] [-n REQUESTS] [-c WORKERS] [-t SECS] [-s SECS] [-H HEADER] URL", load::ab),
    ("curl", "[options...] <url>", || Replayed::program(curl::curl)),
    ("dig", "[@SERVER] [-x ADDRESS] [NAME] [TYPE] [+short]", || Replayed::program(dig::dig)),
    ("hey", "[-n REQUESTS] [-c WORKERS] [-q RATE] [-z DURATION] [-t SECS] [-H HEADER] [-host HOST] URL", load::hey),
    ("host", "[-t TYPE] NAME [SERVER]", || Replayed::program(dig::host)),
    ("ifconfig", "[-a] [INTERFACE]", || simple(addresses::ifconfig)),
    ("ip", "[-4|-o|-br] addr|link|route [show]", || simple(addresses::ip)),
    ("nc", "[-nuvz] [-w SECS] HOST PORT | -l [-ku] [-p PORT]", || Box::new(nc::Nc::default())),
    ("netstat", "[-ral] [-tu] [-np]", || Replayed::program(netstat::netstat)),
    ("nslookup", "[-type=TYPE] HOST [DNS_SERVER]", || Replayed::program(nslookup::nslookup)),
    ("nslookup-1.28", "HOST [DNS_SERVER]", || Replayed::program(nslookup::old)),
    ("ping", "[-c CNT] [-i SECS] [-s SIZE] [-W SEC] [-w SEC] [-q] HOST", || Box::new(ping::Ping::default())),
    ("route", "[-n]", || simple(addresses::route)),
    ("ss", "[-tulnap]", || Replayed::program(netstat::ss)),
    ("telnet", "HOST [PORT]", || Box::new(nc::Nc::default())),
    ("traceroute", "HOST", || simple(traceroute)),
    ("wget", "[-cqS] [--spider] [-O FILE] [-T SEC] [--header STR] [--post-data STR] URL...", || {
        Replayed::program(wget::wget)
    }),
];

fn traceroute(system: &mut System<'_>) -> Result<i32, i32> {
    Err(system.fail_for_lack("wavetank does not simulate the hops between hosts"))
}

/// The port with a name of `/etc/services`.
pub(crate) fn service_port(name: &str) -> Option<u16> {
    SERVICES.iter().find(|(known, _)| *known == name).map(|(_, port)| *port)
}

/// Whether a text is an IP address.
pub(crate) fn is_address(text: &str) -> bool {
    text.trim_matches(['[', ']']).parse::<std::net::IpAddr>().is_ok()
}

/// The address and full name of a host, from `/etc/hosts` or the name server.
///
/// # Errors
/// The reply has not arrived yet.
pub(super) fn lookup(
    replay: &mut Replay<'_, '_>,
    name: &str,
    limit: Option<Duration>,
) -> Result<Result<Address, NetError>, Stop> {
    let own = |data: &str, name: &str| Ok(Ok(Address { name: name.to_owned(), data: data.to_owned() }));
    if is_address(name) {
        return own(name.trim_matches(['[', ']']), name);
    }
    if let Some((address, name)) = listed(replay.system, name) {
        return own(&address, &name);
    }
    let request = || Request::Resolve { name: name.to_owned(), record: "A".to_owned(), server: None };
    Ok(match replay.ask(limit, request)? {
        Some(Reply::Resolved { records, .. }) => records.into_iter().next().ok_or(NetError::NotFound),
        Some(Reply::Failed(error)) => Err(error),
        None => Err(NetError::TimedOut),
        Some(_) => Err(NetError::NotFound),
    })
}

/// The address and first name of a host in `/etc/hosts`.
pub(super) fn listed(system: &mut System<'_>, name: &str) -> Option<(String, String)> {
    let hosts = system.files().read("/etc/hosts").unwrap_or_default();
    let hosts = String::from_utf8_lossy(&hosts);
    let found = hosts.lines().find_map(|line| {
        let mut words = line.split('#').next()?.split_whitespace();
        let address = words.next().filter(|address| !address.contains(':'))?;
        let names: Vec<&str> = words.collect();
        names.contains(&name).then(|| (address.to_owned(), names[0].to_owned()))
    });
    found.or((name == "localhost").then(|| ("127.0.0.1".to_owned(), name.to_owned())))
}

/// The address of a host if `/etc/hosts` has one, or else its name.
pub(crate) fn hosts_entry(system: &mut System<'_>, name: &str) -> String {
    listed(system, name).map_or_else(|| name.to_owned(), |(address, _)| address)
}

/// Why a connection has failed, in the words of the C library.
pub(crate) fn failure(system: &System<'_>, error: &NetError) -> &'static str {
    let (of_glibc, of_musl) = match error {
        NetError::NotFound => ("Name or service not known", "Name does not resolve"),
        NetError::NoServer => ("Temporary failure in name resolution", "Try again"),
        NetError::TimedOut => ("Connection timed out", "Operation timed out"),
        NetError::Refused => return "Connection refused",
        _ => return "No route to host",
    };
    if system.is_gnu() { of_glibc } else { of_musl }
}

/// The node's address, or the pod's from its own line in `/etc/hosts`.
pub(crate) fn own_address(system: &mut System<'_>) -> String {
    if let Some(node) = system.node() {
        return node.address.to_string();
    }
    let host = system.hostname().to_owned();
    let text = system.files().read("/etc/hosts").unwrap_or_default();
    let text = String::from_utf8_lossy(&text);
    let own = |line: &&str| line.split_whitespace().skip(1).any(|name| name == host);
    let line = text.lines().rev().find(own);
    line.and_then(|line| line.split_whitespace().next()).unwrap_or("127.0.0.1").to_owned()
}

/// The text of an HTTP status.
pub(crate) fn reason(status: u16) -> &'static str {
    match status {
        100 => "Continue",
        101 => "Switching Protocols",
        200 => "OK",
        201 => "Created",
        202 => "Accepted",
        204 => "No Content",
        206 => "Partial Content",
        301 => "Moved Permanently",
        302 => "Found",
        303 => "See Other",
        304 => "Not Modified",
        307 => "Temporary Redirect",
        308 => "Permanent Redirect",
        400 => "Bad Request",
        401 => "Unauthorized",
        403 => "Forbidden",
        404 => "Not Found",
        405 => "Method Not Allowed",
        408 => "Request Timeout",
        409 => "Conflict",
        412 => "Precondition Failed",
        413 => "Request Entity Too Large",
        417 => "Expectation Failed",
        418 => "I'm a teapot",
        422 => "Unprocessable Entity",
        429 => "Too Many Requests",
        500 => "Internal Server Error",
        501 => "Not Implemented",
        502 => "Bad Gateway",
        503 => "Service Unavailable",
        504 => "Gateway Timeout",
        _ => "",
    }
}
