//! A TLS handshake as part of an HTTP request: headers that do not go over a real network.

/// In a request: the certificates that the client trusts, as PEM. The client expects [`HANDSHAKE`] in the reply.
pub const AUTHORITIES: &str = ":authorities";
/// In a reply: the client's error if it refuses the server's certificate, or else empty. A server that does not speak
/// TLS does not set it.
pub const HANDSHAKE: &str = ":handshake";
/// The error of a client in Go that sends HTTPS to a port without TLS.
pub const NOT_TLS: &str = "http: server gave HTTP response to HTTPS client";
