//! What the kubelet has read of a pod's pull secrets.

use std::collections::BTreeMap;

use objects::Uid;
use protocol::image_registry::Login;

#[derive(Clone, Debug, Default)]
pub(crate) struct PullSecrets {
    /// The entries of each Secret, by its name.
    pub(crate) known: BTreeMap<String, Result<Vec<Credential>, AuthError>>,
    /// How many Secrets the present look-up has read, and which of them do not exist.
    pub(crate) replies: usize,
    pub(crate) missing: Vec<String>,
}

#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Credential {
    pub(crate) secret: Uid,
    /// A host, with a path if the login is only for a part of the registry.
    pub(crate) scope: String,
    pub(crate) login: Login,
}

/// Why the field `auth` of a pull secret cannot be read.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum AuthError {
    /// With the index of the first wrong byte.
    Base64(usize),
    NoColon,
}

impl std::fmt::Display for AuthError {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Base64(at) => write!(f, "illegal base64 data at input byte {at}"),
            Self::NoColon => f.write_str("unable to parse auth field, must be formatted as base64(username:password)"),
        }
    }
}
