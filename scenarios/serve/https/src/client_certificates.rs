//! Client certificates from CertificateSigningRequests, as real clients get them.
//!
//! The key of a simulated cluster is no secret, nor are keys that were made inside it, so its signature proves nothing.
//! A certificate therefore gets a random serial number when it leaves, and only those that have left this server log
//! in. The simulation keeps its own version, and what is recorded is the user: a recording replays without them.
//!
//! Models: kubernetes v1.36.2 staging/src/k8s.io/apiserver/pkg/authentication/request/x509/x509.go.

use std::collections::BTreeMap;
use std::sync::{LazyLock, Mutex, MutexGuard, PoisonError};

use api::{ApiCall, Asked};
use base64::prelude::{BASE64_STANDARD, Engine};
use certificates::{Authority, Certificate, Request, Signer};
use serde_json::Value;
use tokio_rustls::rustls::client::danger::HandshakeSignatureValid;
use tokio_rustls::rustls::crypto::{WebPkiSupportedAlgorithms, ring, verify_tls12_signature, verify_tls13_signature};
use tokio_rustls::rustls::pki_types::{CertificateDer, UnixTime};
use tokio_rustls::rustls::server::danger::{ClientCertVerified, ClientCertVerifier};
use tokio_rustls::rustls::{DigitallySignedStruct, DistinguishedName, Error, SignatureScheme};

/// The certificates that have left since this start.
#[derive(Default)]
pub struct Issued(Mutex<Known>);

#[derive(Default)]
struct Known {
    /// `status.certificate` for clients, by that of the simulation.
    outside: BTreeMap<String, String>,
    /// By fingerprint, so that the time of a lookup says nothing about a serial number.
    users: BTreeMap<String, String>,
}

/// Whether the answers to a call are CertificateSigningRequests.
pub fn are_in(call: &ApiCall) -> bool {
    call.resource == "certificatesigningrequests" && call.group == "certificates.k8s.io"
}

impl Issued {
    /// Replaces the client certificates in CertificateSigningRequests, of which `body` is one or a list.
    pub fn hand_out(&self, body: &mut Value) {
        if let Some(items) = body.get_mut("items").and_then(Value::as_array_mut) {
            return items.iter_mut().for_each(|item| self.hand_out(item));
        }
        let Some(inside) = body["status"]["certificate"].as_str() else { return };
        let Some(certificate) = approved_certificate(body) else { return };

        let mut known = self.known();
        if !known.outside.contains_key(inside) {
            let Some(own) = renumbered(&certificate) else { return };
            known.users.insert(own.fingerprint(), api::identity::of_certificate(&own));
            known.outside.insert(inside.to_owned(), BASE64_STANDARD.encode(own.to_pem()));
        }
        body["status"]["certificate"] = known.outside[inside].as_str().into();
    }

    /// Undoes that in an object that a client writes back, because its certificate must not change.
    pub fn take_back(&self, asked: &mut Asked) {
        if asked.writes() && asked.path().starts_with("/apis/certificates.k8s.io/") {
            for (inside, outside) in &self.known().outside {
                asked.body = asked.body.replace(outside, inside);
            }
        }
    }

    /// The user of a certificate, if it was handed out here.
    pub fn user(&self, der: &[u8]) -> Option<String> {
        let fingerprint = Certificate::from_der(der)?.fingerprint();
        self.known().users.get(&fingerprint).cloned()
    }

    fn known(&self) -> MutexGuard<'_, Known> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// The certificate of a request, if it is a client's and for the approved name and key. Clients can write a status too.
fn approved_certificate(object: &Value) -> Option<Certificate> {
    let spec = &object["spec"];
    let status = &object["status"];
    let request = Request::from_base64(spec["request"].as_str()?)?;
    let text = BASE64_STANDARD.decode(status["certificate"].as_str()?).ok()?;
    let certificate = Certificate::from_pem(str::from_utf8(&text).ok()?)?;

    let is_client = matches!(Signer::named(spec["signerName"].as_str()?)?, Signer::Client | Signer::KubeletClient);
    let is_approved = status["conditions"].as_array()?.iter().any(|condition| condition["type"] == "Approved");
    let is_as_asked = certificate.subject() == request.subject() && certificate.public_key() == request.public_key();
    (is_client && is_approved && is_as_asked).then_some(certificate)
}

fn renumbered(certificate: &Certificate) -> Option<Certificate> {
    static AUTHORITY: LazyLock<Authority> = LazyLock::new(|| Authority::of_cluster(0));
    #[expect(deprecated, reason = "as for the server's certificate")]
    let provider = ring::default_provider();

    let mut serial = [0; 16];
    provider.secure_random.fill(&mut serial).ok()?;
    AUTHORITY.renumber(certificate, serial)
}

/// Lets any certificate through the handshake whose key the client has. As in kube-apiserver, each request is
/// authenticated later, so that an unknown certificate gets 401.
#[derive(Debug)]
pub struct KeyHolder(pub WebPkiSupportedAlgorithms);

impl ClientCertVerifier for KeyHolder {
    fn client_auth_mandatory(&self) -> bool {
        false
    }

    fn root_hint_subjects(&self) -> &[DistinguishedName] {
        &[]
    }

    fn verify_client_cert(
        &self,
        _: &CertificateDer<'_>,
        _: &[CertificateDer<'_>],
        _: UnixTime,
    ) -> Result<ClientCertVerified, Error> {
        Ok(ClientCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        verify_tls12_signature(message, certificate, signed, &self.0)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signed: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        verify_tls13_signature(message, certificate, signed, &self.0)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.0.supported_schemes()
    }
}
