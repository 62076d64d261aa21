//! The only client for hosts other than this machine.
//!
//! A page may come from a stranger, so each address that a name or a redirect leads to must be public or allowed.

use std::io::{ErrorKind, Read};
use std::net::{SocketAddr, ToSocketAddrs};
use std::sync::Arc;
use std::time::Duration;

use clap::Args;
use flate2::read::MultiGzDecoder;
use simulation::duration;
use simulation::session::Nanos;
use simulation::web::MAX_BYTES;
use ureq::config::Config;
use ureq::http::{StatusCode, Uri};
use ureq::tls::{RootCerts, TlsConfig};
use ureq::unversioned::resolver::{DefaultResolver, ResolvedSocketAddrs, Resolver};
use ureq::unversioned::transport::{DefaultConnector, NextTimeout};
use ureq::{Agent, Error, Proxy};

use super::hosts;

const MAX_REDIRECTS: u32 = 10;

#[derive(Clone, Debug, Args)]
pub(in crate::cli) struct DownloadOptions {
    /// Allow downloads from this host even though it is local or in a private network; may be repeated
    #[arg(long, value_name = "HOST")]
    pub allow_host: Vec<String>,
    /// Timeout for each download
    #[arg(long, value_name = "TIME", default_value = "1m", value_parser = duration::parse)]
    pub timeout: Nanos,
}

pub(in crate::cli) struct Client {
    agent: Agent,
    allowed_hosts: Vec<String>,
}

#[derive(Debug, thiserror::Error)]
pub(in crate::cli) enum DownloadError {
    #[error("{0} is not a public host; if you trust the file that names it, add --allow-host {0}")]
    Private(String),
    #[error("the server answers {0}")]
    Status(StatusCode),
    #[error("it is larger than the limit of {} MiB", MAX_BYTES >> 20)]
    TooLarge,
    #[error("it took longer than --timeout")]
    TooSlow,
    #[error("the connection ended before the file did")]
    Incomplete,
    #[error("it is redirected from https to http")]
    Downgraded,
    #[error("{0}")]
    Other(Box<dyn std::error::Error + Send + Sync>),
}

impl Client {
    #[expect(deprecated, reason = "the other provider needs CMake to build, and the files are public")]
    pub fn new(DownloadOptions { allow_host: allowed_hosts, timeout }: &DownloadOptions) -> Self {
        let tls = TlsConfig::builder()
            .root_certs(RootCerts::PlatformVerifier)
            .unversioned_rustls_crypto_provider(Arc::new(rustls::crypto::ring::default_provider()));
        let config = Config::builder()
            .tls_config(tls.build())
            .timeout_global(Some(Duration::from_nanos(*timeout)))
            .max_redirects(MAX_REDIRECTS)
            .http_status_as_error(false)
            .user_agent(concat!("wavetank/", env!("CARGO_PKG_VERSION")));

        let resolver = PublicHosts { allowed: allowed_hosts.to_vec() };
        let agent = Agent::with_parts(config.build(), DefaultConnector::default(), resolver);
        Client { agent, allowed_hosts: allowed_hosts.to_vec() }
    }

    pub fn get(&self, url: &str) -> Result<Vec<u8>, DownloadError> {
        // Behind a proxy, the resolver is not asked.
        self.check_name(hosts::host(url))?;

        let is_secure = url.starts_with("https:");
        let proxy = find_proxy(if is_secure { "https" } else { "http" });
        let mut response = self.agent.get(url).config().https_only(is_secure).proxy(proxy).build().call()?;
        if response.status() != StatusCode::OK {
            return Err(DownloadError::Status(response.status()));
        }
        if response.body().content_length().is_some_and(|length| length > MAX_BYTES) {
            return Err(DownloadError::TooLarge);
        }
        let body = response.body_mut().with_config().limit(MAX_BYTES).read_to_vec()?;

        // Some servers say this of every file that is compressed already.
        let is_archive =
            [".gz", ".tgz"].iter().any(|ending| url.split('?').next().is_some_and(|it| it.ends_with(ending)));
        let is_encoded = response.headers().get("content-encoding").is_some_and(|encoding| encoding == "gzip");
        if is_encoded && !is_archive { decompress(&body) } else { Ok(body) }
    }

    /// Refuses a host whose name shows that it is not public.
    pub fn check_name(&self, host: &str) -> Result<(), DownloadError> {
        if hosts::is_local(host) && !hosts::is_allowed(host, &self.allowed_hosts) {
            return Err(DownloadError::Private(host.to_owned()));
        }
        Ok(())
    }

    /// The addresses of a host, if all of them may be used.
    pub fn resolve(&self, host: &str, port: u16) -> Result<Vec<SocketAddr>, DownloadError> {
        self.check_name(host)?;
        let found = (host.trim_matches(['[', ']']), port).to_socket_addrs().map_err(Error::Io)?;
        let addresses = Vec::from_iter(found);
        if addresses.iter().all(|it| hosts::is_public(it.ip())) || hosts::is_allowed(host, &self.allowed_hosts) {
            return Ok(addresses);
        }
        Err(DownloadError::Private(host.to_owned()))
    }
}

fn decompress(body: &[u8]) -> Result<Vec<u8>, DownloadError> {
    let mut content = Vec::new();
    MultiGzDecoder::new(body).take(MAX_BYTES + 1).read_to_end(&mut content).map_err(Error::Io)?;
    if content.len() as u64 > MAX_BYTES { Err(DownloadError::TooLarge) } else { Ok(content) }
}

/// The proxy that the user's variables name for `http` or `https`.
pub(in crate::cli) fn find_proxy(scheme: &str) -> Option<Proxy> {
    let read = |name: &str| {
        let values = [name.to_lowercase(), name.to_uppercase()].map(std::env::var_os);
        values.into_iter().flatten().filter_map(|value| value.into_string().ok()).find(|value| !value.is_empty())
    };
    let named = Proxy::new(&read(&format!("{scheme}_proxy")).or_else(|| read("all_proxy"))?).ok()?;

    let mut proxy = Proxy::builder(named.protocol()).host(named.host()).port(named.port());
    proxy = named.username().into_iter().fold(proxy, |proxy, user| proxy.username(user));
    proxy = named.password().into_iter().fold(proxy, |proxy, password| proxy.password(password));
    let exceptions = read("no_proxy");
    exceptions.iter().flat_map(|all| all.split(',')).fold(proxy, |proxy, host| proxy.no_proxy(host.trim())).build().ok()
}

impl From<Error> for DownloadError {
    fn from(error: Error) -> Self {
        match error {
            Error::BodyExceedsLimit(_) => DownloadError::TooLarge,
            Error::Timeout(_) => DownloadError::TooSlow,
            Error::RequireHttpsOnly(_) => DownloadError::Downgraded,
            Error::Io(error) if error.kind() == ErrorKind::UnexpectedEof => DownloadError::Incomplete,
            Error::Io(error) => DownloadError::Other(error.into()),
            Error::Other(error) => DownloadError::Other(error),
            other => DownloadError::Other(other.into()),
        }
    }
}

#[derive(Debug)]
struct PublicHosts {
    allowed: Vec<String>,
}

impl Resolver for PublicHosts {
    fn resolve(&self, uri: &Uri, config: &Config, timeout: NextTimeout) -> Result<ResolvedSocketAddrs, Error> {
        let addresses = DefaultResolver::default().resolve(uri, config, timeout)?;
        let host = uri.host().ok_or(Error::HostNotFound)?;

        let is_proxy = config.proxy().is_some_and(|proxy| proxy.uri().authority() == uri.authority());
        let is_public = addresses.iter().all(|address| hosts::is_public(address.ip()));
        if is_public || is_proxy || hosts::is_allowed(host, &self.allowed) {
            Ok(addresses)
        } else {
            Err(Error::Other(DownloadError::Private(host.to_owned()).to_string().into()))
        }
    }
}
