//! Tokens of ServiceAccounts as JSON Web Tokens, signed with the key that all simulated clusters have.
//!
//! An RSA signature takes milliseconds, and every container has a token for the API server. That one has a digest of
//! the same length instead, which only [`verified`] accepts.
//!
//! Models: kubernetes v1.36.2 pkg/serviceaccount/{jwt,openidmetadata}.go.

use std::sync::LazyLock;

use base64::prelude::{BASE64_URL_SAFE_NO_PAD as BASE64, Engine};
use rsa::sha2::{Digest, Sha256};

use super::authority::PRIMES;
use super::{Hash, PrivateKey, PublicKey};

/// The issuer of tokens, and the audience of those for the API server. – kubeadm: --service-account-issuer
pub const ISSUER: &str = "https://kubernetes.default.svc.cluster.local";
/// How every token begins: `{"alg":"RS256","kid":` in base64.
pub const BEGINNING: &str = "eyJhbGciOiJSUzI1NiIsImtpZCI6";
/// Length of a signature. [bytes]
const SIGNATURE: usize = 256;

struct Key {
    private: PrivateKey,
    public: PublicKey,
    id: String,
}

static KEY: LazyLock<Key> = LazyLock::new(|| {
    let private = PrivateKey::of_primes(PRIMES).expect("two primes");
    let public = private.public();
    let id = BASE64.encode(Sha256::digest(public.to_der()));
    Key { private, public, id }
});

/// The token for claims in JSON.
pub fn signed(claims: &str) -> String {
    signed_with(claims, "")
}

/// The same with more fields in its header, each after a comma.
pub fn signed_with(claims: &str, fields: &str) -> String {
    let content = content(claims, fields);
    format!("{content}.{}", BASE64.encode(KEY.private.sign(content.as_bytes(), Hash::Sha256)))
}

/// A token that only the API server has to accept.
pub fn digested(claims: &str) -> String {
    let content = content(claims, "");
    format!("{content}.{}", BASE64.encode(digest(&content)))
}

fn content(claims: &str, fields: &str) -> String {
    let header = format!(r#"{{"alg":"RS256","kid":"{}"{fields}}}"#, KEY.id);
    format!("{}.{}", BASE64.encode(header), BASE64.encode(claims))
}

fn digest(content: &str) -> Vec<u8> {
    let blocks = std::iter::successors(Some(Sha256::digest(content)), |last| Some(Sha256::digest(last)));
    blocks.flatten().take(SIGNATURE).collect()
}

/// The header and the claims of a token, whatever its signature is.
pub fn parts(token: &str) -> Option<[String; 2]> {
    let (header, claims) = token.rsplit_once('.')?.0.split_once('.')?;
    let text = |part: &str| String::from_utf8(BASE64.decode(part).ok()?).ok();
    Some([text(header)?, text(claims)?])
}

/// The claims of a token that the cluster has issued.
pub fn verified(token: &str) -> Option<String> {
    let (content, signature) = token.rsplit_once('.')?;
    let signature = BASE64.decode(signature).ok().filter(|signature| signature.len() == SIGNATURE)?;
    let right =
        signature == digest(content) || KEY.public.verifies(content.as_bytes(), &signature, &Hash::Sha256.algorithm());
    parts(token).filter(|_| right).map(|[_, claims]| claims)
}

/// The public key as a JSON Web Key.
pub fn web_key() -> String {
    let (n, e) = KEY.public.numbers().expect("an RSA key");
    let id = &KEY.id;
    let n = BASE64.encode(n);
    let e = BASE64.encode(e);
    format!(r#"{{"use":"sig","kty":"RSA","kid":"{id}","alg":"RS256","n":"{n}","e":"{e}"}}"#)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_an_unchanged_token_has_claims() {
        let other = BASE64.encode(r#"{"sub":"b"}"#);
        for token in [signed(r#"{"sub":"a"}"#), digested(r#"{"sub":"a"}"#), signed_with(r#"{"sub":"a"}"#, ",\"x\":1")] {
            assert_eq!(verified(&token).as_deref(), Some(r#"{"sub":"a"}"#));
            let parts: Vec<&str> = token.split('.').collect();
            assert_eq!((token.starts_with(BEGINNING), parts[2].len()), (true, 342));
            assert_eq!(verified(&[parts[0], &other, parts[2]].join(".")), None);
        }
        assert_eq!((verified(""), verified("..")), (None, None));
    }
}
