//! Certificate signing requests (PKCS #10).
//!
//! Left out, in the limits as "own signature is checked only": the check of signatures other than RSA with SHA-2.

use base64::prelude::{BASE64_STANDARD, Engine};
use x509_cert::attr::Attributes;
use x509_cert::der::asn1::BitString;
use x509_cert::der::{Decode, Encode};
use x509_cert::request::{CertReq, CertReqInfo, ExtensionReq, Version};

use super::{Extensions, Hash, PrivateKey, PublicKey, Subject, block, pem};

#[derive(Clone, Debug, PartialEq)]
pub struct Request(pub(crate) CertReq);

impl Request {
    pub fn new(subject: &Subject, extensions: &Extensions, key: &PrivateKey, hash: Hash) -> Self {
        let mut attributes = Attributes::default();
        if !extensions.is_empty()
            && let Ok(attribute) = ExtensionReq(extensions.0.clone()).try_into()
        {
            attributes.insert(attribute).expect("the only attribute");
        }
        let info =
            CertReqInfo { version: Version::V1, subject: subject.0.clone(), public_key: key.public().0, attributes };
        let signature = key.sign(&info.to_der().unwrap_or_default(), hash);
        let signature = BitString::from_bytes(&signature).expect("whole bytes");
        Request(CertReq { info, algorithm: hash.algorithm(), signature })
    }

    pub fn from_pem(text: &str) -> Option<Self> {
        CertReq::from_der(&block(text, "CERTIFICATE REQUEST")?.1).ok().map(Request)
    }

    /// From the `spec.request` of a CertificateSigningRequest.
    pub fn from_base64(text: &str) -> Option<Self> {
        Request::from_pem(&String::from_utf8_lossy(&BASE64_STANDARD.decode(text).ok()?))
    }

    pub fn to_pem(&self) -> String {
        pem("CERTIFICATE REQUEST", &self.0.to_der().unwrap_or_default())
    }

    pub fn subject(&self) -> Subject {
        Subject(self.0.info.subject.clone())
    }

    pub fn public_key(&self) -> PublicKey {
        PublicKey(self.0.info.public_key.clone())
    }

    /// The extensions that the certificate should have.
    pub fn extensions(&self) -> Extensions {
        let wanted = self.0.info.attributes.iter().find(|it| it.oid.to_string() == "1.2.840.113549.1.9.14");
        let value = wanted.and_then(|it| it.values.iter().next()).and_then(|value| value.to_der().ok());
        let extensions = value.and_then(|der| ExtensionReq::from_der(&der).ok());
        Extensions(extensions.map_or_else(Vec::new, |it| it.0))
    }

    /// Whether it is signed with its own key. A signature of an unknown kind counts as right.
    pub fn verifies(&self) -> bool {
        let info = self.0.info.to_der().unwrap_or_default();
        let key = self.public_key();
        !key.can_verify(&self.0.algorithm) || key.verifies(&info, self.0.signature.raw_bytes(), &self.0.algorithm)
    }
}
