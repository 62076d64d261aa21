//! RSA keys.

use std::convert::Infallible;

use rsa::BoxedUint;
use rsa::pkcs1::{self, DecodeRsaPrivateKey, EncodeRsaPrivateKey};
use rsa::pkcs8::{DecodePrivateKey, EncodePrivateKey};
use rsa::rand_core::{TryCryptoRng, TryRng, utils};
use rsa::sha2::{Sha256, Sha384, Sha512};
use rsa::traits::PublicKeyParts;
use sha1::{Digest, Sha1};
use x509_cert::der::asn1::{Any, ObjectIdentifier};
use x509_cert::der::{Decode, Encode};
use x509_cert::spki::{AlgorithmIdentifierOwned, SubjectPublicKeyInfoOwned};

use super::{block, pem};

/// The smallest key that openssl makes. rsa's own minimum is 1,024. [bits]
const MIN_BITS: usize = 512;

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
pub struct PrivateKey(pub(crate) rsa::PrivateKey);

/// Random numbers of the caller. rsa asks for bytes, not for words, so a key is the same on 32-bit machines.
struct Source<'a>(&'a mut dyn FnMut() -> u64);

impl TryRng for Source<'_> {
    type Error = Infallible;

    fn try_next_u32(&mut self) -> Result<u32, Infallible> {
        Ok((self.0)() as u32)
    }

    fn try_next_u64(&mut self) -> Result<u64, Infallible> {
        Ok((self.0)())
    }

    fn try_fill_bytes(&mut self, bytes: &mut [u8]) -> Result<(), Infallible> {
        utils::fill_bytes_via_next_word(bytes, || self.try_next_u64())
    }
}

impl TryCryptoRng for Source<'_> {}

impl PrivateKey {
    /// A new key. `None` if `bits` is too small.
    pub fn generate(bits: usize, mut random: impl FnMut() -> u64) -> Option<Self> {
        PrivateKey::from_source(bits, Source(&mut random))
    }

    /// Not generic, so that the search for primes is compiled in this crate, which is optimised.
    fn from_source(bits: usize, mut source: Source<'_>) -> Option<Self> {
        if bits < MIN_BITS {
            return None;
        }
        rsa::PrivateKey::new_unchecked(&mut source, bits).ok().map(PrivateKey)
    }

    /// The key of two primes in hexadecimal digits.
    pub(crate) fn of_primes([p, q]: [&str; 2]) -> Option<Self> {
        let prime = |digits: &str| BoxedUint::from_str_radix_vartime(digits, 16).ok();
        rsa::PrivateKey::from_p_q(prime(p)?, prime(q)?, BoxedUint::from(65_537_u32)).ok().map(PrivateKey)
    }

    /// Reads PKCS #8 (`PRIVATE KEY`) and PKCS #1 (`RSA PRIVATE KEY`).
    pub fn from_pem(text: &str) -> Option<Self> {
        let (label, data) = block(text, "PRIVATE KEY")?;
        let key = match label.as_str() {
            "RSA PRIVATE KEY" => rsa::PrivateKey::from_pkcs1_der(&data).ok(),
            _ => rsa::PrivateKey::from_pkcs8_der(&data).ok(),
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
        PublicKey(SubjectPublicKeyInfoOwned::from_key(self.0.as_public_key()).expect("an RSA key can be encoded"))
    }

    pub(crate) fn sign(&self, data: &[u8], hash: Hash) -> Vec<u8> {
        let signature = match hash {
            Hash::Sha256 => self.0.pkcs1v15_sign::<Sha256>(data),
            Hash::Sha384 => self.0.pkcs1v15_sign::<Sha384>(data),
            Hash::Sha512 => self.0.pkcs1v15_sign::<Sha512>(data),
        };
        signature.expect("the key is longer than the hash")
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

    fn rsa(&self) -> Option<rsa::PublicKey> {
        if self.0.algorithm.oid != pkcs1::ALGORITHM_OID {
            return None;
        }
        let numbers = pkcs1::RsaPublicKeyRef::from_der(self.0.subject_public_key.as_bytes()?).ok()?;
        let modulus = BoxedUint::from_be_slice_vartime(numbers.modulus.as_bytes());
        let exponent = BoxedUint::from_be_slice_vartime(numbers.public_exponent.as_bytes());
        rsa::PublicKey::new_with_size_limits(modulus, exponent, MIN_BITS..=rsa::PublicKey::MAX_SIZE).ok()
    }

    /// Modulus and exponent, the first byte first.
    pub fn numbers(&self) -> Option<(Vec<u8>, Vec<u8>)> {
        let key = self.rsa()?;
        Some((key.n_bytes().into_vec(), key.e_bytes().into_vec()))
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
        match hash {
            Hash::Sha256 => key.pkcs1v15_verify::<Sha256>(data, signature).is_ok(),
            Hash::Sha384 => key.pkcs1v15_verify::<Sha384>(data, signature).is_ok(),
            Hash::Sha512 => key.pkcs1v15_verify::<Sha512>(data, signature).is_ok(),
        }
    }
}
