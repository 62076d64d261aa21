//! Extensions of certificates and requests: read from the words of openssl's configuration, and shown.
//!
//! Models: openssl 3.0 crypto/x509/v3_{alt,bcons,bitst,extku,skid,akid}.c.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};

use x509_cert::der::asn1::{Ia5String, ObjectIdentifier, OctetString};
use x509_cert::der::flagset::FlagSet;
use x509_cert::der::{Decode, Encode};
use x509_cert::ext::Extension;
use x509_cert::ext::pkix::name::GeneralName;
use x509_cert::ext::pkix::{
    AuthorityKeyIdentifier, BasicConstraints, ExtendedKeyUsage, KeyUsage, KeyUsages, SubjectAltName,
    SubjectKeyIdentifier,
};

use super::PublicKey;

const SUBJECT_KEY: &str = "2.5.29.14";
const KEY_USAGE: &str = "2.5.29.15";
const ALTERNATIVE_NAMES: &str = "2.5.29.17";
const CONSTRAINTS: &str = "2.5.29.19";
const AUTHORITY_KEY: &str = "2.5.29.35";
const EXTENDED_USAGE: &str = "2.5.29.37";

/// Uses of a key: in the configuration, as shown, and as Kubernetes calls them.
const USAGES: [(KeyUsages, &str, &str, &str); 9] = [
    (KeyUsages::DigitalSignature, "digitalSignature", "Digital Signature", "digital signature"),
    (KeyUsages::NonRepudiation, "nonRepudiation", "Non Repudiation", "content commitment"),
    (KeyUsages::KeyEncipherment, "keyEncipherment", "Key Encipherment", "key encipherment"),
    (KeyUsages::DataEncipherment, "dataEncipherment", "Data Encipherment", "data encipherment"),
    (KeyUsages::KeyAgreement, "keyAgreement", "Key Agreement", "key agreement"),
    (KeyUsages::KeyCertSign, "keyCertSign", "Certificate Sign", "cert sign"),
    (KeyUsages::CRLSign, "cRLSign", "CRL Sign", "crl sign"),
    (KeyUsages::EncipherOnly, "encipherOnly", "Encipher Only", "encipher only"),
    (KeyUsages::DecipherOnly, "decipherOnly", "Decipher Only", "decipher only"),
];

/// The same for extended uses, sorted as Go's x509 package has them.
const EXTENDED: [(&str, &str, &str, &str); 7] = [
    ("2.5.29.37.0", "anyExtendedKeyUsage", "Any Extended Key Usage", "any"),
    ("1.3.6.1.5.5.7.3.1", "serverAuth", "TLS Web Server Authentication", "server auth"),
    ("1.3.6.1.5.5.7.3.2", "clientAuth", "TLS Web Client Authentication", "client auth"),
    ("1.3.6.1.5.5.7.3.3", "codeSigning", "Code Signing", "code signing"),
    ("1.3.6.1.5.5.7.3.4", "emailProtection", "E-mail Protection", "email protection"),
    ("1.3.6.1.5.5.7.3.8", "timeStamping", "Time Stamping", "timestamping"),
    ("1.3.6.1.5.5.7.3.9", "OCSPSigning", "OCSP Signing", "ocsp signing"),
];

/// The keys of a certificate that is made, for its identifiers.
#[derive(Clone, Copy, Debug)]
pub struct Issuer<'a> {
    pub subject_key: &'a PublicKey,
    /// `None` in a request.
    pub issuer_key: Option<&'a PublicKey>,
}

#[derive(Clone, Debug, Default, PartialEq)]
pub struct Extensions(pub(crate) Vec<Extension>);

impl Extensions {
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Adds one as a configuration file has it: `keyUsage`, `critical,digitalSignature`. It replaces one of its kind.
    ///
    /// # Errors
    /// A name or value is not known; the message is openssl's last part.
    pub fn set(&mut self, name: &str, value: &str, keys: Issuer<'_>) -> Result<(), String> {
        let mut words: Vec<&str> = value.split(',').map(str::trim).filter(|word| !word.is_empty()).collect();
        let critical = words.first() == Some(&"critical");
        if critical {
            words.remove(0);
        }
        let bad = |word: &str| format!("Error adding extension {name}={value}: {word}");
        match name.trim() {
            "basicConstraints" => self.constrain(&words, critical),
            "subjectAltName" => {
                let names: Option<Vec<GeneralName>> = words.iter().map(|word| general_name(word)).collect();
                self.put(ALTERNATIVE_NAMES, critical, &SubjectAltName(names.ok_or_else(|| bad("bad name"))?));
            }
            "keyUsage" => {
                let mut all = FlagSet::<KeyUsages>::default();
                for word in words {
                    all |= USAGES.iter().find(|(_, it, ..)| *it == word).ok_or_else(|| bad(word))?.0;
                }
                self.put(KEY_USAGE, critical, &KeyUsage(all));
            }
            "extendedKeyUsage" => {
                let find = |word: &&str| EXTENDED.iter().find(|(_, it, ..)| it == word).ok_or_else(|| bad(word));
                let all: Result<Vec<_>, _> = words.iter().map(|word| find(word).map(|it| oid(it.0))).collect();
                self.put(EXTENDED_USAGE, critical, &ExtendedKeyUsage(all?));
            }
            "subjectKeyIdentifier" if words == ["none"] => {}
            "subjectKeyIdentifier" => self.identify_subject(keys.subject_key),
            "authorityKeyIdentifier" => {
                if let Some(key) = keys.issuer_key.filter(|_| words != ["none"]) {
                    self.identify_authority(key);
                }
            }
            // Comments of certificates that browsers once showed.
            "nsComment" | "nsCertType" => {}
            _ => return Err(bad("unknown extension")),
        }
        Ok(())
    }

    fn constrain(&mut self, words: &[&str], critical: bool) {
        let value = |key: &str| words.iter().find_map(|word| word.strip_prefix(key)?.strip_prefix(':'));
        let ca = value("CA").is_some_and(|text| text.eq_ignore_ascii_case("true"));
        let path_len_constraint = value("pathlen").and_then(|text| text.trim().parse().ok());
        self.put(CONSTRAINTS, critical, &BasicConstraints { ca, path_len_constraint });
    }

    pub(crate) fn identify_subject(&mut self, key: &PublicKey) {
        if let Ok(bytes) = OctetString::new(key.identifier()) {
            self.put(SUBJECT_KEY, false, &SubjectKeyIdentifier(bytes));
        }
    }

    pub(crate) fn identify_authority(&mut self, key: &PublicKey) {
        let key_identifier = OctetString::new(key.identifier()).ok();
        self.put(AUTHORITY_KEY, false, &AuthorityKeyIdentifier { key_identifier, ..AuthorityKeyIdentifier::default() });
    }

    /// The uses that Kubernetes' `spec.usages` names; others are left out.
    pub fn allow(&mut self, usages: &[&str]) {
        let named = |name: &str| usages.contains(&name) || name == "digital signature" && usages.contains(&"signing");
        let plain = USAGES.iter().filter(|(.., name)| named(name));
        let all = plain.fold(FlagSet::<KeyUsages>::default(), |all, (usage, ..)| all | *usage);
        if !all.is_empty() {
            self.put(KEY_USAGE, true, &KeyUsage(all));
        }
        let extended: Vec<_> = EXTENDED.iter().filter(|(.., name)| named(name)).map(|it| oid(it.0)).collect();
        if !extended.is_empty() {
            self.put(EXTENDED_USAGE, false, &ExtendedKeyUsage(extended));
        }
    }

    fn put(&mut self, id: &str, critical: bool, value: &impl Encode) {
        let extn_id = oid(id);
        let Ok(extn_value) = value.to_der().and_then(OctetString::new) else { return };
        let extension = Extension { extn_id, critical, extn_value };
        match self.0.iter_mut().find(|it| it.extn_id == extn_id) {
            Some(old) => *old = extension,
            None => self.0.push(extension),
        }
    }

    /// Takes the names of a request over.
    pub fn copy_names(&mut self, from: &Extensions) {
        self.0.extend(from.0.iter().filter(|it| it.extn_id == oid(ALTERNATIVE_NAMES)).cloned());
    }

    pub(crate) fn alternative_names(&self) -> Vec<GeneralName> {
        let extension = self.0.iter().find(|it| it.extn_id == oid(ALTERNATIVE_NAMES));
        let names = extension.and_then(|it| SubjectAltName::from_der(it.extn_value.as_bytes()).ok());
        names.map(|names| names.0).unwrap_or_default()
    }

    /// The DNS names among the alternative names.
    pub(crate) fn host_names(&self) -> Vec<String> {
        let host = |name| if let GeneralName::DnsName(name) = name { Some(name.to_string()) } else { None };
        self.alternative_names().into_iter().filter_map(host).collect()
    }

    pub(crate) fn is_authority(&self) -> bool {
        let constraints = self.0.iter().find(|it| it.extn_id == oid(CONSTRAINTS));
        constraints.is_none_or(|it| BasicConstraints::from_der(it.extn_value.as_bytes()).is_ok_and(|it| it.ca))
    }

    /// The extensions as openssl shows them, each with its title line; `only`: names of the configuration.
    pub fn shown(&self, only: Option<&[&str]>) -> Vec<(String, String)> {
        let wanted = |name: &str| only.is_none_or(|only| only.contains(&name));
        let all = self.0.iter().map(|extension| (extension, shown(extension)));
        let title = |critical: bool, title: &str| format!("{title}: {}", if critical { "critical" } else { "" });
        all.filter(|(_, (name, ..))| wanted(name))
            .map(|(it, (_, name, text))| (title(it.critical, &name), text))
            .collect()
    }
}

fn oid(text: &str) -> ObjectIdentifier {
    ObjectIdentifier::new_unwrap(text)
}

/// `DNS:example.com`, `IP:10.0.0.1`, `email:…`, `URI:…`.
fn general_name(word: &str) -> Option<GeneralName> {
    let (kind, value) = word.split_once(':')?;
    let value = value.trim();
    match kind.trim() {
        "DNS" => Ia5String::new(value).ok().map(GeneralName::DnsName),
        "IP" | "IP Address" => value.parse::<IpAddr>().ok().map(GeneralName::from),
        "email" => Ia5String::new(value).ok().map(GeneralName::Rfc822Name),
        "URI" => Ia5String::new(value).ok().map(GeneralName::UniformResourceIdentifier),
        _ => None,
    }
}

fn shown_name(name: &GeneralName) -> String {
    match name {
        GeneralName::DnsName(name) => format!("DNS:{name}"),
        GeneralName::Rfc822Name(name) => format!("email:{name}"),
        GeneralName::UniformResourceIdentifier(name) => format!("URI:{name}"),
        GeneralName::IpAddress(bytes) => {
            if let Ok(bytes) = <[u8; 4]>::try_from(bytes.as_bytes()) {
                return format!("IP Address:{}", Ipv4Addr::from(bytes));
            }
            let bytes = <[u8; 16]>::try_from(bytes.as_bytes()).unwrap_or_default();
            let parts = Ipv6Addr::from(bytes).segments().map(|part| format!("{part:X}"));
            format!("IP Address:{}", parts.join(":"))
        }
        _ => "othername:<unsupported>".to_owned(),
    }
}

/// Bytes as `0A:FF`.
pub(crate) fn hex(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| format!("{byte:02X}")).collect::<Vec<_>>().join(":")
}

/// Name in the configuration, title and value.
fn shown(extension: &Extension) -> (&'static str, String, String) {
    let bytes = extension.extn_value.as_bytes();
    let of = |name, title: &str, text: Option<String>| (name, format!("X509v3 {title}"), text.unwrap_or_default());
    match extension.extn_id.to_string().as_str() {
        SUBJECT_KEY => {
            let text = SubjectKeyIdentifier::from_der(bytes).ok().map(|it| hex(it.0.as_bytes()));
            of("subjectKeyIdentifier", "Subject Key Identifier", text)
        }
        AUTHORITY_KEY => {
            let key = AuthorityKeyIdentifier::from_der(bytes).ok().and_then(|it| it.key_identifier);
            of("authorityKeyIdentifier", "Authority Key Identifier", key.map(|it| hex(it.as_bytes())))
        }
        ALTERNATIVE_NAMES => {
            let names = SubjectAltName::from_der(bytes).ok();
            let text = names.map(|it| it.0.iter().map(shown_name).collect::<Vec<_>>().join(", "));
            of("subjectAltName", "Subject Alternative Name", text)
        }
        CONSTRAINTS => {
            let text = BasicConstraints::from_der(bytes).ok().map(|it| {
                let length = it.path_len_constraint.map_or(String::new(), |length| format!(", pathlen:{length}"));
                format!("CA:{}{length}", if it.ca { "TRUE" } else { "FALSE" })
            });
            of("basicConstraints", "Basic Constraints", text)
        }
        KEY_USAGE => {
            let usages = KeyUsage::from_der(bytes).map_or(FlagSet::default(), |it| it.0);
            let names: Vec<&str> = USAGES.iter().filter(|it| usages.contains(it.0)).map(|it| it.2).collect();
            of("keyUsage", "Key Usage", Some(names.join(", ")))
        }
        EXTENDED_USAGE => {
            let name = |id: &ObjectIdentifier| {
                let id = id.to_string();
                EXTENDED.iter().find(|it| it.0 == id).map_or(id.clone(), |it| it.2.to_owned())
            };
            let text = ExtendedKeyUsage::from_der(bytes).ok();
            let text = text.map(|it| it.0.iter().map(name).collect::<Vec<_>>().join(", "));
            of("extendedKeyUsage", "Extended Key Usage", text)
        }
        other => ("", other.to_owned(), hex(bytes)),
    }
}
