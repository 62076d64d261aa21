//! The certificate authority of a cluster, and the certificates that the controller manager signs with it.
//!
//! Models: kubernetes v1.36.2 pkg/controller/certificates/authority/{authority,policies}.go,
//! pkg/controller/certificates/signer/signer.go; cmd/kubeadm/app/util/pkiutil/pki_helpers.go (the authority).

use super::{Certificate, Extensions, Hash, Issuer, PrivateKey, Request, Subject, Terms};

/// The primes of the key. All simulated clusters have the same one: to find primes would take longer than all else.
pub(crate) const PRIMES: [&str; 2] = [
    "\
     f72df10874a039998e25b38bdf41ab7d224dadad6ae2ead3b1dd65c9c269ca1b\
     4c1c04063b42ec7422affc49a7e5a16beef823f78040d07dd3b8ac0bb6c0e239\
     cc7dc7a30e280eb504247cdabaaf430a4d17684cb838802c50966f20e8f04fcf\
     ffc46173ab696c3d42bce19f190672b227b39ec56afcbbae21d4a0032457475f",
    "\
     e9c7241f21b0c58040c3508650c232e82ca623b3c580e75c08aa14b139955205\
     6345716aec3224fb2ff42f16584e4ba09016ba11d3681791e4f1d24d2a018a36\
     cdba894ea1676b4d949ee30d96e364cbd30dcc36d6289d8d77bb42bbb4a9cfca\
     c2cc2ab5af477efe017f81eb3678787ced620bc6c25f843d11599e13875957e5",
];

const YEAR: i64 = 365 * 86_400;
/// How long before its signing a certificate begins to hold. [s] – constant; Kubernetes: Backdate.
const BACKDATE: i64 = 300;
/// A shorter time is not cut by that. [s] – constant; Kubernetes: Short.
const SHORT: i64 = 8 * 3_600;
/// Shortest time for which a certificate holds, whatever the request says. [s]
const SHORTEST: i64 = 600;

/// A certificate with its key.
#[derive(Clone, Debug)]
pub struct Authority {
    pub key: PrivateKey,
    pub certificate: Certificate,
}

/// What a CertificateSigningRequest says beside the request itself.
#[derive(Clone, Debug, Default)]
pub struct Order<'a> {
    pub usages: Vec<&'a str>,
    /// `spec.expirationSeconds`
    pub seconds: Option<i64>,
    /// [s since 1970]
    pub now: i64,
    pub serial: [u8; 16],
}

impl Authority {
    /// The files `ca.crt` and `ca.key` of a cluster that was created at this time. [s since 1970]
    pub fn of_cluster(created: i64) -> Self {
        Authority::named("kubernetes", created)
    }

    /// The same for any authority of the cluster, such as `etcd-ca`. All have the same key.
    pub fn named(name: &str, created: i64) -> Self {
        let key = PrivateKey::of_primes(PRIMES).expect("two primes");
        let subject = Subject::parse(&format!("/CN={name}")).expect("a name");
        let public = key.public();
        let mut extensions = Extensions::default();
        let keys = Issuer { subject_key: &public, issuer_key: None };
        for (name, value) in [
            ("keyUsage", "critical,digitalSignature,keyEncipherment,keyCertSign"),
            ("basicConstraints", "critical,CA:TRUE"),
            ("subjectKeyIdentifier", "hash"),
            ("subjectAltName", &format!("DNS:{name}")),
        ] {
            extensions.set(name, value, keys).expect("known names");
        }
        let terms = Terms {
            serial: public.identifier()[..8].to_vec(),
            from: created,
            until: created + 10 * YEAR,
            extensions,
            hash: Hash::Sha256,
        };
        let certificate = Certificate::issue(&subject, &public, &subject, &key, terms);
        Authority { key, certificate }
    }

    /// A certificate for a year, as kubeadm issues them, but for the authority's own key. `usage`, `names`: as
    /// openssl writes `extendedKeyUsage` and `subjectAltName`; `number` makes the serial number.
    pub fn issue(&self, subject: &str, usage: &str, names: &str, number: u8, created: i64) -> Certificate {
        let public = self.key.public();
        let keys = Issuer { subject_key: &public, issuer_key: Some(&public) };
        let mut extensions = Extensions::default();
        for (name, value) in [
            ("keyUsage", "critical,digitalSignature,keyEncipherment"),
            ("extendedKeyUsage", usage),
            ("basicConstraints", "critical,CA:FALSE"),
            ("authorityKeyIdentifier", "keyid"),
            ("subjectAltName", names),
        ] {
            if !value.is_empty() {
                extensions.set(name, value, keys).ok();
            }
        }
        let subject = Subject::parse(subject).unwrap_or_default();
        let terms = Terms {
            serial: vec![number, 1, 1, 1],
            from: created,
            until: created + YEAR,
            extensions,
            hash: Hash::Sha256,
        };
        Certificate::issue(&subject, &public, &self.certificate.subject(), &self.key, terms)
    }

    /// A certificate of this authority with another serial number; `None` for one of another authority.
    pub fn renumber(&self, certificate: &Certificate, serial: [u8; 16]) -> Option<Certificate> {
        if !certificate.is_signed_by(&self.certificate) {
            return None;
        }

        let (from, until) = certificate.validity();
        let extensions = certificate.extensions();
        let terms = Terms { serial: serial.to_vec(), from, until, extensions, hash: Hash::Sha256 };
        let key = certificate.public_key();
        Some(Certificate::issue(&certificate.subject(), &key, &certificate.issuer(), &self.key, terms))
    }

    /// Signs a request as the controller manager does; `None` if the request is not signed with its own key.
    pub fn sign(&self, request: &Request, order: &Order<'_>) -> Option<Certificate> {
        if !request.verifies() {
            return None;
        }
        let seconds = order.seconds.map_or(YEAR, |seconds| seconds.clamp(SHORTEST, YEAR));
        let (_, end) = self.certificate.validity();
        let mut extensions = Extensions::default();
        extensions.allow(&order.usages);
        let public = request.public_key();
        let keys = Issuer { subject_key: &public, issuer_key: None };
        extensions.set("basicConstraints", "critical,CA:FALSE", keys).ok()?;
        extensions.identify_authority(&self.certificate.public_key());
        extensions.copy_names(&request.extensions());
        let from = order.now - BACKDATE;
        let until = order.now + if seconds < SHORT { seconds } else { seconds - BACKDATE };
        let terms =
            Terms { serial: order.serial.to_vec(), from, until: until.min(end), extensions, hash: Hash::Sha256 };
        Some(Certificate::issue(&request.subject(), &public, &self.certificate.subject(), &self.key, terms))
    }
}
