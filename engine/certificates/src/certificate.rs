//! Certificates (X.509, RFC 5280).

use std::time::Duration;

use rsa::sha2::{Digest, Sha256};
use x509_cert::certificate::{TbsCertificate, Version};
use x509_cert::der::asn1::{BitString, GeneralizedTime, UtcTime};
use x509_cert::der::{Decode, Encode};
use x509_cert::serial_number::SerialNumber;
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

/// Years from 2050 on have four digits.
fn time(seconds: i64) -> Time {
    let since = Duration::from_secs(u64::try_from(seconds).unwrap_or(0));
    match UtcTime::from_unix_duration(since) {
        Ok(time) => Time::UtcTime(time),
        Err(_) => Time::GeneralTime(
            GeneralizedTime::from_unix_duration(since)
                .unwrap_or_else(|_| GeneralizedTime::from_date_time(x509_cert::der::DateTime::INFINITY)),
        ),
    }
}

impl Certificate {
    pub fn issue(subject: &Subject, key: &PublicKey, issuer: &Subject, signer: &PrivateKey, terms: Terms) -> Self {
        let mut serial = terms.serial;
        serial.truncate(20);
        if let Some(first) = serial.first_mut() {
            *first &= 0x7f;
        }
        let extensions = Some(terms.extensions.0).filter(|it| !it.is_empty());
        let certificate = TbsCertificate {
            version: if extensions.is_some() { Version::V3 } else { Version::V1 },
            serial_number: SerialNumber::new(&serial).expect("at most 20 bytes"),
            signature: terms.hash.algorithm(),
            issuer: issuer.0.clone(),
            validity: Validity { not_before: time(terms.from), not_after: time(terms.until) },
            subject: subject.0.clone(),
            subject_public_key_info: key.0.clone(),
            issuer_unique_id: None,
            subject_unique_id: None,
            extensions,
        };
        let signature = signer.sign(&certificate.to_der().unwrap_or_default(), terms.hash);
        Certificate(x509_cert::Certificate {
            tbs_certificate: certificate,
            signature_algorithm: terms.hash.algorithm(),
            signature: BitString::from_bytes(&signature).expect("whole bytes"),
        })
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
        format!("{:x}", Sha256::digest(self.to_der()))
    }

    pub fn subject(&self) -> Subject {
        Subject(self.0.tbs_certificate.subject.clone())
    }

    pub fn issuer(&self) -> Subject {
        Subject(self.0.tbs_certificate.issuer.clone())
    }

    pub fn public_key(&self) -> PublicKey {
        PublicKey(self.0.tbs_certificate.subject_public_key_info.clone())
    }

    pub fn serial(&self) -> Vec<u8> {
        self.0.tbs_certificate.serial_number.as_bytes().to_vec()
    }

    pub fn extensions(&self) -> Extensions {
        Extensions(self.0.tbs_certificate.extensions.clone().unwrap_or_default())
    }

    /// First and last moment at which it holds. [s since 1970]
    pub fn validity(&self) -> (i64, i64) {
        let seconds = |time: &Time| i64::try_from(time.to_unix_duration().as_secs()).unwrap_or(i64::MAX);
        let validity = &self.0.tbs_certificate.validity;
        (seconds(&validity.not_before), seconds(&validity.not_after))
    }

    /// Whether the holder of `issuer` has signed it, and may.
    pub fn is_signed_by(&self, issuer: &Certificate) -> bool {
        let data = self.0.tbs_certificate.to_der().unwrap_or_default();
        let signature = self.0.signature.raw_bytes();
        self.issuer() == issuer.subject()
            && issuer.extensions().is_authority()
            && issuer.public_key().verifies(&data, signature, &self.0.signature_algorithm)
    }
}
