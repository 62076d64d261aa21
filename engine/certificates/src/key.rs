//! RSA keys.

use rsa::pkcs1::{DecodeRsaPrivateKey, EncodeRsaPrivateKey};
use rsa::pkcs1v15::{Signature, SigningKey, VerifyingKey};
use rsa::pkcs8::{DecodePrivateKey, EncodePrivateKey};
use rsa::rand_core::{CryptoRng, Error, RngCore};
use rsa::sha2::{Sha256, Sha384, Sha512};
use rsa::signature::{SignatureEncoding, Signer, Verifier};
use rsa::traits::PublicKeyParts;
use rsa::{BigUint, RsaPrivateKey, RsaPublicKey};
use sha1::{Digest, Sha1};
use x509_cert::der::asn1::{Any, ObjectIdentifier};
use x509_cert::der::referenced::OwnedToRef;
use x509_cert::der::{Decode, Encode};
use x509_cert::spki::{AlgorithmIdentifierOwned, SubjectPublicKeyInfoOwned};

use super::{block, pem};

/// The hash function of signatures.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub enum Hash {
    #[default]
    Sha256,
    Sha384,
    Sha512,
}

impl Hash {
    const ALL: [(Hash, &str, &str); 3] = [
        (Hash::Sha256, "1.2.840.113549.1.1.11", "sha256WithRSAEncryption"),
        (Hash::Sha384, "1.2.840.113549.1.1.12", "sha384WithRSAEncryption"),
        (Hash::Sha512, "1.2.840.113549.1.1.13", "sha512WithRSAEncryption"),
    ];

    pub(crate) fn algorithm(self) -> AlgorithmIdentifierOwned {
        let oid = ObjectIdentifier::new_unwrap(Hash::ALL[self as usize].1);
        AlgorithmIdentifierOwned { oid, parameters: Some(Any::null()) }
    }

    pub(crate) fn of(algorithm: &AlgorithmIdentifierOwned) -> Option<(Hash, &'static str)> {
        let oid = algorithm.oid.to_string();
        Hash::ALL.iter().find(|(_, it, _)| *it == oid).map(|(hash, _, name)| (*hash, *name))
    }
}

#[derive(Clone, Debug, PartialEq)]
pub struct PrivateKey(RsaPrivateKey);

/// Random numbers of the caller.
struct Source<F>(F);

impl<F: FnMut() -> u64> RngCore for Source<F> {
    fn next_u32(&mut self) -> u32 {
        self.next_u64() as u32
    }

    fn next_u64(&mut self) -> u64 {
        (self.0)()
    }

    fn fill_bytes(&mut self, bytes: &mut [u8]) {
        for chunk in bytes.chunks_mut(8) {
            chunk.copy_from_slice(&self.next_u64().to_le_bytes()[..chunk.len()]);
        }
    }

    fn try_fill_bytes(&mut self, bytes: &mut [u8]) -> Result<(), Error> {
        self.fill_bytes(bytes);
        Ok(())
    }
}

impl<F: FnMut() -> u64> CryptoRng for Source<F> {}

impl PrivateKey {
    /// A new key. `None` if `bits` is too small.
    pub fn generate(bits: usize, random: impl FnMut() -> u64) -> Option<Self> {
        RsaPrivateKey::new(&mut Source(random), bits).ok().map(PrivateKey)
    }

    /// The key of two primes in hexadecimal digits.
    pub(crate) fn of_primes([p, q]: [&str; 2]) -> Option<Self> {
        let prime = |digits: &str| BigUint::parse_bytes(digits.as_bytes(), 16);
        RsaPrivateKey::from_p_q(prime(p)?, prime(q)?, BigUint::from(65_537_u32)).ok().map(PrivateKey)
    }

    /// Reads PKCS #8 (`PRIVATE KEY`) and PKCS #1 (`RSA PRIVATE KEY`).
    pub fn from_pem(text: &str) -> Option<Self> {
        let (label, data) = block(text, "PRIVATE KEY")?;
        let key = match label.as_str() {
            "RSA PRIVATE KEY" => RsaPrivateKey::from_pkcs1_der(&data).ok(),
            _ => RsaPrivateKey::from_pkcs8_der(&data).ok(),
        };
        key.map(PrivateKey)
    }

    /// PKCS #8, or PKCS #1 as older versions of openssl write it.
    pub fn to_pem(&self, traditional: bool) -> String {
        match traditional {
            true => self.0.to_pkcs1_der().map_or_else(|_| String::new(), |der| pem("RSA PRIVATE KEY", der.as_bytes())),
            false => self.0.to_pkcs8_der().map_or_else(|_| String::new(), |der| pem("PRIVATE KEY", der.as_bytes())),
        }
    }

    /// PKCS #8 without PEM.
    pub fn to_der(&self) -> Vec<u8> {
        self.0.to_pkcs8_der().map_or_else(|_| Vec::new(), |der| der.as_bytes().to_vec())
    }

    pub fn public(&self) -> PublicKey {
        PublicKey(SubjectPublicKeyInfoOwned::from_key(self.0.to_public_key()).expect("an RSA key can be encoded"))
    }

    pub(crate) fn sign(&self, data: &[u8], hash: Hash) -> Vec<u8> {
        match hash {
            Hash::Sha256 => SigningKey::<Sha256>::new(self.0.clone()).sign(data).to_vec(),
            Hash::Sha384 => SigningKey::<Sha384>::new(self.0.clone()).sign(data).to_vec(),
            Hash::Sha512 => SigningKey::<Sha512>::new(self.0.clone()).sign(data).to_vec(),
        }
    }
}

/// The public key of a certificate or request. Any kind can be certified; only RSA keys verify signatures.
#[derive(Clone, Debug, PartialEq)]
pub struct PublicKey(pub(crate) SubjectPublicKeyInfoOwned);

impl PublicKey {
    pub fn from_pem(text: &str) -> Option<Self> {
        SubjectPublicKeyInfoOwned::from_der(&block(text, "PUBLIC KEY")?.1).ok().map(PublicKey)
    }

    pub fn to_pem(&self) -> String {
        pem("PUBLIC KEY", &self.to_der())
    }

    pub fn to_der(&self) -> Vec<u8> {
        self.0.to_der().unwrap_or_default()
    }

    fn rsa(&self) -> Option<RsaPublicKey> {
        RsaPublicKey::try_from(self.0.owned_to_ref()).ok()
    }

    /// Modulus and exponent, the first byte first.
    pub fn numbers(&self) -> Option<(Vec<u8>, Vec<u8>)> {
        let key = self.rsa()?;
        Some((key.n().to_bytes_be(), key.e().to_bytes_be()))
    }

    /// The value of the extension `subjectKeyIdentifier`.
    pub(crate) fn identifier(&self) -> Vec<u8> {
        Sha1::digest(self.0.subject_public_key.raw_bytes()).to_vec()
    }

    /// Whether [`Self::verifies`] knows this kind of key and of signature.
    pub(crate) fn can_verify(&self, algorithm: &AlgorithmIdentifierOwned) -> bool {
        self.rsa().is_some() && Hash::of(algorithm).is_some()
    }

    pub(crate) fn verifies(&self, data: &[u8], signature: &[u8], algorithm: &AlgorithmIdentifierOwned) -> bool {
        let (Some(key), Some((hash, _))) = (self.rsa(), Hash::of(algorithm)) else { return false };
        let Ok(signature) = Signature::try_from(signature) else { return false };
        match hash {
            Hash::Sha256 => VerifyingKey::<Sha256>::new(key).verify(data, &signature).is_ok(),
            Hash::Sha384 => VerifyingKey::<Sha384>::new(key).verify(data, &signature).is_ok(),
            Hash::Sha512 => VerifyingKey::<Sha512>::new(key).verify(data, &signature).is_ok(),
        }
    }
}
