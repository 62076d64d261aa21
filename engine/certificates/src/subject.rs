//! Names of subjects and issuers.
//!
//! Models: openssl 3.0 apps/lib/apps.c (`parse_name`), crypto/asn1/a_strex.c.

use std::fmt;

use x509_cert::attr::AttributeTypeAndValue;
use x509_cert::der::Tag;
use x509_cert::der::asn1::{Any, ObjectIdentifier};
use x509_cert::name::{Name, RdnSequence, RelativeDistinguishedName};

/// Attributes: short name, long name, object identifier.
const ATTRIBUTES: [(&str, &str, &str); 13] = [
    ("C", "countryName", "2.5.4.6"),
    ("CN", "commonName", "2.5.4.3"),
    ("DC", "domainComponent", "0.9.2342.19200300.100.1.25"),
    ("GN", "givenName", "2.5.4.42"),
    ("L", "localityName", "2.5.4.7"),
    ("O", "organizationName", "2.5.4.10"),
    ("OU", "organizationalUnitName", "2.5.4.11"),
    ("SN", "surname", "2.5.4.4"),
    ("ST", "stateOrProvinceName", "2.5.4.8"),
    ("UID", "userId", "0.9.2342.19200300.100.1.1"),
    ("emailAddress", "emailAddress", "1.2.840.113549.1.9.1"),
    ("serialNumber", "serialNumber", "2.5.4.5"),
    ("title", "title", "2.5.4.12"),
];

#[derive(Clone, Debug, Default, PartialEq)]
pub struct Subject(pub(crate) Name);

impl Subject {
    /// Reads `/CN=jane/O=dev`. Attributes without a name that is known, or without a value, are left out.
    ///
    /// # Errors
    /// The text has another form, with openssl's message.
    pub fn parse(text: &str) -> Result<Self, String> {
        let Some(rest) = text.strip_prefix('/') else {
            return Err(format!(
                "subject name is expected to be in the format /type0=value0/type1=value1/type2=... where characters \
                 may be escaped by \\. This name is not in that format: '{text}'"
            ));
        };
        let mut parts = vec![String::new()];
        let mut characters = rest.chars();
        while let Some(c) = characters.next() {
            match c {
                '/' => parts.push(String::new()),
                '\\' => parts.last_mut().into_iter().for_each(|part| part.extend(characters.next())),
                c => parts.last_mut().into_iter().for_each(|part| part.push(c)),
            }
        }
        let mut subject = Subject::default();
        for part in parts.iter().filter(|part| !part.is_empty()) {
            let missing = || format!("Missing '=' after RDN type string '{part}' in subject name string");
            let (name, value) = part.split_once('=').ok_or_else(missing)?;
            subject.add(name.trim(), value);
        }
        Ok(subject)
    }

    /// Adds an attribute. Returns false if its name is not known.
    pub fn add(&mut self, name: &str, value: &str) -> bool {
        let known = ATTRIBUTES.iter().find(|(short, long, _)| name == *short || name.eq_ignore_ascii_case(long));
        let Some((short, _, oid)) = known else { return false };
        let tag = match *short {
            "C" | "serialNumber" => Tag::PrintableString,
            "DC" | "emailAddress" => Tag::Ia5String,
            _ => Tag::Utf8String,
        };
        if let (false, Ok(value)) = (value.is_empty(), Any::new(tag, value.as_bytes())) {
            let pair = AttributeTypeAndValue { oid: ObjectIdentifier::new_unwrap(oid), value };
            let mut sequence = RdnSequence::from(std::mem::take(&mut self.0));
            sequence.push(RelativeDistinguishedName::try_from(vec![pair]).expect("one attribute has no duplicate"));
            self.0 = Name::hazmat_from_rdn_sequence(sequence);
        }
        true
    }

    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// The values of an attribute, such as `CN`.
    pub fn values(&self, name: &str) -> Vec<String> {
        self.pairs().into_iter().filter(|(it, _)| it == name).map(|(_, value)| value).collect()
    }

    /// Of several common names Go takes the last.
    pub fn common_name(&self) -> String {
        self.values("CN").pop().unwrap_or_default()
    }

    fn pairs(&self) -> Vec<(String, String)> {
        let pair = |pair: &AttributeTypeAndValue| {
            let oid = pair.oid.to_string();
            let name = ATTRIBUTES.iter().find(|(.., it)| *it == oid).map_or(oid.as_str(), |(short, ..)| short);
            (name.to_owned(), String::from_utf8_lossy(pair.value.value()).into_owned())
        };
        self.0.iter().map(pair).collect()
    }
}

impl fmt::Display for Subject {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let shown = |(name, value): (String, String)| match value.contains([',', '+', '"', '<', '>', ';']) {
            true => format!("{name} = \"{}\"", value.replace('"', "\\\"")),
            false => format!("{name} = {value}"),
        };
        f.write_str(&self.pairs().into_iter().map(shown).collect::<Vec<_>>().join(", "))
    }
}
