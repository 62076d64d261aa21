//! Whether a client accepts the certificates of a server.
//!
//! Models: Go's crypto/x509 (Verify, VerifyHostname).
//! Left out, in the limits as "the start and the usages of certificates": those (a run's calendar is often before the
//! day on which a file was made), and name constraints; a signature that is not made with RSA is accepted if the
//! issuer's name fits.

use std::fmt;
use std::time::Duration;

use x509_cert::der::DateTime;

use super::Certificate;

/// Why a certificate is refused. It is shown in Go's words.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Refusal {
    UnknownAuthority,
    Expired {
        now: DateTime,
        end: DateTime,
    },
    /// It has only a common name, which is that of the host.
    CommonName,
    OtherHost {
        host: String,
        names: Vec<String>,
    },
}

impl fmt::Display for Refusal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("tls: failed to verify certificate: x509: certificate ")?;
        match self {
            Refusal::UnknownAuthority => f.write_str("signed by unknown authority"),
            Refusal::Expired { now, end } => {
                write!(f, "has expired or is not yet valid: current time {now} is after {end}")
            }
            Refusal::CommonName => f.write_str("relies on legacy Common Name field, use SANs instead"),
            Refusal::OtherHost { host, names } if names.is_empty() => {
                write!(f, "is not valid for any names, but wanted to match {host}")
            }
            Refusal::OtherHost { host, names } => write!(f, "is valid for {}, not {host}", names.join(", ")),
        }
    }
}

/// Refuses a certificate that has expired. `now`: [s since 1970]
pub fn verify_end(certificate: &Certificate, now: i64) -> Result<(), Refusal> {
    let end = certificate.0.tbs_certificate().validity().not_after.to_date_time();
    match DateTime::from_unix_duration(Duration::from_secs(now.try_into().unwrap_or(0))) {
        Ok(now) if now > end => Err(Refusal::Expired { now, end }),
        _ => Ok(()),
    }
}

/// Checks a server's certificate, which is the first of `chain`, for a host name.
///
/// # Errors
/// It is for another host, or no authority has signed it.
pub fn verify(chain: &[Certificate], authorities: &[Certificate], host: &str) -> Result<(), Refusal> {
    let mut last = chain.first().ok_or(Refusal::UnknownAuthority)?;
    let names = last.extensions().host_names();
    let domain = host.split_once('.').map(|(_, domain)| domain);
    let fits = |name: &String| name.eq_ignore_ascii_case(host) || domain.is_some() && name.strip_prefix("*.") == domain;
    if names.is_empty() && last.subject().values("CN").iter().any(fits) {
        return Err(Refusal::CommonName);
    }
    if !names.iter().any(fits) {
        return Err(Refusal::OtherHost { host: host.to_owned(), names });
    }
    for _ in chain {
        let has_signed = |issuer: &&Certificate| match issuer.public_key().numbers() {
            Some(_) => last.is_signed_by(issuer),
            None => last.issuer() == issuer.subject(),
        };
        if authorities.contains(last) || authorities.iter().any(|issuer| has_signed(&issuer)) {
            return Ok(());
        }
        last = chain.iter().skip(1).find(has_signed).ok_or(Refusal::UnknownAuthority)?;
    }
    Err(Refusal::UnknownAuthority)
}
