//! Certificates (X.509, RFC 5280).

use std::time::Duration;

use rsa::pkcs1v15::{Signature, SigningKey};
use rsa::sha2::{Digest, Sha256, Sha384, Sha512};
use x509_cert::builder::profile::BuilderProfile;
use x509_cert::builder::{self, Builder, CertificateBuilder};
use x509_cert::certificate::TbsCertificate;
use x509_cert::der::{DateTime, Decode, Encode};
use x509_cert::ext::Extension;
use x509_cert::name::Name;
use x509_cert::serial_number::SerialNumber;
use x509_cert::spki::SubjectPublicKeyInfoRef;
use x509_cert::time::{Time, Validity};

use super::{Extensions, Hash, PrivateKey, PublicKey, Subject, block, pem};

#[derive(Clone, Debug, PartialEq)]
pub struct Certificate(pub(crate) x509_cert::Certificate);

/// What the issuer decides.
#[derive(Clone, Debug, Default)]
pub struct Terms {
    /// The highest bit is cleared: the number is positive.
    pub serial: Vec<u8>,
    /// First and last moment at which the certificate holds. [s since 1970]
    pub from: i64,
    pub until: i64,
    pub extensions: Extensions,
    pub hash: Hash,
}

fn time(seconds: i64) -> Time {
    let since = Duration::from_secs(u64::try_from(seconds).unwrap_or(0));
    DateTime::from_unix_duration(since).map_or(Time::INFINITY, Time::from)
}

/// Gives a certificate exactly these names and extensions; the profiles of x509-cert would add their own.
struct Content<'a> {
    subject: &'a Subject,
    issuer: &'a Subject,
    extensions: Extensions,
}

impl BuilderProfile for Content<'_> {
    fn get_issuer(&self, _subject: &Name) -> Name {
        self.issuer.0.clone()
    }

    fn get_subject(&self) -> Name {
        self.subject.0.clone()
    }

    fn build_extensions(
        &self,
        _subject_key: SubjectPublicKeyInfoRef<'_>,
        _issuer_key: SubjectPublicKeyInfoRef<'_>,
        _certificate: &TbsCertificate,
    ) -> Result<Vec<Extension>, builder::Error> {
        Ok(self.extensions.0.clone())
    }
}

impl Certificate {
    pub fn issue(subject: &Subject, key: &PublicKey, issuer: &Subject, signer: &PrivateKey, terms: Terms) -> Self {
        let mut serial = terms.serial;
        serial.truncate(20);
        if let Some(first) = serial.first_mut() {
            *first &= 0x7f;
        }
        let serial = SerialNumber::new(&serial).expect("at most 20 bytes");
        let validity = Validity::new(time(terms.from), time(terms.until));
        let content = Content { subject, issuer, extensions: terms.extensions };
        let builder = CertificateBuilder::new(content, serial, validity, key.0.clone()).expect("valid times");

        let signer = signer.0.clone();
        let certificate = match terms.hash {
            Hash::Sha256 => builder.build::<_, Signature>(&SigningKey::<Sha256>::new(signer)),
            Hash::Sha384 => builder.build::<_, Signature>(&SigningKey::<Sha384>::new(signer)),
            Hash::Sha512 => builder.build::<_, Signature>(&SigningKey::<Sha512>::new(signer)),
        };
        Certificate(certificate.expect("the key is longer than the hash"))
    }

    pub fn from_pem(text: &str) -> Option<Self> {
        Certificate::from_der(&block(text, "CERTIFICATE")?.1)
    }

    pub fn from_der(data: &[u8]) -> Option<Self> {
        x509_cert::Certificate::from_der(data).ok().map(Certificate)
    }

    /// All certificates of a file, such as a bundle.
    pub fn all_from_pem(text: &str) -> Vec<Self> {
        text.split_inclusive("-----END CERTIFICATE-----").filter_map(Certificate::from_pem).collect()
    }

    pub fn to_pem(&self) -> String {
        pem("CERTIFICATE", &self.to_der())
    }

    pub fn to_der(&self) -> Vec<u8> {
        self.0.to_der().unwrap_or_default()
    }

    /// Its SHA-256, in hexadecimal digits.
    pub fn fingerprint(&self) -> String {
        hex::encode(Sha256::digest(self.to_der()))
    }

    pub fn subject(&self) -> Subject {
        Subject(self.0.tbs_certificate().subject().clone())
    }

    pub fn issuer(&self) -> Subject {
        Subject(self.0.tbs_certificate().issuer().clone())
    }

    pub fn public_key(&self) -> PublicKey {
        PublicKey(self.0.tbs_certificate().subject_public_key_info().clone())
    }

    pub fn serial(&self) -> Vec<u8> {
        self.0.tbs_certificate().serial_number().as_bytes().to_vec()
    }

    pub fn extensions(&self) -> Extensions {
        Extensions(self.0.tbs_certificate().extensions().cloned().unwrap_or_default())
    }

    /// First and last moment at which it holds. [s since 1970]
    pub fn validity(&self) -> (i64, i64) {
        let seconds = |time: &Time| i64::try_from(time.to_unix_duration().as_secs()).unwrap_or(i64::MAX);
        let validity = self.0.tbs_certificate().validity();
        (seconds(&validity.not_before), seconds(&validity.not_after))
    }

    /// Whether the holder of `issuer` has signed it, and may.
    pub fn is_signed_by(&self, issuer: &Certificate) -> bool {
        let data = self.0.tbs_certificate().to_der().unwrap_or_default();
        let signature = self.0.signature().raw_bytes();
        self.issuer() == issuer.subject()
            && issuer.extensions().is_authority()
            && issuer.public_key().verifies(&data, signature, self.0.signature_algorithm())
    }
}
