//! RSA keys, certificate requests and certificates (X.509), as `openssl` and the cluster's signer make them.
//!
//! The data is real: other programs read it. Random numbers and times come from the caller, so that a run gives the
//! same bytes on each machine. The keys are therefore not secret, and protect nothing outside a simulation.

mod authority;
mod certificate;
mod extension;
mod key;
mod request;
mod signer;
mod subject;
mod text;
pub mod token;
mod verification;

pub use authority::{Authority, Order};
pub use certificate::{Certificate, Terms};
pub use extension::{Extensions, Issuer};
pub use key::{Hash, PrivateKey, PublicKey};
pub use request::Request;
pub use signer::{Signer, SignerError};
pub use subject::Subject;
pub use verification::{Refusal, verify, verify_end};

use base64::prelude::{BASE64_STANDARD, Engine};

/// The content of the first PEM block whose label ends so. Text around it is left out.
fn block(text: &str, label: &str) -> Option<(String, Vec<u8>)> {
    let mut lines = text.lines().map(str::trim);
    loop {
        let begin = lines.find_map(|line| line.strip_prefix("-----BEGIN ")?.strip_suffix("-----"))?;
        let body: String = lines.by_ref().take_while(|line| !line.starts_with("-----END ")).collect();
        if begin.ends_with(label) {
            return Some((begin.to_owned(), BASE64_STANDARD.decode(body).ok()?));
        }
    }
}

/// A PEM block with lines of 64 characters.
pub fn pem(label: &str, data: &[u8]) -> String {
    let text = BASE64_STANDARD.encode(data);
    let lines: Vec<&str> = (0..text.len()).step_by(64).map(|at| &text[at..text.len().min(at + 64)]).collect();
    format!("-----BEGIN {label}-----\n{}\n-----END {label}-----\n", lines.join("\n"))
}

#[cfg(test)]
mod tests;
