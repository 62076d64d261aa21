//! Orders to a running server from another terminal: `crash node/worker-1`, `pause`, `speed 10x`.

use std::io::{Read, Write};
use std::net::TcpStream;
use std::sync::Arc;
use std::time::Duration;

use base64::prelude::{BASE64_STANDARD, Engine};
use tokio_rustls::rustls::crypto::ring;
use tokio_rustls::rustls::pki_types::pem::PemObject;
use tokio_rustls::rustls::pki_types::{CertificateDer, ServerName};
use tokio_rustls::rustls::{ClientConfig, ClientConnection, RootCertStore, StreamOwned};

use super::kubeconfig::{self, Contact};

/// The path that takes orders.
pub const PATH: &str = "/wavetank/control";
/// Time for an answer.
const REPLY_TIMEOUT: Duration = Duration::from_secs(60);

/// Whether a kubeconfig has a served cluster.
pub fn takes_orders(kubeconfig: &str) -> bool {
    kubeconfig::read(kubeconfig).is_some()
}

/// Sends an order to the server of a kubeconfig and returns its answer. The error is a sentence.
pub fn send(kubeconfig: &str, order: &str) -> Result<String, String> {
    let contact = kubeconfig::read(kubeconfig).ok_or("the kubeconfig is not one of `wavetank serve`")?;
    let (code, text) = sent(&contact, order).map_err(|error| format!("the cluster does not answer: {error}"))?;
    if code == 200 { Ok(text) } else { Err(text) }
}

fn sent(contact: &Contact, order: &str) -> Result<(u16, String), Box<dyn std::error::Error>> {
    let authority = BASE64_STANDARD.decode(&contact.authority)?;
    let mut roots = RootCertStore::empty();
    roots.add(CertificateDer::from_pem_slice(&authority)?)?;
    #[expect(deprecated, reason = "as for the server")]
    let provider = Arc::new(ring::default_provider());
    let config = ClientConfig::builder_with_provider(provider)
        .with_safe_default_protocol_versions()?
        .with_root_certificates(roots)
        .with_no_client_auth();
    let address = &contact.address;
    let stream = TcpStream::connect(address)?;
    stream.set_read_timeout(Some(REPLY_TIMEOUT))?;
    let client = ClientConnection::new(Arc::new(config), ServerName::try_from("localhost")?)?;
    let mut stream = StreamOwned::new(client, stream);
    write!(
        stream,
        "POST {PATH} HTTP/1.1\r\nHost: {address}\r\nAuthorization: Bearer {}\r\nContent-Length: {}\r\nConnection: \
         close\r\n\r\n{order}",
        contact.token,
        order.len()
    )?;
    let mut answer = Vec::new();
    // The server may close the connection without the farewell of TLS.
    let read = stream.read_to_end(&mut answer);
    let answer = String::from_utf8(answer)?;
    let (head, body) = answer.split_once("\r\n\r\n").ok_or_else(|| format!("{read:?}"))?;
    let code = head.split(' ').nth(1).unwrap_or_default().parse()?;
    Ok((code, body.to_owned()))
}
