//! Redirections to `/dev/tcp/HOST/PORT` and `/dev/udp/HOST/PORT`.
//!
//! Models: bash 5.2 lib/sh/netopen.c.

use super::Dialect;
use super::state::State;
use crate::tools::network::{failure, hosts_entry};
use crate::{Fd, NetError, Protocol, System, Wait};

impl State {
    /// If the word that has been expanded for a redirection names a port: opens the connection, and returns what the
    /// redirection has to wait for.
    pub fn dial(&mut self, system: &mut System<'_>) -> Option<Wait> {
        let (protocol, host, port) = self.port_in(self.fields.last()?)?;
        let fd = self.dialled.unwrap_or_else(|| {
            let address = hosts_entry(system, host);
            system.connect(protocol, &address, port)
        });
        self.dialled = Some(fd);
        system.connected(fd).is_none().then_some(Wait::Writable(fd))
    }

    /// The connection of [`State::dial`], or why there is none.
    pub fn connection(&self, fd: Fd, path: &str, system: &mut System<'_>) -> Result<Fd, String> {
        let Some(Err(error)) = system.connected(fd) else { return Ok(fd) };
        system.close(fd);
        let why = failure(system, &error);
        let (what, reason) = match error {
            NetError::NotFound | NetError::NoServer => (path.split('/').nth(3).unwrap_or_default(), "Invalid argument"),
            _ => ("connect", why),
        };
        self.print_error(None, &format!("{what}: {why}"), system);
        Err(format!("{path}: {reason}"))
    }

    fn port_in<'a>(&self, path: &'a str) -> Option<(Protocol, &'a str, u16)> {
        let (kind, place) = path.strip_prefix("/dev/").filter(|_| self.dialect == Dialect::Bash)?.split_once('/')?;
        let (host, port) = place.split_once('/')?;
        let protocol = match kind {
            "tcp" => Protocol::Tcp,
            "udp" => Protocol::Udp,
            _ => return None,
        };
        Some((protocol, host, port.parse().ok()?))
    }
}
