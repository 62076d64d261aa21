//! Certificates and requests as `openssl x509 -text` and `openssl req -text` show them.
//!
//! Models: openssl 3.0 crypto/x509/t_x509.c, t_req.c.

use x509_cert::der::DateTime;
use x509_cert::time::Time;

use super::extension::hex;
use super::{Certificate, Extensions, Hash, PublicKey, Request};

const MONTHS: [&str; 12] = ["Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec"];

/// `Dec 23 20:01:59 2026 GMT`
fn shown_time(time: &Time) -> String {
    let time: DateTime = time.to_date_time();
    let month = MONTHS[usize::from(time.month()) - 1];
    let hour = time.hour();
    let minute = time.minutes();
    let second = time.seconds();
    format!("{month} {:>2} {hour:02}:{minute:02}:{second:02} {} GMT", time.day(), time.year())
}

/// Bytes in lines of `width`, in small letters.
fn lines(bytes: &[u8], width: usize, indent: usize) -> String {
    let last = bytes.len().div_ceil(width);
    let line = |(at, bytes): (usize, &[u8])| {
        let end = if at + 1 < last { ":" } else { "" };
        format!("{:indent$}{}{end}\n", "", hex(bytes).to_lowercase())
    };
    bytes.chunks(width).enumerate().map(line).collect()
}

fn key(key: &PublicKey) -> String {
    match numbers(key, "Public-Key", "", 16) {
        Some(text) => format!("            Public Key Algorithm: rsaEncryption\n{text}"),
        None => format!("            Public Key Algorithm: {}\n", key.0.algorithm.oid),
    }
}

/// The numbers of an RSA key.
fn numbers(key: &PublicKey, title: &str, more: &str, indent: usize) -> Option<String> {
    let (modulus, exponent) = key.numbers()?;
    let bits = modulus.len() * 8 - modulus.first().map_or(0, |byte| byte.leading_zeros() as usize);
    // The number is positive, so a set highest bit needs a byte before it.
    let padded = if modulus.first().is_some_and(|byte| *byte > 0x7f) { [&[0], &modulus[..]].concat() } else { modulus };
    let exponent = exponent.iter().fold(0_u64, |value, byte| value << 8 | u64::from(*byte));
    let space = " ".repeat(indent);
    let modulus = lines(&padded, 15, indent + 4);
    Some(format!(
        "{space}{title}: ({bits} bit{more})\n{space}Modulus:\n{modulus}{space}Exponent: {exponent} (0x{exponent:x})\n"
    ))
}

impl PublicKey {
    /// The key as `openssl rsa -text` shows it, without the private numbers.
    pub fn text(&self, private: bool) -> String {
        let (title, more) = if private { ("Private-Key", ", 2 primes") } else { ("Public-Key", "") };
        numbers(self, title, more, 0).unwrap_or_default()
    }
}

fn extensions(all: &Extensions, indent: usize) -> String {
    let line = |(title, text): (String, String)| format!("{:indent$}{title}\n{:indent$}    {text}\n", "", "");
    all.shown(None).into_iter().map(line).collect()
}

fn signature(algorithm: &str, bytes: &[u8]) -> String {
    format!("    Signature Algorithm: {algorithm}\n    Signature Value:\n{}", lines(bytes, 18, 8))
}

impl Certificate {
    /// The two times as openssl shows them.
    pub fn shown_validity(&self) -> [String; 2] {
        let validity = self.0.tbs_certificate().validity();
        [&validity.not_before, &validity.not_after].map(shown_time)
    }

    pub fn text(&self) -> String {
        let algorithm = Hash::of(self.0.signature_algorithm()).map_or("unknown", |(_, name)| name);
        let version = self.0.tbs_certificate().version() as u8;
        let serial = match self.serial().as_slice() {
            short if short.len() <= 8 => {
                let number = short.iter().fold(0_u64, |value, byte| value << 8 | u64::from(*byte));
                format!(" {number} (0x{number:x})\n")
            }
            long => format!("\n            {}\n", hex(long).to_lowercase()),
        };
        let [from, until] = self.shown_validity();
        let all = self.extensions();
        let title = if all.is_empty() { "" } else { "        X509v3 extensions:\n" };
        format!(
            "Certificate:\n    Data:\n        Version: {} (0x{version:x})\n        Serial Number:{serial}        \
             Signature Algorithm: {algorithm}\n        Issuer: {}\n        Validity\n            Not Before: {from}\n            \
             Not After : {until}\n        Subject: {}\n        Subject Public Key Info:\n{}{title}{}{}",
            version + 1,
            self.issuer(),
            self.subject(),
            key(&self.public_key()),
            extensions(&all, 12),
            signature(algorithm, self.0.signature().raw_bytes()),
        )
    }
}

impl Request {
    pub fn text(&self) -> String {
        let algorithm = Hash::of(&self.0.algorithm).map_or("unknown", |(_, name)| name);
        let all = self.extensions();
        let none = if all.is_empty() { "            (none)\n" } else { "" };
        format!(
            "Certificate Request:\n    Data:\n        Version: 1 (0x0)\n        Subject: {}\n        \
             Subject Public Key Info:\n{}        Attributes:\n{none}            Requested Extensions:\n{}{}",
            self.subject(),
            key(&self.public_key()),
            extensions(&all, 16),
            signature(algorithm, self.0.signature.raw_bytes()),
        )
    }
}
