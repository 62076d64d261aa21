//! The user whom the API server recognises from the credentials in a kubeconfig.
//!
//! Certificates made outside of the simulation cannot be read; their user is then called like the entry.
//! Models: kubernetes v1.36.2 staging/src/k8s.io/apiserver/pkg/authentication/request/x509/x509.go (common name and
//! organisations), pkg/serviceaccount/jwt.go (subject).

use api::json::text;
use base64::prelude::{BASE64_STANDARD, BASE64_URL_SAFE_NO_PAD, Engine};
use serde_json::Value;

use super::super::flags::Args;
use super::super::replay::Session;
use crate::kubeconfig::{ADMIN, is_admin, is_local};
use crate::replay::acting::User;

/// The user of an entry; `None`: the administrator.
pub(super) fn of(session: &Session, args: &Args, name: &str, entry: Option<&Value>) -> Option<User> {
    let field = |field: &str| entry.map_or("", |entry| text(entry, &format!("/{field}")));
    let token = args.global("token").unwrap_or(field("token"));
    if !token.is_empty() {
        return Some(of_token(token));
    }
    if is_local(name) || matches!(name, "admin" | ADMIN) || entry.is_some_and(is_admin) {
        return None;
    }
    let certificate = match (field("client-certificate-data"), field("client-certificate")) {
        ("", "") => return Some(User::named("system:anonymous", Vec::new())),
        ("", path) => {
            let file = path.rsplit('/').next().unwrap_or(path);
            session.files.read(path).or_else(|_| session.files.read(file)).unwrap_or_default()
        }
        (data, _) => String::from_utf8(BASE64_STANDARD.decode(data).unwrap_or_default()).unwrap_or_default(),
    };
    let (common_name, organisations) = subject(&certificate).unwrap_or((name.to_string(), Vec::new()));
    Some(User::named(&common_name, organisations)).filter(|user| !user.is_master())
}

/// The service account of a token; without a name if the server does not know the token.
fn of_token(token: &str) -> User {
    let payload = BASE64_URL_SAFE_NO_PAD.decode(token.split('.').nth(1).unwrap_or(""));
    let claims = payload.ok().and_then(|bytes| serde_json::from_slice::<Value>(&bytes).ok());
    User::named(claims.as_ref().map_or("", |claims| text(claims, "/sub")), Vec::new())
}

/// Common name and organisations of a PEM certificate's subject.
fn subject(pem: &str) -> Option<(String, Vec<String>)> {
    const COMMON_NAME: [u8; 5] = [0x06, 0x03, 0x55, 0x04, 0x03];
    const ORGANISATION: [u8; 5] = [0x06, 0x03, 0x55, 0x04, 0x0a];
    let lines = pem.lines().skip_while(|line| !line.starts_with("-----BEGIN CERTIFICATE-----")).skip(1);
    let body: String = lines.take_while(|line| !line.starts_with("-----")).collect();
    let der = BASE64_STANDARD.decode(&body).ok()?;
    // The issuer comes first, then the period of validity, then the subject.
    let validity = der.windows(2).position(|two| two == [0x17, 0x0d])?;
    let subject = der.get(validity + 30..)?;
    let values = |kind: [u8; 5]| -> Vec<String> {
        let places = subject.windows(5).enumerate().filter(|(_, bytes)| *bytes == kind).map(|(at, _)| at + 5);
        let value = |at: usize| {
            let length = usize::from(*subject.get(at + 1)?);
            String::from_utf8(subject.get(at + 2..at + 2 + length)?.to_vec()).ok()
        };
        places.filter_map(value).collect()
    };
    Some((values(COMMON_NAME).into_iter().next()?, values(ORGANISATION)))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Made with `openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj "/CN=jane/O=dev"`.
    const CERTIFICATE: &str = "\
-----BEGIN CERTIFICATE-----\n\
MIIBjjCCATWgAwIBAgIUZN2vosIMzt4OKYZGR5TEX+n+4WYwCgYIKoZIzj0EAwIw\n\
HTENMAsGA1UEAwwEamFuZTEMMAoGA1UECgwDZGV2MB4XDTI2MTIyMzEzNDI1MloX\n\
DTM2MTIyMDEzNDI1MlowHTENMAsGA1UEAwwEamFuZTEMMAoGA1UECgwDZGV2MFkw\n\
EwYHKoZIzj0CAQYIKoZIzj0DAQcDQgAE289e4AeDyzX8Yg7/4SvyDt3QtUnZqVTj\n\
Hw9YiF6wnMYuQTma8+ZPIyhslrdcLUwi2ZEnKzILyFpL7tzT//IdQKNTMFEwHQYD\n\
VR0OBBYEFGYZ2rrTvMrTafcq5q42cFJlM7ehMB8GA1UdIwQYMBaAFGYZ2rrTvMrT\n\
afcq5q42cFJlM7ehMA8GA1UdEwEB/wQFMAMBAf8wCgYIKoZIzj0EAwIDRwAwRAIg\n\
H64e3n/2VNlVTBk4Nu4w+0YLeTVhqIzrOwTr43gnLVYCID1HtTofXR815JKXVCaz\n\
SGBjOQSH+WPjdiI4p40D2tjv\n\
-----END CERTIFICATE-----\n";

    #[test]
    fn the_subject_of_a_certificate_names_the_user() {
        assert_eq!(subject(CERTIFICATE), Some(("jane".into(), vec!["dev".into()])));
        assert_eq!(subject("no certificate"), None);
    }
}
