//! What cfssl reads: the description of a request, and the profiles of a signer.
//!
//! Models: cloudflare/cfssl csr/csr.go (CertificateRequest), config/config.go (SigningProfile).

use certificates::{Extensions, Issuer, Request, Subject};
use serde_json::Value;

/// Fields of a name in a request, in the order of its subject.
const PARTS: [&str; 6] = ["C", "ST", "L", "O", "OU", "serialNumber"];
/// cfssl's default for RSA keys; also for keys of another kind.
const BITS: usize = 2_048;
const YEAR: i64 = 8_760 * 3_600;

/// A request as it is described.
pub(super) struct Wanted {
    pub subject: Subject,
    pub bits: usize,
    /// Whether it names another kind of key than RSA.
    pub has_other_algorithm: bool,
    hosts: Vec<String>,
    /// `ca.expiry`. [s]
    pub seconds: Option<i64>,
}

impl Wanted {
    pub fn parse(text: &str) -> Result<Wanted, String> {
        let value: Value = serde_json::from_str(text).map_err(|error| {
            if error.is_eof() { "unexpected end of JSON input".to_owned() } else { error.to_string() }
        })?;
        let mut subject = Subject::default();
        for name in value["names"].as_array().into_iter().flatten() {
            for part in PARTS {
                subject.add(part, name[part].as_str().unwrap_or_default());
            }
        }
        subject.add("CN", value["CN"].as_str().unwrap_or_default());
        let size = value["key"]["size"].as_u64().filter(|_| value["key"]["algo"] == "rsa");
        let hosts = value["hosts"].as_array().into_iter().flatten();
        Ok(Wanted {
            subject,
            bits: size.and_then(|size| usize::try_from(size).ok()).unwrap_or(BITS),
            has_other_algorithm: value["key"]["algo"].as_str().is_some_and(|name| name != "rsa"),
            hosts: hosts.filter_map(Value::as_str).map(str::to_owned).collect(),
            seconds: value["ca"]["expiry"].as_str().and_then(duration),
        })
    }

    /// `DNS:web,IP:10.0.0.1`
    pub fn names(&self) -> String {
        names(self.hosts.iter().map(String::as_str))
    }
}

fn names<'a>(hosts: impl Iterator<Item = &'a str>) -> String {
    let kind = |host: &str| match host.parse::<std::net::IpAddr>() {
        Ok(_) => "IP",
        Err(_) if host.contains("://") => "URI",
        Err(_) if host.contains('@') => "email",
        Err(_) => "DNS",
    };
    hosts.filter(|host| !host.is_empty()).map(|host| format!("{}:{host}", kind(host))).collect::<Vec<_>>().join(",")
}

/// How a signer makes certificates.
pub(super) struct Profile {
    usages: Vec<String>,
    authority: bool,
    /// How long they hold. [s]
    pub seconds: i64,
    /// Names instead of those of the request, with commas between them.
    pub hosts: Option<String>,
}

impl Default for Profile {
    fn default() -> Self {
        let usages = ["signing", "key encipherment", "server auth"].map(str::to_owned).to_vec();
        Profile { usages, authority: false, seconds: YEAR, hosts: None }
    }
}

impl Profile {
    /// For the certificate of an authority itself.
    pub fn authority(seconds: i64) -> Profile {
        Profile { usages: ["cert sign", "crl sign"].map(str::to_owned).to_vec(), authority: true, seconds, hosts: None }
    }

    /// The profile with a name in a configuration, or the default one.
    pub fn find(text: &str, name: &str) -> Result<Profile, String> {
        let config: Value =
            serde_json::from_str(text).map_err(|error| format!("Failed to load config file: {error}"))?;
        let signing = &config["signing"];
        let default = &signing["default"];
        let chosen = if name.is_empty() { default } else { &signing["profiles"][name] };
        let chosen = if chosen.is_object() { chosen } else { default };
        let usages = chosen["usages"].as_array().or(default["usages"].as_array()).into_iter().flatten();
        let expiry = chosen["expiry"].as_str().or(default["expiry"].as_str());
        Ok(Profile {
            usages: usages.filter_map(Value::as_str).map(str::to_owned).collect(),
            authority: chosen["ca_constraint"]["is_ca"] == true,
            seconds: expiry.and_then(duration).unwrap_or(YEAR),
            hosts: None,
        })
    }

    pub fn extensions(&self, request: &Request, keys: Issuer<'_>) -> Extensions {
        let mut extensions = Extensions::default();
        let usages: Vec<&str> = self.usages.iter().map(String::as_str).collect();
        extensions.allow(&usages);
        let constraints = if self.authority { "critical,CA:TRUE" } else { "critical,CA:FALSE" };
        let hosts = self.hosts.as_deref().map(|hosts| names(hosts.split(',').map(str::trim)));
        let own = [
            ("basicConstraints", constraints),
            ("subjectKeyIdentifier", "hash"),
            ("authorityKeyIdentifier", if self.authority { "none" } else { "keyid" }),
            ("subjectAltName", hosts.as_deref().unwrap_or_default()),
        ];
        for (name, value) in own.into_iter().filter(|(_, value)| !value.is_empty()) {
            extensions.set(name, value, keys).ok();
        }
        if hosts.is_none() {
            extensions.copy_names(&request.extensions());
        }
        extensions
    }
}

/// A duration as Go writes it: `8760h`, `1h30m`. [s]
fn duration(text: &str) -> Option<i64> {
    let mut seconds = 0_i64;
    let mut rest = text;
    while !rest.is_empty() {
        let end = rest.find(|c: char| !c.is_ascii_digit())?;
        let number: i64 = rest[..end].parse().ok()?;
        let unit = match rest.as_bytes()[end] {
            b'h' => 3_600,
            b'm' => 60,
            b's' => 1,
            _ => return None,
        };
        seconds = seconds.checked_add(number.checked_mul(unit)?)?;
        rest = &rest[end + 1..];
    }
    Some(seconds)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn descriptions_have_names_hosts_and_times() {
        let text = r#"{"CN": "web", "hosts": ["web.shop", "10.0.0.1"], "key": {"algo": "ecdsa", "size": 256},
            "names": [{"O": "shop"}], "ca": {"expiry": "1h30m"}}"#;
        let wanted = Wanted::parse(text).unwrap();
        assert_eq!(
            (wanted.names().as_str(), wanted.bits, wanted.seconds),
            ("DNS:web.shop,IP:10.0.0.1", 2_048, Some(5_400))
        );
        assert_eq!(wanted.subject.to_string(), "O = shop, CN = web");
        assert_eq!([duration("8760h"), duration("x"), duration("5")], [Some(YEAR), None, None]);
    }

    #[test]
    fn a_signer_has_profiles() {
        let text = r#"{"signing": {"default": {"expiry": "10h"}, "profiles": {"ca": {"usages": ["cert sign"], "ca_constraint": {"is_ca": true}}}}}"#;
        let profile = |name| Profile::find(text, name).unwrap();
        assert_eq!((profile("ca").authority, profile("ca").seconds, profile("").authority), (true, 36_000, false));
    }
}
